package workload

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// drain reads all rows of an answer and returns how many there were.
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

// execute runs statements, each by itself.
func execute(ctx context.Context, pool *pgxpool.Pool, statements ...string) error {
	for _, statement := range statements {
		if _, err := pool.Exec(ctx, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// copyTable fills a table with rows as NewRows makes them.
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

// Rows is the text form of rows for COPY, made as it is read.
type Rows struct {
	count, next int
	row         func(b []byte, i int) []byte
	buffer      []byte
	read        int // what of the buffer was read
}

// NewRows returns count rows. row appends the one of a number, from 0, to b,
// without the end of its line.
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

// letters gives random text cheaply: parts of a long one.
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

// of returns length letters; they must not be changed.
func (t *letters) of(length int) []byte {
	begin := t.random.IntN(len(t.pool) - length)
	return t.pool[begin : begin+length]
}
