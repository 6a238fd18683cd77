guide secure-a-cluster.md "On one machine"
PIDS=${pid[*]}
serves_certificate() {
	curl -sS --cacert certs/ca.crt -w '%{certs}' "${health[n1]}" | grep -F -- "$(sed -n 2p certs/node.crt)"
}
guide secure-a-cluster.md "Renew a certificate"
eventually serves_certificate
guide secure-a-cluster.md "Revoke a certificate"
refuses_app() { ! curl -sS --cacert certs/ca.crt --cert certs/client.app.crt --key certs/client.app.key "${health[n1]}"; }
eventually refuses_app
guide secure-a-cluster.md "Replace the CA"
eventually serves_certificate
stop TERM n2
start n2
ready n2
cairn node status --certs-dir=new-certs --host=127.0.0.1:26358

mkdir several
cd several
guide secure-a-cluster.md "On several machines"
