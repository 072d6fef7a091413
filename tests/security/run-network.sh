#!/bin/bash
# What the network learns and can do. All that passes between a client and its nodes, and between the nodes, goes
# through a recorder: no key, PIN, password, token or name is in it. Whoever has no certificate of the cluster gets no
# answer, and nobody can take the place of a node. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
need openssl pkcs11-tool python3

module=$bin/.libs/libquadhsm-pkcs11.so
search=$bin/tests/integration/qh-grep-memory
record=$work/record/all

# Everybody is told the recorder's addresses instead of the node's own.
recorded() { # NODE
    local number=${node_number[$1]}

    sed -i -E "s/^( *)listen: (.*):(760[01])\$/&\n\1advertise: $net.$((100 + number)):\3/" "$work/$1.yaml"
    ways+=("$net.$((100 + number)):7600=$net.$number:7600" "$net.$((100 + number)):7601=$net.$number:7601")
}
finds() { # FILE: are its bytes in the record?
    "$search" "$1" --dir "$work/record"
}
says() { # TEXT: is it in the record, as text, UTF-16 or hexadecimal?
    [ -s "$record" ] || return 2
    python3 - "$record" "$1" <<'END2'
import sys

record = open(sys.argv[1], "rb").read()
text = sys.argv[2].encode()
sys.exit(not any(form in record for form in (text, sys.argv[2].encode("utf-16-le"), text.hex().encode())))
END2
}
# What a server answers to a TLS client with these options, until it hangs up.
greet() { # HOST:PORT OPTION...
    timeout 10 openssl s_client -connect "$1" "${@:2}" -ign_eof </dev/null 2>&1
}
refuses() { # PATTERN HOST:PORT OPTION...
    greet "${@:2}" >"$work/greeting"
    grep -E -- "$1" "$work/greeting" || { tail -n 20 "$work/greeting"; return 1; }
}

mkdir "$work/record"
ways=()
node_config alpha east hsm
node_config beta east hsm
recorded alpha
recorded beta
process_start recorder python3 "$(dirname "$0")/record.py" "$record" "${ways[@]}"
for way in "${ways[@]}"; do
    at=${way%%=*}
    run soon listens "${at%:*}" "${at#*:}"
done

# --- what passes
run cluster_make alpha beta
run partition_make apps
head -c 32 /dev/urandom >"$work/aes.bin"
run pkcs11-tool --module "$module" --token-label apps --login --pin "$(cat "$pins/co")" \
    --write-object "$work/aes.bin" --type secrkey --key-type AES:32 --label treasure --id 77
run pkcs11-tool --module "$module" --token-label apps --login --pin "$(cat "$pins/co")" --encrypt \
    --mechanism AES-CBC-PAD --iv 000102030405060708090a0b0c0d0e0f --id 77 --input-file "$so_password" --output-file "$work/out"
check "the recorder has what clients and nodes say in clear" says quadhsm-client/1
check "also between the nodes" grep -q "$net.10[12]" "$work/alpha.log" "$work/beta.log"
check_refused "a key that was put in is not in it" 1 none finds "$work/aes.bin"
check_refused "nor is the data that it encrypted" 1 none finds "$so_password"
for word in "$(cat "$pins/co")" "$(cat "$pins/po")" "$(cat "$so_password")" "$(cat "$work/token")" treasure; do
    check "nor is \"${word:0:24}\"" not says "$word"
done

# --- who gets an answer
alpha=$net.1
mkdir "$work/other"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=client:admin" \
    -keyout "$work/other/client.key" -out "$work/other/client.crt" 2>/dev/null
for port in 7600 7601; do
    check "port $port speaks nothing older than TLS 1.3" refuses 'alert protocol version|unsupported protocol' \
        "$alpha:$port" -tls1_2
    check "port $port demands a certificate" refuses 'alert certificate required|alert handshake failure|no application protocol' \
        "$alpha:$port" -alpn quadhsm-client/1
    check "port $port refuses one of its own making" refuses 'alert (unknown ca|bad certificate|certificate unknown)|no application' \
        "$alpha:$port" -alpn quadhsm-client/1 -cert "$work/other/client.crt" -key "$work/other/client.key"
done

# --- who can take the place of a node
# The client has no addresses but the impostor's.
run mkdir "$work/misled"
run cp "$work/admin"/{ca.crt,client.crt,client.key} "$work/misled"
sed "s#$work/admin#$work/misled#; s/$net\.[0-9]*:7600/$host:7600/" "$work/admin/client.yaml" >"$work/misled/client.yaml"
printf 'timeout_ms: 3000\n' >>"$work/misled/client.yaml"
refused_by_client() { # CERTIFICATE KEY REASON: a server with these is where the client expects its node
    process_start impostor openssl s_server -accept "$host:7600" -alpn quadhsm-client/1 -www -cert "$1" -key "$2"
    soon listens "$host" 7600
    QUADHSM_CONFIG=$work/misled/client.yaml fails_with 1 "$3" key list
    status=$?
    process_stop impostor
    return "$status"
}
check "a client does not talk to a server with a certificate of its own making" \
    refused_by_client "$work/other/client.crt" "$work/other/client.key" "self-signed certificate"
run client_make thief apps
check "nor to one with the certificate of another client" \
    refused_by_client "$work/thief/client.crt" "$work/thief/client.key" "unsuitable certificate purpose"
finish
