package listen

import (
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/types/limit"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func newChannels() *Channels {
	return &Channels{Account: &limit.Account{}, Activity: &activity.Activity{}}
}

func run(t *testing.T, n *Channels, kind string, channels ...string) {
	t.Helper()
	for _, channel := range channels {
		if _, err := n.Run(&parser.Listen{Kind: kind, Channel: channel}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRollbackForgetsNotifications(t *testing.T) {
	n := newChannels()
	run(t, n, "notify", "a")
	savepoint := n.Mark()
	run(t, n, "notify", "a", "b", "c")
	n.RollbackTo(savepoint)
	run(t, n, "notify", "c", "a")
	var channels []string
	for _, p := range n.pending {
		channels = append(channels, p.Channel)
	}
	if !slices.Equal(channels, []string{"a", "c"}) {
		t.Errorf("the pending notifications are on %q", channels)
	}
	run(t, n, "listen", "a")
	n.RollbackTo(Mark{})
	if n.Mark() != (Mark{}) || n.Account.Used() != 0 {
		t.Errorf("the rollback has left %+v and %d bytes", n.Mark(), n.Account.Used())
	}
}

func TestChannelsChangeAtCommit(t *testing.T) {
	n := newChannels()
	run(t, n, "listen", "c", "b", "a", "c")
	run(t, n, "unlisten", "b")
	savepoint := n.Mark()
	run(t, n, "unlisten", "")
	n.RollbackTo(savepoint)
	if got := n.ListeningChannels(); len(got) > 0 {
		t.Errorf("the session listens on %q before the commit", got)
	}
	n.applyChanges()
	if got := n.ListeningChannels(); !slices.Equal(got, []string{"c", "a"}) || n.Account.Used() != 2*channelBytes {
		t.Errorf("the session listens on %q, and is charged %d bytes", got, n.Account.Used())
	}
}

func TestLimitsOfNotify(t *testing.T) {
	n, channel, payload := newChannels(), strings.Repeat("c", maxChannelBytes), strings.Repeat("p", maxPayloadBytes)
	if err := n.Notify(channel, payload); err != nil {
		t.Error(err)
	}
	for i, err := range []error{n.Notify("", ""), n.Notify(channel+"c", ""), n.Notify("c", payload+"p")} {
		if pgerror.Code(err) != pgerror.InvalidParameterValue {
			t.Errorf("call %d: got %v", i, err)
		}
	}
}
