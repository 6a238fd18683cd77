package pgcatalog

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// progressTables show the long commands that the sessions of all nodes are running.
var progressTables = map[string]systemtable.Definition{
	"pg_stat_progress_analyze": progressView("phase", phaseOf, "ANALYZE"),
	"pg_stat_progress_vacuum":  progressView("phase", phaseOf, "VACUUM"),
	"pg_stat_progress_copy": progressView("command type bytes_processed bytes_total tuples_processed tuples_skipped",
		func(p *catalog.Progress) []types.Datum {
			// COPY always uses the client's connection, whose total is reported as 0 because it is unknown.
			return []types.Datum{
				types.String(p.Command), types.String("PIPE"), types.Int(p.Bytes), types.Int(0), types.Int(p.Rows),
				types.Int(p.Skipped),
			}
		}, "COPY"),
	"pg_stat_progress_create_index": progressView("index_relid command phase tuples_done",
		func(p *catalog.Progress) []types.Datum {
			return []types.Datum{
				systemtable.ID(p.Index), types.String(p.Command), types.String(p.Phase), types.Int(p.Rows),
			}
		}, "CREATE", "REINDEX"),
}

func phaseOf(p *catalog.Progress) []types.Datum { return []types.Datum{types.String(p.Phase)} }

// progressView defines the view of the commands that begin with one of the verbs. details returns the values of the
// named columns, which follow those that all of these views have.
func progressView(
	columns string, details func(*catalog.Progress) []types.Datum, verbs ...string,
) systemtable.Definition {
	rows := func(s *systemtable.Scan) error {
		databases, err := databaseIDs(s)
		if err != nil || s.Session == nil {
			return err
		}
		for _, a := range s.Session.Activity(s.Ctx) {
			if a.Progress == nil {
				continue
			}
			if verb, _, _ := strings.Cut(a.Progress.Command, " "); !slices.Contains(verbs, verb) {
				continue
			}
			shown := append([]types.Datum{systemtable.ID(a.Progress.Relation)}, details(a.Progress)...)
			if a.State == "" { // The user may not see the session's details.
				shown = slices.Repeat([]types.Datum{types.DNull}, len(shown))
			}
			s.Emit(append([]types.Datum{
				types.Int(int64(a.PID)), systemtable.ID(databases[a.Database]), types.String(a.Database),
			}, shown...)...)
		}
		return nil
	}
	return systemtable.Definition{Columns: "pid datid datname relid " + columns, Rows: rows}
}
