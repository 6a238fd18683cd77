package catalog

// Incremental describes a materialized view that the writers of its base tables keep up to date. Package
// sql/incremental explains what such a view stores. The value is replaced, never changed in place.
type Incremental struct {
	// Tables has the table of each reference in the query's FROM clause, from left to right.
	Tables []ID `json:"tables"`
	// State is the hidden column for the states of the aggregates, or 0 if the query does not aggregate.
	State ColumnID `json:"state,omitempty"`
	// AfterSnapshot is set, in one transaction's private copy of the descriptor, if the view was created after that
	// transaction's snapshot. The transaction maintains the view, but must compute its rows from the base tables.
	AfterSnapshot bool `json:"-"`
}

// MaintainedViews lists the populated incremental views that read a table. The slice is
// replaced, never changed in place.
type MaintainedViews []ID

// StoresAggregateStates reports whether t is an incremental view whose query aggregates. Its stored rows are then not
// those of the query, and its primary key can contain NULLs.
func (t *Table) StoresAggregateStates() bool { return t.Incremental != nil && t.Incremental.State != 0 }
