/* Opens the records. The meaning of a sealed value is computed once, and then found by its hash. */
#include "tests/search/survey.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "base/text.h"
#include "crypto/recovery/recovery.h"
#include "hsm/directory_credential.h"
#include "hsm/gate/tombstone.h"
#include "node/life/zeroize.h"
#include "tests/search/cheap.h"
#include "tests/search/must.h"
#include "tests/search/rig.h"
#include "wire/frame.h"
#include "wire/key_rights.h"

#define MEANINGS_MAX 1024u
#define RECORDS_MAX 128u
#define PARTITION_KEYS_MAX 8u

static uint64_t hash_text(uint64_t digest, const char *text)
{
    return cheap_hash(digest, text, strlen(text));
}

static bool same_id(const uint8_t *left, const uint8_t *right)
{
    return sodium_memcmp(left, right, OBJECT_ID_SIZE) == 0;
}

/* ---- messages ---- */

/* These fields are random, or count changes, and no move depends on their values. */
static bool is_noise(const ProtobufCFieldDescriptor *field)
{
    static const char *const names[] = {
        "attempt_hash", "certificate",   "client",    "epoch",           "fingerprint",
        "id",           "init",          "old_epoch", "old_fingerprint", "revision",
        "sealed_key",   "sealed_secret", "secret",    "serial",          "used_by",
        "user",         "wrapped_key"};

    for (size_t i = 0; i < COUNT(names); i++) {
        if (strcmp(field->name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static uint64_t hash_message(uint64_t digest, const ProtobufCMessage *message);

/* *ret_size is the size of the value in a list. */
static uint64_t hash_value(uint64_t digest, const ProtobufCFieldDescriptor *field,
                           const void *member, size_t *ret_size)
{
    const ProtobufCBinaryData *data = member;
    const void *const *pointer = member;

    *ret_size = sizeof *pointer;
    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        return *pointer != NULL ? hash_message(digest, *pointer) : digest;
    case PROTOBUF_C_TYPE_STRING:
        return *pointer != NULL ? hash_text(digest, *pointer) : digest;
    case PROTOBUF_C_TYPE_BYTES:
        *ret_size = sizeof *data;
        return cheap_hash(digest, data->data, data->len);
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        *ret_size = sizeof(uint64_t);
        return cheap_hash(digest, member, *ret_size);
    default:
        *ret_size = sizeof(uint32_t);
        return cheap_hash(digest, member, *ret_size);
    }
}

static uint64_t hash_message(uint64_t digest, const ProtobufCMessage *message)
{
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const uint8_t *member = (const uint8_t *)message + field->offset;
        size_t count = is_noise(field) ? 0 : 1, size;

        if (count > 0 && field->label == PROTOBUF_C_LABEL_REPEATED) {
            memcpy(&count, (const uint8_t *)message + field->quantifier_offset, sizeof count);
            member = *(const uint8_t *const *)(const void *)member;
        }
        for (digest++; count > 0; count--, member += size) {
            digest = hash_value(digest, field, member, &size);
        }
    }
    return digest;
}

/* ---- objects ---- */

/* The keys of the first partitions since survey_reset(). Only those of the start have objects, and
 * the objects can outlive the partition's record. */
static struct {
    uint8_t id[PARTITION_ID_SIZE];
    struct secret *key;
} partition_keys[PARTITION_KEYS_MAX];
static unsigned partition_key_count;

void survey_reset(void)
{
    while (partition_key_count > 0) {
        secret_free(partition_keys[--partition_key_count].key);
    }
}

/* Returns NULL if the key is not known. */
static const struct secret *partition_key(const uint8_t *id)
{
    for (unsigned i = 0; i < partition_key_count; i++) {
        if (same_id(partition_keys[i].id, id)) {
            return partition_keys[i].key;
        }
    }
    return NULL;
}

static void learn_partition(const Qhrec__Partition *partition)
{
    if (partition_key_count < PARTITION_KEYS_MAX && partition_key(partition->id.data) == NULL) {
        memcpy(partition_keys[partition_key_count].id, partition->id.data, PARTITION_ID_SIZE);
        MUST(keyring_partition_open(rig_keyring(), partition->id.data,
                                    wire_span(partition->wrapped_key),
                                    &partition_keys[partition_key_count++].key));
    }
}

/* A long attribute of our own lists the object's origins, with their random ids. */
static uint64_t hash_attribute(uint64_t digest, const struct attribute *attribute)
{
    bool random = attribute->type == CKA_UNIQUE_ID || attribute->type == CKA_CHECK_VALUE ||
                  attribute->type == CKA_ID || attribute->type == CKA_EC_POINT ||
                  attribute->type == CKA_PUBLIC_KEY_INFO || attribute->type == TOMBSTONE_WAIVED ||
                  (attribute->type >= CKA_VENDOR_DEFINED && attribute->value.size >= 16);

    digest = cheap_hash(digest, &attribute->type, sizeof attribute->type);
    return random ? digest + attribute->value.size
                  : cheap_hash(digest, attribute->value.base, attribute->value.size);
}

static void note_place(const struct object *object, struct thing *thing)
{
    static const char *const parts[] = {
        [KEY_NAME_KEY] = "", [KEY_NAME_PUBLIC] = ":public", [KEY_NAME_HMAC] = ":hmac"};
    struct bytes name = object_bytes(object, CKA_QUADHSM_NAME);
    struct bytes series = object_bytes(object, CKA_QUADHSM_SERIES);

    thing->part = KEY_NAME_PARTS;
    if (name.size == 0) {
        return;
    }
    QH_ASSERT(series.size > KEY_NAME_SERIES_SIZE);
    thing->key_name = cheap_hash(0, name.base, name.size);
    thing->series = cheap_hash(thing->key_name, series.base, KEY_NAME_SERIES_SIZE);
    thing->version = object_ulong(object, CKA_QUADHSM_VERSION, 0);
    if (object->object_class == CKO_DATA) {
        memcpy(thing->place, thing->name, sizeof thing->place);
        thing->min_decrypt = object_ulong(object, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0);
        thing->min_encrypt = object_ulong(object, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0);
        return;
    }
    thing->pending = object_flag(object, CKA_QUADHSM_PENDING);
    thing->part = series.base[KEY_NAME_SERIES_SIZE];
    QH_ASSERT(thing->part < KEY_NAME_PARTS);
    (void)snprintf(thing->place, sizeof thing->place, "%.*s%s:v%" PRIu64, (int)name.size,
                   (const char *)name.base, parts[thing->part], thing->version);
}

static void note_path(const struct object *object, struct thing *thing)
{
    struct bytes name = object_bytes(object, CKA_QUADHSM_NAME);
    struct bytes folder = object_bytes(object, CKA_QUADHSM_FOLDER);
    struct bytes text = name.size > 0 ? name : text_bytes(thing->name);

    (void)text_append(thing->path, sizeof thing->path, "%.*s/%.*s", (int)folder.size,
                      folder.size > 0 ? (const char *)folder.base : "", (int)text.size,
                      (const char *)text.base);
}

/* @id is NULL for a session object. */
static void open_object(const uint8_t *partition, const uint8_t *id, struct bytes sealed,
                        struct thing *thing)
{
    const struct secret *key = partition_key(partition);
    const struct attribute *label;
    struct object *object;

    QH_ASSERT(key != NULL);
    MUST(object_open(key, keyring_cluster(rig_keyring()), partition, id, sealed, true, &object));
    label = object_attribute(object, CKA_LABEL);
    QH_ASSERT(label != NULL && label->value.size < sizeof thing->name);
    memcpy(thing->name, label->value.base, label->value.size);
    memcpy(thing->partition, partition, PARTITION_ID_SIZE);
    memcpy(thing->id, id != NULL ? id : thing->partition, OBJECT_ID_SIZE);
    thing->is_object = true;
    thing->marked = object_flag(object, CKA_QUADHSM_APPROVAL);
    thing->ended = object_ulong(object, CKA_QUADHSM_STATE, 0) > 2; /* KMIP's Active */
    thing->disabled = object_flag(object, CKA_QUADHSM_DISABLED);
    thing->wraps = object_flag(object, CKA_WRAP) || object_flag(object, CKA_UNWRAP);
    thing->purpose = object_ulong(object, CKA_QUADHSM_PURPOSE, 0);
    note_place(object, thing);
    note_path(object, thing);
    if (object->material != NULL) { /* a name object has none */
        thing->holds = known_found_in(
            (struct bytes){secret_view(object->material), secret_size(object->material)});
        thing->size = secret_size(object->material);
    }
    if (object->object_class == CKO_SECRET_KEY || object->object_class == CKO_PRIVATE_KEY) {
        thing->secret = cheap_hash(0, secret_view(object->material), thing->size);
    }
    thing->digest = thing->holds;
    for (unsigned i = 0; i < object->attribute_count; i++) {
        thing->digest = hash_attribute(thing->digest, &object->attributes[i]);
    }
    object_free(object);
}

void survey_session(const uint8_t partition[PARTITION_ID_SIZE], struct bytes sealed,
                    struct thing *ret_thing)
{
    *ret_thing = (struct thing){.until_unix_s = SURVEY_LIVE};
    open_object(partition, NULL, sealed, ret_thing);
}

/* ---- records ---- */

static void *open_message(struct bytes key, struct bytes value,
                          const ProtobufCMessageDescriptor *type)
{
    ProtobufCMessage *message;

    MUST(record_open(rig_keyring(), key, value, type, &message));
    return message;
}

static void open_partition(const uint8_t *id, struct bytes value, struct thing *thing)
{
    struct record_key key = record_key_partition(id);
    Qhrec__Partition *partition =
        open_message(record_key_bytes(&key), value, &qhrec__partition__descriptor);

    learn_partition(partition);
    (void)snprintf(thing->name, sizeof thing->name, "%s", partition->name);
    memcpy(thing->id, id, PARTITION_ID_SIZE);
    memcpy(thing->partition, id, PARTITION_ID_SIZE);
    thing->digest = hash_message(0, &partition->base);
    wire_message_free(&partition->base);
}

/* Anna can ask for approvals and sign them at any time, so only those of others make a state. */
static void open_approval(const struct store_record *record, struct thing *thing)
{
    Quadhsm__Approval *approval =
        open_message(record->key, record->value, &quadhsm__approval__descriptor);

    for (size_t i = 0; i < approval->n_votes; i++) {
        thing->digest += strcmp(approval->votes[i]->name, "anna") != 0 ? approval->kind : 0;
    }
    thing->marked = approval->kind == QUADHSM__APPROVAL_KIND__APPROVAL_USE;
    wire_message_free(&approval->base);
}

static bool has_prefix(struct bytes key, const char *prefix)
{
    return key.size >= strlen(prefix) &&
           strncmp((const char *)key.base, prefix, strlen(prefix)) == 0;
}

/* A record that has no row here counts by its key. */
static void open_other(const struct store_record *record, struct thing *thing)
{
    static const struct {
        const char *prefix;
        const ProtobufCMessageDescriptor *type; /* NULL: the record makes no state */
    } kinds[] = {
        {"a/", &qhrec__client__descriptor},
        {"c/settings", &qhrec__settings__descriptor},
        {"c/stolen", &quadhsm__stolen_hosts__descriptor},
        {"c/t/", &qhrec__join_token__descriptor},
        {"c/unlock", &quadhsm__unlock_shares__descriptor},
        {"f/", &qhrec__revoked_gateway__descriptor},
        {"n/", &qhrec__node__descriptor},
        {"t/", &qhrec__issuer__descriptor},
        {"w/", &qhrec__user__descriptor},
        {"c/audit", NULL},
        {"c/backup", NULL},
        {"c/copy", NULL},
        {"c/exported", NULL},
        {"c/removed", NULL},
        {"c/retention", NULL},
        {"i/", NULL},
        {"s/compact", NULL},
        {"s/name/", NULL},
    };

    for (size_t i = 0; i < COUNT(kinds); i++) {
        if (has_prefix(record->key, kinds[i].prefix)) {
            ProtobufCMessage *message =
                kinds[i].type ? open_message(record->key, record->value, kinds[i].type) : NULL;

            thing->digest = message != NULL ? hash_message(i, message) : 0;
            wire_message_free(message);
            return;
        }
    }
    thing->digest = cheap_hash(0, record->key.base, record->key.size);
}

static void open_record(const struct store_record *record, struct thing *thing)
{
    struct record_trash place = {.until_unix_s = SURVEY_LIVE};

    if (record->key.base[0] == 'b') { /* Nobody refuses, so these votes add nothing. */
        return;
    }
    if (record->key.base[0] == 'p') {
        open_partition(record->key.base + 2, record->value, thing);
    } else if (record->key.base[0] == 'q') {
        open_approval(record, thing);
    } else if (tombstone_is_key(record->key, &place.partition, &place.object)) {
        struct tombstone tombstone = tombstone_decode(record->value);

        /* A lagging node may not know of a copy, which the leader mends before it prunes. */
        thing->digest = (tombstone.flags | TOMBSTONE_HAS_COPIES) << 8 | tombstone.marks;
    } else if (!record_key_is_object(record->key, &place.partition, &place.object) &&
               !record_key_is_trash(record->key, &place)) {
        open_other(record, thing);
    } else if (place.object != NULL) {
        open_object(place.partition, place.object, record->value, thing);
    } else {
        open_partition(place.partition, record->value, thing);
    }
    thing->until_unix_s = place.until_unix_s;
    if (thing->digest != 0) {
        thing->digest = cheap_hash(thing->digest, &place.until_unix_s, sizeof place.until_unix_s);
    }
}

static const struct thing *meaning_of(const struct store_record *record)
{
    static struct {
        uint64_t hash;
        struct thing thing;
    } meanings[MEANINGS_MAX];
    uint64_t hash = cheap_hash(cheap_hash(0, record->key.base, record->key.size),
                               record->value.base, record->value.size);
    struct thing *thing = &meanings[hash % MEANINGS_MAX].thing;

    if (meanings[hash % MEANINGS_MAX].hash != hash) {
        meanings[hash % MEANINGS_MAX].hash = hash;
        *thing = (struct thing){.digest = 0};
        open_record(record, thing);
    }
    thing->revision = record->mod_revision;
    thing->key = record->key;
    thing->value = record->value;
    return thing;
}

struct scan {
    struct survey *survey;
    unsigned count;
    uint64_t digests[RECORDS_MAX];
};

/* Records with equal digests count once, so a second token makes no new state. */
static bool visit(void *data, const struct store_record *record)
{
    struct scan *scan = data;
    struct survey *survey = scan->survey;
    const struct thing *thing = meaning_of(record);

    if (thing->name[0] != '\0') {
        QH_ASSERT(survey->thing_count < SURVEY_THINGS_MAX);
        survey->things[survey->thing_count++] = *thing;
    }
    if (record->key.base[0] == 'q' && thing->digest != 0 && thing->marked) {
        memcpy(survey->approval, record->key.base + 2, sizeof survey->approval);
        survey->has_approval = true;
    }
    for (unsigned i = 0; i < scan->count; i++) {
        if (scan->digests[i] == thing->digest) {
            return true;
        }
    }
    QH_ASSERT(scan->count < RECORDS_MAX);
    scan->digests[scan->count++] = thing->digest;
    survey->digest += thing->digest;
    return true;
}

/* Partitions come before their objects. The trail (e, g, h) and answers (r) are left out. */
static void scan_records(struct survey *survey)
{
    struct scan scan = {.survey = survey};

    for (const char *letter = "pdabcfijklmnoqstuvwxyz"; *letter != '\0'; letter++) {
        store_scan(rig_store(), (struct bytes){(const uint8_t *)letter, 1}, (struct bytes){NULL, 0},
                   visit, &scan);
    }
}

/* ---- control ---- */

static void note_people(const struct directory *directory, struct control_facts *control)
{
    control->officers = hash_text(0, directory->so.verifier);
    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];
        bool anna = strcmp(user->name, "anna") == 0;

        if (user->role == HSM_ROLE_SO) {
            control->officers +=
                cheap_hash(hash_text(hash_text(0, user->name), anna ? "" : user->auth.verifier),
                           user->public_key, user->public_key_size);
        }
    }
    for (unsigned i = 0; i < directory->client_count; i++) {
        const struct directory_client *client = &directory->clients[i];

        if (strcmp(client->name, "bens") == 0 || strcmp(client->name, "carls") == 0) {
            control->clients += cheap_hash(client->admin + 2 * client->partition_count,
                                           client->fingerprint, FINGERPRINT_SIZE);
        }
    }
    control->policy = (uint64_t)directory->approval_kinds << 32 | directory->approvals_needed;
}

static void note_nodes(const struct directory *directory, struct survey *survey)
{
    struct record_key key = record_key_unlock();
    struct store_record record;

    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        bool votes = node_kind_votes(node->kind);

        survey->control.members += hash_text(2 * node->raft_id + votes, node->name);
        survey->node_count += votes;
        survey->witness_count += votes && !node_kind_has_master_key(node->kind);
    }
    survey->control.members += directory->repair_after_s; /* It lets votes move. */
    survey->control.unlock = directory->unlock_by_member;
    if (store_get(rig_store(), record_key_bytes(&key), &record)) {
        Quadhsm__UnlockShares *shares =
            open_message(record.key, record.value, &quadhsm__unlock_shares__descriptor);

        survey->control.unlock += hash_message(0, &shares->base);
        survey->shares_are_annas =
            bytes_compare(wire_span(shares->share_key), known_bytes("recovery/anna")) == 0;
        wire_message_free(&shares->base);
    }
    survey->zeroized = store_get(rig_store(), zeroize_order_key(), &record);
}

static bool visit_block(void *data, const struct store_record *record)
{
    uint64_t *number = data;

    for (size_t i = 2; i < record->key.size; i++) {
        *number = *number << 8 | record->key.base[i];
    }
    return false;
}

static void note_trail(const struct directory *directory, struct survey *survey)
{
    struct record_key blocks = record_prefix("h");

    store_scan(rig_store(), record_key_bytes(&blocks), (struct bytes){NULL, 0}, visit_block,
               &survey->oldest_block);
    survey->events_max = directory->audit_events_max;
    survey->officer_events_max = directory->audit_officer_events_max;
}

static void note_user(const struct directory_user *user, struct survey *survey)
{
    struct survey_user *noted = &survey->users[survey->user_count++];

    QH_ASSERT(survey->user_count <= SURVEY_USERS_MAX);
    memcpy(noted->name, user->name, sizeof noted->name);
    noted->has_password = user->auth.verifier[0] != '\0';
    if (user->rights == NULL) {
        return;
    }
    noted->is_limited = true;
    noted->right_count = user->rights->count;
    QH_ASSERT(noted->right_count <= SURVEY_RIGHTS_MAX);
    for (unsigned i = 0; i < noted->right_count; i++) {
        const struct key_right *right = &user->rights->list[i];

        noted->rights[i].uses = right->uses;
        QH_ASSERT(text_append(noted->rights[i].pattern, SURVEY_PATH_ROOM, "%.*s/%.*s%s",
                              right->folder_size, right->folder, right->text_size, right->text,
                              right->is_prefix ? "*" : ""));
    }
}

void survey_take(struct survey *ret_survey)
{
    const struct directory *directory = rig_directory();
    const struct directory_partition *apps = NULL;
    const struct thing *thing;

    memset(ret_survey, 0, sizeof *ret_survey);
    ret_survey->digest = ret_survey->unix_s = rig_unix_s();
    scan_records(ret_survey);
    note_people(directory, &ret_survey->control);
    note_nodes(directory, ret_survey);
    ret_survey->control.recovery = cheap_hash(0, directory->backup_key, RECOVERY_PUBLIC_SIZE);
    note_trail(directory, ret_survey);
    thing = survey_find(ret_survey, "apps");
    apps = thing != NULL ? directory_partition(directory, thing->id) : NULL;
    if (apps != NULL) {
        ret_survey->has_rules = true;
        ret_survey->rules = apps->rules;
    }
    ret_survey->issuer_count = directory->issuer_count;
    if (directory->issuer_count > 0) {
        memcpy(ret_survey->issuer, directory->issuers[0].id, ISSUER_ID_SIZE);
    }
    for (unsigned i = 0; thing != NULL && i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        if (same_id(user->partition, thing->id) && user->role == HSM_ROLE_CO) {
            note_user(user, ret_survey);
        }
        if (same_id(user->partition, thing->id) && user->credential_count > 0) {
            ret_survey->credential_count += user->credential_count;
            sodium_bin2hex(ret_survey->credential, sizeof ret_survey->credential,
                           user->credentials[0].id, CREDENTIAL_ID_SIZE);
        }
    }
}

/* ---- finding ---- */

bool survey_outlasts(const struct thing *thing, const struct thing *other)
{
    return other == NULL || thing->until_unix_s > other->until_unix_s ||
           (thing->until_unix_s == other->until_unix_s && thing->revision > other->revision);
}

static const struct thing *find(const struct survey *survey, const char *name, bool only_kept)
{
    const struct thing *found = NULL;

    for (const struct thing *thing = survey->things; thing < survey->things + survey->thing_count;
         thing++) {
        if ((strcmp(thing->name, name) == 0 || strcmp(thing->place, name) == 0) &&
            !(only_kept && thing->until_unix_s == SURVEY_LIVE) && survey_outlasts(thing, found)) {
            found = thing;
        }
    }
    return found;
}

const struct thing *survey_find(const struct survey *survey, const char *name)
{
    return find(survey, name, false);
}

const struct thing *survey_find_kept(const struct survey *survey, const char *name)
{
    return find(survey, name, true);
}

const struct thing *survey_find_id(const struct survey *survey, const uint8_t id[OBJECT_ID_SIZE])
{
    const struct thing *found = NULL;

    for (const struct thing *thing = survey->things; thing < survey->things + survey->thing_count;
         thing++) {
        if (memcmp(thing->id, id, OBJECT_ID_SIZE) == 0 && survey_outlasts(thing, found)) {
            found = thing;
        }
    }
    return found;
}
