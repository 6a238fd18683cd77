//go:build integration

package builtins

import (
	"hash/crc32"

	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/pghash"
)

// collations has one collation of each kind. The first is that of a database, which also applies to jsonb.
var collations = func() (all []*types.Collation) {
	const userOID = 20000
	for _, d := range []types.CollationDefinition{
		{OID: types.DefaultCollationOID, Provider: types.LibcProvider, Locale: "en_US.utf8", CType: "en_US.utf8"},
		{OID: userOID, Provider: types.ICUProvider, Locale: "da-u-kn-kb-ka-shifted"},
		{OID: userOID, Provider: types.ICUProvider, Locale: "und-u-ks-level2", Nondeterministic: true},
	} {
		d.Name = d.Locale
		c, err := d.Collation()
		if err != nil {
			panic(err)
		}
		all = append(all, c)
	}
	return append(all, types.Insensitive)
}()

// An operation is work on the values of any type that is not the call of a function. Sorts, joins, grouping, indexes,
// partitions and the protocol consist of these.
type operation struct {
	name string
	// ordered is set if the operation takes two values, and needs a type that has an order.
	ordered bool
	// prepare, unless it is nil, converts argument i before the measurement.
	prepare func(t *types.T, i int, d types.Datum) types.Datum
	run     func(ctx *types.Context, t *types.T, args []types.Datum) error
}

var operations = []*operation{
	{name: "receive", prepare: binaryForm, run: func(ctx *types.Context, t *types.T, args []types.Datum) error {
		_, err := types.ParseBinary(ctx, t, []byte(args[0].S))
		return err
	}},
	{name: "sort", ordered: true, prepare: nearlyEqual,
		run: func(ctx *types.Context, t *types.T, args []types.Datum) error {
			_, err := ctx.Compare(t, args[0], args[1])
			return err
		}},
	{name: "hash", ordered: true, run: func(_ *types.Context, t *types.T, args []types.Datum) error {
		types.HashTo(0, t, args[0])
		return nil
	}},
	{name: "index", ordered: true, run: func(_ *types.Context, t *types.T, args []types.Datum) error {
		_, err := rowenc.AppendKey(nil, t, args[0], false)
		return err
	}},
	{name: "hash index", ordered: true, run: func(ctx *types.Context, t *types.T, args []types.Datum) error {
		return rowenc.HashKey(ctx, crc32.NewIEEE(), t, args[0])
	}},
	{name: "partition", ordered: true, run: func(ctx *types.Context, t *types.T, args []types.Datum) error {
		unhashable, err := pghash.Check(t)
		if unhashable == nil && err == nil {
			_, err = pghash.Seed(0).Value(ctx, t, args[0])
		}
		return err
	}},
}

func binaryForm(t *types.T, _ int, d types.Datum) types.Datum {
	b, _ := types.AppendBinary(nil, t, d) // A type without a binary form refuses the empty input too.
	return types.String(string(b))
}

// nearlyEqual makes two equal strings differ in a way that only the last level of a collation notices.
func nearlyEqual(t *types.T, i int, d types.Datum) types.Datum {
	if i == 1 && t.Category == 'S' {
		d.S = "\x01" + d.S
	}
	return d
}

// allOperations lists each operation for each type of variable size, under each collation that the type can have.
func allOperations() (all []builtin) {
	for _, t := range types.All() {
		for _, o := range operations {
			switch {
			case t.IsPseudo() || t.Size > 0:
			case !o.ordered:
				all = append(all, builtin{operation: o, args: []*types.T{t}})
			case t.HasOrder():
				all = append(all, builtin{operation: o, args: []*types.T{t, t}})
				for _, c := range collations {
					if collated := t.WithCollation(c, false); collated != t {
						all = append(all, builtin{operation: o, args: []*types.T{collated, collated}})
					}
				}
			}
		}
	}
	return selected(all)
}
