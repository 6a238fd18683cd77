package backup

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs/backup/archive"
	"github.com/cairndb/cairn/txn"
)

// coverage has the intervals that a location covers, in order.
type coverage = []catalog.BackupCoverage

// recordCoverage makes the cluster remember what a listing of a location covers.
func (s *Service) recordCoverage(
	ctx context.Context, t *txn.Txn, location string, r *Request, l archive.Listing,
) error {
	return catalog.ChangeBackupCoverage(ctx, t, location, func(old coverage) (all coverage) {
		for _, i := range l.Of(s.node.ClusterID).Intervals() {
			all = append(all, catalog.BackupCoverage{
				Location: location, Database: r.Scope.Database, Tables: r.Scope.Tables, From: i.From, To: i.To,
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
