package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
)

// explainedNode is a plan node in the JSON output of EXPLAIN ANALYZE.
type explainedNode struct {
	Type      string          `json:"Node Type"`
	Rows      float64         `json:"Actual Rows"`
	Loops     float64         `json:"Actual Loops"`
	Filtered  float64         `json:"Rows Removed by Filter"`
	Rechecked float64         `json:"Rows Removed by Index Recheck"`
	Plans     []explainedNode `json:"Plans"`
}

// rowsRead returns the table rows and index entries that PostgreSQL read for the node and its inputs.
func (n *explainedNode) rowsRead() (sum float64) {
	switch visited := (n.Rows + n.Filtered + n.Rechecked) * n.Loops; n.Type {
	case "Index Scan":
		sum = 2 * visited // an index entry and a row
	case "Seq Scan", "Index Only Scan", "Bitmap Index Scan", "Bitmap Heap Scan":
		sum = visited
	}
	for i := range n.Plans {
		sum += n.Plans[i].rowsRead()
	}
	return sum
}

// rowsRead executes a statement and returns the number of table rows and index entries that its plan has read.
func rowsRead(ctx context.Context, s *server, conn *pgx.Conn, text string, parameters [][]byte) (float64, error) {
	explain := func(options string) ([][][]byte, error) {
		result := conn.PgConn().ExecParams(ctx, "EXPLAIN ("+options+") "+text, parameters, nil, nil, nil).Read()
		return result.Rows, result.Err
	}
	if s.name == "Cairn" {
		lines, err := explain("ANALYZE, BUFFERS")
		return pairsRead(lines), err
	}
	rows, err := explain("ANALYZE, FORMAT JSON")
	if err != nil {
		return 0, err
	}
	var plans [1]struct{ Plan explainedNode }
	err = json.Unmarshal(rows[0][0], &plans)
	return plans[0].Plan.rowsRead(), err
}

// pairsRead adds up the key-value pairs in the lines of one of Cairn's plans. Each is a table row or an index entry.
func pairsRead(lines [][][]byte) (sum float64) {
	for _, line := range lines {
		var pairs float64
		if _, err := fmt.Sscanf(strings.TrimSpace(string(line[0])), "KV Reads: pairs=%g", &pairs); err == nil {
			sum += pairs
		}
	}
	return sum
}
