package utility

import (
	"context"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/statement"
)

// runPrepare runs PREPARE.
func (u *Runner) runPrepare(ctx context.Context, p *statement.Prepared, n *parser.Prepare) error {
	if !bind.IsPlanned(n.Query) {
		return pgerror.Unsupported("PREPARE of this statement")
	}
	u.Tx.Open()
	if u.Tx.KV.Options().StableSnapshot { // As in PostgreSQL, PREPARE can fix the snapshot.
		if err := u.Tx.BeginStatement(ctx); err != nil {
			return err
		}
		if err := u.Tx.TakeCertainSnapshot(ctx); err != nil {
			return err
		}
	}
	q := &statement.Prepared{
		Name: n.Name,
		Source: planning.Source{
			Text: p.Text, Syntax: p.Syntax, Statement: parser.Statement{AST: n.Query, Text: p.Statement.Text},
		},
	}
	if n.KeepsSearchPath {
		q.SearchPath = new(u.Settings.Current.SearchPath)
	}
	for _, name := range n.Types {
		t, err := u.Guard.ResolveType(ctx, name)
		if err != nil {
			return err
		}
		q.Declared = append(q.Declared, t.WithoutModifier()) // as in PostgreSQL
	}
	if err := u.Statements.DescribePlanned(ctx, q); err != nil {
		return err
	}
	if u.Statements.Named(n.Name) != nil {
		if !n.Replace {
			return statement.Duplicate(n.Name)
		}
		u.Tx.PreventRetry()
	}
	q.Created = u.Activity.QueryStart
	return u.Statements.AddFromSQL(q)
}

// runExecute runs EXECUTE.
func (u *Runner) runExecute(ctx context.Context, n *parser.Execute, out *execution.Output) (client.CommandTag, error) {
	p, arguments, err := u.Statements.BindExecute(ctx, n)
	if err != nil {
		return client.CommandTag{}, err
	}
	portal := u.Portals.Create("", p, arguments.Values, out.Formats)
	defer u.Portals.Close(portal)
	if err := u.Portals.StartAnnounced(ctx, portal, out.SendColumns); err != nil {
		return client.CommandTag{}, err
	}
	if out.Stores && portal.Columns != nil {
		err = u.Portals.StoreRows(ctx, portal, out)
	} else {
		_, err = u.Portals.Run(ctx, portal, 0)
	}
	return portal.Tag(), err
}
