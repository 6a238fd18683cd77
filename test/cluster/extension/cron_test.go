//go:build integration

package extension

import (
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// await waits until a query returns true. It tolerates errors, because nodes are failing.
func await(t *testing.T, c *pgx.Conn, query string) {
	t.Helper()
	var err error
	held := wait.Poll(func() (holds bool) {
		err = c.QueryRow(t.Context(), query).Scan(&holds)
		return holds
	})
	if !held {
		t.Fatalf("%s: timed out (%v)\n%s", query, err, sqltest.Rows(t, c, "TABLE cron.job_run_details"))
	}
}

func run(t *testing.T, c *pgx.Conn, text string) {
	t.Helper()
	if _, err := c.Exec(t.Context(), text); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

func TestCronRunsJobsAsTheirOwners(t *testing.T) {
	t.Parallel()
	c := cluster.StartSingle(t, t.TempDir()).Connect(t)
	run(t, c, "CREATE DATABASE other")
	run(t, c, `CREATE EXTENSION pg_cron; CREATE ROLE ann LOGIN; CREATE ROLE gone LOGIN;
		GRANT USAGE ON SCHEMA cron TO ann; CREATE TABLE seen (who text); GRANT INSERT ON seen TO ann;
		SELECT cron.schedule_in_database('elsewhere', '1 second',
			'SELECT WHERE current_database() = ''other''', 'other');
		SELECT cron.schedule_in_database('locked out', '1 second', 'SELECT', 'other', 'gone'); ALTER ROLE gone NOLOGIN;
		SET ROLE ann;
		SELECT cron.schedule(name, '1 second', command) FROM (VALUES
			('once', 'RESET ROLE; INSERT INTO seen VALUES (current_user); SELECT cron.unschedule(''once'')'),
			('denied', 'TABLE seen'), ('open', 'BEGIN; INSERT INTO seen VALUES (0)'), ('vacuum', 'VACUUM seen'),
			('copy', 'COPY seen FROM STDIN'), ('endless', 'SELECT pg_sleep(3600)')) v(name, command);
		RESET ROLE; INSERT INTO cron.job (schedule, command) VALUES ('often', 'SELECT')`)
	await(t, c, `SELECT count(*) = 1 FROM cron.job_run_details JOIN pg_stat_activity ON pid = job_pid
		WHERE query LIKE '%3600%' AND status = 'running' AND usename = 'ann'`)
	run(t, c, "SELECT cron.alter_job(8, active => false)")
	await(t, c, "SELECT count(DISTINCT jobid) = 9 FROM cron.job_run_details WHERE end_time IS NOT NULL")
	await(t, c, "SELECT count(*) = 0 FROM pg_stat_activity WHERE usename = 'ann' AND query LIKE '%3600%'")
	run(t, c, `CREATE VIEW outcomes AS SELECT DISTINCT jobid, status, rtrim(return_message, E'\n') AS message
		FROM cron.job_run_details WHERE end_time IS NOT NULL`)
	sqltest.Script(t, c, `
		TABLE seen -> (ann)
		SELECT jobid FROM outcomes WHERE status = 'succeeded' ORDER BY 1 -> (1;3;6)
		SELECT message FROM outcomes WHERE jobid IN (1, 6, 8) ORDER BY jobid -> (1 row;VACUUM;job canceled)
		SELECT message FROM outcomes WHERE jobid = 2 -> (ERROR:  role "gone" is not permitted to log in)
		SELECT message FROM outcomes WHERE jobid = 4 -> (ERROR:  permission denied for table seen)
		SELECT message FROM outcomes WHERE jobid = 7 -> (ERROR:  cannot COPY to/from client in a job)
		SET ROLE ann -> SET
		SELECT username FROM cairn.cron_runs UNION SELECT username FROM cairn.cron_jobs -> (ann)
		SET ROLE gone -> SET
		SELECT count(*) FROM cairn.cron_runs -> (0)
		RESET ROLE -> RESET`)
	run(t, c, "SELECT cron.schedule('noon', '0 12 * * *', '')")
	run(t, c, "ALTER DATABASE postgres SET cron.timezone = 'Asia/Tokyo'")
	await(t, c, "SELECT next_run::time = '03:00' FROM cairn.cron_jobs WHERE jobname = 'noon'")
	run(t, c, "UPDATE cron.home SET database = 'original'") // This is the state of a copy.
	await(t, c, "SELECT count(next_run) = 0 FROM cairn.cron_jobs")
}

func TestDumpDoesNotRepeatJobs(t *testing.T) {
	t.Parallel()
	n, dump := cluster.StartSingle(t, t.TempDir()), filepath.Join(t.TempDir(), "dump")
	c := n.Connect(t)
	run(t, c, "CREATE DATABASE staging")
	run(t, c, `CREATE EXTENSION pg_cron; SELECT cron.schedule('@yearly', 'SELECT');
		SELECT cron.schedule_in_database('third', '@yearly', 'SELECT', 'template1')`)
	expect(t, true, "", postgres.Program("pg_dump"), "--file="+dump, n.URL())
	expect(t, true, "have been deactivated", postgres.Program("psql"), "-X", "--set=ON_ERROR_STOP=on", "--file="+dump,
		n.URL()+"&dbname=staging")
	sqltest.Script(t, connectTo(t, n, "staging"), `
		SELECT cron.schedule_in_database('intended', '@yearly', 'SELECT', 'postgres') -> (3)
		SELECT active FROM cron.job ORDER BY jobid -> (f;f;t)`)
}

// TestCronSurvivesNodes stops the scheduler's node while two commands wait, one of which has already committed. A
// suspended node resumes its commands after another one has taken them over.
func TestCronSurvivesNodes(t *testing.T) {
	tier.Long(t) // It waits for claims to expire and for whole minutes.
	t.Parallel()
	for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP, syscall.SIGTERM} {
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()
			interruptScheduler(t, signal)
		})
	}
}

func interruptScheduler(t *testing.T, signal syscall.Signal) {
	nodes := cluster.StartCluster(t, 3)
	nodes.WaitReplicated(t)
	c := nodes.Nodes[0].Connect(t)
	run(t, c, `CREATE EXTENSION pg_cron; CREATE TABLE effects (jobid int8); CREATE SEQUENCE gate;
		CREATE PROCEDURE pass() LANGUAGE plpgsql
			AS 'BEGIN WHILE pg_sequence_last_value(''gate'') IS NULL LOOP PERFORM pg_sleep(0.1); END LOOP; END';
		SELECT cron.schedule('1 second', 'CALL pass(); INSERT INTO effects VALUES (1)');
		SELECT cron.schedule('1 second', 'BEGIN; INSERT INTO effects VALUES (2); COMMIT; CALL pass()');
		SELECT cron.schedule('1 second', 'INSERT INTO effects VALUES (3)');
		SELECT cron.schedule('* * * * *', 'INSERT INTO effects VALUES (4)')`)
	await(t, c, `SELECT count(*) = 2 AND EXISTS (SELECT FROM effects WHERE jobid = 2)
		FROM cron.job_run_details WHERE jobid < 3 AND status = 'running'`)
	address := sqltest.Rows(t, c,
		"SELECT sql_address FROM cairn.nodes WHERE id = (SELECT node FROM cairn.jobs WHERE kind = 'cron')")
	victim := slices.IndexFunc(nodes.Nodes, func(n *cluster.Node) bool { return n.SQL == address })
	c = nodes.Nodes[(victim+1)%3].Connect(t)
	await(t, c, "SELECT extract(second FROM now()) >= 55") // The next minute begins while there is no scheduler.
	due := sqltest.Rows(t, c, "SELECT quote_literal(next_run) FROM cairn.cron_jobs WHERE jobid = 4")
	nodes.Nodes[victim].Signal(t, signal)
	await(t, c, "SELECT count(*) = 1 FROM cron.job_run_details WHERE jobid = 2 AND status = 'failed'")
	run(t, c, "SELECT nextval('gate')")
	if signal == syscall.SIGSTOP {
		nodes.Nodes[victim].Signal(t, syscall.SIGCONT)
	}
	await(t, c, "SELECT count(*) > 3 FROM effects WHERE jobid = 1")
	await(t, c, `SELECT count(*) = 1 + floor(extract(epoch FROM now() - `+due+`) / 60) FROM cron.job_run_details
		WHERE jobid = 4 AND status = 'succeeded' AND start_time >= `+due)
	sqltest.Script(t, c, "SELECT jobid FROM cron.job_run_details WHERE status = 'failed' -> (2)")
	// Between runs, each run has had its effect exactly once. A lost or repeated effect would never be made up for.
	await(t, c, `SELECT ARRAY(SELECT jobid FROM cron.job_run_details ORDER BY 1) = ARRAY(TABLE effects ORDER BY 1)
		AND NOT EXISTS (SELECT FROM cron.job_run_details WHERE end_time IS NULL)`)
}
