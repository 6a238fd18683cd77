package catalog

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
)

// A node that waits for another to see a schema change sends it the changed descriptors. The other node updates its
// cache and answers with what it would write to its lease, so the wait takes one round trip.
//
//	commit ─→ read the leases ─→ Announcement ─→ publish, transfer weak locks, list old versions ─→ Acknowledgment
//
// The answer need not be durable. The cache of a process never returns to an earlier epoch, and no transaction begins
// to use a version that the cache has replaced, so the answer stays true for as long as the process has the lease. A
// node that does not answer still updates its lease when it polls. test/sim/models/announcement.pml is the model.

// Announcement has the committed changes of the schema after the epoch Since, up to and including Epoch.
type Announcement struct {
	Since uint64 `json:"since"`
	Epoch uint64 `json:"epoch"`
	// At is the commit timestamp of Epoch.
	At hlc.Timestamp `json:"at"`
	// Log has the entries of the change log. If it is nil, the receiver must read the changes itself.
	Log [][]ID `json:"log,omitempty"`
	// Descriptors has those of the log's descriptors that exist at Epoch.
	Descriptors map[ID]announcedDescriptor `json:"descriptors,omitempty"`
}

// announcedDescriptor is a descriptor as it is stored.
type announcedDescriptor struct {
	Value []byte        `json:"value"`
	At    hlc.Timestamp `json:"at"`
}

// Acknowledgment is the answer to an Announcement. Epoch and Using mean the same as in a lease.
type Acknowledgment struct {
	lock.Process
	Epoch uint64            `json:"epoch"`
	Using []lock.OldVersion `json:"using,omitempty"`
	// Now is above the commits of the node's transactions that have used an old version and are not in Using.
	Now hlc.Timestamp `json:"now"`
}

// Peers reaches the Managers of the other nodes. It must be safe for concurrent use.
type Peers interface {
	// Announce calls Manager.Acknowledge on a node. It returns nil if there is no answer. A node of release 0.1 calls
	// PollNow instead.
	Announce(context.Context, kvpb.NodeID, *Announcement) *Acknowledgment
	// Remind calls PollNow on all nodes. It must not block.
	Remind()
}

// SetPeers lets the Manager tell the other nodes of changes. Without that, it waits for them to poll.
func (m *Manager) SetPeers(p Peers) { m.peers.Store(&p) }

const (
	// maxAnnouncedBytes limits the memory of the descriptors in an Announcement.
	maxAnnouncedBytes = 4 << 20
	// announceTimeout limits the wait for an answer, during which the lease of a dead node may expire unnoticed.
	announceTimeout = 500 * time.Millisecond
)

// announcement returns the changes that lead to s from an earlier epoch.
func (s *snapshot) announcement(since uint64) *Announcement {
	bare := &Announcement{Since: since, Epoch: s.epoch, At: s.asOf}
	if since >= s.epoch {
		return bare
	}
	ids, known := s.loggedSince(since)
	if !known {
		return bare
	}
	a, left := *bare, int64(maxAnnouncedBytes)
	a.Descriptors = map[ID]announcedDescriptor{}
	for _, id := range ids {
		d := s.byID.get(id)
		if d == nil {
			continue
		}
		left -= bytesOf(d)
		value, err := encodeCached(d)
		if err != nil || left < 0 {
			return bare
		}
		a.Descriptors[id] = announcedDescriptor{value, d.Head().ModificationTime}
	}
	for _, changed := range s.log.from(logEpoch(since + 1)) {
		a.Log = append(a.Log, changed)
	}
	return &a
}

// encodeCached returns the stored form of a descriptor in the cache.
func encodeCached(d Descriptor) ([]byte, error) {
	body, err := encodeBody(Clone(d))
	if err != nil {
		return nil, err
	}
	return encodeDocument(d.Kind(), body, d.Head().charges)
}

// announceSchema sends the schema to the nodes whose leases hold up a wait, and replaces those leases by the answers.
func (m *Manager) announceSchema(ctx context.Context, leases []lease, holdsUp func(lease) bool) {
	peers := m.peers.Load()
	if peers == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	s := m.current.Load()
	m.mu.Lock()
	acknowledged := maps.Clone(m.acknowledged)
	m.mu.Unlock()
	bySince := map[uint64]*Announcement{}
	var asked sync.WaitGroup
	for i, l := range leases {
		if !holdsUp(l) {
			continue
		}
		since := max(l.Epoch, acknowledged[l.Node])
		if bySince[since] == nil {
			bySince[since] = s.announcement(since)
		}
		a := bySince[since]
		asked.Go(func() {
			answer := (*peers).Announce(ctx, kvpb.NodeID(l.Node), a)
			if answer == nil || answer.Process != l.Process || m.config.DB.Clock().Update(answer.Now) != nil {
				return
			}
			leases[i].Epoch, leases[i].Using = answer.Epoch, answer.Using
			m.mu.Lock()
			defer m.mu.Unlock()
			m.acknowledged[l.Node] = max(m.acknowledged[l.Node], answer.Epoch)
		})
	}
	asked.Wait()
}

// Acknowledge brings the cache up to the epoch of another node's Announcement. It returns nil if it cannot.
func (m *Manager) Acknowledge(ctx context.Context, a *Announcement) *Acknowledgment {
	if err := m.catchUp(ctx, a); err != nil {
		m.config.Logger.Debug("failed to apply the schema change of another node", "error", err)
		return nil
	}
	// The order is that of renew.
	answer := &Acknowledgment{Process: m.process, Epoch: m.Epoch()}
	if faultinject.Broken(faultinject.AcknowledgmentsListUsers) {
		return answer
	}
	if !m.locks.Transfer(ctx) {
		return nil
	}
	answer.Using = m.locks.OldVersions()
	answer.Now = m.config.DB.Clock().Now()
	return answer
}

// catchUp publishes the epoch of an Announcement, unless the cache has reached it. It does not wait for a refresh that
// is in progress, unless it has to read the changes.
func (m *Manager) catchUp(ctx context.Context, a *Announcement) error {
	base := m.current.Load()
	if base.epoch >= a.Epoch {
		return nil
	}
	if err := m.config.DB.Clock().Update(a.At); err != nil { // Later snapshots must include the change.
		return err
	}
	if base.epoch == 0 || base.epoch < a.Since || uint64(len(a.Log)) != a.Epoch-a.Since {
		return m.refresh(ctx)
	}
	log := a.Log[base.epoch-a.Since:]
	changes := map[ID]Descriptor{}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(log...)))) {
		changes[id] = nil
		if stored, exists := a.Descriptors[id]; exists {
			d, err := decode(kvpb.KeyValue{Key: descriptorKey(id), Value: stored.Value, Timestamp: stored.At})
			if err != nil {
				return err
			}
			changes[id] = d
		}
	}
	s, err := base.with(changes, a.Epoch, a.At, log)
	if err == nil {
		m.publish(s)
	}
	return err
}
