#!/bin/sh
# The layer check: every #include in src, raft-glue, proto, tests and tools is one that
# scripts/layers.txt allows, no banned function is called, and nothing constant is freed.
#
# Reads top_srcdir. Prints each breach as FILE:LINE: what, then "N passed, N failed".
set -u
top_srcdir=${top_srcdir:-.}
checks=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
cd "$top_srcdir" || exit 1

# Everything that copies without a bound, keeps hidden state, or starts a shell.
banned='strcpy strcat sprintf vsprintf gets strtok rand srand system popen'

find src raft-glue proto tests tools -name '*.[ch]' 2>/dev/null | LC_ALL=C sort >"$work/files"
if [ ! -s "$work/files" ]; then
    echo "$top_srcdir: no source file found"
    exit 1
fi
xargs awk -f "$checks/code.awk" <"$work/files" >"$work/code"

awk -v banned="$banned" '
function breach(what) {
    print file ":" number ": " what
}
function folder_of(path) {
    return sub(/\/[^\/]*$/, "", path) ? path : ""
}
# "store/store.h" stands in src/store; raft-glue, proto, tests and tools are named whole.
function folder_included(name,    folder) {
    folder = folder_of(name)
    return folder == "" || folder ~ /^(raft-glue|tests|tools|proto)(\/|$)/ ? folder : "src/" folder
}
# Whether @list names @folder. "src/node/*" stands for src/node and the folders below it.
function lists(list, folder) {
    if (index(list " ", " " folder " ")) {
        return 1
    }
    for (; folder != ""; folder = folder_of(folder)) {
        if (index(list " ", " " folder "/* ")) {
            return 1
        }
    }
    return 0
}
# The folders whose headers @folder may include, from all lines that are about it.
function allowed_for(folder,    name, list) {
    for (name in allowed) {
        if (lists(" " name, folder)) {
            list = list allowed[name]
        }
    }
    return list
}
function check_own_include(name,    to) {
    if (name == "config.h") {
        return
    }
    to = folder_included(name)
    if (to == "" && folder == "src/client") {
        return # the public headers are installed side by side
    } else if (to == "") {
        breach("\"" name "\" is included without its folder")
    } else if (to != folder && !lists(may_include, to)) {
        breach(folder " must not include " to " (" name ")")
    }
    if (lists(pure, folder) && name ~ /^base\/(clock|log)\.h$/) {
        breach(folder " is pure: no clock, no log (" name ")")
    }
    if (name == "base/secret.h" && folder !~ /^tests/) {
        secret[file] = 1
    }
}
function check_foreign_include(name,    rule) {
    rule = name in keepers ? name : folder_of(name) "/*"
    if (rule in keepers && !lists(keepers[rule], folder)) {
        breach("<" name "> must not be included in " folder)
    }
    if (lists(pure, folder) && name ~ impure) {
        breach(folder " is pure: no I/O, thread or clock (<" name ">)")
    }
}
function check_include(text,    name) {
    name = text
    sub(/^[ \t]*#[ \t]*include[ \t]*/, "", name)
    if (name ~ /^"/) {
        name = substr(name, 2)
        check_own_include(substr(name, 1, index(name, "\"") - 1))
    }
    # raft.h in quotes is the same header.
    if (name ~ /^</) {
        name = substr(name, 2)
        check_foreign_include(substr(name, 1, index(name, ">") - 1))
    } else {
        name = substr(name, 1, index(name, "\"") - 1)
        if (name in keepers) {
            check_foreign_include(name)
        }
    }
}
function check_calls(text,    rest, name) {
    rest = text
    while (match(rest, /[A-Za-z_][A-Za-z0-9_]*[ \t]*\(/)) {
        name = substr(rest, RSTART, RLENGTH)
        sub(/[ \t]*\($/, "", name)
        # A member of that name is not the function.
        if (name in ban && substr(rest, 1, RSTART - 1) !~ /(\.|->)$/) {
            breach(name "() is banned")
        }
        if (name == "sodium_base642bin" && file ~ /^src\// && file != "src/base/base64.c") {
            breach(name "() accepts other characters too: use base64_decode()")
        }
        if (name ~ /^json_(load[bs]|dump_callback)$/ && file ~ /^src\/gateway\// && file != "src/gateway/core/jsonmem.c") {
            breach(name "() goes on without memory: use gateway/core/jsonmem.h")
        }
        if ((name == "memcmp" || name == "bcmp") && (lists(" src/crypto/*", folder) || file in secret)) {
            breach(name "() in secret code: use sodium_memcmp() or secret_equal()")
        }
        rest = substr(rest, RSTART + RLENGTH)
        # The compiler refuses to cast const away, except through an integer.
        if (name ~ /(^|_)free$/ && rest ~ /^\((void|char|uint8_t) \*\)\(uintptr_t\)/) {
            breach(name "() of constant bytes: let a struct buffer own them")
        }
    }
}
BEGIN {
    count = split(banned, names, " ")
    for (i = 1; i <= count; i++) {
        ban[names[i]] = 1
    }
    impure = "^(uv|pthread|threads|time|sys/time|fcntl|unistd|poll|netdb|sys/socket|sys/epoll|sys/random)\\.h$"
}
FNR == NR {
    if ($0 ~ /^#/ || NF == 0) {
        next
    }
    colon = index($0, ":")
    count = split(colon > 0 ? substr($0, colon + 1) : "", right, " ")
    head = colon > 0 ? substr($0, 1, colon - 1) : $0
    left_count = split(head, left, " ")
    if (left[1] == "layer") {
        known[left[2]] = 1
        for (i = 1; i <= count; i++) {
            allowed[left[2]] = allowed[left[2]] " " right[i]
        }
    } else if (left[1] == "stack") {
        before = ""
        for (i = 1; i <= count; i++) {
            name = right[i] == "." ? left[2] : left[2] "/" right[i]
            known[name] = 1
            allowed[name] = allowed[name] before
            before = before " " name
        }
    } else if (left[1] == "pure") {
        for (i = 2; i <= left_count; i++) {
            pure = pure " " left[i]
        }
    } else if (left[1] == "header") {
        for (i = 2; i <= left_count; i++) {
            keepers[left[i]] = " "
            for (k = 1; k <= count; k++) {
                keepers[left[i]] = keepers[left[i]] right[k] " "
            }
        }
    } else {
        print FILENAME ":" FNR ": not understood: " $0
    }
    next
}
{
    colon = index($0, ":")
    if (substr($0, 1, colon - 1) != file) {
        file = substr($0, 1, colon - 1)
        number = 0
        folder = folder_of(file)
        may_include = allowed_for(folder)
        # The folders of unit tests mirror those of the sources, and have no order.
        if (!(folder in known) && folder !~ /^tests\/unit\//) {
            print file ":1: " folder " has no line in scripts/layers.txt"
        }
    }
    number++
    text = substr($0, colon + 1)
    if (text ~ /^[ \t]*#[ \t]*include/) {
        check_include(text)
    } else {
        check_calls(text)
    }
}
' scripts/layers.txt "$work/code" >"$work/breaches" || exit 1

cat "$work/breaches"
echo "$(wc -l <"$work/files") files read"
if [ -s "$work/breaches" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
