#!/bin/bash
# The files of doc/guides/deploy.md, as far as `quadhsm deploy` judges them without hosts. tests/package/ has the hosts.
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
need openssl

is_valid() { # FILE
    prints_no '^note:' quadhsm deploy plan --offline "$1"
}

guide_open doc/guides/deploy.md 'Describe the cluster' 'Make it ready for production' 'Settings, rules and roles' "Replicas, the leader's region and repair" Gateways
mkdir build && ln -s "$QH_PACKAGES" build/package
for name in ann bob cy gateway1 xks; do
    run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$name" -keyout "$name.key" -out "$name.crt"
done
guide_text 'cluster: example' >pair.yaml
check "the first file is valid" is_valid pair.yaml
{ sed '/^partitions:/,$d' pair.yaml && guide_text settings:; } >settings.yaml
check "also with settings, rules and roles" is_valid settings.yaml
guide_text backups: >>pair.yaml
check "so is the one for production" is_valid pair.yaml
guide_text gateways: >>pair.yaml
check "also with a gateway" is_valid pair.yaml
{
    grep -vE '^(regions|hosts):|region:' pair.yaml
    guide_text repair_after "  # alpha, beta and omega as above=$(grep region: pair.yaml)"
} >replica.yaml
check "and with a replica" is_valid replica.yaml
sed -i s/^backups/bakups/ replica.yaml
check_refused "a typing error would be found" 1 bakups quadhsm deploy plan --offline replica.yaml
guide_close
finish
