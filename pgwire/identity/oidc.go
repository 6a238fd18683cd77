package identity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/sync/singleflight"
)

const (
	// keyLifetime is how long a provider's keys are used without asking it again, and so how long a key that it has
	// withdrawn can still be accepted.
	keyLifetime = 5 * time.Minute
	// keyFetchPause precedes each request for keys. The library makes one such request at a time, whenever no known key
	// fits a token, so the pause limits the load that forged tokens put on the provider.
	keyFetchPause = 100 * time.Millisecond
	// maxClockSkew is how long before its claim nbf a token is accepted. Expiry has no such allowance.
	maxClockSkew     = 30 * time.Second
	maxResponseBytes = 1 << 20
	discoveryPath    = "/.well-known/openid-configuration"
)

// standardScopes ask for claims instead of permissions, so a token need not list them.
var standardScopes = []string{"openid", "profile", "email", "address", "phone", "offline_access"}

// Provider verifies the JSON web tokens of one OpenID Connect provider. It is safe for concurrent use.
type Provider struct {
	issuer, audience, nameClaim        string
	scopes, requiredScopes             []string
	clientID, clientSecret, consoleURL string // consoleURL is empty without single sign-on
	client                             *http.Client

	discovering singleflight.Group
	discovered  atomic.Pointer[discovery]
}

// discovery is a provider's metadata with the cache of its keys.
type discovery struct {
	*oidc.Provider
	verifier *oidc.IDTokenVerifier // leaves the audience to its caller
	expiry   time.Time
}

// NewProvider takes the options of the methods oidc and oauth (docs/reference/logins.md). It contacts no server.
func NewProvider(o Options) (*Provider, error) {
	p := &Provider{
		issuer: strings.TrimSuffix(o.Take("issuer"), discoveryPath), audience: o.Take("audience"),
		nameClaim: cmp.Or(o.Take("claim"), "sub"), scopes: strings.Fields(o.Take("scope")),
		clientID: o.Take("client_id"), clientSecret: o.Take("client_secret"), consoleURL: o.Take("console_url"),
	}
	p.requiredScopes = without(p.scopes, standardScopes)
	if o.Has("required_scope") {
		p.requiredScopes = strings.Fields(o.Take("required_scope"))
	}
	switch {
	case !isSecureURL(p.issuer):
		return nil, errors.New("the option issuer must be an https URL without a query")
	case p.audience == "":
		return nil, errors.New("the option audience is required, so that tokens for other services are refused")
	case cmp.Or(p.clientID, p.clientSecret, p.consoleURL) != "" && !isSecureURL(p.consoleURL):
		return nil, errors.New("single sign-on needs the option console_url, an https URL without a query")
	}
	p.clientID = cmp.Or(p.clientID, p.audience)
	timeout, err := o.takeTimeout("issuer_timeout")
	if err != nil {
		return nil, err
	}
	config, err := o.takeTLS("issuer_cafile")
	if err != nil {
		return nil, err
	}
	inner := &http.Transport{TLSClientConfig: config, Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	p.client = &http.Client{
		Transport: guardedTransport{inner}, Timeout: timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return p, nil
}

func without(all, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(excluded, s) })
}

func isSecureURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Scheme == "https" && u.Host != "" && u.User == nil && !strings.ContainsAny(text, "?#")
}

// guardedTransport insists on TLS, limits the size of responses, and applies keyFetchPause.
type guardedTransport struct{ inner http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t guardedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" {
		return nil, errors.New("the provider's endpoint does not use https")
	}
	if r.Method == http.MethodGet && !strings.HasSuffix(r.URL.Path, discoveryPath) {
		time.Sleep(keyFetchPause)
	}
	response, err := t.inner.RoundTrip(r)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	}
	return response, err
}

// Challenge returns what a client needs to obtain a token: the URL of the provider's metadata, and the scopes.
func (p *Provider) Challenge() (metadataURL, scope string) {
	return strings.TrimSuffix(p.issuer, "/") + discoveryPath, strings.Join(p.scopes, " ")
}

// discover returns metadata that is younger than keyLifetime. Concurrent callers share one request, which therefore
// ends at the client's timeout instead of with ctx.
func (p *Provider) discover(ctx context.Context) (*discovery, error) {
	cached := p.discovered.Load()
	if cached != nil && time.Now().Before(cached.expiry) {
		return cached, nil
	}
	done := p.discovering.DoChan("", func() (any, error) {
		found, err := oidc.NewProvider(oidc.ClientContext(context.Background(), p.client), p.issuer)
		if err == nil {
			// The verifier accepts only the asymmetric algorithms that the metadata lists.
			verifier := found.Verifier(&oidc.Config{SkipClientIDCheck: true})
			p.discovered.Store(&discovery{found, verifier, time.Now().Add(keyLifetime)})
		}
		return nil, err
	})
	select {
	case <-ctx.Done():
		return nil, unavailable(ctx.Err())
	case result := <-done:
		if result.Err != nil {
			return nil, unavailable(result.Err)
		}
		return p.discovered.Load(), nil
	}
}

// checkedClaims are the claims that the library interprets. It matches their names regardless of case.
var checkedClaims = []string{"iss", "aud", "exp", "nbf", "nonce"}

// verify checks a token's algorithm, signature, issuer, expiry and audience, and returns its claims.
func (d *discovery) verify(ctx context.Context, text, audience string) (*oidc.IDToken, map[string]any, error) {
	token, err := d.verifier.Verify(ctx, text)
	if err != nil {
		return nil, nil, err
	}
	var claims map[string]any
	if err := token.Claims(&claims); err != nil {
		return nil, nil, err
	}
	for name := range claims {
		for _, checked := range checkedClaims {
			if name != checked && strings.EqualFold(name, checked) {
				return nil, nil, fmt.Errorf("the token's claim %q is ambiguous", name)
			}
		}
	}
	if !slices.Contains(token.Audience, audience) {
		return nil, nil, fmt.Errorf("the token's audience is %q, not %q", token.Audience, audience)
	}
	return token, claims, nil
}

// Verify checks an ID token or an access token.
func (p *Provider) Verify(ctx context.Context, text string) (Identity, error) {
	if strings.Count(text, ".") != 2 {
		return Identity{}, errors.New("the client did not send a JSON web token")
	}
	d, err := p.discover(ctx)
	if err != nil {
		return Identity{}, err
	}
	token, claims, err := d.verify(ctx, text, p.audience)
	if err != nil {
		return Identity{}, err
	}
	return p.identify(claims, token.Expiry)
}

// identify interprets the claims of an authentic token.
func (p *Provider) identify(claims map[string]any, expiry time.Time) (Identity, error) {
	values := map[string][]string{}
	flattenMembers(values, "", claims)
	if !slices.Equal(values["email_verified"], []string{"true"}) {
		delete(values, "email") // Many providers let users enter any address.
	}
	granted := strings.Fields(strings.Join(slices.Concat(values["scope"], values["scp"]), " "))
	missing, names := without(p.requiredScopes, granted), values[p.nameClaim]
	notBefore, numeric := claims["nbf"].(float64)
	switch {
	case claims["nbf"] != nil && !numeric:
		return Identity{}, errors.New("the token's claim nbf is not a number")
	case notBefore > float64(time.Now().Add(maxClockSkew).Unix()):
		return Identity{}, errors.New("the token is not valid yet")
	case claims["events"] != nil:
		return Identity{}, errors.New("the token announces an event, such as a logout")
	case claims["cnf"] != nil:
		return Identity{}, errors.New("the token is bound to a key, so it is not a bearer token")
	case len(missing) > 0:
		return Identity{}, fmt.Errorf("the token lacks the scopes %q", missing)
	case len(names) != 1 || names[0] == "" || strings.ContainsRune(names[0], 0):
		return Identity{}, fmt.Errorf("the token's claim %q is missing, unverified or not one name", p.nameClaim)
	}
	return Identity{Name: names[0], FullName: names[0], Claims: values, Expiry: expiry}, nil
}

// flatten adds the strings and booleans in a JSON value to values. A member of an object is named "object.member".
func flatten(values map[string][]string, name string, value any) {
	switch value := value.(type) {
	case string:
		values[name] = append(values[name], value)
	case bool:
		values[name] = append(values[name], strconv.FormatBool(value))
	case []any:
		for _, element := range value {
			flatten(values, name, element)
		}
	case map[string]any:
		flattenMembers(values, name+".", value)
	}
}

// flattenMembers escapes the dots in the names of members, so that a claim "a.b" cannot pose as a part of the claim a.
func flattenMembers(values map[string][]string, prefix string, object map[string]any) {
	for member, value := range object {
		flatten(values, prefix+dotEscaper.Replace(member), value)
	}
}

var dotEscaper = strings.NewReplacer(`\`, `\\`, `.`, `\.`)
