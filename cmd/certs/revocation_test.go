package certs

import (
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"os"
	"slices"
	"sync"
	"testing"
	"time"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newAuthority(t testing.TB) *Authority {
	dir := t.TempDir()
	must(t, CreateAuthority(Request{Dir: dir, Lifetime: time.Hour}))
	a, err := LoadAuthority(dir)
	must(t, err)
	return a
}

func newNode(t *testing.T, a *Authority) (*Set, string) {
	dir := t.TempDir()
	must(t, a.CreateNode(Request{Dir: dir, Lifetime: time.Hour}, []string{"host"}))
	s, err := LoadNode(dir)
	must(t, err)
	return s, dir
}

func TestRevocation(t *testing.T) {
	a := newAuthority(t)
	stolen, stolenDir := newNode(t, a)
	var revokers sync.WaitGroup
	for _, serial := range []*big.Int{stolen.own.Leaf.SerialNumber, big.NewInt(1), big.NewInt(2), big.NewInt(2)} {
		revokers.Go(func() { must(t, a.Revoke(serial)) })
	}
	revokers.Wait()
	s, dir := newNode(t, a)
	if len(s.revoked) != 3 {
		t.Errorf("a new node knows of these revocations: %v", s.revoked)
	}
	good, bad := s.own.Leaf, stolen.own.Leaf
	namesake := *bad
	namesake.Issuer.CommonName, namesake.Issuer.Names = "another CA", nil
	for i, config := range []*tls.Config{s.ForClients(), s.ForRPC(), s.ForPeer("host"), s.ForCommand("host")} {
		for j, chain := range [][]*x509.Certificate{{good}, {&namesake}, {bad}, {good, bad}} {
			err := config.VerifyConnection(tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{chain}})
			if (err != nil) != slices.Contains(chain, bad) {
				t.Errorf("configuration %d, chain %d: %v", i, j, err)
			}
		}
	}
	must(t, a.copyList(stolenDir))
	if _, err := LoadNode(stolenDir); err == nil {
		t.Error("a revoked node was loaded")
	}
	if _, err := newAuthority(t).SerialOf(certPath(dir, nodeFile)); err == nil {
		t.Error("a CA took another's certificate for its own")
	}

	text, err := os.ReadFile(ListPath(dir))
	must(t, err)
	list, err := a.list()
	must(t, err)
	forged := slices.Clone(list.Raw)
	forged[len(forged)-1]++
	for name, content := range map[string][]byte{
		"DER": list.Raw, "empty": nil, "forged": forged, "truncated": slices.Concat(text, text[:100]),
		"concatenated DER": slices.Concat(list.Raw, list.Raw),
	} {
		must(t, os.WriteFile(ListPath(dir), content, 0o600))
		if _, err := LoadNode(dir); (err == nil) != (name == "DER") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzRevocationLists(f *testing.F) {
	a := newAuthority(f)
	must(f, a.Revoke(big.NewInt(1)))
	list, err := a.list()
	must(f, err)
	f.Add(list.Raw)
	f.Fuzz(func(t *testing.T, content []byte) {
		if lists, err := parseLists(content); err == nil && len(lists) == 0 {
			t.Error("a file without a list was accepted")
		}
	})
}
