/* The usage log on a node's disk. It consists of groups of uses (group.h), which are sealed and
 * follow each other in files below one folder. A file's name is the number of its first use, as 16
 * hexadecimal digits. The file begins with "QHUSES1\n" and the 16 bytes of the node's chain. Frames
 * follow: u32 size, and a group as seal_close() makes it, whose counter is the number of the
 * group's first use. The newest file ends with zeroes, which the next groups overwrite.
 *
 * A group counts once it is on the disk. If the node is killed or the power fails during a write,
 * the next start cuts the partial group off. usage.h says which uses are answered before
 * they are on the disk. The oldest files are removed when the usage log exceeds the configured
 * size. The file .exported has the chain and the u64 number of the last use that was exported.
 *
 * Thread: one writer; usage_file_read() any, at the same time. */
#ifndef QH_NODE_USAGE_FILE_H
#define QH_NODE_USAGE_FILE_H

#include "node/usage/list.h"

/* Where a chain begins and ends. */
struct usage_head {
    uint8_t chain[AUDIT_CHAIN_SIZE];
    uint64_t first; /* the number of the first use that is kept */
    uint64_t last;  /* if it is first - 1, there is no use */
    uint8_t link[AUDIT_LINK_SIZE];
};

struct usage_file;

/* Open the usage log to continue at its end, or begin one. *ret_cut is the size of a partial group
 * that was cut off, in bytes. The caller keeps everything in @place valid until usage_file_close().
 * Errors: QH_ECORRUPT (nothing in the newest file opens), QH_EIO, QH_ENOSPACE, QH_EPERM,
 *         QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT usage_file_open(const struct usage_place *place, struct usage_file **ret_file,
                          uint64_t *ret_cut);
void usage_file_close(struct usage_file *file); /* NULL is allowed */
/* Nothing will be written for a while. Cut the newest file after its last group. The next write
 * begins another file. */
void usage_file_rest(struct usage_file *file);
const struct usage_head *usage_file_head(const struct usage_file *file);

/* Write a group, and wait until it is on the disk. Its first use is the one after head.last. @last
 * and @link are those of its last use. After an error the usage log is unchanged, and the next
 * write tries again. Errors: QH_EIO, QH_ENOSPACE (also if only the reserve is left), QH_EPERM,
 * QH_ESYSTEM. */
QH_RESULT usage_file_write(struct usage_file *file, struct bytes group, uint64_t last,
                           const uint8_t link[AUDIT_LINK_SIZE]);

/* Note that a stored export has the uses up to @last. If the note cannot be written, a restart
 * forgets it. */
void usage_file_note_export(struct usage_file *file, uint64_t last);
/* Returns true if the files with unexported uses fill this share of the configured size. */
#define USAGE_FILE_WARN_PERCENT 80u
bool usage_file_needs_export(const struct usage_file *file);

struct usage_range {
    uint64_t after;         /* the uses after this number are wanted */
    uint64_t last;          /* the last use of the usage log when the range was made */
    uint64_t since_unix_ms; /* files with only older uses are left out */
};
/* Return false to end the reading. */
typedef bool (*usage_visit)(void *data, uint64_t first, struct usage_group *group);

/* Visit groups in their order. The first group may begin before the range. Groups that cannot be
 * opened are left out, so the uses of a changed group are missing. Errors: QH_EIO, QH_ENOMEM. */
QH_RESULT usage_file_read(const struct usage_place *place, const struct usage_range *range,
                          usage_visit visit, void *data);

#endif
