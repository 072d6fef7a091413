/* Notes on the disk what a node was doing when it crashed, and keeps its list of crashes there.
 *
 * The file has entries of crash_list.h. The first one is the note, or zeroes, and the list follows.
 * The file is open and has its first block before a crash, so the note needs no free space. It is
 * never synced, because the machine outlives the crash.
 *
 * The handler writes the note and lets the signal end the process. It never lets the node go on,
 * because its state may be damaged. A signal that another process has sent is no crash, and SIGKILL
 * has no handler. A kill, the kernel's shortage of memory and a power failure thus leave no note.
 *
 * Thread: control. */
#ifndef QH_NODE_DISK_CRASH_FILE_H
#define QH_NODE_DISK_CRASH_FILE_H

#include "base/err.h"
#include "node/disk/crash_list.h"

#define CRASH_FILE "crashes"
#define CRASH_FILE_WRITE_S 2u /* If the note takes longer, the process ends without it. */

/* Read the file in @dir, and add its note to the list. From now on, note a crash of this process.
 * *ret_new is the entry of the note, or NULL. The list is valid even after an error.
 * Errors: those of the file system; a crash may then go unnoted. */
QH_RESULT crash_file_open(const char *dir, uint64_t now_unix_s, struct crash_list *ret_list,
                          const struct crash_entry **ret_new);

/* Replace the list in the file. Errors: those of the file system. */
QH_RESULT crash_file_save(const struct crash_list *list);

#endif
