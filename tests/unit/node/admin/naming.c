/* The fixture of the tests of names. See naming.h. */
#include "tests/unit/node/admin/naming.h"

#include <limits.h>
#include <sodium.h>

#include "base/log.h"
#include "node/control/trash_index.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"

#define OP(name, partition, descriptor) \
    begin_message(QUADHSM__REQUEST__OP_##name, &quadhsm__##descriptor##__descriptor, partition)

enum hsm_role naming_role;
bool naming_waits, naming_repeats;

static struct naming_backup backups[6];
static unsigned backup_count;

static void ignore(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

/* ---- requests ---- */

static Quadhsm__Request *begin_message(Quadhsm__Request__OpCase op_case,
                                       const ProtobufCMessageDescriptor *descriptor,
                                       uint8_t partition)
{
    static uint8_t id[ONCE_ID_SIZE];
    Quadhsm__Request *message = fixture_message(partition);

    if (!naming_repeats) {
        randombytes_buf(id, sizeof id);
    }
    memcpy(message->request_id.data, id, sizeof id);
    message->op_case = op_case;
    message->wrap = wire_message_new(descriptor); /* all operations share this pointer */
    return message;
}

static void handle(struct request *request)
{
    if (request->message->partition.len > 0) {
        memcpy(request->ticket.partition, fixture_partition(3)->id, PARTITION_ID_SIZE);
        request->ticket.epoch = fixture_partition(3)->roles[request->ticket.role].epoch;
    }
    dispatch_handle(request);
}

static enum qh_err ask_as(Quadhsm__Request *message, uint8_t client, enum hsm_role role)
{
    if (naming_waits) {
        fixture_begin(message, client, role, handle);
        return QH_OK;
    }
    return fixture_ask(message, client, role, handle);
}

static enum qh_err ask(Quadhsm__Request *message)
{
    return ask_as(message, USER, naming_role);
}

static ProtobufCBinaryData id_bytes(struct naming_id id)
{
    return wire_bytes(span(id.base, sizeof id.base));
}

static Quadhsm__Attribute **list_of(const struct template *template, size_t *ret_count)
{
    Quadhsm__Attribute **list = wire_zalloc(ATTRIBUTES_MAX * sizeof(Quadhsm__Attribute *));

    for (unsigned i = 0; i < template->count; i++) {
        list[i] = wire_message_new(&quadhsm__attribute__descriptor);
        list[i]->type = template->list[i].type;
        list[i]->value = wire_bytes(template->list[i].value);
    }
    *ret_count = template->count;
    return list;
}

void naming_keep(uint32_t keep_s)
{
    Quadhsm__Request *keep = OP(BACKUP_SETTINGS, 0, backup_settings);

    keep->backup_settings->keep_case = QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;
    keep->backup_settings->keep_s = keep_s;
    ck_assert_int_eq(fixture_ask(keep, ADMIN, HSM_ROLE_SO, handle), QH_OK);
}

void naming_setup(void)
{
    log_set_sink(ignore, NULL);
    fixture_setup();
    fixture_write_format(formats_version(FEATURE_VERSION_IDS) - 1);
    fixture_init_role(HSM_ROLE_PO, "the PIN of po");
    fixture_init_role(HSM_ROLE_CO, "the PIN of co");
    naming_keep(86400);
    fixture_write_format(FORMAT_CURRENT);
    naming_role = HSM_ROLE_CO;
    naming_waits = naming_repeats = false;
}

void naming_export_clear(void)
{
    Quadhsm__Request *rules = OP(PARTITION_RULES, 3, partition_rules);

    rules->partition_rules->leaving_case = QUADHSM__PARTITION_RULES__LEAVING_EXPORT;
    rules->partition_rules->export = QUADHSM__LEAVING__LEAVING_CLEAR;
    ck_assert_int_eq(fixture_ask(rules, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_OK);
}

enum qh_err naming_unique_labels(void)
{
    Quadhsm__Request *message = OP(PARTITION_RULES, 3, partition_rules);
    Quadhsm__Rules *rules = wire_message_new(&quadhsm__rules__descriptor);
    struct record_key key = record_key_partition(fixture_partition(3)->id);
    struct store_record record;

    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    rules->labelling_case = QUADHSM__RULES__LABELLING_UNIQUE_LABELS;
    rules->unique_labels = true;
    message->partition_rules->rules = rules;
    message->partition_rules->revision = record.mod_revision;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

void naming_fill_store(void)
{
    static uint8_t filler[STORE_VALUE_SIZE_MAX];
    Quadhsm__Request *limits = OP(CLUSTER_LIMITS, 0, cluster_limits);

    limits->cluster_limits->store_max_mib = 1;
    ck_assert_int_eq(fixture_ask(limits, ADMIN, HSM_ROLE_SO, handle), QH_OK);
    for (uint64_t i = 0; i < (1u << 20) / sizeof filler; i++) {
        struct record_key key = record_key_block(1000 + i);

        hsm_put_value(fixture.store, &key, span(filler, sizeof filler));
    }
}

void naming_teardown(void)
{
    for (; backup_count > 0; backup_count--) {
        struct naming_backup *backup = &backups[backup_count - 1];

        while (backup->count > 0) {
            buffer_free(&backup->values[--backup->count]);
        }
    }
    fixture_teardown();
}

/* ---- changes ---- */

void naming_generate(const char *name, bool is_pair)
{
    Quadhsm__Request *message = OP(GENERATE, 3, generate);
    Quadhsm__Generate *generate = message->generate;
    struct template key = {.count = 0}, public = {.count = 0};

    with_flag(&key, CKA_TOKEN, true);
    if (name != NULL) {
        with_text(&key, CKA_QUADHSM_NAME, name);
        with_flag(&key, CKA_QUADHSM_WITH_HMAC, true);
    } else {
        with_text(&key, CKA_LABEL, "plain");
        with_text(&public, CKA_LABEL, "plain");
    }
    generate->mechanism = wire_message_new(&quadhsm__mechanism__descriptor);
    generate->mechanism->type = is_pair ? CKM_EC_KEY_PAIR_GEN : CKM_AES_KEY_GEN;
    if (is_pair) {
        with_flag(&public, CKA_TOKEN, true);
        with(&public, CKA_EC_PARAMS, span(p256_params, sizeof p256_params));
        generate->private_template = list_of(&key, &generate->n_private_template);
    } else {
        with_ulong(&key, CKA_VALUE_LEN, 32);
    }
    generate->template_ = list_of(is_pair ? &public : &key, &generate->n_template_);
    ck_assert_int_eq(ask(message), QH_OK);
}

enum qh_err naming_generate_pair(CK_MECHANISM_TYPE type, const struct template *public,
                                 const struct template *key)
{
    Quadhsm__Request *message = OP(GENERATE, 3, generate);
    Quadhsm__Generate *generate = message->generate;

    generate->mechanism = wire_message_new(&quadhsm__mechanism__descriptor);
    generate->mechanism->type = type;
    generate->template_ = list_of(public, &generate->n_template_);
    generate->private_template = list_of(key, &generate->n_private_template);
    return ask(message);
}

enum qh_err naming_create(const struct template *template)
{
    Quadhsm__Request *message = OP(CREATE, 3, create_object);

    message->create->template_ = list_of(template, &message->create->n_template_);
    return ask(message);
}

enum qh_err naming_import(const char *name, uint64_t version, uint8_t fill,
                          const struct template *more)
{
    struct template template;
    uint8_t value[32];

    begin(&template, CKO_SECRET_KEY, CKK_AES);
    with(&template, CKA_VALUE, span(memset(value, fill, sizeof value), sizeof value));
    with_flag(&template, CKA_TOKEN, true);
    with_text(&template, name != NULL ? CKA_QUADHSM_NAME : CKA_LABEL,
              name != NULL ? name : "plain");
    if (version > 0) {
        with_ulong(&template, CKA_QUADHSM_VERSION, version);
    }
    for (unsigned i = 0; more != NULL && i < more->count; i++) {
        with(&template, more->list[i].type, more->list[i].value);
    }
    return naming_create(&template);
}

enum qh_err naming_adopt(struct naming_id id, const char *name)
{
    Quadhsm__Request *message = OP(KEY_NAME, 3, key_name);
    const struct object *key = naming_object(id);

    if (key != NULL && key->object_class == CKO_PRIVATE_KEY) {
        message->key_name->public_key = id_bytes(naming_public("plain"));
    }
    message->key_name->key = id_bytes(id);
    message->key_name->name = wire_string(name);
    return ask(message);
}

enum qh_err naming_try_rotate(const char *name)
{
    Quadhsm__Request *message = OP(KEY_ROTATE, 3, key_rotate);

    message->key_rotate->name = wire_string(name);
    return ask(message);
}

enum qh_err naming_prepare(const char *name, enum purpose purpose)
{
    Quadhsm__Request *message = OP(KEY_PREPARE, 3, key_rotate);

    message->key_prepare->name = wire_string(name);
    message->key_prepare->purpose = purpose;
    return ask(message);
}

enum qh_err naming_promote(const char *name, uint32_t version)
{
    Quadhsm__Request *message = OP(KEY_PROMOTE, 3, key_promote);

    message->key_promote->name = wire_string(name);
    message->key_promote->version = version;
    return ask(message);
}

size_t naming_count(const struct template *template)
{
    Quadhsm__Request *message = OP(FIND, 3, find);

    message->find->template_ = list_of(template, &message->find->n_template_);
    ck_assert_int_eq(ask(message), QH_OK);
    return fixture.answer->objects->n_objects;
}

uint64_t naming_rotate(const char *name)
{
    ck_assert_int_eq(naming_try_rotate(name), QH_OK);
    return named_version(naming_object(naming_head(name)));
}

enum qh_err naming_set(struct naming_id id, const struct template *changes)
{
    Quadhsm__Request *message = OP(SET_ATTRIBUTES, 3, set_attributes);
    Quadhsm__SetAttributes *set = message->set_attributes;

    set->ref = wire_message_new(&quadhsm__object_ref__descriptor);
    set->ref->id = id_bytes(id);
    set->template_ = list_of(changes, &set->n_template_);
    return ask(message);
}

enum qh_err naming_copy(struct naming_id id, const char *label)
{
    Quadhsm__Request *message = OP(COPY, 3, copy_object);
    Quadhsm__CopyObject *copy = message->copy;
    struct template changes = {.count = 0};

    with_text(&changes, CKA_LABEL, label);
    copy->ref = wire_message_new(&quadhsm__object_ref__descriptor);
    copy->ref->id = id_bytes(id);
    copy->template_ = list_of(&changes, &copy->n_template_);
    return ask(message);
}

enum qh_err naming_set_flag(struct naming_id id, CK_ATTRIBUTE_TYPE type, bool flag)
{
    struct template changes = {.count = 0};

    with_flag(&changes, type, flag);
    return naming_set(id, &changes);
}

enum qh_err naming_set_number(struct naming_id id, CK_ATTRIBUTE_TYPE type, uint64_t number)
{
    struct template changes = {.count = 0};

    with_ulong(&changes, type, number);
    return naming_set(id, &changes);
}

enum qh_err naming_destroy(struct naming_id id)
{
    Quadhsm__Request *message = OP(DESTROY, 3, destroy);

    message->destroy->id = id_bytes(id);
    return ask(message);
}

enum qh_err naming_zeroize(struct naming_id id)
{
    Quadhsm__Request *message = OP(ZEROIZE, 3, zeroize);

    message->zeroize->key = id_bytes(id);
    return ask(message);
}

void naming_clear(bool for_good)
{
    const struct naming_backup *all = naming_back_up();

    for (unsigned i = all->count; i > 0; i--) {
        struct naming_id id = all->ids[i - 1];

        ck_assert_int_eq(for_good ? naming_zeroize(id) : naming_destroy(id), QH_OK);
    }
}

void naming_wipe(void)
{
    Quadhsm__Request *message = OP(PARTITION_INIT, 3, partition_init);

    message->partition_init->pin = wire_bytes(text_span("the PIN of po"));
    ck_assert_int_eq(ask_as(message, USER, HSM_ROLE_NONE), QH_OK);
}

/* ---- the trash and backups ---- */

static enum qh_err change_trash(struct naming_id id, bool discard)
{
    Quadhsm__Request *message = OP(KEPT_RESTORE, 3, kept_restore);
    Quadhsm__KeptItem *item = wire_message_new(&quadhsm__kept_item__descriptor);
    struct trash_index index;
    struct store_record record;
    struct record_trash trash;
    size_t position = 0;

    ck_assert_int_eq(trash_index_open(&index, fixture.store, fixture_partition(3)->id), QH_OK);
    ck_assert(trash_index_next(&index, id.base, &position, &record));
    ck_assert(record_key_is_trash(record.key, &trash));
    trash_index_close(&index);
    item->id = id_bytes(id);
    item->until_unix_s = trash.until_unix_s;
    message->kept_restore->items = wire_zalloc(sizeof(Quadhsm__KeptItem *));
    message->kept_restore->items[message->kept_restore->n_items++] = item;
    message->kept_restore->discard = discard;
    return ask_as(message, USER, HSM_ROLE_PO);
}

enum qh_err naming_undelete(struct naming_id id)
{
    return change_trash(id, false);
}

enum qh_err naming_purge(struct naming_id id)
{
    return change_trash(id, true);
}

uint64_t naming_trash_count(void)
{
    struct record_key prefix = record_prefix("k");

    return store_count_prefix(fixture.store, record_key_bytes(&prefix));
}

static struct view_page find(const struct attribute *template, unsigned count)
{
    const struct view_query query = {.partition = fixture_partition(3)->id,
                                     .template = {template, count},
                                     .with_private = true,
                                     .limit = NAMING_BACKUP_MAX,
                                     .steps = UINT_MAX};
    struct view_page page;

    view_enter();
    ck_assert_int_eq(view_find(fixture.node.view, &query, &page), QH_OK);
    view_leave();
    ck_assert(!page.more);
    return page;
}

const struct naming_backup *naming_back_up(void)
{
    struct naming_backup *backup;
    struct view_page page = find(NULL, 0);

    ck_assert_uint_lt(backup_count, sizeof backups / sizeof backups[0]);
    backup = &backups[backup_count++];
    for (unsigned i = 0; i < 2 * page.count; i++) {
        const struct view_object *found = page.list[i % page.count];

        if (named_is_head(found->object) == (i < page.count)) {
            memcpy(backup->ids[backup->count].base, found->id, OBJECT_ID_SIZE);
            ck_assert_int_eq(buffer_copy(found->sealed, &backup->values[backup->count++]), QH_OK);
        }
    }
    free(page.list);
    return backup;
}

enum qh_err naming_restore_some(const struct naming_backup *backup, unsigned first, unsigned count)
{
    Quadhsm__Request *message = OP(RECORD_RESTORE, 0, record_restore);
    Quadhsm__RecordRestore *restore = message->record_restore;

    restore->records = wire_zalloc(count * sizeof(Quadhsm__BackupRecord *));
    for (unsigned i = first; i < first + count; i++) {
        struct record_key key = record_key_object(fixture_partition(3)->id, backup->ids[i].base);
        Quadhsm__BackupRecord *record = wire_message_new(&quadhsm__backup_record__descriptor);

        record->key = wire_bytes(record_key_bytes(&key));
        record->value = wire_bytes(buffer_bytes(backup->values[i]));
        restore->records[restore->n_records++] = record;
    }
    return ask_as(message, ADMIN, HSM_ROLE_SO);
}

size_t naming_restore(const struct naming_backup *backup)
{
    ck_assert_int_eq(naming_restore_some(backup, 0, backup->count), QH_OK);
    return fixture.answer->kept->n_kept;
}

/* ---- looking ---- */

static const struct view_object *in_view(struct naming_id id)
{
    const struct view_object *found;

    view_enter();
    found = view_object(fixture.node.view, fixture_partition(3)->id, id.base);
    view_leave();
    return found;
}

const struct object *naming_object(struct naming_id id)
{
    const struct view_object *found = in_view(id);

    return found != NULL ? found->object : NULL;
}

struct naming_id naming_head(const char *name)
{
    struct naming_id id;

    named_id(fixture_partition(3)->id_key, text_span(name), id.base);
    return id;
}

struct naming_id naming_part(const char *name, uint64_t version, enum key_name_part part)
{
    const struct object *head = naming_object(naming_head(name));
    const struct view_object *found;
    struct naming_id id;

    ck_assert_msg(head != NULL, "there is no name %s", name);
    view_enter();
    found = view_named_part(fixture.node.view, fixture_partition(3)->id,
                            (struct named_place){head, version, part});
    view_leave();
    ck_assert_msg(found != NULL, "%s:v%u has no part %d", name, (unsigned)version, part);
    memcpy(id.base, found->id, sizeof id.base);
    return id;
}

static struct naming_id only_labelled(const char *label, bool is_public)
{
    struct view_page page = find(&(struct attribute){CKA_LABEL, text_span(label)}, 1);
    struct naming_id id = {{0}};
    unsigned count = 0;

    for (unsigned i = 0; i < page.count; i++) {
        if ((page.list[i]->object->object_class == CKO_PUBLIC_KEY) == is_public) {
            memcpy(id.base, page.list[i]->id, sizeof id.base);
            count++;
        }
    }
    free(page.list);
    ck_assert_msg(count == 1, "%u keys have the label %s", count, label);
    return id;
}

struct naming_id naming_labelled(const char *label)
{
    return only_labelled(label, false);
}

struct naming_id naming_public(const char *label)
{
    return only_labelled(label, true);
}

bool naming_may(struct naming_id id, enum object_use use)
{
    const struct object *key = naming_object(id);
    const char *why = NULL;
    enum qh_err err;

    ck_assert_ptr_nonnull(key);
    view_enter();
    err = view_origin_may(fixture.node.view, fixture_partition(3), key, use, false,
                          node_unix_ms(&fixture.node) / 1000u, &why);
    view_leave();
    return err == QH_OK;
}

static struct object *open_object(struct naming_id id)
{
    const struct directory_partition *partition = fixture_partition(3);
    struct object *object;

    ck_assert_int_eq(object_open(partition->seal_key, keyring_cluster(fixture.keyring),
                                 partition->id, id.base, in_view(id)->sealed, true, &object),
                     QH_OK);
    return object;
}

uint8_t naming_fill(struct naming_id id)
{
    struct object *object = open_object(id);
    uint8_t fill = secret_view(object->material)[0];

    object_free(object);
    return fill;
}

static void write_amended(struct naming_id id, const struct amendment *amendment)
{
    const struct directory_partition *partition = fixture_partition(3);
    struct record_key key = record_key_object(partition->id, id.base);
    struct object *opened = open_object(id), *changed;
    struct buffer value;

    ck_assert_int_eq(amendment_apply(amendment, opened, &changed), QH_OK);
    ck_assert_int_eq(object_seal(partition->seal_key, keyring_cluster(fixture.keyring),
                                 partition->id, id.base, 0, changed, OBJECT_WIDE, &value),
                     QH_OK);
    hsm_put_value(fixture.store, &key, buffer_bytes(value));
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
    buffer_free(&value);
    object_free(opened);
    object_free(changed);
}

void naming_write_number(struct naming_id id, CK_ATTRIBUTE_TYPE type, uint64_t number)
{
    struct amendment amendment = {.object = naming_object(id)};

    amendment_put_ulong(&amendment, type, number);
    write_amended(id, &amendment);
}

void naming_write_flag(struct naming_id id, CK_ATTRIBUTE_TYPE type)
{
    struct amendment amendment = {.object = naming_object(id)};

    amendment_put_flag(&amendment, type, true);
    write_amended(id, &amendment);
}
