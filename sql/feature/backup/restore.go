package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/txn"
)

// RestoreRequest describes a restore.
type RestoreRequest struct {
	Source
	// Scope names the objects as they were called at the restored time. Its fields default to those of the backup.
	Scope archive.Scope `json:"scope"`
	// At is the time of day to restore. The default is the end of the newest backup or archive. Service.Restore sets
	// Calendar to that of the backups, and converts At to their timestamp.
	At       hlc.Timestamp `json:"at"`
	Calendar hlc.Calendar  `json:"calendar,omitempty"`
	// Timeline chooses among several histories. See archive.Inventory.Choose.
	Timeline string `json:"timeline,omitempty"`
	// IntoDatabase is the database that is created, or that receives the tables. The default is Scope.Database.
	IntoDatabase string `json:"intoDatabase,omitempty"`
	// IntoTable is a new SQL name for the only table of the scope.
	IntoTable string `json:"intoTable,omitempty"`
	// SkipForeignKeys leaves out the foreign keys to tables that are not restored. They otherwise refer to the
	// existing tables.
	SkipForeignKeys bool `json:"skipForeignKeys,omitempty"`
}

// restorePayload is a request with its defaults filled in, and the lineage whose backups it reads.
type restorePayload struct {
	RestoreRequest
	Cluster string           `json:"cluster"`
	History timeline.History `json:"history,omitempty"`
	Notes   []string         `json:"notes,omitempty"`
}

// Restore creates the job for a restore in t, and returns its ID. Its errors are those of archive.Inventory.Choose and
// archive.Listing.Covering, 28P01 for a wrong passphrase, and 22023 for options that do not fit the backup. The job
// reports all others.
func (s *Service) Restore(ctx context.Context, t *txn.Txn, user string, r *RestoreRequest) (int64, error) {
	a, err := r.Open()
	if err != nil {
		return 0, err
	}
	defer a.Store.Close()
	inventory, own, err := s.survey(ctx, a, nil)
	if err != nil {
		return 0, err
	}
	lineage, err := inventory.Choose(own, r.Timeline, r.At)
	if err != nil {
		return 0, err
	}
	listing, others := inventory.Listing(lineage), inventory.Alternatives(lineage)
	wanted := r.At
	r.At, r.Calendar = listing.Resolve(wanted), listing.Calendar()
	if err := listing.CheckResolved(wanted, own, s.node.DB.Clock().Now()); err != nil {
		return 0, err
	}
	m, err := listing.Covering(r.At)
	if e, ok := errors.AsType[*pgerror.Error](err); ok && others != "" {
		return 0, e.WithHint("The location holds other histories too. %s %s", others, archive.ChoiceHint)
	} else if err != nil {
		return 0, err
	}
	p := &restorePayload{RestoreRequest: *r, Cluster: lineage.Cluster, History: lineage.History}
	if !wanted.IsEmpty() && !r.Calendar.Time(r.At).Equal(wanted.Time()) {
		p.Notes = append(p.Notes, fmt.Sprintf("No node was running at %s, or the clock has skipped that time. "+
			"The last state before it was used.", archive.FormatTime(nil, wanted)))
	}
	if others != "" {
		p.Notes = append(p.Notes, "The location holds other histories, which were not used. "+others)
	}
	if r.Timeline != "" && m.IsMarked() && m.Timeline() != r.Timeline && m.History.Includes(r.Timeline) {
		p.Notes = append(p.Notes, fmt.Sprintf("Timeline %s was used, which continues %s after a restart or in a copy. "+
			"To leave it out, restore an earlier time.", m.Timeline(), r.Timeline))
	}
	if err := m.CheckVersion(s.node.DB.Version()); err != nil {
		return 0, err
	}
	if _, err := a.Unlock(m, r.Passphrase); err != nil {
		return 0, err
	}
	if err := p.complete(m); err != nil {
		return 0, err
	}
	if last := listing[len(listing)-1].ID; r.At.IsEmpty() && last != m.ID && !m.Continuous {
		p.Notes = append(p.Notes, fmt.Sprintf("The newer backup %s is incomplete and was not used.", last))
	}
	return s.node.Jobs.Submit(ctx, t, restoreJob, fmt.Sprintf("restore %s from %s", p.target(), a.Store), user, p)
}

// complete fills in the defaults from the backup, and checks the options.
func (r *RestoreRequest) complete(m *archive.Manifest) error {
	r.At, r.Scope.Database = cmp.Or(r.At, m.End), cmp.Or(r.Scope.Database, m.Scope.Database)
	if len(r.Scope.Tables) == 0 {
		r.Scope.Tables = m.Scope.Tables
	}
	switch {
	case r.Scope.Database == "" && len(r.Scope.Tables) > 0:
		return errNoDatabase()
	case r.Scope.Database == "" && r.IntoDatabase != "":
		return pgerror.New(pgerror.InvalidParameterValue,
			"this is a backup of a cluster, so the database to restore must be named")
	case r.IntoTable != "" && len(r.Scope.Tables) != 1:
		return pgerror.New(pgerror.InvalidParameterValue, "a new table name requires exactly one table to restore")
	case len(r.IntoDatabase) > catalog.MaxNameLengthBytes:
		return pgerror.Newf(pgerror.InvalidName, "database name %q is too long", r.IntoDatabase)
	}
	r.IntoDatabase = cmp.Or(r.IntoDatabase, r.Scope.Database)
	return nil
}

// target describes the restored objects for users.
func (r *RestoreRequest) target() string {
	text := fmt.Sprintf("%s as of %s", r.Scope, archive.FormatTime(r.Calendar, r.At))
	if r.IntoDatabase != r.Scope.Database {
		text += " into database " + r.IntoDatabase
	}
	if r.IntoTable != "" {
		text += " as table " + r.IntoTable
	}
	return text
}

func (s *Service) runRestore(ctx context.Context, job *jobs.Job) error {
	var p restorePayload
	a, err := openJob(job, &p)
	if err != nil {
		return err
	}
	defer a.Store.Close()
	for {
		set, err := p.findSet(ctx, a)
		if err != nil {
			return err
		}
		err = s.restoreFrom(ctx, job, &p, set)
		lacksFile := objectstore.IsMissing(err) || (err != nil && pgerror.Code(err) == pgerror.DataCorrupted)
		if !lacksFile || !p.isReplaced(ctx, set) {
			return err
		}
	}
}

// restoreFrom continues a restore from its checkpoints.
func (s *Service) restoreFrom(ctx context.Context, job *jobs.Job, p *restorePayload, set *backupSet) error {
	if err := s.openSet(ctx, set, &p.RestoreRequest); err != nil {
		return err
	}
	plan, err := jobs.Once(ctx, job, planCheckpoint, func() (*restorePlan, error) {
		return s.planRestore(ctx, &p.RestoreRequest, set)
	})
	if err != nil {
		return err
	}
	for i := range plan.Indexes {
		ix, found := set.indexes[string(plan.Indexes[i].From)]
		if !found {
			return pgerror.New(pgerror.DataCorrupted, "the backups were replaced during the restore")
		}
		plan.Indexes[i].Base = ix.Base
	}
	if _, err := s.node.Catalog.RaiseTransactionIDs(ctx, set.transactionID); err != nil {
		return err
	}
	if err := s.changeSplits(ctx, kvpb.AdminSplit, plan.splitKeys()); err != nil {
		return err
	}
	rows, err := s.ingestParts(ctx, job, &p.RestoreRequest, plan, set)
	if err != nil {
		return err
	}
	return s.changeSchema(ctx,
		func(ctx context.Context, x *catalog.Transaction, env *schemachange.Env) ([]catalog.RowChanges, error) {
			if err := plan.publish(ctx, x, env); err != nil {
				return nil, err
			}
			paused, err := s.restorePaused(ctx, x.Txn(), plan)
			if err != nil {
				return nil, err
			}
			result := slices.Concat([]string{"restored " + p.target()}, p.Notes, plan.Notes, paused)
			return rows, job.Succeed(ctx, x.Txn(), strings.Join(result, "\n"))
		})
}

func (s *Service) changeSplits(ctx context.Context, kind kvpb.Kind, at [][]byte) error {
	for _, key := range at {
		_, err := s.send(ctx, kvpb.Request{Kind: kind, Key: key, Admin: &kvpb.AdminArgs{SplitKey: key}})
		if err != nil {
			return err
		}
	}
	return nil
}

// endRestore lets the restore's ranges be merged, applies its settings, and discards unpublished data.
func (s *Service) endRestore(ctx context.Context, job *jobs.Job, failure error) error {
	var plan restorePlan
	if _, err := job.Load(ctx, planCheckpoint, &plan); err != nil {
		return err
	}
	if err := s.changeSplits(ctx, kvpb.AdminUnsplit, plan.splitKeys()); err != nil {
		return err
	}
	if failure == nil {
		if err := s.restoreSettings(ctx, &plan); err != nil {
			return err
		}
	}
	var unused [][]byte
	for _, ix := range plan.Indexes {
		if table, _ := keys.TableOf(ix.To); failure != nil || plan.Staged[catalog.ID(table)] != 0 {
			unused = append(unused, ix.To)
		}
	}
	if len(unused) == 0 {
		return nil
	}
	return s.node.DB.Run(ctx, txn.Options{Name: restoreJob}, func(ctx context.Context, t *txn.Txn) error {
		return schemachange.DiscardIndexes(ctx, s.node.Jobs, t, unused)
	})
}

// changeSchema runs a schema change in a session of any database, and commits it. It may retry.
func (s *Service) changeSchema(ctx context.Context, change feature.SchemaChange) error {
	login := feature.Login{Activity: "restore"}
	err := s.node.Catalog.Run(ctx, "restore", catalog.Names{}, func(ctx context.Context, x *catalog.Transaction) error {
		databases, err := x.Databases(ctx)
		for _, d := range slices.Backward(databases) {
			if login.Database == "" || !d.IsTemplate { // A session in a template would block CREATE DATABASE.
				login.Database = d.Name
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.node.InSession(ctx, login, func(ctx context.Context, session feature.JobSession) error {
		return session.ChangeSchema(ctx, change)
	})
}
