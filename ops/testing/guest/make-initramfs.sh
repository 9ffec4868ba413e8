#!/bin/sh
# Packs a small guest that puts an ext4 file system on its first virtio disk, or reads one back, or writes to the bare disk
# and checks it until it is told to stop. With "nvme" it is also an NVMe/TCP host that runs the commands that it is sent.
#   make-initramfs.sh KERNEL-VERSION OUT.cpio [nvme|dm-crypt]
# KERNEL-VERSION is anything that ops/testing/guest/kernel finds. Needs Debian's busybox-static, e2fsprogs, cpio, kmod and
# xz-utils; for "nvme" also nvme-cli, fio and xfsprogs; for "dm-crypt", dmsetup.
# The guest's step is given on the kernel's command line: mirach.step=write, read, churn, obey or decrypt.
set -eu
case "$# ${3:-}" in
  "2 ") modules='virtio_pci virtio_blk' programs=mkfs.ext4 ;;
  "3 nvme") modules='virtio_pci virtio_blk virtio_net nvme-tcp' programs='mkfs.ext4 e2fsck mkfs.xfs xfs_repair nvme fio' ;;
  "3 dm-crypt") modules='virtio_pci virtio_blk xts ecb dm-crypt' programs=dmsetup ;;
  *) sed -n '2,7s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
case $2 in /*) out=$2 ;; *) out=$PWD/$2 ;; esac
here=$(cd "$(dirname "$0")" && pwd)
image=$("$here/kernel" "$1")
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
PATH=$PATH:/usr/sbin:/sbin

mkdir -p "$root/bin" "$root/proc" "$root/sys" "$root/dev" "$root/mnt" "$root/tmp" "$root/modules"
cp "$(command -v busybox)" "$root/bin/busybox"
cp "$here/init" "$root/init"
chmod 755 "$root/init"

# pack_modules LIST MODULE...: LIST gets the order in which they must be loaded, as modprobe resolves it.
# The emulated CPU has no CRC instruction.
pack_modules() {
  list=$root/modules/$1
  shift
  modprobe --dirname "${image%boot/*}" --set-version "${image##*/vmlinuz-}" --show-depends --all "$@" |
    awk '$1 == "insmod" && !/crc32c-intel/ { print $2 }' | while read -r module; do
    name=$(basename "$module" .xz)
    [ ! -e "$root/modules/$name" ] || continue
    xz -dcf "$module" >"$root/modules/$name"
    # One more byte hides the signature, whose check takes an emulated CPU up to a second.
    echo >>"$root/modules/$name"
    echo "$name"
  done >"$list"
}

# shellcheck disable=SC2086 # the modules are words
pack_modules order $modules
if [ "${3:-}" = nvme ]; then
  # Loading XFS takes a third of a boot, so the kernel asks for it at the first mount.
  pack_modules fs-xfs xfs
  mkdir "$root/sbin"
  # shellcheck disable=SC2016 # the guest expands it
  printf '%s\n' '#!/bin/sh' 'cd /modules && while read -r module; do /bin/insmod "$module"; done <"$3"' >"$root/sbin/modprobe"
  chmod 755 "$root/sbin/modprobe"
fi

# Programs with the libraries that they link.
for program in $programs; do
  path=$(command -v "$program") || { echo "error: $program is not installed" >&2; exit 1; }
  cp -L "$path" "$root/bin/$program"
  ldd "$path" | grep -o '/[^ ]*' | xargs cp -L --parents -t "$root"
done

# Not compressed: an emulated guest would take seconds to unpack it.
(cd "$root" && find . | cpio --quiet -o -H newc) >"$out"
