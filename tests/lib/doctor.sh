# Reads the report of `quadhsm doctor`, and runs its cures as it prints them. Sourced by bash after cluster.sh, not run.
# shellcheck shell=bash disable=SC2154

# Succeeds if the checks that are not ok are exactly these, and the exit status fits.
doctor_finds() { # [CHECK=STATUS...]
    local status

    "$quadhsm" doctor --json >"$work/doctor.json"
    status=$?
    cat "$work/doctor.json"
    [ "$status" = $(($# > 0)) ] && python3 -c 'import json, sys
checks = json.load(sys.stdin)["checks"]
sys.exit([c["check"] + "=" + c["status"] for c in checks if c["status"] != "ok"] != sys.argv[1:])' "$@" <"$work/doctor.json"
}

# Prints a field of a check in the last report, such as unlock_key.alternative.commands.0.
doctor_field() { # PATH
    python3 -c 'import json, sys
value = {check["check"]: check for check in json.load(sys.stdin)["checks"]}
for key in sys.argv[1].split("."):
    value = value[int(key) if key.isdigit() else key]
print(value if isinstance(value, str) else "\n".join(value))' "$1" <"$work/doctor.json"
}

# Prints a command of the last report, with a value for its word in capitals.
cure_text() { # CHECK INDEX VALUE
    local command

    command=$(doctor_field "$1.commands.$2") && sed -E "s|\b[A-Z]+\b|$3|" <<<"$command"
}

# Runs that command, with further options.
cure() { # CHECK INDEX VALUE [OPTION...]
    local -a words

    read -ra words < <(cure_text "${@:1:3}") && "$quadhsm" "${words[@]:1}" "${@:4}"
}
