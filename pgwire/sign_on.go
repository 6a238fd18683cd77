package pgwire

import (
	"context"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/pgwire/identity"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// LoginMethods reports whether any rule uses LDAP, and whether any offers single sign-on.
func (s *Server) LoginMethods() (ldap, signOn bool) {
	for _, r := range s.config.Rules() {
		ldap, signOn = ldap || r.Method == hba.LDAP, signOn || r.Provider.OffersSignOn()
	}
	return ldap, signOn
}

// BeginSignOn begins a browser's single sign-on with the provider of the rule that applies to it. It fails with 28000.
func (s *Server) BeginSignOn(ctx context.Context, origin Origin, user, database string) (identity.SignOn, error) {
	return signOnStep(ctx, s, origin, user, database, func(p *identity.Provider) (identity.SignOn, error) {
		return p.BeginSignOn(ctx)
	})
}

// FinishSignOn returns a token with which the caller can try to log in through Relay. It fails with 28000.
func (s *Server) FinishSignOn(
	ctx context.Context, origin Origin, user, database string, callback identity.Callback,
) (string, error) {
	return signOnStep(ctx, s, origin, user, database, func(p *identity.Provider) (string, error) {
		return p.FinishSignOn(ctx, callback)
	})
}

// signOnStep calls step with a client's provider, subject to the throttle.
func signOnStep[T any](
	ctx context.Context, s *Server, origin Origin, user, database string, step func(*identity.Provider) (T, error),
) (T, error) {
	var result, none T
	rule, client, err := s.ruleFor(ctx, origin, user, database)
	if err != nil {
		return none, err
	}
	isOffered := rule != nil && rule.Provider.OffersSignOn()
	if !isOffered || (!client.Encrypted && !rule.Cleartext) {
		return none, pgerror.Newf(pgerror.InvalidAuthorization,
			"the authentication rules offer no single sign-on for user \"%s\" on this connection", user)
	}
	accepted, err := s.throttled(ctx, client, func() (err error) {
		result, err = step(rule.Provider)
		return s.logFailure(rule, client, err)
	})
	switch {
	case err != nil:
		return none, err
	case !accepted:
		return none, externalFailure(rule, client)
	}
	return result, nil
}

// RefusesCleartext reports whether a client without TLS would be refused before it is asked for a secret. It fails if
// the catalog cannot be read.
func (s *Server) RefusesCleartext(ctx context.Context, origin Origin, user, database string) (bool, error) {
	origin.TLS = nil
	rule, _, err := s.ruleFor(ctx, origin, user, database)
	isRejected := rule == nil || rule.Method == hba.Reject
	return isRejected || (rule.IsExternal() && !rule.Cleartext), err
}

// ruleFor returns the rule that would apply to a client of Relay, or nil.
func (s *Server) ruleFor(ctx context.Context, origin Origin, user, database string) (*hba.Rule, hba.Client, error) {
	user, database = types.TruncateName(user), types.TruncateName(database)
	_, groups, err := s.engine.Role(ctx, user)
	if err != nil {
		return nil, hba.Client{}, err
	}
	client := clientOf(relayedConn{origin: origin}, user, database, groups)
	return s.config.Rules().Match(client), client, nil
}
