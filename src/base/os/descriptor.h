/* Tells the client's descriptors from those of the application. Some applications close all
 * descriptors, and then get the same numbers for their own files. The client must not read, write
 * or close those. No check can help if the application closes a descriptor while it is in use.
 *
 * Thread: any. */
#ifndef QH_BASE_OS_DESCRIPTOR_H
#define QH_BASE_OS_DESCRIPTOR_H

#include <stdbool.h>

enum descriptor_kind { DESCRIPTOR_SOCKET, DESCRIPTOR_WAKEUP };

/* Mark the new descriptor @fd as ours. If it has the number of a standard stream that the
 * application has closed, it gets another one. Returns its number, or -1 with errno if @fd is -1 or
 * no number is free.
 * Owns: takes @fd in any case. */
int descriptor_claim(int fd, enum descriptor_kind kind);

/* Returns true if @fd is open and has the mark of @kind. Otherwise errno is EBADF. */
bool descriptor_is_ours(int fd, enum descriptor_kind kind);

/* Close @fd if it is ours. */
void descriptor_close(int fd, enum descriptor_kind kind);

#endif
