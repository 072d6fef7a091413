/* Reads the section backups: of a deploy file. See deploy_backups.h. */
#include "config/deploy_backups.h"

#include <string.h>

#include "base/text.h"
#include "config/values.h"

#define FIELD(member) CONFIG_FIELD(struct deploy_backups, member)

bool deploy_backups_is_remote(const char *place)
{
    return place[strcspn(place, ":/")] == ':';
}

/* The place appears in plans, in a unit and on command lines. This excludes the characters that
 * systemd expands, and rclone's connection strings, which can contain a password. */
static bool is_plain(const char *place)
{
    for (const char *at = place; *at != '\0'; at++) {
        if (!text_is_alnum(*at, at == place ? "/_" : "/_-.:@+ ")) {
            return false;
        }
    }
    return true;
}

/* A URL and an NFS share look like a remote of rclone, and some owners name a remote so. */
static void check_remote(const struct config_value *section, const char *place)
{
    const char *path = strchr(place, ':') + 1;

    if (config_has(section, "rclone_config") || path[0] != '/') {
        config_require(section, "rclone_config");
    } else if (path[1] == '/') {
        config_complain(section, "to",
                        "is a URL; describe the storage as a remote of rclone in rclone_config, "
                        "and write REMOTE:PATH, such as vault:bucket/hsm");
    } else {
        config_complain(section, "to",
                        "looks like an NFS share; mount it on the hosts and write that folder, "
                        "or add rclone_config if it is a remote of rclone");
    }
}

void deploy_backups_check(const struct config_value *section)
{
    struct deploy_backups *backups = section->field;

    /* A number above the maximum tells the plan that the hosts keep their own. */
    if (!config_has(section, "daily")) {
        backups->daily = DEPLOY_BACKUPS_KEPT_MAX + 1;
    }
    if (!config_has(section, "monthly")) {
        backups->monthly = DEPLOY_BACKUPS_KEPT_MAX + 1;
    }
    if (backups->to == NULL) {
        return;
    }
    if (!is_plain(backups->to)) {
        config_complain(section, "to",
                        "has special characters; use only letters, digits, spaces and /_-.:@+, "
                        "and put a remote's options into rclone_config");
    } else if (deploy_backups_is_remote(backups->to)) {
        check_remote(section, backups->to);
    } else if (backups->to[0] != '/') {
        config_complain(section, "to",
                        "is a relative path; write a folder of the hosts that begins with /, or "
                        "REMOTE:PATH");
    } else if (config_has(section, "rclone_config")) {
        config_complain(section, "rclone_config",
                        "is not used for a folder; remove it, or write REMOTE:PATH in to:");
    }
}

const struct config_key deploy_backups_keys[] = {
    {"to", value_text, FIELD(to), .required = true, .example = "vault:quadhsm"},
    {"rclone_config", value_home_path, FIELD(rclone_config), .example = "rclone.conf"},
    {"daily", value_number, FIELD(daily), .min = 1, .max = DEPLOY_BACKUPS_KEPT_MAX,
     .example = "14"},
    {"monthly", value_number, FIELD(monthly), .max = DEPLOY_BACKUPS_KEPT_MAX, .example = "12"},
    {0},
};
