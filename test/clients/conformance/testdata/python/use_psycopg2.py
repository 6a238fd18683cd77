from decimal import Decimal
from unittest import TestCase

import psycopg2.errors
import psycopg2.extras
import psycopg2.pool

from steps import DOWN, UP, URL, equal, ok, survive

pool = psycopg2.pool.SimpleConnectionPool(1, 2, URL)
ok("connect")


def run(statement, *parameters):
    conn = pool.getconn()
    try:
        with conn, conn.cursor() as cursor:
            cursor.execute(statement, parameters)
            return cursor.fetchall() if cursor.description else cursor.rowcount
    finally:
        pool.putconn(conn)


run(UP)
ok("migrate")

conn = pool.getconn()
cursor = conn.cursor()
equal(psycopg2.extras.register_composite("authors", conn).attnames, ["id", "name"])
cursor.execute("SELECT price FROM books")
equal((cursor.description[0].precision, cursor.description[0].scale), (8, 2))
ok("introspect")

psycopg2.extras.execute_values(cursor, "INSERT INTO authors (name) VALUES %s", [("Ann",), ("Bo",)])
cursor.execute("INSERT INTO books (author_id, title, tags, details) VALUES (1, %s, %s, %s)",
               ("Stones", ["a", "b'c"], psycopg2.extras.Json({"lang": "en"})))
cursor.execute("UPDATE books SET price = %s", (Decimal("12.5"),))
cursor.execute("DELETE FROM authors WHERE name IN %s", (("Bo", "Di"),))
with conn.cursor("reader") as reader:
    reader.execute("SELECT a, tags, details, price FROM books JOIN authors a ON a.id = author_id")
    equal(list(reader), [((1, "Ann"), ["a", "b'c"], {"lang": "en"}, Decimal("12.50"))])
cover = conn.lobject(mode="wb")
cover.write(b"\0cover")
conn.commit()
equal(conn.lobject(cover.oid, "rb").read(), b"\0cover")
ok("crud")

with TestCase().assertRaises(psycopg2.errors.CheckViolation), conn:
    cursor.execute("INSERT INTO authors (name) VALUES ('Cy')")
    cursor.execute("UPDATE books SET price = -1")
pool.putconn(conn)
ok("transactions")

equal(survive(lambda: run("SELECT name FROM authors"), (psycopg2.OperationalError, psycopg2.InterfaceError)),
      [("Ann",)])
equal(run("DELETE FROM authors"), 1)
ok("reconnect")

run(DOWN)
ok("revert")
