/* The scripts that `quadhsm deploy` runs on the hosts of gateways, in the manner of scripts.h. The
 * gateway's user owns its folder, so root reads and writes there only as that user. */
#ifndef QH_CLI_DEPLOY_GATEWAY_SCRIPTS_H
#define QH_CLI_DEPLOY_GATEWAY_SCRIPTS_H

#include "cli/deploy/scripts.h"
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

/* $certificate has a file for each port, between the lines "#port STEM" and "#port". */
#define GATEWAY_SCRIPT_PORTS                                                        \
    "stems=$(printf %s \"$certificate\" | sed -n 's/^#port \\([a-z]*\\)$/\\1/p')\n" \
    "part() { printf '%s\\n' \"$2\" | sed -n \"/^#port $1\\$/,/^#port\\$/{/^#port/!p}\"; }\n"

/* It prints the lines of DEPLOY_SCRIPT_LOOK. */
#define GATEWAY_SCRIPT_LOOK                                                                  \
    GATEWAY_SCRIPT_BEGIN GATEWAY_SCRIPT_PORTS                                                \
        "command -v dpkg-query >/dev/null && command -v systemctl >/dev/null ||\n"           \
        "    fail 'this is no Debian with systemd'\n" DEPLOY_SCRIPT_SHOW                     \
        "installed=$(dpkg-query -W -f '${db:Status-Abbrev} ${Version}' quadhsm-gateway |\n"  \
        "    sed -n 's/^.i[^ ]* *//p')\n"                                                    \
        "echo \"version=$installed\"\n"                                                      \
        "if [ -n \"$version\" ] && [ -n \"$installed\" ]; then\n"                            \
        "    ! dpkg --compare-versions \"$installed\" lt \"$version\" || echo compared=-1\n" \
        "    ! dpkg --compare-versions \"$installed\" gt \"$version\" || echo compared=1\n"  \
        "fi\n"                                                                               \
        "echo \"service=$(systemctl is-active quadhsm-gateway)\"\n"                          \
        "[ ! -e $home/client.yaml ] || echo data=yes\n"                                      \
        "[ ! -e $home/request.csr ] || echo request=yes\n"                                   \
        "for stem in $stems; do\n"                                                           \
        "    part $stem \"$certificate\" | own cmp -s - $home/$stem.crt ||\n"                \
        "        { echo certificate=other; break; }\n"                                       \
        "done\n"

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

/* $wanted is empty if the configuration stays. The keys of $certificate come on standard input, in
 * the same form. $action is restart or reload. A gateway that runs goes on if the new files are
 * wrong. */
#define GATEWAY_SCRIPT_START                                                             \
    GATEWAY_SCRIPT_BEGIN GATEWAY_SCRIPT_PORTS DEPLOY_SCRIPT_REPLACE                      \
        "keys=$(cat)\n"                                                                  \
        "[ -d ${file%/*} ] || mkdir -m 755 ${file%/*} || exit\n"                         \
        "new=$(mktemp $file.XXXXXX) && chmod 644 \"$new\" || exit\n"                     \
        "trap 'rm -f \"$new\" $home/next-*' EXIT\n"                                      \
        "for stem in $stems; do\n"                                                       \
        "    part $stem \"$keys\" | put next-$stem.key || exit\n"                        \
        "    part $stem \"$certificate\" | put next-$stem.crt || exit\n"                 \
        "done\n"                                                                         \
        "if [ -n \"$wanted\" ]; then\n"                                                  \
        "    printf %s \"$wanted\" | sed -E \"s#^  (certificate|key|client_authority): " \
        "$home/#&next-#\" "                                                              \
        ">\"$new\"\n"                                                                    \
        "    own quadhsm-gateway --config \"$new\" --check >/dev/null || exit\n"         \
        "    replace\n"                                                                  \
        "fi\n"                                                                           \
        "for stem in $stems; do\n"                                                       \
        "    [ $stem = " DEPLOY_GATEWAY_CLIENTS_STEM " ] ||\n"                           \
        "        own mv -f $home/next-$stem.key $home/$stem.key || exit\n"               \
        "    own mv -f $home/next-$stem.crt $home/$stem.crt || exit\n"                   \
        "done\n"                                                                         \
        "start() { systemctl $action quadhsm-gateway </dev/null >/dev/null 2>&1; }\n"    \
        "finish quadhsm-gateway\n"

#endif
