guide run-a-cluster.md "Start three nodes"
write_rows
eventually replicated

lists_n3() {
	{
		guide recover.md "A node that is down or cut off"
	} | grep :26359
}
healed() {
	guide recover.md "Wait until the cluster has healed"
	fails lists_n3
	[ "$(psql -XAt postgresql://postgres@127.0.0.1:26259/postgres -c 'SELECT sum(n) FROM kept')" = 5050 ]
}

stop KILL n3
eventually lists_n3
check_rows
start n3
healed

# To its peers, a stopped process looks like one behind a broken network.
kill -STOP "${pid[n3]}"
eventually lists_n3
check_rows
kill -CONT "${pid[n3]}"
healed
