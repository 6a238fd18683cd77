package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

const (
	// vacateTimeout is how long DROP DATABASE waits for other sessions to disconnect, as in PostgreSQL.
	vacateTimeout = 5 * time.Second
	// sessionPollInterval is the longest pause between two checks of a statement that waits for sessions to end.
	sessionPollInterval = 20 * time.Millisecond
)

// vacateDatabase waits until no other session on any node uses a database, and terminates such sessions if force is
// set. It returns error 55006 if some remain, or if the database has prepared transactions. what is the term for the
// database in that error.
func (s *Session) vacateDatabase(ctx context.Context, what, name string, force bool) error {
	if err := s.refusePreparedIn(ctx, what, name); err != nil {
		return err
	}
	var sessions []catalog.Activity
	vacant, err := poll(ctx, vacateTimeout, func() (bool, error) {
		all := s.server.askAll(ctx, &PeerRequest{Sessions: true}).Sessions
		sessions = slices.DeleteFunc(all, func(a catalog.Activity) bool { return a.Database != name || a.PID == s.pid })
		for i := 0; force && i < len(sessions); i++ {
			if _, err := s.functions.TerminateBackend(ctx, sessions[i].PID); err != nil {
				return false, err
			}
		}
		return len(sessions) == 0, nil
	})
	if err != nil {
		return err
	}
	if vacant {
		return s.refusePreparedIn(ctx, what, name) // A session may have prepared one before it disconnected.
	}
	e := pgerror.Newf(pgerror.ObjectInUse, "%s %q is being accessed by other users", what, name)
	if len(sessions) == 1 {
		return e.WithDetail("There is 1 other session using the database.")
	}
	return e.WithDetail("There are %d other sessions using the database.", len(sessions))
}

// poll calls done until it returns true or an error, or until the timeout has passed, and returns its last result.
func poll(ctx context.Context, timeout time.Duration, done func() (bool, error)) (bool, error) {
	began := time.Now()
	for pause := time.Millisecond; ; pause = min(2*pause, sessionPollInterval) {
		if ok, err := done(); ok || err != nil || time.Since(began) > timeout {
			return ok, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}
