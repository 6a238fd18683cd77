// Package datetime implements PostgreSQL's dates, times, timestamps, intervals and time zones: their calendar, their
// text forms and their arithmetic. sql/types wraps the values in datums.
//
//	date          days since 2000-01-01, or Infinity or NegativeInfinity
//	time          microseconds since midnight
//	timetz        a time and an offset, in one number that sorts as they do; see PackTimeTZ
//	timestamp     microseconds since 2000-01-01, or Infinity or NegativeInfinity
//	timestamptz   the same in UTC
//	interval      an Interval
//
// Input is split into fields (tokenize.go), which are then decoded (parse.go, interval_parse.go). A result depends only
// on the arguments and on Settings, and never on the host: the rules of time zones are built in. All functions are safe
// for concurrent use. Invalid input is error 22007 or 22009, and a value that is out of range is 22008 or 22015.
package datetime
