# The people and programs around a cluster that `quadhsm deploy` makes: its file, officers who approve everything, a program
# that signs, and one that uses the gateways. Sourced by bash, not run. The hosts are those of hosts.sh, or of
# tests/package/hosts.sh. Both provide ${address[NAME]}, $work/ssh_config and $work/packages.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=tests/operate/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../operate/lib.sh"

file=$work/deploy.yaml
login=(--user anna --user-key "$work/anna.key")
shares=(--share "$work/shares/share-1.txt" --share "$work/shares/share-3.txt")
recovery=(--recovery "$work/recovery.txt")
consent=(--pin-file "$pins/po") # of the partition officer, for a new gateway
nodes=() gateways=() # of the file

# ---- the file

describe() { # NAME:REGION|NAME:gateway...
    local entry name regions

    nodes=() gateways=()
    regions=$(printf '%s\n' "${@#*:}" | grep -vx gateway | sort -u | paste -sd,)
    cat >"$file" <<END
cluster: test
admin: admin
output: $work
packages: packages
ssh: {config: ssh_config}
regions: [$regions]
timing: region
unlock: {method: member}
shares: {need: 2, of: 3, out: shares}
recovery: {out: recovery.txt}
officers: [{name: anna, key: anna.crt}, {name: ben, key: ben.crt}, {name: carl, key: carl.crt}]
approvals: {need: 2}
partitions: [{name: apps}]
clients: [{name: www, partitions: [apps]}]
hosts:
END
    for entry in "$@"; do
        name=${entry%:*}
        [ "${entry#*:}" != gateway ] || { gateways+=("$name") && continue; }
        nodes+=("$name")
        echo "  - {name: $name, region: ${entry#*:}, address: ${address[$name]}}"
    done >>"$file"
    [ "${#gateways[@]}" -eq 0 ] || echo gateways: >>"$file"
    for name in "${gateways[@]}"; do
        echo "  - {name: $name, address: ${address[$name]}, partitions: [apps],"
        echo "     transit: {listen: \"${address[$name]}:8200\", certificate: gateway.crt, key: gateway.key}}"
    done >>"$file"
}

deploy() { # ACTION [ARGUMENT...]
    "$quadhsm" deploy "$1" "$file" "${@:2}" "${login[@]}"
}

# Makes the cluster of the file, the PINs of the partition apps, and its signing key "key".
cluster_deploy() {
    local name

    for name in anna ben carl gateway; do
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj "/CN=$name" -days 90 \
            -keyout "$work/$name.key" -out "$work/$name.crt" 2>/dev/null || return
    done
    with_officers officer deploy apply "$file" &&
        with_officers officer role init --partition apps --role po --new-pin-file "$pins/po" &&
        partition_officer role init --role co --new-pin-file "$pins/co" &&
        partition_officer role init --role cu --new-pin-file "$pins/cu" && key generate --type ec:P-256 --label key
}

# All hosts of the file work, all its nodes vote, and `apply` would have nothing to do.
is_whole() {
    prints_no drained deploy status && voters "${#nodes[@]}" && prints 'everything is as the file says' deploy plan
}

# ---- officers

partition_officer() { # ARGUMENT...
    "$quadhsm" "$@" --partition apps --pin-file "$pins/po"
}

# Prints the ids of the approvals that lack signatures.
approvals_open() {
    "$quadhsm" approval list | awk 'NR > 1 && / [01] of 2 / { print $1 }'
}

# ben and carl sign all open approvals. Fails if there is none.
officers_sign() {
    local id ids

    ids=$(approvals_open) && [ -n "$ids" ] || return
    officers_called=$((officers_called + 1))
    for id in $ids; do
        "$quadhsm" approval sign "$id" --yes --key "$work/ben.key" &&
            "$quadhsm" approval sign "$id" --yes --key "$work/carl.key" || return
    done
}
officers_called=0

# Runs a command, and again each time that it has asked for approvals and got them. $officers_called says how often that was.
with_officers() { # COMMAND...
    local status

    officers_called=0
    while true; do
        "$@" >"$work/asked" 2>&1
        status=$?
        cat "$work/asked"
        [ "$status" -eq 1 ] && [ "$officers_called" -lt 5 ] && grep -q approval "$work/asked" && officers_sign >/dev/null ||
            return "$status"
    done
}

# ---- programs

# The client www signs until signer_stop.
signer_start() {
    app_start --config "$work/www/client.yaml" --threads 1 && at_end signer_stop
}

signer_is_content() {
    app_ask && soon app_signs_more && app_tell "so far" && [ "$app_failed" -eq 0 ]
}

signer_stop() {
    app_kill
    wait "$app_pid" 2>/dev/null || true
}

transit() { # GATEWAY PATH JSON
    curl -sS --fail-with-body --noproxy '*' --max-time 60 --cacert "$work/gateway.crt" --resolve "gateway:8200:${address[$1]}" \
        -H "X-Vault-Token: $(<"$work/shop.token")" -d "$3" "https://gateway:8200/v1/transit/$2"
}

# The program shop gets a token for all gateways, and encrypts a text.
shop_prepare() {
    partition_officer user add shop --role co "${gateways[@]/#/--gateway=}" &&
        with_officers partition_officer credential add shop --role co --token | grep -o "^qht_.*" >"$work/shop.token" &&
        soon transit "${gateways[0]}" keys/orders '{}' &&
        transit "${gateways[0]}" encrypt/orders '{"plaintext": "b3JkZXIx"}' | grep -o 'vault:[^"]*' >"$work/ciphertext"
}

shop_decrypts() { # GATEWAY
    prints b3JkZXIx transit "$1" decrypt/orders "{\"ciphertext\": \"$(<"$work/ciphertext")\"}"
}

# ---- after a disaster

# Runs a command that needs approvals, and asks for all of them at once.
with_officers_once() { # COMMAND...
    with_officers "$@" || return
    echo "the officers were called $officers_called times"
    [ "$officers_called" -eq 1 ]
}

# The client www, the token of shop and its ciphertext are those from before the disaster.
programs_work() {
    local name

    soon "$bin/tests/integration/qh-client" --config "$work/www/client.yaml" --partition apps --pin-file "$pins/cu" \
        --label key --once || return
    for name in "${gateways[@]}"; do
        soon shop_decrypts "$name" || return
    done
}

key_make() { # LABEL
    key generate --type ec:P-256 --label "$1"
}

# The survivor has noticed that it has no majority.
is_cut_off() { # NODE
    prints '"alone": true' node_status "$1"
}
