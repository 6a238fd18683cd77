package pgwire

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql/session/client"
)

// playback is a connection whose client sends fixed bytes and ignores the responses.
type playback struct {
	net.Conn
	in io.Reader
}

func (c playback) Read(p []byte) (int, error)  { return c.in.Read(p) }
func (c playback) Write(p []byte) (int, error) { return len(p), nil }
func (c playback) RemoteAddr() net.Addr        { return &net.TCPAddr{IP: net.IPv6loopback} }

// tolerantSession replaces the methods of fakeSession that panic on unexpected arguments.
type tolerantSession struct{ *fakeSession }

func (s tolerantSession) Query(string) error          { return s.copyIn() }
func (s tolerantSession) Execute([]byte, int64) error { return s.rows(0, 1, nil) }

func (s tolerantSession) DescribePortal(name []byte) (client.Description, error) {
	return s.DescribeStatement(name)
}

type tolerantEngine struct{ fakeEngine }

func (e *tolerantEngine) Connect(_ client.Request, output client.Connection) (session, error) {
	s, err := e.fakeEngine.Connect(client.Request{}, output)
	return tolerantSession{s.(*fakeSession)}, err
}

// FuzzConnection checks that a connection ends without a panic, whatever its client sends before or after a login.
func FuzzConnection(f *testing.F) {
	for _, messages := range [][]pgproto3.FrontendMessage{
		{&pgproto3.Query{}, &pgproto3.CopyData{Data: []byte("x")}, &pgproto3.CopyDone{}},
		{&pgproto3.Parse{ParameterOIDs: []uint32{23}}, &pgproto3.Describe{ObjectType: 'S'}, &pgproto3.Sync{}},
		{&pgproto3.Bind{Parameters: [][]byte{{1}, nil}}, &pgproto3.Execute{}, &pgproto3.Close{ObjectType: 'P'}},
		{&pgproto3.FunctionCall{Arguments: [][]byte{{1}}}},
		{
			&pgproto3.SASLInitialResponse{AuthMechanism: "SCRAM-SHA-256", Data: []byte("n,,n=,r=a")},
			&pgproto3.SASLResponse{Data: []byte("c=biws,r=a,p=AAAA")},
		},
	} {
		for _, user := range []string{"app", "other"} {
			sent := startupBytes(pgproto3.ProtocolVersionNumber, "user", user, "options", "-c a=b")
			for _, m := range messages {
				sent, _ = m.Encode(sent)
			}
			f.Add(sent)
		}
	}
	rules, err := hba.Parse("host all app all trust\nhost all all all scram-sha-256")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, sent []byte) {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			config := Config{Rules: func() hba.Rules { return rules }, Logger: slog.New(slog.NewTextHandler(&log, nil))}
			server := newServer(config, &tolerantEngine{fakeEngine{cancelled: make(chan [2]int32, 1)}})
			client, accepted := net.Pipe()
			server.startConnection(playback{accepted, bytes.NewReader(sent)})
			_, _ = io.Copy(io.Discard, client) // This returns when the server closes the connection.
			server.Close()
			if strings.Contains(log.String(), "handler panicked") {
				t.Error(&log)
			}
		})
	})
}
