# shellcheck shell=sh
# Prints the key file without which a node cannot start, if it is missing. It changes nothing.
: "${name?}" # of the node
: "${key?}"  # the key file in its configuration, or empty
: "${keep?}" # yes if the restart keeps the configuration; the script then fails if that is wrong
. ./lib/node.sh

# A node that may not write to the key's folder puts the key into node-keys/ there.
has_key() { # FILE
    [ -s "$1" ] || [ -s "${1%/*}/node-keys/${1##*/}" ]
}

# Prints the file from which systemd loads a credential of the unit, unless its name has a specifier.
credential_source() { # NAME
    systemctl cat quadhsmd | sed -n "s|^LoadCredential[A-Za-z]*=$1:/|/|p" | tail -n 1 | grep -v %
}

# A section "state" may name another file for the key that seals the TLS key.
needs_usual_tls_key() {
    [ -e "$data/tls/node.key.sealed" ] && [ ! -e "$data/tls/node.key" ] || return
    [ "$keep" = no ] || ! grep -q ^state: "$file"
}

[ "$keep" = no ] || check_configuration || exit

case $key in
*'${'*) ;; # Only the service knows its environment.
/run/credentials/*)
    origin=$(credential_source "${key##*/}")
    [ -e "$origin" ] || printf %s "$origin"
    ;;
/*) has_key "$key" || printf %s "$key" ;;
'') ! needs_usual_tls_key || has_key "/etc/quadhsm/$name.tls-key" || printf %s "$name.tls-key" ;;
esac
