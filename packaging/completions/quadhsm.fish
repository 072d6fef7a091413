# Completion of the quadhsm command for fish. The command itself says what may follow, so this
# script fits each version.

function __quadhsm_ask
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    set -l program (string replace -r '^~/' "$HOME/" -- $words[1])

    set -e words[1]
    type -q -- $program; and $program __complete $words "$typed" 2>/dev/null </dev/null
end

function __quadhsm_candidates
    set -l prefix (string match -r -- '^--[^=]*=' (commandline -ct))

    for line in (__quadhsm_ask)
        switch $line
            case :files
            case :directories
                __fish_complete_directories
            case '*'
                printf '%s%s\n' "$prefix" $line
        end
    end
end

complete -c quadhsm -e
complete -c quadhsm -f -a '(__quadhsm_candidates)'
complete -c quadhsm -F -n 'contains -- :files (__quadhsm_ask)'
