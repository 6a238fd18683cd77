package functions

import (
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// defaultPrivileges lists the privileges that the owner and PUBLIC have on a new object (table 5.2 of PostgreSQL's
// manual). The key is the letter that identifies the kind of object in a call of acldefault.
var defaultPrivileges = map[string]struct{ owner, public string }{
	"c": {},              // column
	"r": {"arwdDxt", ""}, // table or view
	"s": {"rwU", ""},     // sequence
	"d": {"CTc", "Tc"},   // database
	"f": {"X", "X"},      // function
	"l": {"U", "U"},      // language
	"L": {"rw", ""},      // large object
	"n": {"UC", ""},      // schema
	"p": {"sA", ""},      // setting
	"t": {"C", ""},       // tablespace
	"F": {"U", ""},       // foreign-data wrapper
	"S": {"U", ""},       // foreign server
	"T": {"U", "U"},      // type
}

// defaultACL is acldefault, which returns the privileges that a NULL in an ACL column of the catalogs stands for.
func defaultACL(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
	privileges, ok := defaultPrivileges[a[0].S]
	if !ok {
		return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized objtype abbreviation: %s", a[0].S)
	}
	name, found, err := s.RoleName(ctx.Ctx, types.OID(a[1].I))
	if err != nil {
		return types.DNull, err
	}
	if !found {
		name = strconv.FormatInt(a[1].I, 10)
	}
	owner := types.QuoteACLRole(name)
	var items []types.Datum
	if privileges.public != "" {
		items = append(items, types.String("="+privileges.public+"/"+owner))
	}
	if privileges.owner != "" {
		items = append(items, types.String(owner+"="+privileges.owner+"/"+owner))
	}
	return arrayOf(types.ACLItem, items), nil
}
