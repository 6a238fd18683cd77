package console

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
)

// These limit the body of a request, and the time to transfer a request or a response. Anonymous requests have a lower
// limit, because every connection can send one.
const (
	maxAnonymousBytes = 8 << 10
	maxRequestBytes   = 1 << 20
	transferTimeout   = 30 * time.Second
)

func (c *Console) handleAPI(mux *http.ServeMux) {
	c.handleLoginSteps(mux)
	mux.Handle("POST /api/login", endpoint(c.logIn))
	mux.Handle("POST /api/logout", endpoint(c.logOut))
	mux.Handle("GET /api/session", c.authenticated((*session).describe))
	mux.Handle("GET /api/panels/{name}", c.authenticated((*session).readPanel))
	mux.Handle("POST /api/actions/{name}", c.authenticated((*session).act))
	mux.Handle("POST /api/operations/{name}", c.authenticated((*session).operate))
	mux.Handle("GET /api/charts", c.authenticated(c.readCharts))
	mux.Handle("POST /api/sql", c.authenticated((*session).execute))
	mux.Handle("POST /api/sql/cancel", c.authenticated((*session).cancel))
	if c.config.Demo != nil {
		// These need no session, because a demo trusts everyone, and nobody can log in while it has no quorum.
		mux.Handle("GET /api/demo", endpoint(c.demoStatus))
		mux.Handle("POST /api/demo", endpoint(c.controlDemo))
	}
}

// endpoint is a handler whose result, or else whose failure, is sent as JSON.
type endpoint func(*http.Request) (any, error)

// ServeHTTP implements http.Handler.
func (e endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// The server clears the read deadline at the end of the body, and the write deadline after the response.
	connection := http.NewResponseController(w)
	if r.ContentLength != 0 {
		_ = connection.SetReadDeadline(time.Now().Add(transferTimeout))
	}
	result, err := e(r)
	_ = connection.SetWriteDeadline(time.Now().Add(transferTimeout))
	if err != nil {
		f := failureOf(err)
		writeJSON(w, f.status, f)
		return
	}
	writeJSON(w, http.StatusOK, result)
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // An error means that the client has disconnected.
}

// readJSON decodes the body of a request. It insists on the media type, which a form on another site cannot send.
func readJSON(r *http.Request, maxBytes int64, body any) error {
	if media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); media != "application/json" {
		return refuse(http.StatusUnsupportedMediaType, "the request must have the type application/json")
	}
	text, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxBytes))
	if err == nil {
		err = json.Unmarshal(text, body)
	}
	if err != nil {
		return refuse(http.StatusBadRequest, "invalid request: "+err.Error())
	}
	return nil
}

// failure is an error as the browser receives it.
type failure struct {
	status  int
	Message string `json:"message"`
	Code    string `json:"code,omitempty"` // the SQLSTATE
	Detail  string `json:"detail,omitempty"`
	Hint    string `json:"hint,omitempty"`
}

func (f *failure) Error() string { return f.Message }

func refuse(status int, message string) *failure { return &failure{status: status, Message: message} }

func failureOf(err error) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return f
	}
	f := refuse(http.StatusServiceUnavailable, err.Error())
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		f.Message, f.Code, f.Detail, f.Hint = e.Message, e.Code, e.Detail, e.Hint
		switch e.Code {
		case string(pgerror.InsufficientPrivilege):
			f.status = http.StatusForbidden
		case string(pgerror.InvalidAuthorization), string(pgerror.InvalidPassword):
			f.status = http.StatusUnauthorized
		default:
			f.status = http.StatusUnprocessableEntity
		}
	} else if errors.Is(err, context.DeadlineExceeded) {
		f.Message = "the cluster did not answer in time"
	}
	return f
}
