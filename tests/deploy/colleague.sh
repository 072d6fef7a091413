# A reseal after a theft that a colleague finishes. Sourced by bash after operator.sh, not run.
# shellcheck shell=bash disable=SC2034,SC2154

theft=(reseal "${recovery[@]}" --stolen gamma --grace 1h --yes)

machine_keep() { cp "$work/admin/ca.crt" "$work/first-ca.crt" && mkdir "$work/lost"; }

# Leaves what a colleague has: the deploy file, the administrator's client as it was handed out, and the officers' keys.
machine_lose() {
    find "$work" -maxdepth 1 \( -name 'reseal-[0-9]*' -o -name stolen-hosts \) -exec mv -t "$(mktemp -d "$work/lost/XXXXXX")" {} + &&
        cp "$work/first-ca.crt" "$work/admin/ca.crt"
}

# The secret opens a new backup, and proves that it is of this cluster.
opens_backups() { # FILE
    rm -f "$work/now.qhbackup" && "$quadhsm" backup create "$work/now.qhbackup" &&
        "$quadhsm" backup verify "$work/now.qhbackup" --recovery "$1"
}

# The hosts are alpha, beta, gamma and gate1.
colleague_finishes() {
    run cluster_deploy
    run shop_prepare
    run machine_keep
    run signer_start
    given_leader alpha
    host_off gamma

    check_refused "the removal waits for the officers" 1 approval deploy "${theft[@]}"
    run officers_sign
    check_refused "so does the join after the restore" 1 'done: .*restore the resealed' deploy "${theft[@]}"
    run machine_lose
    login=(--user ben --user-key "$work/ben.key")

    check_refused "the colleague sees the job" 1 '^note: the reseal after a theft that anna.*--continue' deploy status
    check_refused "and restarts no node meanwhile" 1 'is unfinished' deploy restart --yes
    check_refused "nor rebuilds the stolen host" 1 stolen deploy replace gamma --yes
    check_refused "the plan says what becomes of the secrets" 2 'make the new secrets anew.*one file' deploy reseal --continue
    check "the colleague finishes it without a file" with_officers deploy reseal --continue --yes
    nodes=(alpha beta)
    check "the cluster is as the file says" soon is_whole
    check "no signature has failed" signer_is_content
    check "earlier tokens and ciphertexts work" programs_work
    check "the colleague has the recovery secret" opens_backups "$work/reseal-1/new/recovery.txt"
    check "the lost one is void" not opens_backups "$work"/lost/*/reseal-1/new/recovery.txt
    check "the cluster knows that they are handed out" prints_no 'pending": true' "$quadhsm" cluster status --json
    check "and that gamma is stolen" prints gamma "$quadhsm" cluster stolen

    run mv "$work/reseal-1" "$work/colleague"
    run cp -a "$work/colleague" "$work/reseal-2"
    run rm "$work/reseal-2/new/recovery.txt"
    check "a copy of the folder is not called void, though a sheet is with its keeper" prints_no void deploy reseal --continue --yes
    run rm -r "$work/reseal-2"
    run cp -a "$work"/lost/*/reseal-1 "$work/reseal-2"
    check "the first machine returns, and learns that its secrets are void" prints 'reseal-2/new/recovery.txt is void' deploy reseal --continue --yes
    run mv "$work/colleague" "$work/reseal-1"
}
