/* Cuts one remote out of a configuration of rclone, for use on another machine. That machine gets
 * neither the credentials of other remotes nor paths that it lacks. Pure. Thread: any. */
#ifndef QH_CONFIG_RCLONE_CONFIG_H
#define QH_CONFIG_RCLONE_CONFIG_H

#include "base/text.h"

#define RCLONE_CONFIG_FILES_MAX 8u
#define RCLONE_CONFIG_REMOTES_MAX 8u

struct rclone_config_files {
    unsigned count;
    struct bytes paths[RCLONE_CONFIG_FILES_MAX]; /* borrowed from the configuration */
};

/* Write the section of the remote in @place to @out, followed by the sections that it builds on.
 * The value of each key *_file becomes @prefix followed by its index in @ret_files.
 * Returns NULL, or a problem that quotes nothing from @config. Owns: as explain_text(). */
const char *rclone_config_cut(struct bytes config, const char *place, const char *prefix,
                              struct text *out, struct rclone_config_files *ret_files);

#endif
