#!/bin/bash
# Ceph's object gateway with the commands and the configuration of doc/guides/storage.md, on a cluster that is set up as the
# guides advise: objects with SSE-KMS, a disabled key, and the loss of the node in use.
# Ceph has one monitor and one OSD in memory.
# shellcheck source=tests/interop/network.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/interop/network.sh"
# shellcheck source=tests/lib/production.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/lib/production.sh"
# shellcheck source=tests/gateway/kmip.sh
. "$top_srcdir/tests/gateway/kmip.sh"
# shellcheck source=tests/lib/guide.sh
. "$top_srcdir/tests/lib/guide.sh"
need ss ceph ceph-mon ceph-osd monmaptool radosgw radosgw-admin rados
python3 -c 'import boto3' 2>/dev/null || skip "python3-boto3 is not installed"

unset "${!AWS_@}" "${!CEPH_@}"
export CEPH_CONF=$work/ceph/ceph.conf HOME=$work AWS_EC2_METADATA_DISABLED=true
fsid=$(cat /proc/sys/kernel/random/uuid)

ceph_configure() {
    mkdir -p "$work/ceph/"{mon,osd,run}
    cat >"$CEPH_CONF" <<END
[global]
fsid = $fsid
mon_host = v2:127.0.0.1:3300
public_addr = 127.0.0.1
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
ms_mon_client_mode = crc
run_dir = $work/ceph/run
crash_dir = $work/ceph/run
log_file = $work/ceph/\$name.log
mon_cluster_log_file = /dev/null
mon_data = $work/ceph/mon
mon_data_avail_crit = 0
osd_data = $work/ceph/osd
osd_objectstore = memstore
osd_class_update_on_start = false
osd_crush_chooseleaf_type = 0
osd_pool_default_size = 1
osd_pool_default_pg_num = 1
osd_pool_default_pg_autoscale_mode = off
rgw_data = $work/ceph/run
rgw_frontends = beast endpoint=127.0.0.1:7480
rgw_crypt_require_ssl = false
$(guide_text rgw_crypt "/etc/ceph/kmip=$work" "gw1.example=$host")
END
}

ceph_start() {
    monmaptool --create --addv a '[v2:127.0.0.1:3300]' --fsid "$fsid" "$work/ceph/monmap" &&
        ceph-mon --mkfs -i a --monmap "$work/ceph/monmap" || return 1
    process_start mon "$(type -p ceph-mon)" -f -i a
    timeout 120 ceph osd create && ceph-osd -i 0 --mkfs || return 1
    process_start osd "$(type -p ceph-osd)" -f -i 0
    timeout 180 radosgw-admin user create --uid test --display-name test --access-key test --secret-key test || return 1
    process_start rgw "$(type -p radosgw)" -f -n client.rgw
    wait_while_runs rgw 120 listens 127.0.0.1 7480
}

s3() { # put|get|steady [KEY]
    python3 "$top_srcdir/tests/gateway/kmip_s3.py" "$work" "$@"
}

# Succeeds if the pool has the object's bytes, and these do not show its text.
is_stored_encrypted() {
    rados -p default.rgw.buckets.data get "$(rados -p default.rgw.buckets.data ls | grep first)" "$work/stored" &&
        [ -s "$work/stored" ] && ! grep -q open-sesame "$work/stored"
}

run cluster_pair --witness
partition=storage
run partition_make storage
run officer partition rules storage --hand-out on
run guide_limit
run kmip_gateway gw1 5696
run kmip_certificate ceph
guide_open doc/guides/storage.md
check "Ceph gets a user" guide "$quadhsm" 'user add' --pin-file "$pins/po"
check "with its certificate" guide "$quadhsm" 'credential add' --pin-file "$pins/po"
run nodes_catch_up alpha beta
run ceph_configure
run ceph_start

check "the guide's command makes a key" guide "$quadhsm" 'key generate' --pin-file "$pins/co"
check "Ceph stores an object with it" s3 put photos
check "which is encrypted in the pool" is_stored_encrypted
check "and reads it" s3 get
check_refused "a key that does not exist stores nothing" 1 'Failed to retrieve the actual key' s3 put missing
run key disable ceph-photos
run nodes_catch_up alpha beta
check_refused "while the key is disabled, the object cannot be read" 1 ClientError s3 get
run key enable ceph-photos
run nodes_catch_up alpha beta
process_start steady "$(type -p python3)" "$top_srcdir/tests/gateway/kmip_s3.py" "$work" steady photos
check "Ceph goes on while the node in use is killed, and then the other" kmip_outlives
for name in rgw osd mon; do
    process_stop "$name" KILL >/dev/null 2>&1
done
check "the gateway stops cleanly" process_stop gw1 INT
guide_admits hand-out ceph-photos 'Such a key leaves the cluster in the clear'
guide_close
finish
