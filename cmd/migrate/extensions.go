package migrate

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/sql/planner/bind"
)

// The tables of extensions are copied instead of replicated, because the scripts have filled them on both sides, and a
// publication cannot express every condition of pg_extension_config_dump.

// pinVersion returns a statement of the dump. If that creates an extension, it gets the version of the source, which
// pg_dump omits. A built-in extension may have another version.
func (m *migration) pinVersion(ctx context.Context, statement string) (string, error) {
	if !strings.HasPrefix(statement, "CREATE EXTENSION ") {
		return statement, nil
	}
	var name, version string
	err := m.source.QueryRow(ctx, `SELECT extname, extversion FROM pg_extension
		WHERE starts_with($1, format('CREATE EXTENSION IF NOT EXISTS %I ', extname))`, statement).Scan(&name, &version)
	if err != nil {
		return statement, err
	}
	var available bool
	err = m.target.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_cairn.extensions WHERE name = $1 AND built_in)", name).
		Scan(&available)
	if err != nil || available {
		return statement, err
	}
	err = m.target.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_available_extension_versions
		WHERE name = $1 AND version = $2)`, name, version).Scan(&available)
	if err == nil && !available {
		err = fmt.Errorf(`extension %q is not available in version %s; if it is written in SQL, add it with `+
			`"cairn extension install"`, name, version)
	}
	return statement + " VERSION " + bind.QuoteString(version), err
}

// memberTable is a table of an extension on the source.
type memberTable struct {
	// Columns is the quoted list of the columns that can be written. Condition is a WHERE clause or empty.
	Extension, Name, Columns, Condition string
}

// memberRelations selects the relations c, in the schemas n, of the extensions e.
const memberRelations = `
	FROM pg_extension e JOIN pg_depend d ON d.refobjid = e.oid AND d.deptype = 'e' AND d.classid = 'pg_class'::regclass
	JOIN pg_class c ON c.oid = d.objid JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relpersistence <> 't'`

// checkMembers returns an error if an extension has gained tables or sequences that its scripts do not create.
func (m *migration) checkMembers(ctx context.Context) error {
	var names, statements []string
	err := m.source.QueryRow(ctx, `SELECT array_agg(`+relationName+`), array_agg(format(
		'ALTER EXTENSION %I DROP %s %s;', extname,
		CASE relkind WHEN 'S' THEN 'SEQUENCE' WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'TABLE' END, `+
		relationName+"))"+memberRelations+" AND relkind IN ('r', 'p', 'S', 'm')").Scan(&names, &statements)
	if err != nil {
		return err
	}
	missing, err := collect(ctx, m.target, pgx.RowTo[string], `SELECT statement
		FROM unnest($1::text[], $2::text[]) m(name, statement) WHERE to_regclass(name) IS NULL`, names, statements)
	if len(missing) > 0 {
		return fmt.Errorf("pg_dump omits the relations that were added to an extension after its creation; make them "+
			"ordinary ones on PostgreSQL, and start again:\n  %s", strings.Join(missing, "\n  "))
	}
	return err
}

// copyMemberTables replaces the rows of the extensions' tables in one transaction. It covers either pg_cron or all
// others, because the jobs must not run before the cut-over has succeeded.
func (m *migration) copyMemberTables(ctx context.Context, ofCron bool) error {
	tables, err := m.memberTables(ctx, ofCron)
	if err != nil {
		return err
	}
	return m.copyTables(ctx, tables, ofCron)
}

func (m *migration) memberTables(ctx context.Context, ofCron bool) ([]memberTable, error) {
	return collect(ctx, m.source, pgx.RowToStructByPos[memberTable], `SELECT extname, `+relationName+`,
		(SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
			WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''),
		coalesce(extcondition[array_position(extconfig, c.oid)], '')`+memberRelations+`
		AND relkind = 'r' AND relnatts > 0 AND (extname = 'pg_cron') = $1 ORDER BY c.oid`, ofCron)
}

func (m *migration) copyTables(ctx context.Context, tables []memberTable, ofCron bool) error {
	if len(tables) == 0 {
		return nil
	}
	return pgx.BeginFunc(ctx, m.target, func(tx pgx.Tx) error {
		// Neither triggers nor foreign keys may react, as for replicated rows.
		if _, err := tx.Exec(ctx, "SET LOCAL session_replication_role = replica"); err != nil {
			return err
		}
		for _, t := range tables {
			if err := m.copyMemberTable(ctx, t); err != nil {
				return fmt.Errorf("copying table %s of extension %s: %w", t.Name, t.Extension, err)
			}
		}
		if ofCron {
			return m.adoptCronJobs(ctx)
		}
		return nil
	})
}

func (m *migration) copyMemberTable(ctx context.Context, t memberTable) error {
	rows := " FROM ONLY " + t.Name + " " + t.Condition + "\n"
	// The condition comes from the source. A prepared statement keeps it from adding other commands.
	if _, err := collect(ctx, m.target, pgx.RowTo[any], "DELETE"+rows); err != nil {
		return err
	}
	reader, writer := io.Pipe()
	var source errgroup.Group
	source.Go(func() error {
		_, err := m.source.PgConn().CopyTo(ctx, writer, "COPY (SELECT "+t.Columns+rows+") TO STDOUT")
		writer.CloseWithError(err)
		return err
	})
	_, err := m.target.PgConn().CopyFrom(ctx, reader, "COPY "+t.Name+" ("+t.Columns+") FROM STDIN")
	_, _ = io.Copy(io.Discard, reader) // An unfinished COPY would cost the source its connection.
	return cmp.Or(source.Wait(), err)
}

// adoptCronJobs adapts the copied tables of pg_cron, whose history has grown since the sequences were copied.
func (m *migration) adoptCronJobs(ctx context.Context) error {
	_, err := m.target.Exec(ctx, "UPDATE cron.job SET database = current_database() WHERE database = $1",
		cmp.Or(m.source.Config().Database, m.source.Config().User))
	if err == nil {
		_, err = m.target.Exec(ctx, "SELECT setval('cron.runid_seq', max(runid)) FROM cron.job_run_details")
	}
	m.say("The jobs of pg_cron now run on Cairn too. Deactivate them on PostgreSQL.")
	return err
}
