cairn start-single-node --insecure --store=cairn-data --listen=127.0.0.1:26257 --rpc=127.0.0.1:26357 \
	--http=127.0.0.1:8080
ready cairn-data
write_rows
guide grow-a-cluster.md "Add two nodes"
guide grow-a-cluster.md "Wait for the data"
stop INT cairn-data
[ "$(psql -XAt postgresql://postgres@127.0.0.1:26258/postgres -c 'SELECT sum(n) FROM kept')" = 5050 ]
guide grow-a-cluster.md "Restart the first node with a join list"
ready cairn-data
stop KILL n2
eventually check_rows
