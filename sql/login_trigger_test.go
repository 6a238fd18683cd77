package sql_test

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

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

// libpq accepts no notice before AuthenticationOk, however early the server would send those of a statement.
func TestNoticesOfLoginTriggers(t *testing.T) {
	for name, body := range map[string]string{
		"slow":  "RAISE NOTICE 'welcome'; PERFORM pg_sleep(0.7)",
		"large": "RAISE NOTICE '%', repeat('x', 300000)",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address, ctx := sqlscript.StartNode(t).Address, t.Context()
			owner, err := pgx.Connect(ctx, "postgres://postgres@"+address+"/postgres?sslmode=disable")
			if err != nil {
				t.Fatal(err)
			}
			defer owner.Close(ctx)
			_, err = owner.Exec(ctx, "CREATE FUNCTION f() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN "+body+
				"; END$$; CREATE EVENT TRIGGER f ON login EXECUTE FUNCTION f()")
			if err != nil {
				t.Fatal(err)
			}
			conn, err := net.Dial("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			client := pgproto3.NewFrontend(conn, conn)
			client.Send(&pgproto3.StartupMessage{
				ProtocolVersion: pgproto3.ProtocolVersion30,
				Parameters:      map[string]string{"user": "postgres", "statement_timeout": "1"},
			})
			if err := client.Flush(); err != nil {
				t.Fatal(err)
			}
			for _, want := range []string{"AuthenticationOk", "NoticeResponse", "ParameterStatus"} {
				got, err := client.Receive()
				if err != nil || fmt.Sprintf("%T", got) != "*pgproto3."+want {
					t.Fatalf("got %T, %v; want %s", got, err, want)
				}
			}
		})
	}
}

// A client does not expect a conflict while it connects, even if the trigger has done something that cannot be undone.
func TestLoginTriggerIsRetried(t *testing.T) {
	url, ctx := "postgres://postgres@"+sqlscript.StartNode(t).Address+"/postgres?sslmode=disable", t.Context()
	other, err := pgx.Connect(ctx, url)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close(ctx)
	run := func(sql string) {
		if _, err := other.Exec(ctx, sql); err != nil {
			t.Fatal(err)
		}
	}
	run(`CREATE TABLE counter (k int PRIMARY KEY, n int); INSERT INTO counter VALUES (1, 0); CREATE SEQUENCE s;
		CREATE FUNCTION count_login() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE seen int; BEGIN
			SELECT n INTO seen FROM counter WHERE k = 1;
			PERFORM setval('s', 5);
			PERFORM pg_advisory_xact_lock(1);
			UPDATE counter SET n = seen + 1 WHERE k = 1;
		END $$;
		CREATE EVENT TRIGGER count_login ON login EXECUTE FUNCTION count_login()`)
	run("SELECT pg_advisory_lock(1)")
	connected := make(chan error, 1)
	go func() {
		conn, err := pgx.Connect(ctx, url)
		if err == nil {
			err = conn.Close(ctx)
		}
		connected <- err
	}()
	for hasRead := false; !hasRead && len(connected) == 0; {
		if err := other.QueryRow(ctx, "SELECT last_value = 5 FROM s").Scan(&hasRead); err != nil {
			t.Fatal(err)
		}
	}
	run("UPDATE counter SET n = 10")
	run("SELECT pg_advisory_unlock(1)")
	if err := <-connected; err != nil {
		t.Fatal(err)
	}
	var n int
	if err := other.QueryRow(ctx, "SELECT n FROM counter").Scan(&n); err != nil || n != 11 {
		t.Errorf("got %d, %v; want 11", n, err)
	}
}
