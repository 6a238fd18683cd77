package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/subscription"
)

// This file defines subscriptions, which are part of their database's descriptor. Package subscription runs them. Each
// statement talks to the publisher before it writes, so that it holds no locks while it waits for an answer.

// createSubscription runs CREATE SUBSCRIPTION.
func (env *Env) createSubscription(ctx context.Context, s *parser.CreateSubscription) error {
	d := &catalog.Subscription{
		Name: s.Name, Owner: env.auth.user, Connection: s.Connection, Publications: s.Publications, Slot: s.Name,
		Enabled: true, SynchronousCommit: "off",
	}
	options, err := env.parseSubscriptionOptions(d, s.Options,
		"connect enabled create_slot copy_data two_phase "+alterableSubscriptionOptions)
	if err != nil {
		return err
	}
	if err = options.reconcile(d); err == nil && options.createSlot {
		err = env.session.ForbidBlock("CREATE SUBSCRIPTION ... WITH (create_slot = true)")
	}
	switch {
	case err != nil:
		return err
	case !env.auth.rights.Superuser() && env.auth.rights.Has("pg_create_subscription"):
		return errSubscriptionOwner()
	case !env.auth.rights.Superuser():
		return notPermitted("permission denied to create subscription").
			WithDetail(`Only roles with privileges of the "pg_create_subscription" role may create subscriptions.`)
	case env.catalog.CurrentDatabase().SubscriptionNamed(s.Name) != nil:
		return duplicateSubscription(s.Name)
	}
	if err := subscription.CheckConnection(d.Connection); err != nil {
		return err
	}
	if err := checkDistinctPublications(d.Publications); err != nil {
		return err
	}
	if d.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	if options.connect {
		err = env.connectSubscription(ctx, d, options)
	} else {
		env.warn(pgerror.New(pgerror.Warning, "subscription was created, but is not connected").
			WithHint("To initiate replication, you must manually create the replication slot, " +
				"enable the subscription, and refresh the subscription."))
	}
	if err != nil {
		return err
	}
	database := catalog.Clone(env.catalog.CurrentDatabase())
	database.Subscriptions = append(database.Subscriptions, *d)
	return env.writeSubscription(ctx, database, database.SubscriptionNamed(d.Name))
}

func errSubscriptionOwner() error {
	return pgerror.Unsupported("a subscription whose owner is not a superuser")
}

func duplicateSubscription(name string) error {
	return pgerror.Newf(pgerror.DuplicateObject, "subscription %q already exists", name)
}

func checkDistinctPublications(names []string) error {
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return pgerror.Newf(pgerror.DuplicateObject, "publication name %q used more than once", name)
		}
	}
	return nil
}

// connectSubscription finds the tables of a new subscription and creates its slot.
func (env *Env) connectSubscription(ctx context.Context, d *catalog.Subscription, options *subscriptionOptions) error {
	tables, err := env.subscribedTables(ctx, d)
	if err != nil {
		return err
	}
	if options.createSlot {
		if err := env.session.Subscriptions.CreateSlot(ctx, env.catalog, d); err != nil {
			return err
		}
		env.report.notice(pgerror.SuccessfulCompletion, "created replication slot %q on publisher", d.Slot)
	}
	return subscription.SetTables(ctx, env.tx.kv, d.OID, tables, options.copyData)
}

// subscribedTables asks the publisher for the tables of a subscription, and returns the local tables with their names.
func (env *Env) subscribedTables(ctx context.Context, d *catalog.Subscription) (ids []catalog.ID, _ error) {
	names, missing, err := subscription.ListTables(ctx, d)
	if err != nil {
		return nil, err
	}
	for _, name := range missing {
		env.warn(pgerror.Newf(pgerror.UndefinedObject, "publication %q does not exist on the publisher", name))
	}
	for _, name := range names {
		t, err := subscription.TargetTable(ctx, env.catalog.Unlocked().Relation, name)
		if err == nil && d.MultiLeader {
			err = subscription.CheckMultiLeader(t)
		}
		if err != nil {
			return nil, err
		}
		ids = append(ids, t.ID)
	}
	return ids, nil
}

// writeSubscription stores a clone of the database in which the subscription d is new or has changed.
func (env *Env) writeSubscription(ctx context.Context, database *catalog.Database, d *catalog.Subscription) error {
	d.Revision++
	if err := env.catalog.Write(ctx, database); err != nil {
		return err
	}
	return env.session.Subscriptions.Update(ctx, env.catalog, d)
}

// alterSubscription runs ALTER SUBSCRIPTION.
func (env *Env) alterSubscription(ctx context.Context, s *parser.AlterSubscription) error {
	_, err := env.findOwned(ctx, simpleName(parser.ObjectSubscription, s.Name))
	if err != nil {
		return err
	}
	database := catalog.Clone(env.catalog.CurrentDatabase())
	d := database.SubscriptionNamed(s.Name)
	switch s.Action {
	case parser.SetSubscriptionOptions:
		_, err = env.parseSubscriptionOptions(d, s.Options, alterableSubscriptionOptions)
		if d.Enabled && d.Slot == "" {
			err = cmp.Or[error](err, pgerror.New(pgerror.ObjectNotInPrerequisiteState,
				"cannot set slot_name = NONE for enabled subscription"))
		}
	case parser.EnableSubscription:
		if _, err = env.parseSubscriptionOptions(d, s.Options, "enabled"); d.Enabled && d.Slot == "" {
			err = pgerror.New(pgerror.ObjectNotInPrerequisiteState,
				"cannot enable subscription that does not have a slot name")
		}
	case parser.SetSubscriptionConnection:
		d.Connection, err = s.Value, subscription.CheckConnection(s.Value)
	case parser.SkipSubscriptionTransaction:
		err = env.skipTransaction(ctx, d, s.Options)
	default:
		err = env.changePublications(ctx, d, s)
	}
	if err != nil {
		return err
	}
	return env.writeSubscription(ctx, database, d)
}

func (env *Env) skipTransaction(ctx context.Context, d *catalog.Subscription, list []parser.Option) error {
	options, err := env.parseSubscriptionOptions(d, list, "lsn")
	if err != nil {
		return err
	}
	if !env.auth.rights.Superuser() {
		return notPermitted("must be superuser to skip transaction")
	}
	return subscription.SetSkip(ctx, env.tx.kv, d.OID, options.skip)
}

// changePublications runs SET, ADD, DROP and REFRESH PUBLICATION.
func (env *Env) changePublications(ctx context.Context, d *catalog.Subscription, s *parser.AlterSubscription) error {
	what, allowed := "ALTER SUBSCRIPTION with refresh", "copy_data refresh"
	if s.Action == parser.RefreshSubscription {
		what, allowed = "ALTER SUBSCRIPTION ... REFRESH", "copy_data"
	}
	options, err := env.parseSubscriptionOptions(d, s.Options, allowed)
	if err != nil {
		return err
	}
	if d.Publications, err = mergePublications(d, s); err != nil || !options.refresh {
		return err
	}
	if !d.Enabled {
		e := pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s is not allowed for disabled subscriptions", what)
		if s.Action != parser.RefreshSubscription {
			e = e.WithHint("Use ALTER SUBSCRIPTION ... SET PUBLICATION ... WITH (refresh = false).")
		}
		return e
	}
	if err := env.session.ForbidBlock(what); err != nil {
		return err
	}
	tables, err := env.subscribedTables(ctx, d)
	if err != nil {
		return err
	}
	return subscription.SetTables(ctx, env.tx.kv, d.OID, tables, options.copyData)
}

// mergePublications returns the publications that a subscription has after a statement.
func mergePublications(d *catalog.Subscription, s *parser.AlterSubscription) ([]string, error) {
	if err := checkDistinctPublications(s.Publications); err != nil || s.Action == parser.SetSubscriptionPublications {
		return s.Publications, err
	}
	merged := slices.Clone(d.Publications)
	for _, name := range s.Publications {
		switch i, adding := slices.Index(merged, name), s.Action == parser.AddSubscriptionPublications; {
		case adding && i >= 0:
			return nil, pgerror.Newf(pgerror.DuplicateObject, "publication %q is already in subscription %q", name,
				d.Name)
		case adding:
			merged = append(merged, name)
		case i < 0:
			return nil, pgerror.Newf(pgerror.InvalidObjectDefinition, "publication %q is not in subscription %q", name,
				d.Name)
		default:
			merged = slices.Delete(merged, i, i+1)
		}
	}
	if len(merged) == 0 {
		return nil, pgerror.New(pgerror.InvalidObjectDefinition, "cannot drop all the publications from a subscription")
	}
	return merged, nil
}

// dropSubscriptions gets one object, because the grammar allows no more.
func (env *Env) dropSubscriptions(ctx context.Context, _ *parser.Drop, objects []object) error {
	database := catalog.Clone(env.catalog.CurrentDatabase())
	d := database.SubscriptionNamed(objects[0].name.Name.Name)
	if d.Slot != "" {
		if err := env.dropSubscriptionSlot(ctx, d); err != nil {
			return err
		}
	}
	id := d.OID
	catalog.RemovePart(database, objects[0].Address)
	if err := env.catalog.Write(ctx, database); err != nil {
		return err
	}
	return subscription.Delete(ctx, env.tx.kv, id)
}

// dropSubscriptionSlot accepts a slot that does not exist, because an earlier attempt may have dropped it.
func (env *Env) dropSubscriptionSlot(ctx context.Context, d *catalog.Subscription) error {
	if err := env.session.ForbidBlock("DROP SUBSCRIPTION"); err != nil {
		return err
	}
	if err := env.session.Subscriptions.DropSlot(ctx, env.catalog, d); err != nil {
		return err
	}
	env.report.notice(pgerror.SuccessfulCompletion, "dropped replication slot %q on publisher", d.Slot)
	return nil
}

// refuseSubscribedDatabase returns error 55006 if a database that is being dropped has subscriptions.
func refuseSubscribedDatabase(d *catalog.Database) error {
	if len(d.Subscriptions) == 0 {
		return nil
	}
	e := pgerror.Newf(pgerror.ObjectInUse, "database %q is being used by logical replication subscription", d.Name)
	if len(d.Subscriptions) == 1 {
		return e.WithDetail("There is 1 subscription.")
	}
	return e.WithDetail("There are %d subscriptions.", len(d.Subscriptions))
}
