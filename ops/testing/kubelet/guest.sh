# shellcheck shell=bash disable=SC2154 # check sets the variables
# The Kubernetes node: Debian 13 with containerd and the kubelet, in software emulation.

guest_packages=base-files,busybox-static,containerd,containernetworking-plugins,dbus,elogind,kmod,mount,runc,socat,util-linux
guest_tree=trixie-$(cksum <<<$guest_packages | cut -d' ' -f1)

unpack_guest() {
  local mirror tree=$cache/$guest_tree
  [ ! -d "$tree" ] || return 0
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  [ -n "$mirror" ] || die "apt knows no mirror of Debian" "apt-get update"
  rm -rf "$tree.new"
  mmdebstrap --quiet --variant=extract --include=$guest_packages trixie "$tree.new" "deb $mirror trixie main"
  rm -rf "$tree.new"/usr/share/{doc,locale,man}
  mv "$tree.new" "$tree"
}

# The pause image, which also replaces the sidecars.
make_busybox() {
  install -D "$cache/$guest_tree/usr/bin/busybox" busybox/bin/busybox
  chroot busybox /bin/busybox --install -s /bin
  write_image busybox.tar check '{"Entrypoint":["/bin/sh","-c","trap exit TERM; sleep 1d & wait"]}' busybox
}

# make_guest [LINE...]: with further settings for the kubelet.
make_guest() {
  local from=$here/../kubelet/node
  cp -a "$cache/$guest_tree" root
  mkdir -p root/usr/lib/modules root/etc/cni/net.d
  cp -a "${kernel%boot/*}lib/modules/${kernel##*/vmlinuz-}" root/usr/lib/modules
  cp "$tools/bin/kubelet" "$from/init" root/usr/bin
  cp "$from/poweroff" root/usr/sbin
  cp kubeconfig "$from"/{kubelet.yaml,containerd.toml} root/etc
  printf '%s\n' "$@" >>root/etc/kubelet.yaml
  cp "$from/pods.conflist" root/etc/cni/net.d
  chroot root /usr/bin/busybox --install -s /usr/bin
  import_images
  mkfs.ext4 -q -d root guest.img 8G >/dev/null
}

# By the guest's containerd, but before the guest runs: emulated, it would take minutes.
import_images() {
  mount -t proc none root/proc
  chroot root containerd --config /etc/containerd.toml >import.log 2>&1 &
  await chroot root ctr version
  chroot root ctr -n k8s.io images import --base-name registry.invalid/busybox - <busybox.tar >/dev/null
  chroot root ctr -n k8s.io images import --base-name registry.invalid/mirach - <"$image" >/dev/null
  kill $!
  wait $!
  umount root/proc
}

# Its own disk is an NVMe one: that needs no initramfs, and the plug-in must leave it alone.
start_guest() {
  # With random addresses, QEMU would translate each library again for each process.
  local quick='norandmaps mitigations=off init_on_alloc=0 audit=0 apparmor=0 psi=0 nowatchdog tsc=reliable damon_stat.enabled=0'
  qemu-system-x86_64 -accel tcg -m 3072 -nodefaults -no-reboot -display none -serial file:console.log \
    -kernel "$kernel" \
    -append "console=ttyS0 panic=-1 $quick root=/dev/nvme0n1 rootwait rw init=/usr/bin/init" \
    -drive file=guest.img,format=raw,if=none,id=root,cache=unsafe -device nvme,drive=root,serial=root \
    -nic tap,ifname=tap0,script=no,downscript=no,model=virtio-net-pci &
  await kubectl wait --for=condition=Ready node/worker
}

# in_guest LINE: runs it in 'sh -e' and prints its output. Fails if it does.
in_guest() {
  local output
  output=$(printf '(set -e; %s) </dev/null; echo "exit $?"\n' "$1" | socat -t 300 - "TCP:$guest:23")
  printf %s "${output%exit 0}"
  [[ $output = *'exit 0' ]]
}
