#!/bin/bash
# Builds the Go programs of this folder into tests/interop/go/ of the build directory, unless they are up to date. It uses
# Debian's Go packages, and nothing from the network. Reads top_builddir and QH_CACHE.
set -eu
output=$(cd "${top_builddir:-.}" && pwd)/tests/interop/go
cd "$(dirname "$0")"
unset GOFLAGS LD_PRELOAD
export GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE=${QH_CACHE:-$output}/go CGO_ENABLED=1 CC=gcc

build() { # PROGRAM SOURCE...
    flock "$output" go build -trimpath -ldflags='-s -w' -o "$output/$1" "${@:2}"
}

mkdir -p "$output"
build always always.go
build calls calls/*.go
build signer signer.go
