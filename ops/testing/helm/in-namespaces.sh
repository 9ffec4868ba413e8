# shellcheck shell=bash disable=SC2154 # check shares the variables
# Four nodes, whose pods standins/kubelet.py runs.

start_nodes() {
  local host java
  for host in a b c d; do
    kubectl create -f - <<EOF
apiVersion: v1
kind: Node
metadata: {name: $host, labels: {kubernetes.io/hostname: $host, kubernetes.io/os: linux}}
status: {capacity: {cpu: 8, memory: 16Gi, pods: 20}, conditions: [{type: Ready, status: "True"}]}
EOF
  done
  java=$(realpath "$(command -v "${JAVA_HOME:+$JAVA_HOME/bin/}java")")
  python3 "$here/standins/kubelet.py" "$home" "${java%/bin/java}" >logs/kubelet 2>&1 &
}

in_node() {
  sh "pods/mirach-storage-$1/node.exec" "${@:2}"
}

collect_logs() {
  expect '' cat logs/kubelet
}

controller_socket() {
  echo pods/mirach-controller-*/socket/csi.sock
}

# As 'kubectl port-forward' does, this connects to loopback in the pod.
curl_by_tunnel() {
  in_node 0 curl "$@"
}

# The gateway keeps running, and remembers the former addresses.
restart_all_at_swapped_addresses() {
  local n
  for n in 0 1 2; do
    address_of $n >pods/mirach-storage-$(((n + 1) % 3)).address
  done
  kubectl scale statefulset/mirach-storage --replicas=0
  await expect '' kubectl get pods -l app.kubernetes.io/name=mirach-storage -o name
  kubectl scale statefulset/mirach-storage --replicas=3
  await_ready 0 1 2
}
