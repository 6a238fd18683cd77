package main

import (
	"context"
	"log"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

// idempotent retries after conflicts, lost connections and unknown outcomes. It suits only work that may commit twice.
var idempotent = retry.Options{
	Reconnect:  true,
	Idempotent: true,
	OnRetry:    func(a retry.Attempt) { log.Print("retrying after: ", a.Err) },
}

// Store keeps books as JSON documents. It is safe for concurrent use.
type Store struct{ pool *pgxpool.Pool }

// Book holds the fields that this program knows. A document may have others, which its updates preserve.
type Book struct {
	ID      uuid.UUID `json:"-"`
	Title   string    `json:"title"`
	Authors []string  `json:"authors"`
	Tags    []string  `json:"tags,omitempty"`
}

// Add stores a book in the new format. It does nothing if the ID exists.
func (s *Store) Add(ctx context.Context, book Book) error {
	return s.exec(ctx, `INSERT INTO documents.books VALUES ($1, $2) ON CONFLICT (id) DO NOTHING`, book.ID, book)
}

// AddTag adds a tag unless the book has it. The server changes the document, so no concurrent change is overwritten.
func (s *Store) AddTag(ctx context.Context, id uuid.UUID, tag string) error {
	return s.exec(ctx, `
		UPDATE documents.books
		SET body = jsonb_set(body, '{tags}', coalesce(body -> 'tags', '[]') || to_jsonb($2::text))
		WHERE id = $1 AND NOT coalesce(body -> 'tags', '[]') ? $2`, id, tag)
}

// ByAuthor returns the books of an author, whichever format they have.
func (s *Store) ByAuthor(ctx context.Context, author string) (books []Book, err error) {
	err = retry.Statement(ctx, idempotent, func() (err error) {
		rows, _ := s.pool.Query(ctx, `SELECT id, body FROM documents.books WHERE body @> $1 OR body @> $2`,
			map[string]any{"author": author}, map[string]any{"authors": []string{author}})
		books, err = pgx.CollectRows(rows, scanBook) // It also reports the error of Query.
		return err
	})
	return books, err
}

func scanBook(row pgx.CollectableRow) (Book, error) {
	var id uuid.UUID
	var stored struct {
		Book
		Author string `json:"author"` // of the old format
	}
	err := row.Scan(&id, &stored)
	stored.ID = id
	if stored.Author != "" {
		stored.Authors = []string{stored.Author}
	}
	return stored.Book, err
}

// Migrate replaces the field "author" with the array "authors" in all documents, and then forbids the old format. It
// calls progress after each batch. All clients must already write the new format. If it is interrupted, run it again.
func (s *Store) Migrate(ctx context.Context, progress func(last uuid.UUID)) error {
	const batch = 25
	for last := uuid.Nil; ; progress(last) {
		var ids []uuid.UUID
		err := retry.Statement(ctx, idempotent, func() (err error) {
			// Batches overlap by one document, so that the first one can include the lowest possible ID.
			rows, _ := s.pool.Query(ctx, `SELECT id FROM documents.books WHERE id >= $1 ORDER BY id LIMIT $2`, last,
				batch)
			ids, err = pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
			return err
		})
		if err != nil {
			return err
		}
		err = s.exec(ctx, `
			UPDATE documents.books
			SET body = body - 'author' || jsonb_build_object('authors', jsonb_build_array(body -> 'author'))
			WHERE id = ANY ($1) AND body ? 'author'`, ids)
		if err != nil {
			return err
		}
		if len(ids) < batch {
			return s.requireNewFormat(ctx)
		}
		last = ids[len(ids)-1]
	}
}

// requireNewFormat adds a constraint in two steps, so that writers are not blocked while the documents are checked.
func (s *Store) requireNewFormat(ctx context.Context) error {
	err := s.exec(ctx, `
		ALTER TABLE documents.books DROP CONSTRAINT IF EXISTS new_format,
		ADD CONSTRAINT new_format CHECK (body ? 'authors' AND NOT body ? 'author') NOT VALID`)
	if err != nil {
		return err
	}
	return s.exec(ctx, `ALTER TABLE documents.books VALIDATE CONSTRAINT new_format`)
}

// exec runs an idempotent statement.
func (s *Store) exec(ctx context.Context, sql string, arguments ...any) error {
	return retry.Statement(ctx, idempotent, func() error {
		_, err := s.pool.Exec(ctx, sql, arguments...)
		return err
	})
}
