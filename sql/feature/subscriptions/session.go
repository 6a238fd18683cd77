// Package subscriptions registers the workers and the views of package subscription. That package cannot do so itself,
// because it lies below package schemachange, which uses it for CREATE SUBSCRIPTION.
package subscriptions

import (
	"context"
	"io"

	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/txn"
)

func init() {
	feature.RegisterService(func(n *feature.Node) *subscription.Service {
		return subscription.NewService(subscription.Config{
			DB: n.DB, Catalog: n.Catalog, Jobs: n.Jobs, Logger: n.Logger, SystemID: n.SystemID(), Timeline: n.Timeline,
			Connect: func(ctx context.Context, database string, d *catalog.Subscription) (subscription.Session, error) {
				return connect(ctx, n, database, d)
			},
			Announce: func(ctx context.Context) { n.Peers.AskOthers(ctx, &peer.Request{Jobs: true}) },
		})
	})
}

func connect(
	ctx context.Context, n *feature.Node, database string, d *catalog.Subscription,
) (subscription.Session, error) {
	login := feature.Login{
		Database: database, User: d.Owner, Application: "subscription " + d.Name, Settings: map[string]string{
			"session_replication_role": "replica", "datestyle": "ISO", "intervalstyle": "postgres",
			"row_security": "off",
		},
		Activity: "logical replication",
	}
	c, err := n.Connect(ctx, login)
	if err != nil {
		return nil, err
	}
	return session{c}, nil
}

// session implements subscription.Session.
type session struct{ feature.Connection }

func (s session) Copy(c *subscription.Copy, finish func(context.Context, *txn.Txn, int64) error) error {
	table := &parser.TableName{Position: parser.NoPosition, Schema: c.Table.Schema, Name: c.Table.Table}
	n := &parser.Copy{From: true, Table: table, Columns: c.Columns}
	format, err := copyio.ParseOptions(n, "")
	if err != nil {
		return err
	}
	buffer := make([]byte, 64<<10)
	receive := func() ([]byte, error) {
		length, err := io.ReadAtLeast(c.Data, buffer, 1)
		return buffer[:length], err
	}
	activity := "COPY " + c.Table.String() + " FROM publisher"
	return s.Run(activity, c.Origin, func(ctx context.Context, job feature.JobSession) error {
		open := func(t *catalog.Table, columns []*catalog.Column) (copyio.Source, error) {
			if err := format.Resolve(t, columns); err != nil {
				return nil, err
			}
			in := copyio.NewReader(job.CopyEnv(), format, t, columns, receive)
			if c.KeepOrigin {
				return transactionalSource{in}, nil
			}
			return in, nil
		}
		t, err := subscription.TargetTable(ctx, job.Transaction().Relation, c.Table)
		if err != nil {
			return err
		}
		job.WorkFor(t.Owner)
		rows, err := s.CopyFrom(ctx, n, open)
		if err != nil {
			return err
		}
		return finish(ctx, job.Transaction().Txn(), rows)
	})
}

// transactionalSource is a source that is never large enough for a bulk load.
type transactionalSource struct{ copyio.Source }

func (transactionalSource) ReadAhead(context.Context) bool { return false }
