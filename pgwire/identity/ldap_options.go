package identity

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// NewDirectory takes the options of the method ldap (PostgreSQL's manual, "LDAP Authentication", and
// docs/reference/logins.md). It contacts no server.
func NewDirectory(o Options) (*Directory, error) {
	d := &Directory{scope: ldap.ScopeWholeSubtree}
	for _, step := range []func(Options) error{d.expandURL, d.takeTransport, d.takeServers, d.takeMode, d.takeGroups} {
		if err := step(o); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// expandURL replaces ldapurl (RFC 4516) with the options for which it stands.
func (d *Directory) expandURL(o Options) error {
	if !o.Has("ldapurl") {
		return nil
	}
	invalid := errors.New("ldapurl must have the form ldap[s]://host[:port]/basedn[?attribute[?scope[?filter]]]")
	u, err := url.Parse(o.Take("ldapurl"))
	if err != nil || u.Scheme == "" || u.Opaque != "" || u.User != nil || u.Fragment != "" ||
		strings.Count(u.RawQuery, "?") > 2 {
		return invalid
	}
	var parts [3]string
	for i, part := range strings.Split(u.RawQuery, "?") {
		if parts[i], err = url.PathUnescape(part); err != nil {
			return invalid
		}
	}
	scopes := map[string]int{"base": ldap.ScopeBaseObject, "one": ldap.ScopeSingleLevel, "sub": ldap.ScopeWholeSubtree}
	scope, ok := scopes[cmp.Or(strings.ToLower(parts[1]), "base")]
	if !ok {
		return errors.New("the scope in ldapurl must be base, one or sub")
	}
	d.scope = scope
	attribute, _, _ := strings.Cut(parts[0], ",")
	for name, value := range map[string]string{
		"ldapscheme": u.Scheme, "ldapserver": u.Hostname(), "ldapport": u.Port(),
		"ldapbasedn": strings.TrimPrefix(u.Path, "/"), "ldapsearchattribute": attribute, "ldapsearchfilter": parts[2],
	} {
		if value == "" {
			continue
		}
		if o.Has(name) {
			return fmt.Errorf("the option %s repeats a part of ldapurl", name)
		}
		o[name] = value
	}
	return nil
}

func (d *Directory) takeTransport(o Options) error {
	cleartext, err := o.TakeFlag("ldapcleartext")
	if err != nil {
		return err
	}
	if d.startTLS, err = o.TakeFlag("ldaptls"); err != nil {
		return err
	}
	scheme := cmp.Or(o.Take("ldapscheme"), "ldap")
	d.directTLS = scheme == "ldaps"
	switch {
	case scheme != "ldap" && scheme != "ldaps":
		return errors.New("the LDAP scheme must be ldap or ldaps")
	case d.directTLS && d.startTLS:
		return errors.New("ldaptls=1 cannot be combined with the scheme ldaps")
	case !d.directTLS && !d.startTLS && !cleartext:
		return errors.New("passwords would reach the LDAP server without encryption; " +
			"use ldaptls=1 or ldapscheme=ldaps, or allow it with ldapcleartext=1")
	}
	if d.timeout, err = o.takeTimeout("ldaptimeout"); err != nil {
		return err
	}
	d.tls, err = o.takeTLS("ldapcafile")
	return err
}

func (d *Directory) takeServers(o Options) error {
	defaultPort := ldap.DefaultLdapPort
	if d.directTLS {
		defaultPort = ldap.DefaultLdapsPort
	}
	defaultPort = cmp.Or(o.Take("ldapport"), defaultPort)
	for server := range strings.FieldsSeq(o.Take("ldapserver")) {
		host, port, err := net.SplitHostPort(server)
		if err != nil {
			host, port = strings.Trim(server, "[]"), defaultPort
		}
		number, err := strconv.ParseUint(port, 10, 16)
		if err != nil || number == 0 || host == "" || strings.ContainsAny(host, "/@,") {
			return errors.New("an LDAP server needs a host name or an IP address, and a port between 1 and 65535")
		}
		d.servers = append(d.servers, net.JoinHostPort(host, port))
	}
	if len(d.servers) == 0 {
		return errors.New("the method ldap needs ldapserver or ldapurl")
	}
	return nil
}

// takeMode reads the options of either simple bind or search+bind.
func (d *Directory) takeMode(o Options) error {
	simple := o.Has("ldapprefix") || o.Has("ldapsuffix")
	d.prefix, d.suffix, d.base = o.Take("ldapprefix"), o.Take("ldapsuffix"), o.Take("ldapbasedn")
	d.bindDN, d.bindPassword = o.Take("ldapbinddn"), o.Take("ldapbindpasswd")
	attribute, filter := o.Take("ldapsearchattribute"), o.Take("ldapsearchfilter")
	switch {
	case simple && cmp.Or(d.base, d.bindDN, d.bindPassword, attribute, filter) != "":
		return errors.New("ldapprefix and ldapsuffix cannot be combined with the options of search+bind")
	case simple:
		return nil
	case d.base == "":
		return errors.New("the method ldap needs ldapbasedn, ldapprefix or ldapsuffix")
	case attribute != "" && filter != "":
		return errors.New("ldapsearchattribute cannot be combined with ldapsearchfilter")
	case (d.bindDN == "") != (d.bindPassword == ""):
		return errors.New("ldapbinddn and ldapbindpasswd must be given together")
	case filter != "" && !strings.Contains(filter, "$username"):
		return errors.New("ldapsearchfilter must contain $username")
	}
	d.filter = cmp.Or(filter, cmp.Or(attribute, "uid")+"=$username")
	return checkSearch(d.base, d.filter)
}

func (d *Directory) takeGroups(o Options) error {
	if !o.Has("ldapgroupbasedn") && !o.Has("ldapgroupfilter") {
		return nil
	}
	d.groupBase = o.Take("ldapgroupbasedn")
	d.groupFilter = cmp.Or(o.Take("ldapgroupfilter"), "(|(member=$dn)(uniqueMember=$dn))")
	switch {
	case d.groupBase == "" || !o.Has("map"):
		return errors.New("a search for groups needs ldapgroupbasedn, and a map that uses its result")
	case !strings.Contains(d.groupFilter, "$dn") && !strings.Contains(d.groupFilter, "$username"):
		return errors.New("ldapgroupfilter must contain $dn or $username")
	}
	return checkSearch(d.groupBase, d.groupFilter)
}

func checkSearch(base, filter string) error {
	if _, err := ldap.ParseDN(base); err != nil {
		return fmt.Errorf("the distinguished name %q is invalid: %w", base, err)
	}
	if _, err := ldap.CompileFilter(fillFilter(filter, "name", "cn=name")); err != nil {
		return fmt.Errorf("the filter %q is invalid: %w", filter, err)
	}
	return nil
}
