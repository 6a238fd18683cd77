// Package certs creates, loads and checks the X.509 certificates of a secure cluster.
//
// A certificate directory holds these files in PEM format:
//
//	ca.crt                            the certificate authorities (CAs) that are trusted
//	node.crt, node.key                a node's identity towards clients and other nodes
//	client.ROLE.crt, client.ROLE.key  a client's identity; the common name is the role
//	*.crl                             certificate revocation lists, if any; DER format is accepted too
//
// All nodes of a cluster have the same common name, which is how they recognize each other. The CA's private key is
// kept in a separate directory, because no node needs it.
package certs

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
)

// The names of files, without the extensions .crt and .key.
const (
	authorityFile = "ca"
	nodeFile      = "node"
	clientPrefix  = "client."
)

// Administrator is the role whose certificate may run cairn's commands. It is the first superuser, which cannot be
// renamed or demoted, so a node can recognize it even while the cluster has no quorum.
const Administrator = catalog.DefaultSuperuserName

// Set is one identity together with the CAs that it trusts. It is immutable.
type Set struct {
	authorities *x509.CertPool
	own         tls.Certificate
	revoked     map[certificateID]bool
	outdated    []string // see OutdatedLists
}

// LoadNode reads a node's certificates from dir. It fails unless other nodes would accept them.
func LoadNode(dir string) (*Set, error) {
	s, err := load(dir, nodeFile, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
	if err == nil && s.own.Leaf.Subject.CommonName == "" {
		return nil, fmt.Errorf("%s has no common name, by which nodes recognize each other", certPath(dir, nodeFile))
	}
	return s, err
}

// LoadAdministrator reads the administrator's certificates from dir, or a node's if dir has none of the administrator.
func LoadAdministrator(dir string) (*Set, error) {
	name := clientPrefix + Administrator
	if !exists(certPath(dir, name)) && exists(certPath(dir, nodeFile)) {
		name = nodeFile
	}
	return load(dir, name, x509.ExtKeyUsageClientAuth)
}

func load(dir, name string, usages ...x509.ExtKeyUsage) (*Set, error) {
	authorities, err := loadAuthorities(dir)
	if err != nil {
		return nil, err
	}
	own, err := loadPair(dir, name)
	if err != nil {
		return nil, err
	}
	s := &Set{authorities: authorities, own: own}
	if err := s.loadRevocations(dir); err != nil {
		return nil, err
	}
	options := x509.VerifyOptions{Roots: authorities, Intermediates: x509.NewCertPool()}
	for _, der := range own.Certificate[1:] {
		intermediate, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", certPath(dir, name), err)
		}
		options.Intermediates.AddCert(intermediate)
	}
	// Verify accepts a certificate that has any of the listed usages, and each is required.
	for _, usage := range usages {
		options.KeyUsages = []x509.ExtKeyUsage{usage}
		chains, err := own.Leaf.Verify(options)
		if err == nil {
			err = s.CheckRevocation(chains)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", certPath(dir, name), err)
		}
	}
	return s, nil
}

func loadAuthorities(dir string) (*x509.CertPool, error) {
	content, err := os.ReadFile(certPath(dir, authorityFile))
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(content) {
		return nil, fmt.Errorf("%s holds no certificate in PEM format", certPath(dir, authorityFile))
	}
	return pool, nil
}

func loadPair(dir, name string) (tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(certPath(dir, name), keyPath(dir, name))
	if _, named := errors.AsType[*os.PathError](err); err != nil && !named {
		err = fmt.Errorf("%s and %s: %w", certPath(dir, name), keyPath(dir, name), err)
	}
	return pair, err
}

func certPath(dir, name string) string { return filepath.Join(dir, name+".crt") }
func keyPath(dir, name string) string  { return filepath.Join(dir, name+".key") }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// ClientFiles returns the paths that libpq's parameters sslrootcert, sslcert and sslkey need for a role.
func ClientFiles(dir, role string) (authority, certificate, key string) {
	return certPath(dir, authorityFile), certPath(dir, clientPrefix+role), keyPath(dir, clientPrefix+role)
}

// Certificate returns the set's own certificate.
func (s *Set) Certificate() *x509.Certificate { return s.own.Leaf }

// Hosts returns the DNS names and IP addresses for which a certificate is valid.
func Hosts(c *x509.Certificate) []string {
	hosts := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// IsNode reports whether the peer of a connection is a node of the cluster that s belongs to: its certificate has the
// nodes' common name and may be used by a server. s must come from LoadNode.
func (s *Set) IsNode(state tls.ConnectionState) bool {
	peer := verifiedPeer(state)
	if peer == nil || peer.Subject.CommonName != s.own.Leaf.Subject.CommonName {
		return false
	}
	return len(peer.ExtKeyUsage) == 0 || slices.Contains(peer.ExtKeyUsage, x509.ExtKeyUsageServerAuth) ||
		slices.Contains(peer.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// IsAdministrator reports whether the peer of a connection has the administrator's certificate or a node's.
func (s *Set) IsAdministrator(state tls.ConnectionState) bool {
	peer := verifiedPeer(state)
	return (peer != nil && peer.Subject.CommonName == Administrator) || s.IsNode(state)
}

func verifiedPeer(state tls.ConnectionState) *x509.Certificate {
	if len(state.VerifiedChains) == 0 {
		return nil
	}
	return state.VerifiedChains[0][0]
}

// ForClients returns the configuration of a node's SQL and HTTP ports. A client's certificate is optional.
func (s *Set) ForClients() *tls.Config {
	return &tls.Config{
		MinVersion:   tls.VersionTLS12,
		Certificates: []tls.Certificate{s.own},
		ClientAuth:   tls.VerifyClientCertIfGiven,
		ClientCAs:    s.authorities,
		// A resumed session would skip the certificates, which may have been replaced or revoked.
		SessionTicketsDisabled: true,
		VerifyConnection:       s.checkPeer,
	}
}

var commonNameOID = asn1.ObjectIdentifier{2, 5, 4, 3}

// checkPeer makes the checks of a peer's certificate, if it has shown one, that crypto/x509 leaves out.
func (s *Set) checkPeer(state tls.ConnectionState) error {
	peer := verifiedPeer(state)
	if peer == nil {
		return nil
	}
	// Of several common names, Go takes the last and OpenSSL the first, so a CA may have approved another one.
	for _, name := range peer.Subject.Names {
		if name.Type.Equal(commonNameOID) && name.Value != peer.Subject.CommonName {
			return fmt.Errorf("the certificate of %q has more than one common name", peer.Subject.CommonName)
		}
	}
	if peer.KeyUsage != 0 && peer.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
		return fmt.Errorf("the key usage of the certificate of %q lacks digitalSignature", peer.Subject.CommonName)
	}
	return s.CheckRevocation(state.VerifiedChains)
}

// ForRPC returns the configuration of a node's RPC port, which admits only nodes and the administrator.
func (s *Set) ForRPC() *tls.Config {
	config := s.ForClients()
	config.MinVersion, config.ClientAuth = tls.VersionTLS13, tls.RequireAndVerifyClientCert
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if !s.IsAdministrator(state) {
			return fmt.Errorf("the certificate of %q is neither a node's nor the administrator's",
				verifiedPeer(state).Subject.CommonName)
		}
		return s.checkPeer(state)
	}
	return config
}

// ForCommand returns the configuration with which a command connects to the RPC port of host.
func (s *Set) ForCommand(host string) *tls.Config {
	return &tls.Config{
		MinVersion:       tls.VersionTLS13,
		Certificates:     []tls.Certificate{s.own},
		RootCAs:          s.authorities,
		ServerName:       host,
		VerifyConnection: s.checkPeer,
	}
}

// ForPeer returns the configuration with which a node connects to the RPC port of host, which must be a node too.
func (s *Set) ForPeer(host string) *tls.Config {
	config := s.ForCommand(host)
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if !s.IsNode(state) {
			return fmt.Errorf("%s has a certificate for %q, but the nodes' common name is %q",
				host, verifiedPeer(state).Subject.CommonName, s.own.Leaf.Subject.CommonName)
		}
		return s.checkPeer(state)
	}
	return config
}

// File describes one certificate in a directory.
type File struct {
	Name        string // without the directory
	Certificate *x509.Certificate
	// Problem says why the certificate cannot be used, or is nil. Certificate is nil if the file is unreadable.
	Problem error
}

// List returns the certificates in dir, ordered by file name.
func List(dir string) ([]File, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var files []File
	for _, entry := range entries {
		name, ok := strings.CutSuffix(entry.Name(), ".crt")
		if !ok {
			continue
		}
		certificates, problem := readCertificates(certPath(dir, name))
		switch {
		case problem != nil:
			certificates = []*x509.Certificate{nil}
		case name == nodeFile:
			_, problem = LoadNode(dir)
			certificates = certificates[:1]
		case name != authorityFile:
			_, problem = load(dir, name, x509.ExtKeyUsageClientAuth)
			certificates = certificates[:1]
		}
		for _, c := range certificates {
			files = append(files, File{Name: entry.Name(), Certificate: c, Problem: problem})
		}
	}
	return files, nil
}
