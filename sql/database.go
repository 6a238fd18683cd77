package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/monitor"
)

// vacateTimeout is how long DROP DATABASE waits for other sessions to disconnect, as in PostgreSQL.
const vacateTimeout = 5 * time.Second

// vacateDatabase waits until no other session on any node uses a database, and terminates such sessions if force is
// set. It returns error 55006 if some remain, or if the database has prepared transactions. what is the term for the
// database in that error.
func (s *Session) vacateDatabase(ctx context.Context, what, name string, force bool) error {
	if err := s.refusePreparedIn(ctx, what, name); err != nil {
		return err
	}
	var sessions []catalog.Activity
	vacant, err := monitor.Poll(ctx, vacateTimeout, func() (bool, error) {
		all := s.server.peers.AskAll(ctx, &peer.Request{Sessions: true}).Sessions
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
