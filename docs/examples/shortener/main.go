// Shortener is a web service that gives URLs short codes, which expire. See README.md.
package main

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"regexp"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

//go:embed schema.sql
var schema string

func main() {
	url := flag.String("url", "postgresql://postgres@127.0.0.1:26257/postgres", "connection string")
	address := flag.String("listen", "127.0.0.1:8000", "address of the web service")
	flag.Parse()
	if err := run(context.Background(), *url, *address); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, address string) error {
	pool, err := pgxpool.New(ctx, url)
	if err != nil {
		return err
	}
	defer pool.Close()
	_, err = pool.Exec(ctx, schema)
	if e, ok := errors.AsType[*pgconn.PgError](err); err != nil && (!ok || e.Code != "42P06") { // duplicate_schema
		return fmt.Errorf("creating the schema: %w", err)
	}

	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	base := "http://" + listener.Addr().String()
	fmt.Println("listening", base)
	fmt.Printf("Try: curl -d url=https://example.org -d ttl=1h %s\n", base)
	s := &service{&Links{pool}, base}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /{$}", s.shorten)
	mux.HandleFunc("GET /{code}", s.redirect)
	// The timeout also limits the retries. It must be longer than a failover.
	server := &http.Server{Handler: http.TimeoutHandler(mux, time.Minute, ""), ReadTimeout: time.Minute}
	return server.Serve(listener)
}

var (
	validURL  = regexp.MustCompile(`^https?://[^[:cntrl:]]+$`)
	validCode = regexp.MustCompile(`^[[:alnum:]]+$`)
)

type service struct {
	links *Links
	base  string
}

func (s *service) shorten(w http.ResponseWriter, r *http.Request) {
	target := r.FormValue("url")
	ttl, err := time.ParseDuration(cmp.Or(r.FormValue("ttl"), "720h"))
	if err != nil || ttl <= 0 || !validURL.MatchString(target) || !utf8.ValidString(target) {
		http.Error(w, "url must be an http:// or https:// address, and ttl must be a duration such as 1h",
			http.StatusBadRequest)
		return
	}
	code, err := s.links.Shorten(r.Context(), target, ttl)
	if err != nil {
		unavailable(w, err)
		return
	}
	fmt.Fprintf(w, "%s/%s\n", s.base, code)
}

func (s *service) redirect(w http.ResponseWriter, r *http.Request) {
	code := r.PathValue("code")
	if !validCode.MatchString(code) {
		http.NotFound(w, r)
		return
	}
	switch target, err := s.links.Resolve(r.Context(), code); {
	case errors.Is(err, pgx.ErrNoRows):
		http.NotFound(w, r)
	case err != nil:
		unavailable(w, err)
	default:
		http.Redirect(w, r, target, http.StatusFound)
	}
}

func unavailable(w http.ResponseWriter, err error) {
	log.Print(err)
	http.Error(w, "please try again", http.StatusServiceUnavailable)
}
