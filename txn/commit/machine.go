package commit

import "github.com/cairndb/cairn/kv/invariants"

// Step is an action in the commit of a transaction with writes.
type Step uint8

const (
	// Validate makes the transaction's reads and locks valid up to its write timestamp.
	Validate Step = iota
	// SendTogether sends the remaining writes and the EndTxn in one batch.
	SendTogether
	// WriteIntents sends the remaining writes alone. Their intents keep readers from pushing them again.
	WriteIntents
	// SendEnd sends the EndTxn alone, and reports a push.
	SendEnd
	// SendEndRefreshing is SendEnd, but answers pushes by refreshing the reads and sending the EndTxn again.
	SendEndRefreshing
	// ResistPushes raises the transaction's priority, so that readers wait for it.
	ResistPushes
	// ExtendDeadline moves the deadline beyond the timestamp at which the commit was refused.
	ExtendDeadline

	// Release is final. The transaction has committed, and the locks that its record still lists must be released.
	Release
	// Finalize is final. The transaction has committed implicitly, and its record must be marked as committed.
	Finalize
	// Fail is final. The transaction has certainly not committed.
	Fail
	// Recover is final. The transaction may have committed, and only the range of its record can tell.
	Recover
)

// IsFinal reports whether s ends the work of a Machine.
func (s Step) IsFinal() bool { return s >= Release }

// Outcome is the result of a Step.
type Outcome uint8

const (
	// Succeeded means that the step has had its effect.
	Succeeded Outcome = iota
	// Staged means that SendTogether has staged the record, and that all writes have succeeded at its timestamp.
	Staged
	// StagedTooEarly is like Staged, but a write has been pushed above the record, so that nothing is committed.
	StagedTooEarly
	// Pushed means that the step was refused, but could succeed at a later timestamp.
	Pushed
	// Late means that the transaction could only have committed after its deadline.
	Late
	// Refused means any other error that rules out a commit.
	Refused
	// Unknown means an error that does not rule out a commit, such as a lost response.
	Unknown
)

// maxExtensions limits how often an EndTxn that is sent alone extends the deadline.
const maxExtensions = 8

// Machine leads the commit of a transaction with writes from step to step. It is not safe for concurrent use.
type Machine struct {
	step Step
	// end is the step that sends the next EndTxn.
	end Step
	// weak is set below Serializable, where the reads need little validation and a push is cheap.
	weak bool
	// unsent is set while there are writes that are not known to be intents.
	unsent     bool
	extensions int
}

// ForWrites returns the Machine for an ordinary commit. weak is set below Serializable, and unsent is set unless all
// writes are intents already.
func ForWrites(weak, unsent bool) Machine {
	return Machine{end: SendTogether, weak: weak, unsent: unsent}
}

// ForPrepare returns the Machine for the first phase of a two-phase commit, whose writes are all intents.
func ForPrepare(weak bool) Machine {
	m := Machine{weak: weak}
	m.giveUpSingleRound()
	return m
}

// Step returns the step to perform next.
func (m *Machine) Step() Step { return m.step }

// Advance takes the outcome of the current step, which must not be final.
func (m *Machine) Advance(o Outcome) {
	if invariants.Enabled && m.step.IsFinal() {
		invariants.Violated("a commit continues after its final step %d", m.step)
	}
	switch {
	case o == Unknown:
		m.step = Recover
	case m.step == SendTogether:
		m.step = m.afterSingleRound(o)
	case m.step == SendEnd, m.step == SendEndRefreshing:
		m.step = m.afterEnd(o)
	case o != Succeeded:
		m.step = Fail
	case m.step == Validate:
		m.step = m.end
	case m.step == WriteIntents:
		m.unsent, m.step = false, Validate
	default:
		m.step = m.resume()
	}
}

func (m *Machine) afterSingleRound(o Outcome) Step {
	m.giveUpSingleRound()
	switch o {
	case Succeeded:
		return Release
	case Staged:
		return Finalize
	case StagedTooEarly:
		m.unsent = false
		return Validate
	case Pushed:
		return m.resume()
	case Late:
		return ExtendDeadline
	default:
		return Fail
	}
}

func (m *Machine) afterEnd(o Outcome) Step {
	switch {
	case o == Succeeded:
		return Release
	case o == Pushed && m.step == SendEnd:
		// A steady stream of readers could starve a transaction whose refresh takes long.
		m.end = SendEndRefreshing
		return ResistPushes
	case o == Late && m.extensions < maxExtensions:
		m.extensions++
		return ExtendDeadline
	default:
		return Fail
	}
}

// giveUpSingleRound makes all further attempts send the EndTxn alone.
func (m *Machine) giveUpSingleRound() {
	m.end = SendEnd
	if m.weak {
		m.end = SendEndRefreshing
	}
}

// resume returns the first step of another attempt.
func (m *Machine) resume() Step {
	if m.unsent {
		return WriteIntents
	}
	return Validate
}
