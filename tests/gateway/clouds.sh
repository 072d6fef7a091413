# The ports for AWS and Azure on a test gateway. Sourced by bash after production.sh or wan.sh, not run.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=tests/gateway/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

export XKS_API=https://$host:8443/$partition/kms/xks/v1 AZURE_API=https://$host:8444/$partition

# Prints the section of the gateway's configuration.
cloud_section() { # xks|azure PORT DEADLINE_MS
    printf '%s:\n  listen: %s:%s\n  certificate: transit.crt\n  key: transit.key\n  deadline_ms: %s\n' "$1" "$host" "$2" "$3"
}

cloud_user() { # NAME
    "$quadhsm" user add "$1" --role cu --partition "$partition" --gateway gateway --pin-file "$pins/po"
}

# Writes ID:SECRET to $work/NAME.access.
cloud_access_key() { # NAME USER [OPTION...]
    gateway_credential add "$2" --role cu --access-key "${@:3}" >"$work/$1.access"
}

# Prints the body of the answer, and then its status on a line of its own.
xks_ask() { # ACCESS-KEY PATH [MEMBERS [CURL-OPTION...]]
    curl -sS --cacert "$work/web.crt" --aws-sigv4 aws:amz:eu-west-1:kms-xks-proxy --user "$(cat "$work/$1.access")" \
        -H Content-Type:application/json -w '\nstatus %{http_code}\n' "${@:4}" "$XKS_API/$2" \
        --data "{\"requestMetadata\": {\"kmsOperation\": \"Test\", \"kmsRequestId\": \"by-curl\"}${3:+, $3}}"
}

# Succeeds if the answer has this status and its body matches.
xks_answers() { # STATUS PATTERN ACCESS-KEY PATH [MEMBERS [CURL-OPTION...]]
    prints "^status $1\$" xks_ask "${@:3}" && { grep -Eq -- "$2" "$work/printed" || ! cat "$work/printed"; }
}
