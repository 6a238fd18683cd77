package vacuum

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/vacuum/analyze"
	"github.com/cairndb/cairn/txn"
)

const (
	// flushInterval is how long row modification counts accumulate before they are stored. urgentFlushInterval applies
	// instead if a table may be due for automatic analysis.
	flushInterval       = 30 * time.Second
	urgentFlushInterval = time.Second
	// flushTimeout limits the time for storing the counts.
	flushTimeout = 10 * time.Second
)

// Service drives automatic statistics collection (auto-analyze). It counts the rows that the node's sessions have
// modified, periodically adds the counts to the catalog, and creates an ANALYZE job for each table that has changed
// enough. It does no work on a node without writes, and is safe for concurrent use.
type Service struct {
	node  *feature.Node
	chore *jobs.Chore // calls flush
	// outdated has the tables with outdated indexes, and says whether Schedule has created their jobs.
	outdated map[tableVersion]bool

	mu      sync.Mutex // guards the fields below
	pending map[catalog.ID]*catalog.RowChanges
	// left holds, for each table, how many more rows could change before it is due for analysis, as of the last flush.
	left map[catalog.ID]int64
}

func init() {
	feature.RegisterService(func(n *feature.Node) *Service {
		v := &Service{node: n}
		v.chore = n.Jobs.NewChore("store row counts", flushTimeout,
			func(ctx context.Context) error { return v.flush(ctx, 0) })
		n.Jobs.Register(analyze.JobKind, analyze.Job(n.DB, n.Catalog, n.Admission.Pace, v.analyzeInSession))
		n.Jobs.Register(jobs.IndexMaintenance, v.maintainIndexes)
		return v
	})
}

// maxTrackedTables limits the size of Service.left.
const maxTrackedTables = 10_000

// Add records the changes of a committed transaction.
func (v *Service) Add(changes []catalog.RowChanges) {
	v.node.Catalog.NoteChanges(changes)
	v.mu.Lock()
	defer v.mu.Unlock()
	due, first := false, v.pending == nil
	for i := range changes {
		c := &changes[i]
		known := v.pendingLocked(c.Table)
		known.Add(c)
		left := max(v.left[c.Table], minUrgentChanges)
		// Flush early only if this one transaction changed more rows than the table has left before it is due for
		// analysis, or if the pending inserts are several times that number. Otherwise a small table with a steady
		// stream of small transactions would be analyzed constantly, although its statistics hardly change.
		due = due || c.Rows() > left || known.Inserted > urgentGrowth*left || c.Inserted >= bulkInsert
	}
	if due {
		v.chore.RunWithin(urgentFlushInterval)
	} else if first {
		v.chore.RunWithin(flushInterval)
	}
}

// Suspect reports tables in which a statement has met the given numbers of rows unexpectedly. Each is analyzed soon if
// enough of its rows have changed to explain that.
func (v *Service) Suspect(unexpected map[catalog.ID]int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for id, rows := range unexpected {
		v.pendingLocked(id).MarkUnexpected(rows)
		v.chore.RunWithin(urgentFlushInterval)
	}
}

func (v *Service) pendingLocked(id catalog.ID) *catalog.RowChanges {
	if v.pending == nil {
		v.pending = map[catalog.ID]*catalog.RowChanges{}
	}
	if v.pending[id] == nil {
		v.pending[id] = &catalog.RowChanges{Table: id}
	}
	return v.pending[id]
}

// minUrgentChanges is the number of changed rows up to which a transaction never causes an early flush, however close
// its table is to being due for analysis.
const minUrgentChanges = 50

// bulkInsert is the number of rows from which an insert causes an early flush, so that other nodes' estimates allow
// for them.
const bulkInsert = 1000

// urgentGrowth decides when accumulated inserts cause an early flush: they must exceed urgentGrowth times the number of
// changes that the table has left before it is due for analysis.
const urgentGrowth = 5

// flush stores the pending row modification counts in the catalog, and creates an ANALYZE job for each table that has
// become due. The parameter analyzed is a table that the caller is about to analyze itself and that therefore gets no
// job, or 0.
func (v *Service) flush(ctx context.Context, analyzed catalog.ID) error {
	v.mu.Lock()
	pending := make([]*catalog.RowChanges, 0, len(v.pending))
	for _, c := range v.pending {
		pending = append(pending, c)
	}
	v.pending = nil
	v.mu.Unlock()
	if len(pending) == 0 {
		return nil
	}
	c := v.node
	asked := false
	manual := func(id catalog.ID) bool {
		table := c.Catalog.Table(id)
		return table != nil && !table.AnalyzesAutomatically()
	}
	left, err := c.Catalog.CountChanges(ctx, pending,
		func(ctx context.Context, x *txn.Txn, id catalog.ID) (int64, error) {
			if id == analyzed || manual(id) {
				return 0, nil
			}
			asked = true
			return c.Jobs.Create(ctx, x, analyze.JobKind, analyze.Payload{Table: id})
		})
	if err != nil {
		return err
	}
	if asked {
		c.Jobs.Wake()
	}
	for _, changes := range pending {
		if err := v.scheduleMaintenance(ctx, changes.Table); err != nil {
			return err
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.left == nil || len(v.left) > maxTrackedTables {
		v.left = map[catalog.ID]int64{}
	}
	for id, n := range left {
		v.left[id] = n
		if manual(id) {
			v.left[id] = math.MaxInt32 // The table is never due, so its counts need no early flush.
		}
	}
	return nil
}
