package postgres

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// vacuumFlags are the Boolean options of VACUUM that ask for work which Cairn's storage does not need.
var vacuumFlags = []string{
	"full", "freeze", "disable_page_skipping", "process_main", "process_toast", "truncate", "skip_database_stats",
	"only_database_stats",
}

func (c *converter) vacuum(s *pg.VacuumStmt) parser.Node {
	out := &parser.Vacuum{Analyze: !s.IsVacuumcmd}
	flags, workers := map[string]bool{"process_main": true, "process_toast": true}, 0
	for _, o := range c.options(s.Options) {
		switch {
		case o.Name == "verbose":
			c.booleanOption(o)
		case o.Name == "skip_locked":
			out.SkipLocked = c.booleanOption(o)
		case o.Name == "buffer_usage_limit":
			out.BufferLimit = o.Value
		case out.Analyze:
			c.unrecognizedOption("ANALYZE", o)
		case o.Name == "analyze":
			out.AlsoAnalyze = c.booleanOption(o)
		case o.Name == "index_cleanup" && strings.EqualFold(o.Value, "auto"):
		case o.Name == "index_cleanup":
			out.SkipIndexes = !c.booleanOption(o)
		case slices.Contains(vacuumFlags, o.Name):
			flags[o.Name] = c.booleanOption(o)
		case o.Name == "parallel":
			var err error
			if workers, err = strconv.Atoi(o.Value); err != nil || workers < 0 || workers > 1024 {
				c.fail(pgerror.New(pgerror.Syntax, "parallel workers for vacuum must be between 0 and 1024").
					WithPosition(parser.Character(c.text, o.Position)))
			}
		default:
			c.unrecognizedOption("VACUUM", o)
		}
	}
	out.SkipTables, out.SkipMain = flags["only_database_stats"], !flags["process_main"]
	switch {
	case out.SkipTables && len(s.Rels) > 0:
		c.fail(pgerror.New(pgerror.FeatureNotSupported,
			"ONLY_DATABASE_STATS cannot be specified with a list of tables"))
	case out.SkipTables && (out.AlsoAnalyze || flags["full"] || flags["freeze"] || flags["skip_database_stats"]):
		c.fail(pgerror.New(pgerror.FeatureNotSupported,
			"ONLY_DATABASE_STATS cannot be specified with other VACUUM options"))
	case !flags["full"]:
	case out.BufferLimit != "" && !out.AlsoAnalyze:
		c.fail(pgerror.New(pgerror.FeatureNotSupported, "BUFFER_USAGE_LIMIT cannot be specified for VACUUM FULL"))
	case workers > 0:
		c.fail(pgerror.New(pgerror.FeatureNotSupported, "VACUUM FULL cannot be performed in parallel"))
	case flags["disable_page_skipping"]:
		c.fail(pgerror.New(pgerror.FeatureNotSupported, "VACUUM option DISABLE_PAGE_SKIPPING cannot be used with FULL"))
	case !flags["process_toast"]:
		c.fail(pgerror.New(pgerror.FeatureNotSupported, "PROCESS_TOAST required with VACUUM FULL"))
	}
	for _, n := range s.Rels {
		r := n.GetVacuumRelation()
		if len(r.GetVaCols()) > 0 && !out.Analyze && !out.AlsoAnalyze {
			c.fail(
				pgerror.New(pgerror.FeatureNotSupported,
					"ANALYZE option must be specified when a column list is provided"),
			)
		}
		out.Tables = append(out.Tables, parser.VacuumTable{
			Table: c.tableName(r.GetRelation()), Columns: names(r.GetVaCols()),
		})
	}
	return out
}

func (c *converter) cluster(s *pg.ClusterStmt) parser.Node {
	out := &parser.Cluster{Index: s.Indexname}
	if s.Relation != nil {
		table := c.tableName(s.Relation)
		out.Table = &table
	}
	for _, o := range c.options(s.Params) {
		if o.Name != "verbose" {
			c.unrecognizedOption("CLUSTER", o)
		}
		c.booleanOption(o)
	}
	return out
}

func (c *converter) unrecognizedOption(statement string, o parser.Option) {
	c.fail(pgerror.Newf(pgerror.Syntax, "unrecognized %s option %q", statement, o.Name).
		WithPosition(parser.Character(c.text, o.Position)))
}

func (c *converter) reindex(s *pg.ReindexStmt) parser.Node {
	out := &parser.Reindex{
		Kind: parser.ObjectDatabase, Name: parser.TableName{Position: parser.NoPosition, Name: s.Name},
	}
	switch s.Kind {
	case pg.ReindexObjectType_REINDEX_OBJECT_INDEX:
		out.Kind, out.Name = parser.ObjectIndex, c.tableName(s.Relation)
	case pg.ReindexObjectType_REINDEX_OBJECT_TABLE:
		out.Kind, out.Name = parser.ObjectTable, c.tableName(s.Relation)
	case pg.ReindexObjectType_REINDEX_OBJECT_SCHEMA:
		out.Kind = parser.ObjectSchema
	case pg.ReindexObjectType_REINDEX_OBJECT_SYSTEM:
		out.System = true
	}
	for _, o := range c.options(s.Params) {
		switch o.Name {
		case "concurrently":
			out.Concurrently = c.booleanOption(o)
		case "verbose":
			out.Verbose = c.booleanOption(o)
		case "tablespace":
			out.Tablespace = o.Value
		default:
			c.unrecognizedOption("REINDEX", o)
		}
	}
	return out
}

// booleanOption returns the value of an option that is true when it is given without one.
func (c *converter) booleanOption(o parser.Option) bool {
	on, err := o.Boolean()
	if e, failed := errors.AsType[*pgerror.Error](err); failed {
		c.fail(e)
	}
	return on
}
