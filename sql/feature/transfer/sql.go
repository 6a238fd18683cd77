package transfer

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file is the SQL interface of the package. See docs/reference/import-export.md.

func init() {
	feature.RegisterService(newService)
	const options = ", format text, header text, delimiter text, null_string text"
	feature.Function{
		OID: 9130, Name: "import", Parameters: "location text, relation regclass, columns text[]" + options,
		Required: 2, Writes: true, Result: types.Int8, Call: startImport,
		RetrySafe: true,
	}.Register()
	feature.Function{
		OID: 9131, Name: "export", Parameters: "location text, relation regclass, query text" + options,
		Required: 1, Writes: true, Result: types.Int8, Call: startExport,
		RetrySafe: true,
	}.Register()
}

func serviceOf(s feature.Session) *Service { return feature.ServiceOf[Service](s.Node()) }

func startImport(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	return startTransfer(ctx, s, Import, a, &Request{Columns: a.Texts("columns")})
}

func startExport(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	if a.Get("relation").Null == a.Get("query").Null {
		a.Refuse("either a table or a query", "be given")
	}
	return startTransfer(ctx, s, Export, a, &Request{Query: a.Text("query")})
}

// startTransfer completes a request with the arguments that imports and exports share, and submits it.
func startTransfer(
	ctx context.Context, s feature.Session, kind string, a *feature.Arguments, r *Request,
) (types.Datum, error) {
	r.Location, r.Format, r.Table = a.Text("location"), a.Text("format"), catalog.ID(a.Get("relation").I)
	for _, name := range [][2]string{{"header", "header"}, {"delimiter", "delimiter"}, {"null_string", "null"}} {
		if d := a.Get(name[0]); !d.Null {
			r.Options = append(r.Options, parser.Option{Name: name[1], Value: d.S, HasValue: true})
		}
	}
	r.Login = Login{User: s.CurrentUser(), Database: s.CurrentDatabase(), Settings: map[string]string{}}
	r.Login.DatabaseID = s.Transaction().CurrentDatabase().ID
	for _, name := range []string{"timezone", "datestyle", "intervalstyle", "session_replication_role"} {
		r.Login.Settings[name], _ = s.Setting(ctx, name)
	}
	if r.Query != "" { // The user has written the query for this path.
		r.Login.Settings["search_path"], _ = s.Setting(ctx, "search_path")
	}
	if a.Err != nil {
		return types.DNull, a.Err
	}
	subject := "a query"
	if r.Query == "" {
		relation, err := s.Transaction().RelationByID(ctx, r.Table)
		if err != nil {
			return types.DNull, err
		}
		t, ok := relation.(*catalog.Table)
		if !ok || s.Transaction().IsTemporary(t) {
			return types.DNull,
				pgerror.Newf(pgerror.WrongObjectType, "the relation to %s must be a permanent table", kind)
		}
		if t.StoresAggregateStates() {
			return types.DNull, pgerror.Unsupported(kind + " of an incremental materialized view with aggregates").
				WithHint("Export a query that reads the view.")
		}
		subject = catalog.Describe(t)
	}
	id, err := serviceOf(s).Submit(ctx, s.Transaction().Txn(), kind, subject, r)
	return types.Int(id), err
}
