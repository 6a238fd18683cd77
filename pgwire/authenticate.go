package pgwire

import (
	"net"
	"time"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// authenticate verifies the client's identity as the first matching rule demands, and returns its role. It sets
// r.method to the method that it tried.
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
	r.method = rule.Method
	name, certified := certifiedName(c.conn)
	if rule.Method == hba.CertificateOrPassword {
		r.method = hba.Password
		if certified && name == r.user {
			r.method = hba.Certificate
		}
	}
	switch {
	case rule.ClientCert != "" && !certified:
		return nil, pgerror.New(pgerror.InvalidAuthorization, "connection requires a valid client certificate")
	case rule.ClientCert == hba.VerifyFull && name != r.user:
		return nil, pgerror.Newf(pgerror.InvalidAuthorization,
			"certificate authentication failed for user \"%s\"", r.user).
			WithDetail("The certificate belongs to \"%s\".", name)
	case r.method == hba.Password:
		if err := c.checkPassword(client, role); err != nil {
			return nil, err
		}
	}
	switch {
	case role == nil:
		return nil, pgerror.Newf(pgerror.InvalidAuthorization, "role \"%s\" does not exist", r.user)
	case !role.Login:
		return nil, pgerror.Newf(pgerror.InvalidAuthorization, "role \"%s\" is not permitted to log in", r.user)
	}
	return role, nil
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

// systemUser returns the value of SYSTEM_USER for a client that has been authenticated with a method.
func (c *connection) systemUser(method hba.Method, user string) string {
	switch method {
	case hba.Password:
		return string(method) + ":" + user
	case hba.Certificate:
		return string(method) + ":" + tlsStateOf(c.conn).VerifiedChains[0][0].Subject.String()
	}
	return ""
}

// certifiedName returns the common name of the client's verified certificate, or false if there is none.
func certifiedName(conn net.Conn) (string, bool) {
	if state := tlsStateOf(conn); state != nil && len(state.VerifiedChains) > 0 {
		return state.VerifiedChains[0][0].Subject.CommonName, true
	}
	return "", false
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
		return pgerror.Newf(pgerror.InvalidAuthorization,
			"too many failed login attempts for user \"%s\"", client.User).
			WithHint("Find the client on this host that uses a wrong password, and try again in a few seconds.")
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
