package plan

import (
	"math/bits"
	"slices"
	"strings"
)

// Rewrites is a set of optional transformations of a plan. A statement has the same result with any subset of them,
// which the query generator checks by turning them off at random. See Builder.Apply.
type Rewrites uint64

// The rewrites. Each comment gives a case in which the rewrite would be wrong, and which its code must exclude.
const (
	// InlineFunction replaces a call by the body of its SQL function. A volatile argument would run once for each use.
	InlineFunction Rewrites = 1 << iota
	// InlineCTE replaces the only scan of a CTE by its query. A volatile query could run for each outer row.
	InlineCTE
	// RemoveBarrier drops a security barrier. WHERE secret::int = 0 would reveal a hidden row in its error.
	RemoveBarrier
	// LimitWindow moves a LIMIT, or a bound of row_number(), below window functions. count(*) OVER () needs all
	// rows.
	LimitWindow
	// MaterializeKeys moves a locking subquery into a CTE, so that it can be joined. A correlated one cannot move.
	MaterializeKeys
	// SpecializeParameters substitutes the values of parameters. The plan must not run with other values.
	SpecializeParameters
	// UnnestSubquery turns EXISTS, IN, ANY and ALL into semi and anti joins. NOT IN is unknown if it meets a NULL.
	UnnestSubquery
	// NotInWithoutNulls turns NOT IN into a plain anti join. 'infinity'::timestamp::time is NULL although its input
	// is not.
	NotInWithoutNulls
	// JoinValue turns column = (SELECT …) into a join. A subquery with two rows must raise an error instead.
	JoinValue
	// JoinElements turns column = ANY (ARRAY(SELECT …)) into a semi join. A subquery of arrays has other elements.
	JoinElements
	// DecorrelateSubquery turns a subquery that yields a value into a left join. For an outer row without matches,
	// count(*) is 0 and not NULL.
	DecorrelateSubquery
	// DecorrelateLateral turns a lateral join into a plain one. 1 / x would fail for a row that matches no outer row.
	DecorrelateLateral
	// RegroupLateral reads a relation once instead of once for each outer row. It must not use the outer row.
	RegroupLateral
	// HoistBounds computes an uncorrelated subquery first, as a bound of an index scan. One with two rows must fail
	// only if the table has a row.
	HoistBounds
	// ExpandColumnList turns x IN (a, b) into x = a OR x = b. A volatile x would run twice.
	ExpandColumnList
	// PullUpProjections computes expressions above a join. coalesce(b.x, 0) must stay NULL where b has no match.
	PullUpProjections
	// MergeProjections combines adjacent projections. random() would run once for each reference to its column.
	MergeProjections
	// PushConditions checks conditions as early as possible. Below a LIMIT they would select other rows.
	PushConditions
	// SimplifyOuterJoin makes a join inner or left if a condition rejects its NULL-extended rows, and anti if it
	// accepts only those. b.x IS NULL does neither if a match can have a NULL there.
	SimplifyOuterJoin
	// SemiJoinAsInner makes a semi join inner if each row has at most one match. Otherwise rows would be repeated.
	SemiJoinAsInner
	// CloseEqualities derives a = c from a = b and b = c. That requires the same type: two timestamps can equal one
	// timestamptz.
	CloseEqualities
	// FactorOr extracts the conjuncts that all arms of an OR share. They must not be volatile.
	FactorOr
	// DeriveFromOr adds the conditions on one table that an OR over several implies. 1 / a.d would lose its guard.
	DeriveFromOr
	// CompareDates compares a date with a timestamp as two dates. The timestamp must be at midnight.
	CompareDates
	// EliminateLeftJoin drops a left join whose right columns are unused. A row with two matches must be repeated.
	EliminateLeftJoin
	// EliminateGrouping drops DISTINCT or GROUP BY over unique rows. A unique index allows several NULLs.
	EliminateGrouping
	// EliminateGroupColumns drops grouping columns that the others determine. 1.0 and 1.00 differ as text.
	EliminateGroupColumns
	// EqualOrders lets the order of a column stand for that of an equal one. Below the join, they are not yet equal.
	EqualOrders
	// ExtremaFromIndex reads min and max from the ends of an index. The last entry may be NULL.
	ExtremaFromIndex
	// PushLimit stops a scan or a sort after the rows that a LIMIT needs. A filter in between needs more.
	PushLimit
	// MergeUnion merges the sorted inputs of UNION. Their volatile calls would be interleaved.
	MergeUnion
	// ParameterizeJoin runs the right input of a join once for each left row. A volatile input would change each time.
	ParameterizeJoin
	// ReduceBySemiJoin restricts the right input of a join to the keys of the left. A LIMIT in it would keep other
	// rows.
	ReduceBySemiJoin
	// PrunePartitions skips the partitions that conditions exclude. The default partition also holds NULLs.
	PrunePartitions
	// LeaveUnread does not read the columns of a changed row that may be large. A trigger would see them as NULL.
	LeaveUnread
	// PostponeFetch fetches large values above sorts, limits and joins, and any unsorted column above a deep OFFSET. A
	// recheck below must have them already.
	PostponeFetch
	// ReadLength takes the length of a large value from its row. A column that was added with a default is not there.
	ReadLength
	// HedgeLimit gives a fallback to a plan that bets on an early LIMIT. A volatile call would be repeated.
	HedgeLimit
	// PostponeItems computes an expression only for the rows that need it. coalesce(b.x, 0) must stay below an outer
	// join.
	PostponeItems

	// AllRewrites is the set of all rewrites.
	AllRewrites Rewrites = 1<<iota - 1
)

// rewriteNames has the names of the rewrites in settings and messages, in the order of their bits.
var rewriteNames = strings.Fields(`inline_function inline_cte remove_barrier limit_window materialize_keys
	specialize_parameters unnest_subquery not_in_without_nulls join_value join_elements decorrelate_subquery
	decorrelate_lateral regroup_lateral hoist_bounds expand_column_list pull_up_projections merge_projections
	push_conditions simplify_outer_join semi_join_as_inner close_equalities factor_or derive_from_or compare_dates
	eliminate_left_join eliminate_grouping eliminate_group_columns equal_orders extrema_from_index push_limit
	merge_union parameterize_join reduce_by_semi_join prune_partitions leave_unread postpone_fetch read_length
	hedge_limit postpone_items`)

// ParseRewrites returns the rewrites in a comma-separated list of names, or false if a name is unknown.
func ParseRewrites(list string) (set Rewrites, ok bool) {
	for _, name := range strings.Fields(strings.ReplaceAll(strings.ToLower(list), ",", " ")) {
		i := slices.Index(rewriteNames, name)
		if i < 0 {
			return 0, false
		}
		set |= 1 << i
	}
	return set, true
}

// String returns the names of the rewrites, separated by commas.
func (r Rewrites) String() string {
	var names []string
	for ; r != 0; r &= r - 1 {
		names = append(names, rewriteNames[bits.TrailingZeros64(uint64(r))])
	}
	return strings.Join(names, ", ")
}

// Allows reports whether a rewrite is enabled.
func (b *Builder) Allows(r Rewrites) bool { return b.DisabledRewrites&r == 0 }

// Apply reports whether a rewrite is enabled, and if so records that it has been applied. Call it after all other
// conditions of the rewrite have been checked.
func (b *Builder) Apply(r Rewrites) bool {
	if b.Allows(r) {
		b.AppliedRewrites |= r
	}
	return b.Allows(r)
}
