package sql

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/session/copyio"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// subscriptionSession implements subscription.Session. It sends its statements to a Session as a client would, so they
// maintain indexes, check constraints and privileges, and fire triggers like any others.
type subscriptionSession struct {
	*Session
	output *countingClient
	// statements has the names of the prepared statements, by their texts.
	statements map[string]preparedChange
	close      func()
}

type preparedChange struct {
	name  []byte
	types []types.OID
}

// maxPreparedChanges limits the prepared statements of a subscriptionSession.
const maxPreparedChanges = 512

// countingClient keeps only the row count of the last statement.
type countingClient struct {
	silentClient
	rows int64
}

func (c *countingClient) Complete(tag CommandTag) { c.rows = tag.Rows }

// connectSubscription implements subscription.Config.Connect.
func (s *Server) connectSubscription(
	ctx context.Context, database string, d *catalog.Subscription,
) (subscription.Session, error) {
	login := feature.Login{
		Database: database, User: d.Owner, Application: "subscription " + d.Name, Settings: map[string]string{
			"session_replication_role": "replica", "datestyle": "ISO", "intervalstyle": "postgres",
			"row_security": "off",
		},
	}
	output := &countingClient{}
	session, closeSession, err := s.connectJob(ctx, login, output)
	if err != nil {
		return nil, err
	}
	return &subscriptionSession{session, output, map[string]preparedChange{}, closeSession}, nil
}

func (s *subscriptionSession) Close() { s.close() }

func (s *subscriptionSession) Begin(origin hlc.Timestamp, serializable bool) error {
	if e := s.Terminated(); e != nil {
		return e
	}
	begin := "BEGIN ISOLATION LEVEL READ COMMITTED"
	if serializable {
		begin = "BEGIN" // Naming the level would ask for all of PostgreSQL's serialization failures.
	}
	// The rows of one statement on the publisher are applied one by one, and may violate such constraints meanwhile.
	if err := s.Query(begin + "; SET CONSTRAINTS ALL DEFERRED"); err != nil {
		return err
	}
	s.ensureTxn()
	s.setOrigin(origin)
	return nil
}

// setOrigin also rules out retries and replays of the transaction, which would lose the worker's own writes.
func (s *subscriptionSession) setOrigin(origin hlc.Timestamp) {
	s.tx.statements++
	s.preventRetry()
	s.tx.kv.SetOrigin(origin)
}

func (s *subscriptionSession) Do(fn func(context.Context, *catalog.Transaction, *types.Context) error) error {
	return s.runExtended("logical replication", func(ctx context.Context) error {
		if err := s.beginStatement(ctx); err != nil {
			return err
		}
		return fn(ctx, s.tx.catalog, &s.types)
	})
}

func (s *subscriptionSession) Exec(statement *subscription.Statement) (int64, error) {
	defer s.restrictTo(cmp.Or(statement.Owner, s.request.User))()
	s.frame.barred = statement.Owner == ""
	p, ok := s.statements[statement.Text]
	if !ok || !slices.Equal(p.types, statement.Types) {
		if ok || len(s.statements) == maxPreparedChanges {
			for _, p := range s.statements {
				s.CloseStatement(p.name)
			}
			clear(s.statements)
		}
		p = preparedChange{fmt.Appendf(nil, "change %d", len(s.statements)), statement.Types}
		if err := s.Parse(string(p.name), statement.Text, p.types); err != nil {
			return 0, err
		}
		s.statements[statement.Text] = p
	}
	err := s.Bind(nil, p.name, &BindArguments{ParameterFormats: statement.Formats, Parameters: statement.Values})
	if err == nil {
		err = s.Execute(nil, 0)
	}
	return s.output.rows, err
}

func (s *subscriptionSession) Commit() error {
	if s.tx.state != inBlock { // COMMIT would succeed.
		return errInFailedBlock()
	}
	return s.Query("COMMIT")
}

func (s *subscriptionSession) Rollback() { s.rollback() }

func (s *subscriptionSession) Copy(c *subscription.Copy, finish func(context.Context, *txn.Txn, int64) error) error {
	table := &parser.TableName{Position: parser.NoPosition, Schema: c.Table.Schema, Name: c.Table.Table}
	n := &parser.Copy{From: true, Table: table, Columns: c.Columns}
	format, err := copyio.ParseOptions(n, "")
	if err != nil {
		return err
	}
	buffer := make([]byte, 64<<10)
	receive := func() ([]byte, error) {
		length, err := io.ReadAtLeast(c.Data, buffer, 1)
		return buffer[:length], err
	}
	open := func(t *catalog.Table, columns []*catalog.Column) (copyio.Source, error) {
		if err := format.Resolve(t, columns); err != nil {
			return nil, err
		}
		in := copyio.NewReader(s.copyEnv(), format, t, columns, receive)
		if c.KeepOrigin {
			return transactionalSource{in}, nil
		}
		return in, nil
	}
	return s.runExtended("COPY "+c.Table.String()+" FROM publisher", func(ctx context.Context) error {
		s.ensureTxn()
		s.setOrigin(c.Origin)
		if err := s.beginStatement(ctx); err != nil {
			return err
		}
		t, err := subscription.TargetTable(ctx, s.tx.catalog.Relation, c.Table)
		if err != nil {
			return err
		}
		s.workFor(t.Owner)
		defer s.workFor("")
		rows, err := s.copyRows(ctx, n, "", false, open)
		if err == nil {
			err = finish(ctx, s.tx.kv, rows)
		}
		if err != nil {
			return err
		}
		return s.commit(ctx)
	})
}

// transactionalSource is a source that is never large enough for a bulk load.
type transactionalSource struct{ copyio.Source }

func (transactionalSource) ReadAhead(context.Context) bool { return false }
