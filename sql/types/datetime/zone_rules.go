package datetime

import (
	"cmp"
	_ "embed"
	"encoding/binary"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/sql/types/pgdata"
)

// zonePeriod is a period during which a zone has one offset, in seconds east of UTC. start is in Unix seconds.
type zonePeriod struct {
	start  int64
	offset int
}

// makeLocation builds a time.Location from a list of periods with fixed offsets. If rule is not empty, it is a POSIX
// time zone specification that applies from the last period on. Package time has no constructor for such zones, so
// makeLocation encodes them in the TZif format (RFC 8536) and loads that.
func makeLocation(name, abbreviation string, periods []zonePeriod, rule string) (*time.Location, error) {
	header := func(b []byte, transitions, kinds, characters int) []byte {
		b = append(append(b, "TZif2"...), make([]byte, 15+3*4)...)
		for _, n := range []int{transitions, kinds, characters} {
			b = binary.BigEndian.AppendUint32(b, uint32(n))
		}
		return b
	}
	b := header(header(nil, 0, 0, 0), len(periods), len(periods), len(abbreviation)+1)
	for _, p := range periods {
		b = binary.BigEndian.AppendUint64(b, uint64(p.start))
	}
	for i := range periods {
		b = append(b, byte(i))
	}
	for _, p := range periods {
		b = append(binary.BigEndian.AppendUint32(b, uint32(p.offset)), 0, 0)
	}
	return time.LoadLocationFromTZData(name, append(b, abbreviation+"\x00\n"+rule+"\n"...))
}

// dawnOfTime is before every timestamp, in Unix seconds.
const dawnOfTime = math.MinInt64 / 1_000_000

// equivalentTime returns a time, in Unix seconds like its argument, around which a zone has the same offsets. Package
// time applies a POSIX rule on the wrong days before 1970, so for a zone that has always followed one, it adds a
// multiple of the 400 years after which the calendar repeats.
func equivalentTime(location *time.Location, seconds int64) int64 {
	if seconds >= 0 {
		return seconds
	}
	const cycle = 146097 * 86400
	_, firstChange := time.Unix(dawnOfTime, 0).In(location).ZoneBounds()
	if firstChange.IsZero() || firstChange.Unix() > dawnOfTime+cycle {
		return seconds
	}
	return seconds%cycle + cycle
}

//go:embed changing_zones.tsv
var changingZoneData string

// changingZones are the abbreviations, in lower case, whose offset has changed over time.
var changingZones = sync.OnceValue(func() map[string]changingZone {
	zones := map[string]changingZone{}
	for _, r := range pgdata.Rows(changingZoneData) {
		history := sync.OnceValue(func() *time.Location { return historyOf(r[0], r[1]) })
		zones[strings.ToLower(r[0])] = changingZone{r[1], history}
	}
	return zones
})

type changingZone struct {
	name    string // of the zone that defines the abbreviation
	history func() *time.Location
}

// ZoneOfAbbreviation returns the zone that defines an abbreviation whose offset has changed, such as Europe/Moscow for
// MSK. It returns any other name unchanged.
func ZoneOfAbbreviation(name string) string {
	if len(name) > maxAbbreviation {
		return name
	}
	return cmp.Or(changingZones()[strings.ToLower(name)].name, name)
}

// maxAbbreviation is the length of the longest abbreviation that PostgreSQL allows.
const maxAbbreviation = 10

// abbreviationHistory looks up a time zone abbreviation whose UTC offset has changed over the years, such as MSK. It
// returns a zone that has the abbreviation's offset at each point in time, or nil if name is not such an abbreviation.
func abbreviationHistory(name string) *time.Location {
	if history := changingZones()[strings.ToLower(name)].history; history != nil {
		return history()
	}
	return nil
}

// historyOf returns a zone whose offset at any time is the one that an abbreviation most recently had in the named
// zone. If that zone has never used the abbreviation, it returns the zone itself. The result is nil if the zone is
// unknown.
func historyOf(abbreviation, zone string) *time.Location {
	location, err := LoadLocation(zone)
	if err != nil {
		return nil
	}
	var periods []zonePeriod
	const lastYear = 2037 // Stop here, because later transitions only repeat a yearly rule.
	for at := time.Unix(dawnOfTime, 0).In(location); !at.IsZero() && at.Year() <= lastYear; at = nextPeriod(at) {
		name, offset := at.Zone()
		if name == abbreviation && (len(periods) == 0 || periods[len(periods)-1].offset != offset) {
			periods = append(periods, zonePeriod{at.Unix(), offset})
		}
	}
	if len(periods) == 0 {
		return location
	}
	periods[0].start = dawnOfTime
	history, err := makeLocation(abbreviation, abbreviation, periods, "")
	if err != nil {
		return nil
	}
	return history
}

// nextPeriod returns a time after t up to which its zone keeps its offset, or the zero time if it does so forever.
func nextPeriod(t time.Time) time.Time {
	_, end := t.ZoneBounds()
	if !end.IsZero() && !end.After(t) { // Package time ends the periods of a leap year one day early.
		return t.Add(24 * time.Hour)
	}
	return end
}
