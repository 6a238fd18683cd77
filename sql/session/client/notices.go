package client

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// Notices sends a session's notices, and keeps the stack of routines and statements that gives notices and errors their
// CONTEXT field. PostgreSQL calls that the error context stack.
type Notices struct {
	Client Connection
	Types  *types.Context

	// MinLevel is client_min_messages, as an index in settings.MessageLevels.
	MinLevel int
	// frames describes the calls in progress and their running statements, the outermost first. An element can be nil.
	frames []contextFrame
}

// contextFrame is a routine call or one of its statements.
type contextFrame interface {
	// Context returns the line of the CONTEXT field, or "" if there is none.
	Context() string
}

// PushFrame adds the innermost frame, which may be nil, and returns its index for SetFrame.
func (ns *Notices) PushFrame(f contextFrame) (index int) {
	ns.frames = append(ns.frames, f)
	return len(ns.frames) - 1
}

// SetFrame replaces a frame.
func (ns *Notices) SetFrame(index int, f contextFrame) { ns.frames[index] = f }

// PopFrame removes the innermost frame.
func (ns *Notices) PopFrame() {
	last := len(ns.frames) - 1
	ns.frames[last] = nil
	ns.frames = ns.frames[:last]
}

// Send sends a notice to the client, unless client_min_messages suppresses it.
func (ns *Notices) Send(severity string, e *pgerror.Error) {
	if !ns.Wants(severity) {
		return
	}
	if len(ns.frames) > 0 {
		traced := *e
		traced.Position = 0
		traced.AddContext(ns.Backtrace())
		e = &traced
	}
	ns.Client.Notice(severity, e)
}

// Wants reports whether client_min_messages lets messages of a severity pass.
func (ns *Notices) Wants(severity string) bool {
	if severity == "DEBUG" {
		severity = "DEBUG1"
	}
	level := slices.Index(settings.MessageLevels, strings.ToLower(severity))
	return severity == "INFO" || level < 0 || level >= ns.MinLevel
}

// maxBacktrace is the length in bytes at which a backtrace is cut. A recursion repeats the text of its statements.
const maxBacktrace = 256 << 10

// Backtrace returns the CONTEXT lines of the calls and statements in progress, the innermost first.
func (ns *Notices) Backtrace() string {
	var lines []string
	for i, length := len(ns.frames)-1, 0; i >= 0 && length <= maxBacktrace; i-- {
		if ns.frames[i] == nil {
			continue
		}
		if line := ns.frames[i].Context(); line != "" {
			lines, length = append(lines, line), length+len(line)
		}
	}
	return Abbreviate(strings.Join(lines, "\n"), maxBacktrace)
}

// Trace returns an error with the current backtrace as its CONTEXT, unless it has one already. The original error stays
// its cause, so that the session can still tell whether to retry.
func (ns *Notices) Trace(err error) error {
	if e, ok := err.(*pgerror.Error); ok && e.Traced {
		return err
	}
	traced := *Cause(ns.Types.Ctx, err)
	if !traced.Traced {
		traced.Position, traced.Traced = 0, true
		traced.AddContext(ns.Backtrace())
	}
	return traced.WithCause(err)
}

// NoteLongNames sends a notice for each identifier of a statement that has been truncated.
func (ns *Notices) NoteLongNames(statement *parser.Statement) {
	for _, name := range statement.LongNames {
		ns.Send("NOTICE", pgerror.Newf(pgerror.NameTooLong, `identifier "%s" will be truncated to "%s"`, name,
			types.TruncateName(name)))
	}
}

// Abbreviate returns a copy of text that is cut after limit bytes.
func Abbreviate(text string, limit int) string {
	if len(text) <= limit {
		return strings.Clone(text)
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}
