/* Cleans up after deletions and restores. */
#include "node/jobs/sweep.h"

#include <sodium.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "hsm/directory_credential.h"
#include "hsm/record.h"
#include "node/audit/details.h"
#include "node/audit/event.h"
#include "node/control/trash.h"
#include "wire/frame.h"

#define SWEEP_SIZE_MAX (STORE_TXN_SIZE_MAX - STORE_VALUE_SIZE_MAX - 16384u) /* bytes of values */

static bool visit_first(void *data, const struct store_record *record)
{
    struct record_key *found = data;

    if (record->key.size <= sizeof found->base) {
        memcpy(found->base, record->key.base, record->key.size);
        found->size = record->key.size;
    }
    return false;
}

/* ---- objects of restored partitions ---- */

struct returning {
    struct store_record records[SWEEP_RETURNS_MAX];
    unsigned count;
    size_t size; /* of the values, in bytes */
};

static bool visit_returning(void *data, const struct store_record *record)
{
    struct returning *returning = data;

    returning->records[returning->count++] = *record;
    returning->size += record->value.size;
    return returning->count < SWEEP_RETURNS_MAX && returning->size < SWEEP_SIZE_MAX;
}

/* Write each object again unchanged, unless it is modified meanwhile. The object is deleted first,
 * so that it counts as new. The nodes' lists are in creation order, and only a new object is cheap
 * to add. */
static void put_again(struct change_list *list, const struct returning *returning,
                      const struct record_key *mark)
{
    const struct store_record *last = &returning->records[returning->count - 1];
    struct bytes id = {last->key.base + last->key.size - OBJECT_ID_SIZE, OBJECT_ID_SIZE};

    for (unsigned i = 0; i < returning->count; i++) {
        change_compare(list, TXN_AT_REVISION, returning->records[i].key,
                       returning->records[i].mod_revision);
    }
    for (unsigned i = 0; i < returning->count; i++) {
        change_recreate(list, &returning->records[i]);
    }
    change_put(list, record_key_bytes(mark), id);
}

/* The mark is deleted after the last object, or when the partition was deleted again. */
static QH_RESULT build_returning(const struct store *store, struct change_list *list)
{
    struct record_key mark = {.size = 0};
    struct returning returning = {.count = 0};
    struct record_key partition, prefix, after;
    struct store_record record;

    record_scan(store, record_prefix("u"), visit_first, &mark);
    if (mark.size != 2 + PARTITION_ID_SIZE || !store_get(store, record_key_bytes(&mark), &record)) {
        return QH_ENOTFOUND;
    }
    partition = record_key_partition(mark.base + 2);
    prefix = record_prefix_objects(mark.base + 2);
    after = record.value.size == OBJECT_ID_SIZE
                ? record_key_object(mark.base + 2, record.value.base)
                : prefix;
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&mark), record.mod_revision);
    if (store_get(store, record_key_bytes(&partition), &record)) {
        store_scan(store, record_key_bytes(&prefix), record_key_bytes(&after), visit_returning,
                   &returning);
    }
    if (returning.count > 0) {
        put_again(list, &returning, &mark);
    } else {
        change_delete(list, record_key_bytes(&mark));
    }
    return QH_OK;
}

/* ---- expired records ---- */

struct removal {
    struct change_list *list;
    const struct keyring *keyring; /* opens partition names; NULL: no event is recorded */
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];
    const struct grace *grace; /* NULL: the records go before their time */
    unsigned count, count_max;
};

/* Add name="web" or object=... to the event's text. The name is empty if the record does not open.
 * An item that does not fit is omitted, which is acceptable because the event of the deletion also
 * named it. */
static void describe(struct removal *removal, const struct record_trash *trash, struct bytes value)
{
    struct record_key key = record_key_partition(trash->partition);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    char text[AUDIT_DETAILS_LENGTH_MAX + 1] = "";

    if (trash->object != NULL) {
        (void)sodium_bin2hex(text, sizeof text, trash->object, OBJECT_ID_SIZE);
    } else if (record_open(removal->keyring, record_key_bytes(&key), value,
                           &qhrec__partition__descriptor, &message) == QH_OK) {
        audit_quoted(((const Qhrec__Partition *)message)->name, text);
    }
    if (!text_join(removal->details, sizeof removal->details, ", ", "%s=%s",
                   trash->object == NULL ? "name" : "object", text)) {
        memcpy(removal->details + sizeof removal->details - sizeof "...", "...", sizeof "...");
    }
}

/* The scan visits the records in the order in which they expire. */
static bool visit_trash(void *data, const struct store_record *record)
{
    struct removal *removal = data;
    const struct grace *grace = removal->grace;
    struct record_trash trash;

    if (!record_key_is_trash(record->key, &trash)) {
        return false;
    }
    if (grace != NULL && !grace_releases(grace, trash.until_unix_s, record->mod_revision)) {
        return trash.until_unix_s <= grace->now_unix_s;
    }
    if (removal->keyring != NULL) {
        describe(removal, &trash, record->value);
    }
    change_delete(removal->list, record->key);
    return ++removal->count < removal->count_max;
}

/* Remove the records under "@letter/" that follow the key @after. */
static QH_RESULT build_removal(const struct node *node, const struct store *store,
                               const char *letter, struct bytes after, struct removal *removal)
{
    struct record_key prefix = record_prefix(letter);

    removal->keyring = node != NULL ? view_keyring(node->view) : NULL;
    store_scan(store, record_key_bytes(&prefix), after, visit_trash, removal);
    if (removal->count == 0) {
        return QH_ENOTFOUND;
    }
    if (removal->keyring == NULL) {
        return QH_OK;
    }
    return audit_own_put(removal->list, node,
                         letter[0] == 'd' ? "partition_expired" : "objects_expired",
                         removal->details);
}

static QH_RESULT build_expired(const struct node *node, const struct store *store,
                               const char *letter, const struct grace *grace,
                               struct change_list *list)
{
    struct removal removal = {.list = list, .grace = grace, .count_max = SWEEP_DELETES_MAX};
    struct record_key after = {.size = 0};
    uint8_t last_id[OBJECT_ID_SIZE];

    _Static_assert(PARTITION_ID_SIZE == OBJECT_ID_SIZE, "one id serves for both");
    if (!grace_is_over(grace)) { /* The scan skips the overdue records, which may be very many. */
        memset(last_id, 0xff, sizeof last_id);
        after = letter[0] == 'd' ? record_key_deleted(grace->overdue_unix_s, last_id)
                                 : record_key_destroyed(grace->overdue_unix_s, last_id, last_id);
    }
    return build_removal(node, store, letter, record_key_bytes(&after), &removal);
}

QH_RESULT sweep_build_expired(const struct node *node, const struct store *store,
                              const struct grace *grace, struct change_list *list)
{
    enum qh_err err = build_expired(node, store, "d", grace, list);

    return err == QH_ENOTFOUND ? build_expired(node, store, "k", grace, list) : err;
}

static QH_RESULT build_surplus(const struct node *node, const struct store *store,
                               struct change_list *list)
{
    uint64_t count = record_count(store, record_prefix("k"));
    struct removal removal = {.list = list, .count_max = SWEEP_DELETES_MAX};

    /* An application must not push a key out of a guarded trash by destroying many others. */
    if (count <= TRASH_OBJECTS_MAX ||
        (node != NULL && trash_is_guarded(view_directory(node->view)))) {
        return QH_ENOTFOUND;
    }
    if (count - TRASH_OBJECTS_MAX < SWEEP_DELETES_MAX) {
        removal.count_max = (unsigned)(count - TRASH_OBJECTS_MAX);
    }
    return build_removal(node, store, "k", (struct bytes){NULL, 0}, &removal);
}

/* ---- objects without a partition ---- */

bool sweep_is_gone(const struct store *store, const uint8_t partition[PARTITION_ID_SIZE])
{
    struct record_key key = record_key_partition(partition);
    struct store_record record;

    return !store_get(store, record_key_bytes(&key), &record) &&
           !trash_has_partition(store, partition);
}

/* Find a partition that has objects but no record. The search takes one step for each partition
 * with objects, regardless of the number of objects. */
static bool find_orphan(const struct store *store, uint8_t ret_partition[PARTITION_ID_SIZE])
{
    struct record_key prefix = record_prefix("o");
    struct record_key after = {.size = 0};

    for (;;) {
        struct record_key found = {.size = 0};
        const uint8_t *partition, *object;

        store_scan(store, record_key_bytes(&prefix), record_key_bytes(&after), visit_first, &found);
        if (!record_key_is_object(record_key_bytes(&found), &partition, &object)) {
            return false;
        }
        if (sweep_is_gone(store, partition)) {
            memcpy(ret_partition, partition, PARTITION_ID_SIZE);
            return true;
        }
        /* Continue after the last possible object key of this partition. */
        after = record_prefix_objects(partition);
        memset(after.base + after.size, 0xff, OBJECT_ID_SIZE);
        after.size += OBJECT_ID_SIZE;
    }
}

static bool visit_object(void *data, const struct store_record *record)
{
    struct removal *removal = data;

    change_delete(removal->list, record->key);
    return ++removal->count < removal->count_max;
}

static QH_RESULT build_orphans(const struct store *store, struct change_list *list)
{
    uint8_t partition[PARTITION_ID_SIZE];
    struct record_key key;
    struct removal removal = {.list = list, .count_max = SWEEP_DELETES_MAX};

    if (!find_orphan(store, partition)) {
        return QH_ENOTFOUND;
    }
    key = record_key_partition(partition);
    change_compare(list, TXN_ABSENT, record_key_bytes(&key), 0);
    record_scan(store, record_prefix_objects(partition), visit_object, &removal);
    return QH_OK;
}

/* ---- destroyed objects without a partition ---- */

struct search {
    const struct store *store;
    struct change_list *list;
    struct record_key *last;
    unsigned visits, count;
    const uint8_t *partition; /* of the record before; NULL: there is none */
    bool gone;                /* that partition */
};

static bool has_ended(const struct search *search)
{
    return search->visits == SWEEP_VISITS_MAX || search->count == SWEEP_DELETES_MAX;
}

static bool visit_destroyed(void *data, const struct store_record *record)
{
    struct search *search = data;
    struct record_trash trash;

    if (!record_key_is_trash(record->key, &trash)) {
        return true;
    }
    if (search->partition == NULL ||
        memcmp(search->partition, trash.partition, PARTITION_ID_SIZE) != 0) {
        search->partition = trash.partition;
        search->gone = sweep_is_gone(search->store, trash.partition);
    }
    if (search->gone) {
        change_delete(search->list, record->key);
        search->count++;
    }
    search->visits++;
    (void)visit_first(search->last, record);
    return !has_ended(search);
}

QH_RESULT sweep_build_destroyed(const struct store *store, struct record_key *place,
                                struct change_list *list)
{
    struct record_key prefix = record_prefix("k");
    struct record_key after = *place;
    struct search search = {.store = store, .list = list, .last = place};

    store_scan(store, record_key_bytes(&prefix), record_key_bytes(&after), visit_destroyed,
               &search);
    if (!has_ended(&search)) {
        place->size = 0;
    }
    return search.count > 0 ? QH_OK : QH_ENOTFOUND;
}

/* ---- users and issuers without a partition ---- */

/* Remove one user whose partition is gone, and the user's record of failed logins. Inside
 * view_enter(). */
static QH_RESULT build_users(const struct node *node, const struct store *store,
                             struct change_list *list)
{
    const struct directory *directory = view_directory(node->view);

    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];
        struct record_key partition = record_key_partition(user->partition);
        struct record_key key = record_key_user(user->id);
        struct record_key logins = record_key_logins(user->id, (uint32_t)user->role);

        if (!hsm_role_is_of_cluster(user->role) && sweep_is_gone(store, user->partition)) {
            change_compare(list, TXN_ABSENT, record_key_bytes(&partition), 0);
            change_delete(list, record_key_bytes(&key));
            change_delete(list, record_key_bytes(&logins));
            return QH_OK;
        }
    }
    return QH_ENOTFOUND;
}

static QH_RESULT build_issuers(const struct node *node, const struct store *store,
                               struct change_list *list)
{
    const struct directory *directory = view_directory(node->view);

    for (unsigned i = 0; i < directory->issuer_count; i++) {
        const struct directory_issuer *issuer = &directory->issuers[i];
        struct record_key partition = record_key_partition(issuer->partition);
        struct record_key key = record_key_issuer(issuer->id);

        if (sweep_is_gone(store, issuer->partition)) {
            change_compare(list, TXN_ABSENT, record_key_bytes(&partition), 0);
            change_delete(list, record_key_bytes(&key));
            return QH_OK;
        }
    }
    return QH_ENOTFOUND;
}

QH_RESULT sweep_build(const struct node *node, const struct store *store, struct change_list *list)
{
    enum qh_err err = build_returning(store, list);

    if (err == QH_ENOTFOUND) {
        err = build_surplus(node, store, list);
    }
    if (err == QH_ENOTFOUND) {
        err = build_orphans(store, list);
    }
    if (err == QH_ENOTFOUND && node != NULL) {
        err = build_issuers(node, store, list);
    }
    return err == QH_ENOTFOUND && node != NULL ? build_users(node, store, list) : err;
}

/* ---- the jobs ---- */

static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct store *store = control_store(job->control);
    enum qh_err err = sweep_build(job->node, store, list);

    return err == QH_ENOTFOUND ? sweep_build_destroyed(store, job->state, list) : err;
}

/* After a success, continue at once, because a client may be waiting for the remaining steps. */
static void done(struct job *job, bool applied)
{
    if (applied) {
        job_run_now(job);
    }
}

const struct job_type sweep_job = {
    .every_ms = 1000,
    .needs = JOB_LEADER | JOB_UNLOCKED,
    .state_size = sizeof(struct record_key),
    .build = build,
    .done = done,
};

/* Every node watches the time, because it may become the leader. */
static enum qh_err expire(struct job *job, struct change_list *list)
{
    const struct store *store = control_store(job->control);
    struct grace *grace = job->state;

    grace_watch(grace, store, job->unix_ms, job->now_ms,
                trash_keep_s(view_directory(job->node->view)));
    if (!control_is_leader(job->control)) {
        return QH_ENOTFOUND;
    }
    if (grace->hold.left_s > 0 && !grace->hold.logged) {
        grace->hold.logged = true;
        log_warning("the clocks have jumped, or the cluster was off: deleted keys and partitions "
                    "whose period has ended this way stay in the trash for a grace of %u s; check "
                    "the clocks, and undelete what you still need",
                    (unsigned)grace->hold.left_s);
    }
    return sweep_build_expired(job->node, store, grace, list);
}

const struct job_type sweep_expired_job = {
    .every_ms = 1000,
    .needs = JOB_UNLOCKED | JOB_TIME,
    .state_size = sizeof(struct grace),
    .build = expire,
    .done = done,
};
