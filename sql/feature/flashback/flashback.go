// Package flashback adds the functions and views with which a user undoes a mistake: cairn.flashback and its preview,
// cairn.dropped and cairn.restorable. Package schemachange does the work of a flashback.
package flashback

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

func init() {
	oid := types.OID(9260)
	for _, name := range []string{"flashback", "preview_flashback"} {
		for _, time := range []*types.T{types.Text, types.TimestampTZ, types.Numeric, types.Interval} {
			c := call{time: time, preview: name != "flashback"}
			feature.Function{
				OID: oid, Name: name, Public: true, RetrySafe: true, Writes: !c.preview, Rows: c.run, Required: 1,
				Parameters: "as_of " + time.Name + ", tables text[], database text, cascade bool, progress bool",
				Columns:    "action text, kind text, object text, inserted int8, updated int8, deleted int8",
			}.Register()
			oid++
		}
	}
}

// call is an overload of cairn.flashback or cairn.preview_flashback.
type call struct {
	time    *types.T
	preview bool
}

func (c call) request(s feature.Session, a *feature.Arguments) (_ *schemachange.FlashbackRequest, err error) {
	r := &schemachange.FlashbackRequest{Preview: c.preview, Cascade: a.Flag("cascade", false),
		Progress: s.ReportProgress}
	if !a.Flag("progress", false) {
		r.Progress = func(string) error { return nil }
	}
	for _, text := range a.Texts("tables") {
		switch names := catalog.SplitIdentifier(text); len(names) {
		case 1:
			r.Tables = append(r.Tables, catalog.Name{Object: names[0]})
		case 2:
			r.Tables = append(r.Tables, catalog.Name{Schema: names[0], Object: names[1]})
		default:
			a.Refuse("tables", "have names of the form [schema.]table")
		}
	}
	if (a.Text("database") == "") == (r.Tables == nil) && a.Err == nil {
		a.Refuse("exactly one of tables and database", "be given")
	}
	if r.At, err = asof.Of(s.Evaluation(), c.time, a.Get("as_of")); err != nil {
		return nil, err
	}
	if r.At.WallTime <= 0 || s.Node().DB.Clock().Now().Less(r.At) {
		a.Refuse("as_of", "lie between 1970 and now")
	}
	return r, a.Err
}

func (c call) run(ctx context.Context, s feature.Session, a *feature.Arguments) (rows feature.RowList, _ error) {
	// The time may come from a node whose clock is ahead.
	if err := s.Node().DB.PassBarrier(ctx); err != nil {
		return nil, err
	}
	r, err := c.request(s, a)
	if err != nil {
		return nil, err
	}
	m, end := s.BeginMaintenance()
	defer end()
	var report *schemachange.FlashbackReport
	if r.Tables == nil && a.Text("database") != s.CurrentDatabase() {
		report, err = bringBack(ctx, m, a.Text("database"), r)
	} else {
		report, err = m.Flashback(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	for _, change := range report.Changes {
		row := []types.Datum{
			types.String(change.Action), types.String(change.Kind), types.String(change.Object),
			types.DNull, types.DNull, types.DNull,
		}
		if change.Rows != nil {
			row[3], row[4], row[5] = types.Int(change.Rows.Inserted), types.Int(change.Rows.Updated),
				types.Int(change.Rows.Deleted)
		}
		rows = append(rows, row)
	}
	if !c.preview && len(rows) > 0 {
		s.Notice("NOTICE", pgerror.SuccessfulCompletion, "to undo this: "+undoStatement(report, a.Text("database")))
	}
	return rows, nil
}

func undoStatement(r *schemachange.FlashbackReport, database string) string {
	if r.Undo.IsEmpty() {
		return "DROP DATABASE " + types.QuoteIdentifier(database) + ";"
	}
	scope := "database => " + functions.QuoteLiteral(database)
	if database == "" {
		var names []string
		for _, name := range r.UndoTables {
			names = append(names, functions.QuoteLiteral(name))
		}
		scope = "ARRAY[" + strings.Join(names, ", ") + "], cascade => true"
	}
	return fmt.Sprintf("SELECT * FROM cairn.flashback('%s', %s);", asof.Decimal(r.Undo), scope)
}
