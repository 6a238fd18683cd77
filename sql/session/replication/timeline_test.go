package replication

import "testing"

func TestRefusalLastsUntilTheUserSkips(t *testing.T) {
	c := &Claim{slot: Slot{Confirmed: 10, Sent: 10, Refused: 20}}
	c.noteSent(30)
	c.Confirm(30)
	if c.checkStart(20) == nil {
		t.Error("another client has lifted the refusal")
	}
	c.skipTo(30)
	if err := c.checkStart(20); err != nil {
		t.Error(err)
	}
}
