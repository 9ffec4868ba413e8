# shellcheck shell=bash disable=SC2154 source-path=SCRIPTDIR # check sets the variables
# Four nodes with a real kubelet and containerd. Each is a user namespace without privileges on this machine, so it has
# no cgroups and cannot connect disks. Rejected: QEMU, where three emulated storage nodes miss their timeouts.
. "$here/../../packaging/oci.sh"
. "$here/../kubelet/guest.sh"

first_uid=2000000

start_nodes() {
  local host n=0
  make_busybox
  for host in a b c d; do
    make_root $host $n
    start_node $host $n
    n=$((n + 1))
  done
  await kubectl wait --for=condition=Ready node/{a,b,c,d}
}

# make_root HOST NUMBER
make_root() {
  local root=hosts/$1 from=$here/../kubelet/node
  mkdir -p "/run/$1" "$root"/{dev,etc/cni/net.d,lib/modules,mnt/{disk,more},old,opt,proc,run,sys,tmp,usr,var/log}
  ln -s usr/{bin,lib64} "$root"
  ln -s /usr/lib/x86_64-linux-gnu "$root/lib"
  ln -s /run "$root/var"
  cp kubeconfig "$from"/{kubelet.yaml,containerd.toml} "$root/etc"
  cp "$here/node-init" "$tools/bin/kubelet" busybox.tar "$root/opt"
  cp "$image" "$root/opt/mirach.tar"
  sed "s|203.0.113.0/24|198.51.100.$((64 * $2))/26|" "$from/pods.conflist" >"$root/etc/cni/net.d/pods.conflist"
  chown -hR $first_uid:$first_uid "$root"
  mount --bind "$root" "/run/$1"
  mount --bind -r "$cache/$guest_tree/usr" "/run/$1/usr"
}

# start_node HOST NUMBER
start_node() {
  local holder address=192.0.2.1$2
  unshare --user --net sleep 1d &
  holder=$!
  await grep -x sleep /proc/$holder/comm
  echo "0 $first_uid 65536" | tee /proc/$holder/{uid,gid}_map
  ip link add "node-$1" up type veth peer eth0 netns $holder
  ip route add "$address" dev "node-$1"
  ip route add "198.51.100.$((64 * $2))/26" via "$address"
  nsenter --target $holder --user --net --wd=/ unshare --mount --pid --uts --ipc --fork \
    env -i "/run/$1/opt/node-init" "$1" "$address" >"kubelet-$1.log" 2>&1 &
}

correct_wrong_values() {
  deploy --set storage.config.trashkeep=1d
  await kubectl wait '--for=jsonpath={.status.containerStatuses[0].lastState.terminated.exitCode}=2' pod/mirach-storage-0
  deploy
  kubectl delete --timeout "${patience}s" pod/mirach-storage-{0,1}
}

in_node() {
  kubectl exec -i "mirach-storage-$1" -- "${@:2}"
}

collect_logs() {
  local file name
  for file in hosts/*/var/log/pods/*/*/*.log; do
    name=${file#*_}
    cp "$file" "logs/${name//\//.}"
  done
}

controller_socket() {
  local pod
  pod=$(kubectl get pods -l app.kubernetes.io/name=mirach-controller -o 'jsonpath={.items[0].metadata.uid}')
  echo hosts/*/var/lib/kubelet/pods/"$pod"/volumes/*/socket/csi.sock
}

curl_by_tunnel() (
  kubectl port-forward mirach-storage-0 7480 >tunnel.log 2>&1 &
  trap 'kill $!' EXIT
  curl --retry 5 --retry-connrefused "$@"
)
