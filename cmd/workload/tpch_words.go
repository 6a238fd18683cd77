package workload

import (
	"math/rand/v2"
	"strings"
)

// The specification prescribes these words (clause 4.2.2.13), and the queries search for them.
var (
	tpchRegions = []string{"AFRICA", "AMERICA", "ASIA", "EUROPE", "MIDDLE EAST"}
	tpchNations = []struct {
		name   string
		region int
	}{
		{"ALGERIA", 0}, {"ARGENTINA", 1}, {"BRAZIL", 1}, {"CANADA", 1}, {"EGYPT", 4}, {"ETHIOPIA", 0}, {"FRANCE", 3},
		{"GERMANY", 3}, {"INDIA", 2}, {"INDONESIA", 2}, {"IRAN", 4}, {"IRAQ", 4}, {"JAPAN", 2}, {"JORDAN", 4},
		{"KENYA", 0}, {"MOROCCO", 0}, {"MOZAMBIQUE", 0}, {"PERU", 1}, {"CHINA", 2}, {"ROMANIA", 3}, {"SAUDI ARABIA", 4},
		{"VIETNAM", 2}, {"RUSSIA", 3}, {"UNITED KINGDOM", 3}, {"UNITED STATES", 1},
	}
	tpchColours = strings.Fields(`almond antique aquamarine azure beige bisque black blanched blue blush brown burlywood
		burnished chartreuse chiffon
		chocolate coral cornflower cornsilk cream cyan dark deep dim dodger drab firebrick floral forest frosted
		gainsboro ghost goldenrod green grey
		honeydew hot indian ivory khaki lace lavender lawn lemon light lime linen magenta maroon medium metallic
		midnight mint misty moccasin navajo
		navy olive orange orchid pale papaya peach peru pink plum powder puff purple red rose rosy royal saddle salmon
		sandy seashell sienna sky slate
		smoke snow spring steel tan thistle tomato turquoise violet wheat white yellow`)
	tpchSegments     = []string{"AUTOMOBILE", "BUILDING", "FURNITURE", "HOUSEHOLD", "MACHINERY"}
	tpchPriorities   = []string{"1-URGENT", "2-HIGH", "3-MEDIUM", "4-NOT SPECIFIED", "5-LOW"}
	tpchInstructions = []string{"COLLECT COD", "DELIVER IN PERSON", "NONE", "TAKE BACK RETURN"}
	tpchModes        = []string{"AIR", "FOB", "MAIL", "RAIL", "REG AIR", "SHIP", "TRUCK"}

	tpchSizes     = []string{"STANDARD", "SMALL", "MEDIUM", "LARGE", "ECONOMY", "PROMO"}
	tpchFinishes  = []string{"ANODIZED", "BURNISHED", "PLATED", "POLISHED", "BRUSHED"}
	tpchMaterials = []string{"TIN", "NICKEL", "BRASS", "STEEL", "COPPER"}
)

func tpchType(r *rand.Rand) string {
	return pickOne(r, tpchSizes) + " " + pickOne(r, tpchFinishes) + " " + pickOne(r, tpchMaterials)
}

func tpchContainer(r *rand.Rand) string {
	return pickOne(r, []string{"SM", "MED", "LG", "JUMBO", "WRAP"}) + " " +
		pickOne(r, []string{"CASE", "BOX", "BAG", "JAR", "PKG", "PACK", "CAN", "DRUM"})
}

// tpchTexts holds a long random text. The comment columns are slices of it.
type tpchTexts struct{ pool []byte }

func newTPCHTexts() *tpchTexts {
	const size = 4 << 20
	// Query 13 looks for one of the first four adjectives before one of the first
	// four nouns.
	adjectives := strings.Fields(
		"special pending unusual express late early heavy quiet careful broken sealed final regular missing spare " +
			"loose ordinary costly idle distant",
	)
	nouns := strings.Fields(
		"packages requests accounts deposits crates invoices drivers ledgers harbours samples letters warehouses " +
			"returns prices clerks contracts",
	)
	verbs := strings.Fields("wait sleep travel arrive leave grow shrink disappear settle rest gather drift hurry")
	places := []string{"beside", "behind", "above", "near", "without", "before", "after", "along", "in spite of"}
	r := rand.New(rand.NewPCG(0, 0))
	t := &tpchTexts{pool: make([]byte, 0, size+128)}
	for len(t.pool) < size {
		for _, words := range [][]string{
			{"the"}, adjectives, nouns, verbs, places, {"the", "some", "all", "its"}, adjectives, nouns,
		} {
			t.pool = append(append(t.pool, pickOne(r, words)...), ' ')
		}
		t.pool[len(t.pool)-1] = '.'
		t.pool = append(t.pool, ' ')
	}
	return t
}
