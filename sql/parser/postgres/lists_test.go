package postgres

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/tier"
)

var (
	plainItems = strings.Fields(`1 0 -0 007 -17 2147483647 -2147483649 1.50 -0.0 1. 'x' '' 'é''s' 'a,b)' null TRUE false
		default $1 $12 '1'::int 2::Numeric null::text $2::varchar 'a'::char 1::decimal`)
	otherItems = []string{
		"2147483648", "-2147483648", "1e5", ".5", "- 1", "-1::int", "1+1", "E'\\''", "'a'\n'b'", "x",
		"f(1, 2, 3)", "$1x",
		"'1'::int[]", "1::double precision", "(1, 2)", "$$a$$", "B'01'", "1 /* , */", "null is null", "1_0", "'a'::s.t",
		"(SELECT 1 WHERE 1 IN (1, 2, 3))", "ARRAY[1, 2, 3]", "'1'::int::text", "", "1 2", "'open",
	}
	listContexts = []string{
		"SELECT 1 WHERE k IN (@)", "SELECT k NOT IN (@), ARRAY[@]", "INSERT INTO t VALUES # ON CONFLICT DO NOTHING",
		"SELECT * FROM (VALUES #) v, f(@)", "VALUES # ORDER BY 1, 2; SELECT array [@]", "SELECT t.values #",
		"CREATE TABLE p PARTITION OF t FOR VALUES IN (@)", "SELECT position('a' IN (@))", "SELECT 1 IN ((@), 2)",
		"MERGE INTO t USING s ON true WHEN NOT MATCHED THEN INSERT VALUES #", "SELECT 'IN (@)'", "SELECT t.array[@]",
	}
)

// TestElisionKeepsTheTree compares the trees and errors of random lists with those that the grammar alone gives.
func TestElisionKeepsTheTree(t *testing.T) {
	random, shortened := rand.New(rand.NewPCG(tier.Seed(t), 1)), 0
	list := func(n int, element func() string) string {
		elements := make([]string, n)
		for i := range elements {
			elements[i] = element()
		}
		return strings.Join(elements, []string{",", ", ", " ,\n"}[random.IntN(3)])
	}
	item := func() string {
		if random.IntN(25) == 0 {
			return otherItems[random.IntN(len(otherItems))]
		}
		return plainItems[random.IntN(len(plainItems))]
	}
	row := func() string { return "(" + list(1+random.IntN(3), item) + ")" }
	for range 2000 {
		text := strings.NewReplacer("@", list(1+random.IntN(12), item), "#", list(1+random.IntN(6), row)).
			Replace(listContexts[random.IntN(len(listContexts))]) + strings.Repeat(" ", minElidedBytes)
		got, gotErr := parseGrammar(text)
		want, wantErr := parseWhole(converter{text: text})
		if !reflect.DeepEqual(got, want) || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			t.Fatalf("%s\nhas another tree, or the error %v instead of %v", text, gotErr, wantErr)
		}
		if parseElided(converter{text: text}) != nil {
			shortened++
		}
	}
	if shortened < 500 {
		t.Errorf("only %d statements were shortened", shortened)
	}
}
