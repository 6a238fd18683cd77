// Package audit writes the audit log of a node. Its callers record an action before they take it or reveal its result,
// and refuse the action if that fails. docs/reference/security.md lists the records.
package audit

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Kind is the message of a record.
type Kind string

// The kinds of records.
const (
	Login       Kind = "login"
	Handshake   Kind = "handshake"
	Definition  Kind = "definition"
	Operation   Kind = "operation"
	Access      Kind = "access"
	Denial      Kind = "denial"
	Transaction Kind = "transaction"
)

// Log is the destination of audit records. It is safe for concurrent use.
type Log struct {
	handler slog.Handler
	// fallback receives the records that handler has failed to write.
	fallback *slog.Logger
	file     *file // nil if the records go to the node's log
	complete bool
	failures atomic.Int64
}

// ToLogger returns a Log that writes to a node's own log, whatever its level. Unless complete is set, it has only the
// accesses to audited tables.
func ToLogger(logger *slog.Logger, complete bool) *Log {
	return &Log{handler: logger.With("audit", true).Handler(), fallback: logger, complete: complete}
}

// ToFile returns a complete Log that appends JSON lines to a file. The caller must close it.
func ToFile(path string, fallback *slog.Logger) (*Log, error) {
	f := &file{path: path}
	l := &Log{handler: slog.NewJSONHandler(f, nil), fallback: fallback, file: f, complete: true}
	return l, l.Reopen()
}

// Wants reports whether the log has records of a kind.
func (l *Log) Wants(kind Kind) bool { return l.complete || kind == Access || kind == Transaction }

// Record passes a record to the operating system if the log wants it. The attributes are as in slog.Logger.Log, and
// must hold no secrets. The error is 58030.
func (l *Log) Record(kind Kind, attributes ...any) error {
	if !l.Wants(kind) {
		return nil
	}
	r := slog.NewRecord(time.Now(), slog.LevelInfo, string(kind), 0)
	r.Add(attributes...)
	err := l.handler.Handle(context.Background(), r)
	if err == nil {
		return nil
	}
	l.failures.Add(1)
	l.fallback.Error("could not write to the audit log", "error", err, slog.Group(string(kind), attributes...))
	return pgerror.New(pgerror.IOError, "could not write to the audit log").
		WithHint("The node's log has the reason. Only superusers are exempt until it has been repaired.")
}

// Failures returns the number of records that could not be written.
func (l *Log) Failures() int64 { return l.failures.Load() }

// Reopen opens the file again, if there is one, so that a tool such as logrotate can rename it.
func (l *Log) Reopen() error {
	if l.file == nil {
		return nil
	}
	opened, err := os.OpenFile(l.file.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("opening the audit log: %w", err)
	}
	l.file.replace(opened)
	return nil
}

// Close closes the file, if there is one. l may be nil.
func (l *Log) Close() {
	if l != nil && l.file != nil {
		l.file.replace(nil)
	}
}

type file struct {
	path string

	mu  sync.Mutex // guards the fields below
	out io.WriteCloser
	// torn is set if the last line is incomplete. It must not spoil the next record.
	torn bool
}

func (f *file) Write(record []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.out == nil {
		return 0, os.ErrClosed
	}
	if f.torn {
		if _, err := f.out.Write([]byte{'\n'}); err != nil {
			return 0, err
		}
	}
	n, err := f.out.Write(record)
	f.torn = n > 0 && n < len(record)
	return n, err
}

func (f *file) replace(out io.WriteCloser) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.out != nil {
		_ = f.out.Close() // Writes are not buffered, and their errors have been reported.
	}
	f.out = out
}
