/* Crypto workers: threads for operations that take longer than about 100 us. There are three
 * queues. Argon2id and the generation of RSA keys have one thread each, at a lower priority. They
 * therefore cannot starve signing, and key generation that takes minutes cannot delay logins.
 *
 * The queue of the fast workers is fair between partitions and users, and refuses what it cannot
 * finish in time (backlog.h). Clients take turns in the queue of Argon2id, and users in that of RSA
 * keys.
 *
 * A request may wait for Argon2id for its work_ms, and its time-out begins again at its turn. The
 * client port tells the client meanwhile that the queue moves. */
#ifndef QH_NODE_WORKERS_H
#define QH_NODE_WORKERS_H

#include <stdbool.h>

#include "base/err.h"
#include "base/limits.h"
#include "node/request/backlog.h"
#include "node/request/node.h"
#include "node/request/request.h"

#define WORKERS_SLOW_STALL_MS 5000u /* after this time with one request, the queue stands still */

enum workers_kind { WORKERS_FAST, WORKERS_SLOW, WORKERS_PRIMES };
#define WORKERS_KINDS 3u

/* Functions that each worker thread calls. Any may be NULL. @idle is called from time to time, when
 * the thread has nothing to do, and @exit before the thread ends. @gather is called before requests
 * that gather are run, with their count, and afterwards with 0. */
struct workers_hooks {
    void (*gather)(const struct node *node, unsigned count);
    /* Returns the step of backlog_new(). Only workers_start() calls it. */
    unsigned (*gather_step)(void);
    /* Only the thread for RSA keys calls this, about once a second, so it delays no use or login.
     */
    void (*background)(void);
    void (*idle)(const struct node *node);
    void (*exit)(void);
};

/* Start the threads. Sets node->workers, and node->post for their places. @threads is the number
 * for WORKERS_FAST, 1 to NODE_THREADS_MAX. The other kinds have one thread each.
 * Errors: QH_EINVAL, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT workers_start(struct node *node, unsigned threads, struct workers_hooks hooks);
void workers_stop(struct workers *workers); /* waiting requests are answered with QH_ECANCELED */
/* With true, requests that gather no longer wake workers when the calling thread posts them. With
 * false, the necessary workers are woken. Requests that arrive together are thus taken together. */
void workers_hold(bool on);

/* Work that a service thread puts off until it has read all data that has arrived. Service threads
 * do fast operations themselves, and some of them are faster together. */
struct workers_later {
    void (*run)(const struct node *node); /* called when all data was read */
    void (*close)(void);                  /* before the thread ends, after the last @run */
};
/* Have the calling thread call @later->run soon. A thread must always pass the same @later. Returns
 * false if this is not a service thread; then the caller does its work at once. */
bool workers_put_off(const struct workers_later *later);
/* Service threads call these at their beginning, when all data was read, and at their end.
 * workers_later_run() returns whether there was anything to run. */
void workers_later_begin(void);
bool workers_later_run(const struct node *node);
void workers_later_end(const struct node *node);

/* Returns false if the queue refuses the request. */
bool workers_post(struct workers *workers, struct request *request, enum workers_kind kind);
unsigned workers_queued(const struct workers *workers);
/* The load of WORKERS_FAST. Its refusals and overload include those of the service threads. */
struct backlog_load workers_load(struct workers *workers);
/* A service thread reports how its load has changed since its last report. */
void workers_note_service(struct workers *workers, const struct backlog_load *before,
                          const struct backlog_load *now);
/* Answer a request that backlog_add() has refused, and the list backlog_batch.dropped. */
void workers_answer_refused(struct request *request);
void workers_answer_dropped(struct request *list);
/* Does the queue of Argon2id move? @now_ms is clock_monotonic_ms(). */
bool workers_slow_moves(const struct workers *workers, uint64_t now_ms);
unsigned workers_threads(const struct workers *workers);

#endif
