#!/bin/bash
# The faults of tests/lib/wan.sh are real, so that the other scenarios of this folder cannot pass without them.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/lib/wan.sh
. "$(dirname "$0")/../lib/wan.sh"

# Sends BYTES from the region west to alpha's place, and prints the milliseconds until the answer. With "forget" the
# firewall forgets the connection first. The time limit only ends a transfer that must fail.
transfer() { # SECONDS BYTES [forget]
    python3 - "$work/wan" "$@" <<'END'
import socket, sys, threading, time
limit, size = float(sys.argv[2]), int(sys.argv[3])
server = socket.create_server(("10.1.1.1", 0))
def serve():
    peer = server.accept()[0]
    peer.makefile("rb").read(size)
    peer.send(b"x")
threading.Thread(target=serve, daemon=True).start()
client = socket.create_connection(("10.2.1.1", server.getsockname()[1]), limit, ("10.1.2.9", 0))
if sys.argv[4:]:
    with open(sys.argv[1], "w") as router:
        router.write("/dev/null forget\n")
began = time.monotonic()
client.sendall(bytes(size))
assert client.recv(1) == b"x"
print(int((time.monotonic() - began) * 1000))
END
}
takes_at_least() { # MS BYTES
    [ "$(transfer 60 "$2")" -ge "$1" ]
}
syncs() { # SECONDS
    QH_STALL=$work/alpha.stall LD_PRELOAD=$bin/tests/wan/.libs/stall.so timeout "$1" sync "$work/alpha.yaml"
}

wan_use_names
node_config alpha east hsm
run wan_link east west 200
check "a round trip takes its time" takes_at_least 200 1
run wan_link east west 0 0 800
check "the bandwidth is limited" takes_at_least 500 50000
check "bytes are counted" test "$(wan_sent west alpha)" -gt 50000
once=$(($(wan_sent west alpha) - $(wan_resent west alpha)))
check "and those that TCP repeats are told apart" test "$once" -gt 50000 -a "$once" -lt 60000
run wan_cut alpha west
check_refused "a node's setting wins over its region's" 1 'timed out' transfer 0.5 1
run wan_unlink alpha west
check_refused "a forgotten connection carries nothing" 1 'timed out' transfer 0.5 1 forget
check "a new connection works" transfer 60 1
run wan_narrow east west 1400
check "a narrow path carries small packets" transfer 60 1000
check_refused "and drops large ones" 1 'timed out' transfer 0.5 2000
run wan_narrow east west 0
run wan_link east west 0 99.9
run wan_ask spare 600000
check "losses can be spread, so that the next packet arrives" transfer 60 1
run wan_unlink east west
process_signal router STOP
sleep 0.3
process_signal router CONT
check "a pause of the machine is noticed" test "$(wan_ask late)" -ge 200

check "a name resolves" prints '^10\.2\.1\.1 ' getent ahosts alpha.east.test
dns_break hang east.test
timeout 0.5 getent ahosts alpha.east.test
check "a zone hangs" test $? = 124
dns_mend
dns_break fail east.test
getent ahosts alpha.east.test
check "a zone fails" test $? = 2
dns_mend

disk_stall alpha
syncs 0.5
check "a disk hangs" test $? = 124
disk_mend alpha
check "and recovers" syncs 60
check "a cluster works on this network" cluster_pair
finish
