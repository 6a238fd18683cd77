// Package rolebudget limits what all sessions of a role may use on one node: processor time, concurrent statements,
// memory and temporary files. docs/design/admission.md gives the reasons for its rules.
//
//	catalog ─→ Registry ─→ Role ─┬─ bucket ←─ Meter ←─ the goroutines of a session or of another gateway's request
//	                             ├─ gate   ←─ statements
//	                             └─ Memory, Disk
//
// bucket.go and gate.go make the decisions without a clock or locks. Registry.mu is locked before Role.mu.
package rolebudget

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Config holds the dependencies of a Registry.
type Config struct {
	Node kvpb.NodeID
	// Memory and Disk are the node's own budgets. Disk may be nil.
	Memory *limit.Memory
	Disk   *exec.Disk
	// Settings is catalog.Manager.RoleSettings.
	Settings func(catalog.ID) (catalog.Settings, bool)
}

// Registry has the roles that have used a node. It is safe for concurrent use, and need not be closed.
type Registry struct {
	config     Config
	start      time.Time
	processors int
	// threadTime returns the processor time of a thread.
	threadTime func(thread int) time.Duration
	// threads counts the goroutines that a Meter has bound to their threads.
	threads atomic.Int32

	mu    sync.Mutex
	roles map[catalog.ID]*Role // guarded by mu
}

// NewRegistry returns a registry for the processors of this process.
func NewRegistry(c Config) *Registry {
	return &Registry{
		config: c, start: time.Now(), processors: runtime.GOMAXPROCS(0), threadTime: threadTime,
		roles: map[catalog.ID]*Role{},
	}
}

func (g *Registry) now() time.Duration { return time.Since(g.start) }

// Role returns the state of a role.
func (g *Registry) Role(id catalog.ID) *Role {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.roles[id]
	if r == nil {
		r = &Role{registry: g, id: id, Memory: g.config.Memory.ForRole(), Disk: g.config.Disk.ForRole()}
		r.workers, r.pollInterval, r.poller = map[*worker]bool{}, minPollInterval, make(chan struct{}, 1)
		stored, _ := g.config.Settings(id)
		r.setBudget(settings.BudgetIn(stored))
		g.roles[id] = r
	}
	return r
}

// Refresh applies the catalog's present budgets, also to running statements. The sessions of a dropped role keep its
// last budget.
func (g *Registry) Refresh() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for id, r := range g.roles {
		stored, ok := g.config.Settings(id)
		if ok {
			r.setBudget(settings.BudgetIn(stored))
		} else {
			delete(g.roles, id)
		}
	}
}

// Serve charges the work of the calling goroutine to a role until that calls done. If waits is set, it first waits
// until the role is within its share, or ctx ends.
func (g *Registry) Serve(ctx context.Context, role uint32, waits bool) (_ context.Context, done func()) {
	m := &Meter{}
	m.Assign(g.Role(catalog.ID(role)), nil)
	m.Begin()
	if waits {
		_ = m.Await(ctx, false) // The caller notices that ctx has ended.
	}
	return budget.WithMeter(ctx, m), m.End
}

// Resources returns the memory and the temporary storage of a role.
func (g *Registry) Resources(role uint32) (*limit.Memory, *exec.Disk) {
	r := g.Role(catalog.ID(role))
	return r.Memory, r.Disk
}

// Usage describes a role on one node.
type Usage struct {
	Node   kvpb.NodeID     `json:"node"`
	Role   catalog.ID      `json:"role"`
	Budget settings.Budget `json:"budget"`
	// Running and Queued count the statements that have begun, and those that wait for their number to fall.
	Running     int64 `json:"running"`
	Queued      int64 `json:"queued"`
	MemoryBytes int64 `json:"memoryBytes"`
	DiskBytes   int64 `json:"diskBytes"`
	// Computed is the processor time while that was limited, and Paused the time that goroutines have waited for it.
	Computed time.Duration `json:"computed"`
	Paused   time.Duration `json:"paused"`
}

// Usage describes all roles, in no particular order.
func (g *Registry) Usage() (all []Usage) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, r := range g.roles {
		all = append(all, r.usage())
	}
	return all
}
