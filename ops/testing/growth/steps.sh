# shellcheck shell=bash
# Clusters whose nodes come and go, and guests that know every block. Set $root and $network first.
# Env: LIMIT=300 seconds for each wait; MIRACH, another build's bin/mirach.
# shellcheck source=bench/clusters.sh
. "${root:?}/bench/clusters.sh"
mirach=$(realpath "${MIRACH:-$root/ops/bin/mirach}")
limit=${LIMIT:-300}
asked=${network:?}.1:7480
pids=() guests=()
declare -A mib
cd "$work" || exit

finish() {
    local code=$? subject
    set +e
    if ((code)); then
        for subject in status pgs disks levelling; do ask "$subject" >"$subject.json" 2>&1; done
    fi
    {
        jobs -p | xargs -r kill -KILL
        wait
        umount disk-*
    } 2>/dev/null
    if ((code)); then say "FAILED; logs and the last answers are in $work"; else rm -rf "$work"; fi
}
trap finish EXIT

say() {
    printf '%4d s  %s\n' "$SECONDS" "$*"
}

fail() {
    say "$@" >&2
    exit 1
}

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
    start node "node-$1" <<END
http-address: $network.$1:7480
native-address: $network.$1:7481
raft-address: $network.$1:7482
$(cat)
END
    pids[$1]=$!
}

await_nodes() { # NUMBER...
    local n
    for n; do expect "node-$n answers" curl -fsS --noproxy '*' -m 5 "http://$network.$n:7480/healthz"; done
}

kill_nodes() { # NUMBER...
    local n
    for n; do kill -KILL "${pids[n]}"; done
    for n; do
        wait "${pids[n]}" || true
        unset "pids[n]"
    done
} 2>/dev/null

form() { # NODES [OPTION...]
    # shellcheck disable=SC2046 # a list of numbers
    await_nodes $(seq "$1")
    MIRACH_ENDPOINT=$(seq -s, -f "$network.%g:7480" "$1")
    cli cluster init --endpoint "$MIRACH_ENDPOINT" "${@:2}" >/dev/null
}

whole() { # PLACEMENT_GROUPS
    ask pgs >pgs.json || return
    jq -er --argjson count "$1" 'map(select(.state != "HEALTHY" or .move != null).id) as $others
        | "\(length - 1) groups; moving or not healthy: \($others)", (length == $count + 1 and $others == [])' pgs.json
}

check_processes() {
    local n
    [ ! -e client-error ] || fail "a client saw an error: $(cat client-error)"
    for n in "${!pids[@]}"; do
        kill -0 "${pids[n]}" 2>/dev/null || fail "node-$n has ended: $(tail -n 5 "node-$n.log")"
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

# --- moves ---

has_moved() { # VOLUME
    holds "volumes/$1/move" 'tojson, .state == "DONE"'
}

copies_were_equal() {
    ! grep ' ERROR .* differ in block ' node-*.log || fail "a move's copy differed from its original"
}

# --- guests ---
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
