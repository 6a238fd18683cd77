package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/audit"
)

// security is the content of the files that decide who may connect. It is immutable; a reload replaces it.
type security struct {
	certs    *certs.Set // nil with --insecure
	rules    hba.Rules
	mappings []hba.Mapping
}

// expiryWarning is how long before its certificate expires a node warns whenever it loads it.
const expiryWarning = 30 * 24 * time.Hour

// loadSecurity reads the certificates and the authentication rules. If either is invalid, nothing changes.
// Otherwise it ends the connections of peers whose certificates are revoked.
func (n *Node) loadSecurity() error {
	s := &security{rules: hba.Insecure}
	if n.secure() {
		set, err := certs.LoadNode(n.config.CertsDir)
		if err != nil {
			return hint(err, "--certs-dir needs ca.crt, node.crt and node.key; see: cairn cert --help")
		}
		if expiry := set.Certificate().NotAfter; time.Until(expiry) < expiryWarning {
			n.config.Logger.Warn("the node's certificate expires soon", "expiry", expiry,
				"hint", "renew it with cairn cert node --overwrite, then send SIGHUP")
		}
		for _, path := range set.OutdatedLists() {
			n.config.Logger.Warn("a certificate revocation list is past its next update", "file", path,
				"hint", "get the current list from the CA, then send SIGHUP")
		}
		s.certs, s.rules = set, hba.Secure
		if n.config.OptionalTLS {
			s.rules = hba.OptionalTLS
		}
	}
	if n.config.IdentFile != "" {
		text, err := os.ReadFile(n.config.IdentFile)
		if err == nil {
			s.mappings, err = hba.ParseMappings(string(text))
		}
		if err != nil {
			return fmt.Errorf("--ident-file=%s: %w", n.config.IdentFile, err)
		}
	}
	if n.config.HBAFile != "" {
		text, err := os.ReadFile(n.config.HBAFile)
		if err == nil {
			s.rules, err = hba.Parse(string(text), s.mappings...)
		}
		if err != nil {
			return fmt.Errorf("--hba-file=%s: %w", n.config.HBAFile, err)
		}
	}
	n.security.Store(s)
	if n.secure() {
		n.tlsConns.Enforce(s.certs)
	}
	return nil
}

func (n *Node) secure() bool { return n.config.CertsDir != "" }

// certs returns the current certificates of a secure node.
func (n *Node) certs() *certs.Set { return n.security.Load().certs }

// reloadOnRequest serves Config.Reload until ctx ends.
func (n *Node) reloadOnRequest(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.config.Reload:
		}
		if err := errors.Join(n.audit.Reopen(), n.loadSecurity()); err != nil {
			n.config.Logger.Error("reloading failed; the previous configuration remains in use", "error", err)
		} else {
			n.config.Logger.Info("reloaded the certificates and the authentication rules")
		}
	}
}

// openAudit sets n.audit: to the file of --audit-log if there is one, and otherwise to the node's own log.
func (n *Node) openAudit() (err error) {
	if n.config.AuditLog == "" {
		n.audit = audit.ToLogger(n.config.Logger, n.secure())
		return nil
	}
	n.audit, err = audit.ToFile(n.config.AuditLog, n.config.Logger)
	return err
}

// secured adds TLS to a listener if the node is secure.
func (n *Node) secured(l net.Listener, port string, config func(*certs.Set) *tls.Config) net.Listener {
	if !n.secure() {
		return l
	}
	return n.tlsConns.Listen(l, func() *tls.Config { return config(n.certs()) }, func(peer net.Addr, err error) {
		// A load balancer's TCP probe disconnects without a handshake, which is not worth a record.
		if _, broken := errors.AsType[*net.OpError](err); !broken && !errors.Is(err, io.EOF) {
			_ = n.audit.Record(audit.Handshake, "port", port, "client", peer.String(),
				"outcome", "refused", "error", err)
		}
	})
}

// identify returns the identity of the peer of an RPC connection.
func (n *Node) identify(conn net.Conn) rpc.Identity {
	if !n.secure() {
		return rpc.Node
	}
	if secure, ok := conn.(*tls.Conn); ok {
		switch set, state := n.certs(), secure.ConnectionState(); {
		case set.IsNode(state):
			return rpc.Node
		case set.IsAdministrator(state):
			return rpc.Administrator
		}
	}
	return rpc.Unauthenticated
}

// isAdministrator reports whether an HTTP request may see the process's internals.
func (n *Node) isAdministrator(r *http.Request) bool {
	return !n.secure() || (r.TLS != nil && n.certs().IsAdministrator(*r.TLS))
}

// dialFunc returns how the node connects to other nodes.
func (n *Node) dialFunc() rpc.DialFunc {
	if n.secure() {
		return dialTLS(&n.tlsConns, func(host string) *tls.Config { return n.certs().ForPeer(host) })
	}
	return orTCP(n.config.Dial)
}

func orTCP(dial rpc.DialFunc) rpc.DialFunc {
	if dial == nil {
		return dialTCP
	}
	return dial
}

func dialTLS(open *certs.Connections, config func(host string) *tls.Config) rpc.DialFunc {
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dialTCP(ctx, address)
		if err != nil {
			return nil, err
		}
		host, _, _ := net.SplitHostPort(address) // Dialing has checked the address.
		secure := tls.Client(conn, config(host))
		err = secure.HandshakeContext(ctx)
		if err == nil {
			err = open.Add(secure)
		}
		if err != nil {
			_ = conn.Close()
			return nil, err
		}
		return secure, nil
	}
}

// URL returns the connection string with which the first superuser logs in. On a secure node it names the files that
// "cairn cert client postgres" writes to the node's certificate directory.
func (n *Node) URL() string {
	u := url.URL{Scheme: "postgresql", User: url.User(certs.Administrator), Host: n.sqlAddress, Path: "/postgres"}
	if !n.secure() {
		return u.String()
	}
	u.Host = n.certifiedAddress(n.sqlAddress)
	dir, err := filepath.Abs(n.config.CertsDir)
	if err != nil {
		dir = n.config.CertsDir
	}
	authority, certificate, key := certs.ClientFiles(dir, certs.Administrator)
	query := url.Values{
		"sslmode": {"verify-full"}, "sslrootcert": {authority}, "sslcert": {certificate}, "sslkey": {key},
	}
	// libpq does not read a plus sign as a space, and slashes need no escape.
	u.RawQuery = strings.NewReplacer("+", "%20", "%2F", "/").Replace(query.Encode())
	return u.String()
}

// certifiedAddress replaces the host of a listener's address if the node's certificate does not name it.
func (n *Node) certifiedAddress(address string) string {
	host, port, _ := net.SplitHostPort(address)
	if own := n.certs().Certificate(); own.VerifyHostname(host) != nil && len(certs.Hosts(own)) > 0 {
		return net.JoinHostPort(certs.Hosts(own)[0], port)
	}
	return address
}

// authenticationRules returns the rules that are in effect.
func (n *Node) authenticationRules() (all []catalog.AuthenticationRule) {
	for _, r := range n.security.Load().rules {
		all = append(all, catalog.AuthenticationRule(r.Describe()))
	}
	return all
}

// identityMappings returns the user name maps that are in effect.
func (n *Node) identityMappings() (all []catalog.IdentityMapping) {
	for _, m := range n.security.Load().mappings {
		all = append(all, catalog.IdentityMapping(m.Describe()))
	}
	return all
}
