package schemachange

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/system/pgcatalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// Event triggers learn what a statement has done from a comparison of the descriptors before and after it. No statement
// reports anything itself, and pgcatalog.ObjectsOf finds a new kind of definition or part by itself.

// objectChanges holds the objects of the descriptors that a statement has written.
type objectChanges struct {
	catalog.Changes
	before, after []pgcatalog.Object
	// existed and exists map addresses to the elements of before and after.
	existed, exists map[pgcatalog.Address]*pgcatalog.Object
}

func compareObjects(changes catalog.Changes) *objectChanges {
	c := &objectChanges{Changes: changes}
	for _, id := range changes.IDs {
		c.before = append(c.before, pgcatalog.ObjectsOf(changes.Before(id), changes.Before)...)
		c.after = append(c.after, pgcatalog.ObjectsOf(changes.After(id), changes.After)...)
	}
	c.existed, c.exists = byAddress(c.before), byAddress(c.after)
	return c
}

func byAddress(objects []pgcatalog.Object) map[pgcatalog.Address]*pgcatalog.Object {
	index := make(map[pgcatalog.Address]*pgcatalog.Object, len(objects))
	for i := range objects {
		index[objects[i].Address] = &objects[i]
	}
	return index
}

// subject is an object that a statement names: the object name itself or, if kind is set, its part with a name.
type subject struct {
	name parser.TableName
	// kind is the end of the part's pgcatalog.Object.Type.
	kind, part string
}

func (s subject) is(o *pgcatalog.Object) bool {
	switch {
	case o.Type == "cast":
		return s.name.Name == "" || s.name.Name == catalog.CastName
	case s.name.Schema != "" && s.name.Schema != cmp.Or(o.Schema, o.Names[0]):
		return false
	case s.kind == "":
		return o.Of == "" && o.Own == s.name.Name && !o.Implicit
	}
	return o.Of == s.name.Name && o.Own == s.part && strings.HasSuffix(o.Type, s.kind)
}

// partKinds has the value of subject.kind for each kind of part.
var partKinds = map[parser.ObjectKind]string{
	parser.ObjectColumn: "column", parser.ObjectAttribute: "column", parser.ObjectConstraint: "constraint",
	parser.ObjectDomainConstraint: "constraint", parser.ObjectTrigger: "trigger", parser.ObjectRule: "rule",
	parser.ObjectPolicy: "policy",
}

// subjectsOf returns the objects that a statement names. The first one is the object that it creates or alters.
func subjectsOf(statement parser.Node) (subjects []subject) {
	one := func(name parser.TableName, kind, part string) []subject { return []subject{{name, kind, part}} }
	switch s := statement.(type) {
	case *parser.DDLBatch:
		for _, n := range s.List {
			subjects = append(subjects, subjectsOf(n)...)
		}
		return subjects
	case *parser.Drop:
		for _, n := range s.Objects {
			subjects = append(subjects, subject{n.Name, partKinds[n.Kind], n.Part})
		}
		return subjects
	case *parser.AlterTable:
		return append(one(s.Table, "", ""), droppedParts(s.Table, s.Commands...)...)
	case *parser.AlterDomain:
		return append(one(s.Name, "", ""), droppedParts(s.Name, s.Command)...)
	case interface{ Object() parser.ObjectName }:
		n := s.Object()
		return one(n.Name, partKinds[n.Kind], n.Part)
	case *parser.UpdateExtension:
		return one(parser.TableName{Name: s.Name}, "", "")
	case *parser.CreateIndex, *parser.CreateStatistics:
		return nil // They name a table, but can only create an object.
	}
	// The other statements name their object in the field Name, and its table, if it has one, in the field Table.
	fields := reflect.ValueOf(statement).Elem()
	name, table := fields.FieldByName("Name"), fields.FieldByName("Table")
	if table.IsValid() && name.Kind() == reflect.String {
		for _, kind := range []string{"trigger", "rule", "policy"} {
			if strings.HasSuffix(strings.ToLower(fields.Type().Name()), kind) {
				return one(table.Interface().(parser.TableName), kind, name.String())
			}
		}
	}
	for _, field := range []reflect.Value{name, table} {
		if field.IsValid() && field.Type() == reflect.TypeFor[parser.TableName]() {
			return one(field.Interface().(parser.TableName), "", "")
		}
	}
	return nil
}

func droppedParts(of parser.TableName, commands ...parser.AlterCommand) (parts []subject) {
	kinds := map[parser.AlterCommandKind]string{
		parser.DropColumn: "column", parser.DropConstraint: "constraint", parser.DropColumnDefault: "default value",
	}
	for _, c := range commands {
		if kind := kinds[c.Kind]; kind != "" {
			parts = append(parts, subject{of, kind, c.Name})
		}
	}
	return parts
}

// commands returns the rows of pg_event_trigger_ddl_commands. Like PostgreSQL, it lists the sequences and indexes of a
// new table as commands of their own.
func (c *objectChanges) commands(statement parser.Node, tag string) (rows [][]types.Datum) {
	switch s := statement.(type) {
	case *parser.Grant:
		return [][]types.Datum{privilegesRow(tag, s.Kind.String())}
	case *parser.AlterDefaultPrivileges:
		return [][]types.Datum{privilegesRow(tag, s.Action.Kind.String()+"S")}
	}
	if strings.HasPrefix(tag, "DROP ") {
		return nil
	}
	main := c.find(subjectsOf(statement))
	creates := tag == "CREATE TABLE" || (main == nil && strings.HasPrefix(tag, "CREATE "))
	var last [][]types.Datum
	for i := range c.after {
		o := &c.after[i]
		if o == main || o.Implicit || c.existed[o.Address] != nil {
			continue
		}
		row := commandRow(o, "CREATE "+strings.ToUpper(strings.TrimSuffix(o.Type, " object")))
		if o.Type == "sequence" && o.Owner != 0 {
			rows, last = append(rows, row), append(last, commandRow(o, "ALTER SEQUENCE"))
		} else if creates {
			last = slices.Insert(last, len(last)-len(rows), row)
		}
	}
	if main == nil {
		return append(rows, last...)
	}
	if t, ok := c.After(main.ID).(*catalog.Table); ok && tag == "CREATE TABLE" && len(t.ForeignKeys) > 0 {
		last = slices.Insert(last, len(last)-len(rows), commandRow(main, "ALTER TABLE"))
	}
	return slices.Concat(rows, [][]types.Datum{commandRow(main, tag)}, last)
}

// find returns the present state of the first of the subjects, or nil if the statement has not written it.
func (c *objectChanges) find(subjects []subject) *pgcatalog.Object {
	if len(subjects) == 0 {
		return nil
	}
	for i := range c.after {
		if o := &c.after[i]; c.existed[o.Address] == nil && subjects[0].is(o) {
			return o
		}
	}
	for i := range c.before {
		if subjects[0].is(&c.before[i]) {
			return c.exists[c.before[i].Address]
		}
	}
	return nil
}

// inExtensionColumn is the position of in_extension in a row of pg_event_trigger_ddl_commands.
const inExtensionColumn = 7

func commandRow(o *pgcatalog.Object, tag string) []types.Datum {
	schema := o.Schema
	if o.Type == "trigger" || o.Type == "policy" {
		schema = "" // PostgreSQL reports their schema only when they are dropped.
	}
	return append(addressOf(o), types.String(tag), types.String(o.Type),
		systemtable.TextOrNull(schema), types.String(o.Identity),
		types.Bool(false), types.DNull)
}

func privilegesRow(tag, kind string) []types.Datum {
	null := types.DNull
	return []types.Datum{null, null, null, types.String(tag), types.String(kind), null, null, types.Bool(false), null}
}

// ruleUsesDropped reports whether o is the rule of a view whose query uses another object that has been dropped.
func (c *objectChanges) ruleUsesDropped(o *pgcatalog.Object) bool {
	if o.Class != catalog.PgRewrite {
		return false
	}
	for _, e := range catalog.DependenciesOf(c.Before(o.Owner), c.Before) {
		if e.Object.Catalog != catalog.PgRewrite || e.On.ID == o.Owner || c.Before(e.On.ID) == nil {
			continue
		}
		after := c.After(e.On.ID)
		if after == nil {
			return true
		}
		if t, isTable := after.(*catalog.Table); isTable && e.On.IsColumn() {
			if !slices.ContainsFunc(t.VisibleColumns(), func(k *catalog.Column) bool { return k.ID == e.On.Column }) {
				return true
			}
		}
	}
	return false
}

// dropped returns the rows of pg_event_trigger_dropped_objects.
func (c *objectChanges) dropped(statement parser.Node) (rows [][]types.Datum) {
	subjects := subjectsOf(statement)
	_, dropsOwned := statement.(*parser.DropOwned)
	_, alters := statement.(*parser.AlterTable)
	var dependents [][]types.Datum
	for i := range c.before {
		o := &c.before[i]
		withOwner := o.Owner != 0 && c.After(o.Owner) == nil
		if c.exists[o.Address] != nil || (o.Column != 0 && withOwner) {
			continue
		}
		isSubject := func(s subject) bool { return s.is(o) }
		original := (dropsOwned && o.Owner == 0) || slices.ContainsFunc(subjects, isSubject)
		// A part of a table goes automatically with the column or the constraint that ALTER TABLE drops.
		automatic := withOwner || (alters && o.Owner != 0 && c.Before(o.Owner).Head().Name == subjects[0].name.Name)
		normal := !automatic || o.UsesOwner || c.ruleUsesDropped(o)
		row := append(addressOf(o), types.Bool(original), types.Bool(!original && normal),
			types.Bool(o.Temporary), types.String(o.Type), systemtable.TextOrNull(o.Schema),
			systemtable.TextOrNull(o.Name), types.String(o.Identity), textArray(o.Names), textArray(o.Arguments))
		if original {
			rows = append(rows, row)
		} else {
			dependents = append(dependents, row)
		}
	}
	return append(rows, dependents...)
}

func addressOf(o *pgcatalog.Object) []types.Datum {
	return []types.Datum{types.Int(int64(o.Class)), types.Int(int64(o.ID)), types.Int(int64(o.Column))}
}

func textArray(texts []string) types.Datum {
	elements := make([]types.Datum, len(texts))
	for i, text := range texts {
		elements[i] = types.String(text)
	}
	return types.ArrayOf(types.NewArray(types.Text, elements))
}
