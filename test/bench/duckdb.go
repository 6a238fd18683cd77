package main

import (
	"bufio"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

//go:embed duckdb.mjs
var duckdbProgram []byte

// duckdbDirectory is where the Makefile installs the npm package @duckdb/node-api.
const duckdbDirectory = "bin/duckdb"

// startDuckDB starts a Node.js process that embeds DuckDB.
func startDuckDB(o *owner, _ int, _ ...string) *server {
	if _, err := os.Stat(filepath.Join(duckdbDirectory, "node_modules/@duckdb/node-api")); err != nil {
		o.Fatal("DuckDB is not measured: npm could not install @duckdb/node-api")
	}
	program := filepath.Join(duckdbDirectory, "duckdb.mjs")
	if err := os.WriteFile(program, duckdbProgram, 0o644); err != nil {
		o.Fatal(err)
	}
	command := exec.Command("node", program)
	command.Stderr = o.log
	requests, err := command.StdinPipe()
	if err != nil {
		o.Fatal(err)
	}
	output, err := command.StdoutPipe()
	if err != nil {
		o.Fatal(err)
	}
	if err := command.Start(); err != nil {
		o.Fatal(err)
	}
	o.Cleanup(func() {
		command.Process.Kill()
		command.Wait()
	})
	answers := bufio.NewReader(output)
	return &server{name: "DuckDB", pids: func() []int { return []int{command.Process.Pid} },
		ask: func(ctx context.Context, text string) (time.Duration, error) {
			// A query is canceled by killing the process, which has no other clients.
			defer context.AfterFunc(ctx, func() { command.Process.Kill() })()
			return askDuckDB(requests, answers, text)
		}}
}

func askDuckDB(requests io.Writer, answers *bufio.Reader, text string) (time.Duration, error) {
	line, err := json.Marshal(text)
	if err != nil {
		return 0, err
	}
	if _, err := requests.Write(append(line, '\n')); err != nil {
		return 0, err
	}
	if line, err = answers.ReadBytes('\n'); err != nil {
		return 0, fmt.Errorf("DuckDB has exited: %w", err)
	}
	var answer struct {
		Nanoseconds int64  `json:"nanoseconds"`
		Error       string `json:"error"`
	}
	if err := json.Unmarshal(line, &answer); err != nil {
		return 0, err
	}
	if answer.Error != "" {
		return 0, errors.New(answer.Error)
	}
	return time.Duration(answer.Nanoseconds), nil
}

// loadDuckDB loads the TPC-H tables into DuckDB through temporary files.
func loadDuckDB(ctx context.Context, s *server, scale float64) error {
	dir, err := os.MkdirTemp("", "cairn-duckdb-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	for _, table := range workload.TPCHTables(scale) {
		name := filepath.Join(dir, table.Name)
		f, err := os.Create(name)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, table.Rows())
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		for _, text := range []string{
			"CREATE TABLE " + table.Name + " (" + table.Columns + ")",
			"COPY " + table.Name + " FROM '" + name + "' (DELIMITER '\t', HEADER false, QUOTE '', ESCAPE '')",
		} {
			if _, err := s.ask(ctx, text); err != nil {
				return err
			}
		}
		os.Remove(name)
	}
	return nil
}
