#!/bin/bash
# `deploy apply` brings nothing back that was removed before a reseal or by it, even for an operator at another machine. Ends
# with "N passed, N failed".
set -u
# shellcheck source=tests/deploy/hosts.sh
. "$(dirname "$0")/../deploy/hosts.sh"

run hosts_make alpha
describe alpha:east
sed -i '/^approvals:/d; /^partitions:/d; /^clients:/d; /^unlock:/d; /^shares:/d' "$file"
cat >>"$file" <<'END'
partitions: [{name: apps}, {name: web}, {name: old}]
clients:
  - {name: www, partitions: [apps]}
  - {name: taken, partitions: [apps]}
  - {name: shop, partitions: [apps, web]}
END
run cluster_deploy
run officer client revoke www --yes
run officer client deny shop --partition web --yes
run officer user remove carl --role so --yes

run "$quadhsm" backup create "$work/old.qhbackup"
run "$quadhsm" backup reseal "$work/old.qhbackup" "${recovery[@]}" --out "$work/new" --revoke taken --yes
run cp -f "$work/new/so-password" "$so_password"
run host_wipe alpha
run deploy restore "$work/new/resealed.qhbackup" --recovery "$work/new/recovery.txt" --yes
run officer cluster freeze --off
run officer partition delete old --yes

check "nothing comes back" prints '^nothing was changed' deploy apply
for thing in 'client www' 'client taken' 'grant shop/web' 'officer carl' 'partition old'; do
    check "the $thing is noted" grep "the $thing was" "$work/printed"
done
finish
