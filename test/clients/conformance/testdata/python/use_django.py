import importlib
import io
import os
import pathlib
from decimal import Decimal
from unittest import TestCase

import django
from django import db
from django.conf import settings
from django.core.management import call_command
from django.db.models import F, Sum

from steps import equal, ok, survive

SECOND_MIGRATION = """
from django.db import migrations, models

class Migration(migrations.Migration):
    dependencies = [("library", "0001_initial")]
    operations = [
        migrations.AlterField("book", "id", models.BigAutoField(primary_key=True)),
        migrations.AlterField("author", "id", models.BigAutoField(primary_key=True)),
        migrations.AlterField("book", "title", models.TextField(db_index=True)),
        migrations.AddField("author", "born", models.DateField(null=True)),
    ]
"""


def manage(*arguments):
    output = io.StringIO()
    call_command(*arguments, stdout=output)
    importlib.invalidate_caches()
    return output.getvalue()


settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions",
                    "django.contrib.postgres", "library"],
    DEFAULT_AUTO_FIELD="django.db.models.AutoField", USE_TZ=True, SECRET_KEY="test")
django.setup()
from django.contrib.auth.models import User
from library.models import Author, Book

db.connection.ensure_connection()
ok("connect")

manage("makemigrations", "library")
manage("makemigrations", "--check")
pathlib.Path("library/migrations/0002_widen.py").write_text(SECOND_MIGRATION)
importlib.invalidate_caches()
manage("migrate")
ok("migrate")

inspected = manage("inspectdb", "library_book", "library_author")
for line in ("id = models.BigAutoField(primary_key=True)", "title = models.TextField()", "details = models.JSONField()",
             "models.DecimalField(max_digits=8, decimal_places=2)", "models.CharField(unique=True, max_length=100)",
             "author = models.ForeignKey('LibraryAuthor'"):
    assert line in inspected, inspected
constraints = db.connection.introspection.get_constraints(db.connection.cursor(), "library_book")
equal((constraints["book_details"]["type"], constraints["book_price"]["columns"]), ("gin", ["price"]))
ok("introspect")

ann = Author.objects.create(name="Ann", user=User.objects.create_user("ann"))
Book.objects.bulk_create([Book(author=ann, title="Stones", tags=["a"], details={"lang": "en"}), Book(author=ann)])
equal(Book.objects.filter(details__lang="en", title__search="stone").update(price=F("price") + Decimal("12.5")), 1)
equal(Book.objects.filter(tags__len=0).delete()[0], 1)
equal(list(Author.objects.annotate(total=Sum("books__price")).values_list("user__username", "total").iterator()),
      [("ann", Decimal("12.50"))])
ok("crud")

with db.transaction.atomic():
    Author.objects.select_for_update().get(name="Ann")
    with TestCase().assertRaises(db.IntegrityError), db.transaction.atomic():
        Book.objects.update(price=-1)
    Author.objects.update_or_create(name="Cy")
ok("transactions")


def read():
    try:
        return Author.objects.count()
    finally:
        db.close_old_connections()  # Django does this at the end of each request.


equal(survive(read, db.OperationalError), 2)
manage("flush", "--no-input")
ok("reconnect")

for application in ("library", "sessions", "contenttypes", "auth"):
    manage("migrate", application, "zero")
equal(db.connection.introspection.table_names(), ["django_migrations"])
ok("revert")
