#!/bin/bash
# `key list` and `key show` tell a certificate from its renewal by subject and end.
#
# Not on production.sh: it tests only the words of commands, on one node.
# Reads top_builddir. Ends with "N passed, N failed".
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need openssl
partition=apps
run cluster_single
run partition_make apps
cd "$work" || exit 1

stores() { # FILE SUBJECT DAYS
    key request site --subject "$2" --self-signed --days "$3" --out "$1" && key import "$1" --label site
}

end_of() { # FILE FORMAT
    date -u -d "$(openssl x509 -in "$1" -noout -enddate | cut -d = -f 2)" "+$2"
}

run key generate --type ec:P-256 --label site
check "a list without certificates has no columns for them" prints_no 'subject|ends' key list
run stores old.crt /O=Example/CN=www 10
run stores new.crt /O=Müller/CN=www 400
check "the list has the old certificate" prints "certificate .* $(end_of old.crt %F) +O = Example, CN = www" key list
check "and the renewed one" prints "certificate .* $(end_of new.crt %F) +O = Müller, CN = www" key list
check "a key has neither end nor subject" prints 'EC pair .* - +-$' key list
check "key show has the subject" prints '^subject +O = Example, CN = www' key show site
check "and the end" prints "^ends +$(end_of old.crt '%F %T') UTC\$" key show site
for command in list 'show site'; do
    # shellcheck disable=SC2086 # the command is words
    check "key $command has the end in JSON" prints "\"ends_unix_s\": $(end_of new.crt %s)" key $command --json
    check "and the subject" grep '"subject": "O = Example, CN = www"' "$work/printed"
done

faketime=$(faketime_find)
[ -n "$faketime" ] || skip "libfaketime is not installed"
run env LD_PRELOAD="$faketime" FAKETIME=-30d openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 \
    -subj $'/CN=a\e[2Jb' -keyout past.key -out past.crt
run key import past.crt --label past
check "an expired certificate is marked" prints '^ends .* UTC, expired$' key show past
check "a subject cannot control the terminal" prints_no $'\e' key list
finish
