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

// RenameRule is ALTER RULE … RENAME TO.
type RenameRule struct {
	Name, NewName string
	Table         TableName
}

// DropRule is DROP RULE.
type DropRule struct {
	Name     string
	Table    TableName
	IfExists bool
}

// CommentOnRule is COMMENT ON RULE. An empty Text removes the comment.
type CommentOnRule struct {
	Name  string
	Table TableName
	Text  string
}

func (*CreateRule) statement()    {}
func (*RenameRule) statement()    {}
func (*DropRule) statement()      {}
func (*CommentOnRule) statement() {}
