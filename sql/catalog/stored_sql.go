package catalog

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// StoredSQL is SQL that was bound when it was defined, such as a view's query or a default. It is a text in which a
// Reference takes the place of the name of every object that is not built in, so it means the same after any rename and
// under any search path. Its references are also its dependencies. Package bind creates, binds and prints it.
//
// Each reference stands between two zero bytes, which SQL cannot contain. Values can therefore be concatenated, and are
// equal if they have the same text and the same references.
type StoredSQL string

const referenceMark = "\x00"

// Reference is the use of an object in stored SQL.
type Reference struct {
	Address
	Form ReferenceForm `json:"form,omitempty"`
	// Element is the type of the elements if the object is an array type.
	Element ID `json:"element,omitempty"`
	// Columns has the columns of an item of FROM, or the fields of the type to which a row constructor is cast, as they
	// were at the definition.
	Columns []NamedColumn `json:"columns,omitempty"`
	// Value is set for a constant of the type.
	Value *Constant `json:"value,omitempty"`
}

// ReferenceForm says what a reference stands for in the text. The values are stored.
type ReferenceForm uint8

const (
	// NameReference stands for the name of the object.
	NameReference ReferenceForm = iota
	// ImpliedReference has no place in the text, and only records a dependency.
	ImpliedReference
	// TargetReference stands for the relation that a statement modifies or to which the SQL belongs, or for one of its
	// columns.
	TargetReference
	// AssignmentReference stands for the type of a cast that was not written.
	AssignmentReference
	// RowReference and StarReference have no Address. They qualify the name t of a FROM item to make it the whole row,
	// which was written as t or as t.*.
	RowReference
	StarReference
)

// NamedColumn is a column or a field, with the name by which the text refers to it.
type NamedColumn struct {
	ID     ColumnID `json:"id"`
	Name   string   `json:"name,omitempty"`
	Hidden bool     `json:"hidden,omitempty"`
}

// Constant is a value whose text would contain names: those of enum labels, or those of the objects in a value of a
// reg* type. It is also independent of the number and the order of the fields of a composite type.
type Constant struct {
	Null bool `json:"null,omitempty"`
	// Field is the ID of the field that has this value, if it is a part of a composite value.
	Field ColumnID `json:"field,omitempty"`
	// Parts are the fields of a composite value, or the elements of an array with Dimensions and Bounds.
	Parts      []Constant `json:"parts,omitempty"`
	Dimensions []int32    `json:"dimensions,omitempty"`
	Bounds     []int32    `json:"bounds,omitempty"`
	// Object is the value of a reg* type. Any other value has its encoding in rows as Bytes.
	Object ID     `json:"object,omitempty"`
	Bytes  []byte `json:"bytes,omitempty"`
}

// NamesObjects reports whether the constant contains a value of a reg* type.
func (k Constant) NamesObjects() bool {
	return k.Object != 0 || slices.ContainsFunc(k.Parts, Constant.NamesObjects)
}

// SQL returns the stored SQL that consists of only r.
func (r Reference) SQL() StoredSQL {
	encoded, _ := json.Marshal(r) // It has only numbers, strings and lists.
	return StoredSQL(referenceMark + string(encoded) + referenceMark)
}

// StoredColumn returns the stored SQL for a column of the relation that the SQL modifies or belongs to.
func StoredColumn(relation ID, column ColumnID) StoredSQL {
	return Reference{Address: ColumnAddress(relation, column), Form: TargetReference}.SQL()
}

// Parts returns the references in order, and the texts before, between and after them. The error is XX001.
func (s StoredSQL) Parts() (texts []string, references []Reference, _ error) {
	parts := strings.Split(string(s), referenceMark)
	references = make([]Reference, len(parts)/2)
	for i, part := range parts {
		if i%2 == 0 {
			texts = append(texts, part)
		} else if i == len(parts)-1 || decodeReference(part, &references[i/2]) != nil {
			return nil, nil, pgerror.New(pgerror.DataCorrupted, "stored SQL has a damaged reference")
		}
	}
	return texts, references, nil
}

// decodedReferences has recent results of decodeReference. A schema change meets the same references many times, and
// decoding one is slow.
var decodedReferences struct {
	sync.Mutex
	byText map[string]Reference
	bytes  int // of the texts
}

const maxDecodedReferenceBytes = 1 << 20

func decodeReference(text string, r *Reference) error {
	known := &decodedReferences
	known.Lock()
	same, ok := known.byText[text]
	known.Unlock()
	if !ok {
		if err := json.Unmarshal([]byte(text), &same); err != nil {
			return err
		}
	}
	if !ok && same.Value == nil {
		known.Lock()
		if known.byText == nil || known.bytes > maxDecodedReferenceBytes {
			known.byText, known.bytes = map[string]Reference{}, 0
		}
		known.byText[strings.Clone(text)], known.bytes = same, known.bytes+len(text)
		known.Unlock()
	}
	*r = same
	r.Columns = slices.Clone(r.Columns)
	return nil
}

// References returns the references. A damaged value, which cannot be bound either, has none.
func (s StoredSQL) References() []Reference {
	if !strings.Contains(string(s), referenceMark) {
		return nil
	}
	_, references, _ := s.Parts()
	return references
}

// Map returns s with the references that change has modified. change reports whether it has modified its argument.
func (s StoredSQL) Map(change func(*Reference) bool) StoredSQL {
	references, changed := s.References(), false
	for i := range references {
		changed = change(&references[i]) || changed
	}
	if !changed {
		return s
	}
	parts := strings.Split(string(s), referenceMark)
	for i, r := range references {
		parts[2*i+1] = string(r.SQL())
	}
	return StoredSQL(strings.Join(parts, ""))
}

// For returns an expression or a trigger condition of the table from as one of the table to, whose columns have the
// same names.
func (s StoredSQL) For(to, from *Table) StoredSQL {
	return s.Map(func(r *Reference) bool {
		if (r.Form != TargetReference && !r.Column.IsSystem()) || r.ID != from.ID {
			return false
		}
		r.ID = to.ID
		if r.Column != 0 && !r.Column.IsSystem() {
			r.Column = to.ColumnLike(from, r.Column)
		}
		return true
	})
}

// Uses returns the objects on which s depends. One may occur several times.
func (s StoredSQL) Uses() (used []Address) {
	for _, r := range s.References() {
		if !r.IsBuiltIn() {
			used = append(used, r.Address)
		}
	}
	return used
}

// ReadsRelations reports whether s has a table or view of a user in a FROM clause.
func (s StoredSQL) ReadsRelations() bool {
	return slices.ContainsFunc(s.References(), func(r Reference) bool {
		return r.Catalog == PgClass && r.Column == 0 && r.Form == NameReference
	})
}

// UsesColumn reports whether s depends on a column.
func (s StoredSQL) UsesColumn(relation ID, column ColumnID) bool {
	return slices.Contains(s.Uses(), Address{PgClass, relation, column})
}

var (
	toNodeTree   = strings.NewReplacer(`\`, `\\`, referenceMark, `\0`)
	fromNodeTree = strings.NewReplacer(`\\`, `\`, `\0`, referenceMark)
)

// NodeTree returns s as a value of the type pg_node_tree, which is NULL if s is empty.
func (s StoredSQL) NodeTree() types.Datum {
	if s == "" {
		return types.DNull
	}
	return types.String(toNodeTree.Replace(string(s)))
}

// listSeparator takes the place of a reference between the expressions of a list.
const listSeparator = ","

// NodeTreeOf is NodeTree for a list of expressions or statements.
func NodeTreeOf(list []StoredSQL) types.Datum {
	var joined StoredSQL
	for i, s := range list {
		if i > 0 {
			joined += referenceMark + listSeparator + referenceMark
		}
		joined += s
	}
	return joined.NodeTree()
}

// FromNodeTree is the inverse of NodeTreeOf.
func FromNodeTree(text string) (list []StoredSQL) {
	parts, start := strings.Split(fromNodeTree.Replace(text), referenceMark), 0
	for i := 1; i <= len(parts); i += 2 {
		if i >= len(parts)-1 || parts[i] == listSeparator {
			list, start = append(list, StoredSQL(strings.Join(parts[start:i], referenceMark))), i+1
		}
	}
	return list
}

// BuildsValuesOf reports whether the stored SQL of d has a constant or a row constructor of a type, or of an array of
// it.
func BuildsValuesOf(d Descriptor, t *Type) (found bool) {
	visitStoredSQL(d, func(sql StoredSQL) {
		found = found || slices.ContainsFunc(sql.References(), func(r Reference) bool {
			namesType := r.Catalog == PgType && (r.ID == t.ID || r.Element == t.ID)
			buildsValue := r.Value != nil || r.Columns != nil
			return namesType && buildsValue
		})
	})
	return found
}

// visitStoredSQL calls visit with each stored SQL of a descriptor, including the empty ones. It uses reflection so that
// a new field cannot be forgotten.
func visitStoredSQL(d Descriptor, visit func(StoredSQL)) {
	var walk func(reflect.Value)
	walk = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.String:
			if v.Type() == reflect.TypeFor[StoredSQL]() {
				visit(StoredSQL(v.String()))
			}
		case reflect.Pointer:
			walk(v.Elem())
		case reflect.Slice:
			for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
				walk(v.Index(i))
			}
		case reflect.Struct:
			for i := range v.NumField() {
				if field := v.Type().Field(i); field.IsExported() && field.Tag.Get("json") != "-" {
					walk(v.Field(i))
				}
			}
		}
	}
	walk(reflect.ValueOf(d))
}

// NamesObjects reports whether the values of a type contain the OIDs of objects, as those of regclass do.
func NamesObjects(t *types.T) bool {
	return CatalogOfType(t) != 0 || (t.Elem != nil && NamesObjects(t.Elem)) ||
		slices.ContainsFunc(t.Fields, func(f types.Field) bool { return NamesObjects(f.Type) })
}

// CatalogOfType returns the catalog of the objects that the values of a reg* type name, and 0 for another type.
func CatalogOfType(t *types.T) Catalog { return regCatalogs[t.OID] }

var regCatalogs = map[types.OID]Catalog{
	types.RegclassOID: PgClass, types.RegtypeOID: PgType, types.RegprocOID: PgProc, types.RegprocedureOID: PgProc,
	types.RegoperOID: PgOperator, types.RegoperatorOID: PgOperator, types.RegnamespaceOID: PgNamespace,
	types.RegcollationOID: PgCollation, types.RegconfigOID: PgTSConfig, types.RegdictionaryOID: PgTSDict,
	types.RegroleOID: PgAuthID,
}
