package parser

// CreateTrigger is CREATE [OR REPLACE] [CONSTRAINT] TRIGGER.
type CreateTrigger struct {
	Name    string
	Table   TableName
	Replace bool
	// Timing and Events have the bits of pg_trigger.tgtype.
	Timing, Events uint8
	ForEachRow     bool
	Columns        []string // the list of UPDATE OF
	Transitions    []TriggerTransition
	When           Expression
	Function       TableName
	Arguments      []string

	// The remaining fields describe a constraint trigger.
	Constraint, Deferrable, InitiallyDeferred bool
	From                                      *TableName
}

// TriggerTransition is an item of the REFERENCING clause.
type TriggerTransition struct {
	Name string
	// New distinguishes NEW from OLD, and Table distinguishes TABLE from ROW.
	New, Table bool
}

func (*CreateTrigger) statement() {}
