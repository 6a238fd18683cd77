package shell

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"
)

// Column describes a column of a result.
type Column struct {
	Name    string `json:"name"`
	Numeric bool   `json:"numeric"`
}

// Receiver consumes the response to a query string. It must not retain the byte slices.
type Receiver interface {
	// Columns begins the rows of a statement.
	Columns([]Column)
	// Row receives values as text. NULL is nil.
	Row(values [][]byte)
	// CopyData receives a row of COPY TO STDOUT.
	CopyData([]byte)
	// Complete ends a statement that has succeeded.
	Complete(tag string)
	// Notice receives a notice or a notification.
	Notice(text string)
}

// cancelTimeout limits the delivery of a cancel request.
const cancelTimeout = 5 * time.Second

// Execute runs a query string and streams the response. If ctx ends, it asks the server to cancel the statement, and
// the connection remains usable. An error from the server is a *pgconn.PgError. COPY FROM STDIN fails.
func Execute(ctx context.Context, conn *pgconn.PgConn, text string, to Receiver) error {
	if strings.ContainsRune(text, 0) {
		return errors.New("a statement cannot contain a zero byte")
	}
	query, err := (&pgproto3.Query{String: text}).Encode(nil)
	if err != nil {
		return err
	}
	var sender sync.WaitGroup
	defer sender.Wait()
	finished := make(chan struct{})
	defer close(finished)
	// Send while receiving, because the server may be blocked in sending notifications.
	sender.Go(func() {
		_, _ = conn.Conn().Write(query) // If this fails, so does receiving.
		select {
		case <-finished:
		case <-ctx.Done():
			ctx, cancel := context.WithTimeout(context.Background(), cancelTimeout)
			defer cancel()
			if conn.CancelRequest(ctx) != nil || ctx.Err() != nil {
				_ = conn.Conn().Close() // The server is unreachable, so stop waiting for it.
			}
		}
	})
	return receive(conn, to)
}

func receive(conn *pgconn.PgConn, to Receiver) (failure error) {
	for {
		message, err := conn.ReceiveMessage(context.Background())
		if err != nil {
			return err
		}
		switch m := message.(type) {
		case *pgproto3.RowDescription:
			to.Columns(columnsOf(m))
		case *pgproto3.DataRow:
			to.Row(m.Values)
		case *pgproto3.CopyData:
			to.CopyData(m.Data)
		case *pgproto3.CommandComplete:
			to.Complete(string(m.CommandTag))
		case *pgproto3.NoticeResponse:
			to.Notice(describeError(pgconn.ErrorResponseToPgError((*pgproto3.ErrorResponse)(m)), ""))
		case *pgproto3.NotificationResponse:
			to.Notice(fmt.Sprintf("Notification %q with payload %q from process %d.", m.Channel, m.Payload, m.PID))
		case *pgproto3.CopyInResponse:
			conn.Frontend().Send(&pgproto3.CopyFail{Message: "this shell has no input for it"})
			_ = conn.Frontend().Flush() // If this fails, so does receiving.
		case *pgproto3.ErrorResponse:
			failure = pgconn.ErrorResponseToPgError(m)
		case *pgproto3.ReadyForQuery:
			return failure
		}
	}
}

func columnsOf(description *pgproto3.RowDescription) []Column {
	columns := make([]Column, len(description.Fields))
	for i, f := range description.Fields {
		columns[i].Name = string(f.Name)
		switch f.DataTypeOID {
		case pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID, pgtype.Float4OID, pgtype.Float8OID, pgtype.NumericOID:
			columns[i].Numeric = true
		}
	}
	return columns
}

// describeError formats an error with the details that the server has sent. statement is the text that the error's
// position refers to, or empty.
func describeError(err error, statement string) string {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return err.Error()
	}
	text := e.Severity + ":  " + e.Message
	if e.Severity == "ERROR" || e.Severity == "FATAL" {
		text += " (SQLSTATE " + e.Code + ")"
	}
	text += showPosition(statement, int(e.Position))
	if e.Detail != "" {
		text += "\nDETAIL:  " + e.Detail
	}
	if e.Hint != "" {
		text += "\nHINT:  " + e.Hint
	}
	if e.Where != "" && e.Severity == "ERROR" {
		text += "\nCONTEXT:  " + e.Where
	}
	return text
}

// positionContext is the number of characters that showPosition keeps on each side.
const positionContext = 40

// showPosition returns two more lines for an error, which point at a character of a statement. Positions count from 1.
// The result is empty if there is no such position.
func showPosition(statement string, position int) string {
	characters := []rune(strings.NewReplacer("\t", " ", "\r", " ").Replace(statement))
	if statement == "" || position < 1 || position > len(characters)+1 {
		return ""
	}
	lines := strings.Split(string(characters[:position-1]), "\n")
	before := lines[len(lines)-1]
	after, _, _ := strings.Cut(string(characters[position-1:]), "\n")
	if long := []rune(before); len(long) > positionContext {
		before = "..." + string(long[len(long)-positionContext:])
	}
	if long := []rune(after); len(long) > positionContext {
		after = string(long[:positionContext]) + "..."
	}
	before = fmt.Sprintf("LINE %d: %s", len(lines), before)
	return "\n" + before + after + "\n" + strings.Repeat(" ", displayWidth(before)) + "^"
}
