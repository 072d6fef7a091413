# shellcheck shell=sh
# Configures a node, and starts or restarts it.
: "${wanted?}" # the new configuration, or empty
: "${key?}"    # its key file, or empty
: "${audit?}"  # its audit.file, or a text that is no path
: "${rekey?}"  # the unlock method for which the running node is sealed first, or empty
. ./lib/node.sh
. ./lib/replace.sh

key_folder=${key%/*}

# A client may have made /etc/quadhsm for itself, and the package then leaves that folder alone.
prepare_folder() {
    chmod go+x /etc/quadhsm && cd /etc/quadhsm || exit
    [ -e node-keys ] || install -d -m 700 -o quadhsm -g quadhsm node-keys || exit
}

# The unit lets the node write only below /etc/quadhsm, so root makes a key file elsewhere.
is_key_elsewhere() {
    case $key_folder in
    '' | /etc/quadhsm | /etc/quadhsm/node-keys) false ;;
    /run/credentials/*) [ -n "$rekey" ] ;;
    *) true ;;
    esac
}

make_key() {
    [ -d "$key_folder" ] || fail "$key_folder is missing; mount its disk"
    place=$key
    [ -e "$key" ] || place=$key_folder/
    case $(stat -f -c %T "$place"):$(realpath -m "$key"):$place in
    *:/run/credentials/*[!/] | *:/run/secrets/*[!/]) ;; # The system provides this file at each boot.
    tmpfs:* | ramfs:* | *:/tmp/* | *:/var/tmp/*) fail "a reboot would destroy $key; name a file on a disk" ;;
    esac
    [ -e "$key" ] || od -An -N32 -tx1 /dev/urandom | install -m 400 -o quadhsm /dev/stdin "$key" || exit
    sync "$place" "$key_folder" || exit
}

# The unit makes the rest of the file system read-only, except for pipes and devices.
unit_may_write() { # PATH
    [ ! -e "$1" ] || [ -f "$1" ] || return 0
    for place in /var/log/quadhsm /run/quadhsm "$data" $(systemctl show --property=ReadWritePaths --value quadhsmd); do
        place=${place#-}
        case $1/ in "${place%/}"/*) return 0 ;; esac
    done
    false
}

# A node that cannot write this file starts all the same. systemd makes /var/log/quadhsm at the first start.
check_audit_file() {
    case $audit in /*) ;; *) return 0 ;; esac
    [ "${audit%/*}" != /var/log/quadhsm ] || return 0
    as_node test -w "$audit" || as_node test -w "${audit%/*}/" ||
        fail "the user quadhsm cannot write $audit; make its folder, or name a file in /var/log/quadhsm"
    unit_may_write "$audit" || fail "quadhsmd.service may not write $audit; add its folder to ReadWritePaths="
}

# Passes on the lines inside (1) or outside (0) of the section "unlock".
filter_unlock() { # INSIDE
    awk "/^[^ #]/ { inside = /^unlock:/ } inside == $1"
}

# Only the section "unlock" changes. It stays even if the start fails, because the node may have dropped its old key.
change_unlock() {
    wanted="$(filter_unlock 0 <"$file" && printf %s "$wanted" | filter_unlock 1)
" || exit
    quadhsm node rekey --method "$rekey" ${key:+--file "$key"} >/dev/null || exit
    replace_configuration
    if ! check_configuration; then
        mv -fT "$file.old" "$file"
        fail "$file stays as it was: write its section unlock in the usual YAML"
    fi
    can_go_back=
}

# Destroys deploy's own key file, once members have unlocked the node.
destroy_former_key() {
    cd /etc/quadhsm || return 0
    grep -Eqx '  file: /etc/quadhsm/(node-keys/)?unlock.key' "$file.old" || return 0
    timeout 20 sh -c "while [ -e $data/cmk.next ]; do sleep 0.2; done" || return 0
    former=unlock.key
    [ -e $former ] || former=node-keys/unlock.key
    [ ! -L $former ] || return 0
    as_node shred -fn1 $former
    rm -f $former
}

if [ -n "$wanted" ] && [ ! -e "$file" ]; then
    prepare_folder
fi
make_lock
check_audit_file

if is_key_elsewhere; then
    # A key that was lost is never replaced by a new one.
    if [ -n "$rekey" ] || [ ! -e "$data/identity" ]; then
        make_key
    fi
    as_node test -x "$key_folder" || fail "the user quadhsm cannot enter $key_folder"
fi

if [ -n "$rekey" ]; then
    change_unlock
elif [ -n "$wanted" ]; then
    replace_configuration
fi
start_or_go_back restart_node quadhsmd
[ "$rekey" != member ] || destroy_former_key
