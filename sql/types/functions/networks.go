package functions

import (
	"fmt"
	"math/bits"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func defineNetworks(d Definitions) {
	of := func(f func(n types.Network) types.Datum) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) { return f(types.NetworkOf(a[0])), nil }
	}
	d.Scalar("host(inet)", of(func(n types.Network) types.Datum { return types.String(n.HostText()) }))
	d.Scalar("abbrev(inet)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(types.Inet.Text(ctx, a[0])), nil
	})
	d.Scalar("abbrev(cidr)", of(func(n types.Network) types.Datum { return types.String(abbreviateNetwork(n)) }))
	d.Scalar("family(inet)", of(func(n types.Network) types.Datum {
		if n.Addr().Is4() {
			return types.Int(4)
		}
		return types.Int(6)
	}))
	d.Scalar("masklen(inet)", of(func(n types.Network) types.Datum { return types.Int(int64(n.Bits())) }))
	d.Scalar("network(inet)", of(func(n types.Network) types.Datum { return n.Network().Datum() }))
	d.Scalar("broadcast(inet)", of(func(n types.Network) types.Datum {
		return n.Map(func(address, host byte) byte { return address | host }).Datum()
	}))
	d.Scalar("netmask(inet)", of(func(n types.Network) types.Datum {
		return n.Map(func(_, host byte) byte { return ^host }).WithBits(n.MaxBits()).Datum()
	}))
	d.Scalar("hostmask(inet)", of(func(n types.Network) types.Datum {
		return n.Map(func(_, host byte) byte { return host }).WithBits(n.MaxBits()).Datum()
	}))
	setLength := func(a []types.Datum) (types.Network, error) {
		n, width := types.NetworkOf(a[0]), int(a[1].I)
		if width == -1 {
			width = n.MaxBits()
		}
		if width < 0 || width > n.MaxBits() {
			return n, pgerror.Newf(pgerror.InvalidParameterValue, "invalid mask length: %d", width)
		}
		return n.WithBits(width), nil
	}
	d.Scalar("set_masklen(inet,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		n, err := setLength(a)
		if err != nil {
			return types.DNull, err
		}
		return n.Datum(), nil
	})
	d.Scalar("set_masklen(cidr,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		n, err := setLength(a)
		if err != nil {
			return types.DNull, err
		}
		return n.Network().Datum(), nil
	})
	d.Scalar("inet_same_family(inet,inet)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Bool(a[0].S[0] == a[1].S[0]), nil
	})
	d.Scalar("inet_merge(inet,inet)", mergeNetworks)

	d.Scalar("trunc(macaddr)", text1(func(s string) string { return s[:3] + "\x00\x00\x00" }))
	d.Scalar("trunc(macaddr8)", text1(func(s string) string { return s[:3] + "\x00\x00\x00\x00\x00" }))
	d.Scalar("macaddr8_set7bit(macaddr8)", text1(func(s string) string { return string([]byte{s[0] | 2}) + s[1:] }))
}

// mergeNetworks returns the smallest network that contains both arguments.
func mergeNetworks(_ *types.Context, a []types.Datum) (types.Datum, error) {
	n, m := types.NetworkOf(a[0]), types.NetworkOf(a[1])
	if n.Addr().Is4() != m.Addr().Is4() {
		return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "cannot merge addresses from different families")
	}
	x, y := n.Addr().AsSlice(), m.Addr().AsSlice()
	common := 0
	for i := range x {
		same := bits.LeadingZeros8(x[i] ^ y[i])
		common += same
		if same < 8 {
			break
		}
	}
	return n.WithBits(min(common, n.Bits(), m.Bits())).Network().Datum(), nil
}

// abbreviateNetwork formats a network without the bytes after its prefix.
func abbreviateNetwork(n types.Network) string {
	address := n.Addr().AsSlice()
	suffix := "/" + strconv.Itoa(n.Bits())
	if n.Addr().Is4() {
		parts := []string{"0"}
		for i := range (n.Bits() + 7) / 8 {
			parts = append(parts[:i], strconv.Itoa(int(address[i])))
		}
		return strings.Join(parts, ".") + suffix
	}
	if n.Bits() == 0 {
		return "::" + suffix
	}
	words := make([]int, max((n.Bits()+15)/16, 2))
	for i := range words {
		words[i] = int(address[2*i])<<8 | int(address[2*i+1])
	}
	start, length := longestZeros(words)
	embedded := false // whether the address ends with one of IPv4
	if start == 0 && length != len(words) {
		isMapped := length == 5 && words[5] == 0xffff
		isCompatible := length == 6 || (length == 7 && words[7] > 0xff && words[7]&0xff != 1)
		embedded = isMapped || isCompatible
	}
	var b strings.Builder
	for i, w := range words {
		switch {
		case length > 0 && i >= start && i < start+length:
			if i == start {
				b.WriteByte(':')
			}
			if i == len(words)-1 {
				b.WriteByte(':')
			}
		case embedded && i > 5:
			separator := byte(':')
			if i == 7 {
				separator = '.'
			}
			b.WriteByte(separator)
			b.WriteString(strconv.Itoa(w >> 8))
			if i != 7 || n.Bits() > 120 {
				b.WriteString("." + strconv.Itoa(w&0xff))
			}
		default:
			if b.Len() > 0 {
				b.WriteByte(':')
			}
			fmt.Fprintf(&b, "%x", w)
		}
	}
	return b.String() + suffix
}

// longestZeros finds the longest run of zeros, or the first such run if there is a tie.
func longestZeros(words []int) (start, length int) {
	run := 0
	for i, w := range words {
		run++
		if w != 0 {
			run = 0
		}
		if run > length {
			start, length = i-run+1, run
		}
	}
	return start, length
}
