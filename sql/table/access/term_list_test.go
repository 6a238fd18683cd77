package access

import (
	"slices"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

func TestDistinctTermsAreCharged(t *testing.T) {
	memory := limit.NewMemory(2*freeTermBytes, nil)
	ctx := &types.Context{Budget: memory}
	var terms Terms
	repeated := slices.Repeat([]types.Datum{types.Int(1), types.Int(2), types.Int(3), types.Int(4)}, 50000)
	err := terms.collect(ctx, arrayCodec{element: types.Int4}, types.ArrayOf(types.NewArray(types.Int4, repeated)))
	if err != nil || len(terms.sorted()) != 4 {
		t.Errorf("repeated terms: got %d, %v", len(terms.sorted()), err)
	}
	terms.release()
	if memory.Used() != 0 {
		t.Errorf("%d bytes stay charged", memory.Used())
	}
	numbers := make([]types.Datum, 100000)
	for i := range numbers {
		numbers[i] = types.Int(int64(i))
	}
	err = terms.collect(ctx, arrayCodec{element: types.Int4}, types.ArrayOf(types.NewArray(types.Int4, numbers)))
	if pgerror.Code(err) != pgerror.OutOfMemory {
		t.Errorf("distinct terms: got %v", err)
	}
}
