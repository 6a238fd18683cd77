package mysqltypes

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"net/netip"
	"strings"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Version is the result of VERSION(). It names the MySQL version whose behavior Cairn follows.
const Version = "8.0.36-Cairn"

// otherFunctions are the comparison, hash, information and miscellaneous functions (sections 14.4, 14.13, 14.15 and
// 14.23).
var otherFunctions = []function{
	{"interval", "nn*", anInteger, intervalOf, seesNulls},

	{"md5", "s", aText, func(c *call) types.Datum { return c.digest(md5.New) }, plain},
	{"sha sha1", "s", aText, func(c *call) types.Datum { return c.digest(sha1.New) }, plain},
	{"sha2", "si", aText, func(c *call) types.Datum {
		return c.digest(
			map[int64]func() hash.Hash{
				0: sha256.New, 224: sha256.New224, 256: sha256.New, 384: sha512.New384, 512: sha512.New,
			}[c.integer(1)],
		)
	}, plain},

	{
		"connection_id", "", anInteger,
		ofSession(func(c *call, _ Session) types.Datum { return types.Int(int64(c.ctx.Session().BackendPID())) }),
		stable,
	},
	{
		"current_user", "", aText,
		ofSession(func(c *call, _ Session) types.Datum { return types.String(c.ctx.Session().CurrentUser() + "@%") }),
		stable,
	},
	{
		"user session_user system_user", "", aText,
		ofSession(func(c *call, _ Session) types.Datum { return types.String(c.ctx.Session().SessionUser() + "@%") }),
		stable,
	},
	{"database schema", "", aText, ofSession(currentDatabase), stable},
	{
		"last_insert_id", "", anInteger,
		ofSession(func(_ *call, s Session) types.Datum { return types.Int(s.LastInsertID()) }), stable,
	},
	{"last_insert_id", "i", anInteger, ofSession(func(c *call, s Session) types.Datum {
		s.SetLastInsertID(c.integer(0))
		return types.Int(c.integer(0))
	}), volatile},
	{
		"row_count", "", anInteger, ofSession(func(_ *call, s Session) types.Datum { return types.Int(s.RowCount()) }),
		stable,
	},
	{"version", "", aText, func(*call) types.Datum { return types.String(Version) }, stable},

	{"bin_to_uuid", "s|i", aText, func(c *call) types.Datum {
		id, err := uuid.FromBytes([]byte(c.text(0)))
		if err == nil && c.optionalInteger(1, 0) != 0 {
			id = uuid.UUID([]byte(string(id[4:8]) + string(id[2:4]) + string(id[:2]) + string(id[8:])))
		}
		return c.ofUUID(id.String(), err)
	}, plain},
	{"inet_aton", "s", anInteger, func(c *call) types.Datum {
		if address := c.address(); address.Is4() {
			return types.Int(int64(binary.BigEndian.Uint32(address.AsSlice())))
		}
		return types.DNull
	}, plain},
	{"inet_ntoa", "i", aText, func(c *call) types.Datum {
		n := c.integer(0)
		return types.Datum{
			S: netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, uint32(n)))).String(), Null: n>>32 != 0,
		}
	}, plain},
	{"inet6_aton", "s", someBytes, func(c *call) types.Datum {
		return types.Datum{S: string(c.address().AsSlice()), Null: !c.address().IsValid()}
	}, plain},
	{"inet6_ntoa", "s", aText, func(c *call) types.Datum {
		address, ok := netip.AddrFromSlice([]byte(c.text(0)))
		return types.Datum{S: address.String(), Null: !ok}
	}, plain},
	{"is_ipv4", "s", anInteger, func(c *call) types.Datum { return types.Bool(c.address().Is4()) }, plain},
	{"is_ipv6", "s", anInteger, func(c *call) types.Datum { return types.Bool(c.address().Is6()) }, plain},
	{
		"is_uuid", "s", anInteger, func(c *call) types.Datum { return types.Bool(uuid.Validate(c.text(0)) == nil) },
		plain,
	},
	{"sleep", "d", anInteger, sleep, volatile},
	{"uuid", "", aText, func(c *call) types.Datum {
		id, err := uuid.NewUUID()
		return c.checked(types.String(id.String()), err)
	}, stateless},
	{"uuid_to_bin", "s|i", someBytes, func(c *call) types.Datum {
		id, err := uuid.Parse(c.text(0))
		if c.optionalInteger(1, 0) != 0 { // Put the slowest-changing parts of the timestamp first.
			return c.ofUUID(string(id[6:8])+string(id[4:6])+string(id[:4])+string(id[8:]), err)
		}
		return c.ofUUID(string(id[:]), err)
	}, plain},
}

func intervalOf(c *call) types.Datum {
	if c.values[0].Null {
		return types.Int(-1)
	}
	i := 1
	for c.has(i) && (c.values[i].Null || c.double(i) <= c.double(0)) {
		i++
	}
	return types.Int(int64(i - 1))
}

func (c *call) digest(newHash func() hash.Hash) types.Datum {
	if newHash == nil {
		return types.DNull
	}
	h := newHash()
	h.Write([]byte(c.text(0)))
	return types.String(hex.EncodeToString(h.Sum(nil)))
}

// IsCurrentDatabase reports whether a name is that of DATABASE() or its synonym.
func IsCurrentDatabase(function string) bool {
	return function == Prefix+"database" || function == Prefix+"schema"
}

// currentDatabase returns the first schema of the search path, because a MySQL database is a schema.
func currentDatabase(c *call, _ Session) types.Datum {
	schemas, err := c.ctx.Session().SearchPath(c.ctx.Ctx, false)
	if len(schemas) == 0 {
		return c.checked(types.DNull, err)
	}
	return types.String(schemas[0])
}

// address parses the first argument as an IP address. It returns the zero value if that fails.
func (c *call) address() netip.Addr {
	if address, err := netip.ParseAddr(c.text(0)); err == nil && !strings.Contains(c.text(0), "%") {
		return address
	}
	return netip.Addr{}
}

func (c *call) ofUUID(value string, err error) types.Datum {
	if err != nil {
		return c.fail(
			Error(1411, pgerror.InvalidTextRepresentation, "Incorrect string value: '%s' for a UUID",
				clipped(c.text(0))),
		)
	}
	return types.String(value)
}

func sleep(c *call) types.Datum {
	if c.ctx.Ctx == nil || c.double(0) < 0 {
		return c.fail(Error(1210, pgerror.InvalidParameterValue, "Incorrect arguments to sleep"))
	}
	if err := hlc.Sleep(c.ctx.Ctx, c.seconds(0, 1e9)); err != nil {
		return c.fail(err)
	}
	return types.Int(0)
}
