package postgres

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	pg "github.com/pganalyze/pg_query_go/v6"
	"google.golang.org/protobuf/proto"
)

// TestJSONGivesTheSameTree compares both encodings for every kind of statement, and for those of the SQL scripts.
func TestJSONGivesTheSameTree(t *testing.T) {
	texts := []string{
		"", `SELECT '', '"', '\', '<a>', E'\b\f\n\r\t\001\177', 'é😀', U&'\FEFF\FFFD', "a""\", B'', X'F', -0, 1e999`,
		"SELECT DISTINCT true, false, NULL, 0, -1, 2147483648, $0 FROM t FOR UPDATE",
	}
	read := func(path string) string {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
	for line := range strings.Lines(read("../../../test/sql/oracle/testdata/compatibility/statements.txt")) {
		texts = append(texts, strings.TrimPrefix(line, "! "))
	}
	scripts, _ := filepath.Glob("../../*/testdata/*.sql")
	for _, path := range scripts {
		texts = append(texts, strings.Split(read(path), ";\n")...)
	}
	compared := 0
	for _, text := range texts {
		want, err := pg.Parse(text)
		if err != nil {
			continue
		}
		compared++
		encoded, err := pg.ParseToJSON(text)
		if got := decodeTree(encoded); err != nil || !proto.Equal(got, want) {
			t.Errorf("%s:\ngot  %v, %v\nwant %v\nfrom %s", text, got, err, want, encoded)
		}
	}
	if compared < len(texts)/2 {
		t.Errorf("only %d of %d texts were compared", compared, len(texts))
	}
}

func TestIncompleteJSONIsRefused(t *testing.T) {
	encoded, err := pg.ParseToJSON("SELECT DISTINCT 1, 'a\n', true FROM t ORDER BY b DESC")
	if err != nil {
		t.Fatal(err)
	}
	for end := range len(encoded) {
		if decodeTree(encoded[:end]) != nil {
			t.Errorf("%s was decoded", encoded[:end])
		}
	}
}

func BenchmarkParseJoin(b *testing.B) {
	for b.Loop() {
		_, err := Parse("SELECT b.t AS c FROM a JOIN b ON b.a = a.id WHERE a.id = 17 ORDER BY v LIMIT 5")
		if err != nil {
			b.Fatal(err)
		}
	}
}
