package catalog

import "context"

// Incremental describes a materialized view that the writers of its base tables keep up to date. Package
// sql/planner/incremental explains what such a view stores. The value is replaced, never changed in place.
type Incremental struct {
	// Tables has the table of each reference in the query's FROM clause, from left to right.
	Tables []ID `json:"tables"`
	// State is the hidden column for the states of the aggregates, or 0 if the query does not aggregate.
	State ColumnID `json:"state,omitempty"`
	// AfterSnapshot is set, in one transaction's private copy of the descriptor, if the view was created after that
	// transaction's snapshot. The transaction maintains the view, but must compute its rows from the base tables.
	AfterSnapshot bool `json:"-"`
}

// MaintainedViews lists the incremental views that read a table, if they are populated or a writer has stopped them.
// The slice is replaced, never changed in place.
type MaintainedViews []ID

// StoresAggregateStates reports whether t is an incremental view whose query aggregates. Its stored rows are then not
// those of the query, and its primary key can contain NULLs.
func (t *Table) StoresAggregateStates() bool { return t.Incremental != nil && t.Incremental.State != 0 }

// RequireBaseColumns returns error 42501 unless the role may read the columns of t that a materialized view reads.
func (r *Rights) RequireBaseColumns(view, t *Table) error {
	var read []ColumnID
	for _, a := range view.Query.Uses() {
		if a.IsColumn() && a.ID == t.ID {
			read = append(read, a.Column)
		}
	}
	return r.RequireColumns(t, MaySelect, read)
}

// MayReadBaseTables reports whether a role may read all that an incremental view reads. It takes no locks.
func (x *Transaction) MayReadBaseTables(ctx context.Context, role string, view *Table) (bool, error) {
	rights, err := x.Rights(ctx, role)
	if err != nil {
		return false, err
	}
	for _, id := range view.Incremental.Tables {
		if t, ok := x.peek(id).(*Table); ok && rights.RequireBaseColumns(view, t) != nil {
			return false, nil
		}
	}
	return true, nil
}
