/* Tests that the real libraft reads and continues a log that begins with the records of a
 * backup. */
#include "raft-glue/disk/seed.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/replica.h"
#include "store/txn.h"
#include "tests/lib/raftdir.h"
#include "tests/lib/test.h"

static const uint8_t cluster[16] = "0123456789abcde";
static char base_dir[128];
static char dir[200];
static struct store *store;

static void on_log(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static void load(unsigned number)
{
    uint8_t key[RAFTDIR_KEY_SIZE];
    struct store_record record = {
        {key, sizeof key}, {key, sizeof key}, number + 1, number + 2, 0, NULL};

    raftdir_key(number, key);
    ck_assert_int_eq(store_load_record(store, &record), QH_OK);
}

/* A new node whose id is 1, which raftdir_run() uses; and 100 records at revision 500. */
static void setup(void)
{
    struct identity identity;
    uint64_t id = 0;

    log_set_sink(on_log, NULL);
    test_make_dir(base_dir, sizeof base_dir);
    (void)snprintf(dir, sizeof dir, "%s/node", base_dir);
    ck_assert_int_eq(replica_create(dir, cluster, "alpha", &id), QH_OK);
    ck_assert_int_eq(identity_load(dir, &identity), QH_OK);
    identity.id = 1;
    ck_assert_int_eq(identity_store(dir, &identity), QH_OK);
    ck_assert_int_eq(store_load_begin(500, &store), QH_OK);
    for (unsigned i = 0; i < 100; i++) {
        load(i);
    }
}

static void teardown(void)
{
    store_free(store);
    test_remove_dir(base_dir);
}

START_TEST(a_log_begins_with_the_records_and_goes_on)
{
    struct raftdir_plan plan = {.entries = 5, .first = 100, .value_size = 10};
    struct raftdir_result result;
    struct datadir_summary summary;
    struct identity identity;
    struct store *found;
    uint8_t key[RAFTDIR_KEY_SIZE];
    struct store_record record;
    uint64_t index;

    ck_assert_int_eq(seed_write(dir, store, 7000, 2), QH_OK);
    ck_assert_int_eq(identity_load(dir, &identity), QH_OK);
    ck_assert_uint_eq(identity.generation, 7000);
    ck_assert_uint_eq(identity.format, 2);
    ck_assert(identity.member);
    ck_assert_int_eq(datadir_summarize(dir, &summary), QH_OK);
    ck_assert_uint_eq(summary.last_index, 1);
    raftdir_run(dir, &plan, &result);
    ck_assert_int_eq(result.wait_status, 0);
    ck_assert_int_eq(datadir_load_store(dir, UINT64_MAX, &found, &index), QH_OK);
    ck_assert_uint_eq(store_record_count(found), 105);
    ck_assert_uint_eq(store_revision(found), 505);
    raftdir_key(42, key);
    ck_assert(store_get(found, (struct bytes){key, sizeof key}, &record));
    ck_assert_uint_eq(record.create_revision, 43);
    ck_assert_uint_eq(record.mod_revision, 44);
    store_free(found);
}
END_TEST

START_TEST(a_node_that_has_a_log_is_left_alone)
{
    ck_assert_int_eq(seed_write(dir, store, 7000, 2), QH_OK);
    ck_assert_int_eq(seed_write(dir, store, 8000, 2), QH_EEXIST);
}
END_TEST

START_TEST(records_are_loaded_in_order_and_as_a_store_can_have_them)
{
    uint8_t key[RAFTDIR_KEY_SIZE];
    struct store_record record = {{key, sizeof key}, {NULL, 0}, 1, 501, 0, NULL};

    raftdir_key(99, key);
    record.mod_revision = 2;
    ck_assert_int_eq(store_load_record(store, &record), QH_ECORRUPT); /* it is there */
    raftdir_key(200, key);
    record.mod_revision = 501;
    ck_assert_int_eq(store_load_record(store, &record), QH_ECORRUPT); /* of the future */
    record.mod_revision = 500;
    ck_assert_int_eq(store_load_record(store, &record), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("seed");
    TCase *tcase = tcase_create("seed");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_log_begins_with_the_records_and_goes_on);
    tcase_add_test(tcase, a_node_that_has_a_log_is_left_alone);
    tcase_add_test(tcase, records_are_loaded_in_order_and_as_a_store_can_have_them);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
