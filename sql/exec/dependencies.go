package exec

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// Subqueries and CTEs keep their results while the operators around them are reopened. A kept result is valid until
// something changes that the nested plan reads from outside itself: an outer column, a CTE or a work table. The builder
// records these reads while it compiles the nested plan, and each change is stamped with runtime.outerVersion. This
// corresponds to the sets extParam and chgParam in PostgreSQL's executor.

// rowSource is a CTE or a work table, whose rows can be replaced during an execution.
type rowSource struct {
	number    int    // the number of sources that were built before this one
	changedAt uint64 // runtime.outerVersion at the last change
}

func (b *builder) newRowSource() rowSource {
	b.sources++
	return rowSource{number: b.sources - 1}
}

// change records that the rows have been replaced.
func (s *rowSource) change(rt *runtime) {
	rt.outerVersion++
	s.changedAt = rt.outerVersion
}

// dependencies are the outer columns and the row sources that a nested plan reads but does not contain.
type dependencies struct {
	columns []plan.ColumnID
	sources []*rowSource
	// execution and checkedAt are runtime.execution and runtime.outerVersion at the last call of changed.
	execution, checkedAt uint64
}

// changed reports whether a new execution has begun or a dependency has changed since the last call.
func (d *dependencies) changed(rt *runtime) bool {
	changed := d.execution != rt.execution
	for _, id := range d.columns {
		changed = changed || (int(id) < len(rt.outer) && rt.outer[id].changedAt > d.checkedAt)
	}
	for _, s := range d.sources {
		changed = changed || s.changedAt > d.checkedAt
	}
	d.execution, d.checkedAt = rt.execution, rt.outerVersion
	return changed
}

// noteOuter records that the plan being built refers to a column that its own input does not produce, and that must
// therefore come from an outer query.
func (b *builder) noteOuter(id plan.ColumnID) {
	if !slices.Contains(b.reads.columns, id) {
		b.reads.columns = append(b.reads.columns, id)
	}
}

// noteSource records that the plan being built reads a CTE or a work table.
func (b *builder) noteSource(s *rowSource) {
	if !slices.Contains(b.reads.sources, s) {
		b.reads.sources = append(b.reads.sources, s)
	}
}

// allKnown returns an error if the plan refers to a column that no operator produces.
func (b *builder) allKnown() error {
	if len(b.reads.columns) > 0 {
		return internalf("no operator produces columns %v", b.reads.columns)
	}
	return nil
}

// inner calls build to compile a nested plan, and returns its dependencies. The sources among them become dependencies
// of the enclosing plan too. The caller must either supply each column or pass it to noteOuter.
func (b *builder) inner(build func() error) (dependencies, error) {
	enclosing, existing := b.reads, b.sources
	b.reads = dependencies{}
	err := build()
	nested := b.reads
	b.reads = enclosing
	nested.sources = slices.DeleteFunc(nested.sources, func(s *rowSource) bool { return s.number >= existing })
	for _, s := range nested.sources {
		b.noteSource(s)
	}
	return nested, err
}

// validity says for how long a value may be kept that was computed without columns or volatile functions. That is until
// the execution ends or, unless the value is fixed, until a setting changes. The zero value is expired.
type validity struct {
	// fixed is set if the value does not depend on settings.
	fixed bool
	// pinned is set if the value is treated as fixed in this execution, as the bounds of an index scan always are.
	pinned              bool
	execution, settings uint64
}

func validityOf(expressions ...plan.Scalar) validity {
	return validity{fixed: !slices.ContainsFunc(expressions, plan.DependsOnSettings)}
}

func (v *validity) holds(rt *runtime) bool {
	return v.execution == rt.execution && (v.fixed || v.pinned || v.settings == rt.settingsVersion())
}

// renew records that the value has just been computed.
func (v *validity) renew(rt *runtime) {
	*v = validity{fixed: v.fixed, execution: rt.execution}
	if !v.fixed {
		v.settings = rt.settingsVersion()
	}
}

func (rt *runtime) settingsVersion() uint64 {
	if rt.env.Types == nil {
		return 0
	}
	return rt.env.Types.SettingsVersion
}
