package console

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/identity"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// requestTimeout limits a login and each of the console's own statements.
const requestTimeout = 15 * time.Second

var errLoggedOut = refuse(http.StatusUnauthorized, "the session has ended; log in again")

type credentials struct {
	User, Database string
	Password       string             // or a token
	LDAPUser       string             // the name in the directory, if that is not User
	SignOn         *identity.Callback // replaces Password at the end of a single sign-on
}

func readCredentials(r *http.Request) (who credentials, _ error) {
	if err := readJSON(r, maxAnonymousBytes, &who); err != nil {
		return who, err
	}
	who.Database = cmp.Or(who.Database, catalog.DefaultDatabaseName)
	// A zero byte would begin another startup parameter.
	if strings.ContainsRune(who.User+who.Database+who.LDAPUser, 0) {
		return who, refuse(http.StatusBadRequest, "a name cannot contain a zero byte")
	}
	return who, nil
}

func (c *Console) readyServer() (*pgwire.Server, error) {
	server := c.config.SQL()
	if server == nil {
		return nil, refuse(http.StatusServiceUnavailable, "the node is not ready: "+c.config.Health().Reason)
	}
	return server, nil
}

// logIn opens a session and returns its token. The token is not a cookie, because browsers send cookies to every port
// of a host and attach them to requests that other pages make. The password is not kept.
func (c *Console) logIn(r *http.Request) (any, error) {
	who, err := readCredentials(r)
	if err != nil {
		return nil, err
	}
	server, err := c.readyServer()
	if err != nil {
		return nil, err
	}
	origin := originOf(r)
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	// Read the terms first, so that a change during the login ends the session.
	terms, err := server.LoginTerms(ctx, origin, who.User, who.Database)
	if err != nil {
		return nil, err
	}
	if who.SignOn != nil {
		if who.Password, err = server.FinishSignOn(ctx, origin, who.User, who.Database, *who.SignOn); err != nil {
			return nil, signOnFailure(err)
		}
	}
	s := &session{user: types.TruncateName(who.User), database: who.Database, terms: terms}
	origin.TokenExpiry = &s.tokenExpiry
	if s.panels, err = connect(ctx, server, origin, who, panelSettings()); err != nil {
		return nil, err
	}
	if _, err = s.query(ctx, skipAdmission, ""); err == nil {
		s.shell, err = connect(ctx, server, origin, who, shellSettings())
	}
	if err != nil {
		s.panels.close()
		return nil, err
	}
	return map[string]any{"token": c.sessions.add(s), "demo": c.config.Demo != nil}, nil
}

func (c *Console) logOut(r *http.Request) (any, error) {
	c.sessions.end(tokenOf(r))
	return nil, nil
}

// authenticated returns an endpoint that needs a session. It ends a session whose client could not log in again in the
// same way, for example because the role has been dropped or its password has changed or expired.
func (c *Console) authenticated(serve func(*session, *http.Request) (any, error)) endpoint {
	return func(r *http.Request) (any, error) {
		token := tokenOf(r)
		s := c.sessions.use(token)
		if s == nil {
			return nil, errLoggedOut
		}
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		terms, err := c.config.SQL().LoginTerms(ctx, originOf(r), s.user, s.database)
		if err != nil {
			return nil, cmp.Or(ctx.Err(), err)
		}
		if terms != s.terms || s.panels.isClosed() || s.shell.isClosed() {
			c.sessions.end(token)
			return nil, errLoggedOut
		}
		return serve(s, r)
	}
}

// originOf ignores headers such as X-Forwarded-For, which any client can set.
func originOf(r *http.Request) pgwire.Origin {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // An invalid address matches only the rules for all addresses.
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return pgwire.Origin{Remote: net.TCPAddrFromAddrPort(remote), Local: local, TLS: r.TLS}
}
