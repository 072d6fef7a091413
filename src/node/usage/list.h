/* Lists the files of the usage log (file.h), and reads the frames in a file.
 * Thread: any. */
#ifndef QH_NODE_USAGE_LIST_H
#define QH_NODE_USAGE_LIST_H

#include "base/secret.h"
#include "crypto/audit/usage.h"
#include "node/usage/group.h"

#define USAGE_FILE_MAGIC "QHUSES1\n"
#define USAGE_FILE_HEAD_SIZE (sizeof USAGE_FILE_MAGIC - 1 + AUDIT_CHAIN_SIZE)
#define USAGE_FILE_SIZE_MAX (16u << 20) /* bytes; a node never writes a larger file */
#define USAGE_NAME_ROOM 17u

struct usage_place {
    const char *folder;
    const uint8_t *cluster;   /* 16 bytes */
    const struct secret *key; /* SEAL_KEY_SIZE bytes */
    uint64_t keep_size;       /* maximum size of all files, in bytes; at least some MiB */
    uint64_t numbered;        /* the uses of a new usage log get the numbers after this one */
};

struct usage_list {
    uint64_t *numbers; /* the number of each file's first use, sorted */
    size_t count;
};
/* Errors: QH_ENOTFOUND (no folder), QH_EPERM, QH_EIO, QH_ENOMEM. Owns: free(ret_list->numbers). */
QH_RESULT usage_list_read(const char *folder, struct usage_list *ret_list);
void usage_list_name(uint64_t number, char ret_name[USAGE_NAME_ROOM]);

/* The frames of a file in memory. */
struct usage_frames {
    const struct usage_place *place;
    uint8_t chain[AUDIT_CHAIN_SIZE];
    uint8_t *room; /* USAGE_GROUP_SIZE_MAX bytes for the current group */
    struct bytes_reader rest;
};
/* Errors: QH_EMALFORMED (the file does not begin like a file of the usage log). */
QH_RESULT usage_frames_begin(const struct usage_place *place, struct bytes file, uint8_t *room,
                             struct usage_frames *ret_frames);
/* The next complete frame. Returns false if there is none. */
bool usage_frames_next(struct usage_frames *frames, struct bytes *ret_sealed);
/* Open a frame: the number of its first use, and the group. Errors: those of seal_open() and
 * usage_group_read(). */
QH_RESULT usage_frames_open(const struct usage_frames *frames, struct bytes sealed,
                            uint64_t *ret_first, struct usage_group *ret_group);

/* The name under which groups of a chain are sealed (seal_place.record_key). */
#define USAGE_SEAL_NAME_SIZE (4u + AUDIT_CHAIN_SIZE)
void usage_seal_name(const uint8_t chain[AUDIT_CHAIN_SIZE], uint8_t ret_name[USAGE_SEAL_NAME_SIZE]);

#endif
