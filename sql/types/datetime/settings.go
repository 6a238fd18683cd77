package datetime

import (
	"time"
)

// DateStyle is how dates are printed.
type DateStyle uint8

// The date styles.
const (
	ISODates DateStyle = iota
	PostgresDates
	SQLDates
	GermanDates
)

// DateOrder is the field order for parsing ambiguous dates, and for printing in some styles.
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

// Settings holds what the text forms of dates, times and intervals depend on. The zero value has PostgreSQL's defaults
// and the time zone UTC.
type Settings struct {
	// Location is the setting TimeZone. Nil means UTC.
	Location *time.Location
	// Now is the timestamptz that input such as "today" refers to.
	Now           int64
	DateStyle     DateStyle
	DateOrder     DateOrder
	IntervalStyle IntervalStyle
}

func (s Settings) location() *time.Location {
	if s.Location == nil {
		return time.UTC
	}
	return s.Location
}
