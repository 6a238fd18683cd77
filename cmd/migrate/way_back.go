package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// The way back is a subscription on PostgreSQL, which has the same name as the one on Cairn had. The two are never
// enabled together, because each change would otherwise return to where it was made.

// backSuffix turns the name of a migration's slot and publication into that of its way back.
const backSuffix = "_back"

// GoBack verifies that PostgreSQL has followed Cairn since the cut-over, gives it what replication does not send, and
// ends the replication. It fails, and leaves the replication running, if the tables differ or Cairn is being written.
func GoBack(ctx context.Context, c Config) error {
	slot := "" // set once only the end of the replication remains
	return run(ctx, c, func(m *migration) error {
		back, err := m.reversed(ctx)
		if err != nil {
			return err
		}
		if slot == "" {
			if err := m.completeReturn(ctx, back); err != nil {
				return err
			}
			slot = back.slot
		}
		if err := back.endReplication(ctx, slot); err != nil {
			return err
		}
		m.say("The return is complete. Point the application at PostgreSQL.")
		return nil
	})
}

// reversed returns the migration from Cairn to PostgreSQL. Its slot is empty if there is no way back.
func (m *migration) reversed(ctx context.Context) (*migration, error) {
	back := &migration{Config: m.Config, source: m.target, target: m.source, said: m.said, isReversed: true}
	back.ReplicaIdentityFull = true // These tables have needed it on PostgreSQL too.
	err := m.source.QueryRow(ctx, `SELECT coalesce(min(subpublications[1]), '')
		FROM pg_subscription JOIN pg_database d ON d.oid = subdbid
		WHERE subname = $1 AND datname = current_database()`, subscriptionName).Scan(&back.slot)
	return back, err
}

// closeWayBack ends the replication to PostgreSQL, and reports whether there was one.
func (m *migration) closeWayBack(ctx context.Context) (bool, error) {
	back, err := m.reversed(ctx)
	if err != nil || back.slot == "" {
		return false, err
	}
	var isOurs bool
	err = m.target.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_publication WHERE pubname = $1)", back.slot).
		Scan(&isOurs)
	if err != nil || !isOurs {
		return false, err
	}
	return true, back.endReplication(ctx, back.slot)
}

// checkWayBack returns an error if PostgreSQL could not apply Cairn's changes, or would repeat their effects.
func (m *migration) checkWayBack(ctx context.Context) error {
	var isSuperuser bool
	var names []string
	err := m.source.QueryRow(ctx, `SELECT current_setting('is_superuser')::bool, array_agg(`+relationName+")"+
		userRelations+` AND (relforcerowsecurity
			OR EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgenabled IN ('A', 'R'))
			OR EXISTS (SELECT FROM pg_rewrite WHERE ev_class = c.oid AND ev_enabled IN ('A', 'R')))`).
		Scan(&isSuperuser, &names)
	switch {
	case err != nil:
		return err
	case !isSuperuser:
		return errors.New("--way-back needs a superuser in --from")
	case len(names) > 0:
		return fmt.Errorf("--way-back does not support tables that force row-level security, or have triggers or "+
			"rules that are enabled for replicas:\n  %s", strings.Join(names, "\n  "))
	}
	return nil
}

// openWayBack makes PostgreSQL follow Cairn. Both must have the same rows.
func (m *migration) openWayBack(ctx context.Context) error {
	back, err := m.reversed(ctx)
	if err != nil {
		return err
	}
	back.slot = m.slot + backSuffix
	_, err = m.target.Exec(ctx, "ALTER SUBSCRIPTION "+subscriptionName+" DISABLE")
	if err != nil {
		return err
	}
	tables, err := m.replicatedTables(ctx)
	if err != nil {
		return err
	}
	own, err := back.replicatedTables(ctx)
	if err != nil {
		return err
	}
	own = slices.DeleteFunc(own, func(t table) bool {
		return !slices.ContainsFunc(tables, func(other table) bool { return other.Name == t.Name })
	})
	if err := back.createPublication(ctx, own); err != nil {
		return err
	}
	_, err = m.source.Exec(ctx, fmt.Sprintf("CREATE SUBSCRIPTION %s CONNECTION %s PUBLICATION %s "+
		"WITH (copy_data = false, slot_name = %[3]s)", subscriptionName,
		bind.QuoteString(withPassword(m.To, m.target.Config().Password)), back.slot))
	if err != nil {
		return fmt.Errorf("subscribing PostgreSQL to Cairn: %w\nThe URL of --to must also work from PostgreSQL's "+
			"machine. The cut-over is not complete; run this command again", err)
	}
	m.say("PostgreSQL now follows Cairn. Return to it with --go-back, or end that with --abort.")
	return nil
}

// undoWayBack removes what an unfinished cut-over of this migration has created of the way back.
func (m *migration) undoWayBack(ctx context.Context) error {
	name := m.slot + backSuffix
	back, err := m.reversed(ctx)
	if err == nil && back.slot == name {
		err = back.endReplication(ctx, name)
	}
	if err == nil {
		_, err = m.target.Exec(ctx,
			"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1", name)
	}
	if err == nil {
		_, err = m.target.Exec(ctx, "DROP PUBLICATION IF EXISTS "+pgx.Identifier{name}.Sanitize())
	}
	return err
}

// completeReturn does the part of a return that leaves the replication running.
func (m *migration) completeReturn(ctx context.Context, back *migration) error {
	if back.slot == "" || m.slot != "" {
		return errors.New("PostgreSQL does not follow this database; that needs a complete cut-over with --way-back")
	}
	tables, err := m.commonTables(ctx, back)
	if err != nil {
		return err
	}
	before, err := back.awaitPostgres(ctx)
	if err != nil {
		return err
	}
	differences, err := m.compare(ctx, tables)
	if err == nil && differences == nil {
		err = m.copyUnreplicatedBack(ctx, back)
	}
	if err == nil {
		err = back.checkNoWriters(ctx)
	}
	if err != nil {
		return err
	}
	switch after, err := back.awaitPostgres(ctx); {
	case err != nil:
		return err
	case after != before:
		return back.errStillWritten("")
	case differences != nil:
		return fmt.Errorf("do not go back, because these tables differ:\n  %s\nThe replication continues",
			strings.Join(differences, "\n  "))
	}
	m.say("All %d tables have equal checksums on both sides.", len(tables))
	m.say("Note: the rows of unlogged tables, large objects and changes of the schema are not carried back.")
	return nil
}

// commonTables returns the replicated tables, or an error if either side has other tables or columns.
func (m *migration) commonTables(ctx context.Context, back *migration) ([]table, error) {
	tables, err := m.replicatedTables(ctx)
	if err != nil {
		return nil, err
	}
	others, err := back.replicatedTables(ctx)
	sides := map[table]int{}
	for _, t := range slices.Concat(tables, others) {
		sides[table{Name: t.Name, Columns: t.Columns}]++
	}
	var names []string
	for t, count := range sides {
		if count == 1 {
			names = append(names, t.Name)
		}
	}
	if err == nil && names != nil {
		err = fmt.Errorf("these tables exist on only one side, or have other columns there:\n  %s\nMake the same "+
			"changes on PostgreSQL, including the rows of new tables, and run this command again",
			strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), "\n  "))
	}
	return tables, err
}

func (m *migration) copyUnreplicatedBack(ctx context.Context, back *migration) error {
	// PostgreSQL's conditions apply, because its extensions may have more rows of their own than Cairn's.
	members, err := m.memberTables(ctx, false)
	if err == nil {
		err = back.copyTables(ctx, members, false)
	}
	if err == nil {
		err = back.refreshViews(ctx)
	}
	if err == nil {
		err = back.copySequences(ctx)
	}
	return err
}

// maxReturnStall is how long PostgreSQL may confirm nothing.
const maxReturnStall = time.Minute

// awaitPostgres is catchUp for a reversed migration. It returns the position of the last transaction that PostgreSQL
// has applied.
func (m *migration) awaitPostgres(ctx context.Context) (applied string, _ error) {
	var goal, confirmed, last string
	err := m.source.QueryRow(ctx, "SELECT pg_current_wal_lsn()::text").Scan(&goal)
	for moved, done := time.Now(), false; err == nil; err = hlc.Sleep(ctx, pollInterval) {
		err := m.source.QueryRow(ctx, `SELECT confirmed_flush_lsn::text, confirmed_flush_lsn >= $2::text::pg_lsn
			FROM pg_replication_slots WHERE slot_name = $1`, m.slot, goal).Scan(&confirmed, &done)
		switch {
		case errors.Is(err, pgx.ErrNoRows):
			return "", fmt.Errorf("the database of --to has no replication slot %s", m.slot)
		case err != nil:
			return "", err
		case done:
			err = m.target.QueryRow(ctx, `SELECT coalesce(min(remote_lsn::text), '')
				FROM pg_replication_origin_status JOIN pg_subscription s ON external_id = 'pg_' || s.oid
				WHERE subslotname = $1`, m.slot).Scan(&applied)
			return applied, err
		case confirmed != last:
			last, moved = confirmed, time.Now()
		case time.Since(moved) > maxReturnStall:
			return "", errors.New("PostgreSQL does not apply Cairn's changes; its log has the reason")
		}
		m.say("Waiting for PostgreSQL to apply the last changes.")
	}
	return "", err
}
