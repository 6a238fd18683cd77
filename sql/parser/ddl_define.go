package parser

// Define is CREATE AGGREGATE, CREATE OPERATOR, CREATE COLLATION, CREATE TEXT SEARCH CONFIGURATION or DICTIONARY or,
// with the kind ObjectType, CREATE TYPE … AS RANGE.
type Define struct {
	Kind                 ObjectKind
	Name                 TableName
	Replace, IfNotExists bool
	Options              []DefineOption
	// Parameters are those of an aggregate, unless OldStyle is set and the option basetype gives them. Direct is the
	// number of them before ORDER BY, or -1 if the aggregate is not an ordered-set aggregate.
	Parameters []FunctionParameter
	Direct     int
	OldStyle   bool
}

// DefineOption is an option whose value may be a literal, or the name of a type, function, operator or collation.
type DefineOption struct {
	Position Position
	Name     string
	// Value is the value as text. Type is the same value read as a name, and is nil if the option has no value.
	Value string
	Type  *TypeName
	// Number is set if the value is a numeric constant.
	Number bool
}

// Boolean is like Option.Boolean. An empty value counts as none.
func (o DefineOption) Boolean() (bool, error) {
	return Option{Name: o.Name, Value: o.Value, HasValue: o.Value != ""}.Boolean()
}

// AlterOperator is ALTER OPERATOR … SET (…).
type AlterOperator struct {
	Name       TableName
	Parameters []*TypeName
	Options    []DefineOption
}

// CreateCast is CREATE CAST.
type CreateCast struct {
	Source, Target *TypeName
	// Function has no name for WITH INOUT and WITHOUT FUNCTION. Parameters is nil if the statement omits them.
	Function   TableName
	Parameters []*TypeName
	InOut      bool
	// Implicit and Assignment are set by AS IMPLICIT and AS ASSIGNMENT.
	Implicit, Assignment bool
}

func (*Define) statement()        {}
func (*AlterOperator) statement() {}
func (*CreateCast) statement()    {}

// UpdateExtension is ALTER EXTENSION … UPDATE.
type UpdateExtension struct {
	Name    string
	Options []Option // new_version
}

func (*UpdateExtension) statement() {}

// AlterDictionary is ALTER TEXT SEARCH DICTIONARY with a list of options.
type AlterDictionary struct {
	Name    TableName
	Options []DefineOption
}

// AlterMapping is ALTER TEXT SEARCH CONFIGURATION with ADD, ALTER or DROP MAPPING.
type AlterMapping struct {
	Name   TableName
	Action MappingAction
	// Tokens names the token types. It is empty if ReplaceMapping applies to all.
	Tokens []string
	// Dictionaries are the new dictionaries or, for ReplaceMapping, the old one and the new one.
	Dictionaries []TableName
	IfExists     bool
}

// MappingAction is what an AlterMapping does.
type MappingAction uint8

// The actions: ADD MAPPING, ALTER MAPPING … WITH, ALTER MAPPING … REPLACE and DROP MAPPING.
const (
	AddMapping MappingAction = iota
	SetMapping
	ReplaceMapping
	DropMapping
)

func (*AlterDictionary) statement() {}
func (*AlterMapping) statement()    {}

// CommentOnOID sets the comment of an object that has no descriptor, or does not exist. It has no syntax, but stands
// for a change of pg_description. Catalog is the name of the system catalog that lists such objects.
type CommentOnOID struct {
	Catalog string
	Object  uint32
	Text    string
}

// RefreshVersion is ALTER COLLATION … REFRESH VERSION or ALTER DATABASE … REFRESH COLLATION VERSION.
type RefreshVersion struct {
	Kind ObjectKind
	Name TableName
}

// MoveAll is ALTER TABLE, INDEX or MATERIALIZED VIEW ALL IN TABLESPACE From OWNED BY Owners SET TABLESPACE To.
type MoveAll struct {
	Kind     ObjectKind
	From, To string
	Owners   []string
}

// LinkToExtension is ALTER EXTENSION … ADD or DROP if Member is set, and otherwise ALTER … DEPENDS ON EXTENSION.
type LinkToExtension struct {
	Extension string
	// Remove is set for DROP and for NO DEPENDS.
	Member, Remove bool
	ObjectName
}

func (*CommentOnOID) statement()    {}
func (*RefreshVersion) statement()  {}
func (*MoveAll) statement()         {}
func (*LinkToExtension) statement() {}
