// Package mariadb starts temporary MariaDB servers as the reference for the MySQL dialect. It uses Debian's package,
// configured with the defaults of MySQL 8 where possible.
package mariadb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"

	_ "github.com/go-sql-driver/mysql" // the driver

	"github.com/cairndb/cairn/test/harness/child"
	"github.com/cairndb/cairn/test/harness/wait"
)

const (
	program = "/usr/sbin/mariadbd"
	// collation is MariaDB's closest equivalent of utf8mb4_0900_ai_ci.
	collation = "utf8mb4_uca1400_nopad_ai_ci"
	mode      = "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE," +
		"ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION"
)

// Server is a running server.
type Server struct {
	port, dir string
	process   *exec.Cmd
}

// Start starts a new server and waits until it accepts connections. The server does not sync its writes.
func Start(ctx context.Context) (_ *Server, err error) {
	if _, err := os.Stat(program); err != nil {
		return nil, errors.New("MariaDB is missing; `make deps` installs it (Debian: mariadb-server)")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s := &Server{port: strconv.Itoa(l.Addr().(*net.TCPAddr).Port)}
	l.Close()
	if s.dir, err = os.MkdirTemp("", "cairn-mariadb-*"); err != nil {
		return nil, err
	}
	flags := []string{
		"--no-defaults", "--datadir=" + s.dir, "--tmpdir=" + s.dir, "--innodb-flush-log-at-trx-commit=0",
		"--innodb-log-file-size=16M", "--debug-no-sync",
	}
	if os.Getuid() == 0 {
		flags = append(flags, "--user=root")
	}
	if out, err := exec.Command("mariadb-install-db", append(flags, "--skip-test-db")...).CombinedOutput(); err != nil {
		return nil, errors.Join(fmt.Errorf("mariadb-install-db: %w\n%s", err, out), os.RemoveAll(s.dir))
	}
	log := filepath.Join(s.dir, "log.err")
	s.process = exec.Command(program,
		append(flags, "--bind-address=127.0.0.1", "--port="+s.port, "--socket="+filepath.Join(s.dir, "socket"),
			"--log-error="+log, "--skip-grant-tables", "--character-set-server=utf8mb4",
			"--collation-server="+collation, "--sql-mode="+mode, "--default-time-zone=+00:00",
			"--lower-case-table-names=1")...)
	s.process.SysProcAttr = child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{})
	if err := s.process.Start(); err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.dir))
	}
	listens := false
	wait.Poll(func() bool {
		conn, err := net.Dial("tcp", "127.0.0.1:"+s.port)
		listens = err == nil && conn.Close() == nil
		return listens || ctx.Err() != nil
	})
	if listens {
		return s, nil
	}
	text, _ := os.ReadFile(log)
	s.Stop()
	return nil, fmt.Errorf("MariaDB did not accept connections:\n%s", text)
}

// Stop kills the server and removes its data.
func (s *Server) Stop() {
	s.process.Process.Kill()
	s.process.Wait()
	os.RemoveAll(s.dir)
}

// Dump returns the output of mysqldump for a database.
func (s *Server) Dump(ctx context.Context, database string, flags ...string) (string, error) {
	flags = append(
		[]string{
			"--no-defaults", "--host=127.0.0.1", "--port=" + s.port, "--user=root", "--default-character-set=utf8mb4",
		},
		flags...,
	)
	out, err := exec.CommandContext(ctx, "mysqldump", append(flags, database)...).Output()
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("mysqldump: %w\n%s", err, e.Stderr)
	}
	return string(out), err
}

// Conn is a MariaDB session. It is not safe for concurrent use.
type Conn struct {
	*sql.Conn
	pool *sql.DB
}

// NewDatabase creates a database and connects to it. On this connection UPDATE reports the number of matched rows, as
// Cairn does, instead of the number of changed rows.
func (s *Server) NewDatabase(ctx context.Context, name string) (*Conn, error) {
	pool, err := sql.Open("mysql", "root@tcp(127.0.0.1:"+s.port+")/?clientFoundRows=true")
	if err != nil {
		return nil, err
	}
	conn, err := pool.Conn(ctx)
	for _, statement := range []string{
		"SET NAMES utf8mb4 COLLATE " + collation, "CREATE DATABASE " + name, "USE " + name,
	} {
		if err == nil {
			_, err = conn.ExecContext(ctx, statement)
		}
	}
	if err != nil {
		return nil, errors.Join(err, pool.Close())
	}
	return &Conn{conn, pool}, nil
}

// Close ends the session.
func (c *Conn) Close() error { return errors.Join(c.Conn.Close(), c.pool.Close()) }

// Query runs a statement and returns the names of its columns. It calls row for each result row with the values as
// text, or nil for NULL. The values are valid only during the call.
func (c *Conn) Query(ctx context.Context, statement string, row func([][]byte)) (columns []string, err error) {
	rows, err := c.QueryContext(ctx, statement)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	if columns, err = rows.Columns(); err != nil {
		return nil, err
	}
	values, targets := make([][]byte, len(columns)), make([]any, len(columns))
	for i := range values {
		targets[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(targets...); err != nil {
			return nil, err
		}
		row(values)
	}
	return columns, rows.Err()
}
