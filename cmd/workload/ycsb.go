package workload

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// These are YCSB's default row size and maximum scan length (B. F. Cooper et al., "Benchmarking Cloud Serving Systems
// with YCSB").
const (
	ycsbFields    = 10
	ycsbFieldSize = 100
	ycsbScan      = 100
)

// YCSB is a workload of the Yahoo! Cloud Serving Benchmark. It accesses rows of 1 kB with a Zipfian distribution.
type YCSB struct {
	mix ycsbMix

	existing int64        // rows at the start of the run
	inserted atomic.Int64 // next row number to insert
	zipf     *zipf
}

// ycsbMix gives the percentage of each kind of operation. The remaining operations are reads.
type ycsbMix struct {
	update, insert, scan, modify int
	latest                       bool // reads prefer recently inserted rows
}

var ycsbMixes = map[string]ycsbMix{
	"a": {update: 50},
	"b": {update: 5},
	"c": {},
	"d": {insert: 5, latest: true},
	"e": {insert: 5, scan: 95},
	"f": {modify: 50},
}

// NewYCSB returns the workload for a letter from a to f.
func NewYCSB(letter string) (*YCSB, error) {
	mix, ok := ycsbMixes[strings.ToLower(letter)]
	if !ok {
		return nil, fmt.Errorf("YCSB has the workloads a to f, not %q", letter)
	}
	return &YCSB{mix: mix}, nil
}

// ycsbKey returns the key of a row. Consecutive numbers are hashed to distant keys.
func ycsbKey(number int64) string { return fmt.Sprintf("user%020d", scramble(uint64(number))) }

func scramble(v uint64) uint64 {
	h := fnv.New64a()
	var bytes [8]byte
	for i := range bytes {
		bytes[i] = byte(v >> (8 * i))
	}
	h.Write(bytes[:])
	return h.Sum64()
}

// LoadYCSB creates the YCSB table and loads the given number of rows. It first drops an existing table with the same
// name.
func LoadYCSB(ctx context.Context, pool *pgxpool.Pool, rows int) error {
	columns := make([]string, ycsbFields)
	for i := range columns {
		columns[i] = fmt.Sprintf("field%d TEXT", i)
	}
	if err := execute(ctx, pool, "DROP TABLE IF EXISTS usertable",
		"CREATE TABLE usertable (ycsb_key VARCHAR(255) PRIMARY KEY, "+strings.Join(columns, ", ")+")"); err != nil {
		return err
	}
	text := newLetters(rand.New(rand.NewPCG(1, 1)))
	if err := copyTable(ctx, pool, "usertable", rows, func(b []byte, i int) []byte {
		b = append(b, ycsbKey(int64(i))...)
		for range ycsbFields {
			b = append(append(b, '\t'), text.of(ycsbFieldSize)...)
		}
		return b
	}); err != nil {
		return err
	}
	return execute(ctx, pool, "ANALYZE usertable")
}

// start implements Workload.
func (y *YCSB) start(ctx context.Context, c *client) (operation, error) {
	if c.number == 0 {
		if err := c.pool.QueryRow(ctx, "SELECT count(*) FROM usertable").Scan(&y.existing); err != nil ||
			y.existing == 0 {
			return nil, errors.Join(errMissing, err)
		}
		y.inserted.Store(y.existing)
		y.zipf = newZipf(y.existing, 0.99)
	}
	text := newLetters(c.random)
	return func(ctx context.Context) (string, error) {
		dice := c.random.IntN(100)
		for _, kind := range []struct {
			name  string
			share int
			run   func(context.Context, *client, *letters) error
		}{{"update", y.mix.update, y.update}, {"insert", y.mix.insert, y.insert}, {"scan", y.mix.scan, y.scan},
			{"modify", y.mix.modify, y.modify}} {
			dice -= kind.share
			if dice < 0 {
				return kind.name, kind.run(ctx, c, text)
			}
		}
		return "read", y.read(ctx, c)
	}, nil
}

// pick returns the number of a row to work on.
func (y *YCSB) pick(c *client) int64 {
	rank := y.zipf.next(c.random)
	if y.mix.latest {
		return max(y.inserted.Load()-1-rank, 0)
	}
	return int64(scramble(uint64(rank)) % uint64(y.existing))
}

func (y *YCSB) read(ctx context.Context, c *client) error {
	number := y.pick(c)
	return c.statement(ctx, func() error {
		found, err := drain(c.pool.Query(ctx, "SELECT * FROM usertable WHERE ycsb_key = $1", ycsbKey(number)))
		// A row that was inserted during the run may not be committed yet.
		if err == nil && found != 1 && number < y.existing {
			return fmt.Errorf("row %d was found %d times", number, found)
		}
		return err
	})
}

func (y *YCSB) update(ctx context.Context, c *client, text *letters) error {
	key := ycsbKey(y.pick(c))
	statement := fmt.Sprintf("UPDATE usertable SET field%d = $2 WHERE ycsb_key = $1", c.random.IntN(ycsbFields))
	return c.statement(ctx, func() error {
		_, err := c.pool.Exec(ctx, statement, key, string(text.of(ycsbFieldSize)))
		return err
	})
}

func (y *YCSB) insert(ctx context.Context, c *client, text *letters) error {
	values := []any{ycsbKey(y.inserted.Add(1) - 1)}
	statement := "INSERT INTO usertable VALUES ($1"
	for i := range ycsbFields {
		statement += fmt.Sprintf(", $%d", i+2)
		values = append(values, string(text.of(ycsbFieldSize)))
	}
	// An interrupted run may have left rows with numbers above the row count.
	statement += ") ON CONFLICT DO NOTHING"
	return c.statement(ctx, func() error {
		_, err := c.pool.Exec(ctx, statement, values...)
		return err
	})
}

func (y *YCSB) scan(ctx context.Context, c *client, _ *letters) error {
	key, limit := ycsbKey(y.pick(c)), 1+c.random.IntN(ycsbScan)
	return c.statement(ctx, func() error {
		_, err := drain(
			c.pool.Query(ctx, "SELECT * FROM usertable WHERE ycsb_key >= $1 ORDER BY ycsb_key LIMIT $2", key, limit))
		return err
	})
}

// modify reads a row and changes it in one transaction.
func (y *YCSB) modify(ctx context.Context, c *client, text *letters) error {
	key := ycsbKey(y.pick(c))
	statement := fmt.Sprintf("UPDATE usertable SET field%d = $2 WHERE ycsb_key = $1", c.random.IntN(ycsbFields))
	return c.transaction(ctx, func(tx pgx.Tx) error {
		if _, err := drain(tx.Query(ctx, "SELECT * FROM usertable WHERE ycsb_key = $1", key)); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, statement, key, string(text.of(ycsbFieldSize)))
		return err
	})
}

// zipf generates Zipf-distributed ranks starting at 0 (J. Gray et al., "Quickly Generating Billion-Record Synthetic
// Databases"). It is safe for concurrent use.
type zipf struct {
	n                       int64
	theta, alpha, zeta, eta float64
}

func newZipf(n int64, theta float64) *zipf {
	z := &zipf{n: n, theta: theta, alpha: 1 / (1 - theta)}
	for i := int64(1); i <= n; i++ {
		z.zeta += 1 / math.Pow(float64(i), theta)
	}
	z.eta = (1 - math.Pow(2/float64(n), 1-theta)) / (1 - (1+math.Pow(0.5, theta))/z.zeta)
	return z
}

func (z *zipf) next(r *rand.Rand) int64 {
	u := r.Float64()
	switch scaled := u * z.zeta; {
	case scaled < 1:
		return 0
	case scaled < 1+math.Pow(0.5, z.theta):
		return min(1, z.n-1)
	}
	return min(int64(float64(z.n)*math.Pow(z.eta*u-z.eta+1, z.alpha)), z.n-1)
}
