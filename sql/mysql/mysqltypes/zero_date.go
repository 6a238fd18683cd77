package mysqltypes

import (
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// MySQL's zero date, 0000-00-00, is stored as -infinity, which also sorts before all other dates.

const zeroDatetimeText = "0000-00-00 00:00:00.000000"

// zeroDate is the zero date of both classes, Date and Datetime.
var zeroDate = types.Int(datetime.NegativeInfinity)

// isZeroDate reports whether an argument is the zero date, the number 0, or the text of the date in either dialect.
func (c *call) isZeroDate(i int) bool {
	switch class, d := c.class(i), c.values[i]; class {
	case Date, Datetime:
		return d.I == zeroDate.I
	case String:
		return (len(d.S) >= len(time.DateOnly) && strings.HasPrefix(zeroDatetimeText, d.S)) || d.S == "-infinity"
	case Integer:
		return d.I == 0
	}
	return false
}

// partOfDate is ofDatetime for a part that is 0 in the zero date.
func partOfDate(part func(time.Time) int) func(*call) types.Datum {
	return func(c *call) types.Datum {
		if c.isZeroDate(0) {
			return types.Int(0)
		}
		return types.Int(int64(part(c.datetime(0))))
	}
}

// keepingZeroDate returns a conversion that applies convert to all other dates.
func keepingZeroDate(convert func(time.Time) types.Datum) func(*call) types.Datum {
	return func(c *call) types.Datum {
		if c.isZeroDate(0) {
			return zeroDate
		}
		return convert(c.datetime(0))
	}
}
