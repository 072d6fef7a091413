/* Removes the tombstones that no stored copy needs. */
#include "node/jobs/tombstones.h"

#include <string.h>

#include "node/control/trash.h"
#include "node/jobs/sweep.h"
#include "node/view/view_origin.h"

#define VISITS_MAX 2048u /* tombstones that one step examines */
#define HOUR_S 3600u
#define MINUTE_S 60u

struct step {
    const struct view *view;
    const struct store *store;
    uint64_t now_unix_s;
    struct change_list *list;
    const uint8_t *partition; /* NULL: no record follows */
    bool is_gone;             /* that partition */
    bool has_noted;           /* that it is pruned */
    uint64_t left;            /* of its tombstones */
    const uint8_t *last;      /* the id at which the step has stopped; NULL: it has seen all */
    unsigned visits, writes;
};

static bool find_partition(void *data, const struct store_record *record)
{
    struct step *step = data;
    const uint8_t *id;

    return !tombstone_is_key(record->key, &step->partition, &id);
}

static void put(struct step *step, const uint8_t *id, const struct tombstone *tombstone)
{
    struct record_key key = tombstone_key(step->partition, id);
    uint8_t room[TOMBSTONE_SIZE];

    change_compare_unchanged(step->list, step->store, &key);
    change_put(step->list, record_key_bytes(&key), tombstone_encode(tombstone, room));
    step->writes++;
}

static bool is_due(const struct step *step, const struct tombstone *tombstone)
{
    uint32_t keep_s = trash_keep_s(view_directory(step->view));

    if (step->left > TRASH_OBJECTS_MAX) {
        keep_s = MINUTE_S;
    } else if (keep_s < HOUR_S) {
        keep_s = HOUR_S;
    }
    return step->is_gone ||
           (step->left > TOMBSTONES_KEPT && tombstone->since_unix_s + keep_s < step->now_unix_s);
}

static void examine(struct step *step, const uint8_t *id, const struct store_record *record)
{
    struct tombstone tombstone = tombstone_decode(record->value);
    bool had_copies = (tombstone.flags & TOMBSTONE_HAS_COPIES) != 0;

    if (!step->is_gone && had_copies != view_origin_has_copies(step->view, step->partition, id)) {
        tombstone.flags ^= TOMBSTONE_HAS_COPIES;
        tombstone.since_unix_s = step->now_unix_s;
        put(step, id, &tombstone);
    } else if (!had_copies && is_due(step, &tombstone)) {
        /* Readers see the writes one by one, so the note comes before the first removal. */
        if (!step->has_noted) {
            put(step, tombstone_pruned_id, &(struct tombstone){0});
            step->has_noted = true;
        }
        change_compare(step->list, TXN_AT_REVISION, record->key, record->mod_revision);
        change_delete(step->list, record->key);
        step->writes++;
        step->left--;
    }
}

static bool visit(void *data, const struct store_record *record)
{
    struct step *step = data;
    const uint8_t *partition, *id;

    if (!tombstone_is_key(record->key, &partition, &id) ||
        memcmp(id, tombstone_pruned_id, OBJECT_ID_SIZE) == 0) {
        return true;
    }
    examine(step, id, record);
    if (++step->visits == VISITS_MAX || step->writes >= SWEEP_DELETES_MAX) {
        step->last = id;
    }
    return step->last == NULL;
}

/* The view lacks the copies in a partition that is in the trash, or on its way back. */
static void examine_partition(struct step *step, struct bytes after)
{
    const struct directory_partition *partition =
        directory_partition(view_directory(step->view), step->partition);
    struct record_key prefix = tombstone_prefix(step->partition);

    step->is_gone = sweep_is_gone(step->store, step->partition);
    step->left = record_count(step->store, prefix);
    if (step->is_gone || (partition != NULL && !partition->returning && !partition->incomplete &&
                          step->left > TOMBSTONES_KEPT)) {
        store_scan(step->store, record_key_bytes(&prefix), after, visit, step);
    }
}

QH_RESULT tombstones_build(const struct view *view, const struct store *store, uint64_t now_unix_s,
                           struct record_key *place, struct change_list *list)
{
    struct step step = {.view = view, .store = store, .now_unix_s = now_unix_s, .list = list};
    struct record_key prefix = record_prefix("y");
    uint8_t highest[OBJECT_ID_SIZE];

    store_scan(store, record_key_bytes(&prefix), record_key_bytes(place), find_partition, &step);
    /* An older node leaves no tombstones, which would end session copies in a pruned partition. */
    if (step.partition == NULL || !view_allows(view, FEATURE_FIXED_KEYS)) {
        place->size = 0;
        return QH_ENOTFOUND;
    }
    examine_partition(&step, record_key_bytes(place));
    memset(highest, 0xff, sizeof highest);
    *place = tombstone_key(step.partition, step.last != NULL ? step.last : highest);
    return step.writes > 0 ? QH_OK : QH_ENOTFOUND;
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    return tombstones_build(job->node->view, control_store(job->control), job->unix_ms / 1000u,
                            job->state, list);
}

static void done(struct job *job, bool applied)
{
    if (applied) {
        job_run_now(job);
    }
}

const struct job_type tombstones_job = {
    .every_ms = 1000,
    .needs = JOB_LEADER | JOB_UNLOCKED | JOB_TIME | JOB_THAWED,
    .state_size = sizeof(struct record_key),
    .build = build,
    .done = done,
};
