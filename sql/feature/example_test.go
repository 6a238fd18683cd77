package feature_test

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"testing"

	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/harness/sqlscript"
)

// This file is the example of docs/contributing.md. cairn.greet starts a job, which stores a greeting, and
// cairn.greeting shows it.

const greetJob = "greet"

// greeter is the feature's service. A real feature would store its result in the key space, for all nodes.
type greeter struct{ greeting atomic.Pointer[string] }

func init() {
	feature.RegisterService(func(n *feature.Node) *greeter {
		g := &greeter{}
		n.Jobs.Register(greetJob, g.run)
		return g
	})
	feature.Function{
		OID: 9199, Name: "greet", Parameters: "name text", Required: 1, Writes: true, Result: types.Int8, Call: greet,
		RetrySafe: true,
	}.Register()
	feature.View{Name: "greeting", Columns: "message text", Rows: greetingRows}.Register()
}

// greet creates the job in the caller's transaction, so it runs only if that commits.
func greet(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	name := a.Text("name")
	if a.Err != nil {
		return types.DNull, a.Err
	}
	id, err := s.Node().Jobs.Create(ctx, s.Transaction().Txn(), greetJob, name)
	return types.Int(id), err
}

// run is one attempt of the job. It may be repeated, also on another node.
func (g *greeter) run(_ context.Context, job *jobs.Job) error {
	var name string
	if err := json.Unmarshal(job.Payload, &name); err != nil {
		return err
	}
	g.greeting.Store(new("Hello, " + name))
	return nil
}

func greetingRows(_ context.Context, s feature.Session, emit feature.Emit) error {
	if message := feature.ServiceOf[greeter](s.Node()).greeting.Load(); message != nil {
		return emit(types.String(*message))
	}
	return nil
}

func TestScripts(t *testing.T) { sqlscript.Run(t) }
