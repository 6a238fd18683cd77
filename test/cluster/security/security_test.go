//go:build integration

package security

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/test/cluster"
)

func TestSecureCluster(t *testing.T) {
	c := startFromGuide(t)
	c.cairn(t, "cert", "client", "app")
	c.cairn(t, "cert", "client", "node")
	c.cairn(t, "cert", "ca", "--ca-dir=other-ca")
	c.cairn(t, "cert", "node", "--ca-dir=other-ca", "--certs-dir=other", "127.0.0.1")
	c.admin(t, "CREATE ROLE app LOGIN PASSWORD 'secret'")
	t.Run("printed connection string", c.printedCommandLogsIn)
	t.Run("logins", c.logins)
	t.Run("direct TLS", c.directTLS)
	t.Run("password guessing", c.guessingIsThrottled)
	t.Run("calls", c.callsRequireAnIdentity)
	t.Run("profiles", c.profilesRequireTheAdministrator)
	t.Run("rules", c.rulesAreReloaded)
	t.Run("audit log", c.auditLog)
	t.Run("files", c.filesArePrivate)
	t.Run("new CA", c.authorityIsReplaced)
}

func expect(t *testing.T, what, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func (c *secureCluster) printedCommandLogsIn(t *testing.T) {
	for _, p := range c.nodes {
		command := strings.TrimSpace(p.await(t, `psql '.*'\n`, 1))
		output, _ := c.run(t, "sh", "-c", "cd / && "+command+` -XAtwc "SELECT 'I am ' || current_user"`)
		expect(t, command, output, "I am postgres")
	}
}

// The output of whoAmI after a login, and psql's output after a wrong password.
const (
	whoAmI   = "SELECT 'logged in as ' || current_user"
	loggedIn = "logged in as"
	wrong    = "password authentication failed"
)

func (c *secureCluster) logins(t *testing.T) {
	c.admin(t, "CREATE ROLE nologin PASSWORD 'secret'",
		"CREATE ROLE expired LOGIN PASSWORD 'secret' VALID UNTIL '2020-01-01'",
		"CREATE ROLE roman LOGIN PASSWORD 'I\u00adX\u00a0\u2168'",
		"CREATE ROLE bell LOGIN PASSWORD '\u2168\a'")
	for parameters, want := range map[string]string{
		"user=app password=secret channel_binding=require":       loggedIn,
		"user=app password=secret channel_binding=disable":       loggedIn,
		"user=app password=guess":                                wrong,
		"user=app password=secret sslmode=disable":               "no pg_hba.conf entry",
		"user=app" + withCertificate("app"):                      loggedIn,
		"user=postgres password=guess" + withCertificate("app"):  wrong,
		"user=nobody password=guess" + withCertificate("app"):    wrong,
		"user=node sslcert=other/node.crt sslkey=other/node.key": "failed",
		"user=nologin password=secret":                           "not permitted to log in",
		"user=expired password=secret":                           wrong,
		"user=app password=secret options='-c role=postgres'":    "permission denied",
		"user=roman password='I\u00adX\u00a0\u2168'":             loggedIn,
		"user=roman password='IX IX'":                            loggedIn,
		"user=bell password='\u2168\a'":                          loggedIn, // SASLprep prohibits it.
		"user=bell password='IX\a'":                              wrong,
	} {
		expect(t, parameters, c.psql(t, 1, parameters, whoAmI), want)
	}
	// libpq departs from SASLprep for these passwords.
	for _, password := range []string{"a\u200bb", "\u1806a", "\u00ad", "\u2150", "\u0340a", "\u05d0\u2122\u05d0"} {
		c.admin(t, "ALTER ROLE roman PASSWORD '"+password+"'")
		expect(t, password, c.psql(t, 1, "user=roman password='"+password+"'", whoAmI), loggedIn)
	}
	const showSSL = "SELECT 'ssl is ' || current_setting('ssl')"
	expect(t, "ssl", c.psql(t, 1, "user=app password=secret", showSSL), "ssl is on")
}

func (c *secureCluster) guessingIsThrottled(t *testing.T) {
	c.admin(t, "CREATE ROLE victim LOGIN PASSWORD 'secret'")
	refused := make(chan string, 1)
	var guessers sync.WaitGroup
	for range 8 {
		guessers.Go(func() {
			for i := 0; i < 20 && len(refused) == 0; i++ {
				if output := c.psql(t, 1, "user=victim password=guess", whoAmI); !strings.Contains(output, wrong) {
					select {
					case refused <- output:
					default:
					}
				}
			}
		})
	}
	guessers.Wait()
	close(refused)
	expect(t, "guessing", <-refused, "too many failed login attempts")
	expect(t, "another role", c.psql(t, 1, "user=app password=secret", whoAmI), loggedIn)
}

// clientTLS returns a configuration that shows the named certificate, whichever CA the server asks for.
func (c *secureCluster) clientTLS(t *testing.T, name string) *tls.Config {
	var pair tls.Certificate
	if name != "" {
		var err error
		pair, err = tls.LoadX509KeyPair(filepath.Join(c.dir, name+".crt"), filepath.Join(c.dir, name+".key"))
		must(t, err)
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(),
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }}
	config.RootCAs.AppendCertsFromPEM([]byte(read(t, filepath.Join(c.dir, "certs/ca.crt"))))
	return config
}

func (c *secureCluster) callsRequireAnIdentity(t *testing.T) {
	address := c.nodes[1].rpc
	dialer := func(name string) *rpc.Dialer {
		config := c.clientTLS(t, name)
		d := rpc.NewDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
		})
		t.Cleanup(func() { _ = d.Close() })
		return d
	}
	call := func(d *rpc.Dialer, name string) error {
		_, err := rpc.Call[struct{}, struct{}](t.Context(), d, address, name, &struct{}{})
		return err
	}
	for name, allowed := range map[string]bool{"certs/node": true, "certs/client.postgres": true,
		"certs/client.app": false, "certs/client.node": false, "other/node": false, "": false} {
		if err := call(dialer(name), "Nodes"); (err == nil) != allowed {
			t.Errorf("certificate %q: got %v", name, err)
		}
	}
	administrator := dialer("certs/client.postgres")
	for _, name := range []string{"Join", "Exchange", "Retire", "Token", "Sessions"} {
		expect(t, name, fmt.Sprint(call(administrator, name)), "permission denied")
	}
	_, err := administrator.Sender(address).Send(t.Context(), &kvpb.BatchRequest{})
	expect(t, "a batch", fmt.Sprint(err), "permission denied")

	// A process cannot start a node with a client's certificate.
	must(t, os.Mkdir(filepath.Join(c.dir, "stolen"), 0o700))
	for to, from := range map[string]string{
		"ca.crt": "ca.crt", "node.crt": "client.app.crt", "node.key": "client.app.key",
	} {
		c.write(t, "stolen/"+to, read(t, filepath.Join(c.dir, "certs", from)))
	}
	output, _ := c.run(t, cluster.Binary(t), "start", "--certs-dir=stolen", "--store=intruder", "--join="+address)
	expect(t, "starting a node", output, "incompatible key usage")
}

func (c *secureCluster) profilesRequireTheAdministrator(t *testing.T) {
	for name, profiles := range map[string]int{"": 403, "certs/client.app": 403, "certs/client.postgres": 200} {
		client := &http.Client{
			Transport: &http.Transport{TLSClientConfig: c.clientTLS(t, name), DisableKeepAlives: true},
		}
		for page, want := range map[string]int{
			"/health": 200, "/debug/pprof/": profiles, "/debug/pprof/heap": profiles, "/debug/pprof/cmdline": profiles,
		} {
			response, err := client.Get("https://" + c.nodes[0].http + page)
			must(t, err)
			response.Body.Close()
			if response.StatusCode != want {
				t.Errorf("%s with certificate %q: got %d, want %d", page, name, response.StatusCode, want)
			}
		}
	}
}

func (c *secureCluster) rulesAreReloaded(t *testing.T) {
	c.admin(t, "CREATE ROLE staff", "CREATE ROLE team IN ROLE staff", "CREATE ROLE ann LOGIN NOINHERIT IN ROLE team",
		"CREATE ROLE bob LOGIN")
	c.write(t, "hba.conf", `
		host      all postgres 127.0.0.0/8 reject
		hostnossl all +staff   all         trust
		hostssl   all app      all         scram-sha-256 clientcert=verify-full`)
	if !c.nodes[0].reload(t) {
		t.Fatal("the rules were refused")
	}
	c.write(t, "hba.conf", "host all all all trust\nhost all all all ldap")
	if c.nodes[0].reload(t) {
		t.Fatal("invalid rules were accepted")
	}
	for parameters, want := range map[string]string{
		"user=postgres" + withCertificate("postgres"):        "pg_hba.conf rejects",
		"user=ann sslmode=disable":                           loggedIn,
		"user=bob sslmode=disable":                           "no pg_hba.conf entry",
		"user=app password=secret":                           "requires a valid client certificate",
		"user=app password=secret" + withCertificate("node"): "certificate authentication failed",
		"user=app password=guess" + withCertificate("app"):   wrong,
		"user=app password=secret" + withCertificate("app"):  loggedIn,
	} {
		expect(t, parameters, c.psql(t, 0, parameters, whoAmI), want)
	}
	c.write(t, "hba.conf", defaultRules)
	c.nodes[0].reload(t)
	for parameters, want := range map[string]string{
		"user=app password=secret": "scram-sha-256:app", "user=app" + withCertificate("app"): "cert:CN=app",
	} {
		expect(t, parameters, c.psql(t, 0, parameters, "SELECT SYSTEM_USER"), want)
	}
}

func (c *secureCluster) auditLog(t *testing.T) {
	path := filepath.Join(c.dir, "audit.log")
	must(t, os.Rename(path, path+".1"))
	c.nodes[0].reload(t)
	c.psql(t, 0, "user=app password=guess", whoAmI)
	c.psql(t, 0, "user=app password=secret", "ALTER ROLE postgres PASSWORD 'secret'")
	c.admin(t, "BEGIN", "CREATE TABLE t (a text DEFAULT 'secret')", "SAVEPOINT s", "GRANT SELECT ON t TO app",
		"ROLLBACK TO s", "INSERT INTO t VALUES ('secret')", "COMMIT", "BEGIN", "DROP TABLE t", "ROLLBACK")
	var got []string
	for line := range strings.Lines(read(t, path)) {
		var r struct{ Msg, User, Statement, Outcome string }
		must(t, json.Unmarshal([]byte(line), &r))
		got = append(got, strings.Join(strings.Fields(r.Msg+" "+r.User+" "+r.Statement+" "+r.Outcome), " "))
		// Cairn may retry a statement whose transaction has done nothing else.
		if r.Outcome == "failed with 40001" {
			got = got[:len(got)-2]
		}
	}
	want := []string{
		"login app failed with 28P01",
		"login app accepted",
		"definition app ALTER ROLE postgres PASSWORD '?' started",
		"definition app ALTER ROLE postgres PASSWORD '?' failed with 42501",
		"denial app ALTER ROLE postgres PASSWORD '?'",
		"login postgres accepted",
		"definition postgres CREATE TABLE t (a text DEFAULT '?') started",
		"definition postgres GRANT SELECT ON t TO app started",
		"transaction postgres rolled back to a savepoint",
		"transaction postgres committed",
		"definition postgres DROP TABLE t started",
		"transaction postgres rolled back",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	expect(t, "a node without --audit-log", read(t, c.nodes[1].log), "user=nobody")
	for _, log := range []string{path, path + ".1", c.nodes[0].log, c.nodes[1].log} {
		if text := read(t, log); strings.Contains(text, "secret") || strings.Contains(text, "guess") {
			t.Errorf("%s contains a secret", log)
		}
	}
}

func (c *secureCluster) filesArePrivate(t *testing.T) {
	for _, name := range []string{"n1", "audit.log", "certs/node.key", "cairn-ca/ca.key"} {
		top := filepath.Join(c.dir, name)
		_, err := os.Stat(top)
		must(t, err)
		must(t, filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
			// The store may delete a file meanwhile.
			if err == nil && info.Mode().Perm()&0o077 != 0 {
				t.Errorf("%s has the mode %v", path, info.Mode())
			}
			return nil
		}))
	}
}

// authorityIsReplaced follows the procedure in docs/how-to/secure-a-cluster.md.
func (c *secureCluster) authorityIsReplaced(t *testing.T) {
	reloadAll := func() {
		for _, p := range c.nodes {
			if !p.reload(t) {
				t.Fatal("the certificates were refused")
			}
		}
	}
	oldCA, newCA := read(t, filepath.Join(c.dir, "certs/ca.crt")), read(t, filepath.Join(c.dir, "other-ca/ca.crt"))
	c.write(t, "certs/ca.crt", newCA)
	if c.nodes[0].reload(t) {
		t.Fatal("the node accepted a CA that has not signed its certificate")
	}
	c.write(t, "certs/ca.crt", oldCA+newCA)
	reloadAll()
	c.cairn(t, "cert", "node", "--ca-dir=other-ca", "--overwrite", "127.0.0.1")
	c.cairn(t, "cert", "client", "--ca-dir=other-ca", "--overwrite", "postgres")
	reloadAll()
	c.write(t, "certs/ca.crt", newCA)
	reloadAll()

	c.admin(t, "CREATE TABLE after_rotation (a int)")
	c.cairn(t, "node", "status", "--certs-dir=certs", "--host="+c.nodes[2].rpc)
	expect(t, "a password", c.psql(t, 2, "user=app password=secret channel_binding=require", whoAmI), loggedIn)
	expect(t, "an old certificate", c.psql(t, 2, "user=app"+withCertificate("app"), whoAmI), "failed")
	output, _ := c.run(t, cluster.Binary(t), "cert", "list")
	expect(t, "cairn cert list", output, "client.app.crt cannot be used")
}

// directTLS connects as libpq does with sslnegotiation=direct, and checks that such a client must name the protocol.
func (c *secureCluster) directTLS(t *testing.T) {
	config, err := pgx.ParseConfig("postgres://app:secret@" + c.nodes[0].sql + "/postgres?sslnegotiation=direct" +
		"&sslmode=verify-full&sslrootcert=" + filepath.Join(c.dir, "certs", "ca.crt"))
	must(t, err)
	conn, err := pgx.ConnectConfig(t.Context(), config)
	must(t, err)
	defer conn.Close(t.Context())
	var version string
	must(t, conn.QueryRow(t.Context(), "SELECT version FROM pg_stat_ssl WHERE pid = pg_backend_pid()").Scan(&version))
	expect(t, "pg_stat_ssl", version, "TLSv1.3")

	for _, protocols := range [][]string{nil, {"h2"}} {
		config.TLSConfig.NextProtos = protocols
		if other, err := pgx.ConnectConfig(t.Context(), config); err == nil {
			other.Close(t.Context())
			t.Errorf("a client with the protocols %q could connect", protocols)
		}
	}
}
