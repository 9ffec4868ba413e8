# shellcheck shell=bash
# Guests that know every block, for the clusters of clusters.sh.
# shellcheck source=ops/testing/clusters.sh
. "${BASH_SOURCE%/*}/clusters.sh"
guests=()
declare -A mib

# A volume has 16 columns: the first 64 KiB of each MiB, the second, and so on. Pass N rewrites column N mod 16,
# and so reaches all the volume's groups. Each block has its offset and its pass; the fill counts as pass 0.

run_fio() { # VOLUME OPTION...
    timeout -s KILL "$limit" fio --thread --ioengine=nbd --uri="nbd+unix:///$1?socket=$work/open.sock" \
        --bs=64k --iodepth=8 --verify=pattern --verify_fatal=1 --verify_state_save=0 "${@:2}" >"fio-$1.log" 2>&1 && return
    echo "fio on $1 ended with $?: $(head -n 20 "fio-$1.log")" | tee client-error >&2
    return 1
}

column_job() { # VOLUME read|write PASS: fio's options
    local offset=$((($3 + 16) % 16 * 64))
    printf ' %s' "--name=$2-$3" "--rw=$2:960k" "--offset=${offset}k" "--size=$((mib[$1] * 1024 - offset))k" \
        "--io_size=$((mib[$1] * 64))k" "--verify_pattern=$(pattern "$1" $(($3 > 0 ? $3 : 0)))" --stonewall
}

pattern() { # VOLUME PASS
    printf '0x7f%02x%04x%%o' "'$1" "$2"
}

rewrite() { # VOLUME RATE: each pass reads what it will overwrite, and then what it wrote
    local pass
    pass=$(passes "$1")
    until [ -e stop ]; do
        pass=$((pass + 1))
        # shellcheck disable=SC2046 # they are words
        run_fio "$1" $(column_job "$1" read $((pass - 16))) $(column_job "$1" write $pass) --rate=",$2" || return
        echo $pass >>"$1.passes"
    done
}

passes() { # VOLUME
    wc -l <"$1.passes"
}

start_guest() { # VOLUME MIB RATE [OPTION...]; volumes differ in their first letter
    mib[$1]=$2
    cli volume create "$1" --size "$2MiB" "${@:4}" >/dev/null
    cli attach "$1" --gateway open >/dev/null
    run_fio "$1" --name=fill --rw=write --size="$2m" --rate=24m --do_verify=0 --verify_pattern="$(pattern "$1" 0)"
    say "volume $1 is filled with $2 MiB"
    : >"$1.passes"
    resume_guest "$1" "$3"
}

resume_guest() { # VOLUME RATE
    rm -f stop
    rewrite "$1" "$2" &
    guests+=($!)
}

verify_all() {
    local guest volume last pass
    touch stop
    for guest in "${guests[@]}"; do wait "$guest"; done
    guests=()
    for volume in "${!mib[@]}"; do
        last=$(passes "$volume")
        # shellcheck disable=SC2046 # they are words
        run_fio "$volume" $(for pass in $(seq $((last - 15)) "$last"); do column_job "$volume" read "$pass"; done)
        say "every block of volume $volume is right after $last passes"
    done
    check_processes
}
