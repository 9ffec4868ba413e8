# shellcheck shell=bash
# What the benchmarks with a slow network share. They take ROUNDS as their argument, and define 'row WORKLOAD'.
# shellcheck source=bench/loads.sh
. "${BASH_SOURCE%/*}/loads.sh"
rounds=${1:-3} runtime=${RUNTIME:-10} builds="${earlier:+before }own"
numbers "$rounds"
((EUID == 0)) || usage
own_network "$@"

build_tools() { # and the device that delays packets
    local setting
    cc -O2 -Wall -Wextra -Werror -o commits "$root/bench/commits.c" -lnbd
    cc -O2 -Wall -Wextra -Werror -o delay "$root/bench/delay.c"
    ip tuntap add dev slow mode tun
    ip link set slow mtu 65000 txqueuelen 4096 up
    for setting in slow/route_localnet=1 slow/accept_local=1 slow/rp_filter=0 all/rp_filter=0; do
        echo "${setting#*=}" >"/proc/sys/net/ipv4/conf/${setting%=*}"
    done
    ip route add default dev slow table 10 src 127.0.0.1
    # So that rules can come before the local addresses.
    ip rule add pref 100 lookup local
    ip rule del pref 0
}

delay_links() { # MILLISECONDS 'ADDRESS PORTS'...: of a round trip to these listeners, and to no others
    local listener
    if [ -n "${servers[delay]:-}" ]; then
        ip rule flush pref 10
        stop TERM delay
    fi
    [ "$1" != 0 ] || return 0
    serve delay ./delay slow $(($1 * 500))
    await sh -c 'ip link show slow | grep LOWER_UP'
    for listener in "${@:2}"; do
        ip rule add pref 10 iif lo ipproto tcp to "${listener% *}" dport "${listener#* }" lookup 10
        ip rule add pref 10 iif lo ipproto tcp from "${listener% *}" sport "${listener#* }" lookup 10
    done
}

# These two print a line of JSON, as 'load' does.
commits() { # KIND [SECONDS [VOLUME]]
    local seconds=${2:-$runtime} before writes
    before=$(ticks "$1")
    writes=$(./commits "nbd+unix:///${3:-measured}?socket=$1.sock" "$seconds")
    jq -nc "{rate: ($writes / $seconds), cpu: ($(($(ticks "$1") - before)) * 1000000 / $hertz / $writes)}"
}

timed() { # KIND JOB [SECONDS]
    load "$1" "$2" --time_based --runtime="${3:-$runtime}"
}

measure() { # WORKLOAD FUNCTION ARGS...: the builds take turns
    local name=$1 function=$2 order=$builds kind
    shift 2
    for _ in $(seq "$rounds"); do
        for kind in $order; do "$function" "$kind" "$@" >>"$kind.rounds"; done
        order=$(reversed "$order")
    done
    row "$name"
}
