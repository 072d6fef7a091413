# shellcheck shell=sh
# What the scripts for gateways share.
. ./base.sh

file=/etc/quadhsm/gateway.yaml # GATEWAY_CONFIG_PATH
home=/var/lib/quadhsm-gateway  # DEPLOY_GATEWAY_HOME

cd / || exit
umask 077

# The gateway's user owns its folder, so root reads and writes there only as that user.
as_gateway() { # COMMAND...
    runuser -u quadhsm-gateway -- "$@"
}

make_gateway_lock() {
    [ -d "${file%/*}" ] || mkdir -m 755 "${file%/*}" || exit
    make_lock
}

# Writes standard input to a file in the gateway's folder.
put() { # NAME
    as_gateway sh -c 'cat >"$1.new" && mv -f "$1.new" "$1"' sh "$home/$1"
}

# Is standard input the same as a file in that folder? Not every system has cmp.
is_stored() { # NAME
    [ "$(sha256sum)" = "$(as_gateway cat "$home/$1" </dev/null 2>/dev/null | sha256sum)" ]
}

# A bundle has a file for each port, between the lines "#port STEM" and "#port".
bundle_stems() { # BUNDLE
    printf %s "$1" | sed -n 's/^#port \([a-z]*\)$/\1/p'
}

bundle_file() { # BUNDLE STEM
    printf '%s\n' "$1" | sed -n "/^#port $2\$/,/^#port\$/{/^#port/!p}"
}
