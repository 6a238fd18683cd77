package backup

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/txn"
)

// sampledSources is the number of backups and segments whose files one round of upkeep looks for.
const sampledSources = 8

// keepUp calls upkeep at every upkeepInterval.
func (r *archiver) keepUp(ctx context.Context) error {
	for {
		if err := r.upkeep(ctx); err != nil && ctx.Err() == nil {
			r.node.Logger.Warn("failed to check or consolidate an archive", "schedule", r.name, "error", err)
		}
		if err := hlc.Sleep(ctx, upkeepInterval); err != nil {
			return err
		}
	}
}

// upkeep checks that the end of the archive can be restored, and then consolidates it.
func (r *archiver) upkeep(ctx context.Context) error {
	defer r.closeWriter()
	if err := r.refresh(ctx); err != nil || r.schedule.Last.ID == "" {
		return err
	}
	own, err := r.examine(ctx)
	if err != nil {
		return err
	}
	if err := r.readBase(ctx); err != nil {
		return err
	}
	err = r.consolidate(ctx, own)
	if err != nil && needsFullBackup(err) {
		return errors.Join(err, r.requestBackup(ctx))
	}
	return err
}

// examine surveys the location and updates Schedule.Damage. If there is damage, it starts a backup and fails.
func (r *archiver) examine(ctx context.Context) (own archive.Lineage, err error) {
	r.inventory, own, err = r.survey(ctx, r.to, r.inventory)
	if err != nil {
		return own, err
	}
	last, listing := r.schedule.Last, r.inventory.Listing(own)
	damage, err := r.findDamage(ctx, listing, own)
	if err != nil {
		return own, err
	}
	if damage != r.schedule.Damage {
		err = r.update(ctx, func(ctx context.Context, t *txn.Txn, c *Schedule) error {
			if c.Last != last {
				return nil // The new backup may have replaced the files.
			}
			c.Damage = damage
			if damage.Reason == "" {
				return recordCoverage(ctx, t, c.Destination, listing)
			}
			return catalog.ChangeBackupCoverage(ctx, t, c.Destination, endingAt(damage.Until))
		})
	}
	if err != nil || r.schedule.Damage.Reason == "" {
		return own, err
	}
	return own, errors.Join(errors.New(r.schedule.Damage.Reason), r.requestBackup(ctx))
}

// findDamage returns the reason why the last changes that the schedule has archived cannot be restored, if any.
func (r *archiver) findDamage(ctx context.Context, l archive.Listing, own archive.Lineage) (Limit, error) {
	last, quiet := r.schedule.Last, r.schedule.Archive.Quiet
	chain := l.NewestChain()
	if chain == nil || chain[len(chain)-1].End.Less(last.To) {
		damage := Limit{Reason: fmt.Sprintf(
			"backup %s or one that it depends on is missing, damaged or from before a recovery", last.ID)}
		for _, i := range l.Intervals() {
			damage.Until = i.To
		}
		return damage, nil
	}
	base := chain[len(chain)-1]
	if !base.IsMarked() && base.ID != last.ID {
		return Limit{base.End, fmt.Sprintf("the archive cannot continue backup %s of release 0.1.0", base.ID)}, nil
	}
	cover, reached := archive.Cover(r.inventory.Segments(own, base), base.End, quiet)
	for _, s := range cover {
		chain = append(chain, s.Manifest)
	}
	var intact hlc.Timestamp
	for i, m := range chain {
		if i == 0 || r.schedule.Damage.Reason != "" || rand.IntN(len(chain)) < sampledSources {
			if present, err := r.to.HasFiles(ctx, m); err != nil {
				return Limit{}, err
			} else if !present {
				return Limit{intact, fmt.Sprintf("files of backup %s are missing", m.ID)}, nil
			}
		}
		intact = m.End
	}
	if reached.Less(quiet) {
		after := archive.FormatTime(l.Calendar(), reached)
		return Limit{reached, fmt.Sprintf("the segment after %s is missing", after)}, nil
	}
	return Limit{}, nil
}

// consolidate replaces each run of fanIn segments by one. A restore therefore reads a number of segments that is
// logarithmic in the time since the last backup.
func (r *archiver) consolidate(ctx context.Context, own archive.Lineage) error {
	cover, _ := archive.Cover(r.inventory.Segments(own, r.base), r.base.End, r.schedule.Archive.Quiet)
	for ; len(cover) >= fanIn; cover = cover[1:] {
		run, level := cover[:fanIn], cover[0].Level
		if slices.ContainsFunc(run, func(s archive.Segment) bool { return s.Level != level }) {
			continue
		}
		m := r.manifest(run[0].Start.Max(r.base.End), run[fanIn-1].End, level+1)
		if _, err := r.writeSegment(ctx, m.Start, &m); err != nil {
			return err
		}
		if err := r.commitSegment(ctx, m); err != nil {
			return err
		}
		if err := r.inventory.DeleteSegments(ctx, own, func(s archive.Segment) bool {
			return s.Level <= level && m.Start.LessEq(s.Start) && s.End.LessEq(m.End)
		}); err != nil {
			return err
		}
		cover = cover[fanIn-1:]
	}
	return nil
}
