//go:build integration

package indexes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

var isolationLevels = []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}

const bookings = `DROP TABLE IF EXISTS bookings; CREATE EXTENSION IF NOT EXISTS btree_gist;
CREATE TABLE bookings (id serial PRIMARY KEY, room int, during int4range, EXCLUDE USING gist (room WITH =, during
    WITH &&))`

func book(room, from, to int) string {
	return fmt.Sprintf("INSERT INTO bookings (room, during) VALUES (%d, '[%d,%d)')", room, from, to)
}

// outcome runs statements, and returns the last command tag or the SQLSTATE. It may be called from any goroutine.
func outcome(c *pgx.Conn, text string) string {
	results, err := c.PgConn().Exec(context.Background(), text).ReadAll()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	} else if err != nil {
		return err.Error()
	}
	return results[len(results)-1].CommandTag.String()
}

// TestExclusionWaits checks that a writer waits for another transaction if their rows conflict, and only then.
func TestExclusionWaits(t *testing.T) {
	n := start(t)
	first, second := connect(t, n), connect(t, n)
	for _, level := range isolationLevels {
		run(t, first, bookings)
		run(t, first, "BEGIN ISOLATION LEVEL %s; %s", level, book(1, 10, 20))
		sqltest.Script(t, second, `
			BEGIN ISOLATION LEVEL `+level+` -> BEGIN
			SELECT count(*) FROM bookings -> (0)
			`+book(1, 20, 30)+` -> INSERT 0 1
			`+book(1, 5, 10)+` -> INSERT 0 1
			`+book(2, 10, 20)+` -> INSERT 0 1
			SAVEPOINT s -> SAVEPOINT
			SET LOCAL lock_timeout = 20; `+book(1, 12, 13)+` -> 55P03
			ROLLBACK TO s -> ROLLBACK`)
		run(t, first, "COMMIT")
		skipped := "40001" // Above READ COMMITTED, the conflicting row is not in the snapshot.
		if level == "READ COMMITTED" {
			skipped = "INSERT 0 0"
		}
		sqltest.Script(t, second, book(1, 12, 13)+` -> 23P01
			ROLLBACK TO s -> ROLLBACK
			`+book(1, 12, 13)+` ON CONFLICT DO NOTHING -> `+skipped+`
			ROLLBACK -> ROLLBACK`)
	}
}

// TestExclusionUnderConcurrency lets writers at all isolation levels compete for the same rooms.
func TestExclusionUnderConcurrency(t *testing.T) {
	seed := tier.Seed(t)
	n := start(t)
	c := connect(t, n)
	run(t, c, bookings)
	var writers sync.WaitGroup
	for i := range 6 {
		conn, random := connect(t, n), rand.New(rand.NewPCG(seed, uint64(i)))
		writers.Go(func() {
			for step := range 60 * *rounds {
				// All writers move through time together, so that most of their attempts collide.
				room, from := step%2, 3*step+random.IntN(6)
				statement, conflict := book(room, from, from+1+random.IntN(5)), "23P01"
				switch random.IntN(4) {
				case 0:
					statement, conflict = statement+" ON CONFLICT DO NOTHING", "COMMIT"
				case 1:
					statement = fmt.Sprintf("UPDATE bookings SET during = during + '[%d,%d)' WHERE during @> %[1]d",
						from, from+4)
				}
				got := outcome(conn, "BEGIN ISOLATION LEVEL "+isolationLevels[i%3]+"; "+statement+"; COMMIT")
				if !slices.Contains([]string{"COMMIT", conflict, "40001", "40P01"}, got) {
					t.Errorf("%s: %s", statement, got)
				}
				outcome(conn, "ROLLBACK")
			}
		})
	}
	writers.Wait()
	sqltest.Script(t, c, `
		SET enable_indexscan = off; SET enable_bitmapscan = off -> SET
		SELECT count(*) > 30 FROM bookings -> (t)
		SELECT count(*) FROM bookings a JOIN bookings b USING (room) WHERE a.id < b.id AND a.during && b.during -> (0)
		SELECT count(*) FROM cairn.check() -> (0)`)
}

// TestDeferrableKeyAtMixedLevels checks that a transaction that has checked a key excludes another one with the same
// key until it ends, for every pair of isolation levels.
func TestDeferrableKeyAtMixedLevels(t *testing.T) {
	n := start(t)
	first, second := connect(t, n), connect(t, n)
	run(t, first, "CREATE TABLE seats (seat int PRIMARY KEY DEFERRABLE)")
	for i, earlier := range isolationLevels {
		for j, later := range isolationLevels {
			insert := fmt.Sprintf("INSERT INTO seats VALUES (%d%d)", i, j)
			run(t, first, "BEGIN ISOLATION LEVEL %s; %s", earlier, insert)
			sqltest.Script(t, second, `
				BEGIN ISOLATION LEVEL `+later+` -> BEGIN
				SELECT 1 -> (1)
				SAVEPOINT s -> SAVEPOINT
				SET LOCAL lock_timeout = 20; `+insert+` -> 55P03
				ROLLBACK TO s -> ROLLBACK`)
			run(t, first, "COMMIT")
			if got := outcome(second, insert+"; COMMIT"); got != "23505" && got != "40001" {
				t.Errorf("%s after %s: %s", later, earlier, got)
			}
			run(t, second, "ROLLBACK")
		}
	}
	sqltest.Script(t, first, `
		SELECT count(*), count(DISTINCT seat) FROM seats -> (9,9)
		SELECT count(*) FROM cairn.check() -> (0)`)
}
