#!/bin/bash
# The round of run-lagging.sh that has the commands that change nothing. Ends with "N passed, N failed".
exec "$(dirname "$0")/run-lagging.sh" reads
