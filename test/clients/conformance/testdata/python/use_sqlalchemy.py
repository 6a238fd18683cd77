import pathlib
from decimal import Decimal
from unittest import TestCase

import sqlalchemy as sa
from alembic import command
from alembic.autogenerate import compare_metadata
from alembic.config import Config
from alembic.migration import MigrationContext
from sqlalchemy import orm
from sqlalchemy.dialects import postgresql

from steps import equal, ok, survive

ENVIRONMENT = """
from alembic import context

attributes = context.config.attributes
with attributes["engine"].connect() as connection:
    context.configure(connection, target_metadata=attributes["metadata"], compare_type=True)
    with context.begin_transaction():
        context.run_migrations()
"""


def model(second):
    """Returns the classes of the first or the second version of the model."""
    Base = orm.declarative_base()

    class Author(Base):
        __tablename__ = "authors"
        id = sa.Column(sa.BigInteger, sa.Identity(), primary_key=True)
        name = sa.Column(sa.String(100), nullable=False, unique=True)
        books = orm.relationship("Book", cascade="all, delete-orphan")

    class Book(Base):
        __tablename__ = "books"
        __table_args__ = (sa.CheckConstraint("price >= 0", name="books_price"),
                          sa.Index("books_tags", "tags", postgresql_using="gin"))
        id = sa.Column(sa.Integer, primary_key=True)
        author_id = sa.Column(sa.ForeignKey("authors.id", ondelete="CASCADE"), index=True)
        status = sa.Column(sa.Enum("draft", "published", name="book_status"), server_default="draft")
        tags = sa.Column(postgresql.ARRAY(sa.Text), comment="Keywords")
        price = sa.Column(sa.Numeric(8, 2) if second else sa.Integer)
        created = sa.Column(sa.DateTime(timezone=True), server_default=sa.func.now())
        if second:
            details = sa.Column(postgresql.JSONB)

    return Author, Book


engine = sa.create_engine("postgresql+psycopg2://", pool_pre_ping=True, future=True)
engine.connect().close()
ok("connect")

config = Config("alembic.ini")
command.init(config, "revisions")
config = Config("alembic.ini")
pathlib.Path("revisions/env.py").write_text(ENVIRONMENT)
for second in (False, True):
    Author, Book = model(second)
    config.attributes.update(engine=engine, metadata=Book.metadata)
    command.revision(config, autogenerate=True)
    command.upgrade(config, "head")
ok("migrate")

with engine.connect() as connection:
    context = MigrationContext.configure(connection, opts={"compare_type": True, "compare_server_default": True})
    equal(compare_metadata(context, Book.metadata), [])
reflected = sa.Table("books", sa.MetaData(), autoload_with=engine)
equal((reflected.c.status.type.enums, reflected.c.price.type.scale), (["draft", "published"], 2))
ok("introspect")

Session = orm.sessionmaker(engine, future=True)
with Session.begin() as session:
    session.add(Author(name="Ann", books=[Book(tags=["a"], details={"lang": "en"}), Book(tags=[])]))
    session.scalars(sa.select(Book).where(Book.details["lang"].astext == "en")).one().price = Decimal("12.5")
    session.delete(session.scalars(sa.select(Book).where(~Book.tags.any("a"))).one())
with Session() as session:
    ann = session.scalars(sa.select(Author).options(orm.joinedload(Author.books))).unique().one()
    equal([(book.status, book.price) for book in ann.books], [("draft", Decimal("12.50"))])
ok("crud")

with Session.begin() as session:
    with TestCase().assertRaises(sa.exc.IntegrityError), session.begin_nested():
        session.add(Author(name="Ann"))
    session.execute(postgresql.insert(Author).values([{"name": "Ann"}, {"name": "Cy"}]).on_conflict_do_nothing())
ok("transactions")


def run(statement):
    with engine.begin() as connection:
        return connection.execute(statement).scalars().all()


equal(survive(lambda: run(sa.select(Author.name).order_by(Author.name)), sa.exc.OperationalError), ["Ann", "Cy"])
equal(run(sa.delete(Author).where(Author.name == "Cy").returning(Author.name)), ["Cy"])
ok("reconnect")

command.downgrade(config, "base")
equal(sa.inspect(engine).get_table_names(), ["alembic_version"])
ok("revert")
