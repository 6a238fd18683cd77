package catalog

import (
	"slices"
	"strings"
)

// EventTrigger is an event trigger of a database; see CREATE EVENT TRIGGER in the PostgreSQL manual.
type EventTrigger struct {
	OID   ID     `json:"oid"`
	Name  string `json:"name"`
	Owner string `json:"owner"`
	// Event is one of the constants below.
	Event    string `json:"event"`
	Function ID     `json:"function"`
	// Tags are the command tags for which the trigger fires, or empty for all. The slice is never changed in place.
	Tags    []string `json:"tags,omitempty"`
	Firing  Firing   `json:"firing,omitempty"`
	Comment string   `json:"comment,omitempty"`
	// MemberOf is as in Header.
	MemberOf ID `json:"memberOf,omitempty"`
}

func (g *EventTrigger) part() Part {
	return newPart("event trigger", PgEventTrigger, g.OID, &g.Name, &g.Comment).withOwner(&g.Owner).
		withExtension(&g.MemberOf)
}

func (g *EventTrigger) addEdges(e *edges, _ Descriptor) {
	e.add(g.part().Address, Address{Catalog: PgProc, ID: g.Function}, NormalDependency)
}

// The events of event triggers.
const (
	DDLCommandStart = "ddl_command_start"
	DDLCommandEnd   = "ddl_command_end"
	SQLDrop         = "sql_drop"
	TableRewrite    = "table_rewrite"
	Login           = "login"
)

// TriggersOf returns the triggers that an event with a command tag fires, in the order of their names. replica is set
// if session_replication_role is replica.
func (d *Database) TriggersOf(event, tag string, replica bool) (found []EventTrigger) {
	for _, g := range d.EventTriggers {
		matchesTag := len(g.Tags) == 0 || slices.Contains(g.Tags, tag)
		if g.Event == event && g.Firing.Fires(replica) && matchesTag {
			found = append(found, g)
		}
	}
	slices.SortFunc(found, func(a, b EventTrigger) int { return strings.Compare(a.Name, b.Name) })
	return found
}

// HasLoginTriggers reports whether a trigger, which may be disabled, is defined for the event login.
func (d *Database) HasLoginTriggers() bool {
	return slices.ContainsFunc(d.EventTriggers, func(g EventTrigger) bool { return g.Event == Login })
}

// EventTriggerNamed returns the event trigger with a name, or nil.
func (d *Database) EventTriggerNamed(name string) *EventTrigger {
	if i := slices.IndexFunc(d.EventTriggers, func(g EventTrigger) bool { return g.Name == name }); i >= 0 {
		return &d.EventTriggers[i]
	}
	return nil
}

// Changes compares the schema at a savepoint of a transaction with its present schema.
type Changes struct {
	// IDs are the descriptors that the transaction has created, written or dropped in between, in ascending order.
	IDs []ID
	// Before and After return a descriptor as it was at either point, or nil if it did not exist. They are valid until
	// the transaction's next change.
	Before, After func(ID) Descriptor
}

// ChangesSince returns the changes that x has made since a savepoint.
func (x *Transaction) ChangesSince(s Savepoint) Changes {
	committed := x.base()
	c := Changes{After: x.peek, Before: func(id ID) Descriptor {
		if d, own := s.descriptors.lookUp(id); own {
			return d
		}
		if d := virtualByID[id]; d != nil {
			return d
		}
		return committed.byID.get(id)
	}}
	for id, d := range x.changes.descriptors.all() {
		if old, own := s.descriptors.lookUp(id); !own || old != d {
			c.IDs = append(c.IDs, id)
		}
	}
	slices.Sort(c.IDs)
	return c
}
