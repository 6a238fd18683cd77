package sql

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/session/replication"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/stream/subscription"
)

// Settings implements catalog.SessionState. It returns the rows of pg_settings.
func (s *sessionFunctions) Settings() []catalog.Setting {
	list := make([]catalog.Setting, 0, len(settings.All()))
	for _, g := range settings.All() {
		if !g.IsListedIn(s.types.Version) {
			continue
		}
		source, reset := "default", g.Default
		if s.settings.initial != nil {
			reset = s.settings.initial.Get(g)
		}
		if v := s.settings.current.Get(g); v != g.Default {
			source = "session"
			if v == reset {
				source = "client"
			}
		}
		minimum, maximum, choices := g.ValidValues()
		list = append(list, catalog.Setting{
			Name: g.Name, Value: g.WithoutUnit(s.settings.show(g)), Unit: g.Unit, Category: g.Category,
			Description: g.Description, Context: g.Context, VarType: g.Kind, Source: source,
			Default: g.WithoutUnit(g.Default), Reset: g.WithoutUnit(reset),
			Minimum: minimum, Maximum: maximum, Choices: choices,
		})
	}
	return list
}

// IdentityMappings implements catalog.SessionState.
func (s *sessionFunctions) IdentityMappings() []catalog.IdentityMapping {
	if s.server.config.IdentityMappings == nil {
		return nil
	}
	return s.server.config.IdentityMappings()
}

// AuthenticationRules implements catalog.SessionState.
func (s *sessionFunctions) AuthenticationRules() []catalog.AuthenticationRule {
	if rules := s.server.config.AuthenticationRules; rules != nil {
		return rules()
	}
	return nil
}

// Cursors implements catalog.SessionState.
func (s *sessionFunctions) Cursors() []catalog.Cursor {
	var list []catalog.Cursor
	for _, p := range s.portals.byName {
		c := catalog.Cursor{Name: p.name, Statement: p.prepared.text, Created: p.created}
		if p.cursor != nil {
			c.Hold, c.Binary, c.Scrollable = p.cursor.hold, p.cursor.binary, !p.cursor.noScroll
		}
		list = append(list, c)
	}
	slices.SortFunc(list, func(a, b catalog.Cursor) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// PreparedStatements implements catalog.SessionState.
func (s *sessionFunctions) PreparedStatements() []catalog.PreparedStatement {
	var list []catalog.PreparedStatement
	for name, p := range s.prepared.byName {
		if name == "" {
			continue
		}
		one := catalog.PreparedStatement{Name: name, Statement: p.text, Prepared: p.created, FromSQL: p.serial > 0,
			GenericPlans: p.genericRuns, CustomPlans: p.customRuns}
		for _, t := range p.parameters {
			one.Parameters = append(one.Parameters, t.DeclaredOID())
		}
		for _, c := range p.columns {
			one.Results = append(one.Results, c.Type.DeclaredOID())
		}
		list = append(list, one)
	}
	slices.SortFunc(list, func(a, b catalog.PreparedStatement) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// TransactionChanges implements catalog.SessionState.
func (s *sessionFunctions) TransactionChanges() []catalog.RowChanges { return s.tx.changed }

// DatabaseStatistics implements catalog.SessionState.
func (s *sessionFunctions) DatabaseStatistics(database catalog.ID) catalog.DatabaseStatistics {
	return s.server.databases.Of(database).Read(s.server.started)
}

// ReplicationSlots implements catalog.SessionState.
func (s *sessionFunctions) ReplicationSlots(ctx context.Context) ([]catalog.ReplicationSlot, error) {
	return replication.ShownSlots(ctx, s)
}

// SubscriptionState implements catalog.SessionState.
func (s *sessionFunctions) SubscriptionState(ctx context.Context, id catalog.ID) (*catalog.SubscriptionState, error) {
	return subscription.Show(ctx, s.tx.catalog, id, s.Node().Now())
}
