#!/bin/bash
# `quadhsm deploy` and quadhsm-chaos in a cluster whose officers have only keys and approve everything. The hosts are
# mount namespaces behind an sshd of this scenario, with a short script in place of systemd. tests/package/ has whole
# systems. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
PATH=$PATH:/usr/sbin:/sbin
need ssh ssh-keygen sshd dpkg-query openssl
production_without names # the hosts have an /etc of their own, and sshd tells them by their addresses
case $(getent passwd "$(id -un)") in
*/nologin | */false) skip "this user has no shell to log in to" ;;
esac
as_root=(unshare --mount --propagation private)
[ "$EUID" -eq 0 ] || as_root+=(--map-root-user)
"${as_root[@]}" mount -t tmpfs tmpfs /usr/sbin 2>/dev/null || skip "no mount namespace can be made here"
file=$work/deploy.yaml

# ---- the hosts

# A host sees its own /etc/quadhsm/node.yaml, this build as its command, and a package database with one package.
make_host() { # NODE
    local folder=$work/hosts/$net.${node_number[$1]}

    mkdir -p "$folder/etc/quadhsm" "$folder/sbin" "$folder/dpkg/updates" &&
        cp /etc/passwd /etc/ld.so.cache "$folder/etc" && cp "$work/$1.yaml" "$folder/etc/quadhsm/node.yaml" &&
        ln -s "$quadhsm" "$bin/quadhsmd" "$folder/sbin" || return 1
    printf '%s\n' 'Package: quadhsm-node' 'Status: install ok installed' 'Maintainer: none' 'Architecture: all' \
        'Version: 1' 'Description: none' >"$folder/dpkg/status"
    cat >"$folder/sbin/systemctl" <<END
#!/bin/sh
[ "\$1" = restart ] || exit 0
touch "$work/$1.restart"
while [ -e "$work/$1.restart" ]; do sleep 0.05; done
END
    cat >"$folder/sbin/readlink" <<END
#!/bin/sh
[ ! -e "$work/$1.former" ] || echo '/usr/sbin/quadhsmd (deleted)'
END
    cat >"$folder/sbin/runuser" <<'END'
#!/bin/sh
shift 3 # The host has only one user.
exec "$@"
END
    chmod +x "$folder"/sbin/{systemctl,readlink,runuser}
}

start_server() {
    ssh-keygen -q -t ed25519 -N '' -f "$work/host" && ssh-keygen -q -t ed25519 -N '' -f "$work/user" || return 1
    [ "$EUID" -ne 0 ] || install -d -m 755 /run/sshd
    cat >"$work/enter" <<END
printf 'Authorized use only' # as a .bashrc may
set -- \$SSH_CONNECTION
mount --bind "$work/hosts/\$3/sbin" /usr/sbin && mount --bind "$work/hosts/\$3/etc" /etc || exit
DPKG_ADMINDIR=$work/hosts/\$3/dpkg exec sh -c "\$SSH_ORIGINAL_COMMAND"
END
    printf '%s\n' "ListenAddress $net.1" "ListenAddress $net.2" 'Port 2222' "HostKey $work/host" \
        "AuthorizedKeysFile $work/user.pub" 'PermitRootLogin prohibit-password' 'StrictModes no' 'UsePAM no' \
        'PidFile none' "ForceCommand ${as_root[*]} sh $work/enter" >"$work/sshd.conf"
    echo "hosts $(cut -d' ' -f1,2 "$work/host.pub")" >"$work/known_hosts"
    printf '%s\n' 'Port 2222' "User $(id -un)" "IdentityFile $work/user" 'IdentitiesOnly yes' 'IdentityAgent none' \
        'HostKeyAlias hosts' "UserKnownHostsFile $work/known_hosts" >"$work/ssh.conf"
    process_start sshd "$(command -v sshd)" -D -e -f "$work/sshd.conf"
    process_soon sshd listens "$net.1" 2222 && process_soon sshd listens "$net.2" 2222
}

write_file() { # EXPORT
    cat >"$file" <<END
cluster: test
admin: admin
output: $work
packages: $work/packages
ssh: {config: $work/ssh.conf}
regions: [east]
hosts:
  - {name: alpha, region: east, address: $net.1}
  - {name: beta, region: east, address: $net.2}
partitions:
  - {name: web, export: $1}
clients:
  - {name: www, partitions: [web]}
END
}

# ---- the commands

# The passphrase is one line of standard input, so a second question would fail.
deploy() { # ACTION [OPTION...]
    "$quadhsm" deploy "$1" "$file" --user anna --user-key "$work/sealed.pem" --password-file - "${@:2}" \
        <<<'a passphrase'
}
waiting() {
    "$quadhsm" approval list | awk 'NR > 1 { print $1 }'
}
approve() {
    local id

    id=$(waiting) && approval_sign ben "$id" && approval_sign carl "$id"
}
# The scenario restarts a node when its host asks for that.
upgrade() { # NODE OPTION...
    process_start upgrade "$quadhsm" deploy upgrade "$file" "${@:2}"
    process_soon upgrade test -e "$work/$1.restart" || return 1
    node_stop "$1"
    node_start "$1" && rm "$work/$1".{former,restart} && process_wait upgrade
}
mkdir "$work/packages"
touch "$work/packages"/quadhsm{,-node}_1_all.deb
node_config alpha east hsm
node_config beta east hsm
run make_host alpha
run make_host beta
run start_server
write_file wrapped
run node_start alpha
run node_start beta
check_refused "a login that prints text does not garble the node's answer" 1 'no other node could give the first one its key' \
    "$quadhsm" deploy apply "$file" --password-file "$so_password"
node_stop alpha
run cluster_make alpha
run openssl pkey -in "$officers/anna.pem" -aes256 -passout 'pass:a passphrase' -out "$work/sealed.pem"

check_refused "a login without a name is told what to do" 4 'share no password.*--user NAME' \
    "$quadhsm" deploy apply "$file" --password-file "$so_password"
check_refused "a new node waits for an approval" 1 'approval [0-9a-f]{8} needs 2 more signatures' deploy apply
id=$(waiting)
check_refused "the next run waits for the same one, and says so in JSON" 1 "QH_EAPPROVAL" deploy apply --json
check "there is no second approval" test "$(waiting)" = "$id"
check "the steps that need none are done" test -s "$work/www/client.crt"
run approve
check "then the node joins" prints 'done: beta: join' deploy apply
write_file clear
check_refused "a looser policy waits for an approval" 1 'needs 2 more signatures' deploy apply
run approve
check "then it is set" prints 'done: cluster: change partition web: export clear' deploy apply
check "the status is shown to a named officer" prints 'beta .* ready' deploy status
check_refused "and not to an unknown one" 4 'logging in as nobody' \
    "$quadhsm" deploy status "$file" --user nobody --user-key "$officers/anna.pem"

mark='# Written by `quadhsm deploy apply`, which replaces it. Delete this line to keep changes.'
run sed -i "1i $mark" "$work/hosts/$net.2/etc/quadhsm/node.yaml"
check "a generated configuration that now unlocks by members is kept" prints 'beta keeps its .*node.yaml' \
    "$quadhsm" deploy plan "$file"

# An upgrade was interrupted after it had drained beta and replaced its program.
touch "$work/beta.former"
run officer node drain beta
echo beta >"$work/drained-by-deploy"
host_config=$work/hosts/$net.2/etc/quadhsm/node.yaml
run sed -i.kept 's|^  method: member|  method: file\n  file: /etc/gone.key|' "$host_config"
check_refused "a node whose key file is gone is not restarted" 1 'beta is not restarted, because /etc/gone.key' deploy upgrade
run mv "$host_config.kept" "$host_config"
run cp "$work/beta.tls-key" "${host_config%/*}"
check "a key without a passphrase finishes an upgrade" upgrade beta --user ben --user-key "$officers/ben.pem"
check "the node serves clients again" soon prints_no '"drained": *true' "$quadhsm" cluster status --json

cat >"$work/plan.yaml" <<END
cluster: test
test: true
client: admin/client.yaml
user: carl
user_key: officers/carl.pem
hosts:
  - {node: alpha, region: east, config: alpha.yaml, start: [$bin/quadhsmd, --config, alpha.yaml]}
  - {node: beta, region: east, config: beta.yaml, start: [$bin/quadhsmd, --config, beta.yaml]}
END
# The leader refuses a restarted node until it has heard that this node is unlocked.
run soon officer cluster transfer beta
run soon node_leads beta
check "quadhsm-chaos moves the leadership with a key" "$bin/quadhsm-chaos" fault "$work/plan.yaml" transfer alpha
check "the other node leads" soon node_leads alpha
finish
