#!/bin/bash
# Stands in for `runuser -u USER -- COMMAND...` on a host of ../hosts.sh, which has no PAM.
exec setpriv --reuid "$2" --regid "$2" --clear-groups "${@:4}"
