// Package origin gives a new cluster of cairntest or "cairn sim" the data of a backup or of a running cluster.
//
//	running cluster ─ cairn.backup ─→ staging location ─┐
//	existing backup ────────────────────────────────────┴→ [local copy] ─ cairn.restore ─→ database postgres
//
// Only one database is restored, so the schedules, settings and passwords of its cluster stay behind.
package origin

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/bulkio/objectstore"
)

// Source names a database, either in a backup or in a running cluster. The zero value names none.
type Source struct {
	// Backup is the location of a backup: a directory or an s3:// URL.
	Backup string
	// Database selects a database from the backup of a whole cluster.
	Database string
	// AsOf is the timestamp to restore, as in "2027-03-01 09:59:00+01". The default is the latest possible one.
	AsOf string
	// Passphrase is that of an encrypted backup.
	Passphrase string

	// URL connects to a branch or any other database of a running cluster, as a superuser.
	URL string
	// Staging is a location that the nodes of that cluster and this process can both read and write. An encrypted
	// backup lies below it for a while. If URL names this machine, the default is the directory for temporary files.
	Staging string
}

func (s Source) check() error {
	switch {
	case (s.Backup == "") == (s.URL == ""):
		return errors.New("the initial data needs either a backup or the URL of a database")
	case s.URL != "" && s.Database+s.AsOf+s.Passphrase != "":
		return errors.New("a database, a time and a passphrase apply only to a backup; " +
			`for an earlier state of a running cluster, use "cairn branch create --as-of" first`)
	case s.Backup != "" && s.Staging != "":
		return errors.New("a staging location applies only to the URL of a database")
	}
	return nil
}

// Data is a backup that is ready to be restored. It is not safe for concurrent use.
type Data struct {
	// Opened is a real time that follows all timestamps in the data.
	Opened time.Time

	source Source
	// temporary has the locations that Close deletes.
	temporary []string
}

// Open takes a backup if the source is a running cluster. The caller must close the result.
func Open(ctx context.Context, s Source) (*Data, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	d := &Data{source: s}
	if s.URL == "" {
		d.source.Backup = absolute(s.Backup)
	} else if err := d.backUp(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("copying the initial data: %w", err), d.Close())
	}
	d.Opened = time.Now()
	return d, nil
}

func absolute(location string) string {
	if whole, err := filepath.Abs(location); err == nil && !strings.Contains(location, "://") {
		return whole
	}
	return location
}

// temporaryBelow returns a new location that Close will delete.
func (d *Data) temporaryBelow(parent string) string {
	base, query, hasQuery := strings.Cut(absolute(parent), "?")
	location := strings.TrimSuffix(base, "/") + "/cairn-origin-" + rand.Text()
	if hasQuery {
		location += "?" + query
	}
	d.temporary = append(d.temporary, location)
	return location
}

// cleanupTimeout limits the cancellation of a backup, and the deletion of its files.
const cleanupTimeout = 5 * time.Minute

func (d *Data) backUp(ctx context.Context) error {
	config, err := pgx.ParseConfig(d.source.URL)
	if err != nil {
		return err
	}
	local := config.Host == "localhost" || net.ParseIP(config.Host).IsLoopback() || filepath.IsAbs(config.Host)
	if d.source.Staging == "" && !local {
		return fmt.Errorf("a staging location is needed, because %s is another machine", config.Host)
	}
	conn, err := connect(ctx, config)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	s := &d.source
	s.Backup, s.Passphrase = d.temporaryBelow(cmp.Or(s.Staging, os.TempDir())), rand.Text()
	job, err := runJob(ctx, conn, "cairn.backup($1, database => current_database()::text, passphrase => $2)",
		s.Backup, s.Passphrase)
	if job != 0 && ctx.Err() != nil {
		return errors.Join(err, cancelJob(config, job))
	}
	return err
}

// connect opens a session in which the owner of the database has no say in what names mean.
func connect(ctx context.Context, config *pgx.ConnConfig) (*pgx.Conn, error) {
	config = config.Copy()
	config.RuntimeParams["dialect"], config.RuntimeParams["search_path"] = "postgres", "pg_catalog"
	config.RuntimeParams["statement_timeout"] = "0"
	return pgx.ConnectConfig(ctx, config)
}

// runJob calls a function that starts a job, and waits for that.
func runJob(ctx context.Context, conn *pgx.Conn, call string, arguments ...any) (job int64, err error) {
	if err = conn.QueryRow(ctx, "SELECT "+call, arguments...).Scan(&job); err == nil {
		_, err = conn.Exec(ctx, "SELECT cairn.await_job($1)", job)
	}
	return job, err
}

func cancelJob(config *pgx.ConnConfig, job int64) error {
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	conn, err := connect(ctx, config)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, "SELECT cairn.cancel_job($1)", job)
	return err
}

// Download copies the files of a bucket to a temporary directory. A cluster in virtual time needs that, because its
// time stands still while any goroutine waits for a real network.
func (d *Data) Download(ctx context.Context) error {
	remote := d.source.Backup
	if !strings.HasPrefix(remote, "s3:") {
		return nil
	}
	d.source.Backup = d.temporaryBelow(os.TempDir())
	local, err := objectstore.Open(d.source.Backup)
	if err != nil {
		return err
	}
	defer local.Close()
	return eachFile(ctx, remote, func(s objectstore.Store, name string, size int64) error {
		content, err := s.Read(ctx, name, 0, max(size, 1))
		if objectstore.IsMissing(err) {
			return nil // Its backup has just expired. The restore fails if it needs the file.
		} else if err != nil {
			return err
		}
		return local.Put(ctx, name, content)
	})
}

func eachFile(
	ctx context.Context, location string, visit func(_ objectstore.Store, name string, size int64) error,
) error {
	store, err := objectstore.Open(location)
	if err != nil {
		return err
	}
	defer store.Close()
	for pending := []string{""}; len(pending) > 0; pending = pending[1:] {
		entries, err := store.List(ctx, pending[0])
		if err != nil {
			return err
		}
		for _, e := range entries {
			name := path.Join(pending[0], e.Name)
			if e.IsDirectory {
				pending = append(pending, name)
			} else if err := visit(store, name, e.Size); err != nil {
				return err
			}
		}
	}
	return nil
}

// Restore fills the database postgres of a new cluster, to which config connects as a superuser. It keeps the jobs of
// pg_cron from running there.
func (d *Data) Restore(ctx context.Context, config *pgx.ConnConfig) error {
	conn, err := connect(ctx, config)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, "ALTER ROLE postgres SET cron.launch_active_jobs = off"); err != nil {
		return err
	}
	s := &d.source
	_, err = runJob(ctx, conn, `cairn.restore($1, database => nullif($2, ''), passphrase => nullif($3, ''),
		as_of => nullif($4, '')::timestamptz, into_database => 'postgres')`, s.Backup, s.Database, s.Passphrase, s.AsOf)
	if err != nil {
		return fmt.Errorf("restoring the initial data: %w", err)
	}
	return nil
}

// Close deletes the files that Open and Download have made. Later calls do nothing.
func (d *Data) Close() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	remove := func(s objectstore.Store, name string, _ int64) error { return s.Delete(ctx, name) }
	for _, location := range d.temporary {
		if filepath.IsAbs(location) {
			err = errors.Join(err, os.RemoveAll(location))
		} else {
			err = errors.Join(err, eachFile(ctx, location, remove))
		}
	}
	d.temporary = nil
	return err
}
