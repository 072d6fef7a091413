/* The scripts that `quadhsm deploy` runs on the hosts of gateways, in the manner of scripts.h. The
 * gateway's user owns its folder, so root reads and writes there only as that user. */
#ifndef QH_CLI_DEPLOY_GATEWAY_SCRIPTS_H
#define QH_CLI_DEPLOY_GATEWAY_SCRIPTS_H

#include "config/deploy_config.h"

#define GATEWAY_SCRIPT_BEGIN                                                                  \
    "set -u\n"                                                                                \
    "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin\n"                                    \
    "fail() { echo \"$1\" >&2; exit 1; }\n"                                                   \
    "[ \"$(id -u)\" = 0 ] || fail 'only root can do this: write user: root, or sudo: true'\n" \
    "cd / && umask 077\n"                                                                     \
    "file=" GATEWAY_CONFIG_PATH " home=" DEPLOY_GATEWAY_HOME "\n"                             \
    "own() { runuser -u quadhsm-gateway -- \"$@\"; }\n"                                       \
    "put() { own sh -c 'cat >\"$1.new\" && mv -f \"$1.new\" \"$1\"' sh \"$home/$1\" || exit; }\n"

/* It prints the lines of DEPLOY_SCRIPT_LOOK. $wanted is the configuration, and $certificate the
 * server's certificate, or empty. */
#define GATEWAY_SCRIPT_LOOK                                                                   \
    GATEWAY_SCRIPT_BEGIN                                                                      \
    "command -v dpkg-query >/dev/null && command -v systemctl >/dev/null ||\n"                \
    "    fail 'this is no Debian with systemd'\n"                                             \
    "if [ ! -e $file ]; then echo config=none\n"                                              \
    "elif printf %s \"$wanted\" | cmp -s - $file; then echo config=same\n"                    \
    "elif head -n 1 $file | grep -qxF -- \"$mark\"; then echo config=old\n"                   \
    "else echo config=foreign; fi\n"                                                          \
    "installed=$(dpkg-query -W -f '${db:Status-Abbrev} ${Version}' quadhsm-gateway |\n"       \
    "    sed -n 's/^.i[^ ]* *//p')\n"                                                         \
    "echo \"version=$installed\"\n"                                                           \
    "if [ -n \"$version\" ] && [ -n \"$installed\" ]; then\n"                                 \
    "    ! dpkg --compare-versions \"$installed\" lt \"$version\" || echo compared=-1\n"      \
    "    ! dpkg --compare-versions \"$installed\" gt \"$version\" || echo compared=1\n"       \
    "fi\n"                                                                                    \
    "echo \"service=$(systemctl is-active quadhsm-gateway)\"\n"                               \
    "[ ! -e $home/client.yaml ] || echo data=yes\n"                                           \
    "[ ! -e $home/request.csr ] || echo request=yes\n"                                        \
    "[ -z \"$certificate\" ] || printf %s \"$certificate\" | own cmp -s - $home/tls.crt ||\n" \
    "    echo certificate=other\n"

/* Print a request for the client $name. It stays the same, because officers approve its hash. */
#define GATEWAY_SCRIPT_REQUEST                                                                    \
    GATEWAY_SCRIPT_BEGIN                                                                          \
    "[ -s $home/request.csr ] ||\n"                                                               \
    "    own quadhsm client request --dir $home --out $home/request.csr -- \"$name\" >/dev/null " \
    "||\n"                                                                                        \
    "    exit\n"                                                                                  \
    "own cat $home/request.csr\n"

/* client.yaml comes last, because it shows that the client is complete. */
#define GATEWAY_SCRIPT_CLIENT                              \
    GATEWAY_SCRIPT_BEGIN                                   \
    "printf %s \"$ca\" | put ca.crt &&\n"                  \
    "    printf %s \"$certificate\" | put client.crt &&\n" \
    "    printf %s \"$client\" | put client.yaml\n"

/* $wanted is empty if the configuration stays. The key of $certificate comes on standard input.
 * $action is restart or reload. A gateway that runs goes on if the new files are wrong. */
#define GATEWAY_SCRIPT_START                                                                     \
    GATEWAY_SCRIPT_BEGIN                                                                         \
    "if [ -n \"$certificate\" ]; then\n"                                                         \
    "    put next.key && printf %s \"$certificate\" | put next.crt || exit\n"                    \
    "fi\n"                                                                                       \
    "[ -d ${file%/*} ] || mkdir -m 755 ${file%/*} || exit\n"                                     \
    "new=$(mktemp $file.XXXXXX) && chmod 644 \"$new\" || exit\n"                                 \
    "trap 'rm -f \"$new\" $home/next.key $home/next.crt' EXIT\n"                                 \
    "if [ -n \"$wanted\" ]; then\n"                                                              \
    "    printf %s \"$wanted\" | sed \"s|$home/tls[.]|$home/next.|\" >\"$new\"\n"                \
    "    own quadhsm-gateway --config \"$new\" --check >/dev/null || exit\n"                     \
    "    printf %s \"$wanted\" >\"$new\" && mv -fT \"$new\" $file || exit\n"                     \
    "fi\n"                                                                                       \
    "[ -z \"$certificate\" ] ||\n"                                                               \
    "    { own mv -f $home/next.key $home/tls.key && own mv -f $home/next.crt $home/tls.crt; } " \
    "||\n"                                                                                       \
    "    exit\n"                                                                                 \
    "systemctl \"$action\" quadhsm-gateway </dev/null 2>/dev/null ||\n"                          \
    "    fail \"its log ends with\n"                                                             \
    "$(journalctl --identifier=quadhsm-gateway --lines=4 --output=cat --no-pager)\"\n"

#endif
