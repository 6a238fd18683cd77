package parser

// PublishedObject is a table or a schema in the list of CREATE or ALTER PUBLICATION.
type PublishedObject struct {
	// IsSchema marks TABLES IN SCHEMA. Schema is then empty for CURRENT_SCHEMA.
	IsSchema bool
	Schema   string
	Table    TableName
	Columns  []string
	Where    Expression
}

// CreatePublication is CREATE PUBLICATION.
type CreatePublication struct {
	Name      string
	AllTables bool
	Objects   []PublishedObject
	Options   []Option
}

// AlterPublication is ALTER PUBLICATION. Exactly one of Action, Options, NewName and Owner is set.
type AlterPublication struct {
	Name           string
	Action         string // "ADD", "SET" or "DROP"
	Objects        []PublishedObject
	Options        []Option
	NewName, Owner string
}

// DropPublication is DROP PUBLICATION.
type DropPublication struct {
	Names    []string
	IfExists bool
}

// CommentOnPublication is COMMENT ON PUBLICATION. An empty Text removes the comment.
type CommentOnPublication struct{ Name, Text string }

func (*CreatePublication) statement()    {}
func (*AlterPublication) statement()     {}
func (*DropPublication) statement()      {}
func (*CommentOnPublication) statement() {}
