//go:build integration

package backup

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

// TestColocatedTablesShareFiles backs up many more pairs of an index and a range than a backup should have files.
func TestColocatedTablesShareFiles(t *testing.T) {
	s, dir := newSession(t, cluster.StartSingle(t, t.TempDir())), t.TempDir()
	for i := range 8 {
		s.rows(fmt.Sprintf(`CREATE TABLE t%d (id int PRIMARY KEY) WITH (colocate_by = id);
			INSERT INTO t%[1]d SELECT generate_series(0, 9)`, i))
	}
	s.rows("CREATE TABLE names (name text PRIMARY KEY) WITH (colocate_by = name)")
	s.rows("ALTER TABLE t0 SPLIT AT VALUES (2), (4), (6); ALTER TABLE names SPLIT AT VALUES ('acme')")
	bounds := s.rows(`SELECT string_agg(substring(start_key FROM 'colocated/(.*)'), '') FROM cairn.ranges`)
	if !strings.Contains(bounds, "(acme)(2)(4)(6)") {
		t.Errorf("the ranges begin at %s", bounds)
	}
	s.job("backup('"+dir+"', 'postgres')", "full")
	entries := 0
	err := filepath.WalkDir(dir, func(_ string, _ fs.DirEntry, err error) error {
		entries++
		return err
	})
	if err != nil || entries > 12 {
		t.Errorf("the backup has %d files and directories: %v", entries, err)
	}
}
