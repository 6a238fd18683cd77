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

// AlterPublication is ALTER PUBLICATION. Either Action or Options is set.
type AlterPublication struct {
	Name    string
	Action  string // "ADD", "SET" or "DROP"
	Objects []PublishedObject
	Options []Option
}

func (*CreatePublication) statement() {}
func (*AlterPublication) statement()  {}
