package kvpb

import "fmt"

// Mode selects a variant of a batch's reads. ModeCoarse is for non-locking reads, and the modes after it are for
// locking reads.
type Mode uint8

const (
	// ModePlain evaluates each request as its Kind describes. It is the only mode for requests other than reads.
	ModePlain Mode = iota
	// ModeCoarse allows the reads to be tracked as one read of their BoundingSpan, which is cheaper than tracking many
	// keys.
	ModeCoarse
	// ModeVisible restricts the reads to the keys that have a value at the read timestamp. Other keys are neither
	// locked nor waited for, and their newer versions are no conflict.
	ModeVisible
	// ModeIgnoreUpdates is ModeVisible for rows whose key cannot have changed unless they were deleted. A newer version
	// is then no conflict for a read with LockKeyShare, which returns the version of its snapshot.
	ModeIgnoreUpdates
	// ModeFollow is ModeVisible, except that no newer version is a conflict. A read returns the rows of its snapshot,
	// and describes in Response.Revisions those that have changed since. It locks the rows that still have their keys,
	// and forwards the write timestamp above the changes. FollowRequest continues where a Revision has ended.
	ModeFollow
	// ModeYield requests locks on an object, such as a table, whose lock keys differ only in their last byte. The
	// requester can give up its place in the queue and ask again, so it is the first choice to break a deadlock. See
	// CanYield.
	ModeYield
	// ModeProbe acquires no locks. The reads still wait for conflicting locks and intents at any timestamp, and fail on
	// newer versions.
	ModeProbe
	// ModeAwaitChanges is ModeProbe, but waits only for intents and for the locks that were taken with Header.Changes.
	ModeAwaitChanges
	// ModeUnchanged takes back Header.Changes for keys that the transaction has locked already.
	ModeUnchanged
	// ModeInvalid is the result of decoding flags that contradict each other. A leaseholder refuses it.
	ModeInvalid
)

var modeNames = [...]string{
	"plain", "coarse", "visible", "ignore-updates", "follow", "yield", "probe", "await-changes", "unchanged",
}

// String implements fmt.Stringer.
func (m Mode) String() string {
	if m < ModeInvalid {
		return modeNames[m]
	}
	return fmt.Sprintf("invalid mode %d", m)
}

// IsVisibleOnly reports whether the reads concern only the keys that their snapshot shows.
func (m Mode) IsVisibleOnly() bool {
	return m == ModeVisible || m == ModeIgnoreUpdates || m == ModeFollow
}

// IsProbe reports whether the reads wait for locks without acquiring them.
func (m Mode) IsProbe() bool { return m == ModeProbe || m == ModeAwaitChanges }

// AllowsChanges reports whether the batch can lock rows in order to change them. See Header.Changes.
func (m Mode) AllowsChanges() bool { return m == ModePlain || m.IsVisibleOnly() }

// modeFlags is the form in which a Mode is sent, which is that of release 0.1.0.
type modeFlags struct {
	coarse, visibleOnly, ignoreUpdates, follows, yields, probe, awaitsChanges, unchanged bool
}

var flagsOfModes = [...]modeFlags{
	ModeCoarse:        {coarse: true},
	ModeVisible:       {visibleOnly: true},
	ModeIgnoreUpdates: {visibleOnly: true, ignoreUpdates: true},
	ModeFollow:        {visibleOnly: true, follows: true},
	ModeYield:         {yields: true},
	ModeProbe:         {probe: true},
	ModeAwaitChanges:  {probe: true, awaitsChanges: true},
	ModeUnchanged:     {unchanged: true},
	ModeInvalid:       {coarse: true, probe: true},
}

// mode returns the mode that f encodes. It ignores the flags that release 0.1.0 sends although they have no effect.
func (f modeFlags) mode() Mode {
	f.follows = f.follows && f.visibleOnly
	f.ignoreUpdates = f.ignoreUpdates && f.visibleOnly && !f.follows
	for m, flags := range flagsOfModes {
		if f == flags {
			return Mode(m)
		}
	}
	return ModeInvalid
}

func (h *Header) setFlags(f modeFlags) {
	h.coarse, h.visibleOnly, h.ignoreUpdates, h.follows = f.coarse, f.visibleOnly, f.ignoreUpdates, f.follows
	h.yields, h.probe, h.awaitsChanges, h.unchanged = f.yields, f.probe, f.awaitsChanges, f.unchanged
}

// Append appends the encoding of h to b.
func (h *Header) Append(b []byte) []byte {
	sent := *h // Other goroutines may be reading h.
	sent.setFlags(flagsOfModes[min(h.Mode, ModeInvalid)])
	return sent.appendFields(b)
}

// Unmarshal decodes b into h, which must be zero. Byte slices in h may alias b. It fails if b is malformed.
func (h *Header) Unmarshal(b []byte) error {
	err := h.unmarshalFields(b)
	h.Mode = modeFlags{
		coarse: h.coarse, visibleOnly: h.visibleOnly, ignoreUpdates: h.ignoreUpdates, follows: h.follows,
		yields: h.yields, probe: h.probe, awaitsChanges: h.awaitsChanges, unchanged: h.unchanged,
	}.mode()
	h.setFlags(modeFlags{})
	h.Changes = h.Changes && h.Mode.AllowsChanges() // Release 0.1.0 sets it for all batches of a writing statement.
	return err
}
