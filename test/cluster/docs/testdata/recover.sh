guide run-a-cluster.md "Start three nodes"
write_rows
eventually replicated

stop KILL n3
rm n3/log/*.log
start n3
ready n3
guide recover.md "Wait until the cluster has healed"
guide recover.md "A damaged node in a cluster"
check_rows

LOST=$(cairn node ls --host=127.0.0.1:26357 | awk '/:26358/ {print $1}')
stop KILL n2
guide run-a-cluster.md "Add a node"
ready n4
guide recover.md "A lost node"
check_rows

stop KILL n3
stop KILL n4
guide recover.md "Loss of quorum"
check_rows
stop KILL n1

cairn start-single-node --insecure --store=cairn-data --listen=127.0.0.1:26257 --rpc=127.0.0.1:26357 \
	--http=127.0.0.1:8080
ready cairn-data
write_rows
stop TERM cairn-data
echo damaged >cairn-data/watermarks
{
	guide recover.md "A damaged single node"
} <<<yes
start cairn-data
ready cairn-data
check_rows
