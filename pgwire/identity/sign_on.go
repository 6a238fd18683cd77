package identity

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// SignOn is the beginning of an authorization code flow (OpenID Connect Core, section 3.1). The browser keeps Secret
// and goes to URL. The state, the nonce and the PKCE verifier (RFC 7636) are hashes of the secret, so the node stores
// nothing for anonymous clients, and a code is useless in any other browser tab.
type SignOn struct {
	URL    string `json:"url"`
	Secret string `json:"secret"`
}

// Callback is the secret of a SignOn with the parameters that the provider has sent back. Issuer may be empty.
type Callback struct{ Secret, Code, State, Issuer string }

// OffersSignOn reports whether the rule has configured single sign-on. p may be nil.
func (p *Provider) OffersSignOn() bool { return p != nil && p.consoleURL != "" }

// derive returns a hash of a sign-on's secret for one purpose.
func (p *Provider) derive(purpose, secret string) string {
	return oauth2.S256ChallengeFromVerifier(strings.Join([]string{purpose, p.issuer, p.clientID, secret}, "\n"))
}

func (p *Provider) flow(d *discovery) *oauth2.Config {
	openID := []string{oidc.ScopeOpenID}
	return &oauth2.Config{
		ClientID: p.clientID, ClientSecret: p.clientSecret, Endpoint: d.Endpoint(), RedirectURL: p.consoleURL,
		Scopes: append(openID, without(p.scopes, openID)...),
	}
}

// BeginSignOn begins a flow.
func (p *Provider) BeginSignOn(ctx context.Context) (SignOn, error) {
	d, err := p.discover(ctx)
	if err != nil {
		return SignOn{}, err
	}
	if !strings.HasPrefix(d.Endpoint().AuthURL, "https://") {
		return SignOn{}, unavailable(errors.New("the provider's authorization endpoint does not use https"))
	}
	secret := oauth2.GenerateVerifier()
	address := p.flow(d).AuthCodeURL(p.derive("state", secret), oidc.Nonce(p.derive("nonce", secret)),
		oauth2.S256ChallengeOption(p.derive("verifier", secret)))
	return SignOn{URL: address, Secret: secret}, nil
}

// FinishSignOn redeems a code, and returns a token that must still pass Verify. That is the ID token, unless the rule
// demands an audience or scopes that only an access token has.
func (p *Provider) FinishSignOn(ctx context.Context, c Callback) (string, error) {
	if c.Secret == "" || c.State != p.derive("state", c.Secret) {
		return "", errors.New("the state belongs to another sign-on")
	}
	d, err := p.discover(ctx)
	if err != nil {
		return "", err
	}
	var metadata struct {
		NamesIssuer bool `json:"authorization_response_iss_parameter_supported"` // RFC 9207
	}
	if err := d.Claims(&metadata); err != nil {
		return "", unavailable(err)
	}
	if (metadata.NamesIssuer || c.Issuer != "") && c.Issuer != p.issuer {
		return "", errors.New("the code comes from another issuer")
	}
	tokens, err := p.flow(d).Exchange(oidc.ClientContext(ctx, p.client), c.Code,
		oauth2.VerifierOption(p.derive("verifier", c.Secret)))
	if e, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		// The rest of the response may quote the code or the client's secret.
		return "", fmt.Errorf("the provider refused the code with status %d %q", e.Response.StatusCode, e.ErrorCode)
	}
	if err != nil {
		return "", unavailable(err)
	}
	text, _ := tokens.Extra("id_token").(string)
	token, claims, err := d.verify(ctx, text, p.clientID)
	switch {
	case err != nil:
		return "", err
	case token.Nonce != p.derive("nonce", c.Secret):
		return "", errors.New("the token's nonce belongs to another sign-on")
	case claims["azp"] != nil && claims["azp"] != p.clientID:
		return "", errors.New("the token was issued to another client")
	case p.audience != p.clientID || len(p.requiredScopes) > 0:
		return tokens.AccessToken, nil
	}
	return text, nil
}
