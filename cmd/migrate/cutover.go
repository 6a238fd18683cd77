package migrate

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/sql/pgerror"
)

// complete does the part of a cut-over that leaves the replication running.
func (m *migration) complete(ctx context.Context) error {
	if m.slot == "" {
		return errNotBegun
	}
	schema, err := m.checkSchema(ctx)
	if err == nil && m.WayBack {
		err = m.checkWayBack(ctx)
	}
	if err != nil {
		return err
	}
	if err := m.follow(ctx); err != nil {
		return err
	}
	before, err := m.readState(ctx)
	if err != nil {
		return err
	}
	tables, err := m.replicatedTables(ctx)
	if err != nil {
		return err
	}
	differences, err := m.compare(ctx, tables)
	if err == nil && differences == nil {
		err = m.copyMemberTables(ctx, false)
	}
	if err == nil && differences == nil {
		err = m.refreshViews(ctx)
	}
	if err == nil && differences == nil {
		err = m.copySequences(ctx)
	}
	if err == nil {
		err = m.checkNoWriters(ctx)
	}
	if err == nil {
		err = m.catchUp(ctx)
	}
	if err != nil {
		return err
	}
	switch after, err := m.readState(ctx); {
	case err != nil:
		return err
	case after.applied != before.applied:
		return m.errStillWritten("")
	case differences != nil:
		return fmt.Errorf("do not cut over, because these tables differ:\n  %s\nThe replication continues",
			strings.Join(differences, "\n  "))
	}
	m.say("All %d tables have equal checksums on both sides.", len(tables))
	for _, statement := range schema.last {
		if _, err := m.target.Exec(ctx, statement); err != nil {
			return fmt.Errorf("completing the schema: %w\n%s", err, statement)
		}
	}
	if err := pgx.BeginFunc(ctx, m.target, func(pgx.Tx) error { return m.copyMemberParts(ctx, true) }); err != nil {
		return err
	}
	if err := m.copyIsolationLevel(ctx); err != nil {
		return err
	}
	if err := m.copyMemberTables(ctx, true); err != nil {
		return err
	}
	if err := m.warnOfOmissions(ctx); err != nil || !m.WayBack {
		return err
	}
	return m.openWayBack(ctx)
}

// errStillWritten returns the error for a source that has writers. evidence is a further clause, or empty.
func (m *migration) errStillWritten(evidence string) error {
	source := "PostgreSQL"
	if m.isReversed {
		source = "Cairn"
	}
	return fmt.Errorf("%s is still being written to%s; stop all writers and run this command again", source, evidence)
}

// copyIsolationLevel makes the source's default isolation level that of the target database, because the application
// has been written for it. The level is the source database's own or else the server's. A default of the migrating role
// or of its URL says nothing about the application, and hides the server's, so PostgreSQL's built-in one stands in.
func (m *migration) copyIsolationLevel(ctx context.Context) error {
	var level, database string
	err := m.source.QueryRow(ctx, `SELECT coalesce(
		(SELECT lower(split_part(option, '=', 2)) FROM pg_db_role_setting, unnest(setconfig) option
			WHERE setrole = 0 AND split_part(option, '=', 1) = s.name
				AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
			ORDER BY setdatabase DESC LIMIT 1),
		CASE WHEN source IN ('user', 'database user', 'client') THEN boot_val ELSE reset_val END)
		FROM pg_settings s WHERE name = 'default_transaction_isolation'`).Scan(&level)
	if err == nil {
		err = m.target.QueryRow(ctx, "SELECT quote_ident(current_database())").Scan(&database)
	}
	if err == nil {
		_, err = m.target.Exec(ctx,
			"ALTER DATABASE "+database+" SET default_transaction_isolation = "+pgx.Identifier{level}.Sanitize())
	}
	if err != nil {
		return fmt.Errorf("setting the default isolation level: %w", err)
	}
	m.say("The default isolation level of database %s is now %s, as on PostgreSQL.", database, strings.ToUpper(level))
	return nil
}

// checkNoWriters returns an error if a transaction on the source has written and may still commit.
func (m *migration) checkNoWriters(ctx context.Context) error {
	var open int64
	// A backend without a user is an autovacuum worker.
	err := m.source.QueryRow(ctx, `
		SELECT (SELECT count(backend_xid) FROM pg_stat_activity WHERE datname = current_database() AND usesysid > 0) +
			(SELECT count(*) FROM pg_prepared_xacts WHERE database = current_database())`).Scan(&open)
	if open > 0 {
		return m.errStillWritten(fmt.Sprintf(", and has %d open or prepared transactions", open))
	}
	return err
}

// checksum summarizes the rows of a table, regardless of their order.
type checksum struct {
	rows int64
	sum  string
}

// read adds up 60 bits of the hash of each row's text. Unlike an exclusive or, a sum notices pairs of equal rows.
func (c *checksum) read(ctx context.Context, conn *pgx.Conn, t table) error {
	hash := "('x' || left(md5(convert_to(ROW(" + t.Columns + ")::text, 'UTF8')), 15))::bit(60)::int8"
	return conn.QueryRow(ctx, "SELECT count(*), coalesce(sum("+hash+"), 0)::text FROM ONLY "+t.Name).
		Scan(&c.rows, &c.sum)
}

// compare returns a line for each table that differs.
func (m *migration) compare(ctx context.Context, tables []table) (differences []string, _ error) {
	var total, done int64
	for _, t := range tables {
		total += t.Rows + 1
	}
	for i, t := range tables {
		m.ShowProgress("Comparing checksums", fmt.Sprintf("%d of %d tables", i, len(tables)),
			float64(done)/float64(total))
		var source, target checksum
		var both errgroup.Group
		both.Go(func() error { return source.read(ctx, m.source, t) })
		both.Go(func() error { return target.read(ctx, m.target, t) })
		if err := both.Wait(); err != nil {
			return nil, fmt.Errorf("comparing table %s: %w", t.Name, err)
		}
		done += t.Rows + 1
		if source != target {
			const format = "%s: %d rows with checksum %s on PostgreSQL, %d with %s on Cairn"
			line := fmt.Sprintf(format, t.Name, source.rows, source.sum, target.rows, target.sum)
			differences = append(differences, line)
		}
	}
	return differences, nil
}

// copySequences gives Cairn's sequences the positions that they have on PostgreSQL, which replication does not send.
func (m *migration) copySequences(ctx context.Context) error {
	names, err := collect(ctx, m.source, pgx.RowTo[string], "SELECT "+relationName+userRelations+
		" AND c.relkind = 'S' UNION SELECT "+relationName+memberRelations+" AND c.relkind = 'S'")
	if err != nil {
		return err
	}
	for _, name := range names {
		var last int64
		var called bool
		err := m.source.QueryRow(ctx, "SELECT last_value, is_called FROM "+name).Scan(&last, &called)
		if err == nil {
			_, err = m.target.Exec(ctx, "SELECT setval($1::text::regclass, $2, $3)", name, last, called)
		}
		if err != nil {
			return fmt.Errorf("copying sequence %s: %w", name, err)
		}
	}
	if len(names) > 0 {
		m.say("Carried over %d sequences.", len(names))
	}
	return nil
}

// refreshViews computes the materialized views that are populated on PostgreSQL. It first empties them all, so that a
// view fails, and is put off, until the views that it reads have been refreshed.
func (m *migration) refreshViews(ctx context.Context) error {
	names, err := collect(ctx, m.source, pgx.RowTo[string],
		"SELECT "+relationName+` FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		WHERE c.relkind = 'm' AND c.relispopulated ORDER BY c.oid`)
	for i := 0; i < len(names) && err == nil; i++ {
		_, err = m.target.Exec(ctx, "REFRESH MATERIALIZED VIEW "+names[i]+" WITH NO DATA")
	}
	// Before version 17, the functions that a view calls may rely on the search path of the application.
	var path string
	if err == nil {
		err = m.source.QueryRow(ctx,
			`SELECT coalesce(min(substring(setting FROM '^search_path=(.*)')), '"$user", public')
			FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
			WHERE datname = current_database() AND setrole = 0`).Scan(&path)
	}
	if err == nil {
		err = setPath(ctx, m.target, path)
	}
	if err == nil && !m.isReversed {
		_, err = m.target.Exec(ctx, "SET postgres_version = 16")
	}
	if err != nil {
		return err
	}
	for postponed := 0; len(names) > 0; names = names[1:] {
		_, err := m.target.Exec(ctx, "REFRESH MATERIALIZED VIEW "+names[0])
		switch {
		case err == nil:
			postponed = 0
			m.say("Refreshed materialized view %s.", names[0])
		case hasCode(err, pgerror.ObjectNotInPrerequisiteState) && postponed < len(names):
			postponed, names = postponed+1, append(names, names[0])
		default:
			return fmt.Errorf("refreshing materialized view %s: %w", names[0], err)
		}
	}
	_, err = m.target.Exec(ctx, "RESET search_path")
	return err
}
