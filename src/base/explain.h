/* Words the details of errors that need figures, above all the refusals for a limit.
 *
 * explain_limit() is the only source of QH_ELIMIT for anything that a user can meet, and
 * tests/checks/texts.py keeps it so. The text names the limit and its value. It then says how to
 * raise the limit, or what to do instead. The thread keeps the text, as it keeps errno, so that the
 * code that reports the error finds it although the functions in between pass only the code.
 *
 * Owns:   a text is valid until the thread's next call of explain_text() or explain_limit().
 * Thread: any. */
#ifndef QH_BASE_EXPLAIN_H
#define QH_BASE_EXPLAIN_H

#include <stdbool.h>

#include "base/err.h"

#define EXPLAIN_ROOM 384u
/* Begins each refusal of one object for its size. `quadhsm migrate` goes on after these. */
#define EXPLAIN_OBJECT "an object has at most "

/* Format a detail. No argument may be an earlier text. errno does not change. */
const char *explain_text(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Format the detail of a limit, and put it into *@ret_detail unless @ret_detail is NULL. The value
 * is QH_ELIMIT. This is a macro, so that compilers see that it never is QH_OK. */
#define explain_limit(ret_detail, ...) \
    (explain_keep_limit(ret_detail, explain_text(__VA_ARGS__)), (enum qh_err)QH_ELIMIT)
void explain_keep_limit(const char **ret_detail, const char *text);

/* Returns the text of this thread's last explain_limit() once, and otherwise NULL. */
const char *explain_take_limit(void);

/* Returns true if err_message(@err) says what has happened, so that a detail only adds to it. The
 * messages of the other codes name a kind of error, and a detail takes their place. */
bool explain_code_suffices(enum qh_err err);

#endif
