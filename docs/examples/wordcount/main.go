// Wordcount imports CSV files, counts their words in one distributed query, and exports the result as Parquet. See
// README.md.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

//go:embed schema.sql
var schema string

func main() {
	url := flag.String("url", "postgresql://postgres@127.0.0.1:26257/postgres", "connection string")
	dir := flag.String("dir", "", "directory for the files, which all nodes must share (default a new temporary one)")
	flag.Parse()
	if err := run(context.Background(), *url, *dir); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute) // This also limits the retries.
	defer cancel()
	pool, err := pgxpool.New(ctx, url)
	if err != nil {
		return err
	}
	defer pool.Close()
	_, err = pool.Exec(ctx, schema)
	if e, ok := errors.AsType[*pgconn.PgError](err); err != nil && (!ok || e.Code != "42P06") { // duplicate_schema
		return fmt.Errorf("creating the schema: %w", err)
	}

	if dir == "" {
		if dir, err = os.MkdirTemp("", "wordcount"); err != nil {
			return err
		}
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	input, output := filepath.Join(dir, "input"), filepath.Join(dir, "output")
	if _, err := os.Stat(input); errors.Is(err, os.ErrNotExist) {
		if err := writeBooks(input); err != nil {
			return err
		}
	}
	batch := &Batch{pool, input, output}
	return batch.Run(ctx)
}

// writeBooks writes six files of invented words, whose frequencies follow Zipf's law as those of a language do.
func writeBooks(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	syllables := []string{"ka", "ir", "no", "ste", "mu", "ri", "dge", "lo"}
	ranks := rand.NewZipf(rand.New(rand.NewPCG(1, 2)), 1.2, 2, 4000)
	for book := 1; book <= 6; book++ {
		content := []byte("book,line,text\n")
		for line := 1; line <= 2000; line++ {
			words := make([]string, 10)
			for i := range words {
				for rank := ranks.Uint64() + 1; rank > 0; rank /= 8 {
					words[i] += syllables[rank%8]
				}
			}
			content = fmt.Appendf(content, "%d,%d,\"%s, %s.\"\n", book, line, strings.ToUpper(words[0]),
				strings.Join(words[1:], " "))
		}
		name := filepath.Join(dir, fmt.Sprintf("book-%d.csv", book))
		if err := os.WriteFile(name, content, 0o644); err != nil {
			return err
		}
		fmt.Println("wrote", name)
	}
	return nil
}
