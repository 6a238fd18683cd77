package parser

// CreateEventTrigger is CREATE EVENT TRIGGER.
type CreateEventTrigger struct {
	Name, Event string
	// Filters are the conditions of WHEN. Each has the name of a variable and a List of values.
	Filters  []Option
	Function TableName
}

// AlterEventTrigger is ALTER EVENT TRIGGER. Exactly one of Enabled, NewName and Owner is set.
type AlterEventTrigger struct {
	Name string
	// Enabled is the new value of pg_event_trigger.evtenabled.
	Enabled        string
	NewName, Owner string
}

// DropEventTrigger is DROP EVENT TRIGGER.
type DropEventTrigger struct {
	Names    []string
	IfExists bool
}

// CommentOnEventTrigger is COMMENT ON EVENT TRIGGER. An empty Text removes the comment.
type CommentOnEventTrigger struct{ Name, Text string }

func (*CreateEventTrigger) statement()    {}
func (*AlterEventTrigger) statement()     {}
func (*DropEventTrigger) statement()      {}
func (*CommentOnEventTrigger) statement() {}
