package rowenc

import (
	"bytes"
	"hash/crc32"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/sortkey"
)

func TestLongCollatedKeys(t *testing.T) {
	english := types.CollationDefinition{OID: types.DefaultCollationOID, Provider: types.ICUProvider, Locale: "en"}
	c, err := english.Collation()
	if err != nil {
		t.Fatal(err)
	}
	for plain, form := range map[*types.T]string{
		types.Text: "@", types.BPChar: "@ ", types.ArrayTypeOf(types.Text): "{a,@,NULL,b}",
		types.JSONB: `{"k": [0, "@"]}`,
	} {
		typ := plain.WithCollation(c, false)
		encode := func(text string) (key []byte, sum uint32) {
			d, err := types.Parse(nil, typ, strings.Replace(form, "@", text, 1))
			h := crc32.NewIEEE()
			if err == nil {
				err = HashKey(nil, h, typ, d)
			}
			if err == nil {
				key, err = AppendKey(nil, typ, d, false)
			}
			if err != nil {
				t.Fatal(err)
			}
			return key, h.Sum32()
		}
		stored, sum := encode(strings.Repeat("aB", 5000))
		if crc32.ChecksumIEEE(stored) != sum {
			t.Errorf("%s: HashKey does not hash the result of AppendKey", typ)
		}
		long := strings.Repeat("aB", sortkey.MaxKeyBytes/2)
		x, _ := encode(long + "x")
		y, _ := encode(long + "y")
		if len(x) > sortkey.MaxKeyBytes+200 || bytes.Equal(x, y) || bytes.Compare(stored, x) >= 0 {
			t.Errorf("%s: an abbreviated key of %d bytes is too long, ambiguous or out of order", typ, len(x))
		}
	}
}
