# shellcheck shell=sh
# Runs quadhsm-backup.service, and keeps track of the files that give it a destination.

copies_home=/etc/quadhsm-backup # HOME_THERE of backups.c
copies_unit=/etc/systemd/system/quadhsm-backup.service.d/deploy.conf

copies_sums() {
    sha256sum $copies_unit $copies_home/rclone* 2>/dev/null
}

# Notes that a copy has succeeded with the present files.
copies_stamp() { # STAMP
    (umask 077 && printf '%s\n' "$1" "$(copies_sums)" >$copies_home/stamp)
}

# Prints that stamp, unless a file has changed since, another kind of package has moved the command, or rclone is needed and gone.
show_copies() {
    [ -e $copies_home/stamp ] && [ "$(sed 1d $copies_home/stamp)" = "$(copies_sums)" ] || return 0
    grep -qF "ExecStart=$(command -v quadhsm) " $copies_unit || return 0
    [ ! -e $copies_home/rclone.conf ] || command -v rclone >/dev/null || return 0
    echo "copies=$(head -n 1 $copies_home/stamp)"
}

# Prints what the job keeps. Before the first apply, the owner may have written a job by hand.
show_retention() {
    for option in daily monthly; do
        { cat $copies_unit || cat "${copies_unit%/*}"/*.conf; } 2>/dev/null |
            sed -n "s/^ExecStart=.* --${option}[ =]\([0-9]*\).*/$option=\1/p"
    done
}

# Ends the script after a failure, whose reason is in the unit's log.
backup_systemctl() { # ARGUMENT...
    systemctl --quiet "$@" </dev/null && return
    journalctl --unit=quadhsm-backup --identifier=quadhsm --lines=4 --output=cat --no-pager >&2
    exit 1
}
