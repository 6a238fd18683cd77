package parser

// ForeignOption is an entry of an OPTIONS clause.
type ForeignOption struct {
	Name, Value string
	// Set and Drop are the keywords before the name. ADD is the default.
	Set, Drop bool
}

// DefineWrapper is CREATE or ALTER FOREIGN DATA WRAPPER, without a handler or a validator.
type DefineWrapper struct {
	Name    TableName
	Alter   bool
	Options []ForeignOption
}

// CreateServer is CREATE SERVER.
type CreateServer struct {
	Name                   TableName
	Wrapper, Type, Version string
	IfNotExists            bool
	Options                []ForeignOption
}

// AlterServer is ALTER SERVER with VERSION or OPTIONS. Version is nil if it is omitted, and empty for NULL.
type AlterServer struct {
	Name    TableName
	Version *string
	Options []ForeignOption
}

// ForeignClause has the clauses that CREATE FOREIGN TABLE adds to CREATE TABLE.
type ForeignClause struct {
	Server  string
	Options []ForeignOption
}

func (*DefineWrapper) statement() {}
func (*CreateServer) statement()  {}
func (*AlterServer) statement()   {}
