#!/bin/bash
# doc/guides/languages.md and its examples, on a pair. Each example signs while its node is killed and its PIN is changed. A
# second run goes through OpenSC's pkcs11-spy, which shows how many calls are in the module at once, and each wrong PIN.
#
# Debian has no pkcs11js, and this test installs nothing. The example for Node.js runs only with Node.js 26, and if
# NODE_PATH leads to pkcs11js, TypeScript and the types of Node.js.
#
# Reads top_builddir and QH_CACHE. Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$top_srcdir/tests/lib/guide.sh"
[ "${QH_SANITIZE:-no}" = no ] || skip "a sanitized build"
mkdir "$work/bin" && ln -s /usr/bin/python3 "$work/bin" # only Debian's Python finds Debian's modules
PATH=$work/bin:$PATH
need curl gcc go gofmt java javac
module=$bin/.libs/libquadhsm-pkcs11.so
spy=/usr/lib/$(gcc -print-multiarch)/pkcs11-spy.so
[ -e "$spy" ] || skip "opensc is not installed"
[ -d /usr/share/gocode/src/github.com/miekg/pkcs11 ] || skip "miekg/pkcs11 is not installed"
python3 -c 'import PyKCS11, cryptography' || skip "python3-pykcs11 or python3-cryptography is not installed"
unset GOFLAGS PKCS11SPY_OUTPUT
export GOCACHE=${QH_CACHE:-$work}/go CGO_ENABLED=1 CC=gcc PKCS11SPY=$module
partition=web
app=$work/app/client.yaml
pool_size=8 # more than libuv's default number of threads
pin_count=0

# ---- the examples

java_configure() { # MODULE
    printf 'name = Quadhsm\nlibrary = %s\nslot = %s\n' "$1" "$slot" >java.cfg
}

# Sets example to the command line for $language.
example_choose() { # MODULE LABEL PIN-FILE
    case $language in
    Python) example=(python3 signer.py "$1" web) ;;
    Go) example=(./signer "$1" web) ;;
    Java) example=(java -cp classes Signer java.cfg) && java_configure "$1" ;;
    Node.js) example=("UV_THREADPOOL_SIZE=$((pool_size + 4))" node signer.js "$1" web) ;;
    esac
    example=(env "QUADHSM_CONFIG=$app" "${example[@]}" "$2" "$3" "$pool_size")
}

# The example reads from the FIFO "pipe", and ends when the process "feeder" does. The feeder keeps a copy in the file "in".
example_start() { # MODULE FEEDER-SCRIPT
    example_choose "$1" tokens app.pin
    rm -f pipe stop && mkfifo pipe && : >in && : >out && : >example.log
    process_start feeder bash -c "exec >pipe; $2"
    process_start example bash -c 'exec "$@" <pipe >out' - "${example[@]}"
}

example_ends_with() { # STATUS
    local status

    soon not process_runs example
    process_stop example KILL
    status=$?
    process_stop feeder
    tail example.log
    [ "$status" -eq "$1" ]
}

has_lines() { # COUNT PATTERN FILE
    [ "$(grep -ac -- "$2" "$3")" -ge "$1" ]
}

# Waits for many more signatures than can be pending.
signs_on() {
    process_soon example has_lines $(($(wc -l <out) + 200)) . out
}

verify() { # MESSAGES
    python3 "$top_srcdir/tests/languages/verify.py" tokens.pem "$1" out
}

guide_signs() { # WORDS
    QUADHSM_CONFIG=$app guide_sh "$1" >out && verify messages
}

node_types_hold() {
    local modules=${pkcs11js%/pkcs11js/*}

    "$modules/.bin/tsc" --noEmit --allowJs --checkJs --strict --skipLibCheck --target esnext --module nodenext --types node \
        --typeRoots "$modules/@types" "${pkcs11js%.js}.d.ts" signer.js
}

node_closes() {
    QUADHSM_CONFIG=$app node -e 'const { Signer } = require("./signer.js");
        const signer = new Signer({ path: process.argv[1], partition: "web", label: "tokens", pinFile: "app.pin", size: 1 });
        signer.close().then(() => signer.sign("late")).catch((error) => console.log(error.message));' "$module"
}

# ---- the cluster

signed_by() { # NODE
    curl -sSf --noproxy '*' "http://$net.${node_number[$1]}:7603/metrics" |
        awk '/^quadhsm_operations_total.operation="sign".*outcome="ok"/ { sum += $2 } END { print sum + 0 }'
}

# Sets used to the node that makes most of the signatures now.
used_find() {
    local alpha beta

    alpha=$(signed_by alpha) beta=$(signed_by beta)
    signs_on || return
    alpha=$(($(signed_by alpha) - alpha)) beta=$(($(signed_by beta) - beta))
    if [ "$alpha" -gt "$beta" ]; then used=alpha; else used=beta; fi
    [ $((alpha + beta)) -ge 100 ]
}

as_cu() { # ARGUMENT...
    patiently "$@" --partition web --role cu --pin-file "$pins/cu"
}

# The new PIN is not ASCII, and has a line end.
pin_change() { # [OPTION...]
    (umask 077 && printf 'cu-p\303\257n-%s\n' $((1000 + pin_count)) >new.pin)
    pin_count=$((pin_count + 1))
    as_cu role passwd --new-pin-file new.pin "$@" && mv new.pin "$pins/cu" && nodes_catch_up alpha beta
}

pin_deliver() {
    cp "$pins/cu" new.pin && mv new.pin app.pin
}

# ---- the checks of each language

check_start() {
    example_choose "$module" absent app.pin
    check_refused "$language: a missing key is named" 1 'expected one private key absent' "${example[@]}"
    example_choose "$module" tokens "$pins/po"
    check_refused "$language: the file of a wrong PIN is named" 1 "the PIN is wrong; correct $pins/po" "${example[@]}"
}

check_failover() {
    # The lines are long, so that few of them wait in the pipes.
    # shellcheck disable=SC2016 # the feeder expands it
    example_start "$module" 'until [ -e stop ]; do printf "%0200d\n" $((++i)); done | tee in'
    run signs_on
    run used_find
    node_kill "$used"
    check "$language: it signs on after $used, the node in use, is killed" signs_on
    run node_restart "$used"
    run pin_change --overlap 1h
    run pin_deliver
    run as_cu role passwd --end-overlap
    run nodes_catch_up alpha beta
    check "$language: it signs on after a new PIN has ended its login" signs_on
    touch stop
    check "$language: it ends without a failed call" example_ends_with 0
    check "$language: each of $(wc -l <in) messages has one valid signature" verify in
}

# The spy writes a line when a call begins, and another when it returns.
calls_in_module() { # COUNT
    awk -v wanted="$1" '{ open += gsub(/[0-9]: C_/, "") - gsub(/Returned: /, "") } END { print open; exit open != wanted }' example.log
}

check_pool() {
    example_start "$spy" 'exec tail -n +1 -f in'
    seq 1 50 >>in
    run process_soon example has_lines 50 . out
    node_freeze alpha && node_freeze beta
    seq 51 100 >>in
    check "$language: $pool_size calls wait at once for frozen nodes" process_soon example calls_in_module "$pool_size"
    node_thaw alpha && node_thaw beta
    run process_soon example has_lines 100 . out
    run pin_change
    seq 1001 1050 >>in
    check "$language: calls fail while the file has the old PIN" process_soon example has_lines 50 'the PIN is wrong' example.log
    check "$language: the pool has tried that PIN once" prints '^1$' grep -ac 'Returned: .*CKR_PIN_INCORRECT' example.log
    run pin_deliver
    seq 101 150 >>in
    check "$language: it signs again when the file is corrected" process_soon example has_lines 150 . out
    process_stop feeder
    check "$language: its exit status tells of the failed calls" example_ends_with 1
    check "$language: it has ended its login" grep -aqE ': C_(Finalize|Logout)' example.log
    check "$language: all other messages have one valid signature" verify <(seq 150)
}

check_example() { # LANGUAGE WORDS-OF-THE-GUIDE
    language=$1
    check "$language: the guide's command signs" guide_signs "$2"
    check_start
    check_failover
    check_pool
}

cd "$work" || exit 1
run cp "$top_srcdir"/doc/examples/{signer.{py,go,js},Signer.java} .
node_config alpha east hsm metrics: "  local: $net.1:7603"
node_config beta east hsm metrics: "  local: $net.2:7603"
run cluster_make alpha beta
run partition_make web
run client_make app web
run officer client grant app --partition web --role cu --yes
echo 'timeout_ms: 120000' >>"$app" # no call may time out while the nodes are frozen
run pin_deliver
slot=$("$quadhsm" partition show web | sed -n 's/.*, slot //p')
java_configure "$module"

guide_open doc/guides/languages.md
guide_value=([/etc/quadhsm.pin]=app.pin [/etc/quadhsm/java.cfg]=java.cfg
    [MODULE=/usr/lib/x86_64-linux-gnu/pkcs11/libquadhsm-pkcs11.so]=MODULE=$module)
for action in generate request import; do
    run guide "$quadhsm" "key $action" --partition web --pin-file "$pins/co"
    run nodes_catch_up alpha beta
done
run key public tokens --out tokens.pem
run guide_sh 'export MODULE'
run guide_sh 'seq 100'
printf '\ngr\303\274n %%s\n' >>messages # an empty message, and one that is not ASCII

check_example Python signer.py

run guide_sh 'go build'
check "Go: go vet finds nothing" env GO111MODULE=off GOPATH=/usr/share/gocode go vet -trimpath signer.go
check "Go: gofmt changes nothing" prints_no . gofmt -d signer.go
check_example Go ./signer

check "Java: javac does not warn" javac -Xlint:all -Werror -d classes Signer.java
check_example Java Signer.java

if pkcs11js=$(node -p 'parseInt(process.versions.node) >= 26 ? require.resolve("pkcs11js") : process.exit(1)' 2>/dev/null); then
    check "Node.js: the types hold" node_types_hold
    check "Node.js: a program that loads the example can close its signer" prints '^the signer is closed$' node_closes
    check_example Node.js signer.js
else
    skip_part "the example for Node.js" \
        "it needs Node.js 26 and pkcs11js: run npm install --prefix DIR pkcs11js typescript @types/node, and set NODE_PATH=DIR/node_modules"
    guide_find command signer.js >>"$work/guide.done" # the skip has reported it
fi
guide_close
finish
