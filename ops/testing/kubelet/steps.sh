# shellcheck shell=bash disable=SC2154 # check sets the variables
# What a user does, and must then see.

# expect TEXT COMMAND...: it succeeds and prints just that.
expect() {
  local output
  output=$("${@:2}") && [ "$output" = "$1" ] && return
  echo "${*:2}: expected '$1', but got '$output'" >&2
  return 1
}

# As docs/kubernetes.md says, but with one controller, no sidecars, and less work for an emulated Java.
install_driver() {
  local tag
  tag=$(tar -xOf "$image" index.json | jq -r '.manifests[0].annotations["org.opencontainers.image.ref.name"]')
  cp -R "$here/../../kubernetes" site
  mirach project set kubernetes
  mirach token create kubernetes --role platform --project kubernetes --for 30d >site/token
  mirach ca show --pem >site/ca.pem
  sed -i "s/<endpoints>/$outside:7481,$outside:7482,$outside:7483/; s/<registry>/registry.invalid/; s/<version>/$tag/" \
    site/kustomization.yaml
  cat >>site/kustomization.yaml <<EOF
patches:
  - target: {kind: Deployment|DaemonSet}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: MIRACH_JAVA_OPTS, value: "-XX:TieredStopAtLevel=1 -Xverify:none"}
  - target: {kind: Deployment}
    patch: |
      - {op: replace, path: /spec/replicas, value: 1}
$(printf '      - {op: remove, path: /spec/template/spec/containers/%s}\n' 3 2 1)
EOF
  kubectl apply -k site
  await kubectl wait '--for=jsonpath={.spec.drivers[0].name}=csi.mirach.io' csinode/worker
  # shellcheck disable=SC2016 # the guest expands it
  await in_guest 'cd /var/lib/kubelet/pods/*/volumes/*/socket; test -S csi.sock; ln -sf "$PWD/csi.sock" /run'
}

# claim_volume NAME MODE
claim_volume() {
  kubectl create -f - <<EOF
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec:
  storageClassName: mirach
  volumeMode: $2
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 64Mi}}
EOF
  provision "$1"
}

claim_volumes() {
  claim_volume files Filesystem
  claim_volume raw Block
  expect 2 count_volumes
}

count_volumes() {
  mirach volume ls -o json | jq length
}

# start_pod NAME READ-ONLY
start_pod() {
  kubectl apply -f - <<EOF
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 1
  automountServiceAccountToken: false
  securityContext: {fsGroup: 2000}
  containers:
    - name: shell
      image: registry.invalid/busybox:check
      volumeMounts: [{name: files, mountPath: /data}]
      volumeDevices: [{name: raw, devicePath: /dev/raw}]
  volumes:
    - {name: files, persistentVolumeClaim: {claimName: files, readOnly: $2}}
    - {name: raw, persistentVolumeClaim: {claimName: raw, readOnly: $2}}
EOF
  attach files
  attach raw
  await kubectl wait --for=condition=Ready "pod/$1"
}

# in_pod NAME LINE
in_pod() {
  kubectl exec "$1" -- sh -ec "$2"
}

# The node must let go before it is fenced. So the next pod can read only what the cluster has.
release() {
  local claim
  await expect '' field node/worker .status.volumesInUse
  expect nvme0 in_guest 'ls /sys/class/nvme; /usr/sbin/losetup; ! grep kubernetes.io.csi /proc/mounts'
  for claim; do
    detach "$claim"
  done
}

end_pod() {
  kubectl delete --timeout=15m "pod/$1"
  release files raw
}

first_pod_writes() {
  start_pod writer false
  in_pod writer 'head -c 1048576 /dev/urandom >/sample; cp /sample /data/early'
  expect 2000 in_pod writer 'stat -c %g /data/early'
  grow_volumes
  in_pod writer 'cp /sample /data/late; dd if=/sample of=/dev/raw bs=1M seek=255 status=none; sha256sum </sample' >sum
  end_pod writer
}

grow_volumes() {
  local claim
  for claim in files raw; do
    kubectl patch pvc/$claim --patch 'spec: {resources: {requests: {storage: 256Mi}}}'
    resize $claim
  done
  # Else the kubelet looks at the pod only once a minute.
  kubectl annotate pod/writer grown=yes
  await kubectl wait '--for=jsonpath={.status.capacity.storage}=256Mi' pvc/files pvc/raw
  [ "$(in_pod writer 'stat -f -c %b /data')" -gt $((200 * 1048576 / 4096)) ]
}

second_pod_reads() {
  local source
  start_pod reader true
  for source in 'cat /data/'{early,late} 'dd if=/dev/raw bs=1M skip=255 status=none'; do
    expect "$(cat sum)" in_pod reader "$source | sha256sum"
  done
  in_pod reader 'exec 2>/dev/null; ! touch /data/new && ! echo new | dd of=/dev/raw conv=fsync'
  end_pod reader
}

delete_claims() {
  kubectl delete --timeout=15m pvc/files pvc/raw
  reclaim files
  reclaim raw
  await expect 0 count_volumes
}

remove_driver() {
  expect '0 0 0' kubectl get pods -n mirach -o 'jsonpath={..restartCount}'
  kubectl delete --timeout=15m -k site
  await expect '' field csinode/worker '.spec.drivers[*].name'
}
