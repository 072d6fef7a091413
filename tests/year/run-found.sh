#!/bin/bash
# Short forms of generated years that have failed. A seed stands for another year as soon as the draws change, and
# these sequences stay. Ends with "N passed, N failed".
# shellcheck source=tests/year/steps.sh
. "$(dirname "$0")/steps.sh"

so=(--password-file so.password)
machine alpha east file alpha-1.key
must power_on alpha
must qh node init --control alpha/control.sock --cluster year --admin admin --out admin "${so[@]}"
use_client admin
must qh backup key --out recovery "${so[@]}"

# ---- a backup that is killed between two pages does not hold up the next one
kill_command 2 qh cluster backup first --control alpha/control.sock
must qh cluster backup first --control alpha/control.sock
must grep -q "backup given up" alpha.log
must qh backup verify first --recovery recovery
finish
