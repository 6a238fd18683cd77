package types

// DDLEvent describes the event for which an event trigger is running.
type DDLEvent struct {
	// Name is the event, such as sql_drop, and Tag is the command tag of the statement.
	Name, Tag string
	// Commands and Dropped are the rows of pg_event_trigger_ddl_commands and pg_event_trigger_dropped_objects.
	Commands, Dropped [][]Datum
	// Table and Reason are set for table_rewrite. Reason is the result of pg_event_trigger_table_rewrite_reason.
	Table  OID
	Reason int
}
