/* A temporary folder with a process that removes it. */
#include "cli/local/scratch.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/os/folder.h"
#include "base/os/staged.h"

__attribute__((noreturn)) static void watch(const char *path, const int ends[2])
{
    char byte;

    (void)setsid();
    (void)close(ends[1]);
    (void)!read(ends[0], &byte, sizeof byte);
    _exit(folder_remove_tree(path) ? EXIT_SUCCESS : EXIT_FAILURE);
}

static bool start_watcher(struct scratch *scratch)
{
    int ends[2];
    pid_t pid;

    if (pipe(ends) != 0) {
        return false;
    }
    pid = fork();
    if (pid == 0) {
        watch(scratch->path, ends);
    }
    (void)close(ends[0]);
    if (pid < 0) {
        (void)close(ends[1]);
        return false;
    }
    scratch->watcher = process_attach(pid);
    scratch->pipe = ends[1];
    return true;
}

bool scratch_begin(struct scratch *scratch, const char *prefix)
{
    sigset_t all, before;
    bool made, watched;

    (void)snprintf(scratch->path, sizeof scratch->path, "%s/%s-XXXXXX", staged_scratch_folder(),
                   prefix);
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, &before);
    made = mkdtemp(scratch->path) != NULL;
    watched = made && start_watcher(scratch);
    if (made && !watched) {
        (void)rmdir(scratch->path);
    }
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return watched;
}

bool scratch_end(struct scratch *scratch)
{
    bool removed = folder_remove_tree(scratch->path);
    int errnum = errno;

    process_kill(&scratch->watcher);
    (void)close(scratch->pipe);
    errno = errnum;
    return removed;
}
