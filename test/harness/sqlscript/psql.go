package sqlscript

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/pmezard/go-difflib/difflib"

	"github.com/cairndb/cairn/test/harness/postgres"
)

// runInPsql runs a command such as \d in psql. It lends psql the script's session, so that the command sees the
// script's settings, temporary tables and open transaction. The programs of \! connect to the server itself.
func (r *runner) runInPsql(command string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(r.t, err)
	relayed := make(chan error, 1)
	go func() { relayed <- r.lendSession(listener) }()
	program := postgres.Program("psql")
	cmd := exec.CommandContext(r.ctx, program, "-X",
		fmt.Sprintf("postgres://%s?sslmode=disable&gssencmode=disable", listener.Addr()))
	cmd.Stdin = strings.NewReader(command)
	cmd.Env = []string{
		"PATH=" + filepath.Dir(program) + ":" + os.Getenv("PATH"), "PGHOST=" + r.config.Host,
		fmt.Sprint("PGPORT=", r.config.Port), "PGDATABASE=" + r.config.Database, "PGUSER=" + r.config.User,
	}
	out, err := cmd.CombinedOutput()
	listener.Close()
	if err := errors.Join(err, <-relayed); err != nil {
		r.t.Fatalf("psql: %s: %v\n%s", command, err, out)
	}
	for line := range strings.Lines(strings.TrimRight(string(out), "\n")) {
		r.print(strings.TrimRight(line, " \n"))
	}
}

// lendSession accepts one client, and relays between it and the script's session until the client leaves.
func (r *runner) lendSession(listener net.Listener) error {
	conn, err := listener.Accept()
	if err != nil {
		return err
	}
	defer conn.Close()
	client := pgproto3.NewBackend(conn, conn)
	if _, err := client.ReceiveStartupMessage(); err != nil {
		return err
	}
	client.Send(&pgproto3.AuthenticationOk{})
	for _, name := range []string{"server_version", "client_encoding", "standard_conforming_strings"} {
		client.Send(&pgproto3.ParameterStatus{Name: name, Value: r.conn.ParameterStatus(name)})
	}
	client.Send(&pgproto3.ReadyForQuery{TxStatus: r.conn.TxStatus()})
	for {
		if err := client.Flush(); err != nil {
			return err
		}
		request, err := client.Receive()
		if _, hasLeft := request.(*pgproto3.Terminate); hasLeft || err != nil {
			return err
		}
		r.conn.Frontend().Send(request)
		switch request.(type) {
		case *pgproto3.Query, *pgproto3.Sync:
			if err := r.relayResponses(client); err != nil {
				return err
			}
		}
	}
}

func (r *runner) relayResponses(client *pgproto3.Backend) error {
	if err := r.conn.Frontend().Flush(); err != nil {
		return err
	}
	for {
		response, err := r.conn.ReceiveMessage(r.ctx)
		if err != nil {
			return err
		}
		client.Send(response)
		if _, isLast := response.(*pgproto3.ReadyForQuery); isLast {
			return nil
		}
	}
}

// Psql runs a script in the database with a URL, and returns what psql prints.
func Psql(t *testing.T, database, script string) string {
	t.Helper()
	cmd := exec.Command(postgres.Program("psql"), "-X", "-a", "-f", filepath.Base(script), database)
	cmd.Dir = filepath.Dir(script)
	cmd.Env = append(os.Environ(), "PGCLIENTENCODING=UTF8", "PGTZ=UTC", "PAGER=cat")
	// Merge stdout and stderr, so that the order of errors and results is compared too.
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("psql: %v\n%s", err, out)
	}
	return place.ReplaceAllString(moment.ReplaceAllString(string(out), "a moment of today"), "")
}

// place matches the LOCATION lines that \set VERBOSITY verbose prints. They name a place in PostgreSQL's source code.
var place = regexp.MustCompile(`(?m)^LOCATION:  .*\n`)

// moment matches timestamps on the current day, which cannot be equal on both servers.
var moment = regexp.MustCompile(time.Now().UTC().Format("2006-01-02") + ` \d\d:\d\d:\d\d(\.\d+)?(\+00)?`)

// Diff returns a unified diff of two outputs.
func Diff(t *testing.T, want, got string) string {
	t.Helper()
	diff, err := difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		A: difflib.SplitLines(want), B: difflib.SplitLines(got), Context: 2,
	})
	must(t, err)
	return diff
}
