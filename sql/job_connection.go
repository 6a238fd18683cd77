package sql

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/types"
)

// jobConnection implements feature.Connection. It sends its statements to a Session as a client would, so they
// maintain indexes, check constraints and privileges, and fire triggers like any others.
type jobConnection struct {
	*Session
	output *countingClient
	// statements has the names of the prepared statements, by their texts.
	statements map[string]preparedChange
	close      func()
	// shown is the query in pg_stat_activity during Do.
	shown string
}

type preparedChange struct {
	name  []byte
	types []types.OID
}

// maxPreparedChanges limits the prepared statements of a jobConnection.
const maxPreparedChanges = 512

// countingClient keeps only the row count of the last statement.
type countingClient struct {
	silentClient
	rows int64
}

func (c *countingClient) Complete(tag CommandTag) { c.rows = tag.Rows }

// openJobConnection implements feature.Node.Connect.
func (s *Server) openJobConnection(ctx context.Context, login feature.Login) (feature.Connection, error) {
	output := &countingClient{}
	session, closeSession, err := s.connectJob(ctx, login, output)
	if err != nil {
		return nil, err
	}
	return &jobConnection{session, output, map[string]preparedChange{}, closeSession, login.Activity}, nil
}

func (s *jobConnection) Close() { s.close() }

func (s *jobConnection) Begin(origin hlc.Timestamp, serializable bool) error {
	if e := s.Terminated(); e != nil {
		return e
	}
	begin := "BEGIN ISOLATION LEVEL READ COMMITTED"
	if serializable {
		begin = "BEGIN" // Naming the level would ask for all of PostgreSQL's serialization failures.
	}
	if err := s.Query(begin + "; SET CONSTRAINTS ALL DEFERRED"); err != nil {
		return err
	}
	s.ensureTxn()
	s.setOrigin(origin)
	return nil
}

// setOrigin also rules out retries and replays of the transaction, which would lose the job's own writes.
func (s *jobConnection) setOrigin(origin hlc.Timestamp) {
	s.tx.statements++
	s.preventRetry()
	s.tx.kv.SetOrigin(origin)
}

func (s *jobConnection) Do(fn func(context.Context, *catalog.Transaction, *types.Context) error) error {
	return s.runExtended(s.shown, func(ctx context.Context) error {
		if err := s.beginStatement(ctx); err != nil {
			return err
		}
		return fn(ctx, s.tx.catalog, &s.types)
	})
}

func (s *jobConnection) Exec(statement *feature.Statement) (int64, error) {
	defer s.restrictTo(cmp.Or(statement.Owner, s.request.User))()
	s.frame.barred = statement.Owner == ""
	defer s.setSeal(internalSeal)()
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

func (s *jobConnection) Commit() error {
	if s.tx.state != inBlock { // COMMIT would succeed.
		return errInFailedBlock()
	}
	return s.Query("COMMIT")
}

func (s *jobConnection) Rollback() { s.rollback() }

func (s *jobConnection) Run(
	activity string, origin hlc.Timestamp, fn func(context.Context, feature.JobSession) error,
) error {
	return s.runExtended(activity, func(ctx context.Context) error {
		s.ensureTxn()
		s.setOrigin(origin)
		if err := s.beginStatement(ctx); err != nil {
			return err
		}
		defer s.workFor("")
		if err := fn(ctx, jobSession{&s.functions}); err != nil {
			return err
		}
		return s.commit(ctx)
	})
}

func (s *jobConnection) CopyFrom(ctx context.Context, n *parser.Copy, open copyio.OpenSource) (int64, error) {
	return s.copier.copyRows(ctx, n, "", false, open)
}
