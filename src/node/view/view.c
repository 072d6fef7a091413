/* Keeps the directory and the objects at one revision. The writer replaces them while readers use
 * them. */
#include "node/view/view.h"

#include <sodium.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/os/thread.h"
#include "hsm/directory_credential.h"
#include "hsm/object_split.h"
#include "hsm/record.h"
#include "node/view/view_bulk.h"
#include "node/view/view_private.h"
#include "node/view/view_rcu.h"
#include "raft-glue/base/aside.h"
#include "store/txn.h"

#define SHORTAGE_PAUSE_US 10000u
#define SHORTAGE_PAUSES_MAX 200u

/* view_load() replaces this state as a whole. view_applied() replaces its directory and changes its
 * index in place. */
struct view_state {
    const struct keyring *keyring; /* NULL: locked */
    const struct directory *_Atomic directory;
    struct view_index *index;
    uint64_t damaged; /* records that did not open */
    /* Deleted partitions that still have objects in the index. Readers only use the count. */
    uint8_t leaving[PARTITIONS_MAX][PARTITION_ID_SIZE];
    _Atomic unsigned leaving_count;
};

/* A state that is not in use yet. */
struct view_loading {
    struct view *view;
    struct view_state *state;
    struct store_view *records;
    enum qh_err err;
    /* Only for the control thread. */
    struct record_key *written; /* objects and tombstones, since @records was frozen */
    size_t written_count;
    bool outdated; /* @written does not tell all changes */
};

struct view {
    struct view_state *_Atomic state; /* NULL before the first load */
    _Atomic uint64_t revision;        /* stored after the data of this revision */
    _Atomic uint64_t revision_max;    /* stored before them */
    _Atomic uint64_t damaged;
    _Atomic uint64_t removals;
    /* The buffer for decrypted objects. A locked view does not use it, so @loading can. */
    struct secret *room;
    struct view_loading *loading; /* NULL: none */
};

/* A replaced directory that is freed when its readers have left. */
struct old_directory {
    struct rcu_head rcu;
    struct directory *directory;
};

static const struct directory empty_directory;
static const struct bytes no_bytes = {NULL, 0};

static _Thread_local bool thread_registered;

void view_thread_begin(void)
{
    if (!thread_registered) {
        urcu_memb_register_thread();
        thread_registered = true;
    }
}

void view_thread_end(void)
{
    if (thread_registered) {
        urcu_memb_unregister_thread();
        thread_registered = false;
    }
}

void view_enter(void)
{
    QH_ASSERT(thread_registered);
    urcu_memb_read_lock();
}

void view_leave(void)
{
    VIEW_RCU_RELEASE(&view_rcu_grace);
    urcu_memb_read_unlock();
}

static void wait_for_readers(void)
{
    VIEW_RCU_RELEASE(&view_rcu_grace);
    urcu_memb_synchronize_rcu();
    VIEW_RCU_ACQUIRE(&view_rcu_grace);
}

QH_RESULT view_new(struct view **ret_view)
{
    struct view *view = calloc(1, sizeof *view);

    if (view == NULL) {
        return QH_ENOMEM;
    }
    *ret_view = view;
    return QH_OK;
}

static void free_directory(const struct directory *directory)
{
    directory_free((struct directory *)(uintptr_t)directory);
}

static void state_free(struct view_state *state)
{
    if (state != NULL) {
        free_directory(state->directory);
        view_index_free(state->index);
        free(state);
    }
}

void view_free(struct view *view)
{
    if (view == NULL) {
        return;
    }
    view_thread_begin();
    wait_for_readers();
    state_free(view->state);
    view_rcu_wait();
    secret_free(view->room);
    free(view);
}

static const struct view_state *state_of(const struct view *view)
{
    return atomic_load_explicit(&view->state, memory_order_acquire);
}

uint64_t view_damaged(const struct view *view)
{
    return atomic_load_explicit(&view->damaged, memory_order_relaxed);
}

uint64_t view_removals(const struct view *view)
{
    return atomic_load_explicit(&view->removals, memory_order_acquire);
}

uint64_t view_revision(const struct view *view)
{
    return atomic_load_explicit(&view->revision, memory_order_acquire);
}

uint64_t view_revision_max(const struct view *view)
{
    return atomic_load_explicit(&view->revision_max, memory_order_acquire);
}

const struct keyring *view_keyring(const struct view *view)
{
    const struct view_state *state = state_of(view);

    return state != NULL ? state->keyring : NULL;
}

static const struct directory *directory_of(const struct view_state *state)
{
    return atomic_load_explicit(&state->directory, memory_order_acquire);
}

const struct directory *view_directory(const struct view *view)
{
    const struct view_state *state = state_of(view);

    return state != NULL ? directory_of(state) : &empty_directory;
}

/* ---- the control thread's functions ---- */

static void damaged_object(struct view_state *state, const uint8_t *partition, const uint8_t *id,
                           enum qh_err err)
{
    char partition_hex[PARTITION_ID_SIZE * 2 + 1], id_hex[OBJECT_ID_SIZE * 2 + 1];

    state->damaged++;
    sodium_bin2hex(partition_hex, sizeof partition_hex, partition, PARTITION_ID_SIZE);
    sodium_bin2hex(id_hex, sizeof id_hex, id, OBJECT_ID_SIZE);
    log_error("object left out: %s partition=%s object=%s", err_message(err), partition_hex,
              id_hex);
}

/* Sets *ret_entry to NULL if the record cannot be opened or its partition is gone.
 * Errors: QH_ENOMEM, QH_ESYSTEM. */
static QH_RESULT open_record(struct view *view, struct view_state *state,
                             const struct store_record *record, struct view_entry **ret_entry)
{
    const struct directory_partition *partition = NULL;
    const uint8_t *partition_id, *id;
    struct object_split split;
    enum qh_err err;

    *ret_entry = NULL;
    if (record_key_is_object(record->key, &partition_id, &id)) {
        partition = directory_partition(directory_of(state), partition_id);
    }
    if (partition == NULL) {
        return QH_OK;
    }
    err = object_open_split(partition->seal_key, keyring_cluster(state->keyring), partition_id, id,
                            record->value, view->room, &split);
    if (err == QH_OK) {
        err = view_entry_new(state->index, record, &split, ret_entry);
    }
    if (err != QH_OK && err != QH_ENOMEM && err != QH_ESYSTEM) {
        damaged_object(state, partition_id, id, err);
        err = QH_OK;
    }
    return err;
}

/* @before may be NULL. */
static void keep_seen_login(struct directory_logins *logins, const struct directory_logins *before)
{
    bool same = before != NULL && before->revision == logins->revision;

    logins->seen_ms = same ? before->seen_ms : clock_monotonic_ms();
}

/* Carry over this node's own observations from @before, which may be NULL. These are the clients
 * that have asked, the notes about credentials, and the time of each last failed login of a
 * security officer, from which the wait is measured (hsm/logins.h). */
static void keep_seen(struct directory *directory, const struct directory *before)
{
    keep_seen_login(&directory->so.logins, before != NULL ? &before->so.logins : NULL);
    for (unsigned i = 0; i < directory->user_count; i++) {
        struct directory_user *user = &directory->users[i];
        const struct directory_user *same =
            before != NULL ? directory_user(before, user->id) : NULL;

        keep_seen_login(&user->auth.logins, same != NULL ? &same->auth.logins : NULL);
        if (same != NULL) {
            directory_credential_keep_notes(user, same);
        }
    }
    if (before != NULL) {
        directory_keep_asked(directory, before);
    }
}

static void release_directory(struct rcu_head *head)
{
    struct old_directory *old = (struct old_directory *)(void *)head;

    view_rcu_begin_release();
    directory_free(old->directory);
    free(old);
    view_rcu_end_release();
}

static bool is_shortage(enum qh_err err)
{
    return err == QH_ENOMEM || err == QH_ESYSTEM;
}

/* Requests hold memory and secrets only briefly, and a flood of them reaches all nodes. Returns
 * true after a pause if the step that has failed with @err should be repeated. */
static bool waits_for_memory(enum qh_err err, unsigned *pauses)
{
    if (!is_shortage(err) || (*pauses)++ == SHORTAGE_PAUSES_MAX) {
        return false;
    }
    thread_sleep_us(SHORTAGE_PAUSE_US);
    return true;
}

/* A node that cannot apply a committed change ends. It tells its peers that it has the change, so
 * it must not answer from old data. */
static void require(enum qh_err err)
{
    if (is_shortage(err)) {
        log_error("node stopped: it has no memory for a committed change: %s; give it more memory, "
                  "or raise its limit of locked memory (ulimit -l)",
                  err_message(err));
        _exit(EX_TEMPFAIL);
    }
    QH_ASSERT(err == QH_OK);
}

/* Remove up to VIEW_REMOVALS_MAX objects of a deleted partition. A partition that is back keeps the
 * rest, because their entries still agree with its records. */
static void remove_leaving(struct view_state *state)
{
    unsigned count = atomic_load_explicit(&state->leaving_count, memory_order_relaxed);

    if (count > 0 &&
        (directory_partition(directory_of(state), state->leaving[count - 1]) != NULL ||
         view_index_remove_partition(state->index, state->leaving[count - 1], VIEW_REMOVALS_MAX))) {
        atomic_store_explicit(&state->leaving_count, count - 1, memory_order_release);
    }
}

/* Readers find no object of the partition from now on. Its records are removed later, in batches,
 * and so are the entries of a large partition. */
static void begin_leaving(struct view_state *state, const uint8_t id[PARTITION_ID_SIZE])
{
    while (state->leaving_count == PARTITIONS_MAX) {
        remove_leaving(state);
    }
    memcpy(state->leaving[state->leaving_count], id, PARTITION_ID_SIZE);
    state->leaving_count++;
    remove_leaving(state);
}

void view_tick(struct view *view)
{
    if (view->state != NULL) {
        remove_leaving(view->state);
    }
}

static void replace_directory(struct view *view, struct view_state *state,
                              const struct store *store)
{
    struct old_directory *old = NULL;
    struct directory *directory = NULL;
    unsigned pauses = 0;
    enum qh_err err;

    do {
        old = old != NULL ? old : calloc(1, sizeof *old);
        err = old != NULL ? directory_build(state->keyring, store, &directory) : QH_ENOMEM;
    } while (waits_for_memory(err, &pauses));
    require(err);
    old->directory = (struct directory *)(uintptr_t)directory_of(state);
    keep_seen(directory, old->directory);
    if (directory->damaged > old->directory->damaged) {
        state->damaged += directory->damaged - old->directory->damaged;
        log_error("records left out: they do not open count=%u", directory->damaged);
    }
    atomic_store_explicit(&state->directory, directory, memory_order_release);
    for (unsigned i = 0; i < old->directory->partition_count; i++) {
        const uint8_t *id = old->directory->partitions[i].id;

        if (directory_partition(directory, id) == NULL) {
            begin_leaving(state, id);
            atomic_fetch_add_explicit(&view->removals, 1, memory_order_release);
        }
    }
    view_rcu_later(&old->rcu, release_directory);
}

/* @key is that of an object or a tombstone. */
static void apply_record(struct view *view, struct view_state *state, const struct store *store,
                         struct bytes key)
{
    const uint8_t *partition, *id;
    struct view_entry *entry = NULL;
    struct store_record record;

    if (!record_key_is_object(key, &partition, &id)) {
        require(view_lineage_update(view_index_own_lineage(state->index), store, key));
        return;
    }
    if (store_get(store, key, &record)) {
        unsigned pauses = 0;
        enum qh_err err;

        do {
            err = open_record(view, state, &record, &entry);
        } while (waits_for_memory(err, &pauses));
        require(err);
        /* The plaintext is shorter than the sealed value. */
        sodium_memzero(secret_bytes(view->room), record.value.size);
    }
    if (entry != NULL) {
        require(view_index_put(state->index, entry));
    } else {
        view_index_remove(state->index, partition, id);
        atomic_fetch_add_explicit(&view->removals, 1, memory_order_release);
    }
}

static void note_written(struct view_loading *loading, struct bytes key)
{
    if (!ARRAY_GROW(loading->written, loading->written_count)) {
        loading->outdated = true;
        return;
    }
    memcpy(loading->written[loading->written_count].base, key.base, key.size);
    loading->written[loading->written_count++].size = key.size;
}

/* The mark of a restored partition is made together with the partition's record. Its many updates
 * do not change the directory. */
static bool changes_directory(const struct txn_write *write)
{
    return directory_concerns(write->key) ||
           (write->kind != TXN_PUT && write->key.size > 2 && memcmp(write->key.base, "u/", 2) == 0);
}

void view_applied(struct view *view, const struct store *store, struct bytes transaction,
                  uint64_t revision)
{
    struct view_state *state = view->state;
    bool directory = false;
    struct txn txn;

    view_thread_begin();
    QH_ASSERT(state != NULL);
    QH_ASSERT(txn_decode(transaction, &txn) == QH_OK); /* the store has already decoded it */
    atomic_store_explicit(&view->revision_max, revision, memory_order_release);
    for (unsigned i = 0; i < txn.write_count; i++) {
        directory = directory || changes_directory(&txn.writes[i]);
    }
    if (directory) {
        replace_directory(view, state, store);
    }
    for (unsigned i = 0; i < txn.write_count; i++) {
        const uint8_t *partition, *id;

        if (!record_key_is_object(txn.writes[i].key, &partition, &id) &&
            !tombstone_is_key(txn.writes[i].key, &partition, &id)) {
            continue;
        }
        if (state->keyring != NULL) {
            apply_record(view, state, store, txn.writes[i].key);
        } else if (view->loading != NULL) {
            note_written(view->loading, txn.writes[i].key);
        }
    }
    atomic_store_explicit(&view->damaged, state->damaged, memory_order_relaxed);
    atomic_store_explicit(&view->revision, revision, memory_order_release);
}

/* ---- loading ---- */

static void loading_close(struct view_loading *loading)
{
    state_free(loading->state);
    aside_release_view(loading->records);
    free(loading->written);
}

/* Do the part of a load that needs the store itself. */
static QH_RESULT loading_init(struct view_loading *loading, struct view *view,
                              const struct keyring *keyring, const struct store *store)
{
    struct directory *directory = NULL;
    enum qh_err err = QH_OK;

    view_thread_begin();
    *loading = (struct view_loading){.view = view, .state = calloc(1, sizeof *loading->state)};
    if (loading->state == NULL) {
        return QH_ENOMEM;
    }
    if (keyring != NULL && view->room == NULL) {
        err = secret_new(STORE_VALUE_SIZE_MAX, &view->room);
    }
    if (err == QH_OK) {
        err = store_freeze(store, &loading->records);
    }
    if (err == QH_OK) {
        err = directory_build(keyring, store, &directory);
    }
    if (err != QH_OK) {
        loading_close(loading);
        return err;
    }
    keep_seen(directory, view->state != NULL ? directory_of(view->state) : NULL);
    loading->state->keyring = keyring;
    loading->state->directory = directory;
    loading->state->damaged = directory->damaged;
    return QH_OK;
}

static enum qh_err load_record(void *data, const struct store_record *record,
                               struct view_entry **ret_entry)
{
    const struct view_loading *loading = data;

    return open_record(loading->view, loading->state, record, ret_entry);
}

void view_loading_run(struct view_loading *loading)
{
    const struct bytes prefix = {(const uint8_t *)"o/", 2};
    struct view_state *state = loading->state;
    size_t count = state->keyring != NULL ? store_view_count(loading->records, prefix) : 0;

    loading->err = view_index_new(count, &state->index);
    if (loading->err == QH_OK && state->keyring != NULL) {
        loading->err = view_lineage_load(view_index_own_lineage(state->index), loading->records);
    }
    if (loading->err == QH_OK && count > 0) {
        loading->err = view_bulk_load(state->index, loading->records, load_record, loading);
        sodium_memzero(secret_bytes(loading->view->room), secret_size(loading->view->room));
    }
}

static void publish(struct view_loading *loading, const struct store *store)
{
    struct view *view = loading->view;
    struct view_state *old = view->state;

    atomic_store_explicit(&view->damaged, loading->state->damaged, memory_order_relaxed);
    atomic_store_explicit(&view->revision_max, store_revision(store), memory_order_release);
    atomic_store_explicit(&view->state, loading->state, memory_order_release);
    atomic_store_explicit(&view->revision, store_revision(store), memory_order_release);
    atomic_fetch_add_explicit(&view->removals, 1, memory_order_release);
    loading->state = NULL;
    if (old != NULL) {
        /* Wait for the readers, so that the caller may free the previous keyring. */
        wait_for_readers();
        state_free(old);
    }
}

QH_RESULT view_load(struct view *view, const struct keyring *keyring, const struct store *store)
{
    struct view_loading loading;
    enum qh_err err;

    if (view->loading != NULL) {
        QH_ASSERT(keyring == NULL);
        view->loading->outdated = true;
    }
    err = loading_init(&loading, view, keyring, store);
    if (err != QH_OK) {
        return err;
    }
    view_loading_run(&loading);
    err = loading.err;
    if (err == QH_OK) {
        publish(&loading, store);
    }
    loading_close(&loading);
    return err;
}

QH_RESULT view_loading_begin(struct view *view, const struct keyring *keyring,
                             const struct store *store, struct view_loading **ret_loading)
{
    struct view_loading *loading = malloc(sizeof *loading);
    enum qh_err err = loading != NULL ? loading_init(loading, view, keyring, store) : QH_ENOMEM;

    QH_ASSERT(view->loading == NULL);
    QH_ASSERT(view_keyring(view) == NULL);
    if (err != QH_OK) {
        free(loading);
        return err;
    }
    view->loading = loading;
    *ret_loading = loading;
    return QH_OK;
}

void view_loading_cancel(struct view_loading *loading)
{
    loading->view->loading = NULL;
    loading_close(loading);
    free(loading);
}

/* The directory comes first, because the objects may be in new partitions. */
static void catch_up(struct view_loading *loading, const struct store *store)
{
    replace_directory(loading->view, loading->state, store);
    for (size_t i = 0; i < loading->written_count; i++) {
        apply_record(loading->view, loading->state, store, record_key_bytes(&loading->written[i]));
    }
}

QH_RESULT view_loading_end(struct view_loading *loading, const struct store *store)
{
    struct view *view = loading->view;
    const struct keyring *keyring = loading->state->keyring;
    bool usable = loading->err == QH_OK && !loading->outdated;

    if (usable) {
        catch_up(loading, store);
        publish(loading, store);
    }
    view_loading_cancel(loading);
    return usable ? QH_OK : view_load(view, keyring, store);
}

/* ---- the readers' functions ---- */

QH_RESULT view_require(const struct view *view, enum feature feature, const char **ret_detail)
{
    VIEW_SCOPED;

    return formats_require(view_directory(view), feature, ret_detail);
}

bool view_allows(const struct view *view, enum feature feature)
{
    const char *detail;

    return view_require(view, feature, &detail) == QH_OK;
}

const struct view_index *view_index_for(const struct view *view,
                                        const uint8_t partition[PARTITION_ID_SIZE])
{
    const struct view_state *state = state_of(view);

    if (state == NULL || (atomic_load_explicit(&state->leaving_count, memory_order_acquire) > 0 &&
                          directory_partition(directory_of(state), partition) == NULL)) {
        return NULL;
    }
    return state->index;
}

const struct view_object *view_object(const struct view *view,
                                      const uint8_t partition[PARTITION_ID_SIZE],
                                      const uint8_t id[OBJECT_ID_SIZE])
{
    const struct view_index *index = view_index_for(view, partition);

    return index != NULL ? view_index_object(index, partition, id) : NULL;
}

static const struct view_line *line_of_all(const struct view *view, const uint8_t *partition)
{
    const struct view_index *index = view_index_for(view, partition);

    return index != NULL ? view_index_line(index, partition, VIEW_LINE_ALL, no_bytes) : NULL;
}

QH_RESULT view_name_holders(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                            struct bytes name, view_tags_visit visit, void *data)
{
    const struct view_index *index = view_index_for(view, partition);

    return index != NULL ? view_tags_find(view_index_tags(index), partition, name, visit, data)
                         : QH_OK;
}

uint64_t view_object_count(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE])
{
    const struct view_line *line = line_of_all(view, partition);

    return line != NULL ? view_line_count(line) : 0;
}

uint64_t view_tally(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                    enum view_tally tally)
{
    const struct view_line *line = line_of_all(view, partition);

    return line != NULL ? view_line_tally(line, tally) : 0;
}

uint64_t view_key_count(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE])
{
    const struct view_line *line = line_of_all(view, partition);

    return line != NULL ? view_line_key_count(line) : 0;
}
