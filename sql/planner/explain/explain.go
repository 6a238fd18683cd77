package explain

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// Options are the options of EXPLAIN.
type Options struct {
	Analyze, Verbose, Costs, Timing, Summary, Buffers bool
	Format                                            Format
	// Generic asks for a plan that does not depend on the values of parameters.
	Generic bool
	// Hints asks for the plan's outline and identifier.
	Hints bool
	// PlanBytes, the estimated size of the plan, is printed if Memory is set.
	Memory    bool
	PlanBytes int64
	// Serialization is set for the option SERIALIZE.
	Serialization *Serialization
	// Executable is set for a plan that was not made for EXPLAIN, and therefore does not list partitions.
	Executable bool
	// Planning and Execution are printed if Summary is set and they are not zero.
	Planning, Execution time.Duration
	// Triggers are the triggers that EXPLAIN ANALYZE has fired.
	Triggers []plan.TriggerStats
	// Recommendations are printed if Recommend is set.
	Recommend       bool
	Recommendations []Recommendation
	// If DistSQL is set, Distribution is called for additional properties of each node, as pairs of name and value.
	DistSQL      bool
	Distribution func(plan.Node) [][2]string
	// Remains, if set, reports whether member i of an Append remains after the pruning that begins an execution.
	Remains func(n *plan.Append, i int) bool
}

// Serialization is the cost of converting a result for the client.
type Serialization struct {
	Format string // text or binary
	Bytes  int64
	Time   time.Duration
}

// Format is the output format. All formats except TextFormat yield a single row that contains line breaks.
type Format uint8

// The formats.
const (
	TextFormat Format = iota
	JSONFormat
	YAMLFormat
	XMLFormat
)

// Print returns the rows of EXPLAIN's output for a plan. stats may be nil, or return nil for nodes that never ran. The
// output is charged to budget, which may be nil, while it is built. Print fails only if it exceeds one of the
// plan.Limits.
func Print(
	ctx context.Context, budget budget.Pool, p *plan.Plan, o Options, stats func(plan.Node) *plan.ActualStats,
) (_ []string, err error) {
	if p.Rewritten != nil {
		return printRewritten(ctx, budget, p.Rewritten.Steps, o, stats)
	}
	e := &explainer{
		p: p, o: o, stats: stats, values: map[plan.ColumnID]plan.Scalar{}, names: map[plan.ColumnID]string{},
		relations: map[plan.ColumnID]string{},
	}
	e.limits.Begin(ctx, budget)
	defer e.limits.End(&err)
	return e.print(), nil
}

// printRewritten prints the statements into which rules have turned a statement. In the text format, a blank line
// separates them. In the other formats, they are the elements of one list.
func printRewritten(
	ctx context.Context, budget budget.Pool, steps []*plan.Plan, o Options, stats func(plan.Node) *plan.ActualStats,
) (all []string, _ error) {
	frame, structured := documentFrames[o.Format]
	for _, step := range steps {
		lines, err := Print(ctx, budget, step, o, stats)
		if err != nil {
			return nil, err
		}
		if structured {
			lines = []string{strings.TrimSuffix(strings.TrimPrefix(lines[0], frame.begin), frame.end)}
		} else if len(all) > 0 {
			all = append(all, "")
		}
		all = append(all, lines...)
	}
	switch {
	case structured:
		return []string{frame.begin + strings.Join(all, frame.separator) + frame.end}, nil
	case len(all) == 0:
		return []string{"Query rewrites to nothing"}, nil
	}
	return all, nil
}

// documentFrames has the text around and between the plans in each structured format.
var documentFrames = map[Format]struct{ begin, separator, end string }{
	JSONFormat: {"[\n", ",\n", "\n]"},
	YAMLFormat: {"", "\n", ""},
	XMLFormat:  {`<explain xmlns="http://www.postgresql.org/2009/explain">` + "\n", "\n", "\n</explain>"},
}

// explainer prints a plan.
type explainer struct {
	// limits bounds the output, which can be exponentially larger than the plan.
	limits plan.Limits
	p      *plan.Plan
	o      Options
	stats  func(plan.Node) *plan.ActualStats
	// values maps projected columns to their expressions. names maps table columns to their names.
	values map[plan.ColumnID]plan.Scalar
	names  map[plan.ColumnID]string
	// relations maps table columns to the aliases of their tables. several is true if the plan reads more than one
	// relation, in which case columns are printed with those aliases, as in t.a. The columns in local, which belong to
	// the scan whose filter is being printed, are never qualified.
	relations map[plan.ColumnID]string
	several   bool
	local     plan.ColumnSet
	subplans  []plan.Node
	level     int // depth of the node that is being described
}

// indentationBytes is the indentation that each level of the plan adds to a node's lines, in the widest format.
const indentationBytes = 64

// explained is the description of one node, independent of the output format.
type explained struct {
	title    string // the node's first line in the text format
	kind     string // "Node Type" in the other formats
	relation string
	index    string
	// variant holds the properties that the text format shows as part of the title, such as "Join Type".
	variant [][2]string
	lines   [][2]string // other properties, as pairs of name and value
	node    plan.Node
	// lookups is set instead of node for the index scan that stands for the lookups of a join.
	lookups  *plan.LookupJoin
	children []*explained
	// label introduces a subplan, for example "CTE x" or "SubPlan 1".
	label string
	// filter is a Filter above node that is shown as a part of it, or nil. The actual rows are those that pass it.
	filter plan.Node
}

func (e *explainer) print() []string {
	p, o := e.p, e.o
	e.collect(p.Root)
	root := e.node(p.Root)
	if o.Format != TextFormat {
		return []string{e.document(root).format(o.Format)}
	}
	var lines []string
	e.text(root, 0, &lines)
	for _, p := range e.hintProperties() {
		lines = append(lines, p[0]+": "+p[1])
	}
	lines = append(lines, e.triggerLines()...)
	if o.Recommend {
		lines = append(lines, e.recommendationLines()...)
	}
	if o.Memory {
		lines = append(lines, "Planning:", fmt.Sprintf("  Memory: used=%dkB", kibibytes(o.PlanBytes)))
	}
	if o.Summary && o.Planning > 0 {
		lines = append(lines, "Planning Time: "+milliseconds(o.Planning)+" ms")
	}
	if o.Serialization != nil {
		s, line := o.Serialization, "Serialization: "
		if o.Timing {
			line += "time=" + milliseconds(s.Time) + " ms  "
		}
		lines = append(lines, fmt.Sprintf("%soutput=%dkB  format=%s", line, kibibytes(s.Bytes), s.Format))
	}
	if o.Summary && o.Execution > 0 {
		lines = append(lines, "Execution Time: "+milliseconds(o.Execution)+" ms")
	}
	return lines
}

func kibibytes(bytes int64) int64 { return (bytes + 1023) / 1024 }

func milliseconds(d time.Duration) string {
	return fmt.Sprintf("%.3f", float64(d)/float64(time.Millisecond))
}

func (x *explained) add(name, value string) {
	if value != "" {
		x.lines = append(x.lines, [2]string{name, value})
	}
}

// properties returns the names and values that are printed below a node's title.
func (e *explainer) properties(x *explained) [][2]string {
	if !e.o.DistSQL {
		return x.lines
	}
	return append(e.o.Distribution(x.node), x.lines...)
}

// reads returns the properties that describe a node's KV reads. PostgreSQL has no such lines, so they appear only with
// BUFFERS, VERBOSE or DISTSQL, or if there was network traffic or a lock wait.
func (e *explainer) reads(s *plan.ActualStats) [][2]string {
	r := s.Reads
	requested := e.o.DistSQL || e.o.Buffers || e.o.Verbose
	if r == nil || (!requested && r.NetworkBytes == 0 && r.LockWait == 0) {
		return nil
	}
	var lines [][2]string
	if r.Remote != "" {
		lines = append(lines, [2]string{"At Leaseholders", r.Remote})
	}
	lines = append(lines, [2]string{"KV Reads", fmt.Sprintf("pairs=%d bytes=%d", r.Pairs, r.Bytes)})
	if r.NetworkBytes > 0 {
		lines = append(lines, [2]string{"Between Nodes", fmt.Sprintf("bytes=%d", r.NetworkBytes)})
	}
	if r.LockWait > 0 {
		lines = append(lines, [2]string{"Contention", fmt.Sprintf("%.3f ms", r.LockWait.Seconds()*1000)})
	}
	return lines
}

func (e *explainer) actual(x *explained) *plan.ActualStats {
	switch {
	case e.stats == nil:
		return nil
	case x.filter != nil && x.lookups == nil && e.stats(x.filter) != nil:
		return e.stats(x.filter)
	case x.lookups != nil:
		return e.actualLookups(x.lookups)
	case x.node == nil:
		return nil
	}
	if fetch, ok := x.node.(*plan.IndexJoin); ok {
		return withEntries(e.stats(fetch), e.stats(fetch.Input))
	}
	return e.stats(x.node)
}

// withEntries adds the reads of an index to the measurements of the IndexJoin that is shown as one node with them.
func withEntries(fetch, index *plan.ActualStats) *plan.ActualStats {
	if fetch == nil || index == nil || index.Reads == nil {
		return fetch
	}
	both, reads := *fetch, *index.Reads
	if r := fetch.Reads; r != nil {
		reads.Pairs, reads.Bytes = reads.Pairs+r.Pairs, reads.Bytes+r.Bytes
		reads.NetworkBytes, reads.LockWait = reads.NetworkBytes+r.NetworkBytes, reads.LockWait+r.LockWait
	}
	both.Reads = &reads
	return &both
}

// actualLookups derives the measurements of a join's lookups, which run once for each input row, from those of the join
// and its input. The rows are the join's, because the executor does not count the matches separately.
func (e *explainer) actualLookups(n *plan.LookupJoin) *plan.ActualStats {
	join, input := e.stats(n), e.stats(n.Input)
	if join == nil || input == nil {
		return nil
	}
	own := max(join.Total-input.Total, 0)
	return &plan.ActualStats{Loops: input.Rows, Rows: join.Rows, Startup: own, Total: own}
}

// width estimates the size of an output row in bytes.
func (e *explainer) width(n plan.Node) int {
	total := 0
	for _, id := range n.Output() {
		t := e.p.Metadata[id-1].Type
		if t.Size > 0 {
			total += int(t.Size)
		} else {
			total += 32
		}
	}
	return total
}
