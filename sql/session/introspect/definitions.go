package introspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// constraint is a constraint that was found by its OID. Exactly one of index, check, foreign and trigger is set.
type constraint struct {
	table   *catalog.Table
	index   *catalog.Index
	check   *catalog.Check
	foreign *catalog.ForeignKey
	trigger *catalog.TriggerConstraint
}

func (in *Inspector) constraint(ctx context.Context, oid types.OID) (c constraint, ok bool, err error) {
	x := in.session.Catalog()
	relations, err := catalog.Find[catalog.Relation](ctx, x, catalog.WithOID(catalog.ID(oid)))
	if err != nil {
		return c, false, err
	}
	id := catalog.ID(oid)
	for _, r := range relations {
		t, isTable := r.(*catalog.Table)
		if !isTable || t.IsVirtual() {
			continue
		}
		c.table = t
		if t.HasPrimaryKey() && t.Primary.ConstraintOID == id {
			c.index = &t.Primary
			return c, true, nil
		}
		if i := slices.IndexFunc(t.Indexes, func(x catalog.Index) bool {
			return x.Constraint && x.ConstraintOID == id
		}); i >= 0 {
			c.index = &t.Indexes[i]
			return c, true, nil
		}
		if i := slices.IndexFunc(t.Checks, func(x catalog.Check) bool { return x.OID == id }); i >= 0 {
			c.check = &t.Checks[i]
			return c, true, nil
		}
		if i := slices.IndexFunc(t.Triggers, func(g catalog.Trigger) bool { return g.Constraint.OID == id }); i >= 0 &&
			id != 0 {
			c.trigger = &t.Triggers[i].Constraint
			return c, true, nil
		}
		if i := slices.IndexFunc(t.ForeignKeys, func(x catalog.ForeignKey) bool { return x.OID == id }); i >= 0 {
			c.foreign = &t.ForeignKeys[i]
			return c, true, nil
		}
	}
	all, err := catalog.Find[*catalog.Type](ctx, x, catalog.WithOID(catalog.ID(oid)))
	if err != nil {
		return c, false, err
	}
	for _, t := range all {
		if i := slices.IndexFunc(t.Checks, func(x catalog.Check) bool { return x.OID == id }); i >= 0 {
			return constraint{table: t.ValueTable(), check: &t.Checks[i]}, true, nil
		}
	}
	return constraint{}, false, nil
}

// Definition implements pg_get_indexdef, pg_get_viewdef, pg_get_constraintdef and the related functions.
func (in *Inspector) Definition(ctx context.Context, request types.DefinitionRequest) (string, bool, error) {
	switch request.Kind {
	case types.IndexDefinition:
		f, ok, err := in.object(ctx, request.Object)
		if err != nil || !ok || f.index == nil {
			return "", false, err
		}
		text, err := in.indexDefinition(ctx, f, int(request.Column), request.Pretty)
		return text, err == nil, err
	case types.ViewDefinition:
		f, ok, err := in.object(ctx, request.Object)
		if err != nil || !ok || f.index != nil {
			return "", false, err
		}
		v, isView := f.relation.(*catalog.View)
		if t, ok := f.relation.(*catalog.Table); ok && t.Query != "" {
			v, isView = &catalog.View{Header: t.Header, Query: t.Query}, true
			for _, c := range t.VisibleColumns() {
				v.Columns = append(v.Columns, *c)
			}
		}
		if !isView {
			return "", false, nil
		}
		text, err := in.viewDefinition(ctx, v, request.Pretty)
		return text, err == nil, err
	case types.ConstraintDefinition:
		c, ok, err := in.constraint(ctx, request.Object)
		if err != nil || !ok {
			return "", false, err
		}
		text, err := in.constraintDefinition(ctx, c, request.Pretty)
		return text, err == nil, err
	case types.PartitionKeyDefinition:
		return in.partitionKeyDefinition(ctx, request.Object)
	case types.PartitionConstraintDefinition:
		return in.partitionConstraint(ctx, request.Object)
	case types.RuleDefinition:
		return in.ruleDefinition(ctx, request.Object, request.Pretty)
	case types.TriggerDefinition:
		return in.triggerDefinition(ctx, request.Object, request.Pretty)
	case types.StatisticsDefinition, types.StatisticsColumnsDefinition:
		return in.statisticsDefinition(ctx, request)
	case types.FunctionDefinition, types.FunctionArguments, types.FunctionIdentity, types.FunctionResult,
		types.FunctionArgumentDefault, types.FunctionBody:
		return in.routineDefinition(ctx, request)
	}
	return "", false, nil
}

// statisticsKeys prints the columns and expressions of a statistics object.
func (in *Inspector) statisticsKeys(
	ctx context.Context, t *catalog.Table, o *catalog.StatisticsObject,
) (string, error) {
	var keys []string
	if len(o.Columns) > 0 {
		keys = append(keys, columnNames(t, o.Columns))
	}
	for _, stored := range o.Expressions {
		text, err := in.deparsedBy(ctx, bind.DeparseIndexColumn, stored, t, true)
		if err != nil {
			return "", err
		}
		keys = append(keys, text)
	}
	return strings.Join(keys, ", "), nil
}

// statisticsDefinition prints the CREATE STATISTICS statement of a statistics object, or only its columns.
func (in *Inspector) statisticsDefinition(ctx context.Context, request types.DefinitionRequest) (string, bool, error) {
	x := in.session.Catalog()
	relations, err := catalog.Find[catalog.Relation](ctx, x, catalog.WithOID(catalog.ID(request.Object)))
	if err != nil {
		return "", false, err
	}
	for _, r := range relations {
		t, ok := r.(*catalog.Table)
		if !ok {
			continue
		}
		i := slices.IndexFunc(t.Statistics, func(o catalog.StatisticsObject) bool {
			return o.OID == catalog.ID(request.Object)
		})
		if i < 0 {
			continue
		}
		o := &t.Statistics[i]
		columns, err := in.statisticsKeys(ctx, t, o)
		if err != nil {
			return "", false, err
		}
		if request.Kind == types.StatisticsColumnsDefinition {
			return columns, true, nil
		}
		table, err := in.relationName(ctx, classObject{relation: t})
		if err != nil {
			return "", false, err
		}
		schema, err := x.SchemaByID(ctx, o.Schema)
		if err != nil || schema == nil {
			return "", false, err
		}
		kinds := o.KindNames()
		if kinds != "" {
			kinds = " (" + kinds + ")"
		}
		return fmt.Sprintf("CREATE STATISTICS %s.%s%s ON %s FROM %s", types.QuoteIdentifier(schema.Name),
			types.QuoteIdentifier(o.Name), kinds, columns, table), true, nil
	}
	return "", false, nil
}

func columnNames(t *catalog.Table, ids []catalog.ColumnID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		if c := t.Column(id); c != nil {
			names[i] = types.QuoteIdentifier(c.Name)
		}
	}
	return strings.Join(names, ", ")
}

func (in *Inspector) indexDefinition(
	ctx context.Context, f classObject, column int, pretty bool,
) (text string, err error) {
	t, x := f.relation.(*catalog.Table), f.index
	if column > 0 {
		all := append(x.KeyColumnIDs(), x.Stored...)
		if column > len(all) {
			return "", nil
		}
		c := t.Column(all[column-1])
		if c.Computed == "" {
			return types.QuoteIdentifier(c.Name), nil
		}
		return in.deparsedBy(ctx, bind.DeparseIndexColumn, c.Computed, t, pretty)
	}
	p := in.indexPrinter(ctx, t, x, pretty, &err)
	table, err := in.qualifiedName(ctx, classObject{relation: t})
	if pretty {
		table, err = in.relationName(ctx, classObject{relation: t})
	}
	text = p.CreateIndex(table)
	return text, err
}

// indexPrinter returns a printer for an index. It stores the first error that occurs while printing in failure.
func (in *Inspector) indexPrinter(
	ctx context.Context, t *catalog.Table, x *catalog.Index, pretty bool, failure *error,
) *access.Printer {
	noted := func(text string, err error) string {
		*failure = cmp.Or(*failure, err)
		return text
	}
	return &access.Printer{
		Ctx: ctx, Resolver: in.session.Catalog(), Table: t, Index: x,
		Key: func(c *catalog.Column) string {
			return noted(in.deparsedBy(ctx, bind.DeparseIndexKey, c.Computed, t, pretty))
		},
		Predicate: func(c *catalog.Column) string { return noted(in.deparsed(ctx, c.Computed, t, pretty)) },
	}
}

func (in *Inspector) constraintDefinition(ctx context.Context, c constraint, pretty bool) (string, error) {
	switch {
	case c.index != nil && c.index.Exclusion != nil:
		var err error
		text := in.indexPrinter(ctx, c.table, c.index, pretty, &err).Exclusion()
		return text + whenChecked(c.index.Deferrable, c.index.InitiallyDeferred), err
	case c.index != nil:
		text := "UNIQUE "
		if c.index.Primary {
			text = "PRIMARY KEY "
		}
		if c.index.NullsNotDistinct {
			text += "NULLS NOT DISTINCT "
		}
		text += "(" + columnNames(c.table, c.index.KeyColumnIDs()) + ")"
		if len(c.index.Stored) > 0 {
			text += " INCLUDE (" + columnNames(c.table, c.index.Stored) + ")"
		}
		return text + whenChecked(c.index.Deferrable, c.index.InitiallyDeferred), nil
	case c.check != nil && c.check.IsNotNull():
		return "NOT NULL", nil
	case c.check != nil:
		expr, err := in.deparsed(ctx, c.check.Expr, c.table, pretty)
		if err != nil {
			return "", err
		}
		text := "CHECK (" + expr + ")"
		if c.check.NoInherit {
			text += " NO INHERIT"
		}
		if c.check.NotValid {
			text += " NOT VALID"
		}
		return text, nil
	case c.foreign != nil:
		return in.foreignKeyDefinition(ctx, c)
	case c.trigger != nil:
		return "TRIGGER" + whenChecked(c.trigger.Deferrable, c.trigger.InitiallyDeferred), nil
	}
	return "", nil
}

var actionNames = [...]string{
	catalog.NoAction: "", catalog.Restrict: "RESTRICT", catalog.Cascade: "CASCADE", catalog.SetNull: "SET NULL",
	catalog.SetDefault: "SET DEFAULT",
}

func whenChecked(deferrable, initiallyDeferred bool) string {
	text := ""
	if deferrable {
		text = " DEFERRABLE"
	}
	if initiallyDeferred {
		text += " INITIALLY DEFERRED"
	}
	return text
}

func (in *Inspector) foreignKeyDefinition(ctx context.Context, c constraint) (string, error) {
	k := c.foreign
	referenced, err := in.session.Catalog().TableByID(ctx, k.ReferencedTable)
	if err != nil {
		return "", err
	}
	name, err := in.relationName(ctx, classObject{relation: referenced})
	if err != nil {
		return "", err
	}
	text := "FOREIGN KEY (" + columnNames(c.table, k.Columns) + ") REFERENCES " + name + "(" +
		columnNames(referenced, k.ReferencedColumns) + ")"
	if k.MatchFull {
		text += " MATCH FULL"
	}
	if a := actionNames[k.OnUpdate]; a != "" {
		text += " ON UPDATE " + a
	}
	if a := actionNames[k.OnDelete]; a != "" {
		text += " ON DELETE " + a
	}
	if len(k.DeleteSets) > 0 {
		text += " (" + columnNames(c.table, k.DeleteSets) + ")"
	}
	text += whenChecked(k.Deferrable, k.InitiallyDeferred)
	if k.NotValid {
		text += " NOT VALID"
	}
	return text, nil
}

func (in *Inspector) viewDefinition(ctx context.Context, v *catalog.View, pretty bool) (string, error) {
	if v.Orphaned != "" {
		return v.Orphaned + ";", nil
	}
	columns := make([]string, len(v.Columns))
	for i := range v.Columns {
		columns[i] = v.Columns[i].Name
	}
	text, err := bind.DeparseQuery(in.describingContext(ctx, in.session.Catalog()), v.Query, pretty, columns...)
	return text + ";", err
}
