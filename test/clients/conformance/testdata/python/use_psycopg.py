import enum
from unittest import TestCase

import psycopg
from psycopg.types.enum import EnumInfo, register_enum
from psycopg.types.json import Jsonb

from steps import DOWN, UP, URL, equal, ok, survive

Status = enum.Enum("Status", "draft published")
conn = psycopg.connect(URL, autocommit=True, channel_binding="require")
ok("connect")

conn.execute(UP)
ok("migrate")

info = EnumInfo.fetch(conn, "book_status")
equal(info.labels, ["draft", "published"])
register_enum(info, conn, Status)
ok("introspect")

with conn.cursor().copy("COPY authors (name) FROM STDIN (FORMAT binary)") as copy:
    copy.write_row(["Ann"])
with conn.pipeline():
    conn.cursor().executemany("INSERT INTO books (author_id, title, tags, details) VALUES (1, %s, %s, %s)",
                              [(str(n), ["a"], Jsonb({"n": n})) for n in range(10)])
    conn.execute("UPDATE books SET status = %s WHERE details @> %s", [Status.published, Jsonb({"n": 7})])
    conn.execute("DELETE FROM books WHERE status = %s", [Status.draft])
equal(conn.execute("SELECT status, tags, details FROM books", binary=True).fetchall(),
      [(Status.published, ["a"], {"n": 7})])
ok("crud")

with conn.transaction():
    with TestCase().assertRaises(psycopg.errors.UniqueViolation), conn.transaction():
        conn.execute("INSERT INTO authors (name) VALUES ('Di'), ('Ann')")
    conn.execute("INSERT INTO authors (name) VALUES ('Cy')")
ok("transactions")


def read():
    global conn
    if conn.broken:
        conn = psycopg.connect(URL, autocommit=True)
    return conn.execute("SELECT name FROM authors ORDER BY name").fetchall()


equal(survive(read, psycopg.OperationalError), [("Ann",), ("Cy",)])
equal(conn.execute("DELETE FROM authors").rowcount, 2)
ok("reconnect")

conn.execute(DOWN)
ok("revert")
