# shellcheck shell=sh
# Prints the state of a gateway's host as lines NAME=VALUE, like look.sh. It changes nothing.
: "${version?}"     # of the operator's packages, or empty
: "${certificate?}" # a bundle of the certificates that the gateway should have
. ./lib/gateway.sh
. ./lib/show.sh

show_configuration "$file"
show_package quadhsm-gateway "$version"
show_service quadhsm-gateway

[ ! -e "$home/client.yaml" ] || echo data=yes
[ ! -e "$home/request.csr" ] || echo request=yes
[ ! -e "$home/unstarted" ] || echo unstarted=yes
as_gateway quadhsm-gateway --config "$file" --check >/dev/null 2>&1 || echo wrong=yes

for stem in $(bundle_stems "$certificate"); do
    if ! bundle_file "$certificate" "$stem" | is_stored "$stem.crt"; then
        echo certificate=other
        break
    fi
done
