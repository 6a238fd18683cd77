package types

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Context is what the value of an expression may depend on besides its
// arguments. A session has one and changes it between statements; it is not
// safe for concurrent use. The zero value has PostgreSQL's defaults and UTC.
type Context struct {
	Ctx context.Context
	// StatementTime and TransactionTime are timestamptz values: µs since
	// 2000-01-01 UTC.
	StatementTime, TransactionTime int64
	// Now is clock_timestamp(); nil: the machine's clock.
	Now func() int64
	// Location is the setting TimeZone; nil: UTC.
	Location *time.Location
	// DateStyle and DateOrder are the two halves of the setting DateStyle.
	DateStyle        DateStyle
	DateOrder        DateOrder
	IntervalStyle    IntervalStyle
	ExtraFloatDigits ExtraFloatDigits
	// ByteaEscape is bytea_output = escape; else it is hex.
	ByteaEscape bool
	Random      *rand.Rand // nil: the process's source
	// session is read through Session. background is set in the copy that a background call uses.
	session    SessionFunctions
	background *backgroundCall
	// Abandoned takes the calls that a canceled statement leaves running. If it is nil, no call is abandoned.
	Abandoned *AbandonedCalls
	// Budget limits the memory of large values; nil: there is no limit. See Reserve.
	Budget Budget
	// Reservation holds the memory that the running call reserves. It may be nil.
	Reservation *Reservation
	// Call is set anew for each call of a function.
	Call Call
	// Warn takes what is wrong with a value where a function can go on with another. It returns the
	// error if the statement must fail instead, as it does where Warn is nil. It must be safe for
	// concurrent use: copies of the Context have it too.
	Warn func(*pgerror.Error) error
}

// Call says where a function's call stands among those for other rows, so that
// what costs a round trip can be done for all of them at once.
type Call struct {
	First bool // no row of these was computed before
	Rows  int  // that are still to be computed, this one included
}

// DateStyle is how dates are printed.
type DateStyle uint8

// The date styles.
const (
	ISODates DateStyle = iota
	PostgresDates
	SQLDates
	GermanDates
)

// DateOrder is how ambiguous dates are read, and printed in some styles.
type DateOrder uint8

// The date orders.
const (
	MonthDayYear DateOrder = iota
	DayMonthYear
	YearMonthDay
)

// IntervalStyle is how intervals are printed.
type IntervalStyle uint8

// The interval styles.
const (
	PostgresIntervals IntervalStyle = iota
	PostgresVerboseIntervals
	SQLStandardIntervals
	ISO8601Intervals
)

// ExtraFloatDigits is the setting extra_float_digits less 1, so that the zero
// value is PostgreSQL's default: floats in their shortest exact form. Below 0
// digits are rounded away.
type ExtraFloatDigits int8

// Interrupted returns an error once the statement has been canceled or has timed out. It costs an atomic load, so a
// computation that can take long calls it at each step.
func (c *Context) Interrupted() error {
	if c == nil || c.Ctx == nil {
		return nil
	}
	return c.Ctx.Err()
}

// SetSession sets the value that Session returns.
func (c *Context) SetSession(s SessionFunctions) { c.session = s }

// Session returns the running session, or nil if there is none. A call that has asked for the session is no longer
// abandoned when its statement is canceled, so it must call Interrupted if it goes on to work for long.
func (c *Context) Session() SessionFunctions {
	if c == nil || c.session == nil || c.background != nil && !c.background.attach() {
		return nil
	}
	return c.session
}

// Setting returns the value of a setting. It reports false if there is no such setting or no session.
func (c *Context) Setting(name string) (value string, ok bool) {
	if c != nil && c.session != nil {
		c.background.unlessAbandoned(func() { value, ok = c.session.Setting(c.Statement(), name) })
	}
	return value, ok
}

// Statement returns the context of the running statement. It is never nil.
func (c *Context) Statement() context.Context {
	if c == nil || c.Ctx == nil {
		return context.Background()
	}
	return c.Ctx
}

func (c *Context) location() *time.Location {
	if c == nil || c.Location == nil {
		return time.UTC
	}
	return c.Location
}

// postgresEpoch is 2000-01-01 in seconds of Unix.
const postgresEpoch = 946684800

// TimestampOf returns the timestamptz value of a moment.
func TimestampOf(t time.Time) int64 { return (t.Unix()-postgresEpoch)*1e6 + int64(t.Nanosecond()/1000) }

// TimeOf returns the moment of a finite timestamptz value, in UTC.
func TimeOf(timestamp int64) time.Time {
	seconds, micros := floorDivide(timestamp, 1e6)
	return time.Unix(seconds+postgresEpoch, micros*1000).UTC()
}

// ClockTime returns the present moment as a timestamptz value.
func (c *Context) ClockTime() int64 {
	if c == nil || c.Now == nil {
		return TimestampOf(time.Now())
	}
	return c.Now()
}

func floorDivide(a, b int64) (quotient, remainder int64) {
	quotient, remainder = a/b, a%b
	if remainder < 0 {
		quotient, remainder = quotient-1, remainder+b
	}
	return quotient, remainder
}
