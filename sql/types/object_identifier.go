package types

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/decimal"
)

// maxObjectNameBytes is the longest input that the reg* types accept. The limit exists because parsing and looking up a
// name cannot be canceled. It is enough for any function's signature.
const maxObjectNameBytes = 64 << 10

// parseReg is the input function of the reg* types. It accepts an object's name or OID.
func parseReg(ctx *Context, t *T, text string) (Datum, error) {
	if text == "-" && t.OID != RegoperOID && t.OID != RegoperatorOID { // The minus sign is an operator.
		return Int(0), nil
	}
	if text != "" && ascii.SpanOf(text, ascii.IsDigit) == len(text) {
		d, err := parseOID(OIDType, text)
		return d, err
	}
	if len(text) > maxObjectNameBytes {
		return DNull, pgerror.Newf(pgerror.ProgramLimitExceeded, "name of type %s is too long", t.SQLName)
	}
	d, err := objectNamed(ctx, t, text)
	undefined := []string{pgerror.UndefinedTable, pgerror.UndefinedObject, pgerror.UndefinedFunction}
	if err == nil || t.OID == RegoperatorOID || !slices.Contains(undefined, pgerror.Code(err)) {
		return d, err
	}
	// As in PostgreSQL, a missing schema is reported in place of the object.
	if dot := indexOutsideQuotes(text, '.'); dot > 0 && indexOutsideQuotes(text[dot+1:], '.') < 0 {
		_, missing := objectNamed(ctx, Regnamespace, text[:dot])
		if pgerror.Code(missing) == pgerror.InvalidSchemaName {
			return DNull, missing
		}
	}
	return DNull, err
}

// objectNamed resolves the name of an object for the input function of a reg* type.
func objectNamed(ctx *Context, t *T, text string) (Datum, error) {
	switch t.OID {
	case RegtypeOID:
		named, err := ParseTypeName(text)
		if ctx.Session() != nil && !IsTypeKeyword(text) {
			oid, ok, failed := ctx.Session().ObjectByName(ctx.Statement(), t, text)
			isRefused := failed != nil && pgerror.Code(failed) == pgerror.FeatureNotSupported
			if ok || isRefused || (failed != nil && pgerror.Code(err) == pgerror.UndefinedObject) {
				return Int(int64(oid)), failed
			}
		}
		if err != nil {
			return DNull, err
		}
		return Int(int64(named.OID)), nil
	case RegprocOID, RegprocedureOID:
		return parseRegproc(ctx, t, text)
	case RegoperOID, RegoperatorOID:
		return parseRegoper(ctx, t, text)
	case RegcollationOID:
		names, _, err := splitQualifiedName(text)
		if err != nil {
			return DNull, err
		}
		c, err := CollationNamed(names...)
		if err != nil && ctx.Session() != nil {
			oid, _, err := ctx.Session().ObjectByName(ctx.Statement(), t, text)
			return Int(int64(oid)), err
		}
		return Int(int64(Text.WithCollation(c, false).CollationOID())), err
	case RegconfigOID, RegdictionaryOID:
		return parseTextSearch(ctx, t, text)
	}
	if ctx.Session() == nil {
		return DNull, pgerror.Newf(pgerror.FeatureNotSupported,
			"a name of type %s can only be read in a session", t.SQLName)
	}
	oid, ok, err := ctx.Session().ObjectByName(ctx.Statement(), t, text)
	if err != nil {
		return DNull, err
	}
	if !ok {
		return DNull, missingObject(t, text)
	}
	return Int(int64(oid)), nil
}

func missingObject(t *T, text string) error {
	names, _, err := splitQualifiedName(text)
	if err != nil {
		return err
	}
	name := strings.Join(names, ".")
	switch t.OID {
	case RegclassOID:
		return pgerror.Newf(pgerror.UndefinedTable, "relation \"%s\" does not exist", name)
	case RegnamespaceOID:
		return pgerror.Newf(pgerror.InvalidSchemaName, "schema \"%s\" does not exist", name)
	}
	return pgerror.Newf(pgerror.UndefinedObject, "role \"%s\" does not exist", name)
}

// indexOutsideQuotes returns the index of the first c in text that is not inside double quotes or parentheses, or -1.
func indexOutsideQuotes(text string, c byte) int {
	quoted, depth := false, 0
	for i := range len(text) {
		switch {
		case text[i] == '"':
			quoted = !quoted
		case quoted:
		case text[i] == c && depth == 0:
			return i
		case text[i] == '(':
			depth++
		case text[i] == ')':
			depth--
		}
	}
	return -1
}

// splitSignature parses "name(type, type)". It returns the OIDs of the types.
func splitSignature(ctx *Context, text string) (name string, args []OID, err error) {
	open := indexOutsideQuotes(text, '(')
	if open < 0 {
		return "", nil, pgerror.New(pgerror.InvalidTextRepresentation, "expected a left parenthesis")
	}
	if !strings.HasSuffix(ascii.TrimSpace(text), ")") {
		return "", nil, pgerror.New(pgerror.InvalidTextRepresentation, "expected a right parenthesis")
	}
	body := ascii.TrimSpace(text[open+1:])
	for rest := ascii.TrimSpace(body[:len(body)-1]); rest != ""; {
		part := rest
		if comma := indexOutsideQuotes(rest, ','); comma < 0 {
			rest = ""
		} else {
			part, rest = rest[:comma], ascii.TrimSpace(rest[comma+1:])
			if rest == "" {
				return "", nil, pgerror.New(pgerror.InvalidTextRepresentation, "expected a type name")
			}
		}
		part = ascii.TrimSpace(part)
		if strings.EqualFold(part, "none") {
			continue
		}
		t, err := parseReg(ctx, Regtype, part)
		if err != nil {
			return "", nil, err
		}
		args = append(args, OID(t.I))
	}
	return text[:open], args, nil
}

// takes reports whether the overload's parameters have the types with the given OIDs.
func (o *Overload) takes(args []OID) bool {
	return slices.EqualFunc(o.Args, args, func(t *T, oid OID) bool { return t.DeclaredOID() == oid })
}

// functionsNamed returns the built-in and user-defined functions with a possibly qualified name.
func functionsNamed(ctx *Context, name string) (found []*Overload, _ error) {
	names, _, err := splitQualifiedName(name)
	if err != nil {
		return nil, err
	}
	schema, plain := "", names[len(names)-1]
	if len(names) > 1 {
		schema = names[len(names)-2]
	}
	if schema == "" || schema == "pg_catalog" {
		found = slices.Clone(functionsByName[plain])
	}
	if ctx.Session() == nil || (schema == "pg_catalog" && len(memberFunctions[plain]) == 0) {
		return found, nil
	}
	defined, err := ctx.Session().RoutinesNamed(ctx.Statement(), schema, plain)
	builtIn := found
	for i := 0; i < len(defined) && err == nil; i++ {
		if !slices.ContainsFunc(builtIn, func(o *Overload) bool { return sameDeclaredTypes(o.Args, defined[i].Args) }) {
			found = append(found, defined[i])
		}
	}
	return found, err
}

func parseRegproc(ctx *Context, t *T, text string) (_ Datum, err error) {
	name, args := text, []OID(nil)
	if t.OID == RegprocedureOID {
		if name, args, err = splitSignature(ctx, text); err != nil {
			return DNull, err
		}
	}
	found, err := functionsNamed(ctx, name)
	if err != nil {
		return DNull, err
	}
	found = slices.DeleteFunc(found, func(o *Overload) bool { return t.OID == RegprocedureOID && !o.takes(args) })
	switch {
	case len(found) == 0:
		return DNull, pgerror.Newf(pgerror.UndefinedFunction, "function \"%s\" does not exist", text)
	case len(found) > 1:
		return DNull, pgerror.Newf(pgerror.AmbiguousFunction, "more than one function named \"%s\"", text)
	}
	return Int(int64(found[0].OID)), nil
}

func parseRegoper(ctx *Context, t *T, text string) (Datum, error) {
	name, args := text, []OID(nil)
	if t.OID == RegoperatorOID {
		var err error
		if name, args, err = splitSignature(ctx, text); err != nil {
			return DNull, err
		}
	}
	var found []*Overload
	var schema string
	name = ascii.TrimSpace(name)
	if dot := strings.LastIndexByte(name, '.'); dot >= 0 {
		names, _, err := splitQualifiedName(name[:dot])
		if err != nil {
			return DNull, err
		}
		schema, name = names[len(names)-1], name[dot+1:]
	}
	var operators []*Overload
	if ctx.Session() != nil {
		var err error
		if operators, err = ctx.Session().OperatorsNamed(ctx.Statement(), schema, name); err != nil {
			return DNull, err
		}
	}
	if schema == "" || schema == "pg_catalog" {
		operators = append(operators, operatorsByName[name]...)
	}
	for _, o := range operators {
		if t.OID == RegoperOID || o.takes(args) {
			found = append(found, o)
		}
	}
	switch {
	case len(found) == 0:
		return DNull, pgerror.Newf(pgerror.UndefinedFunction, "operator does not exist: %s", text)
	case len(found) > 1:
		return DNull, pgerror.Newf(pgerror.AmbiguousFunction, "more than one operator named %s", text)
	}
	return Int(int64(found[0].OID)), nil
}

// QualifyType calls ObjectFunctions.QualifyType if there is a session.
func QualifyType(ctx *Context, t *T, name string) string {
	if ctx.Session() == nil {
		return name
	}
	return ctx.Session().QualifyType(ctx.Statement(), t, name)
}

func appendReg(b []byte, ctx *Context, t *T, d Datum) []byte {
	if d.I == 0 && t.OID != RegoperOID && t.OID != RegoperatorOID {
		return append(b, '-')
	}
	oid := OID(d.I)
	needsSchema := oid.IsOfExtension() && ctx.Session() != nil
	switch t.OID {
	case RegtypeOID:
		if named, ok := builtins[oid]; ok {
			return append(b, QualifyType(ctx, named, named.SQLName)...)
		}
	case RegprocOID, RegprocedureOID:
		if o, ok := functionsByOID[oid]; ok && !needsSchema {
			return appendSignature(append(b, QuoteIdentifier(o.Name)...), o, t.OID == RegprocedureOID, false)
		}
	case RegcollationOID:
		if name, ok := collationNames()[oid]; ok {
			return append(b, QuoteIdentifier(name)...)
		}
	case RegconfigOID, RegdictionaryOID:
		if name, ok := textSearchNames()[t.OID][d.I]; ok {
			return append(b, name...)
		}
	case RegoperOID, RegoperatorOID:
		if o, ok := operatorsByOID[oid]; ok && !needsSchema {
			return appendSignature(append(b, o.Name...), o, t.OID == RegoperatorOID, true)
		}
	}
	// Skip the catalog lookup once the statement is canceled, because printing an array of OIDs does one lookup per
	// element.
	if ctx.Session() != nil && ctx.Interrupted() == nil {
		if name, ok, err := ctx.Session().ObjectName(ctx.Statement(), t, oid); err == nil && ok {
			return append(b, name...)
		}
	}
	return strconv.AppendInt(b, d.I, 10)
}

func appendSignature(b []byte, o *Overload, with, operator bool) []byte {
	if !with {
		return b
	}
	b = append(b, '(')
	if operator && len(o.Args) == 1 {
		b = append(b, "NONE,"...)
	}
	for i, t := range o.Args {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, t.SQLName...)
	}
	return append(b, ')')
}

func parseLSN(text string) (Datum, error) {
	high, low, ok := strings.Cut(text, "/")
	if ok && len(high) <= 8 && len(low) <= 8 {
		h, err := strconv.ParseUint(high, 16, 32)
		l, err2 := strconv.ParseUint(low, 16, 32)
		if err == nil && err2 == nil {
			return Int(int64(h<<32 | l)), nil
		}
	}
	return DNull, invalidInput(PgLSN, text)
}

func appendLSN(b []byte, v int64) []byte {
	return fmt.Appendf(b, "%X/%X", uint64(v)>>32, uint64(v)&math.MaxUint32)
}

// addToLSN adds a number of bytes to a pg_lsn, or subtracts it if sign is negative.
func addToLSN(lsn int64, by *apd.Decimal, sign int) (Datum, error) {
	if isNaN(by) {
		what := "add NaN to"
		if sign < 0 {
			what = "subtract NaN from"
		}
		return DNull, pgerror.New(pgerror.InvalidParameterValue, "cannot "+what+" pg_lsn")
	}
	position := new(apd.Decimal)
	position.Coeff.SetUint64(uint64(lsn))
	sum, err := addSigned(position, by, sign < 0)
	if err != nil {
		return DNull, err
	}
	if sum.Form == apd.Finite {
		sum = decimal.Round(sum, 0)
		if sum.Coeff.IsUint64() && !sum.Negative {
			return Int(int64(sum.Coeff.Uint64())), nil
		}
	}
	return DNull, pgerror.New(pgerror.InvalidParameterValue, "pg_lsn out of range")
}

func defineObjects() {
	define("text_regclass", func(ctx *Context, a []Datum) (Datum, error) { return parseReg(ctx, Regclass, a[0].S) })
	for name, sign := range map[string]int{"pg_lsn_pli": 1, "numeric_pl_pg_lsn": 1, "pg_lsn_mii": -1} {
		define(name, func(_ *Context, a []Datum) (Datum, error) {
			if name == "numeric_pl_pg_lsn" {
				a = []Datum{a[1], a[0]}
			}
			return addToLSN(a[0].I, a[1].Decimal(), sign)
		})
	}
	define("pg_lsn_mi", func(_ *Context, a []Datum) (Datum, error) {
		high, low := NumericFromInt(0), NumericFromInt(0)
		high.Coeff.SetUint64(uint64(a[0].I))
		low.Coeff.SetUint64(uint64(a[1].I))
		d, err := SubtractNumeric(high, low)
		return Decimal(d), err
	})
}

// QuoteACLRole returns the name of a role as an aclitem has it: in double quotes unless it consists of ASCII letters,
// digits and underscores.
func QuoteACLRole(name string) string {
	if strings.ContainsFunc(name, func(r rune) bool {
		isAlphanumeric := r <= unicode.MaxASCII && ascii.IsAlphanumeric(byte(r))
		return r != '_' && !isAlphanumeric
	}) {
		return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	return name
}

// aclItemText matches the grantee, the privileges and the grantor in the input of an aclitem.
var aclItemText = regexp.MustCompile(
	`^\s*(?:(?:group|user)\s+)?("(?:[^"]|"")*"|\w*)\s*=([A-Za-z*]*)(?:/\s*("(?:[^"]|"")*"|\w+))?\s*$`)

// aclLetters are the letters of the privileges, in the order in which an aclitem has them.
const aclLetters = "arwdDxtXUCTcsAm"

// parseACLItem reads an aclitem, which is stored as its canonical text.
func parseACLItem(ctx *Context, text string) (Datum, error) {
	parts := aclItemText.FindStringSubmatch(text)
	if parts == nil {
		return DNull, invalidInput(ACLItem, text)
	}
	if strings.Trim(parts[2], aclLetters+"*") != "" {
		return DNull, pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid mode character: must be one of %q",
			aclLetters)
	}
	if parts[3] == "" {
		return DNull, pgerror.Unsupported("an aclitem without a grantor")
	}
	var roles [2]string
	for i, name := range []string{parts[1], parts[3]} {
		if strings.HasPrefix(name, `"`) {
			name = strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
		}
		roles[i] = QuoteACLRole(name)
		if name == "" && i == 0 { // PUBLIC
			continue
		}
		if _, err := Parse(ctx, Regrole, `"`+strings.ReplaceAll(name, `"`, `""`)+`"`); err != nil {
			return DNull, err
		}
	}
	privileges := ""
	for _, letter := range strings.Split(aclLetters, "") {
		if strings.Contains(parts[2], letter+"*") {
			privileges += letter + "*"
		} else if strings.Contains(parts[2], letter) {
			privileges += letter
		}
	}
	return String(roles[0] + "=" + privileges + "/" + roles[1]), nil
}

// NameCharacter computes name[n], which is the byte at a zero-based position.
func NameCharacter(_ *Context, a []Datum) (Datum, error) {
	switch name, n := a[0].S, a[1].I; {
	case n < 0 || n >= int64(Name.Size):
		return DNull, nil
	case n >= int64(len(name)):
		return String(""), nil
	default:
		return String(name[n : n+1]), nil
	}
}

// collationNames returns the names of the collations by their OIDs.
var collationNames = sync.OnceValue(func() map[OID]string {
	names := map[OID]string{}
	for _, c := range append([]*Collation{nil}, Collations()...) {
		oid := Text.WithCollation(c, false).CollationOID()
		names[oid] = cmp.Or(names[oid], c.String())
	}
	return names
})
