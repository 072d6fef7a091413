# shellcheck shell=sh
# Runs systemctl for the units of the backups.
: "${words?}" # its arguments
. ./lib/base.sh

systemctl --quiet $words </dev/null && exit

# A backup's reason to fail is in its log.
journalctl --unit=quadhsm-backup --identifier=quadhsm --lines=4 --output=cat --no-pager >&2
exit 1
