#!/bin/sh
# Builds bin/cairn, and shows the progress of a long build. The Makefile calls this script:
#
#   build.sh 'DURATION OF A FIRST BUILD' [FLAGS OF GO BUILD]...
set -eu
go=${GO:-go}
duration=$1
shift

stale=$($go list -deps -f '{{if .Stale}}{{.ImportPath}}{{end}}' "$@" ./cmd/cairn)
total=$(($(echo "$stale" | wc -l)))
if [ "$total" -lt 10 ]; then
	exec $go build "$@" -o bin/cairn ./cmd/cairn
fi

echo "Compiling $total packages. A first build takes $duration on two cores. Later ones compile only what has changed."
began=$(date +%s)
{ $go build -v "$@" -o bin/cairn ./cmd/cairn 2>&1 && echo 'build succeeded'; } | {
	count=0 shown=0
	while IFS= read -r line; do
		elapsed=$(($(date +%s) - began))
		case $line in
		'build succeeded')
			echo "Built bin/cairn in $elapsed s."
			exit 0
			;;
		*[[:space:]]*) printf '%s\n' "$line" >&2 ;; # Anything but a package's name is a diagnostic.
		*)
			count=$((count + 1))
			if [ $((elapsed - shown)) -ge 10 ]; then
				shown=$elapsed
				printf '%5d s  %4d of %d  %s\n' "$elapsed" "$count" "$total" "$line"
			fi
			;;
		esac
	done
	exit 1
}
