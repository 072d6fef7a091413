#!/bin/bash
# The Compose file, with Docker's Compose on podman, as doc/guides/containers.md says. Ends with "N passed, N failed".
set -u
# shellcheck source=scripts/packaging/conda.sh
. "$(dirname "$0")/../../scripts/packaging/conda.sh"
# The download comes first, because the scenario's own network has no way out.
[ -n "${QH_OWN_NETWORK:-}" ] || conda_environment compose linux-64 docker-compose
# shellcheck source=tests/containers/podman.sh
. "$(dirname "$0")/podman.sh"
[ "$(uname -m)" = x86_64 ] || skip "the program of Compose is for x86-64"
export DOCKER_HOST=unix:///run/podman.sock

docker() { "$conda/compose/bin/docker-compose" "${@:2}"; } # compose ARGUMENT...
PATH=$top_srcdir/packaging/container:$PATH
owner() { command quadhsm "$@" --config owner/admin/client.yaml; }

# Without systemd, podman does not run the checks by itself.
all_are_healthy() {
    podman healthcheck run quadhsm-hsm-0-1 && podman healthcheck run quadhsm-hsm-1-1 && podman healthcheck run quadhsm-hsm-2-1
}

compose_end() { docker compose logs >nodes.log 2>&1; }

run engine_start
run podman load --input "$image"
process_start engine podman system service --time 0 "$DOCKER_HOST"
run process_soon engine test -S /run/podman.sock
run cp "$top_srcdir"/packaging/container/*.yaml .
at_end compose_end
guide_open doc/guides/containers.md Prepare Compose
run guide_sh 'cluster prepare'
run guide owner chmod
check "the first start makes three containers" guide owner FOUND=true
check "they become healthy" wait_for 60 all_are_healthy
run guide owner 'show-admin >'
run guide owner 'show-admin --ca'
check "the owner makes a partition" owner partition create kept --password-file owner/officer.password
check "a second start, without FOUND, succeeds" guide owner 'up --detach'
check "the nodes are healthy" wait_for 60 all_are_healthy
run guide_sh 'export QH_NETWORK'
check "the command reaches all nodes" soon prints healthy guide_sh 'quadhsm status'
guide_close
sed 's/127.0.0.1/hsm-1/' owner/admin/client.yaml >owner/admin/inside.yaml
check "a container on the network finds the cluster healthy" soon prints healthy podman run --rm --network quadhsm_default \
    --user 0 --volume "$work/owner/admin:/owner" localhost/quadhsm status --config /owner/inside.yaml

run docker compose down
check "a start after down succeeds" docker compose up --detach
check "the nodes are healthy" wait_for 60 all_are_healthy
check "the partition is still there" soon prints kept owner partition list
finish
