package pgwire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/replication"
	"github.com/cairndb/cairn/sql/types"
)

// These request codes take the place of the protocol version in a startup packet.
const (
	sslRequest    = 80877103
	cancelRequest = 80877102
	gssRequest    = 80877104
)

// startupTimeout limits the time until a client has logged in, like authentication_timeout.
const startupTimeout = time.Minute

// start negotiates encryption, authenticates the client and opens its session. It returns false if the connection must
// end.
func (c *connection) start() bool {
	defer c.login.cancel()
	_ = c.conn.SetDeadline(time.Now().Add(startupTimeout))
	request, err := c.negotiate()
	if err == nil && request == nil {
		return false
	}
	if err == nil {
		err = c.auditLogin(request, c.open(request))
	}
	if err != nil {
		if e, ok := errors.AsType[*pgerror.Error](err); ok {
			c.fatal(e)
		} else {
			c.logger.Debug("connection closed during startup", "error", err)
		}
		return false
	}
	_ = c.conn.SetDeadline(time.Time{})
	return true
}

// startupRequest holds the contents of the StartupMessage.
type startupRequest struct {
	user, database string
	settings       []client.StartupSetting
	superuser      bool // is set by authentication
	replication    bool
	method         hba.Method // how the client was asked to authenticate, once that is known
	ldapUser       string     // the value of LDAPUserParameter
	systemUser     string     // "method:identity", once the client has proved an identity
}

// negotiate handles encryption requests and then reads the StartupMessage. It returns nil if the connection carried a
// CancelRequest instead.
func (c *connection) negotiate() (*startupRequest, error) {
	encrypted, err := c.acceptDirectTLS()
	if err != nil {
		return nil, err
	}
	for asked := false; ; {
		body, err := c.reader.startup()
		if err != nil {
			return nil, err
		}
		code := binary.BigEndian.Uint32(body)
		switch {
		case code == sslRequest && !encrypted:
			if encrypted, err = c.encrypt(); err != nil {
				return nil, err
			}
		case code == gssRequest && !asked:
			asked = true
			if _, err := c.conn.Write([]byte{'N'}); err != nil {
				return nil, err
			}
		case code == cancelRequest:
			if f := (fields{body: body[4:]}); len(f.body) == 8 && c.server.attached.Load() {
				c.server.engine.Cancel(f.int32(), f.int32())
			}
			return nil, nil
		case code>>16 == 3:
			return c.startupMessage(code&0xffff, body[4:])
		default:
			return nil, pgerror.Newf(pgerror.FeatureNotSupported,
				"unsupported frontend protocol %d.%d: server supports 3.0 to 3.0", code>>16, code&0xffff)
		}
	}
}

// startupMessage reads the startup parameters. It downgrades a newer minor protocol version to 3.0.
func (c *connection) startupMessage(minor uint32, body []byte) (*startupRequest, error) {
	r := &startupRequest{}
	var unknown []string
	f := fields{body: body}
	for {
		name := string(f.text())
		if f.broken {
			return nil, protocolViolation("invalid startup packet layout: expected terminator as last byte")
		}
		if name == "" {
			break
		}
		value := string(f.text())
		switch {
		case name == "user":
			r.user = types.TruncateName(value)
		case name == "database":
			r.database = types.TruncateName(value)
		case name == "options":
			options, err := parseOptions(value)
			if err != nil {
				return nil, err
			}
			r.settings = append(r.settings, options...)
		case name == "replication":
			r.replication = value == "database"
			if !slices.Contains([]string{"database", "", "false", "off", "no", "0"}, value) {
				return nil, replication.ErrPhysical()
			}
		case strings.HasPrefix(name, "_pq_."):
			unknown = append(unknown, name)
		default:
			r.settings = append(r.settings, client.StartupSetting{Name: name, Value: value})
		}
	}
	if !f.whole() {
		return nil, protocolViolation("invalid startup packet layout: expected terminator as last byte")
	}
	if minor > 0 || len(unknown) > 0 {
		c.negotiateVersion(unknown)
	}
	if r.user == "" {
		return nil, pgerror.New(pgerror.InvalidAuthorization, "no PostgreSQL user name specified in startup packet")
	}
	if r.database == "" {
		r.database = r.user
	}
	r.settings = slices.DeleteFunc(r.settings, func(s client.StartupSetting) bool {
		if s.Name == LDAPUserParameter {
			r.ldapUser = s.Value
		}
		return s.Name == LDAPUserParameter
	})
	return r, nil
}

// negotiateVersion sends NegotiateProtocolVersion with version 3.0 and the unrecognized protocol options.
func (c *connection) negotiateVersion(unknown []string) {
	at := c.writer.begin('v')
	c.writer.out = binary.BigEndian.AppendUint32(c.writer.out, 3<<16)
	c.writer.out = binary.BigEndian.AppendUint32(c.writer.out, uint32(len(unknown)))
	for _, name := range unknown {
		c.writer.out = append(append(c.writer.out, name...), 0)
	}
	c.writer.end(at)
}

// parseOptions parses the startup parameter "options", which consists of "-c name=value" and "--name=value". A
// backslash escapes the next character, such as a space.
func parseOptions(text string) ([]client.StartupSetting, error) {
	var words []string
	var word strings.Builder
	inWord := false
	for i := 0; i < len(text); i++ {
		switch ch := text[i]; {
		case ch == '\\' && i+1 < len(text):
			i++
			word.WriteByte(text[i])
			inWord = true
		case ch == ' ' || ch == '\t' || ch == '\n' || ch == '\r':
			if inWord {
				words = append(words, word.String())
				word.Reset()
			}
			inWord = false
		default:
			word.WriteByte(ch)
			inWord = true
		}
	}
	if inWord {
		words = append(words, word.String())
	}
	var settings []client.StartupSetting
	for i := 0; i < len(words); i++ {
		w := words[i]
		switch {
		case w == "-c" && i+1 < len(words):
			i++
			w = words[i]
		case strings.HasPrefix(w, "-c"), strings.HasPrefix(w, "--"):
			w = w[2:]
		default:
			return nil, pgerror.Newf(pgerror.Syntax, "invalid command-line argument for server process: %s", w)
		}
		name, value, ok := strings.Cut(w, "=")
		if !ok {
			return nil, pgerror.Newf(pgerror.Syntax, "-c %s requires a value", w)
		}
		settings = append(settings, client.StartupSetting{Name: strings.ReplaceAll(name, "-", "_"), Value: value})
	}
	return settings, nil
}

// open authenticates the client and begins its session.
func (c *connection) open(r *startupRequest) error {
	if err := c.server.config.Refusal(); err != nil {
		return err
	}
	role, err := c.authenticate(r)
	if err != nil {
		return err
	}
	r.superuser = role.Superuser
	if err := c.server.admit(c, role.Superuser); err != nil {
		return err
	}
	c.writer.send(&pgproto3.AuthenticationOk{}) // libpq accepts no notice of a login trigger before it.
	s, err := c.server.engine.Connect(client.Request{User: r.user, Database: r.database, Settings: r.settings,
		ClientAddress: addressOf(c.conn.RemoteAddr()), ServerAddress: addressOf(c.conn.LocalAddr()),
		TLS: describeTLS(c.conn), Replication: r.replication, SystemUser: r.systemUser}, c)
	if err != nil {
		return err
	}
	c.session, c.writer.encoding = s, s.Encoding
	if real, ok := s.(*sql.Session); ok {
		c.forwarder = real.Forwarder()
	}
	c.shared.Store(&s)
	if c.isRevoked() { // TerminateRevoked could not see the session until now.
		return certificateRevoked()
	}
	s.Changed(c.writer.parameterStatus)
	c.writer.send(&pgproto3.BackendKeyData{ProcessID: uint32(s.ProcessID()), SecretKey: uint32(s.Secret())})
	return nil
}

// auditLogin records the outcome of a login attempt. It leaves out the error's message, which may quote a setting. It
// returns err, or else error 58030 if the login of an ordinary role cannot be recorded.
func (c *connection) auditLogin(r *startupRequest, err error) error {
	if c.server.config.Audit == nil {
		return err
	}
	attributes := []any{"client", c.conn.RemoteAddr().String(), "user", fmt.Sprintf("%.63s", r.user),
		"database", fmt.Sprintf("%.63s", r.database), "method", string(r.method)}
	if e, ok := errors.AsType[*pgerror.Error](err); ok {
		attributes = append(attributes, "outcome", "failed with "+e.Code)
	} else if err != nil {
		attributes = append(attributes, "outcome", "abandoned")
	} else {
		attributes = append(attributes, "outcome", "accepted", "pid", c.session.ProcessID(),
			"identity", r.systemUser)
	}
	lost := c.server.config.Audit.Record(audit.Login, attributes...)
	if err != nil || r.superuser {
		return err
	}
	return lost
}

func addressOf(a net.Addr) netip.AddrPort {
	if t, ok := a.(*net.TCPAddr); ok {
		p := t.AddrPort()
		return netip.AddrPortFrom(p.Addr().Unmap(), p.Port())
	}
	return netip.AddrPort{}
}
