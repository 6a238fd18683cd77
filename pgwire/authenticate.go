package pgwire

import (
	"crypto/x509"
	"net"
	"time"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// authenticate verifies the client's identity as the first matching rule demands, and returns its role. It sets
// r.method to the method that it tried, and r.systemUser.
func (c *connection) authenticate(r *startupRequest) (*catalog.Role, error) {
	role, groups, err := c.server.engine.Role(c.login.ctx, r.user)
	if err != nil {
		return nil, err
	}
	client := clientOf(c.conn, r.user, r.database, groups)
	rule := c.server.config.Rules().Match(client)
	if rule == nil || rule.Method == hba.Reject {
		return nil, c.refusal(client, rule)
	}
	if err := c.applyRule(r, rule, client, role); err != nil {
		return nil, err
	}
	switch {
	case role == nil:
		return nil, pgerror.Newf(pgerror.InvalidAuthorization, "role \"%s\" does not exist", r.user)
	case !role.Login:
		return nil, pgerror.Newf(pgerror.InvalidAuthorization, "role \"%s\" is not permitted to log in", r.user)
	}
	return role, nil
}

// applyRule obtains the proofs that a rule demands. role is nil if it does not exist.
func (c *connection) applyRule(r *startupRequest, rule *hba.Rule, client hba.Client, role *catalog.Role) error {
	r.method = rule.Method
	certificate := certificateOf(c.conn)
	certified := certificate != nil && rule.PermitsCertificate(certificate, client)
	if rule.Method == hba.CertificateOrPassword {
		r.method = hba.Password
		if certified {
			r.method = hba.Certificate
		}
	}
	switch {
	case c.isRevoked():
		return certificateRevoked()
	case rule.ClientCert != "" && certificate == nil:
		return pgerror.New(pgerror.InvalidAuthorization, "connection requires a valid client certificate")
	case rule.ClientCert == hba.VerifyFull && !certified:
		return pgerror.Newf(pgerror.InvalidAuthorization, "certificate authentication failed for user \"%s\"", r.user).
			WithDetail("The certificate belongs to %q.", certificate.Subject.CommonName)
	case r.ldapUser != "" && r.method != hba.LDAP:
		return pgerror.Newf(pgerror.InvalidAuthorization, "%s requires the method ldap", LDAPUserParameter)
	case len(r.ldapUser) > maxLDAPUserLen:
		return pgerror.Newf(pgerror.InvalidAuthorization, "%s exceeds %d bytes", LDAPUserParameter, maxLDAPUserLen)
	case rule.IsExternal():
		return c.checkExternal(r, rule, client)
	case r.method == hba.Certificate:
		r.systemUser = string(r.method) + ":" + hba.Subject(certificate)
	case r.method == hba.Password:
		if err := c.checkPassword(client, role); err != nil {
			return err
		}
		r.systemUser = string(r.method) + ":" + r.user
	}
	return nil
}

// refusal is the error for a client that matches no rule (rule is nil) or one that rejects it.
func (c *connection) refusal(client hba.Client, rule *hba.Rule) error {
	what, encryption := "no pg_hba.conf entry", "no encryption"
	if rule != nil {
		what = "pg_hba.conf rejects connection"
	}
	if client.Encrypted {
		encryption = "SSL encryption"
	}
	e := pgerror.Newf(pgerror.InvalidAuthorization, "%s for host \"%s\", user \"%s\", database \"%s\", %s",
		what, client.Address, client.User, client.Database, encryption)
	if !client.Encrypted && c.server.config.TLS != nil {
		return e.WithHint("Try an encrypted connection: use sslmode=verify-full with sslrootcert=ca.crt.")
	}
	return e
}

// certificateOf returns the client's verified certificate, or nil.
func certificateOf(conn net.Conn) *x509.Certificate {
	state := tlsStateOf(conn)
	if state == nil || len(state.VerifiedChains) == 0 {
		return nil
	}
	return state.VerifiedChains[0][0]
}

func clientOf(conn net.Conn, user, database string, groups []string) hba.Client {
	return hba.Client{User: user, Database: database, Address: addressOf(conn.RemoteAddr()).Addr(),
		Encrypted: tlsStateOf(conn) != nil, Groups: groups}
}

// checkPassword asks for the role's password. A role that does not exist, has no password or has an expired one fails
// exactly as a wrong password does.
func (c *connection) checkPassword(client hba.Client, role *catalog.Role) error {
	verifier := ""
	if role != nil {
		verifier = role.Password
	}
	proof, err := c.exchangeProofs(client.User, verifier)
	if err != nil {
		return err
	}
	delay, allowed := c.server.throttle.attempt(client, proof != "", time.Since(c.server.started))
	if !allowed {
		return tooManyFailures(client)
	}
	if err := c.login.pause(delay); err != nil {
		return err
	}
	if proof == "" {
		return pgerror.Newf(pgerror.InvalidPassword, "password authentication failed for user \"%s\"", client.User)
	}
	c.writer.send(&pgproto3.AuthenticationSASLFinal{Data: []byte(proof)})
	return nil
}

func tooManyFailures(client hba.Client) error {
	return pgerror.Newf(pgerror.InvalidAuthorization, "too many failed login attempts for user \"%s\"", client.User).
		WithHint("Find the client on this host that uses a wrong password, and try again in a few seconds.")
}
