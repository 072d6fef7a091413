/* The scripts that `quadhsm deploy` runs on hosts, as root in Debian's shell. Variables are put
 * before the script (ssh.h), and data comes on standard input. */
#ifndef QH_CLI_DEPLOY_SCRIPTS_H
#define QH_CLI_DEPLOY_SCRIPTS_H

/* Print $file, and the copy of what was last written there, for edits.h. */
#define DEPLOY_SCRIPT_SHOW                                                        \
    "[ ! -e $file ] || { sed 's/^/present=/' $file; printf '\\npresent=\\n'; }\n" \
    "[ ! -e $file.applied ] || { sed 's/^/applied=/' $file.applied; echo; }\n"

/* replace() writes $wanted to $file. finish() runs the function start() of the script, and puts the
 * old file back if that fails. It prints last, because its caller may have been killed. */
#define DEPLOY_SCRIPT_REPLACE                                                                   \
    "old=\n"                                                                                    \
    "replace() {\n"                                                                             \
    "    [ ! -e $file ] || { cp -p $file $file.old && old=yes; } || exit\n"                     \
    "    printf %s \"$wanted\" >$file.new && chmod 644 $file.new && mv -fT $file.new $file || " \
    "exit\n"                                                                                    \
    "}\n"                                                                                       \
    "finish() {\n"                                                                              \
    "    if start; then\n"                                                                      \
    "        [ -z \"$wanted\" ] || cp -p $file $file.applied\n"                                 \
    "        exit\n"                                                                            \
    "    fi\n"                                                                                  \
    "    log=$(journalctl --identifier=$1 --lines=4 --output=cat --no-pager)\n"                 \
    "    back=\n"                                                                               \
    "    if [ -n \"$old\" ] && mv -fT $file.old $file; then\n"                                  \
    "        back='; its former configuration is back'\n"                                       \
    "        ! start || back=\"$back, and it runs again\"\n"                                    \
    "    fi\n"                                                                                  \
    "    printf '%s does not start%s. Its log ended with\\n%s\\n' $1 \"$back\" \"$log\" >&2\n"  \
    "    exit 1\n"                                                                              \
    "}\n"

/* $version is that of the packages here, or empty. */
#define DEPLOY_SCRIPT_LOOK                                                                       \
    "set -u\n"                                                                                   \
    "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin\n"                                       \
    "fail() { echo \"$1\" >&2; exit 1; }\n"                                                      \
    "[ \"$(id -u)\" = 0 ] || fail 'only root can do this: write user: root, or sudo: true'\n"    \
    "command -v dpkg-query >/dev/null && command -v systemctl >/dev/null ||\n"                   \
    "    fail 'this is no Debian with systemd'\n"                                                \
    "file=/etc/quadhsm/node.yaml\n" DEPLOY_SCRIPT_SHOW                                           \
    "installed=$(dpkg-query -W -f '${db:Status-Abbrev} ${Version}' quadhsm-node 2>/dev/null |\n" \
    "    sed -n 's/^.i[^ ]* *//p')\n"                                                            \
    "compared=0\n"                                                                               \
    "if [ -n \"$version\" ] && [ -n \"$installed\" ]; then\n"                                    \
    "    dpkg --compare-versions \"$installed\" lt \"$version\" && compared=-1\n"                \
    "    dpkg --compare-versions \"$installed\" gt \"$version\" && compared=1\n"                 \
    "fi\n"                                                                                       \
    "pid=$(systemctl show --property=MainPID --value quadhsmd 2>/dev/null)\n"                    \
    "former=no\n"                                                                                \
    "case $(readlink \"/proc/${pid:-0}/exe\") in *' (deleted)') former=yes ;; esac\n"            \
    "echo \"timer=$(systemctl is-enabled quadhsm-backup.timer 2>/dev/null)\"\n"                  \
    "echo \"version=$installed\"\n"                                                              \
    "echo \"compared=$compared\"\n"                                                              \
    "echo \"service=$(systemctl is-active quadhsmd 2>/dev/null)\"\n"                             \
    "echo \"former=$former\"\n"                                                                  \
    "[ ! -e /var/lib/quadhsm/identity ] || echo data=yes\n"                                      \
    "[ ! -x /usr/bin/quadhsm-chaos ] || echo chaos=yes\n"                                        \
    "[ -z \"$installed\" ] || { echo status=; quadhsm node status --json 2>/dev/null; }\n"       \
    "exit 0\n"

/* $files has names and sizes, and $back, $chaos and $gateway are yes or no. The files come on
 * standard input. quadhsm and quadhsm-node are always installed, quadhsm-chaos if $chaos says so,
 * and each package where it already is. quadhsm-chaos is removed if the files lack it, because it
 * needs the quadhsm of its own build. With $gateway, quadhsm-gateway takes the place of
 * quadhsm-node, and is the only package if the host has a node. */
#define DEPLOY_SCRIPT_INSTALL                                                                     \
    "set -eu\n"                                                                                   \
    "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive\n"         \
    "folder=$(mktemp -d /var/tmp/quadhsm.XXXXXX)\n"                                               \
    "trap 'rm -rf \"$folder\"' EXIT\n"                                                            \
    "trap 'exit 1' HUP INT TERM\n"                                                                \
    "chmod 755 \"$folder\"\n"                                                                     \
    "is_installed() {\n"                                                                          \
    "    case $(dpkg-query -W -f '${db:Status-Abbrev}' \"$1\" 2>/dev/null) in ?i*) ;; *) false "  \
    ";; esac\n"                                                                                   \
    "}\n"                                                                                         \
    "role=node chosen=\n"                                                                         \
    "[ \"$gateway\" = no ] || { is_installed quadhsm-node && role=guest || role=gateway; }\n"     \
    "set -- $files\n"                                                                             \
    "while [ $# -gt 0 ]; do\n"                                                                    \
    "    head -c \"$2\" >\"$folder/$1\"\n"                                                        \
    "    [ \"$(stat -c %s \"$folder/$1\")\" = \"$2\" ] || { echo \"$1 did not arrive whole\" "    \
    ">&2; exit 1; }\n"                                                                            \
    "    case ${1%%_*}:$chaos:$role in\n"                                                         \
    "    quadhsm-gateway:*:gateway | quadhsm-gateway:*:guest) chosen=\"$chosen $folder/$1\" ;;\n" \
    "    *:guest | quadhsm-node:*:gateway) ;;\n"                                                  \
    "    quadhsm:* | quadhsm-node:* | quadhsm-chaos:yes:node) chosen=\"$chosen $folder/$1\" ;;\n" \
    "    *) ! is_installed \"${1%%_*}\" || chosen=\"$chosen $folder/$1\" ;;\n"                    \
    "    esac\n"                                                                                  \
    "    shift 2\n"                                                                               \
    "done\n"                                                                                      \
    "case $role$chosen in guest* | */quadhsm-chaos_*) ;; *)\n"                                    \
    "    ! is_installed quadhsm-chaos || chosen=\"$chosen quadhsm-chaos-\"\n"                     \
    "esac\n"                                                                                      \
    "options='-q -y --no-install-recommends -o DPkg::Lock::Timeout=120'\n"                        \
    "[ \"$back\" = no ] || options=\"$options --allow-downgrades\"\n"                             \
    "install() { apt-get $options install $chosen </dev/null >>\"$folder/log\" 2>&1; }\n"         \
    "case $(dpkg-query -W -f '${db:Status-Status} ' 'quadhsm*' 2>/dev/null) in\n"                 \
    "*half* | *unpacked*) dpkg --configure -a </dev/null >>\"$folder/log\" 2>&1 ;;\n"             \
    "esac\n"                                                                                      \
    "install || { apt-get -q update </dev/null >>\"$folder/log\" 2>&1 && install; } || {\n"       \
    "    tail -n 12 \"$folder/log\" >&2\n"                                                        \
    "    exit 1\n"                                                                                \
    "}\n"

/* $wanted is the new configuration, or empty. $key is its key file, or empty. With $rekey, the
 * running node is first sealed for that method. The unit lets the node write only below
 * /etc/quadhsm, so root makes a key file elsewhere, but never in place of one that was lost. */
#define DEPLOY_SCRIPT_START                                                                      \
    "set -u\n"                                                                                   \
    "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin\n"                                       \
    "file=/etc/quadhsm/node.yaml\n" DEPLOY_SCRIPT_REPLACE "start() {\n"                          \
    "    systemctl restart quadhsmd </dev/null >/dev/null 2>&1 || return\n"                      \
    "    tries=0\n"                                                                              \
    "    until quadhsm node status >/dev/null 2>&1; do\n"                                        \
    "        tries=$((tries + 1))\n"                                                             \
    "        [ $tries -lt 150 ] || return\n"                                                     \
    "        sleep 0.2\n"                                                                        \
    "    done\n"                                                                                 \
    "}\n"                                                                                        \
    "case ${key%/*} in '' | /etc/quadhsm | /etc/quadhsm/node-keys) ;; *)\n"                      \
    "    if [ ! -e \"$key\" ] && { [ -n \"$rekey\" ] || [ ! -e /var/lib/quadhsm/identity ]; }; " \
    "then\n"                                                                                     \
    "        [ -d \"${key%/*}\" ] || { echo \"${key%/*} is missing; mount its disk\" >&2; exit " \
    "1; }\n"                                                                                     \
    "        od -An -N32 -tx1 /dev/urandom | install -m 400 -o quadhsm /dev/stdin \"$key\" || "  \
    "exit\n"                                                                                     \
    "        sync \"$key\" \"${key%/*}\" || exit\n"                                              \
    "    fi\n"                                                                                   \
    "esac\n"                                                                                     \
    "[ -z \"$rekey\" ] || quadhsm node rekey --method $rekey ${key:+--file $key} >/dev/null || " \
    "exit\n"                                                                                     \
    "[ -z \"$wanted\" ] || replace\n"                                                            \
    "finish quadhsmd\n"

/* $words are the arguments. A backup's reason to fail is in its log. */
#define DEPLOY_SCRIPT_SYSTEMCTL                                                                \
    "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin\n"                                     \
    "systemctl --quiet $words </dev/null && exit\n"                                            \
    "journalctl --unit=quadhsm-backup --identifier=quadhsm --lines=4 --output=cat --no-pager " \
    ">&2\n"                                                                                    \
    "exit 1\n"

/* The token comes on standard input. */
#define DEPLOY_SCRIPT_JOIN                                 \
    "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin\n" \
    "exec quadhsm node join --token-file - --json\n"

#endif
