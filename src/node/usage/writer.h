/* Writes uses to the node's usage log, in groups. Thread: the writer of usage.c, except
 * usage_writer_look() and where a function says otherwise. */
#ifndef QH_NODE_USAGE_WRITER_H
#define QH_NODE_USAGE_WRITER_H

#include "node/disk/pulse.h"
#include "node/usage/file.h"
#include "node/usage/queue.h"

struct usage_writer;

/* @refused counts uses whose answers were withheld because the usage log cannot be written. The
 * entries come from @queue, and @pulse beats for each of them. */
QH_RESULT usage_writer_new(struct node *node, struct usage_queue *queue, struct pulse *pulse,
                           _Atomic uint64_t *refused, struct usage_writer **ret_writer);
void usage_writer_free(struct usage_writer *writer); /* NULL is allowed */

/* Write the uses of @list, deliver their requests, and free the list. Returns false if the last
 * uses could not be written. The caller can then call this without entries to find out whether
 * writing works again. */
bool usage_writer_write(struct usage_writer *writer, struct usage_entry *list);

/* Count an event for syslog and the audit file that found no room in the queue. Thread: any. */
void usage_writer_miss(struct usage_writer *writer);
/* Count a use that could not be queued, for the next gap event. Thread: any. */
void usage_writer_lose(struct usage_writer *writer);
/* As in file.h, but with the delay of a tick. Thread: any. */
void usage_writer_note_export(struct usage_writer *writer, uint64_t last);
bool usage_writer_needs_export(const struct usage_writer *writer);
/* Call this regularly, for exports and audit_output_tick(). */
void usage_writer_tick(struct usage_writer *writer, uint64_t now_ms);

/* The node stops: cut the usage log after its last group, and log the lost copies of events. */
void usage_writer_rest(struct usage_writer *writer);

/* Open an existing usage log, if the node is unlocked by now. */
void usage_writer_resume(struct usage_writer *writer);
/* Wait until that has been done. Thread: any except the writer's. */
void usage_writer_wait(struct usage_writer *writer);

bool usage_writer_look(struct usage_writer *writer, struct usage_place *ret_place,
                       struct usage_head *ret_head);

#endif
