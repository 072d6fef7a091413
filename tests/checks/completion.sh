#!/bin/bash
# The completions in bash, zsh and fish. Bash and zsh get a line and the Tab key on a terminal, and then print their
# words. Fish is asked for its candidates.
#
# Reads top_builddir. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
need script zsh fish

export HOME=$work/home PATH=$work/home/bin:$PATH TERM=dumb INPUTRC=/dev/null
unset "${!XDG_@}" ZDOTDIR
mkdir -p "$HOME"/{bin,functions,.local/share/fish/generated_completions} "$work/files/shares"
ln -s "$bin/quadhsm" "$HOME/bin/quadhsm"
cd "$work/files" || exit 1
touch 'my secret' shop.yaml

# What is typed after "quadhsm ", and the last word after Tab.
cases=(
    'parti' partition
    'partition cre' create
    'help zeroize clu' cluster
    '--vers' --version
    'key generate --extr' --extractable
    'bench --thr' --threads
    'role init --role p' po
    'role init --role=p' --role=po
    'cluster monitor of' off
    'completion z' zsh
    'key list --pin-file my' 'my secret'
    'key list --pin-file=my' '--pin-file=my secret'
    'key list --pin-file "my secret" --rol' --role
    'key generate --type ec:P-256 --lab' --label
    'key generate --label --id --extr' --extractable
    'deploy plan sho' shop.yaml
    'backup restore-key shop.yaml sho' sho
    'client renew shop --dir sh' shares
    'partition create sho' sho
    'cluster backu' backu
    'partition pol' pol
    'cluster backup --kee' --keep
    'nothing sho' sho
)

expected() {
    local i

    for ((i = 1; i < ${#cases[@]}; i += 2)); do
        printf '%s\n' "${cases[i]}"
    done
}

# Control-A goes to the start of the line, and Control-E to its end.
keys() { # FIRST-LINE PROGRAM
    local i

    printf '%s\n' "$1" 'last() { printf "%s\n" "${@: -1}" >>~/words; }'
    for ((i = 0; i < ${#cases[@]}; i += 2)); do
        printf '%s %s\t\005 \001last \n' "$2" "${cases[i]}"
    done
    printf 'exit\n'
}

# The shells differ in whether a directory keeps its slash.
agrees() {
    sed 's|/$||' "$HOME/words" | diff <(expected) -
}

typed() { # SHELL FIRST-LINE PROGRAM
    rm -f "$HOME/words"
    keys "$2" "$3" | SHELL=/bin/sh timeout 120 script -qec "$1" /dev/null >"$work/terminal.log" && agrees
}

# Fish also offers words that only resemble what was typed, if none begins with it.
asked() { # FIRST-LINE
    local i
    local -a lines=()

    for ((i = 0; i < ${#cases[@]}; i += 2)); do
        lines+=("quadhsm ${cases[i]}")
    done
    # shellcheck disable=SC2016 # fish expands it
    fish --no-config -c "set fish_function_path \$__fish_data_dir/functions; $1"'
        for line in $argv
            set -l typed (string split " " -- $line)[-1]
            set -l found (complete -C $line | string replace -r "\t.*" "" | string match -- "$typed*")
            set -q found[1]; or set found $typed
            printf "%s\n" "$found"
        end' "${lines[@]}" >"$HOME/words" && agrees
}

prints_file() { # SHELL FILE
    quadhsm completion "$1" | cmp - "$top_srcdir/packaging/completions/$2"
}

check "the command prints the script that is installed for bash" prints_file bash quadhsm
check "for zsh" prints_file zsh _quadhsm
check "for fish" prints_file fish quadhsm.fish
check "--json has the script" prints '"script": "#compdef quadhsm\\n' quadhsm completion zsh --json
check_refused "another shell is refused" 2 'write bash, zsh or fish' quadhsm completion tcsh

bash='bash --norc --noprofile'
check "bash completes" typed "$bash" 'source <(quadhsm completion bash)' quadhsm
# shellcheck disable=SC2088 # the shell under test expands it
check "bash completes a path to the command" typed "$bash" \
    'set -u; source <(quadhsm completion bash)' '~/bin/quadhsm'
quadhsm completion zsh >"$HOME/functions/_quadhsm"
# shellcheck disable=SC2016 # zsh expands it
check "zsh completes from its fpath" typed 'zsh -f' \
    'bindkey -e; fpath=(~/functions $fpath); autoload -U compinit; compinit -u' quadhsm
# shellcheck disable=SC2016,SC2088
check "zsh completes with the sourced script" typed 'zsh -f' \
    'bindkey -e; autoload -U compinit; compinit -C; unfunction _quadhsm; unset "_comps[quadhsm]"; source <(quadhsm completion zsh)' \
    '~/bin/quadhsm'
check "fish completes" asked 'quadhsm completion fish | source'
finish
