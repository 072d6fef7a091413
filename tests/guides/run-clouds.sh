#!/bin/bash
# doc/guides/aws-xks.md and doc/guides/azure-ekm.md on the installed packages. curl takes the place of the clouds, and a rule of
# iptables that of the load balancer.
# shellcheck source=tests/guides/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/guides/operator.sh
. "$(dirname "$0")/operator.sh"
need curl iptables openssl
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export CURL_CA_BUNDLE=$work/gw1/tls-ca.crt
azure=contoso.managedhsmclient.azure.net

# Makes both gateways, and starts the first one behind port 443.
gateways_make() { # PROTOCOL HOST PORT
    local name

    echo "127.0.0.1 $2" >>/etc/hosts
    for name in gw1 gw2; do
        officer gateway create "$name" --serve "$1" --host "$2" --partition payments --make-certificate --out "$name" || return
    done
    iptables -t nat -I OUTPUT -p tcp -d 127.0.0.1 --dport 443 -j REDIRECT --to-ports "$3" || return
    process_start gateway quadhsm-gateway --config gw1/gateway.yaml
    process_soon gateway listens "$2" 443
}

azure_certificates() {
    local -a request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc)

    "${request[@]}" -subj /CN=root -addext keyUsage=critical,keyCertSign -keyout root.key -out root.crt &&
        "${request[@]}" -subj "/CN=$azure" -CA root.crt -CAkey root.key -addext basicConstraints=CA:FALSE \
            -addext extendedKeyUsage=clientAuth -keyout azure.key -out azure.crt &&
        openssl x509 -in root.crt -outform der | base64 -w 0 >azure-root.txt
}

azure_wraps() { # KEY
    prints '"value"' curl -sS --cert azure.crt --key azure.key \
        "https://ekm.example.com/payments/$1/wrapkey?api-version=0.1-preview" \
        -d '{"request_context": {"correlation_id": "1"}, "alg": "A256KWP", "value": "AAAA"}'
}

dev_shell() { # SCRIPT
    quadhsm dev --gateway -- bash -c "$1"
}

run cluster_single
run partition_make payments
partition=payments
run guide_limit

run gateways_make xks xks.example.com 8443
guide_open doc/guides/aws-xks.md
check "AWS gets a user" ops 'user add'
check "and an access key" ops 'credential add'
check "which is private" prints '^600$' stat -c %a aws.access
check "a key is made" ops '--name data'
check "and one for the health check" ops '--name xks-health'
check "the gateway is healthy for this access key" prints ACTIVE ops curl
guide_close

run process_stop gateway INT
run key destroy data --yes
for name in gw1 gw2; do
    run officer client revoke "$name" --yes
    rm -r "$name"
done
run gateways_make azure ekm.example.com 8444
run azure_certificates
guide_open doc/guides/azure-ekm.md
check "Azure's root is decoded" ops base64
check "Azure gets a user" ops 'user add'
check "with a credential" ops 'credential add'
check "a key is made" ops 'key generate'
check "which wraps for Azure's certificate" azure_wraps data-v1
check "old versions are allowed to wrap" ops 'key set'
check "the key is rotated" ops 'key rotate'
check "the new version wraps" azure_wraps data-v2
check "and so does the old one" azure_wraps data-v1
check "quadhsm dev answers the trial" prints '"api_version": ?"0.1-preview"' guide_in dev_shell curl
guide_close
finish
