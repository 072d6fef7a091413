/* The node's usage log. request_answer() passes each answer to it. Uses that the partition's rules
 * want to have recorded one by one go to a writer thread. It writes many uses at once, syncs the
 * disk once, and then delivers their answers. No such use is therefore answered before it is
 * recorded. Uses that are only counted are answered at once, and the counts are written once a
 * minute.
 *
 *   answer --> usage_record() --+--> counted, delivered           every minute --+
 *                              +--> queue --> writer: file, sync --> delivered  |
 *                                                ^------------------------------+
 *
 * The usage log begins with the first use after the node was unlocked. It is in DATA/uses
 * (file.h). While it cannot be written, a partition can refuse uses of its keys
 * (Rules.uses_required). For other partitions, the usage log notes the number of missing uses as
 * soon as it can be written again. */
#ifndef QH_NODE_USAGE_USAGE_H
#define QH_NODE_USAGE_USAGE_H

#include "node/request/request.h"
#include "node/usage/file.h"

struct rules;
struct usage;

#define USAGE_COUNT_MS 60000u    /* between the events of counted uses */
#define USAGE_FAILURES_MAX 1000u /* events of refused uses in that time; more are only counted */
#define USAGE_STRANGERS_MAX 10u  /* the same for refused logins with credentials */

/* Begin to record: sets node->usage and node->record. Call this before there are requests. Errors:
 * QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT usage_start(struct node *node);
/* Stop the thread and release everything. Call this after usage_end(), when no request is left. */
void usage_free(struct node *node);

/* The function for node->record. Thread: any that is registered with the view. */
bool usage_record(struct request *request);

/* Does the usage log stop the uses or hand-outs of a partition with @rules now?
 * Errors: QH_EUNRECORDED (writes fail), QH_EBUSY (the disk hangs). Thread: any. */
QH_RESULT usage_judge(const struct usage *usage, const struct rules *rules);
#define USAGE_UNRECORDED "the node cannot write its usage log: ask another one, and see its log"

/* Returns true if unexported uses almost fill the usage log. Thread: any. */
bool usage_needs_export(const struct usage *usage);
/* Note that a stored export has the uses up to @last. Thread: any. */
void usage_note_export(struct usage *usage, uint64_t last);

/* How long the writer has waited for the disk, as pulse_look(). Thread: always the same one. */
unsigned usage_wait_ms(struct usage *usage, unsigned interval_ms);

/* While @on, no answer waits for the disk. A use that would be written is answered with QH_EBUSY,
 * so that its client asks another node. If it was refused, it keeps its error and is only counted.
 * The uses that already wait get the same answers, but are still written. Call this repeatedly.
 * Thread: any. */
void usage_send_away(struct usage *usage, bool on);

/* From now on, answer every use that would be recorded with QH_ECANCELED, and write the counts.
 * When usage_ended() is true, this is done, and usage_look() has the end of the usage log. Any
 * thread. */
void usage_end(struct usage *usage);
bool usage_ended(struct usage *usage);

/* Write the counts now, and wait for that unless the disk hangs. Thread: a worker. */
void usage_flush(struct usage *usage);

/* Return where the log is, and its first and last use. False: there is none yet. Any thread. */
bool usage_look(struct usage *usage, struct usage_place *ret_place, struct usage_head *ret_head);
/* The same, but right after a start it waits a moment until the usage log is open. The node must be
 * unlocked. Thread: a worker. */
bool usage_look_back(struct usage *usage, struct usage_place *ret_place,
                     struct usage_head *ret_head);

/* Answers a UsesRead with events from the node's usage log. They are in blocks that are signed when
 * they are read (crypto/audit/usage.h). Thread: a worker. */
#define USAGE_PAGE_SIZE 1000000u /* bytes of events, after which the client asks for more */
#define USAGE_BLOCK_EVENTS_MAX 2048u

/* Errors: QH_ELOCKED, QH_EIO, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT usage_page_read(struct request *request);

#endif
