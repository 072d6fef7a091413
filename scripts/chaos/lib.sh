# What the scripts of this folder share. Sourced by bash, not run.
#
# They do faults with quadhsm-chaos. If the first argument is a file (FILE.yaml, see quadhsm-chaos(1)), they act on the
# cluster that it describes. Otherwise they act on the cluster that `scripts/quickstart --keep` left running, in another
# terminal. Its directory is build/quickstart/demo; $QH_DEMO names another one.
#
# A fault lasts until the opposite script ends it, an hour at most. $QH_CHAOS names another quadhsm-chaos.
# shellcheck shell=bash disable=SC2034

unset CDPATH # with it, cd prints the folder
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
lasting=(--for 1h --background)

# The cluster of the demonstration as quadhsm-chaos reads it. Its own program starts the nodes, so that they end with it.
describe_demo() {
    local config

    printf 'cluster: demo\ntest: true\nclient: admin/client.yaml\nhosts:\n'
    for config in "$demo"/*/node.yaml; do
        printf -- '  - {node: %s, region: %s, config: "%s", start: [touch, "%s"]}\n' \
            "$(sed -n 's/^node: //p' "$config")" "$(sed -n 's/^region: //p' "$config")" "$config" "${config%/*}/start"
    done
}

demo='' proxy='' proxy_control=''
if [[ ${1:-} = *.yaml ]]; then
    file=$1
    shift
    chaos=${QH_CHAOS:-quadhsm-chaos}
else
    demo=${QH_DEMO:-$top/build/quickstart/demo}
    [ -f "$demo/stage" ] || {
        echo "$demo: no cluster was started there: run scripts/quickstart --keep first, or name a file with hosts" >&2
        exit 1
    }
    # Sets daemon, proxy and proxy_control.
    # shellcheck source=/dev/null
    . "$demo/stage"
    file=$demo/chaos.yaml
    describe_demo >"$file"
    chaos=${QH_CHAOS:-$(dirname "$daemon")/quadhsm-chaos}
    # Nobody relies on this cluster, so it may lose its majority.
    lasting+=(--allow-loss)
fi

usage() { # ARGUMENTS
    echo "usage: ${0##*/} [FILE.yaml] $*" >&2
    exit 2
}

# One fault for each target.
begin_faults() { # KIND TARGET...
    local target

    [ $# -gt 1 ] || usage "NODE..."
    for target in "${@:2}"; do
        "$chaos" fault "$file" "$1" "$target" "${lasting[@]}" || exit 1
    done
}

end_faults() { # KIND TARGET...
    local target

    [ $# -gt 1 ] || usage "NODE..."
    for target in "${@:2}"; do
        "$chaos" undo "$file" "$1" "$target" || exit 1
    done
}
