# shellcheck shell=bash
# What the benchmarks share: a cluster of three nodes and a gateway, and fio's load on it.
# A KIND is the name of a cluster and of its gateway, or of another NBD server.
shopt -s inherit_errexit
# shellcheck source=ops/testing/clusters.sh
. "${BASH_SOURCE%/*}/../ops/testing/clusters.sh"
cluster=open bulky='*-disk-* *.img image.* store plain copy'

# The build that BEFORE names, for comparison.
earlier=${BEFORE:+$(realpath "$BEFORE")}
[ -z "$earlier" ] || "$earlier" --version >/dev/null

# Standard output is for the figures.
say() { :; }

numbers() { # WORD...: each must be a positive number
    local word
    for word; do [[ $word =~ ^[1-9][0-9]*$ ]] || usage; done
}

open_cluster() { # PLACEMENT_GROUPS [DATA_DIRS [NODE_SETTING]]; '' for the default groups
    three_nodes "${@:2}"
    form 3 ${1:+--placement-groups "$1"}
    gateway "$cluster"
}

attached_volume() { # NAME SIZE [OPTION...]
    await "$mirach" volume create "$1" --size "${@:2}"
    await "$mirach" attach "$1" --gateway "$cluster"
}

leaders_are_spread() { # All groups are healthy, and no node leads much more than a third. Group 0 is the metadata.
    "$mirach" pg ls -o json | jq -er --argjson all "${PGS:-8}" '
        [.[] | select(.id > 0 and .state == "HEALTHY") | .leader | values] | group_by(.) | map(length)
        | "the nodes lead \(join(" + ")) placement groups", (select(add < $all or max > ($all * 3 / 8 | ceil)) | false)'
}

reversed() { # WORDS
    echo "$1" | tr ' ' '\n' | tac
}

# A job is fio's MODE:SIZE:DEPTH. The depth 1x32 means depth 1 on each of the 32 small volumes.
workload() { # JOB: in words
    echo "$1" | sed '/^commits$/c eight random writes of 4 KiB, then a flush
        /^rand/!s/^/sequential /; s/^rand/random /; s/:/, /; s/k:/ KiB, depth /; s/x32/ on each of 32 volumes/'
}

engine() { # KIND VOLUME: fio's options
    if [ -f "$1.engine" ]; then tr -d '\r' <"$1.engine"; else echo "--ioengine=nbd --uri=nbd+unix:///$2?socket=$1.sock"; fi
}

load() { # KIND JOB ARGS...: a line of JSON; times are in microseconds, and CPU includes fio's
    load_volume measured "$@"
}

# shellcheck disable=SC2046 # the engine's options are words
load_volume() { # VOLUME KIND JOB ARGS...
    local loaded=$1 target=$2 mode=${3%%:*} rest=${3#*:} section small before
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
