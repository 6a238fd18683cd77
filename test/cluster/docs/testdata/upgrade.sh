# Upgrade, go back and upgrade again. Without FROM, the old binary is the new one.
new=$CAIRN old=${FROM:-$CAIRN}
CAIRN=$old
guide run-a-cluster.md "Start three nodes"
write_rows
guide upgrade.md "Keep the option of going back"
for CAIRN in "$new" "$old" "$new"; do
	for i in 1 2 3; do
		RPC=127.0.0.1:$((26356 + i)) HTTP=127.0.0.1:$((8079 + i))
		guide upgrade.md "Restart each node"
		stop TERM n$i
		start n$i
		guide upgrade.md "Wait for the node"
	done
done
guide upgrade.md "Finalize or go back"
check_rows
