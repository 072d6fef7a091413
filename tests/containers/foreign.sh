# Lets this machine pass for another system. Sourced by bash after lib.sh, not run.
# shellcheck shell=bash

system_become() { # ID VERSION [ID_LIKE]
    file_cover /etc/os-release "$(printf '%s="%s"\n' ID "$1" VERSION_ID "$2" ID_LIKE "${3-}" PRETTY_NAME "$1 $2")"
}
