#!/bin/bash
# A pair of 3531b0ce with a witness takes the way back of hold.sh. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/integration/hold.sh
. "$(dirname "$0")/hold.sh"

node_config alpha east hsm
node_config beta west hsm
node_config omega north witness
release_founds alpha beta omega
given_leader alpha
upgrade omega beta alpha
live
go_back
finish
