"""The programs' side of the conversation that the package comment of test/clients/conformance describes."""
import os
import pathlib
import sys
import time

URL = os.environ["DATABASE_URL"]
UP = pathlib.Path("../up.sql").read_text()
DOWN = pathlib.Path("../down.sql").read_text()


def ok(step):
    print("ok", step, flush=True)


def equal(got, want):
    assert got == want, f"got {got!r}, want {want!r}"


def request(action):
    print(action, flush=True)
    sys.stdin.readline()


def retry(read, errors, seconds=60):
    """Repeats a read until it succeeds, and returns its result."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return read()
        except errors as error:
            if time.monotonic() > deadline:
                raise
            print(error, file=sys.stderr)
            time.sleep(0.1)


def survive(read, errors):
    """Has the node killed, and retries a read."""
    request("kill")
    return retry(read, errors)
