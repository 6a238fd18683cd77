package console

import (
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestLeastRecentlyUsedConnectionIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		note := NewServer(http.NotFoundHandler()).ConnState
		var clients, accepted []net.Conn
		open := func() {
			client, conn := net.Pipe()
			clients, accepted = append(clients, client), append(accepted, conn)
			note(conn, http.StateNew)
		}
		for range maxConnections {
			open()
		}
		note(accepted[0], http.StateActive)
		note(accepted[2], http.StateClosed)
		open() // takes the place of the closed one
		open()
		for i, client := range clients {
			_ = client.SetReadDeadline(time.Now().Add(time.Second))
			_, err := client.Read(make([]byte, 1))
			if closed := errors.Is(err, io.EOF); closed != (i == 1) {
				t.Errorf("reading from connection %d returned %v", i, err)
			}
		}
	})
}
