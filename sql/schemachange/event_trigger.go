package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file defines event triggers, which are part of their database's descriptor. event_firing.go fires them.

var eventNames = []string{catalog.DDLCommandStart, catalog.DDLCommandEnd, catalog.SQLDrop, catalog.TableRewrite}

// createEventTrigger runs CREATE EVENT TRIGGER.
func (env *Env) createEventTrigger(ctx context.Context, s *parser.CreateEventTrigger) (err error) {
	if !env.auth.rights.Superuser() {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to create event trigger %q", s.Name).
			WithHint("Must be superuser to create an event trigger.")
	}
	if !slices.Contains(eventNames, s.Event) && s.Event != catalog.Login {
		return pgerror.Newf(pgerror.Syntax, "unrecognized event name %q", s.Event)
	}
	g := catalog.EventTrigger{Name: s.Name, Event: s.Event, Owner: env.auth.user, MemberOf: env.extension}
	if g.Tags, err = filterTags(s); err != nil {
		return err
	}
	database := catalog.Clone(env.catalog.CurrentDatabase())
	if database.EventTriggerNamed(s.Name) != nil {
		return duplicateEventTrigger(s.Name)
	}
	if g.Function, err = env.triggerFunction(ctx, s.Function, types.EventTrigger); err != nil {
		return err
	}
	if g.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	database.EventTriggers = append(database.EventTriggers, g)
	return env.catalog.Write(ctx, database)
}

func duplicateEventTrigger(name string) error {
	return pgerror.Newf(pgerror.DuplicateObject, "event trigger %q already exists", name)
}

// filterTags validates the WHEN clause and returns its command tags in upper case.
func filterTags(s *parser.CreateEventTrigger) (tags []string, _ error) {
	for i, filter := range s.Filters {
		if filter.Name != "tag" {
			return nil, pgerror.Newf(pgerror.Syntax, "unrecognized filter variable %q", filter.Name)
		}
		if i > 0 {
			return nil, pgerror.Newf(pgerror.Syntax, "filter variable %q specified more than once", filter.Name)
		}
	}
	if len(s.Filters) == 0 {
		return nil, nil
	}
	if s.Event == catalog.Login {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "tag filtering is not supported for login event triggers")
	}
	for _, written := range s.Filters[0].List {
		tag := strings.ToUpper(written)
		switch {
		case s.Event == catalog.TableRewrite && slices.Contains(rewritingTags, tag):
		case s.Event != catalog.TableRewrite && firesEvents(tag):
		case s.Event == catalog.TableRewrite || isOtherTag(tag):
			return nil, pgerror.Newf(pgerror.FeatureNotSupported, "event triggers are not supported for %s", written)
		default:
			return nil, pgerror.Newf(pgerror.Syntax, "filter value %q not recognized for filter variable \"tag\"",
				written)
		}
		tags = append(tags, tag)
	}
	return tags, nil
}

// alterEventTrigger runs ALTER EVENT TRIGGER … ENABLE or DISABLE.
func (env *Env) alterEventTrigger(ctx context.Context, s *parser.AlterEventTrigger) error {
	if _, err := env.findOwned(ctx, simpleName(parser.ObjectEventTrigger, s.Name)); err != nil {
		return err
	}
	return env.amendDatabase(ctx, func(database *catalog.Database) {
		for _, firing := range firings {
			if string(firing.Code()) == s.Enabled {
				database.EventTriggerNamed(s.Name).Firing = firing
			}
		}
	})
}
