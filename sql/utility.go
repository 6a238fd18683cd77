package sql

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/sql/vacuum"
)

func named(name string, err error) (CommandTag, error) { return CommandTag{Name: name}, err }

// runUtility runs a statement that does not go through the planner, and returns its command tag.
func (s *Session) runUtility(
	ctx context.Context, p *prepared, parameters []types.Datum, out *output,
) (CommandTag, error) {
	s.reportMisplacedHints(p)
	tag, err := s.runSessionStatement(ctx, p, parameters, out)
	if err != errSchemaChange {
		if !isRetrySafe(p.statement.AST) {
			s.preventRetry()
		}
		return tag, err
	}
	// The text is not cut, because padding could then hide the rest.
	describe := func() string { return p.syntax.redactWith(postgres.Redactor{Text: p.statement.Text}) }
	var name string
	err = s.audit.recordAction(audit.Definition, describe, func() (err error) {
		name, err = s.runDDL(ctx, p)
		return err
	})
	if count, ok := strings.CutPrefix(name, "SELECT "); ok && err == nil { // CREATE TABLE AS reports its rows.
		rows, err := strconv.ParseInt(count, 10, 64)
		return CommandTag{Name: "SELECT", Rows: rows, Counted: true}, err
	}
	return named(name, err)
}

var errSchemaChange = errors.New("the statement is a schema change")

// runSessionStatement runs a utility statement other than a schema change, for which it returns errSchemaChange.
func (s *Session) runSessionStatement(
	ctx context.Context, p *prepared, parameters []types.Datum, out *output,
) (CommandTag, error) {
	switch n := p.statement.AST.(type) {
	case *parser.Transaction:
		return named(s.runTransaction(ctx, n))
	case *parser.Set:
		return named(s.settings.runSet(n))
	case *parser.SetVariables:
		return named("SET", s.dialect.runSetVariables(ctx, n, p, parameters))
	case *parser.Use:
		return named("USE", s.dialect.runUse(ctx, n))
	case *parser.LockTables:
		return named(s.dialect.runLockTables(ctx, n))
	case *parser.Show:
		return named("SHOW", s.settings.runShow(n, out))
	case *parser.Explain:
		return named("EXPLAIN", s.runExplain(ctx, n, p, parameters, out))
	case *parser.Prepare:
		return named("PREPARE", s.prepared.runPrepare(ctx, p, n))
	case *parser.Execute:
		return s.prepared.runExecute(ctx, n, out)
	case *parser.Deallocate:
		return named(s.prepared.runDeallocate(n))
	case *parser.Discard:
		return named(s.runDiscard(ctx, n.Target))
	case *parser.DeclareCursor:
		return named("DECLARE CURSOR", s.portals.runDeclare(ctx, n, p, parameters))
	case *parser.Fetch:
		return s.portals.runFetch(ctx, n, out)
	case *parser.CloseCursor:
		return named(s.portals.runCloseCursor(n))
	case *parser.Copy:
		return s.copier.run(ctx, n, p)
	case *parser.Vacuum:
		return named(s.runVacuum(ctx, n))
	case *parser.Maintenance:
		return named(n.Tag, s.checkMaintenance(ctx, n))
	case *parser.LockTable:
		return named("LOCK TABLE", s.runLock(ctx, n))
	case *parser.Listen:
		return named(s.notifications.runListen(n))
	case *parser.Do:
		return named("DO", s.runDo(ctx, n, p))
	case *parser.CallProcedure:
		return named("CALL", s.runCall(ctx, p, parameters, out))
	case *parser.SetConstraints:
		return named("SET CONSTRAINTS", s.runSetConstraints(ctx, n))
	default:
		return CommandTag{}, errSchemaChange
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
	name := catalog.Name{Database: n.Database, Schema: n.Schema, Object: n.Name, MySQL: n.MySQL}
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
func (s *Session) checkMaintenance(ctx context.Context, n *parser.Maintenance) error {
	if n.Tag == "CHECKPOINT" {
		rights, err := s.Rights(ctx)
		if err != nil || rights.Has(catalog.Checkpoint) {
			return err
		}
		return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to execute CHECKPOINT command").
			WithDetail("Only roles with privileges of the %q role may execute this command.", catalog.Checkpoint)
	}
	for i := range n.Tables {
		if _, err := s.relationOf(ctx, &n.Tables[i]); err != nil {
			return err
		}
	}
	return nil
}

// runUtilityPortal runs the utility statement of a portal. If store is set, the statement's rows are not sent, and the
// portal becomes a cursor over them. The statement may close its own portal, as COMMIT does.
func (s *Session) runUtilityPortal(ctx context.Context, p *portal, store bool) (CommandTag, error) {
	out := &output{session: s, formats: p.formats, stores: store}
	p.running = true
	tag, err := s.runUtility(ctx, p.prepared, p.parameters, out)
	p.running = false
	if err != nil || s.portals.byName[p.name] != p {
		out.reset()
		return tag, err
	}
	p.started, p.done, p.command = true, true, tag
	if store {
		p.cursor = &cursor{noScroll: true, keep: keepAll, rows: out.stored, read: out.count, ended: true}
		if out.stored != nil {
			p.columns = out.storedColumns
		}
	}
	return tag, nil
}

// output receives the rows of a utility statement.
type output struct {
	session  *Session
	describe bool // set in the simple protocol, where a RowDescription precedes the rows
	formats  []int16
	// If stores is set, the rows are collected in stored instead of being sent. stored is nil until there is a row.
	stores        bool
	stored        *exec.RowList
	storedColumns []plan.ResultColumn
	count         int64
}

// reset discards the stored rows.
func (o *output) reset() {
	if o.stored != nil {
		o.stored.Close()
	}
	o.stored, o.count = nil, 0
}

// columns sends a RowDescription, if the protocol requires one.
func (o *output) columns(columns []plan.ResultColumn) {
	if o.storedColumns = columns; o.describe {
		o.session.client.Columns(columns, nil)
	}
}

// rows sends or stores rows that have already been computed.
func (o *output) rows(columns []plan.ResultColumn, rows [][]types.Datum) error {
	if len(rows) == 0 {
		return nil
	}
	kinds := make([]*types.T, len(columns))
	positions := make([]int, len(columns))
	for i, c := range columns {
		kinds[i], positions[i] = c.Type, i
	}
	if err := checkResultFormats(o.formats, columns); err != nil {
		return err
	}
	if o.stores {
		return o.store(columns, kinds, rows)
	}
	batch := vector.NewBatch(kinds)
	for len(rows) > 0 {
		n := min(len(rows), vector.Size)
		batch.Reset()
		for i, row := range rows[:n] {
			for j, d := range row {
				batch.Columns[j].Set(i, d)
			}
		}
		batch.Length = n
		if err := o.session.client.Rows(&Rows{
			Types: &o.session.types, Columns: columns, Positions: positions, Formats: o.formats, Batch: batch, End: n,
		}); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

func (o *output) store(columns []plan.ResultColumn, kinds []*types.T, rows [][]types.Datum) error {
	if o.stored == nil {
		o.stored, o.storedColumns = o.session.newRowList(kinds), columns
	}
	for _, row := range rows {
		if err := o.stored.Append(row); err != nil {
			return err
		}
		o.count++
	}
	return nil
}

// runVacuum runs ANALYZE and VACUUM.
func (s *Session) runVacuum(ctx context.Context, n *parser.Vacuum) (string, error) {
	// Like the setting, the option is only validated, because Cairn has no shared buffers.
	if _, err := settings.Builtin("vacuum_buffer_usage_limit").Canonical(cmp.Or(n.BufferLimit, "0")); err != nil {
		return "", err
	}
	tag := "VACUUM"
	if n.Analyze {
		tag = "ANALYZE"
	} else if err := s.tx.forbidBlock("VACUUM"); err != nil {
		return "", err
	}
	if err := s.openSchema(ctx); err != nil {
		return "", err
	}
	return tag, vacuum.Run(ctx, &s.functions, n, func(name *parser.TableName) (catalog.Relation, error) {
		return s.resolveRelation(ctx, name, s.tx.catalog.Unlocked().Relation)
	})
}
