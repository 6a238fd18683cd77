// Package rule names the rules that keep the store correct, and lets the
// simulation break one of them, to show that its checkers would notice.
//
//	kv/server, raftstore, txn, …: if rule.Broken(rule.WritesAboveReads) { … }
//	test/sim, with -tags brokenrules: rule.Break(rule.WritesAboveReads) ─→ run ─→ a checker must complain
//
// In the usual build Broken is the constant false: the conditions are compiled
// away. It is a leaf; everyone may import it.
package faultinject

// Rule is something that must always hold.
type Rule int32

// The rules. Each comment says what happens where the rule is broken.
const (
	none Rule = iota
	// WritesAboveReads: reads are noted in the timestamp cache, and writes go
	// above them. Broken: they are not noted.
	WritesAboveReads
	// ReadsDoubt: a value that may have been written before the reader began,
	// though its timestamp is later, is uncertain. Broken: it is not seen.
	ReadsDoubt
	// SyncBeforeAcknowledging: Raft answers for what is on the disk. Broken: the
	// log is not synced.
	SyncBeforeAcknowledging
	// LeaseEnds: a leaseholder that may have been replaced does not serve. Broken:
	// it does, for as long as nobody has told it.
	LeaseEnds
	// NewLeaseAboveReads: a new leaseholder writes above all that the old one may
	// have read. Broken: it starts with an empty timestamp cache.
	NewLeaseAboveReads
	// LeaseCheckedTwice: after a request has waited for its latches, the lease is
	// looked at again, and once more where its command is applied. Broken: neither.
	LeaseCheckedTwice
	// RefreshLooks: a transaction's reads move up only if nothing has changed
	// there. Broken: nobody looks.
	RefreshLooks
	// CommitWhereItReads: a serializable transaction commits at the timestamp
	// that it reads at. Broken: above it, too.
	CommitWhereItReads
	// SplitHandsOnLocks: the right part of a split has its intents. Broken: it
	// believes that it has none.
	SplitHandsOnLocks
	// SplitHandsOnReads: the right part of a split knows what was read there.
	// Broken: it doesn't.
	SplitHandsOnReads
	// WriteTooOld: a write goes above the newest version. Broken: it goes where it
	// was asked for.
	WriteTooOld
	// ReadsWaitForIntents: a read that finds another transaction's intent at or
	// below its timestamp finds out what became of it. Broken: it passes by.
	ReadsWaitForIntents
	// AbortedStaysAborted: a transaction whose record says that it was aborted
	// can't commit. Broken: it does.
	AbortedStaysAborted
	// AliveIsLeftAlone: a transaction that is heartbeaten is not aborted by
	// whoever waits for it. Broken: it is.
	AliveIsLeftAlone
	// RolledBackIsGone: what was rolled back to a savepoint is not committed.
	// Broken: intents that were laid before come back.
	RolledBackIsGone
	// LatchesUntilApplied: who writes keeps others away until the write is
	// applied. Broken: until it is proposed.
	LatchesUntilApplied
	// UnknownIsNotRepeated: a write that may have taken effect is not sent again,
	// unless the receiver knows it again. Broken: it is.
	UnknownIsNotRepeated
	// SnapshotCarriesLocks: a snapshot of a range has its intents. Broken: it has
	// none.
	SnapshotCarriesLocks
	// LogKeepsUnflushed: a log is cut off only below what State has flushed.
	// Broken: below what was applied.
	LogKeepsUnflushed
	// UniqueChecked: an INSERT looks whether the key is taken. Broken: it
	// overwrites.
	UniqueChecked
	// ForeignKeysChecked: a row refers to one that is there. Broken: to any.
	ForeignKeysChecked
	// RecoveryLooks: whoever decides about a transaction whose coordinator is gone
	// in the middle of a parallel commit looks for its writes. Broken: it commits.
	RecoveryLooks
	// FollowersReadWhatIsClosed: a replica without the lease answers a read only if no
	// write at or below its timestamp can come any more. Broken: it answers all that it
	// is asked.
	FollowersReadWhatIsClosed
	// VotesPersist: a replica remembers over a crash whom it has voted for. Broken:
	// it has forgotten that it voted.
	VotesPersist
	// IndexesFollow: writers keep an index up to date from before it is filled with the
	// rows that are there. Broken: only when it is done.
	IndexesFollow
	// SyncErrorsEnd: a node whose log can't be synced ends. Broken: it goes on as if
	// it had been.
	SyncErrorsEnd

	// The rules of the support protocol (raftstore/liveness), which its own
	// simulation must see broken.

	// PromisesLast: a store supports another one until the moment that it has
	// promised. Broken: not quite.
	PromisesLast
	// PromisesPersist: promises outlive a restart. Broken: they are forgotten.
	PromisesPersist
	// PromisesNotRenewed: what an earlier life has promised is kept, not extended: the
	// pledges that rested on it are forgotten. Broken: it is extended.
	PromisesNotRenewed
	// EpochEnds: support that was withdrawn begins anew in another epoch. Broken: in
	// the same one, so that old pledges count again.
	EpochEnds
	// EpochsOfPledges: a pledge counts in its epoch only. Broken: in all.
	EpochsOfPledges
	// QuietAfterRestart: while an earlier life's promises last nobody votes or
	// campaigns on the store. Broken: they do.
	QuietAfterRestart
	// PledgesBind: a follower that is pledged to a leader votes for nobody else and
	// does not campaign. Broken: it does.
	PledgesBind
	// TransferEndsSupport: who gives its leadership away relies on its followers no
	// more. Broken: it does.
	TransferEndsSupport
	// TogetherIsOneWrite: commands that are proposed together go into the log in one batch.
	// Broken: one after the other.
	TogetherIsOneWrite
	count
)

// OfSupport reports whether it is a rule of the support protocol.
func (r Rule) OfSupport() bool { return r >= PromisesLast && r <= TransferEndsSupport }

var names = [count]string{
	WritesAboveReads:          "writes go above reads",
	ReadsDoubt:                "reads doubt what may have been before them",
	SyncBeforeAcknowledging:   "synced before acknowledged",
	LeaseEnds:                 "a lease ends",
	NewLeaseAboveReads:        "a new lease begins above what was read",
	LeaseCheckedTwice:         "the lease is checked after waiting, and when applied",
	RefreshLooks:              "a refresh looks",
	CommitWhereItReads:        "serializable commits are where the reads are",
	SplitHandsOnLocks:         "a split hands locks on",
	SplitHandsOnReads:         "a split hands reads on",
	WriteTooOld:               "writes go above versions",
	ReadsWaitForIntents:       "reads ask about intents",
	AbortedStaysAborted:       "aborted stays aborted",
	AliveIsLeftAlone:          "who is alive is left alone",
	RolledBackIsGone:          "rolled back is gone",
	LatchesUntilApplied:       "latches until applied",
	UnknownIsNotRepeated:      "what may have happened is not done again",
	SnapshotCarriesLocks:      "a snapshot carries locks",
	LogKeepsUnflushed:         "the log keeps what is not flushed",
	UniqueChecked:             "unique is checked",
	ForeignKeysChecked:        "foreign keys are checked",
	RecoveryLooks:             "recovery looks for the writes",
	FollowersReadWhatIsClosed: "followers read what is closed",
	VotesPersist:              "votes persist",
	SyncErrorsEnd:             "a node whose disk fails to sync ends",
	PromisesLast:              "promises of support last",
	PromisesPersist:           "promises of support persist",
	PromisesNotRenewed:        "promises of an earlier life are not extended",
	EpochEnds:                 "withdrawn support begins anew",
	EpochsOfPledges:           "a pledge counts in its epoch",
	QuietAfterRestart:         "a restarted store is quiet at first",
	PledgesBind:               "pledges bind",
	TransferEndsSupport:       "a transfer ends support",
	IndexesFollow:             "indexes follow while they are built",
	TogetherIsOneWrite:        "what is proposed together is written together",
}

// String returns the rule in a few words.
func (r Rule) String() string {
	if r <= none || r >= count {
		return "no rule"
	}
	return names[r]
}
