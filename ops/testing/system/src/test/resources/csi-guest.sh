#!/bin/sh
# Packs the small guest with Java, Mirach and the programs that the node plug-in calls.
#   csi-guest.sh KERNEL-IMAGE OUT.cpio JAVA-HOME MIRACH-HOME STATE-DIR
set -eu
version=${1##*/vmlinuz-} modules=${1%boot/*} out=$2 java=$3 home=$4 state=$5
PATH=$PATH:/usr/sbin:/sbin
sh "$(dirname "$0")/../../../../guest/make-initramfs.sh" "$version" "$out" nvme
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

mkdir -p "$root/opt/bin" "$root/opt/mirach" "$root/opt/java/bin" "$root/opt/java/lib"
cp "$java/bin/java" "$root/opt/java/bin"
cp -rL "$java/release" "$java/conf" "$root/opt/java"
cp -rL "$java/lib/server" "$java/lib/modules" "$java/lib/jvm.cfg" "$java/lib/tzdb.dat" "$java/lib/jspawnhelper" \
  "$java"/lib/*.so "$root/opt/java/lib"
tar -C "$home" --exclude '*rocksdb*' --exclude 'ratis-*' -cf - bin conf lib | tar -C "$root/opt/mirach" -xf -
cp -r "$state" "$root/state"
for program in blkid losetup mount resize2fs socat stat umount unshare xfs_growfs; do
  path=$(command -v "$program") || { echo "error: $program is not installed" >&2; exit 1; }
  cp -L "$path" "$root/opt/bin"
done
for file in "$root"/opt/bin/* "$java/lib/server/libjvm.so" "$java/lib/libzip.so" "$home"/lib/native/*epoll_x86_64.so; do
  ldd "$file" | grep -o '/[^ ]*' | grep -v "^$java" | xargs -r cp -L --parents -t "$root"
done
xz -dcf "$(modinfo -b "$modules" -k "$version" -n loop)" >"$root/loop.ko"

# Linux unpacks one archive after the other.
(cd "$root" && find . | cpio --quiet -o -H newc) >>"$out"
