package migrate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// table is a table of the source that stores rows itself.
type table struct {
	// Name is qualified and quoted. Columns is the quoted list of the columns to compare. It omits generated
	// floating-point numbers and shapes, which Cairn computes again, possibly with other last digits.
	Name, Columns string
	// Rows is an estimate.
	Rows                  int64
	Unlogged, HasIdentity bool
}

// userRelations selects the relations c, in the schemas n, that pg_dump includes.
const userRelations = `
	FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
	WHERE n.nspname !~ '^pg_' AND n.nspname <> 'information_schema' AND NOT EXISTS (
		SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`

const relationName = `format('%I.%I', n.nspname, c.relname)`

// tables returns the tables of the source. A partitioned table is represented by its partitions.
func (m *migration) tables(ctx context.Context) ([]table, error) {
	return collect(ctx, m.source, pgx.RowToStructByPos[table], `
		SELECT `+relationName+`,
			(SELECT coalesce(string_agg(quote_ident(attname), ', ' ORDER BY attnum), '') FROM pg_attribute
				WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND (attgenerated = '' OR atttypid NOT IN
					(SELECT oid FROM pg_type WHERE typname IN ('float4', 'float8', 'geometry', 'geography')))),
			greatest(c.reltuples, pg_stat_get_live_tuples(c.oid), 0)::int8, c.relpersistence = 'u',
			c.relreplident = 'f' OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisvalid AND indimmediate
				AND CASE c.relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END)
		`+userRelations+` AND c.relkind = 'r' ORDER BY 1`)
}

// replicatedTables returns the tables that logical replication can copy.
func (m *migration) replicatedTables(ctx context.Context) ([]table, error) {
	tables, err := m.tables(ctx)
	return slices.DeleteFunc(tables, func(t table) bool { return t.Unlogged }), err
}

func namesOf(tables []table, include func(table) bool) (names []string) {
	for _, t := range tables {
		if include(t) {
			names = append(names, t.Name)
		}
	}
	return names
}

func (m *migration) checkWALLevel(ctx context.Context) error {
	var level string
	if err := m.source.QueryRow(ctx, "SHOW wal_level").Scan(&level); err != nil {
		return err
	}
	if level != "logical" {
		return fmt.Errorf("PostgreSQL has wal_level = %s; run \"ALTER SYSTEM SET wal_level = logical\" and restart it",
			level)
	}
	return nil
}

// checkSource returns an error if the source cannot be replicated as it is.
func (m *migration) checkSource(ctx context.Context) error {
	if err := m.checkWALLevel(ctx); err != nil {
		return err
	}
	tables, err := m.replicatedTables(ctx)
	if err != nil {
		return err
	}
	if _, err := m.tablesWithoutIdentity(tables); err != nil {
		return err
	}
	return m.warnOfOmissions(ctx)
}

// tablesWithoutIdentity returns the tables that need REPLICA IDENTITY FULL, or an error if that is not permitted.
func (m *migration) tablesWithoutIdentity(tables []table) ([]string, error) {
	names := namesOf(tables, func(t table) bool { return !t.HasIdentity })
	if names == nil || m.ReplicaIdentityFull {
		return names, nil
	}
	return nil, fmt.Errorf("these tables have no replica identity, so PostgreSQL would refuse to update or delete "+
		"their rows during the migration:\n  %s\nGive them a primary key, or pass --replica-identity-full. "+
		"PostgreSQL has not been changed", strings.Join(names, "\n  "))
}

// warnOfOmissions names the data that logical replication leaves out.
func (m *migration) warnOfOmissions(ctx context.Context) error {
	tables, err := m.tables(ctx)
	if err != nil {
		return err
	}
	if names := namesOf(tables, func(t table) bool { return t.Unlogged }); names != nil {
		m.say("Warning: the rows of unlogged tables are not migrated: %s.", strings.Join(names, ", "))
	}
	settings, err := collect(ctx, m.source, pgx.RowTo[string], `SELECT DISTINCT split_part(setting, '=', 1)
		FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
		WHERE datname = current_database() AND (setrole <> 0 OR setting !~ '^default_transaction_isolation=')
		ORDER BY 1`)
	if err != nil {
		return err
	}
	if len(settings) > 0 {
		m.say("Warning: the database's own defaults for %s are not migrated. See them with psql's \\drds, and "+
			"set them with ALTER DATABASE.", strings.Join(settings, ", "))
	}
	var objects int64
	if err = m.source.QueryRow(ctx, "SELECT count(*) FROM pg_largeobject_metadata").Scan(&objects); objects > 0 {
		m.say("Warning: large objects are not migrated, and there are %d. Copy them with pg_dump.", objects)
	}
	return err
}

// publish creates the publication and then the slot, unless they exist. The slot could not decode the changes from
// before the publication.
func (m *migration) publish(ctx context.Context, tables []table) error {
	var hasPublication, hasSlot bool
	err := m.source.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_publication WHERE pubname = $1),
		EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = $1)`, m.slot).Scan(&hasPublication, &hasSlot)
	if err == nil && !hasPublication {
		err = m.createPublication(ctx, tables)
	}
	if err == nil && !hasSlot {
		m.say("Creating the replication slot %s, which waits for PostgreSQL's open transactions.", m.slot)
		_, err = m.source.Exec(ctx, "SELECT pg_create_logical_replication_slot($1, 'pgoutput')", m.slot)
	}
	return err
}

// createPublication lists the tables, because FOR ALL TABLES would break the UPDATEs of a later table without a key.
func (m *migration) createPublication(ctx context.Context, tables []table) error {
	names, err := m.tablesWithoutIdentity(tables)
	if err != nil {
		return err
	}
	for _, name := range names {
		// While the statement waits for its lock, the application's statements queue up behind it.
		_, err := m.source.Exec(ctx, "SET LOCAL lock_timeout = '3s'; ALTER TABLE "+name+" REPLICA IDENTITY FULL")
		if err != nil {
			return fmt.Errorf("setting the replica identity of %s: %w", name, err)
		}
		m.say("Set REPLICA IDENTITY FULL on %s.", name)
	}
	statement := "CREATE PUBLICATION " + pgx.Identifier{m.slot}.Sanitize()
	if len(tables) > 0 {
		statement += " FOR TABLE ONLY " + strings.Join(namesOf(tables, func(table) bool { return true }), ", ONLY ")
	}
	_, err = m.source.Exec(ctx, statement)
	return err
}
