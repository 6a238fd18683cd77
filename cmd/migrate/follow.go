package migrate

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
)

// state is the subscription's row of cairn.subscriptions.
type state struct {
	status, applied, failure  string
	tables, ready, copiedRows int64
	// failures counts all failures since the subscription was created. failure is the latest, or "" after progress.
	failures int64
}

func (m *migration) readState(ctx context.Context) (s state, _ error) {
	err := m.target.QueryRow(ctx, `
		SELECT status, coalesce(applied_lsn::text, ''), coalesce(error, ''), tables, ready_tables, copied_rows, errors
		FROM pg_cairn.subscriptions WHERE name = $1 AND database = current_database()`,
		subscriptionName).Scan(&s.status, &s.applied, &s.failure, &s.tables, &s.ready, &s.copiedRows, &s.failures)
	if errors.Is(err, pgx.ErrNoRows) {
		err = errors.New("the subscription has been dropped")
	}
	return s, err
}

// watch is readState for a caller that waits for the subscription. It fails if there is no point in waiting.
func (m *migration) watch(ctx context.Context) (state, error) {
	s, err := m.readState(ctx)
	switch {
	case err != nil:
		return s, err
	case s.status == "disabled":
		return s, errors.New("the subscription has been disabled; run this command again to enable it")
	case m.stall.isHopeless(s):
		return s, fmt.Errorf("the replication keeps failing: %s\nRemove the cause and run this command again, or end "+
			"the migration with --abort. Until then the cluster keeps trying, and PostgreSQL keeps its write-ahead log",
			s.failure)
	case s.failure != "":
		m.say("Warning: the replication has failed and is being retried: %s", s.failure)
	}
	return s, nil
}

// These limit the failed retries of the subscription that a command waits for.
const (
	// One is not enough, because a failure is reported late, and so may be from before the user has removed its cause.
	maxPermanentRetries = 2
	// These take more than two minutes, which is enough for PostgreSQL to release the slot of a node that has died.
	maxTemporaryRetries = 11
)

// stall follows a series of failures of the subscription between which it has made no progress.
type stall struct{ first state }

// isHopeless records the latest state, and reports whether the subscription has been retried often enough. The
// failures before the first call do not count.
func (t *stall) isHopeless(s state) bool {
	if s.failure == "" || t.first.failure == "" || s.applied != t.first.applied || s.ready != t.first.ready {
		t.first = s
	}
	retries := s.failures - t.first.failures
	return retries >= maxTemporaryRetries || (retries >= maxPermanentRetries && isPermanent(s.failure))
}

// sqlState matches a code in the text of an error. If PostgreSQL has reported the error, its code comes first.
var sqlState = regexp.MustCompile(`\(SQLSTATE (\w{5})\)`)

// isPermanent reports whether an error of the subscription is unlikely to go away by itself.
func isPermanent(failure string) bool {
	match := sqlState.FindStringSubmatch(failure)
	if match == nil {
		return false
	}
	switch code := match[1]; code[:2] {
	case "08", "40", "53", "57", "58": // connections, conflicts, resources, shutdowns and unavailable nodes
		return false
	default:
		return code != pgerror.ObjectInUse // The slot is in use until PostgreSQL notices that a node has died.
	}
}

// maxReadyLag is the time within which Cairn must catch up before it is ready for the cut-over.
const maxReadyLag = 5 * time.Second

// follow starts the replication if necessary, and waits until Cairn is close behind PostgreSQL.
func (m *migration) follow(ctx context.Context) error {
	tables, err := m.replicatedTables(ctx)
	if err != nil {
		return err
	}
	if err := m.undoWayBack(ctx); err != nil {
		return err
	}
	if err := m.subscribe(ctx, tables); err != nil {
		return err
	}
	if err := m.awaitCopy(ctx, tables); err != nil {
		return err
	}
	for {
		began := time.Now()
		if err := m.catchUp(ctx); err != nil {
			return err
		}
		if m.constraintsPending {
			if err := m.addConstraints(ctx); err != nil {
				return err
			}
		} else if time.Since(began) < maxReadyLag {
			return nil
		}
	}
}

func (m *migration) subscribe(ctx context.Context, tables []table) error {
	s, err := m.readState(ctx)
	if err == nil && s.tables == 0 { // Later, a new slot would silently miss changes.
		err = m.publish(ctx, tables)
	}
	if err == nil && s.status == "disabled" {
		_, err = m.target.Exec(ctx, "ALTER SUBSCRIPTION "+subscriptionName+" ENABLE")
	}
	if err == nil && s.tables == 0 {
		_, err = m.target.Exec(ctx, "ALTER SUBSCRIPTION "+subscriptionName+" REFRESH PUBLICATION")
	}
	return err
}

func (m *migration) awaitCopy(ctx context.Context, tables []table) error {
	expected := int64(1)
	for _, t := range tables {
		expected += t.Rows
	}
	for waited := false; ; waited = true {
		s, err := m.watch(ctx)
		if err != nil {
			return err
		}
		if s.ready == s.tables {
			if waited {
				m.say("Copied %d rows of %d tables.", s.copiedRows, s.tables)
			}
			return nil
		}
		const almost = 0.99 // The number of rows is an estimate.
		m.ShowProgress("Copying rows", fmt.Sprintf("%d rows, %d of %d tables", s.copiedRows, s.ready, s.tables),
			min(almost, float64(s.copiedRows)/float64(expected)))
		if err := hlc.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// catchUp waits until Cairn has applied all transactions that have committed on PostgreSQL by now.
func (m *migration) catchUp(ctx context.Context) error {
	// The commit of a message flushes the log, including the asynchronous commits before it.
	var goal string
	err := m.source.QueryRow(ctx, "SELECT pg_logical_emit_message(true, 'cairn migrate', '')::text").Scan(&goal)
	for most := int64(1); err == nil; err = hlc.Sleep(ctx, pollInterval) {
		var behind int64
		var amount string
		err := m.source.QueryRow(ctx, `SELECT behind, pg_size_pretty(behind) FROM pg_replication_slots,
			CAST($2::text::pg_lsn - confirmed_flush_lsn AS int8) behind WHERE slot_name = $1`,
			m.slot, goal).Scan(&behind, &amount)
		if errors.Is(err, pgx.ErrNoRows) {
			return fmt.Errorf("the replication slot %s has been dropped; use --abort and start again", m.slot)
		}
		if err != nil || behind <= 0 {
			return err
		}
		if _, err := m.watch(ctx); err != nil {
			return err
		}
		most = max(most, behind)
		m.ShowProgress("Catching up", amount+" behind", 1-float64(behind)/float64(most))
	}
	return err
}
