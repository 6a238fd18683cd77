package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/mysql"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// at adds a position in the statement's text to an error that has none.
func (env *Env) at(err error, p parser.Position) error {
	if e, ok := err.(*pgerror.Error); ok {
		return e.WithPosition(parser.Character(env.Text, p))
	}
	return err
}

func (env *Env) notice(code, format string, args ...any) {
	if env.Notice != nil {
		env.Notice("NOTICE", pgerror.Newf(code, format, args...))
	}
}

func (env *Env) warning(code, format string, args ...any) {
	if env.Notice != nil {
		env.Notice("WARNING", pgerror.Newf(code, format, args...))
	}
}

func nameOf(t parser.TableName) catalog.Name {
	return catalog.Name{Database: t.Database, Schema: t.Schema, Object: t.Name}
}

// display returns a relation's name as messages show it.
func display(t parser.TableName) string { return nameOf(t).String() }

// planContext returns the context for binding parts of the statement.
func (env *Env) planContext(ctx context.Context) *bind.Context {
	return &bind.Context{
		Ctx: ctx, Resolver: env.Catalog, Types: env.Types, Text: env.Text,
		StoredGrammar:   postgres.StoredGrammar,
		ParseExpression: ParseExpression,
		BodyGrammar:     postgres.Grammar,
		MySQLGrammar:    mysql.Grammar(0),
		Definition:      true,
	}
}

// storedContext returns the context for binding stored SQL, whose errors have no positions.
func (env *Env) storedContext(ctx context.Context) *bind.Context {
	c := env.planContext(ctx)
	c.Text = ""
	return c
}

// ParseExpression parses an expression as the catalog stores it.
func ParseExpression(text string) (parser.Expression, error) {
	statements, err := postgres.ParseStored("SELECT " + text)
	if err != nil {
		return nil, err
	}
	if len(statements) == 1 {
		if s, ok := statements[0].AST.(*parser.Select); ok && len(s.Targets) == 1 {
			return s.Targets[0].Expression, nil
		}
	}
	return nil, pgerror.Newf(pgerror.DataCorrupted, "stored expression %q is damaged", text)
}

// evaluate computes an expression that refers to no columns.
func (env *Env) evaluate(ctx context.Context, s plan.Scalar) (types.Datum, error) {
	return exec.EvalScalar(ctx, env.execution(), s)
}

func (env *Env) execution() *exec.Env {
	return &exec.Env{Txn: env.Txn, Types: env.Types, Resolver: env.Catalog}
}

// notPermitted returns error 42501.
func notPermitted(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.InsufficientPrivilege, format, args...)
}

// requireAccessControl refuses a feature of version.AccessControl while a node of the cluster could still ignore it.
func (env *Env) requireAccessControl(feature string) error {
	if !env.DB.Version().Active(version.AccessControl) {
		return pgerror.Unsupported(feature + " before all nodes are upgraded")
	}
	return nil
}

// schemaNamed returns a schema, or error 3F000.
func (env *Env) schemaNamed(ctx context.Context, name string) (*catalog.Schema, error) {
	s, err := env.Catalog.SchemaNamed(ctx, name)
	if err == nil && s == nil {
		err = catalog.UndefinedSchema(name)
	}
	return s, err
}

// databaseNamed returns a database, or error 3D000.
func (env *Env) databaseNamed(ctx context.Context, name string) (*catalog.Database, error) {
	d, err := env.Catalog.DatabaseNamed(ctx, name)
	if err == nil && d == nil {
		err = pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", name)
	}
	return d, err
}

// requireOwner returns error 42501 unless the user has the privileges of an object's owner.
func (env *Env) requireOwner(d catalog.Descriptor) error {
	if env.rights.Owns(d) {
		return nil
	}
	return notPermitted("must be owner of %s", catalog.Describe(d))
}

// requireMayDrop is requireOwner for DROP, which the owner of the object's schema may do as well.
func (env *Env) requireMayDrop(ctx context.Context, r catalog.Relation) error {
	schema, err := env.Catalog.SchemaByID(ctx, r.SchemaOf())
	if err != nil || schema != nil && env.rights.Owns(schema) {
		return err
	}
	return env.requireOwner(r)
}

// requireCreateInSchemaOf returns error 42501 unless the user may create objects in the schema of a relation.
func (env *Env) requireCreateInSchemaOf(ctx context.Context, r catalog.Relation) error {
	schema, err := env.Catalog.SchemaByID(ctx, r.SchemaOf())
	if err != nil || schema == nil {
		return err
	}
	return env.requireCreate(schema)
}

// creationSchema returns the schema in which a new object is created, and checks that the user may create objects
// there.
func (env *Env) creationSchema(ctx context.Context, name parser.TableName) (*catalog.Schema, error) {
	if name.Database != "" &&
		(env.Catalog.CurrentDatabase() == nil || name.Database != env.Catalog.CurrentDatabase().Name) {
		return nil, env.at(
			pgerror.Newf(pgerror.FeatureNotSupported, "cross-database references are not implemented: %q",
				display(name)),
			name.Position,
		)
	}
	needsTemporary, err := env.Catalog.NeedsTemporarySchema(ctx)
	if err != nil {
		return nil, err
	}
	if name.Schema == catalog.TemporarySchemaAlias || name.Schema == "" && needsTemporary {
		return env.temporarySchema(ctx)
	}
	var s *catalog.Schema
	if name.Schema == "" {
		s, err = env.Catalog.CreationSchema(ctx)
	} else if s, err = env.Catalog.SchemaNamed(ctx, name.Schema); err == nil && s == nil {
		err = catalog.UndefinedSchema(name.Schema)
	}
	if err != nil {
		return nil, env.at(err, name.Position)
	}
	return s, env.at(env.requireCreate(s), name.Position)
}

func (env *Env) requireCreate(s *catalog.Schema) error {
	denied := pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for schema %s", s.Name)
	if s.Virtual {
		if s.Name == catalog.PgCatalogSchemaName {
			return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to create in schema \"pg_catalog\"").
				WithDetail("System catalog modifications are currently disallowed.")
		}
		return denied
	}
	return env.rights.Require(s, catalog.MayCreate)
}

// findTable is like findRelation, but fails unless the relation is a table.
func (env *Env) findTable(ctx context.Context, name parser.TableName, missingOK bool) (*catalog.Table, error) {
	r, err := env.findRelation(ctx, name, missingOK)
	if err != nil || r == nil {
		return nil, err
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a table", r.Head().Name)
	}
	return t, nil
}

// findRelation finds a relation that is about to be changed, and checks that the user owns it. If it does not exist and
// missingOK is set, findRelation sends a notice and returns nil.
func (env *Env) findRelation(ctx context.Context, name parser.TableName, missingOK bool) (catalog.Relation, error) {
	r, err := env.Catalog.Relation(ctx, nameOf(name))
	if err != nil {
		return nil, err
	}
	if r == nil {
		if name.Schema != "" && !missingOK {
			if s, err := env.Catalog.SchemaNamed(ctx, name.Schema); err != nil || s == nil {
				if err == nil {
					err = catalog.UndefinedSchema(name.Schema)
				}
				return nil, err
			}
		}
		if missingOK {
			env.notice(pgerror.SuccessfulCompletion, "relation %q does not exist, skipping", display(name))
			return nil, nil
		}
		return nil, catalog.UndefinedTable(nameOf(name))
	}
	if t, ok := r.(*catalog.Table); ok && t.IsVirtual() || r.Head().ID < catalog.FirstUserID {
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog",
			r.Head().Name)
	}
	return r, env.requireOwner(r)
}

// lockTable locks a table in AccessExclusive mode and returns a clone to change.
func (env *Env) lockTable(ctx context.Context, t *catalog.Table) (*catalog.Table, error) {
	return env.lockTableIn(ctx, catalog.AccessExclusive, t)
}

// lockTableIn is like lockTable in a given mode. A mode below AccessExclusive lets readers continue with the previous
// version, so the change must leave everything in place that they may read.
func (env *Env) lockTableIn(ctx context.Context, mode catalog.TableMode, t *catalog.Table) (*catalog.Table, error) {
	if err := env.Catalog.LockIn(ctx, mode, t); err != nil {
		return nil, err
	}
	return env.cloneTable(ctx, t.ID)
}

// cloneTable returns a clone of the transaction's current version of a table.
func (env *Env) cloneTable(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	t, err := env.Catalog.TableByID(ctx, id)
	if err != nil {
		return nil, err
	}
	return catalog.Clone(t), nil
}

// columnType resolves the type of a column. The caller must handle serial types first, with serialOf.
func (env *Env) columnType(ctx context.Context, t *parser.TypeName, column string) (*types.T, error) {
	if t.Percent {
		return nil, env.at(pgerror.Unsupported("%TYPE"), t.Position)
	}
	if t.SetOf {
		return nil, env.at(pgerror.Newf(pgerror.InvalidTableDefinition, "column %q cannot be declared SETOF", column),
			t.Position)
	}
	modifiers := make([]int32, 0, len(t.Modifiers))
	for _, m := range t.Modifiers {
		k, ok := m.(*parser.Constant)
		if !ok || k.Kind != parser.IntegerConstant {
			return nil, env.at(pgerror.New(pgerror.Syntax, "type modifiers must be simple constants or identifiers"),
				t.Position)
		}
		modifiers = append(modifiers, k.Int)
	}
	r, err := catalog.TypeNamed(ctx, env.Catalog, t.Names, modifiers, t.ArrayDepth)
	if err != nil {
		return nil, env.at(err, t.Position)
	}
	if r.IsPseudo() {
		return nil, pgerror.Newf(pgerror.InvalidTableDefinition, "column %q has pseudo-type %s", column, r.String())
	}
	return r, env.requireTypeUsage(ctx, r)
}

// collatedType is columnType with a COLLATE clause, which may be empty.
func (env *Env) collatedType(
	ctx context.Context, name *parser.TypeName, collation []string, column string,
) (*types.T, error) {
	t, err := env.columnType(ctx, name, column)
	if err == nil {
		t, err = collated(t, collation)
	}
	if err != nil {
		return nil, err
	}
	return t, env.requireStorable(column, t)
}

// requireTypeUsage returns error 42501 unless the user has the USAGE privilege on a type.
func (env *Env) requireTypeUsage(ctx context.Context, t *types.T) error {
	for t.Elem != nil {
		t = t.Elem
	}
	id := catalog.ID(t.OID)
	if t.Domain != 0 {
		id = catalog.ID(t.Domain)
	}
	if id < catalog.FirstUserID {
		return nil
	}
	d, err := env.Catalog.RelationByID(ctx, id)
	if err != nil || d == nil {
		return err
	}
	return env.rights.Require(d, catalog.MayUse)
}

// serialOf returns the integer type that a serial type stands for, or nil for any other type.
func serialOf(t *parser.TypeName) *types.T {
	if t == nil || len(t.Names) != 1 {
		return nil
	}
	switch t.Names[0] {
	case "smallserial", "serial2":
		return types.Int2
	case "serial", "serial4":
		return types.Int4
	case "bigserial", "serial8":
		return types.Int8
	}
	return nil
}

// bound is a bound expression over a table, with the columns that it uses and the text to store.
type bound struct {
	scalar  plan.Scalar
	columns []catalog.ColumnID
	text    string
}

// bindExpression binds a default, check or generated column and deparses it.
func (env *Env) bindExpression(
	ctx context.Context, table *catalog.Table, e parser.Expression, want *types.T, what string,
) (bound, error) {
	return env.bindWith(env.planContext(ctx), table, e, want, what)
}

func (env *Env) bindWith(
	c *bind.Context, table *catalog.Table, e parser.Expression, want *types.T, what string,
) (bound, error) {
	s, columns, err := bind.TableExpression(c, table, e, want, what)
	if err != nil {
		return bound{}, err
	}
	if (what == "check constraints" || strings.HasPrefix(what, "index ")) && plan.UsesWholeRow(s) {
		// The stored text would list today's columns, without their names.
		return bound{}, pgerror.Unsupported("a reference to the whole row in " + what).
			WithHint("Name the columns instead.")
	}
	text := bind.DeparseStored(s, func(id plan.ColumnID) string {
		if table == nil {
			return ""
		}
		if column := table.Column(catalog.ColumnID(id)); column != nil {
			return quote(column.Name)
		}
		return ""
	}, bind.Renaming{})
	slices.Sort(columns)
	return bound{s, slices.Compact(columns), text}, nil
}

// bindStored is like bindExpression for an expression that the catalog has stored as text.
func (env *Env) bindStored(
	ctx context.Context, table *catalog.Table, text string, want *types.T, what string,
) (bound, error) {
	e, err := ParseExpression(text)
	if err != nil {
		return bound{}, err
	}
	return env.bindWith(env.storedContext(ctx), table, e, want, what)
}

// quote quotes an identifier if necessary, like PostgreSQL's quote_identifier.
func quote(name string) string {
	plain := name != "" && !(name[0] >= '0' && name[0] <= '9')
	for i := 0; plain && i < len(name); i++ {
		c := name[i]
		plain = c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '_'
	}
	if plain && !reserved[name] {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

func quoteLiteral(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// reserved holds the keywords that must be quoted when they are used as identifiers.
var reserved = func() map[string]bool {
	m := map[string]bool{}
	for _, w := range strings.Fields(`all analyse analyze and any array as asc asymmetric authorization between bigint binary bit boolean both
case cast char character check coalesce collate collation column concurrently constraint create cross current_catalog current_date
current_role current_schema current_time current_timestamp current_user dec decimal default deferrable desc distinct do else end
except exists extract false fetch float for foreign freeze from full grant greatest group grouping having ilike in initially inner inout
int integer intersect interval into is isnull join lateral leading least left like limit localtime localtimestamp national natural nchar
none normalize not notnull null nullif numeric offset on only or order out outer overlaps overlay placing position precision primary real
references returning right row select session_user setof similar smallint some substring symmetric table tablesample then time
timestamp to trailing treat trim true union unique user using values varchar variadic verbose when where window with xmlattributes
xmlconcat xmlelement xmlexists xmlforest xmlnamespaces xmlparse xmlpi xmlroot xmlserialize xmltable`) {
		m[w] = true
	}
	return m
}()
