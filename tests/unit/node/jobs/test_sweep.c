/* Tests that the sweep removes all objects of a deleted partition, and no others. */
#include "node/jobs/sweep.h"

#include "node/control/trash.h"
#include "tests/unit/fixture/change_fixture.h"
#include "tests/unit/fixture/hsm_fixture.h"

static struct store *store;

static void setup(void)
{
    store = hsm_store();
}

static void teardown(void)
{
    store_free(store);
}

static void put_objects(uint8_t partition, unsigned count)
{
    uint8_t id[PARTITION_ID_SIZE], object[OBJECT_ID_SIZE];

    memset(id, partition, sizeof id);
    for (unsigned i = 0; i < count; i++) {
        struct record_key key;

        memset(object, 0xff, sizeof object); /* the highest possible id */
        object[15] = (uint8_t)(0xff - i);
        key = record_key_object(id, object);
        hsm_put_value(store, &key, hsm_text("sealed"));
    }
}

static void put_record(uint8_t partition)
{
    uint8_t id[PARTITION_ID_SIZE];
    struct record_key key;

    memset(id, partition, sizeof id);
    key = record_key_partition(id);
    hsm_put_value(store, &key, hsm_text("sealed"));
}

static uint64_t count_of(uint8_t partition)
{
    uint8_t id[PARTITION_ID_SIZE];
    struct record_key prefix;

    memset(id, partition, sizeof id);
    prefix = record_prefix_objects(id);
    return store_count_prefix(store, record_key_bytes(&prefix));
}

/* One step. */
static bool step(void)
{
    struct change_list list = {0};
    struct buffer transaction;

    if (sweep_build(NULL, store, &list) != QH_OK) {
        return false;
    }
    transaction = take_transaction(&list, store);
    ck_assert_int_eq(store_apply(store, buffer_bytes(transaction)).status, STORE_APPLIED);
    buffer_free(&transaction);
    return true;
}

START_TEST(nothing_is_removed_where_nothing_is_left_over)
{
    ck_assert(!step());
    put_record(3);
    put_objects(3, 5);
    put_record(0xff);
    put_objects(0xff, 1);
    ck_assert(!step());
}
END_TEST

START_TEST(objects_without_their_partition_go_and_others_stay)
{
    put_record(3);
    put_objects(3, 5);
    put_objects(4, 2);
    put_record(5);
    put_objects(5, 5);
    put_objects(0xff, 1);
    ck_assert(step());
    ck_assert_uint_eq(count_of(4), 0);
    ck_assert_uint_eq(count_of(0xff), 1);
    ck_assert(step());
    ck_assert_uint_eq(count_of(0xff), 0);
    ck_assert(!step());
    ck_assert_uint_eq(count_of(3), 5);
    ck_assert_uint_eq(count_of(5), 5);
}
END_TEST

START_TEST(a_step_removes_up_to_its_limit)
{
    put_objects(4, SWEEP_DELETES_MAX + 1);
    ck_assert(step());
    ck_assert_uint_eq(count_of(4), 1);
    ck_assert(step());
    ck_assert_uint_eq(count_of(4), 0);
    ck_assert(!step());
}
END_TEST

START_TEST(a_partition_that_is_there_again_keeps_its_objects)
{
    struct change_list list = {0};
    struct buffer transaction;

    put_objects(4, 1);
    ck_assert_int_eq(sweep_build(NULL, store, &list), QH_OK);
    transaction = take_transaction(&list, store);
    put_record(4);
    ck_assert_int_eq(store_apply(store, buffer_bytes(transaction)).status, STORE_COMPARE_FAILED);
    buffer_free(&transaction);
    ck_assert_uint_eq(count_of(4), 1);
}
END_TEST

/* An object that was destroyed, and can be restored until @until_unix_s. */
static void put_destroyed(uint8_t partition, uint64_t until_unix_s, uint32_t number)
{
    uint8_t id[PARTITION_ID_SIZE], object[OBJECT_ID_SIZE] = {0};
    struct record_key key;

    memset(id, partition, sizeof id);
    memcpy(object, &number, sizeof number);
    key = record_key_destroyed(until_unix_s, id, object);
    hsm_put_value(store, &key, hsm_text("sealed"));
}

START_TEST(when_too_much_is_kept_the_first_to_end_goes)
{
    struct record_key prefix = record_prefix("k");
    uint8_t id[PARTITION_ID_SIZE], object[OBJECT_ID_SIZE] = {0};
    struct record_key oldest;
    struct store_record record;

    put_destroyed(3, 1000, 7);
    for (uint32_t i = 1; i < TRASH_OBJECTS_MAX; i++) {
        put_destroyed(3, 2000, i);
    }
    ck_assert(!step());
    put_destroyed(3, 3000, 1);
    ck_assert(step());
    ck_assert(!step());
    ck_assert_uint_eq(store_count_prefix(store, record_key_bytes(&prefix)), TRASH_OBJECTS_MAX);
    memset(id, 3, sizeof id);
    object[0] = 7;
    oldest = record_key_destroyed(1000, id, object);
    ck_assert(!store_get(store, record_key_bytes(&oldest), &record));
}
END_TEST

/* Returns the number of destroyed objects that are left. */
static uint64_t step_destroyed(struct record_key *place)
{
    struct record_key prefix = record_prefix("k");
    struct change_list list = {0};

    if (sweep_build_destroyed(store, place, &list) == QH_OK) {
        struct buffer transaction = take_transaction(&list, store);

        ck_assert_int_eq(store_apply(store, buffer_bytes(transaction)).status, STORE_APPLIED);
        buffer_free(&transaction);
    }
    return store_count_prefix(store, record_key_bytes(&prefix));
}

/* Partition 3 exists, 4 is gone, and 5 can be undeleted. */
START_TEST(destroyed_objects_go_with_their_partition)
{
    const uint8_t kept[PARTITION_ID_SIZE] = {[0 ... PARTITION_ID_SIZE - 1] = 5};
    struct record_key deleted = record_key_deleted(5000, kept);
    struct record_key place = {.size = 0};
    const uint64_t staying = SWEEP_VISITS_MAX + 1;

    put_record(3);
    hsm_put_value(store, &deleted, hsm_text("sealed"));
    for (uint32_t i = 0; i < SWEEP_VISITS_MAX; i++) {
        put_destroyed(3, 1000, i);
    }
    for (uint32_t i = 0; i <= SWEEP_DELETES_MAX; i++) {
        put_destroyed(4, 2000, i);
    }
    put_destroyed(5, 2000, 0);
    ck_assert_uint_eq(step_destroyed(&place), staying + SWEEP_DELETES_MAX + 1);
    ck_assert_uint_eq(step_destroyed(&place), staying + 1);
    put_destroyed(4, 500, 0);
    ck_assert_uint_eq(step_destroyed(&place), staying + 1);
    ck_assert_uint_eq(step_destroyed(&place), staying);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("sweep");
    TCase *tcase = tcase_create("sweep");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, nothing_is_removed_where_nothing_is_left_over);
    tcase_add_test(tcase, objects_without_their_partition_go_and_others_stay);
    tcase_add_test(tcase, a_step_removes_up_to_its_limit);
    tcase_add_test(tcase, a_partition_that_is_there_again_keeps_its_objects);
    tcase_add_test(tcase, when_too_much_is_kept_the_first_to_end_goes);
    tcase_add_test(tcase, destroyed_objects_go_with_their_partition);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
