#!/bin/bash
# A running nginx and a running Apache through rotations in two steps, as doc/guides/tls-servers.md describes them: first with the
# key named by its label, and then by its id. After each step, handshakes must succeed in workers that have never signed, and
# after a graceful restart. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
PATH=$PATH:/usr/sbin
need openssl nginx apache2 pgrep
OPENSSL_CONF=/dev/null openssl engine -t pkcs11 2>/dev/null | grep -q '\[ available \]' || skip "OpenSSL has no pkcs11 engine"
cd "$work" || exit 1
partition=web
servers=(nginx apache)
declare -A port=([nginx]=8443 [apache]=8444)

co() { "$quadhsm" "$@" --partition web --pin-file "$pins/co"; }
issue() { openssl x509 -req -in site.csr -CA ca.crt -CAkey ca.key -days 2 -out "$1"; } # FILE

configure() { # KEY CERTIFICATE
    local uri="pkcs11:token=web;$1;type=private;pin-source=file:$pins/co" modules=/usr/lib/apache2/modules

    cat >nginx.conf <<END
daemon off; pid $work/nginx.pid; error_log stderr notice; worker_processes 2; events {}
http {
    access_log off;
    $(printf '%s_temp_path '"$work; " client_body proxy fastcgi uwsgi scgi)
    server {
        listen $net.1:${port[nginx]} ssl;
        ssl_certificate $work/$2;
        ssl_certificate_key "engine:pkcs11:$uri";
    }
}
END
    cat >apache.conf <<END
LoadModule mpm_prefork_module $modules/mod_mpm_prefork.so
LoadModule ssl_module $modules/mod_ssl.so
ServerName localhost
User #65534
Group #65534
PidFile $work/apache.pid
ErrorLog $work/apache.log
LogLevel notice
Listen $net.1:${port[apache]}
SSLCryptoDevice pkcs11
<VirtualHost *:${port[apache]}>
    SSLEngine on
    SSLCertificateFile $work/$2
    SSLCertificateKeyFile "$uri"
</VirtualHost>
END
}

workers() { pgrep -P "${process_pid[$1]}" | sort; } # SERVER
has_only_new_workers() {                            # SERVER OLD-WORKERS
    workers "$1" >pids && [ -s pids ] && not grep -qxF "$2" pids
}

serves() { # SERVER CERTIFICATE
    local turn

    for ((turn = 0; turn < 4; turn++)); do
        openssl s_client -connect "$net.1:${port[$1]}" -CAfile ca.crt -verify_return_error </dev/null >handshake &&
            openssl x509 -in handshake | cmp - "$2" || return
    done
}

# The server replaces the workers that end, and the new ones search for the key that it has loaded.
renews_workers() { # SERVER
    local old worker

    old=$(workers "$1")
    for worker in $old; do
        child_signal TERM "$worker" "${process_pid[$1]}"
    done
    process_soon "$1" has_only_new_workers "$1" "$old"
}

count_starts() { grep -cE 'start worker processes|resuming normal operations' "$1.log"; } # SERVER
has_started() { [ "$(count_starts "$1")" -gt "$2" ]; }                                    # SERVER EARLIER-STARTS

restarts() { # SERVER
    local -A signal=([nginx]=HUP [apache]=USR1)
    local old starts

    starts=$(count_starts "$1")
    old=$(workers "$1")
    process_signal "$1" "${signal[$1]}" && process_soon "$1" has_started "$1" "$starts" &&
        process_soon "$1" has_only_new_workers "$1" "$old"
}

survive() { # WHEN CERTIFICATE STEP...
    local server step

    for server in "${servers[@]}"; do
        for step in "${@:3}"; do
            check "$1, $server $step" "$step" "$server"
            check "and serves with $2" serves "$server" "$2"
            [ "$failed" -eq 0 ] || finish
        done
    done
}

servers_stop() {
    process_stop nginx
    process_stop apache
}

run cluster_single
run partition_make web
run officer partition rules web --fixed-keys on --unique-labels on
run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=authority -keyout ca.key -out ca.crt
guide_open doc/guides/applications.md
guide_text openssl_conf /usr/lib/x86_64-linux-gnu/pkcs11="$bin/.libs" >openssl.cnf
guide_open doc/guides/tls-servers.md -
run guide co 'key generate'
run guide co 'key request site '
run issue site.crt
cp site.crt first.crt
configure object=site site.crt
at_end servers_stop
process_start nginx env OPENSSL_CONF="$work/openssl.cnf" nginx -e stderr -c "$work/nginx.conf"
process_start apache env OPENSSL_CONF="$work/openssl.cnf" setsid apache2 -DFOREGROUND -d "$work" -f "$work/apache.conf"
for server in "${servers[@]}"; do
    run process_soon "$server" serves "$server" first.crt
done

# ---- by id, as the guide's commands have it

check "the next version is made" prints 'id=(%[0-9a-f]{2})+' guide co --prepare
id=$(grep -oE 'id=(%[0-9a-f]{2})+' "$work/printed")
check "it signs its request" guide co 'key request site:v2'
run issue second.crt
survive "with a pending version" first.crt renews_workers restarts
configure "$id" second.crt
survive "with the new id" second.crt restarts
check "the version is promoted" guide co --promote
survive "after the promotion" second.crt renews_workers restarts

# ---- by label

cp second.crt site.crt
configure object=site site.crt
survive "with the label" second.crt restarts
run co key set site --min-encrypt-version 2
run guide co --prepare
run guide co 'key request site:v2' site:v2=site:v3
run issue third.crt
survive "with a pending version" second.crt restarts
run guide co --promote
survive "after the promotion" second.crt renews_workers
cp third.crt site.crt
survive "with the new certificate" third.crt restarts renews_workers
guide_close
finish
