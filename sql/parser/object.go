package parser

// This file has the statements that apply to objects of any kind.

// ObjectKind is the kind of object that a statement names.
type ObjectKind uint8

// The kinds of objects.
const (
	ObjectTable ObjectKind = iota
	ObjectIndex
	ObjectView
	ObjectMaterializedView
	ObjectForeignTable
	ObjectSequence
	ObjectGraph
	ObjectColumn
	ObjectConstraint
	ObjectTrigger
	ObjectRule
	ObjectPolicy
	ObjectStatistics
	ObjectType
	ObjectDomain
	ObjectAttribute
	ObjectDomainConstraint
	ObjectFunction
	ObjectProcedure
	ObjectRoutine // a function or a procedure
	ObjectAggregate
	ObjectOperator
	ObjectCast // it has no name, and its source and target types take the place of parameters
	ObjectCollation
	ObjectConfiguration
	ObjectDictionary
	ObjectExtension
	ObjectSchema
	ObjectDatabase
	ObjectRole
	ObjectLargeObject // its name is its OID
	ObjectEventTrigger
	ObjectPublication
	ObjectSubscription
	ObjectForeignDataWrapper
	ObjectServer

	// Users cannot create objects of the remaining kinds.

	ObjectAccessMethod
	ObjectConversion
	ObjectLanguage
	ObjectOperatorClass
	ObjectOperatorFamily
	ObjectParameter
	ObjectTablespace
	ObjectTextSearchParser
	ObjectTextSearchTemplate
	ObjectTransform
)

var objectKindNames = [...]string{
	ObjectTable: "TABLE", ObjectIndex: "INDEX", ObjectView: "VIEW", ObjectMaterializedView: "MATERIALIZED VIEW",
	ObjectSequence: "SEQUENCE", ObjectGraph: "PROPERTY GRAPH", ObjectColumn: "COLUMN",
	ObjectConstraint: "CONSTRAINT", ObjectTrigger: "TRIGGER", ObjectRule: "RULE", ObjectPolicy: "POLICY",
	ObjectStatistics: "STATISTICS", ObjectType: "TYPE", ObjectDomain: "DOMAIN", ObjectAttribute: "ATTRIBUTE",
	ObjectDomainConstraint: "DOMAIN CONSTRAINT", ObjectFunction: "FUNCTION", ObjectProcedure: "PROCEDURE",
	ObjectRoutine: "ROUTINE", ObjectAggregate: "AGGREGATE", ObjectOperator: "OPERATOR", ObjectCast: "CAST",
	ObjectCollation: "COLLATION", ObjectConfiguration: "TEXT SEARCH CONFIGURATION",
	ObjectDictionary: "TEXT SEARCH DICTIONARY", ObjectExtension: "EXTENSION", ObjectSchema: "SCHEMA",
	ObjectDatabase: "DATABASE", ObjectRole: "ROLE", ObjectLargeObject: "LARGE OBJECT",
	ObjectEventTrigger: "EVENT TRIGGER", ObjectPublication: "PUBLICATION", ObjectSubscription: "SUBSCRIPTION",
	ObjectAccessMethod: "ACCESS METHOD", ObjectConversion: "CONVERSION",
	ObjectForeignDataWrapper: "FOREIGN DATA WRAPPER", ObjectForeignTable: "FOREIGN TABLE",
	ObjectLanguage: "LANGUAGE", ObjectOperatorClass: "OPERATOR CLASS", ObjectOperatorFamily: "OPERATOR FAMILY",
	ObjectParameter: "PARAMETER", ObjectServer: "SERVER", ObjectTablespace: "TABLESPACE",
	ObjectTextSearchParser: "TEXT SEARCH PARSER", ObjectTextSearchTemplate: "TEXT SEARCH TEMPLATE",
	ObjectTransform: "TRANSFORM",
}

// String returns the keywords by which statements name the kind.
func (k ObjectKind) String() string { return objectKindNames[k] }

// IsRoutine reports whether pg_proc lists the objects of this kind.
func (k ObjectKind) IsRoutine() bool { return k >= ObjectFunction && k <= ObjectAggregate }

// IsPartOfRelation reports whether the name of an object of this kind is unique only within its relation.
func (k ObjectKind) IsPartOfRelation() bool { return k >= ObjectColumn && k <= ObjectPolicy }

// ObjectName is the name of an object of any kind.
type ObjectName struct {
	Kind ObjectKind
	// Name is that of the object or, if Part is set, of the relation or type that has it.
	Name TableName
	// Part is the name of a column, constraint, trigger, rule, policy or attribute.
	Part string
	// Parameters are the types that identify a routine, an operator or a cast. They are nil if they are omitted.
	Parameters []*TypeName
	// Method is the access method of an operator class or family.
	Method string
}

// Object returns n. It gives the object of any statement that embeds an ObjectName.
func (n ObjectName) Object() ObjectName { return n }

// Drop is DROP for any kind of object other than a database or a role.
type Drop struct {
	Kind         ObjectKind
	Objects      []ObjectName
	IfExists     bool
	Cascade      bool
	Concurrently bool
	// KeepDependentViews selects MySQL's behavior: views that depend on the dropped relation remain, and queries on
	// them fail until a relation of the same name exists again. Also, if IfExists is set, a relation of the wrong kind
	// (such as a view in DROP TABLE) or a built-in function is treated as missing.
	KeepDependentViews bool
}

// NewDrop returns a Drop for objects that need only a name.
func NewDrop(kind ObjectKind, ifExists bool, names ...TableName) *Drop {
	s := &Drop{Kind: kind, IfExists: ifExists}
	for _, name := range names {
		s.Objects = append(s.Objects, ObjectName{Kind: kind, Name: name})
	}
	return s
}

// Names returns the Name of each of the objects.
func (s *Drop) Names() (names []TableName) {
	for _, o := range s.Objects {
		names = append(names, o.Name)
	}
	return names
}

// Rename is ALTER … RENAME.
type Rename struct {
	ObjectName
	// InCurrentSchema is set if the old name is qualified, and the new one means a relation of the current schema.
	InCurrentSchema bool
	NewName         string
	IfExists        bool
	Cascade         bool // for an attribute of a type
	// Altered is the kind of object that follows ALTER. It differs from Kind for a column, attribute or constraint.
	Altered ObjectKind
	// ViewsKeepNames selects MySQL's behavior: views do not follow a relation or column, but go on using its old name.
	ViewsKeepNames bool
}

// SetSchema is ALTER … SET SCHEMA.
type SetSchema struct {
	ObjectName
	Schema         string
	IfExists       bool
	ViewsKeepNames bool // as in Rename
}

// AlterOwner is ALTER … OWNER TO for an object other than a relation.
type AlterOwner struct {
	ObjectName
	Owner string
}

// Comment is COMMENT ON. An empty Text removes the comment.
type Comment struct {
	ObjectName
	Text string
}

func (*Drop) statement()       {}
func (*Rename) statement()     {}
func (*SetSchema) statement()  {}
func (*AlterOwner) statement() {}
func (*Comment) statement()    {}
