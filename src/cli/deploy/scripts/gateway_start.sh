# shellcheck shell=sh
# Configures a gateway, and starts it. A gateway that runs goes on if the new files are wrong, and one that does not
# start gets its old files back. A bundle with the certificates' keys comes on standard input.
: "${wanted?}"      # the new configuration, or empty
: "${certificate?}" # a bundle of new certificates, or empty
: "${action?}"      # for systemctl
. ./lib/gateway.sh
. ./lib/replace.sh

keys=$(cat)
stems=$(bundle_stems "$certificate")
names=$(for stem in $stems; do echo "$stem.key $stem.crt"; done)

stage_certificates() {
    for stem in $stems; do
        bundle_file "$keys" "$stem" | put "next-$stem.key" || exit
        bundle_file "$certificate" "$stem" | put "next-$stem.crt" || exit
    done
}

# Checks a copy of the configuration that names the staged files.
check_staged() {
    any_stem=$(printf %s "$stems" | tr '\n' '|')
    if [ -n "$wanted" ]; then printf %s "$wanted"; else cat "$file"; fi |
        sed -E "/^log:/d; s#($home/)(($any_stem)[.](crt|key)([^.[:alnum:]_-]|\$))#\\1next-\\2#g" >"$trial"
    said=$(as_gateway quadhsm-gateway --config "$trial" --check 2>&1) || fail "$said"
}

replace_certificates() {
    for name in $names; do
        [ "$name" != clients.key ] || continue # DEPLOY_GATEWAY_CLIENTS_STEM has no key.
        as_gateway ln -f "$home/$name" "$home/next-old-$name" 2>/dev/null
        as_gateway mv -f "$home/next-$name" "$home/$name" || exit
    done
}

start_gateway() {
    systemctl "$action" quadhsm-gateway </dev/null >/dev/null 2>&1 && return
    for name in $names; do
        as_gateway mv -f "$home/next-old-$name" "$home/$name" 2>/dev/null
    done
    false
}

make_gateway_lock
trial=$(mktemp "$file.XXXXXX") && chmod 644 "$trial" || exit
trap 'rm -f "$trial" "$home"/next-*' EXIT

stage_certificates
[ -z "$stems$wanted" ] || check_staged
[ -z "$wanted" ] || replace_configuration
replace_certificates
start_or_go_back start_gateway quadhsm-gateway
rm -f "$home/unstarted"
