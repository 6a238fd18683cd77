package types

import (
	"math/big"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

// plainNumber removes the underscores between the digits of a number, and converts an integer with the prefix 0x, 0o or
// 0b to decimal (PostgreSQL manual, "Numeric Constants"). It returns other text unchanged. The error is 22003.
func plainNumber(s string) (string, error) {
	if hasBasePrefix(strings.TrimLeft(s, "+-")) {
		const maxNumericBits = 435_412 // 131,072 decimal digits
		if len(s) > 2*maxNumericBits {
			return s, pgerror.New(pgerror.NumericValueOutOfRange, "value overflows numeric format")
		}
		n, ok := new(big.Int).SetString(s, 0)
		if !ok {
			return s, nil
		}
		return n.String(), nil
	}
	for i := range len(s) {
		if s[i] == '_' && (i == 0 || i == len(s)-1 || !ascii.IsDigit(s[i-1]) || !ascii.IsDigit(s[i+1])) {
			return s, nil
		}
	}
	return strings.ReplaceAll(s, "_", ""), nil
}

func hasBasePrefix(s string) bool {
	return len(s) > 2 && s[0] == '0' && strings.IndexByte("xXoObB", s[1]) >= 0
}
