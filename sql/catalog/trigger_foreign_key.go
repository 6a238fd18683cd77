package catalog

import "strconv"

// PostgreSQL enforces a foreign key with four internal triggers, two on each table. Cairn's executor enforces it
// directly, but clients list these triggers in pg_trigger and disable them in order to load rows without checks.

// KeyTriggerPrefix begins the names of the triggers of foreign keys. It determines their place in the firing order.
const KeyTriggerPrefix = "RI_ConstraintTrigger_"

// KeyFiring holds the states of the two triggers that a foreign key has on one of its tables. The copy of the key in
// Table.ForeignKeys has those that check new references, and the copy in Table.ReferencedBy those that run the
// referential actions.
type KeyFiring struct {
	// Rows applies to INSERT in the referencing table, and to DELETE in the referenced one.
	Rows    Firing `json:"rows,omitempty"`
	Updates Firing `json:"updates,omitempty"`
}

// KeyTrigger is one of the internal triggers of a foreign key.
type KeyTrigger struct {
	OID   ID
	Name  string
	Key   *ForeignKey
	Event TriggerEvents
	// Referenced is set for the triggers on the referenced table.
	Referenced bool
	// Firing points into Key.
	Firing *Firing
}

// KeyTriggers returns the internal triggers of the table's foreign keys and of those that reference it.
func (t *Table) KeyTriggers() (triggers []KeyTrigger) {
	add := func(f *ForeignKey, number ID, event TriggerEvents, firing *Firing) {
		// The top bit keeps the OID apart from the IDs of descriptors and row types.
		oid, side := 1<<31|f.OID<<2|number, "aacc"[number:number+1]
		name := KeyTriggerPrefix + side + "_" + strconv.FormatUint(uint64(oid), 10)
		triggers = append(triggers, KeyTrigger{oid, name, f, event, side == "a", firing})
	}
	for i := range t.ReferencedBy {
		f := &t.ReferencedBy[i]
		if f.HasActions() {
			add(f, 0, OnDelete, &f.Firing.Rows)
			add(f, 1, OnUpdate, &f.Firing.Updates)
		}
	}
	for i := range t.ForeignKeys {
		f := &t.ForeignKeys[i]
		if f.IsChecked() {
			add(f, 2, OnInsert, &f.Firing.Rows)
			add(f, 3, OnUpdate, &f.Firing.Updates)
		}
	}
	return triggers
}

// action returns the referential action of a trigger on the referenced table.
func (k KeyTrigger) action() Action {
	if k.Event == OnDelete {
		return k.Key.OnDelete
	}
	return k.Key.OnUpdate
}

// Function returns the OID and the name of the function that the trigger has in PostgreSQL.
func (k KeyTrigger) Function() (ID, string) {
	oid, name, suffix := ID(1644), "check", "ins"
	if k.Referenced {
		oid = [...]ID{NoAction: 1654, Restrict: 1648, Cascade: 1646, SetNull: 1650, SetDefault: 1652}[k.action()]
		name, suffix = [...]string{"noaction", "restrict", "cascade", "setnull", "setdefault"}[k.action()], "del"
	}
	if k.Event == OnUpdate {
		oid, suffix = oid+1, "upd"
	}
	return oid, "RI_FKey_" + name + "_" + suffix
}

// Definition describes the internal trigger like a constraint trigger.
func (k KeyTrigger) Definition() Trigger {
	c := TriggerConstraint{OID: k.Key.OID, Name: k.Key.Name, From: k.Key.ReferencedTable}
	if k.Referenced {
		c.From = k.Key.Table
	}
	if !k.Referenced || k.action() == NoAction { // Other actions are never deferred.
		c.Deferrable, c.InitiallyDeferred = k.Key.Deferrable, k.Key.InitiallyDeferred
	}
	function, _ := k.Function()
	return Trigger{
		OID: k.OID, Name: k.Name, Events: k.Event, ForEachRow: true, Function: function, Firing: *k.Firing,
		Constraint: c,
	}
}
