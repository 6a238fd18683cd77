package postgres

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (c *converter) createTable(s *pg.CreateStmt) *parser.CreateTable {
	out := &parser.CreateTable{
		Name: c.tableName(s.Relation), IfNotExists: s.IfNotExists, Temporary: s.Relation.GetRelpersistence() == "t",
		Unlogged: s.Relation.GetRelpersistence() == "u", Inherits: c.tableNames(s.InhRelations),
		Options: c.options(s.Options), Tablespace: s.Tablespacename, OfType: c.typeName(s.OfTypename),
	}
	c.checkAccessMethod(s.AccessMethod)
	for _, n := range s.TableElts {
		switch v := n.Node.(type) {
		case *pg.Node_ColumnDef:
			out.Columns = append(out.Columns, c.columnDefinition(v.ColumnDef))
		case *pg.Node_Constraint:
			out.Constraints = append(out.Constraints, c.constraint(v.Constraint))
		case *pg.Node_TableLikeClause:
			out.Like = append(out.Like, parser.LikeTable{
				Table: c.tableName(v.TableLikeClause.Relation), Options: v.TableLikeClause.Options,
			})
		}
	}
	for _, n := range s.Constraints {
		out.Constraints = append(out.Constraints, c.constraint(n.GetConstraint()))
	}
	out.PartitionBy, out.Bound = c.partitionKey(s.Partspec), c.partitionBound(s.Partbound)
	if s.Partbound != nil && len(out.Inherits) > 0 {
		out.PartitionOf, out.Inherits = &out.Inherits[0], nil
	}
	out.OnCommit = onCommit(s.Oncommit)
	return out
}

func onCommit(a pg.OnCommitAction) string {
	switch a {
	case pg.OnCommitAction_ONCOMMIT_PRESERVE_ROWS:
		return "preserve"
	case pg.OnCommitAction_ONCOMMIT_DELETE_ROWS:
		return "delete"
	case pg.OnCommitAction_ONCOMMIT_DROP:
		return "drop"
	default:
		return ""
	}
}

func (c *converter) checkAccessMethod(name string) {
	if name != "" && name != "heap" {
		c.fail(pgerror.Newf(pgerror.UndefinedObject, "access method %q does not exist", name))
	}
}

func (c *converter) createTableAs(s *pg.CreateTableAsStmt) parser.Node {
	if s.IsSelectInto {
		c.unsupported("SELECT INTO", -1)
	}
	if s.Objtype != pg.ObjectType_OBJECT_MATVIEW {
		t := c.tableOfQuery(s.Into, c.statement(s.Query))
		t.IfNotExists = s.IfNotExists
		return t
	}
	t := c.tableOfQuery(s.Into, nil)
	if t.Unlogged {
		c.fail(pgerror.New(pgerror.FeatureNotSupported, "materialized views cannot be unlogged"))
	}
	return &parser.CreateView{
		Name: t.Name, Columns: t.AsColumns, Query: c.query(s.Query), Materialized: true, IfNotExists: s.IfNotExists,
		WithNoData: t.WithNoData, Options: t.Options, Tablespace: t.Tablespace,
	}
}

// tableOfQuery converts the target of CREATE TABLE AS or SELECT INTO.
func (c *converter) tableOfQuery(into *pg.IntoClause, query parser.Node) *parser.CreateTable {
	c.checkAccessMethod(into.GetAccessMethod())
	persistence := into.GetRel().GetRelpersistence()
	return &parser.CreateTable{
		Name: c.tableName(into.GetRel()), Temporary: persistence == "t", Unlogged: persistence == "u", As: query,
		AsColumns: names(into.GetColNames()), WithNoData: into.GetSkipData(), Options: c.options(into.GetOptions()),
		OnCommit: onCommit(into.GetOnCommit()), Tablespace: into.GetTableSpaceName(),
	}
}

func (c *converter) columnDefinition(d *pg.ColumnDef) *parser.ColumnDefinition {
	out := &parser.ColumnDefinition{Position: position(d.Location), Name: d.Colname, Type: c.typeName(d.TypeName)}
	if d.CollClause != nil {
		out.Collation, out.CollationPosition = names(d.CollClause.Collname), position(d.CollClause.Location)
	}
	out.Compression, out.Storage = d.Compression, d.StorageName
	if d.RawDefault != nil {
		out.Constraints = append(out.Constraints, &parser.Constraint{
			Position: out.Position, Kind: parser.DefaultValue, Expression: c.expression(d.RawDefault),
		})
	}
	if len(d.Fdwoptions) > 0 {
		c.unsupported("OPTIONS of a column", d.Location)
	}
	var previous *parser.Constraint
	var attributes []pg.ConstrType // the attributes already applied to previous
	for _, n := range d.Constraints {
		if k := n.GetConstraint(); attributeNames[k.GetContype()] != "" {
			c.constraintAttribute(previous, attributes, k)
			attributes = append(attributes, k.Contype)
			continue
		}
		previous, attributes = c.constraint(n.GetConstraint()), nil
		out.Constraints = append(out.Constraints, previous)
	}
	return out
}

const (
	deferrable    = pg.ConstrType_CONSTR_ATTR_DEFERRABLE
	notDeferrable = pg.ConstrType_CONSTR_ATTR_NOT_DEFERRABLE
	deferred      = pg.ConstrType_CONSTR_ATTR_DEFERRED
	immediate     = pg.ConstrType_CONSTR_ATTR_IMMEDIATE
)

var attributeNames = map[pg.ConstrType]string{
	deferrable: "DEFERRABLE", notDeferrable: "NOT DEFERRABLE", deferred: "INITIALLY DEFERRED",
	immediate: "INITIALLY IMMEDIATE",
}

// constraintAttribute applies a clause such as DEFERRABLE to the column constraint that it follows. earlier lists the
// clauses that have been applied to that constraint already.
func (c *converter) constraintAttribute(to *parser.Constraint, earlier []pg.ConstrType, clause *pg.Constraint) {
	fail := func(message string) {
		c.fail(pgerror.New(pgerror.Syntax, message).WithPosition(parser.Character(c.text, position(clause.Location))))
	}
	had := func(a, b pg.ConstrType) bool { return slices.Contains(earlier, a) || slices.Contains(earlier, b) }
	switch kind := clause.Contype; {
	case to == nil || (to.Kind != parser.PrimaryKey && to.Kind != parser.Unique && to.Kind != parser.ForeignKey):
		fail("misplaced " + attributeNames[kind] + " clause")
	case (kind == deferrable || kind == notDeferrable) && had(deferrable, notDeferrable):
		fail("multiple DEFERRABLE/NOT DEFERRABLE clauses not allowed")
	case (kind == deferred || kind == immediate) && had(deferred, immediate):
		fail("multiple INITIALLY IMMEDIATE/DEFERRED clauses not allowed")
	case kind == deferred && slices.Contains(earlier, notDeferrable), kind == notDeferrable && to.InitiallyDeferred:
		fail("constraint declared INITIALLY DEFERRED must be DEFERRABLE")
	case kind == deferrable || kind == deferred:
		to.Deferrable, to.InitiallyDeferred = true, to.InitiallyDeferred || kind == deferred
	}
}

var referentialActions = map[string]parser.ReferentialAction{
	"a": parser.NoAction, "r": parser.Restrict, "c": parser.Cascade, "n": parser.SetNull, "d": parser.SetDefault,
}

func (c *converter) constraint(k *pg.Constraint) *parser.Constraint {
	if k == nil {
		return &parser.Constraint{}
	}
	out := &parser.Constraint{
		Position: position(k.Location), Name: k.Conname, Columns: names(k.Keys), Including: names(k.Including),
		UsingIndex: k.Indexname, NullsNotDistinct: k.NullsNotDistinct, Expression: c.expression(k.RawExpr),
		Deferrable: k.Deferrable, InitiallyDeferred: k.Initdeferred, NotValid: k.SkipValidation && !k.InitiallyValid,
		NoInherit: k.IsNoInherit,
	}
	switch k.Contype {
	case pg.ConstrType_CONSTR_NULL:
		out.Kind = parser.NullAllowed
	case pg.ConstrType_CONSTR_NOTNULL:
		out.Kind = parser.NotNull
	case pg.ConstrType_CONSTR_DEFAULT:
		out.Kind = parser.DefaultValue
	case pg.ConstrType_CONSTR_IDENTITY:
		out.Kind, out.Always, out.Options = parser.Identity, k.GeneratedWhen == "a", c.sequenceOptions(k.Options)
	case pg.ConstrType_CONSTR_GENERATED:
		out.Kind = parser.Generated
	case pg.ConstrType_CONSTR_CHECK:
		out.Kind = parser.Check
	case pg.ConstrType_CONSTR_PRIMARY:
		out.Kind, out.IndexOptions, out.IndexTablespace = parser.PrimaryKey, c.options(k.Options), k.Indexspace
	case pg.ConstrType_CONSTR_UNIQUE:
		out.Kind, out.IndexOptions, out.IndexTablespace = parser.Unique, c.options(k.Options), k.Indexspace
		if slices.Contains(c.notNulls, int(k.Location)) {
			out.Kind = parser.NotNull
		}
	case pg.ConstrType_CONSTR_EXCLUSION:
		out.Kind, out.Index = parser.Exclusion, c.exclusionIndex(k)
	case pg.ConstrType_CONSTR_FOREIGN:
		t := c.tableName(k.Pktable)
		out.Kind, out.References, out.ReferencedColumns, out.Columns = parser.ForeignKey, &t, names(
			k.PkAttrs), names(k.FkAttrs)
		out.OnDelete, out.OnUpdate, out.OnDeleteColumns = referentialActions[k.FkDelAction],
			referentialActions[k.FkUpdAction], names(k.FkDelSetCols)
		switch k.FkMatchtype {
		case "f":
			out.Match = parser.MatchFull
		case "p":
			out.Match = parser.MatchPartial
		}
		out.NotValid = k.SkipValidation
	default:
		c.unsupported("constraint "+k.Contype.String(), k.Location)
	}
	return out
}

func (c *converter) exclusionIndex(k *pg.Constraint) *parser.CreateIndex {
	out := &parser.CreateIndex{
		Position: position(k.Location), Name: k.Conname, Method: cmp.Or(k.AccessMethod, "btree"),
		Including: names(k.Including), Where: c.expression(k.WhereClause), Options: c.options(k.Options),
		Tablespace: k.Indexspace,
	}
	for _, n := range k.Exclusions {
		pair := n.GetList().GetItems() // an index element and an operator
		out.Elements = append(out.Elements, c.indexElements(pair[:1])...)
		out.Exclusion = append(out.Exclusion, names(pair[1].GetList().GetItems()))
	}
	return out
}

func (c *converter) sequenceOptions(list []*pg.Node) []parser.SequenceOption {
	kinds := map[string]parser.SequenceOptionKind{
		"start": parser.SequenceStart, "increment": parser.SequenceIncrement, "minvalue": parser.SequenceMinValue,
		"maxvalue": parser.SequenceMaxValue, "cache": parser.SequenceCache, "cycle": parser.SequenceCycle,
		"owned_by": parser.SequenceOwnedBy, "restart": parser.SequenceRestart, "as": parser.SequenceType,
		"sequence_name": parser.SequenceName,
	}
	var out []parser.SequenceOption
	for _, n := range list {
		d := n.GetDefElem()
		kind, ok := kinds[d.GetDefname()]
		if !ok {
			c.unsupported("sequence option "+d.GetDefname(), d.GetLocation())
			return nil
		}
		o := parser.SequenceOption{Position: position(d.Location), Kind: kind}
		switch v := d.GetArg().GetNode().(type) {
		case nil:
			o.None = true
		case *pg.Node_Boolean:
			o.None = !v.Boolean.Boolval // NO CYCLE
		case *pg.Node_Integer:
			o.Value = int64(v.Integer.Ival)
		case *pg.Node_Float:
			value, err := strconv.ParseInt(v.Float.Fval, 10, 64)
			if err != nil {
				c.fail(outOfRange(v.Float.Fval))
			}
			o.Value = value
		case *pg.Node_TypeName:
			o.Type = c.typeName(v.TypeName)
		case *pg.Node_List:
			o.Names = names(v.List.Items)
			o.None = len(o.Names) == 1 && strings.EqualFold(o.Names[0], "none")
		}
		out = append(out, o)
	}
	return out
}

func (c *converter) indexElements(list []*pg.Node) []parser.IndexElement {
	var out []parser.IndexElement
	for _, n := range list {
		e := n.GetIndexElem()
		item := parser.IndexElement{
			Position: parser.NoPosition, Column: e.GetName(), Expression: c.expression(e.GetExpr()),
			Descending: e.GetOrdering() == pg.SortByDir_SORTBY_DESC, Collation: names(e.GetCollation()),
			Class: names(e.GetOpclass()), ClassOptions: c.options(e.GetOpclassopts()), OrderClause: orderClause(e),
		}
		item.NullsFirst = nullsFirst(e.GetNullsOrdering(), item.Descending)
		out = append(out, item)
	}
	return out
}

// orderClause names the kind of ordering clause that an index element has, or returns "".
func orderClause(e *pg.IndexElem) string {
	switch {
	case e.GetOrdering() > pg.SortByDir_SORTBY_DEFAULT:
		return "ASC/DESC"
	case e.GetNullsOrdering() > pg.SortByNulls_SORTBY_NULLS_DEFAULT:
		return "NULLS FIRST/LAST"
	}
	return ""
}

func (c *converter) createIndex(s *pg.IndexStmt) parser.Node {
	out := &parser.CreateIndex{
		Position: parser.NoPosition, Name: s.Idxname, Table: c.tableName(s.Relation), Method: s.AccessMethod,
		Unique: s.Unique, NullsNotDistinct: s.NullsNotDistinct, Concurrently: s.Concurrent, IfNotExists: s.IfNotExists,
		Elements: c.indexElements(s.IndexParams), Where: c.expression(s.WhereClause), Options: c.options(s.Options),
		Tablespace: s.TableSpace,
	}
	for _, n := range s.IndexIncludingParams {
		e := n.GetIndexElem()
		clause := orderClause(e)
		switch {
		case e.GetExpr() != nil:
			c.fail(pgerror.New(pgerror.FeatureNotSupported, "expressions are not supported in included columns"))
		case len(e.GetCollation()) > 0:
			c.fail(pgerror.New(pgerror.InvalidObjectDefinition, "including column does not support a collation"))
		case len(e.GetOpclass()) > 0:
			c.fail(pgerror.New(pgerror.InvalidObjectDefinition, "including column does not support an operator class"))
		case clause != "":
			c.fail(
				pgerror.Newf(pgerror.InvalidObjectDefinition, "including column does not support %s options", clause))
		}
		out.Including = append(out.Including, e.GetName())
	}
	if out.Method == "" {
		out.Method = "btree"
	}
	return out
}
