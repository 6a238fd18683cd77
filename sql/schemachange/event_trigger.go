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
	if !slices.Contains(eventNames, s.Event) {
		return pgerror.Newf(pgerror.Syntax, "unrecognized event name %q", s.Event)
	}
	g := catalog.EventTrigger{Name: s.Name, Event: s.Event, Owner: env.auth.user}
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

// changeEventTrigger applies change to an event trigger that the user owns, in a clone of the database, and stores it.
func (env *Env) changeEventTrigger(
	ctx context.Context, name string, change func(*catalog.Database, *catalog.EventTrigger) error,
) error {
	database := catalog.Clone(env.catalog.CurrentDatabase())
	g := database.EventTriggerNamed(name)
	if g == nil {
		return pgerror.Newf(pgerror.UndefinedObject, "event trigger %q does not exist", name)
	}
	if !env.auth.rights.Has(g.Owner) {
		return notPermitted("must be owner of event trigger %s", name)
	}
	if err := change(database, g); err != nil {
		return err
	}
	return env.catalog.Write(ctx, database)
}

// alterEventTrigger runs ALTER EVENT TRIGGER.
func (env *Env) alterEventTrigger(ctx context.Context, s *parser.AlterEventTrigger) error {
	return env.changeEventTrigger(ctx, s.Name, func(database *catalog.Database, g *catalog.EventTrigger) error {
		switch {
		case s.Owner != "":
			owner, err := env.auth.ownerOf(ctx, s.Owner)
			if err != nil {
				return err
			}
			return env.setEventTriggerOwner(ctx, g, owner)
		case s.NewName != "" && database.EventTriggerNamed(s.NewName) != nil:
			return duplicateEventTrigger(s.NewName)
		case s.NewName != "":
			g.Name = s.NewName
		}
		for _, firing := range firings {
			if string(firing.Code()) == s.Enabled {
				g.Firing = firing
			}
		}
		return nil
	})
}

func (env *Env) setEventTriggerOwner(ctx context.Context, g *catalog.EventTrigger, owner string) error {
	rights, err := env.catalog.Rights(ctx, owner)
	if err != nil {
		return err
	}
	if owner != g.Owner && !rights.Superuser() {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to change owner of event trigger %q",
			g.Name).WithHint("The owner of an event trigger must be a superuser.")
	}
	g.Owner = owner
	return nil
}

// reassignEventTriggers is the part of REASSIGN OWNED for event triggers.
func (env *Env) reassignEventTriggers(ctx context.Context, owners []string, to string) error {
	for _, g := range env.catalog.CurrentDatabase().EventTriggers {
		if slices.Contains(owners, g.Owner) {
			if err := env.alterEventTrigger(ctx, &parser.AlterEventTrigger{Name: g.Name, Owner: to}); err != nil {
				return err
			}
		}
	}
	return nil
}

// commentOnEventTrigger runs COMMENT ON EVENT TRIGGER.
func (env *Env) commentOnEventTrigger(ctx context.Context, s *parser.CommentOnEventTrigger) error {
	return env.changeEventTrigger(ctx, s.Name, func(_ *catalog.Database, g *catalog.EventTrigger) error {
		g.Comment = s.Text
		return nil
	})
}

// dropEventTriggers runs DROP EVENT TRIGGER.
func (env *Env) dropEventTriggers(ctx context.Context, s *parser.DropEventTrigger) error {
	for i, name := range s.Names {
		if slices.Contains(s.Names[:i], name) {
			continue
		}
		if s.IfExists && env.catalog.CurrentDatabase().EventTriggerNamed(name) == nil {
			env.report.notice(pgerror.SuccessfulCompletion, "event trigger %q does not exist, skipping", name)
			continue
		}
		err := env.changeEventTrigger(ctx, name, func(database *catalog.Database, _ *catalog.EventTrigger) error {
			database.EventTriggers = slices.DeleteFunc(database.EventTriggers,
				func(g catalog.EventTrigger) bool { return g.Name == name })
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// removeEventTriggers drops the event triggers of the current database that satisfy a condition.
func (ds *descriptors) removeEventTriggers(ctx context.Context, condition func(catalog.EventTrigger) bool) error {
	database := ds.catalog.CurrentDatabase()
	if database == nil || !slices.ContainsFunc(database.EventTriggers, condition) {
		return nil
	}
	database = catalog.Clone(database)
	database.EventTriggers = slices.DeleteFunc(database.EventTriggers, condition)
	return ds.catalog.Write(ctx, database)
}
