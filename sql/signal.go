package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// CancelBackend implements types.SessionFunctions.
func (s *sessionFunctions) CancelBackend(ctx context.Context, pid int32) (bool, error) {
	return s.signalBackend(ctx, pid, signalCancel, "cancel superuser query", "query is being canceled")
}

// TerminateBackend implements types.SessionFunctions.
func (s *sessionFunctions) TerminateBackend(ctx context.Context, pid int32) (bool, error) {
	return s.signalBackend(ctx, pid, signalTerminate, "terminate superuser process", "process is being terminated")
}

// AwaitTermination implements types.SessionFunctions.
func (s *sessionFunctions) AwaitTermination(ctx context.Context, pid int32, timeout time.Duration) (bool, error) {
	ended, err := poll(ctx, timeout, func() (bool, error) {
		found, err := s.TerminateBackend(ctx, pid)
		return !found, err
	})
	if err == nil && !ended {
		s.notice("WARNING", pgerror.Newf(pgerror.Warning,
			"backend with PID %d did not terminate within %d milliseconds", pid, timeout.Milliseconds()))
	}
	return ended, err
}

// signalBackend sends a cancel or terminate signal to a session on any node, and reports whether it was delivered. The
// parameters superuserAction and whose are phrases for PostgreSQL's two permission errors, "must be a superuser to …"
// and "must be a member of the role whose …".
func (s *sessionFunctions) signalBackend(
	ctx context.Context, pid int32, signal, superuserAction, whose string,
) (bool, error) {
	if pid <= 0 {
		return false, nil
	}
	asking, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	ask := func(r *PeerRequest) *PeerAnswer {
		a, err := s.server.ask(asking, catalog.NodeOfProcess(pid), r)
		if err != nil { // An unreachable node is treated as having no sessions.
			s.server.config.Logger.Debug("failed to forward a signal to another node",
				"node", catalog.NodeOfProcess(pid), "error", err)
			return &PeerAnswer{}
		}
		return a
	}
	rights, err := s.Rights(ctx)
	if err != nil {
		return false, err
	}
	request := &PeerRequest{Signal: signal, PID: pid, By: rights.Name(), Superuser: rights.Superuser()}
	if !rights.Superuser() {
		sessions := ask(&PeerRequest{Sessions: true}).Sessions
		i := slices.IndexFunc(sessions, func(a catalog.Activity) bool { return a.PID == pid })
		if i < 0 {
			return false, nil
		}
		target, err := s.rightsOf(ctx, sessions[i].User)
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

// Cancel handles a CancelRequest. It cancels the running statement of the session with the given process ID and secret
// key, on any node.
func (s *Server) Cancel(pid, secret int32) {
	ctx, cancel := context.WithTimeout(context.Background(), peerTimeout)
	defer cancel()
	node := catalog.NodeOfProcess(pid)
	if _, err := s.ask(ctx, node, &PeerRequest{Signal: signalCancel, PID: pid, Secret: secret}); err != nil {
		s.config.Logger.Debug("failed to forward a cancel request to another node", "node", node, "error", err)
	}
}

// signal delivers the signal of a request, if the sender is authorized.
func (s *Server) signal(r *PeerRequest, a *PeerAnswer) {
	session := s.session(r.PID)
	if session == nil {
		return
	}
	a.Found = true
	switch {
	case r.By == "":
		if session.secret != r.Secret {
			a.Refused = true
			return
		}
	case !r.Superuser && session.request.User != r.By:
		a.Refused = true
		return
	}
	if r.Signal == signalTerminate {
		session.Terminate(pgerror.New(pgerror.AdminShutdown, "terminating connection due to administrator command"))
		return
	}
	session.Cancel()
}
