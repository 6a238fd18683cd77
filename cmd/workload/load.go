package workload

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// drain reads all rows of a result and returns their number.
func drain(rows pgx.Rows, err error) (int, error) {
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	count := 0
	for rows.Next() {
		count++
	}
	return count, rows.Err()
}

// execute runs each statement in its own transaction.
func execute(ctx context.Context, pool *pgxpool.Pool, statements ...string) error {
	for _, statement := range statements {
		if _, err := pool.Exec(ctx, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// copyTable loads a table with COPY. See NewRows for count and row.
func copyTable(
	ctx context.Context, pool *pgxpool.Pool, table string, count int, row func(b []byte, i int) []byte,
) error {
	return copyRows(ctx, pool, table, NewRows(count, row))
}

// copyRows fills a table.
func copyRows(ctx context.Context, pool *pgxpool.Pool, table string, rows *Rows) error {
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	tag, err := conn.Conn().PgConn().CopyFrom(ctx, rows, "COPY "+table+" FROM STDIN")
	if err != nil {
		return fmt.Errorf("COPY %s: %w", table, err)
	}
	if tag.RowsAffected() != int64(rows.count) {
		return fmt.Errorf("COPY %s: %d of %d rows", table, tag.RowsAffected(), rows.count)
	}
	return nil
}

// Rows is an io.Reader that generates rows in the text format of COPY on demand.
type Rows struct {
	count, next int
	row         func(b []byte, i int) []byte
	buffer      []byte
	read        int // bytes of buffer that have been read
}

// NewRows returns a reader of count rows. row appends row i, counted from 0, to b without a newline.
func NewRows(count int, row func(b []byte, i int) []byte) *Rows {
	return &Rows{count: count, row: row}
}

// Read implements io.Reader.
func (r *Rows) Read(p []byte) (int, error) {
	if r.read == len(r.buffer) {
		r.buffer, r.read = r.buffer[:0], 0
		for len(r.buffer) < len(p) && r.next < r.count {
			r.buffer = append(r.row(r.buffer, r.next), '\n')
			r.next++
		}
		if len(r.buffer) == 0 {
			return 0, io.EOF
		}
	}
	n := copy(p, r.buffer[r.read:])
	r.read += n
	return n, nil
}

// letters generates random strings cheaply by slicing one long random string.
type letters struct {
	random *rand.Rand
	pool   []byte
}

func newLetters(r *rand.Rand) *letters {
	t := &letters{random: r, pool: make([]byte, 16<<10)}
	const alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	for i := range t.pool {
		t.pool[i] = alphabet[r.IntN(len(alphabet))]
	}
	return t
}

// of returns a random string of the given length. The caller must not modify it.
func (t *letters) of(length int) []byte {
	begin := t.random.IntN(len(t.pool) - length)
	return t.pool[begin : begin+length]
}
