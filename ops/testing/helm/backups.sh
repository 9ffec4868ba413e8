# shellcheck shell=bash disable=SC2154 # check sets the variables
# The steps of docs/kubernetes-storage.md#backups.

create_backup_secrets() {
  key_name=file-$(openssl rand -hex 16)
  openssl rand -hex 32 >"$key_name.key"
  printf '%s\n' 'aws_access_key_id = check' 'aws_secret_access_key = check-secret' >s3.credentials
  kubectl create secret generic mirach-backup-keys --from-file="$key_name.key"
  kubectl create secret generic mirach-backup-credentials --from-file=s3=s3.credentials
}

# has_backup CLAIM
has_backup() {
  mirach csi backups "$namespace/$1" --from paris -o json | jq -e 'length == 1 and .[0].backups > 0'
}

add_store_and_key() {
  local file=$key_name.key
  await mirach backup-store add paris /backups
  mirach key create --project kubernetes --existing "$key_name"
  in_node 1 sh -ec "cat >/tmp/$file; mirach key check $key_name --keys /tmp; rm /tmp/$file" <"$file"
}

# A claim with the sample's data is backed up, and deleted.
back_up_claim() {
  local volume
  mirach volume set sample --project kubernetes
  add_store_and_key
  mirach backup policy set gold --tag backup=gold --to paris --every 1h --keep 7d
  volume=$(call CreateVolume "\"name\": \"saved\", \"volumeCapabilities\": [$(capability_of raw)],
    \"volumeContentSource\": {\"volume\": {\"id\": \"sample\"}}, \"parameters\": {\"backup\": \"gold\",
    \"csi.storage.k8s.io/pvc/name\": \"saved\", \"csi.storage.k8s.io/pvc/namespace\": \"$namespace\"}" |
    jq -r .volume.volumeId)
  await has_backup saved
  call DeleteVolume "\"volumeId\": \"$volume\""
}

# The worker's pod has been replaced since the backup.
restore_claim() {
  local volume restore=(mirach csi restore "$namespace/saved" "$namespace/restored" --from paris --block)
  await has_backup saved
  "${restore[@]}" >restored.json
  kubectl create -f restored.json
  await expect Bound field pvc/restored .status.phase
  volume=$(volume_of restored)
  in_node 0 mirach volume export "$volume" - | cmp - sample.raw
  "${restore[@]}" | cmp - restored.json
  reach_controller
  call ControllerExpandVolume "\"volumeId\": \"$volume\", $(range_of restored)"
}

add_s3_store() {
  local server
  mkdir -p s3/data
  # SeaweedFS names sockets in /tmp after its ports.
  AWS_ACCESS_KEY_ID=check AWS_SECRET_ACCESS_KEY=check-secret TMPDIR=/tmp \
    unshare --mount sh -c 'mount --bind s3 /tmp && cd /tmp && exec "$@"' - \
    weed -logtostderr=true server -dir=data -ip="$outside" -master.port.grpc=9334 -master.telemetry=false \
    -master.peers=none -master.volumeSizeLimitMB=256 -volume.max=50 -volume.minFreeSpace=0 -s3 -s3.port.iceberg=0 >s3.log 2>&1 &
  server=$!
  await curl -sS --fail-with-body --aws-sigv4 aws:amz:us-east-1:s3 --user check:check-secret \
    -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -c 1-64)" -X PUT "http://$outside:8333/backups"
  mirach backup-store add s3 "s3+http://$outside:8333/backups"
  mirach backup-store rm s3
  kill $server
}
