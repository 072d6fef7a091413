# What the scenarios of `quadhsm deploy reseal` share. Sourced by bash after hosts.sh, not run. A scenario reads like this:
#
#   run pair_deploy
#   run applications_start
#   run host_steal beta               # unless the reseal is planned
#   run reseal_watch
#   run deploy reseal ...
#   check_resealed
# shellcheck shell=bash disable=SC2034,SC2154
need iptables
iptables -w -A OUTPUT -m owner --gid-owner 0 2>/dev/null || skip "iptables cannot tell the owners of packets here"
released_find ccef57a9 || skip "$released"

watch=$work/watch
deploy_group=903 # of `quadhsm deploy` and its children, so that their packets can be counted
reseals=0        # that have ended
stolen=

# ---- clusters

# The simplest one: key files, a shared password, and no approvals.
pair_deploy() {
    hosts_make alpha beta && describe alpha:east beta:east && sed -Ei '/^(unlock|shares|officers|approvals):/d' "$file" || return
    login=(--password-file "$so_password")
    cluster_deploy
}

# As the guides advise.
quad_deploy() {
    hosts_make alpha beta gamma delta omega gate1 && describe alpha:east beta:east gamma:west delta:west omega:north gate1:gateway &&
        sed -i 's/name: omega,/& role: witness,/' "$file" && cluster_deploy && shop_prepare
}

host_add() { # NAME REGION
    hosts_make "$1" && sed -i "/^hosts:/a\\  - {name: $1, region: $2, address: ${address[$1]}}" "$file" && nodes+=("$1")
}

is_frozen() {
    "$quadhsm" cluster status --json | grep -q '"frozen": true'
}

# ---- two applications with the module of the last release

successes() { grep -c '^ok ' "$work/$1.log"; }      # sign|make
has_more() { [ "$(successes "$1")" -gt "$2" ]; }    # sign|make COUNT
goes_on() { process_soon "$1" has_more "$1" $(($(successes "$1") + 1)); } # sign|make

applications_start() {
    local verb

    # The operator's folder may get the new authority, but this copy keeps the old one.
    cp -r "$work/www" "$work/far" || return
    for verb in sign make; do
        touch "$work/$verb.log"
        process_start "$verb" env QUADHSM_CONFIG="$work/far/client.yaml" QUADHSM_LOG=stderr python3 \
            "$top_srcdir/tests/deploy/application.py" "$released/.libs/libquadhsm-pkcs11.so" "$pins/co" "$verb"
        goes_on "$verb" || return
    done
}

has_keys() { # FILE with labels
    key list | grep -o 'make-[0-9]*' >"$work/listed" && not grep -vxFf "$work/listed" "$1"
}

check_applications() {
    check "the released client still signs" goes_on sign
    check "none of its calls has failed" not grep -B1 '^failed' "$work/sign.log"
    check "the other one makes keys again" goes_on make
    sed -n 's/^ok //p' "$work/make.log" >"$work/acknowledged"
    check "no acknowledged key is lost" soon has_keys "$work/acknowledged"
}

# ---- watching the command

# The host stays in the file, but leaves $nodes. From now on, the packets of `quadhsm deploy` to any of its ports are counted.
host_steal() { # NAME
    stolen=$1
    mapfile -t nodes < <(printf '%s\n' "${nodes[@]}" | grep -vx "$1")
    process_stop "$1-ssh"
    iptables -w -A OUTPUT -d "${address[$1]}" -m owner --gid-owner "$deploy_group"
}

stolen_is_left_alone() {
    iptables -w -nvxL OUTPUT | grep -Fw "${address[$stolen]}" | awk '{ print; packets += $1 } END { exit NR == 0 || packets > 0 }'
}

# Prints the checksums of the files of $nodes that match.
hosts_sums() { # [EXPRESSION...] of find
    find "${nodes[@]/#/$work/hosts/}" -ignore_readdir_race -type f -size +0 -size -64k "$@" -exec sha256sum {} +
}

secrets_sums() {
    hosts_sums -regextype egrep -regex '.*/(lib/quadhsm/(cmk|cmk.check|tls/node.key.*)|etc/quadhsm/(.*/)?[^/]*key)' | sort
}

# Notes what the nodes have now. From here on, `quadhsm deploy` runs in its own group, and with watching-ssh.sh as its ssh.
reseal_watch() {
    rm -rf "$watch" && mkdir -p "$watch/serving" && ln -s "${nodes[@]/#/$work/hosts/}" "$watch/serving" &&
        ln -s "$bin/quadhsm" "$watch/program" && touch "$watch/wiped" &&
        ln -s "$top_srcdir/tests/deploy/watching-ssh.sh" "$watch/ssh" && secrets_sums | grep . >"$watch/secrets" || return
    quadhsm=$watch/quadhsm
    cat >"$quadhsm" <<END && chmod +x "$quadhsm"
#!/bin/sh
[ "\$1" = deploy ] || exec "$bin/quadhsm" "\$@"
PATH="$watch:\$PATH" exec setpriv --regid $deploy_group --clear-groups --pdeathsig keep "$bin/quadhsm" "\$@"
END
}

nodes_are_untouched() {
    sha256sum --check --quiet "$watch/secrets"
}

# Sets $new to its folder, whose number also counts aborted reseals.
has_new_backup() {
    new=$(find "$work"/reseal-*/new -prune -newer "$watch/secrets" 2>/dev/null | grep .)
}

# Sets $restored to a node that has the new master key.
is_restored() {
    for restored in "${nodes[@]}"; do
        node_status "$restored" 2>/dev/null | grep -q "\"reseals\": $((reseals + 1))\\b" && return
    done
}

old_files() {
    local name

    hosts_sums 2>/dev/null | grep -Ff <(cut -d' ' -f1 "$watch/secrets")
    for name in "${nodes[@]}"; do
        find "$work/hosts/$name" -ignore_readdir_race -name '*set-aside*' -o -name '*.qhbackup' ! -path '*/var/backups/*' \
            -o -path '*/var/lib/quadhsm/*' -type f -size +0 ! -newer "$watch/secrets" || return
    done
}

changes_nothing() { # COMMAND...
    local before

    before=$(secrets_sums && node_stops "${nodes[@]}")
    prints_no '^done:' "$@" && [ "$(secrets_sums && node_stops "${nodes[@]}")" = "$before" ]
}

# Checks what holds after each reseal, and goes on with the new secrets.
check_resealed() {
    run has_new_backup
    reseals=$((reseals + 1))
    recovery=(--recovery "$new/recovery.txt")
    so_password=$new/so-password
    [ "${login[0]}" != --password-file ] || login=(--password-file "$so_password")
    check "the master key has changed $reseals times" prints "\"reseals\": $reseals\\b" "$quadhsm" cluster status --json
    check "the cluster is as the file says" soon is_whole
    check_applications
    check "new logins, earlier tokens and ciphertexts work" programs_work
    run test -s "$watch/wiped"
    check "at each wipe, the new backup was safe and another node served" not grep . "$work/breaches.log"
    check "no host has old data or an old key file" prints_no . old_files
    check "apply has nothing to do" changes_nothing deploy apply
    [ -z "$stolen" ] || check "the stolen machine has got no packet from deploy" stolen_is_left_alone
}
