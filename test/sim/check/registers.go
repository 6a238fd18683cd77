package check

import (
	"fmt"
	"math"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

// RegisterKind is the type of an operation on a register.
type RegisterKind int

// These are the operations on registers.
const (
	Read RegisterKind = iota
	Write
	CompareAndSet
)

// RegisterOperation is an operation on one register. All registers are initially 0.
type RegisterOperation struct {
	Client, Key int
	Kind        RegisterKind
	// Value is the value read or written. Expected is the value that CompareAndSet expected.
	Value, Expected int64
	// Failed is true if CompareAndSet found another value, which is then in Value.
	Failed  bool
	Outcome Outcome
	Interval
}

// registerModel is the specification of a register for the linearizability checker.
var registerModel = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[int][]porcupine.Operation{}
		for _, o := range history {
			key := o.Input.(RegisterOperation).Key
			byKey[key] = append(byKey[key], o)
		}
		var all [][]porcupine.Operation
		for _, key := range sortedKeys(byKey) {
			all = append(all, byKey[key])
		}
		return all
	},
	Init: func() any { return int64(0) },
	Step: func(state, input, output any) (bool, any) {
		value, o := state.(int64), input.(RegisterOperation)
		switch {
		case o.Kind == Read:
			return value == o.Value, value
		case o.Kind == Write:
			return true, o.Value
		case o.Failed:
			return value == o.Value && value != o.Expected, value
		case o.Outcome == Unknown && value != o.Expected:
			return true, value // The comparison failed, but the client did not learn that.
		default:
			return value == o.Expected, o.Value
		}
	},
	Equal: func(a, b any) bool { return a.(int64) == b.(int64) },
}

// checkTimeout limits the linearizability check of one register.
const checkTimeout = 5 * time.Second

// Registers checks that each register's history is linearizable. It also returns nil if the check times out.
func Registers(history []RegisterOperation) *Anomaly {
	operations := make([]porcupine.Operation, 0, len(history))
	clients := 0
	for _, o := range history {
		clients = max(clients, o.Client+1)
	}
	for _, o := range history {
		if o.Outcome == Aborted || (o.Outcome == Unknown && o.Kind == Read) {
			continue
		}
		p := porcupine.Operation{ClientId: o.Client, Input: o, Call: int64(o.Begin), Return: int64(o.End)}
		if o.Outcome == Unknown {
			// The operation may take effect at any later time, so treat it as that of a new client.
			p.ClientId, p.Return = clients, math.MaxInt64
			clients++
		}
		operations = append(operations, p)
	}
	for _, part := range registerModel.Partition(operations) {
		if porcupine.CheckOperationsTimeout(registerModel, part, checkTimeout) != porcupine.Illegal {
			continue
		}
		a := &Anomaly{Name: "not linearizable"}
		sort.Slice(part, func(i, j int) bool { return part[i].Call < part[j].Call })
		for _, o := range shrink(part) {
			a.Explanation = append(a.Explanation, describeRegister(o.Input.(RegisterOperation)))
		}
		return a
	}
	return nil
}

// shrink finds the shortest prefix of a history that is not linearizable and returns up to 20 of its last operations.
func shrink(part []porcupine.Operation) []porcupine.Operation {
	n := sort.Search(len(part), func(n int) bool {
		return porcupine.CheckOperationsTimeout(registerModel, part[:n+1], time.Second) == porcupine.Illegal
	})
	part = part[:min(n+1, len(part))]
	return part[max(len(part)-20, 0):]
}

func describeRegister(o RegisterOperation) string {
	what := ""
	switch o.Kind {
	case Read:
		what = fmt.Sprintf("read %d", o.Value)
	case Write:
		what = fmt.Sprintf("wrote %d", o.Value)
	default:
		what = fmt.Sprintf("replaced %d by %d", o.Expected, o.Value)
		if o.Failed {
			what = fmt.Sprintf("found %d instead of %d", o.Value, o.Expected)
		}
	}
	return fmt.Sprintf("%s to %s: client %d %s in register %d (%s)", o.Begin, o.End, o.Client, what, o.Key, o.Outcome)
}
