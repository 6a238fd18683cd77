package cairntest_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/cairndb/cairn/test/cairntest"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestStartFromRealData(t *testing.T) {
	tier.Integration(t)
	production, backups, staging := cairntest.Start(t, cairntest.Options{}), t.TempDir(), t.TempDir()
	conn := connect(t, production.URL())
	backUp := func() {
		job := number(t, conn, "SELECT cairn.backup('"+backups+"', passphrase => 'secret')")
		execute(t, conn, fmt.Sprintf("SELECT cairn.await_job(%d)", job))
	}
	execute(t, conn, `CREATE TABLE t AS SELECT 1 AS n; CREATE EXTENSION pg_cron;
		SELECT cron.schedule('1 seconds', 'SELECT')`)
	backUp()
	var at string
	if err := conn.QueryRow(t.Context(), "SELECT cairn.create_branch('b', 'postgres')::text").Scan(&at); err != nil {
		t.Fatal(err)
	}
	execute(t, conn, "UPDATE t SET n = 2")
	backUp()
	for _, from := range []cairntest.Source{
		{Backup: backups, Database: "postgres", Passphrase: "secret", AsOf: at},
		{URL: production.URL() + "&dbname=b", Staging: staging},
	} {
		copied := connect(t, cairntest.Start(t, cairntest.Options{From: from}).URL())
		if number(t, copied, "SELECT n FROM t WHERE NOT current_setting('cron.launch_active_jobs')::bool") != 1 {
			t.Errorf("%+v gives a later state", from)
		}
	}
	if left, err := os.ReadDir(staging); err != nil || len(left) > 0 {
		t.Errorf("the staging directory has %v: %v", left, err)
	}
	_, err := cairntest.New(cairntest.Options{From: cairntest.Source{Backup: backups, Passphrase: "guess"}})
	if sqlState(err) != "28P01" {
		t.Errorf("a wrong passphrase gives %v", err)
	}

	execute(t, conn, "SELECT * FROM cairn.free_space(keep_history => '1 microsecond')")
	for _, function := range []string{"create_branch", "preview_branch"} {
		_, err := conn.Exec(t.Context(), "SELECT cairn."+function+"('c', 'postgres', $1)", at)
		if sqlState(err) != "72000" {
			t.Errorf("%s without the history gives %v", function, err)
		}
	}
}
