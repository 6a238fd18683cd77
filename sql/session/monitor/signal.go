package monitor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
)

// CancelBackend implements types.SessionFunctions.
func (m Monitor) CancelBackend(ctx context.Context, pid int32) (bool, error) {
	return m.signalBackend(ctx, pid, peer.Cancel, "cancel superuser query", "query is being canceled")
}

// TerminateBackend implements types.SessionFunctions.
func (m Monitor) TerminateBackend(ctx context.Context, pid int32) (bool, error) {
	return m.signalBackend(ctx, pid, peer.Terminate, "terminate superuser process", "process is being terminated")
}

// AwaitTermination implements types.SessionFunctions.
func (m Monitor) AwaitTermination(ctx context.Context, pid int32, timeout time.Duration) (bool, error) {
	ended, err := Poll(ctx, timeout, func() (bool, error) {
		found, err := m.TerminateBackend(ctx, pid)
		return !found, err
	})
	if err == nil && !ended {
		m.Session.Notice("WARNING", pgerror.Warning, fmt.Sprintf(
			"backend with PID %d did not terminate within %d milliseconds", pid, timeout.Milliseconds()))
	}
	return ended, err
}

// signalBackend sends a cancel or terminate signal to a session on any node, and reports whether it was delivered. The
// parameters superuserAction and whose are phrases for PostgreSQL's two permission errors, "must be a superuser to …"
// and "must be a member of the role whose …".
func (m Monitor) signalBackend(
	ctx context.Context, pid int32, signal, superuserAction, whose string,
) (bool, error) {
	if pid <= 0 {
		return false, nil
	}
	asking, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	node := catalog.NodeOfProcess(pid)
	if pid == m.Session.ProcessID() { // This statement may be running in a delegate.
		node = m.Session.Node().ID
	}
	ask := func(r *peer.Request) *peer.Answer {
		a, err := m.Session.Node().Peers.Ask(asking, node, r)
		if err != nil { // An unreachable node is treated as having no sessions.
			m.Session.Node().Logger.Debug("failed to forward a signal to another node", "node", node, "error", err)
			return &peer.Answer{}
		}
		return a
	}
	rights, err := m.Session.Rights(ctx)
	if err != nil {
		return false, err
	}
	request := &peer.Request{Signal: signal, PID: pid, By: rights.Name(), Superuser: rights.Superuser()}
	if !rights.Superuser() {
		sessions := ask(&peer.Request{Sessions: true}).Sessions
		i := slices.IndexFunc(sessions, func(a catalog.Activity) bool { return a.PID == pid })
		if i < 0 {
			return false, nil
		}
		target, err := m.Session.Transaction().Rights(ctx, sessions[i].User)
		switch {
		case err != nil:
			return false, err
		case target.Superuser():
			return false, pgerror.Newf(pgerror.InsufficientPrivilege, "must be a superuser to %s", superuserAction)
		case !rights.Has(target.Name()) && !rights.Has(catalog.SignalBackend):
			return false, pgerror.Newf(pgerror.InsufficientPrivilege,
				"must be a member of the role whose %s or member of pg_signal_backend", whose)
		}
		request.By = target.Name()
	}
	a := ask(request)
	return a.Found && !a.Refused, nil
}
