package console

import (
	"context"
	"errors"
	"net/http"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/sql/pgerror"
)

// handleLoginSteps serves the requests that the login form can make before it calls logIn.
func (c *Console) handleLoginSteps(mux *http.ServeMux) {
	mux.Handle("GET /api/login/methods", endpoint(c.loginMethods))
	mux.Handle("POST /api/login/sign-on", beforeLogin(c, (*pgwire.Server).BeginSignOn))
	mux.Handle("POST /api/login/refuses-cleartext", beforeLogin(c, (*pgwire.Server).RefusesCleartext))
}

// loginMethods tells the login form which of its optional parts to show.
func (c *Console) loginMethods(*http.Request) (any, error) {
	server, err := c.readyServer()
	if err != nil {
		return nil, err
	}
	ldap, signOn := server.LoginMethods()
	return map[string]bool{"ldap": ldap, "signOn": signOn}, nil
}

// beforeLogin returns an endpoint that asks the SQL server about the role and the database in a request.
func beforeLogin[T any](
	c *Console, ask func(_ *pgwire.Server, _ context.Context, _ pgwire.Origin, user, database string) (T, error),
) endpoint {
	return func(r *http.Request) (any, error) {
		who, err := readCredentials(r)
		if err != nil {
			return nil, err
		}
		server, err := c.readyServer()
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		answer, err := ask(server, ctx, originOf(r), who.User, who.Database)
		return answer, signOnFailure(err)
	}
}

// signOnFailure gives a refused sign-on the status of a refused login, and returns other errors unchanged.
func signOnFailure(err error) error {
	if e, ok := errors.AsType[*pgerror.Error](err); ok && e.Code == pgerror.InvalidAuthorization {
		return &failure{status: http.StatusUnauthorized, Message: e.Message, Code: string(e.Code), Hint: e.Hint}
	}
	return err
}
