/* Loads a Raft directory for libraft without writing to it, which raft_uv cannot do.
 *
 * Thread: any, while nothing writes the directory. */
#ifndef QH_GLUE_IO_READER_H
#define QH_GLUE_IO_READER_H

#include "base/err.h"
#include "raft-glue/io/log_spool.h"

/* @dir is DIR/raft. The log ends where that of raft_uv will, once the directory is repaired.
 * Errors: those of logdir_open() and logdir_check().
 * Owns: release *ret_log with log_spool_log_close(), or give it to libraft. */
QH_RESULT reader_load(const char *dir, struct log_spool_log *ret_log);

#endif
