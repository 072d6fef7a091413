/* Makes text from outside safe for a log, where it must not forge lines or move the cursor. */
#ifndef QH_BASE_ESCAPE_H
#define QH_BASE_ESCAPE_H

#include <stddef.h>

/* Copy @text into @ret_line, which has room for @length_max characters and a zero. Every byte that
 * is not printable ASCII becomes \xNN. An escape that does not fit whole ends the line. */
void escape_line(const char *text, size_t length_max, char *ret_line);

#endif
