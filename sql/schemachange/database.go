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
	d, err := env.objects.databaseNamed(ctx, s.Name)
	if err != nil {
		return err
	}
	if err := env.auth.requireOwner(d); err != nil {
		return err
	}
	if s.Set != nil && s.Set.Name == catalog.GCTTLSetting {
		seconds := int64(0)
		if !s.Set.ToDefault {
			if seconds, err = gcTTL(s.Set.Values); err != nil {
				return err
			}
		}
		return env.catalog.SetGCTTL(ctx, d, seconds)
	}
	n := catalog.Clone(d)
	if s.Set != nil {
		if n.Settings, err = env.changeSettings(ctx, d.Settings, s.Set); err != nil {
			return err
		}
	}
	for _, o := range s.Options {
		if o.Name != "connection_limit" {
			return env.report.at(pgerror.Unsupported("ALTER DATABASE … "+strings.ToUpper(o.Name)), o.Position)
		}
		if err := env.limitConnections(n, o); err != nil {
			return err
		}
	}
	return env.catalog.Write(ctx, n)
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

func (env *Env) createDatabase(ctx context.Context, s *parser.CreateDatabase) error {
	if !env.tx.autoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction, "CREATE DATABASE cannot run inside a transaction block")
	}
	if !env.auth.rights.MayCreateDatabases() {
		return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to create database")
	}
	d := &catalog.Database{Header: catalog.Header{Name: s.Name, Owner: env.auth.user}}
	var err error
	for _, o := range s.Options {
		value := o.Value
		switch o.Name {
		case "owner":
			if d.Owner, err = env.auth.ownerOf(ctx, value); err != nil {
				return err
			}
		case "encoding":
			if e := strings.ToLower(strings.ReplaceAll(value, "-", "")); e != "utf8" && e != "unicode" && e != "6" &&
				e != "1" {
				return env.report.at(pgerror.Unsupported("database encoding "+value), o.Position)
			}
		case "template":
			if value != "template0" && value != "template1" && value != "default" && value != "" {
				return env.report.at(pgerror.Unsupported("CREATE DATABASE … TEMPLATE "+value), o.Position)
			}
		case "lc_collate", "lc_ctype", "locale":
			if value != "C" && value != "POSIX" && !strings.HasPrefix(value, "C.") {
				return env.report.at(pgerror.Unsupported("locale \""+value+"\""), o.Position)
			}
		case "locale_provider":
			if !strings.EqualFold(value, "libc") {
				return env.report.at(pgerror.Unsupported("locale provider "+value), o.Position)
			}
		case "connection_limit":
			if err := env.limitConnections(d, o); err != nil {
				return err
			}
		case "tablespace":
			if err := checkTablespace(value); err != nil {
				return err
			}
		default:
			return env.report.at(pgerror.Unsupported("CREATE DATABASE … "+strings.ToUpper(o.Name)), o.Position)
		}
	}
	old, err := env.catalog.DatabaseNamed(ctx, s.Name)
	if err != nil {
		return err
	}
	if old != nil {
		return pgerror.Newf(pgerror.DuplicateDatabase, "database %q already exists", s.Name)
	}
	if err := env.catalog.Create(ctx, d); err != nil {
		return err
	}
	return env.catalog.Create(ctx, &catalog.Schema{
		Header: catalog.Header{
			Name: catalog.PublicSchemaName, Owner: catalog.DatabaseOwnerRoleName, Comment: "standard public schema",
		},
		Database: d.ID,
	})
}

func (env *Env) dropDatabase(ctx context.Context, s *parser.DropDatabase) error {
	if !env.tx.autoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction, "DROP DATABASE cannot run inside a transaction block")
	}
	d, err := env.catalog.DatabaseNamed(ctx, s.Name)
	if err != nil {
		return err
	}
	if d == nil {
		if s.IfExists {
			env.report.notice(pgerror.SuccessfulCompletion, "database %q does not exist, skipping", s.Name)
			return nil
		}
		return pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", s.Name)
	}
	if err := env.auth.requireOwner(d); err != nil {
		return err
	}
	if d.Name == env.catalog.Names().Database {
		return pgerror.New(pgerror.ObjectInUse, "cannot drop the currently open database")
	}
	if err := env.session.VacateDatabase(ctx, d.Name, s.Force); err != nil {
		return err
	}
	all, err := env.catalog.Newest().EveryDescriptor(ctx)
	if err != nil {
		return err
	}
	r := env.newRemoval()
	for _, descriptor := range all {
		switch o := descriptor.(type) {
		case *catalog.Schema:
			if o.Database == d.ID {
				r.schemas = append(r.schemas, o)
			}
		case catalog.Relation:
			if catalog.DatabaseOf(o) == d.ID {
				r.add(o)
			}
		case *catalog.Role:
			if o.Settings[d.ID] != nil {
				n := catalog.Clone(o)
				delete(n.Settings, d.ID)
				if err := env.catalog.Write(ctx, n); err != nil {
					return err
				}
			}
		}
	}
	if err := r.remove(ctx); err != nil {
		return err
	}
	return env.catalog.Drop(ctx, d)
}
