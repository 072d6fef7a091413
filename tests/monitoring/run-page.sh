#!/bin/bash
# The status page of a node in Chromium: what it says while nodes fail, and that it fits a phone. Ends with "N passed,
# N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/operate/lib.sh
. "$(dirname "$0")/../operate/lib.sh"
need curl chromium

page_config() { # NAME REGION ROLE NUMBER
    node_config "$1" "$2" "$3" "metrics:" "  local: $net.$4:7603"
}

browser() { # OPTION...
    HOME=$work timeout 60 chromium --headless --no-sandbox --disable-gpu --disable-dev-shm-usage \
        --disable-quic --no-first-run --disable-background-networking --disable-component-update --disable-sync \
        --user-data-dir="$work/chromium" "$@" 2>"$work/chromium.errors"
}

text_of() { # COMMAND...
    "$@" | sed 's/<style>.*<\/style>//; s/<[^>]*>/ /g' | tr -s ' '
}

# Waits for the text with curl, because each start of the browser takes seconds.
page_says() { # NODE PATTERN
    local url=http://$net.${node_number[$1]}:7603/

    soon prints "$2" text_of curl --silent --show-error --fail "$url" && soon prints "$2" text_of browser --dump-dom "$url"
}

# The browser's own measure of a copy of the page, which may run a script. The copy is in a frame, because Chromium has no
# window narrower than 500 pixels. A section that scrolls sideways does not fit.
fits() { # WIDTH
    local widths

    {
        echo "<title></title><iframe width=$1 height=800 srcdoc=\""
        curl --silent --show-error --fail "http://$net.1:7603/" | sed 's/&/\&amp;/g; s/"/\&quot;/g'
        echo "<script>parent.document.title = document.documentElement.scrollWidth +
            Math.max(...[...document.querySelectorAll('section')].map(s => s.scrollWidth - s.clientWidth)) + ' ' + innerWidth
            </script>\"></iframe>"
    } >"$work/page.html"
    widths=$(browser --dump-dom "file://$work/page.html" | sed -n 's/^<html><head><title>\([0-9 ]*\)<.*/\1/p')
    echo "the page needs ${widths% *} of ${widths#* } pixels"
    [ "${widths#* }" = "$1" ] && [ "${widths% *}" -le "$1" ]
}

policy() { curl --silent --head "http://$net.1:7603/" | tr -d '\r'; }

page_config alpha east hsm 1
page_config beta west hsm 2
page_config omega north witness 3
run cluster_make alpha beta omega
run app_prepare

check "a healthy cluster is shown" page_says alpha "Everything works .*What may still fail 1 more node can fail"
check "with the regions" page_says alpha "Without region east , keys can still be used and changed"
check "also by the witness" page_says omega "All nodes work.*omega witness north"
check "with the backup and the version" page_says alpha "no backup yet. The nodes run version [0-9]"
check "it fits a large screen" fits 1600
check "nothing else is loaded" prints "Content-Security-Policy: default-src 'none'" policy
node_kill beta
check "a dead node is named" page_says alpha "beta does not answer"
check "the page fits a phone, also with this" fits 340
check "it says what is left in reserve" page_says alpha "Only one node is left that can use keys. If it fails, no key can"
check "and promises nothing else" not grep "node fails, keys can be used" "$work/printed"
check "nor speaks of a region that is down" not grep "Without region west" "$work/printed"
check "the event is in words" page_says alpha "beta does not answer; start that node"
node_freeze omega
check "without a majority the page says what still works" \
    page_says alpha "Keys can be used, but not changed: there is no majority"
node_thaw omega
finish
