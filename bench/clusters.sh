# shellcheck shell=sh
# What the scripts here share: clusters of three nodes and a gateway on this machine, and fio's load on them.
# The functions run in $work. That folder and all that they start are removed at the end.
mirach=$(cd "$(dirname "$0")" && pwd -P)/../ops/bin/mirach
[ -z "${MIRACH:-}" ] || mirach=$(realpath "$MIRACH")
hertz=$(getconf CLK_TCK)
work=$(mktemp -d)
started=
unset MIRACH_TOKEN MIRACH_CA

# For jq. `ratios` compares round with round, and gives the median and the range.
# shellcheck disable=SC2016,SC2034 # the scripts give it to jq
statistics='
    def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
    def cents: . * 100 | round / 100;
    def ratios($own; $other; figure): [range($own | length) | ($own[.] | figure) / ($other[.] | figure)]
        | "\(median | cents) (\(min | cents)-\(max | cents))";'

cleanup() {
    # shellcheck disable=SC2086 # a list of numbers
    [ -z "$started" ] || kill $started 2>/dev/null || true
    wait
    rm -rf "$work"
}
trap cleanup EXIT
trap 'exit 130' INT TERM

require() { # PROGRAM...
    for program in "$@"; do
        command -v "$program" >/dev/null || { echo "$program is not installed" >&2 && exit 2; }
    done
    "$mirach" --version >/dev/null # It may have to build.
}

serve() { # NAME COMMAND...; NAME is a kind of server, perhaps with a dash and a number
    name=$1
    shift
    "$@" >"$name.log" 2>&1 &
    started="$! $started"
    echo "/proc/$!/stat" >>"${name%-*}.stats"
}

start() { # node|gateway NAME; its configuration comes on standard input
    { echo "name: $2" && cat; } >"$2.yaml"
    # shellcheck disable=SC2046 # they are words
    serve "$2" $([ "$1" != node ] || echo "${UNDER:-}") "$mirach" "$1" start --config "$2.yaml"
}

await() { # COMMAND...
    for _ in $(seq 120); do
        "$@" >answer 2>&1 && return
        sleep 1
    done
    echo "gave up on '$*': $(cat answer)" >&2
    exit 1
}

nodes() { # KIND NETWORK [DATA_DIRS [SETTING]]
    for n in 1 2 3; do
        start node "$1-$n" <<END
data-dirs: [$(for dir in $(seq "${3:-1}"); do echo "$work/$1-disk-$n-$dir"; done | paste -sd,)]
${4:-}
$([ "$1" != closed ] || echo "state-dir: $work/state-$n")
http-address: $2.$n:7480
native-address: $2.$n:7481
raft-address: $2.$n:7482
END
    done
    for n in 1 2 3; do await curl -fs --noproxy '*' "http://$2.$n:7480/healthz"; done
    export MIRACH_ENDPOINT="$2.1:7480,$2.2:7480,$2.3:7480"
}

gateway() { # KIND [SETTING [MORE_ADDRESSES]]
    start gateway "$1" <<END
endpoints: [$MIRACH_ENDPOINT]
listen: [unix://$work/$1.sock${3:+, $3}]
state-dir: $work/state-$1
${2:-}
END
}

gateway_is_up() {
    "$mirach" gateway ls -o json | grep -q '"UP"'
}

leaders_are_spread() { # All groups are healthy, and no node leads much more than a third. Group 0 is the metadata.
    "$mirach" pg ls -o json | jq -er --argjson all "${PGS:-8}" '
        [.[] | select(.id > 0 and .state == "HEALTHY") | .leader | values] | group_by(.) | map(length)
        | "the nodes lead \(join(" + ")) placement groups", (select(add < $all or max > ($all * 3 / 8 | ceil)) | false)'
}

printed() { # NUMBER ARGS...: runs that one of the commands in the last answer
    words=$(sed -n 's/^mirach //p' answer | sed -n "$1p")
    shift
    # shellcheck disable=SC2086 # they are words
    "$mirach" $words "$@" >/dev/null
}

closed_cluster() { # NETWORK PLACEMENT_GROUPS [MORE_ADDRESSES]; with a gateway, and logged in; '' for the default groups.
    # $node_setting goes into the nodes' configuration.
    nodes closed "$1" 1 "${node_setting:-}"
    export MIRACH_LOGIN="$work/login"
    await "$mirach" cluster init ${2:+--placement-groups "$2"} --endpoint "unix:$work/state-1/admin.sock"
    printed 1 --endpoint "unix:$work/state-2/admin.sock"
    printed 2 --endpoint "unix:$work/state-3/admin.sock"
    await "$mirach" user add bench --role admin --endpoint "unix:$work/state-1/admin.sock"
    printed 1
    gateway closed '' "${3:-}"
    await "$mirach" gateway add closed
    printed 1 --config closed.yaml
}

ticks() { # KIND: CPU time of its servers so far
    xargs sed 's/^.*) //' <"$1.stats" | awk '{ sum += $12 + $13 } END { print sum }'
}

work_ticks() { # KIND: the same without Java's compilers, which are busy for minutes after a start
    compilers=$(sed 's/stat$/task/' "$1.stats" | xargs -I{} find {} -maxdepth 2 -name stat 2>/dev/null |
        xargs grep -sh '(C[12] CompilerThre)' | sed 's/^.*) //' | awk '{ sum += $12 + $13 } END { print sum }') || true
    echo $(($(ticks "$1") - compilers))
}

reversed() { # WORDS
    echo "$1" | tr ' ' '\n' | tac
}

# A job is fio's MODE:SIZE:DEPTH. The depth 1x32 means depth 1 on each of the 32 small volumes.
workload() { # JOB: in words
    echo "$1" | sed '/^rand/!s/^/sequential /; s/^rand/random /; s/:/, /; s/k:/ KiB, depth /; s/x32/ on each of 32 volumes/'
}

engine() { # KIND VOLUME: fio's options
    if [ -f "$1.engine" ]; then tr -d '\r' <"$1.engine"; else echo "--ioengine=nbd --uri=nbd+unix:///$2?socket=$1.sock"; fi
}

load() { # KIND JOB ARGS...: a line of JSON; times are in microseconds, and CPU includes fio's
    load_volume measured "$@"
}

# shellcheck disable=SC2046 # the engine's options are words
load_volume() { # VOLUME KIND JOB ARGS...
    loaded=$1 target=$2 mode=${3%%:*} rest=${3#*:}
    shift 3
    if [ "$rest" = "${rest%x32}" ]; then
        section=job
        set -- $(engine "$target" "$loaded") "$@"
    else
        section=global rest=${rest%x32}
        # The offsets keep the jobs apart on a server that has only one volume.
        for small in $(seq 0 31); do
            set -- "$@" --name=job $(engine "$target" "small$small") --offset=$((8 * small))m --size=8m --group_reporting
        done
    fi
    before=$(ticks "$target")
    fio --name=$section --size=1g --refill_buffers --norandommap --randrepeat=0 --rw="$mode" --bs="${rest%:*}" \
        --iodepth="${rest#*:}" --lat_percentiles=1 --unified_rw_reporting=mixed --output-format=json "$@" >report
    sed -n '/^{/,$p' report | jq -c --argjson servers "$((($(ticks "$target") - before) * 1000000 / hertz))" '
        .jobs[0] | ((.usr_cpu + .sys_cpu) * .job_runtime * 10) as $fio | .mixed
        | {rate: .iops, cpu: (($servers + $fio) / .total_ios), p99: (.lat_ns.percentile["99.000000"] / 1000),
            p999: (.lat_ns.percentile["99.900000"] / 1000), longest: (.lat_ns.max / 1000), requests: .total_ios, bytes: .io_bytes}'
}

fill() { # KIND
    load "$1" write:128k:16 >/dev/null
}

small_volumes() { # KIND; its gateway is up
    seq 0 31 | xargs -P4 -I{} "$mirach" volume create small{} --size 256MiB >/dev/null
    seq 0 31 | xargs -P4 -I{} "$mirach" attach small{} --gateway "$1" >answer 2>&1 || { cat answer >&2 && exit 1; }
    load "$1" write:1m:1x32 >/dev/null
}

volume() { # KIND
    await "$mirach" volume create measured --size 1GiB
    await "$mirach" attach measured --gateway "$1"
    fill "$1"
}
