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

# ---- the cluster comes from an older backup and rotates a key, and then the newer backup brings the lost version
must qh key generate --type aes:256 --name data "${co[@]}"
must qh backup create monday
must qh key rotate data "${co[@]}"
must keep_evidence encrypt tuesdays data "${co[@]}"
must qh backup create tuesday
must machine_gone alpha
must machine beta east file beta-1.key
must qh backup restore monday --recovery recovery --config beta.yaml --daemon "$bin/quadhsmd" --yes
must power_on beta
must becomes_ready beta
must settle
must qh key rotate data "${co[@]}"
must keep_evidence encrypt wednesdays data "${co[@]}"
must qh backup restore-key tuesday data --partition apps --recovery recovery "${so[@]}"
must opens decrypt tuesdays data "${co[@]}"
must opens decrypt wednesdays data "${co[@]}"
finish
