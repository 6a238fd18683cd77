package sql

import (
	"context"
	"fmt"

	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// runCommand implements feature.Node.RunCommand.
func (s *Server) runCommand(ctx context.Context, c feature.Command) (string, error) {
	client := &commandClient{}
	session, err := s.Connect(ConnectRequest{
		User: c.User, Database: c.Database,
		Settings: []StartupSetting{{"application_name", c.Application}, {"client_encoding", "UTF8"}},
	}, client)
	if err != nil {
		return "", err
	}
	defer session.Close()
	defer context.AfterFunc(ctx, session.terminateForJob)()
	session.activity.setApplicationName(c.Application)
	c.Connected(session.pid)
	if err := ctx.Err(); err != nil {
		return "", err
	}
	session.features.command = &c
	err = session.Query(c.SQL)
	session.features.command = nil
	s.mu.Lock()
	closed := s.closed
	s.mu.Unlock()
	switch {
	case err != nil && closed:
		err = errShuttingDown()
	case err == nil && session.tx.state != idle:
		err = pgerror.New(pgerror.ActiveSQLTransaction, "the command has not committed its transaction")
	}
	return client.summary, err
}

// announceCommit calls feature.Command.BeforeCommit if the session runs a command and the commit has an effect.
func (s *Session) announceCommit(ctx context.Context) error {
	c := s.features.command
	if c == nil || s.tx.kv.Options().ReadOnly || !s.tx.kv.HasWrites() && len(s.notifications.pending) == 0 {
		return nil
	}
	// Statements remain only during an explicit COMMIT, unless the dialect has divided the query string.
	undivided := !s.dialect.rules().separateStatements && dialectSwitch(c.SQL) == 0
	return c.BeforeCommit(ctx, s.tx.kv, undivided && !s.tx.inRoutine && len(s.frame.remaining) <= 1)
}

// commandClient discards all output except for a summary of the last statement.
type commandClient struct {
	silentClient
	summary string
}

func (c *commandClient) Complete(tag CommandTag) {
	switch {
	case tag.Name == "SELECT" && tag.Rows == 1:
		c.summary = "1 row"
	case tag.Name == "SELECT":
		c.summary = fmt.Sprint(tag.Rows, " rows")
	case tag.Counted:
		c.summary = fmt.Sprint(tag.Name, " ", tag.Rows)
	default:
		c.summary = tag.Name
	}
}

func (*commandClient) Columns([]plan.ResultColumn, []int16) {}
func (*commandClient) Rows(*Rows) error                     { return nil }
func (*commandClient) Empty()                               {}
func (*commandClient) HoldUntil(int64)                      {}
func (*commandClient) CopyIn(int, bool) error               { return errCopyWithoutClient() }
func (*commandClient) CopyOut(int, bool)                    {}
func (*commandClient) CopyOutData([]byte) error             { return errCopyWithoutClient() }
func (*commandClient) CopyOutDone()                         {}

func errCopyWithoutClient() error {
	return pgerror.New(pgerror.FeatureNotSupported, "cannot COPY to/from client in a job")
}
