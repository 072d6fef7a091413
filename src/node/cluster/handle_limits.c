/* Changes the limits of the cluster. node/change/room.h and node/audit/retention.h enforce
 * them. */
#include <inttypes.h>

#include "hsm/formats.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/change/room.h"
#include "node/control/trail.h"
#include "wire/frame.h"

static QH_RESULT set_limits(const Quadhsm__ClusterLimits *limits, const struct directory *directory,
                            const struct store *store, Qhrec__Settings *settings,
                            struct change_list *list, const char **ret_detail)
{
    struct record_key partitions = record_prefix("p");
    uint64_t size_max = (uint64_t)limits->store_max_mib << 20;

    if (limits->partitions_max > 0) {
        if (record_count(store, partitions) > limits->partitions_max) {
            *ret_detail = "the cluster has more partitions than this: delete some first";
            return QH_EREFUSED;
        }
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&partitions),
                       limits->partitions_max + 1u);
        settings->partitions_max = limits->partitions_max;
    }
    if (limits->store_max_mib > 0) {
        if (size_max < directory->store_size_max && size_max < room_store_size(store)) {
            *ret_detail = "the store is larger than this: delete and purge keys first";
            return QH_EREFUSED;
        }
        settings->store_max_mib = limits->store_max_mib;
    }
    return QH_OK;
}

/* Return true if a limit is lowered so far that it drops events which no export has. The older
 * chains have such events only if some have left the trail. */
static bool drops_unexported(const Quadhsm__ClusterLimits *limits, const struct facts_trail *use)
{
    uint64_t events = limits->audit_events, officers = limits->audit_officer_events;

    return (events > 0 && events < use->events_max && events < use->events &&
            events < use->unexported) ||
           (officers > 0 && officers < use->officer_events_max && use->lost > 0 &&
            (officers < use->so_events || officers < use->po_events));
}

static QH_RESULT set_retention(const Quadhsm__ClusterLimits *limits, const struct view *view,
                               const struct store *store, Qhrec__Settings *settings,
                               const char **ret_detail)
{
    uint32_t officers = limits->audit_officer_events;
    struct facts_trail use;
    struct trail trail;
    enum qh_err err = formats_require(view_directory(view), FEATURE_AUDIT_RETENTION, ret_detail);

    if (err == QH_OK) {
        err = trail_load(view_keyring(view), store, &trail);
    }
    if (err != QH_OK) {
        return err;
    }
    use = trail_use(&trail, view_directory(view));
    if (!limits->drop_unexported && drops_unexported(limits, &use)) {
        *ret_detail = "this limit would drop events that were never exported: run quadhsm audit "
                      "export FILE first, or give --drop-unexported";
        return QH_EREFUSED;
    }
    if (limits->audit_events > 0) {
        settings->audit_events = limits->audit_events;
    }
    if (officers > 0) {
        settings->audit_officer_events = officers;
    }
    if (officers > 0 && officers < use.officer_events_max && officers < use.so_events) {
        settings->audit_released = trail.so.last - officers;
    }
    return QH_OK;
}

static enum qh_err build_limits(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const Quadhsm__ClusterLimits *limits = request->message->cluster_limits;
    const struct control *control = request->node->control;
    const struct view *view = request->node->view;
    struct record_key key = record_key_settings();
    MESSAGE_SCOPED Qhrec__Settings *settings = NULL;
    enum qh_err err = control_load_record(control, &key, &qhrec__settings__descriptor, &settings);

    if (err == QH_OK) {
        err = set_limits(limits, view_directory(view), store, settings, list, ret_detail);
    }
    if (err == QH_OK && (limits->audit_events > 0 || limits->audit_officer_events > 0)) {
        err = set_retention(limits, view, store, settings, ret_detail);
    }
    return err == QH_OK ? change_update_record(list, control, &key, &settings->base) : err;
}

/* A @value of 0 leaves the limit unchanged. */
static void say_limit(struct draft *draft, const char *what, uint64_t old, uint32_t value,
                      const char *unit)
{
    if (value != 0) {
        phrase_clause(draft);
        SAY(draft, "%s from %" PRIu64 "%s to %" PRIu32 "%s", what, old, unit, value, unit);
    }
}

static void sentence_cluster_limits(struct draft *draft)
{
    const Quadhsm__ClusterLimits *limits = draft->message->cluster_limits;
    const struct directory *old = draft->directory;

    SAY(draft, "change the limits of the cluster: ");
    say_limit(draft, "partitions", old->partitions_max, limits->partitions_max, "");
    say_limit(draft, "the size of the store", old->store_size_max >> 20, limits->store_max_mib,
              " MiB");
    say_limit(draft, "the events that the audit trail keeps", old->audit_events_max,
              limits->audit_events, "");
    say_limit(draft, "the older events of officers that the audit trail keeps",
              old->audit_officer_events_max, limits->audit_officer_events, "");
    if (limits->drop_unexported) {
        phrase_clause(draft);
        SAY(draft, "also drop events that were never exported");
    }
    phrase_end_clauses(draft);
}

static struct judgment judge_limits(const struct trial *trial)
{
    const Quadhsm__ClusterLimits *limits = trial->message->cluster_limits;
    uint32_t events = limits->audit_events, officers = limits->audit_officer_events;

    return judge_harmless_if(
        trial, (events == 0 || events >= trial->directory->audit_events_max) &&
                   (officers == 0 || officers >= trial->directory->audit_officer_events_max));
}

#define LIMIT_SIZE(max)                                                                          \
    BETWEEN(0, max, QH_ELIMIT, "a cluster can have at most %u partitions and a store of %u MiB", \
            PARTITIONS_MAX, STORE_SIZE_MAX_MIB)
#define LIMIT_RETENTION                                                        \
    ZERO_OR_BETWEEN(AUDIT_RETENTION_MIN, AUDIT_RETENTION_MAX, QH_ELIMIT,       \
                    "a limit of the audit trail must be from %u to %u events", \
                    AUDIT_RETENTION_MIN, AUDIT_RETENTION_MAX)

const struct descriptor descriptor_cluster_limits = {
    .shape = SHAPE(FIELD(ClusterLimits, partitions_max, LIMIT_SIZE(PARTITIONS_MAX)),
                   FIELD(ClusterLimits, store_max_mib, LIMIT_SIZE(STORE_SIZE_MAX_MIB)),
                   FIELD(ClusterLimits, audit_events, LIMIT_RETENTION),
                   FIELD(ClusterLimits, audit_officer_events, LIMIT_RETENTION)),
    .build = build_limits,
    .judge = judge_limits,
    .sentence =
        {sentence_cluster_limits,
         .fields =
             "partitions_max store_max_mib audit_events audit_officer_events drop_unexported"},
};
