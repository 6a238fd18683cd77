package sql

import (
	"cmp"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/plans"
)

// hintsFor returns the hints of a statement's pin, or else those in its text. The result may be nil.
func (sp *sessionPlanner) hintsFor(p *prepared, pin catalog.Pin) *hint.Set {
	if pin.Hints != "" {
		hints := hint.Parse(pin.Hints)
		hints.Pin = pin.At
		return hints
	}
	if p.syntax.mysql || !sp.session.settings.current.EnableHints {
		return nil
	}
	return hint.Parse(postgres.HintComments(p.statement.Text)...)
}

// pinOf returns the pin of a statement, or else that of the query within it. The result is zero if there is none.
func (sp *sessionPlanner) pinOf(p *prepared) catalog.Pin {
	database := sp.session.tx.catalog.CurrentDatabase()
	if p.statement.Text == "" || database == nil || len(database.Pins) == 0 {
		return catalog.Pin{}
	}
	if n, ok := p.statement.AST.(*parser.Explain); ok {
		text := postgres.Explained(p.statement.Text, len(n.Options) > 0)
		p = &prepared{statement: parser.Statement{AST: n.Statement, Text: text}, syntax: p.syntax}
	}
	n := p.normalize(0)
	pin := database.Pin(n.ID())
	if pin == nil && !p.syntax.mysql {
		pin = database.Pin(postgres.QueryID(postgres.Enclosed(p.statement.Text)))
	}
	return *cmp.Or(pin, &catalog.Pin{})
}

// reportHints tells the client about the hints that a plan does not follow, and on request about the others.
func (s *Session) reportHints(h *plan.Hinting) {
	if h.Hints == nil {
		return
	}
	current, subject := s.settings.current, "hint"
	if h.Hints.Pin != 0 {
		subject = "pinned hint"
	}
	for _, r := range h.HintResults {
		if r.Problem != "" {
			s.notice(current.UnfollowedHintLevel,
				pgerror.Newf(pgerror.Warning, "%s %s was not followed: %s", subject, r.Text, r.Problem))
		} else if current.PrintHints {
			s.notice(current.FollowedHintLevel,
				pgerror.Newf(pgerror.SuccessfulCompletion, "%s %s was followed", subject, r.Text))
		}
	}
}

// reportMisplacedHints reports the hints of a utility statement that plans no query of its own.
func (s *Session) reportMisplacedHints(p *prepared) {
	switch n := p.statement.AST.(type) {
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
	hints := s.planner.hintsFor(p, catalog.Pin{})
	if hints == nil {
		return
	}
	report := plan.Hinting{Hints: hints}
	for _, h := range hints.List {
		report.HintResults = append(report.HintResults,
			hint.Result{Text: h.Text, Problem: "this kind of statement takes no hints"})
	}
	s.reportHints(&report)
}

// recordHistory adds the observed statement to the durable history, unless its text has constants that count.
// It returns the text of the plan if it had to print that.
func (o *observer) recordHistory() (planText string) {
	x, history := &o.execution, o.session.server.planHistory
	if !x.InHistory || history.Record(x) {
		return ""
	}
	d := plans.Description{Query: o.subject.durableText()}
	if o.plan != nil {
		d.Plan, d.Hints = o.planText(o.plan), o.plan.Outline
	}
	history.Describe(x, d)
	return d.Plan
}

// notePlan completes the observed execution with what the history needs to know of its plan.
func (o *observer) notePlan() {
	x, p := &o.execution, o.plan
	x.InHistory = o.subject.statement.AST != nil && !o.subject.keepsConstants()
	if p == nil {
		return
	}
	x.Schema, x.Plan, x.UsesTables = p.Epoch, p.PlanID, p.UsesTables || !p.ReadOnly
	if p.Hints != nil && p.Hints.Pin != 0 {
		x.Pin = p.Hints.Pin
		unfollowed := p.UnfollowedHint()
		if unfollowed != nil {
			x.PinProblem = unfollowed.Text + ": " + unfollowed.Problem
		}
	}
}
