/* Tests the reseal of a backup that has a record of each kind. */
#include "hsm/reseal/reseal.h"

#include "base/text.h"
#include "hsm/access_key.h"
#include "hsm/directory_credential.h"
#include "hsm/formats.h"
#include "hsm/reseal/custody.h"
#include "hsm/reseal/opener.h"
#include "hsm/succession.h"
#include "proto/access.pb-c.h"
#include "tests/unit/fixture/backup_fixture.h"
#include "tests/unit/fixture/object_fixture.h"
#include "wire/frame.h"

#define LIVE 1u /* the bytes of a partition's id */
#define DELETED 2u
#define GONE 3u /* it has only objects that wait for the sweep */
#define UNTIL_S (MADE_S + 1000)
#define ID(fill) hsm_id((uint8_t[16]){0}, 16, fill).data

static struct keyring *keyring;
static struct store *store;
static struct secret *recovery;
static struct restored old, result;
static struct reseal *reseal;
static struct reseal_wish wish;
static const char *detail;
static uint8_t file[4 * BACKUP_FILE_PART_SIZE_MAX];

/* ---- the old cluster ---- */

static struct store_record get(const struct store *from, struct record_key key)
{
    struct store_record record;

    ck_assert(store_get(from, record_key_bytes(&key), &record));
    return record;
}

static void put_value(struct record_key key, struct bytes value)
{
    hsm_put_value(store, &key, value);
}

static void put(struct record_key key, const ProtobufCMessage *message)
{
    hsm_put(store, keyring, &key, message);
}

static struct record_key key_of(const char *name)
{
    struct record_key key = {.size = strlen(name)};

    memcpy(key.base, name, key.size);
    key.size += name[key.size - 1] == '/' ? 16 : 0;
    return key;
}

static void put_key(const struct directory_partition *partition, uint8_t fill, bool destroyed)
{
    SCOPED(buffer_free) struct buffer value = {0};
    HSM_OBJECT_SCOPED struct object *object = NULL;
    struct template template;

    begin_aes(&template);
    object = created(&template);
    ck_assert_int_eq(object_seal(partition->seal_key, hsm_cluster, partition->id, ID(fill), fill,
                                 object, destroyed ? OBJECT_WIDE : OBJECT_COMPACT, &value),
                     QH_OK);
    put_value(destroyed ? record_key_destroyed(UNTIL_S, partition->id, ID(fill))
                        : record_key_object(partition->id, ID(fill)),
              buffer_bytes(value));
}

/* Each partition has key 1, and key 2 in the trash. */
static void put_partitions(void)
{
    struct store *all = hsm_store();
    struct directory *directory;

    hsm_put_partition(all, keyring, LIVE, "live", 1);
    hsm_put_partition(all, keyring, DELETED, "deleted", 1);
    hsm_put_partition(all, keyring, GONE, "gone", 1);
    directory = hsm_directory(keyring, all);
    for (unsigned i = 0; i < directory->partition_count; i++) {
        put_key(&directory->partitions[i], 1, false);
        put_key(&directory->partitions[i], 2, true);
    }
    put_value(record_key_partition(ID(LIVE)), get(all, record_key_partition(ID(LIVE))).value);
    put_value(record_key_deleted(UNTIL_S, ID(DELETED)),
              get(all, record_key_partition(ID(DELETED))).value);
    directory_free(directory);
    store_free(all);
}

static void put_user(void)
{
    uint8_t id[USER_ID_SIZE], sealed[ACCESS_KEY_SEALED_SIZE];
    SECRET_SCOPED struct secret *secret = NULL;
    Qhrec__Credential credential, *credentials[] = {&credential};
    Qhrec__RoleAuth auth;
    Qhrec__User user;

    qhrec__credential__init(&credential);
    qhrec__role_auth__init(&auth);
    qhrec__user__init(&user);
    user.id = user.partition = hsm_id(id, sizeof id, LIVE);
    ck_assert_int_eq(access_key_secret_new(&secret), QH_OK);
    ck_assert_int_eq(
        access_key_seal(keyring, id, span(secret_view(secret), ACCESS_KEY_SECRET_LENGTH), sealed),
        QH_OK);
    credential.id = (ProtobufCBinaryData){CREDENTIAL_ID_SIZE, id};
    credential.kind = DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY);
    credential.sealed_secret = (ProtobufCBinaryData){sizeof sealed, sealed};
    auth.role = HSM_ROLE_CO;
    user.name = wire_borrow("shop");
    user.auth = &auth;
    user.credentials = credentials;
    user.n_credentials = 1;
    put(record_key_user(id), &user.base);
}

static void put_gateway(uint8_t fill, const char *name)
{
    uint8_t id[CLIENT_ID_SIZE], fingerprint[FINGERPRINT_SIZE];
    Qhrec__Client client;

    qhrec__client__init(&client);
    client.id = hsm_id(id, sizeof id, fill);
    client.fingerprint = hsm_id(fingerprint, sizeof fingerprint, fill);
    client.name = wire_borrow(name);
    client.gateway = true;
    put(record_key_client(id), &client.base);
    put(record_key_issued(id), &client.base);
}

/* A reseal does not look into the other kinds, so any message will do. Only a reseal makes
 * c/former. */
static void put_other_kinds(void)
{
    Qhrec__Wear filling = QHREC__WEAR__INIT;

    filling.encryptions = 12;
    for (const struct record_kind *kind = record_kinds; kind->name != NULL; kind++) {
        if (store_count_prefix(store, text_bytes(kind->name)) == 0 &&
            strcmp(kind->name, "c/former") != 0) {
            put(key_of(kind->name), &filling.base);
        }
    }
}

static void setup(void)
{
    Quadhsm__UnlockShares shares = QUADHSM__UNLOCK_SHARES__INIT;

    keyring = hsm_keyring(CMK_FILL);
    store = hsm_store();
    ck_assert_int_eq(recovery_new(&recovery), QH_OK);
    old = result = (struct restored){.cmk = NULL};
    wish = (struct reseal_wish){.grace_s = 60};
    reseal = NULL;
    hsm_put_settings(store, keyring);
    backup_put_authority(store, keyring, true);
    hsm_put_client(store, keyring, 1, "admin", 0, true);
    shares.needed = 2;
    shares.shares = 3;
    put(record_key_unlock(), &shares.base);
    put_partitions();
    put_user();
    put_other_kinds();
}

static void teardown(void)
{
    reseal_free(reseal);
    restored_close(&old);
    restored_close(&result);
    secret_free(recovery);
    store_free(store);
    keyring_free(keyring);
}

/* ---- resealing ---- */

static void read_old(struct restored *into)
{
    struct backup_file_head head = backup_head();

    head.format = formats_version(FEATURE_RESEAL) - 1;
    restored_close(into);
    *into = (struct restored){.cmk = NULL};
    ck_assert_int_eq(
        backup_read_bytes(into, backup_make(store, &head, keyring_audit_key(keyring), recovery),
                          recovery),
        QH_OK);
}

static enum qh_err put_piece(void *writer, struct bytes piece)
{
    bytes_write_span(writer, piece.base, piece.size);
    return ((struct bytes_writer *)writer)->failed ? QH_ENOSPACE : QH_OK;
}

static enum qh_err reseal_old(void)
{
    struct bytes_writer writer;
    enum qh_err err;

    reseal_free(reseal);
    reseal = NULL;
    err = reseal_new(&old, &wish, &reseal, &detail);
    if (err != QH_OK) {
        return err;
    }
    bytes_writer_init(&writer, file, sizeof file);
    ck_assert_int_eq(reseal_write(reseal, put_piece, &writer), QH_OK);
    ck_assert_int_eq(
        backup_read_bytes(&result, span(file, writer.size), reseal_made(reseal)->recovery), QH_OK);
    return reseal_compare(reseal, &result);
}

static enum qh_err reseal_store(void)
{
    read_old(&old);
    return reseal_old();
}

static void reseal_result(void)
{
    restored_close(&old);
    old = result;
    result = (struct restored){.cmk = NULL};
    ck_assert_int_eq(reseal_old(), QH_OK);
}

/* ---- what the old keys open ---- */

static void assert_partition_closed(const struct record_kind *kind,
                                    const struct store_record *record)
{
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    struct record_key place;
    struct secret *key;

    ck_assert(opener_place(kind, record->key, &place));
    ck_assert_int_eq(record_open(result.keyring, record_key_bytes(&place), record->value,
                                 &qhrec__partition__descriptor, &message),
                     QH_OK);
    ck_assert_int_eq(keyring_partition_open(old.keyring, place.base + 2,
                                            wire_span(((Qhrec__Partition *)message)->wrapped_key),
                                            &key),
                     QH_ECORRUPT);
}

static bool visit_as_thief(void *thief, const struct store_record *record)
{
    const struct record_kind *kind = record_kinds_find(record->key);
    struct opened opened;

    ck_assert_msg(kind->form == RECORD_PLAIN ||
                      opener_open(thief, kind, record, &opened) == QH_ECORRUPT,
                  "%s", kind->name);
    if (kind->reseal == RESEAL_EDITS_PARTITION) {
        assert_partition_closed(kind, record);
    }
    return true;
}

static enum qh_err use_access_key(const struct restored *backup, const struct keyring *with,
                                  uint8_t ret_key[ACCESS_KEY_SIGNING_SIZE])
{
    const struct directory_credential *credential = backup->directory->users[0].credentials;

    return access_key_derive(with, credential->id,
                             span(credential->sealed_secret, ACCESS_KEY_SEALED_SIZE), 1,
                             text_bytes("region"), ret_key);
}

START_TEST(no_value_or_inner_seal_opens_with_an_old_key)
{
    SCOPED(opener_close) struct opener thief = {.keyring = NULL};
    uint8_t before[ACCESS_KEY_SIGNING_SIZE], after[ACCESS_KEY_SIGNING_SIZE];

    ck_assert_int_eq(reseal_store(), QH_OK);
    if (_i == 1) {
        reseal_result();
    }
    ck_assert_int_eq(opener_init(&thief, &old), QH_OK);
    record_scan(result.store, (struct record_key){.size = 0}, visit_as_thief, &thief);
    ck_assert_int_eq(use_access_key(&result, old.keyring, after), QH_ECORRUPT);
    ck_assert_int_eq(use_access_key(&result, result.keyring, after), QH_OK);
    ck_assert_int_eq(use_access_key(&old, old.keyring, before), QH_OK);
    ck_assert_mem_eq(before, after, sizeof before);
}
END_TEST

START_TEST(the_owner_gets_new_secrets_that_fit)
{
    const struct reseal_made *made;

    wish.stolen = true;
    ck_assert_int_eq(reseal_store(), QH_OK);
    made = reseal_made(reseal);
    ck_assert_int_eq(recovery_binding(made->recovery, result.audit_key), RECOVERY_BOUND_TO_THIS);
    ck_assert_mem_eq(result.directory->backup_key, made->backup_key, RECOVERY_PUBLIC_SIZE);
    ck_assert_int_eq(reseal_check_unlock(&result, made->unlock), QH_OK);
    ck_assert_int_eq(reseal_check_unlock(&result, recovery), QH_ECORRUPT);
    ck_assert_int_eq(password_check(made->so_password, result.directory->so.verifier), QH_OK);
    ck_assert(!result.directory->so.exposed);
    ck_assert_uint_eq(result.directory->format, formats_version(FEATURE_RESEAL));
    ck_assert(result.directory->frozen && !old.directory->frozen);
}
END_TEST

/* ---- what stays ---- */

static bool visit_original(void *data, const struct store_record *record)
{
    struct opener *openers = data;
    const struct record_kind *kind = record_kinds_find(record->key);
    struct opened before, after;
    struct store_record new;
    bool stays =
        store_get(result.store, record->key, &new) && new.mod_revision == record->mod_revision;

    if (opener_open(&openers[0], kind, record, &before) == QH_ENOTFOUND ||
        kind->reseal == RESEAL_DROPS || kind->reseal == RESEAL_RENEWS) {
        ck_assert_msg(!stays, "%s", kind->name);
        return true;
    }
    ck_assert_msg(stays, "%s", kind->name);
    ck_assert_int_eq(opener_open(&openers[1], kind, &new, &after), QH_OK);
    ck_assert_uint_eq(new.create_revision, record->create_revision);
    ck_assert_uint_eq(after.counter, before.counter);
    ck_assert(kind->reseal != RESEAL_KEEPS || bytes_compare(before.plain, after.plain) == 0);
    return true;
}

START_TEST(each_kind_fares_as_its_row_says)
{
    struct opener openers[2] = {0};

    ck_assert_int_eq(reseal_store(), QH_OK);
    reseal_result();
    read_old(&old);
    ck_assert_int_eq(opener_init(&openers[0], &old), QH_OK);
    ck_assert_int_eq(opener_init(&openers[1], &result), QH_OK);
    record_scan(store, (struct record_key){.size = 0}, visit_original, openers);
    ck_assert_uint_eq(record_count(result.store, record_prefix("o")), 2);
    ck_assert_uint_eq(record_count(result.store, record_prefix("k")), 2);
    ck_assert(
        secret_equal(old.directory->partitions[0].id_key, result.directory->partitions[0].id_key));
    opener_close(&openers[0]);
    opener_close(&openers[1]);
}
END_TEST

static bool visit_object(void *opener, const struct store_record *record)
{
    HSM_OBJECT_SCOPED struct object *object = NULL;
    struct opened opened;

    ck_assert_int_eq(opener_open(opener, record_kinds_find(record->key), record, &opened), QH_OK);
    ck_assert_int_eq(object_decode(opened.plain, false, &object), QH_OK);
    ck_assert(object->exposed);
    return true;
}

START_TEST(a_theft_marks_all_keys_and_a_later_reseal_keeps_the_marks)
{
    SCOPED(opener_close) struct opener opener = {.keyring = NULL};

    wish.stolen = true;
    ck_assert_int_eq(reseal_store(), QH_OK);
    wish.stolen = false;
    reseal_result();
    ck_assert_int_eq(opener_init(&opener, &result), QH_OK);
    record_scan(result.store, record_prefix("o"), visit_object, &opener);
    record_scan(result.store, record_prefix("k"), visit_object, &opener);
    ck_assert(result.directory->partitions[0].roles[HSM_ROLE_CO].exposed);
}
END_TEST

START_TEST(the_largest_records_fill_several_parts)
{
    static const uint8_t plain[STORE_VALUE_SIZE_MAX - SEAL_OVERHEAD];

    read_old(&old);
    for (uint8_t i = 1; i <= 3; i++) {
        struct record_key key = record_key_issued(ID(i));
        SCOPED(buffer_free) struct buffer value = {0};

        ck_assert_int_eq(
            keyring_seal(keyring, record_key_bytes(&key), 0, span(plain, sizeof plain), &value),
            QH_OK);
        hsm_put_value(old.store, &key, buffer_bytes(value));
    }
    ck_assert_int_eq(reseal_old(), QH_OK);
    ck_assert_uint_eq(get(result.store, record_key_issued(ID(3))).value.size, STORE_VALUE_SIZE_MAX);
}
END_TEST

START_TEST(revoked_gateways_wait_for_successors_in_their_order)
{
    static const char *const names[] = {"west", "east"};

    put_gateway(5, "east");
    put_gateway(6, "west");
    wish.revoked = names;
    wish.revoked_count = 2;
    ck_assert_int_eq(reseal_store(), QH_OK);
    ck_assert_uint_eq(result.directory->client_count, 1);
    ck_assert_uint_eq(record_count(result.store, record_key_issued(ID(5))), 0);
    ck_assert_uint_lt(succession_last(result.directory, "west")->number,
                      succession_last(result.directory, "east")->number);
}
END_TEST

/* ---- refusals ---- */

START_TEST(a_kind_without_a_row_is_refused_and_cannot_be_dropped)
{
    static const char *const names[] = {"T/", "c/new", "c/ca2", "o"};

    put_value(key_of(names[_i]), text_bytes("value"));
    wish.drop_damaged = true;
    ck_assert_int_eq(reseal_store(), QH_EVERSION);
    ck_assert_ptr_nonnull(strstr(detail, names[_i]));
}
END_TEST

START_TEST(a_damaged_record_is_dropped_only_on_request)
{
    const struct record_key keys[] = {record_key_object(ID(LIVE), ID(1)),
                                      record_key_object(ID(DELETED), ID(1)),
                                      record_key_destroyed(UNTIL_S, ID(LIVE), ID(2)),
                                      record_key_partition(ID(LIVE)),
                                      record_key_deleted(UNTIL_S, ID(DELETED)),
                                      record_key_user(ID(LIVE)),
                                      record_key_unlock(),
                                      key_of("n/"),
                                      key_of("k/"),
                                      key_of("o/")};

    put_value(keys[_i], get(store, record_key_settings()).value);
    ck_assert_int_eq(reseal_store(), QH_ECORRUPT);
    wish.drop_damaged = true;
    ck_assert_int_eq(reseal_store(), QH_OK);
    ck_assert_uint_eq(reseal_made(reseal)->damaged_count, 1);
    ck_assert_uint_eq(record_count(result.store, keys[_i]), 0);
}
END_TEST

START_TEST(the_comparison_finds_another_plaintext)
{
    struct record_key key = key_of("j/");
    Qhrec__Wear wear = QHREC__WEAR__INIT;

    ck_assert_int_eq(reseal_store(), QH_OK);
    wear.encryptions = 13;
    hsm_put(result.store, result.keyring, &key, &wear.base);
    ck_assert_int_eq(reseal_compare(reseal, &result), QH_ECORRUPT);
}
END_TEST

START_TEST(a_backup_of_another_cluster_or_an_older_format_gives_no_secrets)
{
    read_old(&result);
    if (_i == 1) {
        result.head.format = formats_current();
        result.head.cluster[0] ^= 1;
    }
    wish.like = &result;
    ck_assert_int_eq(reseal_store(), QH_EREFUSED);
}
END_TEST

START_TEST(only_a_wish_for_it_leaves_the_secrets_pending)
{
    wish.pending = true;
    ck_assert_int_eq(reseal_store(), QH_OK);
    ck_assert_uint_eq(result.head.format, formats_version(FEATURE_CUSTODY));
    ck_assert_int_eq(result.directory->recovery_custody, CUSTODY(RESEALED));
    ck_assert_int_eq(result.directory->shares_custody, CUSTODY(RESEALED));
    wish.pending = false;
    reseal_result();
    ck_assert_int_eq(result.directory->recovery_custody, CUSTODY(HANDED_OUT));
    ck_assert_int_eq(result.directory->shares_custody, CUSTODY(HANDED_OUT));
}
END_TEST

START_TEST(a_held_format_is_lifted_only_on_request_and_stays_held)
{
    const struct directory_hold hold = {.held = true, .abilities = 1};
    Qhrec__Format format = QHREC__FORMAT__INIT;

    formats_fill_record(formats_version(FEATURE_RESEAL) - 1, &hold, &format);
    put(record_key_format(), &format.base);
    ck_assert_int_eq(reseal_store(), QH_EREFUSED);
    ck_assert_ptr_nonnull(strstr(detail, "--finalize"));
    wish.finalize = true;
    ck_assert_int_eq(reseal_store(), QH_OK);
    wish.finalize = false;
    reseal_result();
    ck_assert_uint_eq(formats_limit(result.directory), formats_version(FEATURE_RESEAL));
    ck_assert_uint_eq(result.directory->hold.abilities, 1);
}
END_TEST

START_TEST(the_owner_may_give_the_new_password)
{
    SECRET_SCOPED struct secret *password = NULL;
    bool fits = _i >= (int)PASSWORD_SIZE_MIN;

    ck_assert_int_eq(secret_from("password", (size_t)_i, &password), QH_OK);
    wish.so_password = password;
    ck_assert_int_eq(reseal_store(), fits ? QH_OK : QH_EPINRANGE);
    if (fits) {
        ck_assert_ptr_null(reseal_made(reseal)->so_password);
        ck_assert_int_eq(password_check(password, result.directory->so.verifier), QH_OK);
        ck_assert_uint_eq(result.head.format, formats_version(FEATURE_RESEAL));
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("reseal");
    TCase *tcase = tcase_create("reseal");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, no_value_or_inner_seal_opens_with_an_old_key, 0, 2);
    tcase_add_test(tcase, the_owner_gets_new_secrets_that_fit);
    tcase_add_test(tcase, each_kind_fares_as_its_row_says);
    tcase_add_test(tcase, a_theft_marks_all_keys_and_a_later_reseal_keeps_the_marks);
    tcase_add_test(tcase, the_largest_records_fill_several_parts);
    tcase_add_test(tcase, revoked_gateways_wait_for_successors_in_their_order);
    tcase_add_loop_test(tcase, a_kind_without_a_row_is_refused_and_cannot_be_dropped, 0, 4);
    tcase_add_loop_test(tcase, a_damaged_record_is_dropped_only_on_request, 0, 10);
    tcase_add_test(tcase, the_comparison_finds_another_plaintext);
    tcase_add_loop_test(tcase, a_backup_of_another_cluster_or_an_older_format_gives_no_secrets, 0,
                        2);
    tcase_add_test(tcase, only_a_wish_for_it_leaves_the_secrets_pending);
    tcase_add_test(tcase, a_held_format_is_lifted_only_on_request_and_stays_held);
    tcase_add_loop_test(tcase, the_owner_may_give_the_new_password, 7, 9);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
