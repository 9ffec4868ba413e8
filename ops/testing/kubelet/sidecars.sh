# shellcheck shell=bash disable=SC2154 # check sets the variables
# What provisioner, attacher and resizer would do. Each function takes a claim. A new PersistentVolume gets its name.

# field OBJECT PATH
field() {
  kubectl get "$1" -o "jsonpath={$2}"
}

# call METHOD MEMBERS: asks the controller in its pod.
call() {
  local code
  for _ in {1..10}; do
    code=0
    grpcurl -plaintext -connect-timeout 300 -max-time 600 -import-path "$here/../kubelet" \
      -import-path "$here/../../src/main/proto" -proto controller.proto \
      -d "{$2}" "$controller:9000" "csi.v1.Controller/$1" || code=$?
    # The sidecars repeat every call that fails. Here only UNAVAILABLE is expected, and NOT_FOUND while a gateway joins.
    case $((code - 64)) in 14 | 5) ;; *) break ;; esac
  done
  return $code
}

volume_of() {
  kubectl get pv -o "jsonpath={.items[?(@.spec.claimRef.name=='$1')].spec.csi.volumeHandle}"
}

capability_of() {
  local type='"mount": {"fsType": "ext4"}'
  [ "$(field "pvc/$1" .spec.volumeMode)" != Block ] || type='"block": {}'
  echo "{$type, \"accessMode\": {\"mode\": \"SINGLE_NODE_MULTI_WRITER\"}}"
}

range_of() {
  echo "\"capacityRange\": {\"requiredBytes\": $(field "pvc/$1" .spec.resources.requests.storage | numfmt --from=auto)}"
}

publication_of() {
  echo "\"volumeId\": \"$(volume_of "$1")\", \"nodeId\": \"$(field csinode/worker '.spec.drivers[0].nodeID')\""
}

attachment_of() {
  echo "volumeattachment/csi-$(printf %s "$(volume_of "$1")" csi.mirach.io worker | sha256sum | cut -c1-64)"
}

provision() {
  local answer
  answer=$(call CreateVolume "\"name\": \"$1\", $(range_of "$1"), \"volumeCapabilities\": [$(capability_of "$1")],
    \"parameters\": {\"csi.storage.k8s.io/pvc/name\": \"$1\",
      \"csi.storage.k8s.io/pvc/namespace\": \"$(field "pvc/$1" .metadata.namespace)\"}")
  kubectl get "pvc/$1" -o json | jq --argjson answer "$answer" '{
    apiVersion, kind: "PersistentVolume", metadata: (.metadata | {name}),
    spec: ((.spec | {accessModes, storageClassName, volumeMode}) + {
      claimRef: (.metadata | {namespace, name, uid}),
      capacity: {storage: $answer.volume.capacityBytes},
      csi: {driver: "csi.mirach.io", volumeHandle: $answer.volume.volumeId, fsType: "ext4"}})}' | kubectl create -f -
}

attach() {
  local attachment status
  attachment=$(attachment_of "$1")
  await kubectl get "$attachment"
  status=$(call ControllerPublishVolume "$(publication_of "$1"), \"volumeCapability\": $(capability_of "$1")" |
    jq '{status: {attached: true, attachmentMetadata: .publishContext}}')
  kubectl patch "$attachment" --subresource=status --type=merge --patch "$status" >/dev/null
}

resize() {
  local bytes
  bytes=$(call ControllerExpandVolume "\"volumeId\": \"$(volume_of "$1")\", $(range_of "$1")" |
    jq -r .capacityBytes | numfmt --to=iec-i)
  kubectl patch "pv/$1" --patch "spec: {capacity: {storage: $bytes}}"
  kubectl patch "pvc/$1" --subresource=status --patch \
    "status: {allocatedResources: {storage: $bytes}, allocatedResourceStatuses: {storage: NodeResizePending}}"
}

detach() {
  await kubectl wait --for=delete "$(attachment_of "$1")"
  call ControllerUnpublishVolume "$(publication_of "$1")" >/dev/null
}

reclaim() {
  await kubectl wait '--for=jsonpath={.status.phase}=Released' "pv/$1"
  call DeleteVolume "\"volumeId\": \"$(volume_of "$1")\"" >/dev/null
  kubectl delete "pv/$1"
}
