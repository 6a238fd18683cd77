package isn

import (
	"cmp"
	"strconv"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

// define implements the functions. Those that compare and hash the numbers have the symbols of those of bigint.
func define(d functions.Definitions) {
	d.Scalar("btint8cmp", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(cmp.Compare(a[0].I, a[1].I))), nil
	})
	for i, t := range numberTypes {
		d.Scalar("is_valid("+t.Name+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(a[0].I&Corrected == 0), nil
		})
		d.Scalar("make_valid("+t.Name+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(a[0].I &^ Corrected), nil
		})
		if i > 0 {
			d.Scalar(t.Name+"(ean13)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				return a[0], kindNamed(t.Name).Check(Number(a[0].I))
			})
		}
	}
	d.Scalar("isn_weak()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		return types.Bool(isWeak(ctx)), nil
	})
	d.Session("isn_weak(bool)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			value := types.String(strconv.FormatBool(a[0].Bool()))
			_, err := s.SetSetting(ctx.Statement(), weakSetting, value, false)
			return a[0], err
		})
}
