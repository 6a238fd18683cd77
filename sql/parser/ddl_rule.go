package parser

// CreateRule is CREATE [OR REPLACE] RULE.
type CreateRule struct {
	Name    string
	Table   TableName
	Replace bool
	Event   string // SELECT, INSERT, UPDATE or DELETE
	Where   Expression
	Instead bool
	// Actions are queries, INSERT, UPDATE, DELETE and NOTIFY statements. There are none for NOTHING.
	Actions []Node
}

func (*CreateRule) statement() {}
