package settings

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// LoadZone resolves an argument of SET TIME ZONE: a name that datetime.LoadLocation accepts, a number of hours east of
// Greenwich, or LOCAL. It also returns the name that SHOW prints.
func LoadZone(text string) (string, *time.Location, error) {
	t := strings.TrimSpace(text)
	if t == "" || strings.EqualFold(t, "local") || strings.EqualFold(t, "default") {
		return "UTC", time.UTC, nil
	}
	if hours, err := strconv.ParseFloat(t, 64); err == nil && hours >= -167 && hours <= 167 {
		return offsetZone(int(math.Round(hours * 3600)))
	}
	l, err := datetime.LoadLocation(t)
	if err != nil {
		return "", nil, pgerror.Newf(pgerror.InvalidParameterValue,
			`invalid value for parameter "TimeZone": "%s"`, text)
	}
	if name := l.String(); strings.EqualFold(name, t) {
		return name, l, nil
	}
	return strings.ToUpper(t), l, nil
}

// offsetZone returns a zone with a fixed offset and PostgreSQL's name for it, for example <+05:30>-05:30.
func offsetZone(seconds int) (string, *time.Location, error) {
	east, west := clock(seconds), clock(-seconds)
	return fmt.Sprintf("<%s>%s", east, west), time.FixedZone(east, seconds), nil
}

func clock(seconds int) string {
	sign := '+'
	if seconds < 0 {
		sign, seconds = '-', -seconds
	}
	text := fmt.Sprintf("%c%02d", sign, seconds/3600)
	if m := seconds / 60 % 60; m != 0 || seconds%60 != 0 {
		text += fmt.Sprintf(":%02d", m)
	}
	if s := seconds % 60; s != 0 {
		text += fmt.Sprintf(":%02d", s)
	}
	return text
}
