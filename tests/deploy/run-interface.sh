#!/bin/bash
# No command, option, exit status or JSON field of `quadhsm deploy` is gone. interface.txt has those of release 3531b0ce, and may
# only grow. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/hosts.sh"

record() { # CASE ACTION [ARGUMENT...]
    deploy "${@:2}" --json >"$work/out" 2>"$work/err"
    echo "$1 exit $?"
    [ -s "$work/out" ] || cp "$work/err" "$work/out"
    python3 -c 'import json, sys
def walk(path, value):
    if isinstance(value, list):
        for item in value:
            walk(path + "[]", item)
    elif isinstance(value, dict) and path != ".status":
        for key, item in value.items():
            print(sys.argv[1], "json", path + "." + key)
            walk(path + "." + key, item)
walk("", json.load(sys.stdin))' "$1" <"$work/out"
} >>"$work/interface"

for action in plan apply replace recover restore reseal upgrade restart status relay; do
    "$quadhsm" deploy "$action" --help | grep -oE '^ +--[a-z-]+' | sed "s/^ */$action option /"
done >"$work/interface"

run hosts_make alpha beta gate1
describe alpha:east beta:west gate1:gateway
run sed -Ei '/^(approvals|unlock|shares):/d' "$file"
run cluster_deploy
run "$quadhsm" backup create "$work/all.qhbackup"
record status status
record upgrade upgrade
record restart restart gate1 --yes
record unknown replace nobody --yes
record majority recover --keep east --fenced beta
record no-reseal reseal --abort
run sed -i 's/^partitions: \[/&{name: more}, /' "$file"
record plan plan
record apply apply
host_off beta
run soon is_cut_off alpha
record unreached status
record recover recover --keep east --fenced beta
run host_on beta
record replace replace beta --yes
run host_wipe alpha beta
record restore restore "$work/all.qhbackup" "${recovery[@]}" --yes
record reseal reseal "${recovery[@]}" --yes
record resealed reseal --continue

sort -uo "$work/interface" "$work/interface"
check "nothing is gone" not grep -vxFf "$work/interface" "$top_srcdir/tests/deploy/interface.txt"
finish
