# Runs scripts/test --long piece by piece, and remembers how far it came. Sourced by bash, not run.
#
# build/long/ has the file "tree", which tells what was tested, and for each piece N that has begun:
#   N.seed     its seed. A piece that failed or was interrupted has the same seed again.
#   N/         its logs and its journal
#   N.passed   if nothing in it failed, and it skipped only what CI may skip
# shellcheck shell=bash disable=SC2154

campaign=build/long

seed_draw() {
    say $((SRANDOM % 999999 + 1))
}

# What a piece has shown holds only for these files, and these sizes of the campaigns.
campaign_tree() {
    {
        tree_files | sort -z | xargs -0 sha256sum 2>/dev/null
        printf '%s\n' "${given_settings[@]}" | grep -v -e '^QH_SEED=' -e '^$'
    } | sha256sum
}

pieces_left() {
    local piece

    for piece in "${!piece_parts[@]}"; do
        [[ -e $campaign/$piece.passed && -e $campaign/$piece/journal ]] || say "$piece"
    done
}

campaign_open() {
    local tree

    tree=$(campaign_tree)
    if [ -e "$campaign/tree" ] && [ "$tree" != "$(cat "$campaign/tree")" ]; then
        say "The tree or the settings have changed since the last --long, so no piece counts as passed."
        rm -f "$campaign"/*.passed
    elif [ -z "$(pieces_left)" ]; then
        rm -rf "$campaign"
    fi
    mkdir -p "$campaign" && say "$tree" >"$campaign/tree" || exit 1
}

piece_run() { # PIECE
    local log=$campaign/$1 start=$SECONDS result
    local -x QH_SEED=${QH_SEED:-$(cat "$campaign/$1.seed" 2>/dev/null || seed_draw)}
    local -a settings=("${settings[@]}")

    say "$QH_SEED" >"$campaign/$1.seed"
    [[ " ${settings[*]}" == *" QH_SEED="* ]] || settings+=("QH_SEED=$QH_SEED")
    say "==== piece $1 of ${#piece_parts[@]}, with QH_SEED=$QH_SEED: ${piece_parts[$1]}"
    rm -f "$campaign/$1.passed"
    # shellcheck disable=SC2046,SC2086 # parts and rows are words
    if ! rows_run $(rows_named build ${piece_parts[$1]}); then
        result="has failed"
    elif grep -q '"complete": false' "$log/journal"; then
        result="has skipped tests, and does not count"
    elif [ "$(campaign_tree)" != "$(cat "$campaign/tree")" ]; then
        result="ran while the tree changed, and does not count"
    else
        result="has passed"
        mv "$campaign/$1.seed" "$campaign/$1.passed"
    fi
    say "==== piece $1 $result, after $(((SECONDS - start + 30) / 60)) min with QH_SEED=$QH_SEED"
}

# Without arguments, run the pieces that have not passed on this tree. The summary then has all pieces.
pieces_run() { # [PIECE...]
    local piece left
    local -a pieces=("$@") journals=()

    campaign_open
    [ $# -gt 0 ] || mapfile -t pieces < <(pieces_left)
    for piece in "${!piece_parts[@]}"; do
        if [[ " ${pieces[*]} " == *" $piece "* ]]; then
            piece_run "$piece"
        elif [ $# -eq 0 ]; then
            say "==== piece $piece has passed before, with QH_SEED=$(cat "$campaign/$piece.passed")"
        else
            continue
        fi
        journals+=("$campaign/$piece/journal")
    done
    left=$(pieces_left | xargs)
    [ -z "$left" ] || say "These pieces have not passed on this tree: $left. scripts/test --long goes on with them."
    summary "${journals[@]}"
}
