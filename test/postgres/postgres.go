// Package postgres starts PostgreSQL 15 servers of their own, each with its data
// in a temporary directory: as the oracle that answers are compared with, and as
// the yardstick that speed is measured by. PostgreSQL is Debian's package.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
)

// binaries is the directory of PostgreSQL's programs, with a slash at its end.
const binaries = "/usr/lib/postgresql/15/bin/"

// Program returns the path of one of PostgreSQL 15's programs, such as pg_dump.
func Program(name string) string { return binaries + name }

// patience bounds a start and how long standbys take to follow.
const patience = time.Minute

// Version returns the installed version, such as "15.18".
func Version() (string, error) {
	out, err := exec.Command(binaries+"postgres", "--version").Output()
	if err != nil {
		return "", errMissing
	}
	_, version, _ := strings.Cut(string(out), "(PostgreSQL) ")
	version, _, _ = strings.Cut(strings.TrimSpace(version), " ")
	return version, nil
}

var errMissing = errors.New("PostgreSQL 15 is missing; `make deps` installs it (Debian: postgresql-15)")

// Server is a running server. Its methods are not for concurrent use.
type Server struct {
	URL    string
	port   int
	dir    string
	flags  []string
	server *exec.Cmd
	exited chan struct{}
}

// Start makes a database cluster and starts its server with settings, each a
// name=value of postgresql.conf; everything else is as PostgreSQL has it by
// default, with the timezone UTC and the locale C.
func Start(settings ...string) (*Server, error) {
	s, err := newServer(settings)
	if err != nil {
		return nil, err
	}
	if err = s.run(
		"initdb", "-D", s.data(), "--auth=trust", "--username=postgres", "--encoding=UTF8", "--locale=C", "--no-sync",
	); err == nil {
		err = s.Resume()
	}
	if err != nil {
		s.Stop()
		return nil, err
	}
	return s, nil
}

// Standby starts a server that follows s as a streaming standby of that name,
// and returns when it does.
func (s *Server) Standby(name string) (*Server, error) {
	source := fmt.Sprintf("host=127.0.0.1 port=%d user=postgres application_name=%s", s.port, name)
	standby, err := newServer([]string{"primary_conninfo=" + source})
	if err != nil {
		return nil, err
	}
	if err = standby.run(
		"pg_basebackup", "-D", standby.data(), "-d", source, "-R", "-X", "stream", "--checkpoint=fast", "--no-sync",
	); err == nil {
		err = standby.Resume()
	}
	if err == nil {
		err = s.followed(name)
	}
	if err != nil {
		standby.Stop()
		return nil, err
	}
	return standby, nil
}

// newServer prepares a directory that PostgreSQL's user owns.
func newServer(settings []string) (*Server, error) {
	if _, err := os.Stat(binaries + "postgres"); err != nil {
		return nil, errMissing
	}
	dir, err := os.MkdirTemp("", "cairn-postgres-*")
	if err != nil {
		return nil, err
	}
	if c, err := credential(); err != nil {
		return nil, err
	} else if c != nil {
		if err := os.Chown(dir, int(c.Uid), int(c.Gid)); err != nil {
			return nil, err
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	port := l.Addr().(*net.TCPAddr).Port
	l.Close()
	flags := []string{"-D", filepath.Join(dir, "data"), "-p", strconv.Itoa(port), "-k", dir}
	for _, setting := range append([]string{"listen_addresses=127.0.0.1", "timezone=UTC"}, settings...) {
		flags = append(flags, "-c", setting)
	}
	return &Server{
		URL: fmt.Sprintf("postgresql://postgres@127.0.0.1:%d/postgres?sslmode=disable", port), port: port, dir: dir,
		flags: flags,
	}, nil
}

// credential is whom PostgreSQL runs as, if not as this process: it refuses to
// run as root.
func credential() (*syscall.Credential, error) {
	if os.Getuid() != 0 {
		return nil, nil
	}
	u, err := user.Lookup("postgres")
	if err != nil {
		return nil, err
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, nil
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

// PID is the process all others of the server descend from.
func (s *Server) PID() int { return s.server.Process.Pid }

// command prepares one of PostgreSQL's programs.
func (s *Server) command(program string, arguments ...string) (*exec.Cmd, error) {
	c, err := credential()
	command := exec.Command(binaries+program, arguments...)
	// Who started it and dies must not leave servers behind.
	command.SysProcAttr = &syscall.SysProcAttr{Credential: c, Pdeathsig: syscall.SIGQUIT}
	command.Dir = s.dir
	return command, err
}

func (s *Server) run(program string, arguments ...string) error {
	command, err := s.command(program, arguments...)
	if err != nil {
		return err
	}
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", program, err, out)
	}
	return nil
}

// Shutdown ends the server in order. Its data stays, for Resume.
func (s *Server) Shutdown() { s.end(syscall.SIGINT) }

// Resume starts a server that does not run, and returns as soon as it accepts
// connections.
func (s *Server) Resume() error {
	log, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	server, err := s.command("postgres", s.flags...)
	if err != nil {
		return err
	}
	server.Stdout, server.Stderr = log, log
	if err := server.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	go func() { server.Wait(); close(exited) }()
	s.server, s.exited = server, exited
	return s.wait("accept connections", func(ctx context.Context) bool {
		conn, err := pgx.Connect(ctx, s.URL)
		if err == nil {
			conn.Close(ctx)
		}
		return err == nil
	})
}

// followed waits until a standby of that name gets the log as it is written.
func (s *Server) followed(name string) error {
	return s.wait("be followed by "+name, func(ctx context.Context) bool {
		conn, err := pgx.Connect(ctx, s.URL)
		if err != nil {
			return false
		}
		defer conn.Close(ctx)
		var streams bool
		err = conn.QueryRow(ctx,
			"SELECT count(*) = 1 FROM pg_stat_replication WHERE application_name = $1 AND state = 'streaming'",
			name).Scan(&streams)
		return err == nil && streams
	})
}

func (s *Server) wait(what string, reached func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for !reached(ctx) {
		select {
		case <-s.exited:
		case <-ctx.Done():
		case <-time.After(5 * time.Millisecond):
			continue
		}
		text, _ := os.ReadFile(filepath.Join(s.dir, "log"))
		return fmt.Errorf("PostgreSQL did not %s:\n%s", what, strings.TrimSpace(string(text)))
	}
	return nil
}

func (s *Server) end(how syscall.Signal) {
	s.server.Process.Signal(how)
	<-s.exited
}

// Stop ends the server at once and removes its data.
func (s *Server) Stop() {
	if s.server != nil {
		s.end(syscall.SIGQUIT)
	}
	os.RemoveAll(s.dir)
}
