/* The section backups: of a deploy file, which says where the nodes copy their backups. */
#ifndef QH_CONFIG_DEPLOY_BACKUPS_H
#define QH_CONFIG_DEPLOY_BACKUPS_H

#include "config/keys.h"

#define DEPLOY_BACKUPS_DAILY 14u
#define DEPLOY_BACKUPS_MONTHLY 12u
#define DEPLOY_BACKUPS_KEPT_MAX 100000u

struct deploy_backups {
    char *to; /* a folder of the hosts, or REMOTE:PATH; NULL: the file lacks the section */
    /* A file of this machine; NULL for a folder. The hosts get the remote's section, and the files
     * of this machine that its keys *_file name, such as key_file and known_hosts_file. */
    char *rclone_config;
    unsigned daily, monthly;
};

extern const struct config_key deploy_backups_keys[];
void deploy_backups_check(const struct config_value *section);

/* Does @place have the form REMOTE:PATH? As for rclone, "./a:b" is a folder. */
bool deploy_backups_is_remote(const char *place);

#endif
