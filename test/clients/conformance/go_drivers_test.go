//go:build integration

package conformance

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"testing"
)

func TestPgx(t *testing.T) {
	Require(t)
	const version = "5.14.1"
	dir := GoModule(t, "github.com/jackc/pgx/v5@v"+version)
	Run(t, Suite{
		Name: "pgx", Client: "pgx", Language: "Go", Version: version, ReadCommitted: true,
		Description: "the packages pgx, pgconn, pgtype, pgxpool and stdlib",
	}, func(t *testing.T, s *Server) Outcomes {
		s.Exec(t, "CREATE EXTENSION hstore", "CREATE EXTENSION ltree", "CREATE DOMAIN uint64 AS numeric(20, 0)")
		// Some tests append keywords to the connection string, so it cannot be a URL.
		login := fmt.Sprintf("host=%s port=%d user=%s password=%s dbname=%s", Host, s.Ports[0], s.User, Password,
			s.Database)
		variables := []string{"PGX_TEST_DATABASE=" + login}
		for _, kind := range []string{"TCP", "TLS", "SCRAM_PASSWORD", "SCRAM_PLUS"} {
			variables = append(variables, "PGX_TEST_"+kind+"_CONN_STRING="+login)
		}
		return runGoTests(t, s, dir, variables, ".", "./pgconn", "./pgtype", "./pgxpool", "./stdlib")
	})
}

func TestLibPQ(t *testing.T) {
	Require(t)
	const version = "1.12.3"
	dir := GoModule(t, "github.com/lib/pq@v"+version)
	Run(t, Suite{
		Name: "lib-pq", Client: "lib/pq", Language: "Go", Version: version, ReadCommitted: true,
		Description: "the packages pq and hstore",
	}, func(t *testing.T, s *Server) Outcomes {
		owner := s.NewDatabase(t, "pqgo")
		s.Exec(t, "ALTER ROLE pqgo SUPERUSER")
		// Some tests connect to a mock server without TLS, and hang if they cannot. The real servers insist on TLS.
		variables := []string{"PGSSLMODE=prefer", "PGSSLROOTCERT="}
		// The skipped test needs the project's own certificates, and turns TLS off for all later tests.
		return runGoTests(t, owner, dir, variables, "-skip=^TestSSLRootCA$", ".", "./hstore")
	})
}

// runGoTests runs "go test" with further arguments in a module, one package after the other. A test and its subtests
// have one outcome, whose name is that of the package's directory and that of the test.
func runGoTests(t *testing.T, s *Server, dir string, variables []string, arguments ...string) Outcomes {
	output, _ := s.Run(t, Command{
		Dir: dir, Environment: variables,
		Arguments: append([]string{"go", "test", "-json", "-vet=off", "-count=1", "-p=1", "-parallel=2"}, arguments...),
	})
	outcomes, details := Outcomes{}, map[string]string{}
	for line := range strings.Lines(output) {
		var event struct{ Action, Package, Test, Output string }
		if json.Unmarshal([]byte(line), &event) != nil || event.Test == "" {
			continue
		}
		test, _, isSubtest := strings.Cut(event.Test, "/")
		name := path.Base(strings.TrimSuffix(event.Package, "/v5")) + "." + test
		details[name] += event.Output
		if !isSubtest && (event.Action == "pass" || event.Action == "fail" || event.Action == "skip") {
			outcomes.Add(name, Outcome{Passed: event.Action == "pass", Detail: details[name]})
		}
	}
	return outcomes
}
