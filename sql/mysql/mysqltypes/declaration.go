package mysqltypes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// DeclaredFunction converts a parameter or the result of a stored function to its declared type. Its arguments are the
// value and a literal with a ColumnType as JSON.
const DeclaredFunction = Prefix + "declared"

// ParseDeclaration reads the value of catalog.DialectParameter for a column that is stored in the given type. Errors
// are 22023, and those of Validate.
func ParseDeclaration(text, column string, storage *types.T) (*declaration.Column, error) {
	d := &declaration.Column{}
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for option %q of column %q",
		catalog.DialectParameter, column)
	if err := json.Unmarshal([]byte(text), d); err != nil || len(d.Default) == 1 {
		return nil, invalid
	}
	if d.OnUpdate && ClassOf(storage) != Datetime {
		return nil, invalid
	}
	if d.Type.Name == "" && !d.Type.HasMembers() {
		return d, nil
	}
	if err := Validate(&d.Type, column); err != nil {
		return nil, err
	}
	wanted := Storage(&d.Type)
	if wanted.OID != storage.DeclaredOID() || wanted.Typmod != storage.Typmod {
		return nil, invalid.WithDetail("The type %s is stored as %s.", Format(&d.Type), wanted)
	}
	return d, nil
}

// Describes reports whether t can be the declared type of a query's column. That need not have the type of Storage,
// because an unsigned result may be computed in a narrower one.
func Describes(t *declaration.Type, column *types.T) bool {
	class := ClassOf(column)
	return class == ClassOf(Storage(t)) || (t.IsUnsignedInteger() && class <= Decimal)
}

// maxLengths is the largest length or precision that each type accepts.
var maxLengths = map[string]int{
	"char": 255, "binary": 255, "varchar": 65535, "varbinary": 65535, "bit": 64, "decimal": MaxPrecision,
	"float": 255, "double": 255,
}

// Validate fails with 42611 if the name, length, scale or members of a type are invalid.
func Validate(t *declaration.Type, column string) error {
	wrong := func(number int, what string) error {
		return Error(number, pgerror.InvalidColumnDefinition, "%s for %s", what, strings.TrimSpace(t.Name+" "+column))
	}
	temporal, enumerated := strings.Contains(t.Name, "time"), t.Name == "enum" || t.Name == "set"
	switch most, bounded := maxLengths[t.Name]; {
	case Storage(t) == types.Text && !enumerated && largeBytes[t.Name] == 0, enumerated != t.HasMembers(),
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

// BinaryCharset is the value of catalog.CollationParameter for a table whose strings are binary. Its other values are
// results of SubstituteCollation.
const BinaryCharset = "binary"

// DefaultCollation returns the value of a table's catalog.CollationParameter, or else MySQL's default. Tables of
// PostgreSQL's dialect and of release 0.1.0 have none.
func DefaultCollation(t *catalog.Table) (name string, isRecorded bool) {
	name, isRecorded = t.Parameter(catalog.CollationParameter)
	return cmp.Or(name, InsensitiveCollation), isRecorded
}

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

// Meaning returns equal texts for two types if the same conversions suit both, as for two lengths of VARCHAR, or two
// lists of members.
func Meaning(t *types.T) string {
	class, declared := ClassOf(t), t.Dialect
	scale, _ := ScaleOf(t)
	if class.IsTemporal() {
		scale = fractionDigits(t)
	}
	return fmt.Sprint(int(class), scale, declared.HasMembers(), declared.IsUnsignedInteger(), declared.IsYear())
}
