/* Tests that zeroizing needs permission, and removes the records with all restorable copies. */
#include "hsm/object.h"
#include "node/life/zeroize.h"
#include "node/life/zeroize_report.h"
#include "tests/unit/fixture/admin_fixture.h"

static const struct attribute data_object[] = {
    {CKA_CLASS, {(const uint8_t *)"\0\0\0\0\0\0\0\0", 8}},
    {CKA_TOKEN, {(const uint8_t *)"\1", 1}},
    {CKA_PRIVATE, {(const uint8_t *)"\0", 1}},
    {CKA_LABEL, {(const uint8_t *)"note", 4}},
};
static const struct attribute lasting_object[] = {
    {CKA_CLASS, {(const uint8_t *)"\0\0\0\0\0\0\0\0", 8}},
    {CKA_TOKEN, {(const uint8_t *)"\1", 1}},
    {CKA_PRIVATE, {(const uint8_t *)"\0", 1}},
    {CKA_DESTROYABLE, {(const uint8_t *)"\0", 1}},
};

/* ---- in place of a whole node ---- */

static const uint8_t order[] = "signed";
static unsigned waited, ended;

TEST_WRAPS(zeroize_wait);
void __wrap_zeroize_wait(struct request *request)
{
    waited++;
    request_answer(request, QH_OK, NULL);
}

TEST_WRAPS(zeroize_node);
void __wrap_zeroize_node(struct request *request)
{
    ended++;
    request_answer(request, QH_OK, NULL);
}

TEST_WRAPS(zeroize_order_key);
struct bytes __wrap_zeroize_order_key(void)
{
    return (struct bytes){(const uint8_t *)"s/zeroize", 9};
}

TEST_WRAPS(zeroize_order_make);
QH_RESULT __wrap_zeroize_order_make(const struct control *control, const struct secret *ca_key,
                                    uint8_t ret_value[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size)
{
    (void)control;
    ck_assert_uint_gt(secret_size(ca_key), 0);
    memcpy(ret_value, order, sizeof order);
    *ret_size = sizeof order;
    return QH_OK;
}

/* ---- what there is ---- */

/* Stores an object of partition 3 and its kept copy. Every byte of the id is @fill. With
 * @destroyed, only the copy is stored. */
static void put_object(uint8_t fill, const struct attribute *list, unsigned count, bool destroyed)
{
    const struct directory_partition *partition = fixture_partition(3);
    struct attributes template = {list, count};
    struct object *object;
    uint8_t id[OBJECT_ID_SIZE];
    struct record_key key, kept;
    struct buffer value;

    ck_assert_int_eq(object_create(template, false, &object), QH_OK);
    memset(id, fill, sizeof id);
    ck_assert_int_eq(object_seal(partition->seal_key, keyring_cluster(fixture.keyring),
                                 partition->id, id, 0, object, OBJECT_WIDE, &value),
                     QH_OK);
    key = record_key_object(partition->id, id);
    kept = record_key_destroyed(1000u + fill, partition->id, id);
    if (!destroyed) {
        hsm_put_value(fixture.store, &key, buffer_bytes(value));
    }
    hsm_put_value(fixture.store, &kept, buffer_bytes(value));
    buffer_free(&value);
    object_free(object);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
}

static uint64_t count_prefix(const char *letter)
{
    struct record_key prefix = record_prefix(letter);

    return store_count_prefix(fixture.store, record_key_bytes(&prefix));
}

static bool has_record(struct bytes key)
{
    struct store_record record;

    return store_get(fixture.store, key, &record);
}

static void setup(void)
{
    waited = ended = 0;
    fixture_setup();
    fixture_write_format(formats_version(FEATURE_ZEROIZE));
}

/* ---- requests ---- */

/* @key 0: none. */
static Quadhsm__Request *make_zeroize(uint8_t partition, uint8_t key, bool cluster)
{
    Quadhsm__Request *message = fixture_message(partition);
    uint8_t id[OBJECT_ID_SIZE];

    memset(id, key, sizeof id);
    message->op_case = QUADHSM__REQUEST__OP_ZEROIZE;
    message->zeroize = wire_zalloc(sizeof *message->zeroize);
    quadhsm__zeroize__init(message->zeroize);
    if (key != 0) {
        message->zeroize->key = wire_bytes((struct bytes){id, sizeof id});
    }
    message->zeroize->cluster = cluster;
    return message;
}

static enum qh_err zeroize_key(uint8_t key, enum hsm_role role)
{
    return fixture_ask(make_zeroize(3, key, false), ADMIN, role, dispatch_handle);
}

START_TEST(a_key_goes_with_its_copy_in_the_trash)
{
    put_object(7, data_object, 4, false);
    put_object(8, data_object, 4, false);
    ck_assert_int_eq(zeroize_key(7, HSM_ROLE_CO), QH_OK);
    ck_assert_uint_eq(waited, 1);
    ck_assert_uint_eq(count_prefix("o"), 1);
    ck_assert_uint_eq(count_prefix("k"), 1);
    ck_assert(has_record(replica_compact_key()));
}
END_TEST

START_TEST(a_key_that_is_only_in_the_trash_also_goes)
{
    put_object(7, data_object, 4, true);
    ck_assert_int_eq(zeroize_key(7, HSM_ROLE_CO), QH_OK);
    ck_assert_uint_eq(count_prefix("k"), 0);
}
END_TEST

START_TEST(an_unknown_key_changes_nothing)
{
    put_object(7, data_object, 4, false);
    ck_assert_int_eq(zeroize_key(9, HSM_ROLE_CO), QH_ENOTFOUND);
    ck_assert(!has_record(replica_compact_key()));
    ck_assert_uint_eq(count_prefix("o"), 1);
    ck_assert_uint_eq(waited, 0);
}
END_TEST

START_TEST(a_key_that_may_not_be_destroyed_stays)
{
    put_object(7, lasting_object, 4, false);
    ck_assert_int_eq(zeroize_key(7, HSM_ROLE_CO), QH_EREADONLY);
    ck_assert_uint_eq(count_prefix("o"), 1);
}
END_TEST

START_TEST(keys_are_for_the_partitions_roles_and_the_rest_for_the_officer)
{
    put_object(7, data_object, 4, false);
    ck_assert_int_eq(zeroize_key(7, HSM_ROLE_SO), QH_EPERM);
    ck_assert_int_eq(fixture_ask(make_zeroize(0, 3, false), ADMIN, HSM_ROLE_PO, dispatch_handle),
                     QH_EPERM);
    ck_assert_int_eq(fixture_ask(make_zeroize(0, 3, false), USER, HSM_ROLE_SO, dispatch_handle),
                     QH_EPERM);
    ck_assert_int_eq(fixture_ask(make_zeroize(0, 0, true), ADMIN, HSM_ROLE_CO, dispatch_handle),
                     QH_EPERM);
    ck_assert_uint_eq(count_prefix("o"), 1);
    ck_assert_uint_eq(count_prefix("p"), 2);
    ck_assert(!has_record(zeroize_order_key()));
}
END_TEST

START_TEST(a_partition_goes_and_bypasses_the_trash)
{
    ck_assert_int_eq(fixture_ask(make_zeroize(0, 3, false), ADMIN, HSM_ROLE_SO, dispatch_handle),
                     QH_OK);
    ck_assert_ptr_null(fixture_partition(3));
    ck_assert_ptr_nonnull(fixture_partition(5));
    ck_assert_uint_eq(count_prefix("d"), 0);
    ck_assert(has_record(replica_compact_key()));
    ck_assert_int_eq(fixture_ask(make_zeroize(0, 3, false), ADMIN, HSM_ROLE_SO, dispatch_handle),
                     QH_ENOTFOUND);
}
END_TEST

START_TEST(the_clusters_order_is_signed)
{
    struct store_record record;

    ck_assert_int_eq(fixture_ask(make_zeroize(0, 0, true), ADMIN, HSM_ROLE_SO, dispatch_handle),
                     QH_OK);
    ck_assert(store_get(fixture.store, zeroize_order_key(), &record));
    ck_assert_uint_eq(record.value.size, sizeof order);
    ck_assert_uint_eq(waited, 1);
}
END_TEST

START_TEST(nothing_is_promised_while_a_node_would_ignore_it)
{
    fixture_teardown();
    fixture_setup();
    fixture_write_format(formats_version(FEATURE_ZEROIZE) - 1);
    put_object(7, data_object, 4, false);
    ck_assert_int_eq(zeroize_key(7, HSM_ROLE_CO), QH_EUNSUPPORTED);
    ck_assert_uint_eq(count_prefix("o"), 1);
}
END_TEST

START_TEST(a_node_wants_to_be_sure)
{
    for (unsigned confirmed = 0; confirmed < 2; confirmed++) {
        Quadhsm__Request *message = fixture_message(0);

        message->op_case = QUADHSM__REQUEST__OP_NODE_ZEROIZE;
        message->node_zeroize = wire_zalloc(sizeof *message->node_zeroize);
        quadhsm__node_zeroize__init(message->node_zeroize);
        message->node_zeroize->confirmed = confirmed != 0;
        ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle),
                         confirmed ? QH_OK : QH_EREFUSED);
        ck_assert_uint_eq(ended, confirmed);
    }
}
END_TEST

/* ---- what remains ---- */

START_TEST(nodes_that_are_behind_or_down_are_named)
{
    Quadhsm__ZeroizeReport *report = wire_zalloc(sizeof *report);
    struct replica_status status = {.peer_count = 4,
                                    .peers = {{.name = "done", .connected = true, .compacted = 9},
                                              {.name = "late", .connected = true, .compacted = 8},
                                              {.name = "down", .compacted = 9},
                                              {.name = "full", .connected = true}}};

    status.peers[3].condition.disk.fault = DISK_FAULT_FULL;
    quadhsm__zeroize_report__init(report);
    zeroize_report_nodes(report, &status, 9);
    ck_assert_uint_eq(report->n_remains, 3);
    ck_assert_ptr_nonnull(strstr(report->remains[2], "node full: it cannot write"));
    ck_assert_ptr_nonnull(strstr(report->remains[0], "node late"));
    ck_assert_ptr_nonnull(strstr(report->remains[1], "node down"));
    wire_message_free(&report->base);
}
END_TEST

START_TEST(the_newest_backup_is_named)
{
    static const uint8_t random[8] = {1};
    Quadhsm__ZeroizeReport *report = wire_zalloc(sizeof *report);
    struct record_key key = record_key_event(1, random);
    Quadhsm__AuditEvent event;

    quadhsm__zeroize_report__init(report);
    zeroize_report_backups(report, fixture.keyring, fixture.store);
    quadhsm__audit_event__init(&event);
    event.operation = (char[]){"backup_read"};
    event.client = (char[]){"vault"};
    event.node = (char[]){"alpha"};
    event.unix_ms = 1767225600000;
    fixture_put(&key, &event.base);
    zeroize_report_backups(report, fixture.keyring, fixture.store);
    ck_assert_uint_eq(report->n_remains, 2);
    ck_assert_ptr_nonnull(strstr(report->remains[0], "names none"));
    ck_assert_ptr_nonnull(strstr(report->remains[1], "2026-01-01 00:00 UTC, made by vault"));
    wire_message_free(&report->base);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_zeroize");
    TCase *tcase = tcase_create("handle_zeroize");

    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, a_key_goes_with_its_copy_in_the_trash);
    tcase_add_test(tcase, a_key_that_is_only_in_the_trash_also_goes);
    tcase_add_test(tcase, an_unknown_key_changes_nothing);
    tcase_add_test(tcase, a_key_that_may_not_be_destroyed_stays);
    tcase_add_test(tcase, keys_are_for_the_partitions_roles_and_the_rest_for_the_officer);
    tcase_add_test(tcase, a_partition_goes_and_bypasses_the_trash);
    tcase_add_test(tcase, the_clusters_order_is_signed);
    tcase_add_test(tcase, nothing_is_promised_while_a_node_would_ignore_it);
    tcase_add_test(tcase, a_node_wants_to_be_sure);
    tcase_add_test(tcase, nodes_that_are_behind_or_down_are_named);
    tcase_add_test(tcase, the_newest_backup_is_named);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
