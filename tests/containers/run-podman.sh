#!/bin/bash
# The README's `docker run` serves clients outside of the container, and the guide needs no other quadhsm than the image's.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/containers/podman.sh
. "$(dirname "$0")/podman.sh"

encrypts() {
    prints '"ciphertext"' curl -sS --cacert dev/gateway/ca.crt -H "X-Vault-Token: $(cat dev/gateway/token)" \
        -d '{"plaintext": "aGk="}' https://127.0.0.1:8200/v1/transit/encrypt/app
}

run engine_start
guide_open doc/guides/containers.md 'The command' 'Try it'
line=$(guide_records "$top_srcdir/README.md" | cut -f 5 | grep '^docker run')
check "the image is loaded" docker load -i "$image"
run ln -s "$top_srcdir"/{packaging,scripts} .
run guide_sh 'export PATH'
guide_done "$line"
# shellcheck disable=SC2086 # the line is words
process_start container $line
run wait_while_runs container 60 docker cp hsm:/var/lib/quadhsm/hsm/env env
run guide_sh 'docker cp'
run guide_sh 'export QUADHSM'
check "a client outside makes a key" guide_sh 'key generate'
check "it finds the cluster healthy" prints healthy quadhsm status --config dev/client/client.yaml
check "Transit encrypts with the key" soon encrypts
guide_close
check_refused "the command writes no secret that would vanish" 1 '[Rr]ead-only' \
    packaging/container/quadhsm cluster prepare --cluster prod --admin ops --nodes a,b --out /tmp/owner
run docker stop hsm
check "the container ends with status 0" process_wait container
run docker start hsm
check "it starts again with the same key and token" wait_for 60 encrypts

check "podman also reads the archive as Docker's older format" podman pull "docker-archive:$image"
finish
