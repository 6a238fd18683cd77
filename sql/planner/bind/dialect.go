package bind

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
)

// dialectRules lists the ways in which binding a statement differs between the dialects. The zero value gives
// PostgreSQL's behavior. The rest of the binder tests these rules and never the dialect itself. The code that only
// MySQL's rules reach is in mysql_*.go.
//
// The rules belong to a syntax node and not to the session, because a query in one dialect can use a view or function
// that was written in the other.
type dialectRules struct {
	// caseInsensitiveTargets gives the string literals in the select list a case-insensitive collation.
	caseInsensitiveTargets bool
	// aliasesInClauses lets expressions in HAVING, GROUP BY and ORDER BY use the aliases of the select list.
	aliasesInClauses bool
	// ungroupedHaving makes HAVING without GROUP BY or aggregates an ordinary filter.
	ungroupedHaving bool
	// looseGrouping accepts any column that is functionally dependent on the grouped or DISTINCT columns.
	looseGrouping bool
	// enumsByPosition orders the members of an ENUM column by their positions in its declaration.
	enumsByPosition bool
	// eagerTargets evaluates the whole select list before the sort, including volatile functions.
	eagerTargets bool

	// fullRows requires an INSERT without a column list to supply either every column or none.
	fullRows bool
	// tableDefaults makes a write through a view use the defaults of the table instead of those of the view.
	tableDefaults bool
	// requiredColumns rejects an INSERT that omits a NOT NULL column without a default, even if it inserts no rows.
	requiredColumns bool
	// writtenOrder evaluates the values of an INSERT in the order written instead of the order of the table's columns.
	writtenOrder bool
	// store selects the conversion of stored values.
	store storeMode
}

var (
	postgresRules = dialectRules{}
	mysqlRules    = dialectRules{
		caseInsensitiveTargets: true, aliasesInClauses: true, ungroupedHaving: true, looseGrouping: true,
		enumsByPosition: true, eagerTargets: true,
		fullRows: true, tableDefaults: true, requiredColumns: true, writtenOrder: true, store: storeMode{mysql: true},
	}
)

func rulesOf(mysql bool) *dialectRules {
	if mysql {
		return &mysqlRules
	}
	return &postgresRules
}

func (q *selectBinder) rules() *dialectRules     { return rulesOf(q.e.MySQLSemantics) }
func (x *insertBinder) rules() *dialectRules     { return rulesOf(x.e.MySQLSemantics) }
func updateRules(e *parser.Update) *dialectRules { return rulesOf(e.MySQLSemantics) }

// assignsInOrder reports whether each assignment of a SET clause sees the results of the earlier ones.
func (m storeMode) assignsInOrder() bool { return m.mysql }

// hasDeclaredTypes reports whether the result types of a query depend on the declared types, such as INT UNSIGNED, of
// the table columns that it reads. That is true in MySQL's dialect. The views that such a query reads must always be
// expanded, so that the binder can see those table columns.
func hasDeclaredTypes(q parser.Query) bool {
	switch e := q.(type) {
	case *parser.Select:
		return e.MySQLSemantics
	case *parser.SetOperation:
		return e.LooseCoercion
	case *parser.Values:
		return e.LooseCoercion
	}
	return false
}

// selectFromValues returns SELECT * FROM (VALUES …) with the clauses that follow e, in the dialect of e.
func selectFromValues(e *parser.Values) *parser.Select {
	rows := &parser.SubqueryReference{
		Query: &parser.Values{Position: e.Position, Rows: e.Rows, LooseCoercion: e.LooseCoercion},
	}
	all := parser.Target{Expression: &parser.ColumnReference{Position: e.Position, Star: true}}
	return &parser.Select{
		Targets: []parser.Target{all}, From: []parser.TableExpression{rows}, Tail: e.Tail,
		MySQLSemantics: e.LooseCoercion,
	}
}

// bodyRules lists the ways in which the body of a function depends on the dialect that it was written in.
type bodyRules struct {
	// ownSnapshot is set if a volatile function expects to see the writes of the calling statement.
	ownSnapshot bool
	// storesResult converts the result as if it were stored in a column of the return type.
	storesResult bool
}

func bodyRulesOf(f *catalog.Function) bodyRules {
	return bodyRules{ownSnapshot: !f.MySQL, storesResult: f.MySQL}
}
