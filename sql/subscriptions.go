package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/stream/subscription"
)

// This file connects subscriptions to the server. See docs/reference/subscriptions.md.

func (s *Server) newSubscriptionService() *subscription.Service {
	c := &s.config
	return subscription.NewService(subscription.Config{
		DB: c.DB, Catalog: c.Catalog, Jobs: c.Jobs, Logger: c.Logger, SystemID: s.systemID(),
		Connect:  s.connectSubscription,
		Announce: func(ctx context.Context) { s.askOthers(ctx, &PeerRequest{Jobs: true}) },
	})
}

// Subscriptions returns the service that runs the workers of subscriptions.
func (s *Server) Subscriptions() *subscription.Service { return s.subscriptions }

// hideConnectionString keeps the password in a statement about a subscription out of pg_stat_activity.
func (s *Session) hideConnectionString(p *prepared) {
	alter, _ := p.statement.AST.(*parser.AlterSubscription)
	_, create := p.statement.AST.(*parser.CreateSubscription)
	if create || alter != nil && alter.Action == parser.SetSubscriptionConnection {
		s.activity.replaceQuery(p.syntax.redact(p.statement.Text))
	}
}

// SubscriptionState implements catalog.SessionState.
func (s *sessionFunctions) SubscriptionState(ctx context.Context, id catalog.ID) (*catalog.SubscriptionState, error) {
	state, tables, err := subscription.Read(ctx, s.tx.catalog, id, s.Node().Now())
	shown := &catalog.SubscriptionState{
		Tables: tables, Skip: uint64(state.Skip), PID: state.PID, ApplyErrors: state.ApplyErrors,
		SyncErrors: state.SyncErrors,
	}
	if state.Streaming {
		shown.Received, shown.Confirmed = uint64(state.Received), uint64(state.Confirmed)
		shown.SendTime = systemtable.TimeOrNull(state.SendTime).I
		shown.ReceiptTime = systemtable.TimeOrNull(state.ReceiptTime).I
		shown.ConfirmTime = systemtable.TimeOrNull(state.ConfirmTime).I
	}
	return shown, err
}
