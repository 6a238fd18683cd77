package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Results holds the rows of one or more runs. A row that is measured again replaces the old one. The results are stored
// as JSON with one row per line.
type Results struct {
	Runs []Run `json:"runs"`
	Rows []Row `json:"rows"`
}

// Run records where, when and how rows were measured.
type Run struct {
	Number      int     `json:"number"`
	Date        string  `json:"date"`
	Cairn       string  `json:"cairn"`
	Postgres    string  `json:"postgres"`
	Machine     string  `json:"machine"`
	Sync        int64   `json:"sync"`    // duration of a durable write of 8 KiB, in microseconds
	Load        float64 `json:"load"`    // load average before the run
	Seconds     float64 `json:"seconds"` // duration of each repetition
	Repetitions int     `json:"repetitions"`
}

// Row holds the results of one workload with one client count on each server.
type Row struct {
	Key
	Unit     string  `json:"unit"`
	Cairn    Figures `json:"cairn"`
	Postgres Figures `json:"postgres"`
	DuckDB   Figures `json:"duckdb,omitzero"`
	Run      int     `json:"run"`
}

// Key identifies a row.
type Key struct {
	Nodes    int    `json:"nodes"`
	Family   string `json:"family"`
	Workload string `json:"workload"`
	Clients  int    `json:"clients"`
}

// Figures are the medians of one server's repetitions. Latencies are in
// milliseconds, and 0 where none are measured.
type Figures struct {
	Absent bool    `json:"absent,omitempty"` // the server was not measured
	Value  float64 `json:"value"`
	P50    float64 `json:"p50,omitempty"`
	P95    float64 `json:"p95,omitempty"`
	P99    float64 `json:"p99,omitempty"`
	// CPU is the processor time that the server used for one transaction or row, in
	// microseconds.
	CPU    float64 `json:"cpu,omitempty"`
	Failed int64   `json:"failed,omitempty"` // failed transactions in all repetitions
	Error  string  `json:"error,omitempty"`  // why repetitions are missing
	// RowsRead is the number of table rows and index entries that one execution read.
	RowsRead float64 `json:"rowsRead,omitempty"`
}

// ratio returns Cairn's rate as a multiple of PostgreSQL's, 0 if one is missing.
func (r *Row) ratio() float64 {
	if r.Postgres.Value == 0 {
		return 0
	}
	return r.Cairn.Value / r.Postgres.Value
}

// find returns the row with a key, nil if there is none.
func (r *Results) find(k Key) *Row {
	if i := slices.IndexFunc(r.Rows, func(row Row) bool { return row.Key == k }); i >= 0 {
		return &r.Rows[i]
	}
	return nil
}

// put adds or replaces a row. It removes the rows of workloads that are not in order, and the runs that no longer have
// rows.
func (r *Results) put(row Row, order []Key) {
	if old := r.find(row.Key); old != nil {
		*old = row
	} else {
		r.Rows = append(r.Rows, row)
	}
	place := func(row Row) int {
		return slices.IndexFunc(order, func(k Key) bool { return k.Family == row.Family && k.Workload == row.Workload })
	}
	r.Rows = slices.DeleteFunc(r.Rows, func(row Row) bool { return place(row) < 0 })
	slices.SortStableFunc(r.Rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(a.Nodes, b.Nodes), cmp.Compare(place(a), place(b)), cmp.Compare(a.Clients, b.Clients))
	})
	r.Runs = slices.DeleteFunc(r.Runs, func(run Run) bool {
		return run.Number != row.Run &&
			!slices.ContainsFunc(r.Rows, func(row Row) bool { return row.Run == run.Number })
	})
}

// begin returns the number of a new run. If resume is set and the last run had the same versions, machine and settings,
// it returns that run's number.
func (r *Results) begin(run Run, resume bool) int {
	if n := len(r.Runs); n > 0 {
		last := r.Runs[n-1]
		run.Number = last.Number
		last.Date, last.Sync, last.Load = run.Date, run.Sync, run.Load
		if resume && last == run {
			return run.Number
		}
	}
	run.Number++
	r.Runs = append(r.Runs, run)
	return run.Number
}

// readResults reads a results file. A missing file yields empty results.
func readResults(name string) (*Results, error) {
	content, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return &Results{}, nil
	}
	if err != nil {
		return nil, err
	}
	r := &Results{}
	return r, json.Unmarshal(content, r)
}

// write replaces the file.
func (r *Results) write(name string) error {
	var b bytes.Buffer
	list := func(label string, count int, item func(int) any) error {
		b.WriteString(label)
		for i := range count {
			line, err := json.Marshal(item(i))
			if err != nil {
				return err
			}
			if i > 0 {
				b.WriteString(",")
			}
			b.WriteString("\n")
			b.Write(line)
		}
		return nil
	}
	err := errors.Join(
		list("{\"runs\": [", len(r.Runs), func(i int) any { return r.Runs[i] }),
		list("\n], \"rows\": [", len(r.Rows), func(i int) any { return r.Rows[i] }))
	if err != nil {
		return err
	}
	b.WriteString("\n]}\n")
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(name+".new", b.Bytes(), 0o644); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}
