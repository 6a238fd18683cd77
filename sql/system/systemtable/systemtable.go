// Package systemtable builds the virtual tables of pg_catalog and information_schema from a list of their columns and
// from functions that generate their rows.
//
//	columns.tsv (PostgreSQL's columns)          ──┐
//	Definition (the columns that Cairn fills)   ──┼→ catalog.RegisterVirtual
//	gaps.txt (the reason for each of the rest)  ──┘
//
// A table without rows or a column without values is a claim about the database, so neither can come about by omission:
// see gaps.go. Tables are registered during package initialization.
package systemtable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

// Scan is one scan of a virtual table.
type Scan struct {
	Ctx      context.Context
	Resolver catalog.Resolver
	Session  catalog.SessionState // nil in tests

	table          *catalog.Table
	definition     *Definition
	firstReference int // the number of Definition.Lookups
	constraints    []catalog.VirtualConstraint
	used           []catalog.ColumnID
	sources        []int // for each column of the table, its position among the values of Emit, or -1
	width          int   // the number of those values
	row            []types.Datum
	emit           func([]types.Datum) error
	err            error

	// found holds the descriptors that the constraints select, once searched and restricted are set.
	found                []catalog.Descriptor
	searched, restricted bool
	partial              bool                  // see HasWholeSchemas
	recent               [4]catalog.Descriptor // see Remember
}

// Expression returns an expression that is stored for a relation as pg_get_expr prints it, for the named column of the
// virtual table. It is NULL if the expression is empty or the query does not use that column. An error ends the scan.
func (s *Scan) Expression(column string, stored catalog.StoredSQL, relation catalog.ID) types.Datum {
	if !s.Uses(column) {
		return types.DNull
	}
	return TextOrNull(s.Printed(stored, relation))
}

// Printed is Expression for any column. It returns "" in place of NULL.
func (s *Scan) Printed(stored catalog.StoredSQL, relation catalog.ID) string {
	if stored == "" || s.Session == nil {
		return ""
	}
	return s.printed(s.Session.Expression(s.Ctx, stored.NodeTree().S, types.OID(relation), false)).S
}

// Definition is like Expression for the definition of an object, as pg_get_viewdef or a related function prints it.
func (s *Scan) Definition(column string, kind types.DefinitionKind, object catalog.ID) types.Datum {
	if s.Session == nil || !s.Uses(column) {
		return types.DNull
	}
	return s.printed(s.Session.Definition(s.Ctx, types.DefinitionRequest{Kind: kind, Object: types.OID(object)}))
}

func (s *Scan) printed(text string, _ bool, err error) types.Datum {
	s.err = cmp.Or(s.err, err)
	return TextOrNull(text)
}

// Emit outputs a row. It takes one value for each of Definition.Columns, in that order, and reports whether the caller
// should continue.
func (s *Scan) Emit(values ...types.Datum) bool {
	if s.err != nil {
		return false
	}
	if len(values) != s.width {
		s.err = fmt.Errorf("systemtable: a row of %d values for %d columns", len(values), s.width)
		return false
	}
	for _, id := range s.used {
		if from := s.sources[id-1]; from >= 0 {
			s.row[id-1].Set(&values[from])
		}
	}
	s.err = s.emit(s.row)
	return s.err == nil
}

// Err returns the error that has ended the scan, or nil.
func (s *Scan) Err() error { return s.err }

// Rights returns the rights of the current user, or those of a superuser if there is no session.
func (s *Scan) Rights() (*catalog.Rights, error) {
	if s.Session == nil {
		return catalog.SuperuserRights(), nil
	}
	return s.Session.Rights(s.Ctx)
}

// Definition describes how the rows of a virtual table are generated.
type Definition struct {
	// Columns names the columns for which Rows supplies values, separated by white space. The other columns are NULL,
	// or zero if they are NOT NULL, and must be listed among the gaps.
	Columns string
	// Lookups names the columns by which Scan.Relations and the like find descriptors, best first. In each row, such a
	// column must hold an OID or name by which catalog.WithOID or catalog.Named finds the descriptor that yields the
	// row.
	Lookups string
	// References names further lookup columns. They hold the OID of an object that the descriptor refers to, or 0.
	References string
	// Schema names the column with the name or OID of the descriptor's schema. It narrows a lookup by name, and selects
	// the schema's descriptors if no lookup column is restricted.
	Schema string
	// Kind names the column for Scan.WantsKind.
	Kind string
	// IsSmall is catalog.VirtualTable.IsSmall.
	IsSmall bool
	// Derived, if set, returns further searches for a name that the table computes and no descriptor stores.
	Derived func(name string) []catalog.Search
	// Rows calls Emit for each row. Alternatively, Query is a SELECT from other system tables that yields Columns.
	Rows  func(*Scan) error
	Query string
}

// Register registers the tables that columnList describes, with the rows of definitions, and returns them by name. Each
// line of columnList has these tab-separated fields: the table's OID, name and kind, and a column's name, type and NOT
// NULL flag, optionally followed by the versions of PostgreSQL that have it. gapList explains the tables and columns
// that definitions lack, in the format of parseGaps. Register panics if the three do not agree.
func Register(schema, columnList, gapList string, definitions map[string]Definition) map[string]*catalog.Table {
	tables := map[string]*catalog.Table{}
	var t *catalog.Table
	isView := false
	var versions []string // for each column of t
	gaps := parseGaps(gapList)
	var problems []error
	finish := func() {
		if t != nil {
			d, err := gaps.complete(t, definitions[t.Name])
			problems = append(problems, err)
			define(t, d)
			t.Virtual.IsView = isView
			delete(definitions, t.Name)
			catalog.RegisterVirtual(schema, t)
			defineVersions(t, d, versions)
			tables[t.Name], versions = t, nil
		}
	}
	for _, f := range pgdata.Rows(columnList) {
		oid, err := strconv.ParseUint(f[0], 10, 32)
		if err != nil {
			panic(fmt.Sprintf("systemtable: %q: %v", f, err))
		}
		if t == nil || t.ID != catalog.ID(oid) {
			finish()
			t, isView = &catalog.Table{Header: catalog.Header{ID: catalog.ID(oid), Name: f[1]}}, f[2] == "v"
		}
		typ, ok := types.ByName(f[4])
		if !ok {
			panic(fmt.Sprintf("systemtable: column %s.%s has the unknown type %s", f[1], f[3], f[4]))
		}
		versions = append(versions, strings.Join(f[6:], ""))
		t.Columns = append(t.Columns, catalog.Column{Name: f[3], Type: typ, NotNull: f[5] == "t",
			StoredType: catalog.StoredType{OID: typ.OID, Typmod: -1}})
	}
	finish()
	for name := range definitions {
		panic("systemtable: rows without columns: " + name)
	}
	if err := errors.Join(append(problems, gaps.unused())...); err != nil {
		panic(fmt.Sprintf("systemtable: gaps.txt of %s:\n%v", schema, err))
	}
	return tables
}

func define(t *catalog.Table, d Definition) {
	defaults := make([]types.Datum, len(t.Columns))
	ordinalOf := map[string]int{}
	sources, all := make([]int, len(t.Columns)), make([]catalog.ColumnID, len(t.Columns))
	for i, c := range t.Columns {
		ordinalOf[c.Name], sources[i], all[i] = i, -1, catalog.ColumnID(i+1)
		if !c.NotNull {
			defaults[i] = types.DNull
		} else if c.Type.Family == types.ArrayFamily {
			defaults[i] = types.ArrayOf(types.VectorOf(c.Type, nil))
		}
	}
	ordinal := func(name string) int {
		i, ok := ordinalOf[name]
		if !ok {
			panic(fmt.Sprintf("systemtable: %s has no column %s", t.Name, name))
		}
		return i
	}
	supplied := strings.Fields(d.Columns)
	for i, name := range supplied {
		sources[ordinal(name)] = i
	}
	var lookups []catalog.ColumnID
	for name := range strings.FieldsSeq(d.Lookups + " " + d.References) {
		lookups = append(lookups, catalog.ColumnID(ordinal(name)+1))
	}
	firstReference := len(strings.Fields(d.Lookups))
	optional := func(name string) catalog.ColumnID {
		if name == "" {
			return 0
		}
		return catalog.ColumnID(ordinal(name) + 1)
	}
	t.Virtual = &catalog.VirtualTable{Lookups: lookups, Schema: optional(d.Schema), Kind: optional(d.Kind),
		IsSmall: d.IsSmall,
		Rows: func(ctx context.Context, env *catalog.VirtualEnv, constraints []catalog.VirtualConstraint,
			emit func([]types.Datum) error) error {
			if d.Rows == nil {
				return nil
			}
			s := &Scan{
				Ctx: ctx, Resolver: env.Resolver, Session: env.Session, constraints: constraints, sources: sources,
				width: len(supplied), row: slices.Clone(defaults), emit: emit, table: t, definition: &d,
				firstReference: firstReference, used: env.Columns,
			}
			if s.used == nil {
				s.used = all
			}
			if err := d.Rows(s); err != nil {
				return err
			}
			return s.err
		}}
}

// defineVersions completes a registered table, and makes its descriptors for the older versions of PostgreSQL.
func defineVersions(t *catalog.Table, d Definition, versions []string) {
	for v := range types.PostgresVersions {
		variant := t
		if v > 0 {
			if strings.Join(versions, "") == "" {
				return
			}
			variant = catalog.Clone(t)
			variant.Virtual, t.Virtual.Versions[v] = new(*t.Virtual), variant
		}
		for i, list := range versions {
			variant.Columns[i].Hidden = list != "" && !strings.Contains(list, strconv.Itoa(v.Major()))
		}
		if d.Query != "" {
			variant.Virtual.Query = completeQuery(variant, d)
		}
	}
}

// ID returns a descriptor ID as a datum.
func ID(id catalog.ID) types.Datum { return types.Int(int64(id)) }

// OID returns an OID as a datum.
func OID(oid types.OID) types.Datum { return types.Int(int64(oid)) }

// TextOrNull returns s as a datum, or NULL if it is empty.
func TextOrNull(s string) types.Datum {
	if s == "" {
		return types.DNull
	}
	return types.String(s)
}

// Integers returns the numbers as a value of the given array or vector type.
func Integers[N ~int | ~int16 | ~int32 | ~int64 | ~uint32](array *types.T, numbers []N) types.Datum {
	elements := make([]types.Datum, len(numbers))
	for i, n := range numbers {
		elements[i] = types.Int(int64(n))
	}
	if array.OID == types.Int2VectorOID || array.OID == types.OIDVectorOID {
		return types.ArrayOf(types.VectorOf(array, elements))
	}
	return types.ArrayOf(types.NewArray(array.Elem, elements))
}

// TimeOrNull returns a timestamptz, or NULL for the zero time.
func TimeOrNull(t time.Time) types.Datum {
	if t.IsZero() {
		return types.DNull
	}
	return types.Int(datetime.TimestampOf(t))
}

// IDOrNull returns an integer, or NULL for 0.
func IDOrNull[N ~int32 | ~int64](id N) types.Datum {
	if id == 0 {
		return types.DNull
	}
	return types.Int(int64(id))
}

// Lag returns a delay as an interval of whole milliseconds that is not negative.
func Lag(d time.Duration) types.Datum {
	return types.IntervalOf(datetime.Interval{Micros: max(0, d).Truncate(time.Millisecond).Microseconds()})
}
