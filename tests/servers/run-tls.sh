#!/bin/bash
# nginx, Apache and HAProxy as doc/guides/tls-servers.md sets them up, with RSA and P-256 keys. In a storm of handshakes a key is
# rotated in two steps, both nodes are killed in turn and the server reloads, and no handshake fails. Each server stops when its key
# is disabled or destroyed, and also works as a limited user with fixed keys.
# shellcheck source=tests/servers/lib.sh
. "$(dirname "$0")/lib.sh"
servers_connect web root nginx haproxy
guide_open doc/guides/tls-servers.md - "The key's file" nginx Apache HAProxy 'Rotate the key'
servers=(nginx apache2 haproxy)
targets=("$host":443/{ec12,ec13,rsa12,rsa13})
version=1 # of the key site

# ---- keys

issue() {
    openssl x509 -req -in site.csr -CA ca.crt -CAkey ca.key -days 2 -copy_extensions copy -out "$root/etc/ssl/site.crt"
}

makes_ec_key() {
    follow 'key generate' && follow 'key request site ' && issue && follow 'key uri site '
}

# The guide allows a certificate of its own for a trial.
makes_rsa_key() {
    follow_with 'key generate' site rsa ec:P-256 rsa:2048 && follow_with 'key uri site ' site rsa &&
        follow_with 'key request site ' site rsa '--out rsa.csr' '--self-signed --out /etc/ssl/rsa.crt' \
            www.example.org rsa.example.org && cat ca.crt "$root/etc/ssl/rsa.crt" >trusted.crt
}

installs_next_version() {
    version=$((version + 1))
    follow 'key request site:v2' "site:v2=site:v$version" && issue && follow 'key uri site:v2' "site:v2=site:v$version"
}

# ---- servers

# Repeats the lines of the certificate and the key.
with_rsa() {
    sed -E '/^ *(ssl_cert|SSLCert|load )/{p;s/site/rsa/g}'
}

configures() {
    rm "$root"/etc/{nginx/sites-enabled/default,apache2/sites-enabled/000-default.conf} &&
        sed -i 's/^worker_processes .*/worker_processes 2;/' "$root/etc/nginx/nginx.conf" &&
        sed -i "1i $(guide_text 'env OPENSSL_CONF')" "$root/etc/nginx/nginx.conf" &&
        guide_text 'listen 443' | with_rsa >"$root/etc/nginx/conf.d/site.conf" &&
        follow a2enmod && follow envvars && echo 'ServerName localhost' >"$root/etc/apache2/conf-enabled/test.conf" &&
        guide_text VirtualHost | with_rsa >"$root/etc/apache2/sites-enabled/site.conf" && mkdir -p "$root/run/haproxy" &&
        guide_text crt-store | with_rsa | sed 's,crt /etc/ssl/site.crt ssl-min,default-crt /etc/ssl/rsa.crt default-&,' \
            >>"$root/etc/haproxy/haproxy.cfg" &&
        echo '    http-request return status 200' >>"$root/etc/haproxy/haproxy.cfg"
}

shake_hands() { # COUNT TARGET...
    "$bin/tests/interop/qh-handshakes" --ca trusted.crt --count "$1" "${@:2}"
}

starts() { # SERVER
    inside systemctl start "$1" && soon shake_hands 1 "${targets[0]}"
}

workers() { # SERVER
    pgrep -P "$(inside systemctl pid "$1")" | sort
}

has_only_new_workers() { # SERVER OLD-WORKERS
    [ -n "$(workers "$1")" ] && [ -z "$(comm -12 <(echo "$2") <(workers "$1"))" ]
}

reloads() { # SERVER
    local old

    old=$(workers "$1")
    inside systemctl reload "$1" && soon has_only_new_workers "$1" "$old" && shake_hands 40 "${targets[@]}"
}

# The old master ends once the new one has written its id.
upgrades_nginx() {
    local old

    old=$(inside systemctl pid nginx) && kill -USR2 "$old" && soon test -s "$root/run/nginx.pid" -a -s "$root/run/nginx.pid.oldbin" &&
        kill -QUIT "$old" && soon test ! -e "$root/run/nginx.pid.oldbin" && shake_hands 40 "${targets[@]}"
}

serves_installed_certificate() {
    openssl s_client -connect "$host:443" -sigalgs ecdsa_secp256r1_sha256 </dev/null >handshake &&
        openssl x509 -in handshake | cmp - "$root/etc/ssl/site.crt"
}

refuses() { # TARGET
    for _ in {1..8}; do
        fails_with 1 alert shake_hands 1 "$1" || return
    done
}

# ---- the scenario

check_rotation() { # SERVER
    check "the next version is made" follow --prepare
    check "$1 reloads beside a pending version" reloads "$1"
    check "that version gets its certificate and the key's file" installs_next_version
    check "$1 reloads with them" reloads "$1"
    check "it serves the new certificate" serves_installed_certificate
    check "the version is promoted" follow --promote
    check "handshakes go on" shake_hands 40 "${targets[@]}"
}

check_server() { # SERVER
    check "$1 starts with its keys in the cluster" starts "$1"
    [ "$failed" -eq 0 ] || finish
    check "RSA and P-256 serve TLS 1.2 and 1.3" shake_hands 40 "${targets[@]}"
    process_start storm "$bin/tests/interop/qh-handshakes" --ca "$work/trusted.crt" --threads 4 --pause 30 "${targets[@]}"
    check_rotation "$1"
    check "both nodes are killed in turn" pair_roll
    check "with one node left handshakes go on" shake_hands 40 "${targets[@]}"
    check "with one node left $1 reloads" reloads "$1"
    run node_restart beta
    check "no handshake of the storm failed" process_result storm
    run settled key disable site
    check "a disabled key stops $1" refuses "${targets[1]}"
    run settled key enable site
    check "it serves again when the key is enabled" soon shake_hands 40 "${targets[@]}"
    run settled key destroy rsa --yes
    check "a destroyed key stops $1" refuses "${targets[3]}"
    run inside systemctl stop "$1"
    run makes_rsa_key
}

limits_the_server() {
    patiently partition rules web --role po --fixed-keys on --pin-file "$pins/po" &&
        settled patiently user add www --partition web --role cu --allow 'sign:*' --pin-file "$pins/po" \
            --new-password-file "$pins/cu" &&
        cp "$pins/cu" "$root/etc/quadhsm.pin" && printf '%s\n' '  user: cu' 'user: www' >>"$root/etc/quadhsm/client.yaml"
}

run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=authority -keyout ca.key -out ca.crt
check "a P-256 key gets its certificate and its file" makes_ec_key
check "so does an RSA key" makes_rsa_key
check "the servers are configured" configures
for server in "${servers[@]}"; do
    check_server "$server"
done

run limits_the_server
for server in "${servers[@]}"; do
    check "$server starts as a user who may only sign, with fixed keys" starts "$server"
    check "it serves, also after a reload" reloads "$server"
    run inside systemctl stop "$server"
done
run starts nginx
check "nginx starts a new binary with its keys" upgrades_nginx
guide_close
finish
