package catalog

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

// IndexOfName returns the index of the first occurrence of name in text, at or after from, that is not followed by more
// identifier characters. It returns -1 if there is none.
func IndexOfName(text, name string, from int) int {
	for {
		i := strings.Index(text[from:], name)
		if i < 0 {
			return -1
		}
		at := from + i
		from = at + len(name)
		if from == len(text) || !isNamePart(text[from]) {
			return at
		}
	}
}

func isNamePart(c byte) bool {
	return c == '_' || c == '.' || c == '"' || c == '$' ||
		c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= 0x80
}

// MentionsType reports whether stored SQL has a cast to a type. Earlier releases stored the types of the schema public
// without the schema name.
func MentionsType(text string, t *Type) bool {
	return IndexOfName(text, "::"+t.qualifiedName(), 0) >= 0 ||
		t.Form != RowForm && IndexOfName(text, "::"+t.SQLName(), 0) >= 0
}

// qualifiedCast matches a cast to a type with a qualified name in stored SQL.
var qualifiedCast = regexp.MustCompile(`::((?:[\w$]+|(?:"[^"]*")+)\.(?:[\w$]+|(?:"[^"]*")+))`)

// QualifiedCastsIn returns the qualified names of the types to which stored SQL casts.
func QualifiedCastsIn(text string) (names []Name) {
	if !strings.Contains(text, ".") {
		return nil
	}
	for _, found := range qualifiedCast.FindAllStringSubmatch(text, -1) {
		if parts := SplitIdentifier(found[1]); len(parts) == 2 {
			names = append(names, Name{Schema: parts[0], Object: parts[1]})
		}
	}
	return names
}

// relationConstant matches a regclass constant in stored SQL.
var relationConstant = regexp.MustCompile(`'((?:[^']|'')+)'::regclass`)

// RelationsIn returns the relations that stored SQL refers to in regclass constants. A constant holds either an ID or,
// as in the default of a serial column, a qualified name.
func RelationsIn(text string) (ids []ID, names []Name) {
	if !strings.Contains(text, "::regclass") {
		return nil, nil
	}
	for _, found := range relationConstant.FindAllStringSubmatch(text, -1) {
		if id, err := strconv.ParseUint(found[1], 10, 32); err == nil {
			if id >= uint64(FirstUserID) {
				ids = append(ids, ID(id))
			}
		} else if parts := SplitIdentifier(strings.ReplaceAll(found[1], "''", "'")); len(parts) == 2 {
			names = append(names, Name{Schema: parts[0], Object: parts[1]})
		}
	}
	return ids, names
}

// FunctionsIn returns the functions of users and extensions that stored SQL calls, each once. Operators, collations
// and text search objects count as functions.
func FunctionsIn(text string) (ids []ID) {
	replaceFunctions(text, func(id ID) string {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
		return ""
	})
	return ids
}

// Mentions reports whether stored SQL has a cast to d, if that is a type, or calls d, if it is a function.
func Mentions(text string, d Descriptor) bool {
	if t, ok := d.(*Type); ok {
		return MentionsType(text, t)
	}
	return slices.Contains(FunctionsIn(text), d.Head().ID)
}

// quotedOrFunction matches a string constant, a quoted identifier, or a reference to a user-defined operator, function,
// collation or text search object in stored SQL. A reference has the ID in one of three submatches.
var quotedOrFunction = regexp.MustCompile(`'(\d+)'::reg(?:config|dictionary)\b|(?:'[^']*')+|"[^"]*"|OPERATOR\(` +
	storedReference + `\.[^)]+\)|\b` + storedReference)

const storedReference = types.StoredFunctions + `\."(\d+)"`

// replaceFunctions returns stored SQL with the name of each user-defined function replaced by the result of name.
func replaceFunctions(text string, name func(ID) string) string {
	if !strings.Contains(text, types.StoredFunctions) && !strings.Contains(text, "'::regconfig") &&
		!strings.Contains(text, "'::regdictionary") {
		return text
	}
	return quotedOrFunction.ReplaceAllStringFunc(text, func(found string) string {
		id, err := strconv.ParseUint(cmp.Or(quotedOrFunction.FindStringSubmatch(found)[1:]...), 10, 32)
		_, cast, isConstant := strings.Cut(found, "'::")
		switch {
		case err != nil || isConstant && ID(id) < FirstUserID:
			return found
		case isConstant:
			return "'" + strings.ReplaceAll(name(ID(id)), "'", "''") + "'::" + cast
		}
		return name(ID(id))
	})
}

// SplitIdentifier splits a possibly quoted and qualified name.
func SplitIdentifier(s string) (names []string) {
	for {
		var name []byte
		if s != "" && s[0] == '"' {
			i := 1
			for ; i < len(s); i++ {
				if s[i] == '"' {
					if i+1 < len(s) && s[i+1] == '"' {
						i++
					} else {
						break
					}
				}
				name = append(name, s[i])
			}
			if i >= len(s) {
				return nil
			}
			s = s[i+1:]
		} else {
			i := 0
			for i < len(s) && s[i] != '.' {
				ch := s[i]
				if ch >= 'A' && ch <= 'Z' {
					ch += 'a' - 'A'
				}
				name = append(name, ch)
				i++
			}
			s = s[i:]
		}
		if len(name) == 0 {
			return nil
		}
		names = append(names, string(name))
		if s == "" {
			return names
		}
		if s[0] != '.' {
			return nil
		}
		s = s[1:]
	}
}
