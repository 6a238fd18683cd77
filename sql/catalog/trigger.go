package catalog

import (
	"slices"
	"strings"
)

// Trigger is a trigger of a table or view; see CREATE TRIGGER in the PostgreSQL manual. Its slices are replaced, never
// changed in place.
type Trigger struct {
	OID    ID            `json:"oid"`
	Name   string        `json:"name"`
	Timing TriggerTiming `json:"timing,omitempty"`
	Events TriggerEvents `json:"events"`
	// ForEachRow is false for a statement-level trigger.
	ForEachRow bool `json:"forEachRow,omitempty"`
	// Columns is the list of UPDATE OF. It is empty if the trigger fires for every UPDATE.
	Columns []ColumnID `json:"columns,omitempty"`
	// When is empty or has the form "SELECT FROM t old, t new WHERE condition", so that it follows renames as a view
	// does.
	When StoredSQL `json:"when,omitempty"`
	// Function is a user-defined or built-in trigger function.
	Function  ID       `json:"function"`
	Arguments []string `json:"arguments,omitempty"`
	// Borrowed is set if the trigger's creator lacked the privileges of the function's owner.
	Borrowed bool `json:"borrowed,omitempty"`
	// Trusted is set if a superuser has created the trigger, other than by restoring a dump.
	Trusted bool `json:"trusted,omitempty"`
	// OldTable and NewTable are the names of the transition tables, or empty.
	OldTable string `json:"oldTable,omitempty"`
	NewTable string `json:"newTable,omitempty"`
	Firing   Firing `json:"firing,omitempty"`
	Comment  string `json:"comment,omitempty"`
	// Constraint is set for a constraint trigger. Its OID is 0 otherwise.
	Constraint TriggerConstraint `json:"constraint,omitzero"`
	// Parent is the OID of the trigger of a partitioned table of which this one is a copy, or 0.
	Parent ID `json:"parent,omitempty"`
}

func (t *Trigger) part() Part {
	return newPart("trigger", PgTrigger, t.OID, &t.Name, &t.Comment).withSearchableName()
}

// SeesRows reports whether the trigger may get the rows that one of the events changes.
func (t *Trigger) SeesRows(events TriggerEvents) bool {
	hasTransitionTable := t.OldTable != "" || t.NewTable != ""
	return t.mayFireOn(events) && (t.ForEachRow || hasTransitionTable)
}

func (t *Trigger) mayFireOn(events TriggerEvents) bool {
	return t.Events&events != 0 && t.Firing != FiresNever
}

// TriggerConstraint is the constraint that CREATE CONSTRAINT TRIGGER defines along with its trigger.
type TriggerConstraint struct {
	OID               ID     `json:"oid"`
	Name              string `json:"name"`
	Deferrable        bool   `json:"deferrable,omitempty"`
	InitiallyDeferred bool   `json:"initiallyDeferred,omitempty"`
	// From is the table of the FROM clause, or 0. Dropping it drops the trigger.
	From    ID     `json:"from,omitempty"`
	Comment string `json:"comment,omitempty"`
}

// TriggerTiming says when a trigger fires.
type TriggerTiming uint8

// The timings. Their values are their bits in pg_trigger.tgtype.
const (
	After     TriggerTiming = 0
	Before    TriggerTiming = 2
	InsteadOf TriggerTiming = 64
)

// String returns the timing's keywords.
func (t TriggerTiming) String() string {
	switch t {
	case Before:
		return "BEFORE"
	case InsteadOf:
		return "INSTEAD OF"
	}
	return "AFTER"
}

// TriggerEvents is a set of the operations that fire a trigger.
type TriggerEvents uint8

// The events. Their values are their bits in pg_trigger.tgtype.
const (
	OnInsert TriggerEvents = 4 << iota
	OnDelete
	OnUpdate
	OnTruncate
)

// List returns the single events in the set.
func (e TriggerEvents) List() []TriggerEvents {
	all := []TriggerEvents{OnInsert, OnDelete, OnUpdate, OnTruncate}
	return slices.DeleteFunc(all, func(one TriggerEvents) bool { return e&one == 0 })
}

// String returns the keyword of a single event.
func (e TriggerEvents) String() string {
	switch e {
	case OnInsert:
		return "INSERT"
	case OnDelete:
		return "DELETE"
	case OnUpdate:
		return "UPDATE"
	}
	return "TRUNCATE"
}

// Firing says for which values of session_replication_role a trigger fires.
type Firing uint8

// The states that ENABLE TRIGGER, DISABLE TRIGGER, ENABLE REPLICA TRIGGER and ENABLE ALWAYS TRIGGER set. The values are
// stored.
const (
	FiresOnOrigin Firing = iota
	FiresNever
	FiresOnReplica
	FiresAlways
)

// Fires reports whether a trigger fires in a session. replica says that its session_replication_role is replica.
func (f Firing) Fires(replica bool) bool {
	return f == FiresAlways || (f == FiresOnOrigin && !replica) || (f == FiresOnReplica && replica)
}

// Code returns the value of pg_trigger.tgenabled.
func (f Firing) Code() byte { return "ODRA"[f] }

// Triggers are the triggers of a relation, in the order of their names, which is the order in which they fire.
type Triggers []Trigger

// TriggersOf returns the triggers of a table or view, and nil for any other descriptor. The list may be changed if d is
// a clone.
func TriggersOf(d Descriptor) *Triggers {
	switch d := d.(type) {
	case *Table:
		return &d.Triggers
	case *View:
		return &d.Triggers
	}
	return nil
}

// All returns the triggers. The receiver may be nil.
func (list *Triggers) All() Triggers {
	if list == nil {
		return nil
	}
	return *list
}

// Named returns the trigger with a name, or nil.
func (list Triggers) Named(name string) *Trigger {
	if i := slices.IndexFunc(list, func(t Trigger) bool { return t.Name == name }); i >= 0 {
		return &list[i]
	}
	return nil
}

// WithOID returns the trigger with an OID, or nil.
func (list Triggers) WithOID(oid ID) *Trigger {
	if i := slices.IndexFunc(list, func(t Trigger) bool { return t.OID == oid }); i >= 0 {
		return &list[i]
	}
	return nil
}

// ConstraintNamed returns the constraint trigger whose constraint has a name, or nil.
func (list Triggers) ConstraintNamed(name string) *Trigger {
	for i := range list {
		if c := &list[i].Constraint; c.OID != 0 && c.Name == name {
			return &list[i]
		}
	}
	return nil
}

// Put adds a trigger, or replaces the one with the same OID.
func (list *Triggers) Put(t Trigger) {
	list.Remove(t.OID)
	*list = append(*list, t)
	slices.SortFunc(*list, func(a, b Trigger) int { return strings.Compare(a.Name, b.Name) })
}

// Remove removes the trigger with an OID, if there is one.
func (list *Triggers) Remove(oid ID) {
	*list = slices.DeleteFunc(*list, func(t Trigger) bool { return t.OID == oid })
}

// Matching returns the triggers of one timing and level that an event can fire. It omits the disabled ones. assigned
// are the columns that an UPDATE assigns.
func (list Triggers) Matching(
	timing TriggerTiming, forEachRow bool, event TriggerEvents, assigned []ColumnID,
) (found []*Trigger) {
	isAssigned := func(id ColumnID) bool { return slices.Contains(assigned, id) }
	for i := range list {
		t := &list[i]
		if t.Timing != timing || t.ForEachRow != forEachRow || !t.mayFireOn(event) {
			continue
		}
		needsAssignment := event == OnUpdate && len(t.Columns) > 0
		if !needsAssignment || slices.ContainsFunc(t.Columns, isAssigned) {
			found = append(found, t)
		}
	}
	return found
}

// HasRowTrigger reports whether a row-level trigger with a timing exists for one of the events, enabled or not.
func (list Triggers) HasRowTrigger(timing TriggerTiming, events TriggerEvents) bool {
	return slices.ContainsFunc(list, func(t Trigger) bool {
		return t.ForEachRow && t.Timing == timing && t.Events&events != 0
	})
}

// MayFire reports whether any trigger that is not disabled exists for one of the events.
func (list Triggers) MayFire(events TriggerEvents) bool {
	return slices.ContainsFunc(list, func(t Trigger) bool { return t.Events&events != 0 && t.Firing != FiresNever })
}

// SeeRows reports whether Trigger.SeesRows holds for any of the triggers.
func (list Triggers) SeeRows(events TriggerEvents) bool {
	return slices.ContainsFunc(list, func(t Trigger) bool { return t.SeesRows(events) })
}

// AsTable returns a table with the view's name, columns and triggers, and with no storage. A statement that changes the
// view through its INSTEAD OF triggers is bound like one that changes this table.
func (v *View) AsTable() *Table {
	return &Table{
		Header: v.Header, Schema: v.Schema, Database: v.Database, Columns: v.Columns, Triggers: v.Triggers, View: v,
	}
}

// TriggerTable returns a table itself, a view as a table, and nil for a relation that cannot have triggers.
func TriggerTable(r Relation) *Table {
	if v, ok := r.(*View); ok {
		return v.AsTable()
	}
	t, _ := r.(*Table)
	return t
}
