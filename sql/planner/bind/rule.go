package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// Rules turn one statement into several, each of which gets its own plan. A rule's action is joined with the rows that
// the original statement would change, so the binder starts from the original statement for every one of them. A path
// of RuleSteps tells it where to turn off: it binds the statement up to its rows, and then binds the action that the
// first step names over those rows (rule_action.go), and so on. At the end of the path it binds the statement that it
// has reached, and reports the steps that lead further as a Rewriting.

// RuleStep leads from a statement to one action of a rule that applies to it.
type RuleStep struct {
	relation catalog.ID
	rule     *catalog.Rule
	action   int
}

// Instead reports whether the action belongs to an INSTEAD rule.
func (s RuleStep) Instead() bool { return s.rule.Instead }

// Rewriting describes how rules apply to the statement at the end of Context.RulePath.
type Rewriting struct {
	// Steps lead to the actions, in the order in which they run.
	Steps []RuleStep
	// Replaced is true if the statement itself does not run.
	Replaced bool
	// Tag is the kind of the statement. An INSERT runs before the actions, and any other statement after them.
	Tag plan.Tag
	// Notifies is true if the statement is NOTIFY.
	Notifies bool
}

// Rewriting returns the effect of rules on the statement that has been bound.
func (b Binder) Rewriting() Rewriting { return b.b.rules.found }

// ruleState is the binder's progress along a path.
type ruleState struct {
	// path holds the steps that remain.
	path []RuleStep
	// active are the relations and events whose rules are being applied.
	active []activeRule
	// checking is set while CREATE RULE validates an action. No rules apply then, and a view need not be updatable.
	checking bool
	found    Rewriting
}

type activeRule struct {
	relation catalog.ID
	event    catalog.TriggerEvents
}

// nextStep returns the step to take at the statement that is being bound, or nil.
func (b *binder) nextStep() *RuleStep {
	if len(b.rules.path) == 0 || b.currentCTE != nil {
		return nil
	}
	return &b.rules.path[0]
}

// firingRules returns the rules of a relation that apply to a kind of statement in this session.
func (b *binder) firingRules(r catalog.Relation, tag plan.Tag) (firing []*catalog.Rule) {
	rules := catalog.RulesOf(r).All()
	if b.rules.checking || !rules.Has(eventOfTag[tag]) {
		return nil
	}
	b.dependOnSetting("session_replication_role")
	role, _ := b.types.Setting("session_replication_role")
	for i := range rules {
		if rule := &rules[i]; rule.Event == eventOfTag[tag] && rule.Firing.Fires(role == "replica") {
			firing = append(firing, rule)
		}
	}
	return firing
}

// endsAtView reports whether a statement is bound as a change of the view itself, and not of the relation below it.
func (b *binder) endsAtView(s *scope, v *catalog.View, tag plan.Tag) (bool, error) {
	if tag == plan.TagMerge {
		return mergeEndsAtView(v, s.merge)
	}
	step := b.nextStep()
	isNextStep := step != nil && step.relation == v.ID
	if changesThroughTrigger(v, tag) || b.rules.checking || isNextStep {
		return true, nil
	}
	rules := b.firingRules(v, tag)
	if slices.ContainsFunc(rules, (*catalog.Rule).Replaces) {
		return true, nil
	}
	if slices.ContainsFunc(rules, func(r *catalog.Rule) bool { return r.Instead }) {
		return false, errNotUpdatable(v, tag,
			"Views with conditional DO INSTEAD rules are not automatically updatable.")
	}
	return false, nil
}

// appliedRules are the rules that affect the binding of one statement. The zero value has no effect.
type appliedRules struct {
	// step is set if one action is bound in place of the statement.
	step *RuleStep
	// replaced is set if the statement does not run, and is bound only for its parameters and result columns.
	replaced bool
	// diverting are the conditional INSTEAD rules, whose rows the statement must leave out.
	diverting []*catalog.Rule
}

// substitutes reports whether the statement's own change is not part of the plan.
func (a *appliedRules) substitutes() bool { return a.step != nil || a.replaced }

// any reports whether the rules affect the statement.
func (a *appliedRules) any() bool { return a.substitutes() || len(a.diverting) > 0 }

// ruleClauses are the clauses of a statement that limit the rules that it can have.
type ruleClauses struct {
	returning, onConflict bool
	cursor                string
}

// applyRules decides how the rules of a target, and of the relations below it, affect a statement.
func (b *binder) applyRules(target *writeTarget, tag plan.Tag, clauses ruleClauses) (a appliedRules, _ error) {
	if step := b.nextStep(); step != nil {
		b.rules.path = b.rules.path[1:]
		return appliedRules{step: step}, nil
	}
	var steps []RuleStep
	for u := target.use; u != nil; u = u.below {
		if len(catalog.RulesOf(u.relation).All()) == 0 {
			continue
		}
		own, err := b.stepsOf(u, tag, clauses, &a)
		if err != nil {
			return a, err
		}
		if tag == plan.TagInsert {
			steps = append(own, steps...)
		} else {
			steps = append(steps, own...)
		}
	}
	if b.currentCTE != nil {
		return rulesInCTE(a, steps)
	}
	b.rules.found = Rewriting{Steps: steps, Replaced: a.replaced, Tag: tag}
	return a, nil
}

// stepsOf returns the steps to the actions of one relation's rules, and adds its INSTEAD rules to a.
func (b *binder) stepsOf(u *relationUse, tag plan.Tag, clauses ruleClauses, a *appliedRules) ([]RuleStep, error) {
	var steps []RuleStep
	relation, event, returns := u.relation.Head(), eventOfTag[tag], false
	for _, rule := range b.firingRules(u.relation, tag) {
		a.replaced = a.replaced || rule.Replaces()
		if rule.Instead && !rule.Replaces() {
			a.diverting = append(a.diverting, rule)
		}
		for i := range rule.Actions {
			steps = append(steps, RuleStep{relation.ID, rule, i})
			if !clauses.returning || !rule.Replaces() {
				continue
			}
			action, err := parseStored[parser.Node](b, b.expand(rule.Actions[i].Text))
			if err != nil {
				return nil, err
			}
			if hasReturning(action) && returns {
				return nil, pgerror.New(pgerror.FeatureNotSupported, "cannot have RETURNING lists in multiple rules")
			}
			returns = returns || hasReturning(action)
		}
	}
	switch {
	case len(steps) > 0 && slices.Contains(b.rules.active, activeRule{relation.ID, event}):
		return nil, pgerror.Newf(pgerror.InvalidObjectDefinition,
			"infinite recursion detected in rules for relation %q", relation.Name)
	case clauses.returning && !returns && (a.replaced || len(a.diverting) > 0):
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "cannot perform %s RETURNING on relation %q", event,
			relation.Name).WithHint("You need an unconditional ON %s DO INSTEAD rule with a RETURNING clause.", event)
	case clauses.onConflict && u.below == nil && !b.rules.checking &&
		(len(steps) > 0 || catalog.RulesOf(u.relation).Has(catalog.OnUpdate)):
		return nil, pgerror.New(pgerror.FeatureNotSupported,
			"INSERT with ON CONFLICT clause cannot be used with table that has INSERT or UPDATE rules")
	case clauses.cursor != "" && len(steps) > 0 && u.relation.Kind() == catalog.ViewKind:
		return nil, pgerror.New(pgerror.FeatureNotSupported, "WHERE CURRENT OF on a view is not implemented")
	}
	return steps, nil
}

// rulesInCTE is applyRules for a data-modifying CTE, which must remain a single statement.
func rulesInCTE(a appliedRules, steps []RuleStep) (appliedRules, error) {
	what := ""
	switch {
	case len(a.diverting) > 0 && (!a.replaced || len(steps) > 1):
		what = "conditional DO INSTEAD"
	case slices.ContainsFunc(steps, func(s RuleStep) bool { return !s.Instead() }):
		what = "DO ALSO"
	case len(steps) > 1:
		what = "multi-statement DO INSTEAD"
	case len(steps) == 1:
		return appliedRules{step: &steps[0]}, nil
	case a.replaced:
		what = "DO INSTEAD NOTHING"
	default:
		return a, nil
	}
	return a, errRuleInCTE(what)
}

func errRuleInCTE(what string) error {
	return pgerror.Newf(pgerror.FeatureNotSupported,
		"%s rules are not supported for data-modifying statements in WITH", what)
}

// HasWith reports whether a statement that Binder.Statement accepts begins with a WITH clause.
func HasWith(statement parser.Node) bool { return *withOf(statement) != nil }

func hasReturning(statement parser.Node) bool {
	query := returningOf(statement)
	return query != nil && len(query.Targets) > 0
}
