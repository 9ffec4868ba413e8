# docs/migration.md: a guest's disk moves from a file or from Ceph to a volume, and back, while the guest writes and verifies.
# shellcheck shell=bash disable=SC2016,SC2154 # inner shells expand the quotes; check sets the folders

# shellcheck disable=SC2034 # check runs them
moves=(create_target mirror_and_abort move_in move_back move_in restart_on_volume)
volume_uri='nbd+unix:///vm1?socket=/run/mirach/nbd.sock'

# boot_on IMAGE FORMAT TYPE SOURCE: a thin disk of 1 GiB. Its second half begins with data that the guest never writes.
boot_on() {
    old_image=$1
    head -c 2M /dev/urandom >shared/data
    on host7 qemu-img create -q -f "$2" "$1" 1G
    on host7 qemu-io -f "$2" -c 'write -q -s /shared/data 512M 2M' "$1"
    start_small_guest "<disk type='$3' device='disk'>
        <driver name='qemu' type='$2' discard='unmap'/>$4<target dev='vda' bus='virtio'/></disk>"
    start_writing 'sh /writer vda'
}

boot_on_file() { boot_on /shared/old.qcow2 qcow2 file "<source file='/shared/old.qcow2'/>"; }

boot_on_ceph() { boot_on rbd:guests/old raw network "<source protocol='rbd' name='guests/old'><host name='10.0.0.1'/></source>"; }

start_ceph() {
    local id
    id=$(</proc/sys/kernel/random/uuid)
    printf '%s\n' '[global]' "fsid = $id" 'mon host = 10.0.0.1' 'public addr = 10.0.0.1' \
        auth\ {cluster,service,client}' required = none' 'osd objectstore = memstore' 'osd pool default size = 1' \
        'mon data avail crit = 0' 'osd class dir = /usr/lib/x86_64-linux-gnu/rados-classes' >host7/etc/ceph/ceph.conf
    on host7 <<END
monmaptool --create --add a 10.0.0.1 --fsid $id monmap
mkdir -p /run/ceph /var/lib/ceph/osd/ceph-0
ceph-mon --id a --mkfs --monmap monmap
ceph-mon --id a
ceph osd create
ceph-osd --id 0 --mkfs --no-mon-config
ceph-osd --id 0
ceph osd pool create guests 8
timeout 180 rbd pool init guests
ceph --version
END
}

# sources_are TEXT: of the running guest, and in its persistent definition.
sources_are() {
    on host7 virsh dumpxml vm1 --xpath //disk/source | grep -F "$1"
    on host7 virsh dumpxml vm1 --xpath //disk/source --inactive | grep -F "$1"
}

# The writer checks each of its blocks, as the disk has them now, and then starts anew.
verify_and_continue() {
    stop_writing
    guest "dd if=/dev/vda bs=1M skip=512 count=2 iflag=direct status=none | md5sum | grep $(md5sum <shared/data | cut -c 1-32)
        rm /stop /ended /vda.copy"
    start_writing 'sh /writer vda'
}

create_target() {
    example migration 'volume create' | on host7
    plain_disk vm1 vda >host7/root/mirach.xml
}

mirror() {
    example migration mirach.xml | on host7
    await_writes
}

mirror_and_abort() {
    mirror
    example migration --abort | on host7
    sources_are "${old_image#rbd:}"
    # The volume is now outdated, and also has data where the old disk has a hole.
    on host7 qemu-io -f raw -c 'write -q 700M 64k' "$volume_uri"
}

move_in() {
    local size
    mirror
    example migration 'vda --pivot' | on host7
    sources_are '<reconnect delay="300"/>'
    verify_and_continue
    size=$(allocated host7 "$volume_uri")
    ((size <= 4 << 20)) || fail "the old disk has at most 3 MiB of data, and the volume has $size bytes"
    on host7 qemu-io -r -f raw -c 'read -q -P 0 700M 64k' "$volume_uri"
}

move_back() {
    example migration 'xml old.xml' | on host7
    sources_are "${old_image#rbd:}"
    verify_and_continue
}

restart_on_volume() {
    local sum='dd if=/dev/vda bs=1M count=1 iflag=direct status=none | md5sum' before
    stop_writing
    before=$(guest "$sum")
    grep '<driver' host7/root/mirach.xml >host7/root/driver.xml
    printf '%s\n' '#!/bin/sh' 'sed -i -e "/<driver name=.qemu/ { r /root/driver.xml" -e "d }" "$1"' >host7/root/editor
    chmod 755 host7/root/editor
    on host7 <<<'EDITOR=/root/editor virsh edit vm1; virsh destroy vm1; virsh start vm1'
    answer
    on host7 virsh dumpxml vm1 | grep "error_policy='stop'"
    [ "$(guest "$sum")" = "$before" ] || fail "the guest has other data after its restart"
    on host7 <<<'virsh destroy vm1; virsh undefine vm1'
}
