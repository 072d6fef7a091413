/* Collects the parts of a `quadhsm support` bundle in memory. Thread: one. */
#ifndef QH_CLI_SUPPORT_BUNDLE_H
#define QH_CLI_SUPPORT_BUNDLE_H

#include <stddef.h>

#include "base/err.h"
#include "cli/core/cli.h"

#define SUPPORT_PARTS_MAX 16u
#define SUPPORT_WHY_ROOM 320u

struct support_part {
    const char *name; /* of the file */
    const char *what; /* "the state of this node" */
    char *text;       /* NULL: it is missing */
    size_t size;
    char why[SUPPORT_WHY_ROOM]; /* why it is missing, or has only an error message */
};
struct support_bundle {
    unsigned count;
    struct support_part parts[SUPPORT_PARTS_MAX];
};

/* Add a part. @name and @what are not copied. If @text has a private key in PEM, the whole part is
 * left out. Owns: takes @text. */
struct support_part *support_add(struct support_bundle *bundle, const char *name, const char *what,
                                 char *text, size_t size);
/* Add a part that could not be collected, with the reason. */
void support_add_missing(struct support_bundle *bundle, const char *name, const char *what,
                         const char *format, ...) __attribute__((format(printf, 4, 5)));
void support_bundle_close(struct support_bundle *bundle);

/* Remove the comments of a configuration in place, because they may contain passwords. */
void support_strip_comments(char *text);
/* Keep the last @count lines. Returns their size. */
size_t support_keep_lines(char *text, size_t size, unsigned count);

/* ---- what goes in ---- */

struct support_places {
    const char *node_config;   /* of this machine's node; NULL: there is none */
    const char *control;       /* its control socket, if an option names it; or NULL */
    const char *client_config; /* NULL: search the usual places */
    const char *log;           /* a file; NULL: the journal */
    unsigned lines;            /* of the log */
};
/* Collect all available parts, whether nodes run or not. Each part takes a few seconds at most. */
void support_gather(struct support_bundle *bundle, const struct support_places *places);

/* Describe the machine: kernel, memory, disks, limits of the daemon, clock (system.c).
 * @data and @control may be NULL. Owns: free(*ret_text). Errors: QH_ENOMEM. */
QH_RESULT support_system(const char *data, const char *control, char **ret_text, size_t *ret_size);

#endif
