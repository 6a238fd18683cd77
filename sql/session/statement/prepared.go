// Package statement turns the SQL of a client into statements that are ready to run: it parses them, replaces their
// literals by parameters, and keeps them with their plans and operators. That applies to prepared statements and to the
// simple queries that a session repeats.
package statement

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Prepared is a statement of one session: a named or unnamed prepared statement, or a statement of a simple query.
type Prepared struct {
	planning.Source
	Name       string
	Created    int64      // a timestamptz
	serial     int64      // increases with each PREPARE, and is 0 for other statements
	Declared   []*types.T // the parameter types that the client gave
	Parameters []*types.T
	Columns    []plan.ResultColumn // nil if the statement returns no rows
	// SearchPath is the only search path under which EXECUTE may run the statement, or nil if any will do.
	SearchPath *[]string
	// Described is set once Parameters and Columns are known.
	Described bool
	// IsDDL is set once the statement has run as a schema change.
	IsDDL bool
	// GenericRuns and CustomRuns count the executions with the generic plan and with a custom plan.
	GenericRuns, CustomRuns int64
	// firstLiterals is plan.Plan.Literals of the statement's first plan, if the statement has a name.
	firstLiterals map[plan.Literal]types.Datum
	// QueryID identifies the statement in pg_stat_statements. It is 0 before the first execution.
	QueryID int64

	// dormant is set if the statement has come from another node and has not been used here. Only Name is then valid.
	// foreign is set until its first plan, during which Columns have only what the client was told of their types.
	dormant *forward.Statement
	foreign bool

	// template is set for an auto-parameterized statement, which serves all queries with its fingerprint. Its
	// parameters take their values from the literals of the running query.
	template *statementEntry
	// cacheText identifies the statement in the plan cache, in place of its text. It may be empty.
	cacheText string

	// Cached is the generic plan. discarded is set if DISCARD PLANS has run since Cached was set.
	Cached    *planning.Cached
	discarded bool
	// idle holds the operators of the plans that have run last, latest first. running counts those that portals use.
	idle    []idleOperators
	running int

	// kept is set while Set holds the statement, either by name or in its cache of simple queries.
	//
	// The other fields are for memory accounting. treeBytes is the size of a prepared statement without its plan, and
	// is 0 for a statement of a simple query. Bytes is the amount charged to the session's account.
	kept             bool
	treeBytes, Bytes int64
}

// idleOperators are those of a finished execution. bytes is their share of Set.idleBytes.
type idleOperators struct {
	*exec.Prepared
	bytes int64
}

// maxIdlePlans is the number of plans for which a statement keeps operators.
const maxIdlePlans = 4

// statementBytes estimates the size of a prepared statement, without its strings and its syntax tree.
const statementBytes = 512

// SourceBytes returns the size of a statement's syntax tree, of its parameter types and of the query string that it
// keeps alive.
func (p *Prepared) SourceBytes() int64 {
	bytes := int64(len(p.Text) + 8*(len(p.Declared)+len(p.Parameters)))
	if len(p.Text) <= planning.MaxCachedText {
		return bytes + cachedTreeBytes(p.Statement.Text)
	}
	return bytes + statementBytes + p.Syntax.Grammar().TreeBytes(p.Statement.Text) - int64(len(p.Statement.Text))
}

// IsParameterized reports whether the statement serves all queries with its fingerprint, whatever their literals are.
func (p *Prepared) IsParameterized() bool { return p.template != nil }

// RetainedBytes returns the memory that a reference to the statement will keep alive beyond what is charged for it.
func (p *Prepared) RetainedBytes() int64 {
	isUnnamed := p.Name == "" && p.treeBytes > 0 // The next Parse replaces it.
	if p.kept && !isUnnamed {
		return 0
	}
	return p.SourceBytes()
}

// ForgetPlan drops the plan of a statement that is not cached. A query string may contain any number of statements, and
// their plans must not accumulate.
func (p *Prepared) ForgetPlan() {
	if !p.kept {
		p.Cached = nil
	}
}

// Set holds a session's prepared statements and its cache of simple queries, and accounts for their memory.
type Set struct {
	Cache    *Cache
	Account  *limit.Account
	Caches   *limit.Account
	Memory   *limit.Memory
	Types    *types.Context
	Settings *scope.Settings
	Tx       *transaction.Transaction
	Env      *execution.Environment
	Planner  *planning.Planner
	Dialect  dialect.Hooks

	// ResolveType returns a user-defined type for a statement that has come from another node.
	ResolveType func(types.OID) (*types.T, error)

	// Query is the query string that the client has sent, and QueryBytes is the memory charged for its syntax trees.
	Query      string
	QueryBytes int64
	// Remaining holds the running statement of Query and those after it, in the simple protocol.
	Remaining []*Prepared
	// Literals holds the fingerprint and the literals of Query, in the simple protocol.
	Literals postgres.Literals

	bound  *Prepared            // the statement of the unnamed portal, or nil
	byName map[string]*Prepared // "" is the unnamed statement
	serial int64                // the serial number of the latest PREPARE
	// changes counts the changes of byName, except those of the unnamed statement.
	changes int64
	// simple holds the statements of simple queries by their key in the statement cache. key is scratch space.
	simple map[string]cachedQuery
	key    []byte
	// idleBytes is the size of the plans and operators that trimIdle can drop. idleCharged is its value after the
	// last request.
	idleBytes, idleCharged int64
}

// Find returns a prepared statement, or error 26000. It also returns the errors of ResolveType.
func (ss *Set) Find(name []byte) (*Prepared, error) {
	if p := ss.byName[string(name)]; p != nil {
		return p, ss.wake(p)
	}
	if len(name) == 0 {
		return nil, pgerror.New(pgerror.InvalidSQLStatementName, "unnamed prepared statement does not exist")
	}
	return nil, Undefined(string(name))
}

// Add registers a prepared statement under its name, replacing any other of that name. It returns error 53200 if there
// is no memory.
func (ss *Set) Add(p *Prepared) error {
	p.kept, p.treeBytes = true, int64(len(p.Name))+p.SourceBytes()
	if err := ss.charge(p, p.Cached); err != nil {
		return err
	}
	ss.Remove(p.Name)
	if ss.byName == nil {
		ss.byName = map[string]*Prepared{}
	}
	ss.byName[p.Name] = p
	ss.noteChange(p.Name)
	return nil
}

// Remove removes a prepared statement, if it exists.
func (ss *Set) Remove(name string) {
	p := ss.byName[name]
	if p == nil {
		return
	}
	delete(ss.byName, name)
	ss.noteChange(name)
	if ss.bound != p {
		ss.Account.Release(&p.Bytes)
	}
	p.kept, p.treeBytes = false, 0
	ss.dropIdle(p, 0) // The replay log may keep the statement alive.
}

// removeNamed removes all prepared statements except the unnamed one, which SQL cannot refer to.
func (ss *Set) removeNamed() {
	for name := range ss.byName {
		if name != "" {
			ss.Remove(name)
		}
	}
}

// SetPlan makes c the generic plan of p. It returns error 0A000 if the result columns differ from those that the client
// was told.
func (ss *Set) SetPlan(p *Prepared, c *planning.Cached) error {
	columns := c.ResultColumns()
	if p.Described && !p.WasTold(columns) {
		return ResultTypeChanged()
	}
	if err := ss.charge(p, c); err != nil {
		return err
	}
	p.Parameters, p.Columns, p.Described, p.foreign = c.Plan.Parameters, columns, true, false
	if p.Cached == nil || p.Cached.Plan != c.Plan {
		ss.dropIdle(p, 0)
	}
	p.Cached, p.discarded = c, false
	return nil
}

// charge charges the memory of a prepared statement with the given plan, which may be nil.
func (ss *Set) charge(p *Prepared, c *planning.Cached) error {
	if p.treeBytes == 0 {
		return nil
	}
	bytes := p.treeBytes
	if c != nil {
		bytes += c.Plan.Bytes
	}
	return ss.Account.Resize(&p.Bytes, bytes)
}

// dropIdle drops the idle operators of p, except those of the latest keep plans.
func (ss *Set) dropIdle(p *Prepared, keep int) {
	if len(p.idle) <= keep {
		return
	}
	for _, operators := range p.idle[keep:] {
		ss.idleBytes -= operators.bytes
	}
	p.idle = slices.Delete(p.idle, keep, len(p.idle))
}

// maxIdleBytes limits the plans and operators that a session caches for later executions.
const maxIdleBytes = 8 << 20

// trimIdle drops the cached simple queries and the idle operators if they exceed maxIdleBytes, or if they cannot be
// charged to caches. No statement may be running.
func (ss *Set) trimIdle(caches *limit.Account) {
	if ss.idleBytes <= maxIdleBytes && caches.Resize(&ss.idleCharged, ss.idleBytes) == nil {
		return
	}
	caches.Release(&ss.idleCharged)
	clear(ss.simple)
	for _, p := range ss.byName {
		ss.dropIdle(p, 0)
	}
	ss.idleBytes = 0
}

// DiscardPlans implements DISCARD PLANS.
func (ss *Set) DiscardPlans() {
	for _, p := range ss.byName {
		ss.dropIdle(p, 0)
		// A portal may be running the statement, if DISCARD comes from a function, so its plan is only marked as stale.
		p.discarded = true
	}
	clear(ss.simple)
}

// findSimple looks up a simple query in the session's cache, by the fingerprint and literals in l. It returns false if
// the query is not cached or if a portal is still using one of its statements.
func (ss *Set) findSimple(text string, l *postgres.Literals) ([]*Prepared, bool) {
	known, ok := ss.simple[string(l.Fingerprint)]
	if ok && known.list == nil {
		ss.key = appendFixed(append(ss.key[:0], l.Fingerprint...), text, l, known.fixed)
		known, ok = ss.simple[string(ss.key)]
	}
	return known.list, ok && !slices.ContainsFunc(known.list, func(p *Prepared) bool { return p.running > 0 })
}

// addSimple caches the statements of a simple query, whose entry in the statement cache is e.
func (ss *Set) addSimple(text string, l *postgres.Literals, e *statementEntry, list []*Prepared) {
	if ss.simple == nil || len(ss.simple) >= maxCachedQueries {
		ss.simple = map[string]cachedQuery{}
	}
	if len(e.fixed) > 0 {
		ss.simple[string(l.Fingerprint)] = cachedQuery{fixed: e.fixed}
	}
	ss.simple[e.key] = cachedQuery{list: list}
	ss.idleBytes += cachedTreeBytes(text)
	for _, p := range list {
		p.kept = len(list) <= maxKeptStatements
	}
}

// RunDeallocate runs DEALLOCATE. It returns error 26000 if there is no such statement.
func (ss *Set) RunDeallocate(n *parser.Deallocate) (string, error) {
	if n.Name == "" {
		ss.removeNamed()
		return "DEALLOCATE ALL", nil
	}
	if ss.byName[n.Name] == nil {
		return "", Undefined(n.Name)
	}
	ss.Remove(n.Name)
	return "DEALLOCATE", nil
}

// Duplicate returns error 42P05 for the name of a prepared statement.
func Duplicate(name string) error {
	return pgerror.Newf(pgerror.DuplicatePreparedStatement, "prepared statement \"%s\" already exists", name)
}

// Undefined returns error 26000 for the name of a prepared statement.
func Undefined(name string) error {
	return pgerror.Newf(pgerror.InvalidSQLStatementName, "prepared statement \"%s\" does not exist", name).
		WithOrigin(pgerror.MissingStatement)
}

// AddFromSQL is Add for the statement of a PREPARE, which must have been described.
func (ss *Set) AddFromSQL(p *Prepared) error {
	ss.serial++
	p.serial, p.Statement.Parameters = ss.serial, len(p.Parameters)
	return ss.Add(p)
}

// Latest returns the serial number of the latest PREPARE, for RemoveSince.
func (ss *Set) Latest() int64 { return ss.serial }

// RemoveSince removes the statements that PREPARE has created after the one with the given serial number.
func (ss *Set) RemoveSince(serial int64) {
	if ss.serial == serial {
		return
	}
	for name, p := range ss.byName {
		if p.serial > serial {
			ss.Remove(name)
		}
	}
}

// Named returns a prepared statement, or nil. "" is the unnamed statement.
func (ss *Set) Named(name string) *Prepared {
	p := ss.byName[name]
	if p != nil {
		_ = ss.wake(p) // Find reports the error when the statement is to run.
	}
	return p
}

// DiscardAll removes all statements except the unnamed one.
func (ss *Set) DiscardAll() {
	ss.removeNamed()
	clear(ss.simple)
}

// TakeOperators returns operators for a plan of p. The caller must call ReturnOperators when it has stopped them. It
// returns the errors of exec.Prepare.
func (ss *Set) TakeOperators(ctx context.Context, p *Prepared, c *planning.Cached) (_ *exec.Prepared, err error) {
	var operators *exec.Prepared
	if i := slices.IndexFunc(p.idle, func(o idleOperators) bool { return o.Plan() == c.Plan }); i >= 0 {
		operators, ss.idleBytes = p.idle[i].Prepared, ss.idleBytes-p.idle[i].bytes
		p.idle = slices.Delete(p.idle, i, i+1)
	} else if operators, err = exec.Prepare(ctx, ss.Memory, c.Plan); err != nil {
		return nil, err
	}
	p.running++
	return operators, nil
}

// ReturnOperators keeps operators for another execution. They still refer to the given values of the parameters.
func (ss *Set) ReturnOperators(p *Prepared, operators *exec.Prepared, parameters []types.Datum) {
	p.running--
	if !p.kept {
		return
	}
	bytes := operators.Bytes() + ParameterBytes(parameters)
	if p.treeBytes == 0 || operators.Plan() != p.Cached.Plan { // Otherwise Prepared.Bytes includes the plan.
		bytes += operators.Plan().Bytes
	}
	ss.dropIdle(p, maxIdlePlans-1)
	p.idle, ss.idleBytes = slices.Insert(p.idle, 0, idleOperators{operators, bytes}), ss.idleBytes+bytes
}

// BindUnnamed keeps p charged while the unnamed portal uses it, even if it is removed meanwhile. A named portal is
// charged for its statement instead. p is nil when the unnamed portal is closed.
func (ss *Set) BindUnnamed(p *Prepared) {
	if old := ss.bound; old != nil && !old.kept {
		ss.Account.Release(&old.Bytes)
	}
	ss.bound = p
}

// EndQuery releases the memory of the client's message, and trims the caches. It drops a large query string, so that an
// idle session does not retain it.
func (ss *Set) EndQuery() {
	ss.Account.Release(&ss.QueryBytes)
	if len(ss.Query) > activity.MaxShownQuery {
		ss.Query = ""
	}
	ss.trimIdle(ss.Caches)
}

// BindExecute returns the prepared statement that an EXECUTE names, and the values of its arguments. It returns error
// 26000 if there is no such statement, 42601 for a wrong number of arguments, and the errors of evaluating them.
func (ss *Set) BindExecute(ctx context.Context, n *parser.Execute) (*Prepared, *bind.Arguments, error) {
	if n.Name == "" {
		return nil, nil, Undefined(n.Name)
	}
	p, err := ss.Find([]byte(n.Name))
	if err != nil {
		return nil, nil, err
	}
	if p.Statement.AST == nil || !p.Planned() {
		return nil, nil, pgerror.Unsupported("EXECUTE of this statement")
	}
	if p.SearchPath != nil && !slices.Equal(*p.SearchPath, ss.Settings.Current.SearchPath) {
		return nil, nil, pgerror.Unsupported("EXECUTE in another database than that of the PREPARE").
			WithHint("Return to that database with USE, or prepare the statement again.")
	}
	if len(n.Arguments) != len(p.Parameters) {
		return nil, nil, pgerror.Newf(pgerror.Syntax,
			"wrong number of parameters for prepared statement \"%s\"", n.Name).
			WithDetail("Expected %d parameters but got %d.", len(p.Parameters), len(n.Arguments))
	}
	arguments, bytes := &bind.Arguments{}, int64(0)
	for i, a := range n.Arguments {
		t := ss.Planner.CurrentType(p.Parameters[i])
		d, err := ss.evaluate(ctx, a, t)
		if err == nil {
			err = ss.Types.ReserveFor(d, &bytes)
		}
		if err != nil {
			return nil, nil, err
		}
		arguments.Add(d, t)
	}
	return p, arguments, nil
}

// evaluate computes an argument of EXECUTE as a value of type t.
func (ss *Set) evaluate(ctx context.Context, e parser.Expression, t *types.T) (types.Datum, error) {
	if v, ok := e.(*parser.Variable); ok { // A user variable has no static type, so it is converted through text.
		d, from, err := ss.Dialect.Variable(v)
		if err != nil || d.Null {
			return d, err
		}
		return types.Parse(ss.Types, t, from.Text(ss.Types, d))
	}
	ss.Tx.Open()
	scalar, _, err := bind.TableExpression(ss.Planner.BindContext(ctx, ss.Tx.Catalog, ss.Query, nil), nil, e, t,
		"EXECUTE parameters")
	if err != nil {
		return types.Datum{}, err
	}
	scalar, err = bind.DomainOf(ss.Planner.BindContext(ctx, ss.Tx.Catalog, ss.Query, nil), scalar, t)
	if err != nil {
		return types.Datum{}, err
	}
	env := ss.Env.New(nil)
	return exec.EvalScalar(ctx, env, scalar)
}

// ParameterBytes returns the memory of parameter values.
func ParameterBytes(parameters []types.Datum) (bytes int64) {
	for _, d := range parameters {
		bytes += types.DatumBytes + d.Size()
	}
	return bytes
}

// Shown returns the rows of pg_prepared_statements.
func (ss *Set) Shown() []catalog.PreparedStatement {
	var list []catalog.PreparedStatement
	for name, p := range ss.byName {
		if name == "" || ss.wake(p) != nil {
			continue
		}
		one := catalog.PreparedStatement{Name: name, Statement: p.Text, Prepared: p.Created, FromSQL: p.serial > 0,
			GenericPlans: p.GenericRuns, CustomPlans: p.CustomRuns}
		for _, t := range p.Parameters {
			one.Parameters = append(one.Parameters, t.DeclaredOID())
		}
		for _, c := range p.Columns {
			one.Results = append(one.Results, c.Type.DeclaredOID())
		}
		list = append(list, one)
	}
	slices.SortFunc(list, func(a, b catalog.PreparedStatement) int { return strings.Compare(a.Name, b.Name) })
	return list
}
