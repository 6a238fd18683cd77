//go:build integration

package console

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/test/cluster"
)

func startInsecure(t *testing.T) *cluster.Node {
	t.Parallel()
	return cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
}

func TestLogin(t *testing.T) {
	t.Setenv("PGPASSWORD", "pw") // The node's environment must not supply a password.
	const anyone = "hostssl all all all cert-or-password\n"
	certificates, rules := cluster.Certificates(t), filepath.Join(t.TempDir(), "hba.conf")
	check(t, os.WriteFile(rules, []byte("host all banned 127.0.0.0/8 reject\n"+anyone), 0o600))
	n := cluster.StartSecureCluster(t, 1, certificates, "--hba-file="+rules).Nodes[0]
	_, certificate, key := certs.ClientFiles(certificates, "postgres")
	own, err := tls.LoadX509KeyPair(certificate, key)
	check(t, err)
	admin, anonymous := newClient(t, n, own).logIn("postgres", ""), newClient(t, n)
	admin.sql("CREATE USER banned PASSWORD 'pw'; CREATE USER ada PASSWORD 'pw'", "CREATE ROLE")
	for _, who := range [][2]string{{"postgres", ""}, {"ada", ""}, {"ada", "no"}, {"banned", "pw"}, {"nobody", "pw"}} {
		anonymous.expect("/api/login", object{"user": who[0], "password": who[1]}, 401, `"code":"28`)
	}
	anonymous.expect("/api/login", object{"user": "banned\x00user\x00ada", "password": "pw"}, 400, "zero byte")
	anonymous.expect("/api/panels/nodes", nil, 401, "")
	anonymous.expect("/api/charts", nil, 401, "")
	anonymous.expect("/api/sql", object{"sql": "SELECT"}, 401, "")

	for i, change := range []string{
		"ALTER ROLE %s NOLOGIN", "ALTER ROLE %s VALID UNTIL '2001-01-01'", "ALTER ROLE %s PASSWORD 'other'",
		"DROP ROLE %s", "DROP ROLE %s; CREATE USER %[1]s",
	} {
		role := fmt.Sprint("role", i)
		admin.sql("CREATE USER "+role+" PASSWORD 'pw'", "CREATE ROLE")
		c := newClient(t, n).logIn(role, "pw")
		c.expect("/api/session", nil, 200, role)
		admin.sql(fmt.Sprintf(change, role), "ROLE")
		c.expect("/api/sql", object{"sql": "SELECT"}, 401, "has ended")
		c.expect("/api/login", object{"user": role, "password": "pw"}, 401, "")
	}

	ada := newClient(t, n).logIn("ada", "pw")
	ada.sql("SELECT ssl, host(inet_client_addr()) FROM pg_stat_ssl WHERE pid = pg_backend_pid()", `"t","127.0.0.1"`)
	check(t, os.WriteFile(rules, []byte("host all ada all reject\n"+anyone), 0o600))
	n.Signal(t, syscall.SIGHUP)
	ada.await("/api/session", "has ended")

	anonymous.header = admin.header // The token is useless without the certificate.
	anonymous.expect("/api/session", nil, 401, "")
}

func TestPanelsUseThePrivilegesOfTheRole(t *testing.T) {
	n := startInsecure(t)
	admin := newClient(t, n).logIn("postgres", "")
	admin.sql("CREATE USER ada; CREATE SCHEMA cairn; CREATE VIEW cairn.nodes AS SELECT 1/0", "CREATE VIEW")
	ada := newClient(t, n).logIn("ada", "")
	for _, path := range []string{"panels/nodes", "panels/ranges", "panels/contention", "charts"} {
		ada.expect("/api/"+path, nil, 403, "42501")
	}
	ada.expect("/api/panels/sessions", nil, 200, "insufficient privilege")
	ada.sql("SET ROLE postgres", "42501")
	ada.expect("/api/actions/terminate-session", object{"id": fmt.Sprint(n.Connect(t).PgConn().PID())}, 403, "")
	admin.sql("GRANT pg_monitor TO ada", "GRANT")
	for path, part := range map[string]string{
		"panels/nodes": "live", "panels/ranges": "/min", "panels/ranges?argument='": "[]", "panels/contention": "[",
		"panels/statements?argument=calls": "CREATE SCHEMA", "panels/jobs": "[", "panels/schedules": "[]",
		"charts": `"samples":`, "panels/subscriptions": "[]", "panels/conflicts": "[]", "panels/budgets": "[]",
		"panels/node?argument=1": "live", "panels/node-ranges?argument=1": "/min", "panels/regressions": "[",
		"panels/databases": "postgres", "panels/database-sizes": "postgres",
	} {
		ada.expect("/api/"+path, nil, 200, part)
	}
}

func TestOtherSitesAreRefused(t *testing.T) {
	n := startInsecure(t)
	for _, attack := range []struct {
		header, value string
		status        int
	}{
		{"Host", "rebound.example", 421}, {"Host", "127.0.0.1.example:80", 421}, {"Host", "localhost:1", 200},
		{"Origin", "http://other.example", 403}, {"Sec-Fetch-Site", "same-site", 403},
		{"Content-Type", "text/plain", 415},
	} {
		c := newClient(t, n)
		c.header.Set(attack.header, attack.value)
		c.expect("/api/login", object{"user": "postgres"}, attack.status, "")
		c.expect("/health", nil, 200, "ready")
	}
	newClient(t, n).logIn("postgres", "").expect("/api/demo", object{"node": 1}, 405, "")
}

func TestWebShell(t *testing.T) {
	n := startInsecure(t)
	c, other := newClient(t, n).logIn("postgres", ""), newClient(t, n).logIn("postgres", "")
	c.sql("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1); SELECT NULL, ''", `[[null,""]]`)
	c.sql("SELECT generate_series(1, 5000)", `["1000"]],"tag":"SELECT 5000"}],"truncated":true`)
	c.sql("SELECT repeat('x', 5000000)", `"truncated":true`)
	c.sql("COPY t FROM STDIN", "no input")
	c.sql("COPY t TO STDOUT", `[["1"]]`)
	c.sql("LISTEN news", "LISTEN")
	other.sql("NOTIFY news", "NOTIFY")

	c.sql("BEGIN; SELECT * FROM t FOR UPDATE", `"transaction":"T"`)
	var waiter sync.WaitGroup
	defer waiter.Wait()
	waiter.Go(func() { other.sql("DELETE FROM t", "57014") })
	other.await("/api/panels/sessions", `"blocked_by":[1`)
	other.expect("/api/sql/cancel", object{}, 200, "")
	waiter.Wait()
	c.expect("/api/logout", object{}, 200, "")
	c.expect("/api/session", nil, 401, "")
	other.sql("DELETE FROM t", "DELETE 1")
	other.sql("SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(60)", "57P01")
	other.expect("/api/session", nil, 401, "")
}

func TestSessionsOfARoleAreLimited(t *testing.T) {
	n := startInsecure(t)
	first, second := newClient(t, n).logIn("postgres", ""), newClient(t, n).logIn("postgres", "")
	first.expect("/api/session", nil, 200, "")
	for range 15 {
		newClient(t, n).logIn("postgres", "")
	}
	first.expect("/api/session", nil, 200, "")
	second.expect("/api/session", nil, 401, "")
}

func TestStuckAndCanceledBackupsAppearInMetrics(t *testing.T) {
	directory := t.TempDir() // It is removed after the node has stopped.
	n := startInsecure(t)
	c, conn := newClient(t, n).logIn("postgres", ""), n.Connect(t)
	c.sql("CREATE TABLE t (k int)", "CREATE TABLE")
	// A prepared transaction blocks readers, and thus backups, once its own reads are outdated.
	blockBackups := func() {
		c.sql("BEGIN; TABLE t; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'p'", "PREPARE")
		c.sql("INSERT INTO t VALUES (2)", "INSERT")
		c.sql("SET LOCAL lock_timeout = 50; TABLE t", "55P03")
	}
	blockBackups()
	c.sql("SELECT cairn.create_backup_schedule('canceled', '@every 24h', '"+directory+"/a')", "SELECT 1")
	c.await("/api/panels/jobs", `"kind":"backup"`)
	var id string
	check(t, conn.QueryRow(t.Context(), "SELECT id::text FROM cairn.jobs WHERE kind = 'backup'").Scan(&id))
	c.expect("/api/actions/cancel-job", object{"id": id}, 200, "")
	c.sql("ROLLBACK PREPARED 'p'", "ROLLBACK") // A canceled job waits a while for its running tasks.
	c.await("/api/panels/jobs", `"status":"canceled"`)
	blockBackups()
	c.sql("SELECT cairn.create_backup_schedule('stuck', '@every 1s', '"+directory+"/b')", "SELECT 1")
	c.await("/metrics", "cairn_backup_schedules_failing 1")
	c.await("/metrics", "cairn_backup_schedules_overdue 1")
}
