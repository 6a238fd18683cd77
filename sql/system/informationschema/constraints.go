package informationschema

import (
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// constraint is a table constraint of any kind.
type constraint struct {
	name string
	kind string // for example "PRIMARY KEY"
	key  []catalog.ColumnID
	// One of foreign, index and check is set, according to the kind.
	foreign *catalog.ForeignKey
	index   *catalog.Index
	check   *catalog.Check
}

func constraintsOf(t *catalog.Table) []constraint {
	var all []constraint
	for _, ix := range append([]*catalog.Index{&t.Primary}, t.PublicIndexes()...) {
		if !ix.Constraint || ix.Exclusion != nil {
			continue
		}
		c := constraint{name: ix.Name, kind: "UNIQUE", index: ix}
		if ix.Primary {
			c.kind = "PRIMARY KEY"
		}
		for _, k := range ix.Columns {
			c.key = append(c.key, k.Column)
		}
		all = append(all, c)
	}
	for i := range t.ForeignKeys {
		f := &t.ForeignKeys[i]
		all = append(all, constraint{name: f.Name, kind: "FOREIGN KEY", key: f.Columns, foreign: f})
	}
	for i := range t.Checks {
		all = append(all, constraint{name: t.Checks[i].Name, kind: "CHECK", check: &t.Checks[i]})
	}
	return all
}

// notNullName returns the name of the check constraint that represents a column's NOT NULL in these views.
func notNullName(t *catalog.Table, c *catalog.Column) string {
	return fmt.Sprintf("%d_%d_%d_not_null", t.Schema, t.ID, t.AttributeNumber(c.ID))
}

// tableOfNotNull returns the search for the table from which notNullName has derived a name, if it has.
func tableOfNotNull(name string) []catalog.Search {
	var schema, table, column catalog.ID
	if !strings.HasSuffix(name, "_not_null") {
		return nil
	}
	if _, err := fmt.Sscanf(name, "%d_%d_%d_not_null", &schema, &table, &column); err != nil {
		return nil
	}
	return []catalog.Search{catalog.WithOID(table)}
}

func tableConstraintsRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, t := range r.baseTables() {
		if !r.has(t, ^catalog.MaySelect) {
			continue
		}
		schema := r.SchemaName(t.Schema)
		row := func(name, kind string, deferrable, deferred bool, distinct types.Datum) {
			s.Emit(r.database, schema, types.String(name), r.database, schema, types.String(t.Name), types.String(kind),
				yesOrNo(deferrable), yesOrNo(deferred), yesOrNo(true), distinct)
		}
		for _, c := range constraintsOf(t) {
			distinct := types.DNull
			if c.kind == "UNIQUE" {
				distinct = yesOrNo(!c.index.NullsNotDistinct)
			}
			ofKey, ofIndex := c.foreign != nil, c.index != nil
			deferrable := (ofKey && c.foreign.Deferrable) || (ofIndex && c.index.Deferrable)
			deferred := (ofKey && c.foreign.InitiallyDeferred) || (ofIndex && c.index.InitiallyDeferred)
			row(c.name, c.kind, deferrable, deferred, distinct)
		}
		for _, c := range t.VisibleColumns() {
			if c.NotNull {
				row(notNullName(t, c), "CHECK", false, false, types.DNull)
			}
		}
	}
	return nil
}

func keyColumnUsageRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, t := range r.baseTables() {
		schema := r.SchemaName(t.Schema)
		for _, c := range constraintsOf(t) {
			for i, id := range c.key {
				if !r.hasColumn(t, id) {
					continue
				}
				position := types.DNull
				if c.foreign != nil {
					if position, err = r.positionInUnique(c.foreign, i); err != nil {
						return err
					}
				}
				s.Emit(r.database, schema, types.String(c.name), r.database, schema, types.String(t.Name),
					types.String(t.Column(id).Name), types.Int(int64(i+1)), position)
			}
		}
	}
	return nil
}

// positionInUnique returns the position of column i of a foreign key in the unique constraint that it references.
func (r *reader) positionInUnique(f *catalog.ForeignKey, i int) (types.Datum, error) {
	referenced, err := r.ReferencedTable(f)
	if err != nil {
		return types.DNull, err
	}
	if ix := referenced.Index(f.ReferencedIndex); ix != nil {
		for n, k := range ix.Columns {
			if k.Column == f.ReferencedColumns[i] {
				return types.Int(int64(n + 1)), nil
			}
		}
	}
	return types.DNull, nil
}

func constraintColumnUsageRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	if r.all, err = s.Relations(); err != nil { // Visibility depends on the referenced table.
		return err
	}
	for _, t := range r.baseTables() {
		for _, c := range constraintsOf(t) {
			of, used := t, c.key
			switch {
			case c.foreign != nil:
				if of, err = r.ReferencedTable(c.foreign); err != nil {
					return err
				}
				used = c.foreign.ReferencedColumns
			case c.check != nil:
				used = c.check.Columns
			}
			if !r.rights.Owns(of) {
				continue
			}
			for _, id := range used {
				s.Emit(r.database, r.SchemaName(of.Schema), types.String(of.Name), types.String(of.Column(id).Name),
					r.database, r.SchemaName(t.Schema), types.String(c.name))
			}
		}
	}
	return nil
}

var actionNames = map[catalog.Action]string{
	catalog.NoAction: "NO ACTION", catalog.Restrict: "RESTRICT", catalog.Cascade: "CASCADE",
	catalog.SetNull: "SET NULL", catalog.SetDefault: "SET DEFAULT",
}

func referentialConstraintsRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, t := range r.baseTables() {
		if !r.has(t, ^catalog.MaySelect) {
			continue
		}
		for i := range t.ForeignKeys {
			f := &t.ForeignKeys[i]
			referenced, err := s.ReferencedTable(f)
			if err != nil {
				return err
			}
			uniqueDatabase, uniqueSchema, unique := types.DNull, types.DNull, types.DNull
			if ix := referenced.Index(f.ReferencedIndex); ix != nil && ix.Constraint {
				uniqueDatabase, uniqueSchema = r.database, r.SchemaName(referenced.Schema)
				unique = types.String(ix.Name)
			}
			match := "NONE"
			if f.MatchFull {
				match = "FULL"
			}
			s.Emit(r.database, r.SchemaName(t.Schema), types.String(f.Name), uniqueDatabase, uniqueSchema, unique,
				types.String(match), types.String(actionNames[f.OnUpdate]), types.String(actionNames[f.OnDelete]))
		}
	}
	return nil
}

func checkConstraintsRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, t := range r.baseTables() {
		if !r.rights.Owns(t) {
			continue
		}
		r.emitChecks(t.Schema, t.Checks)
		for _, c := range t.VisibleColumns() {
			if c.NotNull {
				s.Emit(r.database, r.SchemaName(t.Schema), types.String(notNullName(t, c)),
					types.String(c.Name+" IS NOT NULL"))
			}
		}
	}
	userTypes, err := s.Types()
	for _, t := range userTypes {
		if r.rights.Owns(t) {
			r.emitChecks(t.Schema, t.ConstraintsIn(s.Resolver.Version()))
		}
	}
	return err
}

// emitChecks emits the rows of check_constraints for the checks of a table or a domain.
func (r *reader) emitChecks(schema catalog.ID, checks []catalog.Check) {
	for _, c := range checks {
		clause := strings.TrimPrefix(r.Definition("check_clause", types.ConstraintDefinition, c.OID).S, "CHECK ")
		switch {
		case c.IsNotNull():
			clause = "VALUE IS NOT NULL"
		case r.Resolver.Version().Major() >= 17 && clause != "": // It shows only the expression.
			clause = clause[1:strings.LastIndexByte(clause, ')')]
		}
		r.Emit(r.database, r.SchemaName(schema), types.String(c.Name), types.String(clause))
	}
}
