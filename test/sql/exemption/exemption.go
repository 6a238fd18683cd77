// Package exemption lists the cases in which a generator accepts that Cairn differs from PostgreSQL or gives no
// verdict, and limits how often each may occur.
//
// An exemption is legitimate only if PostgreSQL's behavior is unspecified, or if the difference is a design decision
// that docs/reference describes. A fault of Cairn must be fixed instead.
//
// The following are never generated or never read, so they have no count:
//
//   - Statements whose result depends on the order in which a server visits rows or indexes, and the choice among equal
//     values such as 1.0 and 1.00. SQL leaves both open.
//   - The text of errors, because it may name any of several objects.
//   - In schemas, the objects that belong to a server's implementation: the original members of extensions, TOAST
//     tables, the triggers of foreign keys, operator classes and families, the output functions of types, and built-in
//     dictionaries.
//   - In transactions, PREPARE TRANSACTION after DDL, and in types, arrays of domains over arrays. Cairn refuses both
//     with 0A000.
//   - In protocol, the portal of a failed message, which PostgreSQL leaves half made, and statements between the parts
//     of a portal that writes, from which only PostgreSQL hides those writes.
package exemption

// Exemption is a reason to accept a case without an equal outcome.
type Exemption struct {
	// percent is the largest share of a run's cases to which the exemption may apply.
	percent float64
	reason  string
}

// These apply to several generators.
var (
	SeveralOffendingRows = Exemption{1, "a statement with several offending rows or constraints may report any of them"}
	EvaluationOrder      = Exemption{1, "whether an expression that fails is evaluated depends on the plan"}
	PostgresFault        = Exemption{1, "PostgreSQL has crashed, or has reported an internal error or a leak"}
	FullJoin             = Exemption{1, "Cairn accepts FULL JOIN on any condition (differences.md)"}
)

// These apply to the statements of the generator queries.
var (
	TooManyRows    = Exemption{2, "the result is too large to be compared in every way"}
	SlowInPostgres = Exemption{5, "a run with a duration does not wait for a statement that is slow in PostgreSQL"}
	SlowForcedPlan = Exemption{20, "a run with a duration does not wait for a poor plan that it has forced on Cairn"}
	DependsOnWay   = Exemption{5, "PostgreSQL itself has another outcome in this way of execution"}
)

// These apply to the statements of the generator types.
var MoneyOverflow = Exemption{0.5, "PostgreSQL reports the processor's exception if a division of money overflows"}

// These apply to the statements of the generator schemas.
var (
	SeveralFaults     = Exemption{2, "a definition with several faults may report any of them"}
	Refused           = Exemption{1, "Cairn refuses a feature that it lacks with 0A000 (differences.md)"}
	TransientConflict = Exemption{0.1, "Cairn checks exclusion constraints at the end of a statement (differences.md)"}
	LateLiteralCheck  = Exemption{0.3, "Cairn checks the domains in a literal when it is evaluated (differences.md)"}
	EnumDomain        = Exemption{0.3, "only Cairn compares the values of a domain over an enum (differences.md)"}
	LossyDump         = Exemption{0.1, "only Cairn's dump keeps a user-defined operator of NULLIF (differences.md)"}
	CopiedIndexName   = Exemption{0.2, "the name for a copy of an index on a renamed column is unspecified"}
)

// UnrestorableDump applies to the entries of that generator's dumps.
var UnrestorableDump = Exemption{5, "PostgreSQL cannot restore some entries of its own dump, which are left out"}

// ReadOnlyCheck applies to the sessions of the generator protocol.
var ReadOnlyCheck = Exemption{1, "Cairn checks deferred foreign keys in a read-only transaction (differences.md)"}

// These end the comparison of an interleaving early. isolation.md describes all but the first two.
var (
	DeadlockVictim      = Exemption{25, "either server may choose any victim of a deadlock"}
	WakeTogether        = Exemption{30, "sessions that wake together race"}
	RaceToNewKey        = Exemption{1, "on both servers, the waiters for a row race to it if it gets a new primary key"}
	LockedBatch         = Exemption{1, "a statement whose trigger waits has already locked its later rows"}
	KeyShareVersion     = Exemption{1, "FOR KEY SHARE returns the version of its snapshot"}
	NeverWaitsForRow    = Exemption{1, "SKIP LOCKED and NOWAIT never wait for a row"}
	StrongLockQueue     = Exemption{1, "strong table locks queue among themselves first"}
	EarlyTableLocks     = Exemption{3, "a statement locks the tables of its foreign keys when it begins"}
	UnchangedForeignKey = Exemption{1, "an UPDATE that keeps a foreign key does not lock the referenced row"}
	AvoidedDeadlock     = Exemption{1, "Cairn avoids a deadlock, because it locks rows before their triggers fire"}
)

// RetriedDeadlock applies to an interleaving that is compared to its end. isolation.md describes it.
var RetriedDeadlock = Exemption{1, "Cairn retries after a deadlock, because it locks rows before their triggers fire"}
