package identity

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/go-ldap/ldap/v3"
	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// maxGroups limits the groups of one user. A user with more cannot log in.
const maxGroups = 10000

// Directory checks passwords with a set of equivalent LDAP servers. It is safe for concurrent use.
type Directory struct {
	servers             []string     // host:port
	preferred           atomic.Int64 // the index of the server that answered last
	directTLS, startTLS bool
	tls                 *tls.Config
	timeout             time.Duration

	prefix, suffix         string // for simple bind
	base, filter           string // for search+bind; otherwise empty
	scope                  int
	bindDN, bindPassword   string // the account that searches, if any
	groupBase, groupFilter string // empty if groups are not needed
}

// Verify checks a user's password. It tries the servers in turn until one accepts or refuses it, and fails with
// ErrUnavailable if none does.
func (d *Directory) Verify(ctx context.Context, name, password string) (Identity, error) {
	if password == "" {
		// A server may treat this as an anonymous bind, which succeeds (RFC 4513, section 5.1.2).
		return Identity{}, errors.New("the password is empty")
	}
	if name == "" || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return Identity{}, errors.New("the user name is empty or contains an invalid character")
	}
	var failures []error
	first := int(d.preferred.Load())
	for i := range d.servers {
		index := (first + i) % len(d.servers)
		who, err := d.ask(ctx, d.servers[index], name, password)
		if !errors.Is(err, ErrUnavailable) {
			d.preferred.Store(int64(index))
			return who, err
		}
		failures = append(failures, fmt.Errorf("%s: %w", d.servers[index], err))
	}
	return Identity{}, errors.Join(failures...)
}

// ask is Verify with one server.
func (d *Directory) ask(ctx context.Context, server, name, password string) (Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", server)
	if err != nil {
		return Identity{}, unavailable(err)
	}
	defer context.AfterFunc(ctx, func() { _ = socket.SetDeadline(time.Now()) })()
	config := d.tls.Clone()
	config.ServerName, _, _ = net.SplitHostPort(server) // Dialing has checked the address.
	transport := socket
	if d.directTLS {
		secure := tls.Client(socket, config)
		if err := secure.Handshake(); err != nil {
			return Identity{}, unavailable(errors.Join(err, socket.Close()))
		}
		transport = secure
	}
	conn := ldap.NewConn(transport, d.directTLS)
	conn.SetTimeout(d.timeout) // During StartTLS, the library can wait without reading the socket.
	conn.Start()
	defer conn.Close()
	if d.startTLS {
		if err := conn.StartTLS(config); err != nil {
			return Identity{}, unavailable(err)
		}
	}
	return d.bindUser(conn, name, password)
}

func (d *Directory) bindUser(conn *ldap.Conn, name, password string) (Identity, error) {
	dn := d.prefix + ldap.EscapeDN(name) + d.suffix
	if d.base != "" {
		found, err := d.search(conn, d.base, d.scope, fillFilter(d.filter, name, ""), 1)
		if err != nil {
			return Identity{}, err
		}
		if len(found) != 1 || found[0] == "" {
			return Identity{}, fmt.Errorf("the search for the user found %d entries", len(found))
		}
		dn = found[0]
	}
	if err := conn.Bind(dn, password); err != nil {
		e, answered := errors.AsType[*ldap.Error](err)
		if !answered || e.ResultCode >= ldap.ErrorNetwork ||
			ldap.IsErrorAnyOf(err, ldap.LDAPResultBusy, ldap.LDAPResultUnavailable) {
			err = unavailable(err)
		}
		return Identity{}, fmt.Errorf("binding as %q: %w", dn, err)
	}
	who := Identity{Name: name, FullName: dn}
	if d.groupBase != "" {
		filter := fillFilter(d.groupFilter, name, dn)
		groups, err := d.search(conn, d.groupBase, ldap.ScopeWholeSubtree, filter, maxGroups)
		if err != nil {
			return Identity{}, err
		}
		who.Claims = map[string][]string{"groups": groups}
	}
	return who, nil
}

// search returns the distinguished names of the matching entries, and fails if there are more than limit. It does not
// follow referrals, which would send a password to a server that the rule does not name.
func (d *Directory) search(conn *ldap.Conn, base string, scope int, filter string, limit int) ([]string, error) {
	if d.bindDN != "" {
		if err := conn.Bind(d.bindDN, d.bindPassword); err != nil {
			return nil, unavailable(fmt.Errorf("binding as ldapbinddn: %w", err))
		}
	}
	const noAttributes = "1.1"
	result, err := conn.Search(&ldap.SearchRequest{
		BaseDN: base, Scope: scope, Filter: filter, SizeLimit: limit, Attributes: []string{noAttributes},
	})
	if ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) {
		return nil, fmt.Errorf("the search in %q found too many entries", base)
	}
	if err != nil {
		return nil, unavailable(fmt.Errorf("searching %q: %w", base, err))
	}
	var names []string
	for _, entry := range result.Entries {
		names = append(names, entry.DN)
	}
	return names, nil
}

// fillFilter replaces the placeholders of a filter with escaped values. The outer parentheses are optional.
func fillFilter(filter, name, dn string) string {
	if !strings.HasPrefix(filter, "(") {
		filter = "(" + filter + ")"
	}
	return strings.NewReplacer("$username", ldap.EscapeFilter(name), "$dn", ldap.EscapeFilter(dn)).Replace(filter)
}

// FoldName returns the same string for the spellings of a name that a directory treats as equal (RFC 4518), such as
// "ann" and " ANN". Different names can have the same result.
func FoldName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, cases.Fold().String(norm.NFKD.String(name)))
}
