/* Makes a temporary folder that disappears however the command ends, also by SIGKILL.
 *
 * A watcher process waits for the end of a pipe, and then removes the folder. The command and the
 * programs that it starts hold the pipe open, so the watcher outlives every writer. It has its own
 * session, and blocks all signals that can be blocked. Thread: the only one. */
#ifndef QH_CLI_LOCAL_SCRATCH_H
#define QH_CLI_LOCAL_SCRATCH_H

#include "base/os/process.h"

struct scratch {
    char path[PATH_MAX];
    struct process watcher;
    int pipe;
};

/* Make a private folder in staged_scratch_folder(). Call this before the process has secrets,
 * because the watcher gets a copy of its memory. Returns false with errno. Owns: scratch_end(). */
bool scratch_begin(struct scratch *scratch, const char *prefix);
/* Remove the folder. Returns false with errno. */
bool scratch_end(struct scratch *scratch);

#endif
