/* The ways in which qh-flood reaches a key. A failure to prepare one ends the program.
 *
 * Thread: the main thread prepares a target and its callers; one thread at a time uses a caller. */
#ifndef QH_TESTS_DRILL_FLOOD_H
#define QH_TESTS_DRILL_FLOOD_H

#include <stdbool.h>

struct flood_options {
    const char *module, *partition; /* for PKCS#11 */
    const char *gateway;            /* HOST:PORT of Transit */
    const char *key;                /* a label, or a name */
    char secret[512];               /* the PIN, or the token */
    unsigned callers, rate, seconds, warm_ms, late_ms;
    bool recovery;
};

struct flood_target {
    void (*open)(const struct flood_options *options);
    void *(*new_caller)(void); /* Owns: the process. */
    bool (*sign)(void *caller);
};

extern const struct flood_target flood_module, flood_transit;

void flood_require(bool condition, const char *what);

#endif
