//go:build integration

package mysql_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// BenchmarkDialects runs the same statement alternately in both dialects and reports the ratio of the median latencies.
// Writes are synced to disk.
func BenchmarkDialects(b *testing.B) {
	const rows = 10_000
	url := startCairn(b)
	sessions := [2]*pgconn.PgConn{connect(b, url), connect(b, url, "dialect=mysql")}
	mustRun(b, sessions[1],
		"CREATE TABLE t (id INT PRIMARY KEY, k INT NOT NULL, s VARCHAR(40), price DECIMAL(10,2), KEY (s))")
	mustRun(b, sessions[0],
		fmt.Sprintf("INSERT INTO t SELECT i, i %% 100, 'name ' || i, i / 7.0 FROM generate_series(1, %d) i; ANALYZE t",
			rows))
	for _, c := range [][2]string{
		{"point", "SELECT k, s FROM t WHERE id = $1"},
		{"range", "SELECT sum(price), max(k + 1) FROM t WHERE id BETWEEN $1 AND $1 + 100"},
		{"join", "SELECT b.s FROM t a JOIN t b ON b.id = a.k WHERE a.id = $1"},
		{"scan", "SELECT k, count(*) FROM t WHERE k + id > $1 GROUP BY k"},
		{"update", "UPDATE t SET k = k + 1 WHERE id = $1"},
		{"block", "BEGIN; UPDATE t SET k = k + 1 WHERE id = $1; SELECT k FROM t WHERE id = $1; COMMIT"},
	} {
		for _, protocol := range []string{"simple", "prepared"} {
			b.Run(c[0]+"/"+protocol, func(b *testing.B) {
				var times [2][]time.Duration
				for n := 0; b.Loop(); n++ {
					// Each dialect uses its own row, and the two take turns going first.
					for turn := range 2 {
						which, began := (n+turn)%2, time.Now()
						runTimed(b, sessions[which], c[1], strconv.Itoa(1+(2*n+turn)*7919%rows),
							protocol == "prepared", n == 0)
						times[which] = append(times[which], time.Since(began))
					}
				}
				median := func(all []time.Duration) float64 {
					return float64(slices.Sorted(slices.Values(all))[len(all)/2])
				}
				b.ReportMetric(median(times[0]), "ns/op")
				b.ReportMetric(median(times[1])/median(times[0]), "mysql/postgres")
			})
		}
	}
}

func runTimed(b *testing.B, conn *pgconn.PgConn, text, id string, prepared, first bool) {
	for statement := range strings.SplitSeq(text, "; ") {
		if !prepared || !strings.Contains(statement, "$1") {
			mustRun(b, conn, strings.ReplaceAll(statement, "$1", id))
			continue
		}
		name := b.Name() + statement[:6]
		if first {
			if _, err := conn.Prepare(b.Context(), name, statement, nil); err != nil {
				b.Fatal(err)
			}
		}
		if _, err := conn.ExecPrepared(b.Context(), name, [][]byte{[]byte(id)}, nil, nil).Close(); err != nil {
			b.Fatal(err)
		}
	}
}
