package pgcron

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/jobs/cron"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/txn"
)

// The scheduler keeps two JSON values for each row of cron.job. Backups and copies of the database omit them. They are
// separate because the scheduler reads all positions every second, which would push the commits that write permits.
//
//	/system/job-state/<jobID>/<ID of the table>/p/<jobid>    position
//	/system/job-state/<jobID>/<ID of the table>/f/<jobid>    permit
const positionKind, permitKind = 'p', 'f'

// position says when a job runs next.
type position struct {
	// Schedule is empty if the job is inactive. It has applied Since a time.
	Schedule string    `json:"schedule,omitempty"`
	Since    time.Time `json:"since"`
	// Due is the next scheduled time in Zone, or zero if there is none. Zone is empty until Due has been computed.
	Zone string    `json:"zone,omitempty"`
	Due  time.Time `json:"due,omitzero"`
	// Run is the runid of the run that has begun and whose end is not yet recorded, or 0.
	Run int64 `json:"run,omitempty"`
}

func (p *position) isDue(now time.Time) bool { return !p.Due.IsZero() && !p.Due.After(now) }

// follows reports whether the position is valid for a schedule. It is not if the clocks have been set back so far that
// the job would miss more than the one run that it has had already.
func (p *position) follows(text string, now time.Time) bool {
	if p.Schedule != text || p.Due.Sub(now) < time.Minute {
		return p.Schedule == text
	}
	s, invalid := cron.Parse(text)
	_, zone, err := settings.LoadZone(p.Zone)
	if invalid != nil || err != nil {
		return true
	}
	afterNext := s.Next(s.Next(now, zone), zone)
	return afterNext.IsZero() || !p.Due.After(afterNext)
}

// setSchedule makes a schedule apply from now on, unless it does already.
func (p *position) setSchedule(text string, now time.Time) {
	if !p.follows(text, now) {
		*p = position{Schedule: text, Since: now, Run: p.Run}
	}
}

// attempt identifies one execution of a run's command.
type attempt struct {
	Run    int64 `json:"run"`
	Number int   `json:"number"`
}

// permit names the only attempt that may commit. Each of its transactions that writes anything also writes the permit.
type permit struct {
	Attempt attempt `json:"attempt"`
	// Committed is set by any such transaction, and Complete by the one that ends the command.
	Committed bool `json:"committed,omitempty"`
	Complete  bool `json:"complete,omitempty"`
}

func statePrefix(table catalog.ID, kind byte) []byte {
	return append(binary.BigEndian.AppendUint32(jobs.StatePrefix(jobID), uint32(table)), kind)
}

func stateKey(table catalog.ID, kind byte, job int64) []byte {
	return binary.BigEndian.AppendUint64(statePrefix(table, kind), uint64(job))
}

// lock locks a key and returns its newest value, which is the zero value if there is none.
func lock[T position | permit](ctx context.Context, t *txn.Txn, key []byte) (value T, _ error) {
	found, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: kvpb.LockUpdate}}, AllWrites: true, Latest: true,
	})
	if err == nil && found[0].Value != nil {
		err = json.Unmarshal(found[0].Value, &value)
	}
	return value, err
}

// store writes a value. It deletes the key for the zero value.
func store[T position | permit](ctx context.Context, t *txn.Txn, key []byte, value T) (err error) {
	request := kvpb.Request{Kind: kvpb.Delete, Key: key}
	if value != *new(T) {
		request.Kind = kvpb.Put
		request.Value, err = json.Marshal(value)
	}
	if err == nil {
		_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{request}})
	}
	return err
}

func scan(ctx context.Context, t *txn.Txn, prefix []byte) ([]kvpb.KeyValue, error) {
	found, err := t.Send(ctx,
		&txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix)}}})
	if err != nil {
		return nil, err
	}
	return found[0].Rows, nil
}

// readPositions returns the positions of a table's jobs by jobid.
func readPositions(ctx context.Context, t *txn.Txn, table catalog.ID) (map[int64]position, error) {
	prefix, all := statePrefix(table, positionKind), map[int64]position{}
	rows, err := scan(ctx, t, prefix)
	for i := 0; i < len(rows) && err == nil; i++ {
		var p position
		err = json.Unmarshal(rows[i].Value, &p)
		all[int64(binary.BigEndian.Uint64(rows[i].Key[len(prefix):]))] = p
	}
	return all, err
}

// deleteOrphans deletes the state of the tables that have been dropped.
func deleteOrphans(ctx context.Context, x *catalog.Transaction) error {
	schema, err := x.Image(ctx)
	if err != nil {
		return err
	}
	prefix := jobs.StatePrefix(jobID)
	rows, err := scan(ctx, x.Txn(), prefix)
	for i := 0; i < len(rows) && err == nil; i++ {
		if schema.Get(catalog.ID(binary.BigEndian.Uint32(rows[i].Key[len(prefix):]))) == nil {
			err = store(ctx, x.Txn(), rows[i].Key, permit{})
		}
	}
	return err
}

// maxBacklog is how late a scheduled time can be and still get a run of its own.
const maxBacklog = 10 * time.Minute

// following returns the time of the run after the one that was due at one time and begins now. That run also stands
// for the later times that are more than maxBacklog old. As in pg_cron, an interval has no backlog at all.
func following(s cron.Schedule, due, now time.Time, zone *time.Location) time.Time {
	if s.Every > 0 {
		return s.Next(now, zone)
	}
	if now.Sub(due) > maxBacklog {
		due = now.Add(-maxBacklog)
	}
	return s.Next(due, zone)
}
