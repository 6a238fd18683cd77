package host

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/extension"
	"github.com/cairndb/cairn/sql/session/replication"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/sql/table/largeobject"
	"github.com/cairndb/cairn/sql/types"
)

// ShownSettings implements catalog.SessionState. It returns the rows of pg_settings.
func (h *Host) ShownSettings() []catalog.Setting {
	list := make([]catalog.Setting, 0, len(settings.All()))
	for _, g := range settings.All() {
		if !g.IsListedIn(h.Types.Version) {
			continue
		}
		source, reset := "default", g.Default
		if h.Settings.Initial != nil {
			reset = h.Settings.Initial.Get(g)
		}
		if v := h.Settings.Current.Get(g); v != g.Default {
			source = "session"
			if v == reset {
				source = "client"
			}
		}
		minimum, maximum, choices := g.ValidValues()
		list = append(list, catalog.Setting{
			Name: g.Name, Value: g.WithoutUnit(h.Parameters.Show(g)), Unit: g.Unit, Category: g.Category,
			Description: g.Description, Context: g.Context, VarType: g.Kind, Source: source,
			Default: g.WithoutUnit(g.Default), Reset: g.WithoutUnit(reset),
			Minimum: minimum, Maximum: maximum, Choices: choices,
		})
	}
	return list
}

// IdentityMappings implements catalog.SessionState.
func (h *Host) IdentityMappings() []catalog.IdentityMapping {
	if h.Server.IdentityMappings == nil {
		return nil
	}
	return h.Server.IdentityMappings()
}

// AuthenticationRules implements catalog.SessionState.
func (h *Host) AuthenticationRules() []catalog.AuthenticationRule {
	if rules := h.Server.AuthenticationRules; rules != nil {
		return rules()
	}
	return nil
}

// Cursors implements catalog.SessionState.
func (h *Host) Cursors() []catalog.Cursor { return h.Portals.Shown() }

// PreparedStatements implements catalog.SessionState.
func (h *Host) PreparedStatements() []catalog.PreparedStatement { return h.Statements.Shown() }

// CountAnalysis implements feature.Maintenance.
func (h *Host) CountAnalysis(table catalog.ID) {
	for i := range h.Tx.Changed {
		if c := &h.Tx.Changed[i]; c.Table == table {
			c.MarkAnalyzed()
		}
	}
}

// TransactionChanges implements catalog.SessionState.
func (h *Host) TransactionChanges() []catalog.RowChanges { return h.Tx.Changed }

// DatabaseStatistics implements catalog.SessionState.
func (h *Host) DatabaseStatistics(database catalog.ID) catalog.DatabaseStatistics {
	return h.Server.Databases.Of(database).Read(h.Server.Started)
}

// ReplicationSlots implements catalog.SessionState.
func (h *Host) ReplicationSlots(ctx context.Context) ([]catalog.ReplicationSlot, error) {
	return replication.ShownSlots(ctx, h)
}

// SubscriptionState implements catalog.SessionState.
func (h *Host) SubscriptionState(ctx context.Context, id catalog.ID) (*catalog.SubscriptionState, error) {
	return subscription.Show(ctx, h.Tx.Catalog, id, h.Node().Now())
}

// ShownSequenceValue implements catalog.SessionState.
func (h *Host) ShownSequenceValue(ctx context.Context, q *catalog.Sequence) (types.Datum, error) {
	rights, err := h.Guard.Rights(ctx)
	if err != nil || !rights.May(q, catalog.MayUse|catalog.MaySelect) {
		return types.DNull, err
	}
	value, called, err := h.Sequences.Stored(ctx, q)
	if err != nil || !called {
		return types.DNull, err
	}
	return types.Int(value), nil
}

// EachLargeObject implements catalog.SessionState.
func (h *Host) EachLargeObject(ctx context.Context, visit func(*catalog.LargeObject) error) error {
	return h.Tx.Catalog.EachLargeObject(ctx, h.Tx.Catalog.CurrentDatabase().ID, false, visit)
}

// EachLargeObjectPage implements catalog.SessionState.
func (h *Host) EachLargeObjectPage(
	ctx context.Context, visit func(oid catalog.ID, page int64, data []byte) error,
) error {
	return largeobject.EachPage(ctx, h.Tx.KV, h.Tx.Catalog.CurrentDatabase().ID, visit)
}

// EachPackage implements catalog.SessionState.
func (h *Host) EachPackage(ctx context.Context, visit func(*extension.Package)) error {
	return h.Tx.Catalog.EachPackage(ctx, visit)
}

// PreparedTransactions implements catalog.SessionState.
func (h *Host) PreparedTransactions(ctx context.Context) ([]catalog.PreparedTransaction, error) {
	return h.Cluster.ListPrepared(ctx)
}
