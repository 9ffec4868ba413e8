# The machine that the manual's commands find. Its hosts share one network and one file system, and differ only in their
# name, their home and Mirach's folders. ssh and systemctl are the stand-ins below.
# shellcheck shell=bash disable=SC2016,SC2154 # inner shells expand the quotes; check sets $root and $log

share() { # read-only: FILE-OR-FOLDER PATH
    if [ -d "$1" ]; then mkdir -p "root$2"; else touch "root$2"; fi
    mount --bind -o ro "$1" "root$2"
}

# Only the logs and the work folder can be written, and no disk of this machine is in /dev.
enter_overlay() { # WORK-FOLDER COMMAND...
    local home java_home name logs=$root/ops/target/manual
    home=$(realpath -e "${MIRACH_HOME:-$root/ops/target/mirach}")
    java_home=$(realpath "${JAVA_HOME:-$(dirname "$(realpath "$(command -v java)")")/..}")
    rm -rf "$logs"
    cd "$1" || exit
    umask 022
    mkdir -p root layer hosts disks "$logs"
    mount -t tmpfs tmpfs layer
    mkdir layer/{changes,work}
    mount -t overlay -o lowerdir=/,upperdir=layer/changes,workdir=layer/work overlay root
    for name in dev etc/pki media mnt opt run tmp usr/local/bin; do mount -t tmpfs -o X-mount.mkdir,mode=755 tmpfs "root/$name"; done
    chmod 1777 root/tmp
    cp -a /dev/{null,zero,random,urandom,fd,stdin,stdout,stderr} root/dev
    mount -t proc proc root/proc
    share root/proc/sys /proc/sys
    mount -t sysfs -o ro sysfs root/sys
    for name in hosts disks "$logs"; do mount --bind -o X-mount.mkdir "$name" "root/${name##*/}"; done
    ln -s manual root/logs
    share "$root" /checkout
    share "$home" /distribution
    share "$java_home" "$java_home"
    for name in weed vault; do share "$(command -v $name)" /usr/local/bin/$name; done
    ln -s /checkout/ops/backup/read_backup.py root/usr/local/bin
    ip link set lo up
    for name in 10.0.0.{1..7} 10.0.0.254 10.0.1.{1..3}; do ip address add "$name/32" dev lo; done
    printf '%s\n' '127.0.0.1 localhost' '10.0.0.254 s3.example.org vault.example.org smtp.example.com' >root/etc/hosts
    # The services live for minutes, in which the optimizing compiler would take most of the processors.
    # Without an address, one of Vault's libraries starts a D-Bus daemon.
    exec chroot root env -i PATH="/usr/local/bin:$java_home/bin:/usr/sbin:/usr/bin" LANG=C.UTF-8 SSL_CERT_FILE=/opt/tls.pem \
        MIRACH_JAVA_OPTS='-XX:TieredStopAtLevel=1 -Djavax.net.ssl.trustStore=/opt/tls.jks' \
        DBUS_SESSION_BUS_ADDRESS=disabled: CHECKPOINT_DISABLE=1 "${@:2}"
}

# --- hosts ---

on() { # HOST-OR-ADDRESS: the following commands run there
    local folder
    HOME=$(realpath "/hosts/$1")
    export HOME
    for folder in etc/mirach var/lib/mirach run/mirach; do
        mkdir -p "$HOME/$folder" "/$folder"
        mount --bind "$HOME/$folder" "/$folder"
    done
    hostname "${HOME##*/}"
}

ssh() { # HOST COMMAND...
    export -f on
    unshare --mount --uts bash -ec 'on "$0"; eval "$*"' "$@"
}

systemctl() { # daemon-reload | enable --now UNIT | restart UNIT | kill UNIT
    local unit=${*: -1}
    local kind=${unit#mirach-} pid=/run/mirach/$unit.pid
    [ "$1" != daemon-reload ] || return 0
    if [ -e "$pid" ]; then
        kill -s "$([ "$1" = kill ] && echo KILL || echo TERM)" "$(<"$pid")"
        tail -f -s 0.1 --pid "$(<"$pid")" /dev/null
        rm "$pid"
    fi
    [ "$1" != kill ] || return 0
    chown -R mirach: /etc/mirach /var/lib/mirach /run/mirach
    unshare --mount --uts setpriv --reuid mirach --regid mirach --clear-groups setsid -f \
        sh -c 'echo $$ >"$0"; umask 007; cd /; exec mirach "$@"' "$pid" "${kind/backup/gateway}" start --config "/etc/mirach/$kind.yaml" \
        &>>"/logs/$(hostname).$kind.log" </dev/null
}

# The command of a rolling restart is run by another shell.
install_stand_ins() {
    local name
    for name in ssh systemctl; do
        printf '%s\n' '#!/bin/bash -e' "$(declare -f on ssh systemctl)" "$name \"\$@\"" >/usr/local/bin/$name
        chmod +x /usr/local/bin/$name
    done
}

# --- servers ---

start_servers() {
    mkdir /hosts/servers
    cd /hosts/servers || exit
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /opt/tls.key -out /opt/tls.pem -subj /CN=example \
        -addext subjectAltName=DNS:s3.example.org,DNS:vault.example.org,DNS:smtp.example.com
    keytool -importcert -noprompt -file /opt/tls.pem -storetype jks -storepass changeit -keystore /opt/tls.jks
    # With the default gRPC port, SeaweedFS's master redirects its own clients, and may then spin on a whole core.
    AWS_ACCESS_KEY_ID=access AWS_SECRET_ACCESS_KEY=secret weed -logtostderr=true server -dir=. -ip=10.0.0.254 \
        -master.port.grpc=9334 -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=256 -volume.max=50 \
        -volume.minFreeSpace=0 -s3 -s3.port=443 -s3.key.file=/opt/tls.key -s3.cert.file=/opt/tls.pem -s3.port.iceberg=0 &>/logs/s3.log &
    echo 'listener "tcp" { address = "10.0.0.254:8200" tls_cert_file = "/opt/tls.pem" tls_key_file = "/opt/tls.key" }' >vault.hcl
    vault server -dev -dev-no-store-token -dev-root-token-id=root -config vault.hcl &>/logs/vault-server.log &
    python3 "$here/receivers.py" /opt/tls.pem /opt/tls.key &>/logs/receivers.log &
    await grep '^Root Token' /logs/vault-server.log
    await curl -sS --fail-with-body --cacert /opt/tls.pem --aws-sigv4 aws:amz:us-east-1:s3 --user access:secret -X PUT \
        -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -c 1-64)" -H 'x-amz-bucket-object-lock-enabled: true' \
        https://s3.example.org/backups
}

vault_token() { # POLICY FILE
    curl -fsS -H 'X-Vault-Token: root' -d "{\"policies\": [\"$1\"]}" http://127.0.0.1:8200/v1/auth/token/create |
        jq -er .auth.client_token | install -m 600 /dev/stdin "$2"
}

configure_node() { # NAME ADDRESS [SETTING...]
    on "$1"
    ln -sfn "$1" "/hosts/$2"
    vault_token mirach-node /etc/mirach/vault.token
    printf '%s\n' "name: $1" "zone: zone-$1" "http-address: $2:7480" "native-address: $2:7481" "raft-address: $2:7482" \
        "transit: {address: 'https://vault.example.org:8200', token-file: /etc/mirach/vault.token}" \
        "${@:3}" >/etc/mirach/node.yaml
}

start_node() { # HOST
    on "$1"
    systemctl restart mirach-node
    await_node
}

await_node() {
    await curl -fsS "$(sed -n 's/^http-address: //p' /etc/mirach/node.yaml)/healthz"
}

configure_gateway() { # NAME LISTEN
    printf '%s\n' "name: $1" 'endpoints: [10.0.0.1:7480, 10.0.0.2:7480, 10.0.0.3:7480]' "listen: [$2]" \
        'state-dir: /var/lib/mirach/gateway' >/etc/mirach/gateway.yaml
    install -d -o mirach -g mirach /var/lib/mirach/gateway
}

# With the token that was printed last.
start_worker() { # NAME ENDPOINT
    vault_token mirach-worker /etc/mirach/worker.token
    printf 'aws_%s\n' 'access_key_id = access' 'secret_access_key = secret' | install -m 600 /dev/stdin /etc/mirach/paris.credentials
    install -d -o mirach -g mirach -m 700 /etc/mirach/keys /var/lib/mirach/backup
    cat >/etc/mirach/backup.yaml <<END
name: $1
endpoints: [$2]
state-dir: /var/lib/mirach/backup
# So that a restore lasts long enough to be cancelled.
limits: {restore-rate: 2MiB}
backups:
  keys: /etc/mirach/keys
  stores: {paris: {credentials-file: /etc/mirach/paris.credentials}}
  transit: {address: 'https://vault.example.org:8200', token-file: /etc/mirach/worker.token}
END
    mirach gateway join --config /etc/mirach/backup.yaml "$(token 1)"
    systemctl restart mirach-backup
    await grep ^serving "/logs/$(hostname).backup.log"
}

# --- the cluster of the current host; curl starts faster than mirach ---

ask() { # PATH [CURL-OPTION...]
    command curl -sS --fail-with-body -m 90 -w '\n' --unix-socket /var/lib/mirach/node/admin.sock "${@:2}" "http://localhost/v1/$1"
}

post() { # PATH BODY
    ask "$1" -H 'Content-Type: application/json' -d "$2"
}

holds() { # PATH FILTER
    ask "$1" | jq -en "input | ., ($2)"
}

await_gateway() { # NAME STATE
    await holds gateways "any(.name == \"$1\" and .state == \"$2\")"
}

await_groups() {
    await holds pgs 'length > 1 and all(.state == "HEALTHY" and .move == null)'
}

volumes() { # NAME...
    local name
    for name; do post volumes "{\"name\": \"$name\", \"sizeBytes\": $((64 << 20))}"; done
}

# Frees the names for the next page. Not every volume could be deleted.
put_volumes_aside() {
    local name
    for name in $(ask volumes | jq -r '.[].name | select(startswith("aside-") | not)'); do
        ask "volumes/$name/export" -X DELETE
        await post "volumes/$name/rename" "{\"name\": \"aside-$SRANDOM\"}"
    done
    ask trash -X DELETE
}

# --- what commands have printed, and what the reader types ---

printed() { # PATTERN [NUMBER-FROM-THE-END]
    grep -av '^+' "$log" | grep -aoE "$1" | tail -n "${2:-1}" | sed -n 1p
}

token() { printed 'M[JGU]1-[A-Za-z0-9_-]+' "$@"; }
key() { printed '(file|transit)-[0-9a-f]{32}'; }
enter() { exec <<<"$1"; }
