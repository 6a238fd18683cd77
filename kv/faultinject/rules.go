// Package faultinject lets the simulation violate one of the store's correctness rules on purpose, to prove that its
// checkers would detect the bug. This is a form of mutation testing.
//
//	in the code under test:            if faultinject.Broken(faultinject.WritesAboveReads) { … }
//	in test/sim (-tags brokenrules):   faultinject.Break(faultinject.WritesAboveReads), then run a workload
//
// In a normal build, Broken is the constant false, so the compiler removes the conditions. Any package may import this
// one.
package faultinject

// Rule is a correctness rule that can be violated.
type Rule int32

// Each comment states a rule, and then what happens if it is broken.
const (
	none Rule = iota
	// WritesAboveReads requires reads to enter the timestamp cache, so that writes are pushed above them. If it is
	// broken, reads are not recorded.
	WritesAboveReads
	// ReadsCheckUncertainty requires a read to report a value in its uncertainty interval. If it is broken, the read
	// ignores the value.
	ReadsCheckUncertainty
	// SyncBeforeAcknowledging requires a replica to sync entries before it acknowledges them. If it is broken, the log
	// is not synced.
	SyncBeforeAcknowledging
	// LeaseEnds requires a leaseholder to stop serving when its lease may have ended. If it is broken, it serves until
	// it learns of a new lease.
	LeaseEnds
	// NewLeaseAboveReads requires a new leaseholder to write above all reads of the previous one. If it is broken, its
	// timestamp cache starts empty.
	NewLeaseAboveReads
	// LeaseCheckedTwice requires the lease to be checked after a request has acquired its latches, and again when its
	// command is applied. If it is broken, both checks are skipped.
	LeaseCheckedTwice
	// RefreshChecksReads allows a transaction's read timestamp to advance only if its reads are unchanged. If it is
	// broken, every refresh succeeds.
	RefreshChecksReads
	// CommitAtReadTimestamp requires a serializable transaction to commit at its read timestamp. If it is broken, it
	// may commit later.
	CommitAtReadTimestamp
	// SplitKeepsIntents requires the right-hand range of a split to count its intents. If it is broken, the count is
	// zero.
	SplitKeepsIntents
	// SplitKeepsReads requires the right-hand range of a split to inherit the timestamp cache. If it is broken, its
	// cache starts empty.
	SplitKeepsReads
	// WriteTooOld requires a write to land above the key's newest version. If it is broken, the write keeps its
	// timestamp.
	WriteTooOld
	// ReadsWaitForIntents requires a read to determine the outcome of an intent at or below its timestamp. If it is
	// broken, the read ignores the intent.
	ReadsWaitForIntents
	// AbortedStaysAborted prevents a transaction with an aborted record from committing. If it is broken, it commits.
	AbortedStaysAborted
	// LiveTxnsAreNotAborted prevents a waiter from aborting a transaction that sends heartbeats. If it is broken, every
	// transaction counts as abandoned.
	LiveTxnsAreNotAborted
	// RolledBackIsGone prevents writes that were rolled back to a savepoint from committing. If it is broken, their
	// intents commit.
	RolledBackIsGone
	// LatchesUntilApplied requires a writer to hold its latches until its command is applied. If it is broken, it
	// releases them when it proposes.
	LatchesUntilApplied
	// PointReadsWaitForWrites requires the read of one key to enter the latch set if a write of that key is in
	// progress. If it is broken, the read proceeds at once.
	PointReadsWaitForWrites
	// AmbiguousIsNotRetried forbids resending a write with an unknown outcome unless it is idempotent. If it is broken,
	// the router resends it.
	AmbiguousIsNotRetried
	// SnapshotCarriesLocks requires a Raft snapshot to include the range's intents. If it is broken, they are omitted.
	SnapshotCarriesLocks
	// LogKeepsUnflushed allows a log to be truncated only up to the flushed applied index. If it is broken, it is
	// truncated up to the applied index.
	LogKeepsUnflushed
	// UniqueChecked requires an INSERT to check that its key is unused. If it is broken, it overwrites the key.
	UniqueChecked
	// ForeignKeysChecked requires a referenced row to exist. If it is broken, the check is skipped.
	ForeignKeysChecked
	// RecoveryChecksWrites requires the recovery of a parallel commit to query the in-flight writes. If it is broken,
	// it always commits.
	RecoveryChecksWrites
	// FollowerReadsAreClosed allows a follower read only at a closed timestamp. If it is broken, followers serve any
	// timestamp.
	FollowerReadsAreClosed
	// VotesPersist requires a replica to remember its vote across a crash. If it is broken, the vote is not persisted.
	VotesPersist
	// CandidatesSyncFirst requires a candidate to persist its new term before it asks for votes. If it is broken, the
	// requests are sent at once.
	CandidatesSyncFirst
	// WritersMaintainNewIndexes requires writers to maintain an index before its backfill starts. If it is broken, they
	// start only when the backfill is complete.
	WritersMaintainNewIndexes
	// SyncErrorsAreFatal requires a node to exit if it cannot sync its log. If it is broken, the node ignores the
	// error.
	SyncErrorsAreFatal

	// The following rules belong to the store liveness protocol. The simulation in raftstore/liveness must detect their
	// violation.

	// PromisesLast requires a store to support a peer until the promised time. If it is broken, it withdraws early.
	PromisesLast
	// PromisesPersist requires promises to survive a restart. If it is broken, they are forgotten.
	PromisesPersist
	// PromisesNotRenewed forbids extending a promise from before a restart, because the fortifications that depended on
	// it are forgotten. If it is broken, the promise is extended.
	PromisesNotRenewed
	// EpochEnds requires a new epoch after support has been withdrawn. If it is broken, the epoch is reused and old
	// fortifications count again.
	EpochEnds
	// FortificationHasEpoch makes a fortification count only in its own epoch. If it is broken, it counts in all
	// epochs.
	FortificationHasEpoch
	// WaitAfterRestart forbids voting and campaigning during a store's restart wait. If it is broken, there is no wait.
	WaitAfterRestart
	// FortificationBinds forbids a fortifying follower to campaign or to vote for another replica. If it is broken, it
	// does both.
	FortificationBinds
	// TransferEndsSupport requires a leader to stop relying on its support when it transfers its leadership. If it is
	// broken, it continues to.
	TransferEndsSupport
	// PreparedIsNotAbandoned: no push aborts a prepared transaction, although it has no heartbeats.
	PreparedIsNotAbandoned
	// PreparedReadsAreRefreshed: a serializable prepared transaction moves only if its reads are unchanged.
	PreparedReadsAreRefreshed
	// WritesEndDeadSpans requires a write to remove its key from the cache of dead spans. If it is broken, scans go on
	// skipping the key.
	WritesEndDeadSpans
	// SpansCoverLocalKeys requires the spans of a range to include the colocated indexes that have only local keys,
	// such as intents. If it is broken, snapshots and new leaseholders miss those.
	SpansCoverLocalKeys
	// SplitsDivideLocksByAddress requires a split to leave a lock with the range of its address. If it is broken, the
	// right-hand range takes all locks whose keys follow its start.
	SplitsDivideLocksByAddress
	// SplitsDivideIntentsByAddress is the same rule for the leaseholder's set of the keys that have intents.
	SplitsDivideIntentsByAddress
	// WritesUpdateCachedRows requires a write to update its key's entry in the row cache. If it is broken, point reads
	// go on returning the cached version.
	WritesUpdateCachedRows
	// EarlyResolutionLeavesReceipt requires a receipt for an intent that is resolved while its transaction's record is
	// still staging. If it is broken, a recovery finds the write missing.
	EarlyResolutionLeavesReceipt
	// WritesCheckDeferredReads requires a write to validate the read of its key that refreshes have left out. If it is
	// broken, nothing validates that read.
	WritesCheckDeferredReads
	// SharedReadsAreRecorded requires a gateway to record the reads that other nodes make for a distributed query. If
	// it is broken, the transaction can move its timestamp without validating them.
	SharedReadsAreRecorded
	// ReplayComparesResults requires a replayed transaction to return the results that its client has already received.
	// If it is broken, the transaction continues whatever they are.
	ReplayComparesResults
	// RetriesDrawNewValues requires a transaction that the server retries to draw new sequence values. If it is broken,
	// the retry gets those of the failed attempt, which can be lower than the values in the rows that it now reads.
	RetriesDrawNewValues
	// DeferredChecksAreSent requires an insertion whose uniqueness check was deferred to be written conditionally. If
	// it is broken, the insertion overwrites the key.
	DeferredChecksAreSent
	// CachedScansAreChecked requires the leaseholder to confirm that a span is unchanged before a query reads it from
	// the scan cache. If it is broken, the query reads outdated rows.
	CachedScansAreChecked
	// IntentsHoldBackResolved requires a rangefeed's resolved timestamp to stay below the intents that may commit. If
	// it is broken, the feed misses their versions.
	IntentsHoldBackResolved
	// ChangeLogsEndWithLease requires a leaseholder to begin a new log of changes with each lease and descriptor. If it
	// is broken, a rangefeed misses the writes of other leaseholders.
	ChangeLogsEndWithLease
	// FeedsReportReplacedRows requires a change stream to report the rows of a bulk load or a table rewrite.
	FeedsReportReplacedRows
	// FlashbacksCheckForeignKeys requires a flashback to fail if it would leave a row without its referenced row.
	FlashbacksCheckForeignKeys
	// ViewJoinsAreValidated requires the reads that maintain an incremental view at REPEATABLE READ to hold until the
	// commit. If it is broken, they are validated only at Serializable.
	ViewJoinsAreValidated
	// ViewJoinsAreLocked requires the writers of an incremental view to lock the keys of its joins. If it is broken,
	// two READ COMMITTED transactions that each add one side of a joined row both miss it.
	ViewJoinsAreLocked
	// PartialRowsAreLocked requires a writer to lock the partial row of an incremental view that it adds to. If it is
	// broken, concurrent writers overwrite each other's additions.
	PartialRowsAreLocked
	// LocksAreRecorded requires a leaseholder to record every lock that it grants. If it is broken, a full lock table
	// records none.
	LocksAreRecorded
	// StoredLocksAreMet requires a request to wait for the locks that were moved to storage. If it is broken, it does
	// not look at them.
	StoredLocksAreMet
	// CommitsWithinGuarantees requires a transaction to commit before the guarantees of its locks end. If it is broken,
	// it commits at any time.
	CommitsWithinGuarantees
	// LostLocksAreNotRenewed forbids renewing a guarantee from before a failure. If it is broken, every renewal
	// succeeds.
	LostLocksAreNotRenewed
	// CommitsWhileSessionLocksLast requires a transaction to commit before its session's advisory locks can expire. If
	// it is broken, it commits at any time.
	CommitsWhileSessionLocksLast
	// ChangedRowsAreRechecked requires a READ COMMITTED statement to use the newest version of a row that it has waited
	// for. If it is broken, the statement uses the version in its snapshot, and loses the other transaction's update.
	ChangedRowsAreRechecked
	// RequestsLeaveDownNodes requires a gateway to end its requests to a node whose store has stopped answering, and
	// a stalled leader to end them too. If it is broken, they wait for as long as the disk is stalled.
	RequestsLeaveDownNodes
	// FullStoresShedLeases and SlowStoresShedLeases require such stores to give their leases away. If they are broken,
	// the stores keep them.
	FullStoresShedLeases
	SlowStoresShedLeases
	// CutOffNodesAreUnready requires a node to fail its readiness check if it cannot reach the first range. If it is
	// broken, the node stays ready.
	CutOffNodesAreUnready
	// BrokenLinksAreBypassed requires a node to connect through a third one if it cannot reach a peer. If it is broken,
	// the node keeps trying the direct link.
	BrokenLinksAreBypassed
	// FollowersWitnessCommits requires a new leaseholder to know the commits of its predecessor. If it is broken, their
	// outcomes are unknown.
	FollowersWitnessCommits
	// CommandsDeclareCommits requires a Raft command to name the transactions that it commits. If it is broken, the
	// next leaseholder reports them as aborted.
	CommandsDeclareCommits
	// ShortScansAreComplete allows a scan to end after its first request only if no rows are left. If it is broken, the
	// scan always ends there.
	ShortScansAreComplete
	// LongScansPassTheBarrier requires a scan that has postponed the clock barrier to pass it before it sends several
	// requests. If it is broken, the scan can fail at an uncertain value.
	LongScansPassTheBarrier
	// OnlyLeaseholdersBoundCommits allows a snapshot to skip the clock barrier only on the leaseholder of its keys. If
	// it is broken, any node with replicas of them does so.
	OnlyLeaseholdersBoundCommits
	// IntentsNeedAllLeases requires the barrier for keys whose ranges have intents, unless the node holds all leases.
	// If it is broken, a snapshot misses a commit that was pushed on another range.
	IntentsNeedAllLeases
	// SplitsAndMergesSuspendBounds requires the barrier while a range is being split or merged. If it is broken, a
	// snapshot can miss the commits of a store that has applied the change first.
	SplitsAndMergesSuspendBounds
	// BarriersSpareOneNode allows the barrier to leave out only the slowest node. If it is broken, it waits for none.
	BarriersSpareOneNode
	// RestartedClocksWait requires a restarted node to report its clock only when that is above its earlier readings.
	// If it is broken, the node answers at once.
	RestartedClocksWait
	// AcknowledgmentsListUsers requires a node that acknowledges a schema change to report the transactions that use
	// the old version. If it is broken, the change does not wait for them.
	AcknowledgmentsListUsers
	// CronCommitsNeedPermit requires each commit of a pg_cron command to check and write the permit of its run. If it
	// is broken, a run whose node has died or stalled takes effect again.
	CronCommitsNeedPermit
	// CopiesReadOneSnapshot requires the copy of a database to read all rows at one timestamp. If it is broken, a
	// branch has rows that were written after its time.
	CopiesReadOneSnapshot
	// RowLocksOrderCommits requires the holder of a row lock to commit above the earlier holders. If it is broken, a
	// snapshot has the writes of a later holder without those of an earlier one.
	RowLocksOrderCommits
	// AdvisoryLocksOrderCommits is the same rule for advisory locks.
	AdvisoryLocksOrderCommits
	// SnapshotsAvoidNewerIndexes forbids reading an index at a time before it was complete. If it is broken, the check
	// of a foreign key misses rows.
	SnapshotsAvoidNewerIndexes

	// The following rules belong to large ranges. Their violation changes no client's history, so the simulated
	// clusters of kv/server must detect it.

	// SnapshotsArePieces requires a large range to be divided before it is copied. If it is broken, it is sent whole.
	SnapshotsArePieces
	// LargeRangesKeepTheLog requires a large range to keep its log for an absent follower. If it is broken, a short
	// outage causes snapshots.
	LargeRangesKeepTheLog
	// CandidatesSupplyVoters requires a candidate to send a snapshot to a voter that has missed the range's creation.
	// If it is broken, the pieces of a large range can stay without a leader although most nodes run.
	CandidatesSupplyVoters
	// PartsCoverTheRange requires background work to visit all parts of a large range. If it is broken, the last one is
	// left out.
	PartsCoverTheRange
	// LoggedSplitsAreApplied requires a follower to apply the committed splits in its log before a snapshot replaces
	// that log. If it is broken, the right-hand range can have a single copy.
	LoggedSplitsAreApplied
	// ClockJumpsAreConfirmed lets a node follow a jump of its system clock only if a majority has seen it. If it is
	// broken, it follows every jump.
	ClockJumpsAreConfirmed
	// RemoteClocksAreBounded requires a clock to refuse readings beyond the maximum offset. If it is broken, it adopts
	// them.
	RemoteClocksAreBounded
	// ClocksResumeAtStoredTime lets a node run on the time of its store if the system clock is earlier. If it is
	// broken, the node uses the system clock.
	ClocksResumeAtStoredTime
	// StrangersAreIgnored requires a node to treat a node of another cluster as unreachable. If it is broken, the node
	// stops.
	StrangersAreIgnored
	// InitIsAgreed requires a node to ask its join addresses before it creates a cluster. If it is broken, it does not
	// ask.
	InitIsAgreed
	// PeersAreRemembered requires a restarted node to try the addresses in its store. If it is broken, it tries only
	// its join addresses.
	PeersAreRemembered
	// OldStoresAreRefused keeps an old copy or a clone of a member's store from acting as that member. If it is broken,
	// the copy is admitted.
	OldStoresAreRefused
	// BackupsStayInTimeline lets a backup continue only a chain of its own history. If it is broken, it continues the
	// newest one.
	BackupsStayInTimeline
	// RestoresStayInTimeline requires a restore to use the files of one history. If it is broken, it chooses them by
	// time.
	RestoresStayInTimeline
	// SchedulesFollowRenames requires a backup schedule to follow a renamed database. If it is broken, it looks for the
	// old name.
	SchedulesFollowRenames
	// StreamsStayInTimeline requires a stream to refuse a position from another history. If it is broken, it continues
	// there.
	StreamsStayInTimeline
	// HealthFollowsProgress counts only replicas that have caught up. If it is broken, each replica on a live node
	// counts.
	HealthFollowsProgress
	// UnreadyNodesServe requires a draining node to serve for a while after it has reported that it is unready. If it
	// is broken, it closes at once.
	UnreadyNodesServe
	// LostCommitsAreUnknown requires error 40003 if the link to a delegate breaks after a commit may have been sent. If
	// it is broken, the error is 40001.
	LostCommitsAreUnknown
	// OnlyReadsRunAgain allows a gateway to repeat a lost request only if that has no effects. If it is broken, it
	// repeats any first request.
	OnlyReadsRunAgain
	// LostBlocksStayFailed requires a failed block after the loss of a delegate. If it is broken, the block ends.
	LostBlocksStayFailed
	// LocksOutlastLostCommits requires a gateway to keep its advisory locks until a lost delegate can no longer commit.
	// If it is broken, it releases them at once.
	LocksOutlastLostCommits
	// TableLocksAreHandedOver requires a gateway to keep the table locks of Parse until its delegate has them. If it is
	// broken, it releases them first.
	TableLocksAreHandedOver
	// StatePrecedesOutput requires a gateway to know the changes of a session before its client does. If it is broken,
	// it learns of them only at the end of the forwarding.
	StatePrecedesOutput
	// CommitsAreAnnounced requires a delegate to tell its gateway of a commit that the gateway does not expect. If it
	// is broken, the gateway relies on its own reading of the statements.
	CommitsAreAnnounced
	count
)

// HasOwnTest reports whether a test beside the rule's code detects its violation, instead of the simulation.
func (r Rule) HasOwnTest() bool {
	return r.OfLargeRanges() || r == LoggedSplitsAreApplied ||
		(r >= OnlyLeaseholdersBoundCommits && r <= RestartedClocksWait)
}

// OfLargeRanges reports whether the rule belongs to large ranges.
func (r Rule) OfLargeRanges() bool { return r >= SnapshotsArePieces && r <= PartsCoverTheRange }

// OfSupport reports whether the rule belongs to the store liveness protocol.
func (r Rule) OfSupport() bool { return r >= PromisesLast && r <= TransferEndsSupport }

var names = [count]string{
	IntentsHoldBackResolved:      "intents hold back the resolved timestamp",
	ChangeLogsEndWithLease:       "a log of changes ends with its lease",
	FeedsReportReplacedRows:      "feeds report bulk loads",
	FlashbacksCheckForeignKeys:   "flashbacks check foreign keys",
	WritesAboveReads:             "writes go above reads",
	ReadsCheckUncertainty:        "reads check their uncertainty interval",
	SyncBeforeAcknowledging:      "synced before acknowledged",
	LeaseEnds:                    "a lease ends",
	NewLeaseAboveReads:           "a new lease starts above earlier reads",
	LeaseCheckedTwice:            "the lease is checked after waiting, and when applied",
	RefreshChecksReads:           "a refresh checks the reads",
	CommitAtReadTimestamp:        "serializable transactions commit at their read timestamp",
	SplitKeepsIntents:            "a split keeps the intent count",
	SplitKeepsReads:              "a split keeps the timestamp cache",
	WriteTooOld:                  "writes go above versions",
	ReadsWaitForIntents:          "reads resolve conflicting intents",
	AbortedStaysAborted:          "aborted stays aborted",
	LiveTxnsAreNotAborted:        "live transactions are not aborted",
	RolledBackIsGone:             "rolled-back writes do not commit",
	PointReadsWaitForWrites:      "point reads wait for writes",
	LatchesUntilApplied:          "latches until applied",
	AmbiguousIsNotRetried:        "ambiguous writes are not retried",
	SnapshotCarriesLocks:         "a snapshot carries locks",
	LogKeepsUnflushed:            "the log keeps unflushed entries",
	UniqueChecked:                "unique is checked",
	ForeignKeysChecked:           "foreign keys are checked",
	RecoveryChecksWrites:         "commit recovery checks the in-flight writes",
	FollowerReadsAreClosed:       "follower reads stay below the closed timestamp",
	VotesPersist:                 "votes persist",
	CandidatesSyncFirst:          "a candidate syncs before it asks for votes",
	SyncErrorsAreFatal:           "a failed sync stops the node",
	PromisesLast:                 "promises of support last",
	PromisesPersist:              "promises of support persist",
	PromisesNotRenewed:           "promises from before a restart are not extended",
	EpochEnds:                    "withdrawn support ends its epoch",
	FortificationHasEpoch:        "fortification counts only in its epoch",
	WaitAfterRestart:             "a restarted store waits before it votes",
	FortificationBinds:           "fortification is binding",
	TransferEndsSupport:          "a transfer ends support",
	WritersMaintainNewIndexes:    "writers maintain an index during its backfill",
	PreparedIsNotAbandoned:       "prepared transactions are not aborted",
	PreparedReadsAreRefreshed:    "a push refreshes the reads of a prepared transaction",
	WritesEndDeadSpans:           "a write ends a dead span",
	SpansCoverLocalKeys:          "the spans of a range cover indexes without versions",
	SplitsDivideLocksByAddress:   "a split divides locks by address",
	SplitsDivideIntentsByAddress: "a split divides intents by address",
	WritesUpdateCachedRows:       "a write updates the row cache",
	EarlyResolutionLeavesReceipt: "early intent resolution leaves a receipt",
	WritesCheckDeferredReads:     "a write validates its deferred read",
	SharedReadsAreRecorded:       "the reads of a distributed query are validated",
	ReplayComparesResults:        "a replay returns the results that were sent",
	RetriesDrawNewValues:         "a retry draws new sequence values",
	DeferredChecksAreSent:        "a deferred uniqueness check is made at the commit",
	CachedScansAreChecked:        "a cached scan is checked for changes",
	ViewJoinsAreValidated:        "the joins of an incremental view are validated",
	ViewJoinsAreLocked:           "the join keys of an incremental view are locked",
	PartialRowsAreLocked:         "the partial rows of an incremental view are locked",
	LocksAreRecorded:             "every granted lock is recorded",
	StoredLocksAreMet:            "requests wait for stored locks",
	CommitsWithinGuarantees:      "a transaction commits within the guarantees of its locks",
	LostLocksAreNotRenewed:       "lost locks are not renewed",
	CommitsWhileSessionLocksLast: "a transaction commits before its advisory locks expire",
	ChangedRowsAreRechecked:      "changed rows are rechecked",
	RequestsLeaveDownNodes:       "requests leave a node that is down",
	FullStoresShedLeases:         "a full store gives its leases away",
	SlowStoresShedLeases:         "a slow store gives its leases away",
	CutOffNodesAreUnready:        "a node that is cut off is not ready",
	BrokenLinksAreBypassed:       "a broken link is bypassed",
	FollowersWitnessCommits:      "followers remember commits",
	CommandsDeclareCommits:       "a command names its commits",
	ShortScansAreComplete:        "a short scan returns all its rows",
	LongScansPassTheBarrier:      "a long scan passes the clock barrier",
	OnlyLeaseholdersBoundCommits: "only a leaseholder skips the clock barrier",
	IntentsNeedAllLeases:         "a range with intents needs the clock barrier",
	SplitsAndMergesSuspendBounds: "a range that splits or merges needs the clock barrier",
	BarriersSpareOneNode:         "the clock barrier leaves out only one node",
	RestartedClocksWait:          "a restarted node delays the clock barrier",
	AcknowledgmentsListUsers:     "a node reports the users of an old schema",
	CronCommitsNeedPermit:        "a cron job commits through its permit",
	CopiesReadOneSnapshot:        "the copy of a database reads one snapshot",
	RowLocksOrderCommits:         "row locks order commits",
	AdvisoryLocksOrderCommits:    "advisory locks order commits",
	SnapshotsAvoidNewerIndexes:   "a snapshot reads no newer index",
	SnapshotsArePieces:           "a large range is copied in pieces",
	LargeRangesKeepTheLog:        "a large range keeps its log for absent followers",
	CandidatesSupplyVoters:       "a candidate supplies a missing replica",
	PartsCoverTheRange:           "the parts of a large range cover it",
	LoggedSplitsAreApplied:       "a snapshot skips no logged split",
	ClockJumpsAreConfirmed:       "a clock's jump needs a majority",
	RemoteClocksAreBounded:       "a remote clock is believed within the maximum offset",
	ClocksResumeAtStoredTime:     "a clock resumes at the stored time",
	StrangersAreIgnored:          "a stranger is merely unreachable",
	InitIsAgreed:                 "nodes agree on one cluster",
	PeersAreRemembered:           "a store remembers its peers",
	OldStoresAreRefused:          "an old copy of a store is no member",
	BackupsStayInTimeline:        "a backup continues only its own timeline",
	RestoresStayInTimeline:       "a restore follows one timeline",
	SchedulesFollowRenames:       "a schedule follows its database",
	StreamsStayInTimeline:        "a stream continues only its own timeline",
	HealthFollowsProgress:        "a range is healthy once its replicas have caught up",
	UnreadyNodesServe:            "a draining node serves while it is unready",
	LostCommitsAreUnknown:        "the outcome of a lost delegate's commit is unknown",
	OnlyReadsRunAgain:            "a gateway repeats only reads",
	LostBlocksStayFailed:         "the block of a lost delegate stays failed",
	LocksOutlastLostCommits:      "advisory locks outlast a lost delegate's commit",
	TableLocksAreHandedOver:      "a gateway hands its table locks over",
	StatePrecedesOutput:          "a gateway learns of a session's changes before its client",
	CommitsAreAnnounced:          "a delegate announces an unexpected commit",
}

// String returns a short description of the rule.
func (r Rule) String() string {
	if r <= none || r >= count {
		return "no rule"
	}
	return names[r]
}
