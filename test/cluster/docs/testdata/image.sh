# Podman builds the image around the binary under test, and runs it alone and with the Compose file.
name=cairn-drill-$$
export CONTAINERS_CONF=$PWD/containers.conf POSTGRES_PASSWORD=drill
# Podman would raise these limits, which a sandbox may forbid.
printf '[containers]\ndefault_ulimits = ["nofile=8192:8192", "nproc=8192:8192"]\n' >containers.conf
micromamba create -q -y -p "$PWD/tools" -c conda-forge docker-compose
export DOCKER_HOST=unix://$PWD/podman.sock COMPOSE_PROJECT_NAME=$name COMPOSE_FILE=$REPOSITORY/cmd/deploy/compose.yaml
podman system service --time=0 "$DOCKER_HOST" &
compose() { tools/bin/docker-compose "$@"; }
trap 'podman rm --force --time=0 --ignore --volumes $name; compose down --timeout=0 --volumes; kill_all' EXIT
install -D "$CAIRN" build/src/bin/cairn
buildah build --network=host --layers --build-arg=BASE_IMAGE=localhost/cairn-base --build-context=build=build \
	--ignorefile="$REPOSITORY/cmd/deploy/Containerfile.dockerignore" --file="$REPOSITORY/cmd/deploy/Containerfile" \
	--tag=localhost/cairn:local "$REPOSITORY"

# One node has the interface of PostgreSQL's image, and its cache follows the limit of its memory.
mkdir data foreign scripts
echo 17 >foreign/PG_VERSION
echo 'CREATE TABLE kept AS SELECT generate_series(1, 100) AS n' | gzip >scripts/1.sql.gz
(umask 077 && echo secret >password)
run() { podman run --name=$name --network=none --volume="$PWD/$1:/var/lib/postgresql/data" "${@:2}"; }
fails run data --rm localhost/cairn:local 2>&1 | grep 'no password'
fails run foreign --rm --env=POSTGRES_PASSWORD localhost/cairn:local 2>&1 | grep 'files of a PostgreSQL server'
[ "$(stat -c %u foreign)/$(ls -A foreign)" = 0/PG_VERSION ]
run data --detach --memory=1g --env=POSTGRES_USER=shop --env=POSTGRES_PASSWORD_FILE=/password \
	--volume="$PWD/password:/password" --volume="$PWD/scripts:/docker-entrypoint-initdb.d" \
	localhost/cairn:local postgres -c max_connections=200
for _ in 1 2; do
	eventually podman exec $name pg_isready -U shop
	podman exec $name psql -U shop -Atc 'SELECT sum(n) FROM kept' | grep -x 5050
	podman exec $name pg_dump -U shop | grep 'CREATE TABLE public.kept'
	podman restart $name
done
podman logs $name 2>&1 | grep 'isolation level is READ COMMITTED'
podman rm --force --volumes $name

# Three nodes form one cluster, which survives the loss of a container and its volume.
on() { podman exec "$name-$1-1" psql -U postgres -Atc "$2"; }
answers() { [ "$(on "$1" "$2")" = "$3" ]; }
compose up --detach
eventually answers db1 'SELECT bool_and(cardinality(replicas) = 3) FROM cairn.ranges' t
on db1 'CREATE TABLE kept AS SELECT generate_series(1, 100) AS n'
podman rm --force --time=0 $name-db1-1
podman volume rm ${name}_db1
eventually answers db2 'SELECT sum(n) FROM kept' 5050
compose up --detach --no-recreate db1
eventually answers db1 'SELECT sum(n) FROM kept' 5050
podman exec --env=PGPASSWORD=drill $name-db2-1 \
	psql 'host=db user=postgres sslmode=verify-full sslrootcert=/shared/certs/ca.crt' -c 'TABLE cairn.nodes'
podman exec $name-db1-1 cairn node status --certs-dir=/shared/certs
