/* Reads what a person types. Texts are UTF-8. Thread: one. */
#ifndef QH_BASE_OS_TERMINAL_H
#define QH_BASE_OS_TERMINAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* The keys that end typed input, for a message. */
extern const char terminal_end_keys[];
/* The quotation mark that the system's shells accept around an argument, for a message. */
extern const char terminal_quote;
/* Do the system's shells write files in UTF-16 unasked? */
extern const bool terminal_writes_utf16;

/* Adopt the user's character set. Returns true if a terminal shows UTF-8. */
bool terminal_use_charset(void);

/* Open the process's terminal, whatever its standard streams are. Returns -1 if it has none.
 * Owns: close(). */
int terminal_open(void);

/* Read from any descriptor up to a newline, the end of the input, or @room bytes. The next line
 * stays in the input. *ret_size excludes the newline. Errors: QH_EIO, QH_ECANCELED. */
QH_RESULT terminal_read_line(int fd, uint8_t *base, size_t room, size_t *ret_size);

/* The same without echo, after showing the texts @prompt, which end with NULL. The echo comes back
 * even if the user interrupts the program. Errors: also QH_EINVAL if @terminal is none. */
QH_RESULT terminal_ask_hidden(int terminal, const char *const *prompt, uint8_t *base, size_t room,
                              size_t *ret_size);

/* Read a line from the process's terminal, as a string without its end. Returns false if there is
 * no terminal or no line. */
bool terminal_ask(char *ret_line, size_t room);

#endif
