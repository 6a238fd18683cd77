# The node's store is on a small file system, in a mount namespace of its own.
mkdir disk
unshare --map-root-user --mount sh -c 'mount -t tmpfs -o size=600m none disk && exec "$@"' sh \
	"$CAIRN" start-single-node --insecure --store=disk/store --listen=127.0.0.1:26257 --rpc=127.0.0.1:26357 \
	--http=127.0.0.1:8080 &
filler=/proc/$!/cwd/disk/filler
eventually sql 'SELECT 1'
write_rows

refuses_writes() {
	cat /dev/zero >>"$filler" || true # The node frees space by deleting its ballast file.
	fails psql -X --set=VERBOSITY=sqlstate postgresql://postgres@127.0.0.1:26257/postgres \
		-c 'INSERT INTO kept VALUES (0)' 2>refusal && grep 53100 refusal
}
eventually refuses_writes
check_rows
{
	guide recover.md "A full disk"
} | grep postgres.public.kept
rm "$filler"
eventually sql 'INSERT INTO kept VALUES (0)'
check_rows
