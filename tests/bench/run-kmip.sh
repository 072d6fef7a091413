#!/bin/bash
# KMIP of the gateway with one node beside pykmip-server: Get and Create per second, in KMIP 1.2 over TLS. Both servers keep their
# data on the same disk, take turns, and share the processors with the same load. Locate by name is measured before that
# among 1,000 named keys, and afterwards among many. Each rate is the median of three rounds.
#
#   run-kmip.sh [SECONDS of one round] [NAMED KEYS at the end]
# shellcheck source=tests/interop/network.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/interop/network.sh"
# shellcheck source=tests/lib/cluster.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/cluster.sh"
# shellcheck source=tests/gateway/kmip.sh
. "$top_srcdir/tests/gateway/kmip.sh"
need pykmip-server

seconds=${1:-1.5}
small=1000
large=${2:-100000}

load() { # gateway|pykmip REQUEST CONNECTIONS [SECONDS FIRST COUNT]
    "$bin/tests/gateway/qh-kmip-load" "$host" "${kmip_port[$1]}" "$3" "${4:-$seconds}" "$work/$1.$2.ttlv" "$work/shop.pem" "${@:5}"
}

requests_write() { # gateway|pykmip
    PYTHONPATH=$top_srcdir/tests/gateway python3 - "$work/shop-$1.conf" "$work/$1" <<'END'
import sys
from kmip_steps import AES, creation
from kmip_wire import Client, attribute, batch_item, message
key = [*AES, attribute("Cryptographic Usage Mask", 12)]
name = attribute("Name", "key ########")
uid = Client(sys.argv[1], 12).ask("Create", *creation(*key))["UniqueIdentifier"]
for kind, item in {"get": batch_item("Get", uid), "create": batch_item("Create", *creation(*key)),
                   "name": batch_item("Create", *creation(*key, name)), "locate": batch_item("Locate", name)}.items():
    open(f"{sys.argv[2]}.{kind}.ttlv", "wb").write(message(12, [item]).encode())
END
}

pykmip_start() {
    kmip_port[pykmip]=5697
    kmip_conf shop pykmip
    mkdir "$work/policies"
    printf '%s\n' '[server]' "hostname=$host" port=5697 "certificate_path=$work/gateway.crt" "key_path=$work/gateway.key" \
        "ca_path=$work/kmip-ca.crt" auth_suite=TLS1.2 "policy_path=$work/policies" enable_tls_client_auth=False \
        logging_level=ERROR "database_path=$work/pykmip.db" >"$work/pykmip.conf"
    # It has helper processes, which end with its namespace of processes.
    process_start pykmip "$(type -p unshare)" --pid --fork --kill-child pykmip-server -f "$work/pykmip.conf" -l "$work/pykmip-server.log"
    process_soon pykmip listens "$host" 5697
}

median() { # FILE of three numbers
    sort -n "$1" | sed -n 2p
}

locate_rate() { # OBJECTS
    for _ in 1 2 3; do
        load gateway locate 1 "$seconds" 0 "$1" >>"$work/locate.$1" || return 1
    done
}

run cluster_single
run partition_make apps
run officer partition rules apps --hand-out on
run kmip_gateway gateway 5696
run kmip_user shop co gateway
cat "$work/shop.crt" "$work/shop.key" >"$work/shop.pem"
run requests_write gateway
run load gateway name 32 0 0 "$small"
run locate_rate "$small"

run pykmip_start
run requests_write pykmip
printf '%-10s %11s %10s %10s %7s\n' operation connections gateway/s pykmip/s ratio
for operation in get create; do
    for connections in 1 16; do
        for _ in 1 2 3; do
            for server in gateway pykmip; do
                load "$server" "$operation" "$connections" >>"$work/$server.$operation.$connections" || give_up "the load failed"
            done
        done
        echo "$operation $connections $(median "$work/gateway.$operation.$connections") $(median "$work/pykmip.$operation.$connections")" |
            awk '{ printf "%-10s %11s %10s %10s %7.1f\n", $1, $2, $3, $4, $3 / $4 }'
    done
done
process_stop pykmip KILL >/dev/null 2>&1

run load gateway name 40 0 "$small" $((large - small))
run locate_rate "$large"
echo "$small $(median "$work/locate.$small") $large $(median "$work/locate.$large")" |
    awk '{ printf "Locate by name: %.0f us among %d named keys, %.0f us among %d; ratio %.2f\n", 1e6 / $2, $1, 1e6 / $4, $3, $2 / $4 }'
