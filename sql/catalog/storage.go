package catalog

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// documentFormat is the format version of stored descriptors.
const documentFormat = 1

// document is the stored form of a descriptor.
type document struct {
	Format     int             `json:"format"`
	Kind       Kind            `json:"kind"`
	Descriptor json.RawMessage `json:"descriptor"`
	Charges    charges         `json:"charges,omitempty"`
}

// epochKey stores the schema epoch as 8 big-endian bytes. It sorts just before the descriptors.
var epochKey = descriptorKey(0)

func descriptorKey(id ID) []byte {
	k := append([]byte(nil), keys.DescriptorPrefix...)
	return binary.BigEndian.AppendUint32(k, uint32(id))
}

// nameSpace identifies a class of objects whose names must be unique within a parent.
type nameSpace byte

const (
	databaseNames   nameSpace = 'd'
	schemaNames     nameSpace = 'n'
	relationNames   nameSpace = 'r' // tables, indexes, views, sequences
	statisticsNames nameSpace = 's'
	roleNames       nameSpace = 'a'
	typeNames       nameSpace = 't'
	definitionNames nameSpace = 'f' // the names are results of signatureOf
	// The keys of rankLocks are only locked, never written; see preempt.go.
	rankLocks nameSpace = 'l'
	// The same holds for dependencyLocks; see dependency_lock.go.
	dependencyLocks nameSpace = 'k'
)

// nameKey is a name within its parent. The parent is a schema, a database, or 0 for databases and roles.
type nameKey struct {
	parent ID
	space  nameSpace
	name   string
}

func (k nameKey) key() []byte {
	b := append([]byte(nil), keys.NamespacePrefix...)
	b = binary.BigEndian.AppendUint32(b, uint32(k.parent))
	return append(append(b, byte(k.space)), k.name...)
}

// scopeOf returns the parent of the stored names in a schema of a database. pg_catalog has the same ID in all
// databases, so the names that extensions add to it belong to the database instead.
func scopeOf(schema, database ID) ID {
	if schema == PgCatalogSchemaID {
		return database
	}
	return schema
}

// namesOf returns the names that a descriptor owns, such as those of a table's indexes. Its own name is first.
func namesOf(d Descriptor) []nameKey {
	name := d.Head().Name
	switch d := d.(type) {
	case *Database:
		return []nameKey{{0, databaseNames, name}}
	case *Role:
		return []nameKey{{0, roleNames, name}}
	case *Schema:
		return []nameKey{{d.Database, schemaNames, name}}
	case *Type:
		return []nameKey{{scopeOf(d.Schema, d.Database), typeNames, name}}
	case Definition:
		if d.Kind().IsSchemaless() {
			return []nameKey{{DatabaseOf(d), definitionNames, signatureOf(d)}}
		}
		return []nameKey{{scopeOf(d.SchemaOf(), DatabaseOf(d)), definitionNames, signatureOf(d)}}
	case *Table:
		names := make([]nameKey, 1, 2+len(d.Indexes))
		names[0] = nameKey{d.Schema, relationNames, name}
		if d.Primary.Primary {
			names = append(names, nameKey{d.Schema, relationNames, d.Primary.Name})
		}
		for i := range d.Indexes {
			if ix := &d.Indexes[i]; ix.Name != "" {
				names = append(names, nameKey{d.Schema, relationNames, ix.Name})
			}
		}
		for i := range d.Statistics {
			scope := scopeOf(d.Statistics[i].Schema, d.Database)
			names = append(names, nameKey{scope, statisticsNames, d.Statistics[i].Name})
		}
		return names
	case Relation:
		return []nameKey{{d.SchemaOf(), relationNames, name}}
	}
	panic(fmt.Sprintf("catalog: descriptor of type %T", d))
}

// parentOf returns the ID of the schema or database that contains an object, or 0.
func parentOf(d Descriptor) ID {
	if r, ok := d.(Relation); ok {
		return r.SchemaOf()
	}
	return namesOf(d)[0].parent
}

// nameTaken returns PostgreSQL's error for a name that is already in use.
func nameTaken(k nameKey) error {
	switch k.space {
	case databaseNames:
		return pgerror.Newf(pgerror.DuplicateDatabase, "database %q already exists", k.name)
	case schemaNames:
		return pgerror.Newf(pgerror.DuplicateSchema, "schema %q already exists", k.name)
	case roleNames:
		return pgerror.Newf(pgerror.DuplicateObject, "role %q already exists", k.name)
	case statisticsNames:
		return pgerror.Newf(pgerror.DuplicateObject, "statistics object %q already exists", k.name)
	case typeNames:
		return pgerror.Newf(pgerror.DuplicateObject, "type %q already exists", k.name)
	case definitionNames:
		parts := strings.Split(k.name, "\x00")
		if parts[0] == FunctionKind.String() {
			return pgerror.Newf(pgerror.DuplicateFunction, "function %q already exists with same argument types",
				parts[1])
		}
		return pgerror.Newf(pgerror.DuplicateObject, "%s %q already exists", parts[0], parts[1])
	default:
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", k.name)
	}
}

// encode returns the stored form of a descriptor, without its charges.
func encode(d Descriptor) ([]byte, error) {
	body, err := encodeBody(d)
	if err != nil {
		return nil, err
	}
	return encodeDocument(d.Kind(), body, nil)
}

// encodeDocument returns the JSON of a document. Marshaling one would validate and copy the body again.
func encodeDocument(kind Kind, body []byte, c charges) ([]byte, error) {
	value := fmt.Appendf(nil, `{"format":%d,"kind":%d,"descriptor":%s`, documentFormat, kind, body)
	if len(c) == 0 {
		return append(value, '}'), nil
	}
	list, err := json.Marshal(c)
	return fmt.Appendf(value, `,"charges":%s}`, list), err
}

// encodeBody returns document.Descriptor.
func encodeBody(d Descriptor) ([]byte, error) {
	switch d := d.(type) {
	case *Table:
		storeTypes(d.Columns)
	case *View:
		storeTypes(d.Columns)
	case *Sequence:
		if d.Type != nil {
			d.StoredType = StoredTypeOf(d.Type)
		}
	case *Type:
		storeTypes(d.Columns)
		if d.Base != nil {
			d.StoredBase = StoredTypeOf(d.Base)
		}
	}
	return json.Marshal(d)
}

func storeTypes(columns []Column) {
	for i := range columns {
		if t := columns[i].Type; t != nil {
			columns[i].StoredType = StoredTypeOf(t)
		}
	}
}

// StoredTypeOf returns the stored form of a type.
func StoredTypeOf(t *types.T) StoredType {
	s := StoredType{OID: t.OID, Typmod: t.Typmod, Domain: t.Domain}
	if t.Elem != nil {
		s.ElementDomain = t.Elem.Domain
	}
	if t.Collation.IsUserDefined() || (t.Collation != nil && t.Collation.IsDefault()) {
		s.DefinedCollation = t.Collation.CollationDefinition
	} else if t.Collation != nil {
		s.Collation = t.Collation.Name
	}
	return s
}

// StoredTypesOf returns the stored forms of several types.
func StoredTypesOf(all ...*types.T) (stored []StoredType) {
	for _, t := range all {
		stored = append(stored, StoredTypeOf(t))
	}
	return stored
}

// decode is the inverse of encode. The result has no types until it is attached to a TypeSet.
func decode(kv kvpb.KeyValue) (Descriptor, error) {
	damaged := func(err error) error {
		return pgerror.Newf(pgerror.DataCorrupted, "the stored descriptor at %x is damaged: %v", kv.Key, err)
	}
	var doc document
	if err := json.Unmarshal(kv.Value, &doc); err != nil {
		return nil, damaged(err)
	}
	if doc.Format != documentFormat {
		return nil, damaged(fmt.Errorf("unknown format %d", doc.Format))
	}
	d := doc.Kind.New()
	if d == nil {
		return nil, damaged(fmt.Errorf("unknown kind %d", doc.Kind))
	}
	if err := json.Unmarshal(doc.Descriptor, d); err != nil {
		return nil, damaged(err)
	}
	h := d.Head()
	h.ModificationTime, h.bytes, h.charges = kv.Timestamp, memoryOf(doc.Descriptor, h.Fence), doc.Charges
	return d, nil
}

func encodeID(id ID) []byte { return binary.BigEndian.AppendUint32(nil, uint32(id)) }

func decodeID(value []byte) (ID, error) {
	if len(value) != 4 {
		return 0, pgerror.Newf(pgerror.DataCorrupted, "the stored ID of a name is damaged: %x", value)
	}
	return ID(binary.BigEndian.Uint32(value)), nil
}
