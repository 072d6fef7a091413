# shellcheck shell=sh
# Runs systemctl for the units of the backups.
: "${words?}" # its arguments
. ./lib/base.sh
. ./lib/copies.sh

backup_systemctl $words
