# The hypervisors host7 and host8, and a cluster for them. Each host is an overlay of the newest Debian, in a folder of
# its name. They share one network.
# shellcheck shell=bash disable=SC2016,SC2154 # inner shells expand the quotes; check sets the folders

# example PAGE TEXT: prints the one code block of the manual's page that contains the text.
example() {
    awk -v text="$2" '
        /^```/ { if (inside && index(block, text)) { chosen = block; found++ }; inside = !inside; block = ""; next }
        { block = block $0 "\n" }
        END { if (found != 1) exit 1; printf "%s", chosen }' "$ops/../docs/$1.md" ||
        fail "docs/$1.md must have exactly one example with '$2'"
}

# on HOST [COMMAND...]: runs the command, or else the script on standard input, as root.
on() {
    (($# > 1)) || set -- "$1" bash -euo pipefail -c "$(cat)"
    env -i PATH="$home/bin:/usr/sbin:/usr/bin" HOME=/root LANG=C.UTF-8 JAVA_HOME="$java_home" \
        MIRACH_JAVA_OPTS=-XX:TieredStopAtLevel=1 unshare --uts --root "$1" --wd /root \
        sh -c 'hostname "$0" && exec "$@"' "$@"
}

mirach() { on host7 mirach "$@"; }

# share HOST FOLDER [PATH]: mounts a folder of this machine in the host.
share() { mount --bind -o X-mount.mkdir "$2" "$1${3:-$2}"; }

overlay() {
    mkdir "$1" "$1.changes" "$1.work"
    mount -t overlay -o "lowerdir=$tree,upperdir=$1.changes,workdir=$1.work" overlay "$1"
}

start_host() {
    local folder
    overlay "$1"
    mkdir -p "$logs/$1/qemu"
    mount -t proc proc "$1/proc"
    mount -t sysfs -o ro sysfs "$1/sys"
    mount -t tmpfs -o mode=755 tmpfs "$1/dev"
    cp -a /dev/{null,zero,full,random,urandom,fd} "$1/dev"
    mount -t devpts -o X-mount.mkdir,newinstance,ptmxmode=666 devpts "$1/dev/pts"
    ln -s pts/ptmx "$1/dev/ptmx"
    for folder in "$home" "$java_home" /etc/java*; do
        [ ! -d "$folder" ] || share "$1" "$folder"
    done
    share "$1" shared /shared
    share "$1" "$logs/$1" /var/log/libvirt
    printf '%s\n' '127.0.0.1 localhost' '10.0.0.7 host7' '10.0.0.8 host8' >"$1/etc/hosts"
    # The hosts share this machine's kernel, and must leave its control groups and its AppArmor alone.
    printf '%s\n' 'cgroup_controllers = []' 'security_driver = "none"' >>"$1/etc/libvirt/qemu.conf"
    echo "host_uuid = \"$(cat /proc/sys/kernel/random/uuid)\"" >>"$1/etc/libvirt/libvirtd.conf"
    on "$1" <<'END'
useradd --system mirach
usermod -aG mirach libvirt-qemu
install -d -o mirach -g mirach /run/mirach /var/lib/mirach
virtlogd --daemon
END
    on "$1" libvirtd &>"$logs/libvirtd-$1.log" &
    await test -S "$1/run/libvirt/libvirt-sock"
}

start_hosts() {
    local address
    java_home=$(realpath "${JAVA_HOME:-$(dirname "$(realpath "$(command -v java)")")/..}")
    ip link set lo up
    for address in 10.0.0.{1,4,7,8}; do ip address add "$address/32" dev lo; done
    mkdir shared
    # The guest's serial port. Both hosts see it, so it survives a migration.
    mkfifo -m 666 shared/guest.{in,out}
    exec 3<>shared/guest.in 4<>shared/guest.out
    start_host host7
    start_host host8
}

# start_gateway HOST NAME: with the user and the umask of its unit.
start_gateway() {
    on "$1" setpriv --reuid mirach --regid mirach --clear-groups --inh-caps -all \
        sh -c 'umask 007; cd /var/lib/mirach; echo $$ >"$0.pid"; exec mirach gateway start --config "$0.yaml"' "$2" \
        &>>"$logs/gateway-$2.log" &
}

# add_gateway HOST NAME LISTEN
add_gateway() {
    printf '%s\n' "name: $2" "listen: [$3]" "state-dir: /var/lib/mirach/$2" 'endpoints: [10.0.0.1:7410]' \
        >"$1/var/lib/mirach/$2.yaml"
    start_gateway "$1" "$2"
    await test -d "$1/var/lib/mirach/$2"
    mirach gateway add "$2" | sed -n "s|^mirach .*|& --config /var/lib/mirach/$2.yaml|p" | on "$1"
}

# With authentication, which TLS needs. Each hypervisor has a gateway, and hypervisor-1 is the remote one.
form_cluster() {
    local n name at='--endpoint unix:/root/state'
    for n in 1 2 3; do
        printf '%s\n' "name: node-$n" "data-dirs: [/root/disk$n]" "state-dir: /root/state$n" \
            "http-address: 10.0.0.1:74${n}0" "native-address: 10.0.0.1:74${n}1" "raft-address: 10.0.0.1:74${n}2" \
            >"host7/root/node$n.yaml"
        mirach node start --config "node$n.yaml" &>"$logs/node-$n.log" &
    done
    for n in 1 2 3; do await test -S "host7/root/state$n/admin.sock"; done
    on host7 <<<"mirach cluster init --placement-groups 3 ${at}1/admin.sock" |
        awk -v at="$at" '/^mirach / && ++n < 3 { print $0, at (n + 1) "/admin.sock" }' | on host7
    on host7 <<<"mirach user add alice --role admin ${at}1/admin.sock" | grep '^mirach ' | on host7
    cp -a host7/root/.config host8/root
    add_gateway host7 host7 'unix:///run/mirach/nbd.sock, tcp://127.0.0.1:10809'
    add_gateway host8 host8 unix:///run/mirach/nbd.sock
    add_gateway host7 hypervisor-1 tcp://10.0.0.4:10809
    for name in host7 host8 hypervisor-1; do await grep -q ^serving "$logs/gateway-$name.log"; done
}
