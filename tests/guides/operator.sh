# A person who types a guide's commands on a terminal, and answers their questions. Sourced by bash after lib.sh, not run.
#
#   types 'new PIN of co.*' another-pin                 from now on, this question gets this answer
#   check "the PIN is changed" ops 'role passwd'        runs the guide's command with the administrator's client
#
# The person knows the secrets of cluster.sh, and confirms everything. All named users have the password $user_password.
# shellcheck shell=bash disable=SC2034,SC2154
export XDG_RUNTIME_DIR=/run/user/0 TERM=dumb PAGER=cat
install -d -m 700 "$XDG_RUNTIME_DIR"
user_password='the password of a user'

types() { # PATTERN TEXT
    printf '%s\0' "$@" >>"$work/answers"
}

typing() { # COMMAND...
    python3 -IS "$top_srcdir/tests/guides/typist.py" "$work/answers" "$@"
}

revisions_agree() {
    local name status revision=

    for name in "${!node_number[@]}"; do
        [ "${node_role[$name]}" != witness ] && process_runs "$name" && status=$(node_status "$name" 2>&1) || continue
        [[ $status =~ \"state\":\ *\"ready && $status =~ \"revision\":\ *([0-9]+) ]] || continue
        [ "${revision:=${BASH_REMATCH[1]}}" = "${BASH_REMATCH[1]}" ] || return 1
    done
}

# Waits until the ready nodes have all changes, because the next command may read from any. Nodes may stop meanwhile.
nodes_agree() {
    soon revisions_agree
}

ops_shell() { # SCRIPT
    typing bash -o pipefail -c "$1"
}

ops() { # WORDS [WORD=VALUE...]
    guide_in ops_shell "$@" && nodes_agree
}

# Runs a command with another client than the administrator's.
as_client() { # FOLDER COMMAND...
    QUADHSM_CONFIG=$work/$1/client.yaml "${@:2}"
}

types '.*\? \[.*\]' yes
types '(new )?password of [a-z]+( again)?:' "$user_password"
types '(new )?password of the security officer( again)?:' "$(cat "$so_password")"
types '.*(passphrase of .*|[Pp]ass phrase.*):' 'a long passphrase'
for role in po co cu; do
    types "(old |new )?PIN of $role( again)?:" "$(cat "$pins/$role")"
done
