//go:build integration

// Package console tests the web console's HTTP API and "cairn sql" on real nodes. browser.js tests the console's pages;
// see "make drill NAME=console".
package console

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

type object = map[string]any

// client stands for a browser tab.
type client struct {
	t      *testing.T
	http   *http.Client
	base   string
	header http.Header
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newClient(t *testing.T, n *cluster.Node, own ...tls.Certificate) *client {
	h, base, err := n.HTTPClient(own...)
	check(t, err)
	h.Timeout = time.Minute
	return &client{t, h, base, http.Header{"Content-Type": {"application/json"}}}
}

// send makes a GET request if body is nil, and otherwise a POST request. The status is 0 if there is no response.
func (c *client) send(path string, body object) (status int, text string) {
	r, _ := http.NewRequest(http.MethodGet, c.base+path, nil)
	if body != nil {
		encoded, _ := json.Marshal(body)
		r, _ = http.NewRequest(http.MethodPost, c.base+path, bytes.NewReader(encoded))
	}
	r.Header, r.Host = c.header, c.header.Get("Host")
	response, err := c.http.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	content, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(content)
}

func (c *client) expect(path string, body object, status int, part string) string {
	c.t.Helper()
	got, text := c.send(path, body)
	if got != status || !strings.Contains(text, part) {
		c.t.Errorf("%s %.200v: got %d %.500s, want %d with %s", path, body, got, text, status, part)
	}
	return text
}

// await repeats a GET request until the response contains part.
func (c *client) await(path, part string) {
	c.t.Helper()
	wait.For(c.t, func() error {
		if _, text := c.send(path, nil); !strings.Contains(text, part) {
			return fmt.Errorf("%s: got %s, want %s", path, text, part)
		}
		return nil
	})
}

func (c *client) logIn(user, password string) *client {
	c.t.Helper()
	return c.logInTo("", user, password)
}

func (c *client) logInTo(database, user, password string) *client {
	c.t.Helper()
	var session struct{ Token string }
	text := c.expect("/api/login", object{"user": user, "password": password, "database": database},
		http.StatusOK, "token")
	check(c.t, json.Unmarshal([]byte(text), &session))
	c.header.Set("Authorization", "Bearer "+session.Token)
	return c
}

func (c *client) sql(text, part string) {
	c.t.Helper()
	c.expect("/api/sql", object{"sql": text}, http.StatusOK, part)
}
