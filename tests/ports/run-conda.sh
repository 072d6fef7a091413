#!/bin/bash
# How the scripts get packages of conda-forge, in a copy of the scripts and with a stand-in for micromamba.
#
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"

mkdir "$work/tree" "$work/path"
cp -r "$top_srcdir/scripts" "$work/tree"
for program in dirname mkdir flock cat rm tail; do
    ln -s "$(command -v "$program")" "$work/path"
done

environment() { # PACKAGE...
    # shellcheck disable=SC2016 # the inner shell expands them
    PATH=$work/path "$BASH" -c '. "$0" && conda_environment one linux-64 "$@"' "$work/tree/scripts/packaging/conda.sh" "$@"
}

micromamba_does() { # SHELL-CODE
    printf '#!/bin/sh\n%s\n' "$1" >"$work/path/micromamba"
    chmod +x "$work/path/micromamba"
}

check_refused "without micromamba a test is skipped" 77 '^micromamba is not installed, and zlib must' environment zlib
micromamba_does "mkdir -p '$work/tree/build/ports/conda/one'; echo no network; exit 1"
check_refused "a failed download is a failure, with its reason" 1 '^no network' environment zlib
micromamba_does "mkdir -p '$work/tree/build/ports/conda/one'; echo \"\$*\" >'$work/arguments'"
check "the next call tries again" environment zlib
check "conda-forge is the only channel" grep -e '--override-channels --channel conda-forge zlib$' "$work/arguments"
rm "$work/path/micromamba"
check "an environment that exists needs no micromamba" environment zlib
check_refused "other packages need a new environment" 77 'micromamba is not installed' environment zlib yaml
finish
