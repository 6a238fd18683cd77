"""Settings for Django's own tests, with a runner that writes a JUnit report to the path in the variable REPORT."""

import os
import unittest
from xml.etree import ElementTree

from django.db import connections
from django.test.runner import DiscoverRunner

# libpq's environment variables supply the address and the credentials.
DATABASES = {
    alias: {"ENGINE": os.environ["ENGINE"], "NAME": "django_" + alias} for alias in ("default", "other")
}
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
SECRET_KEY = "conformance"
TEST_RUNNER = "django_settings.Runner"


class Result(unittest.TextTestResult):
    """Also records the tests that have passed, which unittest only counts."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.successes = []

    def addSuccess(self, test):
        super().addSuccess(test)
        self.successes.append(test)


class Runner(DiscoverRunner):
    def __init__(self, **options):
        super().__init__(**options)
        # Otherwise GeoDjango's tests would create postgis_raster before any of them has run.
        for connection in connections.all():
            connection.features.supports_raster = False

    def get_resultclass(self):
        return Result

    def run_suite(self, suite, **options):
        result = super().run_suite(suite, **options)
        report = ElementTree.Element("testsuite")
        for test in result.successes:
            ElementTree.SubElement(report, "testcase", name=test.id())
        for test, detail in result.errors + result.failures + result.skipped:
            whole = getattr(test, "test_case", test)  # A subtest is reported under the name of its test.
            case = ElementTree.SubElement(report, "testcase", name=whole.id())
            ElementTree.SubElement(case, "failure").text = "\n".join(ascii(line)[1:-1] for line in detail.splitlines())
        ElementTree.ElementTree(report).write(os.environ["REPORT"])
        return result
