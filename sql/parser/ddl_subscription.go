package parser

// CreateSubscription is CREATE SUBSCRIPTION.
type CreateSubscription struct {
	Name, Connection string
	Publications     []string
	Options          []Option
}

// SubscriptionAction is the form of an ALTER SUBSCRIPTION.
type SubscriptionAction uint8

// The forms of ALTER SUBSCRIPTION.
const (
	SetSubscriptionOptions SubscriptionAction = iota
	SetSubscriptionConnection
	SetSubscriptionPublications
	AddSubscriptionPublications
	DropSubscriptionPublications
	RefreshSubscription
	EnableSubscription // with the option "enabled", which is false for DISABLE
	SkipSubscriptionTransaction
	RenameSubscription
	SetSubscriptionOwner
)

// AlterSubscription is ALTER SUBSCRIPTION.
type AlterSubscription struct {
	Name   string
	Action SubscriptionAction
	// Value is the new connection string, name or owner.
	Value        string
	Publications []string
	Options      []Option
}

// DropSubscription is DROP SUBSCRIPTION.
type DropSubscription struct {
	Name     string
	IfExists bool
}

// CommentOnSubscription is COMMENT ON SUBSCRIPTION. An empty Text removes the comment.
type CommentOnSubscription struct{ Name, Text string }

func (*CreateSubscription) statement()    {}
func (*AlterSubscription) statement()     {}
func (*DropSubscription) statement()      {}
func (*CommentOnSubscription) statement() {}
