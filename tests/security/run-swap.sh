#!/bin/bash
# No key can be swapped out. Known keys of each type are imported and used, and the node's mappings are searched for them:
# without a limit of locked memory, with the usual limit of a container, and with one that is too small. Needs root. Ends
# with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/security/lib.sh
. "$(dirname "$0")/lib.sh"
need openssl pkcs11-tool prlimit /usr/bin/python3
[ "$(id -u)" = 0 ] || skip "only root can read the memory of a node"
[ "${QH_SANITIZE:-no}" = no ] || skip "the sanitizers replace mlock() by a function that does nothing"

# For each key: its arguments of openssl genpkey, a secret number in the output of openssl pkey, and its mechanism if
# pkcs11-tool can sign with it.
declare -A algorithm=([rsa]=RSA [p256]='EC -pkeyopt group:P-256' [p384]='EC -pkeyopt group:P-384' [ed25519]=ED25519)
declare -A number=([rsa]=prime1 [p256]=priv [p384]=priv [ed25519]=priv)
declare -A mechanism=([rsa]=SHA256-RSA-PKCS [p256]=ECDSA-SHA256 [p384]=ECDSA-SHA256 [ed25519]=EDDSA)
keys=(rsa p256 p384 ed25519)
if openssl list -signature-algorithms | grep -q ML-DSA-87; then
    algorithm+=([ml-dsa]=ML-DSA-87 [slh-dsa]=SLH-DSA-SHA2-128f)
    number+=([ml-dsa]=seed [slh-dsa]=priv)
    keys+=(ml-dsa slh-dsa)
fi

# Writes NAME.bytes: 32 secret bytes of the key in both orders, because OpenSSL keeps numbers with the last byte first.
key_make() { # NAME
    # shellcheck disable=SC2086 # words are wanted
    openssl genpkey -algorithm ${algorithm[$1]} -out "$work/$1.pem" &&
        openssl pkey -in "$work/$1.pem" -text -noout | python3 -c 'import re, sys
digits = re.search("(?m)^" + sys.argv[1] + ":\n((?: .*\n)+)", sys.stdin.read()).group(1)
secret = bytes.fromhex(digits.replace(":", " "))[:32]
sys.stdout.buffer.write(secret + secret[::-1])' "${number[$1]}" >"$work/$1.bytes"
}

keys_use() {
    local i

    for i in "${!keys[@]}"; do
        if [ -n "${mechanism[${keys[i]}]:-}" ]; then
            as_co --sign --mechanism "${mechanism[${keys[i]}]}" --id "0$i" -i "$so_password" -o "$work/signature"
        else
            "$bin/tests/integration/qh-client" --partition apps --pin-file "$pins/cu" --label "${keys[i]}" --once
        fi || return
    done
    treasure_use
}

in_mappings() { "$search" "$2" "--$1" "${node_pid[alpha]}"; } # locked|unlocked FILE

keys_are_in_locked_memory() {
    local name

    for name in "${keys[@]}"; do
        in_mappings locked "$work/$name.bytes" || return
    done
    in_mappings locked "$treasure"
}

check_locked() { # WHEN
    check "$1, the keys sign" keys_use
    check "each is in locked memory" keys_are_in_locked_memory
    check_refused "and none is anywhere else" 1 none in_mappings unlocked "$work/all.bytes"
}

# The node loses the right to exceed its limit, as in a container.
limit_to() { # KIB
    printf '#!/bin/sh\nexec setpriv --bounding-set=-ipc_lock --inh-caps=-ipc_lock prlimit --memlock=%s "%s" "$@"\n' \
        $(($1 * 1024)) "$bin/quadhsmd" >"$work/limited"
    chmod +x "$work/limited"
    node_daemon[alpha]=$work/limited
}

restart() { node_stop alpha && : >"$work/alpha.log" && node_restart alpha; }
says() { grep -E "$1" "$work/alpha.log"; } # PATTERN

prlimit --memlock=$((8192 * 1024)) true || skip "less than 8 MiB of memory may be locked here"
node_config alpha east hsm threads: '  service: 2' '  workers: 2' '  rsa_batches: false'
limit_to 8192
run cluster_make alpha
run treasure_make
in_mappings locked "$treasure" >"$work/seen"
[ $? -ne 77 ] || skip "memory cannot be searched here"
for i in "${!keys[@]}"; do
    run key_make "${keys[i]}"
    run soon key import "$work/${keys[i]}.pem" --label "${keys[i]}" --id "0$i"
done
cat "$treasure" "$work"/*.bytes >"$work/all" && mv "$work/all" "$work/all.bytes"

check_locked "with 8 MiB"
check "the node says what is left, and what to do" says 'keys are in locked memory, but .*LimitMEMLOCK=infinity'

limit_to 4096
check "with 4 MiB the node still starts" restart
check "and signs" keys_use
check "it warns" says 'warning keys in use can be swapped out: locking them takes [0-9]+ KiB.*memlock=-1'
check "rightly so" in_mappings unlocked "$work/rsa.bytes"

# CAP_IPC_LOCK is bit 14.
if [ "$(ulimit -H -l)" = unlimited ] ||
    { (("0x$(sed -n 's/^CapEff:\t//p' /proc/self/status)" >> 14 & 1)) && grep -q ' 4294967295$' /proc/self/uid_map; }; then
    unset 'node_daemon[alpha]'
    run restart
    check_locked "without a limit"
    check "the node says so" says 'all memory is locked'
    check "also its ordinary heap is locked" eval "sed -n '/\[heap\]/,/^VmFlags/p' /proc/${node_pid[alpha]}/smaps | grep ' lo '"
else
    skip_part "a node without a limit of locked memory" "the limit cannot be lifted here"
fi
finish
