# shellcheck shell=sh
# Replaces the configuration $file with $wanted, and puts the old one back if the service does not start.
. ./base.sh
: "${file?}" "${wanted?}"

can_go_back=

copy_configuration() { # SUFFIX
    cp -pPT --remove-destination "$file" "$file.$1"
}

replace_configuration() {
    make_lock
    if [ -e "$file" ]; then
        copy_configuration old || exit
        can_go_back=yes
    fi
    printf %s "$wanted" | install -T -m 644 /dev/stdin "$file.new" || exit
    mv -fT "$file.new" "$file" || exit
    [ -n "$can_go_back" ] || copy_configuration applied
}

# Calls the function START, and ends the script with the log of PROGRAM if that fails.
start_or_go_back() { # START PROGRAM
    if "$1"; then
        [ -z "$wanted" ] || copy_configuration applied || exit
        return 0
    fi
    log=$(journalctl --identifier="$2" --lines=4 --output=cat --no-pager)
    outcome=
    if [ -n "$can_go_back" ] && mv -fT "$file.old" "$file"; then
        outcome='; its former configuration is back'
        ! "$1" || outcome="$outcome, and it runs again"
    fi
    printf '%s does not start%s. Its log ended with\n%s\n' "$2" "$outcome" "$log" >&2
    exit 1
}
