#!/bin/sh
# Usage: build.sh BINARY VERSION OUTPUT
# Packages a cairn binary that was built on this machine. VERSION is the output of git describe.
set -eu
umask 022
here=$(dirname "$0")
# A Debian version begins with a digit. Untagged builds sort by time, and before every release.
case $2 in
v[0-9]* | [0-9]*.*) version=${2#v} ;;
*) version=0~$(date -u +%Y%m%d%H%M%S).$2 ;;
esac
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
chmod 755 "$tree"
install -D "$1" "$tree/usr/bin/cairn"
install -D -m 644 "$here/cairn.service" "$tree/lib/systemd/system/cairn.service"
install -D -m 644 "$here/default" "$tree/etc/default/cairn"
install -d "$tree/etc/cairn/certs"
install -D -t "$tree/DEBIAN" "$here/postinst" "$here/prerm" "$here/postrm"
echo /etc/default/cairn >"$tree/DEBIAN/conffiles"
cat >"$tree/DEBIAN/control" <<END
Package: cairn
Version: $(echo "$version" | tr - +)
Architecture: $(dpkg --print-architecture)
Maintainer: ${MAINTAINER:-Local build <root@localhost>}
Installed-Size: $(du -sk "$tree" | cut -f1)
Depends: adduser, libc6 (>= $(getconf GNU_LIBC_VERSION | cut -d' ' -f2))
Recommends: ca-certificates, chrony | time-daemon
Suggests: postgresql-client
Section: database
Priority: optional
Description: distributed SQL database that is compatible with PostgreSQL
 This package contains the cairn command and a systemd unit for one node.
END
mkdir -p "$(dirname "$3")"
dpkg-deb --root-owner-group -Zgzip -z3 --build "$tree" "$3"
