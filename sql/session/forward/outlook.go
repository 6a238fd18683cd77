package forward

import (
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
)

// Effect is what a statement does to the transaction block of its session.
type Effect uint8

// The effects. Any statement commits if it runs outside a block. Unknown stands for any number of statements
// that may do anything.
const (
	Plain Effect = iota
	Begins
	Commits
	CommitsAndChains
	RollsBack
	RollsBackAndChains
	Unknown
)

// EffectOf returns the effect of a statement, which may be nil.
func EffectOf(n parser.Node) Effect {
	t, ok := n.(*parser.Transaction)
	switch {
	case !ok:
	case t.Kind == parser.Begin:
		return Begins
	case t.Kind == parser.Commit && t.Chain:
		return CommitsAndChains
	case t.Kind == parser.Commit || t.Kind == parser.PrepareTransaction:
		return Commits
	case t.Kind == parser.Rollback && t.Chain:
		return RollsBackAndChains
	case t.Kind == parser.Rollback:
		return RollsBack
	}
	return Plain
}

// Outlook follows the statements that a delegate has been sent since its last ReadyForQuery, and says what the client
// must be told if the link breaks. Any number of them may then have run, or may still run.
type Outlook struct {
	// InBlock is set if the client expects to be in a block afterwards. It may have sent more statements for that
	// block already, which must not run outside one.
	InBlock bool
	// MayCommit is set if anything may be committed.
	MayCommit bool
	// statements counts the statements, and first is the effect of the first one.
	statements int
	first      Effect
}

// Add records a statement.
func (o *Outlook) Add(e Effect) {
	if o.statements == 0 {
		o.first = e
	}
	o.statements++
	switch e {
	case Plain:
		o.MayCommit = o.MayCommit || !o.InBlock
	case Begins:
		o.InBlock = true
	case Commits, CommitsAndChains:
		o.InBlock, o.MayCommit = e == CommitsAndChains, true
	case RollsBack, RollsBackAndChains:
		o.InBlock = e == RollsBackAndChains
	case Unknown:
		o.InBlock, o.MayCommit = true, true
		o.statements++
	}
}

// IsEmpty reports whether there has been no statement.
func (o *Outlook) IsEmpty() bool { return o.statements == 0 }

// IsSingle reports whether there has been exactly one statement.
func (o *Outlook) IsSingle() bool { return o.statements == 1 }

// OnlyRollsBack reports whether the only statement is a ROLLBACK, which the gateway can run by itself.
func (o *Outlook) OnlyRollsBack() bool {
	return o.IsSingle() && (o.first == RollsBack || o.first == RollsBackAndChains)
}

// Error returns the client's error, which is 40003 if MayCommit is set, and otherwise 40001.
func (o *Outlook) Error() *pgerror.Error {
	const detail = "The node that was running the transaction has stopped or cannot be reached."
	if o.MayCommit && !faultinject.Broken(faultinject.LostCommitsAreUnknown) {
		return client.CompletionUnknown().WithDetail(detail)
	}
	return pgerror.New(pgerror.SerializationFailure, "the transaction has been rolled back").
		WithDetail(detail).WithHint(client.RetryHint)
}
