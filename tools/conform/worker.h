/* Runs the steps apart from the main process. Each system has its own C file for this, which also
 * has the few other things that differ. */
#ifndef QH_TOOLS_CONFORM_WORKER_H
#define QH_TOOLS_CONFORM_WORKER_H

#include <stdbool.h>
#include <stddef.h>

/* Call this first, with the arguments of main(). */
void worker_prepare(int *count, char ***arguments);

/* Returns zeroed memory that the main process and all workers share. */
void *shared_memory(size_t size);

/* Run @work in a worker, and return its exit status. After a crash, *ret_crash is the reason. */
int worker_run(void (*work)(void), const char **ret_crash);

/* Compare @name to a pattern with * and ?, in any case. */
bool worker_matches(const char *pattern, const char *name);
/* Returns false with errno. */
bool worker_random(void *base, size_t size);

#endif
