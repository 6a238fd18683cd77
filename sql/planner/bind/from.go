package bind

import (
	"cmp"
	"errors"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// maxFromItems limits the items of a FROM clause. Each adds a join on top of the earlier ones, so a long list makes a
// deep plan without any recursion in the binder.
const maxFromItems = 6000

// from binds a FROM clause and adds its items to s. It returns nil for an empty list.
func (b *binder) from(s *scope, list []parser.TableExpression) (plan.Node, error) {
	if len(list) > maxFromItems {
		return nil, limit.TooDeep().WithDetail("A FROM clause can have at most %d items.", maxFromItems)
	}
	var node plan.Node
	for _, item := range list {
		n, relations, err := b.tableExpression(s, item)
		if err != nil {
			return nil, err
		}
		if err := b.addRelations(s, relations); err != nil {
			return nil, err
		}
		setLateral(relations, true, true)
		if node == nil {
			node = n
		} else {
			node = plan.NewJoin(plan.Inner, node, n, nil)
		}
	}
	setLateral(s.relations, false, true)
	return node, nil
}

func setLateral(list []*relation, only, allowed bool) {
	for _, r := range list {
		r.lateralOnly, r.lateralAllowed = only, allowed
	}
}

func (b *binder) tableExpression(s *scope, e parser.TableExpression) (plan.Node, []*relation, error) {
	b.Charge(plan.NodeBytes)
	var node plan.Node
	var relations []*relation
	var err error
	first := b.NextRelation()
	switch x := e.(type) {
	case *parser.TableReference:
		if node, relations, err = b.tableReference(s, x); err == nil && x.Sample != nil {
			node, err = b.sample(s, x, node, relations[0])
		} else if err == nil {
			err = b.applyIndexHints(relations[0].scan, x)
		}
	case *parser.SubqueryReference:
		node, relations, err = b.subqueryReference(s, x)
	case *parser.FunctionReference:
		call := changesCall(x)
		if call != nil {
			node, relations, err = b.changesReference(s, x, call)
		} else {
			node, relations, err = b.functionReference(s, x)
		}
	case *parser.XMLTable:
		node, relations, err = b.xmlTable(s, x)
	case *parser.GraphTable:
		node, relations, err = b.graphTable(s, x)
	case *parser.Listing:
		node, relations, err = b.listing(s, x)
	case *ruleRows:
		return b.joinRuleRows(s, x), nil, nil
	case *parser.Join:
		return b.join(s, x)
	default:
		err = pgerror.Unsupported("this kind of item in FROM")
	}
	if err == nil && len(relations) > 0 {
		b.NameRelation(node, cmp.Or(relations[0].name, "unnamed_subquery"), first)
	}
	s.mentioned = append(s.mentioned, relations...)
	b.trace.recordOutputs(e, relations)
	return node, relations, err
}

func (b *binder) tableReference(s *scope, e *parser.TableReference) (plan.Node, []*relation, error) {
	name := e.Name
	if e.Alias != nil {
		name = e.Alias.Name
	}
	if e.AsOf != nil {
		return b.timedReference(s, e, name)
	}
	return b.namedReference(s, e, name)
}

// namedReference binds a table reference without regard to its time. name is its name in the query.
func (b *binder) namedReference(s *scope, e *parser.TableReference, name string) (plan.Node, []*relation, error) {
	if b.incremental != nil {
		return b.incrementalSource(s, e, name)
	}
	if e.Schema == "" {
		if table := s.ctes.find(e.Name); table != nil {
			if err := b.bindCTE(table); err != nil {
				return nil, nil, err
			}
			return b.cteReference(s, table, e, name)
		}
	}
	if node, relations, err := b.transitionTable(s, e, name); node != nil || err != nil {
		return node, relations, err
	}
	found, err := b.resolve(e.TableName)
	if err != nil {
		return nil, nil, err
	}
	return b.relationReference(s, e, found, name)
}

// relationReference binds a reference to a table, view or sequence that has been resolved.
func (b *binder) relationReference(
	s *scope, e *parser.TableReference, found catalog.Relation, name string,
) (plan.Node, []*relation, error) {
	if b.history.past != nil && (found.Head().ID < catalog.FirstUserID || found.Kind() == catalog.SequenceKind) {
		return nil, nil, b.noHistory(e)
	}
	if b.history.past != nil && len(locksOf(s.locks, name)) > 0 {
		return nil, nil, b.fail(e.Position, pgerror.FeatureNotSupported, "cannot lock the past rows of %q", name).
			WithHint("Name the other tables in FOR UPDATE OF.")
	}
	need, command := catalog.MaySelect, catalog.SelectCommand
	if len(locksOf(s.locks, name)) > 0 {
		need, command = need|catalog.MayUpdate, catalog.UpdateCommand
	}
	use, err := b.use(found, need)
	if err != nil {
		return nil, nil, err
	}
	if b.trace != nil {
		b.trace.relations[e] = tracedRelation{relation: found}
	}
	if found.SchemaOf() == catalog.InformationSchemaID && b.invoker() != "" {
		// Its rows depend on the rights of the statement, which the author of a view or a policy must not borrow.
		return nil, nil, pgerror.New(pgerror.InsufficientPrivilege,
			"the stored SQL of an ordinary role may not read the information schema in a superuser's job")
	}
	if t, ok := found.(*catalog.Table); ok && t.IsVirtual() && t.Virtual.Query != "" {
		found = &catalog.View{Header: catalog.Header{ID: t.ID, Name: t.Name}, Schema: t.Schema,
			Query: catalog.StoredSQL(t.Virtual.Query), Columns: t.Columns}
	}
	switch d := found.(type) {
	case *catalog.Table:
		return b.tableRows(s, e, d, name, use, command)
	case *catalog.View:
		first := len(b.uses)
		q, err := b.view(d, locksOf(s.locks, name))
		if err == nil {
			err = b.checkHistoricalView(d, b.uses[first:])
		}
		if err != nil {
			return nil, nil, err
		}
		r := b.queryRelation(s, name, q)
		r.view = d
		for i := range min(len(r.columns), len(d.Columns)) {
			r.columns[i].hidden = d.Columns[i].Hidden
		}
		use.attach(r)
		b.omitOtherVersions(r, found)
		b.trace.recordColumns(e, r)
		if e.Alias == nil {
			r.schema = b.schemaName(d, e.Schema)
		}
		return q.node, []*relation{r}, b.nameItemColumns(r, e)
	case *catalog.Sequence:
		q, err := b.sequence(d)
		if err != nil {
			return nil, nil, err
		}
		r := b.queryRelation(s, name, q)
		r.sequence = true
		return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
	}
	return nil, nil, b.fail(e.Position, pgerror.WrongObjectType, "cannot open relation %q", e.Name)
}

// tableRows returns the rows of a table that its policies for a command let a reference see.
func (b *binder) tableRows(
	s *scope, e *parser.TableReference, d *catalog.Table, name string, use *relationUse, command catalog.PolicyCommand,
) (plan.Node, []*relation, error) {
	if d.Query != "" && len(locksOf(s.locks, name)) > 0 {
		return nil, nil, pgerror.Newf(pgerror.WrongObjectType, "cannot lock rows in materialized view %q", d.Name)
	}
	if d.Unpopulated && !b.asWritten && !b.c.DescribeOnly {
		return nil, nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"materialized view %q has not been populated", d.Name).
			WithHint("Use the REFRESH MATERIALIZED VIEW command.")
	}
	var node plan.Node
	var r *relation
	var err error
	if d.Incremental == nil || b.asWritten || b.c.DescribeOnly {
		only := e.Only || b.asWritten || (e.Copied && !d.IsPartitioned())
		node, r = b.tableRelation(s, withDescendants(d, only, plan.TagSelect), name, s.writable)
	} else if node, r, err = b.incrementalRows(s, d, name); err != nil {
		return nil, nil, err
	}
	use.attach(r)
	if e.Copied {
		r.columns = slices.DeleteFunc(r.columns, func(c relationColumn) bool {
			return c.hidden || d.Column(c.id).Generated != ""
		})
	}
	if use.security != nil {
		node = use.visibleRows(r.scan)
		if err := b.filterRows(use, command); err != nil {
			return nil, nil, err
		}
	}
	b.omitOtherVersions(r, d)
	b.trace.recordColumns(e, r)
	if e.Alias == nil {
		r.schema = b.schemaName(d, e.Schema)
	}
	return node, []*relation{r}, b.nameItemColumns(r, e)
}

// resolve looks up a relation by name. Its errors have a position.
func (b *binder) resolve(n parser.TableName) (catalog.Relation, error) {
	if b.stored != nil {
		return b.resolveStored(n)
	}
	name, err := b.inHomeSchema(catalog.Name{Database: n.Database, Schema: n.Schema, Object: n.Name, MySQL: n.MySQL})
	if err != nil {
		return nil, err
	}
	if n.Schema == types.CairnSchema && catalog.CairnView(n.Name) != nil {
		if level := b.c.Seal.Level; level == catalog.BuiltInSeal || level == catalog.PackageSeal {
			name.Schema = catalog.CairnSchemaName
		} else if own, err := b.c.Resolver.Relation(b.ctx, name); own == nil && err == nil {
			name.Schema = catalog.CairnSchemaName
		}
	}
	if name.Schema != "" {
		if err := b.requireSchema(name.Schema, n.Position); err != nil {
			return nil, err
		}
	}
	found, err := b.c.Resolver.Relation(b.ctx, name)
	if err != nil && pgerror.Code(err) != pgerror.InvalidSchemaName {
		return nil, b.positioned(err, n.Position)
	}
	if found == nil || !b.c.Seal.AllowsQuery(found) {
		if _, index, err := b.c.WithoutLocks().Index(b.ctx, name); err == nil && index != nil {
			return nil, b.fail(n.Position, pgerror.WrongObjectType, "cannot open relation %q", n.Name).
				WithDetail("This operation is not supported for indexes.")
		}
		err := b.positioned(catalog.UndefinedTable(name), n.Position)
		if e, ok := errors.AsType[*pgerror.Error](err); ok && n.Schema == "" &&
			slices.ContainsFunc(b.laterCTEs, func(t *parser.CTE) bool { return t.Name == n.Name }) {
			return nil, e.WithDetail(
				"There is a WITH item named %q, but it cannot be referenced from this part of the query.", n.Name).
				WithHint("Use WITH RECURSIVE, or re-order the WITH items to remove forward references.")
		}
		return nil, err
	}
	b.dependOnDescriptor(found)
	return found, nil
}

func (b *binder) schemaName(r catalog.Relation, written string) string {
	if written != "" {
		return written
	}
	if t, ok := r.(*catalog.Table); ok && t.Home != "" {
		return t.Home
	}
	if schema, err := b.c.Resolver.SchemaByID(b.ctx, r.SchemaOf()); err == nil && schema != nil {
		return schema.Name
	}
	return ""
}

// tableRelation returns a scan of a table and its relation. The scan reads the public columns and, if stored is set,
// also those that a schema change has made visible only to writes.
func (b *binder) tableRelation(s *scope, t *catalog.Table, name string, stored bool) (plan.Node, *relation) {
	r := &relation{name: name, table: t, nameVisible: true, columnsVisible: true}
	system := b.systemColumnsOf(t)
	most := len(t.Columns) + len(system)
	columns := make([]plan.TableColumn, 0, most)
	r.columns, b.Metadata = make([]relationColumn, 0, most), slices.Grow(b.Metadata, most)
	collation := b.collationIn(t)
	add := func(c *catalog.Column) {
		id := b.newColumn(c.Name, c.Type.OrCollation(collation), columnLabel{scope: s, relation: name, column: c.Name})
		m := &b.Metadata[id-1]
		m.SetSource(t, c.ID)
		m.Relation = name
		columns = append(columns, plan.TableColumn{ID: id, Column: c.ID})
		if c.State == catalog.Public {
			r.columns = append(r.columns, relationColumn{
				name: c.Name, label: c.Spelling(), value: b.Variable(id), hidden: c.Hidden,
			})
		}
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		if !c.Dropped && c.Computed == "" && (c.State == catalog.Public || stored || t.Hierarchy != nil) {
			add(c)
		}
	}
	for _, c := range system {
		add(c)
	}
	if stored && (t.MayHaveLargeValues() || t.Hierarchy != nil) {
		c := t.Column(catalog.StoredRowColumn)
		columns = append(columns, plan.TableColumn{ID: b.NewColumn(c.Name, c.Type), Column: c.ID})
	}
	r.sortColumns()
	if b.tables == nil {
		b.tables = map[catalog.ID]*catalog.Table{}
	}
	if known, ok := b.tables[t.ID]; !ok || known.Past == nil { // The estimates for an earlier time are more cautious.
		b.tables[t.ID] = t
	}
	if t.IsVirtual() {
		return &plan.VirtualScan{Table: t, Columns: columns, Collation: collation}, r
	}
	r.scan = &plan.Scan{Table: t, Index: &t.Primary, Columns: columns}
	b.NameRelation(r.scan, name, b.NextRelation())
	if expiry := t.Expiry(); expiry != nil && t.Hierarchy == nil { // Each member of a hierarchy applies its own TTL.
		unexpired, err := plan.Unexpired(t, b.Variable(plan.FindColumn(columns, expiry.Column)))
		b.Check(err)
		r.scan.Filter = []plan.Scalar{unexpired}
	}
	return r.scan, r
}

// omitOtherVersions removes the columns of a system catalog that the session's version of PostgreSQL lacks. Stored SQL
// keeps them, because a session with another version may have defined it.
func (b *binder) omitOtherVersions(r *relation, d catalog.Relation) {
	if b.stored == nil && d.Head().ID < catalog.FirstUserID {
		r.columns = slices.DeleteFunc(r.columns, func(c relationColumn) bool {
			return c.hidden && !catalog.IsSystemColumn(c.name)
		})
	}
}

// collationIn returns the collation of a table's strings that declare none. Those of virtual tables do not, because all
// databases share them. That of the system catalogs and of information_schema is C.
func (b *binder) collationIn(t *catalog.Table) *types.Collation {
	if b.Collation != nil && t.IsVirtual() && (!t.IsSystemView() || t.Schema == catalog.InformationSchemaID) {
		return types.CCollation
	}
	return b.Collation
}

// sortColumns puts the columns of a table in the order in which * expands them.
func (r *relation) sortColumns() {
	if t := r.table; t.Order != nil {
		slices.SortFunc(r.columns, func(a, b relationColumn) int {
			return t.ColumnPosition(a.columnOf(t)) - t.ColumnPosition(b.columnOf(t))
		})
	}
}

// queryRelation returns the relation for the result of a subquery, view or CTE.
func (b *binder) queryRelation(s *scope, name string, q *query) *relation {
	r := &relation{name: name, nameVisible: true, columnsVisible: true, query: true, locked: q.locked}
	if b.trace != nil {
		// The deparser looks up names by column ID, so each query level needs its own IDs.
		p := &plan.Project{Input: q.node}
		for i, c := range q.columns {
			id := b.NewColumn(c.name, b.TypeOf(c.id))
			p.Items = append(p.Items, plan.Item{ID: id, Value: b.Variable(c.id)})
			q.columns[i].id = id
		}
		q.node = p
	}
	var seen plan.ColumnSet
	for _, c := range q.columns {
		// If the subquery returns one column twice, as in (SELECT a AS x, a AS y …), the second copy needs its own ID,
		// because GROUP BY x must not make y count as grouped.
		if first := b.Variable(c.id); seen.Has(c.id) {
			c.id = b.NewColumn(c.name, first.T)
			q.node = &plan.Project{
				Input: q.node, Keep: plan.UniqueIDs(q.node.Output()), Items: []plan.Item{{ID: c.id, Value: first}},
			}
		}
		seen.Add(c.id)
		*b.label(c.id) = columnLabel{scope: s, relation: name, column: c.name}
		r.columns = append(r.columns, relationColumn{name: c.name, label: c.label, value: b.Variable(c.id)})
	}
	return r
}

// aliasColumns applies column aliases to a relation.
func (b *binder) aliasColumns(r *relation, alias *parser.Alias) error {
	if alias == nil || len(alias.Columns) == 0 {
		return nil
	}
	visible := 0
	for i := range r.columns {
		if r.columns[i].hidden {
			continue
		}
		if visible < len(alias.Columns) {
			r.columns[i].name, r.columns[i].label = alias.Columns[visible], ""
			if v, ok := r.columns[i].value.(*plan.Variable); ok {
				b.label(v.ID).column = r.columns[i].name
			}
		}
		visible++
	}
	if len(alias.Columns) > visible {
		return pgerror.Newf(pgerror.InvalidColumnReference,
			"table %q has %d columns available but %d columns specified", r.name, visible, len(alias.Columns))
	}
	return nil
}

// view expands the view v by binding its query. locks are the locking clauses, such as FOR UPDATE, that apply to the
// view and therefore to the tables in its query.
func (b *binder) view(v *catalog.View, locks []parser.Lock) (*query, error) {
	if v.Graph {
		return nil, errGraphAsTable(v)
	}
	if b.opaqueViews {
		return b.viewColumns(v), nil
	}
	firstUse := len(b.uses)
	if len(locks) > 0 {
		if err := b.lockView(v, lock.RowShare); err != nil {
			return nil, err
		}
	}
	leave, err := b.enterView(v)
	if err != nil {
		return nil, err
	}
	q, err := b.storedQuery(v.Query, roleOf(v), v.Owner, queryOptions{locks: locks})
	leave()
	if err != nil {
		return nil, err
	}
	if v.SecurityBarrier() {
		barrier := b.viewBarrier(q.node, firstUse)
		barrier.InFrom = true
		q.node = barrier
	} else if !exposesAllRows(q.node) {
		b.hideStatistics(firstUse)
	}
	for i := range q.columns {
		if i < len(v.Columns) {
			q.columns[i].name, q.columns[i].label = v.Columns[i].Name, v.Columns[i].Spelling()
			b.declareViewColumn(q.columns[i].id, v.Columns[i].Type)
		}
	}
	return q, nil
}

// enterView notes that the query of a view is being bound, until leave is called. The error is 42P17 if the view is
// defined in terms of itself.
func (b *binder) enterView(v *catalog.View) (leave func(), _ error) {
	switch {
	case v.Orphaned != "":
		return nil, pgerror.Newf(pgerror.UndefinedTable, "view %q reads a table or column that has been dropped",
			v.Name).WithHint("It may also have been renamed or changed. Create it again, or replace the view.")
	case slices.Contains(b.views, v.ID):
		return nil, pgerror.Newf(pgerror.InvalidObjectDefinition,
			"infinite recursion detected in rules for relation %q", v.Name)
	}
	b.Poll()
	b.views = append(b.views, v.ID)
	return func() { b.views = b.views[:len(b.views)-1] }, nil
}

// viewColumns returns a query with the columns of a view and no rows.
func (b *binder) viewColumns(v *catalog.View) *query {
	node := &plan.Values{}
	q := &query{node: node}
	for _, c := range v.Columns {
		id := b.NewColumn(c.Name, c.Type)
		node.Columns = append(node.Columns, id)
		q.columns = append(q.columns, queryColumn{name: c.Name, label: c.Spelling(), id: id})
	}
	return q
}

// sequence returns the single row that SELECT reads from a sequence.
func (b *binder) sequence(d *catalog.Sequence) (*query, error) {
	called := plan.DeclaredCall(retrySafeFunction("is_called", types.Boolean), nil,
		func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
			_, called, err := ctx.Session().LastSequenceValue(ctx.Ctx, types.OID(d.ID))
			return types.Bool(called), err
		})
	stored := plan.DeclaredCall(retrySafeFunction("last_value", types.Int8), nil,
		func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
			value, _, err := ctx.Session().LastSequenceValue(ctx.Ctx, types.OID(d.ID))
			return types.Int(value), err
		})
	zero := &plan.Constant{Value: types.Int(0), T: types.Int8}
	values := []plan.Scalar{stored, zero, called}
	q := &query{}
	p := &plan.Project{Input: plan.EmptyRow()}
	for i, name := range []string{"last_value", "log_cnt", "is_called"} {
		id := b.NewColumn(name, values[i].Type())
		p.Items = append(p.Items, plan.Item{ID: id, Value: values[i]})
		q.columns = append(q.columns, queryColumn{name: name, id: id})
	}
	q.node = p
	return q, nil
}

// callNamed returns a call of the function with the given name.
func (b *binder) callNamed(name string, arguments ...plan.Scalar) (plan.Scalar, error) {
	at := make([]parser.Position, len(arguments))
	for i := range at {
		at[i] = parser.NoPosition
	}
	arguments, bound, err := b.resolveCall(name, &parser.Call{Position: parser.NoPosition, Names: []string{name}},
		arguments, at)
	if err != nil {
		return nil, err
	}
	return &plan.Call{Function: bound, Arguments: arguments}, nil
}

func (b *binder) subqueryReference(s *scope, e *parser.SubqueryReference) (plan.Node, []*relation, error) {
	name := ""
	if e.Alias != nil {
		name = e.Alias.Name
	}
	before := s.lateralActive
	s.lateralActive = e.Lateral
	q, err := b.query(s.nested(), e.Query, queryOptions{locks: locksOf(s.locks, name)})
	s.lateralActive = before
	if err != nil {
		return nil, nil, err
	}
	if e.OneColumn && len(q.columns) != 1 {
		return nil, nil, pgerror.New(pgerror.Syntax, "subquery must return only one column")
	}
	r := b.queryRelation(s, name, q)
	r.nameVisible = e.Alias != nil
	return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
}
