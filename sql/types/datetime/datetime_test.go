package datetime

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/harness/tier"
)

// The results of PostgreSQL are in the tests of sql/types, which reach this package through the SQL types.

func TestCalendarAgreesWithGo(t *testing.T) {
	for days := int64(-800_000); days < 800_000; days += 17 {
		want := time.Date(2000, 1, 1+int(days), 0, 0, 0, 0, time.UTC)
		year, month, day := DateOf(days)
		if year != want.Year() || month != int(want.Month()) || day != want.Day() || DaysOf(year, month, day) != days {
			t.Fatalf("day %d is %d-%d-%d, want %s", days, year, month, day, want)
		}
	}
}

func TestOutputCanBeRead(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	signed := func(n int64) int64 { return random.Int64N(2*n) - n }
	zone, err := LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for range 2000 {
		env := Settings{
			Location: zone, DateStyle: DateStyle(random.IntN(4)), DateOrder: DayMonthYear,
			IntervalStyle: IntervalStyle(random.IntN(4)),
		}
		instant := signed(7000 * MicrosPerDay)
		text := string(AppendTimestampTZ(nil, env, instant))
		if got, err := ParseTimestampTZ(env, text); got != instant || err != nil {
			t.Errorf("%s is read as %d, %v, want %d", text, got, err, instant)
		}
		days := signed(1_000_000)
		text = string(AppendDate(nil, env, days))
		if got, err := ParseDate(env, text); got != days || err != nil {
			t.Errorf("%s is read as %d, %v, want %d", text, got, err, days)
		}
		v := Interval{Months: int32(signed(30)), Days: int32(signed(3)), Micros: signed(MicrosPerDay)}
		text = string(AppendInterval(nil, env, v))
		if got, err := ParseInterval(env, text, -1); got != v || err != nil {
			t.Errorf("%s is read as %v, %v, want %v", text, got, err, v)
		}
	}
}
