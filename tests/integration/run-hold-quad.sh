#!/bin/bash
# A quad of 3531b0ce with a witness takes the way back of hold.sh. Only a follower has a marker, so its hold must outlast an older
# leader and a newer one. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/integration/hold.sh
. "$(dirname "$0")/hold.sh"

node_config alpha east hsm
node_config beta east hsm
node_config gamma west hsm
node_config delta west hsm
node_config omega north witness
release_founds alpha beta gamma delta omega
given_leader alpha
upgrade delta
live
go_back
finish
