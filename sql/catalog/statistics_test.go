package catalog

import (
	"testing"

	"github.com/cairndb/cairn/sql/catalog/statistics"
)

// TestStatisticsLog checks that a node evicts only the tables that were analyzed since it last read the log, and evicts
// all tables if it has missed entries.
func TestStatisticsLog(t *testing.T) {
	known := &statistics.Table{Rows: 1}
	c := &statisticsCache{known: map[ID]*statistics.Table{1: known, 2: known, 3: known}}
	var log []byte
	analyze := func(ids ...ID) {
		t.Helper()
		for _, id := range ids {
			var err error
			if log, err = appendStatisticsLog(log, id); err != nil {
				t.Fatal(err)
			}
		}
		if err := c.applyLog(log); err != nil {
			t.Fatal(err)
		}
	}
	analyze(1)
	first := c.epoch.Load()
	analyze(2, 2)
	if len(c.known) != 1 || c.known[3] == nil {
		t.Errorf("%d tables are known", len(c.known))
	}
	since := func(id ID, epoch uint64) bool { return c.sinceLocked(id, epoch) }
	if since(1, first) || !since(2, first) || since(3, first) || since(2, c.epoch.Load()) {
		t.Error("only table 2 was analyzed since the first log entry")
	}
	for range 2 * maxLogEntries {
		var err error
		if log, err = appendStatisticsLog(log, 4); err != nil {
			t.Fatal(err)
		}
	}
	analyze(5)
	if len(c.known) != 0 || !since(3, first) || since(3, c.epoch.Load()) {
		t.Error("a node that missed entries must assume that any table was analyzed")
	}
	if len(log) != logHeaderSize+maxLogEntries*logEntrySize {
		t.Errorf("the log has %d bytes", len(log))
	}
	if err := c.applyLog(log[:len(log)-1]); err == nil {
		t.Error("a corrupt log was accepted")
	}
}

// TestGrowthOutdatesStatistics checks that a series of small inserts outdates a node's plans, but only now and then.
func TestGrowthOutdatesStatistics(t *testing.T) {
	c := &statisticsCache{}
	for range 100_000 {
		if c.known[1] == nil {
			c.addLocked(1, &statistics.Table{At: 1, Added: c.takeUnstored(1).inserted})
		}
		c.noteGrowth(1, growth{inserted: 1})
	}
	if epoch := c.epoch.Load(); epoch < 20 || epoch > 40 || !c.sinceLocked(1, epoch-1) || c.sinceLocked(2, 0) {
		t.Errorf("the statistics were outdated %d times", epoch)
	}
	c.forgetChanges([]*RowChanges{{Table: 1, Inserted: 100_000}})
	if len(c.unstored) > 0 {
		t.Errorf("stored changes are kept: %v", c.unstored)
	}
}

// TestStatisticsCacheIsBounded checks that the cache evicts by size.
func TestStatisticsCacheIsBounded(t *testing.T) {
	s := &statistics.Table{Bytes: 1 << 20}
	c := &statisticsCache{limit: 3 * s.Memory()}
	for id := range ID(20) {
		c.addLocked(id/2, s)
	}
	if len(c.known) != 3 || c.known[9] == nil || c.bytes != c.limit {
		t.Errorf("the cache has %d tables and %d bytes", len(c.known), c.bytes)
	}
}
