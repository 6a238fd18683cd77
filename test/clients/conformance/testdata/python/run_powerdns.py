import os
import pathlib
import subprocess

from application import PORT, fetch, run, serve
from steps import equal, ok, request, survive

ZONE = "/api/v1/servers/localhost/zones/example.org."
# The web server and the name server can have the same port, because their addresses differ.
ADDRESS = "127.0.0.2"


def api(method, path, body=None):
    return fetch(method, path, body, {"X-API-Key": "key"})


def dig(*query):
    return run("dig", "@" + ADDRESS, "-p", PORT, "+timeout=30", *query)


def pdnsutil(*arguments):
    return run("pdnsutil", "--config-dir=.", *arguments)


# The caches are off, so that each answer comes from the database.
pathlib.Path("pdns.conf").write_text(f"""launch=gpgsql
gpgsql-host={os.environ["PGHOST"]}
gpgsql-port={os.environ["PGPORT"]}
gpgsql-dbname={os.environ["PGDATABASE"]}
gpgsql-dnssec=yes
local-address={ADDRESS}
local-port={PORT}
webserver-port={PORT}
socket-dir=.
distributor-threads=1
signing-threads=1
api=yes
api-key=key
dnsupdate=yes
cache-ttl=0
query-cache-ttl=0
negquery-cache-ttl=0
security-poll-suffix=
""")
run("psql", "-X", "--set=ON_ERROR_STOP=1", "--file=/usr/share/pdns-backend-pgsql/schema/schema.pgsql.sql")
pdnsutil("create-zone", "example.org", "ns.example.org")
pdnsutil("add-record", "example.org", "ns", "A", "192.0.2.53")
pdnsutil("secure-zone", "example.org")
pdnsutil("rectify-zone", "example.org")
serve("/usr/sbin/pdns_server", "--config-dir=.", ready=lambda: api("GET", ZONE))
ok("install")


def work(name):
    """Adds records in two ways, and queries them."""
    host = name + ".example.org."
    api("PATCH", ZONE, {"rrsets": [{
        "name": host, "type": "A", "ttl": 60, "changetype": "REPLACE", "records": [{"content": "192.0.2.1"}],
        "comments": [{"content": "Added " + name, "account": "ann"}],
    }]})
    run("nsupdate", "-v", input=f"server {ADDRESS} {PORT}\nzone example.org\nupdate add {host} 60 TXT {name}\nsend\n")
    equal(dig("+short", host, "A") + dig("+short", host, "TXT"), f'192.0.2.1\n"{name}"\n')
    denial = dig("+dnssec", "no-" + host)
    assert "NXDOMAIN" in denial and "NSEC" in denial and "RRSIG" in denial, denial
    equal(len(api("GET", f"/api/v1/servers/localhost/search-data?q={name}*&object_type=record")), 2)


work("before")
ok("use")

# Each of the server's threads has a connection, and fails one request before it replaces it. The work is idempotent.
survive(lambda: work("during"), (OSError, subprocess.CalledProcessError, AssertionError))
ok("outage")

request("restart")
work("after")
equal(dig("example.org", "AXFR").count("192.0.2.1\n"), 3)
ok("return")

pdnsutil("set-nsec3", "example.org")
pdnsutil("rectify-zone", "example.org")
assert "0 errors" in pdnsutil("check-zone", "example.org")
api("DELETE", ZONE)
equal(api("GET", "/api/v1/servers/localhost/zones"), [])
ok("maintain")
