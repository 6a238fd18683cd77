//go:build integration

package workload

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/postgres"
)

// onBoth runs a test on the last node of a Cairn cluster, and then on PostgreSQL.
func onBoth(t *testing.T, nodes, clients int, test func(*testing.T, *pgxpool.Pool)) {
	connect := func(t *testing.T, url string) *pgxpool.Pool {
		pool, err := Connect(t.Context(), url, clients)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(pool.Close)
		return pool
	}
	t.Run("Cairn", func(t *testing.T) {
		c, err := node.StartDemo(t.Context(), nodes, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Stop(context.Background()) })
		test(t, connect(t, c.Nodes[nodes-1].URL()))
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		p, err := postgres.Start("fsync=off")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Stop)
		test(t, connect(t, p.URL))
	})
}

func TestYCSB(t *testing.T) {
	onBoth(t, 1, 4, func(t *testing.T, pool *pgxpool.Pool) {
		y, err := NewYCSB("a")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Run(t.Context(), pool, y, Options{Clients: 1, Transactions: 1}); err == nil ||
			!strings.Contains(err.Error(), "workload init") {
			t.Errorf("without tables: %v", err)
		}
		if err := LoadYCSB(t.Context(), pool, 500); err != nil {
			t.Fatal(err)
		}
		kinds := map[string][]string{
			"a": {"read", "update"}, "b": {"read", "update"}, "c": {"read"}, "d": {"insert", "read"},
			"e": {"insert", "scan"}, "f": {"modify", "read"},
		}
		for mix, want := range kinds {
			y, err := NewYCSB(mix)
			if err != nil {
				t.Fatal(err)
			}
			s, err := Run(t.Context(), pool, y, Options{Clients: 4, Transactions: 200})
			if err != nil {
				t.Fatalf("%s: %v", mix, err)
			}
			if len(s.Kinds) != len(want) || s.Latencies.Count() != 200 {
				t.Errorf("%s: %v", mix, s)
			}
			for _, kind := range want {
				if s.Kinds[kind] == nil || !strings.Contains(s.String(), kind) {
					t.Errorf("%s: no %s in\n%v", mix, kind, s)
				}
			}
		}
		// Mixes d and e have inserted rows with distinct keys.
		if err := pool.QueryRow(t.Context(), "SELECT count(*) FROM usertable").Scan(&y.existing); err != nil ||
			y.existing < 501 {
			t.Errorf("%d rows, %v", y.existing, err)
		}
	})
}

func TestAnErrorEndsTheRun(t *testing.T) {
	onBoth(t, 1, 4, func(t *testing.T, pool *pgxpool.Pool) {
		if err := LoadYCSB(t.Context(), pool, 100); err != nil {
			t.Fatal(err)
		}
		y, err := NewYCSB("c")
		if err != nil {
			t.Fatal(err)
		}
		began := make(chan struct{})
		go func() {
			<-began
			pool.Exec(context.Background(), "DELETE FROM usertable")
		}()
		_, err = Run(t.Context(), pool, y, Options{
			Clients: 3, Duration: time.Hour, Progress: writerFunc(sync.OnceFunc(func() { close(began) })),
		})
		if err == nil || !strings.Contains(err.Error(), "found 0 times") {
			t.Errorf("%v", err)
		}
	})
}

func TestInterruptedRun(t *testing.T) {
	onBoth(t, 1, 2, func(t *testing.T, pool *pgxpool.Pool) {
		if err := LoadYCSB(t.Context(), pool, 100); err != nil {
			t.Fatal(err)
		}
		y, err := NewYCSB("a")
		if err != nil {
			t.Fatal(err)
		}
		ctx, interrupt := context.WithCancel(t.Context())
		s, err := Run(ctx, pool, y, Options{Clients: 2, Duration: time.Hour, Progress: writerFunc(interrupt)})
		if err != nil || s.Latencies.Count() == 0 {
			t.Errorf("%v, %v", s, err)
		}
	})
}

// writerFunc is an io.Writer that calls itself for each write.
type writerFunc func()

func (f writerFunc) Write(p []byte) (int, error) { f(); return len(p), nil }

func TestUnknownMix(t *testing.T) {
	if _, err := NewYCSB("g"); err == nil {
		t.Error("YCSB has a workload g")
	}
}

func TestTPCC(t *testing.T) {
	small := TPCCScale{Warehouses: 2, Customers: 30, Items: 200}
	onBoth(t, 1, 4, func(t *testing.T, pool *pgxpool.Pool) {
		ctx := t.Context()
		if err := LoadTPCC(ctx, pool, small, func(string) {}); err != nil {
			t.Fatal(err)
		}
		holds := 0
		check := func() error { holds = 0; return CheckTPCC(ctx, pool, func(string) { holds++ }) }
		if err := check(); err != nil || holds != len(tpccChecks) {
			t.Fatalf("after the load: %v, %d conditions hold", err, holds)
		}
		s, err := Run(ctx, pool, &TPCC{}, Options{Clients: 4, Transactions: 230})
		if err != nil {
			t.Fatal(err)
		}
		if len(s.Kinds) != len(tpccDeck) || s.Kinds["new order"].Count() < 80 {
			t.Errorf("%v", s)
		}
		if err := check(); err != nil {
			t.Errorf("after the run: %v", err)
		}
		// Each change must be reported as a violation of at least its own condition.
		for condition, change := range map[int]string{
			1: "UPDATE warehouse SET w_ytd = w_ytd + 1 WHERE w_id = 1",
			2: "UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = 1 AND d_id = 1",
			3: "DELETE FROM new_order WHERE no_w_id = 2 AND no_d_id = 3 AND no_o_id = (SELECT max(no_o_id) - 1 FROM " +
				"new_order WHERE no_w_id = 2 AND no_d_id = 3)",
			4: "DELETE FROM order_line WHERE ol_w_id = 1 AND ol_d_id = 2 AND ol_o_id = 1 AND ol_number = 1",
			5: "UPDATE orders SET o_carrier_id = NULL WHERE o_w_id = 1 AND o_d_id = 1 AND o_id = 1",
			6: "UPDATE orders SET o_ol_cnt = o_ol_cnt + 1 WHERE o_w_id = 1 AND o_d_id = 1 AND o_id = 1",
			7: "UPDATE order_line SET ol_delivery_d = NULL WHERE ol_w_id = 1 AND ol_d_id = 1 AND ol_o_id = 1 AND " +
				"ol_number = 2",
			8:  "DELETE FROM history WHERE h_w_id = 1 AND h_d_id = 1",
			9:  "UPDATE district SET d_ytd = d_ytd - 1 WHERE d_w_id = 2 AND d_id = 10",
			10: "UPDATE customer SET c_balance = c_balance + 0.01 WHERE c_w_id = 1 AND c_d_id = 1 AND c_id = 1",
			11: "UPDATE customer SET c_delivery_cnt = c_delivery_cnt + 1 WHERE c_w_id = 1 AND c_d_id = 1 AND c_id = 1",
			12: "UPDATE customer SET c_ytd_payment = c_ytd_payment + 0.01 WHERE c_w_id = 1 AND c_d_id = 1 AND c_id = 1",
		} {
			tx, err := pool.Begin(ctx)
			if err != nil {
				t.Fatal(err)
			}
			broken := 0
			if tag, err := tx.Exec(ctx, change); err != nil || tag.RowsAffected() == 0 {
				t.Fatalf("%s: %v, %v", change, tag, err)
			}
			if err := tx.QueryRow(ctx,
				"SELECT count(*) FROM ("+tpccChecks[condition-1].broken+") AS broken").Scan(&broken); err != nil ||
				broken == 0 {
				t.Errorf("condition %d holds after %s (%v)", condition, change, err)
			}
			tx.Rollback(ctx)
		}
		if _, err := pool.Exec(ctx, "UPDATE warehouse SET w_ytd = 0 WHERE w_id = 2"); err != nil {
			t.Fatal(err)
		}
		if err := check(); err == nil || !strings.Contains(err.Error(), "condition 1 does not hold") ||
			!strings.Contains(err.Error(), "condition 8") {
			t.Errorf("a changed warehouse: %v", err)
		}
	})
}

// TestTPCH compares the results of Cairn and PostgreSQL for all queries, with validation and with random parameters.
func TestTPCH(t *testing.T) {
	const scale = 0.01
	var texts []string
	for number := 1; number <= TPCHQueries; number++ {
		q := &tpchQueries[number-1]
		texts = append(texts, TPCHQuery(number, scale), q.with(q.draw(rand.New(rand.NewPCG(1, uint64(number)))), scale))
	}
	var answers []string // Cairn's results; Cairn runs first
	onBoth(t, 1, 2, func(t *testing.T, pool *pgxpool.Pool) {
		ctx := t.Context()
		if err := LoadTPCH(ctx, pool, scale, func(string) {}); err != nil {
			t.Fatal(err)
		}
		if s, err := Run(ctx, pool, &TPCH{Queries: []int{1, 6}, Drawn: true},
			Options{Clients: 2, Transactions: 6}); err != nil || len(s.Kinds) != 2 {
			t.Errorf("%v, %v", s, err)
		}
		first, empty := len(answers) == 0, 0
		for i, text := range texts {
			answer := answerOf(t, pool, text)
			if answer == "" {
				empty++
			}
			if first {
				answers = append(answers, answer)
			} else if answers[i] != answer {
				t.Errorf("query %d\n%s\nCairn:\n%s\nPostgreSQL:\n%s", i/2+1, text, answers[i], answer)
			}
		}
		if empty > len(texts)/4 {
			t.Errorf("%d of %d answers are empty", empty, len(texts))
		}
	})
}

func TestTPCHNumbers(t *testing.T) {
	if all, err := TPCHNumbers("all"); err != nil || len(all) != 22 {
		t.Errorf("%v, %v", all, err)
	}
	if some, err := TPCHNumbers("3, 1"); err != nil || !slices.Equal(some, []int{3, 1}) {
		t.Errorf("%v, %v", some, err)
	}
	for _, bad := range []string{"", "0", "23", "1,", "x"} {
		if _, err := TPCHNumbers(bad); err == nil {
			t.Errorf("%q is a list of queries", bad)
		}
	}
	if LoadTPCH(t.Context(), nil, 0.015, nil) == nil {
		t.Error("0.015 is a scale")
	}
}
