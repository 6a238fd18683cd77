package sql

import (
	"context"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// sequence returns the sequence with the given OID, without locking it.

func (s *Session) sequence(ctx context.Context, id types.OID) (*catalog.Sequence, error) {
	s.open()
	r, err := s.tx.catalog.Unlocked().RelationByID(ctx, catalog.ID(id))
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, pgerror.Newf(pgerror.UndefinedTable, "relation with OID %d does not exist", id)
	}
	q, ok := r.(*catalog.Sequence)
	if !ok {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "\"%s\" is not a sequence", r.Head().Name)
	}
	return q, nil
}

// lockSequence returns a sequence and locks it, for a function that changes its value.
func (s *Session) lockSequence(ctx context.Context, id types.OID) (*catalog.Sequence, error) {
	q, err := s.sequence(ctx, id)
	if err != nil {
		return nil, err
	}
	if q, err = s.tx.catalog.UseSequence(ctx, q); err == nil && q == nil {
		return s.sequence(ctx, id) // The sequence was dropped, so this returns an error.
	}
	return q, err
}

// NextValue implements types.SessionFunctions.
func (s *Session) NextValue(ctx context.Context, sequence types.OID, call types.Call) (int64, error) {
	q, err := s.lockSequence(ctx, sequence)
	if err != nil {
		return 0, err
	}
	if err := s.require(ctx, q, catalog.MayUse|catalog.MayUpdate); err != nil {
		return 0, err
	}
	return s.next(ctx, q, call)
}

// NextIdentity implements types.SessionFunctions.
func (s *Session) NextIdentity(ctx context.Context, sequence types.OID, call types.Call) (int64, error) {
	q, err := s.lockSequence(ctx, sequence)
	if err != nil {
		return 0, err
	}
	return s.next(ctx, q, call)
}

func (s *Session) next(ctx context.Context, q *catalog.Sequence, call types.Call) (int64, error) {
	if err := s.checkWritableIn(ctx, q.Schema, "nextval()"); err != nil {
		return 0, err
	}
	return s.sequences.Next(ctx, q, call)
}

// CurrentValue implements types.SessionFunctions.
func (s *Session) CurrentValue(ctx context.Context, sequence types.OID) (int64, error) {
	q, err := s.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect)
	if err != nil {
		return 0, err
	}
	return s.sequences.Current(q)
}

// SetValue implements types.SessionFunctions.
func (s *Session) SetValue(ctx context.Context, sequence types.OID, value int64, called bool) error {
	q, err := s.lockSequence(ctx, sequence)
	if err != nil {
		return err
	}
	if err := s.require(ctx, q, catalog.MayUpdate); err != nil {
		return err
	}
	if err := s.checkWritableIn(ctx, q.Schema, "setval()"); err != nil {
		return err
	}
	return s.sequences.Set(ctx, q, value, called)
}

// LastValue implements types.SessionFunctions.
func (s *Session) LastValue(ctx context.Context) (int64, error) {
	id, err := s.sequences.Last()
	if err != nil {
		return 0, err
	}
	value, err := s.CurrentValue(ctx, types.OID(id))
	if pgerror.Code(err) == pgerror.UndefinedTable {
		return 0, catalog.NoLastValue()
	}
	return value, err
}

// SequenceParameters implements types.SessionFunctions.
func (s *Session) SequenceParameters(ctx context.Context, sequence types.OID) (types.SequenceParameters, error) {
	q, err := s.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect|catalog.MayUpdate)
	if err != nil {
		return types.SequenceParameters{}, err
	}
	return types.SequenceParameters{
		Start: q.Start, Minimum: q.Min, Maximum: q.Max, Increment: q.Increment, Cache: q.Cache, Cycle: q.Cycle,
		Type: q.Type.OID,
	}, nil
}

// LastSequenceValue implements types.SessionFunctions.
func (s *Session) LastSequenceValue(ctx context.Context, sequence types.OID) (int64, bool, error) {
	q, err := s.sequence(ctx, sequence)
	if err != nil {
		return 0, false, err
	}
	return s.sequences.Stored(ctx, q)
}

// RequireSequenceAccess implements types.SessionFunctions.
func (s *Session) RequireSequenceAccess(ctx context.Context, sequence types.OID) error {
	_, err := s.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect)
	return err
}

// permittedSequence returns a sequence, or error 42501 if the current user has none of the given privileges on it.
func (s *Session) permittedSequence(
	ctx context.Context, id types.OID, anyOf catalog.Privileges,
) (*catalog.Sequence, error) {
	q, err := s.sequence(ctx, id)
	if err != nil {
		return nil, err
	}
	return q, s.require(ctx, q, anyOf)
}

// ShownSequenceValue implements catalog.SessionState.
func (s *Session) ShownSequenceValue(ctx context.Context, q *catalog.Sequence) (types.Datum, error) {
	rights, err := s.Rights(ctx)
	if err != nil || !rights.May(q, catalog.MayUse|catalog.MaySelect) {
		return types.DNull, err
	}
	value, called, err := s.sequences.Stored(ctx, q)
	if err != nil || !called {
		return types.DNull, err
	}
	return types.Int(value), nil
}

// Setting implements types.SessionFunctions.
func (s *Session) Setting(_ context.Context, name string) (string, bool) {
	g, err := s.showSetting(name)
	if err != nil {
		return "", false
	}
	return s.show(g), true
}

// SetSetting implements types.SessionFunctions.
func (s *Session) SetSetting(_ context.Context, name string, value types.Datum, local bool) (string, error) {
	g, err := settingToAssign(name)
	if err != nil {
		return "", err
	}
	if value.Null {
		err := s.resetSetting(g, local)
		return s.show(g), err
	}
	return s.assign(g, value.S, local)
}

// CurrentUser implements types.SessionFunctions.
func (s *Session) CurrentUser() string {
	if s.acting != "" {
		return s.acting
	}
	if role := s.current.values["role"]; role != "" && role != "none" {
		return role
	}
	return s.SessionUser()
}

// SessionUser implements types.SessionFunctions.
func (s *Session) SessionUser() string {
	if user := s.current.values["session_authorization"]; user != "" {
		return user
	}
	return s.request.User
}

// CurrentDatabase implements types.SessionFunctions.
func (s *Session) CurrentDatabase() string { return s.request.Database }

// SearchPath implements types.SessionFunctions.
func (s *Session) SearchPath(ctx context.Context, withImplicit bool) ([]string, error) {
	s.open()
	schemas, err := s.tx.catalog.SearchPath(ctx)
	if err != nil {
		return nil, err
	}
	list := make([]string, 0, len(schemas))
	if awaited, err := s.tx.catalog.AwaitsTemporarySchema(ctx); err != nil {
		return nil, err
	} else if awaited {
		list = append(list, catalog.TemporarySchemaAlias)
	}
	for _, schema := range schemas {
		if !withImplicit &&
			(schema.Name == catalog.PgCatalogSchemaName &&
				!slices.Contains(s.current.searchPath, catalog.PgCatalogSchemaName) || schema.IsTemporary() &&
				!slices.Contains(s.current.searchPath, catalog.TemporarySchemaAlias)) {
			continue
		}
		list = append(list, schema.Name)
	}
	return list, nil
}

// BackendPID implements types.SessionFunctions.
func (s *Session) BackendPID() int32 { return s.pid }

// Version implements types.SessionFunctions.
func (s *Session) Version() string {
	return "PostgreSQL " + PostgresVersion + " (Cairn " + s.server.config.Version + ") on " + runtime.GOARCH + "-" +
		runtime.GOOS + ", compiled by " + runtime.Version() + ", 64-bit"
}

// FollowerReadTimestamp implements types.SessionFunctions.
func (s *Session) FollowerReadTimestamp(statement int64) int64 {
	if s.server.config.FollowerReadAge == nil {
		return statement - 1 // AS OF SYSTEM TIME requires a time in the past.
	}
	return statement - s.server.config.FollowerReadAge().Microseconds()
}

// ServerStartTime implements types.SessionFunctions.
func (s *Session) ServerStartTime() int64 { return s.server.started }

// SettingsLoadTime implements types.SessionFunctions.
func (s *Session) SettingsLoadTime() int64 { return s.server.started }

// ClientAddress implements types.SessionFunctions.
func (s *Session) ClientAddress() netip.AddrPort { return s.request.ClientAddress }

// ServerAddress implements types.SessionFunctions.
func (s *Session) ServerAddress() netip.AddrPort { return s.request.ServerAddress }

// CurrentQuery implements types.SessionFunctions.
func (s *Session) CurrentQuery() string { return s.query }

// TransactionID implements types.SessionFunctions.
func (s *Session) TransactionID(context.Context) (uint64, error) {
	s.open()
	if s.tx.number == 0 {
		// The counter increases on each node, and the node ID in the low bits makes the value unique in the cluster.
		s.tx.number = (uint64(s.server.started)>>20+s.server.numbers.Add(1))<<11 | uint64(s.server.config.Node)&0x7ff
	}
	return s.tx.number, nil
}

// TransactionIDIfAssigned implements types.SessionFunctions.
func (s *Session) TransactionIDIfAssigned(context.Context) (uint64, bool, error) {
	return s.tx.number, s.tx.number != 0, nil
}

// CancelBackend implements types.SessionFunctions.
func (s *Session) CancelBackend(ctx context.Context, pid int32) (bool, error) {
	return s.signalBackend(ctx, pid, signalCancel, "cancel superuser query", "query is being canceled")
}

// TerminateBackend implements types.SessionFunctions.
func (s *Session) TerminateBackend(ctx context.Context, pid int32) (bool, error) {
	return s.signalBackend(ctx, pid, signalTerminate, "terminate superuser process", "process is being terminated")
}

// AwaitTermination implements types.SessionFunctions.
func (s *Session) AwaitTermination(ctx context.Context, pid int32, timeout time.Duration) (bool, error) {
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

// signalBackend sends a signal to a session on any node, and reports whether it was delivered. superuserAction and
// whose complete the two "permission denied" messages.
func (s *Session) signalBackend(ctx context.Context, pid int32, signal, superuserAction, whose string) (bool, error) {
	if pid <= 0 {
		return false, nil
	}
	asking, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	ask := func(r *PeerRequest) *PeerAnswer {
		a, err := s.server.ask(asking, nodeOf(pid), r)
		if err != nil { // An unreachable node is treated as having no sessions.
			s.server.config.Logger.Debug("failed to forward a signal to another node", "node", nodeOf(pid),
				"error", err)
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

// Notice implements types.SessionFunctions.
func (s *Session) Notice(severity, code, message string) {
	s.notice(severity, pgerror.New(code, message))
}

// splitQualified splits a possibly qualified and quoted name at its dots, as the reg* types do. It is stricter than the
// splitter for type names in package types, because it rejects empty quoted names and unquoted names that contain white
// space.
func splitQualified(text string) ([]string, bool) {
	var parts []string
	rest := strings.TrimSpace(text)
	for {
		var part string
		if strings.HasPrefix(rest, `"`) {
			end := 1
			for {
				i := strings.IndexByte(rest[end:], '"')
				if i < 0 {
					return nil, false
				}
				end += i + 1
				if end >= len(rest) || rest[end] != '"' {
					break
				}
				end++
			}
			part, rest = strings.ReplaceAll(rest[1:end-1], `""`, `"`), rest[end:]
		} else {
			end := strings.IndexAny(rest, ". \t\n")
			if end < 0 {
				end = len(rest)
			}
			part, rest = lower(rest[:end]), rest[end:]
		}
		if part == "" {
			return nil, false
		}
		parts = append(parts, types.TruncateName(part))
		rest = strings.TrimSpace(rest)
		if rest == "" {
			return parts, true
		}
		if rest[0] != '.' {
			return nil, false
		}
		rest = strings.TrimSpace(rest[1:])
	}
}
