# The API server validates and admits the objects of the chart. There is no kubelet, so no pod starts.
micromamba create -q -y -p "$PWD/tools" -c conda-forge kubernetes-server kubernetes-client kubernetes-helm etcd
export PATH=$PWD/tools/bin:$PATH KUBECONFIG=$PWD/kubeconfig
cairn cert ca --ca-dir=api-ca
cairn cert node --ca-dir=api-ca --certs-dir=api 127.0.0.1
cairn cert client --ca-dir=api-ca --certs-dir=api tester
etcd --log-level=error --{listen,advertise}-client-urls=http://127.0.0.1:2379 --listen-peer-urls=http://127.0.0.1:2380 &
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --{bind,advertise}-address=127.0.0.1 \
	--endpoint-reconciler-type=none --client-ca-file=api/ca.crt --tls-cert-file=api/node.crt \
	--{tls-private,service-account-signing}-key-file=api/node.key \
	--service-account-key-file=api/node.crt --service-account-issuer=test &
kubectl config set-cluster test --server=https://127.0.0.1:6443 --certificate-authority=api/ca.crt
kubectl config set-credentials test --client-certificate=api/client.tester.crt --client-key=api/client.tester.key
kubectl config set-context test --cluster=test --user=test
kubectl config use-context test
eventually kubectl get --raw /readyz

ln -s "$REPOSITORY/cmd" .
IMAGE=localhost/cairn:local
guide deploy.md "Run on Kubernetes"

get() { kubectl -n cairn get "$1" -o "jsonpath={$2}"; }
secrets() { get secret/cairn-password .data && get secret/cairn-certificates .data; }
backups=(--set "backup.location=$PWD/backups,backup.secret=keys")

# The pods meet the restricted standard, and the secrets survive an upgrade and a second installation.
helm template cairn cmd/deploy/chart "${backups[@]}" -s templates/nodes.yaml -s templates/backup.yaml |
	kubectl -n cairn apply --server-side --force-conflicts --dry-run=server --warnings-as-errors -f -
before=$(secrets)
helm upgrade cairn cmd/deploy/chart --namespace=cairn --set replicas=5
helm uninstall cairn --namespace=cairn
helm install cairn cmd/deploy/chart --namespace=cairn
[ "$(secrets)" = "$before" ]

# The binary knows the pods' flags. A node accepts the certificates, and the script of the job can run twice.
"$CAIRN" container $(get statefulset/cairn '.spec.template.spec.containers[0].args[*]') --help
mkdir node
for file in ca.crt node.crt node.key; do get secret/cairn-certificates ".data.${file/./\\.}" | base64 -d >node/$file; done
echo 'hostssl all all all trust' >rules
"$CAIRN" start-single-node --certs-dir=node --hba-file=rules --listen=127.0.0.1:5432 --rpc=127.0.0.1:26357 \
	--http=127.0.0.1:8080 &
script=$(helm template cairn cmd/deploy/chart "${backups[@]}" -s templates/backup.yaml |
	kubectl create --dry-run=client -f - -o 'jsonpath={.spec.template.spec.containers[0].args[2]}')
export PGHOST=cairn PGHOSTADDR=127.0.0.1 PGUSER=postgres PGSSLMODE=verify-full PGSSLROOTCERT=node/ca.crt
backed_up() { psql -XAtc 'SELECT last_success IS NOT NULL FROM cairn.backup_schedules' | grep -x t; }
for _ in 1 2; do
	LOCATION=$PWD/backups RETENTION='30 days' PASSPHRASE=secret bash -ec "$script"
	eventually backed_up
done
