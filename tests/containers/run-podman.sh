#!/bin/bash
# The README's `docker run` serves clients outside of the container, and the Containerfile makes the same image.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/containers/podman.sh
. "$(dirname "$0")/podman.sh"

encrypts() {
    prints '"ciphertext"' curl -sS --cacert dev/gateway/ca.crt -H "X-Vault-Token: $(cat dev/gateway/token)" \
        -d '{"plaintext": "aGk="}' https://127.0.0.1:8200/v1/transit/encrypt/app
}

describe() { # IMAGE
    local container

    podman image inspect "$1" --format '{{.Config.User}} {{.Config.Env}} {{.Config.Entrypoint}} {{.Config.WorkingDir}}' &&
        container=$(podman create "$1") && (cd "$(podman mount "$container")" && find . -printf '%p %U %G %m %l\n' | sort &&
        find . -type f -exec sha256sum {} + | sort)
}

is_the_same() { describe localhost/quadhsm >loaded && describe localhost/built >built && diff loaded built; }

run engine_start
guide_open doc/guides/containers.md 'Try it'
line=$(guide_records "$top_srcdir/README.md" | cut -f 5 | grep '^docker run')
check "the image is loaded" guide quadhsm 'docker load'
guide_done "$line"
# shellcheck disable=SC2086 # the line is words
process_start container $line
run wait_while_runs container 60 docker cp hsm:/var/lib/quadhsm/hsm/env env
run guide quadhsm 'docker cp'
run guide quadhsm 'export'
check "a client outside makes a key" guide "$bin/quadhsm" 'key generate'
check "it finds the cluster healthy" prints healthy quadhsm status --config dev/client/client.yaml
check "Transit encrypts with the key" soon encrypts
guide_close
run docker stop hsm
check "the container ends with status 0" process_wait container
run docker start hsm
check "it starts again with the same key and token" wait_for 60 encrypts

check "podman also reads the archive as Docker's older format" podman pull "docker-archive:$image"
check "the Containerfile builds" docker build -t localhost/built -f "$top_srcdir/packaging/container/Containerfile" build/package
check "its image has the same files and settings" is_the_same
finish
