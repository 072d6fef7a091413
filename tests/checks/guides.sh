#!/bin/bash
# The check that a test runs each block of doc/guides/, unless the page marks it. tests/lib/guide.sh has the rules.
#
# A scenario answers for the sections that it names in a line with guide_open, if guide_close follows. guides_cluster of
# tests/guides/lib.sh and servers_connect of tests/servers/lib.sh also open a guide, and client_finish of tests/gateway/client.sh
# closes one. Only the scenarios show whether the commands work.
# Each integration guide also needs a scenario that checks its keys, even if the page is marked.
#
# Reads top_srcdir. Prints each breach as FILE:LINE: what, then "N passed, N failed".
set -u
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
cd "${top_srcdir:-.}" || exit 1

# Prints "SCENARIO GUIDE [HEADING...]", with the headings quoted as in the scenario.
claims() {
    find tests -name 'run-*.sh' -exec awk '
        FNR == 1 { claim = "" }
        $1 == "guide_open" { claim = $0; sub(/^ *guide_open +/, "", claim); sub(/ +# .*/, "", claim) }
        $1 == "guides_cluster" { claim = "doc/guides/applications.md" }
        $1 == "servers_connect" { claim = "doc/guides/provider.md" }
        ($1 == "guide_close" || $1 == "client_finish") && claim ~ /^doc\/guides\// { print FILENAME, claim; claim = "" }
    ' {} +
}

check_guide() { # FILE
    local scenario guide words why
    local -a headings

    guide_records "$1" >"$work/records" || echo "$1: cannot be read"
    : >"$work/claimed"
    while read -r scenario guide words; do
        [ "$guide" = "$1" ] || continue
        mapfile -t headings < <(xargs -r printf '%s\n' <<<"$words")
        why=$(guide_duties "$work/records" "${headings[@]}" 2>&1 >>"$work/claimed") || echo "$scenario: in $1, $why"
    done <"$work/claims"
    awk -F '\t' -v file="$1" '
        FILENAME == ARGV[1] { claimed[$0]; next }
        $2 == "stray" { print file ":" $1 ": write \"*Not tested: REASON.*\" in one line, directly after a block or a heading" }
        ($2 == "command" || $2 == "block") && !($0 in claimed) {
            gsub(/\001/, " ", $5)
            print file ":" $1 ": no scenario runs this, and the page does not mark it: " substr($5, 1, 50)
        }
    ' "$work/claimed" "$work/records"
}

check_integrations() {
    local guide

    guide_integrations . >"$work/integrations"
    [ -s "$work/integrations" ] || echo "doc/guides/README.md: no table under the heading Integrations names a guide"
    while read -r guide; do
        grep -qF " $guide" "$work/claims" || grep -rqE --include='run-*.sh' "^ *guide_check_keys $guide" tests ||
            echo "$guide: no scenario checks its keys with guide_close or guide_check_keys"
    done <"$work/integrations"
}

claims >"$work/claims"
guides=(doc/guides/*.md)
for guide in "${guides[@]}"; do
    check_guide "$guide"
done >"$work/breaches"
check_integrations >>"$work/breaches"

cat "$work/breaches"
echo "${#guides[@]} guides read"
if [ -s "$work/breaches" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
