package migrate

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/planner/bind"
)

// locale is the locale of a database, as in pg_database.
type locale struct{ Provider, Collate, CType, Name, Rules string }

// localeOf works for all versions of PostgreSQL, which differ in the columns of pg_database.
func localeOf(ctx context.Context, conn *pgx.Conn) (l locale, _ error) {
	err := conn.QueryRow(ctx, `
		SELECT coalesce(j->>'datlocprovider', 'c'), j->>'datcollate', j->>'datctype',
			coalesce(j->>'datlocale', j->>'daticulocale', ''), coalesce(j->>'daticurules', '')
		FROM pg_database d, to_jsonb(d) j WHERE datname = current_database()`).
		Scan(&l.Provider, &l.Collate, &l.CType, &l.Name, &l.Rules)
	return l, err
}

// options returns the options of CREATE DATABASE.
func (l locale) options() string {
	switch l.Provider {
	case "i":
		options := "TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE " + bind.QuoteString(l.Name)
		if l.Rules != "" {
			options += " ICU_RULES " + bind.QuoteString(l.Rules)
		}
		return options
	case "b":
		return "TEMPLATE template0 LOCALE_PROVIDER builtin BUILTIN_LOCALE " + bind.QuoteString(l.Name)
	}
	return "TEMPLATE template0 LC_COLLATE " + bind.QuoteString(l.Collate) + " LC_CTYPE " + bind.QuoteString(l.CType)
}

var spellings = strings.NewReplacer("utf-8", "utf8", "'posix'", "'c'", "_", "-")

func (l locale) equals(other locale) bool {
	return spellings.Replace(strings.ToLower(l.options())) == spellings.Replace(strings.ToLower(other.options()))
}

// createDatabase creates the database that Config.To names, with the source's locale.
func (m *migration) createDatabase(ctx context.Context) error {
	l, err := localeOf(ctx, m.source)
	if err != nil {
		return err
	}
	config, err := configure("--to", m.To, targetSettings)
	if err != nil {
		return err
	}
	name := cmp.Or(config.Database, config.User)
	config.Database = "template1"
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, "CREATE DATABASE "+pgx.Identifier{name}.Sanitize()+" "+l.options())
	if err != nil {
		return fmt.Errorf("creating the database: %w\nCreate it with the nearest locale, and pass --change-locale", err)
	}
	m.say("Created the database %s with the locale %s.", name, cmp.Or(l.Name, l.Collate))
	return nil
}

// checkLocale returns an error if the databases have different locales, unless that is permitted.
func (m *migration) checkLocale(ctx context.Context) error {
	from, err := localeOf(ctx, m.source)
	if err != nil || m.ChangeLocale {
		return err
	}
	to, err := localeOf(ctx, m.target)
	if err != nil {
		return err
	}
	if from.equals(to) {
		if from.Provider == "c" && (from.CType == "C" || from.CType == "POSIX") {
			m.say("Note: under the locale C, upper, lower and ILIKE also convert non-ASCII letters on Cairn.")
		}
		return m.compareOrders(ctx)
	}
	return fmt.Errorf("the database on Cairn has another locale, so text could sort and change case differently\n"+
		"Drop it, and this command will create it with %s. To accept the change, pass --change-locale", from.options())
}

// compareOrders warns if the servers sort a sample of the source's text differently, as versions of a locale can.
func (m *migration) compareOrders(ctx context.Context) error {
	sorted, err := collect(ctx, m.source, pgx.RowTo[string], `
		SELECT DISTINCT left(sample, 100) COLLATE "default" FROM (
			SELECT unnest(histogram_bounds::text::text[] || most_common_vals::text::text[])
			FROM pg_stats s JOIN pg_namespace n ON nspname = schemaname
				JOIN pg_class c ON relnamespace = n.oid AND relname = tablename
				JOIN pg_attribute a ON attrelid = c.oid AND a.attname = s.attname
			WHERE attcollation = 100 LIMIT 50000) samples (sample)
		ORDER BY 1`)
	if err != nil {
		return err
	}
	pairs, err := collect(ctx, m.target, pgx.RowTo[string], `
		SELECT format('%L before %L', b, a)
		FROM unnest($1::text[], ($1::text[])[2:]) neighbors (a, b) WHERE a > b`, sorted)
	if len(pairs) > 0 {
		m.say("Warning: Cairn's version of the locale reverses %d pairs of neighbors among %d sampled values. "+
			"For example, it sorts %s.", len(pairs), len(sorted), pairs[0])
	}
	return err
}
