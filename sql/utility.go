package sql

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

func named(name string, err error) (CommandTag, error) { return CommandTag{Name: name}, err }

// runUtility runs a statement that does not go through the planner, and returns its command tag.
func (s *Session) runUtility(
	ctx context.Context, p *prepared, parameters []types.Datum, out *output,
) (CommandTag, error) {
	switch n := p.statement.AST.(type) {
	case *parser.Transaction:
		return named(s.runTransaction(ctx, n))
	case *parser.Set:
		return named(s.runSet(n))
	case *parser.SetVariables:
		return named("SET", s.runSetVariables(ctx, n, p, parameters))
	case *parser.Use:
		return named("USE", s.runUse(ctx, n))
	case *parser.LockTables:
		return named(s.runLockTables(ctx, n))
	case *parser.Show:
		return named("SHOW", s.runShow(n, out))
	case *parser.Explain:
		return named("EXPLAIN", s.repeating(ctx, func() {}, func() error {
			return s.runExplain(ctx, n, p, parameters, out)
		}))
	case *parser.Prepare:
		return named("PREPARE", s.runPrepare(ctx, p, n))
	case *parser.Execute:
		var tag CommandTag
		err := s.repeating(ctx, out.reset, func() (err error) {
			tag, err = s.runExecute(ctx, n, out)
			return err
		})
		return tag, err
	case *parser.Deallocate:
		return named(s.runDeallocate(n))
	case *parser.Discard:
		return named(s.runDiscard(ctx, n.Target))
	case *parser.DeclareCursor:
		return named("DECLARE CURSOR", s.runDeclare(ctx, n, p, parameters))
	case *parser.Fetch:
		return s.runFetch(ctx, n, out)
	case *parser.CloseCursor:
		return named(s.runCloseCursor(n))
	case *parser.Copy:
		return s.runCopy(ctx, n, p)
	case *parser.Vacuum:
		return named(s.runVacuum(ctx, n))
	case *parser.Maintenance:
		return named(n.Tag, s.checkRelations(ctx, n))
	case *parser.LockTable:
		return named("LOCK TABLE", s.runLock(ctx, n))
	case *parser.Listen:
		if n.Kind == "unlisten" {
			// LISTEN is not supported, but connection pools send UNLISTEN to reset a session.
			return named("UNLISTEN", nil)
		}
		return named("", pgerror.Unsupported(strings.ToUpper(n.Kind)))
	case *parser.Do:
		return named("", pgerror.Unsupported("DO"))
	case *parser.CallProcedure:
		return named("", pgerror.Unsupported("CALL"))
	case *parser.SetConstraints:
		return named("SET CONSTRAINTS", s.runSetConstraints(ctx, n))
	default:
		tag, err := s.runDefinition(ctx, p)
		s.auditDefinition(p, err)
		return named(tag, err)
	}
}

// ddlName derives an approximate command name, such as "CREATE TABLE", from the type of a DDL statement.
func definitionName(n parser.Node) string {
	if d, ok := n.(*parser.Definitions); ok {
		return d.Tag
	}
	name := strings.TrimPrefix(fmt.Sprintf("%T", n), "*parser.")
	var b strings.Builder
	for i, c := range name {
		if i > 0 && c >= 'A' && c <= 'Z' {
			b.WriteByte(' ')
		}
		b.WriteRune(c)
	}
	return strings.ToUpper(b.String())
}

// runDDL runs a schema change and returns its command tag.
func (s *Session) runDefinition(ctx context.Context, p *prepared) (string, error) {
	n := p.statement.AST
	if err := s.checkWritable(definitionName(n)); err != nil {
		return "", err
	}
	switch n := n.(type) {
	case *parser.CreateDatabase, *parser.DropDatabase:
		if err := s.forbidBlock(definitionName(n)); err != nil {
			return "", err
		}
	case *parser.CreateIndex:
		if n.Concurrently {
			if err := s.forbidBlock("CREATE INDEX CONCURRENTLY"); err != nil {
				return "", err
			}
		}
	case *parser.Cluster:
		if n.Table == nil {
			if err := s.forbidBlock("CLUSTER"); err != nil {
				return "", err
			}
		}
	case *parser.Reindex:
		if err := s.forbidReindexInBlock(n); err != nil {
			return "", err
		}
	case *parser.Drop:
		if n.Concurrently {
			if err := s.forbidBlock("DROP INDEX CONCURRENTLY"); err != nil {
				return "", err
			}
		}
	}
	if err := s.beginStatement(ctx); err != nil {
		return "", err
	}
	if err := s.refuseTablesInUse(ctx, n); err != nil {
		return "", err
	}
	s.tx.statements++
	s.tx.defining = true
	if t, ok := n.(*parser.CreateTable); ok && (t.OnCommit == "delete" || t.OnCommit == "drop") {
		s.temporary.onCommit = true
	}
	s.diagnostics.strict.Store(true)
	var tag string
	err := s.yielding(ctx, func() (err error) {
		tag, err = schemachange.Execute(txn.OnBehalfOf(ctx, s.tx.kv), s.schemaEnv(p.text), n)
		return err
	})
	return tag, err
}

// schemaEnv returns the environment for a schema change. text is the query string to which error positions refer.
func (s *Session) schemaEnv(text string) *schemachange.Env {
	return &schemachange.Env{
		Txn: s.tx.kv, Catalog: s.tx.catalog, Manager: s.server.config.Catalog, DB: s.server.config.DB,
		Jobs: s.server.config.Jobs, Types: &s.types, Text: text, AutoCommit: s.tx.autoCommits(),
		Internal: s.internalQuery, InternalAs: s.internalQueryAs, Notice: s.notice, User: s.CurrentUser(),
		SessionUser: s.SessionUser(), ChangeSettings: s.changeDefaults, BeginTemporary: s.beginTemporary,
		VacateDatabase:     s.vacateDatabase,
		SkipFunctionBodies: s.current.get(settingTable["check_function_bodies"]) == "off", WaiveKeys: s.waivesKeys(),
	}
}

// runPrepare runs PREPARE.
func (s *Session) runPrepare(ctx context.Context, p *prepared, n *parser.Prepare) error {
	if !isPlanned(n.Query) {
		return pgerror.Unsupported("PREPARE of this statement")
	}
	q := &prepared{
		name: n.Name, text: p.text, dialect: p.dialect,
		statement: parser.Statement{AST: n.Query, Text: p.statement.Text},
	}
	for _, name := range n.Types {
		t, err := s.resolveType(ctx, name)
		if err != nil {
			return err
		}
		q.declared = append(q.declared, t)
	}
	if err := s.check(ctx, q); err != nil {
		return err
	}
	if s.prepared[n.Name] != nil && !n.Replace {
		return duplicateStatement(n.Name)
	}
	q.made, q.fromSQL = s.queryStart, true
	return s.keepStatement(q)
}

// resolveType resolves a type name with its modifiers.
func (s *Session) resolveType(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	var modifiers []int32
	for _, m := range n.Modifiers {
		k, ok := m.(*parser.Constant)
		if !ok || k.Kind != parser.IntegerConstant {
			return nil, pgerror.New(pgerror.Syntax, "type modifiers must be simple constants or identifiers")
		}
		modifiers = append(modifiers, k.Int)
	}
	if err := s.openSchema(ctx); err != nil {
		return nil, err
	}
	return catalog.TypeNamed(ctx, s.tx.catalog, n.Names, modifiers, n.ArrayDepth)
}

// runExecute runs EXECUTE.
func (s *Session) runExecute(ctx context.Context, n *parser.Execute, out *output) (CommandTag, error) {
	p := s.prepared[n.Name]
	if p == nil || n.Name == "" {
		return CommandTag{}, undefinedStatement(n.Name)
	}
	if p.statement.AST == nil || !p.planned() {
		return CommandTag{}, pgerror.Unsupported("EXECUTE of this statement")
	}
	if len(n.Arguments) != len(p.parameters) {
		return CommandTag{}, pgerror.Newf(pgerror.Syntax,
			"wrong number of parameters for prepared statement \"%s\"", n.Name).
			WithDetail("Expected %d parameters but got %d.", len(p.parameters), len(n.Arguments))
	}
	portal := s.newPortal("", p, nil, out.formats)
	defer s.closePortal(portal)
	for i, a := range n.Arguments {
		d, err := s.evaluate(ctx, a, s.currentType(p.parameters[i]))
		if err != nil {
			return CommandTag{}, err
		}
		portal.parameters = append(portal.parameters, d)
	}
	if err := s.startAnnounced(ctx, portal, out.columns); err != nil {
		return CommandTag{}, err
	}
	var err error
	if out.stores && portal.columns != nil {
		if err = s.makeCursor(ctx, portal); err == nil {
			portal.count, err = s.fetch(ctx, portal, math.MaxInt64, func(row []types.Datum) error {
				return out.rows(portal.columns, [][]types.Datum{row})
			})
		}
	} else {
		_, err = s.runPortal(ctx, portal, 0)
	}
	return portal.tag(), err
}

// evaluate computes an argument of EXECUTE as a value of type t.
func (s *Session) evaluate(ctx context.Context, e parser.Expression, t *types.T) (types.Datum, error) {
	if v, ok := e.(*parser.Variable); ok { // A user variable has no static type, so it is converted through text.
		d, from, err := s.variable(v)
		if err != nil || d.Null {
			return d, err
		}
		return types.Parse(&s.types, t, from.Text(&s.types, d))
	}
	s.open()
	scalar, _, err := bind.TableExpression(s.planContext(ctx, s.tx.catalog, s.query, nil), nil, e, t,
		"EXECUTE parameters")
	if err != nil {
		return types.Datum{}, err
	}
	if scalar, err = bind.DomainOf(s.planContext(ctx, s.tx.catalog, s.query, nil), scalar, t); err != nil {
		return types.Datum{}, err
	}
	env := &exec.Env{}
	s.fillEnv(env)
	return exec.EvalScalar(ctx, env, scalar)
}

func (s *Session) runDeallocate(n *parser.Deallocate) (string, error) {
	if n.Name == "" {
		s.deallocateAll()
		return "DEALLOCATE ALL", nil
	}
	if s.prepared[n.Name] == nil {
		return "", undefinedStatement(n.Name)
	}
	s.forgetStatement(n.Name)
	return "DEALLOCATE", nil
}

// removeNamed removes all prepared statements except the unnamed one, which SQL cannot refer to.
func (s *Session) deallocateAll() {
	for name := range s.prepared {
		if name != "" {
			s.forgetStatement(name)
		}
	}
}

// relationOf resolves and locks a relation, or returns error 42P01.
func (s *Session) relationOf(ctx context.Context, n *parser.TableName) (catalog.Relation, error) {
	if err := s.openSchema(ctx); err != nil {
		return nil, err
	}
	return s.resolveRelation(ctx, n, s.tx.catalog.Relation)
}

// resolveRelation is like relationOf, but uses lookUp to resolve the name.
func (s *Session) resolveRelation(
	ctx context.Context, n *parser.TableName, lookUp func(context.Context, catalog.Name) (catalog.Relation, error),
) (catalog.Relation, error) {
	if err := s.requireSchema(ctx, n.Schema); err != nil {
		return nil, err
	}
	name := catalog.Name{Database: n.Database, Schema: n.Schema, Object: n.Name}
	r, err := lookUp(ctx, name)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, catalog.UndefinedTable(name)
	}
	return r, nil
}

// checkMaintenance runs a maintenance statement that needs no work in Cairn. It only checks that the named relations
// exist, or the privilege for CHECKPOINT.
func (s *Session) checkRelations(ctx context.Context, n *parser.Maintenance) error {
	if n.Tag == "CHECKPOINT" {
		return s.requireRole(ctx, catalog.Checkpoint,
			"must be superuser or have privileges of pg_checkpoint to do CHECKPOINT")
	}
	for i := range n.Tables {
		if _, err := s.relationOf(ctx, &n.Tables[i]); err != nil {
			return err
		}
	}
	return nil
}

// forbidReindexInBlock refuses the forms of REINDEX that cannot run in a transaction block.
func (s *Session) forbidReindexInBlock(n *parser.Reindex) error {
	switch {
	case n.Concurrently && n.System:
		return pgerror.New(pgerror.FeatureNotSupported, "cannot reindex system catalogs concurrently")
	case n.Concurrently:
		return s.forbidBlock("REINDEX CONCURRENTLY")
	case n.System:
		return s.forbidBlock("REINDEX SYSTEM")
	case n.Kind == parser.ObjectSchema:
		return s.forbidBlock("REINDEX SCHEMA")
	case n.Kind == parser.ObjectDatabase:
		return s.forbidBlock("REINDEX DATABASE")
	}
	return nil
}
