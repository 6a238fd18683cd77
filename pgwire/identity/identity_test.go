package identity

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-ldap/ldap/v3"

	"github.com/cairndb/cairn/test/harness/idp"
	"github.com/cairndb/cairn/test/harness/wait"
)

const accepted = "<nil>"

func expect(t testing.TB, what string, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("%s: got %v, want %s", what, err, want)
	}
}

func providerFor(t testing.TB, server *idp.Provider, more Options) *Provider {
	o := Options{"issuer": server.URL, "issuer_cafile": server.CAFile, "issuer_timeout": "1m", "audience": idp.ClientID}
	maps.Copy(o, more)
	p, err := NewProvider(o)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestTokens(t *testing.T) {
	server := idp.StartProvider(t)
	p := providerFor(t, server, Options{"claim": "email", "scope": "openid email"})
	check := func(token, want string) {
		t.Helper()
		_, err := p.Verify(t.Context(), token)
		expect(t, token, err, want)
	}
	for _, c := range []struct {
		claim string
		value any
		want  string
	}{
		{"aud", []string{"other", "cairn"}, accepted}, {"aud", "cairn2", "audience"}, {"aud", nil, "audience"},
		{"iss", server.URL + "/", "different provider"}, {"iss", nil, "different provider"},
		{"exp", time.Now().Unix() - 1, "expired"}, {"exp", nil, "expired"},
		{"nbf", time.Now().Unix() + 280, "not valid yet"}, {"nbf", "1", "not a number"},
		{"AUD", "cairn", "ambiguous"}, {"Exp", 1, "ambiguous"},
		{"email_verified", false, "unverified"}, {"email_verified", nil, "unverified"},
		{"email", "", "missing"}, {"email", []string{"a", "b"}, "not one name"},
		{"events", idp.Claims{}, "logout"}, {"cnf", idp.Claims{}, "bound to a key"},
	} {
		check(server.Token(idp.Claims{c.claim: c.value}), c.want)
	}
	good, other := strings.Split(server.Token(nil), "."), strings.Split(server.Token(idp.Claims{"sub": "u2"}), ".")
	check("", "did not send")
	check(good[0]+"."+other[1]+"."+good[2], "signature")
	check(idp.StartProvider(t).Token(idp.Claims{"iss": server.URL}), "signature")
	check(base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`))+"."+good[1]+".", "algorithm")
	check(server.Sign(jose.SigningKey{Algorithm: jose.HS256, Key: make([]byte, 32)}, nil), "algorithm")

	p = providerFor(t, server, Options{"scope": "openid sql"})
	check(server.Token(idp.Claims{"scope": "nosql"}), "lacks the scopes")
	check(server.Token(idp.Claims{"scope": "mail sql"}), accepted)
	check(server.Token(idp.Claims{"scp": []string{"sql"}}), accepted)

	// A new key works at once, and a withdrawn one stops working even if no token has used its successor.
	p = providerFor(t, server, nil)
	check(server.Token(nil), accepted)
	server.RotateKey()
	old := server.Token(nil)
	// A call can still share the previous request for keys, which the library retires in the background.
	wait.For(t, func() error {
		_, err := p.Verify(t.Context(), old)
		return err
	})
	server.RotateKey()
	p.discovered.Load().expiry = time.Now()
	check(old, "signature")

	server.Close()
	p.discovered.Load().expiry = time.Now()
	check(server.Token(nil), ErrUnavailable.Error())
}

func TestDotsInNamesOfClaims(t *testing.T) {
	values := map[string][]string{}
	flattenMembers(values, "", map[string]any{"a": map[string]any{"b": "inner"}, "a.b": "outer"})
	if fmt.Sprint(values) != `map[a.b:[inner] a\.b:[outer]]` {
		t.Errorf("got %v", values)
	}
}

func TestSignOn(t *testing.T) {
	server := idp.StartProvider(t)
	for _, audience := range []string{idp.ClientID, "api"} {
		p := providerFor(t, server, Options{
			"audience": audience, "client_id": idp.ClientID, "client_secret": idp.ClientSecret,
			"console_url": "https://db.example.org/",
		})
		begin := func(tampering ...string) Callback {
			s, err := p.BeginSignOn(t.Context())
			expect(t, "beginning", err, accepted)
			back := server.Visit(strings.NewReplacer(tampering...).Replace(s.URL))
			return Callback{s.Secret, back.Get("code"), back.Get("state"), back.Get("iss")}
		}
		finish := func(c Callback) error {
			token, err := p.FinishSignOn(t.Context(), c)
			if err == nil {
				_, err = p.Verify(t.Context(), token)
			}
			return err
		}
		c := begin()
		expect(t, "another state", finish(begin("state=", "state=x")), "state")
		expect(t, "another nonce", finish(begin("nonce=", "nonce=x")), "nonce")
		expect(t, "a stolen code", finish(Callback{c.Secret, begin().Code, c.State, c.Issuer}), "refused the code")
		expect(t, "no issuer", finish(Callback{c.Secret, c.Code, c.State, ""}), "another issuer")
		expect(t, "the sign-on", finish(c), accepted)
		expect(t, "a replay", finish(c), "refused the code")
	}
}

func TestSilentServersTimeOut(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	address := silent.Addr().String()
	for option, value := range map[string]string{"ldaptls": "1", "ldapscheme": "ldaps", "ldapcleartext": "1"} {
		d, err := NewDirectory(Options{"ldapserver": address, "ldapprefix": "", "ldaptimeout": "30ms", option: value})
		expect(t, option, err, accepted)
		if _, err := d.Verify(t.Context(), "ann", "x"); !errors.Is(err, ErrUnavailable) {
			t.Errorf("%s: got %v", option, err)
		}
		_, err = d.Verify(t.Context(), "ann", "")
		expect(t, option, err, "password is empty")
	}
	p, err := NewProvider(Options{"issuer": "https://" + address, "audience": "a", "issuer_timeout": "30ms"})
	expect(t, "the options", err, accepted)
	_, err = p.Verify(t.Context(), "a.b.c")
	expect(t, "a provider", err, ErrUnavailable.Error())
}

func TestSpellingsFoldTogether(t *testing.T) {
	for _, name := range []string{" ANN ", "a\u00adnn", "\uff41nn"} {
		if FoldName(name) != "ann" {
			t.Errorf("%q becomes %q", name, FoldName(name))
		}
	}
}

// FuzzFilter checks that a name is always the literal value of one comparison.
func FuzzFilter(f *testing.F) {
	for _, name := range []string{"*", "a)(uid=*", `\2a`, "$dn", "é"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if !utf8.ValidString(name) {
			return
		}
		filter, err := ldap.CompileFilter(fillFilter("uid=$username", name, "cn=x"))
		if err != nil || filter.Tag != ldap.FilterEqualityMatch || filter.Children[1].Data.String() != name {
			t.Errorf("%q changes the filter: %v", name, err)
		}
	})
}

// FuzzToken checks that no input is accepted by a provider that has signed nothing.
func FuzzToken(f *testing.F) {
	server := idp.StartProvider(f)
	p := providerFor(f, server, nil)
	f.Add(server.Sign(jose.SigningKey{Algorithm: jose.HS256, Key: make([]byte, 32)}, nil))
	f.Fuzz(func(t *testing.T, token string) {
		if _, err := p.Verify(t.Context(), token); err == nil {
			t.Errorf("%q was accepted", token)
		}
	})
}
