#!/bin/bash
# Runs the lines of a year from standard input, and answers each with its exit status. shell.py starts it.
# shellcheck source=tests/year/steps.sh
. "$(dirname "$0")/steps.sh"

while IFS= read -r year_line; do
    eval "$year_line"
    echo "-- exit status $?"
done
