/* Writes uses to the node's record, in groups. Thread: the writer of usage.c, except
 * uses_writer_look() and uses_writer_wait(). */
#ifndef QH_NODE_USAGE_WRITER_H
#define QH_NODE_USAGE_WRITER_H

#include "node/usage/entry.h"
#include "node/usage/file.h"

struct uses_writer;

/* @refused counts uses whose answers were withheld because the record cannot be written. */
QH_RESULT uses_writer_new(struct node *node, _Atomic uint64_t *refused,
                          struct uses_writer **ret_writer);
void uses_writer_free(struct uses_writer *writer); /* NULL is allowed */

/* Write the uses of @list, deliver their requests, and free the list. Returns false if the last
 * uses could not be written. The caller can then call this without entries to find out whether
 * writing works again. */
bool uses_writer_write(struct uses_writer *writer, struct uses_entry *list);

/* The node stops: cut the record after its last group. */
void uses_writer_rest(struct uses_writer *writer);

/* Open an existing record, if the node is unlocked by now. */
void uses_writer_resume(struct uses_writer *writer);
/* Wait until that has been done. Thread: any except the writer's. */
void uses_writer_wait(struct uses_writer *writer);

bool uses_writer_look(struct uses_writer *writer, struct uses_place *ret_place,
                      struct uses_head *ret_head);

#endif
