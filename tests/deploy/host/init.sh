#!/bin/bash
# The first process of a host of ../hosts.sh, in new namespaces for mounts and processes.
#
#   init.sh FOLDER ADDRESS
set -eu
[ $$ -eq 1 ] # Anywhere else, the mounts would cover the folders of this machine.
cd "$1"
# The paths stay relative, because a mount may cover the way to FOLDER.
bind() { mount --no-mtab --no-canonicalize --bind "$@"; }
bind -o ro ../../stock /opt
bind ../../srv /srv
for folder in usr/sbin mnt run tmp var etc; do
    bind "$folder" "/$folder"
done
cd /
systemctl start quadhsmd quadhsm-gateway || true
! systemctl is-enabled quadhsm-backup.timer || systemctl start quadhsm-backup.timer
# While it waits, this shell also reaps the orphans.
/usr/sbin/sshd -D -e -f /opt/sshd_config -o "ListenAddress $2" &
wait
