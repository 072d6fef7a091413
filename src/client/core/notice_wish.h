/* Reads the variable QUADHSM_LOG, which quadhsm.yaml(5) explains. Pure. */
#ifndef QH_CLIENT_CORE_NOTICE_WISH_H
#define QH_CLIENT_CORE_NOTICE_WISH_H

#include <stdbool.h>

#include "base/os/guest_log.h"

#define NOTICE_WISH_WORDS "stderr, syslog, syslog=PATH, trace and off"

/* How much a destination gets. Each level includes those before it. */
enum notice_level { NOTICE_NOTHING, NOTICE_FAILURES, NOTICE_WARNINGS, NOTICE_TRACE };

struct notice_wish {
    enum notice_level syslog, standard_error;
    bool only_terminal;                       /* standard error counts only if it is a terminal */
    char path[GUEST_LOG_PATH_LENGTH_MAX + 1]; /* of syslog's socket; "": the system's */
    bool misspelt;                            /* the text has a word that is not known */
};

/* @text is a list of words with commas or blanks between them. NULL and "" give the default. */
void notice_wish_parse(const char *text, struct notice_wish *ret_wish);

#endif
