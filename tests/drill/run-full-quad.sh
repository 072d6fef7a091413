#!/bin/bash
# The full disks of tests/operate/run-full.sh under a quad with key files. Ends with "N passed, N failed".
FULL_LAYOUT=quad exec "$(dirname "$0")/../operate/run-full.sh"
