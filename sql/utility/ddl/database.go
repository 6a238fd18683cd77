package ddl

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
func (ch *Changer) vacateDatabase(ctx context.Context, what, name string, force bool) error {
	if err := ch.refusePreparedIn(ctx, what, name); err != nil {
		return err
	}
	var sessions []catalog.Activity
	vacant, err := monitor.Poll(ctx, vacateTimeout, func() (bool, error) {
		all := ch.Peers.AskAll(ctx, &peer.Request{Sessions: true}).Sessions
		sessions = slices.DeleteFunc(all, func(a catalog.Activity) bool {
			return a.Database != name || a.PID == ch.Activity.PID
		})
		for i := 0; force && i < len(sessions); i++ {
			if _, err := ch.Monitor.TerminateBackend(ctx, sessions[i].PID); err != nil {
				return false, err
			}
		}
		return len(sessions) == 0, nil
	})
	if err != nil {
		return err
	}
	if vacant {
		return ch.refusePreparedIn(ctx, what, name) // A session may have prepared one before it disconnected.
	}
	e := pgerror.Newf(pgerror.ObjectInUse, "%s %q is being accessed by other users", what, name)
	if len(sessions) == 1 {
		return e.WithDetail("There is 1 other session using the database.")
	}
	return e.WithDetail("There are %d other sessions using the database.", len(sessions))
}

// refusePreparedIn returns error 55006 if a database has prepared transactions. what is the term for the database in
// that error.
func (ch *Changer) refusePreparedIn(ctx context.Context, what, name string) error {
	database, err := ch.Tx.Catalog.DatabaseNamed(ctx, name)
	if err != nil || database == nil {
		return err
	}
	all, err := ch.Cluster.ListPrepared(ctx)
	all = slices.DeleteFunc(all, func(p catalog.PreparedTransaction) bool { return p.Database != database.ID })
	if err != nil || len(all) == 0 {
		return err
	}
	e := pgerror.Newf(pgerror.ObjectInUse, "%s %q is being accessed by other users", what, name)
	if len(all) == 1 {
		return e.WithDetail("There is 1 prepared transaction using the database.")
	}
	return e.WithDetail("There are %d prepared transactions using the database.", len(all))
}
