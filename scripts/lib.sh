# What the scripts share. Sourced by bash, not run.
# shellcheck shell=bash

unset CDPATH # with it, cd prints the folder
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=scripts/container.sh
. "$top/scripts/container.sh"
[ "${BASH_VERSINFO[0]}" -ge 4 ] || system_require # an older bash cannot read the rest
# shellcheck source=scripts/mirrors.sh
. "$top/scripts/mirrors.sh"

# For example "debian 13".
# shellcheck disable=SC1091 # each system has its own
system=$(. /etc/os-release 2>/dev/null && printf '%s %s' "${ID-}" "${VERSION_ID-}")

# The environment for builds. configure and libtool are long shell scripts, and dash needs half of bash's time for them.
# libtool 2.4.7 finds out too late that dash can cut strings, and would start sed dozens of times for each link.
quick_shell=(CONFIG_SHELL=/bin/dash _G_HAVE_XSI_OPS=yes)

# The folders in which tests spend most of their time.
busy_folders='raft-glue src/base src/crypto src/history src/hsm src/store src/wire'
busy_folders+=' tests/emulated tests/unit/crypto/emulated'

# Print a word for CFLAGS on the command line of make, which gives the objects of some folders other flags.
flags_in() { # FOLDERS THEIR-FLAGS OTHER-FLAGS
    # shellcheck disable=SC2016 # make expands it
    printf '$(if $(filter $(addsuffix /%%,%s),$@),%s,%s)' "$1" "$2" "$3"
}

optimised_in() { # FOLDERS
    flags_in "$1" -O1 '-O0 -U_FORTIFY_SOURCE'
}

# The packages for each purpose. Each script installs only those that it needs. etcd-server and
# etcd-client are for the benchmarks' comparison only and are never installed from here.
client_packages=( # for ./configure --disable-node
    autoconf automake libtool make pkg-config
    gcc libc6-dev binutils
    libsodium-dev libgfshare-dev libssl-dev check
    libprotobuf-c-dev protobuf-c-compiler libyaml-dev
    libjansson-dev libnss3-dev
)
build_packages=("${client_packages[@]}" libraft-dev libuv1-dev liburcu-dev libmicrohttpd-dev libhttp-parser-dev
    libnghttp2-dev)
manual_packages=(mandoc mkdocs mkdocs-material python3)
debian_packages=(build-essential debhelper dpkg-dev lintian "${manual_packages[@]}")
# For the parts of scripts/test; scripts/testing/parts.sh says which part needs which.
runner_packages=(ccache python3 valgrind) # the build of the tests needs the headers of valgrind
unit_packages=(softhsm2)
check_packages=(clang-format groff-base man-db mandoc zsh fish procps python3)
lint_packages=(clang-tidy clang-tools shellcheck mypy)
clang_packages=(clang)
cluster_packages=(g++ curl git python3 openssl xxd faketime opensc softhsm2 iproute2 procps jose)
released_packages=(libcyaml-dev) # tests/lib/released-build.sh
host_packages=(openssh-client openssh-server systemd-container iptables e2fsprogs curl socat)
tpm_packages=(swtpm tpm2-tools) # with the libraries that systemd-creds loads
system_packages=(debootstrap xz-utils)
deploy_packages=(prometheus python3-yaml rclone)
mirrors_packages=(gpg gpg-agent dpkg-dev patch)
guides_packages=(sudo)
source_packages=(debian-archive-keyring dpkg-dev patch perl xz-utils) # scripts/packaging/sources.sh
portable_packages=(rpm "${source_packages[@]}") # scripts/package --portable and --server
arm64_packages=(gcc-aarch64-linux-gnu libc6-dev-arm64-cross debian-archive-keyring)
windows_packages=(gcc-mingw-w64-x86-64-win32 zip "${source_packages[@]}") # scripts/package --windows
release_packages=(mmdebstrap dpkg-dev debian-archive-keyring openssl abigail-tools) # scripts/release and its tests
# Without the preloader, a randomly placed heap can cover an address that Wine needs, and Wine then exits silently with 1.
wine_packages=(wine64 wine64-preloader unzip opensc)
emulator_packages=(qemu-user)
machine_packages=(qemu-system-arm cpio kmod e2fsprogs) # a whole emulated machine
grpc_packages=(python3-grpcio)
gateway_packages=(curl python3-hvac)
balancer_packages=(haproxy)
clouds_packages=(curl python3-botocore python3-cryptography)
kmip_packages=(curl python3-pykmip libmongocrypt0)
ceph_packages=(ceph-common ceph-mon ceph-osd radosgw python3-boto3)
monitoring_packages=(prometheus chromium)
containers_packages=(catatonit containerd containernetworking-plugins runc prometheus
    podman golang-github-containernetworking-plugin-dnsname iptables openssh-client openssh-server rclone)
browser_packages=(chromium curl iproute2)
go_packages=(golang-go golang-github-thalesignite-crypto11-dev)
languages_packages=(python3-pykcs11 python3-cryptography golang-go golang-github-miekg-pkcs11-dev)
interop_packages=(
    gnutls-bin p11-kit libnss3-tools libengine-pkcs11-openssl
    osslsigncode sbsigntool cryptsetup-bin
    nginx-light apache2 stunnel4 haproxy
    knot knot-dnsutils knot-dnssecutils bind9 bind9-utils pdns-server pdns-backend-sqlite3 sqlite3
    charon-systemd strongswan-swanctl libstrongswan-standard-plugins libstrongswan-extra-plugins
    libcharon-extra-plugins openvpn wpasupplicant hostapd mariadb-server
)
case $system in
'debian 12') clang_packages+=(libclang-rt-14-dev) jdk_package=openjdk-17-jdk-headless ;;
'debian 13')
    clang_packages+=(libclang-rt-19-dev) jdk_package=openjdk-21-jdk-headless
    interop_packages+=(pkcs11-provider systemd-cryptsetup)
    ;;
*) clang_packages+=(libclang-rt-dev) jdk_package=default-jdk-headless ;;
esac
interop_packages+=("$jdk_package") languages_packages+=("$jdk_package")
kernels_packages=(clang)
libfuzzer_packages=("${clang_packages[@]}") # without the build that the need "clang" makes

say() {
    printf '%s\n' "$*"
}

die() {
    printf '%s\n' "$*" >&2
    exit 1
}

# The packages that are not installed, one a line. A version that is of no use here does not count.
packages_missing() { # PACKAGE...
    local package

    for package in "$@"; do
        # shellcheck disable=SC2016 # dpkg-query expands it
        case $package:$(dpkg-query -W -f '${db:Status-Abbrev}:${Version}' "$package" 2>/dev/null) in
        libraft-dev:?i*:"$raft_version" | libraft-dev:?i*:"$raft_version"+*) ;;
        libraft-dev:* | pkcs11-provider:?i*:1.0*) say "$package" ;;
        *:?i*) ;;
        *) say "$package" ;;
        esac
    done
}

# As root: apt-get, and update-rc.d or systemctl after it. Nothing else of the project ever is.
as_root() { # COMMAND...
    local -a root=()

    if [ "$(id -u)" -ne 0 ]; then
        root=(sudo)
        if [ "${CI:-false}" = true ]; then
            root=(sudo -n)
        fi
    fi
    "${root[@]}" "$@"
}

# The tests start servers of their own. Installed, a server would be started as the machine's, too:
# with SYSTEMD_OFFLINE systemctl leaves services alone.
apt_get() {
    as_root env DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 apt-get -q \
        -o Acquire::Retries=3 -o DPkg::Lock::Timeout=120 "$@"
}

# Those that the packages may bring, and that are here.
services() {
    local service

    for service in nginx apache2 stunnel4 haproxy ssh knot named hostapd openvpn mariadb prometheus; do
        [ ! -e "/etc/init.d/$service" ] || say "$service"
    done
    # These have no init script, so only systemd would start them.
    command -v systemctl >/dev/null || return 0
    for service in {pdns,containerd}.service podman{,-restart,-auto-update}.service podman.socket podman-auto-update.timer; do
        [ ! -e "/lib/systemd/system/$service" ] || say "$service"
    done
}

# Nor are they to be started with the machine; those that were here before are not touched.
services_disable() { # THOSE-BEFORE
    local service
    local -a disable

    for service in $(services); do
        case " ${1//$'\n'/ } " in
        *" $service "*) ;;
        *)
            disable=(update-rc.d "$service" disable)
            [[ $service != *.* ]] || disable=(systemctl disable "$service")
            as_root "${disable[@]}" ||
                die "the service $service is there for tests and is enabled: as root, run:" \
                    "${disable[*]}"
            ;;
        esac
    done
}

# Install packages from another suite of Debian than the system's. DOWNLOAD is a function of mirrors.sh.
suite_install() { # DOWNLOAD ARGUMENT...
    local folder status=0

    say "from another suite of Debian: ${*:2}"
    folder=$(mktemp -d) || return
    chmod 755 "$folder" # apt reads the packages as a user of its own
    "$1" "$folder" "$(dpkg --print-architecture)" "${@:2}" &&
        apt_get install -y --no-install-recommends --allow-downgrades "$folder"/*.deb || status=$?
    rm -rf "$folder"
    return "$status"
}

system_offers_raft() {
    [[ $system == 'debian 12' && -z ${QH_DEBIAN_FOLDER-} && -n $(apt-cache madison libraft-dev 2>/dev/null) ]]
}

# Only Debian 12 has libraft 0.15.0, and only the backports of Debian 13 have a pkcs11-provider with ML-DSA.
packages_fetch() { # PACKAGE...
    local package words
    local -a wanted=() foreign=()

    apt_get update || return
    for package in "$@"; do
        if [ "$package" = libraft-dev ] && ! system_offers_raft; then
            foreign+=("bookworm_download libraft2 $package")
        elif [ "$system:$package" = 'debian 13:pkcs11-provider' ]; then
            foreign+=("suite_download trixie-backports $package")
        else
            wanted+=("$package")
        fi
    done
    apt_get install -y --no-install-recommends "${wanted[@]}" || return
    for words in "${foreign[@]}"; do
        # shellcheck disable=SC2086 # the function and its arguments are words
        suite_install $words || return
    done
}

# Install what is missing. Without a missing package this is quick, needs no
# privilege and no network.
packages_install() { # PACKAGE...
    local -a missing
    local before

    system_require
    mapfile -t missing < <(packages_missing "$@")
    if [ "${#missing[@]}" -eq 0 ]; then
        return 0
    fi
    say "missing packages: ${missing[*]}"
    if [ "$(id -u)" -ne 0 ] && ! command -v sudo >/dev/null; then
        die "they need root: run scripts/install-deps as root"
    fi
    before=$(services)
    packages_fetch "${missing[@]}" || die "apt-get failed: see above, and run this again"
    services_disable "$before"
    mapfile -t missing < <(packages_missing "$@")
    [ "${#missing[@]}" -eq 0 ] || die "still missing after apt-get: ${missing[*]}"
}

# autoreconf writes Makefile.in last, so an interrupted run is repeated.
tree_is_generated() {
    [ -x configure ] && [ -f Makefile.in ]
}

# A clone may belong to another user, which git refuses without safe.directory.
tree_git() {
    git -c safe.directory="$top" "$@"
}

tree_is_clone() {
    [ -e .git ] && command -v git >/dev/null && tree_git rev-parse --quiet --verify HEAD >/dev/null
}

# The names of the tree's files, with a zero after each. Files that a build made are not among them.
tree_files() {
    if tree_is_clone; then
        tree_git ls-files -z --cached --others --exclude-standard
    else
        find . \( -path ./build -o -name __pycache__ -o -name nohup.out -o -name '.*.sw[a-p]' -o -name '*~' \
            -o -name '*.bak' -o -name '#*#' -o -name '.#*' \) -prune -o -type f -print0
    fi
}

# Copy these files to FOLDER. They keep their times.
tree_copy() { # FOLDER
    mkdir -p "$1" &&
        tree_files | while IFS= read -r -d '' file; do [ ! -e "$file" ] || printf '%s\0' "$file"; done |
        tar -c --null -T - | tar -x -C "$1"
}
