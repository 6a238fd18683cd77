package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/cairndb/cairn/cmd/certs"
)

// Certificates creates a certificate authority and returns a directory with its certificate (ca.crt), a server
// certificate for localhost and 127.0.0.1 (node.crt and node.key), and a client certificate for the superuser.
func Certificates(t Owner) string {
	t.Helper()
	dir := t.TempDir()
	for _, arguments := range [][]string{{"ca"}, {"node", "localhost", "127.0.0.1"}, {"client", certs.Administrator}} {
		command := exec.Command(Binary(t), append([]string{"cert"}, arguments...)...)
		command.Dir = dir
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("cairn cert %s: %v\n%s", arguments[0], err, out)
		}
	}
	return filepath.Join(dir, "certs")
}

// StartSecureCluster is StartCluster for nodes that require TLS and authentication. The directory of certificates is
// one that Certificates returned.
func StartSecureCluster(t Owner, count int, certificates string, flags ...string) *Cluster {
	t.Helper()
	c := &Cluster{}
	for range count {
		n := newNode(t, filepath.Join(t.TempDir(), "store"))
		n.certificates = certificates
		c.Nodes = append(c.Nodes, n)
	}
	c.start(t, func(*Node) []string { return flags })
	return c
}

func (n *Node) securityFlag() string {
	if n.certificates == "" {
		return "--insecure"
	}
	return "--certs-dir=" + n.certificates
}

// tlsParameters returns the query of a connection string with which the superuser logs in.
func (n *Node) tlsParameters() string {
	if n.certificates == "" {
		return "sslmode=disable"
	}
	authority, certificate, key := certs.ClientFiles(n.certificates, certs.Administrator)
	return url.Values{
		"sslmode": {"verify-full"}, "sslrootcert": {authority}, "sslcert": {certificate}, "sslkey": {key},
	}.Encode()
}

// get requests a path from the node's HTTP port.
func (n *Node) get(path string) (*http.Response, error) {
	client, base, err := n.HTTPClient()
	if err != nil {
		return nil, err
	}
	client.Timeout = 2 * time.Second
	return client.Get(base + path)
}

// HTTPClient returns a client that trusts the node and presents the given certificates, and the URL of its HTTP port.
func (n *Node) HTTPClient(own ...tls.Certificate) (*http.Client, string, error) {
	if n.certificates == "" {
		return &http.Client{}, "http://" + n.HTTP, nil
	}
	authority, err := os.ReadFile(filepath.Join(n.certificates, "ca.crt"))
	if err != nil {
		return nil, "", err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: own}
	config.RootCAs.AppendCertsFromPEM(authority)
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
	return &http.Client{Transport: transport}, "https://" + n.HTTP, nil
}
