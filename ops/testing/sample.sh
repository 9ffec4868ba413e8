# shellcheck shell=bash disable=SC2034,SC2154 # the variables are those of clusters.sh
# A cluster of three nodes that a release's own build runs and fills. The folder 'images' has what each volume and snapshot must hold.
# Source clusters.sh and set $release first. Needs qemu-io and python3; from level 6 also vault.
mirach=$("${root:?}/ops/testing/released" "${release:?}")/bin/mirach
level=$(git -C "$root" grep -h 'NEWEST = ' "$release" -- '*/ClusterLevel.java' | tr -dc 0-9) || level=0
# shellcheck source=ops/testing/encryption/cluster.sh
((level < 6)) || . "$root/ops/testing/encryption/cluster.sh"
hosts=nqn.2026-01.com.example

uri() { # VOLUME
    echo "nbd+unix:///$1?socket=$work/open.sock"
}

write() { # VOLUME NUMBER: large, small, unaligned and zeroing writes
    local target
    for target in "$(uri "$1")" "images/$1"; do
        qemu-io -f raw -c "write -P $2 $(($2 * 256))k 512k" -c "write -P 1$2 $((4096 + $2 * 4))k 4k" \
            -c "write -P 2$2 $(($2 * 512)) 512" -c "write -z -u $(($2 * 256 + 64))k 64k" "$target" >answer
    done
}

snapshot() { # NAME
    cli snapshot create "db@$1"
    cp images/db "images/db@$1"
}

check_key() {
    cp -aT keys saved-keys
    cli key check "$key" --keys saved-keys
}

map_host() { # NAME [JSON_FIELDS]
    post 'volumes/shared/hosts?wait=60s' "{\"host\": \"$hosts:$1\", \"gateways\": [\"open\"], \"mode\": \"SHARED\"${2:+, $2}}"
}

reserve() { # NAME KEY
    map_host "$1"
    "$root/ops/testing/nvme-host" "$network.1:4420" "$(jq -r .subsystem answer)" "$hosts:$1" reserve "$2"
}

# Level 3 added authentication, and the encrypted projects of level 6 need it.
is_closed() {
    ((level == 3 || level >= 6))
}

start_sample_node() { # NUMBER [LIMIT]
    start_node "$1" <<END
data-dirs: [$work/node-$1-dir-1]
limits: {raft-log: 16MiB${2:+, $2}}
$(! is_closed || echo "state-dir: $work/state-$1")
$( ((level < 6)) || echo "transit: {address: '$VAULT_ADDR', token-file: $work/node.token}")
END
}

form_sample() {
    ((level < 6)) || start_vault
    for n in 1 2 3; do start_sample_node $n; done
    if is_closed; then
        form_closed 3 --placement-groups 2
        token=$(cli token create script --role admin)
    else
        form 3 --placement-groups 2
    fi
    mkdir -m 700 keys store other-store images
    if ((level >= 4)); then
        gateway open "$(printf 'auto-attach: true\nbackups: {keys: %s}' "$work/keys")" "nvme://$network.1:4420"
    else
        gateway open 'auto-attach: true'
    fi
    if is_closed; then
        rights=(--project '*')
        ((level < 4)) || rights=(--backups)
        admit_gateway open "${rights[@]}"
    fi
    expect "the gateway is up" holds gateways 'any(..; . == "UP")'
    if ((level >= 4)); then
        cli backup-store add local "$work/store"
        cli key create --project default --keys keys
        key=$(basename keys/*.key .key)
        check_key
    fi
}

add_volumes() {
    cli volume create db --size 8MiB
    truncate -s 8M images/db
    write db 1
    snapshot first
    cli snapshot protect db@first
    cli volume export db@first first.mbk
    ((level < 4)) || cli backup schedule db --to local --every 1d --keep 30d
    cli volume clone db@first clone
    cp images/db images/clone
    write clone 2
    if ((level >= 5)); then
        # It rests on the layer of db@first.
        cli snapshot create db@same
        cli volume clone db@same twin
        cp images/db images/twin
        write twin 5
    fi
    if ((level >= 1)); then
        # A receipt, a new name, and a deleted snapshot that a clone still reads.
        write db 6
        cli snapshot create db@deferred
        ask volumes/db/clones -H 'Idempotency-Key: sample' -H 'Content-Type: application/json' \
            -d '{"name": "unnamed", "snapshot": "deferred"}' >answer
        cp images/db images/renamed
        cli volume rename unnamed renamed
        cli snapshot rm db@deferred --deferred
    fi
    write db 3
    snapshot second
    cli volume export db@second second.mbk --from first
    if ((level >= 5)); then
        cli key rotate "$key" --keys keys
        check_key
    fi
    if ((level >= 4)); then
        if ((level >= 5)); then cli backup create db; else cli backup now db; fi
        cli backup schedule db --off
    fi
}

add_what_level_5_has() {
    cli volume create shared --size 8MiB --tag backup=gold
    ((level >= 7)) || cli volume set shared --strict-reads=on
    cli backup-store add other "$work/other-store"
    cli backup policy set gold --tag backup=gold --to other --every 1d --keep 30d
    expect "the policy has made a backup" compgen -G 'other-store/*/published/1'
    deleted=()
    ((level < 6)) || deleted=(--keep-deleted 30d)
    cli backup policy set gold --tag backup=gold --to other --every 1d --keep 7d "${deleted[@]}" --yes
    map_host secret '"secret": "DHHC-1:00:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAACtVQoZ:"'
    reserve a 0xa
}

add_what_level_6_has() {
    # A volume that has moved, and a pool that has gone.
    cli pool create leaving --placement-groups 1
    expect "the pool is ready" whole 3
    cli volume create moved --size 8MiB --pool leaving
    truncate -s 8M images/moved images/secret
    write moved 7
    cli volume move moved --pool default --wait
    write moved 8
    cli pool remove leaving
    expect "the pool has gone" whole 2

    cli project set bank
    cli master-key create bank
    cli master-key check bank
    cli project set bank --encrypt
    cli volume create secret --size 8MiB --project bank
    write secret 9
    # The test unwraps with it, in Vault's place.
    master=$(ask master-keys | jq -r '.[0].name')
    ask_vault "transit/keys/$master/config" '{"exportable": true}' >answer
    curl -sS -H "X-Vault-Token: $root_token" "$VAULT_ADDR/v1/transit/export/encryption-key/$master/1" | jq -jer '.data.keys["1"]' >master.aes

    # Nothing listens there, so its test fails. It stays saved.
    echo "http://$network.9:9/hook" >hook.url
    cli alert add webhook --name chat --url-file hook.url || true
    expect "the alert target is saved" holds alert-targets 'any(..; . == "chat")'
}

fill_sample() {
    form_sample
    add_volumes
    ((level < 5)) || add_what_level_5_has
    ((level < 6)) || add_what_level_6_has
    # A node that is stopped flushes its store. What is written afterwards is only in the logs.
    for n in 1 2 3; do
        stop TERM node-$n
        start_sample_node $n
    done
    await_nodes 1 2 3
    expect "all groups are healthy" whole 2
    write db 4
    if ((level >= 5)); then
        reserve b 0xb
        expect "the restarts are events" holds events 'any(..; . == "NODE_RESTARTED")'
    fi
}

falls_behind() {
    local target byte=$((1 + RANDOM % 255))
    for target in "$(uri bulk)" images/bulk; do qemu-io -f raw -c "write -P $byte 0 16M" "$target"; done
    holds pgs 'any(.[].members[]; .needsBackfill)'
}

# Node 2 ends in the middle of one group's backfill, and then misses entries of all groups, the meta group among them.
leave_behind() {
    post volumes '{"name": "bulk", "sizeBytes": 16777216, "extentBytes": 16777216, "strictReads": false}'
    truncate -s 16M images/bulk
    stop TERM node-2
    expect "a log has left node-2 behind" falls_behind
    start_sample_node 2 'backfill-rate: 1MiB'
    expect "its backfill has begun" grep -q 'bringing up' node-2.log
    sleep 2
    stop TERM node-2
    ! grep ' is whole ' node-2.log || fail "the backfill has ended too soon"
    ((level >= 4)) || jq -e '.imports != {}' node-2-dir-1/store/groups.json >/dev/null || fail "node-2 has no import"
    write db 7
    snapshot deleted
    write db 8
    snapshot third
    cli volume clone db@third late
    cp images/db images/late
    write late 9
    cli snapshot rm db@deleted
    rm images/db@deleted
}
