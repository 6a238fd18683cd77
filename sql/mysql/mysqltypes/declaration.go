package mysqltypes

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Declaration holds the attributes of a MySQL column definition that its storage type does not capture.
type Declaration struct {
	// Type has an empty name if the storage type describes the column fully.
	Type ColumnType `json:"type"`
	// Spelling is the column's name in its original case.
	Spelling string `json:"spelling,omitempty"`
	// Default and Generated are the expressions as written, for SHOW. A literal default is its quoted value.
	Default   string `json:"default,omitempty"`
	Generated string `json:"generated,omitempty"`
	// OnUpdate is ON UPDATE CURRENT_TIMESTAMP: the column gets the statement's time when another column of its row
	// changes.
	OnUpdate bool `json:"onUpdate,omitempty"`
}

// DeclarationOption is the column option that has a Declaration as JSON, so that pg_dump keeps it.
const DeclarationOption = "mysql"

// Option returns the declaration as an element of pg_attribute.attoptions, which pg_dump copies without quoting it.
func (d *Declaration) Option() string {
	text, _ := json.Marshal(d) // It has only strings, integers and Booleans.
	literal := "'" + strings.ReplaceAll(string(text), "'", "''") + "'"
	if strings.Contains(literal, `\`) { // The meaning must not depend on standard_conforming_strings.
		literal = "E" + strings.ReplaceAll(literal, `\`, `\\`)
	}
	return DeclarationOption + "=" + literal
}

// DeclaredFunction converts a parameter or the result of a stored function to its declared type. Its arguments are the
// value and a literal with a ColumnType as JSON.
const DeclaredFunction = Prefix + "declared"

// ParseDeclaration reads the value of DeclarationOption for a column that is stored in the given type. Errors are
// 22023, and those of Validate.
func ParseDeclaration(text, column string, storage *types.T) (*Declaration, error) {
	d := &Declaration{}
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for option %q of column %q",
		DeclarationOption, column)
	if err := json.Unmarshal([]byte(text), d); err != nil || len(d.Default) == 1 {
		return nil, invalid
	}
	if d.OnUpdate && ClassOf(storage) != Datetime {
		return nil, invalid
	}
	if d.Type.Name == "" && !d.Type.HasMembers() {
		return d, nil
	}
	if err := d.Type.Validate(column); err != nil {
		return nil, err
	}
	wanted := d.Type.Storage()
	if wanted.OID != storage.DeclaredOID() || wanted.Typmod != storage.Typmod {
		return nil, invalid.WithDetail("The type %s is stored as %s.", &d.Type, wanted)
	}
	return d, nil
}

// Describes reports whether t can be the declared type of a query's column. That need not have the type of Storage,
// because an unsigned result may be computed in a narrower one.
func (t *ColumnType) Describes(column *types.T) bool {
	class := ClassOf(column)
	return class == ClassOf(t.Storage()) || (t.IsUnsignedInteger() && class <= Decimal)
}

// maxLengths is the largest length or precision that each type accepts.
var maxLengths = map[string]int{
	"char": 255, "binary": 255, "varchar": 65535, "varbinary": 65535, "bit": 64, "decimal": MaxPrecision,
	"float": 255, "double": 255,
}

// Validate fails with 42611 if the name, length, scale or members of a type are invalid.
func (t *ColumnType) Validate(column string) error {
	wrong := func(number int, what string) error {
		return Error(number, pgerror.InvalidColumnDefinition, "%s for %s", what, strings.TrimSpace(t.Name+" "+column))
	}
	temporal, enumerated := strings.Contains(t.Name, "time"), t.Name == "enum" || t.Name == "set"
	switch most, bounded := maxLengths[t.Name]; {
	case t.Storage() == types.Text && !enumerated && largeBytes[t.Name] == 0, enumerated != t.HasMembers(),
		strings.Contains(strings.Join(t.Members, ""), "\x00"):
		return wrong(1064, "An invalid definition")
	case temporal && t.Scale > 6, t.Name == "decimal" && t.Length > most:
		return wrong(1426, "Too-big precision")
	case t.Length < 0, t.Name == "bit" && (t.Length == 0 || t.Length > most), t.Name == "decimal" && t.Length == 0:
		return wrong(1439, "Invalid length")
	case bounded && t.Length > most:
		return wrong(1074, "Invalid length")
	case t.Scale < 0, t.Scale > MaxScale:
		return wrong(1425, "Too big scale")
	case !temporal && t.Scale > t.Length:
		return wrong(1427, "A scale above the precision")
	case t.Name == "set" && (len(t.Members) > 63 || strings.Contains(strings.Join(t.Members, ""), ",")):
		return wrong(1097, "Too many members, or one with a comma,")
	case len(slices.Compact(slices.Sorted(slices.Values(t.Members)))) < len(t.Members):
		return wrong(1291, "A duplicated member")
	}
	return nil
}

// HasMembers reports whether t, which may be nil, is an ENUM or a SET.
func (t *ColumnType) HasMembers() bool { return t != nil && len(t.Members) > 0 }

// IsUnsignedInteger reports whether t, which may be nil, is an integer type with UNSIGNED.
func (t *ColumnType) IsUnsignedInteger() bool {
	return t != nil && t.Unsigned && integerBits[t.Name] > 0
}

// IsYear reports whether t, which may be nil, is YEAR.
func (t *ColumnType) IsYear() bool { return t != nil && t.Name == "year" }

// Mark returns the storage type of a value that has the type t, which may be nil. The result carries t if expressions
// treat it differently than the storage type.
func (t *ColumnType) Mark(storage *types.T) *types.T {
	if t.HasMembers() || t.IsUnsignedInteger() || t.IsYear() {
		return storage.WithDialect(t)
	}
	return storage.WithDialect(nil)
}

// DeclaredType returns the type that Mark has attached to a storage type, or nil.
func DeclaredType(storage *types.T) *ColumnType {
	t, _ := storage.Dialect.(*ColumnType)
	return t
}

// CollationParameter is the storage parameter with the default collation of a table. Its value is a result of
// SubstituteCollation, or BinaryCharset if the table's strings are binary.
const (
	CollationParameter = "mysql_collation"
	BinaryCharset      = "binary"
)

// The collations that substitute for all of MySQL's.
const (
	InsensitiveCollation = "utf8mb4_0900_ai_ci"
	SensitiveCollation   = "utf8mb4_0900_as_cs"
	BinaryCollation      = "utf8mb4_bin"
)

// SubstituteCollation returns the collation that substitutes for one of MySQL's. Errors are 0A000 and 42704.
func SubstituteCollation(name string) (string, error) {
	switch name = strings.ToLower(name); {
	case strings.HasSuffix(name, "_as_ci"):
		return "", pgerror.Unsupported("the collation " + name)
	case strings.HasSuffix(name, "_ci"):
		return InsensitiveCollation, nil
	case strings.HasSuffix(name, "_cs"):
		return SensitiveCollation, nil
	case strings.HasSuffix(name, "_bin"), name == BinaryCharset:
		return BinaryCollation, nil
	}
	return "", Error(1273, pgerror.UndefinedObject, "Unknown collation: '%s'", name)
}

// CollationInCatalog returns the name that a result of SubstituteCollation has in pg_collation.
func CollationInCatalog(substitute string) []string {
	if substitute == SensitiveCollation {
		return []string{"und-x-icu"}
	}
	return []string{substitute}
}

// CollationOf returns MySQL's name for the collation of a collatable type.
func CollationOf(t *types.T) string {
	switch {
	case t.CollatesLike(Text):
		return InsensitiveCollation
	case t.Collation.IsLinguistic():
		return SensitiveCollation
	}
	return BinaryCollation
}

// BinaryName returns the name of the binary type that corresponds to a string type, such as varbinary for varchar and
// blob for text. It returns any other name unchanged.
var BinaryName = strings.NewReplacer("char", "binary", "text", "blob").Replace

// ViewSource is a CREATE VIEW statement, and what it has meant.
type ViewSource struct {
	// Text is empty if only Reads is known, as for a view of PostgreSQL's dialect.
	Text string `json:"text"`
	Mode Mode   `json:"mode,omitempty"`
	// Columns are the names of the query's own columns, to which a * has been expanded.
	Columns []string `json:"columns"`
	// Reads has the names that the view used when it was last orphaned.
	Reads []Read `json:"reads,omitempty"`
}

// Read is a relation or one of its columns, with the Meaning of that column's type. For anything else, such as a
// function, it has only the OID in Object.
type Read struct {
	Schema   string `json:"schema"`
	Relation string `json:"relation"`
	Column   string `json:"column,omitempty"`
	Meaning  string `json:"meaning,omitempty"`
	Object   uint32 `json:"object,omitempty"`
}

// HasSameNames reports whether two reads differ at most in their meaning.
func (r Read) HasSameNames(other Read) bool {
	other.Meaning = r.Meaning
	return r == other
}

// Meaning returns equal texts for two types if the same conversions suit both, as for two lengths of VARCHAR, or two
// lists of members.
func Meaning(t *types.T) string {
	class, declared := ClassOf(t), DeclaredType(t)
	scale, _ := ScaleOf(t)
	if class.IsTemporal() {
		scale = fractionDigits(t)
	}
	return fmt.Sprint(int(class), scale, declared.HasMembers(), declared.IsUnsignedInteger(), declared.IsYear())
}
