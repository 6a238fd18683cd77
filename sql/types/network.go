package types

import (
	"encoding/binary"
	"math"
	"math/bits"
	"net/netip"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

// Network is an inet or cidr value: an address and a prefix length. Its encoding sorts bytewise in PostgreSQL's order:
//
//	family (4 or 6), network address, prefix length, host bits
//
// The host bits are omitted if they are all zero.
type Network struct{ netip.Prefix }

// NetworkOf decodes an inet or cidr datum.
func NetworkOf(d Datum) Network {
	size := net4
	if d.S[0] == 6 {
		size = net6
	}
	var address [16]byte
	copy(address[:], d.S[1:1+size])
	for i := range len(d.S) - size - 2 {
		address[i] |= d.S[size+2+i]
	}
	ip, _ := netip.AddrFromSlice(address[:size])
	return Network{netip.PrefixFrom(ip, int(d.S[1+size]))}
}

const net4, net6 = 4, 16

// Datum returns the value as a datum.
func (n Network) Datum() Datum {
	size, family := net6, byte(6)
	if n.Addr().Is4() {
		size, family = net4, 4
	}
	var buffer [2 + 2*net6]byte
	address := n.Addr().AsSlice()
	network := n.Masked().Addr().AsSlice()
	b := append(append(append(buffer[:0], family), network...), byte(n.Bits()))
	if n.Masked() == n.Prefix {
		return String(string(b))
	}
	for i := range size {
		b = append(b, address[i]&^network[i])
	}
	return String(string(b))
}

// Network returns the value with its host bits cleared.
func (n Network) Network() Network { return Network{n.Masked()} }

// WithBits returns the same address with a different prefix length.
func (n Network) WithBits(bits int) Network { return Network{netip.PrefixFrom(n.Addr(), bits)} }

// MaxBits returns the length of the address in bits: 32 or 128.
func (n Network) MaxBits() int { return n.Addr().BitLen() }

// Map applies change to each byte of the address. host is the host mask of that byte.
func (n Network) Map(change func(address, host byte) byte) Network {
	address := n.Addr().AsSlice()
	for i := range address {
		address[i] = change(address[i], byte(0xff>>min(max(n.Bits()-8*i, 0), 8)))
	}
	ip, _ := netip.AddrFromSlice(address)
	return Network{netip.PrefixFrom(ip, n.Bits())}
}

// HostText returns the address without the prefix length.
func (n Network) HostText() string {
	ip := n.Addr()
	if !ip.Is4() {
		// PostgreSQL also uses dotted notation for an address that begins with 96 zero bits.
		b := ip.As16()
		high, low := binary.BigEndian.Uint64(b[:8]), binary.BigEndian.Uint64(b[8:])
		if high == 0 && low <= math.MaxUint32 && low > math.MaxUint16 {
			return "::" + netip.AddrFrom4([4]byte(b[12:])).String()
		}
	}
	return ip.String()
}

// parseNetwork reads an inet or a cidr.
func parseNetwork(t *T, text string) (Datum, error) {
	cidr := t.OID == CidrOID
	var n Network
	var ok bool
	if strings.Contains(text, ":") {
		n, ok = parseNetwork6(text)
	} else {
		n, ok = parseNetwork4(text, cidr)
	}
	if !ok {
		return DNull, invalidInput(t, text)
	}
	if cidr && n.Masked() != n.Prefix {
		return DNull, pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid cidr value: \"%s\"", text).
			WithDetail("Value has bits set to right of mask.")
	}
	return n.Datum(), nil
}

func parseNetwork6(text string) (Network, bool) {
	address, mask, masked := strings.Cut(text, "/")
	ip, err := netip.ParseAddr(address)
	if err != nil || ip.Zone() != "" {
		return Network{}, false
	}
	width := 128
	if masked {
		if width, err = strconv.Atoi(mask); err != nil || width > 128 {
			return Network{}, false
		}
		hasLeadingZero := mask[0] == '0' && mask != "0"
		if !ascii.IsDigit(mask[0]) || hasLeadingZero {
			return Network{}, false
		}
	}
	return Network{netip.PrefixFrom(ip, width)}, true
}

// parseNetwork4 parses up to four decimal bytes and a prefix length. For a cidr, an omitted prefix length is derived
// from the address class or from the number of bytes given.
func parseNetwork4(text string, cidr bool) (Network, bool) {
	var address [4]byte
	number, mask, masked := strings.Cut(text, "/")
	given, ok := networkBytes(number, cidr, &address)
	if !ok {
		return Network{}, false
	}
	width := 0
	switch {
	case masked:
		for i := range len(mask) {
			if !ascii.IsDigit(mask[i]) || width > 32 {
				return Network{}, false
			}
			width = width*10 + int(mask[i]-'0')
		}
		if mask == "" || width > 32 || (!cidr && width/8 > given) {
			return Network{}, false
		}
	case !cidr:
		width = 32
		if given != 4 {
			return Network{}, false
		}
	default:
		width = max(classBits(address[0]), 8*given)
		if width == 8 && address[0] == 224 {
			width = 4
		}
	}
	return Network{netip.PrefixFrom(netip.AddrFrom4(address), width)}, true
}

// classBits returns the prefix length of an address class (RFC 791).
func classBits(first byte) int {
	switch {
	case first >= 240:
		return 32
	case first >= 224 || first < 128:
		return 8
	case first >= 192:
		return 24
	}
	return 16
}

// networkBytes parses the bytes of an address and returns their number. A cidr may also be one hexadecimal number.
func networkBytes(text string, cidr bool, address *[4]byte) (int, bool) {
	if digits, hexadecimal := strings.CutPrefix(strings.ToLower(text), "0x"); hexadecimal && cidr {
		if len(digits) == 0 || len(digits) > 8 {
			return 0, false
		}
		for i := range len(digits) {
			v, ok := ascii.HexDigit(digits[i])
			if !ok {
				return 0, false
			}
			address[i/2] |= v << (4 * (1 - i%2))
		}
		return (len(digits) + 1) / 2, true
	}
	given := 0
	for part := range strings.SplitSeq(text, ".") {
		v := 0
		for i := range len(part) {
			v = v*10 + int(part[i]) - '0'
			if !ascii.IsDigit(part[i]) || v > 255 {
				return 0, false
			}
		}
		if part == "" || given == 4 {
			return 0, false
		}
		address[given] = byte(v)
		given++
	}
	return given, true
}

func appendNetwork(b []byte, t *T, d Datum) []byte {
	n := NetworkOf(d)
	b = append(b, n.HostText()...)
	if n.Bits() == n.MaxBits() && t.OID == InetOID {
		return b
	}
	return strconv.AppendInt(append(b, '/'), int64(n.Bits()), 10)
}

// NetworkText returns the address with its prefix length, even for a single host.
func NetworkText(d Datum) string { return string(appendNetwork(nil, Cidr, d)) }

// The address family codes of the binary form.
const inet4Wire, inet6Wire = 2, 3

func appendNetworkBinary(b []byte, t *T, d Datum) []byte {
	n := NetworkOf(d)
	family := byte(inet6Wire)
	if n.Addr().Is4() {
		family = inet4Wire
	}
	address := n.Addr().AsSlice()
	return append(append(b, family, byte(n.Bits()), byte(bit(t.OID == CidrOID)), byte(len(address))), address...)
}

func parseNetworkBinary(t *T, b []byte) (Datum, error) {
	if len(b) < 4 {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	size := net4
	switch b[0] {
	case inet4Wire:
	case inet6Wire:
		size = net6
	default:
		return DNull, badBinary("invalid address family in external \"%s\" value", t.Name)
	}
	switch {
	case int(b[1]) > 8*size:
		return DNull, badBinary("invalid bits in external \"%s\" value", t.Name)
	case int(b[3]) != size || len(b) != 4+size:
		return DNull, badBinary("invalid length in external \"%s\" value", t.Name)
	}
	ip, _ := netip.AddrFromSlice(b[4:])
	n := Network{netip.PrefixFrom(ip, int(b[1]))}
	if t.OID == CidrOID && n.Masked() != n.Prefix {
		return DNull, badBinary("invalid external \"cidr\" value").WithDetail("Value has bits set to right of mask.")
	}
	return n.Datum(), nil
}

// contains reports whether n's network contains or equals m's.
func (n Network) contains(m Network) bool {
	return n.Addr().Is4() == m.Addr().Is4() && n.Bits() <= m.Bits() && n.Masked().Contains(m.Addr())
}

// combineNetworks applies op to the corresponding bytes of two addresses.
func combineNetworks(a, b Datum, verb string, op func(x, y byte) byte) (Datum, error) {
	n, m := NetworkOf(a), NetworkOf(b)
	if n.Addr().Is4() != m.Addr().Is4() {
		return DNull, pgerror.Newf(pgerror.InvalidParameterValue, "cannot %s inet values of different sizes", verb)
	}
	x, y := n.Addr().AsSlice(), m.Addr().AsSlice()
	for i := range x {
		x[i] = op(x[i], y[i])
	}
	ip, _ := netip.AddrFromSlice(x)
	return Network{netip.PrefixFrom(ip, max(n.Bits(), m.Bits()))}.Datum(), nil
}

func networkOutOfRange() error {
	return pgerror.New(pgerror.NumericValueOutOfRange, "result is out of range")
}

// addToNetwork adds an integer to an address.
func addToNetwork(d Datum, by int64) (Datum, error) {
	n := NetworkOf(d)
	high, low, size := n.halves()
	low, carry := bits.Add64(low, uint64(by), 0)
	high, carry = bits.Add64(high, uint64(by>>63), carry)
	switch {
	case size == net4 && (high != 0 || low > math.MaxUint32), size == net6 && (carry != 0) != (by < 0):
		return DNull, networkOutOfRange()
	}
	var address [16]byte
	binary.BigEndian.PutUint64(address[:8], high)
	binary.BigEndian.PutUint64(address[8:], low)
	ip, _ := netip.AddrFromSlice(address[16-size:])
	return Network{netip.PrefixFrom(ip, n.Bits())}.Datum(), nil
}

// halves returns the address as a 128-bit number, and its length in bytes.
func (n Network) halves() (high, low uint64, size int) {
	var address [16]byte
	b := n.Addr().AsSlice()
	copy(address[16-len(b):], b)
	return binary.BigEndian.Uint64(address[:8]), binary.BigEndian.Uint64(address[8:]), len(b)
}

func subtractNetworks(a, b Datum) (Datum, error) {
	n, m := NetworkOf(a), NetworkOf(b)
	high, low, size := n.halves()
	otherHigh, otherLow, otherSize := m.halves()
	if size != otherSize {
		return DNull, pgerror.New(pgerror.InvalidParameterValue, "cannot subtract inet values of different sizes")
	}
	low, borrow := bits.Sub64(low, otherLow, 0)
	high, _ = bits.Sub64(high, otherHigh, borrow)
	if int64(high) != int64(low)>>63 {
		return DNull, networkOutOfRange()
	}
	return Int(int64(low)), nil
}

func defineNetworks() {
	defineComparison("network_*", func(_ *Context, a, b Datum) int { return strings.Compare(a.S, b.S) })
	for name, holds := range map[string]func(a, b Network) bool{
		"network_sub":     func(a, b Network) bool { return a.Bits() > b.Bits() && b.contains(a) },
		"network_subeq":   func(a, b Network) bool { return b.contains(a) },
		"network_sup":     func(a, b Network) bool { return a.Bits() < b.Bits() && a.contains(b) },
		"network_supeq":   func(a, b Network) bool { return a.contains(b) },
		"network_overlap": func(a, b Network) bool { return a.contains(b) || b.contains(a) },
	} {
		define(name, func(_ *Context, a []Datum) (Datum, error) {
			return Bool(holds(NetworkOf(a[0]), NetworkOf(a[1]))), nil
		})
	}
	define("inetnot", func(_ *Context, a []Datum) (Datum, error) {
		return NetworkOf(a[0]).Map(func(b, _ byte) byte { return ^b }).Datum(), nil
	})
	define("inetand", func(_ *Context, a []Datum) (Datum, error) {
		return combineNetworks(a[0], a[1], "AND", func(x, y byte) byte { return x & y })
	})
	define("inetor", func(_ *Context, a []Datum) (Datum, error) {
		return combineNetworks(a[0], a[1], "OR", func(x, y byte) byte { return x | y })
	})
	define("inetpl", func(_ *Context, a []Datum) (Datum, error) { return addToNetwork(a[0], a[1].I) })
	define("int8pl_inet", func(_ *Context, a []Datum) (Datum, error) { return addToNetwork(a[1], a[0].I) })
	define("inetmi_int8", func(_ *Context, a []Datum) (Datum, error) {
		if a[1].I == math.MinInt64 {
			return DNull, networkOutOfRange()
		}
		return addToNetwork(a[0], -a[1].I)
	})
	define("inetmi", func(_ *Context, a []Datum) (Datum, error) { return subtractNetworks(a[0], a[1]) })
	define("inet_to_cidr", func(_ *Context, a []Datum) (Datum, error) { return NetworkOf(a[0]).Network().Datum(), nil })
	define("network_show", func(_ *Context, a []Datum) (Datum, error) { return String(NetworkText(a[0])), nil })
}
