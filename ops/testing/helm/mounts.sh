# shellcheck shell=bash disable=SC2034,SC2154 # check shares the variables
# Pods mount volumes whose storage nodes run in pods. The kubelets of kubelets.sh cannot connect disks, so the guest of
# ops/testing/kubelet joins them as the node 'worker'.

steps=(make_credentials start_kubernetes start_nodes add_worker install_once write_first_claim drain_storage_machine
  upgrade_chart back_up_while_writing delete_claim restore_by_manual bind_promoted_standby move_claim_in
  gateway_ends_first shut_down_gracefully)
kernel=$("$here/../guest/kernel" newest)
patience=900

add_worker() {
  make_network
  make_guest "clusterDNS: [$outside]" 'clusterDomain: cluster.local' \
    'shutdownGracePeriod: 10m' 'shutdownGracePeriodCriticalPods: 5m'
  start_guest
  cat >worker.yaml <<EOF
controller: {nodeSelector: {kubernetes.io/hostname: d}}
node: {nodeSelector: {kubernetes.io/hostname: worker}, javaOptions: "-XX:TieredStopAtLevel=1 -Xverify:none"}
gateway: {javaOptions: "-XX:TieredStopAtLevel=1 -Xverify:none"}
EOF
}

install_once() {
  helm install site "$chart" --values values.yaml --values worker.yaml --wait --timeout "${patience}s"
  await kubectl wait '--for=jsonpath={.spec.drivers[0].name}=csi.mirach.io' csinode/worker
  await in_guest "grep 'waits to join' /var/log/containers/mirach-gateway-*"
  reach_controller
}

# from_manual TEXT: prints the block of docs/kubernetes-claims.md that has it.
from_manual() {
  awk -v RS='```(yaml)?\n' -v text="$1" 'NR % 2 == 0 && index($0, text) { printf "%s", $0; n++ } END { exit n != 1 }' \
    "$here/../../../docs/kubernetes-claims.md"
}

# by_manual TEXT [SED-SCRIPT]: runs that block.
by_manual() {
  local block
  block=$(from_manual "$1" | sed "s/shop/$namespace/; ${2:-}")
  # Without the subshell, 'set -e' would ignore a failure inside an && list.
  (eval "$block")
}

# start_writer NAME CLAIM [SUMS]: the pod checks those files, and then syncs file after file. It reads each
# back past the page cache, and prints its checksum. Any error ends it. On SIGTERM, it syncs a last file.
start_writer() {
  local check=
  [ $# = 2 ] || check="echo '$3' | sha256sum -c -s"
  kubectl create configmap "$1" --from-file=script=/dev/stdin <<EOF
$check
$(declare -f write_forever)
write_forever
EOF
  kubectl create -f - <<EOF
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeSelector: {kubernetes.io/hostname: worker}
  restartPolicy: Never
  automountServiceAccountToken: false
  containers:
    - name: shell
      image: registry.invalid/busybox:check
      command: [sh, -e, /check/script]
      workingDir: /data
      volumeMounts: [{name: data, mountPath: /data}, {name: check, mountPath: /check}]
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: $2}}
    - {name: check, configMap: {name: $1}}
EOF
  attach "$2"
  await kubectl wait '--for=jsonpath={.status.containerStatuses[0].containerID}' "pod/$1"
  keeps_writing "$1"
}

write_forever() {
  local n=0
  trap 'echo goodbye | dd of="$HOSTNAME-last" conv=fsync status=none; exit' TERM
  while sleep 2; do
    n=$((n + 1))
    head -c 16384 /dev/urandom >/sample
    dd if=/sample of="$HOSTNAME-$n" bs=16k conv=fsync status=none
    dd if="$HOSTNAME-$n" bs=16k iflag=direct status=none | cmp - /sample
    sha256sum "$HOSTNAME-$n"
  done
}

# writes_of POD: the checksums that it has printed. Emulated, the kubelet may be too slow for 'kubectl logs'.
writes_of() {
  in_guest "cat /var/log/containers/$1_* 2>/dev/null || true" | sed -n 's/^[^ ]* stdout F \([0-9a-f]\{64\}  \)/\1/p'
}

has_written_or_ended() {
  [ "$(writes_of "$1" | wc -l)" -gt "$2" ] || expect Failed field "pod/$1" .status.phase
}

keeps_writing() {
  local count
  count=$(($(writes_of "$1" | wc -l) + 1))
  await has_written_or_ended "$1" $count
  [ "$(writes_of "$1" | wc -l)" -gt $count ]
}

write_first_claim() {
  claim_volume data Filesystem
  start_writer first data
}

drain_storage_machine() {
  kubectl drain a --ignore-daemonsets --delete-emptydir-data --timeout "${patience}s"
  await expect Pending field pod/mirach-storage-0 .status.phase
  keeps_writing first
  kubectl uncordon a
  await_ready 0 1 2
}

pod_ids() {
  kubectl get pods -l "app.kubernetes.io/name in (mirach-storage, mirach-controller, mirach-node)" \
    -o 'jsonpath={range .items[*]}{.metadata.uid}{"\n"}{end}'
}

upgrade_chart() {
  pod_ids >pods.before
  deploy --values worker.yaml --timeout "${patience}s" "--wait$([[ $MIRACH_HELM = 3* ]] || echo '=legacy')" \
    --set storage.config.trash-keep=1d --set={controller,node}.resources.requests.cpu=30m
  kubectl rollout status --timeout "${patience}s" statefulset/mirach-storage
  kubectl rollout status --timeout "${patience}s" daemonset/mirach-node
  keeps_writing first
  pod_ids >pods.after
  expect '' comm -12 <(sort pods.before) <(sort pods.after)
  reach_controller
}

back_up_while_writing() {
  add_store_and_key
  backed_up=$(writes_of first)
  mirach backup policy set claims --project kubernetes --to paris --every 1h --keep 7d --keep-deleted 30d
  await has_backup data
  # The same cluster plays the secondary.
  standby=dr-$(volume_of data)
  mirach standby create "paris/${standby#dr-}" --prefix dr-
  refused 'still a standby' mirach csi bind "$standby"
  refused 'is in use' mirach csi bind "${standby#dr-}"
}

delete_claim() {
  keeps_writing first
  kubectl delete --timeout "${patience}s" pod/first
  release data
  kubectl delete --timeout "${patience}s" pvc/data
  reclaim data
}

restore_by_manual() {
  by_manual 'csi restore'
  start_writer restored data "${backed_up:?}"
}

# in_copy_of CLAIM SCRIPT: runs it in an export of the volume. That is much quicker than an emulated pod.
in_copy_of() {
  local snapshot
  snapshot=$(volume_of "$1")@copy
  mirach snapshot create "$snapshot" </dev/null >&2
  mirach volume export "$snapshot" - </dev/null >copy.raw
  mkdir -p copy
  unshare --mount sh -ec "mount -o loop copy.raw copy; cd copy; $2"
}

bind_promoted_standby() {
  mirach standby promote "$standby"
  by_manual 'csi bind' "s|VOLUME|$standby $namespace/promoted --force|"
  await expect Bound field pvc/promoted .status.phase
  expect "$namespace/promoted" jq -r '.items[1].metadata | .namespace + "/" + .name' <(mirach csi bind "$standby")
  start_writer promoted promoted "$backed_up"
}

move_claim_in() {
  local tag rename='s/\bdata\b/moved/g'
  local list='stat -c "%n %F %u:%g %a %h %Y" old old/file old/hard old/soft .hidden; cat old/file .hidden | sha256sum'
  tag=$(field pod/mirach-storage-0 '.spec.containers[0].image')
  in_guest "mkdir -p /srv/data/old; cd /srv/data; head -c 1048576 /dev/urandom >old/file; echo 1 >.hidden
    ln old/file old/hard; ln -s file old/soft; chown -R 999:998 old; chmod 2750 old; $list" >files.old
  kubectl create -f - <<EOF
apiVersion: v1
kind: PersistentVolume
metadata: {name: elsewhere}
spec:
  storageClassName: other
  accessModes: [ReadWriteOnce]
  capacity: {storage: 64Mi}
  persistentVolumeReclaimPolicy: Delete
  local: {path: /srv/data}
  nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker]}]]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: moved}
spec: {storageClassName: other, accessModes: [ReadWriteOnce], resources: {requests: {storage: 64Mi}}}
EOF
  await expect Bound field pvc/moved .status.phase
  by_manual old.json "$rename"
  expect Retain field pv/elsewhere .spec.persistentVolumeReclaimPolicy
  claim_volume moved Filesystem
  from_manual 'kind: Job' | sed "$rename; s|REGISTRY/mirach:VERSION|$tag|" | kubectl create -f -
  attach moved
  by_manual job/move "s/24h/${patience}s/"
  detach moved
  expect "$(cat files.old)" in_copy_of moved "$list"
}

# As in a shutdown without a drain. One pod's end waits, and so do the other's writes, until a gateway returns.
gateway_ends_first() {
  local written gateways=daemonset/mirach-gateway
  kubectl patch $gateways --patch 'spec: {template: {spec: {nodeSelector: {nowhere: "true"}}}}'
  await expect '' kubectl get pods -l app.kubernetes.io/name=mirach-gateway -o name
  written=$(writes_of promoted)
  kubectl delete --wait=false pod/promoted
  refused 'timed out' kubectl wait --for=delete --timeout=1m pod/promoted
  in_guest "grep /$(volume_of promoted)+ /proc/mounts; ! grep -x live /sys/class/nvme/nvme[1-9]/state"
  kubectl patch $gateways --patch 'spec: {template: {spec: {nodeSelector: {nowhere: null}}}}'
  await kubectl wait --for=delete pod/promoted
  detach promoted
  echo "$written" | in_copy_of promoted 'sha256sum --check --quiet'
  keeps_writing restored
}

# The pod must stop while the gateway serves. The kubelet does not wait for the unstaging, so that is not checked.
shut_down_gracefully() {
  in_guest 'loginctl poweroff'
  await grep 'volumes left' console.log
  expect goodbye in_copy_of data 'cat restored-last'
}
