# shellcheck shell=bash
# Clusters of processes on this machine, for the test rigs and the benchmarks. A script starts with 'begin'.
# Env: LIMIT=300 seconds for each wait; MIRACH, another build's bin/mirach; UNDER, a command that starts each node.
root=$(cd "${BASH_SOURCE%/*}/../.." && pwd -P)
# shellcheck source=ops/testing/lib.sh
. "$root/ops/testing/lib.sh"
mirach=$(realpath "${MIRACH:-$root/ops/bin/mirach}")
unset MIRACH_TOKEN MIRACH_CA
# The nodes are named $cluster-1 and so on. Node N listens on $network.N.
cluster=node
# The process ids of all servers by name, and of this cluster's nodes by number.
declare -A servers
pids=()

# Enters the new folder $work. All that the script starts ends with it.
begin() { # NETWORK NEEDED_PROGRAM...
    require curl jq "${@:2}"
    "$mirach" --version >/dev/null # It may have to build.
    use_cluster "$cluster" "$1"
    limit=${LIMIT:-300} retry_seconds=1
    patience=$limit
    work=$(mktemp -d)
    cd "$work" || exit
    trap finish EXIT
    trap 'exit 130' INT TERM
}

use_cluster() { # NAME NETWORK
    cluster=$1 network=$2 asked=$2.1:7480 pids=()
}

# A failed run keeps its folder, without the files that $bulky names.
finish() { # [EXIT_CODE]
    local code=${1:-$?} subject
    set +e
    if ((code)); then
        for subject in status pgs disks levelling; do ask "$subject" >"$subject.json" 2>&1; done
    fi
    {
        jobs -p | xargs -r kill -KILL
        wait
        umount disk-*
    } 2>/dev/null
    # shellcheck disable=SC2086 # they are patterns
    (cd "$work" && rm -rf ${bulky:-})
    if ((code)); then echo "FAILED; logs and the last answers are in $work" >&2; else rm -rf "$work"; fi
}

# These two start the script again, so they come before 'begin'.
own_mounts() { # ARGUMENT... of the script
    ((EUID == 0)) || die 'this needs root' 'use sudo'
    [ -n "${OWN_MOUNTS:-}" ] || OWN_MOUNTS=1 exec unshare --mount "$0" "$@"
}

own_network() { # ARGUMENT... of the script
    if [ -z "${OWN_NETWORK:-}" ]; then
        require ip
        "$mirach" --version >/dev/null # A build may need the network.
        ((EUID == 0)) || local user=--map-root-user
        OWN_NETWORK=1 exec unshare ${user:+"$user"} --net "$0" "$@"
    fi
    ip link set lo up
}

# --- requests ---

cli() {
    MIRACH_JAVA_OPTS='' MIRACH_ENDPOINT=$asked timeout "$limit" "$mirach" "$@"
}

ask() { # PATH [CURL_OPTION...]
    curl -sS --fail-with-body --noproxy '*' -m 15 ${token:+-H "Authorization: Bearer $token"} "${@:2}" "http://$asked/v1/$1"
}

post() { # PATH BODY
    ask "$1" -m 90 -H 'Content-Type: application/json' -d "$2" >answer || fail "POST $1: $(cat answer)"
}

holds() { # PATH FILTER
    ask "$1" >seen.json && jq -e "$2" seen.json
}

printed() { # NUMBER ARGS...: runs that one of the commands in the last answer
    local words
    words=$(sed -n 's/^mirach //p' answer | sed -n "$1p")
    shift
    # shellcheck disable=SC2086 # they are words
    "$mirach" $words "$@" >/dev/null
}

whole() { # PLACEMENT_GROUPS
    ask pgs >pgs.json || return
    jq -er --argjson count "$1" 'map(select(.state != "HEALTHY" or .move != null).id) as $others
        | "\(length - 1) groups; moving or not healthy: \($others)", (length == $count + 1 and $others == [])' pgs.json
}

has_moved() { # VOLUME
    holds "volumes/$1/move" 'tojson, .state == "DONE"'
}

copies_were_equal() {
    ! grep ' ERROR .* differ in block ' node-*.log || fail "a move's copy differed from its original"
}

check_processes() {
    local n
    [ ! -e client-error ] || fail "a client saw an error: $(cat client-error)"
    for n in "${!pids[@]}"; do
        kill -0 "${pids[n]}" 2>/dev/null || fail "$cluster-$n has ended: $(tail -n 5 "$cluster-$n.log")"
    done
}

expect() { # FACT COMMAND...: waits for it
    local began=$SECONDS told=$SECONDS
    until "${@:2}" >answer 2>&1; do
        check_processes
        ((SECONDS - began < limit)) || fail "not so after $limit s: $1: $(cat answer)"
        if ((SECONDS - told >= 15)); then
            say "  not yet: $1: $(head -n 1 answer)"
            told=$SECONDS
        fi
        sleep 1
    done
    check_processes
    say "$1"
}

# --- processes ---

serve() { # NAME COMMAND...
    "${@:2}" >"$1.log" 2>&1 &
    servers[$1]=$!
}

stop() { # SIGNAL NAME...: waits until they have ended
    local name
    for name in "${@:2}"; do kill "-$1" "${servers[$name]}"; done
    for name in "${@:2}"; do
        wait "${servers[$name]}" 2>/dev/null || true
        unset "servers[$name]"
        [[ $name != "$cluster"-[0-9]* ]] || unset "pids[${name##*-}]"
    done
} 2>/dev/null

process_files() { # KIND FILE: that file in /proc of each server whose name is KIND, perhaps with a dash and a number
    local name
    # shellcheck disable=SC2086 # it may be a pattern
    for name in "${!servers[@]}"; do [ "${name%-*}" != "$1" ] || cat "/proc/${servers[$name]}"/$2 2>/dev/null || true; done
}

sum_ticks() {
    sed 's/^.*) //' | awk '{ sum += $12 + $13 } END { print sum + 0 }'
}

ticks() { # KIND: CPU time of its servers so far, in 1/$hertz seconds
    process_files "$1" stat | sum_ticks
}

work_ticks() { # KIND: the same without Java's compilers, which are busy for minutes after a start
    echo $(($(ticks "$1") - $(process_files "$1" 'task/*/stat' | sed -n '/(C[12] CompilerThre)/p' | sum_ticks)))
}

# shellcheck disable=SC2034 # the scripts use it
hertz=$(getconf CLK_TCK)
# For jq. `ratios` compares round with round, and gives the median and the range.
# shellcheck disable=SC2016,SC2034 # the scripts give it to jq
statistics='
    def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
    def cents: . * 100 | round / 100;
    def ratios($own; $other; figure): [range($own | length) | ($own[.] | figure) / ($other[.] | figure)]
        | "\(median | cents) (\(min | cents)-\(max | cents))";'

# --- nodes ---

blank_disk() { # NODE MIB
    mkdir -p "disk-$1"
    truncate -s "$2M" image
    mkfs.ext4 -q -m 0 image
    mount -o loop image "disk-$1"
    losetup --direct-io=on "$(findmnt -no SOURCE "disk-$1")"
    # Its space is freed with the mount, however this script ends.
    rm image
}

start_node() { # NUMBER; further settings come on standard input
    cat >"$cluster-$1.yaml" <<END
name: $cluster-$1
http-address: $network.$1:7480
native-address: $network.$1:7481
raft-address: $network.$1:7482
$(cat)
END
    restart_node "$1"
}

restart_node() { # NUMBER: with the settings that it had
    # shellcheck disable=SC2086 # they are words
    serve "$cluster-$1" ${UNDER:-} "$mirach" node start --config "$cluster-$1.yaml"
    pids[$1]=$!
}

three_nodes() { # [DATA_DIRS [SETTING]]; if $with_keys is set, they have state dirs
    local n
    for n in 1 2 3; do
        start_node $n <<END
data-dirs: [$(seq -s, -f "$work/$cluster-disk-$n-%g" "${1:-1}")]
${with_keys:+state-dir: $work/state-$n}
${2:-}
END
    done
}

await_nodes() { # NUMBER...
    local n
    for n; do expect "$cluster-$n answers" curl -fsS --noproxy '*' -m 5 "http://$network.$n:7480/healthz"; done
}

kill_nodes() { # NUMBER...
    stop KILL "${@/#/$cluster-}"
}

# --- clusters ---

await_all() { # NODES
    # shellcheck disable=SC2046 # a list of numbers
    await_nodes $(seq "$1")
    MIRACH_ENDPOINT=$(seq -s, -f "$network.%g:7480" "$1")
    export MIRACH_ENDPOINT
}

form() { # NODES [OPTION...]
    await_all "$1"
    cli cluster init --endpoint "$MIRACH_ENDPOINT" "${@:2}" >answer 2>&1 || fail "$(cat answer)"
}

form_closed() { # NODES [OPTION...]: also logs in
    local n
    await_all "$1"
    export MIRACH_LOGIN=$work/login
    await "$mirach" cluster init "${@:2}" --endpoint "unix:$work/state-1/admin.sock"
    for n in $(seq 2 "$1"); do printed $((n - 1)) --endpoint "unix:$work/state-$n/admin.sock"; done
    await "$mirach" user add alice --role admin --for 30d --endpoint "unix:$work/state-1/admin.sock"
    printed 1
}

use_wide_volumes() { # POOL: new volumes lie in all of its groups, as they do anyway before 0.7.0
    [[ $("$mirach" pool set --help) != *--stripes* ]] || cli pool set "$1" --stripes 64 >/dev/null
}

gateway() { # NAME [SETTING [MORE_ADDRESSES]]
    cat >"$1.yaml" <<END
name: $1
endpoints: [$MIRACH_ENDPOINT]
listen: [unix://$work/$1.sock${3:+, $3}]
state-dir: $work/state-$1
${2:-}
END
    serve "$1" "$mirach" gateway start --config "$1.yaml"
}

admit_gateway() { # NAME [OPTION...]
    await "$mirach" gateway add "$@"
    printed 1 --config "$1.yaml"
}

await_gateways() { # HOW_MANY
    expect "gateways that are up: $1" holds gateways "map(select(.state == \"UP\")) | length == $1"
}

closed_cluster() { # PLACEMENT_GROUPS [MORE_ADDRESSES [NODE_SETTING]]: with the gateway "closed"; '' for the default groups
    with_keys=yes three_nodes 1 "${3:-}"
    form_closed 3 ${1:+--placement-groups "$1"}
    gateway closed '' "${2:-}"
    admit_gateway closed
    # shellcheck disable=SC2016 # that shell expands it
    await sh -c '"$0" gateway ls -o json | grep \"UP\"' "$mirach"
}

# The store "local" is the folder "store". The backup worker needs "backups: {keys: $work/keys}".
set_up_backups() {
    cli backup-store add local "$work/store" >answer 2>&1
    cli key create --project default --keys keys >answer 2>&1
    cp -a keys safe
    cli key check "$(basename keys/*.key .key)" --keys safe >answer 2>&1
}
