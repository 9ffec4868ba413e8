# A whole Debian as the guest, with a boot loader: the same one as the hosts'.
# shellcheck shell=bash disable=SC2016,SC2154 # inner shells expand the quotes; check sets the folders

# Debian's own takes minutes in an emulated guest.
make_initramfs() {
    mkdir -p initramfs/{dev,root}
    cp "$(command -v busybox)" initramfs
    xz -dc "$tree"/usr/lib/modules/*/kernel/drivers/block/virtio_blk.ko.xz >initramfs/virtio_blk.ko
    install /dev/stdin initramfs/init <<'END'
#!/busybox sh
/busybox insmod /virtio_blk.ko
/busybox mount -t devtmpfs none /dev
/busybox mount -t ext4 /dev/vda1 /root
exec /busybox switch_root /root /sbin/init
END
    (cd initramfs && find . | cpio --quiet -o -H newc)
}

make_image() {
    local unit grub=/usr/lib/grub/i386-pc
    [ -r $grub/boot.img ] || fail "this needs grub-pc-bin"
    overlay image
    mkdir -p image/boot/grub
    printf '%s\n' 'linux /vmlinuz console=ttyS0 net.ifnames=0 mitigations=off cryptomgr.notests' \
        'initrd /boot/small.img' boot >image/boot/grub/grub.cfg
    cat >image/obey <<'END'
exec <>/dev/ttyS1 >&0 2>&0
stty raw -echo
echo 'MIRACH-GUEST exit 0'
while read -r line; do
    (set -eo pipefail; eval "$line") </dev/null
    printf '\nMIRACH-GUEST exit %s\n' $?
done
END
    printf '%s\n' '[Service]' 'ExecStart=bash /obey' >image/etc/systemd/system/obey.service
    # An emulated guest is slow. So libvirt starts on demand, other programs have no profiles, no cache is rebuilt, and
    # udev looks for no devices.
    rm image/etc/systemd/system/{multi-user,timers}.target.wants/* image/usr/lib/systemd/system-generators/*
    find image/etc/apparmor.d -maxdepth 1 -type f ! -name '*libvirt*' -delete
    touch image/{etc,var}/.updated
    ln -s ../obey.service image/etc/systemd/system/multi-user.target.wants
    for unit in getty.target systemd-udev-trigger.service modprobe@.service; do
        ln -s /dev/null image/etc/systemd/system/$unit
    done
    make_initramfs >image/boot/small.img

    truncate -s 6G shared/debian.raw
    printf '%s\n' '1MiB,4GiB,L,*' ,,L | sfdisk --quiet shared/debian.raw
    mkfs.ext4 -q -d image -E offset=$((1 << 20)) shared/debian.raw 4G
    dd if=$grub/boot.img of=shared/debian.raw bs=440 count=1 conv=notrunc status=none
    grub-mkimage -O i386-pc -p '(hd0,msdos1)/boot/grub' -o core.img biosdisk part_msdos ext2 linux normal
    dd if=core.img of=shared/debian.raw seek=1 conv=notrunc status=none
}

import_image() {
    on host7 <<'END'
qemu-img convert -O qcow2 /shared/debian.raw debian.qcow2
mirach dev --detach
mirach volume import debian.qcow2 vm1
mirach attach vm1
qemu-img compare debian.qcow2 nbd://127.0.0.1:10809/vm1
END
    cp host7/root/.local/state/mirach/dev/*.log "$logs"
}

boot_from_volume() {
    start_guest 512 '' "$(plain_disk vm1 vda | sed "s|<host .*|<host name='127.0.0.1' port='10809'/>|")"
    guest 'cat /etc/debian_version; uname -r'
}

write_and_trim_without_node() {
    put /root/churn <<'END'
cd /root
for ((round = 1; ; round++)); do
    head -c 2M /dev/urandom | tee kept$round | sha256sum | sed "s/-/kept$round/" >>sums
    dd if=kept$round of=doomed conv=fsync status=none
    rm doomed
    sync
    fstrim /
    dd if=kept$round of=/dev/vda2 bs=1M seek=62 oflag=direct status=none
    blkdiscard --force --quiet --zeroout --length 64M /dev/vda2
    dd if=/dev/vda2 bs=1M skip=62 count=2 iflag=direct status=none | cmp --bytes 2M - /dev/zero
    blkdiscard --force --quiet /dev/vda2
    [ ! -e /stop ] || break
    echo >>/rounds
done
echo "verified after $round rounds"
END
    start_writing 'bash -eo pipefail /root/churn'
    mirach dev node kill 2
    await_writes
    await_writes
    stop_writing
}

verify_files() {
    local size
    guest 'sync; echo 3 >/proc/sys/vm/drop_caches
        cd /root; sha256sum --check sums
        cd /; md5sum --quiet --check /var/lib/dpkg/info/qemu-utils.md5sums'
    size=$(allocated host7 nbd://127.0.0.1:10809/vm1 --start-offset 4097M)
    ((size == 0)) || fail "the discarded partition still has $size bytes"
}

# The guest is a hypervisor with AppArmor. A proxy leads from the gateway's sockets to the real gateway, and runs in the
# sandbox of the gateway's unit.
boot_hypervisor() {
    local name xml
    for name in plain owned; do mirach volume create $name --size 1GiB --attach host7; done
    mirach volume create tls --size 1GiB
    example hypervisors client-cert | sed 's/vm1/tls/' | on host7
    chmod 666 shared/debian.raw
    start_guest 1536 '' "<disk type='file'><source file='/shared/debian.raw'/><target dev='vda' bus='virtio'/></disk>
        <interface type='user'><model type='virtio'/></interface>"
    tar -C host7/etc/pki -cz qemu | put /root/pki.tgz
    sed 's|^ExecStart=.*|ExecStartPre=mkdir /run/mirach/nbd\
ExecStart=systemd-socket-activate -l /run/mirach/nbd.sock -l /run/mirach/nbd/owned.sock /usr/lib/systemd/systemd-socket-proxyd 10.0.2.2:10809|' \
        "$ops/packaging/systemd/mirach-gateway.service" | put /etc/systemd/system/mirach-gateway.service
    xml=$(
        plain_disk plain vda
        plain_disk owned vdb | sed 's|nbd.sock|nbd/owned.sock|'
        tls_disk tls vdc
    )
    domain all 32 '' "$xml" | put /root/all.xml
    guest 'modprobe virtio_net; ip link set eth0 up; ip address add 10.0.2.15/24 dev eth0; ip route add default via 10.0.2.2
        useradd --system mirach; usermod -aG mirach libvirt-qemu
        systemctl daemon-reload; systemctl start mirach-gateway
        until chmod 770 /run/mirach/nbd.sock /run/mirach/nbd/owned.sock; do sleep 0.5; done
        echo 0 >/proc/sys/kernel/printk_ratelimit
        mkdir -p /etc/pki; tar -C /etc/pki -xf /root/pki.tgz; mv /etc/pki/qemu /etc/pki/libvirt-nbd
        uname -r; virsh version'
}

# Only the certificates: Debian 13's AppArmor does not check connections to sockets.
deny_without_rules() {
    guest 'if virsh create --paused /root/all.xml; then false; fi
        dmesg | grep "DENIED.*name=./etc/pki/libvirt-nbd/"'
}

# QEMU reads from all disks under an enforced profile.
is_allowed() {
    guest 'virsh create --paused /root/all.xml
        grep "^libvirt-.*(enforce)" /proc/$(cat /run/libvirt/qemu/all.pid)/attr/current
        for n in 0 1 2; do
            virsh qemu-monitor-command all --hmp "qemu-io -d /machine/peripheral/virtio-disk$n/virtio-backend \"read 0 512\""
        done
        tail -n 6 /var/log/libvirt/qemu/all.log | grep -c "^read 512/512" | grep -x 3
        virsh destroy all'
}

allow_with_rules() {
    local rules=/etc/apparmor.d/abstractions/libvirt-qemu.d/mirach
    put $rules <"$ops/conf/libvirt-qemu.apparmor"
    is_allowed
    # The manual's way without the package, and the other folder for certificates.
    guest "mkdir -p /opt/mirach/conf; mv $rules /opt/mirach/conf/libvirt-qemu.apparmor
        $(example hypervisors local/abstractions)
        mv /etc/pki/libvirt-nbd /etc/pki/qemu; systemctl restart libvirtd"
    is_allowed
}
