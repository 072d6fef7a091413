# Runs scripts/test --long piece by piece, and remembers how far it came. Sourced by bash, not run.
#
# build/long/ has the file "tree", which tells what was tested, and for each piece N that has begun:
#   N.seed     its seed. A piece that failed or was interrupted has the same seed again.
#   N/         its logs and its journal
#   N.passed   if nothing in it failed, and it skipped only what CI may skip
# shellcheck shell=bash disable=SC2154

campaign=build/long
campaign_began= # the state of the tree before the first piece of this run

seed_draw() {
    say $((SRANDOM % 999999 + 1))
}

# What a piece has shown holds only for these files, and these sizes of the campaigns.
campaign_tree() {
    tree_files | sort -z | xargs -0 sha256sum 2>/dev/null
    printf 'setting  %s\n' "${given_settings[@]}" | grep -v -e ' QH_SEED=' -e ' $'
}

# During a run the times count too, because a piece may be built from an edit that is then taken back.
campaign_state() {
    tree_files | sort -z | xargs -0 stat -c '%.Y  %n' 2>/dev/null
    campaign_tree
}

# The first names of what differs between two such lists.
campaign_changes() { # BEFORE AFTER
    printf '%s\n' "$1" "$2" | sort | uniq -u | cut -s -d ' ' -f 3- | sort -u | head -n 10 | paste -s -d ' '
}

pieces_left() {
    local piece

    for piece in "${!piece_parts[@]}"; do
        [[ -e $campaign/$piece.passed && -e $campaign/$piece/journal ]] || say "$piece"
    done
}

campaign_open() { # [PIECE...]
    local tree

    # Without git, the files that Autotools generates count as part of the tree, so they are made first.
    # shellcheck disable=SC2046 # rows are words
    tree_is_clone || log=$campaign/build rows_run $(rows_named build)
    campaign_began=$(campaign_state)
    tree=$(campaign_tree)
    if [ -e "$campaign/tree" ] && [ "$tree" != "$(cat "$campaign/tree")" ]; then
        say "No piece counts as passed, because of changes since the last --long: $(campaign_changes "$(cat "$campaign/tree")" "$tree")"
        rm -f "$campaign"/*.passed
    elif [ $# -eq 0 ] && [ -z "$(pieces_left)" ]; then
        rm -rf "$campaign"
    fi
    mkdir -p "$campaign" && say "$tree" >"$campaign/tree" || exit 1
}

# Adds a failure to the journal, so that the summary and the exit status tell of it.
piece_reject() { # PIECE WHY
    jobs_of=([verdict]=$(job step first verdict long "piece-$1" "$1" sh -c 'printf "%s\n" "$0" && false' "piece $1 $2"))
    stage_run verdict
}

# Fails if the tree has changed, so that no further piece would count.
piece_run() { # PIECE
    local log=$campaign/$1 start=$SECONDS result='' changes
    local -x QH_SEED=${QH_SEED:-$(cat "$campaign/$1.seed" 2>/dev/null || seed_draw)}
    local -a settings=("${settings[@]}")

    say "$QH_SEED" >"$campaign/$1.seed"
    [[ " ${settings[*]}" == *" QH_SEED="* ]] || settings+=("QH_SEED=$QH_SEED")
    say "==== piece $1 of ${#piece_parts[@]}, with QH_SEED=$QH_SEED: ${piece_parts[$1]}"
    rm -f "$campaign/$1.passed"
    # shellcheck disable=SC2046,SC2086 # parts and rows are words
    rows_run $(rows_named build ${piece_parts[$1]}) || result="has failed"
    changes=$(campaign_changes "$campaign_began" "$(campaign_state)")
    if [ -n "$changes" ]; then
        result="ran while the tree changed ($changes), and does not count"
        piece_reject "$1" "$result"
    elif [ -n "$result" ]; then
        :
    elif journal_has incomplete; then
        result="has skipped tests, and does not count"
        piece_reject "$1" "$result"
    else
        result="has passed"
        mv "$campaign/$1.seed" "$campaign/$1.passed"
    fi
    say "==== piece $1 $result, after $(((SECONDS - start + 30) / 60)) min with QH_SEED=$QH_SEED"
    [ -z "$changes" ]
}

# Without arguments, run the pieces that have not passed on this tree. The summary then has all pieces.
pieces_run() { # [PIECE...]
    local piece left
    local -a pieces=("$@") journals=()

    campaign_open "$@"
    [ $# -gt 0 ] || mapfile -t pieces < <(pieces_left)
    for piece in "${!piece_parts[@]}"; do
        if [[ " ${pieces[*]} " == *" $piece "* ]]; then
            journals+=("$campaign/$piece/journal")
            piece_run "$piece" || break
        elif [ $# -eq 0 ]; then
            journals+=("$campaign/$piece/journal")
            say "==== piece $piece has passed before, with QH_SEED=$(cat "$campaign/$piece.passed")"
        fi
    done
    left=$(pieces_left | xargs)
    [ -z "$left" ] || say "These pieces have not passed on this tree: $left. scripts/test --long goes on with them."
    summary "${journals[@]}"
}
