//go:build integration

package backup

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestExportAndImport(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows(`CREATE TYPE mood AS ENUM ('sad', 'fine');
		CREATE TABLE t (k int PRIMARY KEY, z bool, s int2, b int8, r real, f float8, n numeric(20, 3), wide numeric,
			d date, c time, ts timestamp, tz timestamptz, u uuid, raw bytea, j jsonb, v text, a text[], m mood,
			twice int GENERATED ALWAYS AS (2 * k) STORED) PARTITION BY RANGE (k);
		CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (100);
		CREATE TABLE high (dropped int, LIKE t INCLUDING GENERATED); ALTER TABLE high DROP dropped;
		ALTER TABLE t ATTACH PARTITION high DEFAULT;
		INSERT INTO t VALUES
			(1, true, -7, -9e18, 1.1, 1e-300, -12345678901234567.891, 'NaN', '0044-03-15 BC', '24:00', 'infinity',
				'1969-12-31 23:59:59.999999+05', gen_random_uuid(), '\x00ff', '{"a": 1}',
				E'"é",\n\\.\n', '{a,NULL}', 'sad'),
			(2, false, 0, 0, 'NaN', 'Infinity', 0, 1e50, '-infinity', '01:02:03.5', '12345-01-01',
				'-infinity', NULL, '', 'null', '', '{}', NULL);
		INSERT INTO t (k, v) SELECT i, md5(i::text) FROM generate_series(3, 10000) i;
		CREATE TABLE copy (LIKE t INCLUDING ALL)`)
	s.rows("ALTER TABLE high SPLIT AT VALUES (3000), (6000)")
	bucket, _ := startFakeS3(t)
	for format, location := range map[string]string{"csv": s.location, "parquet": bucket} {
		s.location = location
		s.job("export('@', 't', format => '"+format+"')", "exported 10000 rows")
		s.job("export('@', 't')", "58P02")
		s.job("import('@', 'copy')", "imported 10000 rows")
		s.script(`SELECT t::text FROM t EXCEPT SELECT copy::text FROM copy -> ()
			DELETE FROM copy WHERE k < 10000 -> DELETE 9999`)
		s.job("import('@', 'copy')", "23505")
		s.script("SELECT count(*) FROM copy -> (1)\nTRUNCATE copy -> TRUNCATE TABLE")
	}

	s.location = t.TempDir()
	s.job("export('@', query => 'DELETE FROM t RETURNING k')", "25006")
	const large = "SELECT k, repeat(v, 120) AS v FROM t"
	s.job("export('@', format => 'parquet', query => '"+large+" WHERE 1 / (k - 10000) IS NOT NULL')", "22012")
	s.job("export('@', format => 'parquet', query => '"+large+"')", "exported 10000 rows")
	s.job("import('@', 'copy')", "imported 10000 rows")
	s.location = t.TempDir()
	s.job("export('@', 'copy', format => 'parquet')", "exported 10000 rows")
	if files, _ := filepath.Glob(s.location + "/*.parquet"); len(files) != 2 {
		t.Errorf("38 MB were exported to %v", files)
	}
}

func TestImportOfBadFiles(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows("CREATE TABLE t (k int, v text DEFAULT 'none')")
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	fmt.Fprint(w, "\ufeffk,v\n1,one")
	must(t, w.Close())
	for _, c := range []struct{ name, content, options, want string }{
		{"swapped.csv", "v,k\n1,2\n", "", "22P04"},
		{"marker.csv", "k,v\n1,a\n\\.\n2,b\n", "", "22P04"},
		{"word.csv", "k,v\n1,a\nx,b\n", "", "22P02"},
		{"cut.csv.gz", zipped.String()[:zipped.Len()-4], "", "22P04"},
		{"noise.parquet", strings.Repeat("PAR1", 9), "", "22P04"},
		{"other.avro", "", ", format => 'avro'", "0A000"},
		{"good.csv.gz", zipped.String(), "", "imported 1 rows"},
		{"bare.txt", "2\n-\n", ", '{k}', header => 'false', null_string => '-'", "imported 2 rows"},
	} {
		path := filepath.Join(s.location, c.name)
		must(t, os.WriteFile(path, []byte(c.content), 0o600))
		s.job("import('"+path+"', 't'"+c.options+")", c.want)
	}
	s.job("import('"+s.location+"/*.json', 't')", "58P01")
	s.script("TABLE t ORDER BY k -> (1,one;2,none;NULL,none)")
}

func TestImportOnAllNodes(t *testing.T) {
	t.Parallel()
	c := cluster.StartCluster(t, 3)
	c.WaitReplicated(t)
	s := newSession(t, c.Nodes[0])
	s.rows("CREATE TABLE t (k int PRIMARY KEY, v text UNIQUE CHECK (v <> 'bad'), n serial)")
	const files, rowsPerFile = 6, 5000
	write := func(file int, lastLine string) {
		var rows strings.Builder
		for i := range rowsPerFile {
			fmt.Fprintf(&rows, "%d,value %[1]d\n", i*files+file)
		}
		path := filepath.Join(s.location, fmt.Sprint(file, ".csv"))
		must(t, os.WriteFile(path, []byte("k,v\n"+rows.String()+lastLine), 0o600))
	}
	for file := range files {
		write(file, "")
	}
	const call = "import('@', 't', '{k,v}')"
	for line, code := range map[string]string{"0,other": "23505", "-1,value 0": "23505", "-1,bad": "23514"} {
		write(files-1, line)
		s.job(call, code)
	}
	// Two tasks load the very same row, which must not be taken for a retry of one request.
	s.rows("CREATE TABLE plain (k int PRIMARY KEY, v text)")
	write(files-1, "0,value 0")
	s.job("import('@', 'plain')", "23505")
	s.script(`SELECT (SELECT count(*) FROM t), (SELECT count(*) FROM plain) -> (0,0)
		INSERT INTO t (k, v) VALUES (-1, 'earlier') -> INSERT 0 1`)

	write(files-1, "")
	s.job(call, "imported 30000 rows")
	// Each task has its own transaction.
	newSession(t, c.Nodes[1]).script(`SELECT count(*), count(DISTINCT n) FROM t -> (30001,30001)
		SELECT count(DISTINCT xmin::text) >= 3 FROM t WHERE k >= 0 -> (t)
		SELECT * FROM cairn.check() -> ()`)
}
