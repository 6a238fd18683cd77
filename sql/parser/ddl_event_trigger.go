package parser

// CreateEventTrigger is CREATE EVENT TRIGGER.
type CreateEventTrigger struct {
	Name, Event string
	// Filters are the conditions of WHEN. Each has the name of a variable and a List of values.
	Filters  []Option
	Function TableName
}

// AlterEventTrigger is ALTER EVENT TRIGGER … ENABLE or DISABLE.
type AlterEventTrigger struct {
	Name string
	// Enabled is the new value of pg_event_trigger.evtenabled.
	Enabled string
}

func (*CreateEventTrigger) statement() {}
func (*AlterEventTrigger) statement()  {}
