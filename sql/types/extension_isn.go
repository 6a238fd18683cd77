package types

import (
	"strings"

	"github.com/cairndb/cairn/sql/types/extension/isn"
)

// The types of the extension isn have the even OIDs in this range, and their arrays the odd ones. Their datums are
// integers that hold an isn.Number.
const firstProductNumberOID, lastProductNumberOID OID = 8000, 8014

// ProductNumberTypes are ean13 and then the other types of the extension isn.
var ProductNumberTypes = func() (all []*T) {
	for oid := firstProductNumberOID; oid <= lastProductNumberOID; oid += 2 {
		all = append(all, builtin(oid, IntFamily))
	}
	return all
}()

// WeakProductNumbers is the setting under which the types of isn accept a wrong check digit.
const WeakProductNumbers = "isn.weak"

// IsProductNumber reports whether t is one of the ProductNumberTypes.
func (t *T) IsProductNumber() bool {
	return t.OID >= firstProductNumberOID && t.OID <= lastProductNumberOID && t.Family == IntFamily
}

// ProductKind returns the standard of one of the ProductNumberTypes.
func (t *T) ProductKind() isn.Kind {
	if t.OID == firstProductNumberOID {
		return isn.EAN13
	}
	return isn.Kind(strings.ToUpper(strings.TrimSuffix(t.Name, "13")))
}

func parseProductNumber(ctx *Context, t *T, text string) (Datum, error) {
	n, err := t.ProductKind().Parse(text, func() bool {
		weak, _ := ctx.Setting(WeakProductNumbers)
		return weak == "on"
	})
	return Int(int64(n)), err
}

func appendProductNumber(b []byte, t *T, d Datum) []byte {
	return append(b, isn.Number(d.I).Format(!strings.HasSuffix(t.Name, "13"))...)
}
