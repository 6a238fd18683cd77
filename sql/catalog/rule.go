package catalog

import (
	"slices"
	"strings"
)

// Rule is a rewrite rule of a table or view for INSERT, UPDATE or DELETE; see CREATE RULE in the PostgreSQL manual.
type Rule struct {
	OID  ID     `json:"oid"`
	Name string `json:"name"`
	// Event is OnInsert, OnUpdate or OnDelete.
	Event   TriggerEvents `json:"event"`
	Instead bool          `json:"instead,omitempty"`
	// Condition has the form "SELECT WHERE condition". Its Text is empty for an unconditional rule.
	Condition RuleStatement `json:"condition,omitzero"`
	// Actions is empty for DO NOTHING.
	Actions []RuleStatement `json:"actions,omitempty"`
	Firing  Firing          `json:"firing,omitempty"`
	Comment string          `json:"comment,omitempty"`
}

func (r *Rule) part() Part {
	return newPart("rule", PgRewrite, r.OID, &r.Name, &r.Comment)
}

func (r *Rule) unshare() { r.Actions = slices.Clone(r.Actions) }

// RuleStatement is the condition or an action of a rule.
type RuleStatement struct {
	// In Text, old and new are the rows of the rule's relation.
	Text StoredSQL `json:"text"`
	// UsesRow is true if Text refers to old or new.
	UsesRow bool `json:"usesRow,omitempty"`
}

// ViewRuleName is the name of the rule that stands for the query of a view. That rule is not stored.
const ViewRuleName = "_RETURN"

// Replaces reports whether the rule is an unconditional INSTEAD rule, which keeps the original statement from running.
func (r *Rule) Replaces() bool { return r.Instead && r.Condition.Text == "" }

// Rules are the rules of a relation, in the order of their names, which is the order in which they apply.
type Rules []Rule

// RulesOf returns the rules of a table or view, and nil for any other descriptor. The list may be changed if d is a
// clone.
func RulesOf(d Descriptor) *Rules {
	switch d := d.(type) {
	case *Table:
		return &d.Rules
	case *View:
		return &d.Rules
	}
	return nil
}

// All returns the rules. The receiver may be nil.
func (list *Rules) All() Rules {
	if list == nil {
		return nil
	}
	return *list
}

// Named returns the rule with a name, or nil.
func (list Rules) Named(name string) *Rule {
	if i := slices.IndexFunc(list, func(r Rule) bool { return r.Name == name }); i >= 0 {
		return &list[i]
	}
	return nil
}

// Has reports whether a rule exists for an event, enabled or not.
func (list Rules) Has(event TriggerEvents) bool {
	return slices.ContainsFunc(list, func(r Rule) bool { return r.Event == event })
}

// Put adds a rule, or replaces the one with the same OID.
func (list *Rules) Put(r Rule) {
	list.Remove(r.OID)
	*list = append(*list, r)
	slices.SortFunc(*list, func(a, b Rule) int { return strings.Compare(a.Name, b.Name) })
}

// Remove removes the rule with an OID, if there is one.
func (list *Rules) Remove(oid ID) {
	*list = slices.DeleteFunc(*list, func(r Rule) bool { return r.OID == oid })
}
