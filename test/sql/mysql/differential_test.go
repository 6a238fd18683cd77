//go:build integration

// Package mysql_test tests the MySQL dialect through the wire protocol and compares the results with MariaDB.
package mysql_test

import (
	"bufio"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/mariadb"
)

var (
	files    = flag.String("files", "testdata/statements/*.sql", "the files that TestStatements runs")
	cairnURL = flag.String("cairn", "", "URL of a server to use instead of a new one")
)

func startCairn(t testing.TB) string {
	if *cairnURL != "" {
		return *cairnURL
	}
	return cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL()
}

func startMariaDB(t *testing.T) *mariadb.Server {
	s, err := mariadb.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	return s
}

// connect opens a connection with the given settings, each in the form name=value.
func connect(t testing.TB, url string, settings ...string) *pgconn.PgConn {
	t.Helper()
	config, err := pgconn.ParseConfig(url)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range settings {
		config.RuntimeParams["options"] += " -c " + s
	}
	conn, err := pgconn.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Conn().Close() })
	return conn
}

func mustRun(t testing.TB, conn *pgconn.PgConn, text string) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), text).ReadAll(); err != nil {
		t.Fatalf("%.200s: %v", text, err)
	}
}

// pair holds one session on each server. Both use a database of the same name.
type pair struct {
	cairn *pgconn.PgConn
	maria *mariadb.Conn
	// extended selects the extended query protocol for Cairn.
	extended bool
}

func newPair(t *testing.T, url string, oracle *mariadb.Server, database string) pair {
	maria, err := oracle.NewDatabase(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { maria.Close() })
	cairn := connect(t, url, "dialect=mysql")
	mustRun(t, cairn,
		fmt.Sprintf(
			"DROP DATABASE IF EXISTS %s; CREATE DATABASE %[1]s; USE %[1]s; SET standard_conforming_strings = off",
			database))
	return pair{cairn: cairn, maria: maria}
}

// outcome is the result or error of a statement.
type outcome struct {
	number   int // the MySQL error number
	message  string
	columns  []string
	rows     [][]string
	affected int64
}

func (o outcome) String() string {
	switch {
	case o.number != 0:
		return fmt.Sprint("error ", o.number)
	case o.columns == nil:
		return fmt.Sprint(o.affected, " rows affected")
	}
	var rows []string
	for _, r := range o.rows {
		rows = append(rows, strings.Join(r, "|"))
	}
	text := strconv.QuoteToGraphic(strings.Join(rows, "; "))
	return text[1 : len(text)-1]
}

var (
	errorNumber = regexp.MustCompile(`MySQL error (\d+)\.$`)
	changing    = regexp.MustCompile(`^(INSERT|REPLACE|UPDATE|DELETE)`)
	ordered     = regexp.MustCompile(`ORDER BY [^()]*(\([^()]*\)[^()]*)*$|^SHOW|^DESC`)
	// mariaNumbers maps MariaDB's error numbers to MySQL's where the two differ.
	mariaNumbers = map[uint16]int{4025: 3819, 1906: 3105, 4078: 1241, 4092: 1051}
)

// run executes a statement on both servers and returns the outcomes with their values normalized.
func (p pair) run(t *testing.T, statement string) (cairn, maria outcome) {
	var kinds []uint32
	results, err := p.onCairn(t, statement)
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		m := errorNumber.FindStringSubmatch(e.Detail)
		if m == nil || strings.HasPrefix(e.Code, "XX") {
			t.Fatalf("%s: %v, DETAIL %q", statement, e, e.Detail)
		}
		cairn.number, _ = strconv.Atoi(m[1])
		cairn.message = e.Message
	} else if err != nil || len(results) == 0 {
		t.Fatalf("%s: no result: %v", statement, err)
	} else {
		for _, f := range results[0].FieldDescriptions {
			cairn.columns, kinds = append(cairn.columns, f.Name), append(kinds, f.DataTypeOID)
		}
		for _, row := range results[0].Rows {
			cairn.rows = append(cairn.rows, normalizeRow(row, kinds, true))
		}
		if changing.MatchString(statement) {
			cairn.affected = results[0].CommandTag.RowsAffected()
		}
	}
	maria = p.onMariaDB(t, statement, kinds)
	if !ordered.MatchString(statement) {
		slices.SortFunc(cairn.rows, slices.Compare)
		slices.SortFunc(maria.rows, slices.Compare)
	}
	return cairn, maria
}

func (p pair) onCairn(t *testing.T, statement string) ([]*pgconn.Result, error) {
	if !p.extended {
		return p.cairn.Exec(t.Context(), statement).ReadAll()
	}
	r := p.cairn.ExecParams(t.Context(), statement, nil, nil, nil, nil).Read()
	return []*pgconn.Result{r}, r.Err
}

func (p pair) onMariaDB(t *testing.T, statement string, kinds []uint32) (o outcome) {
	var err error
	if changing.MatchString(statement) {
		result, failed := p.maria.ExecContext(t.Context(), statement)
		if err = failed; err == nil {
			o.affected, err = result.RowsAffected()
		}
	} else if o.columns, err = p.maria.Query(t.Context(), statement, func(row [][]byte) {
		o.rows = append(o.rows, normalizeRow(row, kinds, false))
	}); len(o.rows) == 0 {
		o.columns = nil // pgconn also drops the columns of an empty result
	}
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		o = outcome{number: int(e.Number), message: e.Message}
		if n, ok := mariaNumbers[e.Number]; ok {
			o.number = n
		}
	} else if err != nil {
		t.Fatalf("%s on MariaDB: %v", statement, err)
	}
	return o
}

// normalizeRow normalizes the values of a row, removing differences that come only from the text formats of the two
// wire protocols. kinds holds the type OIDs of Cairn's columns.
func normalizeRow(row [][]byte, kinds []uint32, cairn bool) []string {
	out := make([]string, len(row))
	for i, value := range row {
		s, kind := string(value), uint32(0)
		if len(kinds) == len(row) {
			kind = kinds[i]
		}
		var document any
		switch f, notNumber := strconv.ParseFloat(s, 64); {
		case value == nil:
			s = "NULL"
		case kind == pgtype.ByteaOID && cairn:
			bytes, _ := hex.DecodeString(s[2:])
			s = string(bytes)
		case (kind == pgtype.BitOID || kind == pgtype.VarbitOID) && cairn:
			n, _ := new(big.Int).SetString(s, 2)
			s = n.String()
		case kind == pgtype.BitOID || kind == pgtype.VarbitOID:
			s = new(big.Int).SetBytes(value).String()
		case kind == pgtype.Float8OID && notNumber == nil:
			s = strconv.FormatFloat(f+0, 'g', 13, 64)
		case kind == pgtype.Float4OID && notNumber == nil:
			s = strconv.FormatFloat(f, 'g', 6, 64)
		case (kind == pgtype.TimestampOID || kind == pgtype.IntervalOID) && strings.Contains(s, "."):
			s = strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
		case (kind == pgtype.JSONBOID || strings.HasPrefix(s, `{"`)) && json.Unmarshal(value, &document) == nil:
			text, _ := json.Marshal(document)
			s = string(text)
		}
		out[i] = s
	}
	return out
}

// difference describes how two outcomes differ. It returns "" if they are equal.
func difference(cairn, maria outcome) string {
	if cairn.String() != maria.String() || !slices.Equal(cairn.columns, maria.columns) {
		return fmt.Sprintf("\n\tCairn:   %v %s %q\n\tMariaDB: %v %s %q", cairn, cairn.message, cairn.columns, maria,
			maria.message, maria.columns)
	}
	return ""
}

var choices = regexp.MustCompile(`«([^«»]*)»`)

// statementsOf reads a file with one statement per line. A line that contains «a ¦ b» expands to one statement with a
// and one with b. The line "-- name: a ¦ b" defines «name» as a shorthand for those alternatives.
func statementsOf(t *testing.T, file string) (statements []string) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	named := map[string]string{}
	var expand func(string)
	expand = func(line string) {
		m := choices.FindStringSubmatchIndex(line)
		if m == nil {
			statements = append(statements, line)
			return
		}
		list := line[m[2]:m[3]]
		if own, ok := named[list]; ok {
			list = own
		}
		for choice := range strings.SplitSeq(list, " ¦ ") {
			expand(line[:m[0]] + choice + line[m[1]:])
		}
	}
	for line := range strings.SplitSeq(string(text), "\n") {
		if comment, ok := strings.CutPrefix(line, "-- "); ok {
			name, list, _ := strings.Cut(comment, ": ")
			named[name] = list
		} else if line != "" {
			expand(line)
		}
	}
	return statements
}

// readLedger returns the known differences from MariaDB: for each file, the statements together with Cairn's expected
// outcome.
func readLedger(t *testing.T) map[string]map[string]bool {
	f, err := os.Open("testdata/ledger.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	ledger := map[string]map[string]bool{}
	for s := bufio.NewScanner(f); s.Scan(); {
		if file, entry, ok := strings.Cut(s.Text(), "\t"); ok {
			if ledger[file] == nil {
				ledger[file] = map[string]bool{}
			}
			ledger[file][entry] = false
		}
	}
	return ledger
}

// compare runs statements on both servers. It returns the number of statements and the number whose outcomes differ.
func (p pair) compare(t *testing.T, statements []string, ledger map[string]bool) (all, differing int) {
	for _, statement := range statements {
		cairn, maria := p.run(t, statement)
		if d := difference(cairn, maria); d != "" {
			differing++
			entry := strings.TrimSpace(statement + " ⇒ " + cairn.String())
			if _, known := ledger[entry]; known {
				ledger[entry] = true
			} else {
				t.Errorf("%s%s", statement, d)
			}
		}
	}
	for entry, met := range ledger {
		if !met {
			t.Errorf("the ledger has an obsolete entry: %s", entry)
		}
	}
	return len(statements), differing
}

// TestStatements runs the test files on both servers, using both the simple and the extended protocol. Rows, column
// names, affected row counts and error numbers must match, unless testdata/ledger.txt lists Cairn's outcome with a
// reason.
func TestStatements(t *testing.T) {
	names, err := filepath.Glob(*files)
	if err != nil || len(names) == 0 {
		t.Fatalf("no files: %v", err)
	}
	for _, protocol := range []string{"simple", "extended"} {
		t.Run(protocol, func(t *testing.T) {
			url, oracle, ledger := startCairn(t), startMariaDB(t), readLedger(t)
			total, inLedger := 0, 0
			for _, file := range names {
				name := strings.TrimSuffix(filepath.Base(file), ".sql")
				t.Run(name, func(t *testing.T) {
					both := newPair(t, url, oracle, "of_"+name)
					both.extended = protocol == "extended"
					all, differing := both.compare(t, statementsOf(t, file), ledger[name])
					total, inLedger = total+all, inLedger+differing
				})
			}
			t.Logf("%d statements, %d differ", total, inLedger)
		})
	}
}
