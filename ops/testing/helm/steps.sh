# shellcheck shell=bash disable=SC2154 # check sets the variables
# The steps that are the same with a real kubelet and with its stand-in.

# YAML would take this name for a number.
namespace=1e3
patience=400

start_kubernetes() {
  local light='javaOptions: "-XX:TieredStopAtLevel=1", resources: null'
  mount -t tmpfs none /run
  printf '%s\n' 'link set lo up' "address add $outside dev lo" | ip -batch -
  echo 1 >/proc/sys/net/ipv4/ip_forward
  start_control_plane
  chmod 600 kubeconfig
  kubectl config set-context --current --namespace=$namespace
  kubectl create namespace $namespace
  python3 "$here/standins/dns.py" >logs/dns 2>&1 &
  cat >driver.yaml <<EOF
image: {registry: registry.invalid}
sidecars: {provisioner: "busybox:check", attacher: "busybox:check", resizer: "busybox:check"}
controller: {replicas: 1}
node: {nodeSelector: {kubernetes.io/hostname: d}}
gateway: {$light}
EOF
  cat driver.yaml - >values.yaml <<EOF
storage: {enabled: true, hosts: [a, b, c], paths: [/mnt/disk], allowSystemDisk: true, placementGroups: 3, minReadySeconds: 0, $light}
backup: {enabled: true, replicas: 1, nodeSelector: {kubernetes.io/hostname: d}, stores: {s3: {}},
  directory: {hostPath: {path: /mnt/backups, type: DirectoryOrCreate}}, $light}
EOF
  create_backup_secrets
}

mirach() {
  in_node 1 mirach "$@"
}

# deploy [OPTION...]
deploy() {
  helm upgrade --install site "$chart" --namespace $namespace --create-namespace --values values.yaml "$@"
}

install_chart() {
  deploy --wait --timeout "${patience}s"
  mirach status | grep CLOSED
}

await_ready() {
  await kubectl wait --for=condition=Ready "${@/#/pod/mirach-storage-}"
}

address_of() {
  field "pod/mirach-storage-$1" .status.podIP
}

pod_returns() {
  local address disk
  expect 'Bound Bound' kubectl get pvc files raw -o 'jsonpath={..phase}'
  address=$(address_of 0)
  disk=$(in_node 0 cat /disks/1/mirach/mirach-dir.json)
  kubectl delete --timeout "${patience}s" pod/mirach-storage-0
  await_ready 0 1 2
  [ "$(address_of 0)" != "$address" ]
  expect "$disk" in_node 0 cat /disks/1/mirach/mirach-dir.json
}

kept_objects() {
  kubectl get pv,pvc -o 'jsonpath={.items[*].metadata.uid} {..deletionTimestamp}'
  kubectl get secrets mirach-cluster mirach-token -o 'jsonpath={..data}' | sha256sum
}

uninstall() {
  local before
  before=$(kept_objects)
  helm uninstall site
  await expect '' kubectl get pods -o name
  expect "$before" kept_objects
}

evict() {
  echo "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}" |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction?dryRun=All" -f -
}

check_rights() {
  local account=--as=system:serviceaccount:$namespace:mirach
  refused Forbidden kubectl "$account-storage" get secrets
  refused Forbidden kubectl "$account-controller" get secret mirach-cluster
  refused Forbidden kubectl "$account-backup" get secret mirach-cluster
  kubectl "$account-storage" get namespace $namespace
  await evict mirach-storage-0
}

reach_controller() {
  [ -L csi.sock ] || { socat TCP-LISTEN:9000,fork UNIX:csi.sock & }
  ln -sf "$(controller_socket)" .
}

# The node plug-in would tell the controller this id.
enrol_gateway() {
  local key=hosts/d/var/lib/mirach-csi/gateway/key.pem digest
  await test -f $key
  digest=$(openssl pkey -pubin -in $key -outform DER | sha256sum | cut -c1-64)
  call ControllerPublishVolume \
    "\"volumeId\": \"$(volume_of raw)\", \"nodeId\": \"d:$digest\", \"volumeCapability\": $(capability_of raw)"
}

# Into each of four extents, and so into every placement group.
write_data() {
  for _ in 1 2 3 4; do
    head -c 256K /dev/urandom
    head -c 3840K /dev/zero
  done >sample.raw
  mirach volume import - sample --size 16MiB <sample.raw
}

read_data() {
  in_node 0 mirach volume export sample - | cmp - sample.raw
  await expect UP gateway_state
}

gateway_state() {
  mirach gateway ls -o json | jq -r '.[] | select(.name | startswith("mirach-backup-") | not).state'
}

reinstall() {
  local before
  before=$(kept_objects)
  uninstall
  deploy --wait --timeout "${patience}s"
  expect "$before" kept_objects
}

driver_token() {
  field secret/mirach-token .data.token | base64 -d
}

log_in_by_tunnel() {
  driver_token | sed 's/^/Authorization: Bearer /' |
    curl_by_tunnel -sS -H @- http://localhost:7480/v1/session | grep kubernetes-csi
}

has_current_ca() {
  expect "$(mirach ca show --pem)" field configmap/mirach '.data.ca\.pem'
}

replace_token() {
  mirach access revoke user kubernetes-csi
  mirach ca rotate
  await log_in_by_tunnel
  await has_current_ca
}

asks_for_confirmation() {
  collect_logs && grep 'access revoke node mirach-storage-0' logs/mirach-storage-0*agent*
}

# The founder loses all it has, and Kubernetes the record of the cluster. Then an update begins.
update_with_lost_disk() {
  local id pod
  id=$(field secret/mirach-cluster .data.cluster-id)
  kubectl cordon a
  kubectl delete --timeout "${patience}s" pod/mirach-storage-0
  rm -r hosts/a/{mnt/disk/mirach,var/lib/mirach-storage}
  kubectl patch secret/mirach-cluster --patch 'data: null'
  await refused 'disruption budget' evict mirach-storage-1
  pod=$(field pod/mirach-storage-2 .metadata.uid)
  deploy --set storage.config.trash-keep=1d
  await kubectl wait '--for=jsonpath={.metadata.deletionTimestamp}' pod/mirach-storage-2
  kubectl uncordon a
  await asks_for_confirmation
  refused 'no:' in_node 2 mirach ok-to-stop mirach-storage-2
  expect "$pod" field pod/mirach-storage-2 .metadata.uid
  mirach access revoke node mirach-storage-0
  kubectl rollout status --timeout "$((2 * patience))s" statefulset/mirach-storage
  expect "$id" field secret/mirach-cluster .data.cluster-id
}

holds_replicas() {
  mirach ok-to-stop "mirach-storage-$1" -o json | jq -e '.groups != []'
}

scale_up_and_down() {
  local pod same=(--set storage.config.trash-keep=1d)
  pod=$(field pod/mirach-storage-2 .metadata.uid)
  deploy "${same[@]}" --set 'storage.hosts={a,b,c,d}' --wait --timeout "${patience}s"
  await refused 'is still a member' deploy "${same[@]}" --dry-run=server
  # A rollback skips that check, so the pod itself waits for its drain.
  await holds_replicas 3
  helm rollback site
  await kubectl wait '--for=jsonpath={.metadata.deletionTimestamp}' pod/mirach-storage-3
  in_node 3 mirach node ls
  mirach node drain mirach-storage-3
  await mirach node remove mirach-storage-3
  await deploy "${same[@]}"
  await kubectl wait --for=delete pod/mirach-storage-3
  expect "$pod" field pod/mirach-storage-2 .metadata.uid
}

# The claims and Secrets are lost, and the disks remain. The nodes return with a further disk, from a storage class.
delete_namespace() {
  local id
  id=$(field secret/mirach-cluster .data.cluster-id)
  kubectl delete --timeout "${patience}s" namespace/$namespace
  kubectl delete pv --all
  render --kube-version "$version" --set 'storage.paths={/mnt/disk,/mnt/more}' --show-only templates/storage-volumes.yaml |
    sed s/mirach-local/local/ | kubectl create -f -
  deploy --set-json 'storage.hosts=[],storage.paths=[]' --set storage.className=local,storage.disks=2,storage.size=1Gi \
    --wait --timeout "${patience}s"
  expect "$id" field secret/mirach-cluster .data.cluster-id
  mirach disk add mirach-storage-0 /disks/2/mirach
  mirach disk add mirach-storage-1 /disks/2/mirach
}

check_logs() {
  collect_logs
  helm get all site >logs/release
  expect '' sed -En '/mirach_[0-9]+_[0-9a-f]{64}|M[JG]1-\w|PRIVATE KEY/F' logs/*
}

use_existing_cluster() {
  unset -f mirach
  export PATH=$home/bin:$PATH MIRACH_ENDPOINT=unix:$PWD/node-1/admin.sock
  kubectl delete secret/mirach-token
  rm -r hosts/d/var/lib/mirach-csi
  start_mirach
  mirach project set kubernetes
  mirach token create kubernetes --role platform --project kubernetes --for 30d >driver.token
  mirach ca show --pem >ca.pem
  cp driver.yaml values.yaml
  deploy --set "cluster.endpoints={$outside:7481,$outside:7482,$outside:7483}" \
    --set-file cluster.ca=ca.pem,cluster.token=driver.token --wait --timeout "${patience}s"
  refused 'cannot be imported' helm install second "$chart" --namespace default --values <(helm get values site -o yaml)
  reach_controller
  claim_volumes
  enrol_gateway
  deploy --reuse-values --set gateway.javaOptions=-Xss2m --timeout "${patience}s" \
    "--wait$([[ $MIRACH_HELM = 3* ]] || echo '=legacy')"
}
