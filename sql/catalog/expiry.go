package catalog

import (
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// These are the storage parameters of row TTL. See docs/design/row-ttl.md.
const (
	TTLParameter            = "ttl"
	TTLColumnParameter      = "ttl_column"
	TTLJobIntervalParameter = "ttl_job_interval"
	TTLJobEnabledParameter  = "ttl_job_enabled"
)

const (
	defaultTTLJobInterval = 5 * time.Minute
	maxTTLDays            = 36_500
)

// IsTTLParameter reports whether name is a storage parameter of row TTL.
func IsTTLParameter(name string) bool {
	return name == TTLParameter || name == TTLColumnParameter || name == TTLJobIntervalParameter ||
		name == TTLJobEnabledParameter
}

// Expiry says when the rows of a table expire: TTL after the timestamptz in Column, or never if that is NULL.
type Expiry struct {
	Column ColumnID
	TTL    time.Duration
}

// Cutoff returns the greatest value of the column for which a row has expired at the time now. Both are timestamptz
// values.
func (e *Expiry) Cutoff(now int64) int64 { return now - e.TTL.Microseconds() }

// Expired reports whether a row whose column has the given value has expired at the time now, a timestamptz.
func (e *Expiry) Expired(value types.Datum, now int64) bool {
	return !value.Null && value.I <= e.Cutoff(now)
}

// Parameter returns the value of a storage parameter, and whether the table has it.
func (t *Table) Parameter(name string) (value string, found bool) {
	for _, setting := range t.Parameters {
		if own, value, _ := strings.Cut(setting, "="); own == name {
			return value, true
		}
	}
	return "", false
}

// Expiry returns the rule by which the table's rows expire, or nil if it has no TTL.
func (t *Table) Expiry() *Expiry {
	name, found := t.Parameter(TTLColumnParameter)
	if !found {
		return nil
	}
	text, _ := t.Parameter(TTLParameter)
	ttl, err := ParseTTLDuration(TTLParameter, text)
	column := t.ColumnNamed(name)
	if err != nil || column == nil { // CheckExpiry keeps such a descriptor from being stored.
		return nil
	}
	return &Expiry{Column: column.ID, TTL: ttl}
}

// TTLJob returns whether the table's expired rows are deleted in the background, and the pause between two passes.
func (t *Table) TTLJob() (enabled bool, interval time.Duration) {
	interval = defaultTTLJobInterval
	if text, found := t.Parameter(TTLJobIntervalParameter); found {
		interval, _ = ParseTTLDuration(TTLJobIntervalParameter, text) // The value was checked before it was stored.
	}
	return isOn(t.Parameters, TTLJobEnabledParameter, true), interval
}

// ParseTTLDuration parses the value of ttl or ttl_job_interval, which is an interval whose days have 24 hours. The
// error is 22023.
func ParseTTLDuration(name, text string) (time.Duration, error) {
	invalid := func() *pgerror.Error {
		return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for interval option %q: %s", name, text)
	}
	d, err := types.Parse(nil, types.Interval, text)
	if err != nil {
		return 0, invalid()
	}
	interval, least := d.Interval(), 0.0
	if interval.Months != 0 {
		return 0, invalid().WithDetail("Months and years have no fixed length.").WithHint("Use a number of days.")
	}
	if name == TTLJobIntervalParameter {
		least = 1
	}
	const secondsPerDay = 24 * 60 * 60
	seconds := float64(interval.Days)*secondsPerDay + float64(interval.Micros)/1e6
	if seconds < least || seconds > maxTTLDays*secondsPerDay {
		return 0, invalid().WithDetail("Valid values are between \"%.0f s\" and \"%d days\".", least, maxTTLDays)
	}
	return time.Duration(interval.Days)*24*time.Hour + time.Duration(interval.Micros)*time.Microsecond, nil
}

// CheckExpiry returns an error if the table's TTL parameters are incomplete (22023), if their column is missing (42703)
// or has the wrong type (42804), or if the table cannot have a TTL (0A000).
func (t *Table) CheckExpiry() error {
	used := false
	for _, setting := range t.Parameters {
		name, _, _ := strings.Cut(setting, "=")
		used = used || IsTTLParameter(name)
	}
	if !used {
		return nil
	}
	// The TTL has no default, because with a default of zero, a forgotten one would make all rows expire.
	name, hasColumn := t.Parameter(TTLColumnParameter)
	if _, hasTTL := t.Parameter(TTLParameter); !hasTTL || !hasColumn {
		return pgerror.Newf(pgerror.InvalidParameterValue, "row TTL requires both parameters %q and %q", TTLParameter,
			TTLColumnParameter).
			WithHint("Use ttl = 0 if the column holds the time of expiry. RESET (ttl) removes all TTL parameters.")
	}
	switch column := t.ColumnNamed(name); {
	case t.Query != "":
		return pgerror.Unsupported("row TTL on a materialized view")
	case column == nil || column.Hidden:
		return pgerror.Newf(pgerror.UndefinedColumn, "TTL column %q of relation %q does not exist", name, t.Name)
	case column.Type.OID != types.TimestampTZOID:
		return pgerror.Newf(pgerror.DatatypeMismatch,
			"TTL column %q of relation %q must be of type timestamp with time zone", name, t.Name).
			WithHint("Use a generated column to convert another type, for example with AT TIME ZONE 'UTC'.")
	case len(t.ReferencedBy) > 0:
		return pgerror.Unsupported("a foreign key that references a table with row TTL").
			WithDetail("Constraint %q would be violated when a row of table %q expires.", t.ReferencedBy[0].Name,
				t.Name)
	}
	return nil
}
