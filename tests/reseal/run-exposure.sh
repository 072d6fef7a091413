#!/bin/bash
# After a theft, `cluster exposure` lists what the thief had, and the status warns until that is replaced or acknowledged.
# shellcheck source=tests/reseal/lib.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/reseal/lib.sh"
need python3 curl

many=1100 # keys, which need more than one page

# Prints a Python expression over the fields of a JSON file, and fails if it is false.
evaluate() { # EXPRESSION FILE
    python3 -c 'import json, sys, types
value = eval(sys.argv[1], vars(json.load(sys.stdin, object_hook=lambda fields: types.SimpleNamespace(**fields))))
print(value)
sys.exit(not value)' "$1" <"$2"
}

report_has() { # CONDITION
    officer cluster exposure --json >"$work/report" && evaluate "$1" "$work/report"
}

status_has() { # CONDITION [OPTION...]
    "$quadhsm" cluster status --json "${@:2}" >"$work/status" && evaluate "$1" "$work/status"
}

as_po() { # COMMAND...
    "$quadhsm" "$@" --partition apps --pin-file "$pins/po"
}

warns='any(one.finding == "exposure" for one in findings)'
echo another-secret >"$work/another"

node_config alpha east hsm metrics: "  local: $net.1:7603"
run cluster_make alpha
run officer backup keep 7d
run partition_make apps
run partition_make bulk
run client_make app apps
run officer user add audrey --role auditor --new-password-file "$pins/cu"
run officer client enroll gate --gateway --partition apps --out "$work/gate"
run as_po user add program --role cu --gateway gate
run as_po credential add program --role cu --token
run as_po credential add program --role cu --client app
run key generate --type ec:P-256 --label signer
run key generate --type aes:256 --name data
run key rotate data
run key generate --type aes:256 --label gone
run key destroy gone --yes
run "$bin/tests/integration/qh-keys" --partition bulk --pin-file "$pins/co" --count "$many"

check "the status has the age of the first master key" prints 'the master key is 0 days old$' "$quadhsm" cluster status
check_refused "there is no grace before a reseal" 1 'never replaced' officer cluster exposure --end-grace
run reseal_by_hand alpha
check "a planned reseal exposes nothing" report_has 'master_key.reseals == 1 and not keys + pins + credentials + destroyed_keys'

# ---- the list

run reseal_by_hand alpha --stolen --grace 1d
run key generate --type aes:256 --label fresh
run key rotate data
check "the report has the old secret and private keys" report_has \
    '[(k.name or k.label, k.version) for k in keys if k.partition == "apps"] == [("signer", None), ("data", 1), ("data", 2)]'
check "and each key of all pages once" evaluate \
    "master_key.exposed_keys == len(keys) == len({k.object for k in keys}) == $many + 3" "$work/report"
check "and the trash, the PINs and the token" evaluate \
    '([k.label for k in destroyed_keys], len(pins), [c.kind for c in credentials]) == (["gone"], 7, ["token"])' "$work/report"
check "an auditor sees which versions are safe" prints '^apps +data +1-2 +[0-9]+$' \
    "$quadhsm" cluster exposure --user audrey --password-file "$pins/cu"
check "key show has the flag" prints '^exposed ' key show signer
check "key request warns" grep 'key signer is exposed' <(key request signer --out "$work/request" 2>&1)
check "key list has it" prints 'signer .* active,exposed' key list
check "also for older versions" prints 'active +data:v[0-9]+ and 2 more, 2 exposed' key list
check "the status warns, and stays healthy" status_has "$warns"' and health == "healthy"'
check "an application is not told" status_has "not $warns" --config "$work/app/client.yaml"
check_refused "the doctor warns" 1 'a theft has exposed' "$quadhsm" doctor
check "the metrics count" soon prints 'quadhsm_exposed_secrets\{kind="pin"\} 7' curl -sf "http://$net.1:7603/metrics"
for release in 4bab16c ccef57a9; do
    if released_find "$release"; then
        check "the command of $release lists exposed keys" prints signer \
            "$released/quadhsm" key list --partition apps --pin-file "$pins/co"
    else
        skip_part "the command of $release" "$released"
    fi
done

# ---- the grace, and the acknowledgement

check "the status has the end of the grace" prints 'after 2 reseals; the grace period ends at' "$quadhsm" cluster status
check "an officer ends it, and acknowledges the list" officer cluster exposure --end-grace --acknowledge
check "the warning ends, and the marks stay" status_has \
    "not $warns and master_key.grace_ends_unix_s is None and master_key.exposed_pins == 7"
check "the trail has the end" prints 'end the grace period' officer audit list --operation grace_end
check "and the acknowledgement" prints 'end the warning' officer audit list --operation exposure_acknowledge
partition=bulk run key wrapping-key --out "$work/first.pem"
run officer partition delete bulk --force --yes
run reseal_by_hand alpha --stolen --grace 0s
check "another theft warns again" status_has "$warns"
check "no version is safe then, nor is a deleted partition" report_has \
    'names[0].safe_versions == [] and [one.partition for one in deleted_partitions] == ["bulk"]'

# ---- replacing everything

run as_po role init --role cu --new-pin-file "$pins/cu"
run as_po role passwd --role po --new-pin-file "$pins/po"
run officer user reset audrey --role auditor --new-password-file "$pins/cu"
check "a PIN that is set again stays exposed" status_has 'master_key.exposed_pins == 4'
run as_po role init --role cu --new-pin-file "$work/another" --overlap 1h
check "so does the previous PIN during an overlap" report_has '[pin.kind for pin in pins if pin.role == "cu"] == ["previous-pin"]'
run as_po role init --role cu --new-pin-file "$pins/cu"
check "also if it is set back" report_has '[pin.kind for pin in pins if pin.role == "cu"] == ["pin"]'
run as_po role init --role cu --new-pin-file "$work/another" --overlap 1h
run "$quadhsm" role passwd --partition apps --role cu --pin-file "$work/another" --end-overlap
run as_po credential add program --role cu --token --replace "$(evaluate 'credentials[0].id' "$work/report")"
run officer cluster exposure --acknowledge
run as_po key undelete gone
check "a key from the trash is exposed" prints '"exposed": true' key show gone --json
check "and ends the acknowledgement" status_has "$warns"
for name in signer data fresh gone; do
    run key destroy "$name" --yes
done
run as_po role init --role co --new-pin-file "$work/another"
run as_po role passwd --role po --new-pin-file "$work/another"
check "one password keeps the warning" prints 'exposed 0 keys, 1 PIN and 0 credentials' "$quadhsm" cluster status
run "$quadhsm" user passwd audrey --role auditor --password-file "$pins/cu" --new-password-file "$work/another"
check "an empty list ends it" status_has "not $warns"

# ---- new secrets that would depend on an exposed key

key_warns() { key "$@" 2>&1 | grep 'warning: key wrapping-key is exposed'; }

run officer cluster exposure --acknowledge
run officer partition undelete bulk
check "a partition from the trash ends the acknowledgement" status_has "$warns"
partition=bulk
run soon key show wrapping-key
run soon key generate --type aes:256 --label moving --extractable
check "key wrapping-key warns" key_warns wrapping-key --out "$work/second.pem"
check "key export warns" key_warns export moving --wrapped --wrapping-key wrapping-key --out "$work/moved"
check "key import warns" key_warns import --wrapped "$work/moved" --wrapping-key wrapping-key --type aes --label moved

finish
