#!/bin/bash
# Every command that logs in takes named users. The commands run in a cluster without shared passwords and PINs, where
# officers approve everything. Each command uses the next kind of login: a password, a key with a passphrase, a key
# without one, a key in a token. QH_LOGIN_SHIFT=1, 2 or 3 gives each command another kind. Ends with
# "N passed, N failed".
# shellcheck disable=SC2317 # check calls the functions
set -u
# shellcheck source=tests/lib/production.sh
. "$(dirname "$0")/../lib/production.sh"
need openssl
production_without shares # the scenario makes them with one of its logins
softhsm=/usr/lib/softhsm/libsofthsm2.so
secret=$work/secret
printf 'a secret of the users' >"$secret"

# ---- the options

commands() {
    "$quadhsm" help --all | awk '$1 == "quadhsm" { print $2, ($3 ~ /^[a-z]/ ? $3 : "") }'
}

# A command cannot log in without an option for the file of a password or PIN.
all_take_users() {
    local command help option count=0

    while read -r command; do
        case $command in
        'node init') continue ;;                   # sets the first password
        'role passwd' | 'user passwd') continue ;; # change the secret that they are given
        esac
        # shellcheck disable=SC2086 # a group and a name
        help=$("$quadhsm" $command --help) || return 1
        grep -qE '^ +--(password|pin)-file ' <<<"$help" || continue
        for option in user user-key user-module; do
            grep -qE "^ +--$option " <<<"$help" || { echo "$command lacks --$option" && return 1; }
        done
        count=$((count + 1))
    done < <(commands)
    [ "$count" -ge 50 ]
}

# ---- the kinds of login

kinds=(password sealed plain)
declare -A key_of=([sealed]=$work/sealed.pem [plain]=$work/plain.pem [token]='pkcs11:token=people;object=login')
turn=${QH_LOGIN_SHIFT:-0}

make_token() {
    mkdir "$work/tokens" &&
        printf 'directories.tokendir = %s/tokens\nlog.level = ERROR\n' "$work" >"$work/softhsm.conf" &&
        softhsm2-util --init-token --free --label people --pin "$(cat "$secret")" --so-pin 123456 &&
        openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out "$work/token.pem" &&
        softhsm2-util --import "$work/token.pem" --token people --label login --id 01 --pin "$(cat "$secret")"
}

# Sets $login to the options of the next kind. Each role has a user ROLE-KIND of each kind.
next_login() { # ROLE FILE-OPTION
    local kind=${kinds[turn++ % ${#kinds[@]}]}

    login=(--user "$1-$kind")
    [ "$kind" = password ] || login+=(--user-key "${key_of[$kind]}")
    [ "$kind" = plain ] || login+=("$2" "$secret")
    [ "$kind" != token ] || login+=(--user-module "$softhsm")
}
so() { # ARGUMENT...
    next_login so --password-file
    approved "$quadhsm" "$@" "${login[@]}"
}
in_partition() { # ROLE ARGUMENT...
    next_login "$1" --pin-file
    approved "$quadhsm" "${@:2}" "${login[@]}"
}
po() { in_partition po "$@"; }
co() { in_partition co "$@"; }

add_users() { # ROLE COMMAND...: the command adds a user
    local kind

    for kind in "${kinds[@]}"; do
        case $kind in
        password) "${@:2}" "$1-$kind" --role "$1" --new-password-file "$secret" ;;
        *) "${@:2}" "$1-$kind" --role "$1" --key "$work/$kind.pub" ;;
        esac || return 1
    done
}
does() { # LOGIN ARGUMENT...
    check "$2 $3" "$@"
}
token_flags() {
    QUADHSM_CONFIG=$work/shop/client.yaml pkcs11-tool --module "$bin/.libs/libquadhsm-pkcs11.so" --list-token-slots |
        grep -A3 'label *: apps'
}
unsigned() { # The ids of the approvals that nobody has signed.
    "$quadhsm" approval list | awk '$2 == 0 { print $1 }'
}
# The approval of a restore stays for the rest of its login.
nothing_waits() {
    prints . "$quadhsm" approval list && ! grep -v 'nothing waits\|^ *id \|allows in one login: restore ' "$work/printed"
}

check "each command that logs in takes named users" all_take_users

run openssl genpkey -algorithm ed25519 -out "$work/plain.pem"
run openssl genpkey -algorithm ed25519 -aes256 -pass "file:$secret" -out "$work/sealed.pem"
if [ -r "$softhsm" ] && command -v softhsm2-util >/dev/null; then
    export SOFTHSM2_CONF=$work/softhsm.conf
    run make_token
    kinds+=(token)
else
    skip_part "logins with a key in a token" "SoftHSM is not installed"
fi
for kind in "${kinds[@]:1}"; do
    run openssl pkey -in "$work/$kind.pem" -passin "file:$secret" -pubout -out "$work/$kind.pub"
done
run cluster_single
run add_users so officer user add
apps=(--partition apps)

# ---- a partition with named users only

does so partition create apps --claimable
check "the security officer adds users of po" add_users po so user add "${apps[@]}"
check "they add users of co" add_users co po user add "${apps[@]}"
check "the list shows that po and co can log in" prints 'apps .* ready +ready +no PIN' "$quadhsm" partition list
check_refused "a partition with an officer cannot be claimed" 4 'named users and no shared PIN' \
    "$quadhsm" partition init apps --pin-file "$pins/po" --yes
check_refused "a login as co without a name is told what to do" 4 'log in with --user NAME, or set user:' key list
check_refused "so is a change of the shared password" 4 'quadhsm user passwd' \
    "$quadhsm" role passwd --role so --pin-file "$so_password" --new-pin-file "$so_password" --yes
run so partition create left --claimable
run so user add gone --role po --partition left --new-password-file "$secret"
run so user remove gone --role po --partition left --yes
check_refused "nor can it be claimed when its officer has left" 4 'security officer sets one' \
    "$quadhsm" partition init left --pin-file "$pins/po" --yes
for kind in "${kinds[@]}"; do
    check "a user of po lists the users of co" prints co-plain po user list "${apps[@]}"
done
{ cat "$QUADHSM_CONFIG" && echo 'user: co-password'; } >"$work/admin/user.yaml"
history=("${apps[@]}" --config "$work/admin/user.yaml" --pin-file "$secret")
check "quadhsm-history logs in as the configured user" "$bin/quadhsm-history" clean "${history[@]}"
check_refused "and then tests no shared PIN" 1 'configuration without user:' "$bin/quadhsm-history" run \
    "${history[@]}" --seconds 1 --po-pin-file "$pins/po" --cu-pin-file "$pins/cu" --out "$work/history"

# ---- keys

does so backup keep 1d
does co key generate "${apps[@]}" --type ec:P-256 --label first --extractable
does co key generate "${apps[@]}" --type ec:P-256 --label guarded --approval
does co key import "${apps[@]}" --label imported "$work/plain.pem"
does co key list "${apps[@]}"
does co key show "${apps[@]}" first
does co key sign "${apps[@]}" first --in "$secret" --out "$work/first.sig"
does co key verify "${apps[@]}" first --in "$secret" --signature "$work/first.sig"
does co key public "${apps[@]}" first
does co key request "${apps[@]}" first
does co key wrapping-key "${apps[@]}" --out "$work/wrapping.pem"
does co key export "${apps[@]}" --label first --wrapped --wrapping-key "$work/wrapping.pem" --out "$work/first.wrapped"
run "$quadhsm" cluster backup "$work/backup"
does co key destroy "${apps[@]}" first --yes
does po key deleted "${apps[@]}"
does po key undelete "${apps[@]}" first
run co key destroy "${apps[@]}" first --yes
does po key purge "${apps[@]}" first --yes
does so backup restore-key "$work/backup" "${apps[@]}" first --recovery "$recovery_secret"
does co zeroize key "${apps[@]}" imported --yes
check "nothing waits: each command has used its approval" nothing_waits
does co approval ask "${apps[@]}" --label guarded
does so approval cancel "$(unsigned)"
guarded=(key sign guarded "${apps[@]}" --user co-password --pin-file "$secret" --in "$quadhsm" --out "$work/guarded.sig")
run co approval ask "${apps[@]}" --label guarded --uses 1
run approval_give "$(unsigned)"
check "one approved use signs a file of more than 1 MiB" "$quadhsm" "${guarded[@]}"
check_refused "the next signature is told to ask" 1 'approval ask' "$quadhsm" "${guarded[@]}"

# ---- roles and users

does po role init "${apps[@]}" --role cu --new-pin-file "$pins/cu"
if command -v pkcs11-tool >/dev/null; then
    run so client enroll shop --out "$work/shop"
    run so client grant shop "${apps[@]}" --role cu --yes
    run po user add shop "${apps[@]}" --role cu --new-password-file "$secret"
    for _ in {1..10}; do
        run fails_with 4 "wrong PIN" key list --role cu --config "$work/shop/client.yaml"
    done
    check "the token's flags show that the shared PIN is locked" prints 'user PIN locked' token_flags
    echo 'user: shop' >>"$work/shop/client.yaml"
    check "that does not concern an application with a user" prints 'initialized, readonly, other' token_flags
else
    skip_part "the token's flags" "pkcs11-tool is not installed"
fi
does po role unlock "${apps[@]}" --role cu
does so role unlock "${apps[@]}" --role po
does po user unlock co-password "${apps[@]}" --role co
does po user reset co-password "${apps[@]}" --role co --new-password-file "$secret"
does so user reset ben --role so --new-password-file "$secret"
does so user list
does po partition rules apps --role po --rsa-min 3072
does so partition rules apps --rsa-min none
does so partition policy apps --export clear

# ---- the cluster

does so client enroll www --out "$work/www"
does so client deny www "${apps[@]}" --role po --yes
does so client grant www "${apps[@]}" --role po --yes
does so client renew www --dir "$work/www" --control "$(socket alpha)"
does so client revoke www --yes
does so cluster status
does so cluster token
does so cluster monitor off
does so cluster unlock-shares --need 2 --of 3 --out "$work/shares"
does so cluster unlock-policy --members allow
does so node undrain alpha
does so audit list
does so audit key
does so audit export "$work/trail"

# ---- the end of a partition

does po partition init apps --yes
check "the partition is empty, and only po can log in" prints 'apps .* 0 +ready +no PIN +no PIN' \
    "$quadhsm" partition list
check "the trail names the partition's officer" prints 'po-[a-z]+ at admin \(po\) +partition_init' so audit list
does so partition delete apps --yes
does so partition undelete apps
run so partition delete apps --yes
does so partition purge apps --yes
does so backup restore-partition "$work/backup" apps --recovery "$recovery_secret" --yes
does so zeroize partition apps --confirm apps
does so backup key --replace --out "$work/recovery"
does so approval policy --needed 2 --for delete
check "nothing waits at the end" nothing_waits
does so zeroize cluster --confirm test
finish
