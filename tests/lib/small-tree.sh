# A small tree for the tests of scripts/test. It has the real scripts, but its table of parts is replaced, and its tests are
# one line each. Sourced by bash, not run.
# shellcheck shell=bash
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "${BASH_SOURCE[0]}")/scenario.sh"
need ccache pkill python3
tree=$work/tree
failure_folder=${QH_FAILURE_FOLDER:-}
unset MAKEFLAGS MAKELEVEL MAKEOVERRIDES CI "${!QH_@}"
while read -r campaign _; do
    unset "$campaign"
done < <(bash -c '. "$0" && echo "$campaign_sizes"' "$top_srcdir/scripts/testing/parts.sh")
QH_FAILURE_FOLDER=$failure_folder # for this scenario, and not for its children
export QH_CACHE=$work/cache TMPDIR=$work # for the folders of scenarios that are meant to fail

tree_make() {
    rm -rf "$tree" "$work/order"
    mkdir -p "$tree"/tests/{lib,one,two} "$tree"/build/{gcc,clang}
    cp -r "$top_srcdir/scripts" "$tree" && cp "$top_srcdir/tests/lib/launch.sh" "$tree/tests/lib" && chmod -R u+w "$tree"
    echo "TESTS = \$(patsubst $tree/%,%,\$(wildcard $tree/tests/one/* $tree/tests/two/*))" |
        tee "$tree/build/clang/Makefile" >"$tree/build/gcc/Makefile"
    plant scripts/testing/prepare "echo \$1 >>'$work/order'"
    {
        sed '/^row /,/^$/d' "$top_srcdir/scripts/testing/parts.sh"
        cat <<'END'
row build quick,default,all,long first - build text
row again all wait in_clang clang text 'tests/one/*'
row one quick,default,all,long wait in_gcc none text 'tests/one/*'
row two long wait in_gcc none text 'tests/two/*'
piece_parts=([1]=one [2]=two)
part_packages() { echo ccache; }
END
    } >"$tree/scripts/testing/parts.sh"
}

plant() { # FILE CODE
    printf '#!/bin/bash\n%s\n' "$2" >"$tree/$1" && chmod +x "$tree/$1"
}

only() { # CODE: the one test of a new tree
    tree_make && plant tests/one/a "$1"
}

# Runs scripts/test, whose exit status must agree with its last line. The build counts as one check.
ends() { # PASSED FAILED [ARGUMENT...]
    local status

    "$tree/scripts/test" "${@:3}" >"$work/said" 2>&1
    status=$?
    tail -n 60 "$work/said" | tee "$work/end"
    [ "$(tail -n 1 "$work/said")" = "$1 passed, $2 failed" ] && [ "$status" -eq $(($2 > 0)) ]
}

end_has() { # PATTERN...
    local pattern

    cat "$work/end"
    for pattern in "$@"; do
        grep -Eq -- "$pattern" "$work/end" || return 1
    done
}
