package check

import (
	"errors"

	"github.com/jackc/pgx/v5/pgconn"
)

// SQLState returns an error's SQLSTATE, or "" if it did not come from the server.
func SQLState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// SQLOutcome returns the outcome of a commit that returned err.
func SQLOutcome(err error) Outcome {
	switch state := SQLState(err); {
	case err == nil:
		return Committed
	case state == "40003", state == "57P01", state == "57014":
		return Unknown
	case state != "":
		return Aborted
	default:
		return Unknown // The connection was lost.
	}
}
