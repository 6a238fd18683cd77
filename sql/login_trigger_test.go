package sql_test

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqlscript"
)

func TestLoginTriggers(t *testing.T) {
	address, ctx := sqlscript.StartNode(t).Address, t.Context()
	run := func(user, options, sql string) (string, error) {
		conn, err := pgx.Connect(ctx, "postgres://"+user+"@"+address+"/postgres?sslmode=disable"+options)
		if err != nil {
			return "", err
		}
		defer conn.Close(ctx)
		tag, err := conn.Exec(ctx, sql)
		return tag.String(), err
	}
	for _, c := range []struct{ user, options, sql, want string }{
		{"postgres", "", `CREATE ROLE ann LOGIN; CREATE ROLE banned LOGIN; CREATE TABLE logins (who text);
			CREATE FUNCTION greet() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
				INSERT INTO logins VALUES (session_user);
				RAISE NOTICE 'welcome';
				ASSERT session_user <> 'banned', 'not welcome';
			END $$;
			CREATE EVENT TRIGGER greet ON login EXECUTE FUNCTION greet()`, "CREATE EVENT TRIGGER"},
		{"ann", "", "SELECT", "SELECT 1"},
		{"banned", "", "SELECT", "not welcome"},
		{"banned", "&event_triggers=off", "SELECT", "42501"},
		{"postgres", "&event_triggers=off", "TABLE logins", "SELECT 1"},
	} {
		got, err := run(c.user, c.options, c.sql)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s%s: got %s, want %s", c.user, c.options, got, c.want)
		}
	}
}
