package sql_test

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestTriggersInMySQLDialect checks the statements that the scripts cannot compare with PostgreSQL.
func TestTriggersInMySQLDialect(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	for _, statement := range []string{
		"create table a (id int primary key, u int unique)",
		"create table b (id int primary key, u int)",
		"create table log (n serial, event text)",
		"insert into a values (1, 1), (2, 2); insert into b values (1, 1)",
		`create function record() returns trigger language plpgsql as $$ begin
			insert into log (event) values (concat(tg_table_name, '.', tg_op, old, new));
			return coalesce(new, old);
		end $$`,
		"create trigger t before update or delete on a for each row execute function record()",
		"create trigger t after update or delete on b execute function record()",
		"set dialect = mysql",
		"replace into a values (1, 2)",
		"insert into a values (1, 5) on duplicate key update u = 7",
		"update a join b on a.id = b.id set a.u = 8, b.u = 9",
		"delete a, b from a join b on a.id = b.id",
		"set dialect = postgres",
	} {
		if _, err := c.Exec(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	want := "a.DELETE(1,1) a.DELETE(2,2) a.UPDATE(1,2)(1,7) a.UPDATE(1,7)(1,8) b.UPDATE a.DELETE(1,8) b.DELETE"
	if got := sqltest.Rows(t, c, "select string_agg(event, ' ' order by n) from log"); got != want {
		t.Errorf("the triggers recorded %q, want %q", got, want)
	}
	if problems := sqltest.Rows(t, c, "select * from cairn.check()"); problems != "" {
		t.Errorf("the tables are inconsistent: %s", problems)
	}
}
