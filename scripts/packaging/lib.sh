# What the scripts that build packages share. Sourced by bash, not run. It changes to the top of the tree.
#
#   $output    where finished packages go: build/package, or QH_PACKAGE_OUTPUT. A script removes only its own files there.
#   $ports     build/ports, for downloads and cross builds. Each port has folders of its own in it.
# shellcheck shell=bash disable=SC2034
# shellcheck source=scripts/packaging/conda.sh
. "$(dirname "${BASH_SOURCE[0]}")/conda.sh"
# shellcheck source=scripts/packaging/sbom.sh
. "$top/scripts/packaging/sbom.sh"
output=$(realpath -m "${QH_PACKAGE_OUTPUT:-$top/build/package}")
cd "$top" || exit 1
unset MAKEFLAGS MAKELEVEL MAKEOVERRIDES CONFIG_SITE
export LC_ALL=C
[ ! -x /bin/dash ] || export "${quick_shell[@]}"

# Set $version, and $epoch, the time that the files of a package get.
find_version() {
    version=$(scripts/version) || die "the version of this tree is not known"
    epoch=$(stat -c %Y configure.ac)
    if tree_is_clone; then
        epoch=$(tree_git log -1 --format=%ct)
        if [ -n "$(tree_git status --porcelain)" ]; then
            epoch=$(date +%s)
            version=${version%%+*}+git$(date -u -d "@$epoch" +%Y%m%d%H%M%S).${version##*.}
        fi
    fi
}

# Add the output of a command to a log. If the command fails, show the end of the log and exit.
logged() { # LOG WHAT COMMAND...
    "${@:3}" >>"$1" 2>&1 </dev/null && return
    tail -n 40 "$1" >&2
    die "$2 failed: see $1"
}

# Pack the debug symbols of FILEs that are not yet stripped, if QH_PACKAGE_DEBUG asks for them.
symbols_keep() { # PACKAGE OBJCOPY FILE...
    local file folder=$output/debug/$1-debug

    [ -n "${QH_PACKAGE_DEBUG-}" ] || return 0
    rm -rf "$folder" && mkdir -p "$folder" || return
    for file in "${@:3}"; do
        SOURCE_DATE_EPOCH=$epoch "$2" --only-keep-debug "$file" "$folder/${file##*/}.debug" || return
    done
    tar -czf "$folder.tar.gz" -C "${folder%/*}" --sort=name --mtime="@$epoch" --owner=root:0 --group=root:0 "${folder##*/}" &&
        rm -r "$folder"
}

# For builds that use the tree itself as their source folder.
need_configure() {
    mkdir -p "$ports" || exit 1
    tree_is_generated || logged "$ports/autoreconf.log" autoreconf autoreconf -fi
}
