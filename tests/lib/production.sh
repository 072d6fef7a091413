# A cluster that is set up as the guides advise, for a test scenario. Sourced by bash, not run, and before anything
# else, because own-hosts.sh starts the scenario again. It changes what the functions of cluster.sh make:
#
#   officers    anna, ben and carl log in with the keys $officers/NAME.pem, and there is no shared password
#   approvals   two of the officers approve everything that can need an approval
#   audit       partitions refuse a use that the node cannot record
#   shares      nodes get the cluster's key from members, or from two of $unlock_shares/share-[123].txt
#   recovery    $recovery_secret opens backups
#   authority   the cluster's certificates are from the owner's authority, $authority.crt
#   names       nodes and clients know a node as NAME.test, not by its address
#
# A scenario reads like this:
#
#   . "$(dirname "$0")/../lib/production.sh"
#   run cluster_pair --witness
#   run partition_make apps
#   run partition_make old
#   check "a key is made" key generate --type ec:P-256 --label first
#   check_refused "one officer deletes nothing" 1 "must approve" as_officer ben partition delete old --yes
#   check "with an approval it is deleted" officer partition delete old --yes
#   node_config gamma west hsm
#   check "a node joins" node_join gamma
#   run power_cut alpha beta gamma omega
#   check "two shares unlock all nodes" cluster_unlock alpha beta gamma
#   check "the key is there" key show first
#   finish
#
# A scenario about the step to one of these settings calls `production_without SETTING` first. It can take the step
# later with production_SETTING. All officers use the client $work/admin.
# shellcheck shell=bash disable=SC2034
# shellcheck source=tests/lib/own-hosts.sh
. "$(dirname "${BASH_SOURCE[0]}")/own-hosts.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

officers=$work/officers
unlock_shares=$work/unlock-shares
recovery_secret=$work/recovery-secret.txt
authority=$work/authority
acting_officer=anna  # runs the commands of officer(); empty for the shared password
approvers=(ben carl) # sign for approved()
declare -A production=([officers]=1 [approvals]=1 [audit]=1 [shares]=1 [recovery]=1 [authority]=1 [names]=1)

production_has() { # SETTING
    [ -n "${production[$1]:-}" ]
}

# Without officers there are no approvals either.
production_without() { # SETTING...
    local setting

    for setting in "$@"; do
        [ -n "${production[$setting]+known}" ] || give_up "production.sh has no setting $setting"
        production[$setting]=
    done
    production_has officers || production[approvals]='' acting_officer=''
}

# ---- officers and approvals

# Runs "quadhsm" as this officer, and gets no approval.
as_officer() { # NAME ARGUMENT...
    "$quadhsm" "${@:2}" --user "$1" --user-key "$officers/$1.pem"
}

approval_sign() { # NAME ID
    "$quadhsm" approval sign "$2" --yes --key "$officers/$1.pem"
}

approval_give() { # ID...
    local id name

    for id in "$@"; do
        for name in "${approvers[@]}"; do
            approval_sign "$name" "$id" || return 1
        done
    done
}

# Asks for uses of a marked key, and the approvers sign.
approve_uses() { # LABEL COUNT
    local id

    id=$("$quadhsm" approval ask "$1" --partition "$partition" --pin-file "$pins/co" --uses "$2" --json |
        sed -n 's/.*"id": "\([0-9a-f]*\)".*/\1/p')
    [ -n "$id" ] && approval_give "$id"
}

# Runs a command. If it asks for an approval, the approvers sign and it runs once more, as its message says. Only the
# output of the last run is printed.
approved() { # COMMAND...
    local said=$work/approved.$BASHPID.${#FUNCNAME[@]} status
    local -a ids=() again=()

    "$@" >"$said" 2>"$said.err"
    status=$?
    [ "$status" -eq 0 ] || mapfile -t ids < <(sed -n 's/.*approval \([0-9a-f]\{8\}\) needs.*/\1/p' "$said" "$said.err" | uniq)
    if [ "${#ids[@]}" -gt 0 ]; then
        ! grep -q 'with --again' "$said.err" || [[ " $* " == *" --again "* ]] || again=(--again)
        approval_give "${ids[@]}" >>"$said.err" 2>&1 && "$@" "${again[@]}" >"$said" 2>"$said.err"
        status=$?
    fi
    [ ! -s "$said" ] || cat "$said"
    [ ! -s "$said.err" ] || cat "$said.err" >&2
    rm -f "$said" "$said.err"
    return "$status"
}

# Runs "quadhsm" as the acting officer, and gets no approval.
officer_alone() { # ARGUMENT...
    if [ -n "$acting_officer" ]; then
        as_officer "$acting_officer" "$@"
    else
        "$quadhsm" "$@" --password-file "$so_password"
    fi
}

# The same, with an approval if the command needs one.
officer() { # ARGUMENT...
    approved officer_alone "$@"
}

# ---- host names

if [ -n "$QH_HOSTS" ]; then
    hosts_remove() { rm -rf "${QH_HOSTS%/*}"; }
    at_end hosts_remove
else
    skip_part "host names for the nodes" "no mount namespace can be made here"
    production_without names
fi
declare -A node_name=() # only for a host that is not NAME.test

# Prints what the others know the node as.
node_host() { # NAME
    if production_has names; then
        printf '%s\n' "${node_name[$1]:-$1.test}"
    else
        printf '%s.%s\n' "$net" "${node_number[$1]}"
    fi
}

# Lets the name of a node's host resolve to its address. Lines have one length and are overwritten in place, so that a
# running process never reads half a file.
node_publish() { # NAME
    local hosts line name

    production_has names || return 0
    name=$(node_host "$1")
    printf -v line '%-15s %s' "$net.${node_number[$1]}" "$name"
    hosts=$(awk -v name="$name" -v line="$line" \
        '$2 == name { $0 = line; found = 1 } 1; END { if (!found) print line }' "$QH_HOSTS") &&
        cat <<<"$hosts" 1<>"$QH_HOSTS"
}

# The node's machine gets another address, and its configuration says so. It keeps its host name unless it gets one.
node_move() { # NAME NUMBER [HOST]
    node_number[$1]=$2
    [ $# -lt 3 ] || node_name[$1]=$3
    node_publish "$1" &&
        sed -i -E "s/(listen: .*)\.[0-9]+:/\1.$2:/; s/(advertise: ).*:/\1$(node_host "$1"):/" "$work/$1.yaml"
}

# ---- nodes

node_port_section() { # NAME peer|client PORT
    node_publish "$1"
    printf '%s:\n  listen: %s.%s:%s\n  advertise: %s:%s\n' "$2" "$net" "${node_number[$1]}" "$3" "$(node_host "$1")" "$3"
}

node_unlock_section() { # NAME
    if production_has shares; then
        printf 'unlock:\n  method: member\n'
    else
        printf 'unlock:\n  method: file\n  file: %s/%s.key\n' "$work" "$1"
    fi
}

node_key_file() { # NAME
    printf '%s/%s.key' "$work" "$1"
}

# Replaces the unlock section of a node's configuration.
node_unlock_configure() { # NAME member|passphrase|file
    local lines="  method: $2"

    [ "$2" != file ] || lines+="\n  file: $work/$1.key"
    sed -i "/^  file: .*\/$1\.key\$/d; s|^  method: .*|$lines|" "$work/$1.yaml"
}

# Two people pass their shares to a node that has started. They do not wait until its status is "locked", because it
# is "starting" for the first ten seconds.
node_unlock() { # NAME
    node_control unlock "$1" --share "$unlock_shares/share-1.txt" --share "$unlock_shares/share-3.txt" &&
        node_await_ready "$1" 30
}

# Shares unlock the first of these nodes, and the others get the key from it.
cluster_unlock() { # NAME...
    local name

    node_unlock "$1" || return 1
    for name in "${@:2}"; do
        node_await_ready "$name" 30 || return 1
    done
    node_settle "$1"
}

# All these nodes lose their power at once and start again.
power_cut() { # NAME...
    local name

    node_kill "$@"
    for name in "$@"; do
        node_start "$name" || return 1
    done
}

pair_restart() {
    power_cut alpha beta && cluster_unlock alpha beta
}

# ---- the steps from a new cluster to production

# An intermediate authority of a company, with a root above it.
authority_make() { # [DAYS]
    local -a request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days "${1:-3650}"
        -addext 'basicConstraints=critical,CA:TRUE' -addext 'keyUsage=critical,keyCertSign,cRLSign')

    "${request[@]}" -subj '/O=Example/CN=Example Root' -keyout "$authority-root.key" -out "$authority-root.crt" &&
        "${request[@]}" -subj '/O=Example/CN=Example HSM' -keyout "$authority.key" -out "$authority.crt" \
            -CA "$authority-root.crt" -CAkey "$authority-root.key"
}

officer_key_make() { # NAME
    mkdir -p "$officers" && openssl genpkey -algorithm ed25519 -out "$officers/$1.pem" &&
        openssl pkey -in "$officers/$1.pem" -pubout -out "$officers/$1.pub"
}

production_officers() {
    local name

    for name in anna ben carl; do
        officer_key_make "$name" && officer user add "$name" --role so --key "$officers/$name.pub" || return 1
    done
    production[officers]=1 acting_officer=anna
    officer user remove --role so --yes
}

production_approvals() {
    production[approvals]=1
    officer approval policy --needed 2
}

production_recovery() {
    production[recovery]=1
    officer backup key --out "$recovery_secret"
}

# These running nodes lose their key files, one after the other. A node that is alone needs the shares at once.
production_shares() { # NAME...
    local name

    production[shares]=1
    officer cluster unlock-shares --need 2 --of 3 --out "$unlock_shares" &&
        officer cluster unlock-policy --members allow || return 1
    for name in "$@"; do
        node_control rekey "$name" --method member && node_stop "$name" && node_unlock_configure "$name" member &&
            node_start "$name" || return 1
        if [ $# -eq 1 ]; then node_unlock "$name"; else node_await_ready "$name" 30; fi || return 1
        rm "$(node_key_file "$name")"
    done
}

# Makes a cluster of one node with all settings, and the officers' client in FOLDER. The first node of a cluster
# begins with a key file.
node_init() { # NAME [FOLDER]
    local -x QUADHSM_CONFIG=$work/${2:-admin}/client.yaml
    local -a options=() members=()

    if production_has authority; then
        [ -e "$authority.crt" ] || authority_make || return 1
        options=(--ca-cert "$authority.crt" --ca-key "$authority.key")
    fi
    if grep -q '^  method: member' "$work/$1.yaml"; then
        members=("$1")
        node_unlock_configure "$1" file
    fi
    acting_officer=''
    node_start "$1" && node_control init "$1" --cluster test --admin admin --out "$work/${2:-admin}" \
        --password-file "$so_password" "${options[@]}" && node_await_ready "$1" || return 1
    ! production_has officers || production_officers || return 1
    ! production_has recovery || production_recovery || return 1
    ! production_has shares || production_shares "${members[@]}" || return 1
    ! production_has approvals || production_approvals
}

# ---- partitions

# A partition with all its roles.
partition_make() { # NAME
    officer partition create "$1" &&
        { ! production_has audit || officer partition rules "$1" --audit-required on; } &&
        officer role init --partition "$1" --role po --new-pin-file "$pins/po" &&
        patiently role init --partition "$1" --role co --pin-file "$pins/po" --new-pin-file "$pins/co" &&
        patiently role init --partition "$1" --role cu --pin-file "$pins/po" --new-pin-file "$pins/cu"
}
