package schemachange

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/placement"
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
	if s.Set != nil && placement.IsParameter(s.Set.Name) {
		return env.setDatabasePlacement(ctx, d, s.Set)
	}
	n := catalog.Clone(d)
	if s.Set != nil {
		if n.Settings, err = env.changeLocalSettings(ctx, d.Settings, s.Set); err != nil {
			return err
		}
	}
	for i, o := range s.Options {
		if err := env.setDatabaseOption(ctx, n, o, s.Options[:i]); err != nil {
			return err
		}
	}
	if n.RefusesConnections && !d.RefusesConnections && n.Name == env.catalog.Names().Database {
		return pgerror.New(pgerror.InvalidParameterValue, "cannot disallow connections for current database")
	}
	return env.catalog.Write(ctx, n)
}

// setDatabaseOption applies an option that CREATE DATABASE and ALTER DATABASE share. earlier are the options before it.
func (env *Env) setDatabaseOption(
	ctx context.Context, d *catalog.Database, o parser.Option, earlier []parser.Option,
) error {
	if err := env.refuseRepeated(o, earlier); err != nil {
		return err
	}
	switch o.Name {
	case "connection_limit":
		d.ConnLimit = nil
		if !o.HasValue {
			return nil
		}
		limit, err := env.connectionLimit(o)
		if limit >= 0 {
			d.ConnLimit = &limit
		}
		return err
	case "tablespace":
		if !o.HasValue { // DEFAULT
			return nil
		}
		// Relations need no such privilege, because they are in the default tablespace of their database.
		if err := env.catalog.RequireSystemObject(ctx, env.auth.rights, catalog.TablespaceKind, o.Value); err != nil {
			return err
		}
		return checkTablespace(o.Value)
	case "is_template", "allow_connections":
		on, err := o.Boolean()
		if err != nil {
			return err
		}
		if !o.HasValue { // DEFAULT
			on = o.Name == "allow_connections"
		}
		if o.Name == "is_template" {
			d.IsTemplate = on
		} else {
			d.RefusesConnections = !on
		}
		return nil
	}
	return env.report.at(pgerror.Newf(pgerror.Syntax, "option %q not recognized", o.Name), o.Position)
}

func (env *Env) refuseRepeated(o parser.Option, earlier []parser.Option) error {
	if slices.ContainsFunc(earlier, func(e parser.Option) bool { return e.Name == o.Name }) {
		return env.report.at(pgerror.New(pgerror.Syntax, "conflicting or redundant options"), o.Position)
	}
	return nil
}

// singleValue returns the text of the only value in SET name.
func singleValue(name string, values []parser.Expression) (string, error) {
	if len(values) != 1 {
		return "", pgerror.Newf(pgerror.InvalidParameterValue, "SET %s takes only one argument", name)
	}
	c, ok := values[0].(*parser.Constant)
	if !ok {
		return "", pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\"", name)
	}
	text := strings.TrimSpace(c.Text)
	if c.Kind == parser.IntegerConstant && text == "" {
		text = strconv.Itoa(int(c.Int))
	}
	return text, nil
}

// gcTTL parses a value of gc_ttl as PostgreSQL parses a setting whose unit is seconds.
func gcTTL(values []parser.Expression) (seconds int64, err error) {
	text, err := singleValue(catalog.GCTTLSetting, values)
	if err != nil {
		return 0, err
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
	templateName := catalog.Template1Name
	for i, o := range s.Options {
		if err := env.setCreationOption(ctx, d, o, s.Options[:i]); err != nil {
			return err
		}
		if o.Name == "template" && o.HasValue {
			templateName = o.Value
		}
	}
	template, err := env.findTemplate(ctx, templateName)
	if err != nil {
		return err
	}
	d.Locale, err = env.databaseLocale(ctx, template, s.Options)
	if err != nil {
		return err
	}
	if err := requireNoDatabase(ctx, env.catalog, s.Name); err != nil {
		return err
	}
	d.PLpgSQLComment = template.PLpgSQLComment
	return env.copyTemplate(ctx, template, d)
}

// setCreationOption checks and applies an option of CREATE DATABASE. earlier are the options before it.
func (env *Env) setCreationOption(
	ctx context.Context, d *catalog.Database, o parser.Option, earlier []parser.Option,
) (err error) {
	if err := env.refuseRepeated(o, earlier); err != nil {
		return err
	}
	value, unsupported := strings.ToLower(o.Value), ""
	switch o.Name {
	case "template":
	case "owner":
		if o.HasValue {
			d.Owner, err = env.auth.ownerOf(ctx, o.Value)
		}
	case "encoding":
		if !slices.Contains([]string{"", "utf8", "unicode", "6"}, strings.ReplaceAll(value, "-", "")) {
			unsupported = "database encoding " + o.Value
		}
	case "lc_collate", "lc_ctype", "locale", "locale_provider", "icu_locale", "builtin_locale":
	case "strategy":
		if o.HasValue && value != "wal_log" && value != "file_copy" {
			err = pgerror.Newf(pgerror.InvalidParameterValue, "invalid create database strategy %q", o.Value).
				WithHint(`Valid strategies are "wal_log" and "file_copy".`)
		}
	case "icu_rules", "collation_version", "oid", "location":
		unsupported = "CREATE DATABASE … " + strings.ToUpper(o.Name)
	default:
		err = env.setDatabaseOption(ctx, d, o, nil)
	}
	if unsupported != "" {
		return env.report.at(pgerror.Unsupported(unsupported), o.Position)
	}
	return err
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
	if d.IsTemplate {
		return pgerror.New(pgerror.WrongObjectType, "cannot drop a template database")
	}
	if d.Name == env.catalog.Names().Database {
		return pgerror.New(pgerror.ObjectInUse, "cannot drop the currently open database")
	}
	if err := refuseSubscribedDatabase(d); err != nil {
		return err
	}
	if err := env.session.VacateDatabase(ctx, "database", d.Name, s.Force); err != nil {
		return err
	}
	defer env.catalog.ReachAllDatabases()()
	all, err := env.catalog.Newest().Find(ctx, append(catalog.ContentsOf(d.ID), catalog.Roles())...)
	if err != nil {
		return err
	}
	var contents []catalog.Descriptor
	for _, descriptor := range all {
		switch o := descriptor.(type) {
		case *catalog.Schema, catalog.Relation:
			contents = append(contents, o)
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
	tables := catalog.Only[catalog.Relation](catalog.Only[*catalog.Table](contents))
	if err := env.catalog.Lock(ctx, tables...); err != nil {
		return err
	}
	data, largeObjects := clearPayload{Database: d.ID}, catalog.LargeObjectTable(d.ID)
	data.addRelation(largeObjects)
	if err := env.cleanup.retain(ctx, &data, d); err != nil {
		return err
	}
	if err := env.dropDescriptors(ctx, contents, data); err != nil {
		return err
	}
	return env.catalog.Drop(ctx, d)
}
