package functions

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// defineEventTriggers defines the functions by which an event trigger learns about its event.
func defineEventTriggers(d Definitions) {
	d.Rows("pg_event_trigger_ddl_commands()", func(ctx *types.Context, _ []types.Datum) (types.RowSource, error) {
		if ctx.DDLEvent == nil {
			return nil, errOutsideEvent("pg_event_trigger_ddl_commands", "an")
		}
		return &SliceRows{Rows: ctx.DDLEvent.Commands}, nil
	})
	d.Rows("pg_event_trigger_dropped_objects()", func(ctx *types.Context, _ []types.Datum) (types.RowSource, error) {
		if ctx.DDLEvent == nil || ctx.DDLEvent.Name != "sql_drop" {
			return nil, errOutsideEvent("pg_event_trigger_dropped_objects", "a sql_drop")
		}
		return &SliceRows{Rows: ctx.DDLEvent.Dropped}, nil
	})
	ofRewrite := func(name string, value func(*types.DDLEvent) int64) {
		d.Scalar(name+"()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
			if ctx.DDLEvent == nil || ctx.DDLEvent.Table == 0 {
				return types.DNull, errOutsideEvent(name, "a table_rewrite")
			}
			return types.Int(value(ctx.DDLEvent)), nil
		})
	}
	ofRewrite("pg_event_trigger_table_rewrite_oid", func(e *types.DDLEvent) int64 { return int64(e.Table) })
	ofRewrite("pg_event_trigger_table_rewrite_reason", func(e *types.DDLEvent) int64 { return int64(e.Reason) })
}

// errOutsideEvent returns error 39P03 for a function that needs a certain kind of event trigger.
func errOutsideEvent(function, kind string) error {
	return pgerror.Newf(pgerror.EventTriggerProtocolViolated, "%s() can only be called in %s event trigger function",
		function, kind)
}
