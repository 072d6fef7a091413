/* Tests that deleted partitions and keys are restored unchanged within the owner's period, and that
 * backups have all records and restore missing ones. */
#include "base/clock.h"
#include "crypto/recovery/backup_file.h"
#include "hsm/amendment.h"
#include "node/control/trash.h"
#include "node/life/zeroize.h"
#include "node/recovery/backup.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "tests/unit/fixture/sweep_fixture.h"

#define FILE_ROOM 400000u

static const struct attribute data_object[] = {
    {CKA_CLASS, {(const uint8_t *)"\0\0\0\0\0\0\0\0", 8}},
    {CKA_TOKEN, {(const uint8_t *)"\1", 1}},
    {CKA_PRIVATE, {(const uint8_t *)"\0", 1}},
    {CKA_LABEL, {(const uint8_t *)"note", 4}},
};

/* ---- requests ---- */

static enum qh_err set_up(const uint8_t *key, bool replace, uint32_t keep_s)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__BackupSettings *settings = wire_zalloc(sizeof *settings);

    quadhsm__backup_settings__init(settings);
    message->op_case = QUADHSM__REQUEST__OP_BACKUP_SETTINGS;
    message->backup_settings = settings;
    if (key != NULL) {
        settings->key = wire_bytes((struct bytes){key, RECOVERY_PUBLIC_SIZE});
        settings->replace = replace;
    } else {
        settings->keep_case = QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;
        settings->keep_s = keep_s;
    }
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err delete_partition(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_DELETE;
    message->partition_delete = wire_zalloc(sizeof *message->partition_delete);
    quadhsm__partition_delete__init(message->partition_delete);
    message->partition_delete->name = wire_string(name);
    message->partition_delete->force = true;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static const Quadhsm__KeptInfoList *list_kept(uint8_t client)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_KEPT_LIST;
    message->kept_list = wire_zalloc(sizeof *message->kept_list);
    quadhsm__kept_list__init(message->kept_list);
    ck_assert_int_eq(fixture_ask(message, client, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    return fixture.answer->kept;
}

static bool take_key(void *data, const struct store_record *record)
{
    struct record_key *key = data;

    memcpy(key->base, record->key.base, record->key.size);
    key->size = record->key.size;
    return false;
}

static struct record_key first_deleted(void)
{
    struct record_key prefix = record_prefix("d");
    struct record_key found = {.size = 0};

    store_scan(fixture.store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, take_key, &found);
    return found;
}

static enum qh_err restore(uint8_t partition, const char *rename, bool discard)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__KeptRestore *restore = wire_zalloc(sizeof *restore);
    Quadhsm__KeptItem *item = wire_zalloc(sizeof *item);
    struct record_key kept = first_deleted();
    struct record_trash parts = {.until_unix_s = 1};
    uint8_t id[PARTITION_ID_SIZE];

    quadhsm__kept_restore__init(restore);
    quadhsm__kept_item__init(item);
    (void)record_key_is_trash(record_key_bytes(&kept), &parts);
    message->op_case = QUADHSM__REQUEST__OP_KEPT_RESTORE;
    message->kept_restore = restore;
    memset(id, partition, sizeof id);
    item->id = wire_bytes((struct bytes){id, sizeof id});
    item->until_unix_s = parts.until_unix_s;
    restore->items = wire_zalloc(sizeof item);
    restore->items[0] = item;
    restore->n_items = 1;
    restore->rename = wire_string(rename);
    restore->discard = discard;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

/* ---- the cluster ---- */

/* The record of a data object of partition 3. Owns: buffer_free(). */
static struct buffer seal_note(const uint8_t id[OBJECT_ID_SIZE], enum object_form form)
{
    struct attributes template = {data_object, sizeof data_object / sizeof data_object[0]};
    const struct directory_partition *partition = fixture_partition(3);
    struct amendment amendment = {.count = 0};
    struct object *made, *object;
    struct buffer value;

    ck_assert_int_eq(object_create(template, false, &made), QH_OK);
    amendment.object = made;
    amendment_put_id(&amendment, id);
    ck_assert_int_eq(amendment_apply(&amendment, made, &object), QH_OK);
    ck_assert_int_eq(object_seal(partition->seal_key, keyring_cluster(fixture.keyring),
                                 partition->id, id, 0, object, form, &value),
                     QH_OK);
    object_free(made);
    object_free(object);
    return value;
}

/* Objects 1 to @count of partition 3. */
static void put_objects(unsigned count)
{
    for (unsigned i = 1; i <= count; i++) {
        const uint8_t id[OBJECT_ID_SIZE] = {[OBJECT_ID_SIZE - 1] = (uint8_t)i};
        struct record_key key = record_key_object(fixture_partition(3)->id, id);
        struct buffer value = seal_note(id, OBJECT_WIDE);

        hsm_put_value(fixture.store, &key, buffer_bytes(value));
        buffer_free(&value);
    }
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
}

static uint64_t count_usable(void)
{
    return view_object_count(fixture.node.view, fixture_partition(3)->id);
}

static uint64_t count_prefix(const char *letter)
{
    struct record_key prefix = record_prefix(letter);

    return store_count_prefix(fixture.store, record_key_bytes(&prefix));
}

/* ---- deleted partitions ---- */

START_TEST(nothing_goes_to_the_trash_unless_the_owner_says_so)
{
    put_objects(3);
    ck_assert_int_eq(delete_partition("first"), QH_OK);
    ck_assert_uint_eq(list_kept(ADMIN)->n_kept, 0);
    ck_assert_uint_eq(fixture_sweep(NULL, 0), 1);
    ck_assert_uint_eq(count_prefix("o"), 0);
    ck_assert_int_eq(restore(3, "", false), QH_ENOTFOUND);
}
END_TEST

START_TEST(nothing_goes_to_the_trash_before_all_nodes_can)
{
    ck_assert_int_eq(set_up(NULL, false, 3600), QH_EUNSUPPORTED);
    fixture_write_format(2);
    ck_assert_int_eq(set_up(NULL, false, 3600), QH_OK);
    ck_assert_uint_eq(list_kept(USER)->keep_s, 3600);
}
END_TEST

static bool is_shown_as_returning(void)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_LIST;
    message->partition_list = wire_message_new(&quadhsm__partition_list__descriptor);
    message->partition_list->name = wire_string("first");
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    return fixture.answer->partitions->partitions[0]->returning;
}

START_TEST(a_deleted_partition_comes_back_with_its_objects)
{
    fixture_write_format(2);
    put_objects(100);
    ck_assert_int_eq(set_up(NULL, false, 3600), QH_OK);
    ck_assert_int_eq(delete_partition("first"), QH_OK);
    ck_assert_ptr_null(fixture_partition(3));
    ck_assert_uint_eq(fixture_sweep(NULL, clock_unix_ms() / 1000), 0);
    ck_assert_uint_eq(list_kept(ADMIN)->n_kept, 1);
    ck_assert_str_eq(fixture.answer->kept->kept[0]->name, "first");
    ck_assert_uint_eq(fixture.answer->kept->kept[0]->object_count, 100);
    ck_assert_uint_eq(list_kept(USER)->n_kept, 0);
    ck_assert_int_eq(restore(3, "", false), QH_OK);
    ck_assert_ptr_nonnull(fixture_partition(3));
    ck_assert(is_shown_as_returning());
    ck_assert_uint_eq(fixture_sweep(NULL, 0), 5); /* 30, 30, 30, 10, and the mark */
    ck_assert(!is_shown_as_returning());
    ck_assert_uint_eq(count_usable(), 100);
    ck_assert_uint_eq(count_prefix("u") + count_prefix("d"), 0);
    ck_assert_int_eq(restore(3, "", false), QH_ENOTFOUND);
}
END_TEST

START_TEST(a_name_that_was_given_again_is_not_taken_away)
{
    fixture_write_format(2);
    ck_assert_int_eq(set_up(NULL, false, 3600), QH_OK);
    ck_assert_int_eq(delete_partition("first"), QH_OK);
    ck_assert_int_eq(restore(3, "second", false), QH_EEXIST);
    ck_assert_int_eq(restore(3, " ", false), QH_EINVAL);
    ck_assert_int_eq(restore(3, "third", false), QH_OK);
    ck_assert_str_eq(fixture_partition(3)->name, "third");
}
END_TEST

START_TEST(when_its_time_is_over_it_is_gone_for_good)
{
    uint64_t now_unix_s = clock_unix_ms() / 1000;

    fixture_write_format(2);
    put_objects(3);
    ck_assert_int_eq(set_up(NULL, false, 3600), QH_OK);
    ck_assert_int_eq(delete_partition("first"), QH_OK);
    ck_assert_uint_eq(fixture_sweep(NULL, now_unix_s + 3500), 0);
    ck_assert_uint_eq(fixture_sweep(NULL, now_unix_s + 3700), 2);
    ck_assert_uint_eq(count_prefix("o") + count_prefix("d"), 0);
}
END_TEST

static bool is_compacted(void)
{
    struct store_record record;

    return store_get(fixture.store, replica_compact_key(), &record);
}

START_TEST(it_can_be_removed_before_its_time)
{
    fixture_write_format(4);
    put_objects(3);
    ck_assert_int_eq(set_up(NULL, false, 3600), QH_OK);
    ck_assert_int_eq(delete_partition("first"), QH_OK);
    ck_assert(!is_compacted());
    ck_assert_int_eq(restore(3, "", true), QH_OK);
    ck_assert(is_compacted());
    ck_assert_uint_eq(fixture_sweep(NULL, 0), 1);
    ck_assert_uint_eq(count_prefix("o") + count_prefix("d"), 0);
}
END_TEST

/* ---- backups ---- */

static struct secret *recovery;
static uint8_t *file;
static size_t file_size;

static enum qh_err read_page(uint8_t backup, uint32_t page, uint8_t client)
{
    Quadhsm__Request *message = fixture_message(0);
    uint8_t id[16];
    enum qh_err err;

    memset(id, backup, sizeof id);
    message->op_case = QUADHSM__REQUEST__OP_BACKUP_READ;
    message->backup_read = wire_zalloc(sizeof *message->backup_read);
    quadhsm__backup_read__init(message->backup_read);
    message->backup_read->backup = wire_bytes((struct bytes){id, sizeof id});
    message->backup_read->page = page;
    err = fixture_ask(message, client, HSM_ROLE_NONE, dispatch_handle);
    if (err == QH_OK) {
        ck_assert_uint_le(file_size + fixture.answer->backup->data.len, FILE_ROOM);
        memcpy(file + file_size, fixture.answer->backup->data.data,
               fixture.answer->backup->data.len);
    }
    return err;
}

static void make_backup(uint8_t backup)
{
    bool last = false;

    file_size = 0;
    for (uint32_t page = 0; !last; page++) {
        ck_assert_int_eq(read_page(backup, page, ADMIN), QH_OK);
        ck_assert_int_eq(read_page(backup, page, ADMIN), QH_OK); /* the answer was lost */
        file_size += fixture.answer->backup->data.len;
        last = fixture.answer->backup->last;
    }
}

static void begin_backups(void)
{
    uint8_t public[RECOVERY_PUBLIC_SIZE];

    ck_assert_int_eq(recovery_new(&recovery), QH_OK);
    recovery_public(recovery, public);
    ck_assert_int_eq(secret_new(KEYRING_CMK_SIZE, &fixture.control.cmk), QH_OK);
    memcpy(fixture.control.cluster, hsm_cluster, sizeof hsm_cluster);
    ck_assert_int_eq(set_up(public, false, 0), QH_OK);
    file = malloc(FILE_ROOM);
    ck_assert_ptr_nonnull(file);
}

static void end_backups(void)
{
    job_tick_all(&fixture.control, clock_monotonic_ms() + BACKUP_IDLE_MS);
    secret_free(recovery);
    secret_free(fixture.control.cmk);
    free(file);
}

static enum qh_err read_file(void *data, uint8_t *base, size_t size, size_t *ret_size)
{
    size_t *next = data;

    *ret_size = size < file_size - *next ? size : file_size - *next;
    memcpy(base, file + *next, *ret_size);
    *next += *ret_size;
    return QH_OK;
}

START_TEST(a_backup_has_all_records_of_one_revision)
{
    struct backup_file_record record;
    struct backup_reader *reader;
    struct store_record found;
    size_t next = 0;
    enum qh_err err;

    begin_backups();
    put_objects(200);
    make_backup(1);
    ck_assert_int_eq(backup_reader_new(read_file, &next, &reader), QH_OK);
    ck_assert_int_eq(backup_reader_unlock(reader, recovery), QH_OK);
    while ((err = backup_reader_next(reader, &record)) == QH_OK) {
        ck_assert(store_get(fixture.store, record.key, &found));
        ck_assert_int_eq(bytes_compare(found.value, record.value), 0);
        ck_assert_uint_eq(found.mod_revision, record.mod_revision);
        ck_assert_int_ne(record.key.base[0], 'r');
    }
    ck_assert_int_eq(err, QH_ENOTFOUND);
    ck_assert_uint_eq(backup_reader_head(reader)->record_count,
                      store_record_count(fixture.store) - count_prefix("r"));
    backup_reader_free(reader);
    end_backups();
}
END_TEST

START_TEST(a_backup_is_recorded_for_the_secret_that_it_began_with)
{
    const struct record_key key = record_key_backup();
    uint8_t old[RECOVERY_PUBLIC_SIZE], present[RECOVERY_PUBLIC_SIZE];
    MESSAGE_SCOPED Qhrec__LastBackup *last = NULL;
    SECRET_SCOPED struct secret *other = NULL;
    Quadhsm__Request *message;
    uint64_t revision;

    begin_backups();
    make_backup(1);
    revision = fixture.answer->backup->revision;
    recovery_public(recovery, old);
    ck_assert_int_eq(recovery_new(&other), QH_OK);
    recovery_public(other, present);
    ck_assert_int_eq(set_up(present, true, 0), QH_OK);
    message = fixture_message(77);
    message->op_case = QUADHSM__REQUEST__OP_BACKUP_DONE;
    message->backup_done = wire_message_new(&quadhsm__backup_done__descriptor);
    message->backup_done->revision = revision;
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    ck_assert_int_eq(
        control_load_record(&fixture.control, &key, &qhrec__last_backup__descriptor, &last), QH_OK);
    ck_assert_mem_eq(last->backup_key.data, old, sizeof old);
    end_backups();
}
END_TEST

START_TEST(one_backup_is_made_at_a_time_and_for_administrators)
{
    ck_assert_int_eq(read_page(1, 0, USER), QH_EPERM);
    fixture.control.cmk = NULL;
    ck_assert_int_eq(read_page(1, 0, ADMIN), QH_EREFUSED); /* no recovery key */
    begin_backups();
    ck_assert_int_eq(read_page(1, 0, ADMIN), QH_OK);
    ck_assert_int_eq(read_page(2, 0, ADMIN), QH_ECONFLICT);
    ck_assert_int_eq(read_page(2, 1, ADMIN), QH_ENOTFOUND);
    ck_assert_int_eq(read_page(1, 2, ADMIN), QH_EINVAL);
    ck_assert_int_eq(read_page(1, 1, ADMIN), QH_OK);
    ck_assert(fixture.answer->backup->last);
    ck_assert_int_eq(read_page(2, 0, ADMIN), QH_OK);
    end_backups();
}
END_TEST

START_TEST(a_recovery_key_is_replaced_only_on_demand)
{
    uint8_t other[RECOVERY_PUBLIC_SIZE] = {9};

    begin_backups();
    ck_assert_int_eq(set_up(other, false, 0), QH_EEXIST);
    ck_assert_int_eq(set_up(other, true, 0), QH_OK);
    ck_assert_int_eq(set_up(other, false, 0), QH_OK);
    end_backups();
}
END_TEST

/* ---- records put back ---- */

static enum qh_err put_all_back(const struct record_key *keys, const struct bytes *values,
                                size_t count)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__RecordRestore *restore = wire_zalloc(sizeof *restore);

    quadhsm__record_restore__init(restore);
    restore->records = wire_zalloc(count * sizeof(Quadhsm__BackupRecord *));
    for (size_t i = 0; i < count; i++) {
        Quadhsm__BackupRecord *record = wire_zalloc(sizeof *record);

        quadhsm__backup_record__init(record);
        record->key = wire_bytes(record_key_bytes(&keys[i]));
        record->value = wire_bytes(values[i]);
        restore->records[restore->n_records++] = record;
    }
    message->op_case = QUADHSM__REQUEST__OP_RECORD_RESTORE;
    message->record_restore = restore;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err put_back(const struct record_key *key, struct bytes value)
{
    return put_all_back(key, &value, 1);
}

static const struct {
    enum hsm_role role;
    uint8_t partition; /* the bytes of its id; 0: none */
    uint64_t generation;
    unsigned format;
    enum qh_err err;
    bool restored;
} users[] = {
    {HSM_ROLE_CO, 3, 0, 4, QH_OK, true},      {HSM_ROLE_CO, 3, 0, 3, QH_EUNSUPPORTED, false},
    {HSM_ROLE_CO, 3, 7, 4, QH_OK, false},     {HSM_ROLE_PO, 3, 7, 4, QH_OK, true},
    {HSM_ROLE_CO, 4, 0, 4, QH_EINVAL, false}, {HSM_ROLE_SO, 0, 0, 4, QH_EINVAL, false},
};

START_TEST(a_user_goes_back_only_with_the_partition)
{
    uint8_t id[USER_ID_SIZE] = {8}, own[PARTITION_ID_SIZE], partition[PARTITION_ID_SIZE];
    Qhrec__RoleAuth auth;
    Qhrec__User user;
    struct record_key keys[2];
    struct store_record record;
    struct bytes values[2];
    struct buffer sealed;

    memset(partition, 3, sizeof partition);
    memset(own, users[_i].partition, sizeof own);
    keys[0] = record_key_partition(partition);
    keys[1] = record_key_user(id);
    qhrec__role_auth__init(&auth);
    qhrec__user__init(&user);
    auth.role = users[_i].role;
    user.id = (ProtobufCBinaryData){sizeof id, id};
    user.name = (char[]){"ann"};
    user.auth = &auth;
    user.partition = (ProtobufCBinaryData){own[0] != 0 ? sizeof own : 0, own};
    user.generation = users[_i].generation;
    fixture_write_format(users[_i].format);
    ck_assert(store_get(fixture.store, record_key_bytes(&keys[0]), &record));
    values[0] = record.value;
    ck_assert_int_eq(
        record_seal(fixture.keyring, &keys[1], (struct bytes){NULL, 0}, &user.base, &sealed),
        QH_OK);
    values[1] = buffer_bytes(sealed);
    ck_assert_int_ne(put_back(&keys[1], values[1]), QH_OK);
    ck_assert_int_eq(put_all_back(keys, values, 2), users[_i].err);
    ck_assert(store_get(fixture.store, record_key_bytes(&keys[1]), &record) == users[_i].restored);
    buffer_free(&sealed);
}
END_TEST

START_TEST(records_go_back_as_they_were_and_no_others)
{
    uint8_t id[PARTITION_ID_SIZE], object[OBJECT_ID_SIZE] = {0}, room[4096];
    struct record_key key, object_key, settings = record_key_settings();
    struct bytes partition, value;
    struct store_record record;

    put_objects(1);
    memset(id, 3, sizeof id);
    object[OBJECT_ID_SIZE - 1] = 1;
    key = record_key_partition(id);
    object_key = record_key_object(id, object);
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    ck_assert_uint_le(record.value.size, sizeof room / 2);
    memcpy(room, record.value.base, record.value.size);
    partition = (struct bytes){room, record.value.size};
    ck_assert(store_get(fixture.store, record_key_bytes(&object_key), &record));
    memcpy(room + sizeof room / 2, record.value.base, record.value.size);
    value = (struct bytes){room + sizeof room / 2, record.value.size};

    ck_assert_int_eq(put_back(&key, partition), QH_OK);
    ck_assert_uint_eq(fixture.answer->kept->n_kept, 0); /* it is there */
    ck_assert_int_eq(delete_partition("first"), QH_OK);
    ck_assert_int_eq(put_back(&key, partition), QH_EBUSY); /* its object would come back too */
    (void)fixture_sweep(NULL, 0);
    ck_assert_int_eq(put_back(&object_key, value), QH_ENOTFOUND);
    ck_assert_int_eq(put_back(&settings, partition), QH_EINVAL);
    room[60] ^= 1;
    ck_assert_int_ne(put_back(&key, partition), QH_OK);
    room[60] ^= 1;
    ck_assert_int_eq(put_back(&key, partition), QH_OK);
    ck_assert_int_eq(put_back(&object_key, value), QH_OK);
    ck_assert_uint_eq(fixture.answer->kept->n_kept, 1);
    ck_assert_uint_eq(count_usable(), 1);
}
END_TEST

START_TEST(a_compact_record_goes_back_only_if_all_nodes_read_it)
{
    const uint8_t id[OBJECT_ID_SIZE] = {1};
    struct record_key key = record_key_object(fixture_partition(3)->id, id);
    struct buffer value = seal_note(id, OBJECT_COMPACT);

    fixture_write_format((unsigned)_i);
    ck_assert_int_eq(put_back(&key, buffer_bytes(value)), _i < 6 ? QH_EUNSUPPORTED : QH_OK);
    ck_assert_uint_eq(count_usable(), _i < 6 ? 0 : 1);
    buffer_free(&value);
}
END_TEST

static Qhrec__Partition *load_first(struct record_key *ret_key)
{
    ProtobufCMessage *message;

    *ret_key = record_key_partition(fixture_partition(3)->id);
    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, ret_key,
                                 &qhrec__partition__descriptor, &message, NULL),
                     QH_OK);
    return (Qhrec__Partition *)message;
}

START_TEST(a_restored_partition_cannot_be_claimed)
{
    struct record_key key;
    Qhrec__Partition *partition = load_first(&key);
    struct buffer value;

    partition->claimable = true;
    ck_assert_int_eq(
        record_seal(fixture.keyring, &key, (struct bytes){NULL, 0}, &partition->base, &value),
        QH_OK);
    ck_assert_int_eq(delete_partition("first"), QH_OK);
    ck_assert_int_eq(put_back(&key, buffer_bytes(value)), QH_OK);
    ck_assert(!fixture_partition(3)->claimable);
    buffer_free(&value);
    wire_message_free(&partition->base);
}
END_TEST

/* The audit event takes its names from the answer. */
START_TEST(a_user_comes_back_only_after_the_sweep_and_is_named)
{
    uint8_t id[USER_ID_SIZE] = {8};
    struct record_key keys[2] = {[1] = record_key_user(id)};
    Qhrec__Partition *partition = load_first(&keys[0]);
    struct buffer sealed[2];
    struct bytes values[2];
    Qhrec__RoleAuth auth;
    Qhrec__User user;
    const ProtobufCMessage *messages[2] = {&partition->base, &user.base};

    qhrec__role_auth__init(&auth);
    qhrec__user__init(&user);
    auth.role = HSM_ROLE_PO;
    user.id = (ProtobufCBinaryData){sizeof id, id};
    user.name = (char[]){"ann"};
    user.auth = &auth;
    user.partition = partition->id;
    fixture_write_format(4);
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(record_seal(fixture.keyring, &keys[i], (struct bytes){NULL, 0},
                                     messages[i], &sealed[i]),
                         QH_OK);
        values[i] = buffer_bytes(sealed[i]);
    }
    if (_i == 1) {
        fixture_put(&keys[1], &user.base);
    }
    ck_assert_int_eq(delete_partition("first"), QH_OK);
    if (_i == 1) {
        ck_assert_int_eq(put_all_back(keys, values, 2), QH_EBUSY);
        ck_assert_uint_eq(fixture_sweep(&fixture.node, 0), 1);
    }
    ck_assert_int_eq(put_all_back(keys, values, 2), QH_OK);
    ck_assert_uint_eq(fixture.answer->kept->n_kept, 2);
    ck_assert_str_eq(fixture.answer->kept->kept[1]->name, "ann");
    buffer_free(&sealed[0]);
    buffer_free(&sealed[1]);
    wire_message_free(&partition->base);
}
END_TEST

/* ---- the rule "objects" ---- */

static void allow_objects(uint32_t objects_max)
{
    struct record_key key;
    Qhrec__Partition *partition = load_first(&key);

    ck_assert(rules_write(&(struct rules){.objects_max = objects_max}, &partition->base));
    fixture_put(&key, &partition->base);
    wire_message_free(&partition->base);
}

/* Bring an object into partition 3, from the trash or else from a backup. */
static enum qh_err bring_back(bool from_trash)
{
    const struct directory_partition *partition = fixture_partition(3);
    const uint8_t id[OBJECT_ID_SIZE] = {9};
    struct record_key key = from_trash ? record_key_destroyed(1, partition->id, id)
                                       : record_key_object(partition->id, id);
    struct buffer value = seal_note(id, OBJECT_WIDE);
    enum qh_err err;

    if (from_trash) {
        Quadhsm__Request *message = fixture_message(3);
        Quadhsm__KeptItem *item = wire_message_new(&quadhsm__kept_item__descriptor);

        hsm_put_value(fixture.store, &key, buffer_bytes(value));
        item->id = wire_bytes((struct bytes){id, sizeof id});
        item->until_unix_s = 1;
        message->op_case = QUADHSM__REQUEST__OP_KEPT_RESTORE;
        message->kept_restore = wire_message_new(&quadhsm__kept_restore__descriptor);
        message->kept_restore->items = wire_zalloc(sizeof(Quadhsm__KeptItem *));
        message->kept_restore->items[message->kept_restore->n_items++] = item;
        err = fixture_ask(message, USER, HSM_ROLE_PO, dispatch_handle);
    } else {
        err = put_back(&key, buffer_bytes(value));
    }
    buffer_free(&value);
    return err;
}

START_TEST(an_object_comes_back_only_within_the_limit)
{
    put_objects(2);
    allow_objects(2);
    ck_assert_int_eq(bring_back(_i == 1), QH_ELIMIT);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "rule \"objects\" allows 2 objects"));
    ck_assert_uint_eq(count_prefix("k"), (unsigned)_i);
    allow_objects(3);
    ck_assert_int_eq(bring_back(_i == 1), QH_OK);
    ck_assert_uint_eq(count_usable(), 3);
}
END_TEST

static void take_last_place(void)
{
    put_objects(2);
}

START_TEST(an_object_that_is_made_meanwhile_counts)
{
    put_objects(1);
    allow_objects(2);
    fixture.before_proposal = take_last_place;
    ck_assert_int_eq(bring_back(_i == 1), QH_ELIMIT);
    ck_assert_uint_eq(count_prefix("o"), 2);
}
END_TEST

static void setup(void)
{
    fixture_setup();
    (void)fixture_add_job(&backup_job);
}

TEST_MAIN()
{
    Suite *suite = suite_create("handle_kept");
    TCase *tcase = tcase_create("handle_kept");

    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, nothing_goes_to_the_trash_unless_the_owner_says_so);
    tcase_add_test(tcase, nothing_goes_to_the_trash_before_all_nodes_can);
    tcase_add_test(tcase, a_deleted_partition_comes_back_with_its_objects);
    tcase_add_test(tcase, a_name_that_was_given_again_is_not_taken_away);
    tcase_add_test(tcase, when_its_time_is_over_it_is_gone_for_good);
    tcase_add_test(tcase, it_can_be_removed_before_its_time);
    tcase_add_test(tcase, a_backup_has_all_records_of_one_revision);
    tcase_add_test(tcase, a_backup_is_recorded_for_the_secret_that_it_began_with);
    tcase_add_test(tcase, one_backup_is_made_at_a_time_and_for_administrators);
    tcase_add_test(tcase, a_recovery_key_is_replaced_only_on_demand);
    tcase_add_loop_test(tcase, a_user_goes_back_only_with_the_partition, 0,
                        sizeof users / sizeof users[0]);
    tcase_add_test(tcase, records_go_back_as_they_were_and_no_others);
    tcase_add_loop_test(tcase, a_compact_record_goes_back_only_if_all_nodes_read_it, 5, 7);
    tcase_add_test(tcase, a_restored_partition_cannot_be_claimed);
    tcase_add_loop_test(tcase, a_user_comes_back_only_after_the_sweep_and_is_named, 0, 2);
    tcase_add_loop_test(tcase, an_object_comes_back_only_within_the_limit, 0, 2);
    tcase_add_loop_test(tcase, an_object_that_is_made_meanwhile_counts, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
