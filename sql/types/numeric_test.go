package types

import "testing"

// TestShortNumeric checks that the fast path agrees with Parse.
func TestShortNumeric(t *testing.T) {
	const modifiers = 4 // the offset that PostgreSQL adds to a typmod
	texts := []string{
		"0", "-0", "7", "-12.5", "12.50", ".5", "5.", "0.05", "999.99", "-999.99", "1000", "99999999999999.99",
		"123456789012345678", "1234567890123456789", "00000000000000000001", "", "-", ".", "-.", "1.2.3", "1e3", " 1",
		"+1", "NaN", "12.345", "0.00123",
	}
	read := 0
	for _, typmod := range []int32{
		-1, 5<<16 | 2, 15<<16 | 2, 18<<16 | 9, 18<<16 | 18, 30<<16 | 2, 3<<16 | 5, 5<<16 | 0x7fe,
	} {
		n := Numeric
		if typmod >= 0 {
			n = Numeric.WithTypmod(typmod + modifiers)
		}
		for _, text := range texts {
			coefficient, scale, ok := ShortNumeric(n, []byte(text))
			if !ok {
				continue
			}
			read++
			want, err := Parse(&Context{}, n, text)
			if err != nil {
				t.Errorf("%q as %v is read, and must fail: %v", text, n, err)
				continue
			}
			d := want.Decimal()
			got := d.Coeff.Int64()
			if d.Negative {
				got = -got
			}
			if got != coefficient || -d.Exponent != scale {
				t.Errorf("%q as %v: %d / 10^%d, not %s", text, n, coefficient, scale, d)
			}
		}
	}
	if read < 40 {
		t.Errorf("only %d of the texts are read", read)
	}
}
