package certs

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
)

func TestAmbiguousCertificatesAreRefused(t *testing.T) {
	node := func(usage x509.KeyUsage, names ...string) *x509.Certificate {
		var subject pkix.RDNSequence
		for _, name := range names {
			subject = append(subject, pkix.RelativeDistinguishedNameSET{{Type: commonNameOID, Value: name}})
		}
		c := &x509.Certificate{KeyUsage: usage}
		c.Subject.FillFromRDNSequence(&subject)
		return c
	}
	s := &Set{own: tls.Certificate{Leaf: node(0, nodeName)}}
	for _, c := range []struct {
		name     string
		peer     *x509.Certificate
		accepted bool
	}{
		{"no key usage", node(0, nodeName), true},
		{"a key for signatures", node(x509.KeyUsageDigitalSignature, nodeName), true},
		{"a key for revocation lists", node(x509.KeyUsageCRLSign, nodeName), false},
		{"two common names", node(0, "bob", nodeName), false},
	} {
		state := tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{c.peer}}}
		for _, config := range []*tls.Config{s.ForClients(), s.ForRPC(), s.ForPeer("host")} {
			if err := config.VerifyConnection(state); (err == nil) != c.accepted {
				t.Errorf("a certificate with %s: %v", c.name, err)
			}
		}
	}
}
