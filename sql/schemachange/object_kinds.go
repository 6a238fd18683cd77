package schemachange

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
)

// objectKind says how the statements that apply to objects of any kind treat one kind. They are in object.go. The model
// is PostgreSQL's catalog/objectaddress.c.
type objectKind struct {
	// find looks up the object. It checks no privileges.
	find findFunc
	// part is set for a kind whose names are unique within a relation or a type. find then returns that holder, and
	// part looks up the object in it.
	part func(holder catalog.Descriptor, name string) (catalog.Address, error)
	// inDatabase is the catalog of a kind whose objects are parts of their database.
	inDatabase catalog.Catalog
	// define runs CREATE for a kind whose statement is a parser.Define. It gets the header of the new descriptor.
	define defineFunc
	// requireOwner replaces the usual check that the user may change an object.
	requireOwner func(*Env, context.Context, object) error

	// The following functions are called for objects that the user owns. If one is nil, the statement is refused.

	// rename gets the result of find, so it must look up a part itself, after it has locked the holder.
	rename func(*Env, context.Context, object, *parser.Rename) error
	// move gets another schema, in which the user may create objects.
	move func(*Env, context.Context, object, *catalog.Schema) error
	// setOwner gets a role of which the user is a member.
	setOwner setOwnerFunc
	drop     dropFunc
	// hasPrivileges is set if GRANT applies to the kind.
	hasPrivileges bool
}

type (
	findFunc     func(*Env, context.Context, parser.ObjectName) (object, error)
	defineFunc   func(*Env, context.Context, catalog.DefinitionHeader, *parser.Define) error
	setOwnerFunc func(*Env, context.Context, object, string) error
	dropFunc     func(*Env, context.Context, *parser.Drop, []object) error
)

// definition returns a kind whose descriptors are a catalog.Definition. define may be nil.
func definition(find findFunc, define defineFunc) objectKind {
	return objectKind{
		find: find, define: define, rename: (*Env).renameDefinition, move: (*Env).setDefinitionSchema,
		setOwner: (*Env).setOwner, drop: (*Env).dropWithDependents,
	}
}

// databasePart returns a kind whose objects are parts of their database.
func databasePart(in catalog.Catalog, setOwner setOwnerFunc, drop dropFunc) objectKind {
	return objectKind{
		inDatabase: in, find: (*Env).findInDatabase, rename: (*Env).renameInDatabase, setOwner: setOwner, drop: drop,
	}
}

// foreignObject returns the kind of wrappers and servers.
func foreignObject() objectKind {
	return objectKind{
		find: (*Env).findForeignObject, requireOwner: (*Env).requireOwnerOfForeignObject, hasPrivileges: true,
		rename: (*Env).renameForeignObject, setOwner: (*Env).setOwner, drop: (*Env).dropWithDependents,
	}
}

// objectKinds is set by init, because its functions refer to it.
var objectKinds map[parser.ObjectKind]objectKind

func init() {
	drop := (*Env).dropWithDependents
	relation := objectKind{
		find: (*Env).findAnyRelation, rename: (*Env).renameRelation, move: (*Env).setRelationSchema,
		drop: (*Env).dropRelations, hasPrivileges: true,
	}
	graph := relation
	graph.find = (*Env).findGraph
	userType := objectKind{
		find: (*Env).findType, rename: (*Env).renameType, move: (*Env).setTypeSchema, setOwner: (*Env).setTypeOwner,
		drop: drop, hasPrivileges: true,
	}
	routine := definition((*Env).findRoutine, nil)
	routine.drop, routine.hasPrivileges = (*Env).dropRoutines, true
	aggregate := routine
	aggregate.define = (*Env).createAggregate
	holder := (*Env).findHolder

	objectKinds = map[parser.ObjectKind]objectKind{
		parser.ObjectTable:            relation,
		parser.ObjectView:             relation,
		parser.ObjectMaterializedView: relation,
		parser.ObjectForeignTable:     relation,
		parser.ObjectSequence:         relation,
		parser.ObjectGraph:            graph,
		parser.ObjectIndex:            {find: relation.find, rename: relation.rename, drop: (*Env).dropIndexes},
		parser.ObjectColumn:           {find: holder, part: columnNamed, rename: (*Env).renameColumn},
		parser.ObjectConstraint:       {find: holder, part: constraintNamed, rename: (*Env).renameConstraint},
		parser.ObjectTrigger: {
			find: holder, part: triggerNamed, rename: (*Env).renameTrigger, drop: (*Env).dropTriggers,
		},
		parser.ObjectRule:   {find: holder, part: ruleNamed, rename: (*Env).renameRule, drop: drop},
		parser.ObjectPolicy: {find: holder, part: policyNamed, rename: (*Env).renamePolicy, drop: drop},
		parser.ObjectStatistics: {
			find: (*Env).findStatistics, rename: (*Env).renameStatistics, move: (*Env).setStatisticsSchema,
			setOwner: (*Env).setOwner, drop: (*Env).dropStatistics,
		},

		parser.ObjectType:             userType,
		parser.ObjectDomain:           userType,
		parser.ObjectAttribute:        {find: holder, part: columnNamed, rename: (*Env).renameColumn},
		parser.ObjectDomainConstraint: {find: userType.find, part: constraintNamed, rename: (*Env).renameDomainCheck},

		parser.ObjectFunction:      routine,
		parser.ObjectProcedure:     routine,
		parser.ObjectRoutine:       routine,
		parser.ObjectAggregate:     aggregate,
		parser.ObjectOperator:      definition((*Env).findOperator, (*Env).createOperator),
		parser.ObjectCollation:     definition((*Env).findCollation, (*Env).createCollation),
		parser.ObjectConfiguration: definition((*Env).findTextSearchObject, (*Env).createTextSearchObject),
		parser.ObjectDictionary:    definition((*Env).findTextSearchObject, (*Env).createTextSearchObject),
		parser.ObjectCast:          {find: (*Env).findCast, requireOwner: (*Env).requireOwnerOfCast, drop: drop},
		parser.ObjectExtension: {
			find: (*Env).findExtension, move: (*Env).moveExtension, drop: (*Env).dropExtensions,
		},

		parser.ObjectSchema: {
			find: (*Env).findSchema, rename: (*Env).renameSchema, setOwner: (*Env).setOwner, drop: drop,
			hasPrivileges: true,
		},
		parser.ObjectDatabase: {
			find: (*Env).findDatabase, rename: (*Env).renameDatabase, setOwner: (*Env).setOwner, hasPrivileges: true,
		},
		parser.ObjectRole: {
			find: (*Env).findRole, requireOwner: (*Env).requireRoleManager, rename: (*Env).renameRole,
		},
		parser.ObjectLargeObject: {find: (*Env).findLargeObject, setOwner: (*Env).setOwner, hasPrivileges: true},

		parser.ObjectEventTrigger: databasePart(catalog.PgEventTrigger, (*Env).setSuperuserOwner, drop),
		parser.ObjectPublication: databasePart(catalog.PgPublication, (*Env).setPublicationOwner,
			(*Env).dropPublications),
		parser.ObjectSubscription: databasePart(catalog.PgSubscription, (*Env).setSuperuserOwner,
			(*Env).dropSubscriptions),
		parser.ObjectForeignDataWrapper: foreignObject(), parser.ObjectServer: foreignObject(),
	}
	for kind := parser.ObjectAccessMethod; kind <= parser.ObjectTransform; kind++ {
		objectKinds[kind] = objectKind{find: (*Env).findSystemObject, hasPrivileges: unqualifiedKinds[kind] != 0}
	}
}

// noun returns the word for a kind of object in messages.
func noun(k parser.ObjectKind) string {
	switch k {
	case parser.ObjectStatistics:
		return "statistics object"
	case parser.ObjectForeignDataWrapper:
		return "foreign-data wrapper"
	}
	return strings.ToLower(k.String())
}

// withArticle returns noun(k) with its indefinite article.
func withArticle(k parser.ObjectKind) string {
	if k == parser.ObjectIndex || k == parser.ObjectEventTrigger {
		return "an " + noun(k)
	}
	return "a " + noun(k)
}

// kindOf returns the kind of a table, view or sequence as DDL statements name it. A property graph counts as a view,
// because pg_dump treats it as one.
func kindOf(r catalog.Relation) parser.ObjectKind {
	switch r := r.(type) {
	case *catalog.Table:
		if r.Query != "" {
			return parser.ObjectMaterializedView
		}
		if r.Foreign != nil {
			return parser.ObjectForeignTable
		}
	case *catalog.View:
		return parser.ObjectView
	case *catalog.Sequence:
		return parser.ObjectSequence
	}
	return parser.ObjectTable
}
