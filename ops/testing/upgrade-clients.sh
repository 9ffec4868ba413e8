# shellcheck shell=bash disable=SC2034,SC2154 # the variables are those of ops/testing/upgrade
# The clients of ops/testing/upgrade: its load, the data that it adds at each stage, and the checks of that data.
HOST_NQN=nqn.2026-01.com.example:upgrade

uri() {
    echo "nbd+unix:///$1?socket=$dir/nbd.sock"
}

# As a guest does: through QEMU, which waits for a gateway that restarts. Each pass writes other bytes, and reads them.
start_load() {
    local pace=(--size=4m --rate_iops='60,30')
    ((!light)) || pace=(--size=2m --rate_iops='30,15')
    qemu-storage-daemon --daemonize --pidfile "$dir/qemu.pid" \
        --blockdev "driver=nbd,node-name=disk,server.type=unix,server.path=$dir/nbd.sock,export=demo,reconnect-delay=300" \
        --nbd-server "addr.type=unix,addr.path=$dir/qemu.sock" --export type=nbd,id=demo,node-name=disk,writable=on
    for ((pass = 1; ; pass++)); do
        [ ! -e enough ] || break
        fio --name=load --thread --ioengine=nbd --uri="nbd+unix:///disk?socket=$dir/qemu.sock" --rw=randwrite \
            --bssplit=4k/90:128k/10 --iodepth=4 "${pace[@]}" --randrepeat=0 --randseed=$pass --verify=pattern \
            --verify_pattern="$(printf '0x7%07x' $pass)%o" --verify_fatal=1 --write_lat_log="pass-$pass" --log_unix_epoch=1 \
            --output-format=json --output="pass-$pass.json"
    done >load.log 2>&1 &
    load=$!
}

# A wait for the start of the only gateway is told apart.
judge_load() {
    local writes waited restart
    writes=$(sed -sn '/^{/,$p' pass-*.json | jq -s 'map(.jobs[0].write.total_ios) | add')
    read -r waited restart < <(awk -F '[, ]+' '
        FILENAME == "gateway-away" { killed[NR] = $1; serves[NR] = $2; next }
        {
            away = 0
            for (n in killed) away = away || ($1 >= killed[n] && $1 - $2 / 1e6 <= serves[n])
            if ($2 > most[away]) most[away] = $2
        }
        END { printf "%.1f %.1f\n", most[0] / 1e9, most[1] / 1e9 }' gateway-away pass-*_lat.*.log)
    slowest_requests demo gateway.log
    say "no error in $writes writes; the longest request took $waited s, or $restart s while the gateway was replaced"
    ((light || ${waited%.*} < 3)) || fail "the guest has waited $waited s"
}

# write VOLUME: large, small, unaligned and zeroing writes; the same to the file that says what it must hold.
write() {
    local commands=() bytes size target
    bytes=$(stat -c %s "expected/$1")
    local places=$((bytes * 3 / 4 / 4096))
    for size in $((bytes * 3 / 16)) $((bytes / 16)) 128k 4k 4k 4k 512; do
        commands+=(-c "write -P $((1 + RANDOM % 255)) $((RANDOM % places * 4096)) $size")
    done
    commands+=(-c "write -z -u $((RANDOM % places * 4096)) 256k")
    for target in "$(uri "$1")" "expected/$1"; do
        qemu-io -f raw "${commands[@]}" "$target" >>commands.log
    done
}

snapshot() {
    api POST "/v1/volumes/$1/snapshots" "{\"name\": \"$2\"}"
    cp "expected/$1" "expected/$1@$2"
}

add_data() {
    local name=v$((++sets)) bytes=$(((light ? 4 : 16) << 20))
    api POST "/v1/projects/$name" '{"maxVolumes": 7}'
    api POST /v1/volumes "{\"name\": \"$name\", \"sizeBytes\": $bytes, \"extentBytes\": $((bytes / 16)), \"strictReads\": false,
        \"labels\": {\"project\": \"$name\", \"tags\": {\"set\": \"$name\"}}}"
    truncate -s $bytes "expected/$name"
    write "$name"
    snapshot "$name" merged
    write "$name"
    snapshot "$name" kept
    write "$name"
    for clone in "$name-clone" "$name-trashed"; do
        api POST "/v1/volumes/$name/clones" "{\"name\": \"$clone\", \"snapshot\": \"kept\"}"
        cp "expected/$name@kept" "expected/$clone"
    done
    api DELETE "/v1/volumes/$name-trashed"
    mv "expected/$name-trashed" trashed/
    write "$name-clone"
    api POST "/v1/volumes/$name/schedule" '{"schedule": {"rules": [{"everyMs": 3600000, "keepMs": 86400000}]}}'
    # At the merge rate of this cluster, this goes on while the next nodes are replaced.
    api DELETE "/v1/volumes/$name/snapshots/merged"
    rm "expected/$name@merged"
    api POST /v1/tokens "{\"name\": \"user-$name\", \"role\": \"project-user\", \"projects\": [\"$name\"]}"
    jq -er .token answer >"token-$name"
    change_pooled_data
}

# The volume "saved" is backed up, and "mapped" is written over NVMe/TCP. Both are in the second pool.
# Also with --light, "saved" gets writes of the largest size, and enough of them to fill segments of the log.
add_pooled_data() {
    local name
    api POST /v1/pools '{"name": "second", "settings": {"placementGroups": 2, "maxBytes": 1073741824}}'
    await_view "the pool is ready" /v1/pools/second .ready
    for name in saved mapped; do api POST /v1/volumes "{\"name\": \"$name\", \"sizeBytes\": 16777216, \"pool\": \"second\"}"; done
    truncate -s 16M expected/saved
    api POST '/v1/volumes/mapped/hosts?wait=60s' "{\"host\": \"$HOST_NQN\", \"gateways\": [\"gateway\"]}"
    subsystem=$(jq -r .subsystem answer)
    api POST /v1/backup-stores "{\"name\": \"local\", \"address\": \"$dir/store\"}"
    must "$old" key create --project default --keys keys
    must "$old" key check "$(basename keys/*.key .key)" --keys keys
    api POST /v1/backup-schedules '{"volumes": ["saved"], "store": "local", "rules": [{"everyMs": 86400000, "keepMs": 2592000000}]}'
    api GET /v1/backup-chains
    chain=$(jq -r '.[0].id' answer)
    await_view "the schedule has made a backup" "/v1/backup-chains/$chain" '.newest != null and (.backingUp | not)'
}

nvme() {
    "$ops/testing/nvme-host" "$nvme_address" "$subsystem" $HOST_NQN "$@"
}

# So each backup of the chain is made by another mix of releases.
change_pooled_data() {
    local written_ms
    printf '%4096d' $RANDOM | tee -a mapped.raw | nvme write "$blocks"
    blocks=$((blocks + 1))
    write saved
    written_ms=$(date +%s%3N)
    api POST "/v1/backup-chains/$chain/backups"
    await_view "a backup has the last writes" "/v1/backup-chains/$chain" ".newest.takenAtMs >= $written_ms and (.backingUp | not)"
    backup=$(jq .newest.number answer)
}

check_pooled_data() {
    local name=restored-$backup
    await_view "the pool is as it was made" /v1/pools/second '.placementGroups == 2 and .maxBytes == 1073741824'
    await_view "its volumes are in it" /v1/volumes 'map(select(.pool == "second").name) | contains(["saved", "mapped"])'
    nvme read "$blocks" | cmp -s - mapped.raw || fail "the NVMe/TCP host does not read what it wrote"
    await_view "the backup schedule is there" "/v1/backup-chains/$chain" '.rules[0].keepMs == 2592000000 and .problem == null'
    api POST /v1/restores "{\"store\": \"local\", \"source\": \"saved\", \"number\": $backup, \"name\": \"$name\"}"
    await_view "the backup is restored" "/v1/restores/$(jq .id answer)" '.state == "DONE"'
    cp expected/saved "expected/$name"
}

check_blocks() {
    local file
    for file in expected/*; do
        qemu-img compare -q -f raw -F raw "$file" "$(uri "${file#*/}")" || fail "${file#*/} is not what was written"
    done
}

# Each can change its own volume, and cannot see another.
check_tenants() {
    local set token
    for ((set = 1; set <= sets; set++)); do
        token=$(cat "token-v$set")
        api POST "/v1/volumes/v$set/snapshots" "{\"name\": \"by-tenant-$SECONDS\"}"
        await_that "a tenant is answered" answers GET "/v1/volumes/v$((set % sets + 1))"
        [ "$code" = 404 ] || fail "the tenant of v$set gets $code for another's volume"
    done
}

check_data() {
    check_pooled_data
    check_blocks
    check_tenants
    await curl -fsS -m 100 --unix-socket state-1/admin.sock http://localhost/v1/audit
    jq -e 'any(.[].event; .target == "v1" and (tojson | contains("create-volume")))' answer >/dev/null ||
        fail "the audit log has lost the creation of v1: $(cat answer)"
    await_view "all quotas are there" /v1/projects "map(select(.quota.maxVolumes == 7)) | length == $sets"
    await_view "all schedules and tags are there" /v1/volumes \
        "map(select(.schedule.rules[0].keepMs == 86400000 and .labels.tags.set == .name)) | length == $sets"
    ! compgen -G 'node-*/raft/[lr]*-*-*' >answer || fail "a replica was quarantined: $(cat answer)"
}
