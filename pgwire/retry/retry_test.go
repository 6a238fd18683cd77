package retry

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func state(code string) error { return fmt.Errorf("wrapped: %w", &pgconn.PgError{Code: code}) }

// fake is a transaction whose outcome the test controls.
type fake struct {
	onCommit             error
	commits, rollbacks   int
	rollbackContextEnded bool
	isLost               bool
}

func (f *fake) lost() bool { return f.isLost }

func (f *fake) commit(context.Context) error { f.commits++; return f.onCommit }

func (f *fake) rollback(ctx context.Context) error {
	f.rollbacks++
	f.rollbackContextEnded = ctx.Err() != nil
	return nil
}

func TestOutcomes(t *testing.T) {
	broken := errors.New("broken")
	for _, test := range []struct {
		name       string
		fn, commit error // of the first attempt; later ones succeed
		idempotent bool
		reconnect  bool
		attempts   int
		rollbacks  int
		unknown    bool
		err        error
	}{
		{name: "committed", attempts: 1},
		{name: "40001 in the function", fn: state("40001"), attempts: 2, rollbacks: 1},
		{name: "40P01 in the function", fn: state("40P01"), attempts: 2, rollbacks: 1},
		{name: "40001 at COMMIT", commit: state("40001"), attempts: 2, rollbacks: 1},
		{name: "another error in the function", fn: broken, attempts: 1, rollbacks: 1, err: broken},
		{name: "a unique violation at COMMIT", commit: state("23505"), attempts: 1, rollbacks: 1},
		{name: "40003 at COMMIT", commit: state("40003"), attempts: 1, unknown: true},
		{name: "40003 in the function", fn: state("40003"), attempts: 1, rollbacks: 1, unknown: true},
		{name: "08006 at COMMIT", commit: state("08006"), attempts: 1, unknown: true},
		{name: "57P01 at COMMIT", commit: state("57P01"), attempts: 1, unknown: true},
		{name: "connection lost at COMMIT", commit: io.ErrUnexpectedEOF, attempts: 1, unknown: true},
		{name: "context ended at COMMIT", commit: context.Canceled, attempts: 1, unknown: true},
		{name: "connection lost in the function", fn: io.ErrUnexpectedEOF, attempts: 1, rollbacks: 1},
		{name: "reconnected", fn: io.ErrUnexpectedEOF, reconnect: true, attempts: 2, rollbacks: 1},
		{name: "reconnected after 57P01", fn: state("57P01"), reconnect: true, attempts: 2, rollbacks: 1},
		{name: "not reconnected after 57P04", fn: state("57P04"), reconnect: true, attempts: 1, rollbacks: 1},
		{name: "not reconnected after another error", fn: broken, reconnect: true, attempts: 1, rollbacks: 1},
		{name: "not reconnected at COMMIT", commit: io.ErrUnexpectedEOF, reconnect: true, attempts: 1, unknown: true},
		{name: "lost, but idempotent", commit: io.ErrUnexpectedEOF, idempotent: true, attempts: 2},
		{
			name: "COMMIT answered with ROLLBACK", commit: pgx.ErrTxCommitRollback, attempts: 1, rollbacks: 1,
			err: pgx.ErrTxCommitRollback,
		},
		{name: "rolled back by database/sql", commit: sql.ErrTxDone, attempts: 1, rollbacks: 1, err: sql.ErrTxDone},
	} {
		t.Run(test.name, func(t *testing.T) {
			attempts := 0
			tx := &fake{}
			o := Options{Idempotent: test.idempotent, Reconnect: test.reconnect}
			err := run(t.Context(), o, func(context.Context) (*fake, error) {
				tx.onCommit = nil
				attempts++
				if attempts == 1 {
					tx.onCommit = test.commit
				}
				return tx, nil
			}, func(*fake) error {
				if attempts == 1 {
					return test.fn
				}
				return nil
			})
			if attempts != test.attempts || tx.rollbacks != test.rollbacks {
				t.Errorf("%d attempts, %d rollbacks", attempts, tx.rollbacks)
			}
			var unknown *UnknownOutcomeError
			if errors.Is(err, ErrUnknownOutcome) != test.unknown || errors.As(err, &unknown) != test.unknown {
				t.Errorf("unknown outcome: %v", err)
			}
			if (test.err != nil && !errors.Is(err, test.err)) || (test.attempts == 2 && err != nil) {
				t.Errorf("%v", err)
			}
		})
	}
}

func TestStatement(t *testing.T) {
	_, refused := pgconn.Connect(t.Context(), "host="+t.TempDir()) // The directory has no socket.
	config, _ := pgconn.ParseConfig("host=db.example")
	config.LookupFunc = func(context.Context, string) ([]string, error) { return nil, &net.DNSError{IsTemporary: true} }
	_, unresolved := pgconn.ConnectConfig(t.Context(), config)
	lost, violation := io.ErrUnexpectedEOF, state("23505")
	for name, test := range map[string]struct {
		o       Options
		errs    []error // of all attempts
		unknown bool
	}{
		"40001":              {errs: []error{state("40001"), nil}},
		"40003":              {errs: []error{state("40003")}, unknown: true},
		"canceled":           {errs: []error{context.Canceled}, unknown: true},
		"lost":               {o: Options{Reconnect: true}, errs: []error{lost}, unknown: true},
		"refused":            {errs: []error{refused}},
		"reconnected":        {o: Options{Reconnect: true}, errs: []error{refused, unresolved, violation}},
		"idempotent":         {o: Options{Reconnect: true, Idempotent: true}, errs: []error{lost, refused, nil}},
		"lost, then refused": {o: Options{Idempotent: true}, errs: []error{lost, refused}, unknown: true},
		"lost, then 40001": {
			o: Options{Idempotent: true, Attempts: 2}, errs: []error{lost, state("40001")}, unknown: true,
		},
	} {
		attempts := 0
		err := Statement(t.Context(), test.o, func() error { attempts++; return test.errs[attempts-1] })
		if attempts != len(test.errs) || !errors.Is(err, test.errs[attempts-1]) ||
			errors.Is(err, ErrUnknownOutcome) != test.unknown {
			t.Errorf("%s: %d attempts: %v", name, attempts, err)
		}
	}
	if Statement(t.Context(), Options{ReadOnly: true}, func() error { return nil }) == nil {
		t.Error("ReadOnly was ignored")
	}
}

func TestPanicsRollBack(t *testing.T) {
	tx := &fake{}
	defer func() {
		if r := recover(); r != "out" || tx.rollbacks != 1 || tx.commits != 0 {
			t.Errorf("%v, %d rollbacks, %d commits", r, tx.rollbacks, tx.commits)
		}
	}()
	_ = run(t.Context(), Options{}, func(context.Context) (*fake, error) { return tx, nil },
		func(*fake) error { panic("out") })
}

func TestContextBoundsAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began, retries := time.Now(), 0
		longest := time.Duration(0)
		err := run(ctx, Options{OnRetry: func(a Attempt) {
			retries++
			if a.Number != retries {
				t.Errorf("attempt %d is number %d", retries, a.Number)
			}
			longest = max(longest, a.Pause)
		}}, func(context.Context) (*fake, error) { return &fake{}, nil }, func(*fake) error { return state("40001") })
		if !errors.Is(err, context.DeadlineExceeded) || sqlState(err) != "40001" {
			t.Errorf("%v", err)
		}
		if took := time.Since(began); took != time.Minute || retries < 60 || longest > time.Second {
			t.Errorf("%v, %d retries, pauses up to %v", took, retries, longest)
		}
	})
}

func TestAttemptsAreBounded(t *testing.T) {
	n := 0
	err := run(t.Context(), Options{Attempts: 3, FirstPause: time.Nanosecond},
		func(context.Context) (*fake, error) { return &fake{}, nil }, func(*fake) error { n++; return state("40P01") })
	if n != 3 || sqlState(err) != "40P01" {
		t.Errorf("%d attempts: %v", n, err)
	}
}

func TestEndedContextIsNotCommitted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	tx := &fake{}
	err := run(ctx, Options{}, func(context.Context) (*fake, error) { return tx, nil },
		func(*fake) error { cancel(); return nil })
	if err != context.Canceled || tx.commits != 0 || tx.rollbacks != 1 || tx.rollbackContextEnded {
		t.Errorf("%v: %+v", err, tx)
	}
}

func TestLostConnectionIsNotCommitted(t *testing.T) {
	tx := &fake{isLost: true}
	err := run(t.Context(), Options{}, func(context.Context) (*fake, error) { return tx, nil },
		func(*fake) error { return nil })
	if err != errLost || tx.commits != 0 {
		t.Errorf("%v: %+v", err, tx)
	}
}

func TestPausesGrowToTheirBound(t *testing.T) {
	o := Options{FirstPause: time.Millisecond, LongestPause: 50 * time.Millisecond}
	for number, bound := range map[int]time.Duration{
		1: time.Millisecond, 3: 4 * time.Millisecond, 6: 32 * time.Millisecond, 7: 50 * time.Millisecond,
		1000: 50 * time.Millisecond,
	} {
		for range 200 {
			if p := o.pause(number); p < 0 || p > bound {
				t.Fatalf("pause %d: %v", number, p)
			}
		}
	}
}
