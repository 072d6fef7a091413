# The reseal by hand, as functions for a scenario. Sourced by bash, not run. It works on the cluster of cluster.sh, or on that of
# production.sh if the scenario has sourced that file first.
#
#   . "$(dirname "$0")/lib.sh"
#   run cluster_pair
#   run partition_make apps
#   check "a planned reseal" reseal_by_hand "alpha beta"
#   check "one after a theft" reseal_by_hand "alpha beta" --stolen --grace 1h
#
# A scenario that looks between the steps calls them itself:
#
#   reseal_freeze, reseal_backup, reseal_file [OPTION...], reseal_restore NODE, reseal_rejoin NODE..., reseal_thaw
#
# The files of the newest reseal are in $reseal: old.qhbackup, old.audit, old-audit.pub, the replaced secrets old-recovery.txt,
# old-so-password and old-unlock-shares, and the folder new of `backup reseal`. From reseal_restore on, $recovery_secret,
# $so_password and $unlock_shares have the new secrets. Clients keep the old authority until reseal_trust.
# shellcheck shell=bash disable=SC2034
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/cluster.sh"

recovery_secret=${recovery_secret:-$work/recovery-secret.txt}
unlock_shares=${unlock_shares:-$work/unlock-shares}
reseal=
reseal_count=0
restored_node=

node_is_frozen() { # NODE
    node_status "$1" | grep -q '"frozen": *true'
}

# Runs a command with an administrator's client that begins at this node, and knows nothing of the nodes of the other cluster.
via_node() { # NODE COMMAND...
    local folder=$work/via-$1 address

    address=$(node_status "$1" | sed -nE 's/.*"client_address": *"([^"]+)".*/\1/p') && [ -n "$address" ] || return 1
    rm -rf "$folder" && mkdir "$folder" && cp -p "$work"/admin/{ca.crt,client.crt,client.key} "$folder" || return 1
    printf 'endpoints: ["%s"]\nca: ca.crt\ncertificate: client.crt\nkey: client.key\ntimeout_ms: 60000\n' "$address" \
        >"$folder/client.yaml"
    QUADHSM_CONFIG=$folder/client.yaml "${@:2}"
}

# Leaves an empty machine. A node that runs is zeroized first.
node_wipe() { # NODE
    if process_runs "$1"; then
        "$quadhsm" zeroize node --control "$(socket "$1")" --confirm "$1" || return 1
        process_wait "$1"
    fi
    rm -rf "${work:?}/$1" "$work/$1".{key,counters,tls-key}
}

# Reseals a file by plan, and the result as after a theft. SECRET and $so_password then have the new secrets.
reseal_twice() { # FILE SECRET RESULT
    local once=$work/resealed-once twice=$work/resealed-twice

    "$quadhsm" backup reseal "$1" --recovery "$2" --out "$once" --yes &&
        "$quadhsm" backup reseal "$once/resealed.qhbackup" --recovery "$once/recovery.txt" --out "$twice" --stolen --grace 7d --yes &&
        cp "$twice/resealed.qhbackup" "$3" && cp -f "$twice/recovery.txt" "$2" || return 1
    [ ! -e "$twice/so-password" ] || cp -f "$twice/so-password" "$so_password"
}

# ---- the steps

reseal_freeze() {
    [ -e "$recovery_secret" ] || officer backup secret --out "$recovery_secret" || return 1
    officer cluster freeze
}

# The export follows the backup, because the new trail names the backup's last event.
reseal_backup() {
    reseal_count=$((reseal_count + 1))
    reseal=$work/reseal-$reseal_count
    mkdir "$reseal" && cp -p "$recovery_secret" "$reseal/old-recovery.txt" && cp -p "$so_password" "$reseal/old-so-password" &&
        { [ ! -d "$unlock_shares" ] || cp -rp "$unlock_shares" "$reseal/old-unlock-shares"; } &&
        "$quadhsm" backup create "$reseal/old.qhbackup" &&
        officer audit export "$reseal/old.audit" && officer audit key >"$reseal/old-audit.pub"
}

reseal_file() { # [OPTION...] of `backup reseal`
    "$quadhsm" backup reseal "$reseal/old.qhbackup" --recovery "$reseal/old-recovery.txt" --out "$reseal/new" --yes "$@"
}

reseal_take_secrets() {
    cp -f "$reseal/new/recovery.txt" "$recovery_secret" || return 1
    [ ! -e "$reseal/new/so-password" ] || cp -f "$reseal/new/so-password" "$so_password" || return 1
    [ ! -d "$reseal/new/unlock-shares" ] || { rm -rf "$unlock_shares" && cp -rp "$reseal/new/unlock-shares" "$unlock_shares"; }
}

# Wipes a data node, and makes it the only one of the cluster in a backup.
node_restore() { # NODE FILE
    node_wipe "$1" &&
        "$quadhsm" backup restore "$2" --recovery "$recovery_secret" --config "$work/$1.yaml" --daemon "$bin/quadhsmd" --yes &&
        node_start "$1" || return 1
    restored_node=$1
    ! grep -q '^  method: member' "$work/$1.yaml" || node_unlock "$1" || return 1
    wait_for 30 node_is_ready "$1" && soon node_leads "$1"
}

# The other nodes go on serving the old cluster.
reseal_restore() { # NODE
    reseal_take_secrets && node_restore "$1" "$reseal/new/resealed.qhbackup"
}

reseal_rejoin() { # [NODE...]
    local name

    for name in "$@"; do
        node_wipe "$name" && via_node "$restored_node" node_join "$name" && wait_for 30 node_is_ready "$name" || return 1
    done
}

reseal_thaw() {
    via_node "$restored_node" officer cluster freeze --off
}

# From its next start on, the client accepts only nodes of the new authority.
reseal_trust() { # CLIENT...
    local name

    for name in "$@"; do
        cp -f "$reseal/new/ca.crt" "$work/$name/ca.crt" || return 1
    done
}

# The backup is restored on the first of the nodes. Remove a stolen node beforehand, and leave it out.
reseal_by_hand() { # "NODE..." [OPTION...] of `backup reseal`
    local -a names

    read -ra names <<<"$1"
    reseal_freeze && reseal_backup && reseal_file "${@:2}" && reseal_restore "${names[0]}" &&
        reseal_rejoin "${names[@]:1}" && reseal_thaw
}
