package node

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/feature/backup"
	"github.com/cairndb/cairn/txn"
)

const scheduleCheckInterval = 5 * time.Second

// watchBackupSchedules exports the state of the cluster's backup schedules. It reads them in the background, because
// /metrics must answer without a quorum. The metrics do not name the schedules, because they need no login.
func (n *Node) watchBackupSchedules() {
	total := n.gauge("cairn_backup_schedules", "Backup schedules of the cluster. All nodes report the same ones.")
	failing := n.gauge("cairn_backup_schedules_failing", "Backup schedules whose last run failed or was canceled.")
	overdue := n.gauge("cairn_backup_schedules_overdue", "Backup schedules whose next run is due but has not started.")
	lag := n.gauge("cairn_backup_archive_lag_seconds",
		"Age of the newest restorable time of the continuous archive that is furthest behind.")
	gaps := n.gauge("cairn_backup_archive_gaps", "Continuous archives with a gap that is open or ended within a day.")
	n.run(func() {
		var schedules []backup.Schedule
		for hlc.Sleep(n.running, n.clock.InStep(scheduleCheckInterval)) == nil {
			// While the schedules cannot be read, the last known ones become overdue.
			if current, err := n.readBackupSchedules(); err == nil {
				schedules = current
			}
			var failed, late, behind, interrupted float64
			now := time.Unix(0, n.clock.PhysicalNow())
			for _, s := range schedules {
				if s.LastError != "" {
					failed++
				}
				if d, ok := s.ArchiveLag(now); ok {
					behind = max(behind, d.Seconds())
				}
				gap := s.Archive.Gap
				if !gap.From.IsEmpty() && (gap.To.IsEmpty() || now.Sub(gap.To.Time()) < 24*time.Hour) {
					interrupted++
				}
				if s.NextRun.Before(n.clock.TimeOfDay()) { // That includes a paused schedule.
					late++
				}
			}
			total.Set(float64(len(schedules)))
			failing.Set(failed)
			overdue.Set(late)
			lag.Set(behind)
			gaps.Set(interrupted)
		}
	})
}

func (n *Node) readBackupSchedules() (all []backup.Schedule, err error) {
	if !n.ready.Load() {
		return nil, errNoSQL
	}
	ctx, cancel := context.WithTimeout(n.running, scheduleCheckInterval)
	defer cancel()
	options := txn.Options{Name: "backup metrics", ReadOnly: true}
	err = n.db.Run(ctx, options, func(ctx context.Context, t *txn.Txn) (err error) {
		all, err = backup.Schedules(ctx, t)
		return err
	})
	return all, err
}
