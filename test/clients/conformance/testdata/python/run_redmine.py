import base64
import os
import pathlib
import shutil

from application import PORT, fetch, run, serve
from steps import equal, ok, request, survive

# The copy has its own configuration, so the machine's instance is left alone.
shutil.copytree("/usr/share/redmine", "redmine", symlinks=True,
                ignore=shutil.ignore_patterns("instances", "Gemfile.lock", "database.yml"))
os.chdir("redmine")
for name in ("config", "log", "tmp", "files", "public"):
    os.makedirs("instances/default/" + name)
pathlib.Path("instances/default/config/secret_key.txt").write_text("0" * 32)
pathlib.Path("instances/default/config/database.yml").write_text(
    f"production:\n  adapter: postgresql\n  database: {os.environ['PGDATABASE']}\n  encoding: utf8\n")
pathlib.Path("Gemfile.local").write_text('gem "pg"\ngem "webrick"\n')
os.environ.update(RAILS_ENV="production", REDMINE_LANG="en", BUNDLE_WITHOUT="test")
del os.environ["DATABASE_URL"]  # Rails cannot parse a URL with several hosts, so libpq reads them from PGHOST.
run("bundle", "install", "--local")
run("bundle", "exec", "rake", "db:migrate")
run("bundle", "exec", "rake", "redmine:load_default_data")
run("bin/rails", "runner", 'Setting.rest_api_enabled = "1"; User.update_all(must_change_passwd: false)')
serve("bin/rails", "server", "-u", "webrick", "-b", "127.0.0.1", "-p", PORT, "-P", "server.pid",
      ready=lambda: fetch("GET", "/"))
ok("install")


def api(method, path, body=None):
    return fetch(method, path, body, {"Authorization": "Basic " + base64.b64encode(b"admin:admin").decode()})


def work(name):
    """Creates a project, works in it, and reads its pages."""
    project = api("POST", "/projects.json", {"project": {"name": name, "identifier": name}})["project"]["id"]
    user = api("POST", "/users.json", {"user": {
        "login": name, "firstname": name, "lastname": "Doe", "mail": name + "@example.org", "password": "long enough",
    }})["user"]["id"]
    api("POST", f"/projects/{name}/memberships.json", {"membership": {"user_id": user, "role_ids": [3]}})
    api("POST", f"/projects/{name}/versions.json", {"version": {"name": "1.0", "due_date": "2030-01-01"}})
    parent = api("POST", "/issues.json", {"issue": {"project_id": project, "subject": "Plan " + name}})["issue"]["id"]
    for n in range(3):
        issue = api("POST", "/issues.json", {"issue": {
            "project_id": project, "subject": f"Step {n}", "parent_issue_id": parent, "assigned_to_id": user,
            "estimated_hours": 2, "watcher_user_ids": [user],
        }})["issue"]["id"]
        api("PUT", f"/issues/{issue}.json", {"issue": {"notes": "Needs a cairn", "done_ratio": 50}})
        api("POST", "/time_entries.json", {"time_entry": {"issue_id": issue, "hours": 1.5, "activity_id": 9}})
    api("DELETE", f"/issues/{issue}.json")
    for text in ("First", "Second"):
        api("PUT", f"/projects/{name}/wiki/Wiki.json", {"wiki_page": {"text": text}})
    totals = api("GET", f"/issues/{parent}.json?include=children,journals")["issue"]
    equal((len(totals["children"]), totals["done_ratio"], totals["total_spent_hours"]), (2, 50, 3))
    equal(api("GET", f"/projects/{name}/search.json?q=cairn")["total_count"], 2)
    for page in ("", "/issues?group_by=assigned_to&sort=spent_hours&t[]=estimated_hours", "/issues/gantt", "/activity",
                 "/issues/calendar", "/issues/report", "/roadmap", "/wiki/Wiki/history",
                 "/time_entries/report?criteria[]=user&criteria[]=issue"):
        assert name in fetch("GET", f"/projects/{name}{page}")


work("before")
ok("use")

survive(lambda: fetch("GET", "/projects"), OSError)
work("during")
ok("outage")

request("restart")
work("after")
equal(api("GET", "/issues.json")["total_count"], 9)
ok("return")

api("DELETE", "/projects/before.json")
run("bundle", "exec", "rake", "redmine:watchers:prune", "redmine:tokens:prune", "db:migrate:status")
equal(api("GET", "/time_entries.json")["total_count"], 4)
ok("maintain")
