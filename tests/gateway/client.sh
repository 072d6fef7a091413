# A program of conda-forge as the client of a gateway, in a network that has only loopback. Sourced by bash, not run.
# A scenario reads like this:
#
#   client_package=go-sops=3.13.1
#   . "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/client.sh"
#   client_prepare sops
#   guide_open doc/guides/sops.md
#   check "a file is encrypted" client_does 'sops encrypt'
#   check "sops goes on while the node in use is killed" client_outlives round
#   client_finish
#
# The program is first in PATH. The working and the home directory are $work. client_plugin may name a second package,
# and the array client_settings has lines for the gateway's section transit.
# shellcheck shell=bash disable=SC2154
# shellcheck source=scripts/packaging/conda.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/packaging/conda.sh"
if [ "$(uname -m)" != x86_64 ]; then
    echo "skipped: $client_package is installed only for x86-64"
    exit 77
fi
# The download comes first, because the scenario's own network has no way out.
[ -n "${QH_OWN_NETWORK:-}" ] || conda_environment "${client_package%%=*}" linux-64 "$client_package"
[ -n "${QH_OWN_NETWORK:-}" ] || [ -z "${client_plugin:-}" ] || conda_environment "${client_plugin%%=*}" linux-64 "$client_plugin"
# shellcheck source=tests/interop/network.sh
. "$top/tests/interop/network.sh"
# shellcheck source=tests/gateway/lib.sh
. "$top/tests/gateway/lib.sh"
# shellcheck source=tests/lib/guide.sh
. "$top/tests/lib/guide.sh"
# shellcheck source=tests/interop/steady.sh
. "$top/tests/interop/steady.sh"
need curl openssl ss

unset "${!BAO_@}" "${!SOPS_@}" "${!COSIGN_@}" "${!TF_@}" "${!XDG_@}"
export HOME=$work PATH=$work/bin:$PATH
cd "$work" || exit 1

# Makes a pair, a gateway, and the users "keeper" of co and "app" of cu. VAULT_TOKEN is the token of "app".
client_prepare() { # PROGRAM
    mkdir "$work/bin"
    ln -s "$conda/${client_package%%=*}/bin/$1" "$work/bin/"
    run cluster_pair
    run partition_make payments
    partition=payments
    run gateway_make "${client_settings[@]}"
    run gateway_user keeper co
    run gateway_user app cu
    run guide_limit keeper:create,manage app:sign,verify,encrypt,decrypt
    run nodes_catch_up alpha beta
    VAULT_TOKEN=$(cat "$work/app.token")
    export VAULT_TOKEN
}

# Runs the guide's one command that contains WORDS.
client_does() { # WORDS [WORD=VALUE...]
    guide "$quadhsm" "$@"
}

# Runs a command that changes keys, as "keeper" or with the PIN of co, and waits until both nodes have the change.
client_changes() { # COMMAND...
    VAULT_TOKEN=$(cat "$work/keeper.token") QUADHSM_PIN_FILE=$pins/co "$@" && nodes_catch_up alpha beta
}

# Prints how many bytes the clients that are connected to a node have sent to it.
client_bytes() { # NODE
    ss -Htin state established dst "$net.${node_number[$1]}:7600" |
        awk 'match($0, /bytes_acked:[0-9]+/) { sum += substr($0, RSTART + 12, RLENGTH - 12) } END { print sum + 0 }'
}

# Succeeds if the loop of steady.sh has done this many rounds.
client_has_rounds() { # COUNT
    local rounds

    read -r rounds _ <"$work/steady.result" && [ "$rounds" -ge "$1" ]
}

# Waits until the loop has done a whole round that began after now.
client_goes_on() {
    local rounds

    read -r rounds _ <"$work/steady.result" && wait_for 60 client_has_rounds $((rounds + 2))
}

# Prints the node to which the gateway sends the most during a round.
client_node() {
    local alpha beta

    alpha=$(client_bytes alpha) beta=$(client_bytes beta)
    client_goes_on >&2 || return 1
    alpha=$(($(client_bytes alpha) - alpha)) beta=$(($(client_bytes beta) - beta))
    echo "a round sent $alpha bytes to alpha and $beta to beta" | tee "$work/in-use" >&2
    [ $((alpha + beta)) -gt 0 ] || return 1
    if [ "$alpha" -gt "$beta" ]; then echo alpha; else echo beta; fi
}

# Repeats a command, and meanwhile kills the node in use and then the other node. The command must never fail. The
# gateway must never answer with an error of its own either, because the programs would repeat the request and hide it.
client_outlives() { # COMMAND...
    local first name status=0

    steady_start "$@" && first=$(client_node) || return 1
    for name in "$first" "$([ "$first" = alpha ] && echo beta || echo alpha)"; do
        node_kill "$name"
        client_goes_on && node_restart "$name" || status=1
    done
    steady_stop && gateway_metric 'requests_total.*code="200"' && ! grep 'requests_total.*code="5' "$work/printed" &&
        return "$status"
}

client_finish() {
    cat "$work/in-use"
    steady_say "while nodes were killed"
    guide_close
    check "the gateway stops cleanly" process_stop gateway INT
    finish
}
