# Takes the commands out of a Markdown document and runs that very text. Sourced by bash, not run. Except for
# guide_commands and guide_block, the functions need scenario.sh. A scenario reads like this:
#
#   guide_open doc/guides/backup.md
#   guide_value=([KEY]=$key)                                     words of the document, and their replacements
#   check "a backup is made" guide "$quadhsm" 'create monday'    runs the one command that contains these words
#   check "a node is replaced" guide officer 'node replace' NODE=beta --yes
#   guide_exempt 'systemctl restart quadhsmd' "the scenario has no systemd"
#   guide_close                                                  fails if a command has neither succeeded nor an exemption
#
# These are the commands of a document:
#
#   * the lines of a fenced block without a language. If the block has prompts such as "ops$", its other lines are output.
#   * the code spans that begin with "quadhsm" in a table whose last column is "commands".
#
# Other code spans only mention a command. guide_close checks that this command and its options exist.
#
# A scenario may append options, but only in place of typed answers (--yes, a password's file) and of a machine's default
# paths (--config, --control). Any other option could hide a fault of the document.
# shellcheck shell=bash disable=SC2154

declare -A guide_value=()
guide_place= # if set, only the commands under this heading, or in the table row with this first cell, are chosen

# Prints "LINE<tab>command|mention<tab>PLACE<tab>TEXT" for each.
guide_commands() { # FILE
    awk -v OFS='\t' '
        function spans(text, kind, place,    count, part, i) {
            count = split(text, part, "`")
            for (i = 2; i < count; i += 2)
                if (part[i] ~ /^quadhsm /) print NR, kind, place, part[i]
        }
        function block_end(    i, text) {
            for (i = first; i < NR; i++) {
                text = block[i]
                if (prompts && !sub(prompt, "", text)) continue
                while (sub(/ *\\$/, " ", text) && i + 1 < NR) text = text block[++i]
                sub(/(^| +)# .*/, "", text)
                if (text != "") print i, "command", heading, text
            }
        }
        BEGIN { prompt = "^[a-z0-9]+[$#] +"; heading = "-" }
        /^ *```/ {
            if (fenced && shell) block_end()
            fenced = !fenced; shell = /``` *(sh|bash|console)?$/; first = NR + 1; prompts = 0
            next
        }
        fenced { sub(/^ +/, ""); block[NR] = $0; if ($0 ~ prompt) prompts = 1; next }
        /^#+ / { heading = $0; sub(/^#+ /, "", heading) }
        !/^[|]/ { table = 0 }
        table { split($0, cell, / *[|] */); spans($0, "command", cell[2]); next }
        /^[|].*[|] commands [|]$/ { table = 1 }
        # A span may continue in the next line.
        { prose = prose $0 " " }
        gsub(/`/, "`", prose) % 2 == 0 { spans(prose, "mention", heading); prose = "" }
    ' "$1"
}

# Prints the commands under a heading.
guide_block() { # FILE HEADING
    guide_commands "$1" | awk -F '\t' -v place="$2" '$2 == "command" && $3 == place { print $4 }'
}

guide_open() { # FILE, from the top of the tree
    guide_file=$1
    guide_commands "$top_srcdir/$1" >"$work/guide.all" || give_up "$1 cannot be read"
    : >"$work/guide.done"
    : >"$work/guide.settings"
}

# Prints the records of the commands that contain WORDS.
guide_find() { # WORDS
    awk -F '\t' -v place="$guide_place" -v words="$1" \
        '$2 == "command" && (place == "" || $3 == place) && (words == "" || index($4, words))' "$work/guide.all"
}

# Prints TEXT with the replacements of the arguments and of guide_value, and with the options at its end.
guide_fill() { # TEXT [WORD=VALUE...] [OPTION...]
    local -A given=()
    local -a words
    local word value

    read -ra words <<<"$1"
    shift
    while [[ ${1:-} == [!-]*=* ]]; do
        given[${1%%=*}]=${1#*=}
        shift
    done
    for word in "${words[@]}"; do
        value=${given[$word]:-${guide_value[$word]:-}}
        if [ -n "$value" ]; then printf '%q ' "$value"; else printf '%s ' "$word"; fi
    done
    printf '%s\n' "${*@Q}"
}

# Passes a command to SHELL, a function that runs a script. An "export" or a "set" stays in force for later commands.
guide_in() { # SHELL WORDS [WORD=VALUE...] [OPTION...]
    local record script

    record=$(guide_find "$2")
    if [ -z "$record" ] || [[ $record == *$'\n'* ]]; then
        printf '%s must have one command with "%s", but has:\n%s\n' "$guide_file" "$2" "${record:-none}" >&2
        return 127
    fi
    script=$(guide_fill "${record##*$'\t'}" "${@:3}")
    "$1" "$(cat "$work/guide.settings")"$'\n'"$script" || return
    [[ $script != export\ * && $script != set\ * ]] || printf '%s\n' "$script" >>"$work/guide.settings"
    printf '%s\n' "$record" >>"$work/guide.done"
}

guide_eval() ( # SCRIPT
    # shellcheck disable=SC2317 # the script calls it
    quadhsm() { "$guide_runner" "$@"; }
    cd "$work" && eval "$1"
)

# Runs a command in $work. RUNNER takes the place of "quadhsm": it is the program, or a function such as officer.
guide() { # RUNNER WORDS [WORD=VALUE...] [OPTION...]
    local guide_runner=$1

    guide_in guide_eval "${@:2}"
}

# Notes a command that the scenario has run in another way. TEXT is the whole command, so that a changed one is noticed.
guide_done() { # TEXT
    guide_find "$1" | awk -F '\t' -v text="$1" '$4 == text' | grep . >>"$work/guide.done" ||
        give_up "$guide_file does not have the command: $1"
}

guide_exempt() { # TEXT REASON
    guide_done "$1"
    printf 'not run: %s, because %s\n' "$1" "$2"
}

guide_is_done() {
    guide_find '' | grep -q . && ! guide_find '' | grep -vxFf "$work/guide.done"
}

guide_mentions_exist() { # PROGRAM...
    local text name help option status=0

    while read -r text; do
        name=$(grep -oE '^quadhsm( [a-z][a-z-]*){0,2}' <<<"$text")
        # shellcheck disable=SC2086 # the name is words
        help=$("$@" ${name#quadhsm} --help </dev/null) || { echo "no such command: $text" && status=1; }
        for option in $(grep -oE ' --[a-z][a-z-]*' <<<"${text%% -- *}"); do
            grep -qE -- "$option([^a-z-]|\$)" <<<"$help" || { echo "no option $option: $text" && status=1; }
        done
    done < <(awk -F '\t' '$2 == "mention" && !seen[$4]++ { print $4 }' "$work/guide.all")
    return "$status"
}

guide_close() { # [PROGRAM...], if "quadhsm" is not the one of this build
    guide_place=
    check "each command of $guide_file has run, or is exempt" guide_is_done
    check "each command that it mentions exists" guide_mentions_exist "${@:-$bin/quadhsm}"
}
