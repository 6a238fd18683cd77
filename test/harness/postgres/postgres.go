// Package postgres starts private PostgreSQL servers, each with its data in a temporary directory. Tests use them as
// the reference for results, and benchmarks as the baseline for speed. `make deps` installs the programs.
package postgres

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/child"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
	"github.com/cairndb/cairn/test/harness/wait"
)

// Major is the version that tests compare with. It is the one that Cairn reports by default.
const Major = "17"

// binaries is the directory of PostgreSQL's programs, with a trailing slash.
var binaries = binariesOf(Major)

// Reporting adds to the URL of a Cairn node, which must have a query, the option to report a version of PostgreSQL.
func Reporting(version, url string) string {
	return url + "&options=--postgres_version%3D" + min(version, Major)
}

// binariesOf returns the directory of the programs of a major version. That is where `make deps` puts them, unless a
// variable such as CAIRN_POSTGRES_17 names another.
func binariesOf(version string) string {
	cache := filepath.Join(os.Getenv("HOME"), ".cache")
	if os.Getuid() == 0 {
		cache = "/var/cache" // The user that runs the server cannot read root's home.
	}
	installed := filepath.Join(cache, "cairn-tests", "postgresql-"+version)
	return cmp.Or(os.Getenv("CAIRN_POSTGRES_"+version), installed) + "/"
}

// Program returns the path of one of PostgreSQL's programs, such as pg_dump.
func Program(name string) string { return ProgramOf(Major, name) }

// ProgramOf is Program for a major version.
func ProgramOf(version, name string) string { return binariesOf(version) + name }

// Version returns the installed version, such as "17.10".
func Version() (string, error) {
	out, err := exec.Command(binaries+"postgres", "--version").Output()
	if err != nil {
		return "", missing(Major)
	}
	_, version, _ := strings.Cut(string(out), "(PostgreSQL) ")
	version, _, _ = strings.Cut(strings.TrimSpace(version), " ")
	return version, nil
}

func missing(version string) error {
	return fmt.Errorf("PostgreSQL %s is not in %s; `make deps ALSO=postgresql-%[1]s` installs it",
		version, binariesOf(version))
}

// Server is a running PostgreSQL server. Its methods are not safe for concurrent use.
type Server struct {
	URL     string
	version string
	port    int
	dir     string
	flags   []string
	server  *exec.Cmd
	exited  chan struct{}
}

// Start runs initdb and starts a server with the given settings, each in the form name=value. All other settings have
// PostgreSQL's defaults, except that the time zone is UTC and the locale is C.
func Start(settings ...string) (*Server, error) { return StartVersion(Major, settings...) }

// StartVersion is Start for a major version. See binariesOf.
func StartVersion(version string, settings ...string) (*Server, error) {
	s, err := newServer(version, settings)
	if err != nil {
		return nil, err
	}
	if err = s.initialize("--auth=trust"); err == nil {
		err = s.Resume()
	}
	if err != nil {
		s.Stop()
		return nil, err
	}
	return s, nil
}

// Copy starts a server on a copy of the data of s, which must be shut down. That is much faster than initdb. It is safe
// for concurrent use. The copy listens only on a Unix socket, so that many can start without competing for ports.
func (s *Server) Copy(settings ...string) (*Server, error) {
	copied, err := newServer(s.version, append([]string{"listen_addresses="}, settings...))
	if err != nil {
		return nil, err
	}
	copied.URL = fmt.Sprintf("postgresql://postgres@/postgres?host=%s&port=%d", copied.dir, copied.port)
	err = exec.Command("cp", "-Rp", s.Directory(), copied.Directory()).Run()
	if err == nil {
		err = copied.Resume()
	}
	if err != nil {
		copied.Stop()
		return nil, err
	}
	return copied, nil
}

// initialize runs initdb with the given flags for authentication.
func (s *Server) initialize(flags ...string) error {
	return s.run("initdb",
		append(flags, "-D", s.Directory(), "--username=postgres", "--encoding=UTF8", "--locale=C", "--no-sync")...)
}

// Standby starts a streaming standby of s with the given name and waits until it is streaming.
func (s *Server) Standby(name string) (*Server, error) {
	source := fmt.Sprintf("host=127.0.0.1 port=%d user=postgres application_name=%s", s.port, name)
	standby, err := newServer(Major, []string{"primary_conninfo=" + source})
	if err != nil {
		return nil, err
	}
	if err = standby.run(
		"pg_basebackup", "-D", standby.Directory(), "-d", source, "-R", "-X", "stream", "--checkpoint=fast",
		"--no-sync",
	); err == nil {
		err = standby.Resume()
	}
	if err == nil {
		err = s.awaitStandby(name)
	}
	if err != nil {
		standby.Stop()
		return nil, err
	}
	return standby, nil
}

// newServer creates a directory that is owned by the user that runs the server.
func newServer(version string, settings []string) (*Server, error) {
	binaries := binariesOf(version)
	if _, err := os.Stat(binaries + "postgres"); err != nil {
		return nil, missing(version)
	}
	dir, err := os.MkdirTemp("", "cairn-postgres-*")
	if err != nil {
		return nil, err
	}
	if err := HandOver(dir); err != nil {
		return nil, err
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
		flags: flags, version: version,
	}, nil
}

// Credential returns the user that runs PostgreSQL if this process is root, because PostgreSQL refuses to run as root.
func Credential() (*syscall.Credential, error) {
	if os.Getuid() != 0 {
		return nil, nil
	}
	u, err := user.Lookup("nobody")
	if err != nil {
		return nil, err
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, nil
}

// HandOver makes the user that runs PostgreSQL the owner of a file.
func HandOver(path string) error {
	c, err := Credential()
	if c == nil {
		return err
	}
	return os.Chown(path, int(c.Uid), int(c.Gid))
}

// Port returns the port on which the server listens at 127.0.0.1.
func (s *Server) Port() int { return s.port }

// Directory returns the data directory.
func (s *Server) Directory() string { return filepath.Join(s.dir, "data") }

// PID returns the process ID of the postmaster, the ancestor of the server's other processes.
func (s *Server) PID() int { return s.server.Process.Pid }

// command prepares one of PostgreSQL's programs.
func (s *Server) command(program string, arguments ...string) (*exec.Cmd, error) {
	c, err := Credential()
	command := exec.Command(binariesOf(s.version)+program, arguments...)
	// Kill the server if the process that started it dies.
	command.SysProcAttr = child.EndWithParent(syscall.SIGQUIT, syscall.SysProcAttr{Credential: c})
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

// Shutdown stops the server cleanly and keeps its data for Resume.
func (s *Server) Shutdown() { s.end(syscall.SIGINT) }

// Resume starts a stopped server and waits until it accepts connections.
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

// awaitStandby waits until the standby with the given name is streaming the WAL.
func (s *Server) awaitStandby(name string) error {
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
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	for !reached(ctx) {
		select {
		case <-s.exited:
		case <-ctx.Done():
		default:
			wait.Pause()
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

// Stop kills the server and removes its data.
func (s *Server) Stop() {
	if s.server != nil {
		s.end(syscall.SIGQUIT)
	}
	os.RemoveAll(s.dir)
}
