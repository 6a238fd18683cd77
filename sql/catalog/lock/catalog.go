package lock

import (
	"context"

	"github.com/cairndb/cairn/txn"
)

// ID is the OID of a relation.
type ID uint32

// Version is the version of a relation's descriptor. It starts at 1, and a change of a mark increases it too.
type Version uint64

// State is the part of a relation's descriptor that matters for locking.
type State struct {
	Version Version
	// Fence and Guarded are the marks. Fence is nil if there is none.
	Fence   *Fence
	Guarded bool
}

// isMarked reports whether weak locks must be in the KV lock table.
func (s State) isMarked() bool { return s.Guarded || s.Fence != nil }

// Relation is an immutable descriptor. Relations are compared by identity.
type Relation interface {
	LockState() State
}

// Process identifies one run of a node.
type Process struct {
	Node        int32  `json:"node"`
	Incarnation string `json:"incarnation"`
}

// OldVersion is a version of a relation that has been replaced, but that a running transaction still uses.
type OldVersion struct {
	ID      ID      `json:"id"`
	Version Version `json:"version"`
	// Reads is set if the transaction only reads the relation in that version.
	Reads bool `json:"reads,omitempty"`
}

// Catalog is the store of descriptors, as one node sees it. Each node caches the descriptors under a lease, which
// records how new its cache is and which old versions it uses. It must call Manager.Transfer before it records a newer
// cache there. The methods must be safe for concurrent use.
type Catalog interface {
	// Cached returns the newest version of a relation that the node knows, or nil. It does not block.
	Cached(ID) Relation
	// ChangesOnline reports whether a change that takes no Fence, such as an index build, may wait for the users of
	// old versions of a relation. It does not block.
	ChangesOnline(ID) bool
	// HasOnlineChanges reports whether ChangesOnline is true for any relation. It does not block.
	HasOnlineChanges() bool
	// Refresh brings the cache up to date.
	Refresh(context.Context) error
	// Edit calls a function in a new transaction, commits it and updates the cache. It may call the function again.
	Edit(ctx context.Context, name string, edit func(context.Context, Editor) error) error

	// AwaitLeases waits until the lease of each other node has expired, or has caught up with this node's cache and
	// lists no old version for which blocks returns true.
	AwaitLeases(ctx context.Context, blocks func(OldVersion) bool) error
	// HasLease reports whether the lease of another node's process is still valid.
	HasLease(context.Context, Process) (bool, error)
	// PinLease keeps this node's lease from expiring for lack of use, until unpin is called.
	PinLease() (unpin func())
}

// Editor changes marks in the transaction of Catalog.Edit.
type Editor interface {
	Txn() *txn.Txn
	// Read locks and returns the newest versions of descriptors, with nil for those that do not exist.
	Read(context.Context, ...ID) ([]Relation, error)
	// SetFence and SetGuarded store the next version of a result of Read. The fence may be nil.
	SetFence(context.Context, Relation, *Fence) error
	SetGuarded(context.Context, Relation, bool) error
}
