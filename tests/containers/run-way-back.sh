#!/bin/bash
# A pair of 3531b0ce's chart and programs is upgraded under a hold while a program signs, and goes back without a loss. Then it is
# upgraded for good. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/containers/release.sh
. "$(dirname "$0")/release.sh"
released_find 3531b0ce || skip "$released"

key() { owner key "$@" --pin-file co.pin; }
format_is() { forward_to hsm-0 && prints "^format $1" owner cluster status; } # PATTERN

guide_open doc/guides/helm.md 'Go back'
git -C "$top_srcdir" archive 3531b0ce packaging/chart | tar x
run image_of_programs released "$released"/quadhsm{,d,-gateway}
kubernetes_start a
echo 'shareMachines: true' >values.yaml
guide_value=()
first_image=localhost/released:latest
release_install 3
signer_start
run calls_work

guide_value=([packaging/chart]=$top_srcdir/packaging/chart)
sed -i 's|localhost/released|localhost/quadhsm|' values.yaml
echo 'holdFormat: true' >>values.yaml
check "the upgrade to this chart and image works" upgrade
check "the format is held" soon format_is '15, held; [0-9]+ is ready'
check "a key is made" key generate --type ec:P-256 --label held

pod_ids "$nodes" >ids.nodes
check "the release is rolled back" guide owner 'helm rollback'
check "that has replaced each node" all_are_new ids.nodes "$nodes"
check "all run the older build" soon format_is '15, which all nodes read'
check "the key is there" key show held
check "no call has failed" no_call_failed

check "a second upgrade works" upgrade
check "and is held" soon format_is '15, held; [0-9]+ is ready'
check "the officer finalizes it" guide officer 'format --finalize' --yes
check "the cluster has moved, and holds the next format" format_is '[0-9]+, held; all nodes read it'
check "no call has failed" no_call_failed
guide_close
finish
