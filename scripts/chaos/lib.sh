# What the scripts of this folder share. Sourced by bash, not run.
#
# They do faults with quadhsm-chaos. If the first argument is a file (FILE.yaml, see quadhsm-chaos(1)), they act on the
# cluster that it describes. Otherwise they act on the cluster that `scripts/quickstart --keep` left running, in another
# terminal. Its directory is build/quickstart/demo; $QH_DEMO names another one.
#
# A fault lasts until the opposite script ends it, an hour at most. Options, such as --for 5m, are passed on.
# $QH_CHAOS names another quadhsm-chaos.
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

# A script that takes no list of nodes sets $operands before it sources this file.
synopsis="usage: ${0##*/} [FILE.yaml] ${operands-NODE... }[OPTION...]"

usage() {
    echo "$synopsis" >&2
    exit 2
}

options=() words=()
while [ $# -gt 0 ]; do
    case $1 in
    -h | --help)
        printf '%s\n' "$synopsis" "$(sed -n '2s/^# //p' "$0")" \
            'Without a file, this acts on the cluster of scripts/quickstart --keep.' \
            'The options are those of quadhsm-chaos(1), such as --for 5m or --allow-loss.'
        exit 0
        ;;
    --for | --by | --to | --direction)
        [ $# -gt 1 ] || usage
        options+=("$1" "$2")
        shift
        ;;
    -*) options+=("$1") ;;
    *) words+=("$1") ;;
    esac
    shift
done
set -- "${words[@]}"

demo='' proxy='' proxy_control=''
if [[ ${1:-} = @(*.yaml|*.yml|*/*) || -f ${1:-} ]]; then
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

# The nodes of the demonstration share a network, and a proxy is between its regions.
tell_proxy() { # WORD...
    if [[ ${#options[@]} -gt 0 && ${options[*]} != --allow-loss ]]; then
        echo "${0##*/}: the regions of the demonstration take no options: leave out ${options[*]}, or name a file" >&2
        exit 2
    fi
    exec "$proxy" --tell "$proxy_control" "$@"
}

# One fault for each target.
begin_faults() { # KIND TARGET...
    local target

    [ $# -gt 1 ] || usage
    for target in "${@:2}"; do
        "$chaos" fault "$file" "$1" "$target" "${lasting[@]}" "${options[@]}" || exit 1
    done
}

end_faults() { # KIND TARGET...
    local target

    [ $# -gt 1 ] || usage
    for target in "${@:2}"; do
        "$chaos" undo "$file" "$1" "$target" "${options[@]}" || exit 1
    done
}
