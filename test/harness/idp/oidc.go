package idp

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"
)

// These are the credentials of the provider's only client.
const (
	ClientID     = "cairn"
	ClientSecret = "hush-console"
)

// Claims are the members of a token.
type Claims = map[string]any

// Provider is an OpenID Connect provider at which ann@example.org, of the group analysts, is always signed in. It is
// safe for concurrent use.
type Provider struct {
	*httptest.Server
	CAFile string // the path of its certificate

	t     testing.TB
	key   atomic.Pointer[jose.JSONWebKey]
	codes sync.Map // the query of the authorization request, by unredeemed code
}

// StartProvider runs a provider until the test ends.
func StartProvider(t testing.TB) *Provider {
	p, mux := &Provider{t: t, CAFile: filepath.Join(t.TempDir(), "provider.crt")}, http.NewServeMux()
	p.RotateKey()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		reply(w, Claims{
			"issuer": p.URL, "jwks_uri": p.URL + "/keys", "authorization_endpoint": p.URL + "/authorize",
			"token_endpoint": p.URL + "/token", "authorization_response_iss_parameter_supported": true,
			"id_token_signing_alg_values_supported": []string{"ES256", "HS256", "none"},
		})
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		reply(w, jose.JSONWebKeySet{Keys: []jose.JSONWebKey{p.key.Load().Public()}})
	})
	mux.HandleFunc("GET /authorize", p.authorize)
	mux.HandleFunc("POST /token", p.redeem)
	p.Server = httptest.NewTLSServer(mux)
	t.Cleanup(p.Close)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate().Raw})
	must(t, os.WriteFile(p.CAFile, certificate, 0o600))
	return p
}

func reply(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // The client reports an incomplete response.
}

// RotateKey replaces the signing key.
func (p *Provider) RotateKey() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(p.t, err)
	p.key.Store(&jose.JSONWebKey{Key: key, KeyID: rand.Text(), Algorithm: string(jose.ES256)})
}

// Token returns a valid token with some claims changed. A nil value removes a claim.
func (p *Provider) Token(changes Claims) string {
	return p.Sign(jose.SigningKey{Algorithm: jose.ES256, Key: p.key.Load()}, changes)
}

// Sign is Token with another key.
func (p *Provider) Sign(key jose.SigningKey, changes Claims) string {
	claims := Claims{
		"iss": p.URL, "aud": ClientID, "exp": time.Now().Add(time.Hour).Unix(), "sub": "u1",
		"email": "ann@example.org", "email_verified": true, "groups": []string{"staff", "analysts"},
	}
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	payload, err := json.Marshal(claims)
	must(p.t, err)
	signer, err := jose.NewSigner(key, nil)
	must(p.t, err)
	signed, err := signer.Sign(payload)
	must(p.t, err)
	token, err := signed.CompactSerialize()
	must(p.t, err)
	return token
}

func (p *Provider) authorize(w http.ResponseWriter, r *http.Request) {
	code := rand.Text()
	p.codes.Store(code, r.URL.Query())
	back := url.Values{"code": {code}, "state": {r.FormValue("state")}, "iss": {p.URL}}
	http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+back.Encode(), http.StatusFound)
}

// redeem issues an ID token, and an access token for the audience "api".
func (p *Provider) redeem(w http.ResponseWriter, r *http.Request) {
	stored, _ := p.codes.LoadAndDelete(r.FormValue("code"))
	asked, _ := stored.(url.Values)
	id, secret, _ := r.BasicAuth()
	if id != ClientID || secret != ClientSecret || asked.Get("redirect_uri") != r.FormValue("redirect_uri") ||
		asked.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) {
		http.Error(w, "refused: "+r.Form.Encode(), http.StatusBadRequest) // This must not reach a node's log.
		return
	}
	reply(w, Claims{
		"token_type": "Bearer", "id_token": p.Token(Claims{"nonce": asked.Get("nonce")}),
		"access_token": p.Token(Claims{"aud": "api", "scope": asked.Get("scope")}),
	})
}

// Visit requests an authorization URL as a browser would, and returns the parameters with which it is sent back.
func (p *Provider) Visit(address string) url.Values {
	response := httptest.NewRecorder()
	p.Config.Handler.ServeHTTP(response, httptest.NewRequest(http.MethodGet, address, nil))
	back, err := url.Parse(response.Header().Get("Location"))
	must(p.t, err)
	return back.Query()
}
