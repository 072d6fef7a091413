/* Windows has no fork(), so the main process is the worker. A crash or an abandoned step therefore
 * ends the whole run, with a status that is not 0. */
#include "tools/conform/worker.h"

#include <openssl/rand.h>
#include <shlwapi.h>

#include "base/os/program.h"
#include "tools/conform/report.h"

void worker_prepare(int *count, char ***arguments)
{
    if (!program_start(count, arguments) || !program_forbid_dumps()) {
        die("an argument is not valid Unicode: type it again");
    }
    setvbuf(stdout, NULL, _IONBF, 0); /* Windows cannot buffer by lines */
}

void *shared_memory(size_t size)
{
    void *memory = calloc(1, size);

    if (memory == NULL) {
        die("out of memory");
    }
    return memory;
}

int worker_run(void (*work)(void), const char **ret_crash)
{
    (void)ret_crash;
    work();
    return EXIT_SUCCESS;
}

bool worker_matches(const char *pattern, const char *name)
{
    return PathMatchSpecA(name, pattern);
}

bool worker_random(void *base, size_t size)
{
    errno = EIO;
    return RAND_bytes(base, (int)size) == 1;
}
