/* Reads and writes the file of `quadhsm audit export`, block by block. A file is "QHAUDIT2", then
 * each block as wire_pack() makes it: its size, and the message. The blocks of the cluster's trail
 * come first, then those of each node's uses of keys. "QHAUDIT1" has no uses.
 * "QHAUDIT3" begins with older events of officers, which an older command would take for damage.
 *
 * Each function reports its errors and returns an exit status. Thread: one. */
#ifndef QH_CLI_AUDIT_FILE_H
#define QH_CLI_AUDIT_FILE_H

#include "cli/term/newfile.h"
#include "proto/audit.pb-c.h"

#define AUDIT_FILE_MAGIC "QHAUDIT2"
#define AUDIT_FILE_MAGIC_1 "QHAUDIT1"
#define AUDIT_FILE_MAGIC_OLDER "QHAUDIT3"

/* Handles one block. Returns an exit status; reading continues after EXIT_DONE. */
typedef int (*audit_take)(void *data, const Quadhsm__AuditBlock *block);

/* Read @stream once, from its beginning to its end, so it may be a pipe. @path is for messages. */
int audit_file_read(FILE *stream, const char *path, const struct output *output, audit_take take,
                    void *data);

/* A new file gets its magic last, so the remains of an interrupted export are never accepted. */
int audit_file_begin(struct staged *file, const struct output *output);
int audit_file_write(struct staged *file, const struct output *output,
                     const Quadhsm__AuditBlock *block);
int audit_file_end(struct staged *file, const struct output *output, const char *magic);

#endif
