KEYS=$PWD/keys
mkdir "$KEYS"
guide encrypt-a-store.md "Start an encrypted node"
ready cairn-data
write_rows
sql "CREATE TABLE secrets AS SELECT 'a very secret value' AS v"
stop KILL cairn-data
fails grep -r 'very secret' cairn-data

guide encrypt-a-store.md "Rotate the key"
ready cairn-data
check_rows
stop TERM cairn-data

start_with() { timeout 60 "$CAIRN" start-single-node --insecure --store=cairn-data "$@" 2>refusal; }
fails start_with --store-key="$KEYS/store.key"
grep 'the store is encrypted with another key' refusal
fails start_with
grep 'is encrypted' refusal

arguments[cairn-data]=${arguments[cairn-data]/--old-store-key=$KEYS\/store.key/}
rm "$KEYS/store.key"
start cairn-data
ready cairn-data
check_rows
