package functions

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// defaultPrivileges lists the privileges that the owner and PUBLIC have on a new object (table 5.2 of PostgreSQL's
// manual). The key is the letter that identifies the kind of object in a call of acldefault.
var defaultPrivileges = map[string]struct{ owner, public string }{
	"c": {},               // column
	"r": {"arwdDxtm", ""}, // table or view
	"s": {"rwU", ""},      // sequence
	"d": {"CTc", "Tc"},    // database
	"f": {"X", "X"},       // function
	"l": {"U", "U"},       // language
	"L": {"rw", ""},       // large object
	"n": {"UC", ""},       // schema
	"p": {"sA", ""},       // setting
	"t": {"C", ""},        // tablespace
	"F": {"U", ""},        // foreign-data wrapper
	"S": {"U", ""},        // foreign server
	"T": {"U", "U"},       // type
}

// defaultACL is acldefault, which returns the privileges that a NULL in an ACL column of the catalogs stands for.
func defaultACL(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
	privileges, ok := defaultPrivileges[a[0].S]
	if !ok {
		return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized objtype abbreviation: %s", a[0].S)
	}
	owner, err := aclRole(ctx, s, a[1].I)
	if err != nil {
		return types.DNull, err
	}
	if ctx.Version.Major() < 17 {
		privileges.owner = strings.TrimSuffix(privileges.owner, "m")
	}
	var items []types.Datum
	if privileges.public != "" {
		items = append(items, types.String("="+privileges.public+"/"+owner))
	}
	if privileges.owner != "" {
		items = append(items, types.String(owner+"="+privileges.owner+"/"+owner))
	}
	return arrayOf(types.ACLItem, items), nil
}

type aclPrivilege struct {
	letter byte
	name   string
}

// aclPrivileges lists the privileges in the order in which aclexplode returns them.
var aclPrivileges = []aclPrivilege{
	{'a', "INSERT"}, {'r', "SELECT"}, {'w', "UPDATE"}, {'d', "DELETE"}, {'D', "TRUNCATE"}, {'x', "REFERENCES"},
	{'t', "TRIGGER"}, {'X', "EXECUTE"}, {'U', "USAGE"}, {'C', "CREATE"}, {'T', "TEMPORARY"}, {'c', "CONNECT"},
	{'s', "SET"}, {'A', "ALTER SYSTEM"}, {'m', "MAINTAIN"},
}

// aclRole returns the name of a role as an aclitem has it.
func aclRole(ctx *types.Context, s types.SessionFunctions, role int64) (string, error) {
	name, found, err := s.RoleName(ctx.Ctx, types.OID(role))
	if !found {
		name = strconv.FormatInt(role, 10)
	}
	return types.QuoteACLRole(name), err
}

// makeACLItem is makeaclitem(grantee, grantor, privilege, grantable).
func makeACLItem(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
	grantee, granteeErr := aclRole(ctx, s, a[0].I)
	grantor, grantorErr := aclRole(ctx, s, a[1].I)
	if a[0].I == 0 {
		grantee = "" // PUBLIC
	}
	granted := make([]string, len(aclPrivileges))
	for name := range strings.SplitSeq(a[2].S, ",") {
		name = strings.TrimSpace(name)
		i := slices.IndexFunc(aclPrivileges, func(p aclPrivilege) bool {
			return strings.EqualFold(name, p.name) || (p.letter == 'T' && strings.EqualFold(name, "TEMP"))
		})
		if i < 0 {
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized privilege type: \"%s\"", name)
		}
		granted[i] = string(aclPrivileges[i].letter) + strings.Repeat("*", int(a[3].I))
	}
	return types.String(grantee + "=" + strings.Join(granted, "") + "/" + grantor), cmp.Or(granteeErr, grantorErr)
}

// aclItemPattern matches the grantee, the privileges and the grantor of an aclitem.
var aclItemPattern = regexp.MustCompile(`^("(?:[^"]|"")*"|\w*)=([A-Za-z*]*)/("(?:[^"]|"")*"|\w+)$`)

// explodeACL is aclexplode, which returns a row for each privilege of each item.
func explodeACL(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
	role := func(name string) (types.Datum, error) {
		if name == "" {
			return types.Int(0), nil // PUBLIC
		}
		if name[0] != '"' && strings.Trim(name, "0123456789") != "" {
			name = `"` + name + `"` // An aclitem does not quote capital letters.
		}
		return types.Parse(ctx, types.Regrole, name)
	}
	rows := &SliceRows{}
	for _, item := range a[0].Array().Elems {
		if item.Null {
			return nil, pgerror.New(pgerror.NullValueNotAllowed, "ACL arrays must not contain null values")
		}
		parts := aclItemPattern.FindStringSubmatch(item.S)
		if parts == nil {
			return nil, pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for type aclitem: %q",
				item.S)
		}
		grantee, err := role(parts[1])
		if err != nil {
			return nil, err
		}
		grantor, err := role(parts[3])
		if err != nil {
			return nil, err
		}
		if err := ctx.Reserve(int64(len(parts[2])) * aclRowBytes); err != nil {
			return nil, err
		}
		for _, p := range aclPrivileges {
			if i := strings.IndexByte(parts[2], p.letter); i >= 0 {
				grantable := types.Bool(strings.HasPrefix(parts[2][i+1:], "*"))
				rows.Rows = append(rows.Rows, []types.Datum{grantor, grantee, types.String(p.name), grantable})
			}
		}
	}
	return rows, nil
}

// aclRowBytes is the memory of one row of aclexplode.
const aclRowBytes = 256
