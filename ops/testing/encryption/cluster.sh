# shellcheck shell=bash
# For clusters.sh: a closed cluster with a gateway, a real Vault, and the encrypted project bank.
# shellcheck disable=SC2154 # clusters.sh sets the folders and the network

ask() { # PATH [CURL_OPTION...]; as root on the first node
    curl -sS --fail-with-body -m 15 --unix-socket state-1/admin.sock "${@:2}" "http://localhost/v1/$1"
}

ask_vault() { # PATH [BODY]
    curl -sS --fail-with-body -m 15 -H "X-Vault-Token: $root_token" -X POST -d "${2:-}" "$VAULT_ADDR/v1/$1"
}

vault_token() { # POLICY...
    ask_vault auth/token/create "$(jq -n '{policies: $ARGS.positional, no_default_policy: true}' --args "$@")" | jq -er .auth.client_token
}

start_vault() {
    # Without an address, one of Vault's libraries starts a D-Bus daemon.
    export VAULT_ADDR=http://$network.9:8200 DBUS_SESSION_BUS_ADDRESS=disabled: CHECKPOINT_DISABLE=1 no_proxy='*'
    root_token=$(openssl rand -hex 16)
    HOME=$work VAULT_DEV_ROOT_TOKEN_ID=$root_token serve vault vault server -dev -dev-no-store-token -dev-listen-address="${VAULT_ADDR#*//}"
    expect 'Vault is up' grep -q '^Root Token' vault.log
    # The manuals' commands.
    {
        sed -n '/^vault secrets enable/,/^```/p' "$root/docs/encrypted-projects.md"
        sed -n '/^vault policy write mirach-worker/,/^```/p' "$root/docs/keys.md"
    } | grep -v '^```' | HOME=$work VAULT_TOKEN=$root_token sh -e >/dev/null
    (umask 077 && vault_token mirach-node >node.token && vault_token mirach-worker >worker.token)
    node_token=$work/node.token
    VAULT_TOKEN=$(vault_token mirach-master-keys mirach-officer)
    export VAULT_TOKEN
}

encrypted_cluster() { # MORE_ADDRESSES [NODE_SETTING]; Vault is running
    closed_cluster '' "$1" "transit: {address: '$VAULT_ADDR', token-file: $node_token}"$'\n'"${2:-}"
    use_wide_volumes default
    cli project set bank >/dev/null
    cli master-key create bank >/dev/null
    cli master-key check bank >/dev/null
    cli project set bank --encrypt
}

new_volume() { # NAME MIB PROJECT
    post volumes "{\"name\": \"$1\", \"sizeBytes\": $(($2 << 20)), \"labels\": {\"project\": \"$3\"}}"
}
