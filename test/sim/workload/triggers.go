package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sim/check"
)

// Triggers is a workload of writes to a table with an audit trigger and a counter trigger, at all isolation levels. In
// every snapshot, both the audit trail and the counters must agree with the table.
type Triggers struct {
	sessions   sessions
	next       atomic.Int64
	operations atomic.Int64
	insertions history[check.Insertion]
	violations history[string]
	final      []int64
}

// Name implements Workload.
func (*Triggers) Name() string { return "audit and counter triggers" }

// SplitKeys implements Workload.
func (*Triggers) SplitKeys() [][]byte { return nil }

// Setup implements Workload. Items with positive IDs are inserted once and stay. The others come and go.
func (*Triggers) Setup(ctx context.Context, e *Env) error {
	return e.exec(ctx,
		"CREATE TABLE items (id bigint PRIMARY KEY, amount int NOT NULL)",
		"CREATE TABLE item_audit (entry uuid PRIMARY KEY DEFAULT gen_random_uuid(), item bigint, rows int, delta int)",
		"CREATE TABLE item_counters (shard int PRIMARY KEY, rows int NOT NULL, amount int NOT NULL)",
		"ALTER TABLE item_audit SPLIT AT VALUES ('80000000-0000-0000-0000-000000000000')",
		"ALTER TABLE item_counters SPLIT AT VALUES (2)",
		`CREATE OR REPLACE FUNCTION audit_item() RETURNS trigger LANGUAGE plpgsql AS $$
		BEGIN
			INSERT INTO item_audit (item, rows, delta) VALUES (coalesce(NEW.id, OLD.id),
				(NEW.id IS NOT NULL)::int - (OLD.id IS NOT NULL)::int,
				coalesce(NEW.amount, 0) - coalesce(OLD.amount, 0));
			RETURN NULL;
		END $$`,
		`CREATE OR REPLACE FUNCTION count_item() RETURNS trigger LANGUAGE plpgsql AS $$
		BEGIN
			INSERT INTO item_counters AS c VALUES (abs(coalesce(NEW.id, OLD.id)) % 4,
				CASE TG_OP WHEN 'INSERT' THEN 1 WHEN 'DELETE' THEN -1 ELSE 0 END,
				coalesce(NEW.amount, 0) - coalesce(OLD.amount, 0))
			ON CONFLICT (shard) DO UPDATE SET rows = c.rows + excluded.rows, amount = c.amount + excluded.amount;
			RETURN NULL;
		END $$`,
		"CREATE OR REPLACE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON items "+
			"FOR EACH ROW EXECUTE FUNCTION audit_item()",
		"CREATE OR REPLACE TRIGGER count AFTER INSERT OR UPDATE OR DELETE ON items "+
			"FOR EACH ROW EXECUTE FUNCTION count_item()",
		// The procedure must run once, although its second transaction can fail after the first has committed.
		`CREATE OR REPLACE PROCEDURE add_and_raise(item bigint, other bigint) LANGUAGE plpgsql AS $$
		BEGIN
			INSERT INTO items VALUES (item, 1);
			COMMIT;
			BEGIN
				DELETE FROM items WHERE id = item;
				RAISE 'undone';
			EXCEPTION WHEN raise_exception THEN
				UPDATE items SET amount = amount + 1 WHERE id = other;
			END;
		END $$`)
}

// triggerMismatches counts the ways in which the audit trail and the counters differ from the table.
const triggerMismatches = `SELECT
	(SELECT count(*) FROM items i FULL JOIN (SELECT item, sum(rows) AS rows, sum(delta) AS amount FROM item_audit
		GROUP BY item) a ON item = id
	WHERE (a.rows, a.amount) IS DISTINCT FROM ((id IS NOT NULL)::int, coalesce(i.amount, 0))) +
	((SELECT (count(*), coalesce(sum(amount), 0)) FROM items) <>
		(SELECT (coalesce(sum(rows), 0), coalesce(sum(amount), 0)) FROM item_counters))::int`

// Operate implements Workload.
func (w *Triggers) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	w.operations.Add(1)
	begin := []string{
		"", "BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ", "BEGIN ISOLATION LEVEL READ COMMITTED",
	}[random.IntN(4)]
	run := func(begin, statement string, arguments ...any) (check.Outcome, error) {
		return w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, statement, arguments...)
			return err
		})
	}
	passing := -1 - random.IntN(8)
	switch n := random.IntN(10); {
	case n == 0:
		var mismatches int
		outcome, _ := w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
			return conn.QueryRow(ctx, triggerMismatches).Scan(&mismatches)
		})
		if outcome == check.Committed && mismatches != 0 {
			w.violations.add(e, fmt.Sprintf("client %d saw %d mismatches after %q", id, mismatches, begin))
		}
	case n < 4:
		run(begin, "INSERT INTO items VALUES ($1, 5) ON CONFLICT (id) DO UPDATE SET amount = items.amount + 2", passing)
	case n < 6:
		run(begin, "UPDATE items SET amount = amount + 1 WHERE id BETWEEN $1::int AND $1::int + 2", passing)
	case n < 7:
		run(begin, "DELETE FROM items WHERE id = $1", passing)
	default:
		i := check.Insertion{Element: w.next.Add(1), Interval: check.Interval{Begin: e.now()}}
		var err error
		if n < 9 {
			i.Outcome, err = run(begin, "INSERT INTO items VALUES ($1, 3)", i.Element)
		} else if i.Outcome, err = run("", "CALL add_and_raise($1, $2)", i.Element, passing); err != nil {
			i.Outcome = check.Unknown
		}
		if check.SQLState(err) == "23505" {
			w.violations.add(e, fmt.Sprintf("item %d was inserted twice", i.Element))
		}
		i.End = e.now()
		w.insertions.add(e, i)
	}
}

// Finish implements Workload.
func (w *Triggers) Finish(ctx context.Context, e *Env) (err error) {
	w.sessions.close()
	if w.final, err = e.numbers(ctx, "SELECT id FROM items WHERE id > 0 ORDER BY id"); err != nil {
		return err
	}
	mismatches, err := e.numbers(ctx, triggerMismatches)
	if err == nil && mismatches[0] != 0 {
		w.violations.add(e, fmt.Sprintf("%d mismatches remain at the end", mismatches[0]))
	}
	return err
}

// Check implements Workload.
func (w *Triggers) Check() *check.Anomaly {
	if w.violations.len() > 0 {
		return &check.Anomaly{Name: "triggers disagree with their table", Explanation: w.violations.all}
	}
	if len(w.final) == 0 {
		return &check.Anomaly{Name: "no item was inserted"}
	}
	return check.Set(w.insertions.all, nil, w.final)
}

// Operations implements Workload.
func (w *Triggers) Operations() int { return int(w.operations.Load()) }
