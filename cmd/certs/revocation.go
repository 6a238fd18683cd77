package certs

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"time"
)

const listBlock = "X509 CRL"

// ListPath returns the path of the certificate revocation list (CRL) that Revoke maintains in a CA's directory.
func ListPath(dir string) string { return filepath.Join(dir, authorityFile+".crl") }

// certificateID identifies a certificate. The issuer is text, because a list may encode the same name differently.
type certificateID struct{ issuer, serial string }

// loadRevocations reads all lists in dir.
func (s *Set) loadRevocations(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	s.revoked = map[certificateID]bool{}
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".crl" {
			continue
		}
		path := filepath.Join(dir, entry.Name())
		lists, err := readLists(path)
		if err != nil {
			return err
		}
		for _, list := range lists {
			if !list.NextUpdate.IsZero() && list.NextUpdate.Before(time.Now()) {
				s.outdated = append(s.outdated, path)
			}
			for _, e := range list.RevokedCertificateEntries {
				s.revoked[certificateID{list.Issuer.String(), e.SerialNumber.String()}] = true
			}
		}
	}
	return nil
}

// readLists reads a file of lists, and checks the signatures of those whose issuer is in the ca.crt beside it. The list
// of an intermediate CA that only peers present is trusted as that file is, since it can only refuse certificates.
func readLists(path string) ([]*x509.RevocationList, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	lists, err := parseLists(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	authorities, err := readCertificates(certPath(filepath.Dir(path), authorityFile))
	if err != nil {
		return nil, err
	}
	for _, list := range lists {
		named := func(c *x509.Certificate) bool { return c.Subject.String() == list.Issuer.String() }
		signed := func(c *x509.Certificate) bool { return named(c) && list.CheckSignatureFrom(c) == nil }
		if slices.ContainsFunc(authorities, named) && !slices.ContainsFunc(authorities, signed) {
			return nil, fmt.Errorf("%s does not have a valid signature of %q", path, list.Issuer)
		}
	}
	return lists, nil
}

// parseLists decodes one list in DER format, or at least one in PEM format.
func parseLists(content []byte) ([]*x509.RevocationList, error) {
	var encoded [][]byte
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		encoded = append(encoded, block.Bytes)
	}
	if len(encoded) != bytes.Count(content, []byte("-----BEGIN")) {
		return nil, errors.New("a PEM block is damaged") // Decode has skipped it.
	}
	if len(encoded) == 0 {
		encoded = [][]byte{content}
	}
	var lists []*x509.RevocationList
	for _, der := range encoded {
		list, err := x509.ParseRevocationList(der)
		if err != nil {
			return nil, err
		}
		if len(list.Raw) != len(der) {
			return nil, errors.New("data follows the revocation list; use PEM format for several lists")
		}
		unsupported := slices.ContainsFunc(list.Extensions, changesMeaning)
		for _, entry := range list.RevokedCertificateEntries {
			unsupported = unsupported || slices.ContainsFunc(entry.Extensions, changesMeaning)
		}
		if unsupported {
			return nil, errors.New("delta lists, indirect lists and unknown critical extensions are not supported")
		}
		lists = append(lists, list)
	}
	return lists, nil
}

// changesMeaning reports whether a list with this extension says more than that its issuer has revoked its entries.
func changesMeaning(e pkix.Extension) bool {
	issuingDistributionPoint := asn1.ObjectIdentifier{2, 5, 29, 28}
	return e.Critical && !e.Id.Equal(issuingDistributionPoint)
}

// OutdatedLists returns the paths of the lists whose next update was overdue when they were loaded. They still apply.
func (s *Set) OutdatedLists() []string { return s.outdated }

// CheckRevocation fails if a certificate in one of the verified chains has been revoked.
func (s *Set) CheckRevocation(chains [][]*x509.Certificate) error {
	for _, c := range slices.Concat(chains...) {
		if s.revoked[certificateID{c.Issuer.String(), c.SerialNumber.String()}] {
			return fmt.Errorf("the certificate of %q with the serial number %s has been revoked",
				c.Subject.CommonName, c.SerialNumber)
		}
	}
	return nil
}

// SerialOf returns the serial number of the certificate in a file. It fails unless this CA has issued it.
func (a *Authority) SerialOf(path string) (*big.Int, error) {
	all, err := readCertificates(path)
	switch {
	case err != nil:
		return nil, err
	case all[0].Equal(a.pair.Leaf):
		return nil, fmt.Errorf("%s is the CA itself; replace the CA instead", path)
	case all[0].CheckSignatureFrom(a.pair.Leaf) != nil:
		return nil, fmt.Errorf("%s was not issued by this CA", path)
	}
	return all[0].SerialNumber, nil
}

// Revoke adds certificates to the CA's list, which is valid for as long as the CA. Several processes may call it at
// once.
func (a *Authority) Revoke(serials ...*big.Int) error {
	lock, err := lockDirectory(a.dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	previous, err := a.list()
	if err != nil {
		return err
	}
	now := time.Now().Add(-backdating)
	next := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: now, NextUpdate: a.pair.Leaf.NotAfter}
	if previous != nil {
		next.Number.Add(next.Number, previous.Number)
		next.RevokedCertificateEntries = previous.RevokedCertificateEntries
	}
	for _, serial := range serials {
		listed := func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(serial) == 0 }
		if !slices.ContainsFunc(next.RevokedCertificateEntries, listed) {
			next.RevokedCertificateEntries = append(next.RevokedCertificateEntries,
				x509.RevocationListEntry{SerialNumber: serial, RevocationTime: now})
		}
	}
	der, err := x509.CreateRevocationList(rand.Reader, next, a.pair.Leaf, a.pair.PrivateKey.(crypto.Signer))
	if err != nil {
		return err
	}
	return writePEM(ListPath(a.dir), listBlock, der, 0o644)
}

// list returns nil if the CA has revoked nothing.
func (a *Authority) list() (*x509.RevocationList, error) {
	lists, err := readLists(ListPath(a.dir))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case len(lists) > 1 || lists[0].Number == nil || lists[0].CheckSignatureFrom(a.pair.Leaf) != nil:
		return nil, fmt.Errorf("%s must hold one numbered list of this CA", ListPath(a.dir))
	}
	return lists[0], nil
}

// copyList gives the CA's list to a directory that has none, so that a new node knows of earlier revocations.
func (a *Authority) copyList(dir string) error {
	list, err := a.list()
	if list == nil || exists(ListPath(dir)) {
		return err
	}
	return writePEM(ListPath(dir), listBlock, list.Raw, 0o644)
}
