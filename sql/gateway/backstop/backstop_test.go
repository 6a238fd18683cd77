package backstop

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/sql/types/limit"
)

const mib = 1 << 20

// modelStatement allocates rate bytes in each millisecond, which become garbage when it is canceled.
type modelStatement struct {
	name                string
	charged, rate, live int64
	age                 time.Duration
	canceled            bool
}

// model is a process with a limit of 1 GiB.
type model struct {
	mu            sync.Mutex
	base, garbage int64
	statements    []*modelStatement
}

func (*model) Limit() int64 { return 1024 * mib }

func (m *model) Resident() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	sum := m.base + m.garbage
	for _, s := range m.statements {
		sum += s.live
	}
	return sum
}

func (m *model) Reclaim() {
	time.Sleep(50 * time.Millisecond)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.garbage = 0
}

func (m *model) running() (all []Statement) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range m.statements {
		if s.canceled {
			continue
		}
		all = append(all, Statement{Charged: s.charged, Age: s.age, Cancel: func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.garbage += s.live
			s.canceled, s.live, s.rate = true, 0, 0
		}})
	}
	return all
}

func (m *model) allocate() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range m.statements {
		s.live += s.rate
	}
}

func TestBackstop(t *testing.T) {
	for name, c := range map[string]struct {
		base, garbage int64
		statements    []*modelStatement
		want          []string
		staysShort    bool
	}{
		"garbage costs no statement": {garbage: 860 * mib, statements: []*modelStatement{{charged: 90 * mib}}},
		"the largest charge goes first": {
			base: 800 * mib, want: []string{"larger"},
			statements: []*modelStatement{{charged: 9 * mib}, {name: "larger", charged: 20 * mib, live: 60 * mib}},
		},
		"fast growth ends all large statements": {
			want: []string{"a", "b"},
			statements: []*modelStatement{
				{name: "a", charged: 90 * mib}, {name: "b", charged: 2 * mib, rate: 2 * mib},
			},
		},
		"growth without a charge is found": {
			want: []string{"a"}, statements: []*modelStatement{{name: "a", rate: 2 * mib, age: time.Second}},
		},
		"a wrong guess is followed by others": {
			want: []string{"a", "b", "stream"},
			statements: []*modelStatement{
				{name: "a", age: time.Second}, {name: "b", rate: 2 * mib, age: 2 * time.Hour},
			},
		},
		"a lasting shortage spares small statements": {base: 940 * mib, staysShort: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := &model{base: c.base, garbage: c.garbage, statements: append(c.statements,
					&modelStatement{name: "point read"}, &modelStatement{name: "stream", age: time.Hour})}
				canceled, isShort := simulate(t, m)
				if !slices.Equal(canceled, c.want) || isShort != c.staysShort {
					t.Errorf("canceled %q, want %q; the budget is withheld: %t", canceled, c.want, isShort)
				}
			})
		})
	}
}

func simulate(t *testing.T, m *model) (canceled []string, isShort bool) {
	b := &Backstop{
		Process: m, Budget: limit.NewMemory(256*mib, nil), Statements: m.running, Logger: slog.New(slog.DiscardHandler),
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { b.Run(ctx) })
	for i := 0; i < 2000 && !t.Failed(); i++ {
		time.Sleep(time.Millisecond)
		m.allocate()
		if m.Resident() >= m.Limit() {
			t.Error("the process has reached its limit")
		}
	}
	isShort = b.Budget.Available(100*mib) < 100*mib
	if b.Budget.Used() != 0 {
		t.Error("the withheld budget counts as used")
	}
	cancel()
	running.Wait()
	for _, s := range m.statements {
		if s.canceled {
			canceled = append(canceled, s.name)
		}
	}
	return canceled, isShort
}
