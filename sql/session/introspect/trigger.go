package introspect

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// foundTrigger is a trigger that was found by its OID. internal is the name of the function of a foreign key's trigger.
type foundTrigger struct {
	*catalog.Trigger
	relation catalog.Relation
	internal string
}

// trigger finds a trigger by its OID. The Trigger of the result is nil if there is none.
func (in *Inspector) trigger(ctx context.Context, oid types.OID) (foundTrigger, error) {
	relations, err := catalog.Find[catalog.Relation](ctx, in.session.Catalog(), catalog.WithOID(catalog.ID(oid)))
	for _, r := range relations {
		if g := catalog.TriggersOf(r).All().WithOID(catalog.ID(oid)); g != nil {
			return foundTrigger{Trigger: g, relation: r}, nil
		}
	}
	for _, r := range relations {
		if t, ok := r.(*catalog.Table); ok {
			for _, k := range t.KeyTriggers() {
				if k.OID == catalog.ID(oid) {
					_, function := k.Function()
					return foundTrigger{new(k.Definition()), r, types.QuoteIdentifier(function)}, nil
				}
			}
		}
	}
	return foundTrigger{}, err
}

// triggerDefinition implements pg_get_triggerdef.
func (in *Inspector) triggerDefinition(ctx context.Context, oid types.OID, pretty bool) (string, bool, error) {
	g, err := in.trigger(ctx, oid)
	if err != nil || g.Trigger == nil {
		return "", false, err
	}
	var events []string
	for _, e := range g.Events.List() {
		events = append(events, e.String())
		if e == catalog.OnUpdate && len(g.Columns) > 0 {
			events[len(events)-1] += " OF " + columnNames(catalog.TriggerTable(g.relation), g.Columns)
		}
	}
	name := in.qualifiedName
	if pretty {
		name = in.relationName
	}
	table, err := name(ctx, classObject{relation: g.relation})
	if err != nil {
		return "", false, err
	}
	words := []string{"CREATE TRIGGER", types.QuoteIdentifier(g.Name), g.Timing.String(), strings.Join(events, " OR "),
		"ON", table}
	if g.Constraint.OID != 0 {
		clauses, err := in.constraintTriggerClauses(ctx, &g.Constraint)
		if err != nil {
			return "", false, err
		}
		words = append(words, clauses)
		words[0] = "CREATE CONSTRAINT TRIGGER"
	}
	if g.OldTable != "" || g.NewTable != "" {
		words = append(words, "REFERENCING")
	}
	if g.OldTable != "" {
		words = append(words, "OLD TABLE AS", types.QuoteIdentifier(g.OldTable))
	}
	if g.NewTable != "" {
		words = append(words, "NEW TABLE AS", types.QuoteIdentifier(g.NewTable))
	}
	if g.ForEachRow {
		words = append(words, "FOR EACH ROW")
	} else {
		words = append(words, "FOR EACH STATEMENT")
	}
	condition, action, err := in.triggerClauses(ctx, g, pretty)
	if condition != "" {
		words = append(words, "WHEN ("+condition+")")
	}
	return strings.Join(append(words, action), " "), err == nil, err
}

// constraintTriggerClauses prints the clauses that only a constraint trigger has.
func (in *Inspector) constraintTriggerClauses(ctx context.Context, c *catalog.TriggerConstraint) (string, error) {
	text := "DEFERRABLE INITIALLY IMMEDIATE"
	if c.InitiallyDeferred {
		text = "DEFERRABLE INITIALLY DEFERRED"
	} else if !c.Deferrable {
		text = "NOT " + text
	}
	if c.From == 0 {
		return text, nil
	}
	from, _, err := in.ObjectName(ctx, types.Regclass, types.OID(c.From))
	return "FROM " + from + " " + text, err
}

// TriggerClauses implements catalog.SessionState.
func (in *Inspector) TriggerClauses(ctx context.Context, g *catalog.Trigger) (condition, action string, err error) {
	return in.triggerClauses(ctx, foundTrigger{Trigger: g}, false)
}

func (in *Inspector) triggerClauses(
	ctx context.Context, g foundTrigger, pretty bool,
) (condition, action string, err error) {
	if g.When != "" {
		c := in.describingContext(ctx, in.session.Catalog())
		if condition, err = bind.DeparseCondition(c, g.When, pretty); err != nil {
			return "", "", err
		}
	}
	function := g.internal
	if function == "" {
		if function, err = in.triggerFunctionName(ctx, g.Function); err != nil {
			return "", "", err
		}
	}
	arguments := make([]string, len(g.Arguments))
	for i, a := range g.Arguments {
		arguments[i] = "'" + strings.ReplaceAll(a, "'", "''") + "'"
	}
	return condition, "EXECUTE FUNCTION " + function + "(" + strings.Join(arguments, ", ") + ")", nil
}

// triggerFunctionName returns the name of a function, which is qualified unless the search path finds it.
func (in *Inspector) triggerFunctionName(ctx context.Context, id catalog.ID) (string, error) {
	if f, ok := types.FunctionByOID(types.OID(id)); ok {
		return f.Name, nil
	}
	f, err := in.userFunction(ctx, types.OID(id))
	if err != nil || f == nil {
		return "", err
	}
	x := in.session.Catalog()
	visible, err := x.Functions(ctx, catalog.Name{Object: f.Name})
	if err != nil || slices.ContainsFunc(visible, func(o *catalog.Function) bool { return o.ID == id }) {
		return types.QuoteIdentifier(f.Name), err
	}
	schema, err := x.SchemaByID(ctx, f.Schema)
	if err != nil || schema == nil {
		return "", err
	}
	return types.QuoteIdentifier(schema.Name) + "." + types.QuoteIdentifier(f.Name), nil
}
