package catalog

import (
	"strconv"

	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/types"
)

// Descriptor is the stored definition of an object, and of the objects that are its parts. There is one type of
// descriptor for each Kind.
type Descriptor interface {
	Head() *Header
	Kind() Kind
	lock.Relation
}

// Relation is a Descriptor that belongs to a schema: a *Table, *View, *Sequence, *Type or Definition. Types and
// definitions have separate namespaces, so Resolver.Relation does not find them.
type Relation interface {
	Descriptor
	// SchemaOf returns the ID of the relation's schema.
	SchemaOf() ID
}

// Kind is the kind of a descriptor. The values are stored and must not be renumbered.
type Kind uint8

// The kinds of descriptors.
const (
	DatabaseKind Kind = iota + 1
	SchemaKind
	TableKind
	ViewKind
	SequenceKind
	RoleKind
	TypeKind
	FunctionKind
	LargeObjectKind
	OperatorKind
	CastKind
	CollationKind
	ExtensionKind
	ConfigurationKind
	DictionaryKind
	LanguageKind
	TablespaceKind
	WrapperKind
	ServerKind
)

// kinds has the properties of each Kind.
var kinds = [...]struct {
	// name is the word for the kind in messages.
	name    string
	catalog Catalog
	// class groups the kind with others in the index of the schema cache.
	class ID
	empty func() Descriptor
}{
	DatabaseKind:      {"database", PgDatabase, databaseClass, empty[Database]},
	SchemaKind:        {"schema", PgNamespace, schemaClass, empty[Schema]},
	TableKind:         {"table", PgClass, relationClass, empty[Table]},
	ViewKind:          {"view", PgClass, relationClass, empty[View]},
	SequenceKind:      {"sequence", PgClass, relationClass, empty[Sequence]},
	RoleKind:          {"role", PgAuthID, roleClass, empty[Role]},
	TypeKind:          {"type", PgType, typeClass, empty[Type]},
	FunctionKind:      {"function", PgProc, definitionClass, empty[Function]},
	LargeObjectKind:   {name: "large object", catalog: PgLargeObject}, // It is not in the schema cache.
	OperatorKind:      {"operator", PgOperator, definitionClass, empty[Operator]},
	CastKind:          {"cast", PgCast, definitionClass, empty[Cast]},
	CollationKind:     {"collation", PgCollation, definitionClass, empty[Collation]},
	ExtensionKind:     {"extension", PgExtension, definitionClass, empty[Extension]},
	ConfigurationKind: {"text search configuration", PgTSConfig, definitionClass, empty[TextSearchConfiguration]},
	DictionaryKind:    {"text search dictionary", PgTSDict, definitionClass, empty[TextSearchDictionary]},
	LanguageKind:      {name: "language", catalog: PgLanguage}, // See SystemObject.
	TablespaceKind:    {name: "tablespace", catalog: PgTablespace},
	WrapperKind:       {"foreign-data wrapper", PgForeignDataWrapper, definitionClass, empty[Wrapper]},
	ServerKind:        {"server", PgForeignServer, definitionClass, empty[Server]},
}

func empty[T any]() Descriptor { return any(new(T)).(Descriptor) }

// New returns an empty descriptor of the kind, or nil if the schema cache holds no such kind.
func (k Kind) New() Descriptor {
	if int(k) >= len(kinds) || kinds[k].empty == nil {
		return nil
	}
	return kinds[k].empty()
}

// String returns the word for the kind in messages.
func (k Kind) String() string { return kinds[k].name }

// Catalog returns the system catalog that lists the objects of the kind.
func (k Kind) Catalog() Catalog { return kinds[k].catalog }

// IsSchemaless reports whether the kind is that of a Definition whose name is unique in its database. Such a definition
// is stored in the schema pg_catalog, except for an extension, which has the schema of its members.
func (k Kind) IsSchemaless() bool {
	return k == CastKind || k == ExtensionKind || k == WrapperKind || k == ServerKind
}

// KindName is like Kind.String, but also tells apart the objects that share a kind of descriptor.
func KindName(d Descriptor) string {
	switch d := d.(type) {
	case *Table:
		if d.Query != "" {
			return "materialized view"
		}
		if d.Foreign != nil {
			return "foreign table"
		}
	case *View:
		if d.Graph {
			return "property graph"
		}
	case *Function:
		return d.Form.String()
	}
	return d.Kind().String()
}

// Catalog is the OID of the system catalog that lists the objects of one kind.
type Catalog uint32

// The catalogs.
const (
	PgAm                   Catalog = 2601
	PgAttrdef              Catalog = 2604
	PgAuthID               Catalog = 1260
	PgCast                 Catalog = 2605
	PgClass                Catalog = 1259
	PgCollation            Catalog = 3456
	PgConstraint           Catalog = 2606
	PgDatabase             Catalog = 1262
	PgEventTrigger         Catalog = 3466
	PgExtension            Catalog = 3079
	PgForeignDataWrapper   Catalog = 2328
	PgForeignServer        Catalog = 1417
	PgLanguage             Catalog = 2612
	PgLargeObject          Catalog = 2613
	PgNamespace            Catalog = 2615
	PgOpclass              Catalog = 2616
	PgOperator             Catalog = 2617
	PgOpfamily             Catalog = 2753
	PgPolicy               Catalog = 3256
	PgProc                 Catalog = 1255
	PgPublication          Catalog = 6104
	PgPublicationNamespace Catalog = 6237
	PgPublicationRel       Catalog = 6106
	PgRewrite              Catalog = 2618
	PgStatisticExt         Catalog = 3381
	PgSubscription         Catalog = 6100
	PgTablespace           Catalog = 1213
	PgTrigger              Catalog = 2620
	PgTSConfig             Catalog = 3602
	PgTSDict               Catalog = 3600
	PgTSTemplate           Catalog = 3764
	PgType                 Catalog = 1247
)

// String returns the name of the catalog.
func (c Catalog) String() string {
	if d := virtualDescriptors.get(ID(c)); d != nil {
		return d.Head().Name
	}
	return strconv.FormatUint(uint64(c), 10)
}

// Datum returns the OID of the catalog as a value.
func (c Catalog) Datum() types.Datum { return types.Int(int64(c)) }
