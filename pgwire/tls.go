package pgwire

import (
	"bytes"
	"crypto/tls"
	"crypto/x509/pkix"
	"errors"
	"io"
	"net"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

const (
	// tlsHandshakeRecord is the first byte of a TLS connection. No startup packet begins with it.
	tlsHandshakeRecord = 0x16
	// alpnProtocol is the name of PostgreSQL's protocol in application-layer protocol negotiation (ALPN).
	alpnProtocol = "postgresql"
)

// encrypt answers an SSLRequest, and reports whether the connection is now encrypted.
func (c *connection) encrypt() (bool, error) {
	if c.server.config.TLS == nil {
		_, err := c.conn.Write([]byte{'N'})
		return false, err
	}
	if c.reader.begin != c.reader.end {
		// Bytes sent before encryption began must not count as encrypted (CVE-2021-23214).
		return false, protocolViolation("received unencrypted data after SSL request")
	}
	if _, err := c.conn.Write([]byte{'S'}); err != nil {
		return false, err
	}
	_, err := c.handshake(c.login)
	return err == nil, err
}

// acceptDirectTLS performs the handshake of a client that begins with TLS instead of an SSLRequest, as libpq does with
// sslnegotiation=direct. It reports whether the connection is now encrypted.
func (c *connection) acceptDirectTLS() (bool, error) {
	if err := c.reader.fill(1); err != nil || c.reader.peek() != tlsHandshakeRecord {
		return false, err
	}
	if c.server.config.TLS == nil {
		return false, errors.New("the client began a TLS handshake, but the node is insecure")
	}
	r := c.reader
	received := bytes.NewReader(bytes.Clone(r.buffer[r.begin:r.end]))
	r.begin = r.end
	protocol, err := c.handshake(rewoundConn{c.login, io.MultiReader(received, c.login)})
	if err == nil && protocol != alpnProtocol {
		// The client may believe that it is talking to another service with the same certificate.
		err = protocolViolation("received direct SSL connection request without ALPN protocol negotiation extension")
	}
	return err == nil, err
}

// rewoundConn is a connection whose first bytes have been read already. source yields them again.
type rewoundConn struct {
	net.Conn
	source io.Reader
}

func (c rewoundConn) Read(p []byte) (int, error) { return c.source.Read(p) }

// handshake switches the connection to TLS, and returns the result of ALPN.
func (c *connection) handshake(raw net.Conn) (protocol string, err error) {
	config := c.server.config.TLS().Clone()
	config.NextProtos = []string{alpnProtocol}
	secure := tls.Server(raw, config)
	if err := secure.Handshake(); err != nil {
		return "", err
	}
	c.server.mu.Lock()
	c.conn = secure // Other goroutines read c.conn to set deadlines.
	c.server.mu.Unlock()
	c.reader.source, c.writer.sink, c.serverCertificate = secure, secure, config.Certificates[0].Leaf
	return secure.ConnectionState().NegotiatedProtocol, nil
}

// tlsStateOf returns nil for a connection that is not encrypted.
func tlsStateOf(conn net.Conn) *tls.ConnectionState {
	switch conn := conn.(type) {
	case *tls.Conn:
		return new(conn.ConnectionState())
	case relayedConn:
		return conn.origin.TLS
	}
	return nil
}

// describeTLS returns nil for a connection that is not encrypted.
func describeTLS(conn net.Conn) *catalog.TLSInfo {
	state := tlsStateOf(conn)
	if state == nil {
		return nil
	}
	info := &catalog.TLSInfo{
		Version: strings.Replace(tls.VersionName(state.Version), " ", "v", 1),
		Cipher:  tls.CipherSuiteName(state.CipherSuite), Bits: 256,
	}
	if strings.Contains(info.Cipher, "_128_") {
		info.Bits = 128
	}
	if len(state.PeerCertificates) > 0 {
		peer := state.PeerCertificates[0]
		info.Subject, info.Issuer = slashedName(peer.Subject), slashedName(peer.Issuer)
		info.Serial = peer.SerialNumber.String()
	}
	return info
}

// slashedName formats a distinguished name as OpenSSL does, for example "/O=Cairn/CN=app".
func slashedName(name pkix.Name) (text string) {
	for _, attribute := range name.Names {
		text += "/" + pkix.RDNSequence{{attribute}}.String()
	}
	return text
}

// isRevoked reports whether the client's certificate has been revoked since its handshake.
func (c *connection) isRevoked() bool {
	state, check := tlsStateOf(c.conn), c.server.config.CheckRevocation
	return state != nil && check != nil && check(state.VerifiedChains) != nil
}

func certificateRevoked() *pgerror.Error {
	return pgerror.New(pgerror.InvalidAuthorization,
		"terminating connection because the client certificate has been revoked")
}

// TerminateRevoked ends the sessions that fail Config.CheckRevocation with error 28000, without waiting for them. That
// includes the sessions from Relay. A login in progress makes the check itself.
func (s *Server) TerminateRevoked() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.connections {
		session := c.shared.Load()
		if session != nil && c.isRevoked() {
			(*session).Terminate(certificateRevoked())
		}
	}
}
