package txn

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// localDouble is a rangeDouble whose ranges are local, except for that of one key.
type localDouble struct{ rangeDouble }

func (*localDouble) InOneRange(_, last []byte) bool { return string(last) != "\x04remote" }

func TestOneTransactionHasTheLargeBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, d := context.Background(), &localDouble{}
		db := NewDB(Config{
			Sender: d, Clock: hlc.NewClock(hlc.SystemClock, 0), Node: 1, BufferBytes: 1000, LargeBufferBytes: 5000,
		})
		defer db.Close()
		put := func(x *Txn, key string, wantFlush bool) *Txn {
			t.Helper()
			before := d.count(kvpb.Put)
			putLarge(t, x, "\x04"+key)
			synctest.Wait()
			if flushed := d.count(kvpb.Put) > before; flushed != wantFlush {
				t.Errorf("writing %s: flushed is %t", key, flushed)
			}
			return x
		}
		end := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		end(put(db.Begin(Options{}), "remote", true).Commit(ctx))
		holder := put(db.Begin(Options{}), "first", false)
		end(put(db.Begin(Options{}), "concurrent", true).Commit(ctx))
		end(holder.Commit(ctx))
		end(put(db.Begin(Options{}), "after a commit", false).Rollback(ctx))
		holder = put(db.Begin(Options{}), "after a rollback", false)
		put(holder, "within the limit", false)
		put(holder, "beyond the limit", true)
		put(holder, "with intents", true)
		end(put(db.Begin(Options{}), "after a flush", false).Commit(ctx))
		end(holder.Commit(ctx))
	})
}

func TestLockSpansCoverTheWritesOfACommit(t *testing.T) {
	for _, count := range []int{3, maxSpanSetBytes/spanOverhead + 1} {
		var buffer writeBuffer
		for i := range count {
			buffer.put(fmt.Appendf(nil, "\x04k%05d", i), nil, int32(i+1), 0, false)
		}
		direct := []kvpb.Request{{Kind: kvpb.Put, Key: []byte("\x04z")}}
		var set spanSet
		set.addWrites(direct, buffer.sorted())
		spans := mergeSpans(set.spans)
		covered := 0
		for i := range spans {
			buffer.scan(kvpb.Span{Key: spans[i].Key, EndKey: endOf(&spans[i])}, false, func(*bufferedKey) bool {
				covered++
				return true
			})
		}
		if last := spans[len(spans)-1]; covered != count || string(last.Key) != "\x04z" {
			t.Errorf("the spans cover %d of %d buffered keys, and the last begins at %q", covered, count, last.Key)
		}
	}
}
