package planning

import (
	"cmp"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// hintsFor returns the hints of a statement's pin, or else those in its text. The result may be nil.
func (pl *Planner) hintsFor(p *Source, pin catalog.Pin) *hint.Set {
	if pin.Hints != "" {
		hints := hint.Parse(pin.Hints)
		hints.Pin = pin.At
		return hints
	}
	if !p.Syntax.IsPostgres() || !pl.Settings.Current.EnableHints {
		return nil
	}
	return hint.Parse(postgres.HintComments(p.Statement.Text)...)
}

// pinOf returns the pin of a statement, or else that of the query within it. The result is zero if there is none.
func (pl *Planner) pinOf(p *Source) catalog.Pin {
	database := pl.Tx.Catalog.CurrentDatabase()
	if p.Statement.Text == "" || database == nil || len(database.Pins) == 0 {
		return catalog.Pin{}
	}
	p = p.Explained()
	n := p.Normalize(0)
	pin := database.Pin(n.ID())
	if pin == nil && p.Syntax.IsPostgres() {
		pin = database.Pin(postgres.QueryID(postgres.Enclosed(p.Statement.Text)))
	}
	return *cmp.Or(pin, &catalog.Pin{})
}

// ReportHints tells the client about the hints that a plan does not follow, and on request about the others.
func (pl *Planner) ReportHints(h *plan.Hinting) {
	if h.Hints == nil {
		return
	}
	current, subject := pl.Settings.Current, "hint"
	if h.Hints.Pin != 0 {
		subject = "pinned hint"
	}
	for _, r := range h.HintResults {
		if r.Problem != "" {
			pl.Notices.Send(current.UnfollowedHintLevel,
				pgerror.Newf(pgerror.Warning, "%s %s was not followed: %s", subject, r.Text, r.Problem))
		} else if current.PrintHints {
			pl.Notices.Send(current.FollowedHintLevel,
				pgerror.Newf(pgerror.SuccessfulCompletion, "%s %s was followed", subject, r.Text))
		}
	}
}

// ReportMisplacedHints reports the hints of a utility statement that plans no query of its own.
func (pl *Planner) ReportMisplacedHints(p *Source) {
	switch n := p.Statement.AST.(type) {
	case *parser.Explain:
		if _, ok := n.Statement.(*parser.Execute); !ok {
			return
		}
	case *parser.Copy:
		if !n.From {
			return
		}
	case *parser.CreateTable:
		if _, executes := n.As.(*parser.Execute); n.As != nil && !executes {
			return
		}
	case *parser.Prepare, *parser.DeclareCursor:
		return
	}
	hints := pl.hintsFor(p, catalog.Pin{})
	if hints == nil {
		return
	}
	report := plan.Hinting{Hints: hints}
	for _, h := range hints.List {
		report.HintResults = append(report.HintResults,
			hint.Result{Text: h.Text, Problem: "this kind of statement takes no hints"})
	}
	pl.ReportHints(&report)
}
