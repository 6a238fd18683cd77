package backup

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/txn"
)

// coverage has the intervals that a location covers, in order.
type coverage = []catalog.BackupCoverage

// recordCoverage makes the cluster remember what a listing of a location covers.
func recordCoverage(ctx context.Context, t *txn.Txn, location string, l archive.Listing) error {
	var scope archive.Scope
	if chain := l.NewestChain(); chain != nil {
		scope = chain[len(chain)-1].Scope
	}
	return catalog.ChangeBackupCoverage(ctx, t, location, func(old coverage) (all coverage) {
		for _, i := range l.Intervals() {
			all = append(all, catalog.BackupCoverage{
				Location: location, Database: scope.Database, Tables: scope.Tables, From: i.From, To: i.To,
			})
		}
		if len(all) == 0 || len(old) == 0 {
			return all
		}
		// The archive or another backup may have got further since the listing was made.
		known, last := old[len(old)-1], &all[len(all)-1]
		if known.From.LessEq(last.To) && last.From.LessEq(known.To) {
			last.To, last.Continuous = last.To.Max(known.To), known.Continuous
		}
		return all
	})
}

// endContinuous marks all intervals as no longer growing.
func endContinuous(all coverage) coverage {
	for i := range all {
		all[i].Continuous = false
	}
	return all
}

// endingAt returns a function that removes the times after a timestamp.
func endingAt(end hlc.Timestamp) func(coverage) coverage {
	return func(all coverage) coverage {
		for i := range all {
			all[i].To = all[i].To.Min(end)
		}
		return slices.DeleteFunc(endContinuous(all), func(c catalog.BackupCoverage) bool { return c.To.Less(c.From) })
	}
}
