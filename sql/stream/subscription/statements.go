package subscription

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// tuple has a value for each column of a relation.
type tuple []*pglogrepl.TupleDataColumn

// change is an INSERT, which has no old row, a DELETE, which has no new row, or an UPDATE. Only the columns of the
// replica identity are meaningful in old.
type change struct {
	relation uint32
	old, new tuple
}

func changeOf(body any) (change, bool) {
	columns := func(t *pglogrepl.TupleData) tuple { return append(tuple{}, t.Columns...) }
	switch m := body.(type) {
	case *pglogrepl.InsertMessage:
		return change{m.RelationID, nil, columns(m.Tuple)}, true
	case *pglogrepl.DeleteMessage:
		return change{m.RelationID, columns(m.OldTuple), nil}, true
	case *pglogrepl.UpdateMessage:
		c := change{relation: m.RelationID, new: columns(m.NewTuple)}
		c.old = c.new
		if m.OldTuple != nil { // The old row is omitted if its replica identity has not changed.
			c.old = columns(m.OldTuple)
		}
		return c, true
	}
	return change{}, false
}

func (c change) operation() string {
	switch {
	case c.old == nil:
		return "insert"
	case c.new == nil:
		return "delete"
	}
	return "update"
}

func isNull(v *pglogrepl.TupleDataColumn) bool { return v.DataType == pglogrepl.TupleDataTypeNull }

// isUnchanged reports whether the publisher has omitted a large value that an UPDATE has not changed.
func isUnchanged(v *pglogrepl.TupleDataColumn) bool {
	return v.DataType == pglogrepl.TupleDataTypeToast
}

func sameValue(a, b *pglogrepl.TupleDataColumn) bool {
	return a.DataType == b.DataType && bytes.Equal(a.Data, b.Data)
}

// relation is the publisher's description of a table.
type relation struct {
	*pglogrepl.RelationMessage
	target *target // the last result of targetFor
}

func (r *relation) name() Name { return Name{r.Namespace, r.RelationName} }

// target maps a relation to one version of the local table, and writes the statements that change it.
type target struct {
	name  Name
	table *catalog.Table
	// reference is the table as statements name it.
	reference string
	// columns has the local column for each column of the relation.
	columns []*catalog.Column
	// identity has the positions of the columns by which rows are found. If byPrimaryKey is set, they are those of the
	// local primary key, in its order.
	identity     []int
	byPrimaryKey bool
	// unique is set if at most one local row has the values of identity, unless one of them is NULL.
	unique bool
}

// targetFor matches the columns by name. The error is 55000 if the table lacks one.
func (r *relation) targetFor(table *catalog.Table) (*target, error) {
	if r.target != nil && r.target.table == table {
		return r.target, nil
	}
	t := &target{name: r.name(), table: table, reference: ownRows(r.name(), table.IsPartitioned())}
	identity := map[catalog.ColumnID]int{}
	for i, remote := range r.Columns {
		c := table.ColumnNamed(remote.Name)
		if c == nil || c.Hidden || c.Generated != "" {
			return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"logical replication target relation %s is missing replicated column: %q", t.name, remote.Name)
		}
		t.columns = append(t.columns, c)
		if remote.Flags&1 != 0 || r.ReplicaIdentity == 'f' {
			t.identity, identity[c.ID] = append(t.identity, i), i
		}
	}
	for _, ix := range table.Keys() {
		var key []int
		for _, c := range ix.Columns {
			if i, ok := identity[c.Column]; ok {
				key = append(key, i)
			}
		}
		if ix.Unique && ix.Predicate == 0 && len(key) == len(ix.Columns) {
			t.unique = true
			if ix == &table.Primary {
				t.identity, t.byPrimaryKey = key, true
			}
		}
	}
	r.target = t
	return t, nil
}

// check returns an error if a change does not fit the relation, or does not identify its row.
func (t *target) check(c change) error {
	fits := (c.old == nil || len(c.old) == len(t.columns)) && (c.new == nil || len(c.new) == len(t.columns))
	lacksValues := c.old == nil && slices.ContainsFunc(c.new, isUnchanged)
	if !fits || lacksValues {
		return pgerror.Newf(pgerror.ProtocolViolation, "a row of %s does not match the relation's description", t.name)
	}
	omitted := func(i int) bool { return isUnchanged(c.old[i]) }
	lacksIdentity := len(t.identity) == 0 && len(t.columns) > 0
	if c.old != nil && (lacksIdentity || slices.ContainsFunc(t.identity, omitted)) {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"publisher did not send replica identity column expected by the logical replication target relation %s",
			t.name)
	}
	return nil
}

// parameter adds a parameter for a column, and returns its placeholder.
func (s *Statement) parameter(c *catalog.Column, v *pglogrepl.TupleDataColumn) string {
	var format int16
	if v.DataType == pglogrepl.TupleDataTypeBinary {
		format = 1
	}
	s.Types, s.Values, s.Formats = append(s.Types, c.Type.OID), append(s.Values, v.Data), append(s.Formats, format)
	return "$" + strconv.Itoa(len(s.Values))
}

func (t *target) columnName(i int) string { return types.QuoteIdentifier(t.columns[i].Name) }

// insert returns the statement that inserts rows. The columns that only the subscriber has get their defaults.
func (t *target) insert(rows ...tuple) *Statement {
	if len(t.columns) == 0 {
		return &Statement{Text: "INSERT INTO " + t.name.String() + " DEFAULT VALUES"}
	}
	s := &Statement{}
	names, lists := make([]string, len(t.columns)), make([]string, len(rows))
	for i, c := range t.columns {
		names[i] = c.Name
	}
	for n, row := range rows {
		values := make([]string, len(row))
		for i, v := range row {
			values[i] = s.parameter(t.columns[i], v)
		}
		lists[n] = "(" + strings.Join(values, ", ") + ")"
	}
	s.Text = "INSERT INTO " + t.name.String() + " (" + quoteAll(names) + ") OVERRIDING SYSTEM VALUE VALUES " +
		strings.Join(lists, ", ")
	return s
}

// equals returns the condition that a column has a value.
func (t *target) equals(s *Statement, i int, v *pglogrepl.TupleDataColumn) string {
	switch c := t.columns[i]; {
	case isNull(v) && c.Type.Family == types.TupleFamily: // IS NULL is also true for a row of nulls.
		return t.columnName(i) + "::pg_catalog.text IS NULL"
	case isNull(v):
		return t.columnName(i) + " IS NULL"
	case rowenc.CanBeKey(c.Type) != nil: // The type has no equality operator.
		return t.columnName(i) + "::pg_catalog.text = " + s.parameter(c, v) + "::pg_catalog.text"
	default:
		return t.columnName(i) + " OPERATOR(" + parser.BuiltInOperators + ".=) " + s.parameter(c, v)
	}
}

// where returns a condition that selects at most one row with the replica identity of old.
func (t *target) where(s *Statement, old tuple) string {
	conditions, unique := []string{"true"}, t.unique
	for _, i := range t.identity {
		conditions, unique = append(conditions, t.equals(s, i, old[i])), unique && !isNull(old[i])
	}
	condition := strings.Join(conditions, " AND ")
	if unique {
		return condition
	}
	first := " FROM " + t.reference + " WHERE " + condition + t.identicalFirst(s, old) + " LIMIT 1)"
	if t.table.IsPartitioned() {
		return condition + " AND (tableoid, ctid) = (SELECT tableoid, ctid" + first
	}
	return "ctid = (SELECT ctid" + first
}

// identicalFirst returns an ORDER BY clause that prefers a row which is identical to old to one that is only equal, as
// 1.0 is to 1.00. It is empty if the types have no such values.
func (t *target) identicalFirst(s *Statement, old tuple) string {
	var differences []string
	for _, i := range t.identity {
		if c := t.columns[i]; !isNull(old[i]) && rowenc.KeyIsLossy(c.Type) {
			differences = append(differences,
				t.columnName(i)+"::pg_catalog.text <> "+s.parameter(c, old[i])+"::pg_catalog.text")
		}
	}
	if differences == nil {
		return ""
	}
	return " ORDER BY " + strings.Join(differences, " OR ")
}

func (t *target) delete(old tuple) *Statement {
	s := &Statement{}
	s.Text = "DELETE FROM " + t.reference + " WHERE " + t.where(s, old)
	return s
}

// update returns the statement that changes a row. An UPDATE cannot set a column that is GENERATED ALWAYS AS IDENTITY,
// so the statement misses the row if such a column changes. mayMiss is set if that is possible.
func (t *target) update(old, new tuple) (s *Statement, mayMiss bool) {
	s = &Statement{}
	condition := t.where(s, old)
	var assignments []string
	for i, v := range new {
		switch c := t.columns[i]; {
		case isUnchanged(v):
		case slices.Contains(t.identity, i) && sameValue(old[i], v) && !rowenc.KeyIsLossy(c.Type):
			// The local value is the same, because the row was found by it.
		case c.Identity == catalog.IdentityAlways:
			condition, mayMiss = condition+" AND "+t.equals(s, i, v), true
		default:
			assignments = append(assignments, t.columnName(i)+" = "+s.parameter(c, v))
		}
	}
	if assignments == nil { // The row is still written, for its triggers and its origin timestamp.
		i := slices.IndexFunc(t.columns, func(c *catalog.Column) bool { return c.Identity != catalog.IdentityAlways })
		if i < 0 {
			return t.replace(old, new), false
		}
		assignments = []string{t.columnName(i) + " = " + t.columnName(i)}
	}
	s.Text = "UPDATE " + t.reference + " SET " + strings.Join(assignments, ", ") + " WHERE " + condition
	return s, mayMiss
}

// replace returns a statement that changes a row by deleting it and inserting it again.
func (t *target) replace(old, new tuple) *Statement {
	s := t.delete(old)
	var names, values []string
	for _, c := range t.table.VisibleColumns() {
		if i := slices.Index(t.columns, c); i >= 0 && !isUnchanged(new[i]) {
			names, values = append(names, c.Name), append(values, s.parameter(c, new[i]))
		} else if c.Generated == "" {
			names, values = append(names, c.Name), append(values, types.QuoteIdentifier(c.Name))
		}
	}
	s.Text = "WITH deleted AS (" + s.Text + " RETURNING *) INSERT INTO " + t.name.String() + " (" + quoteAll(names) +
		") OVERRIDING SYSTEM VALUE SELECT " + strings.Join(values, ", ") + " FROM deleted"
	return s
}
