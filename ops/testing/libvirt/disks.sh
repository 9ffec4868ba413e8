# A small guest with each kind of disk in the manual. It writes and verifies throughout.
# shellcheck shell=bash disable=SC2016,SC2154 # inner shells expand the quotes; check sets the folders

declare -A devices=([plain]=vda [tls]=vdb [luks]=vdc [qcow2]=vdd)
# After the resize: the volume's size minus the overhead in docs/encryption.md.
declare -A mib=([plain]=20480 [tls]=20480 [luks]=20478 [qcow2]=20472)
uuid=6f1c2d3e-4a5b-4c6d-8e7f-0123456789ab

create_disks() {
    local format host
    mirach volume create plain --size 10GiB --attach host7
    mirach volume create tls --size 10GiB
    example hypervisors client-cert | sed 's/vm1/tls/' | on host7
    # Each attach names all clients.
    example hypervisors client-cert | sed 's/vm1/tls/; s/host7/host8/; s/--to/--to host7 &/' | on host8
    for format in luks qcow2; do
        {
            # One key for both. Each start of QEMU would take seconds to derive it with the default of iter-time.
            example encryption 'volume create' |
                sed "s/ vm1$/& --gateway host7/; /vm1.key/!s/vm1/$format/; /vm1.key/s/^/[ -e vm1.key ] || /"
            example encryption 'qemu-img create' | grep -e "-f $format" | sed -E 's/([a-z.]*)key-secret=key/&,\1iter-time=10/'
        } | on host7
    done
    cp host7/root/vm1.key host8/root
    for host in host7 host8; do example encryption secret-define | sed "1i UUID=$uuid" | on $host; done
}

start_writer() {
    local xml
    xml=$(
        plain_disk plain vda
        tls_disk tls vdb
        disk encryption '<encryption' luks vdc | sed "s/UUID/$uuid/; s/type='qcow2'/type='raw'/"
        disk encryption '<encryption' qcow2 vdd | sed "s/UUID/$uuid/"
    )
    start_small_guest "$xml"
    start_writing "sh /writer ${devices[*]}"
}

# One is killed, and one stops in order.
restart_gateways() {
    local near far
    near=$(<host7/var/lib/mirach/host7.pid) far=$(<host7/var/lib/mirach/hypervisor-1.pid)
    kill -KILL "$near"
    kill -TERM "$far"
    await test ! -e "/proc/$near" -a ! -e "/proc/$far"
    start_gateway host7 host7
    start_gateway host7 hypervisor-1
    await_writes
}

resize_disks() {
    local volume device
    for volume in "${!devices[@]}"; do example hypervisors 'volume resize' | sed "s/vm1/$volume/" | on host7; done
    await_writes
    for volume in "${!devices[@]}"; do
        device=${devices[$volume]}
        on host7 virsh blockresize vm1 "$device" "${mib[$volume]}MiB"
        guest "until [ \$(cat /sys/block/$device/size) -ge $((mib[$volume] * 2048)) ]; do sleep 0.2; done
            dd if=/dev/urandom of=/$device.end bs=1M count=1 status=none
            dd if=/$device.end of=/dev/$device bs=1M seek=$((mib[$volume] - 1)) oflag=direct status=none"
    done
}

# migration_example TEXT: for all local disks. The hosts have no ssh. The disk with TLS stays at its remote gateway.
migration_example() {
    mountpoint -q host7/run/host8 || share host7 host8/run/libvirt /run/host8
    example hypervisors "$1" | sed -E 's|qemu\+ssh://host8/system|qemu+unix:///system?socket=/run/host8/libvirt-sock|
        /^mirach/ { s/ *#.*//; s/(.*)vm1(.*)/for volume in plain luks qcow2; do \1$volume\2; done/ }'
}

is_copying_memory() { on host7 virsh domjobinfo vm1 | grep '^Memory processed'; }
write_requests() { on host7 virsh domblkstat vm1 vda | awk '$2 == "wr_req" { print $3 }'; }
has_written_more_than() { (($(write_requests) > $1)); }

# It is aborted after the destination's QEMU has opened the disks.
fail_migration() {
    local migration
    on host7 virsh migrate-setspeed vm1 1
    migration_example 'virsh migrate' | on host7 &
    migration=$!
    await is_copying_memory
    # Not by await_writes: the destination's QEMU would take bytes from the serial port.
    await has_written_more_than $(($(write_requests) + 3))
    on host7 virsh domjobabort vm1
    ! wait $migration || fail "the migration was not aborted"
    await_writes
    migration_example 'detach vm1 --gateway host8' | on host7
    await_writes
    on host7 virsh migrate-setspeed vm1 100000
}

migrate() {
    migration_example 'virsh migrate' | on host7
    [ "$(on host8 virsh domstate vm1)" = running ] || fail "the guest does not run on host8"
    kill "$(<host7/var/lib/mirach/host7.pid)"
    await_writes
}

verify_disks() {
    local volume
    stop_writing
    for volume in "${!devices[@]}"; do
        guest "dd if=/dev/${devices[$volume]} bs=1M skip=$((mib[$volume] - 1)) count=1 iflag=direct status=none |
            cmp - /${devices[$volume]}.end"
    done
}

discard_blocks() {
    local volume uri before after
    for volume in plain luks qcow2; do
        uri="nbd+unix:///$volume?socket=/run/mirach/nbd.sock"
        before=$(allocated host8 "$uri")
        guest "blkdiscard -l 1048576 /dev/${devices[$volume]}; sync /dev/${devices[$volume]}"
        after=$(allocated host8 "$uri")
        # As docs/encryption.md says, QEMU ignores the discards of a guest with the format luks.
        if [ $volume = luks ]; then ((after == before)); else ((before - after == 1 << 20)); fi ||
            fail "$volume had $before bytes before the discard, and has $after"
    done
}
