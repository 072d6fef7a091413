#!/bin/bash
# The manual in Chromium, from a local web server in a network that has only the loopback interface. The search finds guides,
# commands and man pages, and no page asks for anything that the server lacks. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/interop/network.sh
. "$(dirname "$0")/../interop/network.sh"
# shellcheck source=tests/lib/scenario.sh
. "$(dirname "$0")/../lib/scenario.sh"
need chromium curl mandoc mkdocs python3

server=http://127.0.0.1:8000

# Prints the first results of the search, and fails if the page loads anything from elsewhere.
search() { # PAGE WORDS
    HOME=$work timeout 120 python3 "$top_srcdir/tests/site/browser.py" "$server/$1" "$2"
}

leads_to() { # WORDS PAGE
    search index.html "$1" >"$work/hits" && prints "^$2\.html" head -n 3 "$work/hits"
}

run python3 "$top_srcdir/scripts/site/build.py" "$top_srcdir" "$bin/src/cli/quadhsm.1" "$work/site"
process_start server python3 -m http.server --bind 127.0.0.1 --directory "$work/site" 8000
run process_soon server curl --silent --fail --noproxy '*' "$server/"

check "the search finds a guide" prints '^guides/java\.html' search index.html jarsigner
check "it finds a command" prints '^commands/node\.html#quadhsm-node-drain$' search index.html 'node drain'
check "it finds an error of PKCS#11" prints '^troubleshooting\.html' search guides/index.html CKR_PIN_LOCKED
check "it finds a function from a page in a folder" prints '^man/quadhsm_sign\.3\.html' search man/quadhsm.1.html quadhsm_verify
check "it finds an option" prints '\.html' search index.html --max-staleness
check "and a pasted message" prints '\.html' search index.html 'quadhsm: no node can be reached'
while read -r page words; do
    check "\"$words\" leads to its page within three hits" leads_to "$words" "$page"
done <<'END'
guides/tutorial tutorial
guarantees high availability
guarantees split brain
guides/disasters disaster recovery
guides/certificates mTLS
guarantees quorum
requirements ports
requirements sizing
END
check "it finds an alert" prints '^alerts\.html' search index.html QuadhsmSlowNetwork
check "it finds nothing for an unknown word" prints '^No matching documents$' search index.html zyzzyva
check "the copy button leaves out the prompt" prints '^QUADHSM_LOG=trace pkcs11-tool' search troubleshooting.html copy:--keypairgen
check "and the output, but not a continued line" test "$(sed 1d "$work/printed")" = '    --login --keypairgen --key-type rsa:1024'
check "a numbered step has the button too" prints '^quadhsm backup restore BACKUP' search guides/disasters.html 'copy:restore BACKUP'

echo '<link rel="stylesheet" href="http://127.0.0.1:8001/fonts.css">' >>"$work/site/index.html"
check_refused "the test notices a request to another server" 1 'asks for http://127.0.0.1:8001/' search index.html jarsigner
finish
