guide run-a-cluster.md "Start three nodes"
write_rows
guide run-a-cluster.md "Add a node"
ready n4
guide run-a-cluster.md "Remove a node"
wait "${pid[n4]}"
guide run-a-cluster.md "Stop or restart a node"
check_rows
