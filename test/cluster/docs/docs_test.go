//go:build integration

// Package docs checks README.md and the pages in docs. The code blocks of a page that are marked "sql" must run, in
// order, in a new database. Each statement in a block marked "sql refused" must fail with 0A000. Links and the names of
// source files must refer to files that exist.
package docs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/test/cluster"
)

// block is a fenced code block of a page.
type block struct {
	line    int
	section string // the nearest heading above the block
	kind    string // the text after the opening fence
	text    string
}

func readBlocks(t *testing.T, name string) []block {
	t.Helper()
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var blocks []block
	var open *block
	var section string
	for i, line := range strings.Split(string(content), "\n") {
		fence, isFence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case isFence && open == nil:
			open = &block{line: i + 1, section: section, kind: fence}
		case isFence:
			blocks = append(blocks, *open)
			open = nil
		case open != nil:
			open.text += line + "\n"
		case strings.HasPrefix(line, "#"):
			section = strings.TrimLeft(line, "# ")
		}
	}
	return blocks
}

// root is the top-level directory of the repository.
const root = "../../.."

// pages returns the paths of README.md and of all pages in docs.
func pages(t *testing.T) []string {
	t.Helper()
	all := []string{filepath.Join(root, "README.md")}
	err := filepath.WalkDir(filepath.Join(root, "docs"), func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".md" {
			all = append(all, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestDocumentedStatements(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	admin := node.Connect(t)
	for i, page := range pages(t) {
		t.Run(filepath.Base(page), func(t *testing.T) {
			database := fmt.Sprintf("page_%d", i)
			if _, err := admin.Exec(ctx, "CREATE DATABASE "+database); err != nil {
				t.Fatal(err)
			}
			u, err := url.Parse(node.URL())
			if err != nil {
				t.Fatal(err)
			}
			u.Path = "/" + database
			conn, err := pgx.Connect(ctx, u.String())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close(ctx)
			for _, b := range readBlocks(t, page) {
				switch b.kind {
				case "sql":
					if _, err := conn.PgConn().Exec(ctx, b.text).ReadAll(); err != nil {
						t.Errorf("line %d: %v", b.line, err)
					}
				case "sql refused":
					refused(t, ctx, conn, b)
				}
			}
		})
	}
}

// refused checks that each line of a block, which is one statement, fails with 0A000.
func refused(t *testing.T, ctx context.Context, conn *pgx.Conn, b block) {
	t.Helper()
	for _, line := range strings.Split(strings.TrimSpace(b.text), "\n") {
		_, err := conn.PgConn().Exec(ctx, line).ReadAll()
		if pgErr, ok := errors.AsType[*pgconn.PgError](err); !ok || pgErr.Code != "0A000" {
			t.Errorf("line %d: %s\n\tgives %v, not 0A000", b.line, line, err)
		}
	}
}

// TestBlocksAreSQL checks that readBlocks finds the examples of the SQL reference, and that PostgreSQL's grammar
// accepts them.
func TestBlocksAreSQL(t *testing.T) {
	found := 0
	for _, b := range readBlocks(t, "../../../docs/reference/sql.md") {
		if !strings.HasPrefix(b.kind, "sql") {
			continue
		}
		found++
		if b.kind == "sql" {
			if _, err := postgres.Parse(b.text); err != nil {
				t.Errorf("line %d: %v", b.line, err)
			}
		}
	}
	if found < 5 {
		t.Errorf("docs/reference/sql.md has only %d blocks of SQL", found)
	}
}
