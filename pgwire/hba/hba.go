// Package hba reads and evaluates host-based authentication rules, which decide how a client must prove its identity.
// The format is that of PostgreSQL 15's pg_hba.conf (manual, section 21.1). docs/reference/security.md lists the
// differences. The package also maps the identities of certificates, directories and tokens to roles.
package hba

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/cairndb/cairn/pgwire/identity"
)

// Method is a way to authenticate a client.
type Method string

// These are the supported methods. Each value is the method's name in a file.
const (
	Trust       Method = "trust"
	Reject      Method = "reject"
	Password    Method = "scram-sha-256"
	Certificate Method = "cert"
	// CertificateOrPassword accepts the role's certificate, and otherwise asks for its password. PostgreSQL lacks it.
	CertificateOrPassword Method = "cert-or-password"
	// LDAP has a directory check the password.
	LDAP Method = "ldap"
	// OAuth receives a token through SASL, as PostgreSQL 18 does.
	OAuth Method = "oauth"
	// OIDC receives a token in place of a password, which any client can send. PostgreSQL lacks it.
	OIDC Method = "oidc"
)

// CertificateCheck is the value of the option clientcert: what a client must show in addition to the method.
type CertificateCheck string

// These are the values of clientcert. A rule without the option has the empty value.
const (
	VerifyCA   CertificateCheck = "verify-ca"   // any certificate of a trusted CA
	VerifyFull CertificateCheck = "verify-full" // a certificate whose common name is the role
)

// Rule is one line of a file.
type Rule struct {
	Method     Method
	ClientCert CertificateCheck
	Directory  *identity.Directory // for LDAP
	Provider   *identity.Provider  // for OAuth and OIDC
	Cleartext  bool                // whether a client may send its password or token without TLS

	line             int // the number of its last line
	kind             string
	databases, users []word
	network          netip.Prefix // invalid for "all"
	options          []string     // as written, but without secrets
	wholeSubject     bool         // clientname=DN
	mapped           bool         // whether the rule names a map
	mappings         []Mapping    // the lines of that map
}

// Rules are the lines of a file, in order. They are immutable.
type Rules []Rule

// These rules apply when there is no file.
var (
	Secure      = mustParse("hostssl all all all cert-or-password")
	OptionalTLS = mustParse("host all all all cert-or-password")
	Insecure    = mustParse("host all all all trust")
)

func mustParse(text string) Rules {
	rules, err := Parse(text)
	if err != nil {
		panic(err)
	}
	return rules
}

// Description is a rule in the terms of PostgreSQL's view pg_hba_file_rules. Fields that do not apply are empty.
type Description struct {
	Line                           int
	Type, Address, Netmask, Method string
	Databases, Users, Options      []string
}

// Describe returns the rule's fields.
func (r *Rule) Describe() Description {
	texts := func(words []word) (all []string) {
		for _, w := range words {
			all = append(all, w.text)
		}
		return all
	}
	d := Description{
		Line: r.line, Type: r.kind, Method: string(r.Method), Databases: texts(r.databases), Users: texts(r.users),
	}
	if address := r.network.Addr(); r.network.IsValid() {
		d.Address, d.Netmask = address.String(), net.IP(net.CIDRMask(r.network.Bits(), address.BitLen())).String()
	} else if r.kind != "local" {
		d.Address = "all"
	}
	d.Options = r.options
	return d
}

// Client describes a connection attempt.
type Client struct {
	User, Database string
	Address        netip.Addr
	Encrypted      bool
	// Groups are the user's role and all roles that it is a member of, directly or not.
	Groups []string
}

// Match returns the first rule that applies to a client, or nil if there is none.
func (rules Rules) Match(c Client) *Rule {
	for i := range rules {
		r := &rules[i]
		// Cairn has no Unix-domain socket, so a rule of the type "local" matches nothing.
		requiredKind := "hostnossl"
		if c.Encrypted {
			requiredKind = "hostssl"
		}
		matchesKind := r.kind == "host" || r.kind == requiredKind
		matchesAddress := !r.network.IsValid() || r.network.Contains(c.Address.WithZone(""))
		if matchesKind && matchesAddress &&
			slices.ContainsFunc(r.databases, c.matchesDatabase) && slices.ContainsFunc(r.users, c.matchesUser) {
			return r
		}
	}
	return nil
}

func (c Client) matchesDatabase(w word) bool {
	switch {
	case w.is("all"):
		return true
	case w.is("sameuser"):
		return c.Database == c.User
	case w.is("samerole"), w.is("samegroup"):
		return slices.Contains(c.Groups, c.Database)
	case w.is("replication"):
		return false
	}
	return w.text == c.Database
}

func (c Client) matchesUser(w word) bool {
	if group, ok := strings.CutPrefix(w.text, "+"); ok && !w.quoted {
		return slices.Contains(c.Groups, group)
	}
	return w.is("all") || w.text == c.User
}

// word is an element of a field. A quoted word is never a keyword.
type word struct {
	text   string
	quoted bool
}

func (w word) is(keyword string) bool { return !w.quoted && w.text == keyword }

// Parse reads the text of a file, whose rules can use the given mappings, and the files of CAs that it names. An error
// names the line. Whatever is not supported is an error, and so is a file without rules, which would lock everybody
// out.
func Parse(text string, mappings ...Mapping) (Rules, error) {
	var rules Rules
	err := eachLine(text, func(line int, fields [][]word) error {
		r, err := parseRule(fields, mappings)
		r.line = line
		rules = append(rules, r)
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(rules) == 0 {
		return nil, errors.New("the file contains no rules")
	}
	return rules, nil
}

// eachLine joins continued lines and calls visit for each line that has fields. It adds the line's number to an error.
func eachLine(text string, visit func(line int, fields [][]word) error) error {
	continued := ""
	for i, line := range strings.Split(text+"\n", "\n") {
		line, continues := strings.CutSuffix(continued+strings.TrimSuffix(line, "\r"), `\`)
		continued = ""
		if continues {
			continued = line
			continue
		}
		fields, err := split(line)
		if err == nil && len(fields) > 0 {
			err = visit(i+1, fields)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return nil
}

// split cuts a line into fields, each of which is a comma-separated list.
func split(line string) (fields [][]word, err error) {
	for listed := false; ; {
		line = strings.TrimLeft(line, " \t")
		if line == "" || line[0] == '#' {
			return fields, nil
		}
		w := word{quoted: line[0] == '"'}
		var text []byte
		inQuotes := false
		for ; line != "" && (inQuotes || !strings.ContainsRune(" \t,#", rune(line[0]))); line = line[1:] {
			switch {
			case inQuotes && strings.HasPrefix(line, `""`):
				text, line = append(text, '"'), line[1:]
			case line[0] == '"':
				inQuotes = !inQuotes
			default:
				text = append(text, line[0])
			}
		}
		switch w.text = string(text); {
		case inQuotes:
			return nil, errors.New("a double quote is not closed")
		case w.text == "":
			return nil, errors.New("a name is empty")
		case !w.quoted && w.text[0] == '@':
			return nil, errors.New("included files are not supported")
		case listed:
			fields[len(fields)-1] = append(fields[len(fields)-1], w)
		default:
			fields = append(fields, []word{w})
		}
		line, listed = strings.CutPrefix(line, ",")
	}
}

func parseRule(fields [][]word, mappings []Mapping) (Rule, error) {
	incomplete := errors.New("a rule has the form TYPE DATABASE USER ADDRESS METHOD")
	if len(fields) < 4 {
		return Rule{}, incomplete
	}
	r := Rule{kind: fields[0][0].text, databases: fields[1], users: fields[2]}
	for _, w := range slices.Concat(r.databases, r.users) {
		if !w.quoted && w.text[0] == '/' {
			return r, fmt.Errorf("regular expressions are not supported: %s", w.text)
		}
	}
	var rest []string
	for _, f := range slices.Concat(fields[:1], fields[3:]) {
		if len(f) > 1 {
			return r, errors.New("only the database and the user can be lists; put a value with commas in quotes")
		}
		rest = append(rest, f[0].text)
	}
	if r.kind == "local" {
		return r, nil
	}
	if r.kind != "host" && r.kind != "hostssl" && r.kind != "hostnossl" {
		return r, fmt.Errorf("the connection type %q is not supported; use host, hostssl or hostnossl",
			withoutValue(r.kind))
	}
	if address := fields[3][0]; address.quoted && address.text == "all" {
		return r, errors.New(`the address "all" in quotes is a host name, which is not supported; remove the quotes`)
	}
	rest, err := r.parseAddress(rest[1:])
	if err != nil {
		return r, err
	}
	if len(rest) == 0 {
		return r, incomplete
	}
	return r, r.parseMethod(rest[0], rest[1:], mappings)
}

// parseAddress reads "all", an address in CIDR notation, or an address and a mask. It returns the fields that follow.
func (r *Rule) parseAddress(fields []string) ([]string, error) {
	if fields[0] == "all" {
		return fields[1:], nil
	}
	if network, err := netip.ParsePrefix(fields[0]); err == nil {
		r.network = network
		return fields[1:], nil
	}
	if address, err := netip.ParseAddr(fields[0]); err == nil && len(fields) > 1 {
		mask, err := netip.ParseAddr(fields[1])
		if ones, bits := net.IPMask(mask.AsSlice()).Size(); err == nil && bits == address.BitLen() {
			r.network = netip.PrefixFrom(address, ones)
			return fields[2:], nil
		}
	}
	return nil, fmt.Errorf("the address %q is not supported; use all or a network such as 10.0.0.0/8",
		withoutValue(fields[0]))
}
