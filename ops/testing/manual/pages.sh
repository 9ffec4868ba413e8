# The manual's blocks, and what each takes for granted. 'run' finds a block of the current page by a pattern for grep.
# 'swap' fills in a placeholder, or says why a command differs from the printed one.
# A part needs only first_parts, unless its comment names another.
# shellcheck shell=bash disable=SC2016,SC2029,SC2034,SC2164,SC2317 # run evaluates the code; check reads the lists, and ends at any error
first_parts=(installation start_servers first_site)
parts=(dev_cluster volume_pages snapshot_page export_files hypervisor_pages encrypted_projects monitoring_pages api_pages
    platform_pages security_page worker key_page backup_pages second_site disaster_pages disk_page node_page recovery_page pool_page)

state='state-dir: /var/lib/mirach/node'
disks=('data-dirs: [/var/lib/mirach/disk, /var/lib/mirach/nvme]' 'device-classes: {/var/lib/mirach/nvme: nvme}')

installation() {
    page install
    install_stand_ins
    userdel mirach || true
    tar -cC /distribution --exclude ./archive --exclude ./chaos . | gzip -1 >mirach-0-linux-test.tar.gz
    run 'tar -xzf'
    mkdir /media/safe
}

first_site() {
    page install
    for n in 1 2 3; do configure_node "node-$n" "10.0.0.$n" "$state" "${disks[@]}"; done
    on node-1
    before 'mirach cluster init' 'start_node node-2; start_node node-3; on node-1; await_node'
    before 'mirach node join' 'second=$(token 2) third=$(token); ssh node-2 mirach node join "$second"; on node-3; enter "$third"'
    run 'cluster init'
    on node-1
    await_groups
    # Later disks and nodes would each get groups of their own.
    mirach pool set default --placement-groups "$(ask pgs | jq 'length - 1')"
    configure_gateway hypervisor-1 'unix:///run/mirach/nbd.sock, tcp://10.0.0.4:10809'
    before 'mirach gateway join' 'enter "$(token)"'
    run 'gateway join'
    await_gateway hypervisor-1 UP
}

dev_cluster() {
    on laptop
    page README
    mkdir -p ops/target /tmp/backups
    ln -s /opt/mirach/{bin,conf} ops
    ln -s /opt/mirach ops/target
    mirach dev --detach
    swap 'sudo ops/bin/mirach map' '# needs a kernel with NVMe/TCP:'
    run 'nbdinfo'
    page java-client
    cd ../README
    sed -n '/^```java/,/^```/{/^```/!p}' /checkout/docs/java-client.md >Hello.java
    run 'Hello.java'
    page backup
    run 'backup-store add local'
    mirach dev --stop
}

volume_pages() {
    page volumes
    put_volumes_aside
    run 'volume create vm1'
    volumes vm1
    run 'volume resize'
    run 'volume create video'
    run 'volume create vm4'
    for name in video vm4; do ask "volumes/$name?now=true" -X DELETE; done
    before 'mirach trash purge' 'volumes vm1; ask volumes/vm1 -X DELETE'
    run 'trash ls'
    volumes vm1 golden
    run 'read-iops'
    run 'volume create vm2'
    before 'mirach project rm' 'for name in web1 vm2; do ask "volumes/$name?now=true" -X DELETE; done'
    run 'project set web'
    post volumes/golden/snapshots '{"name": "v1"}'
    run 'volume clone'
    head -c 1M /dev/urandom >disk.raw
    qemu-img convert -O qcow2 disk.raw debian-12.qcow2
    zstd disk.raw
    install -D disk.raw /dev/vg0/disk
    swap HOST node-2
    run 'volume import'
    # Or 40 GiB would go through a pipe.
    mirach volume resize vm5 1MiB --shrink
    run 'volume export'
    zstd -dc vm5.raw.zst | cmp - disk.raw
}

snapshot_page() {
    page snapshots
    put_volumes_aside
    volumes vm1 db-data db-log golden
    run 'snapshot ls'
    run '@nightly'
    mirach attach vm1
    post volumes/vm1/snapshots '{"name": "before-upgrade"}'
    run 'qemu-img convert'
    sleep 1
    swap '--to 15m' '--to 1s'
    before 'mirach snapshot rollback vm1 --to' 'enter vm1'
    run 'snapshot rollback'
    swap '--at 15m' '--at 1s'
    run 'snapshot schedule'
    post volumes/golden/snapshots '{"name": "v1"}'
    run 'snapshot protect'
}

export_files() {
    page export-files
    put_volumes_aside
    volumes vm1
    mirach attach vm1
    before 'mirach snapshot create vm1@monday' 'qemu-io -f raw -c "write 0 1M" "nbd+unix:///vm1?socket=/run/mirach/nbd.sock"'
    run 'snapshot diff'
    run 'import vm1-sunday'
    post volumes/vm1-copy/rename '{"name": "first-copy"}'
    swap HOST node-2
    run 'ssh HOST'
    run 'nbdinfo'
}

hypervisor_pages() {
    page attachments
    put_volumes_aside
    volumes vm1
    run 'attachment ls'
    before 'mirach gateway rm old-host  ' 'lost_gateway'
    before 'mirach gateway rm old-host --force' 'lost_gateway'
    run 'gateway rm'

    page hypervisors
    swap ... '-nodefaults -display none -S -monitor stdio <<<quit'
    run 'qemu-system'
    id libvirt-qemu || useradd --system libvirt-qemu
    run 'client-cert'
    run 'nbdinfo'

    page encryption
    put_volumes_aside
    # The page says to retry it.
    qemu-img() { for _ in 1 2 3 4 5; do command qemu-img "$@" && return; done; }
    run 'volume create'
    run 'qemu-img create'
    qemu-img create -f qcow2 debian-12.qcow2 1M
    run 'qemu-img convert'
}

lost_gateway() {
    start_gateway old-host unix:///run/mirach/nbd.sock
    ssh old-host systemctl kill mirach-gateway
    rm -r /hosts/old-host/var/lib/mirach/*
    await_gateway old-host DOWN
}

start_gateway() { # NAME LISTEN
    mirach gateway add "$1"
    on "$1"
    configure_gateway "$@"
    mirach gateway join "$(token)"
    systemctl restart mirach-gateway
    on node-1
    await_gateway "$1" UP
}

log_in_at_vault() { # POLICY
    unset VAULT_TOKEN
    vault_token "$1" ~/.vault-token
}

encrypted_projects() {
    page encrypted-projects
    put_volumes_aside
    export VAULT_ADDR=https://vault.example.org:8200 VAULT_TOKEN=root
    vault secrets disable transit
    run 'vault policy'
    log_in_at_vault mirach-master-keys
    run 'master-key create'
    head -c 1M /dev/urandom >old.raw
    mirach volume import old.raw old
    run 'old@copy'
    mirach volume export new - --unencrypted | cmp - old.raw
    run 'master-key rotate'
    before 'mirach master-key disable' 'enter bank'
    run 'master-key enable'
    swap certificates 'certificates --now'
    before 'mirach master-key disable' 'enter bank'
    before 'mirach project shred' 'enter bank'
    run 'project shred'
    for name in db new; do mirach volume rm "$name" --with-snapshots --permanent; done
}

monitoring_pages() {
    page alerts
    echo http://localhost:8000/ >hook.url
    before 'mirach alert add mail' 'enter password'
    run 'alert add'
    mirach alert rm mail
    page console
    run 'mirach console'
    page health
    run 'mirach status'
    run 'mirach events'
    page troubleshooting
    run 'mirach advise'
    mkdir /disks/blank
    swap /dev/sdb /disks/blank
    run 'doctor --bundle'
}

api_pages() {
    page http-api
    put_volumes_aside
    # These pages say to add TLS and a token, and curl's exit code says nothing of the answer.
    curl() { command curl --fail-with-body -sS --cacert /tmp/ca.pem -H @/tmp/authorization "${@/#http:/https:}"; }
    mirach ca show --pem >/tmp/ca.pem
    mirach token create "examples-$RANDOM" --role admin --for 1h | sed 's/^/Authorization: Bearer /' >/tmp/authorization
    run 'v1/status'
    volumes old
    swap '"17"' "\"$(ask volumes/old | jq .id)\""
    run 'v1/dry-run'

    page nvme
    start_gateway host7 nvme+plain://10.0.0.7:4420
    swap HOST_NQN nqn.2014-08.org.nvmexpress:uuid:cfd3c74a-74ae-452d-b123-c4e343d14d91
    run 'curl'
    run 'detach db --host'
    ssh host7 systemctl kill mirach-gateway
    mirach gateway rm host7 --force
}

platform_pages() {
    page kubernetes
    run 'project set'
    page proxmox
    run 'project set'
    page openstack
    run 'project set'
    before 'mirach join' 'on compute-1; configure_gateway compute-1 unix:///run/mirach/nbd.sock; enter "$(token)"'
    run 'gateway add'
    on node-1
    volumes volume-old volume-new
    ask volumes/volume-old -X DELETE
    swap OLD old
    swap NEW new
    run 'trash restore'
}

security_page() {
    page security
    before 'mirach login' 'on alice; enter "$(token)"'
    run 'mirach login'
    on node-1
    run 'user add bob'
    run 'token create ci --role'
    # The platforms' pages have used these names.
    swap cinder cinder-2
    swap compute-1 compute-2
    run 'project set cloud'
    run 'access revoke'
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=root -days 3650 \
        -addext keyUsage=critical,keyCertSign -keyout root-key.pem -out root.pem
    run 'openssl req'
    run 'ca rotate'
    swap 812:9c1f... '"$(printed "[0-9]+:[0-9a-f]{64}")"'
    run 'audit verify'
}

worker() {
    page backup
    run 'gateway add backup-1'
    start_worker backup-1 10.0.0.1:7480
    page backup-stores
    run 'backup-store add'
}

# After worker.
key_page() {
    page keys
    put_volumes_aside
    post projects/shop '{}'
    volumes db-data
    swap KEY '$(key)'
    run 'key create --project'
    file_key=$(key)
    export VAULT_ADDR=https://vault.example.org:8200 VAULT_TOKEN=root
    vault secrets disable transit
    run 'vault policy'
    log_in_at_vault mirach-officer
    swap KEY '$(key)'
    run 'key create --volume'
    swap KEY "$file_key"
    run 'key rotate'
    cp "/etc/mirach/keys/$file_key.key" /media/safe
    swap KEY "$file_key"
    run '^mirach key check'
    before 'mirach volume shred' 'enter db-data'
    before 'mirach project shred' 'enter shop'
    run 'volume shred'
    id=$(printed 'erasure-[0-9]+')
    swap erasure-1 "$id"
    swap 'certificate 1' "certificate ${id#*-}"
    run 'key certificate'
}

# After worker.
backup_pages() {
    page backup-schedules
    put_volumes_aside
    mkdir /media/keys
    for project in shop openstack default; do
        post projects/$project '{}'
        mirach key create --project $project --keys /etc/mirach/keys
        cp "/etc/mirach/keys/$(key).key" /media/keys
        mirach key check "$(key)" --keys /media/keys
    done
    default_key=$(key)
    head -c 1M /dev/urandom >/tmp/web-1.raw
    mirach volume import /tmp/web-1.raw web-1
    head -c 12M /dev/urandom | mirach volume import - db-data --size 64MiB
    volumes db-log web-2
    run 'backup create'
    run 'policy ls'

    page openstack
    swap 'openstack volume type' '# needs OpenStack:'
    run 'backup policy'

    page backup
    mirach backup create web-1
    swap '--number 12' '--number 1'
    before 'mirach backup rm paris/web-2' 'enter web-2'
    before 'mirach backup rm paris/web-1' 'enter web-1'
    run 'backup rm'
    run 'backup verify'
    mirach volume rm db-data
    swap '--at 2h' '--at 1s'
    before 'mirach backup restores' 'kill -STOP "$(</run/mirach/mirach-backup.pid)"'
    run 'backup cancel'
    kill -CONT "$(</run/mirach/mirach-backup.pid)"
    install -d -o mirach /mnt/backups
    mirach backup-store add nas /mnt/backups
    mirach backup schedule web-1 --to nas --every 1h --keep 1d
    run 'from /mnt/backups'
    cmp web-1.raw /tmp/web-1.raw
    swap CHAIN "$(ls /mnt/backups/records)"
    swap NAME "$default_key"
    swap '--number 12' '--number 1'
    run 'read_backup.py'
    cmp db.raw /tmp/web-1.raw
}

# It begins without authentication.
second_site() {
    page upgrade
    for n in 1 2 3; do
        configure_node "dr-$n" "10.0.1.$n" 'data-dirs: [/var/lib/mirach/disk]'
        systemctl restart mirach-node
    done
    await mirach cluster init --endpoint 10.0.1.1:7480,10.0.1.2:7480,10.0.1.3:7480 --no-authentication --placement-groups 1
    for n in 1 2 3; do
        on "dr-$n"
        echo "$state" >>/etc/mirach/node.yaml
        systemctl restart mirach-node
    done
    await_groups
    run 'cluster upgrade$'
    on "$(ask cluster | jq -r .metaLeader)"
    run 'enable-tls'
    on dr-1
    run 'user add'
    mirach login "$(token)"
    run 'gateway add'
    run 'enforce-auth'
    mirach gateway add dr-worker --backups
    start_worker dr-worker 10.0.1.1:7480
}

# After backup_pages and second_site.
disaster_pages() {
    page backup
    on dr-1
    install -o mirach -m 600 /media/keys/* /etc/mirach/keys
    run 'backup ls --from paris$'
    run 'restore --all'
    mirach volume export web-1 - | cmp - /tmp/web-1.raw
    put_volumes_aside

    page standby
    on node-1
    run 'backup schedule'
    on dr-1
    run 'standby ls'
    run 'standby clone'
    run 'standby promote db-data$'
    mirach backup create db-data
    on node-1
    run 'fail-back$'
    on dr-1
    before 'mirach standby promote' 'on node-1'
    before 'mirach standby create' 'on dr-1'
    run 'standby demote'
    ssh dr-1 systemctl kill mirach-backup
    for n in 1 2 3; do ssh "dr-$n" systemctl kill mirach-node; done
}

disk_page() {
    page disks
    run 'disk ls'
    on node-3
    mkdir /disks/4
    swap 'mirach disk add node-3 /dev/nvme2n1' '# ops/testing/encrypted-disks adds devices:'
    run 'disk add'
    run 'disk drain'
}

node_page() {
    page nodes
    await_groups
    run 'ok-to-stop'
    configure_node node-4 10.0.0.4 "$state" 'data-dirs: [/var/lib/mirach/disk]'
    start_node node-4
    on node-1
    before 'mirach join' 'on node-4; enter "$(token)"'
    swap ' --disk /dev/nvme1n1' ''
    run 'invite node-4'
    on node-1
    run 'node drain'
    ssh node-4 systemctl kill mirach-node
    await_groups
    run 'node maintenance'
}

# After backup_pages.
recovery_page() {
    page recovery
    await_groups
    run 'pg scrub'
    volumes db
    mirach backup schedule db --to paris --every 1h --keep 1d
    for n in 2 3; do ssh "node-$n" 'systemctl kill mirach-node; rm -r /var/lib/mirach/*'; done
    before 'mirach cluster recover --dry-run' 'await eval "! ask volumes"'
    before 'mirach cluster recover --accept' 'enter recover'
    before 'mirach pg recover all' 'recover_one_group; enter all'
    run 'cluster recover --dry-run'
    unset MIRACH_ENDPOINT
    before 'mirach access confirm' 'enter confirm'
    run 'access confirm'
    for n in 2 3; do replace_node "node-$n"; done
    await_groups
    page recovery
    run 'attach db'
    run 'db-good'
    run 'volume accept'
    mirach volume accept --all
    run 'discard-old'
}

recover_one_group() {
    before 'mirach pg recover pg3 --accept' 'enter pg3'
    run 'pg3 --dry-run'
}

replace_node() { # NAME
    page nodes
    start_node "$1"
    on node-1
    before 'mirach join' "on $1; enter \"\$(token)\""
    swap node-2 "$1"
    swap ' --disk /dev/nvme1n1' ''
    run 'invite node-2'
    on node-1
}

pool_page() {
    page pools
    for n in 5 6; do
        configure_node "node-$n" "10.0.0.$n" "$state" 'data-dirs: [/var/lib/mirach/nvme]' 'device-class: nvme'
        start_node "node-$n"
        ssh node-1 mirach node invite "node-$n"
        mirach node join "$(token)"
    done
    on node-1
    ask "volumes/db/rename" -H 'Content-Type: application/json' -d '{"name": "recovered"}' || true
    run 'pool create'
    ask 'volumes/db?now=true' -X DELETE
    volumes db
    post pools '{"name": "slow", "settings": {"placementGroups": 1}}'
    before 'mirach volume move db --cancel' 'mirach rebalance pause; mirach volume move db --pool default'
    run 'volume move'
    run 'pool remove'
    run 'rebalance'
}
