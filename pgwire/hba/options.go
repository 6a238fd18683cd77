package hba

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairndb/cairn/pgwire/identity"
)

// parseMethod reads a method and its options. Errors do not quote anything that could be a secret.
func (r *Rule) parseMethod(name string, fields []string, mappings []Mapping) error {
	options, err := r.parseOptions(fields)
	if err != nil {
		return err
	}
	r.Method = Method(name)
	switch r.Method {
	case Trust, Reject, Password, Certificate, CertificateOrPassword:
	case "md5":
		// Treat md5 as SCRAM. PostgreSQL does the same if the password is stored as a SCRAM verifier, which it always
		// is in Cairn.
		r.Method = Password
	case LDAP:
		r.Directory, err = identity.NewDirectory(options)
	case OIDC, OAuth:
		r.Provider, err = identity.NewProvider(options)
	default:
		return fmt.Errorf("the method %q is not supported; "+
			"use scram-sha-256, cert, cert-or-password, ldap, oidc, oauth, trust or reject", withoutValue(name))
	}
	if err == nil && r.IsExternal() {
		r.Cleartext, err = options.TakeFlag("cleartext")
	}
	if err := errors.Join(err, r.takeCertificateOptions(options)); err != nil {
		return err
	}
	r.takeMap(options, mappings)
	if len(options) > 0 {
		return fmt.Errorf("the option %q is not supported with the method %s",
			slices.Sorted(maps.Keys(options))[0], r.Method)
	}
	if r.IsExternal() && r.kind == "hostnossl" && !r.Cleartext {
		return errors.New("clients would send secrets without encryption; use hostssl, or allow it with cleartext=1")
	}
	return nil
}

// withoutValue shortens a misplaced option to its name.
func withoutValue(field string) string {
	name, _, _ := strings.Cut(field, "=")
	return name
}

func (r *Rule) parseOptions(fields []string) (identity.Options, error) {
	options := identity.Options{}
	for i, field := range fields {
		name, value, ok := strings.Cut(field, "=")
		if !ok {
			return nil, fmt.Errorf("option %d does not have the form name=value", i+1)
		}
		if options.Has(name) {
			return nil, fmt.Errorf("the option %q is given twice", name)
		}
		options[name] = value
		if identity.IsSecret(name) {
			field = name + "=********"
		}
		r.options = append(r.options, field)
	}
	return options, nil
}

func (r *Rule) takeCertificateOptions(options identity.Options) error {
	if r.Method == Certificate && !options.Has("clientcert") {
		options["clientcert"] = string(VerifyFull)
		r.options = append(r.options, "clientcert="+string(VerifyFull))
	}
	if options.Has("clientcert") {
		r.ClientCert = CertificateCheck(options.Take("clientcert"))
		switch {
		case r.ClientCert != VerifyCA && r.ClientCert != VerifyFull:
			return errors.New("the option clientcert must be verify-ca or verify-full")
		case r.Method == Certificate && r.ClientCert != VerifyFull:
			return errors.New("the option clientcert must be verify-full with the method cert")
		case r.kind != "hostssl":
			return errors.New("only a hostssl rule can require a certificate")
		}
	}
	if options.Has("clientname") && (r.mapsCertificates() || r.ClientCert == VerifyFull) {
		part := options.Take("clientname")
		if part != "CN" && part != "DN" {
			return errors.New("the option clientname must be CN or DN")
		}
		r.wholeSubject = part == "DN"
	}
	return nil
}

// takeMap selects the rule's mappings. A map without any is not an error, because deleting its last line must take
// effect like deleting any other.
func (r *Rule) takeMap(options identity.Options, mappings []Mapping) {
	r.mapped = options.Has("map") && (r.IsExternal() || r.mapsCertificates())
	if r.mapped {
		name := options.Take("map")
		r.mappings = slices.DeleteFunc(slices.Clone(mappings), func(m Mapping) bool { return m.mapName != name })
	}
}

// IsExternal reports whether the client sends a secret that a directory or a provider judges.
func (r *Rule) IsExternal() bool { return r.Directory != nil || r.Provider != nil }

func (r *Rule) mapsCertificates() bool {
	return r.Method == Certificate || r.Method == CertificateOrPassword
}

// PermitsCertificate reports whether a verified certificate belongs to the client's role.
func (r *Rule) PermitsCertificate(certificate *x509.Certificate, c Client) bool {
	name := certificate.Subject.CommonName
	if r.wholeSubject {
		name = Subject(certificate)
	}
	if !r.mapsCertificates() {
		return name == c.User
	}
	return !strings.ContainsRune(name, 0) && r.Permits(identity.Identity{Name: name}, c)
}

// Subject formats a certificate's distinguished name as in RFC 2253, or returns "" if it is malformed. Unlike
// pkix.Name.String, it keeps the order of the attributes.
func Subject(certificate *x509.Certificate) string {
	var subject pkix.RDNSequence
	if _, err := asn1.Unmarshal(certificate.RawSubject, &subject); err != nil {
		return ""
	}
	var names []string
	for _, set := range slices.Backward(subject) {
		var attributes []string
		for _, attribute := range set {
			attributes = append(attributes, formatAttribute(attribute))
		}
		names = append(names, strings.Join(attributes, "+"))
	}
	return strings.Join(names, ",")
}

// attributeNames has OpenSSL's names for the common attributes that package pkix knows only by number.
var attributeNames = map[string]string{
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID", "1.2.840.113549.1.9.1": "emailAddress",
}

func formatAttribute(attribute pkix.AttributeTypeAndValue) string {
	name, ok := attributeNames[attribute.Type.String()]
	if !ok {
		return pkix.RDNSequence{{attribute}}.String()
	}
	attribute.Type = asn1.ObjectIdentifier{2, 5, 4, 3} // Have the value escaped as that of a common name.
	return name + strings.TrimPrefix(pkix.RDNSequence{{attribute}}.String(), "CN")
}
