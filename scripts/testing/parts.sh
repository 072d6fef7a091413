# The parts of scripts/test. Sourced by bash, not run.
#
# A row has a name, the sizes that contain the part, its lane, the function of steps.sh that runs it, and the
# lists NAME_packages of lib.sh that it needs. Then follow a description and the patterns of its tests. A test
# that several chosen parts match runs in the first. Rows with one name are one part.
#
# The lanes, each in the order of its rows:
#   first     before everything else
#   wait      tests that mostly wait, and have deadlines
#   idle      beside them: long tests that hardly compute
#   compute   beside them, at the lowest priority
#   sanitize  afterwards: tests that need a build of the lane compute
#   foreign   beside them, on another system
#   threads   beside them; each of these three lanes waits half of its time
#   alone     at last, with nothing beside them
# shellcheck shell=bash

part_names=() part_sizes=() part_lanes=() part_functions=() part_needs=() part_texts=() part_patterns=()

row() { # NAME SIZES LANE FUNCTION NEEDS DESCRIPTION PATTERN...
    part_names+=("$1") part_sizes+=("$2") part_lanes+=("$3") part_functions+=("$4") part_needs+=("$5")
    part_texts+=("$6") part_patterns+=("${*:7}")
}

row build quick,default,all,long first build_gcc build \
    'everything that compiles, with gcc; warnings are errors'

row unit quick,default,all wait quick_tests unit \
    'the unit tests' 'tests/unit/*' tests/security/test_rights
row conform default,all wait scenarios cluster \
    'the PKCS#11 conformance program on real nodes' tests/interop/run-conform.sh
row main default wait scenarios cluster \
    'the main scenarios, from the parts integration, operate, security and interop' \
    tests/integration/run-{single,pair,witness,failover,keys,library,unlock}.sh \
    tests/operate/run-{approvals,audit,backup,region,restore}.sh \
    tests/security/run-roles.sh tests/interop/run-pkcs11-tool.sh
row integration all wait scenarios cluster,released \
    'clusters of real daemons, also of the releases' 'tests/integration/*'
row operate all wait scenarios cluster,released,host,tpm \
    'what operators do, on clusters as the guides advise' 'tests/operate/*'
row wan all wait scenarios cluster,released \
    'DNS, disks and links between regions that fail in part; needs root' 'tests/wan/*'
row security all wait scenarios cluster,released \
    'the claims of the threat model' 'tests/security/*'
row interop all wait scenarios cluster,host,interop \
    "other people's programs on real nodes" 'tests/interop/*'
row kms all wait scenarios cluster,grpc \
    "the gateway's socket for Kubernetes, with a gRPC client" tests/kubernetes/run-kms.sh
row kube long wait scenarios cluster \
    'kube-apiserver and etcd on that socket' tests/kubernetes/run-apiserver.sh
row transit long wait scenarios cluster,gateway \
    "the gateway's Transit API beside Vault" tests/gateway/run-compare.sh
row tools long wait scenarios cluster,gateway \
    'the vault command, a Vault server, sops, cosign and OpenTofu on the gateway' \
    tests/gateway/run-{vault,unseal,sops,cosign,opentofu}.sh
row gateway all wait scenarios cluster,gateway \
    'quadhsm-gateway with real clients, bad input and callers who take too much' tests/gateway/run-{bulk,limits,transit}.sh
row clouds all wait scenarios cluster,clouds \
    'the external key stores of AWS and Azure' tests/gateway/run-clouds.sh
row kmip all wait scenarios cluster,kmip \
    'KMIP with PyKMIP and libmongocrypt, races, bad input and limits' tests/gateway/run-kmip.sh
row ceph long wait scenarios cluster,kmip,ceph \
    "Ceph's object gateway on KMIP" tests/gateway/run-ceph.sh
row monitoring all idle scenarios cluster,host,monitoring \
    'metrics, alerts and the status page' 'tests/monitoring/*'
row rounds all,long idle scenarios cluster,host \
    'random faults on a real cluster, whose history is checked' tests/chaos/run-rounds.sh
row chaos all wait scenarios cluster,host \
    'quadhsm-chaos and quadhsm-history' 'tests/chaos/*' 'tests/history/*'
row year all,long idle scenarios cluster \
    'generated years of commands, clock jumps and losses' 'tests/year/*'
row torture all,long wait one_by_one cluster \
    'kills processes of the log on real disks' 'tests/torture/*'
row package all wait one_by_one cluster,host,system,debian \
    'the Debian packages on hosts of their own, and quadhsm deploy; needs root' 'tests/package/*'

row checks default,all compute quick_tests check \
    'style, layers, names, documents, built files' \
    tests/checks/{layers,loops,names,production,style,docs,texts,manual,completion,built,counting,parts,selftest}.sh
row clang all compute build_clang clang \
    'everything that compiles, with clang; warnings are errors'
row fuzz all,long compute fuzz clang \
    'libFuzzer on each parser'
row tsan all compute build_tsan unit \
    'the unit tests with threads under ThreadSanitizer'
row tarball all compute one_by_one cluster \
    'make dist leaves out no file' tests/checks/tarball.sh
row distcheck long compute distribution check,system \
    'make distcheck, without optimisation'
row sim default,all,long compute one_by_one build \
    'the simulator of the replicated log' 'tests/sim/*'
row search all,long compute one_by_one build \
    'the search for what one person can do without approvals' 'tests/search/*'
row debian13 all,long compute build_debian13 cluster,system \
    'build, unit tests and conformance on Debian 13, and with --long the drill; needs root'
row ports all compute one_by_one cluster,windows \
    'the client compiles for Windows, warnings are errors' tests/ports/run-{compile-windows,conda}.sh
row lint all compute one_by_one lint,windows \
    'clang-tidy, shellcheck and mypy' tests/checks/lint.sh

row replay default,all,long sanitize quick_tests build \
    'the fuzz targets on their corpora and on seeded mutations' 'tests/fuzz/*'
row asan all sanitize address_tests clang \
    'the unit tests under AddressSanitizer and UBSan'
row hostile long sanitize hostile_hosts clang \
    '1,000 hosts that fork, cancel and exit around the module, under each sanitizer'

row debian13 all,long foreign test_debian13 cluster,system ''
row portable long foreign one_by_one cluster,portable,arm64,emulator \
    'the tarball and the RPM on glibc 2.28, and ARM64 in an emulator: conformance and failover; needs root' \
    tests/ports/run-{signers,portable,rpm,compile-arm64,arm64}.sh
row windows long foreign one_by_one cluster,windows,wine \
    'the client for Windows under Wine: conformance, failover, the command, Java, the provider' 'tests/ports/run-windows-*'
row tsan all threads thread_tests unit ''

row debian13 long alone drill_debian13 cluster,system ''
row many long alone one_by_one cluster,released \
    'new and released clients of a cluster with many nodes; needs root' tests/wan/run-many.sh
row drill all alone one_by_one cluster \
    'an application signs while nodes and a region die' 'tests/drill/*'

part_matches() { # ROW TEST
    local pattern
    local -a patterns

    read -ra patterns <<<"${part_patterns[$1]}"
    for pattern in "${patterns[@]}"; do
        # shellcheck disable=SC2053 # it is a pattern
        [[ $2 != $pattern ]] || return 0
    done
    return 1
}

part_in_size() { # ROW SIZE
    [[ ,${part_sizes[$1]}, == *,"$2",* ]]
}

# The Debian packages that these rows need, one a line.
part_packages() { # ROW...
    local row need list

    for row in "$@"; do
        for need in ${part_needs[row]//,/ }; do
            list="${need}_packages[@]"
            printf '%s\n' "${!list}"
        done
    done | sort -u
}
