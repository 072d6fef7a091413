/* Asks the judge of an operation, and finds the facts that several judges need. */
#include "node/approval/judge.h"

#include <string.h>

#include "base/cryptoki.h"
#include "hsm/named_return.h"
#include "hsm/record.h"
#include "node/control/trash.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"
#include "wire/frame.h"
#include "wire/operation.h"

const struct judgment judge_harmless = {0, QUADHSM__APPROVAL_KIND__APPROVAL_NONE};
const struct judgment judge_loses = {EFFECT_LOSE, QUADHSM__APPROVAL_KIND__APPROVAL_DELETE};
const struct judgment judge_loses_marked = {EFFECT_LOSE | EFFECT_USE,
                                            QUADHSM__APPROVAL_KIND__APPROVAL_DELETE};
static const struct judgment recovers = {EFFECT_CONTROL, QUADHSM__APPROVAL_KIND__APPROVAL_RECOVER};
static const struct judgment anything = {EFFECTS_ALL, QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS};

struct judgment judge_harmless_if(const struct trial *trial, bool condition)
{
    return condition ? judge_harmless : trial->worst;
}

/* ---- keys ---- */

static bool has_mark(const struct request *request, const uint8_t *partition,
                     const struct object *object)
{
    return (view_origin_marks(request->node->view, partition, object) & OBJECT_MARK_APPROVAL) != 0;
}

bool approval_guards(const struct request *request, const struct object *object)
{
    if (!object_was_token(object) && named_part(object) != KEY_NAME_HMAC) {
        return object_flag(object, CKA_QUADHSM_APPROVAL);
    }
    return has_mark(request, request->message->partition.data, object);
}

bool judge_is_sealed_marked(const struct trial *trial, const uint8_t *partition_id,
                            const uint8_t *id, struct bytes value)
{
    const struct keyring *keyring = view_keyring(trial->request->node->view);
    const struct directory_partition *partition =
        directory_partition(trial->directory, partition_id);
    HSM_OBJECT_SCOPED struct object *object = NULL;
    enum qh_err err;

    if (partition == NULL) {
        return true;
    }
    err = object_open(partition->seal_key, keyring_cluster(keyring), partition->id, id, value,
                      false, &object);
    if (err != QH_OK) {
        return err != QH_ECORRUPT && err != QH_EMALFORMED;
    }
    return has_mark(trial->request, partition_id, object);
}

/* This reads the store, because the view lacks the objects of a partition that was just restored.
 * The handlers compare the object's record. */
bool judge_is_marked(const struct trial *trial, const uint8_t *id)
{
    const uint8_t *partition = trial->message->partition.data;
    struct record_key key = record_key_object(partition, id);
    struct store_record record;

    if (!store_get(trial->store, record_key_bytes(&key), &record)) {
        return directory_partition(trial->directory, partition) == NULL;
    }
    return judge_is_sealed_marked(trial, partition, id, record.value);
}

struct search {
    const struct trial *trial;
    const uint8_t *partition; /* NULL: all */
    unsigned opened;
    bool found;
};

/* This visits living and destroyed objects. */
static bool visit_object(void *data, const struct store_record *record)
{
    struct search *search = data;
    const struct view_object *loaded = NULL;
    struct record_trash at;

    if (record_key_is_object(record->key, &at.partition, &at.object)) {
        loaded = view_object(search->trial->request->node->view, at.partition, at.object);
    } else if (!record_key_is_trash(record->key, &at) ||
               (search->partition != NULL &&
                memcmp(at.partition, search->partition, PARTITION_ID_SIZE) != 0)) {
        return true;
    }
    if (loaded != NULL) {
        search->found = has_mark(search->trial->request, at.partition, loaded->object);
    } else {
        search->found =
            ++search->opened > JUDGE_OPENS_MAX ||
            judge_is_sealed_marked(search->trial, at.partition, at.object, record->value);
    }
    return !search->found;
}

struct judgment judge_loss(const struct trial *trial, const uint8_t *partition, bool with_trash)
{
    struct record_key prefix =
        partition != NULL ? record_prefix_objects(partition) : record_prefix("o");
    uint64_t count = record_count(trial->store, prefix);
    struct search search = {.trial = trial, .partition = partition};

    if (trash_is_guarded(trial->directory) || count > JUDGE_OBJECTS_MAX) {
        return judge_loses_marked;
    }
    record_scan(trial->store, prefix, visit_object, &search);
    if (!search.found && with_trash) {
        record_scan(trial->store, record_prefix("k"), visit_object, &search);
    }
    if (search.found) {
        return judge_loses_marked;
    }
    change_compare(trial->list, TXN_FEWER_THAN, record_key_bytes(&prefix), count + 1);
    return judge_loses;
}

bool judge_is_name_marked(const struct trial *trial, const struct view_object *head)
{
    const struct view_object *last = view_named_last(
        trial->request->node->view,
        directory_partition(trial->directory, trial->message->partition.data), head->object);

    return named_return_was_marked(head->object) ||
           (last != NULL && judge_is_marked(trial, last->id));
}

/* ---- partitions ---- */

static bool visit_approval(void *data, const struct store_record *record)
{
    struct search *search = data;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = record_open(view_keyring(search->trial->request->node->view), record->key,
                                  record->value, &quadhsm__approval__descriptor, &message);
    const Quadhsm__Approval *approval = (const Quadhsm__Approval *)message;

    search->found = err != QH_OK ? err != QH_ECORRUPT && err != QH_EMALFORMED
                                 : approval->kind != QUADHSM__APPROVAL_KIND__APPROVAL_USE &&
                                       approval->partition.len == PARTITION_ID_SIZE &&
                                       memcmp(approval->partition.data, search->partition,
                                              PARTITION_ID_SIZE) == 0;
    return !search->found;
}

bool judge_is_empty(const struct trial *trial)
{
    const uint8_t *id = trial->message->partition.data;
    const struct directory_partition *partition = directory_partition(trial->directory, id);
    struct record_key objects = record_prefix_objects(id), approvals = record_prefix("q");
    struct search restore = {.trial = trial, .partition = id};

    record_scan(trial->store, approvals, visit_approval, &restore);
    if (restore.found || partition == NULL || partition->incomplete ||
        record_count(trial->store, objects) > 0 || trash_has_objects(trial->store, id)) {
        return false;
    }
    change_compare(trial->list, TXN_FEWER_THAN, record_key_bytes(&objects), 1);
    change_compare(trial->list, TXN_FEWER_THAN, record_key_bytes(&approvals),
                   record_count(trial->store, approvals) + 1);
    return true;
}

struct judgment judge_by_objects(const struct trial *trial)
{
    return judge_harmless_if(trial, judge_is_empty(trial));
}

/* ---- the verdict ---- */

/* The handler of a use or an export spends its approval before it touches the key (need.h). */
static bool passes_unjudged(const struct operation *operation)
{
    return (operation->effects == 0 && operation->harmless != NULL) ||
           operation->approval == QUADHSM__APPROVAL_KIND__APPROVAL_USE ||
           operation->approval == QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT;
}

static struct judgment find_verdict(const struct trial *trial)
{
    const struct descriptor *descriptor = descriptor_of(trial->request);

    if (trial->worst.effects == 0) {
        return anything; /* the row says nothing */
    }
    if (trial->message->recovery.len > 0) {
        return recovers; /* the secret overrides the rules that bind the security officer */
    }
    return descriptor->judge != NULL ? descriptor->judge(trial) : trial->worst;
}

Quadhsm__ApprovalKind approval_judge(const struct request *request, const struct store *store,
                                     struct change_list *list)
{
    const struct operation *operation = operation_find(request->message->op_case);
    const struct trial trial = {.request = request,
                                .message = request->message,
                                .directory = view_directory(request->node->view),
                                .store = store,
                                .list = list,
                                .worst = {operation->effects, operation->approval}};
    struct record_key policy = record_key_settings();
    unsigned guarded = directory_guarded(trial.directory);
    struct judgment verdict;

    if (passes_unjudged(operation)) {
        return judge_harmless.kind;
    }
    change_compare_unchanged(list, store, &policy);
    verdict = guarded != 0 ? find_verdict(&trial) : judge_harmless;
    return (verdict.effects & guarded) != 0 ? verdict.kind : judge_harmless.kind;
}
