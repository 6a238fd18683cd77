package pgwire

import (
	"context"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/jackc/pgproto3/v2"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

func TestThrottle(t *testing.T) {
	th := &throttle{seed: maphash.MakeSeed()}
	client := hba.Client{User: "app", Address: netip.MustParseAddr("2001:db8::1")}
	expect := func(succeeded bool, now, wantDelay time.Duration, wantAllowed bool) {
		t.Helper()
		if delay, allowed := th.attempt(client, succeeded, now); delay != wantDelay || allowed != wantAllowed {
			t.Fatalf("got %v, %v; want %v, %v", delay, allowed, wantDelay, wantAllowed)
		}
	}
	for range 100 {
		expect(true, time.Hour, 0, true)
	}
	for range freeFailures {
		expect(false, time.Hour, 0, true)
	}
	client.Address = netip.MustParseAddr("2001:db8::2")
	for delay := failureInterval; delay <= maxLoginDelay; delay += failureInterval {
		expect(true, time.Hour, delay, true)
		expect(false, time.Hour, delay, true)
	}
	expect(true, time.Hour, 0, false)
	expect(false, time.Hour, 0, false)
	expect(true, time.Hour+failureInterval, maxLoginDelay, true)
	expect(true, time.Hour+time.Minute, 0, true)
}

// logIn connects without encryption, and returns the SQLSTATE if that fails.
func logIn(t *testing.T, s *sqltest.Node, user string) (*pgconn.PgConn, string) {
	c, err := pgconn.Connect(t.Context(), "postgres://"+user+"@"+s.Address+"/postgres?sslmode=disable")
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return nil, e.Code
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(context.Background()) })
	return c, ""
}

func TestSilentSocketsDoNotBlockLogins(t *testing.T) {
	s := startNode(t, func(c *Config) { c.MaxConnections = reservedConnections + 2 })
	sqltest.Script(t, s.Connect(t, ""), "create role app login -> CREATE ROLE")
	dropped := make(chan struct{}, 2*maxLogins)
	const excess = 100
	for range maxLogins + excess {
		conn, err := net.Dial("tcp", s.Address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		go func() {
			_, _ = io.Copy(io.Discard, conn)
			dropped <- struct{}{}
		}()
	}
	for i, c := range []struct{ user, want string }{
		{"app", ""}, {"app", "53300"}, {"postgres", ""}, {"postgres", ""}, {"postgres", ""}, {"postgres", "53300"},
	} {
		if _, got := logIn(t, s, c.user); got != c.want {
			t.Errorf("login %d as %s: got %q, want %q", i, c.user, got, c.want)
		}
	}
	for range excess {
		wait.Receive(t, "the end of an excess socket", dropped)
	}
	// Had the logins waited for startupTimeout instead, it would have ended the other sockets too.
	if len(dropped) > maxLogins/2 {
		t.Errorf("%d more sockets were dropped than the excess", len(dropped))
	}
}

func TestPasswordMessagesAreSmall(t *testing.T) {
	p := newPeer(t)
	rules, err := hba.Parse("host all all all scram-sha-256")
	if err != nil {
		t.Fatal(err)
	}
	p.rules.Store(&rules)
	p.send(&pgproto3.StartupMessage{ProtocolVersion: 3 << 16, Parameters: map[string]string{"user": "app"}})
	if _, err := p.frontend.Receive(); err != nil {
		t.Fatal(err)
	}
	// The server must report the error without waiting for the message body.
	if _, err := p.conn.Write(binary.BigEndian.AppendUint32([]byte{'p'}, 64<<20)); err != nil {
		t.Fatal(err)
	}
	p.expect("FATAL 08P01")
	p.closed()
}
