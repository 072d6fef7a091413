# Debian 13 with the servers of the guides, and without OpenSSL's engine. Sourced by bash, not run.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=tests/package/system.sh
. "$top_srcdir/tests/package/system.sh"

# Sets $system_base and $servers_layer, for system_mount.
servers_system_find() {
    local base=ca-certificates,openssl,procps
    local packages='pkcs11-provider nginx apache2 haproxy bind9 bind9-dnsutils osslsigncode sbsigntool opensc python3
        libtcmalloc-minimal4t64 libgfshare2 libjansson4 libprotobuf-c1 libsodium23 libyaml-0-2'

    system_base=$(cache_system "$top_srcdir" trixie-bare "$base $(declare -f cache_debootstrap)" cache_debootstrap trixie "$base") &&
        servers_layer=$(cache_system "$top_srcdir" trixie-servers \
            "$packages $(cache_system_identity "$system_base"; declare -f layer_install)" layer_make "$packages")
}
