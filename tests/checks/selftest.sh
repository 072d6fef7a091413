#!/bin/sh
# Shows that the checks can fail: each is run on a copy of a small tree that passes,
# with one breach planted, and must name it.
#
# Reads top_srcdir and CC. Prints one line a case, then "N passed, N failed".
set -u
top_srcdir=$(cd "${top_srcdir:-.}" && pwd)
CC=${CC:-cc}
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
passed=0
failed=0

# A tree with two layers, in which nothing is wrong.
make_tree() {
    rm -rf "$work/tree"
    mkdir -p "$work/tree/src/base" "$work/tree/src/store" "$work/tree/src/crypto/core" \
        "$work/tree/raft-glue" "$work/tree/scripts" "$work/tree/doc" "$work/tree/tests/checks" \
        "$work/tree/tools/conform"
    cp "$top_srcdir/scripts/layers.txt" "$work/tree/scripts/"
    cp "$top_srcdir/.clang-format" "$work/tree/"
    cp "$top_srcdir/tests/checks/exports.txt" "$work/tree/tests/checks/"
    chmod -R u+w "$work/tree" # distcheck's sources are read-only
    printf '/* A header. */\nint base_one(void);\n' >"$work/tree/src/base/base.h"
    cp "$work/tree/src/base/base.h" "$work/tree/src/base/secret.h"
    printf '/* A header. */\nint store_one(void);\n' >"$work/tree/src/store/store.h"
    for file in src/base/base.c src/store/store.c src/crypto/core/seal.c raft-glue/glue.c; do
        printf '/* A file. strcpy() is only named here. */\n#include "base/base.h"\n' \
            >"$work/tree/$file"
    done
    printf 'A text.\n' >"$work/tree/README.md"
    printf 'See [the text](README.md) and `src/base/base.h`.\n' >"$work/tree/HACKING.md"
    printf 'See [the text](../README.md).\n' >"$work/tree/doc/architecture.md"
}

report() { # WHAT STATUS
    if [ "$2" -eq 0 ]; then
        passed=$((passed + 1))
        echo "ok: $1"
    else
        failed=$((failed + 1))
        echo "FAILED: $1"
        sed 's/^/    /' "$work/out"
    fi
}

run_check() { # CHECK
    env top_srcdir="$work/tree" top_builddir="$work/built" QH_SANITIZE=no QH_CACHE= \
        "$top_srcdir/tests/checks/$1.sh" >"$work/out" 2>&1
}

must_pass() { # CHECK WHAT
    run_check "$1"
    report "$1 passes $2" $?
}

must_fail() { # CHECK WHAT PATTERN: fails, and says PATTERN
    if run_check "$1"; then
        status=1
    else
        grep -q -- "$3" "$work/out" && grep -qx '0 passed, 1 failed' "$work/out"
        status=$?
    fi
    report "$1 refuses $2" $status
}

plant() { # FILE LINE: the breach, at the end of FILE in a new tree
    make_tree
    printf '%b\n' "$2" >>"$work/tree/$1"
}

plant_key() { # LINE
    plant src/store/store.c "$1"
    mkdir "$work/tree/src/hsm" && cp "$top_srcdir/src/hsm/record_kinds.c" "$work/tree/src/hsm/"
}

check_records() {
    plant_key 'key_make("c/t/");'
    must_pass records 'a key with a row'
    plant_key 'key_make("c/cache");'
    must_fail records 'a key without a row' 'store.c:3: the record c/cache has no row'
    plant_key 'record_prefix("t");'
    sed -i '/{"t\/"/d' "$work/tree/src/hsm/record_kinds.c"
    must_fail records 'a letter without a row' 'the record t/ has no row'
}

check_layers() {
    make_tree
    must_pass layers 'a tree without a breach'
    plant src/base/base.c '#include "store/store.h"'
    must_fail layers 'an include upwards' 'src/base/base.c:3: src/base must not include src/store'
    plant src/store/store.c '#include "raft-glue/glue.h"'
    must_fail layers 'the store including the glue' 'src/store must not include raft-glue'
    plant src/store/store.c '#include "tests/lib/test.h"'
    must_fail layers 'the store including a test' 'src/store must not include tests/lib'
    plant src/store/store.c '#include "store.h"'
    must_fail layers 'an include without a folder' 'without its folder'
    plant src/store/store.c '#include <raft.h>'
    must_fail layers 'raft.h outside the glue' '<raft.h> must not be included in src/store'
    plant src/base/base.c '#include <raft/uv.h>'
    must_fail layers 'raft/uv.h outside the glue' '<raft/uv.h> must not be included in src/base'
    plant raft-glue/glue.c '#include <raft.h>\n#include "store/store.h"'
    must_pass layers 'raft.h in the glue'
    plant src/base/base.c '#include <pthread.h>'
    must_fail layers 'a system header outside base/os' '<pthread.h> must not be included in src/base'
    plant src/base/base.c '#include <sys/mman.h>'
    must_fail layers 'a header of sys outside base/os' '<sys/mman.h> must not be included in src/base'
    plant raft-glue/glue.c '#include <sys/mman.h>'
    must_pass layers 'a system header in the glue'
    plant src/store/store.c '#include <uv.h>'
    must_fail layers 'a loop in the store' 'src/store is pure'
    plant src/store/store.c '#include "base/clock.h"'
    must_fail layers 'a clock in the store' 'src/store is pure'
    for name in strcpy strcat sprintf vsprintf gets strtok rand srand system popen; do
        plant src/base/base.c "void f(void) { $name(0); }"
        must_fail layers "$name()" "$name() is banned"
    done
    plant src/base/base.c 'void f(void) { sodium_base642bin(0); }'
    must_fail layers 'a second decoder of Base64' 'use base64_decode()'
    plant src/base/base.c 'void f(void) { my_strcpy(0); s->system(0); puts("gets(x)"); }'
    must_pass layers 'names that only look banned'
    plant src/base/base.c 'void f(void) { free((void *)(uintptr_t)value.base); }'
    must_fail layers 'a cast in order to free' 'free() of constant bytes'
    plant src/crypto/core/seal.c 'int f(void) { return memcmp(0, 0, 0); }'
    must_fail layers 'memcmp() in src/crypto' 'memcmp() in secret code'
    plant raft-glue/glue.c '#include "base/secret.h"\nint f(void) { return memcmp(0, 0, 0); }'
    must_fail layers 'memcmp() beside secrets' 'memcmp() in secret code'
    plant raft-glue/glue.c 'int f(void) { return memcmp(0, 0, 0); }'
    must_pass layers 'memcmp() elsewhere'
    make_tree
    mkdir -p "$work/tree/src/node/view" &&
        printf '/* A file. */\n#include "node/port/conn.h"\n' >"$work/tree/src/node/view/view.c"
    must_fail layers 'an include upwards in the node' 'src/node/view must not include src/node/port'
    make_tree
    mkdir "$work/tree/src/new" && printf '/* A file. */\n' >"$work/tree/src/new/new.c"
    must_fail layers 'a folder without a line' 'src/new has no line'
}

check_loops() {
    plant src/base/secret.h '#include "base/base.h"'
    must_pass loops 'a tree without a loop'
    printf '#include "base/secret.h"\n' >>"$work/tree/src/base/base.c"
    must_fail loops 'two modules that include each other' 'src/base/base.c:3: includes src/base/secret.h'
    plant src/base/base.c '#include "base/base_private.h"'
    printf '/* A header. */\n#include "base/base.h"\n' >"$work/tree/src/base/base_private.h"
    must_pass loops 'a private header of the module'
    plant src/base/base.c '#include "base/port/port.h"'
    mkdir "$work/tree/src/base/port"
    printf '/* A header. */\n#include "base/secret.h"\n' >"$work/tree/src/base/port/port.h"
    must_pass loops 'a folder within a folder'
    printf '#include "base/port/port.h"\n' >>"$work/tree/src/base/secret.h"
    must_fail loops 'a loop through such a folder' 'loop: .*src/base/port/port'
}

check_names() {
    plant src/base/base.c '/* See store/store.h and base/gone.h. */'
    must_fail names 'a file that has moved' 'base.c:3: there is no file base/gone.h'
    ! grep -q 'no file store/store.h' "$work/out"
    report 'names passes a file that is there' $?
    plant src/base/base.h 'int strcpy;' # the comments of this tree name it
    printf '/* Calls base_one() with @count. */\nint base_two(int count);\n' >>"$work/tree/src/base/secret.h"
    must_pass names 'a comment about what exists'
    printf '/* Calls\n * base_three(). */\n' >>"$work/tree/src/base/secret.h"
    must_fail names 'a function that does not exist' 'src/base/secret.h:6: there is no function base_three()'
    plant src/base/secret.h '/* Fills @room. */'
    must_fail names 'a parameter that does not exist' 'src/base/secret.h:.*: there is no room in this file'
}

scenario_of() { # LINES
    make_tree
    mkdir "$work/tree/tests/operate"
    printf '%b\n' "$1" >"$work/tree/tests/operate/run-it.sh"
}

check_production() {
    scenario_of '. ../lib/production.sh"'
    must_pass production 'a scenario that uses the fixture'
    scenario_of '# . ../lib/production.sh"\n# Not on production.sh: no'
    must_fail production 'a scenario that does not' 'run-it.sh: source tests/lib/production.sh'
    scenario_of '# Not on production.sh: a node runs the first release.'
    must_pass production 'a scenario with a reason'
    scenario_of '. ../lib/production.sh"\nproduction_without shares'
    must_fail production 'a setting that is left out' 'why the setting is left out'
    scenario_of '. ../lib/production.sh"\nproduction_without shares # the scenario makes them'
    must_pass production 'the same with a reason'
}

node_with() { # FILE LINE
    make_tree
    mkdir -p "$work/tree/src/node/object"
    echo "$2" >"$work/tree/src/node/object/$1"
}

check_gate() {
    node_with key_use.c 'use(object->material);'
    must_pass gate 'key material in the file that opens keys'
    for line in 'use(object->material);' 'keycache_get(cache);' 'object_read(object);' 'add((struct key_shown){*key});'; do
        node_with handle_new.c "$line"
        must_fail gate "a handler with $line" 'handle_new.c:1: this gets at a key without the gate'
    done
}

function_of() { # LINES: a function of so many, braces counted
    printf 'void f(void)\n{\n'
    i=2
    while [ "$i" -lt "$1" ]; do
        printf '    g();\n'
        i=$((i + 1))
    done
    printf '}\n'
}

check_style() {
    make_tree
    must_pass style 'a tree without a breach'
    if clang-format --version 2>/dev/null | grep -q 'version 14\.'; then
        plant src/base/base.c 'int  x;'
        must_fail style 'a layout of its own' 'clang-format'
    fi
    plant src/base/base.c "$(function_of 70)"
    must_pass style 'a function of 70 lines'
    plant src/base/base.c "$(function_of 71)"
    must_fail style 'a function of 71 lines' '71 lines, more than 70: void f(void)'
    plant src/base/base.c "$(yes 'extern int x;' | head -n 798)"
    must_pass style 'a file of 800 lines'
    plant src/base/base.c "$(yes 'extern int x;' | head -n 799)"
    must_fail style 'a file of 801 lines' 'longer than 800 lines'
    make_tree
    printf 'int x;\n' >"$work/tree/src/base/base.c"
    must_fail style 'a file that does not say what it is' 'does not open with a comment'
    for word in TO''DO FIX''ME XX''X HA''CK; do
        plant src/base/base.c "/* $word: later */"
        must_fail style "$word" 'finish it'
    done
    plant scripts/layers.txt '# TO''DO'
    must_fail style 'unfinished work in a script' 'scripts/layers.txt'
    plant src/base/base.c '/* quadhsm.XX''XX''XX */'
    must_pass style 'a name that only looks unfinished'
    mkdir -p "$work/tree/tests/integration"
    printf '#!/bin/sh\n' >"$work/tree/tests/integration/run-it.sh"
    must_fail style 'a test that cannot be run' 'run-it.sh.*chmod'
    chmod +x "$work/tree/tests/integration/run-it.sh"
    cat >>"$work/tree/tests/integration/run-it.sh" <<'END'
check "one's" test "$(a "|" | b)" = '&&' <(c | d) \| # e && f
END
    must_pass style 'a test that can, and whose check is whole'
    printf 'check "two" a "$(b)" \\\n    && c\n' >>"$work/tree/tests/integration/run-it.sh"
    must_fail style 'a condition after the end of a check' 'run-it.sh:3: the check ends at'
}

check_docs() {
    make_tree
    must_pass docs 'a tree without a breach'
    plant README.md 'See [it](doc/none.md).'
    must_fail docs 'a dead link' 'links to doc/none.md'
    plant README.md 'See [it](HACKING.md#none).'
    must_fail docs 'a dead anchor' 'links to HACKING.md#none'
    plant README.md '## With `--fips on`\nSee [it](#with---fips-on).'
    must_pass docs 'an anchor on the same page'
    plant HACKING.md 'Run `scripts/none --all`.'
    must_fail docs 'a path that is not there' 'names scripts/none'
    plant HACKING.md 'The module `src/base/base` and any `src/base/*.c`.'
    must_pass docs 'a module by its name'
    make_tree
    rm "$work/tree/doc/architecture.md"
    must_fail docs 'a missing document' 'architecture.md: missing'
}

# A guide with two sections, and a scenario with these lines.
plant_guide() { # TEXT-OF-THE-SECOND-SECTION SCENARIO
    scenario_of "$2"
    mkdir "$work/tree/doc/guides"
    printf '## Integrations\n\n| [it](it.md) |\n' >"$work/tree/doc/guides/README.md"
    printf '# It\n\n## The first\n\n```\none\n```\n\n## Second\n\n%b\n' "$1" >"$work/tree/doc/guides/it.md"
}

check_guides() {
    block='```\ntwo\n```\n' mark='\n*Not tested: needs a moon.*\n' first="guide_open doc/guides/it.md 'The first'\nguide_close"
    plant_guide "$block" 'guide_open doc/guides/it.md\nguide_close'
    must_pass guides 'a guide that a scenario runs'
    plant_guide "$block" 'guide_open doc/guides/it.md\n# guide_close'
    must_fail guides 'a guide that is never closed' 'it.md:6: no scenario runs'
    plant_guide "$block" "$first"
    must_fail guides 'a section that no scenario names' 'it.md:12: no scenario runs'
    plant_guide "$block" "guide_open doc/guides/it.md Second\n$first"
    must_fail guides 'a guide that is left for another' 'it.md:12: no scenario runs'
    plant_guide "$block" "guide_open doc/guides/it.md Second\nguide_close\n$first"
    must_pass guides 'a guide in two parts'
    plant_guide '```ini\ntwo\n```' "$first"
    must_fail guides 'a file that no scenario uses' 'it.md:11: no scenario runs'
    plant_guide '```text\ntwo\n```' "$first"
    must_pass guides 'output'
    plant_guide "$block$mark" "$first"
    must_pass guides 'a marked block'
    plant_guide "$block\n$block$mark" "$first"
    must_fail guides 'the block before a marked one' 'it.md:12: no scenario runs'
    plant_guide "$mark\n$block\n### Below\n\n$block" "$first"
    must_pass guides 'a marked section'
    plant_guide "$mark\n## Third\n\n$block" "$first"
    must_fail guides 'the section after a marked one' 'it.md:17: no scenario runs'
    plant_guide "Words.\n$mark" "$first"
    must_fail guides 'a mark that covers nothing' 'it.md:13: write'
    plant_guide "$block\n*Not tested.*" "$first"
    must_fail guides 'a mark without a reason' 'it.md:15: write'
    plant_guide '' "guide_open doc/guides/it.md Third\nguide_close\n$first"
    must_fail guides 'a heading that is gone' 'run-it.sh: .*no heading "Third"'
    plant_guide '' ''
    must_fail guides 'an integration whose keys nobody checks' 'it.md: no scenario checks its keys'
}

# This tree is the real one, with a copy of doc/. Building the site takes seconds, so it gets all breaches at once.
check_site() {
    command -v mkdocs >/dev/null && command -v mandoc >/dev/null || {
        echo "skipped: the cases of site.sh, because mkdocs or mandoc is not installed"
        return
    }
    rm -rf "$work/tree" && mkdir -p "$work/tree" "$work/built/src/cli"
    ln -s "$top_srcdir"/* "$work/tree" && rm "$work/tree/doc" && cp -R "$top_srcdir/doc" "$work/tree" && chmod -R u+w "$work/tree/doc"
    cp "$work/tree/doc/man/quadhsm.1.in" "$work/built/src/cli/quadhsm.1"
    printf '\n[a](../src/base/err.h) [b](../conf) [c](https://quadhsm.example/) `[d](none.md)`\n' >>"$work/tree/doc/limits.md"
    must_pass site 'links to a source file, to a folder and to another host'
    printf '%s\n' '[a](none.md) [b](roles.md#none) ![c](https://quadhsm.example/c.png)' \
        '<b style="background: url(//quadhsm.example/d.png)">d</b>' >>"$work/tree/doc/limits.md"
    printf '# Forgotten\n' >"$work/tree/doc/guides/forgotten.md"
    must_fail site 'a dead link' 'limits.html: links to none.md'
    for breach in 'roles.html#none, which is no anchor' 'c.png from another host' 'd.png from another host' \
        'forgotten.html: is not in the navigation'; do
        grep -qF "$breach" "$work/out"
        report "site says: $breach" $?
    done
}

good='-fPIE -pie -fvisibility=hidden -Wl,-z,relro,-z,now,-z,noexecstack'

build() { # FLAGS...: one program from prog.c
    rm -rf "$work/built"
    mkdir "$work/built"
    # shellcheck disable=SC2086 # the flags are words
    $CC -o "$work/built/prog" "$work/prog.c" $good "$@" >"$work/out" 2>&1 ||
        report "building with $*" 1
}

check_built() {
    make_tree
    printf '#include <stdio.h>\nint main(void) { return fflush(stdout); }\n' >"$work/prog.c"
    build -O1
    must_pass built 'a hardened program'
    build -Wl,-z,norelro
    must_fail built 'a program without RELRO' 'no RELRO'
    build -Wl,-z,lazy
    must_fail built 'a program with lazy binding' 'no BIND_NOW'
    build -no-pie -fno-pie
    must_fail built 'a program at a fixed address' 'not a position-independent executable'
    build -Wl,-z,execstack
    must_fail built 'an executable stack' 'executable stack'
    build -Wl,-rpath,/nowhere
    must_fail built 'a library path' 'RPATH or RUNPATH'
    printf '__attribute__((visibility("default"))) int spare(void) { return 0; }\n' >>"$work/prog.c"
    build -Wl,--export-dynamic
    must_fail built 'an exported symbol' 'exports spare'
    printf 'prog spare\n' >>"$work/tree/tests/checks/exports.txt"
    printf 'prog main\nprog _*\nprog data_start\n' >>"$work/tree/tests/checks/exports.txt"
    must_pass built 'an exported symbol that is listed'
    rm -rf "$work/built" && mkdir "$work/built"
    # shellcheck disable=SC2086
    $CC -shared -fPIC -o "$work/built/libx.so" "$work/prog.c" -Wl,-z,relro,-z,now
    must_fail built 'a library with a symbol that is not listed' 'libx.so: exports spare'
    printf '#include <unistd.h>\nint quadhsm_x(char **a) { return execv(*a, a); }\n' >"$work/starts.c"
    # shellcheck disable=SC2086 # CC may have several words
    $CC -shared -fPIC -o "$work/built/libquadhsm.so.0" "$work/starts.c" -Wl,-z,relro,-z,now
    must_fail built 'a client library that starts programs' 'libquadhsm.so.0: starts programs'
    rm -rf "$work/built" && mkdir "$work/built"
    must_fail built 'an empty build directory' 'nothing was built'
}

check_lint() {
    command -v clang-tidy >/dev/null && command -v shellcheck >/dev/null && command -v mypy >/dev/null || {
        echo "skipped: the cases of lint.sh, because clang-tidy, shellcheck or mypy is not installed"
        return
    }
    make_tree
    printf '#!/bin/sh\necho one\n' >"$work/tree/scripts/one"
    must_pass lint 'a tree without faults'
    printf 'void base_two(int *one);\nvoid base_two(int *one)\n{\n    if (*one > 0);\n    *one = 0;\n}\n' \
        >"$work/tree/src/base/base.c"
    must_fail lint 'a semicolon after a condition' 'base.c:4:.*suspicious-semicolon'
    make_tree
    printf '#!/bin/sh\ncd /one\nrm two\n' >"$work/tree/scripts/one"
    printf '#!/usr/bin/env bash\ncd /one\nrm two\n' >"$work/tree/scripts/two"
    must_fail lint 'a cd that may fail' 'one:2:.*SC2164'
    grep -q 'two:2:.*SC2164' "$work/out"
    report 'lint also reads a script that starts through env' $?
    plant tools/conform/main.c 'void f(int *one)\n{\n    if (*one > 0);\n    *one = 0;\n}'
    must_fail lint 'a fault in a tool' 'tools/conform/main.c:3:.*suspicious-semicolon'
    plant scripts/one.py 'def one(two):\n    return two'
    must_fail lint 'a function without annotations' 'one.py:1:.*no-untyped-def'
}

# A tree with one script, a Makefile with these tests, and one part with these patterns.
plant_tests() { # TESTS PATTERNS
    make_tree
    mkdir -p "$work/tree/scripts/testing" "$work/tree/tests/one" "$work/tree/tests/unit" "$work/built"
    : >"$work/tree/tests/one/run-a.sh"
    cp "$top_srcdir/scripts/testing/builds.sh" "$work/tree/scripts/testing"
    printf 'sbin_PROGRAMS = quadhsmd\nTESTS = %s\n' "$1" >"$work/built/Makefile"
    {
        sed '/^row /,/^$/d' "$top_srcdir/scripts/testing/parts.sh"
        echo "row one all wait in_gcc build text $2"
    } >"$work/tree/scripts/testing/parts.sh"
}

check_parts() {
    plant_tests tests/one/run-a.sh "'tests/one/*'"
    must_pass parts 'a test in a part'
    printf '%s\n' 'pthread_create();' 'TCase *one = tcase_create("1"), *two = tcase_create("2");' \
        'suite_add_tcase(suite, one);' >"$work/tree/tests/unit/test_b.c"
    must_fail parts 'a group of tests in no suite' 'test_b.c: the group two never runs'
    must_fail parts 'a unit test in no program' 'test_b.c is in no program'
    must_fail parts 'threads that the sanitizer does not see' 'test_b.c uses threads'
    plant_tests 'tests/one/run-a.sh tests/two/b' "'tests/one/*'"
    must_fail parts 'a test in no part' 'tests/two/b belongs to no part'
    plant_tests tests/one/b "'tests/one/*'"
    must_fail parts 'a script that make does not run' 'run-a.sh is not in TESTS'
    plant_tests tests/one/run-a.sh "'tests/one/*' tests/gone"
    must_fail parts 'a part that names no test' 'names tests/gone'
    plant_tests tests/one/run-a.sh "'tests/one/*'"
    echo "row two long wait in_gcc build text" >>"$work/tree/scripts/testing/parts.sh"
    must_fail parts 'a long part in no piece' 'two is in no piece'
}

check_width() {
    make_tree
    for number in $(seq 44); do
        echo '/* A file. */' >"$work/tree/src/store/$number.c"
    done
    must_pass style 'a folder with 45 C files'
    echo '/* A file. */' >"$work/tree/src/store/45.c"
    must_fail style 'a folder with 46 C files' 'src/store:1: the folder has 46'
}

check_stack() {
    plant src/crypto/core/seal.c '#include "crypto/mech/mech.h"'
    must_fail layers 'an include upwards in a stack' 'src/crypto/core must not include src/crypto/mech'
    make_tree
    mkdir "$work/tree/src/crypto/mech" "$work/tree/src/crypto/new"
    echo '#include "crypto/core/seal.h"' >"$work/tree/src/crypto/mech/mech.c"
    must_pass layers 'an include downwards in a stack'
    echo '/* A file. */' >"$work/tree/src/crypto/new/new.c"
    must_fail layers 'a subfolder that is in no stack' 'src/crypto/new has no line'
}

check_tools() {
    plant tools/conform/main.c '#include "client/quadhsm.h"\n#include "tools/conform/keys.h"\n/* Calls none(). */'
    printf '#include "tools/conform/main.h"\n' >"$work/tree/tools/conform/keys.h"
    printf 'See `tools/none`.\n' >>"$work/tree/README.md"
    must_fail layers 'a tool that includes the client' 'tools/conform must not include src/client'
    must_fail loops 'a loop in a tool' 'loop: tools/conform/'
    must_fail names 'a wrong name in a tool' 'tools/conform/main.c:3: there is no function none()'
    must_fail style 'a tool that does not say what it is' 'tools/conform/main.c:1: the file does not open'
    must_fail docs 'a tool that is not there' 'names tools/none'
}

check_layers
check_records
check_stack
check_loops
check_names
check_production
check_gate
check_style
check_width
check_parts
check_docs
check_guides
check_site
check_built
check_lint
check_tools
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
