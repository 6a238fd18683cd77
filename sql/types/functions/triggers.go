package functions

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// defineTriggers defines pg_trigger_depth and declares the built-in trigger functions. The executor implements the
// latter, so only a call from an expression arrives here.
func defineTriggers(d Definitions) {
	d.Scalar("pg_trigger_depth()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		if ctx == nil {
			return types.Int(0), nil
		}
		return types.Int(int64(ctx.TriggerDepth)), nil
	})
	for _, name := range []string{
		"suppress_redundant_updates_trigger", "tsvector_update_trigger", "tsvector_update_trigger_column",
	} {
		d.Scalar(name+"()", func(*types.Context, []types.Datum) (types.Datum, error) {
			return types.DNull, pgerror.Newf(pgerror.TriggerProtocolViolated, "%s: must be called as trigger", name)
		})
	}
}
