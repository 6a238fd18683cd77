package container

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// found implements node.Config.Found.
func (e *Environment) found(ctx context.Context, c node.Config) error {
	own, store := filepath.Dir(c.StoreDir), c.StoreDir
	c.StoreDir = filepath.Join(own, unfinishedDir)
	c.Logger.Info("creating a new cluster", "user", e.User, "database", e.Database, "locale", e.Collate)
	if err := e.initialize(ctx, c); err != nil {
		return &node.HintError{
			Err:  fmt.Errorf("initializing the cluster: %w", errors.Join(err, removeLeftovers(own))),
			Hint: "nothing was kept, so the next start begins again",
		}
	}
	if err := os.Rename(store, filepath.Join(own, replacedDir)); err != nil {
		return err
	}
	if err := os.Rename(c.StoreDir, store); err != nil {
		return err
	}
	return errors.Join(engine.SyncDir(vfs.Default, own), removeLeftovers(own))
}

// initialize creates the store of c. The node listens only on sockets in a private directory, and trusts its clients.
func (e *Environment) initialize(ctx context.Context, c node.Config) error {
	sockets, err := os.MkdirTemp("", "cairn-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(sockets)
	c.Reload, c.ChartInterval = nil, 0
	address := c.Confine(sockets)
	n, err := node.Start(ctx, c)
	if err != nil {
		return err
	}
	scripts, err := e.setUp(ctx, address)
	if err == nil {
		err = e.runScripts(ctx, c.Logger, sockets, scripts)
	}
	if err != nil {
		return errors.Join(err, n.Close())
	}
	return n.Stop(ctx)
}

// setUp creates the user and the database. It returns the names of the scripts in the order in which the shell of
// PostgreSQL's image would list them.
func (e *Environment) setUp(ctx context.Context, address string) (scripts []string, _ error) {
	conn, err := pgx.Connect(ctx, address)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	if err := e.createUserAndDatabase(ctx, conn); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(e.Scripts)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		scripts = append(scripts, entry.Name())
	}
	rows, _ := conn.Query(ctx, `SELECT name FROM unnest($1::text[]) name WHERE name NOT LIKE '.%'
		ORDER BY name COLLATE "en_US.utf8"`, scripts)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

func (e *Environment) createUserAndDatabase(ctx context.Context, conn *pgx.Conn) error {
	verifier, err := catalog.StoredPassword(e.Password) // The password itself must not reach a log.
	if err != nil {
		return err
	}
	user, database := pgx.Identifier{e.User}.Sanitize(), pgx.Identifier{e.Database}.Sanitize()
	statements := []string{"ALTER ROLE " + user + " PASSWORD '" + verifier + "'"}
	if e.User != catalog.DefaultSuperuserName {
		statements = slices.Insert(statements, 0,
			"CREATE ROLE "+user+" LOGIN SUPERUSER CREATEDB CREATEROLE REPLICATION BYPASSRLS")
	}
	if e.Database != catalog.DefaultDatabaseName && e.Database != catalog.Template1Name {
		statements = append(statements, "CREATE DATABASE "+database+" OWNER "+user)
	}
	if e.TimeZone != "" {
		statements = append(statements, "ALTER ROLE ALL SET timezone = "+bind.QuoteString(e.TimeZone))
	}
	for _, statement := range statements {
		if _, err := conn.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// scriptPrelude stops a script at its first error, and defines the two names that scripts for PostgreSQL's image use
// to run psql.
const scriptPrelude = `set -e -o pipefail
psql=(psql --no-psqlrc --no-password --set=ON_ERROR_STOP=1 --dbname="$POSTGRES_DB")
docker_process_sql() { "${psql[@]}" "$@"; }
`

// scriptKinds maps the suffix of a script to the shell command that runs it as $0.
var scriptKinds = map[string]string{
	".sh":      `if [ -x "$0" ]; then "$0"; else source "$0"; fi`,
	".sql":     `docker_process_sql --file="$0"`,
	".sql.gz":  `gzip --decompress --stdout "$0" | docker_process_sql`,
	".sql.xz":  `xz --decompress --stdout "$0" | docker_process_sql`,
	".sql.zst": `zstd --decompress --stdout "$0" | docker_process_sql`,
}

// runScripts runs the scripts until one fails.
func (e *Environment) runScripts(ctx context.Context, logger *slog.Logger, sockets string, names []string) error {
	for _, name := range names {
		path, line := filepath.Join(e.Scripts, name), ""
		for suffix, command := range scriptKinds {
			if strings.HasSuffix(path, suffix) {
				line = command
			}
		}
		if line == "" {
			logger.Info("skipping a file that is not a script", "file", path)
			continue
		}
		logger.Info("running a script", "file", path)
		command := exec.CommandContext(ctx, "bash", "-c", scriptPrelude+line, path)
		command.Env = append(command.Environ(), "PGHOST="+sockets, "PGPORT="+node.ConfinedPort, "PGUSER="+e.User,
			"POSTGRES_USER="+e.User, "POSTGRES_DB="+e.Database)
		command.Stdout, command.Stderr = os.Stdout, os.Stderr
		command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) }
		if err := command.Run(); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}
