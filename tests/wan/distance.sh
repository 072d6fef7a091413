# What run-far.sh and run-half-broken.sh share. Sourced by bash, not run.
# shellcheck shell=bash disable=SC2034
# shellcheck source=tests/lib/wan.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/wan.sh"
# shellcheck source=tests/operate/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../operate/lib.sh"

wan_timing= # People leave the default, also on a far cluster.

regions_link() { # ROUND_TRIP_MS LOSS_PERCENT
    wan_link east west "$@" && wan_link east north "$@" && wan_link west north "$@"
}

# Puts the officer, and so the application, into a region.
admin_move() { # REGION
    sed -i '/^source:/d' "$work/admin/client.yaml" && wan_client admin "$1"
}

app_begin() {
    cp "$work/admin/client.yaml" "$work/admin/app.yaml" && app_start
}

# As check(), and prints how long it took. The time is only for the reader.
timed() { # SENTENCE COMMAND...
    local began=${EPOCHREALTIME/[.,]/}

    check "$@"
    printf '    %s ms\n' $(((${EPOCHREALTIME/[.,]/} - began) / 1000))
}

leader= # set by find_leader
find_leader() {
    for leader in alpha gamma omega; do
        ! node_leads $leader || return 0
    done
    return 1
}

term_of() { # NODE
    node_status "$1" | sed -nE 's/.*"term": *([0-9]+).*/\1/p'
}

is_healthy() {
    prints '^test +healthy' "$quadhsm" cluster status
}

key_count=0
key_make() {
    key generate --type aes:256 --label "key-$((++key_count))"
}

# A client stays with a node that makes an RSA key, for as long as that node answers.
rsa_make() {
    key generate --type rsa:2048 --label "key-$((++key_count))"
}
