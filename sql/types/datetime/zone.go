package datetime

import (
	"cmp"
	_ "embed"
	"encoding/base64"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

//go:embed zones.tsv
var zoneData string

// ZoneRules has the IANA Time Zone Database. The host's copy is never used, because nodes with different rules would
// compute different index entries.
//
//go:embed zone_rules.tsv
var ZoneRules string

type namedZone struct {
	name string
	load func() (*time.Location, error)
}

// namedZones has the zones by their names in lower case.
var namedZones = sync.OnceValue(func() map[string]namedZone {
	zones := map[string]namedZone{}
	for _, r := range pgdata.Rows(ZoneRules) {
		for name := range strings.FieldsSeq(r[0]) {
			load := func() (*time.Location, error) { return decodeZoneRules(name, r[1]) }
			zones[strings.ToLower(name)] = namedZone{name, sync.OnceValues(load)}
		}
	}
	return zones
})

func decodeZoneRules(name, encoded string) (*time.Location, error) {
	if name == "UTC" {
		return time.UTC, nil
	}
	file, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, err
	}
	return time.LoadLocationFromTZData(name, file)
}

// zoneOffsets maps abbreviations in lower case to their offsets in seconds east of UTC.
var zoneOffsets = sync.OnceValue(func() map[string]int {
	offsets := map[string]int{}
	for _, a := range TimeZoneAbbreviations() {
		offsets[strings.ToLower(a.Name)] = a.Offset
	}
	return offsets
})

func zoneAbbreviation(name string) (int, bool) {
	offset, ok := zoneOffsets()[strings.ToLower(name)]
	return offset, ok
}

// TimeZoneNames returns the time zone names that PostgreSQL lists, in order.
func TimeZoneNames() (names []string) {
	for _, zone := range namedZones() {
		names = append(names, zone.name)
	}
	slices.Sort(names)
	return names
}

// TimeZoneAbbreviation is an abbreviation of a time zone, in upper case.
type TimeZoneAbbreviation struct {
	Name   string
	Offset int // seconds east of UTC
	Summer bool
}

// TimeZoneAbbreviations returns the abbreviations that PostgreSQL knows, in order.
func TimeZoneAbbreviations() []TimeZoneAbbreviation {
	var out []TimeZoneAbbreviation
	for _, r := range pgdata.Rows(zoneData) {
		if offset, err := strconv.Atoi(r[1]); err == nil {
			out = append(out, TimeZoneAbbreviation{Name: r[0], Offset: offset, Summer: r[2] == "t"})
		}
	}
	return out
}

func unknownZone(name string) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidParameterValue, "time zone \"%s\" not recognized", name)
}

// LeadingZoneAbbreviation returns the zone and the length of the longest abbreviation with which text begins, or nil.
func LeadingZoneAbbreviation(text string) (*time.Location, int) {
	const longest = 10
	for n := min(len(text), longest); n > 0; n-- {
		_, known := zoneAbbreviation(text[:n])
		if known {
			location, _ := LookupZone(text[:n])
			return location, n
		}
	}
	return nil, 0
}

// LookupZone finds a time zone for AT TIME ZONE and for functions that take a zone name. As in PostgreSQL, an
// abbreviation takes precedence over a zone of the same name. For example, CET is a fixed offset here, whereas in SET
// TIME ZONE it names the zone that observes summer time.
func LookupZone(name string) (*time.Location, error) {
	if location, ok := recentZones.Load(name); ok {
		return location, nil
	}
	name = strings.Clone(name) // It may be a part of a large value.
	location, err := lookupZone(name)
	if err == nil {
		recentZones.Store(name, location)
	}
	return location, err
}

// recentZones caches LookupZone, which is called for each row.
var recentZones limit.Cache[string, *time.Location]

func lookupZone(name string) (*time.Location, error) {
	if history := abbreviationHistory(name); history != nil {
		return history, nil
	}
	if offset, ok := zoneAbbreviation(name); ok {
		return time.FixedZone(strings.ToUpper(name), offset), nil
	}
	return LoadLocation(name)
}

// LoadLocation finds a time zone by its name, in upper or lower case, or by a POSIX specification such as "UTC+3",
// which is west of Greenwich. It returns 22023 if there is none, and 0A000 for the rules that checkChanges refuses.
func LoadLocation(name string) (*time.Location, error) {
	if zone, ok := namedZones()[strings.TrimPrefix(strings.ToLower(name), "posix/")]; ok {
		return zone.load()
	}
	return posixZone(name)
}

// The parts of a POSIX time zone specification: a name and offset for standard time, optionally a name and offset for
// summer time, and optionally the rules for when summer time begins and ends.
const (
	posixName   = `(<[^>]*>|[^-+,0-9<][^-+,0-9]*)`
	posixClock  = `[-+]?\d{1,3}(?::\d{1,2}){0,2}`
	posixChange = `,(?:J?\d{1,3}|M(?:0?[1-9]|1[0-2])\.[1-5]\.[0-6])(?:/` + posixClock + `)?`
)

var posixSpecification = regexp.MustCompile(
	`^` + posixName + `?(` + posixClock + `)(?:` + posixName + `(` + posixClock + `)?((?:` + posixChange + `){2})?)?$`)

// posixZone reads a POSIX time zone specification, such as "+02:00" or "CET-1CEST,M3.5.0,M10.5.0/3". Its offsets count
// west of Greenwich.
func posixZone(s string) (*time.Location, error) {
	const maxLength = 255 // as in PostgreSQL
	if len(s) > maxLength {
		return nil, unknownZone(s)
	}
	m := posixSpecification.FindStringSubmatch(strings.ToUpper(s))
	if m == nil {
		return nil, unknownZone(s)
	}
	standard, offset, summer, summerOffset, rules := strings.Trim(m[1], "<>"), m[2], m[3], m[4], m[5]
	west, ok := posixOffset(offset)
	summerWest, valid := posixOffset(cmp.Or(summerOffset, offset))
	if !ok || !valid {
		return nil, unknownZone(s)
	}
	if summer == "" {
		return time.FixedZone(standard, -west), nil
	}
	if max(west, -west, summerWest, -summerWest) > 86400 {
		return nil, pgerror.Unsupported("summer time in a zone that is more than a day from UTC")
	}
	if rules != "" {
		if err := checkChanges(s, rules, max(west, -west, summerWest, -summerWest)); err != nil {
			return nil, err
		}
	}
	rule := "<" + standard + ">" + offset + "<" + strings.Trim(summer, "<>") + ">" + summerOffset + rules
	return makeLocation(m[0], standard, []zonePeriod{{dawnOfTime, -west}}, rule)
}

// checkChanges validates the two rules of a POSIX zone whose offsets are at most some seconds from UTC. Package time
// considers each year on its own, so it refuses changes that can fall near the turn of the year or near each other.
func checkChanges(zone, rules string, largestOffset int) error {
	start, end, _ := strings.Cut(rules[1:], ",")
	firstStart, lastStart, validStart := daysOfChange(start)
	firstEnd, lastEnd, validEnd := daysOfChange(end)
	if !validStart || !validEnd {
		return unknownZone(zone)
	}
	margin := 3 + 2*(largestOffset/86400)
	if min(firstStart, firstEnd) < margin || max(lastStart, lastEnd) > 364-margin ||
		max(firstStart, firstEnd)-min(lastStart, lastEnd) < margin {
		return pgerror.Unsupported("a time zone whose offset changes within days of the new year or of another change")
	}
	return nil
}

// daysOfChange returns bounds on the day of the year, counted from 0, of a change such as "M3.2.0/1" or "J60", and
// whether its fields are within range.
func daysOfChange(change string) (first, last int, ok bool) {
	date, clock, _ := strings.Cut(change, "/")
	seconds, ok := posixOffset(cmp.Or(clock, "2"))
	fields := strings.Split(strings.TrimLeft(date, "JM"), ".")
	n, _ := strconv.Atoi(fields[0])
	first, last = n-1, n
	if date[0] == 'M' {
		const week = 7
		first = time.Date(2001, time.Month(n), 1, 0, 0, 0, 0, time.UTC).YearDay() - 1 + week*int(fields[1][0]-'1')
		last = first + week
		if fields[1] == "5" { // This is the last week, which can be the fourth.
			first, last = first-week, first+3
		}
	}
	days, _ := FloorDivide(int64(seconds), 86400)
	return first + int(days), last + int(days), ok && n <= 365 && (n > 0 || date[0] != 'J')
}

// posixOffset returns the seconds of an offset that matches posixClock, and whether its fields are within range.
func posixOffset(text string) (seconds int, ok bool) {
	units, limits := []int{3600, 60, 1}, []int{167, 59, 60}
	for i, field := range strings.Split(strings.TrimLeft(text, "+-"), ":") {
		n, err := strconv.Atoi(field)
		if err != nil || n > limits[i] {
			return 0, false
		}
		seconds += n * units[i]
	}
	if text[0] == '-' {
		return -seconds, true
	}
	return seconds, true
}

// LocationOfOffset parses the time zone argument of make_timestamptz, which is a name or a numeric offset that is
// positive east of Greenwich.
func LocationOfOffset(text string) (*time.Location, error) {
	if text != "" && ascii.IsDigit(text[0]) {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue,
			"invalid input syntax for type numeric time zone: \"%s\"", text).
			WithHint("Numeric time zones must have \"-\" or \"+\" as first character.")
	}
	switch offset, err := decodeZone(text); err {
	case nil:
		return time.FixedZone("", offset), nil
	case errZoneDisplacement:
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "numeric time zone \"%s\" out of range", text)
	}
	return LookupZone(text)
}

var errZoneDisplacement = pgerror.New(pgerror.InvalidTimeZoneDisplacement, "time zone displacement out of range")

// decodeZone parses ±hh[:mm[:ss]] or ±hhmm into seconds east of UTC. Minutes and seconds may be empty.
func decodeZone(s string) (int, error) {
	if s == "" || (s[0] != '+' && s[0] != '-') {
		return 0, errBadFormat
	}
	var parts [3]int
	body := s[1:]
	if !strings.Contains(body, ":") && len(body) > 2 {
		body = body[:len(body)-2] + ":" + body[len(body)-2:]
	}
	n := 0
	for part := range strings.SplitSeq(body, ":") {
		if part == "" && n > 0 {
			part = "0"
		}
		v, err := strconv.Atoi(part)
		if err != nil || n == len(parts) || part[0] == '-' || part[0] == '+' {
			return 0, errBadFormat
		}
		parts[n] = v
		n++
	}
	if parts[0] > 15 || parts[1] > 59 || parts[2] > 59 {
		return 0, errZoneDisplacement
	}
	offset := parts[0]*3600 + parts[1]*60 + parts[2]
	if s[0] == '-' {
		offset = -offset
	}
	return offset, nil
}

// ZoneAt returns a zone's abbreviation, and its offset in seconds east of UTC, at a timestamptz.
func ZoneAt(location *time.Location, timestamp int64) (abbreviation string, offset int) {
	if location == time.UTC {
		return "UTC", 0
	}
	seconds, _ := FloorDivide(timestamp, 1e6)
	return time.Unix(equivalentTime(location, seconds+postgresEpoch), 0).In(location).Zone()
}

// OffsetAt is like ZoneAt for the offset alone.
func OffsetAt(location *time.Location, timestamp int64) int {
	_, offset := ZoneAt(location, timestamp)
	return offset
}

// OffsetOfLocal returns a zone's offset at a local timestamp. For a time that a daylight saving transition skips, it
// returns the offset before the transition, and for a time that occurs twice, the offset after it. If location stands
// for an abbreviation whose offset has changed, such as MSK (see abbreviationHistory), it returns the offset after the
// change in both cases.
func OffsetOfLocal(location *time.Location, local int64) int {
	if location == time.UTC {
		return 0
	}
	const day = 86400
	seconds, _ := FloorDivide(local, 1e6)
	seconds = equivalentTime(location, seconds+postgresEpoch-day) + day
	before := time.Unix(seconds-day, 0).In(location)
	_, first := before.Zone()
	_, end := before.ZoneBounds()
	if end.IsZero() || end.Unix() > seconds+day {
		return first
	}
	boundary := end.Unix()
	_, second := end.Zone()
	asBefore, asAfter := seconds-int64(first), seconds-int64(second)
	switch {
	case asBefore < boundary && asAfter < boundary:
		return first
	case asBefore >= boundary && asAfter >= boundary:
		return second
	case asBefore > asAfter && abbreviationHistory(location.String()) != location:
		return first
	}
	return second
}

// ToLocal converts a finite timestamptz to the local timestamp in a zone. ToUTC is the inverse.
func ToLocal(location *time.Location, timestamp int64) int64 {
	return timestamp + int64(OffsetAt(location, timestamp))*1e6
}

// ToUTC converts a finite timestamp in a zone to a timestamptz value.
func ToUTC(location *time.Location, local int64) int64 {
	return local - int64(OffsetOfLocal(location, local))*1e6
}
