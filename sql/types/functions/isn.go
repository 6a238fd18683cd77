package functions

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/isn"
)

// defineProductNumbers implements the functions of the extension isn.
func defineProductNumbers(d definitions) {
	for _, f := range parseDeclarations(memberFunctionData) {
		// The numbers are compared and hashed by the functions of bigint.
		if f.oid.Extension().Name == "isn" && strings.Contains(f.symbol, "int8") {
			d.bind(f.signature(), func([]*types.T, *types.T) types.EvalFunc { return bigintFunction(f.symbol) })
		}
	}
	for i, t := range types.ProductNumberTypes {
		d.scalar("is_valid("+t.Name+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(a[0].I&isn.Corrected == 0), nil
		})
		d.scalar("make_valid("+t.Name+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(a[0].I &^ isn.Corrected), nil
		})
		if i > 0 {
			d.scalar(t.Name+"(ean13)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				return a[0], t.ProductKind().Check(isn.Number(a[0].I))
			})
		}
	}
	d.scalar("isn_weak()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		weak, _ := ctx.Setting(types.WeakProductNumbers)
		return types.Bool(weak == "on"), nil
	})
	d.session("isn_weak(bool)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			value := types.String(strconv.FormatBool(a[0].Bool()))
			_, err := s.SetSetting(ctx.Statement(), types.WeakProductNumbers, value, false)
			return a[0], err
		})
}

// bigintFunction returns the implementation of a function of pg_catalog that is not overloaded.
func bigintFunction(name string) types.EvalFunc {
	if name == "btint8cmp" {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(int64(cmp.Compare(a[0].I, a[1].I))), nil
		}
	}
	o := types.Functions(name)[0]
	if o.Eval != nil {
		return o.Eval
	}
	return o.Bind(o.Args, o.Return)
}
