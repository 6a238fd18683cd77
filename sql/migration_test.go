package sql_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// refreshCounter counts the spans that transactions validate.
type refreshCounter struct {
	kv.Sender
	spans atomic.Int64
}

func (c *refreshCounter) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	for i := range b.Requests {
		if b.Requests[i].Kind == kvpb.RefreshRange {
			c.spans.Add(1)
		}
	}
	return c.Sender.Send(ctx, b)
}

// A migration does not validate the rows of the tables that it has checked each time that it locks another.
func TestNewChecksDoNotValidateEarlierOnes(t *testing.T) {
	const tables = 30
	counter := &refreshCounter{}
	n := sqltest.StartThrough(t, func(router kv.Sender) kv.Sender {
		counter.Sender = router
		return counter
	})
	rules := func() hba.Rules { return hba.Insecure }
	n.Listen(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	c := n.Connect(t, "")
	for i := range tables {
		sqltest.Rows(t, c, fmt.Sprintf("CREATE TABLE t%d AS SELECT 1 AS id", i))
	}
	sqltest.Rows(t, c, "BEGIN ISOLATION LEVEL SERIALIZABLE")
	counter.spans.Store(0)
	for i := range tables {
		sqltest.Rows(t, c, fmt.Sprintf("ALTER TABLE t%d ADD CHECK (id > 0)", i))
	}
	sqltest.Rows(t, c, "COMMIT")
	if spans := counter.spans.Load(); spans > 3*tables {
		t.Errorf("%d spans were validated for %d tables", spans, tables)
	}
}
