//go:build integration

package builtins

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

const (
	residentLimit    = 1536 << 20
	statementTimeout = 500 * time.Millisecond
	// Without -duration the test runs a fixed list of statements, so that the speed of the machine does not decide
	// which ones it reaches.
	shortRunStatements, shortRunLargest = 400, 1 << 20
)

// TestUnderLoad checks that the node stays under 1.5 GiB, never fails with an internal error, and ends every
// statement. TestEachCall measures how soon a canceled call stops.
func TestUnderLoad(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"), "--cache=256MiB", "--max-sql-memory=256MiB")
	const setup = `CREATE ROLE nobody LOGIN;
		DO $$ DECLARE extension name; BEGIN
			FOR extension IN SELECT name FROM pg_available_extensions LOOP
				EXECUTE format('CREATE EXTENSION IF NOT EXISTS %I CASCADE', extension);
			END LOOP;
		END $$`
	if _, err := node.Connect(t).Exec(t.Context(), setup); err != nil {
		t.Fatal(err)
	}
	statements, results := make(chan statement), &results{outcomes: map[string]int{}}
	var clients sync.WaitGroup
	for range *connections {
		conn, err := connect(t.Context(), node)
		if err != nil {
			t.Error(err)
			break
		}
		clients.Go(func() {
			defer conn.Close(context.Background())
			for s := range statements {
				results.run(t, conn, s)
			}
		})
	}
	generate(newGenerator(t), statements)
	clients.Wait()
	peak, running := node.PeakResident()
	if !running {
		t.Fatal("the node has ended")
	}
	t.Logf("%d MiB resident, outcomes %v", peak>>20, results.outcomes)
	if peak > residentLimit {
		t.Errorf("the node had %d MiB resident", peak>>20)
	}
	// On a loaded machine all statements of a short run can time out.
	if *duration > 0 && results.outcomes["00"] == 0 {
		t.Error("no statement succeeded")
	}
}

// connect returns an unprivileged connection.
func connect(ctx context.Context, node *cluster.Node) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig(node.URL())
	if err != nil {
		return nil, err
	}
	config.User = "nobody"
	config.RuntimeParams["statement_timeout"] = fmt.Sprint(statementTimeout.Milliseconds())
	return pgconn.ConnectConfig(ctx, config)
}

// generate repeatedly sends statements for all builtins in a random order, and closes the channel when the run is over.
//
// It uses real time for the length of a run with -duration.
func generate(g *generator, statements chan<- statement) {
	defer close(statements)
	all, end, size := allBuiltins(), time.Now().Add(*duration), *largest
	if *duration == 0 {
		size = shortRunLargest
	}
	for count := 0; len(all) > 0; {
		for _, i := range g.Perm(len(all)) {
			count++
			if (*duration == 0 && count > shortRunStatements) || (*duration > 0 && time.Now().After(end)) {
				return
			}
			if c, ok := g.call(all[i]); ok {
				statements <- statement{c, form(g.IntN(3)), size / pick(g, 1, 8, 32, 512), g.IntN(2) == 0}
			}
		}
	}
}

// A form is a way to pass arguments.
type form int

const (
	asConstants form = iota
	asParameters
	perRow
)

// A statement is a call with arguments of about size bytes. An aggregate runs as a window function if window is set.
type statement struct {
	call
	form   form
	size   int
	window bool
}

func (s statement) String() string {
	return fmt.Sprintf("%s, %d KiB, %s", s.call, s.size>>10, [...]string{"constants", "parameters", "per row"}[s.form])
}

func (s statement) sql() (text string, parameters [][]byte) {
	args := make([]string, len(s.values))
	for i, v := range s.values {
		switch s.form {
		case asConstants:
			args[i] = literal(v.text(s.size))
		case asParameters:
			args[i], parameters = fmt.Sprintf("$%d", i+1), append(parameters, []byte(v.text(s.size)))
		case perRow:
			args[i] = v.expression(s.size)
		}
		args[i] = fmt.Sprintf("(%s::%s)", args[i], typeName(s.types[i]))
	}
	return "SELECT " + s.expression(args) + " FROM generate_series(1, 3) g LIMIT 1000", parameters
}

func typeName(t *types.T) string { return `"` + t.Name + `"` }

func (s statement) expression(args []string) string {
	o, last := s.overload, len(args)-1
	switch {
	case o == nil:
		return args[0] + "::" + typeName(s.castTo)
	case o.IsOperator():
		return strings.Join(args[:last], "") + " " + o.Name + " " + args[last]
	case o.WithinGroup:
		return fmt.Sprintf("%q(%s) WITHIN GROUP (ORDER BY %s)", o.Name, strings.Join(args[:last], ", "), args[last])
	case s.passesArray():
		args[last] = "VARIADIC " + args[last]
	}
	text := fmt.Sprintf("%q(%s)", o.Name, strings.Join(args, ", "))
	if o.Kind == types.WindowFunction || (o.Kind == types.AggregateFunction && s.window) {
		text += " OVER (ORDER BY g)"
	}
	return text
}

// results counts the statements by the class of their SQLSTATE.
type results struct {
	mu       sync.Mutex
	outcomes map[string]int
}

func (r *results) run(t *testing.T, conn *pgconn.PgConn, s statement) {
	if conn.IsClosed() { // The statement that lost the connection has failed the test.
		return
	}
	text, parameters := s.sql()
	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit)
	defer cancel()
	_, err := conn.ExecParams(ctx, text, parameters, nil, nil, nil).Close()
	code := pgerror.SuccessfulCompletion
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		code = e.Code
	}
	if code == pgerror.Internal || conn.IsClosed() {
		t.Errorf("%s: %.300v", s, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.outcomes[code[:2]]++
}
