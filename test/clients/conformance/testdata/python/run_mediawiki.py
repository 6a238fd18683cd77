import os
import urllib.parse

from application import PORT, fetch, run, serve
from steps import equal, ok, request, survive

ROOT = "/usr/share/mediawiki"
PASSWORD = "a long password"


def maintain(script, *arguments):
    return run("php", f"{ROOT}/maintenance/{script}.php", *arguments)


def api(**parameters):
    body = urllib.parse.urlencode({**parameters, "format": "json", "formatversion": 2}).encode()
    response = fetch("POST", "/api.php", body)
    if "error" in response:
        raise OSError(response["error"])
    return response[parameters["action"]] if parameters["action"] in response else response


def write(**parameters):
    return api(**parameters, token=api(action="query", meta="tokens")["tokens"]["csrftoken"])


os.environ["MW_CONFIG_FILE"] = os.path.abspath("LocalSettings.php")
maintain("install", "--dbtype=postgres", "--dbserver=" + os.environ["PGHOST"], "--dbport=" + os.environ["PGPORT"],
         "--dbname=" + os.environ["PGDATABASE"], "--dbuser=" + os.environ["PGUSER"],
         "--dbpass=" + os.environ["PGPASSWORD"], "--confpath=" + os.getcwd(), f"--server=http://127.0.0.1:{PORT}",
         "--scriptpath=", "--pass=" + PASSWORD, "Trails", "Admin")
serve("php", "-S", "127.0.0.1:" + PORT, "-t", ROOT, ready=lambda: api(action="query", meta="siteinfo"))
token = api(action="query", meta="tokens", type="login")["tokens"]["logintoken"]
equal(api(action="login", lgname="Admin", lgpassword=PASSWORD, lgtoken=token)["result"], "Success")
ok("install")


def work(name):
    """Writes, moves, deletes and restores pages, and reads them in several ways."""
    write(action="edit", title="Template:" + name, text="Marked by cairns")
    write(action="edit", title="Draft " + name, text=f"{{{{{name}}}}} [[Main Page]] [[Category:{name}]]")
    write(action="edit", title="Draft " + name, appendtext=f" Climbing {name}stone.", watchlist="watch")
    write(action="move", to=name, **{"from": "Draft " + name})
    write(action="delete", title=name)
    equal(write(action="undelete", title=name)["revisions"], 3)
    write(action="protect", title=name, protections="edit=sysop")
    maintain("runJobs")
    equal([page["title"] for page in api(action="query", list="categorymembers", cmtitle="Category:" + name)[
        "categorymembers"]], [name])
    equal([page["title"] for page in api(action="query", list="search", srwhat="text", srsearch=name + "stones")[
        "search"]], [name])
    assert "Marked by cairns" in fetch("GET", "/index.php?title=" + name)
    for page in (name + "&action=history", "Special:RecentChanges", "Special:Log", "Special:Contributions/Admin",
                 "Special:Watchlist", "Special:WhatLinksHere/Main_Page", "Special:AllPages", "Special:LongPages"):
        assert name in fetch("GET", "/index.php?title=" + page), page


work("Before")
ok("use")

survive(lambda: api(action="query", list="allpages"), OSError)
work("During")
ok("outage")

request("restart")
work("After")
equal(len(api(action="query", list="allcategories")["allcategories"]), 3)
ok("return")

maintain("update", "--quick")
maintain("updateSpecialPages")
maintain("refreshLinks")
equal(maintain("dumpBackup", "--full", "--quiet").count("<page>"), 10)
ok("maintain")
