if getent passwd cairn || [ -e /var/lib/cairn ] || [ -e /etc/cairn ] || [ -e /usr/bin/cairn ]; then
	echo "Cairn is installed on this machine, and this test would delete its data."
	exit 1
fi
trap 'kill_all; dpkg --purge cairn; rm -rf /var/lib/cairn /etc/cairn; deluser --system cairn' EXIT

# systemctl runs the unit's command itself, because test machines are often not booted with systemd.
unit() { sed -n "s/^$1=//p" /lib/systemd/system/cairn.service; }
systemctl() {
	env -C "$(unit WorkingDirectory)" setpriv --reuid="$(unit User)" --regid="$(unit User)" --clear-groups \
		--no-new-privs sh -c ". $(unit EnvironmentFile); exec $(unit ExecStart)" &
	eventually listening "$JOIN"
}

HOST=127.0.0.1 JOIN=127.0.0.1:26357
export PGSSLMODE=verify-full PGSSLROOTCERT=admin/ca.crt
export PGSSLCERT=admin/client.postgres.crt PGSSLKEY=admin/client.postgres.key
cairn cert ca
cairn cert node --certs-dir=db1 $HOST
cairn cert client --certs-dir=admin postgres
ln -s "$REPOSITORY/bin/cairn.deb" .
guide deploy.md "Install the Debian package"
systemd-analyze verify --recursive-errors=no cairn.service
write_rows

# Another installation keeps the node running, and keeps its configuration.
dpkg --install cairn.deb
kill $!
wait $!
systemctl start cairn
eventually check_rows

kill_all
dpkg --purge cairn
[ ! -e /usr/bin/cairn ]
[ "$(stat -c %U:%a /var/lib/cairn/store)" = cairn:700 ]
