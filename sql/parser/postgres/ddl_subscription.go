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
	const kind = pg.ObjectType_OBJECT_SUBSCRIPTION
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
	if s := n.GetRenameStmt(); s.GetRenameType() == kind {
		return &parser.AlterSubscription{
			Name: s.Object.GetString_().GetSval(), Action: parser.RenameSubscription, Value: s.Newname,
		}
	}
	if s := n.GetAlterOwnerStmt(); s.GetObjectType() == kind {
		return &parser.AlterSubscription{
			Name: s.Object.GetString_().GetSval(), Action: parser.SetSubscriptionOwner, Value: roleName(s.Newowner),
		}
	}
	if s := n.GetDropSubscriptionStmt(); s != nil {
		return &parser.DropSubscription{Name: s.Subname, IfExists: s.MissingOk}
	}
	if s := n.GetCommentStmt(); s.GetObjtype() == kind {
		return &parser.CommentOnSubscription{Name: s.Object.GetString_().GetSval(), Text: s.Comment}
	}
	return nil
}
