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
)

// AlterSubscription is ALTER SUBSCRIPTION.
type AlterSubscription struct {
	Name   string
	Action SubscriptionAction
	// Value is the new connection string.
	Value        string
	Publications []string
	Options      []Option
}

func (*CreateSubscription) statement() {}
func (*AlterSubscription) statement()  {}
