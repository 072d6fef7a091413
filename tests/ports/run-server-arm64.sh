#!/bin/bash
# The portable node for ARM64 on an emulated machine with Debian's kernel and glibc 2.34, in a cluster with two nodes of this build.
# qemu-user would not do, because it lacks the kernel's AIO and seccomp. Needs root, for a network without a way out.
# The nodes run with patient.c, which lengthens the time for their handshakes.
#
# Reads top_builddir. Ends with "N passed, N failed".
scenario=$(realpath "$0")
# shellcheck source=tests/ports/portable.sh
. "$(dirname "$0")/portable.sh"
unset LD_PRELOAD # All nodes must hash PINs alike.
net=10.78.0
machine=${QH_MACHINE:-$ports/machine-aarch64}

# ---- what needs the network of this machine

# Packed, the fields of libraft have other places.
refuses_another_layout() {
    mkdir -p "$work/include" &&
        printf '#pragma pack(push, 1)\n#include_next <raft.h>\n#pragma pack(pop)\n' >"$work/include/raft.h" &&
        fails_with 1 'is not where libraft 0.15.0 has it' aarch64-linux-gnu-gcc -fsyntax-only -D_GNU_SOURCE \
            -I"$work/include" -I"$libraries/usr/include" -I"$built" -I. -Isrc raft-glue/version.c
}

# Puts a kernel and the files of its root into $machine.
machine_make() (
    local guest=$machine/root release

    rm -rf "$machine" && mkdir -p "$guest"/{bin,dev,proc,data,usr,modules} &&
        bookworm_download "$work/kernel" arm64 linux-image-cloud-arm64 || exit
    release=$(dpkg-deb -f "$work"/kernel/*.deb Depends | sed 's/^linux-image-//; s/ .*//')
    debian_libraries kernel aarch64 "linux-image-$release" busybox-static
    depmod -b "$libraries" "$release" || exit
    modprobe -d "$libraries" -S "$release" --show-depends -a virtio_{pci,net,blk} crc32c_generic ext4 |
        awk '$1 == "insmod" && !seen[$2]++ { print $2, "modules/" 100 + NR ".ko" }' | env -C "$guest" xargs -r -n 2 cp &&
        cp "$libraries/boot/vmlinuz-$release" "$machine/kernel" && cp "$libraries/bin/busybox" "$guest/bin" &&
        cp -a "$sysroot/lib64" "$guest" && ln -s lib64 "$guest/lib" && cp -a "$client" "$guest/usr/local"
)

patient_compile() { # FOLDER COMPILER...
    "${@:2}" -O1 -Wall -Wextra -Werror -shared -fPIC -D_GNU_SOURCE -I. -Isrc -o "$1/patient.so" tests/ports/patient.c
}

if [ -z "${QH_MACHINE-}" ]; then
    need qemu-system-aarch64 cpio depmod mkfs.ext4
    unshare --net ip tuntap add arm mode tap 2>/dev/null || skip "a network of its own needs root and /dev/net/tun"
    make_packages server aarch64 '-O0 -Werror'
    check_server_files
    check "the RPM is for ARM64" prints '^aarch64$' rpm_query --qf '%{ARCH}'
    check "so is the .deb" prints '^arm64$' dpkg-deb -f "${rpm%/*}"/*.deb Architecture
    check "the build refuses another layout of libraft's structures" refuses_another_layout
    run machine_make
    # shellcheck disable=SC2086 # the compiler is words
    run patient_compile "$machine/root" $portable_cc -isystem"$libraries"/usr/include{,/aarch64-linux-gnu}
    [ "$failed" -eq 0 ] || finish
    scenario_end 0
    QH_MACHINE=$machine QH_PASSED=$passed top_builddir=$bin exec unshare --net "$scenario"
fi
passed=${QH_PASSED:-0}

# ---- the machine

network_make() {
    ip link set lo up && ip tuntap add arm mode tap && ip link set arm up &&
        ip address add "$net.1/24" dev arm && ip address add "$net.2/24" dev arm
}

# The machine prints the state of its node on the console. A join may time out while the emulator still translates the code.
write_init() {
    install /dev/stdin "$machine/root/init" <<END
#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/bin:/usr/local/bin:/usr/local/sbin
mount -t proc proc /proc && mount -t devtmpfs dev /dev || exit
for module in /modules/*; do insmod \$module; done
mount -t ext4 /dev/vda /data && ip link set lo up && ip link set eth0 up && ip address add $net.3/24 dev eth0 || exit
echo "\$(uname -m) runs \$(quadhsm-gateway --version)"
LD_PRELOAD=/patient.so quadhsmd --config /node.yaml &
control='--control /data/arm/control.sock'
while sleep 3 && kill -0 \$!; do
    case \$(quadhsm node status \$control --json | grep -o '"state": *"[a-z]*"') in
    *uninitialized*) quadhsm node join \$control --token-file /token 2>&1 | cat ;; # A terminal would get a costly spinner.
    *ready*) echo "the node is ready with \$(grep Seccomp: /proc/\$!/status)" && wait ;;
    esac
done
END
}

machine_prepare() {
    node_config arm north hsm
    sed "s|$work|/data|" "$work/arm.yaml" >"$machine/root/node.yaml" &&
        as_officer officer cluster token | install -m 600 /dev/stdin "$machine/root/token" && write_init &&
        (cd "$machine/root" && find . | cpio --quiet -o -H newc) >"$work/initrd" && mkfs.ext4 -q "$work/disk" 2G
}

machine_boot() {
    : >"$work/arm.log"
    process_start arm qemu-system-aarch64 -machine virt -cpu cortex-a72 -m 2048 -nodefaults -display none -serial stdio -no-reboot \
        -kernel "$machine/kernel" -initrd "$work/initrd" -append 'console=ttyAMA0 quiet panic=-1 cryptomgr.notests' \
        -drive "file=$work/disk,format=raw,if=virtio" \
        -netdev tap,id=net,ifname=arm,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile=
    wait_while_runs arm 150 grep -q 'the node is ready' "$work/arm.log"
}

# ---- the cluster

all_vote() {
    as_officer "$quadhsm" cluster status --json | grep '"voters_alive": *3'
}

# A call that has timed out may still have made the key.
key_is_made() { # LABEL TYPE
    key show "$1" || key generate --label "$1" --type "$2" || return
    rm -f "$work/$1.pem" && key public "$1" --out "$work/$1.pem"
}

signs() { # LABEL
    rm -f "$work/signature" && key sign "$1" --in README.md --out "$work/signature" &&
        openssl dgst -sha256 -verify "$work/$1.pem" -signature "$work/signature" README.md
}

run network_make
run patient_compile "$work" cc
LD_PRELOAD=$work/patient.so start_pair
run wait_for 60 key_is_made first rsa:2048
run machine_prepare
check "the ARM64 node joins" machine_boot
[ "$failed" -eq 0 ] || finish
check "it has its filter of system calls" grep -E 'Seccomp:\s+2' "$work/arm.log"
check "the gateway's program runs there" grep '^aarch64 runs quadhsm-gateway' "$work/arm.log"
check "the node becomes a voter" wait_for 60 all_vote
run as_officer client_make all interop
export QUADHSM_CONFIG=$work/all/client.yaml
printf 'timeout_ms: 60000\nregion: north\n' >>"$QUADHSM_CONFIG"
node_kill alpha
check "a key is made while the majority needs that node" wait_for 60 key_is_made mixed ec:P-256
check "the key signs" wait_for 60 signs mixed
node_kill arm
check "the node returns after a power cut" machine_boot
run wait_for 60 key_is_made later ec:P-256
node_kill beta
check "alone, it signs with an RSA key from x86-64" wait_for 60 signs first
check "and with the new key" wait_for 60 signs mixed
finish
