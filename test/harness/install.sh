#!/bin/sh
# Installs the programs that tests need, after listing those that are missing. `make deps` calls this script.
#
#   install.sh DIRECTORY [postgresql-MAJOR | PROGRAM[:DEBIAN_PACKAGE] | psycopg2 | psycopg_pool | en_US]...
#
# DIRECTORY/postgresql-MAJOR receives links to the programs of that version, which is where test/harness/postgres looks
# for them. They come from conda-forge if micromamba is installed, because a Debian release has only one version.
# Everything else comes from apt, through sudo unless the caller is root.
set -eu
umask 022
directory=$1
shift
PATH=$PATH:/usr/sbin

fail() {
	echo "$*" >&2
	exit 1
}

has() { command -v "$1" >/dev/null; }

as_root() {
	if [ "$(id -u)" != 0 ]; then
		has sudo || fail "This system has no sudo. Have an administrator install what is listed above, and try again."
		set -- sudo "$@"
	fi
	"$@"
}

# link_postgres MAJOR SOURCE links the server last, because its link marks a complete installation.
link_postgres() {
	mkdir -p "$directory/postgresql-$1"
	for program in "$2"/pg_* "$2"/*db "$2/pgbench" "$2/psql" "$2/postgres"; do
		ln -sf "$program" "$directory/postgresql-$1"
	done
}

packages='' from_conda='' from_debian='' locale=''
for wanted in "$@"; do
	case $wanted in
	postgresql-*)
		major=${wanted#postgresql-}
		if [ -x "$directory/$wanted/postgres" ] || printenv "CAIRN_POSTGRES_$major" >/dev/null; then
			continue
		elif has micromamba; then
			from_conda="$from_conda $major"
		else
			from_debian="$from_debian $major"
			[ -x "/usr/lib/postgresql/$major/bin/postgres" ] || packages="$packages $wanted"
			[ "$major" != 17 ] || packages="$packages $wanted-postgis-3 $wanted-pgvector"
		fi
		;;
	psycopg2) /usr/bin/python3 -c 'import psycopg2' 2>/dev/null || packages="$packages python3-psycopg2" ;;
	psycopg_pool)
		/usr/bin/python3 -c 'import psycopg_pool' 2>/dev/null || packages="$packages python3-psycopg python3-psycopg-pool"
		;;
	en_US)
		if ! locale -a | grep -qiE '^en_US\.utf-?8$'; then
			locale=en_US
			[ -f /usr/share/i18n/locales/en_US ] || packages="$packages locales"
		fi
		;;
	*) has "${wanted%:*}" || packages="$packages ${wanted#*:}" ;;
	esac
done

[ -z "$packages$from_conda$locale" ] || echo "These tests need programs that are missing. Installing:"
[ -z "$packages" ] || echo "  with apt, as root:$packages"
case $packages in
*postgresql-* | *mariadb-server* | *haproxy*)
	echo "  Debian also starts these servers as services, which the tests do not use."
	;;
esac
[ -z "$from_conda" ] || echo "  with micromamba, in $directory: PostgreSQL$from_conda"
[ -z "$locale" ] || echo "  with localedef, as root: the locale en_US.UTF-8"

if [ -n "$packages" ]; then
	has apt-get || fail "This system has no apt. Install the equivalents of those packages, and try again."
	as_root apt-get update -qq
	for major in $from_debian; do
		apt-cache show "postgresql-$major" >/dev/null 2>&1 || fail "apt has no PostgreSQL $major. Install micromamba," \
			"add PostgreSQL's own apt repository, or set CAIRN_POSTGRES_$major to the directory of its programs."
	done
	case $packages in
	*slapd*) echo 'slapd slapd/no_configuration boolean true' | as_root debconf-set-selections ;;
	esac
	# shellcheck disable=SC2086
	as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends $packages >/dev/null
fi
[ -z "$locale" ] || as_root localedef -i en_US -f UTF-8 en_US.UTF-8
for major in $from_debian; do
	link_postgres "$major" "/usr/lib/postgresql/$major/bin"
done
for major in $from_conda; do
	extensions=''
	[ "$major" != 17 ] || extensions='postgis pgvector'
	rm -rf "$directory/conda-$major"
	# shellcheck disable=SC2086
	micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$directory/conda-$major" \
		"postgresql=$major" $extensions
	link_postgres "$major" "$directory/conda-$major/bin"
done
