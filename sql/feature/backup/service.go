// Package backup implements backups, restores and backup schedules as jobs. docs/design/backups.md explains the design,
// and package archive defines the files.
//
//	backup:   plan (backup_plan.go) ─→ export ranges on all nodes (export.go) ─→ catalog and manifest (backup.go)
//	archive:  every two seconds (archiver.go) ─→ find the changed indexes (changes.go) ─→ write a segment (segment.go)
//	restore:  plan (restore_plan.go, restore_tables.go) ─→ ingest on all nodes (ingest.go) ─→ publish (publish.go)
//
// Each job stores its plan before it writes anything else, so that any node can resume it or clean up after it.
// A backup takes effect when its manifest is written, and a restore when its descriptors commit.
//
// The package does not check privileges. Only superusers may be allowed to call it.
package backup

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Service starts backups and restores, and runs their jobs on one node. It is safe for concurrent use.
type Service struct {
	node *feature.Node
	// gentleTurn is held by the one task of a restore that runs on a node with clients.
	gentleTurn chan struct{}
}

// The kinds of jobs. The names are stored and must not change.
const (
	backupJob   = "backup"
	restoreJob  = "restore"
	scheduleJob = "backup schedule"
	archiveJob  = "backup archive"
)

// planCheckpoint is the name under which a job stores its plan.
const planCheckpoint = "plan"

// newService registers the jobs of this package.
func newService(n *feature.Node) *Service {
	s := &Service{node: n, gentleTurn: make(chan struct{}, 1)}
	n.Jobs.RegisterOperation(backupJob,
		jobs.Operation{Run: s.runBackup, Task: jobs.TaskFunc(s.export), Cleanup: s.endBackup})
	n.Jobs.RegisterOperation(restoreJob,
		jobs.Operation{Run: s.runRestore, Task: jobs.TaskFunc(s.ingest), Cleanup: s.endRestore})
	n.Jobs.Register(scheduleJob, s.runSchedule)
	n.Jobs.RegisterUrgent(archiveJob, s.runArchive, jobs.TaskFunc(s.export))
	return s
}

// Source identifies the backups at a location. Both fields can be secret.
type Source struct {
	Location   string `json:"location"` // as for objectstore.Open
	Passphrase string `json:"passphrase,omitempty"`
}

// access is a location with its key, as a task receives it.
type access struct {
	Location string      `json:"location"`
	Key      archive.Key `json:"key,omitempty"`
}

// open returns the archive, whose Store the caller must close.
func (a access) open() (archive.Archive, error) {
	store, err := objectstore.Open(a.Location)
	return archive.Archive{Store: store, Key: a.Key}, err
}

// Open returns the archive without its key. The caller must close its Store.
func (s Source) Open() (archive.Archive, error) { return access{Location: s.Location}.open() }

// openJob decodes the payload of a job into request, and opens its archive.
func openJob(job *jobs.Job, request interface {
	Open() (archive.Archive, error)
}) (archive.Archive, error) {
	if err := json.Unmarshal(job.Payload, request); err != nil {
		return archive.Archive{}, err
	}
	return request.Open()
}

// survey returns the result of archive.Archive.Survey, and the lineage of this cluster.
func (s *Service) survey(
	ctx context.Context, a archive.Archive, earlier *archive.Inventory,
) (*archive.Inventory, archive.Lineage, error) {
	inventory, err := a.Survey(ctx, earlier)
	if err != nil {
		return nil, archive.Lineage{}, err
	}
	own, err := s.lineage(ctx)
	return inventory, own, err
}

func (s *Service) lineage(ctx context.Context) (archive.Lineage, error) {
	h, err := s.node.Timeline.History(ctx)
	return archive.Lineage{Cluster: s.node.ClusterID, History: h, Calendar: s.node.DB.Clock().Calendar()}, err
}

func (s *Service) now() time.Time { return s.node.PhysicalNow() }

// mark records the cluster's history and calendar in a manifest, whose data must have been read.
func (s *Service) mark(ctx context.Context, m *archive.Manifest) (err error) {
	m.Calendar = s.node.DB.Clock().Calendar()
	m.History, err = s.node.Timeline.Mark(ctx)
	return err
}

func (s *Service) send(ctx context.Context, r kvpb.Request) (*kvpb.Response, error) {
	response, err := s.node.DB.NonTransactional().Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{r}})
	if err != nil {
		return nil, err
	}
	return &response.Responses[0], nil
}

func spanOf(prefix []byte) kvpb.Span { return kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)} }

// explainCollected turns the error of a read whose versions have been garbage-collected into 72000.
func explainCollected(err error) error {
	if errors.As(err, new(*kvpb.BatchTimestampBeforeGCError)) {
		return pgerror.New(pgerror.SnapshotTooOld, "the changes that the backup needs have been garbage-collected").
			WithHint("Take a full backup. To keep the changes until the next backup, use a schedule or keep_history.")
	}
	return err
}
