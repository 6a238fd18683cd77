package console

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	flashbackArguments = `($1::json ->> 'asOf',
		nullif(ARRAY(SELECT json_array_elements_text($1::json -> 'tables')), '{}'),
		$1::json ->> 'database', ($1::json ->> 'cascade')::bool)`
	branchArguments = `($1::json ->> 'name', current_database(), $1::json ->> 'asOf')`
)

// operations holds the statements that may take long. $1 is the body of the request.
var operations = map[string]string{
	"preview-flashback": "SELECT * FROM cairn.preview_flashback" + flashbackArguments,
	"flashback":         "SELECT * FROM cairn.flashback" + flashbackArguments,
	"preview-branch":    "SELECT * FROM cairn.preview_branch" + branchArguments,
	"branch":            "SELECT cairn.create_branch" + branchArguments,
}

type operationResult struct {
	Rows json.RawMessage `json:"rows"`
	// Notice is the last notice of the statement.
	Notice string `json:"notice,omitempty"`
}

// operate runs an operation without a timeout. It cancels it if the browser disconnects.
func (s *session) operate(r *http.Request) (any, error) {
	statement, ok := operations[r.PathValue("name")]
	if !ok {
		return nil, refuse(http.StatusNotFound, "there is no such operation")
	}
	var arguments json.RawMessage
	if err := readJSON(r, maxRequestBytes, &arguments); err != nil {
		return nil, err
	}
	ctx, result := context.WithoutCancel(r.Context()), &operationResult{}
	return result, s.panels.use(r.Context(), func(conn *pgconn.PgConn) (err error) {
		if err := conn.Exec(ctx, "SET statement_timeout = 0").Close(); err != nil {
			return err
		}
		stop := context.AfterFunc(r.Context(), func() { _ = conn.CancelRequest(ctx) }) // It may have ended.
		s.panels.notice = ""
		result.Rows, err = queryJSON(ctx, conn, statement, string(arguments))
		result.Notice = s.panels.notice
		stop()
		return cmp.Or(err, conn.Exec(ctx, "RESET statement_timeout").Close())
	})
}
