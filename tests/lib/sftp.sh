# A real SFTP server for rclone, in a scenario that has a network of its own. Sourced by bash after scenario.sh, not run.
# shellcheck shell=bash disable=SC2154
PATH=$PATH:/usr/sbin
need rclone ssh-keygen sshd unshare
sftp_host=127.0.0.22

# Serves $work/vault to root with the key $work/.ssh/vault, and denies these requests of the protocol.
sftp_serve() { # [REQUEST,...]
    local keys=$work/.ssh

    if [ ! -d "$keys" ]; then
        mkdir -p "$keys" "$work/vault" && ssh-keygen -q -t ed25519 -N '' -f "$keys/host" &&
            ssh-keygen -q -t ed25519 -N '' -f "$keys/vault" && echo "$sftp_host $(<"$keys/host.pub")" >"$keys/known_hosts" || return
    fi
    ! process_runs sftp || process_stop sftp
    printf '%s\n' "ListenAddress $sftp_host" "HostKey $keys/host" "AuthorizedKeysFile $keys/vault.pub" 'StrictModes no' \
        'UsePAM no' 'PidFile none' 'LogLevel ERROR' 'Subsystem sftp internal-sftp' \
        "ForceCommand internal-sftp -d $work/vault ${1:+-P $1}" >"$keys/sshd_config"
    # shellcheck disable=SC2016 # the inner shell expands it
    process_start sftp unshare --mount sh -c 'mount -t tmpfs -o mode=755 none /run && mkdir -m 755 /run/sshd && exec "$@"' - \
        "$(command -v sshd)" -D -e -f "$keys/sshd_config"
    process_soon sftp listens "$sftp_host" 22
}
