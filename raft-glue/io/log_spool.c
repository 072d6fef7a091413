/* Holds the writes of libraft until they have succeeded. log_spool.h has the states and the rules.
 */
#include "raft-glue/io/log_spool.h"

#include <string.h>

#include "base/assert.h"
#include "raft-glue/net/codec.h"

enum write_kind { WRITE_APPEND, WRITE_TRUNCATE, WRITE_INSTALL };

/* libraft keeps the entries and the snapshot until the callback. */
struct log_spool_write {
    struct log_spool_write *next;
    enum write_kind kind;
    const struct raft_entry *entries;
    unsigned count;
    struct raft_io_append *append;
    raft_index index; /* of a truncation */
    const struct raft_snapshot *snapshot;
    struct raft_io_snapshot_put *install;
};

static struct log_spool *log_spool_of(struct raft_io *io)
{
    return io->impl;
}

static void move(struct log_spool *spool, enum log_spool_state state)
{
    static const unsigned next[] = {
        [LOG_SPOOL_OPEN] =
            1u << LOG_SPOOL_DRAINING | 1u << LOG_SPOOL_CLOSED, /* closed if init() fails */
        [LOG_SPOOL_DRAINING] = 1u << LOG_SPOOL_CLOSING,
        [LOG_SPOOL_CLOSING] = 1u << LOG_SPOOL_CLOSED,
        [LOG_SPOOL_CLOSED] = 1u << LOG_SPOOL_OPEN | 1u << LOG_SPOOL_DRAINING,
    };

    QH_ASSERT((next[spool->state] & 1u << state) != 0);
    spool->state = state;
}

void log_spool_fail(struct log_spool *spool, const char *operation, int status, const char *detail)
{
    if (spool->state == LOG_SPOOL_OPEN) {
        move(spool, LOG_SPOOL_DRAINING);
        spool->ops.failed(spool->ops.data, operation, status, detail);
    }
}

static void fail_inner(struct log_spool *spool, const char *operation, int status)
{
    log_spool_fail(spool, operation, status, spool->inner->errmsg);
}

static int status_from_inner(struct log_spool *spool, int status)
{
    if (status != 0) {
        memcpy(spool->io.errmsg, spool->inner->errmsg, sizeof spool->io.errmsg);
    }
    return status;
}

/* ---- the log ---- */

static void run_next(struct log_spool *spool);

static struct log_spool_write take_head(struct log_spool *spool)
{
    struct log_spool_write write = *spool->head;

    raft_free(spool->head);
    spool->head = write.next;
    if (spool->head == NULL) {
        spool->end = &spool->head;
    }
    return write;
}

static void answer(const struct log_spool_write *write, int status)
{
    if (write->kind == WRITE_APPEND) {
        write->append->cb(write->append, status);
    } else if (write->kind == WRITE_INSTALL) {
        write->install->cb(write->install, status);
    }
}

/* The callbacks come before the next write, so that the entries which they append can join it. */
static void end_running(struct log_spool *spool, const char *operation, int status)
{
    unsigned count = spool->running;

    spool->running = 0;
    raft_free(spool->batch);
    spool->batch = NULL;
    if (status != 0) {
        fail_inner(spool, operation, status);
        return;
    }
    spool->completing = true;
    for (unsigned i = 0; i < count; i++) {
        struct log_spool_write write = take_head(spool);

        spool->stored_index =
            write.kind == WRITE_INSTALL ? write.snapshot->index : spool->stored_index + write.count;
        answer(&write, 0);
    }
    spool->completing = false;
    run_next(spool);
}

static void appended(struct raft_io_append *request, int status)
{
    end_running(request->data, "writing the log", status);
}

static void installed(struct raft_io_snapshot_put *request, int status)
{
    end_running(request->data, "writing the leader's snapshot", status);
}

static uint64_t entries_size(const struct log_spool_write *write)
{
    uint64_t size = 0;

    for (unsigned i = 0; i < write->count; i++) {
        size += write->entries[i].buf.len;
    }
    return size;
}

/* Make the appends at the head the running writes, and return the number of their entries. Without
 * memory for the list, only the first append runs. */
static unsigned join_appends(struct log_spool *spool)
{
    const struct log_spool_write *write = spool->head;
    uint64_t size = entries_size(write);
    unsigned count = write->count, joined = 1;

    for (write = write->next; write != NULL && write->kind == WRITE_APPEND; write = write->next) {
        size += entries_size(write);
        if (size > LOG_SPOOL_BATCH_SIZE_MAX || count + write->count > LOG_SPOOL_BATCH_COUNT_MAX) {
            break;
        }
        count += write->count;
        joined++;
    }
    spool->batch = joined > 1 ? raft_calloc(count, sizeof *spool->batch) : NULL;
    spool->running = spool->batch != NULL ? joined : 1;
    if (spool->batch == NULL) {
        return spool->head->count;
    }
    count = 0;
    for (write = spool->head; joined > 0; write = write->next, joined--) {
        memcpy(spool->batch + count, write->entries, write->count * sizeof *spool->batch);
        count += write->count;
    }
    return count;
}

static void run_append(struct log_spool *spool)
{
    unsigned count = join_appends(spool);
    const struct raft_entry *entries = spool->batch != NULL ? spool->batch : spool->head->entries;
    int status = spool->inner->append(spool->inner, &spool->append, entries, count, appended);

    if (status != 0) {
        appended(&spool->append, status);
    }
}

static void run_install(struct log_spool *spool)
{
    int status;

    spool->running = 1;
    status = spool->inner->snapshot_put(spool->inner, 0, &spool->install, spool->head->snapshot,
                                        installed);
    if (status != 0) {
        installed(&spool->install, status);
    }
}

/* A truncation has no callback. If it fails later, so does the next append, and log_spool_reopen()
 * truncates again. */
static void run_truncate(struct log_spool *spool)
{
    raft_index index = take_head(spool).index;
    int status;

    spool->stored_index = index - 1;
    status = spool->inner->truncate(spool->inner, index);
    if (status != 0) {
        fail_inner(spool, "truncating the log", status);
    }
}

static void run_next(struct log_spool *spool)
{
    while (spool->state == LOG_SPOOL_OPEN && spool->head != NULL && spool->running == 0 &&
           !spool->completing) {
        switch (spool->head->kind) {
        case WRITE_APPEND:
            run_append(spool);
            break;
        case WRITE_TRUNCATE:
            run_truncate(spool);
            break;
        case WRITE_INSTALL:
            run_install(spool);
            break;
        }
    }
}

static int submit(struct log_spool *spool, const struct log_spool_write *what)
{
    struct log_spool_write *write = raft_malloc(sizeof *write);

    if (write == NULL) {
        return RAFT_NOMEM;
    }
    *write = *what;
    *spool->end = write;
    spool->end = &write->next;
    run_next(spool);
    return 0;
}

static int io_append(struct raft_io *io, struct raft_io_append *request,
                     const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    request->cb = cb;
    return submit(log_spool_of(io),
                  &(struct log_spool_write){
                      .kind = WRITE_APPEND, .entries = entries, .count = n, .append = request});
}

static int io_truncate(struct raft_io *io, raft_index index)
{
    return submit(log_spool_of(io),
                  &(struct log_spool_write){.kind = WRITE_TRUNCATE, .index = index});
}

uint64_t log_spool_install_size(const struct log_spool *spool)
{
    uint64_t size = 0;

    for (const struct log_spool_write *write = spool->head; write != NULL; write = write->next) {
        for (unsigned i = 0; write->kind == WRITE_INSTALL && i < write->snapshot->n_bufs; i++) {
            size += write->snapshot->bufs[i].len;
        }
    }
    return size;
}

/* ---- snapshots ---- */

/* The log is intact after a lack of space. Any other failure may also have hit a segment. */
static int postpone(struct log_spool *spool, int status)
{
    spool->ops.postponed(spool->ops.data, status, spool->inner->errmsg);
    if (status != RAFT_NOSPACE && status != RAFT_NOMEM) {
        fail_inner(spool, "writing a snapshot", status);
    }
    return RAFT_BUSY;
}

static void snapshot_written(struct raft_io_snapshot_put *own, int status)
{
    struct log_spool *spool = own->data;
    struct raft_io_snapshot_put *request = spool->snapshot_request;

    spool->snapshot_request = NULL;
    request->cb(request, status == 0 ? 0 : postpone(spool, status));
}

static int io_snapshot_put(struct raft_io *io, unsigned trailing,
                           struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct log_spool *spool = log_spool_of(io);
    int status;

    request->cb = cb;
    if (trailing == 0) {
        return submit(spool, &(struct log_spool_write){
                                 .kind = WRITE_INSTALL, .snapshot = snapshot, .install = request});
    }
    if (spool->state != LOG_SPOOL_OPEN) {
        return RAFT_BUSY;
    }
    spool->snapshot_request = request;
    status = spool->inner->snapshot_put(spool->inner, trailing, &spool->snapshot, snapshot,
                                        snapshot_written);
    if (status != 0) {
        spool->snapshot_request = NULL;
        return postpone(spool, status);
    }
    return 0;
}

static int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request,
                           raft_io_snapshot_get_cb cb)
{
    struct log_spool *spool = log_spool_of(io);

    if (spool->state != LOG_SPOOL_OPEN) {
        return RAFT_NOCONNECTION;
    }
    return status_from_inner(spool, spool->inner->snapshot_get(spool->inner, request, cb));
}

static int io_async_work(struct raft_io *io, struct raft_io_async_work *request,
                         raft_io_async_work_cb cb)
{
    struct log_spool *spool = log_spool_of(io);

    if (spool->state != LOG_SPOOL_OPEN) {
        return RAFT_BUSY;
    }
    return status_from_inner(spool, spool->inner->async_work(spool->inner, request, cb));
}

/* ---- term, vote and messages ---- */

static bool vote_is_stored(const struct log_spool *spool)
{
    return spool->stored_term == spool->term && spool->stored_vote == spool->vote;
}

/* Storing a term also clears the vote. */
static int store_vote(struct log_spool *spool)
{
    struct raft_io *inner = spool->inner;
    int status = 0;

    if (spool->stored_term != spool->term) {
        status = inner->set_term(inner, spool->term);
        if (status != 0) {
            return status;
        }
        spool->stored_term = spool->term;
        spool->stored_vote = 0;
    }
    if (spool->stored_vote != spool->vote) {
        status = inner->set_vote(inner, spool->vote);
        spool->stored_vote = status == 0 ? spool->vote : spool->stored_vote;
    }
    return status;
}

static int set_both(struct log_spool *spool, raft_term term, raft_id vote)
{
    int status;

    spool->term = term;
    spool->vote = vote;
    status = spool->state == LOG_SPOOL_OPEN ? store_vote(spool) : 0;
    if (status != 0) {
        fail_inner(spool, "writing the term and the vote", status);
    }
    return 0;
}

static int io_set_term(struct raft_io *io, raft_term term)
{
    return set_both(log_spool_of(io), term, 0);
}

static int io_set_vote(struct raft_io *io, raft_id server_id)
{
    return set_both(log_spool_of(io), log_spool_of(io)->term, server_id);
}

static int io_send(struct raft_io *io, struct raft_io_send *request,
                   const struct raft_message *message, raft_io_send_cb cb)
{
    struct log_spool *spool = log_spool_of(io);

    if (!vote_is_stored(spool)) {
        return RAFT_NOCONNECTION;
    }
    return status_from_inner(spool, spool->inner->send(spool->inner, request, message, cb));
}

static void on_recv(struct raft_io *inner, struct raft_message *message)
{
    struct log_spool *spool = inner->data;

    if (spool->state == LOG_SPOOL_OPEN) {
        spool->recv(&spool->io, message);
    } else {
        codec_message_close(message);
    }
}

static void on_tick(struct raft_io *inner)
{
    struct log_spool *spool = inner->data;

    spool->ticked_ms = inner->time(inner);
    spool->tick(&spool->io);
}

static raft_time io_time(struct raft_io *io)
{
    struct raft_io *inner = log_spool_of(io)->inner;

    return inner->time(inner);
}

static int io_random(struct raft_io *io, int min, int max)
{
    struct raft_io *inner = log_spool_of(io)->inner;

    return inner->random(inner, min, max);
}

/* ---- opening and closing ---- */

void log_spool_log_close(struct log_spool_log *log)
{
    void *batch = NULL;

    for (size_t i = 0; i < log->count; i++) {
        if (log->entries[i].batch != batch) {
            batch = log->entries[i].batch;
            raft_free(batch);
        }
    }
    raft_free(log->entries);
    if (log->snapshot != NULL) {
        raft_configuration_close(&log->snapshot->configuration);
        for (unsigned i = 0; i < log->snapshot->n_bufs; i++) {
            raft_free(log->snapshot->bufs[i].base);
        }
        raft_free(log->snapshot->bufs);
        raft_free(log->snapshot);
    }
    *log = (struct log_spool_log){0};
}

static int load_inner(struct log_spool *spool, struct log_spool_log *ret_log)
{
    struct log_spool_log log = {0};
    int status = spool->inner->load(spool->inner, &log.term, &log.vote, &log.snapshot,
                                    &log.start_index, &log.entries, &log.count);

    if (status == 0) {
        *ret_log = log;
    }
    return status;
}

static bool is_damage(int status)
{
    return status == RAFT_CORRUPT || status == RAFT_MALFORMED;
}

/* raft_uv writes a file to learn what the file system can do. */
static int io_init(struct raft_io *io, raft_id id, const char *address)
{
    struct log_spool *spool = log_spool_of(io);
    int status = spool->state == LOG_SPOOL_OPEN ? spool->inner->init(spool->inner, id, address) : 0;

    spool->id = id;
    spool->address = address;
    if (status == 0 || is_damage(status)) {
        return status_from_inner(spool, status);
    }
    move(spool, LOG_SPOOL_CLOSED);
    spool->ops.failed(spool->ops.data, "opening the log", status, spool->inner->errmsg);
    return 0;
}

/* raft_uv closes the open segments when it loads them. */
static int io_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
                   struct raft_snapshot **snapshot, raft_index *start_index,
                   struct raft_entry *entries[], size_t *n_entries)
{
    struct log_spool *spool = log_spool_of(io);
    struct log_spool_log log = {0};
    int status = spool->state == LOG_SPOOL_OPEN ? load_inner(spool, &log) : 0;

    if (status != 0 && !is_damage(status)) {
        fail_inner(spool, "loading the log", status);
    }
    if (spool->state != LOG_SPOOL_OPEN) {
        status = spool->ops.read(spool->ops.data, &log);
    }
    if (status != 0) {
        return status_from_inner(spool, status);
    }
    *term = spool->term = spool->stored_term = log.term;
    *voted_for = spool->vote = spool->stored_vote = log.vote;
    *snapshot = log.snapshot;
    *start_index = log.start_index;
    *entries = log.entries;
    *n_entries = log.count;
    spool->stored_index = log.start_index + log.count - 1;
    return 0;
}

static int start_inner(struct log_spool *spool)
{
    return spool->inner->start(spool->inner, spool->tick_ms, on_tick, on_recv);
}

static int io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    struct log_spool *spool = log_spool_of(io);

    spool->tick_ms = msecs;
    spool->tick = tick;
    spool->recv = recv;
    return spool->state == LOG_SPOOL_OPEN ? status_from_inner(spool, start_inner(spool)) : 0;
}

/* Make the disk end where the writes that were reported as done end. A snapshot from a leader
 * replaces whatever the disk has. */
static QH_RESULT resume_log(struct log_spool *spool, const struct log_spool_log *log)
{
    raft_index last = log->start_index + log->count - 1;
    bool replaced = spool->head != NULL && spool->head->kind == WRITE_INSTALL;

    if (log->term < spool->stored_term || log->term > spool->term ||
        (log->term == spool->stored_term && spool->stored_vote != 0 &&
         log->vote != spool->stored_vote) ||
        (!replaced && last < spool->stored_index)) {
        return QH_EROLLEDBACK;
    }
    if (log->term > spool->stored_term) {
        spool->stored_term = log->term;
        spool->stored_vote = log->vote;
    }
    if (store_vote(spool) != 0 || start_inner(spool) != 0 ||
        (!replaced && last > spool->stored_index &&
         spool->inner->truncate(spool->inner, spool->stored_index + 1) != 0)) {
        return QH_EIO;
    }
    return QH_OK;
}

QH_RESULT log_spool_reopen(struct log_spool *spool)
{
    struct log_spool_log log = {0};
    enum qh_err err;
    int status;

    QH_ASSERT(spool->state == LOG_SPOOL_CLOSED);
    status = spool->ops.renew(spool->ops.data);
    if (status == 0) {
        status = spool->inner->init(spool->inner, spool->id, spool->address);
    }
    if (status != 0) {
        return is_damage(status) ? QH_ECORRUPT : QH_EIO;
    }
    status = load_inner(spool, &log);
    if (status == 0) {
        err = resume_log(spool, &log);
    } else {
        err = is_damage(status) ? QH_ECORRUPT : QH_EIO;
    }
    log_spool_log_close(&log);
    move(spool, err == QH_OK ? LOG_SPOOL_OPEN : LOG_SPOOL_DRAINING);
    run_next(spool);
    return err;
}

static void on_closed(struct raft_io *inner)
{
    struct log_spool *spool = inner->data;

    spool->inner_closed = true;
}

static void cancel_and_end(struct log_spool *spool)
{
    while (spool->head != NULL) {
        struct log_spool_write write = take_head(spool);

        answer(&write, RAFT_CANCELED);
    }
    spool->tick = NULL;
    spool->close_cb(&spool->io); /* may free the spool */
}

/* raft_uv must not be closed from inside one of its callbacks, so the steps are taken here. */
void log_spool_tick(struct log_spool *spool)
{
    struct raft_io *inner = spool->inner;

    if (spool->state == LOG_SPOOL_DRAINING && spool->running == 0 &&
        spool->ops.may_close(spool->ops.data)) {
        move(spool, LOG_SPOOL_CLOSING);
        spool->inner_closed = false;
        inner->close(inner, on_closed);
    }
    if (spool->state == LOG_SPOOL_CLOSING && spool->inner_closed &&
        spool->snapshot_request == NULL) {
        move(spool, LOG_SPOOL_CLOSED);
    }
    if (spool->state == LOG_SPOOL_OPEN || spool->tick == NULL) {
        return;
    }
    if (spool->close_cb == NULL && inner->time(inner) - spool->ticked_ms >= spool->tick_ms) {
        on_tick(inner);
    } else if (spool->close_cb != NULL && spool->state == LOG_SPOOL_CLOSED) {
        cancel_and_end(spool);
    }
}

/* The owner calls log_spool_tick() until the callback. */
static void io_close(struct raft_io *io, raft_io_close_cb cb)
{
    struct log_spool *spool = log_spool_of(io);

    spool->close_cb = cb;
    if (spool->state == LOG_SPOOL_OPEN) {
        move(spool, LOG_SPOOL_DRAINING);
    }
}

/* bootstrap() and recover() are missing, because only stopped nodes need them. */
void log_spool_init(struct log_spool *spool, struct raft_io *inner, struct log_spool_ops ops,
                    bool writable)
{
    *spool = (struct log_spool){
        .inner = inner, .ops = ops, .state = writable ? LOG_SPOOL_OPEN : LOG_SPOOL_CLOSED};
    spool->end = &spool->head;
    spool->append.data = spool;
    spool->install.data = spool;
    spool->snapshot.data = spool;
    inner->data = spool;
    spool->io = (struct raft_io){
        .version = inner->version,
        .impl = spool,
        .init = io_init,
        .close = io_close,
        .load = io_load,
        .start = io_start,
        .set_term = io_set_term,
        .set_vote = io_set_vote,
        .send = io_send,
        .append = io_append,
        .truncate = io_truncate,
        .snapshot_put = io_snapshot_put,
        .snapshot_get = io_snapshot_get,
        .time = io_time,
        .random = io_random,
        .async_work = inner->async_work != NULL ? io_async_work : NULL,
    };
}
