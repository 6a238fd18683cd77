# This precedes each drill. It does what the guides leave to the operator: opening terminals and waiting for nodes.
declare -A pid arguments health # by the name of the store

kill_all() { kill -KILL $(jobs -p) 2>/dev/null || true; wait; }
trap kill_all EXIT

# eventually repeats a command until it succeeds, for about a minute.
eventually() {
	local -
	set +x
	for _ in {1..300}; do
		if "$@" &>/dev/null; then return; fi
		sleep 0.2
	done
	"$@"
}

# fails negates a command. Unlike the operator !, it is subject to "set -e".
fails() { ! "$@"; }
listening() { : <"/dev/tcp/${1/://}"; }
ready() { for store; do eventually curl -fsSk "${health[$store]}"; done; }
stop() { kill -"$1" "${pid[$2]}"; wait "${pid[$2]}" || [ "$1" = KILL ]; }
start() { cairn ${arguments[$1]}; }
sql() { psql -XAt postgresql://postgres@127.0.0.1:26257/postgres -c "$1"; }
write_rows() { sql 'CREATE TABLE kept AS SELECT generate_series(1, 100) AS n'; }
check_rows() { [ "$(sql 'SELECT sum(n) FROM kept')" = 5050 ]; }
replicated() { [ "$(sql 'SELECT bool_and(cardinality(replicas) = 3) FROM cairn.ranges')" = t ]; }

# cairn runs nodes in the background, and waits for them after initializing their cluster.
cairn() {
	if [[ $* =~ ^start.*--store=([^ ]+).*--rpc=([^ ]+).*--http=([^ ]+) ]]; then
		local store=${BASH_REMATCH[1]} scheme=https
		[[ $* != *--insecure* ]] || scheme=http
		"$CAIRN" "$@" &
		pid[$store]=$! arguments[$store]=$* health[$store]="$scheme://${BASH_REMATCH[3]}/health?ready=1"
		eventually listening "${BASH_REMATCH[2]}"
		return
	fi
	"$CAIRN" "$@" || return
	[ "$1" != init ] || ready "${!pid[@]}"
}
bin/cairn() { cairn "$@"; }
