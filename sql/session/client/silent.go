package client

import (
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Silent is the client of a session that runs only statements without rows. It discards their output.
type Silent struct{ Connection }

func (Silent) Complete(CommandTag) {}

func (Silent) Notice(string, *pgerror.Error) {}

func (Silent) SendNoticesWithin(time.Duration) {}

func (Silent) SendNotifications() {}

func (Silent) Full() bool { return false }

func (Silent) Flush() error { return nil }

func (Silent) Mark() int64 { return 0 }

func (Silent) Rewind(int64) bool { return true }

func (Silent) Output(int64, int64) ([]byte, bool) { return nil, false }

func (Silent) Put([]byte) {}

func (Silent) SyncFollows() bool { return false }

func (Silent) Interrupt() {}

func (Silent) Wake() {}
