package schemachange

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

var ruleEvents = map[string]catalog.TriggerEvents{
	"INSERT": catalog.OnInsert, "UPDATE": catalog.OnUpdate, "DELETE": catalog.OnDelete,
}

func duplicateRule(r catalog.Relation, name string) error {
	return pgerror.Newf(pgerror.DuplicateObject, "rule %q for relation %q already exists", name, r.Head().Name)
}

func undefinedRule(r catalog.Relation, name string) error {
	return pgerror.Newf(pgerror.UndefinedObject, "rule %q for relation %q does not exist", name, r.Head().Name)
}

// isViewRule reports whether name is that of the rule that stands for the query of r.
func isViewRule(r catalog.Relation, name string) bool {
	return name == catalog.ViewRuleName && asView(r) != nil
}

// lockForRules finds and locks the relation of CREATE RULE or ALTER RULE, and returns a clone.
func (env *Env) lockForRules(ctx context.Context, name parser.TableName) (catalog.Relation, error) {
	r, err := env.findRelation(ctx, name, false)
	if err != nil {
		return nil, err
	}
	if kindOf(r) == parser.ObjectMaterializedView {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "rules on materialized views are not supported")
	}
	if kindOf(r) == parser.ObjectSequence || catalog.IsGraph(r) || catalog.IsForeign(r) {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "relation %q cannot have rules", r.Head().Name).
			WithDetail("This operation is not supported for %ss.", catalog.KindName(r))
	}
	return env.objects.lockForTriggers(ctx, lock.AccessExclusive, r)
}

// createRule runs CREATE RULE.
func (env *Env) createRule(ctx context.Context, s *parser.CreateRule) error {
	r, err := env.lockForRules(ctx, s.Table)
	if err != nil {
		return err
	}
	if s.Event == "SELECT" {
		return env.replaceViewRule(ctx, r, s)
	}
	rule := catalog.Rule{Name: s.Name, Event: ruleEvents[s.Event], Instead: s.Instead}
	if err := bind.DefineRule(env.binder.planContext(ctx), catalog.TriggerTable(r), s, &rule); err != nil {
		return err
	}
	rules := catalog.RulesOf(r)
	switch old := rules.Named(s.Name); {
	case s.Name == catalog.ViewRuleName:
		return pgerror.Newf(pgerror.InvalidObjectDefinition, "non-view rule for %q must not be named %q",
			r.Head().Name, s.Name)
	case old != nil && !s.Replace:
		return duplicateRule(r, s.Name)
	case old != nil:
		rule.OID, rule.Firing, rule.Comment = old.OID, old.Firing, old.Comment
	default:
		if rule.OID, err = env.catalog.NewID(ctx); err != nil {
			return err
		}
	}
	rules.Put(rule)
	return env.catalog.Write(ctx, r)
}

// replaceViewRule runs CREATE RULE … ON SELECT, which can only replace the query of a view.
func (env *Env) replaceViewRule(ctx context.Context, r catalog.Relation, s *parser.CreateRule) error {
	if len(s.Actions) == 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "INSTEAD NOTHING rules on SELECT are not implemented").
			WithHint("Use views instead.")
	}
	query, isQuery := s.Actions[0].(parser.Query)
	v, isView := r.(*catalog.View)
	switch {
	case len(s.Actions) > 1:
		return pgerror.New(pgerror.FeatureNotSupported, "multiple actions for rules on SELECT are not implemented")
	case !s.Instead || !isQuery:
		return pgerror.New(pgerror.FeatureNotSupported, "rules on SELECT must have action INSTEAD SELECT")
	case s.Where != nil:
		return pgerror.New(pgerror.FeatureNotSupported, "event qualifications are not implemented for rules on SELECT")
	case isView && !s.Replace:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%q is already a view", v.Name)
	case s.Name != catalog.ViewRuleName:
		return pgerror.Newf(pgerror.InvalidObjectDefinition, "view rule for %q must be named %q", r.Head().Name,
			catalog.ViewRuleName)
	case !isView:
		return pgerror.Unsupported("converting a table to a view").WithHint("Use CREATE VIEW.")
	}
	described, err := env.binder.describeQuery(ctx, query, nil)
	switch {
	case err != nil:
		return err
	case len(described.Columns) > len(v.Columns):
		return pgerror.New(pgerror.InvalidObjectDefinition, "SELECT rule's target list has too many entries")
	case len(described.Columns) < len(v.Columns):
		return pgerror.New(pgerror.InvalidObjectDefinition, "SELECT rule's target list has too few entries")
	}
	view := &parser.CreateView{Name: s.Table, Query: query, Replace: true, Check: v.Check}
	view.Name.Schema = env.objects.schemaName(v.Schema)
	for _, setting := range v.Parameters {
		name, value, _ := strings.Cut(setting, "=")
		view.Options = append(view.Options, parser.Option{Name: name, Value: value, HasValue: true})
	}
	return env.createView(ctx, view)
}

func ruleNamed(holder catalog.Descriptor, name string) (catalog.Address, error) {
	r := holder.(catalog.Relation)
	if isViewRule(r, name) {
		return catalog.Address{Catalog: catalog.PgRewrite, ID: r.Head().ID}, nil
	} else if rule := catalog.RulesOf(r).All().Named(name); rule != nil {
		return catalog.Address{Catalog: catalog.PgRewrite, ID: rule.OID}, nil
	}
	return catalog.Address{}, undefinedRule(r, name)
}

func (env *Env) renameRule(ctx context.Context, _ object, s *parser.Rename) error {
	r, err := env.lockForRules(ctx, s.Name)
	if err != nil {
		return err
	}
	rules := catalog.RulesOf(r)
	rule := rules.Named(s.Part)
	switch {
	case rule == nil && !isViewRule(r, s.Part):
		return undefinedRule(r, s.Part)
	case rules.Named(s.NewName) != nil || isViewRule(r, s.NewName):
		return duplicateRule(r, s.NewName)
	case rule == nil:
		return pgerror.New(pgerror.InvalidObjectDefinition, "renaming an ON SELECT rule is not allowed")
	}
	rule.Name = s.NewName
	rules.Put(*rule)
	return env.catalog.Write(ctx, r)
}

// ruleFirings maps the subcommands of ALTER TABLE that enable and disable rules to the states that they set.
var ruleFirings = map[parser.AlterCommandKind]catalog.Firing{
	parser.EnableRule: catalog.FiresOnOrigin, parser.DisableRule: catalog.FiresNever,
	parser.EnableReplicaRule: catalog.FiresOnReplica, parser.EnableAlwaysRule: catalog.FiresAlways,
}

// setRuleFiring runs one of the subcommands in ruleFirings.
func (a *alteration) setRuleFiring(c *parser.AlterCommand) error {
	rule := a.table.Rules.Named(c.Name)
	if rule == nil {
		return undefinedRule(a.table, c.Name)
	}
	rule.Firing = ruleFirings[c.Kind]
	return nil
}
