/* Finds out whether the kernel gives this process asynchronous I/O. libraft writes its log with it
 * on every file system, and its own errors then seem to blame the disk.
 *
 * Thread: any. */
#ifndef QH_NODE_DISK_ASYNC_IO_H
#define QH_NODE_DISK_ASYNC_IO_H

#include "base/err.h"

/* This takes some milliseconds.
 * Errors: QH_ESYSTEM. *ret_why is then a constant text with the cause and what to do. */
QH_RESULT async_io_check(const char **ret_why);

#endif
