# shellcheck shell=bash
# Debian hosts in namespaces, each with its own systemd, udev, root file system and address, and an S3 server.
# The caller has mount and network namespaces of its own, sets $here to this folder, and begins with make_work.
. "${here:?}/../lib.sh"
declare -A addresses disks machines releases
cgroup=''

# The hosts reach no mirror, so this includes what Mirach's packages depend on.
debian() { # RELEASE
    "${here:?}/../debian" "$1" systemd-sysv dbus udev iproute2 adduser default-jre-headless qemu-utils e2fsprogs
}

make_site() { # PACKAGES
    cgroup=$(findmnt -fnt cgroup2 -o TARGET) || fail "cgroup2 is not mounted"
    cgroup=$(mktemp -d "$cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/mirach-tutorial.XXXXXX")
    ip link set lo up
    ip link add switch address 02:00:00:00:00:01 up type bridge
    ip address add 10.0.0.254/24 dev switch

    # The layer that all hosts have on top of Debian.
    local units=site/etc/systemd/system rule
    mkdir -p site/{root,etc/{udev/rules.d,ssl/certs/java}} $units{.conf.d,/systemd-udev-trigger.service.d}
    cp "$1"/mirach-*.deb site/root
    printf '%s\n' '127.0.0.1 localhost' '10.0.0.254 s3.example.org smtp.example.org' >site/etc/hosts
    : >site/etc/resolv.conf
    ln -s /dev/null $units/getty.target
    ln -s /dev/null $units/timers.target
    # The services live for a minute, in which the optimizing compiler would take most of the processors.
    printf '%s\n' '[Manager]' DefaultEnvironment=MIRACH_JAVA_OPTS=-XX:TieredStopAtLevel=1 >$units.conf.d/java.conf
    # udev handles only the host's own disks.
    printf '%s\n' '[Service]' ExecStart= "ExecStart=find /dev -type b -exec udevadm trigger --action=add {} +" \
        >$units/systemd-udev-trigger.service.d/disk.conf
    for rule in {bookworm,trixie}/lib/udev/rules.d/*; do
        [[ $rule =~ -(block|persistent-storage|systemd).rules$ ]] || ln -sf /dev/null "site/etc/udev/rules.d/${rule##*/}"
    done

    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout s3.key -out s3.pem \
        -subj /CN=s3.example.org -addext subjectAltName=DNS:s3.example.org,DNS:smtp.example.org 2>/dev/null
    keytool -importcert -noprompt -file s3.pem -storetype jks -storepass changeit \
        -keystore site/etc/ssl/certs/java/cacerts 2>/dev/null
}

# Starts a process in a new cgroup, by which remove_site finds all its descendants.
start() { # NAME COMMAND...
    local own
    own=$(mktemp -d "$cgroup/$1.XXXXXX")
    (echo $BASHPID >"$own/cgroup.procs" && exec setsid "${@:2}") >>"$1.log" 2>&1 </dev/null &
    disown
}

start_s3() { # ACCESS-KEY SECRET-KEY
    mkdir s3
    # SeaweedFS names sockets in /tmp after its ports, so concurrent runs must not share that folder.
    # With the default gRPC port, its master redirects its own clients, and may then spin on a whole core.
    AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=$2 TMPDIR=/tmp \
        start s3 unshare --mount sh -c 'mount --bind . /tmp && cd /tmp && exec "$@"' - \
        weed -logtostderr=true server -dir=s3 -ip=10.0.0.254 -master.port.grpc=9334 \
        -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=256 -volume.max=50 -volume.minFreeSpace=0 \
        -s3 -s3.port=443 -s3.key.file=s3.key -s3.cert.file=s3.pem -s3.port.iceberg=0 \
        -s3.localSocket=s3.sock -filer.localSocket=filer.sock
    await_that "the bucket exists" curl -sS --fail-with-body --noproxy '*' --resolve s3.example.org:443:10.0.0.254 \
        --cacert s3.pem --aws-sigv4 aws:amz:us-east-1:s3 --user "$1:$2" \
        -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -c 1-64)" -X PUT https://s3.example.org/backups
}

make_host() { # NAME ADDRESS RELEASE [DISK-SIZE...]
    addresses[$1]=$2 releases[$1]=$3
    mkdir -p "$1"/{root,changes/etc,work}
    echo "$1" >"$1/changes/etc/hostname"
    openssl rand -hex 16 >"$1/changes/etc/machine-id"
    # As Debian's installer writes it.
    cat site/etc/hosts - <<<"127.0.1.1 $1" >"$1/changes/etc/hosts"
    touch "$1/net"
    unshare --net="$1/net" true
    ip link add "$1" up master switch type veth peer name eth0 netns "$PWD/$1/net"
    nsenter --net="$1/net" ip -batch - <<END
address add ${addresses[$1]}/24 dev eth0
link set eth0 up
route add default via 10.0.0.254
END
    local size
    for size in "${@:4}"; do add_disk "$1" "$size"; done
}

add_disk() { # HOST SIZE
    truncate -s "$2" image
    disks[$1]+=" $(losetup --find --show image)"
    rm image
}

power_on() { # HOST [NUMBER-OF-DISKS-PRESENT]
    local all
    read -ra all <<<"${disks[$1]:-}"
    start "$1" nsenter --net="$1/net" unshare --mount --uts --ipc --cgroup --pid --kill-child \
        "${here:?}/boot" "$1" "${releases[$1]}" "${all[@]:0:${2:-${#all[@]}}}"
    machines[$1]=$!
}

init_of() { # HOST
    pgrep --parent "${machines[$1]}" --exact systemd
}

on() { # HOST COMMAND...
    local init
    init=$(init_of "$1") || fail "$1 is not running: $(cat "$1.log")"
    (
        echo $BASHPID >"/proc/$init/root/sys/fs/cgroup/init.scope/cgroup.procs" || exit
        exec timeout --foreground 300 nsenter --target "$init" --all \
            env -i --chdir=/root HOME=/root PATH=/usr/sbin:/usr/bin TERM=dumb "${@:2}"
    )
}

has_booted() ( # HOST
    on "$1" systemctl is-active multi-user.target
)

await_boot() { # HOST...
    local host
    for host; do await_that "$host has booted" has_booted "$host"; done
    say "booted: $*"
}

shows() { # JQ-CONDITION ARGUMENT...
    # 'status' reports bad health by its exit code too.
    on n1 mirach "${@:2}" -o json >shown.json || true
    cat shown.json
    jq -en "input | $1" shown.json
}

await_health() {
    await_that "the cluster is healthy" shows '.health == "OK"' status
}

uri() { # VOLUME
    echo "nbd+unix:///$1?socket=/run/mirach/nbd.sock"
}

is_off() { # HOST
    ! kill -0 "${machines[$1]}"
}

power_off() { # HOST...
    local host
    # For systemd, this signal is 'systemctl poweroff'.
    for host; do kill -RTMIN+4 "$(init_of "$host")"; done
    for host; do
        await_that "$host has shut down" is_off "$host"
        unset "machines[$host]"
    done
}

remove_site() {
    if [[ $cgroup = */mirach-tutorial.* ]]; then
        echo 1 >"$cgroup/cgroup.kill"
        (await_that "the hosts have stopped" grep -x 'populated 0' "$cgroup/cgroup.events")
        find "$cgroup" -depth -type d -delete
    fi
    wait
    xargs -r losetup --detach <<<"${disks[*]}"
    local host
    for host in "${!addresses[@]}"; do umount "$host/net"; done
}

end() {
    local status=$? host
    set +e
    for host in "${!machines[@]}"; do
        ((status == 0)) || (on "$host" journalctl --no-pager) >>"$host.log" 2>&1
    done
    remove_site
    rm -rf "${!addresses[@]}" site s3
    if ((status == 0)); then rm -rf "$work"; else echo "The logs are in $work." >&2; fi
}

# Enters a new folder. It and the site are removed at the exit.
make_work() { # NAME BOOKWORM-TREE TRIXIE-TREE
    work=$(mktemp -d "${TMPDIR:-/tmp}/mirach-$1.XXXXXX")
    cd "$work" || exit
    trap end EXIT
    trap 'exit 130' INT TERM
    umask 022
    ln -s "$2" bookworm
    ln -s "$3" trixie
}
