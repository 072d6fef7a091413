/* The judges, which find the effects of one change. A judge that cannot read a fact assumes the
 * worst. */
#include "node/approval/judge.h"

#include <string.h>

#include "base/cryptoki.h"
#include "hsm/directory_credential.h"
#include "hsm/lifecycle.h"
#include "hsm/named_return.h"
#include "hsm/record.h"
#include "node/approval/record.h"
#include "node/control/change_list_private.h"
#include "node/control/trash.h"
#include "node/control/trash_index.h"
#include "node/request/node.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"
#include "wire/frame.h"
#include "wire/operation.h"

struct verdict {
    unsigned effects;
    Quadhsm__ApprovalKind kind;
};

/* A change that was built, and is not proposed yet. */
struct trial {
    const struct request *request;
    const Quadhsm__Request *message;
    const struct directory *directory;
    const struct store *store;
    struct change_list *list;
    struct verdict worst; /* as the row of the operation states it */
};

static const struct verdict harmless = {0, QUADHSM__APPROVAL_KIND__APPROVAL_NONE};
static const struct verdict loses = {EFFECT_LOSE, QUADHSM__APPROVAL_KIND__APPROVAL_DELETE};
static const struct verdict loses_marked = {EFFECT_LOSE | EFFECT_USE,
                                            QUADHSM__APPROVAL_KIND__APPROVAL_DELETE};
static const struct verdict loosens = {EFFECT_LEAVE | EFFECT_TRAIL,
                                       QUADHSM__APPROVAL_KIND__APPROVAL_LOOSEN};
static const struct verdict takes_control = {EFFECT_CONTROL,
                                             QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS};
static const struct verdict recovers = {EFFECT_CONTROL, QUADHSM__APPROVAL_KIND__APPROVAL_RECOVER};
static const struct verdict anything = {EFFECTS_ALL, QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS};

static struct verdict harmless_if(const struct trial *trial, bool condition)
{
    return condition ? harmless : trial->worst;
}

/* ---- keys ---- */

static bool has_mark(const struct trial *trial, const uint8_t *partition,
                     const struct object *object)
{
    return (view_origin_marks(trial->request->node->view, partition, object) &
            OBJECT_MARK_APPROVAL) != 0;
}

/* A damaged object cannot be used, so it has no mark. */
static bool is_sealed_marked(const struct trial *trial, const uint8_t *partition_id,
                             const uint8_t *id, struct bytes value)
{
    const struct keyring *keyring = view_keyring(trial->request->node->view);
    const struct directory_partition *partition =
        directory_partition(trial->directory, partition_id);
    struct object *object;
    enum qh_err err;
    bool marked;

    if (partition == NULL) {
        return true;
    }
    err = object_open(partition->key, keyring_cluster(keyring), partition->id, id, value, false,
                      &object);
    if (err != QH_OK) {
        return err != QH_ECORRUPT && err != QH_EMALFORMED;
    }
    marked = has_mark(trial, partition_id, object);
    object_free(object);
    return marked;
}

/* This reads the store, because the view lacks the objects of a partition that was just restored.
 * The handlers compare the object's record. */
static bool is_marked(const struct trial *trial, const uint8_t *id)
{
    const uint8_t *partition = trial->message->partition.data;
    struct record_key key = record_key_object(partition, id);
    struct store_record record;

    if (!store_get(trial->store, record_key_bytes(&key), &record)) {
        return directory_partition(trial->directory, partition) == NULL;
    }
    return is_sealed_marked(trial, partition, id, record.value);
}

struct mark_search {
    const struct trial *trial;
    unsigned opened;
    bool found;
};

static bool visit_object(void *data, const struct store_record *record)
{
    struct mark_search *search = data;
    const struct view_object *loaded;
    const uint8_t *partition, *id;

    if (!record_key_is_object(record->key, &partition, &id)) {
        return true;
    }
    loaded = view_object(search->trial->request->node->view, partition, id);
    if (loaded != NULL) {
        search->found = has_mark(search->trial, partition, loaded->object);
    } else {
        search->found = ++search->opened > JUDGE_OPENS_MAX ||
                        is_sealed_marked(search->trial, partition, id, record->value);
    }
    return !search->found;
}

/* Judge the loss of all objects whose records begin with @prefix. The search for a marked key is
 * left out if the loss needs an approval anyway. */
static struct verdict judge_loss(const struct trial *trial, struct record_key prefix)
{
    uint64_t count = store_count_prefix(trial->store, record_key_bytes(&prefix));
    struct mark_search search = {.trial = trial};

    if (trash_is_guarded(trial->directory) || count > JUDGE_OBJECTS_MAX) {
        return loses_marked;
    }
    store_scan(trial->store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, visit_object,
               &search);
    if (search.found) {
        return loses_marked;
    }
    change_compare(trial->list, TXN_FEWER_THAN, record_key_bytes(&prefix), count + 1);
    return loses;
}

/* Officers guard a marked key, and also decide about its end. */
static struct verdict judge_destroy(const struct trial *trial)
{
    return harmless_if(trial, !is_marked(trial, trial->message->destroy->id.data));
}

/* The settings of a name decide what its keys may do, so the mark of its last key guards them. */
static bool is_name_marked(const struct trial *trial, const struct view_object *head)
{
    const struct view_object *last = view_named_last(
        trial->request->node->view,
        directory_partition(trial->directory, trial->message->partition.data), head->object);

    return named_return_was_marked(head->object) || (last != NULL && is_marked(trial, last->id));
}

/* A key that is deactivated or compromised never signs or encrypts again. A public key is no loss,
 * because anybody can make it again. Neither is a key that is handed out, because programs fetch it
 * in every state. */
static bool ends_key(const Quadhsm__SetAttributes *set, const struct view_object *stored)
{
    for (size_t i = 0; i < set->n_template_; i++) {
        if (set->template_[i]->type == CKA_QUADHSM_STATE &&
            object_number_of(wire_span(set->template_[i]->value)) >= LIFECYCLE_DEACTIVATED) {
            return stored == NULL || (stored->object->object_class != CKO_PUBLIC_KEY &&
                                      !object_flag(stored->object, CKA_QUADHSM_HAND_OUT) &&
                                      lifecycle_state(stored->object) < LIFECYCLE_DEACTIVATED);
        }
    }
    return false;
}

/* The part @which of the version of @part, if the change passes on to that part. */
static const struct view_object *find_sharer(const struct trial *trial, const struct object *part,
                                             enum key_name_part which)
{
    const Quadhsm__SetAttributes *set = trial->message->set_attributes;
    const struct view_object *other =
        named_part(part) != KEY_NAME_PARTS
            ? view_named_part(trial->request->node->view, trial->message->partition.data,
                              named_beside(part, which))
            : NULL;
    struct amendment amendment = {.object = other != NULL ? other->object : NULL};

    for (size_t i = 0; other != NULL && i < set->n_template_; i++) {
        const Quadhsm__Attribute *change = set->template_[i];

        lifecycle_share(&amendment, &(struct attribute){change->type, wire_span(change->value)},
                        false);
    }
    return amendment.count > 0 ? other : NULL;
}

/* A destroyed key takes the state of its public half when it comes back. */
static bool ends_destroyed_key(const struct trial *trial, const struct object *part)
{
    return named_part(part) == KEY_NAME_PUBLIC && lifecycle_state(part) < LIFECYCLE_DEACTIVATED &&
           view_named_key_of(trial->request->node->view, trial->message->partition.data, part) ==
               NULL &&
           ends_key(trial->message->set_attributes, NULL);
}

/* Other attributes would let an approved use do something else than the officers expect. */
static struct verdict judge_set_attributes(const struct trial *trial)
{
    const Quadhsm__SetAttributes *set = trial->message->set_attributes;
    const struct view_object *stored =
        view_object(trial->request->node->view, trial->message->partition.data, set->ref->id.data);
    bool marked = stored != NULL && named_is_head(stored->object)
                      ? is_name_marked(trial, stored)
                      : is_marked(trial, set->ref->id.data);
    bool ends =
        ends_key(set, stored) || (stored != NULL && ends_destroyed_key(trial, stored->object));

    for (enum key_name_part part = KEY_NAME_KEY; stored != NULL && part < KEY_NAME_PARTS; part++) {
        const struct view_object *sharer = find_sharer(trial, stored->object, part);

        marked = marked || (sharer != NULL && is_marked(trial, sharer->id));
        ends = ends || (sharer != NULL && ends_key(set, sharer));
    }
    if (marked) {
        return trial->worst;
    }
    return ends ? loses : harmless;
}

static struct verdict judge_key_name(const struct trial *trial)
{
    return harmless_if(trial, !is_marked(trial, trial->message->key_name->key.data));
}

static struct verdict judge_key_rotate(const struct trial *trial)
{
    const char *name = trial->message->key_rotate->name;
    const struct view_object *head =
        view_named_head(trial->request->node->view,
                        directory_partition(trial->directory, trial->message->partition.data),
                        (struct bytes){(const uint8_t *)name, strlen(name)});

    return harmless_if(trial, head != NULL && !is_name_marked(trial, head));
}

static bool changes_attribute(const Quadhsm__CopyObject *copy, const struct object *source)
{
    for (size_t i = 0; i < copy->n_template_; i++) {
        const struct attribute *old = object_attribute(source, copy->template_[i]->type);

        if (old == NULL || bytes_compare(old->value, wire_span(copy->template_[i]->value)) != 0) {
            return true;
        }
    }
    return false;
}

/* A copy with other attributes is as good as a changed key. The handler refuses a session object
 * of a marked key. */
static struct verdict judge_copy(const struct trial *trial)
{
    const Quadhsm__CopyObject *copy = trial->message->copy;
    const struct view_object *source;

    if (copy->ref->id.len != OBJECT_ID_SIZE) {
        return harmless;
    }
    source =
        view_object(trial->request->node->view, trial->message->partition.data, copy->ref->id.data);
    return harmless_if(trial, (source != NULL && !changes_attribute(copy, source->object)) ||
                                  !is_marked(trial, copy->ref->id.data));
}

/* Zeroizing also takes the records that the object has in the trash. */
static bool zeroizes_marked(const struct trial *trial, const uint8_t *id)
{
    const uint8_t *partition = trial->message->partition.data;
    struct trash_index trash;
    struct store_record record;
    bool marked =
        trash_index_open(&trash, trial->store, partition) != QH_OK || is_marked(trial, id);
    size_t position = 0;

    while (!marked && trash_index_next(&trash, id, &position, &record)) {
        marked = is_sealed_marked(trial, partition, id, record.value);
    }
    trash_index_close(&trash);
    return marked;
}

static struct verdict judge_zeroize(const struct trial *trial)
{
    const Quadhsm__Zeroize *zeroize = trial->message->zeroize;
    struct verdict verdict;

    if (trial->message->partition.len > 0) {
        bool marked = zeroize->n_pair > 0 ? zeroizes_marked(trial, zeroize->pair[0].data) ||
                                                zeroizes_marked(trial, zeroize->pair[1].data)
                                          : zeroizes_marked(trial, zeroize->key.data);

        return marked ? loses_marked : loses;
    }
    if (!zeroize->cluster) {
        return judge_loss(trial, record_prefix_objects(zeroize->key.data));
    }
    verdict = judge_loss(trial, record_prefix("o"));
    verdict.effects |= EFFECT_TRAIL;
    return verdict;
}

/* ---- partitions ---- */

/* Destroyed objects count, because a PIN gives access to them when they are undeleted. */
static bool is_empty(const struct trial *trial)
{
    struct record_key objects = record_prefix_objects(trial->message->partition.data);

    if (store_count_prefix(trial->store, record_key_bytes(&objects)) > 0 ||
        trash_has_objects(trial->store, trial->message->partition.data)) {
        return false;
    }
    change_compare(trial->list, TXN_FEWER_THAN, record_key_bytes(&objects), 1);
    return true;
}

static struct verdict judge_by_objects(const struct trial *trial)
{
    return harmless_if(trial, is_empty(trial));
}

static struct verdict judge_partition_init(const struct trial *trial)
{
    return is_empty(trial)
               ? harmless
               : judge_loss(trial, record_prefix_objects(trial->message->partition.data));
}

static struct verdict judge_partition_delete(const struct trial *trial)
{
    const struct directory_partition *partition =
        directory_partition_by_name(trial->directory, trial->message->partition_delete->name);

    return partition != NULL ? judge_loss(trial, record_prefix_objects(partition->id))
                             : trial->worst;
}

static bool read_rules(const struct trial *trial, struct bytes key, struct bytes value,
                       struct rules *ret_rules)
{
    ProtobufCMessage *message = NULL;
    bool understood = record_open(view_keyring(trial->request->node->view), key, value,
                                  &qhrec__partition__descriptor, &message) == QH_OK &&
                      rules_read(message, ret_rules);

    wire_message_free(message);
    return understood;
}

/* Without a rule that binds the security officer, that officer could take the partition over. */
static struct verdict judge_loosening(const struct rules *before, const struct rules *after)
{
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (rule->binds_so && rule_is_loosened(rule, before, after)) {
            return takes_control;
        }
    }
    return rules_loosened(before, after) != NULL ? loosens : harmless;
}

/* Compare the rules in the record that the change writes with those in the store. */
static struct verdict judge_rules(const struct trial *trial)
{
    for (unsigned i = 0; i < trial->list->count; i++) {
        const struct change_item *item = &trial->list->items[i];
        struct bytes key = buffer_bytes(item->key);
        struct rules before = {0}, after = {0};
        struct store_record old;

        if (item->step == CHANGE_PUT && key.base[0] == 'p' && store_get(trial->store, key, &old) &&
            read_rules(trial, key, old.value, &before) &&
            read_rules(trial, key, buffer_bytes(item->value), &after)) {
            return judge_loosening(&before, &after);
        }
    }
    return trial->worst;
}

static struct verdict judge_backup_settings(const struct trial *trial)
{
    const Quadhsm__BackupSettings *settings = trial->message->backup_settings;
    bool shortens = settings->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S &&
                    settings->keep_s < trial->directory->keep_s;

    if (settings->key.len > 0) {
        return trial->worst;
    }
    return shortens ? loses : harmless;
}

static struct verdict judge_limits(const struct trial *trial)
{
    const Quadhsm__ClusterLimits *limits = trial->message->cluster_limits;
    uint32_t events = limits->audit_events, officers = limits->audit_officer_events;

    return harmless_if(
        trial, (events == 0 || events >= trial->directory->audit_events_max) &&
                   (officers == 0 || officers >= trial->directory->audit_officer_events_max));
}

static struct verdict judge_repair(const struct trial *trial)
{
    return harmless_if(trial, trial->message->cluster_repair->after_s == 0);
}

/* ---- users ---- */

static struct verdict judge_user_set(const struct trial *trial)
{
    enum hsm_role role = (enum hsm_role)trial->message->user_set->role;

    if (hsm_role_is_of_cluster(role)) {
        return harmless_if(trial, role == HSM_ROLE_AUDITOR || role == HSM_ROLE_MONITOR);
    }
    return judge_by_objects(trial);
}

static struct verdict judge_user_remove(const struct trial *trial)
{
    return harmless_if(trial, trial->message->user_remove->role != QUADHSM__ROLE__ROLE_SO);
}

/* A gateway can act as a user who has a certificate, and it sees the tokens that pass. */
static struct verdict judge_program_set(const struct trial *trial)
{
    const Quadhsm__ProgramSet *set = trial->message->program_set;
    const struct directory_user *user = directory_user_by_name(
        trial->directory, (enum hsm_role)set->role, trial->message->partition.data, set->name);

    for (size_t i = 0; user != NULL && user->credential_count > 0 && i < set->n_gateways; i++) {
        const struct directory_client *client =
            directory_client_by_name(trial->directory, set->gateways[i]);

        if (client == NULL || !directory_credential_is_gateway(user, client)) {
            return judge_by_objects(trial);
        }
    }
    return harmless;
}

/* ---- clients ---- */

static struct verdict judge_client_enroll(const struct trial *trial)
{
    return harmless_if(trial, !trial->message->client_enroll->admin ||
                                  trial->request->origin != REQUEST_FROM_CLIENT);
}

static struct verdict judge_client_revoke(const struct trial *trial)
{
    const struct directory_client *client =
        directory_client_by_name(trial->directory, trial->message->client_revoke->name);

    return harmless_if(trial, client != NULL && !client->admin);
}

/* A grant also takes access away if the client had every role, or every future partition. */
static struct verdict judge_client_access(const struct trial *trial)
{
    const Quadhsm__ClientAccess *access = trial->message->client_access;
    const struct directory_client *client =
        directory_client_by_name(trial->directory, access->name);
    const struct directory_partition *partition =
        directory_partition_by_name(trial->directory, access->partition);
    bool only_adds;

    if (client == NULL || partition == NULL) {
        return trial->worst;
    }
    only_adds = access->change == QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT &&
                client->partition_count > 0 &&
                directory_client_roles(client, partition->id) != DIRECTORY_ROLES;
    return harmless_if(trial, !client->admin || only_adds);
}

/* ---- approvals ---- */

/* An officer who could cancel every proposal of the others could never be removed. */
static struct verdict judge_approval_sign(const struct trial *trial)
{
    const Quadhsm__ApprovalSign *sign = trial->message->approval_sign;
    const struct directory_user *asker = NULL;
    struct approval_record record;

    if (!sign->cancel) {
        return harmless;
    }
    if (approval_record_load(trial->request, trial->store, wire_span(sign->id), &record) != QH_OK) {
        return trial->worst;
    }
    if (record.message->officer.len == USER_ID_SIZE) {
        asker = directory_user(trial->directory, record.message->officer.data);
    }
    approval_record_close(&record);
    return harmless_if(trial,
                       asker == NULL || asker->role != HSM_ROLE_SO ||
                           memcmp(asker->id, trial->request->ticket.user, USER_ID_SIZE) == 0);
}

/* ---- the table ---- */

typedef struct verdict (*judge_function)(const struct trial *trial);

#define OP(name) [QUADHSM__REQUEST__OP_##name]

static const judge_function judges[] = {
    OP(DESTROY) = judge_destroy,
    OP(SET_ATTRIBUTES) = judge_set_attributes,
    OP(COPY) = judge_copy,
    OP(KEY_NAME) = judge_key_name,
    OP(KEY_ROTATE) = judge_key_rotate,
    OP(ZEROIZE) = judge_zeroize,
    OP(ROLE_INIT) = judge_by_objects,
    OP(PARTITION_INIT) = judge_partition_init,
    OP(PARTITION_DELETE) = judge_partition_delete,
    OP(PARTITION_POLICY) = judge_rules,
    OP(PARTITION_RULES) = judge_rules,
    OP(BACKUP_SETTINGS) = judge_backup_settings,
    OP(CLUSTER_LIMITS) = judge_limits,
    OP(CLUSTER_REPAIR) = judge_repair,
    OP(USER_SET) = judge_user_set,
    OP(USER_REMOVE) = judge_user_remove,
    OP(PROGRAM_SET) = judge_program_set,
    OP(CREDENTIAL_ADD) = judge_by_objects,
    OP(CLIENT_ENROLL) = judge_client_enroll,
    OP(CLIENT_REVOKE) = judge_client_revoke,
    OP(CLIENT_ACCESS) = judge_client_access,
    OP(APPROVAL_SIGN) = judge_approval_sign,
};

bool approval_judge_exists(unsigned op_case)
{
    return op_case < sizeof judges / sizeof judges[0] && judges[op_case] != NULL;
}

/* The handler of a use or an export spends its approval before it touches the key (need.h). */
static bool passes_unjudged(const struct operation *operation)
{
    return (operation->effects == 0 && operation->harmless != NULL) ||
           operation->approval == QUADHSM__APPROVAL_KIND__APPROVAL_USE ||
           operation->approval == QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT;
}

static struct verdict find_verdict(const struct trial *trial)
{
    unsigned op_case = trial->message->op_case;

    if (trial->worst.effects == 0) {
        return anything; /* the row says nothing */
    }
    if (trial->message->recovery.len > 0) {
        return recovers; /* the secret overrides the rules that bind the security officer */
    }
    return approval_judge_exists(op_case) ? judges[op_case](trial) : trial->worst;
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
    struct verdict verdict;

    if (passes_unjudged(operation)) {
        return harmless.kind;
    }
    change_compare_unchanged(list, store, &policy);
    verdict = guarded != 0 ? find_verdict(&trial) : harmless;
    return (verdict.effects & guarded) != 0 ? verdict.kind : harmless.kind;
}
