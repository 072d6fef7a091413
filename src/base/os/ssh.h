/* Builds the command line that runs a program on another host with the system's ssh. ssh checks the
 * host's key according to its configuration, and never prompts. Thread: any. */
#ifndef QH_BASE_OS_SSH_H
#define QH_BASE_OS_SSH_H

#include <stdbool.h>

#include "base/err.h"
#include "base/os/arguments.h"

/* The configuration of ssh decides about each field that is NULL, "" or 0. */
struct ssh_target {
    const char *host; /* required; may be USER@HOST */
    const char *user;
    unsigned port;
    const char *identity, *config; /* paths */
    unsigned alive_s;              /* ssh gives up after three such intervals of silence */
    const char *const *options;    /* further arguments of ssh, up to a NULL; may be NULL */
    bool sudo;                     /* run the program as root */
};

/* Build the arguments that run @words, which end with NULL, at @target. Each word arrives as it is,
 * although the remote shell parses the line.
 * Errors: QH_ENOMEM. Owns: free() of *ret_line, which the arguments borrow. */
QH_RESULT ssh_command(const struct ssh_target *target, const char *const *words,
                      struct arguments *ret_arguments, char **ret_line);

/* Return @text as one word for a POSIX shell, with quotes if needed, or NULL without memory.
 * Owns: free(). */
char *ssh_quote(const char *text);

#endif
