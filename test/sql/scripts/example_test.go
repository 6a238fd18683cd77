package scripts

import (
	"context"
	"encoding/json"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file is the example of docs/contributing.md. cairn.greet starts a job, which stores a greeting, and
// cairn.greeting shows it.

const greetJob = "greet"

// greeter is the feature's service. A real feature would store its result in the key space, for all nodes, as
// package backup does with its schedules.
type greeter struct {
	db       *txn.DB
	greeting atomic.Pointer[string]
}

func init() {
	feature.RegisterService(func(n *feature.Node) *greeter {
		g := &greeter{db: n.DB}
		n.Jobs.RegisterOperation(greetJob, jobs.Operation{Run: g.run})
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
	id, err := s.Node().Jobs.Submit(ctx, s.Transaction().Txn(), greetJob, "greet "+name, s.CurrentUser(), name)
	return types.Int(id), err
}

// run is one attempt of the job. It may be repeated, also on another node.
func (g *greeter) run(ctx context.Context, job *jobs.Job) error {
	var name string
	if err := json.Unmarshal(job.Payload, &name); err != nil {
		return err
	}
	g.greeting.Store(new("Hello, " + name))
	return g.db.Run(ctx, txn.Options{Name: greetJob}, func(ctx context.Context, t *txn.Txn) error {
		return job.Succeed(ctx, t, "greeted")
	})
}

func greetingRows(_ context.Context, s feature.Session, emit feature.Emit) error {
	if message := feature.ServiceOf[greeter](s.Node()).greeting.Load(); message != nil {
		return emit(types.String(*message))
	}
	return nil
}
