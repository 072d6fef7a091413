#!/bin/bash
# doc/guides/developing.md on the installed packages. tests/operate/run-dev.sh has the special cases of `quadhsm dev`.
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
need curl make pkcs11-tool

in_first_shell() { # SCRIPT
    process_start dev bash -c "exec ${1##*$'\n'}"
}

# The shell of `quadhsm dev` hands out its environment, and stays until descriptor 3 is closed.
shell_start() { # WORDS
    mkfifo typed
    guide_sh "$1" <typed >shell.log 2>&1 &
    shell=$!
    exec 3>typed
    echo 'export -p >new.env && mv new.env shell.env' >&3
    soon test -e shell.env
}

# shellcheck source=/dev/null
in_that_shell() ( # COMMAND...
    . ./shell.env && "$@"
)

guide_open doc/guides/developing.md
run shell_start 'dev --gateway'
check "in the shell with a gateway, a key is made" in_that_shell guide_sh '--name app'
check "and curl encrypts with it" prints '"vault:v1:' in_that_shell guide_sh curl
exec 3>&-
check "the cluster ends with the shell" wait "$shell"

printf 'check:\n\tquadhsm key generate --type aes:256 --label made-by-make\n' >Makefile
check "make check has a cluster" prints '^[^q].*made-by-make' guide_sh 'make check'

run guide_in in_first_shell 'dev --dir hsm'
run process_soon dev test -e hsm/env
run guide_sh '. hsm/env'
check "another shell makes a key" guide_sh 'generate site'
check "pkcs11-tool finds it" prints 'label: +site' guide_sh pkcs11-tool
check "a signal stops the cluster" process_stop dev
{ guide_text 'dev=$!' && echo 'quadhsm key show site'; } >ci.sh
check "the script for CI starts it again, with the key" prints 'P-256' sh ci.sh
check "and stops it" test ! -e hsm/env
guide_close
finish
