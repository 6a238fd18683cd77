// Package cron parses the schedules of jobs and computes their times. Parse reads those of pg_cron, and ParseRecurrence
// those of backups, which it translates into the former. Schedules are immutable.
package cron

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Schedule is a parsed schedule. Its rules are those of Vixie cron, which pg_cron follows.
type Schedule struct {
	// Every is the interval of a schedule such as "5 seconds". If it is set, the other fields are not.
	Every                             time.Duration
	minute, hour, day, month, weekday field
	// lastDay is set if the day is "$".
	lastDay bool
}

// field is one of the five fields of a schedule.
type field struct {
	values uint64 // has a bit for each value
	star   bool   // set if the field begins with "*"
}

func (f field) has(value int) bool { return f.values>>value&1 != 0 }

const maxScheduleBytes = 999

var (
	seconds = regexp.MustCompile(`(?i)^\s*0*([1-9]|[1-5]\d)\s*seconds?\s*$`)
	aliases = map[string]string{
		"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
		"@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
	}
	monthNames   = strings.Fields("jan feb mar apr may jun jul aug sep oct nov dec")
	weekdayNames = strings.Fields("sun mon tue wed thu fri sat")
)

// Parse returns error 22023 if a schedule is invalid, and 0A000 for @reboot.
func Parse(text string) (s Schedule, _ error) {
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid schedule: %s", text).
		WithHint("Use cron format (e.g. 5 4 * * *), or interval format '[1-59] seconds'")
	if len(text) > maxScheduleBytes {
		return s, invalid
	}
	match := seconds.FindStringSubmatch(text)
	text = strings.TrimSpace(text)
	words := strings.Fields(cmp.Or(aliases[text], text))
	switch {
	case match != nil:
		n, err := strconv.Atoi(match[1])
		return Schedule{Every: time.Duration(n) * time.Second}, err
	case text == "@reboot" || text == "@restart":
		return s, pgerror.Unsupported("the schedule " + text).WithDetail("A cluster does not restart as a whole.")
	case len(words) != 5:
		return s, invalid
	}
	s.lastDay = words[2] == "$"
	valid := s.minute.parse(words[0], 0, 59, nil) && s.hour.parse(words[1], 0, 23, nil) &&
		(s.lastDay || s.day.parse(words[2], 1, 31, nil)) && s.month.parse(words[3], 1, 12, monthNames) &&
		s.weekday.parse(words[4], 0, 7, weekdayNames)
	if !valid {
		return s, invalid
	}
	s.weekday.values |= s.weekday.values >> 7 // Sunday is both 0 and 7.
	return s, nil
}

// ParseRecurrence is like Parse for the dialect of Kubernetes, which backups use. It has "@every 15m" for intervals.
// The error is 22023 if the text is invalid.
func ParseRecurrence(text string) (Schedule, error) {
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid recurrence %q", text).
		WithHint("Use a cron expression in UTC, such as '30 2 * * *', or @hourly, @daily, @weekly or '@every 15m'.")
	if interval, ok := strings.CutPrefix(strings.TrimSpace(text), "@every "); ok {
		every, err := time.ParseDuration(interval)
		if err != nil || every < 0 {
			return Schedule{}, invalid
		}
		return Schedule{Every: max(every.Truncate(time.Second), time.Second)}, nil
	}
	words := strings.Fields(text)
	if len(words) == 5 {
		for i, bounds := range [][2]int{{0, 59}, {0, 23}, {1, 31}, {1, 12}, {0, 6}} {
			words[i] = translateField(words[i], bounds[0], bounds[1])
		}
	}
	s, err := Parse(strings.Join(words, " "))
	if err != nil {
		return s, invalid
	}
	return s, nil
}

// translateField rewrites a field of a recurrence for Parse. In that dialect, "?" is "*", a step can follow a single
// value and can exceed the field's range, and "*" with a step restricts the days.
func translateField(text string, low, high int) string {
	var items []string
	for item := range strings.SplitSeq(strings.ReplaceAll(text, "?", "*"), ",") {
		span, stride, _ := strings.Cut(item, "/")
		step, err := strconv.Atoi(stride)
		if span == "*" && err == nil && step > 1 {
			span = strconv.Itoa(low)
		}
		first, _, isRange := strings.Cut(span, "-")
		switch {
		case item == "*", item == "*/1":
			return "*"
		case err != nil:
			items = append(items, item)
		case step > high:
			items = append(items, first)
		case isRange:
			items = append(items, item)
		default:
			items = append(items, fmt.Sprintf("%s-%d/%d", first, high, step))
		}
	}
	return strings.Join(items, ",")
}

// parse reads a list of values and ranges, and reports whether it is valid. names stand for the values from low on.
func (f *field) parse(text string, low, high int, names []string) bool {
	number := func(word string) int {
		if n, err := strconv.ParseUint(word, 10, 8); err == nil {
			return int(n)
		}
		return low + slices.Index(names, strings.ToLower(word)) // An unknown word is out of range.
	}
	f.star = text[0] == '*'
	for item := range strings.SplitSeq(text, ",") {
		span, stride, hasStep := strings.Cut(item, "/")
		from, to, isRange := strings.Cut(span, "-")
		first, last := number(from), number(from)
		if span == "*" {
			first, last, isRange = low, high, true
		} else if isRange {
			last = number(to)
		}
		if !hasStep {
			stride = "1"
		}
		step, err := strconv.ParseUint(stride, 10, 8)
		if err != nil || step == 0 || int(step) > high || (hasStep && !isRange) {
			return false
		}
		if first < low || last < first || last > high {
			return false
		}
		for value := first; value <= last; value += int(step) {
			f.values |= 1 << value
		}
	}
	return true
}

// Next returns the first scheduled time after t, or the zero time if there is none, as for the 30th of February.
func (s *Schedule) Next(t time.Time, zone *time.Location) time.Time {
	if s.Every > 0 {
		return t.Truncate(time.Second).Add(s.Every)
	}
	const day = 24 * time.Hour
	const longestCycle = 41 // years until the 29th of February falls on the same weekday again
	end := t.AddDate(longestCycle, 0, 0)
	for t = t.Truncate(time.Minute).Add(time.Minute).In(zone); t.Before(end); {
		switch wall := wallClock(t); {
		case !s.hasDay(wall.Add(-day)) && !s.hasDay(wall) && !s.hasDay(wall.Add(day)):
			t = t.Add(day / 2)
		case s.firesAt(t):
			return t.UTC()
		default:
			t = t.Add(time.Minute)
		}
	}
	return time.Time{}
}

// wallClock returns the time in UTC that reads as t does in its zone.
func wallClock(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// firesAt reports whether a whole minute is a scheduled time. A job with a fixed hour and minute runs once on a day on
// which the clocks change: as soon as they have passed its time. Other jobs follow the clocks.
func (s *Schedule) firesAt(t time.Time) bool {
	matches := func(w time.Time) bool { return s.minute.has(w.Minute()) && s.hour.has(w.Hour()) && s.hasDay(w) }
	if s.minute.star || s.hour.star {
		return matches(wallClock(t))
	}
	changed, _ := t.ZoneBounds()
	previous, beforeChange := wallClock(t.Add(-time.Minute)), wallClock(changed.Add(-time.Minute))
	for w := wallClock(t); w.After(previous) && w.After(beforeChange); w = w.Add(-time.Minute) {
		if matches(w) {
			return true
		}
	}
	return false
}

// hasDay reports whether a date matches. If both the day and the weekday are restricted, either suffices.
func (s *Schedule) hasDay(wall time.Time) bool {
	if !s.month.has(int(wall.Month())) {
		return false
	}
	day := s.day.has(wall.Day()) || (s.lastDay && wall.AddDate(0, 0, 1).Day() == 1)
	weekday := s.weekday.has(int(wall.Weekday()))
	if s.day.star || s.weekday.star {
		return day && weekday
	}
	return day || weekday
}
