package console

import (
	"bytes"
	"net/http"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/cmd/shell"
)

// The shell drops the output beyond these limits, but lets the statements finish.
const (
	maxShownRows  = 1000 // of each statement
	maxShownBytes = 4 << 20
	// itemOverhead is charged for each value, so that many empty ones reach the limit too.
	itemOverhead = 32
)

func shellSettings() map[string]string {
	return map[string]string{"application_name": "cairn console shell", "client_encoding": "UTF8"}
}

// execute runs the user's statements as one query string. It cancels them if the browser disconnects.
func (s *session) execute(r *http.Request) (any, error) {
	var request struct{ SQL string }
	if err := readJSON(r, maxRequestBytes, &request); err != nil {
		return nil, err
	}
	out := &shellOutput{}
	return out, s.shell.use(r.Context(), func(conn *pgconn.PgConn) error {
		began := time.Now()
		if err := shell.Execute(r.Context(), conn, request.SQL, out); err != nil {
			out.Error = failureOf(err)
		}
		out.Seconds, out.Transaction = time.Since(began).Seconds(), string(conn.TxStatus())
		return nil
	})
}

func (s *session) cancel(r *http.Request) (any, error) {
	return nil, s.shell.conn.CancelRequest(r.Context())
}

// shellOutput collects the response to a query string. It implements shell.Receiver.
type shellOutput struct {
	Results     []shellResult `json:"results,omitempty"`
	Notices     []string      `json:"notices,omitempty"`
	Error       *failure      `json:"error,omitempty"`
	Truncated   bool          `json:"truncated,omitempty"`
	Seconds     float64       `json:"seconds"`
	Transaction string        `json:"transaction"` // I, T or E, as in ReadyForQuery

	current   shellResult
	usedBytes int
}

type shellResult struct {
	Columns []shell.Column `json:"columns,omitempty"`
	Rows    [][]*string    `json:"rows,omitempty"`
	Tag     string         `json:"tag"`
}

// fits charges for an item of output, and reports whether it may be kept.
func (o *shellOutput) fits(bytes int) bool {
	o.usedBytes += bytes + itemOverhead
	o.Truncated = o.Truncated || o.usedBytes > maxShownBytes
	return o.usedBytes <= maxShownBytes
}

func (o *shellOutput) Columns(columns []shell.Column) {
	if o.fits(len(columns) * itemOverhead) {
		o.current.Columns = columns
	}
}

func (o *shellOutput) Row(values [][]byte) {
	if len(o.current.Rows) == maxShownRows {
		o.Truncated = true
		return
	}
	row := make([]*string, len(values))
	for i, v := range values {
		if !o.fits(len(v)) {
			return
		}
		if v != nil {
			row[i] = new(string(v))
		}
	}
	o.current.Rows = append(o.current.Rows, row)
}

func (o *shellOutput) CopyData(line []byte) {
	if o.current.Columns == nil {
		o.Columns([]shell.Column{{Name: "COPY"}})
	}
	o.Row([][]byte{bytes.TrimSuffix(line, []byte("\n"))})
}

func (o *shellOutput) Complete(tag string) {
	o.current.Tag = tag
	if o.fits(len(tag)) || o.current.Columns != nil {
		o.Results = append(o.Results, o.current)
	}
	o.current = shellResult{}
}

func (o *shellOutput) Notice(text string) {
	if o.fits(len(text)) {
		o.Notices = append(o.Notices, text)
	}
}
