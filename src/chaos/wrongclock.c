/* Shifts the clock of one node with libfaketime. The machine's clock and other programs are not
 * affected. */
#include "chaos/kinds.h"

#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define LIBRARY "/usr/lib/*/faketime/libfaketimeMT.so.1"

/* The node inherits these variables through the programs that start it. The last variable disables
 * a libfaketime workaround that would end each timed wait at once. */
static const char *const names[] = {"LD_PRELOAD", "FAKETIME", "FAKETIME_DONT_FAKE_MONOTONIC",
                                    "DONT_FAKE_MONOTONIC", "FAKETIME_FORCE_MONOTONIC_FIX"};
#define NAMES (sizeof(names) / sizeof(names[0]))

static QH_RESULT find_library(struct site *site, char ret_path[PATH_MAX])
{
    glob_t found;

    if (glob(LIBRARY, 0, NULL, &found) != 0) {
        return site_fail(site, "libfaketime is not installed on this host");
    }
    (void)snprintf(ret_path, PATH_MAX, "%s", found.gl_pathv[0]);
    globfree(&found);
    return QH_OK;
}

QH_RESULT wrongclock_check(struct site *site)
{
    char library[PATH_MAX];

    if (site->task->place.unit != NULL) {
        return site_fail(site,
                         "systemd starts the node; only one with start: can have another time");
    }
    return find_library(site, library);
}

QH_RESULT wrongclock_begin(struct site *site)
{
    char library[PATH_MAX], shift[32];
    const char *const values[NAMES] = {library, shift, "1", "1", "0"};
    enum qh_err err = find_library(site, library);

    if (err == QH_OK) {
        err = site_stop(site, SIGTERM);
    }
    if (err != QH_OK) {
        return err;
    }
    (void)snprintf(shift, sizeof(shift), "%+" PRId64, site->task->fault.amount);
    for (unsigned i = 0; i < NAMES; i++) {
        (void)setenv(names[i], values[i], 1);
    }
    err = site_start(site);
    for (unsigned i = 0; i < NAMES; i++) {
        (void)unsetenv(names[i]);
    }
    return err;
}

QH_RESULT wrongclock_end(struct site *site)
{
    enum qh_err err = site_stop(site, SIGTERM);

    return err == QH_OK ? site_start(site) : err;
}
