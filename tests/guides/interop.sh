# What the scenarios share that follow the guide of another program: variations of its commands, services, and an outside
# certificate authority. tests/interop/README.md lists them. Sourced by bash in the place of lib.sh, not run.
# shellcheck shell=bash disable=SC2154
# shellcheck source=tests/guides/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=tests/interop/steady.sh
. "$top_srcdir/tests/interop/steady.sh"
need openssl python3
stand_in systemctl <<<"exec python3 ${top_srcdir@Q}/tests/guides/units.py \"\$@\""

# Runs a command of the guide with each OLD replaced, as in "for RSA, use ...". A changed command does not count as run.
guide_with() { # WORDS [OLD NEW]...
    local wanted=$1 record text

    record=$(guide_find command "$wanted") || return 127
    text=${record##*$'\t'}
    while shift && [ $# -gt 0 ]; do
        [[ $text == *"$1"* ]] || { fail_later "the command with \"$wanted\" lacks $1" && return 127; }
        text=${text//"$1"/"$2"}
        shift
    done
    if [ "$text" = "${record##*$'\t'}" ]; then
        guide_sh "$wanted"
    else
        guide_bash "$(cat "$work/guide.settings")"$'\n'"$text"
    fi
}

guide_background() { # SCRIPT
    process_start "$guide_process" bash -c "${1%$'\n'*}"$'\n'"exec ${1##*$'\n'}"
}

# Starts a command of the guide as the process NAME.
guide_start() { # NAME WORDS [WORD=VALUE...] [OPTION...]
    local guide_process=$1

    guide_in guide_background "${@:2}"
}

# Runs the guide's "systemctl edit", and types the guide's drop-in.
guide_edit() {
    guide_text '[Service]' | guide_sh 'systemctl edit'
}

# The next two functions follow applications.md, so they come before the scenario's guide_open.

service_gets_engine() { # UNIT
    guide_text '[Service]' | systemctl edit "$1"
}

key_gets_certificate() { # LABEL TYPE ID NAME [EXTENSION...]
    settled guide_with 'key generate' site "$1" ec:P-256 "$2" 6701 "$3" &&
        guide_with 'key request' site "$1" www.example.org "$4" && issue "$1" "${@:5}" &&
        settled guide_with 'key import' site "$1" 6701 "$3"
}

# Makes NAME.key and NAME.csr, outside the cluster.
file_request() { # NAME [OPTION...]
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$1.key" -out "$1.csr" "${@:2}"
}

# The reader's own authority, $work/authority.crt, issues NAME.crt for NAME.csr.
issue() { # NAME [EXTENSION...]
    local authority=$work/authority

    [ -e "$authority.crt" ] || file_request "$authority" -x509 -subj /CN=authority -out "$authority.crt" || return
    openssl req -in "$1.csr" -verify -noout &&
        openssl x509 -req -in "$1.csr" -CA "$authority.crt" -CAkey "$authority.key" -days 2 -copy_extensions copy \
            -extfile <(printf '%s\n' basicConstraints=CA:false "${@:2}") -out "$1.crt"
}

need_tun() {
    ip tuntap add dev probe mode tun 2>/dev/null || skip "the kernel gives no TUN device"
    ip tuntap del dev probe mode tun
}
