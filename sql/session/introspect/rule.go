package introspect

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// rule finds a rule and its relation by the rule's OID. For the rule that stands for the query of a view, it returns
// only the relation.
func (in *Inspector) rule(ctx context.Context, oid types.OID) (catalog.Relation, *catalog.Rule, error) {
	relations, err := catalog.Find[catalog.Relation](ctx, in.session.Catalog(), catalog.WithOID(catalog.ID(oid)))
	for _, r := range relations {
		rules := catalog.RulesOf(r).All()
		if i := slices.IndexFunc(rules, func(rule catalog.Rule) bool { return rule.OID == catalog.ID(oid) }); i >= 0 {
			return r, &rules[i], nil
		}
		if catalog.ViewRuleOID(r.Head().ID) == catalog.ID(oid) {
			return r, nil, nil
		}
	}
	return nil, nil, err
}

// ruleDefinition implements pg_get_ruledef.
func (in *Inspector) ruleDefinition(ctx context.Context, oid types.OID, pretty bool) (string, bool, error) {
	r, rule, err := in.rule(ctx, oid)
	if r == nil {
		return "", false, err
	}
	if rule != nil {
		text, err := in.printRule(ctx, r, rule, pretty)
		return text, err == nil, err
	}
	query, ok, err := in.Definition(ctx,
		types.DefinitionRequest{Kind: types.ViewDefinition, Object: types.OID(r.Head().ID), Pretty: pretty})
	if !ok {
		return "", false, err
	}
	head, err := in.ruleHead(ctx, r, catalog.ViewRuleName, "SELECT", pretty)
	return head + " DO INSTEAD " + query, err == nil, err
}

// RuleDefinition implements catalog.SessionState.
func (in *Inspector) RuleDefinition(ctx context.Context, r catalog.Relation, rule *catalog.Rule) (string, error) {
	return in.printRule(ctx, r, rule, false)
}

func (in *Inspector) printRule(
	ctx context.Context, r catalog.Relation, rule *catalog.Rule, pretty bool,
) (string, error) {
	head, err := in.ruleHead(ctx, r, rule.Name, rule.Event.String(), pretty)
	if err != nil {
		return "", err
	}
	rest, err := bind.DeparseRule(in.describingContext(ctx, in.session.Catalog()), r, rule, pretty)
	return head + rest, err
}

// ruleHead prints CREATE RULE up to the name of the relation.
func (in *Inspector) ruleHead(
	ctx context.Context, r catalog.Relation, name, event string, pretty bool,
) (string, error) {
	nameOf := in.qualifiedName
	if pretty {
		nameOf = in.relationName
	}
	relation, err := nameOf(ctx, classObject{relation: r})
	return "CREATE RULE " + types.QuoteIdentifier(name) + " AS\n    ON " + event + " TO " + relation, err
}
