package schemachange

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// reporter adds positions to a statement's errors, and sends its notices to the client.
type reporter struct {
	// text is the query string to which positions refer. If it is empty, errors get no positions.
	text string
	// send is Config.Notice. If it is nil, notices are discarded.
	send func(severity string, e *pgerror.Error)
}

// at adds a position in the statement's text to an error that has none.
func (rp *reporter) at(err error, p parser.Position) error {
	if e, ok := err.(*pgerror.Error); ok {
		return e.WithPosition(parser.Character(rp.text, p))
	}
	return err
}

func (rp *reporter) notice(code, format string, args ...any) {
	if rp.send != nil {
		rp.send("NOTICE", pgerror.Newf(code, format, args...))
	}
}

// debug sends a message of the level DEBUG1.
func (rp *reporter) debug(format string, args ...any) {
	if rp.send != nil {
		rp.send("DEBUG", pgerror.Newf(pgerror.SuccessfulCompletion, format, args...))
	}
}

func (rp *reporter) warning(code, format string, args ...any) {
	if rp.send != nil {
		rp.send("WARNING", pgerror.Newf(code, format, args...))
	}
}

func (rp *reporter) cascadeNotice(dropped []string) {
	if rp.send == nil || len(dropped) == 0 {
		return
	}
	if len(dropped) == 1 {
		rp.notice(pgerror.SuccessfulCompletion, "drop cascades to %s", dropped[0])
		return
	}
	lines := make([]string, len(dropped))
	for i, d := range dropped {
		lines[i] = "drop cascades to " + d
	}
	e := pgerror.Newf(pgerror.SuccessfulCompletion, "drop cascades to %d other objects", len(dropped)).
		WithDetail("%s", joinLimited(lines))
	rp.send("NOTICE", e)
}

// joinLimited joins the lines of an error detail. Like PostgreSQL, it shows at most 100.
func joinLimited(lines []string) string {
	const most = 100
	if len(lines) > most {
		lines = append(slices.Clone(lines[:most]), "and more")
	}
	return strings.Join(lines, "\n")
}
