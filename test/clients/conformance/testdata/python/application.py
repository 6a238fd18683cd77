"""Functions that the scripts for applications share. The argument of each script is a free port."""
import atexit
import http.cookiejar
import json
import subprocess
import sys
import urllib.request

from steps import retry

PORT = sys.argv[1]
browser = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                      urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))


def run(*arguments, input=""):
    """Runs a command that must succeed, and returns its output."""
    result = subprocess.run(arguments, input=input, stdout=subprocess.PIPE, text=True)
    print(result.stdout, file=sys.stderr)
    result.check_returncode()
    return result.stdout


def serve(*arguments, ready):
    """Starts a server that runs until the script ends, and waits until the function ready succeeds."""
    server = subprocess.Popen(arguments, stdin=subprocess.DEVNULL, stdout=sys.stderr)
    atexit.register(server.kill)
    retry(ready, OSError, seconds=300)


def fetch(method, path, body=None, headers={}):
    """Sends a request to the application. A body or a response in JSON is converted. An error status raises OSError."""
    if isinstance(body, dict):
        body, headers = json.dumps(body).encode(), {**headers, "Content-Type": "application/json"}
    request = urllib.request.Request(f"http://127.0.0.1:{PORT}{path}", body, headers, method=method)
    with browser.open(request) as response:
        content = response.read().decode(errors="replace")
        return json.loads(content) if content and "json" in response.headers.get_content_type() else content
