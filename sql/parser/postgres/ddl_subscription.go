package postgres

import (
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

var subscriptionActions = map[pg.AlterSubscriptionType]parser.SubscriptionAction{
	pg.AlterSubscriptionType_ALTER_SUBSCRIPTION_OPTIONS:          parser.SetSubscriptionOptions,
	pg.AlterSubscriptionType_ALTER_SUBSCRIPTION_CONNECTION:       parser.SetSubscriptionConnection,
	pg.AlterSubscriptionType_ALTER_SUBSCRIPTION_SET_PUBLICATION:  parser.SetSubscriptionPublications,
	pg.AlterSubscriptionType_ALTER_SUBSCRIPTION_ADD_PUBLICATION:  parser.AddSubscriptionPublications,
	pg.AlterSubscriptionType_ALTER_SUBSCRIPTION_DROP_PUBLICATION: parser.DropSubscriptionPublications,
	pg.AlterSubscriptionType_ALTER_SUBSCRIPTION_REFRESH:          parser.RefreshSubscription,
	pg.AlterSubscriptionType_ALTER_SUBSCRIPTION_ENABLED:          parser.EnableSubscription,
	pg.AlterSubscriptionType_ALTER_SUBSCRIPTION_SKIP:             parser.SkipSubscriptionTransaction,
}

// subscription converts a statement about a subscription. It returns nil for any other statement.
func (c *converter) subscription(n *pg.Node) parser.Node {
	if s := n.GetCreateSubscriptionStmt(); s != nil {
		return &parser.CreateSubscription{
			Name: s.Subname, Connection: s.Conninfo, Publications: names(s.Publication), Options: c.options(s.Options),
		}
	}
	if s := n.GetAlterSubscriptionStmt(); s != nil {
		return &parser.AlterSubscription{
			Name: s.Subname, Action: subscriptionActions[s.Kind], Value: s.Conninfo,
			Publications: names(s.Publication), Options: c.options(s.Options),
		}
	}
	return nil
}
