# What scripts/test runs, and when. Sourced by bash, not run.
#
# A row has a name, the sizes that contain the part, its lane, the function of jobs.sh that runs each of its tests, and its
# needs. Then follow a description and the patterns of its tests. Rows with one name are one part.
# shellcheck shell=bash disable=SC2034

stages=() lane_rules=()
declare -A lane_stages=()

# The policy says when a job of the lane starts, as long as the lane has fewer than WIDTH running (schedule.py):
#   count        at once
#   load         when the processors carry it beside the other jobs of this policy, by the weights in tests/weights.txt
#   background   at once, but it only gets idle processors. So it may have no limit by the clock, and nothing for the disk.
lane() { # NAME STAGE WIDTH POLICY
    lane_stages[$1]=$2 lane_rules+=("$1=$3,$4")
    [[ " ${stages[*]} " == *" $2 "* ]] || stages+=("$2")
}

# One stage follows the other, and the lanes of a stage run side by side. Compilers and linters keep the disk and the
# processors busy, and a node rightly takes a stall for a fault. So they have ended before a test with a deadline begins.
lane first build 1 count
lane compile compile 2 count
lane wait tests 24 load                    # unit tests and scenarios; each has addresses of its own
lane large tests 3 load                    # campaigns of --long that need much memory or disk
lane compute tests "$(nproc)" background   # simulators, searches and fuzzers
lane alone alone 1 count                   # tests that judge times, or that compile for themselves

# A need stands for the list NEED_packages of lib.sh, if there is one. scripts/testing/prepare also makes these, in this order:
needs_prepared=(build debian13 clang debian tsan kernels distcheck released release go)

part_names=() part_sizes=() part_lanes=() part_functions=() part_needs=() part_texts=() part_patterns=()

row() { # NAME SIZES LANE FUNCTION NEEDS DESCRIPTION PATTERN...
    part_names+=("$1") part_sizes+=("$2") part_lanes+=("$3") part_functions+=("$4") part_needs+=("$5")
    part_texts+=("$6") part_patterns+=("${*:7}")
}

row build quick,default,all,long first - build \
    'everything that compiles, with gcc; warnings are errors'
row clang all compile - clang \
    'everything that compiles, with clang; warnings are errors'
row distcheck long compile - check,manual,system,distcheck \
    'make distcheck, without optimisation'
row lint all compile in_gcc lint,windows \
    'clang-tidy, shellcheck and mypy' tests/checks/lint.sh
row ports all compile in_gcc cluster,windows \
    'the client compiles for Windows, warnings are errors' tests/ports/run-{compile-windows,conda}.sh
row checks default,all compile in_gcc check,lint \
    'style, layers, names, documents, built files, this table, and the budget of time' \
    tests/checks/{layers,gate,loops,names,production,style,docs,guides,texts,findings}.sh \
    tests/checks/{advice,reasons,records,manual,completion,built,parts,budget}.sh
row manual default,all compile in_gcc manual \
    'the manual as a web site: links, navigation, and nothing from other hosts' tests/checks/site.sh
row runner long compile in_gcc check,lint,manual,libfuzzer \
    "this runner, its caches, and the scenarios' library" tests/checks/{caches,runner,schedule,selftest}.sh
row tarball all compile in_gcc cluster \
    'make dist leaves out no file' tests/checks/tarball.sh

row tsan all wait in_tsan unit,tsan \
    'the unit tests with threads under ThreadSanitizer' 'tests/unit/*'
row unit quick,default,all wait in_gcc unit \
    'the unit tests' 'tests/unit/*' tests/security/test_rights
row asan all wait in_clang unit,clang \
    'the unit tests under AddressSanitizer and UBSan' 'tests/unit/*' tests/security/test_rights
row kernels all wait in_kernels unit,kernels \
    "the vector code as clang compiles it: results, constant time, and the stack" \
    tests/unit/crypto/batch/unit tests/security/run-constant-time.sh
row hostile long wait in_clang unit,clang \
    'hosts that fork, cancel and exit around the module, under AddressSanitizer' tests/unit/host/unit
row hostile-tsan long wait in_tsan unit,tsan \
    'the same under ThreadSanitizer' tests/unit/host/unit
row debian13 long wait in_debian13 cluster,system,debian13 \
    'on Debian 13: the builds, unit tests, conformance, post-quantum keys and the quickstart; needs root' \
    'tests/unit/*' tests/security/test_rights
row debian13 long wait in_debian13 cluster,system,debian13 '' \
    tests/interop/run-{conform,postquantum}.sh tests/integration/run-{debian,use}.sh
row debian13 long alone in_debian13 cluster,system,debian13 '' tests/package/run-quickstart.sh
row servers long wait in_gcc cluster,system \
    'nginx, Apache, HAProxy, BIND and code signing with pkcs11-provider on Debian 13; needs root' 'tests/servers/*'

row package long wait with_packages cluster,host,system,debian,deploy \
    'the Debian packages on hosts of their own, and quadhsm deploy; needs root' 'tests/package/!(run-quickstart.sh|run-deploy-mixed.sh)'
row package long wait with_packages cluster,containers,system,debian '' tests/containers/run-podman.sh
row guides long wait with_packages cluster,guides,unit,host,interop,gateway,kmip,clouds,grpc,monitoring,tpm,system,debian \
    'the text of the guides, on the installed packages; needs root' 'tests/guides/*'
row limited long wait as_limited_user cluster,guides,unit,host,interop,gateway,kmip,clouds,grpc,ceph,go,system,debian \
    'the integration guides under the rule fixed-keys, with limited users; needs root' \
    tests/guides/run-{apache,ca,clouds,codesign,databases,dnssec,gnutls,java,kubernetes,luks,luna-cloudhsm}.sh \
    tests/guides/run-{nginx,nss,openssh,openvpn,powerdns,strongswan,stunnel,wpa}.sh \
    tests/interop/run-{calls,database,ejbca}.sh tests/gateway/run-ceph.sh
row limited long alone as_limited_user cluster,gateway '' tests/gateway/run-{vault,unseal,sops,cosign,opentofu}.sh
row torture long wait in_gcc cluster \
    'kills processes of the log on real disks' tests/torture/{qh-faults,run-torture.sh}
row damage long alone in_gcc cluster \
    'cuts, changes and removes each file of a large log' tests/torture/run-damage.sh
row rounds long large in_gcc cluster,host \
    'random faults on each layout; the history and the status are checked' tests/chaos/run-rounds.sh 'tests/chaos/run-layout-*'
row outages long large in_gcc cluster,host \
    'failing lines, recoveries and restores under two gateways and their clients; needs root' tests/chaos/run-outages.sh
row year long large in_gcc cluster \
    'generated years of commands, clock jumps and losses' 'tests/year/*'
row monitoring long large in_gcc cluster,host,monitoring,released \
    'metrics, alerts, the status page, a failed self-test and worn keys' 'tests/monitoring/*'
row wan all wait in_gcc cluster,released \
    'DNS, disks and links between regions that fail in part; needs root' 'tests/wan/*'
row chaos all wait in_gcc cluster,host \
    'quadhsm-chaos and quadhsm-history' tests/chaos/run-{chaos,faults,hosts,pair}.sh 'tests/history/*'
row conform default,all wait in_gcc cluster \
    'the PKCS#11 conformance program on real nodes' tests/interop/run-conform.sh
row main default alone in_gcc cluster '' tests/integration/run-failover.sh
row main default wait in_gcc cluster \
    'the main scenarios, from the parts integration, operate, security and interop' \
    tests/integration/run-{single,pair,witness,founding,keys,library,unlock}.sh \
    tests/operate/run-{approvals,audit,backup,region,restore}.sh \
    tests/security/run-roles.sh tests/interop/run-pkcs11-tool.sh
row gateway all wait in_gcc cluster,gateway \
    'quadhsm-gateway with real clients, bad input and callers who take too much' \
    tests/gateway/run-{bulk,framing,issuer,jwt,limits,overload,replace,transit,web-proxy}.sh
row mirrors all wait in_gcc mirrors \
    'libraft and other packages after the mirrors have dropped Debian 12' tests/ports/run-mirrors.sh
row balancer all wait in_gcc cluster,kmip,balancer \
    'gateways behind HAProxy are replaced without a failed call' tests/gateway/run-balancer.sh
row clouds all wait in_gcc cluster,clouds \
    'the external key stores of AWS and Azure' tests/gateway/run-clouds.sh
row kmip all wait in_gcc cluster,kmip \
    'KMIP with PyKMIP and libmongocrypt, races, bad input and limits' tests/gateway/run-{kmip,setup}.sh
row keys all wait in_gcc cluster,released,clouds,kmip,grpc \
    'each restriction of a key on each path of each interface, and an upgrade with versions' \
    tests/gateway/run-{issuer-upgrade,purposes,restrictions,two-steps,upgrade,upgrade-12}.sh
row explain long wait in_gcc cluster,clouds,kmip,grpc \
    'quadhsm rights explain beside each request of the table of restrictions' tests/gateway/run-restrictions.sh
row detours all,long wait in_gcc cluster,clouds,kmip,grpc \
    "ways around a key's restrictions through copies and derivations" tests/gateway/run-detours.sh
row rights all wait in_gcc cluster,released,clouds,kmip,grpc \
    'fixed keys and limited users, where they meet other features' 'tests/rights/*'
row lagging long wait in_gcc cluster,clouds,kmip,grpc \
    'each command at a node with old data' tests/gateway/run-lagging{,-approvals,-reads}.sh
row lagging-table all wait in_gcc cluster \
    'no command is missing from the part lagging' tests/gateway/run-lagging-table.sh
row minority all wait in_gcc cluster,clouds,kmip,grpc \
    "the gateway's five protocols beside a node without a majority" tests/gateway/run-minority.sh
row scarce long wait in_gcc cluster,clouds,kmip,grpc \
    "each allocation of the gateway's requests fails in turn" tests/gateway/run-scarce.sh
row missing long wait in_gcc cluster \
    'a gateway that is idle, dies and is retired, as the status shows it' tests/gateway/run-status.sh
row kms all wait in_gcc cluster,grpc \
    "the gateway's socket for Kubernetes, with a gRPC client" tests/kubernetes/run-kms.sh
row image all wait in_gcc cluster,deploy \
    'the container image and the Helm chart, without an engine; needs root' tests/containers/run-{image,chart,chart-reseal,roll}.sh
row foreign all wait in_gcc cluster \
    'the scripts on systems that cannot build; needs root' tests/containers/run-foreign.sh
row reseal all wait in_gcc cluster,released,host \
    'the master key is replaced, by plan and after a theft' 'tests/reseal/*'
row deploy all wait in_gcc cluster,released,host \
    'quadhsm deploy after disasters, with hosts on loopback; needs root' 'tests/deploy/!(run-killed-*)'
row killed long wait in_gcc cluster,released,host \
    'the same commands are killed at each step; needs root' 'tests/deploy/run-killed-*'
row services long wait in_gcc cluster,host,deploy \
    'backups at MinIO and an SFTP server, where each request fails in turn; needs root' tests/deploy/run-services.sh
row operate all wait in_gcc cluster,released,host,tpm \
    'what operators do, on clusters as the guides advise' 'tests/operate/*'
row integration all alone in_gcc cluster '' tests/integration/run-{failover,frozen}.sh
row integration all wait in_gcc cluster,released,host,clouds \
    'clusters of real daemons, also of the releases' 'tests/integration/!(run-debian.sh|run-long-lists.sh)'
row migrate long wait in_gcc cluster \
    'generated tokens move into partitions' tests/integration/run-migrate-{drawn,vendors}.sh
row lists long wait in_gcc cluster,released \
    'lists of users and credentials that are larger than one answer' tests/integration/run-long-lists.sh
row security all wait in_gcc cluster,released \
    'the claims of the threat model' 'tests/security/run-*'
row module all wait in_gcc cluster \
    'the module in pkcs11-tool, and in hosts that fork, cancel, exit or have their own allocator' \
    tests/interop/run-{deepbind,hostile,outage,pkcs11-tool}.sh
row dialects all wait in_gcc cluster,clouds \
    'programs for Luna and CloudHSM' tests/interop/run-dialects.sh
row interop long wait in_gcc cluster,host,interop,clouds,go \
    "other people's programs on real nodes" 'tests/interop/*'
row languages long wait in_gcc cluster,languages \
    'the examples for Python, Go, Java and Node.js, while their node is killed' 'tests/languages/*'
row ceph long wait in_gcc cluster,kmip,ceph \
    "Ceph's object gateway on KMIP" tests/gateway/run-ceph.sh

row sim default,all,long compute in_gcc build \
    "the simulators of the replicated log and of the client's failover" 'tests/sim/*' 'tests/failover/*'
row twin all compute in_gcc build \
    'the answers of a node that has missed a change, beside those of a current one' tests/search/run-twin.sh
row rights all compute in_gcc build \
    '' \
    tests/search/run-limited.sh tests/search/qh-lineage
row search long compute in_gcc build \
    'the search for what one person can do without approvals' 'tests/search/*'
row replay default,all,long compute in_gcc build \
    'the fuzz targets on their corpora and on seeded mutations' 'tests/fuzz/*' tests/dispatch/fuzz_dispatch
row fuzz all,long compute with_libfuzzer clang \
    'libFuzzer on each parser, and on the dispatcher' 'tests/fuzz/*' tests/dispatch/fuzz_dispatch
row sweep all,long compute in_gcc build \
    'generated requests for each operation and field' tests/dispatch/qh-sweep
row sweep-asan all,long compute in_clang clang \
    'fewer of them under AddressSanitizer and UBSan' tests/dispatch/qh-sweep

row core all wait one_year cluster \
    'with fixed seeds: one generated year, one game day of random faults, and the drill; needs root' tests/year/run-year.sh
row core all wait in_gcc cluster,host '' tests/chaos/run-rounds.sh
row core all alone in_gcc cluster '' tests/drill/run-drill.sh
row drill long alone in_gcc cluster \
    'an application signs while nodes and a region die' 'tests/drill/*'
row many long alone in_gcc cluster,released \
    'new and released clients of a cluster with many nodes; needs root' tests/wan/run-many.sh
row browser long alone in_gcc manual,browser \
    "the manual's search in Chromium" 'tests/site/*'
row containers long large in_gcc cluster,containers \
    'the image in podman and Compose, and the chart with real kubelets; needs root' \
    tests/containers/run-{podman,compose,guide,pair,quad,regions,released,way-back}.sh
row source long alone in_gcc cluster,containers,system \
    'podman builds the image from a clean clone, and runs the quickstart and a test; needs root' tests/containers/run-source.sh
row transit long alone in_gcc cluster,gateway \
    "the gateway's Transit API beside Vault" tests/gateway/run-compare.sh
row tools long alone in_gcc cluster,gateway \
    'the vault command, a Vault server, sops, cosign and OpenTofu on the gateway' \
    tests/gateway/run-{vault,unseal,sops,cosign,opentofu}.sh
row portable long alone in_gcc cluster,portable,arm64,emulator \
    'the tarball and the RPM on glibc 2.28, and ARM64 in an emulator: conformance and failover; needs root' \
    tests/ports/run-{signers,portable,rpm,arm64}.sh
row server long alone in_gcc cluster,portable,arm64,emulator,machine \
    'the portable node: the drill on glibc 2.34, OpenSSL 3.5, an emulated ARM64 machine, and its packages; needs root' \
    tests/ports/run-server{,-arm64,-openssl}.sh
row server long alone with_packages cluster,portable,host,system,debian '' tests/ports/run-server-packages.sh \
    tests/package/run-deploy-mixed.sh
row windows long alone in_gcc cluster,windows,wine \
    'the client for Windows under Wine: conformance, failover, the command, Java, the provider' 'tests/ports/run-windows-*'

row signatures all wait in_gcc cluster \
    'a release is signed, and quadhsm deploy refuses other packages' tests/release/run-signatures.sh
row release release wait with_release cluster,host,system,portable,arm64,emulator,windows,wine,clouds,kmip,grpc,released,release \
    'the files that scripts/release has built: installation, conformance, upgrades and the drill; needs root' \
    'tests/release/!(run-signatures.sh)' tests/interop/run-conform.sh tests/integration/run-{hold-pair,releases,upgrade}.sh \
    tests/gateway/run-upgrade{,-12}.sh tests/containers/run-image.sh
row release release alone with_release cluster '' tests/drill/run-drill.sh tests/ports/run-windows-package.sh
row release release alone with_portable_release cluster '' tests/drill/run-drill.sh

# The pieces of --long. The rounds, the years and the outages are in several, each with a seed of its own.
piece_parts=(
    [1]='rounds sim replay'
    [2]='rounds fuzz sweep sweep-asan'
    [3]='torture year'
    [4]='ceph hostile hostile-tsan many transit tools'
    [5]='debian13 servers distcheck'
    [6]='damage portable'
    [7]='interop windows'
    [8]='package monitoring missing scarce year'
    [9]='outages runner browser'
    [10]='drill outages'
    [11]='outages languages'
    [12]='containers'
    [13]='guides'
    [14]='lagging migrate detours explain lists'
    [15]='search'
    [16]='killed'
    [17]='source'
    [18]='server'
    [19]='limited'
    [20]='services'
)

# The variables that size the campaigns, in the other sizes and in --long. With "-", the test decides.
campaign_sizes='QH_SEED - -
SIM_SEEDS 92 2300
SIM_EACH_RULE no yes
FAILOVER_SEEDS 1 8
TORTURE_ROUNDS 20 300
CHAOS_ROUNDS - 250
LAYOUT_ROUNDS - 25
OUTAGE_ROUNDS - 170
YEAR_SEEDS - 25
YEAR_ONLY - -
MIGRATE_SEEDS - 60
SERVICE_FAULTS - all
DETOUR_DEPTH - 2
EXPLAIN_EVERY - 1
SEARCH_STATES 130 0
SEARCH_WALKS 3 15
SWEEP_WORK - 300
FUZZ_RUNS 5000 999999999
FUZZ_SECONDS 0 15
QH_FUZZ_RUNS - 40000
QH_HOST_ROUNDS - 1000
QH_NODES - 64'

part_matches() { # ROW TEST
    [[ $2 == @(${part_patterns[$1]// /|}) ]]
}

part_in_size() { # ROW SIZE
    [[ ,${part_sizes[$1]}, == *,"$2",* ]]
}

rows_in_size() { # SIZE
    local row

    for row in "${!part_names[@]}"; do
        ! part_in_size "$row" "$1" || echo "$row"
    done
}

rows_named() { # PART...
    local row

    for row in "${!part_names[@]}"; do
        [[ " $* " != *" ${part_names[row]} "* ]] || echo "$row"
    done
}

# The Debian packages that these rows need, one a line.
part_packages() { # ROW...
    local row need list

    for row in "$@"; do
        for need in ${part_needs[row]//,/ }; do
            list="${need}_packages[@]"
            printf '%s\n' "${!list}"
        done
    done | grep . | sort -u
}
