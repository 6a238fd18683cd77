import os
from decimal import Decimal
from unittest import TestCase

import peewee
from playhouse.migrate import PostgresqlMigrator, migrate
from playhouse.postgres_ext import ArrayField, BinaryJSONField, PostgresqlExtDatabase
from playhouse.reflection import generate_models

from steps import equal, ok, survive

db = PostgresqlExtDatabase(os.environ["PGDATABASE"])


class Model(peewee.Model):
    class Meta:
        database = db


class Author(Model):
    name = peewee.CharField(100, unique=True)


class Book(Model):
    author = peewee.ForeignKeyField(Author, backref="books", on_delete="CASCADE")
    title = peewee.CharField(20)
    tags = ArrayField(peewee.TextField, default=list)
    details = BinaryJSONField(null=True)


db.connect()
ok("connect")

migrator = PostgresqlMigrator(db)
price = peewee.DecimalField(8, 2, default=0)
with db.atomic():
    db.create_tables([Author, Book])
    migrate(migrator.add_column("book", "price", price),
            migrator.alter_column_type("book", "title", peewee.TextField()))
Book._meta.add_field("price", price)
ok("migrate")

fields = generate_models(db)["book"]._meta.fields
equal([type(fields[name]).__name__ for name in ("author", "title", "details", "price")],
      ["ForeignKeyField", "TextField", "BinaryJSONField", "DecimalField"])
equal([index.columns for index in db.get_indexes("author")], [["name"], ["id"]])
ok("introspect")

ann = Author.create(name="Ann")
Book.bulk_create([Book(author=ann, title="Stones", tags=["a"], details={"lang": "en"}), Book(author=ann, title="x")])
equal(Book.update(price=Book.price + Decimal("12.5")).where(Book.details["lang"] == "en").execute(), 1)
equal(Book.delete().where(~Book.tags.contains("a")).execute(), 1)
equal([(book.title, book.price) for book in ann.books], [("Stones", Decimal("12.50"))])
ok("crud")

with db.atomic():
    with TestCase().assertRaises(peewee.IntegrityError), db.atomic():
        Author.create(name="Ann")
    Author.get_or_create(name="Cy")
ok("transactions")


def read():
    try:
        return Author.select().count()
    finally:
        db.close()


equal(survive(read, (peewee.OperationalError, peewee.InterfaceError)), 2)
ann.delete_instance()
ok("reconnect")

migrate(migrator.drop_column("book", "price"))
db.drop_tables([Author, Book])
equal(db.get_tables(), [])
ok("revert")
