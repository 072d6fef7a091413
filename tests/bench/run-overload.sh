#!/bin/bash
# Offers clusters more signatures than they can make, and prints each figure beside its goal.
#
#   run-overload.sh [--seconds N] [--timeout-ms N] [--callers N] [--released DIR] [--processors apart|shared] [ROW...]
#
# A row is LAYOUT,KEY,CLIENT. The layout is single, pair or quad. The key is rsa-2048, rsa-4096 or ecdsa-p384. The client is
# module, transit, or released for the module of ccef57a9.
#
#   --seconds     of each measurement (10). A flood first runs for one time-out, so that the queues are full.
#   --timeout-ms  of the clients (4000). Each waiting call needs a thread, and the product's default would need too many.
#   --callers     the most threads (10000)
#   --released    a build directory of ccef57a9. By default its module is built from git, without optimisation.
#   --processors  apart: the nodes get one half, and the clients and the gateway the other, as on machines of their own.
#                 shared: all compete, so the useful rate also pays for the threads that offer the load.
set -u
here=$(dirname "$0")
seconds=10 timeout_ms=4000 callers=10000 released='' processors=apart status=0

usage() {
    sed -n '2,/^set -u/s/^# \{0,1\}//p' "$0" >&2
    exit 2
}

while [[ ${1:-} == -* ]]; do
    [ $# -ge 2 ] || usage
    case $1 in
    --seconds) seconds=$2 ;;
    --timeout-ms) timeout_ms=$2 ;;
    --callers) callers=$2 ;;
    --released) released=$(realpath "$2") ;;
    --processors) processors=$2 ;;
    *) usage ;;
    esac
    shift 2
done
[ $# -gt 0 ] || set -- single,rsa-2048,module pair,ecdsa-p384,module quad,rsa-4096,module pair,rsa-4096,transit \
    quad,rsa-4096,released
[[ $processors =~ ^(apart|shared)$ ]] || usage
for row; do
    [[ $row =~ ^(single|pair|quad),(rsa-2048|rsa-4096|ecdsa-p384),(module|transit|released)$ ]] || usage
done
if [[ $* == *released* && -z $released ]] && ! released=$("$here/../lib/released-build.sh" ccef57a9); then
    echo "$released" >&2
    exit 1
fi

for row; do
    "$here/run-overload-row.sh" "$row" "$seconds" "$timeout_ms" "$callers" "$released" "$processors" || status=1
done
echo "This took $SECONDS s."
exit "$status"
