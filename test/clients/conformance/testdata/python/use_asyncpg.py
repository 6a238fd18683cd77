import asyncio
from decimal import Decimal
from unittest import TestCase

import asyncpg

from steps import DOWN, UP, URL, equal, ok, survive

loop = asyncio.new_event_loop()
pool = loop.run_until_complete(asyncpg.create_pool(URL, min_size=1, max_size=2, loop=loop))
ok("connect")


async def before_the_kill():
    async with pool.acquire() as conn:
        await conn.execute(UP)
        ok("migrate")

        statement = await conn.prepare("SELECT a, status FROM books, authors a WHERE status = ANY ($1)")
        equal([a.type.name for a in statement.get_attributes()], ["authors", "book_status"])
        equal(statement.get_parameters()[0].name, "book_status[]")
        ok("introspect")

        equal(await conn.copy_records_to_table("authors", records=[("Ann",)], columns=["name"]), "COPY 1")
        await conn.executemany("INSERT INTO books (author_id, title, tags) VALUES (1, $1, $2)",
                               [("Stones", ["a"]), ("Paths", [])])
        await conn.execute("UPDATE books SET price = $1, status = $2 WHERE tags <> '{}'", Decimal("12.5"), "published")
        equal(await conn.execute("DELETE FROM books WHERE price IS NULL"), "DELETE 1")
        equal((await statement.fetchval(["published"]))["name"], "Ann")
        ok("crud")

        async with conn.transaction():
            with TestCase().assertRaises(asyncpg.UniqueViolationError):
                async with conn.transaction():
                    await conn.execute("INSERT INTO authors (name) VALUES ('Ann')")
            await conn.execute("INSERT INTO authors (name) VALUES ('Cy')")
            equal([row[0] async for row in conn.cursor("SELECT name FROM authors ORDER BY 1", prefetch=1)],
                  ["Ann", "Cy"])
        ok("transactions")


run = loop.run_until_complete
run(before_the_kill())
errors = (OSError, asyncpg.PostgresConnectionError, asyncpg.OperatorInterventionError, asyncpg.InterfaceError)
equal(survive(lambda: run(pool.fetchval("SELECT count(*) FROM authors")), errors), 2)
equal(run(pool.execute("DELETE FROM authors")), "DELETE 2")
ok("reconnect")

run(pool.execute(DOWN))
run(pool.close())
ok("revert")
