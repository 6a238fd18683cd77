package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Mode chooses between a full and an incremental backup.
type Mode string

// Auto takes an incremental backup if that is possible and the chain is not too long, and otherwise a full one.
const (
	Auto        Mode = "auto"
	Full        Mode = "full"
	Incremental Mode = "incremental"
)

// Request describes a backup.
type Request struct {
	Source
	Scope archive.Scope `json:"scope"`
	Mode  Mode          `json:"mode"`
	// KeepHistory is for how long later changes are protected from garbage collection, for the next backup.
	KeepHistory time.Duration `json:"keepHistory,omitempty"`
	// FullEvery, unless it is 0, makes Auto begin a new chain once the last full backup is this old.
	FullEvery time.Duration `json:"fullEvery,omitempty"`
	// Schedule is the name of the schedule that has made the request, if any.
	Schedule string `json:"schedule,omitempty"`
	// Retention is how far back the schedule's backups must reach. With 0, none is ever deleted.
	Retention time.Duration `json:"retention,omitempty"`
	// Continuous is set if the schedule archives the changes between its backups.
	Continuous bool `json:"continuous,omitempty"`
	// Salt is that of the schedule's last backup. The archive uses it, so it is kept even in an emptied location.
	Salt []byte `json:"salt,omitempty"`
	// Renamed is the scope of the schedule's last backup, if that differs from Scope.
	Renamed *archive.Scope `json:"renamed,omitempty"`
	// Objects are those of target. They let a backup follow renames without the history since an earlier one.
	Objects *objects `json:"objects,omitempty"`
}

// target returns the scope with the last known names of its objects.
func (r *Request) target() archive.Scope { return *cmp.Or(r.Renamed, &r.Scope) }

// Backup creates the job for a backup in x, and returns its ID. It fails if the location cannot be read, if it holds
// backups with another scope (55000) or passphrase (28P01), or if a first backup names objects that do not exist.
func (s *Service) Backup(ctx context.Context, x *catalog.Transaction, user string, r *Request) (int64, error) {
	location, err := s.check(ctx, x, r)
	if err != nil {
		return 0, err
	}
	return s.submitBackup(ctx, x.Txn(), user, location, r)
}

func (s *Service) submitBackup(ctx context.Context, t *txn.Txn, user, location string, r *Request) (int64, error) {
	return s.node.Jobs.Submit(ctx, t, backupJob, fmt.Sprintf("back up %s to %s", r.target(), location), user, r)
}

// check finds the usual mistakes before there is a job, and sets r.Objects. It returns the location without
// credentials.
func (s *Service) check(ctx context.Context, x *catalog.Transaction, r *Request) (location string, _ error) {
	if r.Mode != Auto && r.Mode != Full && r.Mode != Incremental {
		return "", pgerror.Newf(pgerror.InvalidParameterValue, "invalid backup mode %q", r.Mode).
			WithHint("The modes are auto, full and incremental.")
	}
	a, err := r.Open()
	if err != nil {
		return "", err
	}
	defer a.Store.Close()
	_, chain, _, err := s.lastChain(ctx, r, a)
	if err != nil {
		return "", err
	}
	present, err := x.Image(ctx)
	if err != nil {
		return "", err
	}
	r.Objects = identify(r.target(), present)
	if chain == nil {
		_, err = selectScope(r.target(), present)
	}
	return a.Store.String(), err
}

// jobProtection is how long the versions that a backup needs are kept if its job does not run.
const jobProtection = 7 * 24 * time.Hour

func protectorOf(job *jobs.Job) string { return fmt.Sprint("backup job ", job.ID) }

func (s *Service) runBackup(ctx context.Context, job *jobs.Job) error {
	var r Request
	a, err := openJob(job, &r)
	if err != nil {
		return err
	}
	defer a.Store.Close()
	plan, err := s.takeBackup(ctx, job, &r, a)
	for errors.Is(err, archive.ErrTaken) || errors.Is(err, errForeignPlan) {
		s.node.Logger.Warn("a backup starts again", "job", job.ID, "reason", err)
		if err := job.Reset(ctx); err != nil {
			return err
		}
		plan, err = s.takeBackup(ctx, job, &r, a)
	}
	if err != nil {
		return err
	}
	m := &plan.Manifest
	if r.KeepHistory > 0 {
		owner := "backups to " + a.Store.String()
		if r.Schedule != "" {
			owner = scheduleProtector(r.Schedule)
		}
		sender := s.node.DB.NonTransactional()
		err := retention.Protect(ctx, sender, plan.Protected, m.End, owner, s.now().Add(r.KeepHistory))
		if err != nil && !needsFullBackup(explainCollected(err)) { // That concerns only the next backup.
			return err
		}
	}
	inventory, own, err := s.survey(ctx, a, nil)
	if err != nil {
		return err
	}
	listing := inventory.Listing(own)
	if others := inventory.Alternatives(own); others != "" {
		plan.Notes = append(plan.Notes,
			fmt.Sprintf("It is in timeline %s, and the location holds other histories too. %s", m.Timeline(), others))
	}
	result := fmt.Sprintf("%s backup %s of %s as of %s", m.Kind(), m.ID, m.Scope,
		archive.FormatTime(m.Calendar, m.End))
	return s.node.DB.Run(ctx, txn.Options{Name: backupJob}, func(ctx context.Context, t *txn.Txn) error {
		if err := noteScheduled(ctx, t, job.ID, plan, listing); err != nil {
			return err
		}
		if err := recordCoverage(ctx, t, a.Store.String(), listing); err != nil {
			return err
		}
		return job.Succeed(ctx, t, strings.Join(append([]string{result}, plan.Notes...), "\n"))
	})
}

var errForeignPlan = errors.New("the backup was planned before a recovery or an upgrade")

// takeBackup continues a backup from its checkpoints until its manifest is stored.
func (s *Service) takeBackup(ctx context.Context, job *jobs.Job, r *Request, a archive.Archive) (*backupPlan, error) {
	plan, err := jobs.Once(ctx, job, planCheckpoint, func() (*backupPlan, error) {
		return s.planBackup(ctx, job, r, a)
	})
	if err != nil {
		return nil, err
	}
	a.Key = plan.Key
	own, err := s.lineage(ctx)
	if err != nil {
		return nil, err
	}
	if !mayContinue(own, &plan.Manifest) {
		s.removeUnused(ctx, a, plan.Manifest.ID)
		return nil, errForeignPlan
	}
	// With this checkpoint, a coordinator that has lost its claim can only write the same manifest as its successor.
	plan.Manifest, err = jobs.Once(ctx, job, "manifest", func() (_ archive.Manifest, err error) {
		if err := a.CheckNotTaken(ctx, &plan.Manifest); err != nil {
			return plan.Manifest, err
		}
		if err := s.writeBackup(ctx, job, r, plan, a); err != nil {
			return plan.Manifest, err
		}
		err = s.mark(ctx, &plan.Manifest)
		return plan.Manifest, err
	})
	if err == nil {
		err = s.commit(ctx, r, a, &plan.Manifest)
	}
	// A copy that has finished first deletes the files of this attempt, which can cause any error.
	if err != nil && errors.Is(a.CheckNotTaken(ctx, &plan.Manifest), archive.ErrTaken) {
		s.removeUnused(ctx, a, plan.Manifest.ID)
		return nil, archive.ErrTaken
	}
	return plan, err
}

// mayContinue reports whether a cluster is known to have the data of a backup, so that its changes apply to that.
func mayContinue(own archive.Lineage, m *archive.Manifest) bool {
	return m.IsMarked() && own.Has(m)
}

// commit stores a backup's manifest. A backup that continues no other may have a rival with another scope or
// passphrase, so it examines the location again, under a lock.
func (s *Service) commit(ctx context.Context, r *Request, a archive.Archive, m *archive.Manifest) error {
	if err := a.ReserveID(ctx, m); err != nil {
		return err
	}
	if m.Continuous {
		if err := a.EnsureHead(ctx, m); err != nil {
			return err
		}
	}
	if m.Start != m.End {
		return a.Commit(ctx, m)
	}
	return s.node.DB.Run(ctx, txn.Options{Name: backupJob}, func(ctx context.Context, t *txn.Txn) error {
		if _, err := lockSchedule(ctx, t, "\x00"+a.Store.String()); err != nil { // No schedule has such a name.
			return err
		}
		if _, _, _, err := s.lastChain(ctx, r, a); err != nil {
			return err
		}
		return a.Commit(ctx, m)
	})
}

// writeBackup writes the files that earlier attempts have not written, and completes the manifest of the plan.
func (s *Service) writeBackup(
	ctx context.Context, job *jobs.Job, r *Request, plan *backupPlan, a archive.Archive,
) (err error) {
	m := &plan.Manifest
	contents := &archive.Contents{Indexes: archive.Seal(plan.Indexes, m.End)}
	if err := a.Begin(ctx, m.ID); err != nil {
		return err
	}
	if contents.Files, err = exportParts(ctx, job, plan, access{r.Location, a.Key}); err != nil {
		return err
	}
	h := s.newHistory(ctx)
	defer h.release()
	if err := h.read(ctx, catalog.DescriptorSpan(), m.Start, m.End, nil); err != nil {
		return err
	}
	if err := h.narrow(plan.Selection, nil); err != nil {
		return err
	}
	if err := h.addPackages(ctx, plan.Selection, m.Start, m.End); err != nil {
		return err
	}
	if err := h.addDefinitions(ctx, m.Scope, m.Start, m.End); err != nil {
		return err
	}
	if contents.Counters, err = h.addSequences(ctx, m.Start); err != nil {
		return err
	}
	return s.writeContents(ctx, a, m, h, contents)
}

// writeContents stores the catalog and the contents of a backup or a segment, after its data files.
func (s *Service) writeContents(
	ctx context.Context, a archive.Archive, m *archive.Manifest, h *history, c *archive.Contents,
) (err error) {
	if len(h.versions) > 0 {
		if c.Catalog, err = h.write(ctx, a, m.ID); err != nil {
			return err
		}
	}
	if c.TransactionID, err = s.node.Catalog.RaiseTransactionIDs(ctx, 0); err != nil {
		return err
	}
	return a.WriteContents(ctx, m, c)
}

// removeUnused removes the files of a backup that no manifest refers to. A failure of the storage is only logged,
// because the job could otherwise never end.
func (s *Service) removeUnused(ctx context.Context, a archive.Archive, id string) {
	m, err := a.ReadManifest(ctx, id)
	if err == nil {
		err = a.Tidy(ctx, m)
	} else if objectstore.IsMissing(err) {
		err = a.Delete(ctx, id)
	}
	if err != nil {
		s.node.Logger.Warn("failed to remove the unused files of a backup", "backup", id, "error", err)
	}
}

// endBackup removes the job's unused files, and releases its protected timestamp.
func (s *Service) endBackup(ctx context.Context, job *jobs.Job, failure error) error {
	var r Request
	a, err := openJob(job, &r)
	if err != nil {
		return err
	}
	defer a.Store.Close()
	var plan backupPlan
	if planned, err := job.Load(ctx, planCheckpoint, &plan); err != nil {
		return err
	} else if planned {
		a.Key = plan.Key
		s.removeUnused(ctx, a, plan.Manifest.ID)
	}
	if err := retention.Release(ctx, s.node.DB.NonTransactional(), protectorOf(job)); err != nil || r.Schedule == "" {
		return err
	}
	return s.endScheduled(ctx, &r, job.ID, a, failure)
}
