package types

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"unsafe"
)

var errNoMemory = errors.New("no memory")

type testBudget struct {
	limit int64
	used  atomic.Int64
}

func (b *testBudget) Grow(n int64) error {
	if b.used.Add(n) > b.limit {
		b.used.Add(-n)
		return errNoMemory
	}
	return nil
}

func (b *testBudget) Shrink(n int64) { b.used.Add(-n) }

type testSession struct{ SessionFunctions }

// callGuarded calls an unknown function with a text of a megabyte.
func callGuarded(ctx *Context, eval EvalFunc) (Datum, error) {
	return guardOf("unknown", 's', []*T{Text}).eval(eval)(ctx, []Datum{String(strings.Repeat("x", 1<<20))})
}

func TestGuardReservesBeforeTheCall(t *testing.T) {
	ctx := &Context{Budget: &testBudget{limit: 1 << 20}}
	_, err := callGuarded(ctx, func(*Context, []Datum) (Datum, error) { return DNull, nil })
	if !errors.Is(err, errNoMemory) {
		t.Errorf("got %v, want the budget's error", err)
	}
}

func TestAbandonedCallKeepsItsMemoryAndLosesTheSession(t *testing.T) {
	statement, cancel := context.WithCancel(t.Context())
	budget := &testBudget{limit: 1 << 30}
	ctx := &Context{Ctx: statement, Budget: budget, Abandoned: &AbandonedCalls{}, session: testSession{}}
	resume, hadSession := make(chan struct{}), true
	_, err := callGuarded(ctx, func(ctx *Context, _ []Datum) (Datum, error) {
		cancel()
		<-resume
		hadSession = ctx.Session() != nil
		return DNull, nil
	})
	if !errors.Is(err, context.Canceled) || budget.used.Load() == 0 {
		t.Errorf("got %v with %d bytes reserved", err, budget.used.Load())
	}
	close(resume)
	ctx.Ctx = t.Context()
	if err := ctx.Reserve(budget.limit); err != nil || hadSession {
		t.Errorf("the next statement got %v; the abandoned call had the session: %v", err, hadSession)
	}
}

func TestCallThatUsesTheSessionIsNotAbandoned(t *testing.T) {
	statement, cancel := context.WithCancel(t.Context())
	ctx := &Context{Ctx: statement, Abandoned: &AbandonedCalls{}, session: testSession{}}
	d, err := callGuarded(ctx, func(ctx *Context, _ []Datum) (Datum, error) {
		ctx.Session()
		cancel()
		return Int(1), nil
	})
	if d.I != 1 || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, %v, want the call to end before the error is returned", d, err)
	}
}

func TestPanicOfBackgroundCallReachesTheCaller(t *testing.T) {
	defer func() {
		if message, _ := recover().(string); !strings.HasPrefix(message, "broken") {
			t.Errorf("recovered %q", message)
		}
	}()
	_, _ = callGuarded(&Context{Abandoned: &AbandonedCalls{}},
		func(*Context, []Datum) (Datum, error) { panic("broken") })
}

func TestResultsDoNotKeepArgumentsAlive(t *testing.T) {
	var part string
	result, err := callGuarded(&Context{}, func(_ *Context, args []Datum) (Datum, error) {
		part = args[0].S[5:8]
		return ArrayOf(&Array{Elems: []Datum{String(part)}}), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := result.Array().Elems[0].S; got != part || unsafe.StringData(got) == unsafe.StringData(part) {
		t.Errorf("%q is not a copy of %q", got, part)
	}
}
