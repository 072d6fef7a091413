# Checks the keys that a reader has after following a guide. Each secret or private key of each partition must be private,
# unextractable and generated in the cluster. Sourced by bash, not run. Except for guide_integrations, the functions need
# cluster.sh.
#
# guide_close makes this check for each integration guide. A scenario calls guide_check_keys itself if it only replays a
# program's calls, or before it destroys a key of the guide. An exception must quote the guide:
#
#   guide_admits imported 'old|older' 'An imported key is only as secret as its file'
#   guide_check_keys doc/guides/gnutls.md
#
# With QH_LIMITED=yes, the integrations run under the rule fixed-keys, and their programs log in as limited users. Without it, the
# functions guide_limit* do nothing.
# shellcheck shell=bash disable=SC2154

guide_exceptions=()

# Prints the guides that the index lists as integrations.
guide_integrations() { # TOP-OF-THE-TREE
    sed -n '/^## Integrations/,/^## /{/^|/p}' "$1/doc/guides/README.md" | grep -oP '\]\(\K[\w-]+\.md' | sort -u | sed 's,^,doc/guides/,'
}

# Makes an exception for the next check, which fails if the guide lacks the words, or if no key needs the exception.
guide_admits() { # public|extractable|imported|hand-out LABEL-PATTERN WORDS-OF-THE-GUIDE
    guide_exceptions+=("$1" "$2" "$3")
}

# Starts the nodes that the scenario has killed, because a list without a majority may be incomplete.
guide_nodes_return() {
    local name data_nodes=()

    for name in "${!node_number[@]}"; do
        process_runs "$name" || node_start "$name" || return
        [ "${node_role[$name]}" = witness ] || data_nodes+=("$name")
    done
    for name in "${data_nodes[@]}"; do
        wait_for 30 node_is_ready "$name" || return
    done
    nodes_catch_up "${data_nodes[@]}"
}

guide_keys_hold() { # FILE
    local -x QUADHSM_CONFIG=$work/admin/client.yaml
    local -a exceptions=("${guide_exceptions[@]}")
    local name

    guide_exceptions=()
    guide_nodes_return && rm -rf "$work/guide.keys" && mkdir "$work/guide.keys" &&
        patiently partition list --json >"$work/guide.partitions" || return
    while read -r name; do
        patiently key list --json --versions --partition "$name" --pin-file "$pins/co" >"$work/guide.keys/$name" || return
    done < <(grep -oP '"name": *"\K[^"]+' "$work/guide.partitions")
    python3 "$top_srcdir/tests/lib/guide_keys.py" "$top_srcdir/$1" "$work/guide.keys" "${exceptions[@]}"
}

guide_check_keys() { # FILE, from the top of the tree
    check "the keys are private, unextractable and generated in the cluster, unless $1 says otherwise" guide_keys_hold "$1"
}

# ---- QH_LIMITED

guide_is_limited() {
    [ "${QH_LIMITED:-no}" = yes ]
}

guide_as() { # po|co COMMAND...
    QUADHSM_CONFIG=$work/admin/client.yaml patiently "${@:2}" --pin-file "$pins/$1"
}

# Sets the rule in $partition, and lets each USER do only USES, on all keys outside folders.
# shellcheck disable=SC2120 # the scenarios pass users
guide_limit() { # [USER:USES...]
    local each

    guide_is_limited || return 0
    guide_as po partition rules "$partition" --role po --fixed-keys on || return
    for each in "$@"; do
        guide_as po rights grant "${each%:*}" "${each#*:}" '*' --partition "$partition" --yes || return
    done
    guide_nodes_return
}

# Sets the rule, and lets a client log in as a user who has only its own folder. The user's password is the PIN of its role.
guide_limit_client() { # CLIENT.YAML
    local -a add=(guide_as po user add program --partition "$partition")

    guide_is_limited || return 0
    "${add[@]}" --role co --folder own --new-password-file "$pins/co" &&
        "${add[@]}" --role cu --allow 'use:own/*' --new-password-file "$pins/cu" &&
        guide_as co key generate --partition "$partition" --type aes:256 --label foreign && guide_limit &&
        echo 'user: program' >>"$1" && fails_with 1 'has no right' key show foreign --config "$1"
}
