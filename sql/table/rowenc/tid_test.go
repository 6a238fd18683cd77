package rowenc

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestTIDIdentifiesKey(t *testing.T) {
	for _, n := range []int64{0, 1, -1, 65534, 65535, 1 << 45, 1<<45 + 1, -1 << 45, 1 - 1<<45, math.MinInt64} {
		for _, s := range []string{"", "a", "a\x00b", "a longer string"} {
			ts, key := []*types.T{types.Int8, types.Text}, []types.Datum{types.Int(n), types.String(s)}
			for width := 1; width <= 2; width++ {
				tid, err := TID(ts[:width], key[:width])
				if got := KeyOfTID(ts[:width], tid); err != nil || !slices.Equal(got, key[:width]) {
					t.Errorf("the ctid of %v decodes to %v, error %v", key[:width], got, err)
				}
			}
		}
	}
}

func TestKeyOfArbitraryTID(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	for range 20_000 {
		offset := []byte{1}
		for range random.IntN(12) {
			offset = append(offset, byte(random.Uint32()>>random.IntN(32)))
		}
		for _, typ := range []*types.T{types.Int4, types.Text, types.Numeric, types.Float8, types.UUID} {
			KeyOfTID([]*types.T{typ}, types.WideTID(offset))
			KeyOfTID([]*types.T{typ}, types.NarrowTID(random.Int64N(1<<random.IntN(49))))
		}
	}
}

func TestStoredTIDs(t *testing.T) {
	ascending := []types.Datum{
		types.NarrowTID(0), types.NarrowTID(65534), types.WideTID([]byte{1, 0, 0}), types.WideTID([]byte{1, 0, 0, 0}),
		types.NarrowTID(65535), types.NarrowTID(1 << 16), types.NarrowTID(1<<48 - 1),
	}
	for _, descending := range []bool{false, true} {
		var previous []byte
		for _, d := range ascending {
			key, _ := AppendKey(nil, types.Tid, d, descending)
			if rest, got, err := DecodeKey(key, types.Tid, descending); got != d || len(rest) > 0 || err != nil {
				t.Errorf("the key of %q decodes to %q, error %v", d.S, got.S, err)
			}
			if previous != nil && bytes.Compare(previous, key) > 0 != descending {
				t.Errorf("the key of %q is out of order", d.S)
			}
			if got, err := DecodeValue(AppendValue(nil, types.Tid, d), types.Tid); got != d || err != nil {
				t.Errorf("the value %q decodes to %q, error %v", d.S, got.S, err)
			}
			previous = key
		}
	}
}
