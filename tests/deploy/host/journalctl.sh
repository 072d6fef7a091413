#!/bin/bash
# Stands in for journalctl on a host of ../hosts.sh. It prints the log of a unit's last start.
unit='' lines=+1
for word in "$@"; do
    case $word in
    --unit=* | --identifier=* | _SYSTEMD_INVOCATION_ID=*) unit=${unit:-${word#*=}} ;;
    --lines=*) lines=${word#*=} ;;
    esac
done
tac "/var/log/${unit%.service}.log" | sed '/^-- start$/Q' | tac | tail -n "$lines"
