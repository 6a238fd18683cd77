package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// nodeName is the common name of the node certificates that this package creates.
const nodeName = "node"

// backdating is how long before its creation a certificate becomes valid, for machines whose clocks are behind.
const backdating = time.Hour

// Request says where a new certificate goes and how long it is valid.
type Request struct {
	Dir      string
	Lifetime time.Duration
	// Overwrite replaces an existing certificate. Without it, creating one fails with fs.ErrExist.
	Overwrite bool
}

// CreateAuthority writes ca.crt and ca.key.
func CreateAuthority(r Request) error {
	return create(r, authorityFile, nil, &x509.Certificate{
		Subject:  pkix.Name{CommonName: "Cairn CA " + rand.Text()[:8]},
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:     true, MaxPathLenZero: true,
	})
}

// Authority signs certificates.
type Authority struct {
	pair tls.Certificate
	dir  string
}

// LoadAuthority reads the files of CreateAuthority.
func LoadAuthority(dir string) (*Authority, error) {
	pair, err := loadPair(dir, authorityFile)
	if err != nil {
		return nil, err
	}
	return &Authority{pair, dir}, nil
}

// CreateNode writes node.crt and node.key for the given DNS names and IP addresses, and ca.crt if it is missing.
func (a *Authority) CreateNode(r Request, hosts []string) error {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: nodeName}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range hosts {
		switch ip := net.ParseIP(host); {
		case ip != nil:
			template.IPAddresses = append(template.IPAddresses, ip)
		case host == "" || strings.ContainsAny(host, ":/, "):
			return fmt.Errorf("%q is not a host name or an IP address; give each host separately and without a port",
				host)
		default:
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return a.issue(r, nodeFile, template)
}

// CreateClient writes client.ROLE.crt and client.ROLE.key, and ca.crt if it is missing.
func (a *Authority) CreateClient(r Request, role string) error {
	if role == "" || strings.ContainsAny(role, "/\x00") {
		return fmt.Errorf("the role name %q cannot be part of a file name", role)
	}
	return a.issue(r, clientPrefix+role, &x509.Certificate{
		Subject: pkix.Name{CommonName: role}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
}

func (a *Authority) issue(r Request, name string, template *x509.Certificate) error {
	if !exists(certPath(r.Dir, authorityFile)) {
		if err := writePEM(certPath(r.Dir, authorityFile), "CERTIFICATE", a.pair.Leaf.Raw, 0o644); err != nil {
			return err
		}
	}
	trusted, err := loadAuthorities(r.Dir)
	if err != nil {
		return err
	}
	options := x509.VerifyOptions{Roots: trusted, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	if _, err := a.pair.Leaf.Verify(options); err != nil {
		return fmt.Errorf("%s does not trust this CA: %w", certPath(r.Dir, authorityFile), err)
	}
	if err := a.copyList(r.Dir); err != nil {
		return err
	}
	return create(r, name, &a.pair, template)
}

// create writes a new key and its certificate, which is self-signed if issuer is nil.
func create(r Request, name string, issuer *tls.Certificate, template *x509.Certificate) error {
	if r.Lifetime <= 0 {
		return errors.New("the lifetime of a certificate must be positive")
	}
	// Two commands at once could otherwise leave the key of one with the certificate of the other.
	lock, err := lockDirectory(r.Dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	for _, path := range []string{certPath(r.Dir, name), keyPath(r.Dir, name)} {
		if !r.Overwrite && exists(path) {
			return fmt.Errorf("%s: %w", path, fs.ErrExist)
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	now := time.Now()
	template.NotBefore, template.NotAfter, template.BasicConstraintsValid = now.Add(
		-backdating), now.Add(r.Lifetime), true
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	} else if issuer.Leaf.NotAfter.Before(template.NotAfter) {
		template.NotAfter = issuer.Leaf.NotAfter
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, &key.PublicKey, issuer.PrivateKey)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	if err := writePEM(keyPath(r.Dir, name), "PRIVATE KEY", private, 0o600); err != nil {
		return err
	}
	return writePEM(certPath(r.Dir, name), "CERTIFICATE", certificate, 0o644)
}

// lockDirectory creates a directory if necessary, and waits until no other command changes it.
func lockDirectory(dir string) (io.Closer, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	lock, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(os.NewSyscallError("flock", err), lock.Close())
	}
	return lock, nil
}

// writePEM replaces a file atomically, and creates its directory if necessary.
func writePEM(path, kind string, der []byte, mode fs.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".new-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	err = errors.Join(pem.Encode(f, &pem.Block{Type: kind, Bytes: der}), f.Chmod(mode), f.Sync(), f.Close())
	if err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// readCertificates returns the certificates in a PEM file, of which there is at least one.
func readCertificates(path string) ([]*x509.Certificate, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var all []*x509.Certificate
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, errors.New("the file holds no certificate in PEM format")
	}
	return all, nil
}
