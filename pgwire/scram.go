package pgwire

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strings"

	"github.com/jackc/pgproto3/v2"
	"github.com/xdg-go/scram"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// These are the SASL mechanisms (RFC 7677). The second binds the exchange to the server's certificate (RFC 5929), so
// that the client detects a man in the middle with a different certificate.
const (
	scramMechanism     = "SCRAM-SHA-256"
	scramPlusMechanism = "SCRAM-SHA-256-PLUS"
)

// exchangeProofs runs SCRAM. It returns the server's last message if the client knows the password, and "" if it does
// not. An empty verifier goes through the same exchange and never matches.
func (c *connection) exchangeProofs(user, verifier string) (string, error) {
	credentials, known := catalog.ParseVerifier(verifier)
	if !known {
		credentials = c.server.mockCredentials(user)
	}
	conversation, first, err := c.chooseMechanism(credentials)
	if err != nil {
		return "", err
	}
	challenge, err := conversation.Step(first)
	if err != nil {
		return "", malformedScram(err.Error())
	}
	if conversation.AuthzID() != "" {
		return "", pgerror.Unsupported("a SCRAM authorization identity")
	}
	c.writer.send(&pgproto3.AuthenticationSASLContinue{Data: []byte(challenge)})
	body, err := c.passwordMessage(maxPasswordLen)
	if err != nil {
		return "", err
	}
	switch last, err := conversation.Step(string(body)); {
	case err == nil && known:
		return last, nil
	case err == nil, last == scram.ErrInvalidProof:
		return "", nil
	case last == scram.ErrChannelBindingsDontMatch:
		return "", pgerror.New(pgerror.InvalidAuthorization, "SCRAM channel binding check failed")
	default:
		return "", malformedScram(err.Error())
	}
}

// chooseMechanism offers the mechanisms and returns a conversation in the one that the client chose, with the client's
// first message.
func (c *connection) chooseMechanism(credentials scram.StoredCredentials) (*scram.ServerConversation, string, error) {
	offered := []string{scramMechanism}
	var binding scram.ChannelBinding
	if c.serverCertificate != nil {
		// The library's function is meant for clients and hashes the peer's certificate, so pass it the server's own
		// certificate as the peer's. It fails for a signature algorithm that has no hash function, such as Ed25519, and
		// channel binding is then not offered.
		view := &tls.ConnectionState{PeerCertificates: []*x509.Certificate{c.serverCertificate}}
		if b, err := scram.NewTLSServerEndpointBinding(view); err == nil {
			offered, binding = []string{scramPlusMechanism, scramMechanism}, b
		}
	}
	mechanism, first, err := c.beginSASL(offered, maxPasswordLen)
	switch {
	case err != nil:
		return nil, "", err
	case strings.HasPrefix(first, "p=") != (mechanism == scramPlusMechanism):
		return nil, "", malformedScram("the channel binding flag does not match the mechanism")
	}
	server, err := scram.SHA256.NewServer(func(string) (scram.StoredCredentials, error) { return credentials, nil })
	if err != nil {
		return nil, "", err
	}
	return server.NewConversationWithChannelBinding(binding), first, nil
}

// beginSASL offers mechanisms, and returns the client's choice and its first message, of at most limit bytes together.
func (c *connection) beginSASL(offered []string, limit int) (mechanism, first string, _ error) {
	c.writer.send(&pgproto3.AuthenticationSASL{AuthMechanisms: offered})
	body, err := c.passwordMessage(limit)
	if err != nil {
		return "", "", err
	}
	f := fields{body: body}
	mechanism = string(f.text())
	first = string(f.bytes(int(f.int32())))
	switch {
	case !f.whole():
		return "", "", protocolViolation("malformed SASL initial response")
	case !slices.Contains(offered, mechanism):
		return "", "", protocolViolation("client selected an invalid SASL authentication mechanism")
	}
	return mechanism, first, nil
}

// mockCredentials returns credentials for a role that has no password or does not exist. Like a real salt, their salt
// is the same at every attempt and on every node, so that a client cannot tell which roles exist.
func (s *Server) mockCredentials(user string) scram.StoredCredentials {
	h := hmac.New(sha256.New, []byte(s.saltKey))
	h.Write([]byte(user))
	factors := scram.KeyFactors{Salt: string(h.Sum(nil)[:catalog.PasswordSaltBytes]), Iters: catalog.PasswordIterations}
	none := make([]byte, sha256.Size)
	return scram.StoredCredentials{KeyFactors: factors, StoredKey: none, ServerKey: none}
}

func malformedScram(detail string) error {
	return pgerror.New(pgerror.ProtocolViolation, "malformed SCRAM message").WithDetail("%s", detail)
}

// passwordMessage sends the pending output and reads the client's answer of at most limit bytes.
func (c *connection) passwordMessage(limit int) ([]byte, error) {
	if err := c.writer.flush(); err != nil {
		return nil, err
	}
	return c.reader.password(limit)
}
