package sql

import (
	"context"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// prepared is a statement of one session: a named or unnamed prepared statement, or a statement of a simple query.
type prepared struct {
	name       string
	text       string // the query string to which the statement's positions refer
	statement  parser.Statement
	syntax     syntax     // the dialect in which it was parsed
	created    int64      // a timestamptz
	serial     int64      // increases with each PREPARE, and is 0 for other statements
	declared   []*types.T // the parameter types that the client gave
	parameters []*types.T
	columns    []plan.ResultColumn // nil if the statement returns no rows
	// searchPath is the only search path under which EXECUTE may run the statement, or nil if any will do.
	searchPath *[]string
	// described is set once parameters and columns are known.
	described bool
	// isDDL is set once the statement has run as a schema change.
	isDDL bool
	// genericRuns and customRuns count the executions with the generic plan and with a custom plan.
	genericRuns, customRuns int64
	// firstLiterals is plan.Plan.Literals of the statement's first plan, if the statement has a name.
	firstLiterals map[plan.Literal]types.Datum
	// queryID identifies the statement in pg_stat_statements. It is 0 before the first execution.
	queryID int64

	// template is set for an auto-parameterized statement, which serves all queries with its fingerprint. Its
	// parameters take their values from the literals of the running query.
	template *statementEntry

	cached     *cachedPlan
	discarded  bool           // DISCARD PLANS has run since cached was set
	executable *exec.Prepared // the operators of cached
	busy       bool           // a portal is using executable

	// kept is set while preparedStatements holds the statement, either by name or in its cache of simple queries.
	//
	// The other fields are for memory accounting. treeBytes is the size of a prepared statement without its plan, and
	// is 0 for a statement of a simple query. bytes is the amount charged to the session's account. idleBytes is the
	// statement's share of preparedStatements.idleBytes.
	kept                        bool
	treeBytes, bytes, idleBytes int64
}

// planned reports whether the statement goes through the planner, as opposed to being a utility statement.
func (p *prepared) planned() bool { return bind.IsPlanned(p.statement.AST) }

// cacheText returns the text by which the plan cache identifies the statement.
func (p *prepared) cacheText() string {
	if p.template != nil {
		return p.template.key
	}
	return p.statement.Text
}

// sourceBytes returns the size of a statement's syntax tree, of its parameter types and of the query string that it
// keeps alive.
func (p *prepared) sourceBytes() int64 {
	bytes := int64(len(p.text) + 8*(len(p.declared)+len(p.parameters)))
	if len(p.text) <= maxCachedText {
		return bytes + cachedTreeBytes(p.statement.Text)
	}
	return bytes + statementBytes + p.syntax.grammar().TreeBytes(p.statement.Text) - int64(len(p.statement.Text))
}

// preparedStatements holds a session's prepared statements and its cache of simple queries, and accounts for their
// memory.
type preparedStatements struct {
	session *Session
	account *limit.Account

	byName map[string]*prepared // "" is the unnamed statement
	serial int64                // the serial number of the latest PREPARE
	// simple holds the statements of simple queries by their key in the statement cache. key is scratch space.
	simple map[string]cachedQuery
	key    []byte
	// idleBytes is the size of the plans and operators that trimIdle can drop. idleCharged is its value after the
	// last request.
	idleBytes, idleCharged int64
}

// find returns a prepared statement, or error 26000.
func (ps *preparedStatements) find(name []byte) (*prepared, error) {
	if p := ps.byName[string(name)]; p != nil {
		return p, nil
	}
	if len(name) == 0 {
		return nil, pgerror.New(pgerror.InvalidSQLStatementName, "unnamed prepared statement does not exist")
	}
	return nil, undefinedStatement(string(name))
}

// add registers a prepared statement under its name, replacing any other of that name.
func (ps *preparedStatements) add(p *prepared) error {
	p.kept, p.treeBytes = true, int64(len(p.name))+p.sourceBytes()
	if err := ps.charge(p, p.cached); err != nil {
		return err
	}
	ps.remove(p.name)
	ps.byName[p.name] = p
	return nil
}

// remove removes a prepared statement, if it exists.
func (ps *preparedStatements) remove(name string) {
	p := ps.byName[name]
	if p == nil {
		return
	}
	delete(ps.byName, name)
	// A portal keeps its statement in memory even after the statement is removed. A named portal is already charged for
	// that, but the unnamed portal is not, so it takes over the statement's charge.
	if portal := ps.session.portals.byName[""]; portal != nil && portal.prepared == p {
		portal.inherited, p.bytes = p.bytes, 0
	}
	ps.account.Release(&p.bytes)
	ps.idleBytes -= p.idleBytes
	p.kept, p.treeBytes, p.idleBytes = false, 0, 0
	if !p.busy {
		p.executable = nil // The replay log may keep the statement alive.
	}
}

// removeNamed removes all prepared statements except the unnamed one, which SQL cannot refer to.
func (ps *preparedStatements) removeNamed() {
	for name := range ps.byName {
		if name != "" {
			ps.remove(name)
		}
	}
}

// setPlan makes c the generic plan of p. It returns error 0A000 if the result columns differ from those that the client
// was told.
func (ps *preparedStatements) setPlan(p *prepared, c *cachedPlan) error {
	columns := c.resultColumns()
	if p.described && !sameColumns(p.columns, columns) {
		return errResultTypeChanged()
	}
	if err := ps.charge(p, c); err != nil {
		return err
	}
	p.parameters, p.columns, p.described = c.plan.Parameters, columns, true
	if p.cached == nil || p.cached.plan != c.plan {
		p.executable = nil
		p.busy = false
	}
	p.cached, p.discarded = c, false
	return nil
}

// charge charges the memory of a prepared statement with the given plan, which may be nil.
func (ps *preparedStatements) charge(p *prepared, c *cachedPlan) error {
	if p.treeBytes == 0 {
		return nil
	}
	bytes := p.treeBytes
	if c != nil {
		bytes += c.plan.Bytes
	}
	return ps.account.Resize(&p.bytes, bytes)
}

// noteIdle updates idleBytes after an execution of p has finished, because its operators stay cached for the next
// execution. The size includes the parameter values of the finished execution, which the operators still refer to.
func (ps *preparedStatements) noteIdle(p *prepared, parameters []types.Datum) {
	if !p.kept {
		return
	}
	bytes := p.executable.Bytes() + parameterBytes(parameters)
	if p.treeBytes == 0 { // The statement belongs to a cached simple query, whose plan is not charged elsewhere.
		bytes += p.executable.Plan().Bytes
	}
	ps.idleBytes += bytes - p.idleBytes
	p.idleBytes = bytes
}

// trimIdle drops the cached simple queries and the idle operators if they exceed maxIdleBytes, or if they cannot be
// charged to caches. No statement may be running.
func (ps *preparedStatements) trimIdle(caches *limit.Account) {
	if ps.idleBytes <= maxIdleBytes && caches.Resize(&ps.idleCharged, ps.idleBytes) == nil {
		return
	}
	caches.Release(&ps.idleCharged)
	clear(ps.simple)
	for _, p := range ps.byName {
		if p.idleBytes = 0; !p.busy {
			p.executable = nil
		}
	}
	ps.idleBytes = 0
}

// discardPlans implements DISCARD PLANS.
func (ps *preparedStatements) discardPlans() {
	for _, p := range ps.byName {
		if !p.busy {
			p.executable = nil
		}
		// A portal may be running the statement, if DISCARD comes from a function, so its plan is only marked as stale.
		p.discarded = true
	}
	clear(ps.simple)
}

// findSimple looks up a simple query in the session's cache, by the fingerprint and literals in l. It returns false if
// the query is not cached or if a portal is still using one of its statements.
func (ps *preparedStatements) findSimple(text string, l *postgres.Literals) ([]*prepared, bool) {
	known, ok := ps.simple[string(l.Fingerprint)]
	if ok && known.list == nil {
		ps.key = appendFixed(append(ps.key[:0], l.Fingerprint...), text, l, known.fixed)
		known, ok = ps.simple[string(ps.key)]
	}
	return known.list, ok && !slices.ContainsFunc(known.list, func(p *prepared) bool { return p.busy })
}

// addSimple caches the statements of a simple query, whose entry in the statement cache is e.
func (ps *preparedStatements) addSimple(text string, l *postgres.Literals, e *statementEntry, list []*prepared) {
	if len(ps.simple) >= maxCachedQueries {
		clear(ps.simple)
	}
	if len(e.fixed) > 0 {
		ps.simple[string(l.Fingerprint)] = cachedQuery{fixed: e.fixed}
	}
	ps.simple[e.key] = cachedQuery{list: list}
	ps.idleBytes += cachedTreeBytes(text)
	for _, p := range list {
		p.kept = len(list) <= maxKeptStatements
	}
}

// runDeallocate runs DEALLOCATE.
func (ps *preparedStatements) runDeallocate(n *parser.Deallocate) (string, error) {
	if n.Name == "" {
		ps.removeNamed()
		return "DEALLOCATE ALL", nil
	}
	if ps.byName[n.Name] == nil {
		return "", undefinedStatement(n.Name)
	}
	ps.remove(n.Name)
	return "DEALLOCATE", nil
}

func duplicateStatement(name string) error {
	return pgerror.Newf(pgerror.DuplicatePreparedStatement, "prepared statement \"%s\" already exists", name)
}

func undefinedStatement(name string) error {
	return pgerror.Newf(pgerror.InvalidSQLStatementName, "prepared statement \"%s\" does not exist", name).
		WithOrigin(pgerror.MissingStatement)
}

// runPrepare runs PREPARE.
func (ps *preparedStatements) runPrepare(ctx context.Context, p *prepared, n *parser.Prepare) error {
	s := ps.session
	if !bind.IsPlanned(n.Query) {
		return pgerror.Unsupported("PREPARE of this statement")
	}
	if s.ensureTxn(); s.tx.kv.Options().StableSnapshot { // As in PostgreSQL, PREPARE can fix the snapshot.
		if err := s.beginStatement(ctx); err != nil {
			return err
		}
		if err := s.tx.takeCertainSnapshot(ctx); err != nil {
			return err
		}
	}
	q := &prepared{
		name: n.Name, text: p.text, syntax: p.syntax,
		statement: parser.Statement{AST: n.Query, Text: p.statement.Text},
	}
	if n.KeepsSearchPath {
		q.searchPath = new(s.settings.current.SearchPath)
	}
	for _, name := range n.Types {
		t, err := s.resolveType(ctx, name)
		if err != nil {
			return err
		}
		q.declared = append(q.declared, t)
	}
	if err := s.describePrepared(ctx, q); err != nil {
		return err
	}
	if ps.byName[n.Name] != nil {
		if !n.Replace {
			return duplicateStatement(n.Name)
		}
		s.preventRetry()
	}
	ps.serial++
	q.created, q.serial = s.activity.queryStart, ps.serial
	return ps.add(q)
}

// resolveType resolves a type name with its modifiers.
func (s *Session) resolveType(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	modifiers, err := n.ModifierWords()
	if err != nil {
		return nil, err
	}
	if err := s.openSchema(ctx); err != nil {
		return nil, err
	}
	return catalog.TypeNamed(ctx, s.tx.catalog, n.Names, modifiers, n.ArrayDepth)
}

// bindExecute returns the prepared statement that an EXECUTE names, and the values of its arguments.
func (ps *preparedStatements) bindExecute(ctx context.Context, n *parser.Execute) (*prepared, *bind.Arguments, error) {
	p := ps.byName[n.Name]
	if p == nil || n.Name == "" {
		return nil, nil, undefinedStatement(n.Name)
	}
	if p.statement.AST == nil || !p.planned() {
		return nil, nil, pgerror.Unsupported("EXECUTE of this statement")
	}
	if p.searchPath != nil && !slices.Equal(*p.searchPath, ps.session.settings.current.SearchPath) {
		return nil, nil, pgerror.Unsupported("EXECUTE in another database than that of the PREPARE").
			WithHint("Return to that database with USE, or prepare the statement again.")
	}
	if len(n.Arguments) != len(p.parameters) {
		return nil, nil, pgerror.Newf(pgerror.Syntax,
			"wrong number of parameters for prepared statement \"%s\"", n.Name).
			WithDetail("Expected %d parameters but got %d.", len(p.parameters), len(n.Arguments))
	}
	arguments, bytes := &bind.Arguments{}, int64(0)
	for i, a := range n.Arguments {
		t := ps.session.planner.currentType(p.parameters[i])
		d, err := ps.session.evaluate(ctx, a, t)
		if err == nil {
			err = ps.session.types.ReserveFor(d, &bytes)
		}
		if err != nil {
			return nil, nil, err
		}
		arguments.Add(d, t)
	}
	return p, arguments, nil
}

// runExecute runs EXECUTE.
func (ps *preparedStatements) runExecute(ctx context.Context, n *parser.Execute, out *output) (CommandTag, error) {
	s := ps.session
	p, arguments, err := ps.bindExecute(ctx, n)
	if err != nil {
		return CommandTag{}, err
	}
	portal := s.portals.create("", p, arguments.Values, out.formats)
	defer s.portals.close(portal)
	if err := s.startAnnounced(ctx, portal, out.columns); err != nil {
		return CommandTag{}, err
	}
	if out.stores && portal.columns != nil {
		if err = s.portals.makeCursor(ctx, portal); err == nil {
			portal.count, err = portal.fetch(ctx, math.MaxInt64, func(row []types.Datum) error {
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
		d, from, err := s.dialect.variable(v)
		if err != nil || d.Null {
			return d, err
		}
		return types.Parse(&s.types, t, from.Text(&s.types, d))
	}
	s.ensureTxn()
	scalar, _, err := bind.TableExpression(s.planner.bindContext(ctx, s.tx.catalog, s.frame.query, nil), nil, e, t,
		"EXECUTE parameters")
	if err != nil {
		return types.Datum{}, err
	}
	scalar, err = bind.DomainOf(s.planner.bindContext(ctx, s.tx.catalog, s.frame.query, nil), scalar, t)
	if err != nil {
		return types.Datum{}, err
	}
	env := &exec.Env{}
	s.fillEnv(env)
	return exec.EvalScalar(ctx, env, scalar)
}
