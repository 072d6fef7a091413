#!/bin/bash
# Short forms of generated years that have failed. A seed stands for another year as soon as the draws change, and
# these sequences stay. Ends with "N passed, N failed".
# shellcheck source=tests/year/steps.sh
. "$(dirname "$0")/steps.sh"
need openssl pkcs11-tool faketime

so=(--password-file so.password)
machine alpha east file alpha-1.key
must power_on alpha
must qh node init --control alpha/control.sock --cluster year --admin admin --out admin "${so[@]}"
use_client admin
must qh backup key --out recovery "${so[@]}"

# ---- a backup that is killed between two pages does not hold up the next one
kill_command 2 qh cluster backup first --control alpha/control.sock
must qh cluster backup first --control alpha/control.sock
must soon grep -q "backup given up" alpha.log
must qh backup verify first --recovery recovery

# ---- a key that was destroyed, restored from a backup and destroyed again is kept twice, and is one key
po=(--partition apps --pin-file pins/po)
co=(--partition apps --pin-file pins/co)
must qh backup keep 7d "${so[@]}"
must qh partition create apps "${so[@]}"
must qh role init --partition apps --role po --new-pin-file pins/po "${so[@]}"
must qh role init --role co --new-pin-file pins/co "${po[@]}"
must qh key generate --type ec:P-256 --label twice --id 01 "${co[@]}"
must qh key export --public --label twice --out twice.pub "${co[@]}"
must qh cluster backup second
must qh key destroy twice --yes "${co[@]}"
must qh backup restore-key second twice --partition apps --recovery recovery "${so[@]}"
hours=0
for command in "key undelete twice" "key undelete --all"; do
    clock $((++hours))
    must qh key destroy twice --yes "${co[@]}"
    # shellcheck disable=SC2086 # the words of a command
    must qh $command "${po[@]}"
    must signs apps pins/co twice 01 ECDSA-SHA256
done
must qh key destroy twice --yes "${co[@]}"
must qh zeroize key twice --yes "${co[@]}"
must prints '^none' qh key deleted "${po[@]}"
finish
