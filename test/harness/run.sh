#!/bin/sh
# Tests packages, shows the progress, and ends with a summary. The Makefile calls this script:
#
#   run.sh TITLE 'PACKAGE...' [FLAGS OF GO TEST]...
set -eu
go=${GO:-go}
title=$1
# shellcheck disable=SC2086
packages=$($go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $2)
if [ -z "$packages" ]; then
	echo "$title: $2 has no tests in this tier. See make test NAME=list." >&2
	exit 1
fi
shift 2
module=$($go list -m)
total=$(($(echo "$packages" | wc -l)))
tab=$(printf '\t')

echo "$title: compiling and testing $total packages."
began=$(date +%s)
{
	# go test reports the packages in order, so it is silent during a slow one.
	while sleep 20 >/dev/null; do echo 'go test is running'; done 2>/dev/null &
	# shellcheck disable=SC2086
	$go test $packages "$@" 2>&1 && echo 'go test succeeded'
	kill $!
} | {
	count=0 passed=0 failures='' tests='' succeeded='' earlier=0
	while IFS= read -r line; do
		case $line in
		'go test is running')
			awaited=$(echo "$packages" | sed -n "$((count + 1))p")
			[ "$count" != "$earlier" ] || printf '%5d s  waiting for %s\n' $(($(date +%s) - began)) "${awaited#"$module/"}"
			earlier=$count
			continue
			;;
		'go test succeeded')
			succeeded=yes
			continue
			;;
		"ok  $tab$module/"*)
			verdict=ok passed=$((passed + 1))
			;;
		"FAIL$tab$module/"*)
			package=${line#*"$module"}
			verdict=FAIL failures="$failures  .${package%%[[:space:]]*}$tests\n" tests=''
			;;
		'--- FAIL: '*)
			name=${line#'--- FAIL: '}
			tests="$tests ${name%% *}"
			printf '%s\n' "$line"
			continue
			;;
		FAIL) continue ;;
		*)
			printf '%s\n' "$line"
			continue
			;;
		esac
		count=$((count + 1))
		printf '%5d s  %3d of %d  %-4s  %s\n' $(($(date +%s) - began)) "$count" "$total" "$verdict" "${line#*"$module/"}"
	done
	printf '\n%s: %d of %d packages passed in %d s.\n' "$title" "$passed" "$total" $(($(date +%s) - began))
	if [ -z "$succeeded" ]; then
		printf 'FAILED; the details are above.\n%b' "$failures"
		exit 1
	fi
}
