# The package runs in a copy of a minimal Debian, which boots systemd and has only a loopback interface.
cp -a "$REPOSITORY/bin/_debian/." machine
cp "$REPOSITORY/bin/cairn.deb" machine/root
cairn cert ca
cairn cert node --certs-dir=machine/root/db1 127.0.0.1
cairn cert client --certs-dir=machine/root/admin postgres
systemd-nspawn --boot --directory=machine --machine=cairn-$$ --private-network --register=no --keep-unit \
	--link-journal=no --console=passive &
container=$!
inside() { nsenter --all --target "$(pgrep -P $container -x systemd)" env -i -C /root PATH=/usr/sbin:/usr/bin "$@"; }
trap 'inside journalctl -u cairn -n 50 || true; kill $container; wait' EXIT
eventually inside systemctl is-active multi-user.target

declare -f eventually fails listening write_rows >machine/root/drill
cat >>machine/root/drill <<'END'
HOST=127.0.0.1 JOIN=127.0.0.1:26357
export CAIRN_URL=postgresql://postgres@$HOST:26257/postgres PGSSLMODE=verify-full PGSSLROOTCERT=admin/ca.crt
export PGSSLCERT=admin/client.postgres.crt PGSSLKEY=admin/client.postgres.key
cairn() { eventually listening $JOIN && command cairn "$@"; }
sql() { command cairn sql <<<"$1;"; }
check_rows() { sql 'SELECT sum(n) FROM kept' | grep 5050; }
unit() { systemctl show --value --property="$1" cairn; }
logged() { journalctl -u cairn | grep "$1"; }
restarted() { [ "$(unit NRestarts)" = 1 ]; }

guide deploy.md "Install the Debian package"
systemd-analyze verify cairn.service
[ -s /usr/share/doc/cairn/third-party-notices.txt ]
write_rows
pid=$(unit MainPID)

# The sandbox keeps the node from writing even to a directory that it owns.
[ "$(stat -c %U /proc/$pid)" = cairn ]
grep 'NoNewPrivs:.1' /proc/$pid/status
install -d -o cairn /srv/backups
fails cairn backup /srv/backups 2>&1 | grep 'read-only file system'
cairn backup /var/lib/cairn/backups

# Neither a reload nor another installation restarts the node, and it keeps its configuration.
systemctl reload cairn
eventually logged reloaded
dpkg --install cairn.deb
[ "$(unit MainPID)" = $pid ]

kill -KILL $pid
eventually restarted
eventually check_rows
systemctl stop cairn
[ "$(unit Result)" = success ]
systemctl start cairn
eventually check_rows

dpkg --purge cairn
fails listening $JOIN
[ ! -e /usr/bin/cairn ]
[ "$(stat -c %U:%a /var/lib/cairn/store)" = cairn:700 ]
END
inside bash -eux -o pipefail drill
