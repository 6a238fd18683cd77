package catalog

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// BackupCoverage says that a location can restore every time in [From, To] of this cluster.
type BackupCoverage struct {
	Location string `json:"location"`           // without secrets
	Database string `json:"database,omitempty"` // "" for the whole cluster
	// Tables are SQL names in Database, which default to the schema public. It is empty for the whole database.
	Tables []string      `json:"tables,omitempty"`
	From   hlc.Timestamp `json:"from"`
	To     hlc.Timestamp `json:"to"`
	// Continuous is set while a schedule's archive keeps extending To.
	Continuous bool `json:"continuous,omitempty"`
}

// The cluster forgets the oldest locations, and the oldest intervals of a location, beyond these numbers.
const (
	maxCoveredLocations = 256
	maxCoveredIntervals = 64
)

func coverageKey(location string) []byte {
	return append(slices.Clone(keys.CoveragePrefix), location...)
}

// BackupCoverage returns an entry for each gapless interval that the cluster's backups and archives cover, ordered by
// location and time. It does not access the storage, so it notices that files were deleted by hand only after the next
// backup to their location. It checks no privileges.
func (m *Manager) BackupCoverage(ctx context.Context) ([]BackupCoverage, error) {
	var byLocation [][]BackupCoverage
	options := txn.Options{Name: "backup coverage", ReadOnly: true}
	err := m.config.DB.Run(ctx, options, func(ctx context.Context, t *txn.Txn) (err error) {
		byLocation, err = readCoverage(ctx, t)
		return err
	})
	return slices.Concat(byLocation...), err
}

func readCoverage(ctx context.Context, t *txn.Txn) ([][]BackupCoverage, error) {
	scan := kvpb.Request{Kind: kvpb.Scan, Key: keys.CoveragePrefix, EndKey: keys.PrefixEnd(keys.CoveragePrefix)}
	responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{scan}, Untracked: true})
	if err != nil {
		return nil, err
	}
	byLocation := make([][]BackupCoverage, len(responses[0].Rows))
	for i, row := range responses[0].Rows {
		if err := json.Unmarshal(row.Value, &byLocation[i]); err != nil {
			return nil, err
		}
	}
	return byLocation, nil
}

// ChangeBackupCoverage replaces the intervals of a location by the result of change, in t. It joins those that overlap
// or touch, and the result is continuous if one of them is.
func ChangeBackupCoverage(
	ctx context.Context, t *txn.Txn, location string, change func([]BackupCoverage) []BackupCoverage,
) error {
	get := kvpb.Request{Kind: kvpb.Get, Key: coverageKey(location), Lock: kvpb.LockUpdate}
	responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{get}, AllWrites: true})
	if err != nil {
		return err
	}
	var intervals []BackupCoverage
	if responses[0].Value == nil {
		err = makeRoomForCoverage(ctx, t)
	} else {
		err = json.Unmarshal(responses[0].Value, &intervals)
	}
	if err != nil {
		return err
	}
	intervals = joinCoverage(change(intervals))
	write := kvpb.Request{Kind: kvpb.Delete, Key: get.Key}
	if len(intervals) > 0 {
		write.Kind = kvpb.Put
		if write.Value, err = json.Marshal(intervals); err != nil {
			return err
		}
	}
	_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{write}})
	return err
}

func joinCoverage(intervals []BackupCoverage) (joined []BackupCoverage) {
	slices.SortFunc(intervals, func(a, b BackupCoverage) int { return a.From.Compare(b.From) })
	for _, c := range intervals {
		if len(joined) == 0 || joined[len(joined)-1].To.Less(c.From) {
			joined = append(joined, c)
		}
		last := &joined[len(joined)-1]
		last.To, last.Continuous = last.To.Max(c.To), last.Continuous || c.Continuous
	}
	return joined[max(0, len(joined)-maxCoveredIntervals):]
}

// makeRoomForCoverage forgets the locations with the oldest backups until there is room for another.
func makeRoomForCoverage(ctx context.Context, t *txn.Txn) error {
	all, err := readCoverage(ctx, t)
	slices.SortFunc(all, func(a, b []BackupCoverage) int { return a[len(a)-1].To.Compare(b[len(b)-1].To) })
	for ; err == nil && len(all) >= maxCoveredLocations; all = all[1:] {
		forget := kvpb.Request{Kind: kvpb.Delete, Key: coverageKey(all[0][0].Location)}
		_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{forget}})
	}
	return err
}
