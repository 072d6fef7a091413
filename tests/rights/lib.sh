# What the scenarios of rights share. Sourced by bash, not run. It also sources doors.sh, whose user "shop" comes through the gateway.
# shellcheck shell=bash disable=SC2154
# shellcheck source=tests/gateway/doors.sh
. "$(dirname "${BASH_SOURCE[0]}")/../gateway/doors.sh"
PYTHONPATH+=:$top_srcdir/tests/gateway:$top_srcdir/tests/interop
export top_builddir

po() { # COMMAND...
    "$quadhsm" "$@" --partition "$partition" --pin-file "$pins/po"
}

# The user's password is the PIN of co, so `key ACTION --user NAME` runs as this user.
user_add() { # NAME [OPTION...]
    po user add "$@" --role co --new-password-file "$pins/co"
}

signs() { # USER KEY
    key sign "$2" --user "$1" --in "$pins/cu" --out "$work/signature"
}

may_not_sign() { # USER KEY
    fails_with 1 "the user $1 (lacks the right sign|has no right) on '$2'" signs "$@"
}

# Makes the partition, with a trash and the unlimited user "clerk".
rights_prepare() {
    echo "timeout_ms: 60000" >>"$QUADHSM_CONFIG"
    partition_make apps && officer backup keep 7d && user_add clerk
}

rights_count() { # FILE [ARGUMENT...]
    doors_count "../rights/$1" "${@:2}"
}
