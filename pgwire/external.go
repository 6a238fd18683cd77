package pgwire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/pgwire/identity"
	"github.com/cairndb/cairn/sql/pgerror"
)

// LDAPUserParameter is the startup parameter that gives a client's name in the directory, if that is not its role.
const LDAPUserParameter = "ldap_user"

// maxLDAPUserLen limits the value of LDAPUserParameter, in bytes.
const maxLDAPUserLen = 256

// checkExternal asks for a password or a token, has the rule's directory or provider verify it, and checks that the
// identity may use the role. It fails with 28000.
func (c *connection) checkExternal(r *startupRequest, rule *hba.Rule, client hba.Client) error {
	if !client.Encrypted && !rule.Cleartext {
		return pgerror.Newf(pgerror.InvalidAuthorization,
			"the method %s requires an encrypted connection", rule.Method).
			WithHint("Use sslmode=verify-full with sslrootcert=ca.crt.")
	}
	secret, err := c.askForSecret(rule, client)
	if err != nil {
		return err
	}
	name, guesser := cmp.Or(r.ldapUser, r.user), client
	if rule.Method == hba.LDAP {
		guesser.User = identity.FoldName(name) // Neither another role nor another spelling earns more guesses.
	}
	var who identity.Identity
	verify := func() (err error) {
		if rule.Method == hba.LDAP {
			who, err = rule.Directory.Verify(c.login.ctx, name, secret)
		} else {
			who, err = rule.Provider.Verify(c.login.ctx, secret)
		}
		if err == nil && !rule.Permits(who, client) {
			err = fmt.Errorf("the identity %q is not mapped to the role", who.Name)
		}
		return c.server.logFailure(rule, client, err)
	}
	// The wait counts against the client, so that a silent directory cannot hold the login slots of other methods.
	endWait := c.login.wait()
	accepted, err := c.server.throttled(c.login.ctx, guesser, verify)
	endWait()
	switch {
	case err != nil:
		return err
	case !accepted && rule.Method == hba.OAuth:
		return c.refuseBearer(rule, client)
	case !accepted:
		return externalFailure(rule, client)
	}
	if relayed, ok := c.conn.(relayedConn); ok && relayed.origin.TokenExpiry != nil && !who.Expiry.IsZero() {
		relayed.origin.TokenExpiry.Store(&who.Expiry)
	}
	r.systemUser = string(rule.Method) + ":" + who.FullName
	return nil
}

func (c *connection) askForSecret(rule *hba.Rule, client hba.Client) (string, error) {
	if rule.Method == hba.OAuth {
		return c.askForBearer(rule, client)
	}
	c.writer.send(&pgproto3.AuthenticationCleartextPassword{})
	body, err := c.passwordMessage(maxTokenLen)
	if err != nil {
		return "", err
	}
	f := fields{body: body}
	secret := string(f.text())
	switch {
	case !f.whole():
		return "", protocolViolation("invalid password packet size")
	case secret == "":
		return "", pgerror.New(pgerror.InvalidPassword, "empty password returned by client")
	}
	return secret, nil
}

// throttled calls verify, which asks another server about a secret, and reports whether it succeeded. A client that has
// failed too often gets error 28000 without a call, so that its guesses do not reach that server.
func (s *Server) throttled(ctx context.Context, client hba.Client, verify func() error) (bool, error) {
	turns := s.throttle.turnsOf(client)
	select {
	case turns <- struct{}{}:
	case <-ctx.Done():
		return false, ctx.Err()
	}
	var outcome error
	delay, allowed := func() (time.Duration, bool) {
		defer func() { <-turns }()
		if _, ok := s.throttle.attempt(client, true, time.Since(s.started)); !ok {
			return 0, false
		}
		outcome = verify()
		blameless := outcome == nil || errors.Is(outcome, identity.ErrUnavailable)
		return s.throttle.attempt(client, blameless, time.Since(s.started))
	}()
	if !allowed {
		return false, tooManyFailures(client)
	}
	if err := hlc.Sleep(ctx, delay); err != nil {
		return false, err
	}
	return outcome == nil, nil
}

// logFailure logs the reason for a refusal, which the client is not told, unless err is nil. It returns err.
func (s *Server) logFailure(rule *hba.Rule, client hba.Client, err error) error {
	if err != nil {
		s.config.Logger.Warn("authentication failed", "client", client.Address, "user", client.User,
			"method", string(rule.Method), "reason", fmt.Sprintf("%.600s", err))
	}
	return err
}

func externalFailure(rule *hba.Rule, client hba.Client) error {
	name := map[hba.Method]string{hba.LDAP: "LDAP", hba.OIDC: "OIDC", hba.OAuth: "OAuth bearer"}[rule.Method]
	return pgerror.Newf(pgerror.InvalidAuthorization, "%s authentication failed for user \"%s\"", name, client.User).
		WithHint("The node's log has the reason.")
}
