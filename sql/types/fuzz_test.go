package types

import (
	"math/big"
	"strconv"
	"testing"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/json"
	"github.com/cairndb/cairn/sql/types/limit"
)

// FuzzParseBinary checks that any binary input is either rejected or can be printed, compared and sent back.
func FuzzParseBinary(f *testing.F) {
	for i, typ := range All() {
		for _, text := range []string{
			"1", "{1,NULL}", "[1,3)", "{[1,3)}", "2024-02-29 01:00", "(1,2),(3,4)", "10.0.0.0/8", "a & !b",
		} {
			if d, err := Parse(nil, typ, text); err == nil {
				b, _ := AppendBinary(nil, typ, d)
				f.Add(uint8(i), b)
				break
			}
		}
	}
	f.Fuzz(func(t *testing.T, which uint8, b []byte) {
		typ := All()[int(which)%len(All())]
		d, err := ParseBinary(nil, typ, b)
		if err != nil {
			return
		}
		sent, err := AppendBinary(nil, typ, d)
		if err != nil {
			t.Fatalf("%s: %v", typ, err)
		}
		again, err := ParseBinary(nil, typ, sent)
		if err != nil || typ.Text(nil, d) != typ.Text(nil, again) || Compare(typ, d, again) != 0 ||
			HashTo(0, typ, d) != HashTo(0, typ, again) {
			t.Errorf("%s %s doesn't come back from %x: %v", typ, typ.Text(nil, d), sent, err)
		}
	})
}

// FuzzNumeric checks that numeric arithmetic gives the exact rational result, rounded to the result's scale.
func FuzzNumeric(f *testing.F) {
	f.Add("1", "3")
	f.Add("-9223372036854775808", "0.000001")
	f.Add("99999999999999999999.5", "-7e20")
	fraction := func(d *apd.Decimal) *big.Rat {
		r, _ := new(big.Rat).SetString(Numeric.Text(nil, Decimal(d)))
		return r
	}
	f.Fuzz(func(t *testing.T, left, right string) {
		a, errA := Parse(nil, Numeric, left)
		b, errB := Parse(nil, Numeric, right)
		if errA != nil || errB != nil {
			return
		}
		x, y := fraction(a.Decimal()), fraction(b.Decimal())
		if x != nil && y != nil && x.Cmp(y) != Compare(Numeric, a, b) {
			t.Errorf("%s and %s are in the wrong order", left, right)
		}
		for operator, exact := range map[string]func(z, x, y *big.Rat) *big.Rat{
			"+": (*big.Rat).Add, "-": (*big.Rat).Sub, "*": (*big.Rat).Mul, "/": (*big.Rat).Quo,
		} {
			bound, err := ResolveOperator(operator, Numeric, Numeric)
			if err != nil {
				t.Fatal(err)
			}
			got, err := bound.Eval(nil, []Datum{a, b})
			if err != nil || x == nil || y == nil { // overflow, zero, NaN
				continue
			}
			want, _ := new(big.Rat).SetString(exact(new(big.Rat), x, y).FloatString(int(-got.Decimal().Exponent)))
			if want.Cmp(fraction(got.Decimal())) != 0 {
				t.Errorf("%s %s %s = %s, want %s", left, operator, right, got.Decimal(), want)
			}
		}
	})
}

// FuzzJSONPath checks that the printed form of a path, which is what gets stored, parses and finds the same values as
// the original.
func FuzzJSONPath(f *testing.F) {
	f.Add(`strict $.a[0 to last] ? (@ > 1 && !exists(@.b)).type()`, `{"a": [1, 2.5, {"b": null}]}`)
	f.Add(`-$.**{1 to 2}.keyvalue().value.double() % 2`, `[{"x": "1e3"}]`)
	f.Add(`($ like_regex "^a" flag "i" || $ starts with $v) is unknown`, `"Ab"`)
	f.Fuzz(func(t *testing.T, text, document string) {
		path, errPath := Parse(nil, JSONPath, text)
		target, errTarget := Parse(nil, JSONB, document)
		if errPath != nil || errTarget != nil || validText([]byte(text+" "+document)) != nil {
			return
		}
		want, _, _ := QueryJSONPath(nil, false, target.S, text, PathVariables{JSON: `{"v": "A"}`}, true)
		got, _, _ := QueryJSONPath(nil, false, target.S, path.S, PathVariables{JSON: `{"v": "A"}`}, true)
		if _, err := Parse(nil, JSONPath, path.S); err != nil || len(got) != len(want) {
			t.Errorf("%s is printed as %s, which finds %d values instead of %d: %v", text, path.S, len(got),
				len(want), err)
		}
	})
}

// FuzzJSONParts checks that scanning JSON text finds the same values as parsing it.
func FuzzJSONParts(f *testing.F) {
	f.Add(` { "a" : [1, "]"], "b\"\u0041": {"c": ":"}, "a": null } `)
	f.Add(`[[], {}, "\\", 1e3 ]`)
	f.Fuzz(func(t *testing.T, text string) {
		v, err := json.ParseJSONB(text)
		if err != nil {
			return
		}
		// The input function writes the normal form without a tree.
		want, wantErr := v.AppendJSONB(nil)
		if got, err := json.Normalize(limit.None, text); err == nil && (wantErr != nil || got != string(want)) {
			t.Errorf("%s is read as %s, want %s: %v", text, got, want, wantErr)
		}
		check := func(step, want string) {
			if got, err := jsonAt(nil, ascii.TrimSpace(text), []Datum{String(step)}, false); got != want || err != nil {
				t.Errorf("%s of %s is %s, want %s: %v", step, text, got, want, err)
			}
		}
		for _, field := range v.Fields {
			check(field.Key, v.Field(field.Key).Raw)
		}
		for i, item := range v.Items {
			check(strconv.Itoa(i), item.Raw)
			check(strconv.Itoa(i-len(v.Items)), item.Raw)
		}
	})
}
