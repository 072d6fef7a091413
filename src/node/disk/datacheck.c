/* Checks and compares data directories. */
#include "node/disk/datacheck.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/disk/identity.h"
#include "store/store.h"

#define HASH_SIZE 32u

/* The figures that are printed for a directory. */
struct summary {
    struct datadir_summary log;
    uint64_t records, bytes, revision;
};

/* ---- one directory ---- */

/* The caller holds the directory's lock. */
static QH_RESULT summarize(const char *dir, struct summary *ret_summary)
{
    struct identity identity;
    struct store *store;
    uint64_t index;
    enum qh_err err = identity_load(dir, &identity);

    if (err == QH_OK) {
        err = datadir_summarize(dir, &ret_summary->log);
    }
    if (err == QH_OK && identity.member && ret_summary->log.last_index == 0) {
        err = QH_EROLLEDBACK;
    }
    if (err == QH_OK) {
        err = datadir_load_store(dir, UINT64_MAX, &store, &index);
    }
    if (err == QH_OK) {
        ret_summary->records = store_record_count(store);
        ret_summary->bytes = store_data_size(store);
        ret_summary->revision = store_revision(store);
        store_free(store);
    }
    return err;
}

/* Do this before taking the lock, which would leave a file in any directory. */
static QH_RESULT check_is_data(const char *dir)
{
    struct identity identity;
    enum qh_err err;

    if (access(dir, R_OK | X_OK) != 0) {
        err = err_from_errno(errno);
        log_error("the directory cannot be read: %s dir=%s; %s", strerror(errno), dir,
                  err == QH_EPERM ? "run this as root or as the node's user"
                                  : "name the directory of data: in the node's configuration");
        return err;
    }
    err = identity_load(dir, &identity);
    if (err == QH_ENOTFOUND) {
        log_error("the directory has no file identity dir=%s; it is not the data directory of a "
                  "node, the node was never in a cluster, or the file is lost",
                  dir);
        return err;
    }
    return QH_OK;
}

static QH_RESULT check(const char *dir, struct summary *ret_summary)
{
    enum qh_err err = check_is_data(dir);
    FD_SCOPED int lock = -1;

    if (err == QH_OK) {
        err = datadir_lock(dir, &lock); /* logs why it fails */
    }
    if (err != QH_OK) {
        return err;
    }
    err = summarize(dir, ret_summary);
    if (err == QH_EPERM) {
        log_error(
            "a file of the directory cannot be read dir=%s; run this as root or as the node's user",
            dir);
    } else if (err != QH_OK) {
        log_error("not whole: %s code=%s dir=%s", err_message(err), err_name(err), dir);
    }
    return err;
}

/* ---- comparing logs ---- */

/* The summary of a log entry of the first directory. */
struct entry_sum {
    uint64_t term;
    unsigned type;
    uint8_t hash[HASH_SIZE];
};

struct comparison {
    uint64_t first; /* the range of indexes that all logs have; empty if above @last */
    uint64_t last;
    struct entry_sum *sums;
    bool is_first;
    uint64_t seen;
    uint64_t differing; /* 0, or the first index whose entries differ */
    uint64_t terms[2];  /* terms at that index, in the first directory and in this one */
};

static bool visit_entry(void *data, const struct datadir_entry *entry)
{
    struct comparison *comparison = data;
    struct entry_sum sum = {.term = entry->term, .type = entry->type};
    struct entry_sum *first;

    if (entry->index > comparison->last) {
        return false;
    }
    first = &comparison->sums[entry->index - comparison->first];
    (void)crypto_generichash(sum.hash, HASH_SIZE, entry->data.base, entry->data.size, NULL, 0);
    comparison->seen++;
    if (comparison->is_first) {
        *first = sum;
        return true;
    }
    if (first->term == sum.term && first->type == sum.type &&
        memcmp(first->hash, sum.hash, HASH_SIZE) == 0) {
        return true;
    }
    comparison->differing = entry->index;
    comparison->terms[0] = first->term;
    comparison->terms[1] = sum.term;
    return false;
}

static QH_RESULT compare_log(struct comparison *comparison, const char *first_dir, const char *dir)
{
    enum qh_err err;

    comparison->seen = 0;
    comparison->is_first = dir == first_dir;
    err = datadir_each_entry(dir, comparison->first, visit_entry, comparison);
    if (err != QH_OK) {
        return err;
    }
    if (comparison->differing != 0) {
        log_error(
            "the logs differ at index %" PRIu64 ": term %" PRIu64 " in %s, term %" PRIu64 " in %s",
            comparison->differing, comparison->terms[0], first_dir, comparison->terms[1], dir);
        return QH_ECORRUPT;
    }
    if (comparison->seen != comparison->last - comparison->first + 1) {
        log_error("%" PRIu64 " log entries from %" PRIu64 " to %" PRIu64 " dir=%s",
                  comparison->seen, comparison->first, comparison->last, dir);
        return QH_ECORRUPT;
    }
    return QH_OK;
}

static QH_RESULT compare_logs(struct comparison *comparison, char *const *dirs, unsigned count)
{
    enum qh_err err = QH_OK;

    if (comparison->first > comparison->last) {
        log_info("no entry is in all logs, so only the records are compared");
        return QH_OK;
    }
    comparison->sums = calloc(comparison->last - comparison->first + 1, sizeof *comparison->sums);
    if (comparison->sums == NULL) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < count && err == QH_OK; i++) {
        err = compare_log(comparison, dirs[0], dirs[i]);
    }
    free(comparison->sums);
    return err;
}

/* ---- comparing records ---- */

static QH_RESULT digest_at(const char *dir, uint64_t upto, uint8_t ret_digest[STORE_DIGEST_SIZE])
{
    struct store *store;
    uint64_t index;
    enum qh_err err = datadir_load_store(dir, upto, &store, &index);

    if (err == QH_ENOTFOUND) {
        log_error("its snapshot is newer than index %" PRIu64
                  ", where another log ends: start that node until it has caught up dir=%s",
                  upto, dir);
    }
    if (err == QH_OK) {
        err = store_digest(store, ret_digest);
        store_free(store);
    }
    return err;
}

static QH_RESULT compare_stores(uint64_t upto, char *const *dirs, unsigned count)
{
    uint8_t first[STORE_DIGEST_SIZE];
    enum qh_err result = QH_OK;

    for (unsigned i = 0; i < count; i++) {
        uint8_t digest[STORE_DIGEST_SIZE];
        enum qh_err err = digest_at(dirs[i], upto, digest);

        if (err != QH_OK) {
            return err;
        }
        if (i == 0) {
            memcpy(first, digest, sizeof first);
        } else if (memcmp(first, digest, sizeof first) != 0) {
            log_error("the records differ at index %" PRIu64 ": %s and %s", upto, dirs[0], dirs[i]);
            result = QH_ECORRUPT;
        }
    }
    return result;
}

/* ---- all directories ---- */

static QH_RESULT compare(const struct summary *summaries, char *const *dirs, unsigned count,
                         uint64_t *ret_index)
{
    struct comparison comparison = {.first = 1, .last = UINT64_MAX};
    enum qh_err logs, stores;

    for (unsigned i = 0; i < count; i++) {
        const struct datadir_summary *log = &summaries[i].log;
        uint64_t first = log->first_index != 0 ? log->first_index : log->last_index + 1;

        comparison.first = first > comparison.first ? first : comparison.first;
        comparison.last = log->last_index < comparison.last ? log->last_index : comparison.last;
    }
    /* Compare both, because the first differing log entry says more than differing records do. */
    logs = compare_logs(&comparison, dirs, count);
    stores = compare_stores(comparison.last, dirs, count);
    *ret_index = comparison.last;
    return logs != QH_OK ? logs : stores;
}

static void print(const struct summary *summaries, unsigned count, uint64_t equal_at)
{
    (void)printf("{\"directories\": [");
    for (unsigned i = 0; i < count; i++) {
        const struct summary *summary = &summaries[i];

        (void)printf("%s{\"term\": %" PRIu64 ", \"snapshot_index\": %" PRIu64
                     ", \"first_index\": %" PRIu64 ", \"last_index\": %" PRIu64
                     ", \"last_term\": %" PRIu64 ", \"revision\": %" PRIu64
                     ", \"records\": %" PRIu64 ", \"bytes\": %" PRIu64 "}",
                     i == 0 ? "" : ", ", summary->log.term, summary->log.snapshot_index,
                     summary->log.first_index, summary->log.last_index, summary->log.last_term,
                     summary->revision, summary->records, summary->bytes);
    }
    (void)printf("], \"equal_at\": %" PRIu64 "}\n", equal_at);
}

QH_RESULT datacheck_run(char *const *dirs, unsigned count)
{
    MEMORY_SCOPED struct summary *summaries = calloc(count, sizeof *summaries);
    enum qh_err result = summaries == NULL ? QH_ENOMEM : QH_OK;
    uint64_t equal_at = 0;

    for (unsigned i = 0; i < count && summaries != NULL; i++) {
        enum qh_err err = check(dirs[i], &summaries[i]);

        result = result == QH_OK ? err : result;
    }
    if (result == QH_OK && count > 1) {
        result = compare(summaries, dirs, count, &equal_at);
    }
    if (result == QH_OK) {
        print(summaries, count, equal_at);
    }
    return result;
}
