#!/bin/bash
# The round of run-lagging.sh that has an approval policy. Ends with "N passed, N failed".
exec "$(dirname "$0")/run-lagging.sh" approvals
