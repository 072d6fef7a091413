# shellcheck shell=sh
# Gives quadhsm-backup.service its destination, and runs it once. The files for rclone come on standard input, as lines
# NAME BASE64.
: "${to?}"        # a folder, or REMOTE:PATH, without characters that systemd expands
: "${retention?}" # options of `quadhsm backup copy`
: "${stamp?}"     # identifies the destination and the files
. ./lib/node.sh
. ./lib/copies.sh
. ./lib/system.sh

apt_get() { # ARGUMENT...
    said=$(DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=120 "$@" </dev/null 2>&1 9<&-)
}

install_rclone() {
    command -v rclone >/dev/null && return
    case $manager in
    dpkg)
        set -- install --no-install-recommends rclone ca-certificates
        apt_get "$@" || { apt_get update && apt_get "$@"; }
        ;;
    rpm) said=$(dnf -q -y install rclone ca-certificates </dev/null 2>&1 9<&-) ;;
    *) said='this host has neither apt nor dnf' && false ;;
    esac || fail "cannot install rclone: $(echo "$said" | tail -n 6)
install it there yourself, on Red Hat from EPEL, and run this command again"
}

# The rclone of Ubuntu 22.04 is too old. systemd searches /usr/local/bin first.
check_rclone() {
    PATH=/usr/local/bin:$PATH rclone rcat --help </dev/null 2>&1 | grep -q -e '--size int' ||
        fail "this host's rclone is older than 1.56; put a newer one into /usr/local/bin, and run this command again"
}

# The group quadhsm must not read credentials, because log shippers are in it.
receive_files() (
    umask 277
    while read -r name content; do
        printf %s "$content" | base64 -d >"$copies_home/$name" && chown quadhsm "$copies_home/$name" || exit
    done
)

# A folder that has files keeps its owner. If the job cannot write there, it says so.
offer_folder() {
    as_node timeout 60 test -w "$to" || [ -n "$(timeout 60 ls -A "$to" 2>/dev/null)" ] ||
        timeout 60 install -d -m 700 -o quadhsm "$to"
}

write_unit() { # OPTIONS SETTING...
    options=$1
    shift
    printf '%s\n' '# Written by "quadhsm deploy apply", which replaces it.' '[Service]' \
        "ExecStart=$(command -v quadhsm) backup copy \"$to\" $options --control /run/quadhsm/control.sock" "$@" >$copies_unit
}

previous=$copies_home/previous

# Only settings that have worked are saved, so a run that was killed leaves them for the next one.
save_previous() {
    [ -n "$(show_copies)" ] || return 0
    rm -rf $previous && mkdir -m 700 $previous && cp -p $copies_unit $previous/.unit &&
        find $copies_home -maxdepth 1 -type f -exec cp -p -t $previous {} +
}

remove_files() {
    rm -f $copies_home/stamp $copies_home/rclone*
}

# A copy with the old settings ends the cluster's warning about the failed one.
restore_previous() {
    [ -e $previous/.unit ] && remove_files && cp -p $previous/* $copies_home && cp -p $previous/.unit $copies_unit || return
    rm -r $previous
    systemctl daemon-reload </dev/null && systemctl restart quadhsm-backup.service </dev/null >/dev/null 2>&1
    echo "the host keeps its previous destination" >&2
}

quadhsm backup copy --help >/dev/null 2>&1 || fail "this host's quadhsm cannot copy backups: run quadhsm deploy upgrade first"
make_lock
umask 022
mkdir -p $copies_home "${copies_unit%/*}" && save_previous || exit
trap restore_previous EXIT
remove_files && receive_files || exit
if [ -e $copies_home/rclone.conf ]; then
    install_rclone
    check_rclone
    write_unit "$retention --rclone-config $copies_home/rclone.conf" PrivateNetwork=no \
        'RestrictAddressFamilies=AF_INET AF_INET6' "InaccessiblePaths=-$data -/etc/quadhsm" || exit
else
    offer_folder
    write_unit "$retention" "ReadWritePaths=\"-$to\"" || exit
fi
systemctl daemon-reload </dev/null || exit

# A run that is under way has the old settings.
backup_systemctl restart quadhsm-backup.service
rm -rf $previous
copies_stamp "$stamp"
