#!/bin/bash
# Every command, option and JSON field of the second release still works. The release and this build each run the same
# command lines on a cluster of their own, from `node init` to `zeroize cluster`. Ends with "N passed, N failed".
# QH_COMMANDS_SLOW=yes also compares `bench` and a `migrate` that copies, which keep a processor busy for seconds.
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need openssl softhsm2-util
softhsm=/usr/lib/softhsm/libsofthsm2.so
[ -e "$softhsm" ] || skip "SoftHSM is elsewhere"
released_find 4bab16c || skip "$released"
export SOFTHSM2_CONF=$work/softhsm.conf
so=(--password-file "$so_password")
po=(--partition apps --pin-file "$pins/po")
co=(--partition apps --pin-file "$pins/co")
at_alpha=(--control "$(socket alpha)")

same() { python3 "$top_srcdir/tests/integration/same-commands.py" "$@"; }

# Runs a command and keeps its JSON under the command's name.
json() { # GROUP [NAME] [ARGUMENT...]
    local name=$1

    [[ $2 == --* ]] || name+=" $2"
    "$quadhsm" "$@" --json >"$work/json" && cat "$work/json" >>"$here/$name.json"
}

step() { run json "$@"; }
field() { sed -nE "s/^  \"$1\": \"(.*)\",?\$/\\1/p" "$work/json"; } # NAME: of the last step
healthy() { prints '"health": *"healthy"' "$quadhsm" cluster status --json; }

begin() {
    run node_start alpha
    step node init --cluster test --admin admin --out "$work/admin" "${at_alpha[@]}" "${so[@]}"
    echo "timeout_ms: 60000" >>"$work/admin/client.yaml"
    run node_await_ready alpha
    step node status "${at_alpha[@]}"
    step node rekey "${at_alpha[@]}"
    step backup key --out "$here/recovery" "${so[@]}"
    step backup keep 7d "${so[@]}"
    step cluster monitor on "${so[@]}"
    step cluster unlock-shares --need 2 --of 2 --out "$here/shares" "${so[@]}"
    step cluster unlock-policy --members allow "${so[@]}"
    step role passwd --role so --pin-file "$so_password" --new-pin-file "$pins/co"
    step role reset --recovery "$here/recovery" --new-pin-file "$so_password" "${at_alpha[@]}"
}

partitions() {
    step partition create apps "${so[@]}"
    step role init --partition apps --role po --new-pin-file "$pins/po" "${so[@]}"
    step partition init apps --pin-file "$pins/po" --yes
    step role init --role co --new-pin-file "$pins/co" "${po[@]}"
    step role passwd --role co --new-pin-file "$pins/co" "${co[@]}"
    step role unlock --role co "${po[@]}"
    step partition policy apps --max-staleness 1h "${so[@]}"
    step partition rules apps --rsa-min 2048 --audit all "${so[@]}"
    step partition create old "${so[@]}"
    step partition delete old --yes "${so[@]}"
    step partition deleted
    step partition undelete old "${so[@]}"
    step partition delete old --yes "${so[@]}"
    step partition purge old --yes "${so[@]}"
    step partition create old "${so[@]}"
    step zeroize partition old --confirm old "${so[@]}"
}

people() {
    step user add ann --role co --new-password-file "$so_password" "${po[@]}"
    step user reset ann --role co --new-password-file "$so_password" "${po[@]}"
    step user passwd ann --role co --partition apps --new-password-file "$pins/co" "${so[@]}"
    step user unlock ann --role co "${po[@]}"
    step user list "${po[@]}"
    step user remove ann --role co --yes "${po[@]}"
    step client enroll web --partition apps --out "$here/web" "${so[@]}"
    step client request web --dir "$here/web" --out "$here/web.csr"
    step client renew web --dir "$here/web" "${at_alpha[@]}" "${so[@]}"
    step client grant web --partition apps --role cu --role co --yes "${so[@]}"
    step client deny web --partition apps --role co --yes "${so[@]}"
    step client list
    step client revoke web --yes "${so[@]}"
}

keys() {
    step key generate --type ec:P-256 --label site "${co[@]}"
    step key generate --type aes:256 --label aes --extractable "${co[@]}"
    step key import "$work/ann.pem" --label imported "${co[@]}"
    step key wrapping-key --bits 2048 --out "$here/wrap.pem" "${co[@]}"
    step key export --label site --public --out "$here/site.pem" "${co[@]}"
    step key export --label aes --wrapped --wrapping-key "$here/wrap.pem" --out "$here/aes" "${co[@]}"
    step migrate softhsm --dry-run --source-pin-file "$pins/co" --token soft "${co[@]}"
    step migrate pkcs11 --dry-run --module "$softhsm" --source-pin-file "$pins/co" --token soft "${co[@]}"
    [ -z "${QH_COMMANDS_SLOW:-}" ] || step migrate softhsm --source-pin-file "$pins/co" --token soft "${co[@]}"
    step key list "${co[@]}"
    step key show site "${co[@]}"
    step partition list
    step partition show apps
    step cluster backup "$here/backup"
    step key destroy site --yes "${co[@]}"
    step key deleted "${po[@]}"
    step key undelete site "${po[@]}"
    step key destroy site --yes "${co[@]}"
    step key purge site --yes "${po[@]}"
    step zeroize key aes --yes "${co[@]}"
    step backup restore-key "$here/backup" site --partition apps --recovery "$here/recovery" "${so[@]}"
    step backup restore-partition "$here/backup" apps --recovery "$here/recovery" --yes "${so[@]}"
    [ -z "${QH_COMMANDS_SLOW:-}" ] || step bench --operation hmac --threads 1 --seconds 1 "${co[@]}"
}

reports() {
    local key

    step backup show
    step backup verify "$here/backup" --recovery "$here/recovery"
    key=$(officer audit key)
    step audit key "${so[@]}"
    step audit list "${so[@]}"
    step audit export "$here/trail" "${so[@]}"
    step audit verify "$here/trail" --public-key "$key"
    step support --out "$here/support.tar.gz" --config "$work/alpha.yaml" --log "$so_password"
    cat >"$work/pair.yaml" <<'END'
# The example of the release.
cluster: example
admin: ops
output: example
packages: build/package
regions: [east, west, north]
hosts:
  - {name: alpha, region: east, address: 10.0.0.1}
  - {name: beta, region: west, address: 10.0.1.1}
  - {name: omega, region: north, role: witness, address: 10.0.2.1}
partitions:
  - name: web
clients:
  - {name: www1, partitions: [web]}
END
    step deploy plan "$work/pair.yaml" --offline
}

members() {
    run node_start beta
    step cluster token --out "$here/token" "${so[@]}"
    step node join --token-file "$here/token" --control "$(socket beta)"
    run soon healthy
    run nodes_catch_up alpha beta
    step cluster status
    step cluster nodes
    run soon json cluster check
    step node drain beta "${so[@]}"
    step node undrain beta "${so[@]}"
    step cluster transfer alpha "${so[@]}"
    step node remove beta --yes "${so[@]}"
}

disasters() {
    local offline=(--config "$work/alpha.yaml" --daemon "${node_daemon[alpha]}")

    run node_stop alpha
    step node check "${offline[@]}"
    step cluster recover --show "${offline[@]}"
    run node_restart alpha
    step zeroize node --confirm alpha "${at_alpha[@]}"
    node_kill alpha
    rm -r "${work:?}/alpha"
    step cluster restore "$here/backup" --recovery "$here/recovery" --yes "${offline[@]}"
    run node_restart alpha
}

approvals() {
    local ask=(approval ask --label root --uses 2 "${co[@]}") id

    step user add ann --role so --key "$work/ann.pem" "${so[@]}"
    step user add ben --role so --key "$work/ben.pem" "${so[@]}"
    step approval policy --needed 1 --for export "${so[@]}"
    step key generate --type ed25519 --label root --approval "${co[@]}"
    step "${ask[@]}"
    id=$(field id)
    step approval list
    step approval show "$id"
    step approval refuse "$id" --key "$work/ben.pem" --yes
    step approval sign "$id" --key "$work/ann.pem" --yes
    step approval cancel "$id" "${so[@]}"
}

story() { # NAME PROGRAMS
    local quadhsm=$2/quadhsm here=$work/$1

    node_daemon=([alpha]=$2/quadhsmd [beta]=$2/quadhsmd)
    mkdir "$here"
    begin
    partitions
    people
    keys
    reports
    members
    approvals
    disasters # restores a backup from before the approvals
    step zeroize cluster --confirm test "${so[@]}"
    node_kill alpha beta
    rm -rf "${work:?}"/{alpha,beta,admin} "$work"/{alpha,beta}.key*
}

check "each command takes the released options and arguments" same options "$released/quadhsm" "$quadhsm"

mkdir "$work/soft"
printf 'directories.tokendir = %s\nlog.level = ERROR\n' "$work/soft" >"$SOFTHSM2_CONF"
run softhsm2-util --init-token --free --label soft --pin "$(cat "$pins/co")" --so-pin 98765432
run "$bin/tests/integration/qh-fill" "$softhsm" soft "$pins/co" 2 2
for name in ann ben; do
    run openssl genpkey -algorithm ed25519 -out "$work/$name.pem"
done
node_config alpha east hsm
node_config beta east hsm
story released "$released"
story now "$bin"
check "each JSON field is still there, with its type" same fields "$released/quadhsm" "$work/released" "$work/now"
sed -i 's/"serial"/"number"/' "$work/now/partition list.json"
check_refused "a lost field would be noticed" 1 '^partition list: \[\]\.serial' \
    same fields "$released/quadhsm" "$work/released" "$work/now"
finish
