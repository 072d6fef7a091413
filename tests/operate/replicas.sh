# What the scenarios with replicas share. Sourced by bash after tests/lib/production.sh, not run.
# shellcheck shell=bash disable=SC2154
# shellcheck source=tests/operate/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
production_has names || skip "a client cannot be limited to one node without host names"

# The voters alpha and beta, the replicas rho and sigma, and the key "key" in a partition that records all uses.
cluster_with_replicas() {
    node_config alpha east hsm
    node_config beta east hsm
    node_config rho west replica
    node_config sigma south replica
    cluster_make alpha beta rho sigma && app_prepare && officer partition rules apps --audit all &&
        nodes_catch_up alpha beta rho sigma
}

# In place of $quadhsm. The names of all nodes except $only_node lead to an address where nothing listens.
quadhsm_at() { # ARGUMENT...
    local config=${QUADHSM_CONFIG%/*}/at.yaml
    local -a unshare=(unshare --mount)

    [ "$EUID" -eq 0 ] || unshare+=(--map-root-user)
    sed -E "/ $only_node\.test/!s/^[0-9.]+( +[a-z]+\.test)/$net.250\1/" "$QH_HOSTS" >"$work/hosts-at"
    sed -E '/^(endpoints:|cache:| *- )/d' "$QUADHSM_CONFIG" >"$config"
    echo "endpoints: [$only_node.test:7600]" >>"$config"
    # shellcheck disable=SC2016 # the inner shell expands them
    QUADHSM_CONFIG=$config "${unshare[@]}" sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "$work/hosts-at" "$bin/quadhsm" "$@"
}

# Runs a function of the scenario with a client that reaches only this node.
at() { # NODE FUNCTION [ARGUMENT...]
    local only_node=$1 quadhsm=quadhsm_at

    "${@:2}"
}

run_command() { "$quadhsm" "$@"; }
has_role() { prints "^$1 .* $2[ ,]" "$quadhsm" node list; } # NODE ROLE
sign() { key sign "${1:-key}" --in "$so_password" --out "$work/signature"; } # [LABEL]

# Exports the audit trail with the uses of all nodes, and verifies the file.
export_verify() { # [OPTION...]
    rm -f "$work/trail"
    officer audit export "$work/trail" && "$quadhsm" audit verify "$work/trail" --public-key "$(officer audit key)" "$@"
}

has_ended() { # NODE...: have the daemons ended, and left only the file for the next start?
    local node

    for node in "$@"; do
        ! process_runs "$node" && [ "$(ls -A "$work/$node")" = zeroized ] || return 1
    done
}

# Does a zeroization succeed, and does its report name exactly these nodes?
names_only() { # 'NODE...' COMMAND...
    prints 'is zeroized' "${@:2}" && cat "$work/printed" &&
        [ "$(sed -n 's/^ *- node \([a-z]*\):.*/\1/p' "$work/printed" | sort | xargs)" = "$1" ]
}
