/* Reads PINs, passwords and passphrases from a file, from standard input, or from the terminal.
 * They are never on the command line, where other users could read them. Thread: one. */
#ifndef QH_CLI_TERM_PASSWORD_H
#define QH_CLI_TERM_PASSWORD_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/secret.h"

#define PASSWORD_DETAIL_ROOM 256u

struct password_ask {
    const char *file;   /* a path; "-": the next line of standard input; NULL: ask */
    const char *option; /* the name of the option for the file, for messages: "pin-file" */
    const char *prompt; /* "PIN of co" */
    bool fresh;         /* a new one, which must be typed twice */
    size_t size_min;    /* bytes */
    bool with_name;     /* details begin with @prompt, because the caller's message lacks it */
};

/* Get the password. Line ends of any system and a byte order mark are not part of it. Errors:
 * QH_EPINRANGE, QH_EINVAL (there is no terminal, the two entries differ, or the user gave up),
 * QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ESYSTEM, QH_ENOMEM; @ret_detail says what to do. Owns:
 * secret_free(). */
QH_RESULT password_get(const struct password_ask *ask, struct secret **ret_password,
                       char ret_detail[PASSWORD_DETAIL_ROOM]);

/* The parts of password_get(), for tests. @terminal is open for reading and writing. */
QH_RESULT password_prompt(int terminal, const struct password_ask *ask,
                          struct secret **ret_password, char ret_detail[PASSWORD_DETAIL_ROOM]);
/* Read one line, byte by byte, so that the next line stays in the input. */
QH_RESULT password_read_line(int fd, const struct password_ask *ask, struct secret **ret_password,
                             char ret_detail[PASSWORD_DETAIL_ROOM]);

#endif
