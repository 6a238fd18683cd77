#!/bin/sh
# Usage: build.sh BINARY VERSION ARCHITECTURE OUTPUT
# Packages a cairn binary that was built on this machine. The same binary always yields the same package.
set -eu
umask 022
here=$(dirname "$0")
docs=$here/../../../docs
# The files get the date of the latest release.
SOURCE_DATE_EPOCH=$(date -u +%s -d "$(sed -n 's/^## .* (\([0-9-]*\))$/\1/p' "$docs/changelog.md" | head -1)")
export SOURCE_DATE_EPOCH
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
chmod 755 "$tree"
install -D "$1" "$tree/usr/bin/cairn"
install -D -m 644 "$here/cairn.service" "$tree/lib/systemd/system/cairn.service"
install -D -m 644 "$here/default" "$tree/etc/default/cairn"
install -D -m 644 -t "$tree/usr/share/doc/cairn" "$docs/third-party-notices.txt" "$docs/changelog.md"
install -d "$tree/etc/cairn/certs"
install -D -t "$tree/DEBIAN" "$here/postinst" "$here/prerm" "$here/postrm"
echo /etc/default/cairn >"$tree/DEBIAN/conffiles"
cat >"$tree/DEBIAN/control" <<END
Package: cairn
Version: $(echo "$2" | tr - '~')
Architecture: $3
Maintainer: ${MAINTAINER:-Local build <root@localhost>}
Installed-Size: $(du -k --apparent-size "$tree/usr/bin/cairn" | cut -f1)
Depends: adduser, libc6 (>= $(getconf GNU_LIBC_VERSION | cut -d' ' -f2))
Recommends: ca-certificates, chrony | time-daemon
Suggests: postgresql-client
Section: database
Priority: optional
Description: distributed SQL database that is compatible with PostgreSQL
 This package contains the cairn command and a systemd unit for one node.
END
mkdir -p "$(dirname "$4")"
dpkg-deb --root-owner-group -Zgzip -z3 --build "$tree" "$4"
