# The API server validates and admits the manifests. There is no kubelet, so no pod starts.
micromamba create -q -y -p "$PWD/tools" -c conda-forge kubernetes-server kubernetes-client etcd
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

cp "$REPOSITORY/cmd/deploy/kubernetes.yaml" .
guide deploy.md "Run on Kubernetes"

# The binary must know the pods' flags.
"$CAIRN" $(kubectl -n cairn get statefulset cairn -o 'jsonpath={.spec.template.spec.containers[0].args[*]}') --help
