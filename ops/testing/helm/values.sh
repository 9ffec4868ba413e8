# shellcheck shell=bash disable=SC2154 # check sets the variables
# What the chart makes of wrong and odd values.

render() {
  helm template site "$chart" --values values.yaml "$@"
}

# refused TEXT COMMAND...: it fails, and says that.
refused() {
  ! "${@:2}" >refusal 2>&1 && grep -F -- "$1" refusal && return
  echo "${*:2}: expected a failure with '$1'" | cat - refusal >&2
  return 1
}

read_cache() {
  helm template site "$chart" --kube-version "$version" --values driver.yaml \
    --set "storage.enabled=true,storage.className=local,storage.resources.$1" | sed -n 's/^ *read-cache: //p' | sort -u
}

# The script of the container "directories", with the folder "pod" as its root. Each of SETUP's mounts ends with it.
prepare_directories() { # SETUP HELM-OPTION...
  local script
  script=$(render --kube-version "$version" --set 'storage.paths={/mnt/one,/mnt/two}' "${@:2}" |
    sed -En '/# All have one name/,/# A pod keeps/{s# /(state|tmp|disks)# pod&#g; s#pod /#pod/#g; p}')
  rm -rf pod
  mkdir -p pod/{state,tmp,disks/{1,2}}
  unshare --mount sh -ec "$1; $script"$'\n''echo pod/disks/*/mirach' | tail -n 1
  return "${PIPESTATUS[0]}"
}

check_system_disk() {
  local first='mount -t tmpfs none pod/disks/1' strict=--set=storage.allowSystemDisk=false
  local both='pod/disks/1/mirach pod/disks/2/mirach'
  refused '/mnt/two is on the system disk' prepare_directories "$first" $strict
  expect "$both" prepare_directories "$first"
  expect "$both" prepare_directories "$first; mount -t tmpfs none pod/disks/2" $strict
  # A member keeps what it has, and takes nothing new there.
  expect pod/disks/1/mirach prepare_directories 'mkdir pod/disks/1/mirach; : >pod/disks/1/mirach/mirach-dir.json' $strict
}

check_values() {
  # shellcheck disable=SC2016 # it must stay as it is
  local odd=$'no: "a" #\\ {{ b }}\n---\n- $(c)' jar=("$home"/lib/mirach-ops-*.jar)
  helm lint --strict --kube-version "$version" "$chart" --values values.yaml
  expect "${jar[0]##*/}" sed -n 's/^appVersion: "\(.*\)"/mirach-ops-\1.jar/p' "$chart/Chart.yaml"
  set -- render --kube-version "$version"
  refused 'set image.registry' "$@" --set image.registry=
  refused 'set storage.enabled=true' "$@" --set storage.enabled=false
  refused 'at least three' "$@" --set 'storage.hosts={a,b}'
  refused 'twice' "$@" --set 'storage.hosts={a,b,a}'
  refused 'set either' "$@" --set storage.className=local
  refused 'sets state-dir itself' "$@" --set storage.config.state-dir=/tmp
  refused paths "$@" --set 'storage.paths={/a/../b}'
  refused replikas "$@" --set storage.replikas=5
  refused 'needs storage.enabled' "$@" --set-json 'storage.enabled=false,storage.hosts=[]' \
    --set 'cluster.endpoints={a:1},cluster.ca=BEGIN CERTIFICATE,cluster.tokenSecret=t'
  check_system_disk
  expect 0MiB read_cache requests.memory=2Gi
  expect 512MiB read_cache requests.memory=8Gi
  expect 476MiB read_cache requests.memory=8G
  expect 4096MiB read_cache requests.memory=0.5Ti
  expect '' read_cache requests.memory=8Gi,storage.resources.limits.memory=8Gi
  expect 0 read_cache requests.memory=8Gi,storage.config.limits.read-cache=0
  "$@" --set openshift=true | kubectl create --dry-run=server -o json -f - | jq -se '
    ([.[].spec.template.spec // empty | .serviceAccountName] | sort) ==
      ([.[] | select(.metadata.name == "mirach-privileged").subjects[].name] | sort) and
    [.[].spec.template.spec.securityContext.seLinuxOptions.type // empty] == ["spc_t", "spc_t"]'
  jq -n --arg odd "$odd" '{storageClass: {name: "007", parameters: {pool: $odd, readIops: 2000000}},
    storage: {hosts: ["1", "true", "null"], javaOptions: $odd, config: {zone: $odd}}}' >odd.json
  "$@" --values odd.json | kubectl create --dry-run=server -o json -f - |
    jq -se --arg odd "$odd" 'any(.parameters == {pool: $odd, readIops: "2000000"})'
}
