package schemachange

import (
	"context"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// createTrigger runs CREATE TRIGGER.
func (env *Env) createTrigger(ctx context.Context, s *parser.CreateTrigger) error {
	r, err := env.existingRelation(ctx, s.Table)
	if err != nil {
		return err
	}
	g := catalog.Trigger{
		Name: s.Name, Timing: catalog.TriggerTiming(s.Timing), Events: catalog.TriggerEvents(s.Events),
		ForEachRow: s.ForEachRow, Arguments: s.Arguments,
	}
	if err := checkTriggerRelation(r, &g); err != nil {
		return err
	}
	if err := env.auth.rights.Require(r, catalog.MayTrigger); err != nil {
		return err
	}
	if err := checkTriggerForm(s, &g); err != nil {
		return err
	}
	if r, err = env.objects.lockForTriggers(ctx, lock.ShareRowExclusive, r); err != nil {
		return err
	}
	t := catalog.TriggerTable(r)
	for _, step := range []func(context.Context, *parser.CreateTrigger, *catalog.Table, *catalog.Trigger) error{
		checkTriggerInHierarchy, env.setTransitionTables, env.setTriggerCondition, env.setTriggerFunction,
		env.setTriggerOID,
		env.setTriggerConstraint, env.setTriggerColumns,
	} {
		if err := step(ctx, s, t, &g); err != nil {
			return err
		}
	}
	catalog.TriggersOf(r).Put(g)
	if err := env.catalog.WriteInMode(ctx, lock.ShareRowExclusive, r); err != nil {
		return err
	}
	return env.triggerPartitions(ctx, t, g, s.Replace)
}

// checkTriggerRelation returns an error unless the relation can have a trigger like g.
func checkTriggerRelation(r catalog.Relation, g *catalog.Trigger) error {
	name := r.Head().Name
	refuse := func(detail string) error {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is a %s", name, catalog.KindName(r)).WithDetail("%s", detail)
	}
	switch kind := kindOf(r); {
	case kind == parser.ObjectForeignTable:
		return pgerror.Unsupported("a trigger on a foreign table")
	case catalog.IsGraph(r):
		return refuse("Property graphs cannot have triggers.")
	case kind != parser.ObjectTable && kind != parser.ObjectView:
		return cannotHaveTriggers(r)
	case kind == parser.ObjectTable && g.Timing == catalog.InsteadOf:
		return refuse("Tables cannot have INSTEAD OF triggers.")
	case kind == parser.ObjectView && g.Timing != catalog.InsteadOf && g.ForEachRow:
		return refuse("Views cannot have row-level BEFORE or AFTER triggers.")
	case kind == parser.ObjectView && g.Events&catalog.OnTruncate != 0:
		return refuse("Views cannot have TRUNCATE triggers.")
	case r.Head().ID < catalog.FirstUserID:
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog", name)
	}
	return nil
}

func cannotHaveTriggers(r catalog.Relation) error {
	return pgerror.Newf(pgerror.WrongObjectType, "relation %q cannot have triggers", r.Head().Name).
		WithDetail("This operation is not supported for %ss.", catalog.KindName(r))
}

// checkTriggerForm refuses the combinations of clauses that no trigger can have.
func checkTriggerForm(s *parser.CreateTrigger, g *catalog.Trigger) error {
	message := ""
	switch instead := g.Timing == catalog.InsteadOf; {
	case g.ForEachRow && g.Events&catalog.OnTruncate != 0:
		message = "TRUNCATE FOR EACH ROW triggers are not supported"
	case instead && !g.ForEachRow:
		message = "INSTEAD OF triggers must be FOR EACH ROW"
	case instead && s.When != nil:
		message = "INSTEAD OF triggers cannot have WHEN conditions"
	case instead && len(s.Columns) > 0:
		message = "INSTEAD OF triggers cannot have column lists"
	default:
		return nil
	}
	return pgerror.New(pgerror.FeatureNotSupported, message)
}

// setTransitionTables applies the REFERENCING clause.
func (env *Env) setTransitionTables(
	_ context.Context, s *parser.CreateTrigger, t *catalog.Table, g *catalog.Trigger,
) error {
	unsupported := func(message string) *pgerror.Error { return pgerror.New(pgerror.FeatureNotSupported, message) }
	invalid := func(message string) error { return pgerror.New(pgerror.InvalidObjectDefinition, message) }
	for _, item := range s.Transitions {
		name, keywords, without, events := &g.OldTable, "OLD TABLE", catalog.OnInsert, "a DELETE or UPDATE"
		if item.New {
			name, keywords, without, events = &g.NewTable, "NEW TABLE", catalog.OnDelete, "an INSERT or UPDATE"
		}
		switch {
		case !item.Table:
			return unsupported("ROW variable naming in the REFERENCING clause is not supported").
				WithHint("Use OLD TABLE or NEW TABLE for naming transition tables.")
		case t.View != nil:
			return pgerror.Newf(pgerror.WrongObjectType, "%q is a view", t.Name).
				WithDetail("Triggers on views cannot have transition tables.")
		case g.Timing != catalog.After:
			return invalid("transition table name can only be specified for an AFTER trigger")
		case g.Events&catalog.OnTruncate != 0:
			return unsupported("TRUNCATE triggers with transition tables are not supported")
		case len(g.Events.List()) > 1:
			return unsupported("transition tables cannot be specified for triggers with more than one event")
		case len(s.Columns) > 0:
			return unsupported("transition tables cannot be specified for triggers with column lists")
		case g.Events == without:
			return invalid(keywords + " can only be specified for " + events + " trigger")
		case *name != "":
			return invalid(keywords + " cannot be specified multiple times")
		}
		*name = item.Name
	}
	if g.OldTable != "" && g.OldTable == g.NewTable {
		return invalid("OLD TABLE name and NEW TABLE name cannot be the same")
	}
	return nil
}

// setTriggerCondition validates the WHEN clause and stores it in the form of catalog.Trigger.When.
func (env *Env) setTriggerCondition(
	ctx context.Context, s *parser.CreateTrigger, t *catalog.Table, g *catalog.Trigger,
) (err error) {
	if s.When == nil {
		return nil
	}
	if _, err := bind.TriggerCondition(env.binder.planContext(ctx), t, s.When); err != nil {
		return err
	}
	visit(reflect.ValueOf(s.When), func(n any) {
		if c, ok := n.(*parser.ColumnReference); ok && err == nil {
			if e := checkConditionColumn(t, g, c.Names); e != nil {
				err = env.report.at(e, c.Position)
			}
		}
	})
	if err != nil {
		return err
	}
	query := &parser.Select{Position: parser.NoPosition, Where: s.When}
	if g.ForEachRow {
		name := parser.TableName{Position: parser.NoPosition, Schema: env.objects.schemaName(t.Schema), Name: t.Name}
		for _, alias := range []string{"old", "new"} {
			query.From = append(query.From,
				&parser.TableReference{TableName: name, Alias: &parser.Alias{Name: alias}, IsTarget: true})
		}
	}
	g.When, err = bind.StoreQuery(env.binder.planContext(ctx), query)
	return err
}

// checkConditionColumn returns an error if the WHEN condition of g may not have a reference to OLD or NEW. names are
// the parts of that reference.
func checkConditionColumn(t *catalog.Table, g *catalog.Trigger, names []string) *pgerror.Error {
	refuse := func(trigger, what string) *pgerror.Error {
		return pgerror.Newf(pgerror.InvalidObjectDefinition, "%s trigger's WHEN condition cannot reference %s", trigger,
			what)
	}
	switch isNew := len(names) > 0 && names[0] == "new"; {
	case !g.ForEachRow:
		return refuse("statement", "column values")
	case !isNew && g.Events&catalog.OnInsert != 0:
		return refuse("INSERT", "OLD values")
	case isNew && g.Events&catalog.OnDelete != 0:
		return refuse("DELETE", "NEW values")
	case !isNew || g.Timing != catalog.Before:
		return nil
	case len(names) > 1 && catalog.IsSystemColumn(names[1]):
		e := refuse("BEFORE", "NEW system columns")
		e.Code = pgerror.FeatureNotSupported
		return e
	}
	for _, c := range t.VisibleColumns() {
		switch {
		case c.Generated == "":
		case len(names) == 1:
			return refuse("BEFORE", "NEW generated columns").
				WithDetail("A whole-row reference is used and the table contains generated columns.")
		case names[1] == c.Name:
			return refuse("BEFORE", "NEW generated columns").WithDetail("Column %q is a generated column.", c.Name)
		}
	}
	return nil
}

// setTriggerFunction finds the trigger's function, which has no parameters.
func (env *Env) setTriggerFunction(
	ctx context.Context, s *parser.CreateTrigger, _ *catalog.Table, g *catalog.Trigger,
) (err error) {
	g.Function, err = env.triggerFunction(ctx, s.Function, types.Trigger)
	if err != nil || env.auth.rights.Superuser() {
		g.Trusted = !env.session.SkipFunctionBodies // Each dump sets that.
		return err
	}
	_, f, err := catalog.OverloadByOID(ctx, env.catalog, types.OID(g.Function))
	g.Borrowed = f == nil || !env.auth.rights.Owns(f)
	return err
}

// triggerFunction finds the function of a trigger or an event trigger, which has no parameters and returns want.
func (env *Env) triggerFunction(ctx context.Context, name parser.TableName, want *types.T) (catalog.ID, error) {
	returns := func(result types.OID) error {
		if result != want.OID {
			return pgerror.Newf(pgerror.InvalidObjectDefinition, "function %s must return type %s", display(name), want)
		}
		return nil
	}
	if schema := name.Schema; schema == "" || schema == catalog.PgCatalogSchemaName {
		for _, f := range types.Functions(name.Name) {
			if len(f.Args) == 0 {
				return catalog.ID(f.OID), returns(f.Return.OID)
			}
		}
	} else if schema != catalog.TemporarySchemaAlias {
		if _, err := env.objects.schemaNamed(ctx, schema); err != nil {
			return 0, err
		}
	}
	functions, err := env.catalog.Functions(ctx, nameOf(name))
	if err != nil {
		return 0, err
	}
	for _, f := range functions {
		if len(f.Inputs()) == 0 {
			if err := env.auth.rights.Require(f, catalog.MayExecute); err != nil {
				return f.ID, err
			}
			return f.ID, returns(f.Return.OID)
		}
	}
	return 0, catalog.UndefinedFunction(display(name) + "()")
}

// setTriggerOID gives g a new OID or, for OR REPLACE, that of the trigger with its name.
func (env *Env) setTriggerOID(
	ctx context.Context, s *parser.CreateTrigger, t *catalog.Table, g *catalog.Trigger,
) (err error) {
	switch old := t.Triggers.Named(s.Name); {
	case old == nil:
		g.OID, err = env.catalog.NewID(ctx)
	case !s.Replace:
		err = duplicateTrigger(t, s.Name)
	case old.Constraint.OID != 0:
		err = pgerror.Newf(pgerror.DuplicateObject, "trigger %q for relation %q is a constraint trigger",
			s.Name, t.Name)
	default:
		g.OID, g.Comment = old.OID, old.Comment
	}
	return err
}

// setTriggerConstraint defines the constraint of a constraint trigger.
func (env *Env) setTriggerConstraint(
	ctx context.Context, s *parser.CreateTrigger, t *catalog.Table, g *catalog.Trigger,
) (err error) {
	if !s.Constraint {
		return nil
	}
	if constraintNames(t)[s.Name] {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for relation %q already exists", s.Name, t.Name)
	}
	c := &g.Constraint
	c.Name, c.Deferrable, c.InitiallyDeferred = s.Name, s.Deferrable, s.InitiallyDeferred
	if s.From != nil {
		from, err := env.existingRelation(ctx, *s.From)
		if err != nil {
			return err
		}
		if err := env.auth.rights.Require(from, catalog.MayTrigger); err != nil {
			return err
		}
		c.From = from.Head().ID
	}
	c.OID, err = env.catalog.NewID(ctx)
	return err
}

// setTriggerColumns applies the list of UPDATE OF.
func (env *Env) setTriggerColumns(
	_ context.Context, s *parser.CreateTrigger, t *catalog.Table, g *catalog.Trigger,
) error {
	for _, name := range s.Columns {
		c := t.ColumnNamed(name)
		if c == nil || c.Hidden {
			return catalog.UndefinedColumn(t, name)
		}
		if slices.Contains(g.Columns, c.ID) {
			return pgerror.Newf(pgerror.DuplicateColumn, "column %q specified more than once", name)
		}
		g.Columns = append(g.Columns, c.ID)
	}
	return nil
}
