import os
import pathlib
import sys

import pexpect

from steps import ok, request

pathlib.Path("pgclirc").write_text("""[main]
destructive_warning = off
enable_pager = False
keyring = False
""")
del os.environ["PGHOST"], os.environ["PGPORT"]  # pgcli accepts several hosts only in a URL.
os.environ.update(XDG_CONFIG_HOME=os.getcwd(), TERM="vt100", PROMPT_TOOLKIT_NO_CPR="1")
terminal = pexpect.spawn("pgcli", ["--pgclirc=./pgclirc", os.environ["DATABASE_URL"]], encoding="utf-8", timeout=120,
                         dimensions=(50, 200))
terminal.logfile_read = sys.stderr


def enter(line, *expected):
    """Types a line, and waits for each of the texts and for the time that follows each result."""
    terminal.send(line + "\r")
    for text in (*expected, "Time: "):
        terminal.expect_exact(text)


terminal.expect_exact("Server: PostgreSQL")
ok("connect")

enter(r"\i ../up.sql", "CREATE TYPE", "ALTER TABLE")
ok("migrate")

enter(r"\d+ books", "numeric(8,2)", '"books_details" gin (details)', "books_price_check", "ON DELETE CASCADE")
enter(r"\dt+", "The catalog")
enter(r"\dT+", "book_status", "published")
for command, text in ((r"\di", "authors_name_key"), (r"\ds", "books_id_seq"), (r"\l", "template1"),
                      (r"\du", "postgres"), (r"\dn", "public"), (r"\dx", "plpgsql"),
                      (r"\df pg_catalog.md5", "bytea")):
    enter(command, text)
# The completions come from catalog queries in the background.
terminal.send("SELECT * FROM books WHERE created_")
while terminal.expect_exact(["created_at", pexpect.TIMEOUT], timeout=1):
    terminal.send("\b_")
terminal.sendcontrol("c")
ok("introspect")

enter("INSERT INTO authors (name) VALUES ('Ann'), ('Bo');", "INSERT 0 2")
enter("UPDATE authors SET name = upper(name);", "UPDATE 2")
enter("DELETE FROM authors WHERE id = 2;", "DELETE 1")
enter("TABLE authors;", "ANN", "SELECT 1")
ok("crud")

enter("BEGIN; DELETE FROM authors; ROLLBACK;", "DELETE 1")
ok("transactions")

request("kill")
enter("TABLE authors;", "Reconnected!", "ANN")
ok("reconnect")

enter(r"\i ../down.sql", "DROP TABLE", "DROP TYPE")
ok("revert")
