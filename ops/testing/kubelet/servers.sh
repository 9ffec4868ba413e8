# shellcheck shell=bash
# What runs outside of the guest: Mirach's storage nodes and Kubernetes' control plane.

# shellcheck source=ops/testing/lib.sh
. "${here:?}/../lib.sh"

# Also the first address for services, so that pods find the API server without kube-proxy.
outside=192.0.2.1
guest=192.0.2.2

# Emulation on a busy machine is slow.
patience=900 retry_seconds=1

cache=$(realpath -m "${MIRACH_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/mirach}/kubelet")
version=1.34.3
tools=$cache/kubernetes-$version

install_kubernetes() {
  mkdir -p "$cache"
  [ -d "$tools" ] || micromamba create --yes --quiet --prefix "$tools" --channel conda-forge \
    kubernetes-{server,node,client}=$version etcd grpcurl
}

make_network() {
  ip -batch - <<EOF
link set lo up
tuntap add tap0 mode tap
address add $outside/24 dev tap0
link set tap0 up
route add 203.0.113.0/24 via $guest
EOF
}

start_mirach() {
  local n
  for n in 1 2 3; do
    cat >node-$n.yaml <<EOF
name: node-$n
state-dir: $PWD/node-$n
data-dirs: [$PWD/node-$n-disk]
http-address: $outside:748$n
native-address: $outside:749$n
raft-address: $outside:750$n
EOF
    MIRACH_JAVA_OPTS=-XX:TieredStopAtLevel=1 mirach node start --config node-$n.yaml >node-$n.log 2>&1 &
  done
  await ls node-{1,2,3}/admin.sock
  mirach cluster init --placement-groups 2 | grep '^mirach ' >joins
  for n in 2 3; do
    MIRACH_ENDPOINT=unix:$PWD/node-$n/admin.sock sh -c "$(sed -n "$((n - 1))p" joins)" >/dev/null
  done
}

# One administrator stands for all of Kubernetes' own programs.
make_credentials() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >tokens
  openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=kubernetes -addext "subjectAltName=IP:$outside" \
    -keyout api.key -out api.pem 2>openssl.log
  cat >kubeconfig <<EOF
apiVersion: v1
kind: Config
clusters: [{name: check, cluster: {server: "https://$outside", certificate-authority-data: $(base64 -w0 api.pem)}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: check, context: {cluster: check, user: admin}}]
current-context: check
EOF
}

start_control_plane() {
  etcd --data-dir=etcd >etcd.log 2>&1 &
  kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$outside --secure-port=443 \
    --service-cluster-ip-range=$outside/24 --tls-cert-file=api.pem --tls-private-key-file=api.key \
    --token-auth-file=tokens --authorization-mode=RBAC --allow-privileged --service-account-issuer=check \
    --service-account-key-file=api.key --service-account-signing-key-file=api.key \
    --kubelet-preferred-address-types=InternalIP >apiserver.log 2>&1 &
  await kubectl get --raw /readyz
  local common=(--kubeconfig=kubeconfig --leader-elect=false --secure-port=0)
  kube-controller-manager "${common[@]}" --root-ca-file=api.pem --node-monitor-grace-period=1h >manager.log 2>&1 &
  kube-scheduler "${common[@]}" >scheduler.log 2>&1 &
}
