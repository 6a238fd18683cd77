package functions

import (
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

func defineMoney(d Definitions) {
	d.Scalar("cash_words(money)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(amountInWords(a[0].I)), nil
	})
	d.Aggregate("sum(money)", Always(func() types.Accumulator {
		add := types.Functions("cash_pl")[0].Eval
		return &fold{
			combine: func(ctx *types.Context, a, b types.Datum) (types.Datum, error) {
				return add(ctx, []types.Datum{a, b})
			},
		}
	}))
}

var (
	smallNumbers = strings.Fields(
		"zero one two three four five six seven eight nine ten eleven twelve thirteen fourteen fifteen sixteen " +
			"seventeen eighteen nineteen",
	)
	tens = strings.Fields("- - twenty thirty forty fifty sixty seventy eighty ninety")
)

// numberInWords spells out a number below one thousand.
func numberInWords(n uint64) string {
	rest := n % 100
	below := smallNumbers[min(rest, 19)]
	if rest >= 20 {
		below = tens[rest/10]
		if rest%10 != 0 {
			below += " " + smallNumbers[rest%10]
		}
	}
	switch {
	case n < 100:
		return below
	case rest == 0:
		return smallNumbers[n/100] + " hundred"
	case rest <= 10 || rest < 20:
		return smallNumbers[n/100] + " hundred and " + below
	}
	return smallNumbers[n/100] + " hundred " + below
}

func amountInWords(cents int64) string {
	var b strings.Builder
	amount := uint64(cents)
	if cents < 0 {
		amount = -amount
		b.WriteString("minus ")
	}
	dollars := amount / 100
	for _, power := range []struct {
		size uint64
		name string
	}{{1e15, " quadrillion "}, {1e12, " trillion "}, {1e9, " billion "}, {1e6, " million "},
		{1e3, " thousand "}, {1, ""}} {
		if n := dollars / power.size % 1000; n > 0 {
			b.WriteString(numberInWords(n) + power.name)
		}
	}
	if dollars == 0 {
		b.WriteString("zero")
	}
	if b.WriteString(" dollars and "); dollars == 1 {
		b.Reset()
		b.WriteString(map[bool]string{true: "minus "}[cents < 0] + "one dollar and ")
	}
	b.WriteString(numberInWords(amount % 100))
	if b.WriteString(" cents"); amount%100 == 1 {
		return capitalized(strings.TrimSuffix(b.String(), "s"))
	}
	return capitalized(b.String())
}

func capitalized(s string) string { return strings.ToUpper(s[:1]) + s[1:] }
