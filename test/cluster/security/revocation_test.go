//go:build integration

package security

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

// revoke runs "cairn cert revoke" and makes the first node load the list.
func (c *company) revoke(t *testing.T, arguments ...string) {
	c.cairn(t, append([]string{"cert", "revoke"}, arguments...)...)
	c.write(t, "certs/ca.crl", read(t, filepath.Join(c.dir, "cairn-ca/ca.crl")))
	if !c.nodes[0].reload(t) {
		t.Fatal("the list was refused")
	}
}

func (c *company) revokedClient(t *testing.T) {
	c.configure(t, defaultRules, "")
	c.cairn(t, "cert", "client", "ann")
	c.cairn(t, "cert", "client", "--certs-dir=lost", "postgres")
	bystander, err := c.connect(t, "user=postgres"+withCertificate("postgres"))
	must(t, err)
	session, err := c.connect(t, "user=ann"+withCertificate("ann"))
	must(t, err)
	var serial string
	const showSerial = "SELECT client_serial::text FROM pg_stat_ssl WHERE pid = pg_backend_pid()"
	must(t, session.QueryRow(t.Context(), showSerial).Scan(&serial))
	running := session.PgConn().Exec(t.Context(), "SELECT pg_sleep(3600)")
	_, text := c.post(t, "certs/client.ann", "login", nil, object{"user": "ann"})
	expect(t, "the console", text, "200 OK")

	// This client keeps its connection, and would resume its TLS session on a new one.
	config := c.clientTLS(t, "lost/client.postgres")
	config.ClientSessionCache = tls.NewLRUClientSessionCache(4)
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: config}}
	profiles := "https://" + c.nodes[0].http + "/debug/pprof/"
	response, err := web.Head(profiles)
	must(t, err)
	must(t, response.Body.Close())
	call, err := tls.Dial("tcp", c.nodes[0].rpc, config)
	must(t, err)
	defer call.Close()

	c.revoke(t, "--serial="+serial, "lost/client.postgres.crt")
	expect(t, "a running statement", fmt.Sprint(running.Close()), "certificate has been revoked")
	c.expectLogin(t, "user=ann"+withCertificate("ann"), "failed to connect")
	if _, err := web.Head(profiles); err == nil {
		t.Error("the HTTP port still answers")
	}
	must(t, call.SetDeadline(time.Now().Add(wait.Limit)))
	if _, err := io.ReadAll(call); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the RPC connection is still open")
	}
	wait.Until(t, "the console's sessions to end", func() (gone bool) {
		const none = "SELECT count(*) = 0 FROM pg_stat_ssl WHERE client_serial::text = $1"
		must(t, bystander.QueryRow(t.Context(), none, serial).Scan(&gone))
		return gone
	})
}

// revokedNode renews the certificates of two nodes, and revokes the one that the third still uses.
func (c *company) revokedNode(t *testing.T) {
	c.write(t, "old.crt", read(t, filepath.Join(c.dir, "certs/node.crt")))
	c.cairn(t, "cert", "node", "--overwrite", "127.0.0.1")
	c.revoke(t, "old.crt")
	c.nodes[1].reload(t)
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: c.clientTLS(t, ""), DisableKeepAlives: true}}
	awaitUnreachable := func(counts ...int) {
		for i, p := range c.nodes {
			wait.Until(t, fmt.Sprintf("node %d to miss %d nodes", i, counts[i]), func() bool {
				response, err := web.Get("https://" + p.http + "/health")
				must(t, err)
				defer response.Body.Close()
				var health struct{ UnreachableNodes []int }
				must(t, json.NewDecoder(response.Body).Decode(&health))
				return len(health.UnreachableNodes) == counts[i]
			})
		}
	}
	awaitUnreachable(1, 1, 2)
	output, _ := c.run(t, cluster.Binary(t), "node", "status", "--certs-dir=certs", "--host="+c.nodes[2].rpc)
	expect(t, "a command", output, "has been revoked")
	c.nodes[2].reload(t)
	awaitUnreachable(0, 0, 0)
	c.admin(t, "CREATE TABLE after_revocation (a int)")
}
