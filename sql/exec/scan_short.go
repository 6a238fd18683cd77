package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/txn"
)

// A query whose only read is a scan that ends within its first page needs one request. In a cluster, two preparations
// for a longer scan each cost more than that request: the clock barrier, and the pushdown of a fragment or a stage.
// Such a scan therefore first tries a plain request. If rows are left, it discards the response and starts again in the
// usual way.
type shortScan struct {
	sole      bool   // the scan is the result of soleScan
	execution uint64 // the last execution that has opened the scan
	pause     int    // the number of executions that will not try, because the last try has failed
}

// shortScanPause limits the wasted requests of a statement whose scans are long.
const shortScanPause = 32

// ScansOnce reports whether a plan only reads one span of one index. See Env.OwesBarrier.
func ScansOnce(p *plan.Plan) bool { return soleScan(p) != nil }

// soleScan returns the scan of a plan for which ScansOnce holds, and otherwise nil.
func soleScan(p *plan.Plan) *plan.Scan {
	if p.Root == nil || !p.ReadOnly || p.Volatile || p.CallsRoutines || p.Rewritten != nil {
		return nil
	}
	for n := p.Root; ; n = n.Inputs()[0] {
		switch x := n.(type) {
		case *plan.Scan:
			plain := x.Search == nil && x.Nearest == nil && x.Index.Shards == 0 && x.Lock == plan.Locking{}
			if !plain || x.Table.Past != nil || len(x.Spans) > 1 || plan.AnyNodeScalar(p.Root, plan.HasSubquery) {
				return nil
			}
			return x
		case *plan.Project, *plan.Filter, *plan.Limit, *plan.Sort, *plan.Aggregate, *plan.DistinctRows:
		default:
			return nil
		}
	}
}

// openSole completes the Open of a plan's sole scan. first is the expected number of rows, or 0.
func (s *scan) openSole(ctx context.Context, first int64) error {
	env := s.rt.env
	t, ok := env.Txn.(*txn.Txn)
	mayGain := env.OwesBarrier || s.pushDown
	isReopened := s.short.execution == s.rt.execution
	if !ok || !env.OfClient || !mayGain || isReopened {
		return nil
	}
	s.short.execution = s.rt.execution
	if s.short.pause > 0 {
		s.short.pause--
	} else if s.mayBeShort(first) {
		unread := t.CanTakeSnapshot()
		if complete, err := s.readAtOnce(ctx, first); complete || err != nil {
			return err
		}
		s.short.pause = shortScanPause
		if unread {
			t.DiscardReads()
		}
	}
	if env.OwesBarrier && !faultinject.Broken(faultinject.LongScansPassTheBarrier) {
		return t.RemoveUncertainty(ctx)
	}
	return nil
}

// mayBeShort reports whether the scan is expected to be short, or lies between two parameters. In that case the
// estimate of a generic plan is just a fixed share of the table.
func (s *scan) mayBeShort(first int64) bool {
	if len(s.ranges) != 1 || first > firstPageRows || s.rt.env.ForceParallel {
		return false
	}
	if !readsMany(s.node) {
		return s.fetcher.cache.use != cacheScans
	}
	return len(s.node.Spans) == 1 && hasParameter(s.node.Spans[0].Low) && hasParameter(s.node.Spans[0].High)
}

func hasParameter(b *plan.Bound) bool {
	return b != nil && plan.AnyScalar(b.Value, func(s plan.Scalar) bool {
		_, is := s.(*plan.Parameter)
		return is
	})
}

// readAtOnce sends one request. If that returns all rows of the scan, they become its only page. Otherwise the scan is
// left at its beginning.
func (s *scan) readAtOnce(ctx context.Context, first int64) (complete bool, err error) {
	f, span := &s.fetcher, s.ranges[0]
	f.fragment = nil
	f.clearPage()
	if err := f.request(ctx); err != nil {
		return false, err
	}
	reachedLimit := s.left > 0 && len(s.filter) == 0 && int64(len(f.page)) >= s.left
	if len(f.spans) > 0 && !reachedLimit && !faultinject.Broken(faultinject.ShortScansAreComplete) {
		s.ranges[0] = span // The fetcher has replaced it with the rest.
		f.start(s.ranges, nil, first)
		return false, nil
	}
	s.page, s.pushDown, f.spans, f.cache.use = f.page, false, nil, noCache
	return true, nil
}
