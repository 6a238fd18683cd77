package container

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/cmd/node"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func write(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestEnvironment(t *testing.T) {
	file := write(t, filepath.Join(t.TempDir(), "secret"), "from a file\n")
	for _, c := range []struct{ variables, want string }{
		{"", "postgres/pw/postgres/en_US.utf8/en_US.utf8"},
		{"POSTGRES_USER=shop;LANG=de_DE.utf8", "shop/pw/shop/de_DE.utf8/de_DE.utf8"},
		{"POSTGRES_PASSWORD=;POSTGRES_PASSWORD_FILE=" + file + ";POSTGRES_DB_FILE=" + file, "/from a file/from a file"},
		{"POSTGRES_INITDB_ARGS=-k --encoding='UTF-8' --lc-collate C --auth-host=md5", "/C/en_US.utf8"},
		{"POSTGRES_INITDB_ARGS=--no-locale;LANG=de_DE.utf8", "/C/C"},
		{"POSTGRES_PASSWORD=", "no password"},
		{"POSTGRES_PASSWORD=;POSTGRES_HOST_AUTH_METHOD=trust", "no password"},
		{"POSTGRES_PASSWORD_FILE=" + file, "both"},
		{"POSTGRES_USER_FILE=" + file + "-missing", "no such file"},
		{"POSTGRES_HOST_AUTH_METHOD=trust", "trust is not supported"},
		{"POSTGRES_INITDB_ARGS=-A trust", "trust is not supported"},
		{"POSTGRES_INITDB_ARGS=-E LATIN1", "LATIN1 is not supported"},
		{"POSTGRES_INITDB_ARGS=--wal-segsize=1", "unknown flag: --wal-segsize"},
	} {
		t.Run(c.want, func(t *testing.T) {
			const defaults = "POSTGRES_PASSWORD=pw;POSTGRES_USER=;POSTGRES_DB=;LANG=;LC_ALL=;LC_COLLATE=;LC_CTYPE=;"
			for variable := range strings.SplitSeq(strings.TrimSuffix(defaults+c.variables, ";"), ";") {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, value)
			}
			e, err := ReadEnvironment()
			got := fmt.Sprint(err)
			if err == nil {
				got = strings.Join([]string{e.User, e.Password, e.Database, e.Collate, e.CType}, "/")
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("%s: got %s", c.variables, got)
			}
		})
	}
}

func TestForeignVolumesAreRefused(t *testing.T) {
	for file, want := range map[string]string{
		"data/PG_VERSION": "PostgreSQL", "data/pgdata/PG_VERSION": "PostgreSQL", "18/docker/PG_VERSION": "PostgreSQL",
		"data/cairn/identity.json": "is a store", "data/base/1": "not Cairn's",
		"data/lost+found/1": "<nil>", "data/cairn/store/1": "<nil>", "other": "<nil>",
	} {
		dir := t.TempDir()
		write(t, filepath.Join(dir, file), "17")
		if err := checkVolume(filepath.Join(dir, "data")); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", file, err, want)
		}
	}
}

func TestJoinMustListAllNodes(t *testing.T) {
	for join, ok := range map[string]bool{"": true, "a b c": true, "a": false, "a b b": false, "b c d": false} {
		if err := checkJoin(&node.Config{AdvertiseRPC: "a", Join: strings.Fields(join)}); (err == nil) != ok {
			t.Errorf("%s: %v", join, err)
		}
	}
}

func TestOnlySizesAreSkipped(t *testing.T) {
	for setting, skipped := range map[string]bool{
		"shared_buffers=1GB": true, "max-connections=200": true, "listen_addresses=*": true,
		"listen_addresses=localhost": false, "ssl=on": false, "archive_command=cp": false, "statement_timeout=1": false,
	} {
		if err := CheckSetting(setting); (err == nil) != skipped {
			t.Errorf("%s: %v", setting, err)
		}
	}
}
