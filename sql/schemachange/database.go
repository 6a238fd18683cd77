package schemachange

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// The bounds of gc_ttl, in seconds. A shorter TTL would remove versions that running transactions still need.
const (
	minGCTTL = int64(time.Minute / time.Second)
	maxGCTTL = int64(10 * 365 * 24 * time.Hour / time.Second)
)

// alterDatabase runs ALTER DATABASE with options, SET or RESET.
func (env *Env) alterDatabase(ctx context.Context, s *parser.AlterDatabase) error {
	d, err := env.databaseNamed(ctx, s.Name)
	if err != nil {
		return err
	}
	if err := env.requireOwner(d); err != nil {
		return err
	}
	if s.Set != nil && s.Set.Name == catalog.GCTTLSetting {
		seconds := int64(0)
		if !s.Set.ToDefault {
			if seconds, err = gcTTL(s.Set.Values); err != nil {
				return err
			}
		}
		return env.Catalog.SetGCTTL(ctx, d, seconds)
	}
	n := catalog.Clone(d)
	if s.Set != nil {
		if n.Settings, err = env.changeSettings(ctx, d.Settings, s.Set); err != nil {
			return err
		}
	}
	for _, o := range s.Options {
		if o.Name != "connection_limit" {
			return env.at(pgerror.Unsupported("ALTER DATABASE … "+strings.ToUpper(o.Name)), o.Position)
		}
		if err := env.limitConnections(n, o); err != nil {
			return err
		}
	}
	return env.Catalog.Write(ctx, n)
}

// limitConnections applies CONNECTION LIMIT to a database.
func (env *Env) limitConnections(d *catalog.Database, o parser.Option) error {
	limit, err := env.connectionLimit(o)
	if d.ConnLimit = &limit; limit < 0 {
		d.ConnLimit = nil
	}
	return err
}

// gcTTL parses a value of gc_ttl as PostgreSQL parses a setting whose unit is seconds.
func gcTTL(values []parser.Expression) (seconds int64, err error) {
	if len(values) != 1 {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "SET %s takes only one argument", catalog.GCTTLSetting)
	}
	c, ok := values[0].(*parser.Constant)
	if !ok {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\"",
			catalog.GCTTLSetting)
	}
	text := strings.TrimSpace(c.Text)
	if c.Kind == parser.IntegerConstant && text == "" {
		text = strconv.Itoa(int(c.Int))
	}
	digits := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ ")
	scale, known := map[string]float64{
		"": 1, "ms": 1e-3, "s": 1, "min": 60, "h": 3600, "d": 86400,
	}[strings.TrimSpace(text[len(digits):])]
	number, parseErr := strconv.ParseFloat(digits, 64)
	if parseErr != nil || !known {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\": \"%s\"",
			catalog.GCTTLSetting, text).
			WithHint("Valid units for this parameter are \"ms\", \"s\", \"min\", \"h\", and \"d\".")
	}
	total := number * scale
	if !(total >= float64(minGCTTL) && total <= float64(maxGCTTL)) {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue,
			"%s is outside the valid range for parameter \"%s\" (%d s .. %d s)", text, catalog.GCTTLSetting, minGCTTL,
			maxGCTTL)
	}
	return int64(total), nil
}
