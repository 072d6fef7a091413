/* Tests that the hash over the store follows every change and detects every difference. */
#include "raft-glue/entry/store_digest.h"

#include "base/secret.h"
#include "tests/unit/fixture/store_fixture.h"

static struct secret *key;

static void setup(void)
{
    static const uint8_t bytes[32] = "one key of thirty-two bytes ...";

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(secret_from(bytes, sizeof bytes, &key), QH_OK);
}

static void teardown(void)
{
    secret_free(key);
}

static struct store_digest_sum count(struct store *store)
{
    struct store_view *view = NULL;
    struct store_digest_sum sum;

    ck_assert_int_eq(store_freeze(store, &view), QH_OK);
    sum = store_digest_count(key, view);
    store_view_release(view);
    return sum;
}

static void begin(struct store_digest *store_digest, struct store *store)
{
    store_digest_begin(store_digest, key, store);
    store_digest_complete(store_digest, count(store));
}

/* The leader writes a digest at log entry @index. */
static void digest_at(const struct store_digest *leader, uint64_t index, struct store **stores,
                      unsigned store_count)
{
    struct buffer transaction;

    ck_assert_int_eq(store_digest_build(leader, index, &transaction), QH_OK);
    ck_assert_uint_eq(transaction.size, STORE_DIGEST_TRANSACTION_SIZE);
    for (unsigned i = 0; i < store_count; i++) {
        ck_assert_int_eq(store_apply(stores[i], buffer_bytes(transaction)).status, STORE_APPLIED);
    }
    buffer_free(&transaction);
}

static void change_something(struct rng *rng, struct store *store)
{
    char name[4] = {'k', (char)('a' + rng_below(rng, 20)), 0};
    char value[4] = {(char)('a' + rng_below(rng, 20)), 0};

    if (rng_below(rng, 4) == 0) {
        (void)fixture_delete(store, name);
    } else {
        (void)fixture_put(store, name, value, rng_below(rng, 3) == 0 ? 1 + rng_below(rng, 9) : 0);
    }
}

START_TEST(the_sum_follows_every_change_and_every_record_that_expires)
{
    struct store *store = fixture_store();
    struct store_digest store_digest = {0};
    struct rng rng = {7};

    begin(&store_digest, store);
    for (unsigned i = 0; i < 2000; i++) {
        struct store_digest_sum counted;

        change_something(&rng, store);
        counted = count(store);
        ck_assert_mem_eq(&store_digest.sum, &counted, sizeof counted);
    }
    store_free(store);
}
END_TEST

START_TEST(changes_made_while_the_store_is_counted_are_not_lost)
{
    struct store *store = fixture_store();
    struct store_digest store_digest = {0};
    struct store_view *view = NULL;
    struct store_digest_sum counted;
    struct buffer none;

    (void)fixture_put(store, "stays", "1", 0);
    (void)fixture_put(store, "changes", "1", 0);
    (void)fixture_put(store, "goes", "1", 0);
    store_digest_begin(&store_digest, key, store);
    ck_assert_int_eq(store_freeze(store, &view), QH_OK);
    (void)fixture_put(store, "changes", "2", 0);
    (void)fixture_delete(store, "goes");
    (void)fixture_put(store, "comes", "1", 0);
    ck_assert_int_eq(store_digest_build(&store_digest, 1, &none), QH_EBUSY);
    store_digest_complete(&store_digest, store_digest_count(key, view));
    store_view_release(view);
    counted = count(store);
    ck_assert_mem_eq(&store_digest.sum, &counted, sizeof counted);
    store_free(store);
}
END_TEST

/* The hash excludes records that expire with the digest entry itself. */
START_TEST(equal_stores_agree_with_the_digest)
{
    struct store *stores[2] = {fixture_store(), fixture_store()};
    struct store_digest leader = {0}, follower = {0};
    struct rng rng = {3};

    begin(&leader, stores[0]);
    begin(&follower, stores[1]);
    for (uint64_t index = 1; index < 500; index++) {
        struct rng same = rng;

        change_something(&rng, stores[0]);
        change_something(&same, stores[1]);
        digest_at(&leader, index, stores, 2);
        ck_assert(store_digest_agrees(&leader, index));
        ck_assert(store_digest_agrees(&follower, index));
    }
    store_free(stores[0]);
    store_free(stores[1]);
}
END_TEST

START_TEST(a_store_that_differs_is_found)
{
    static const char *const values[] = {"other", NULL};

    for (unsigned i = 0; i < 2; i++) {
        struct store *stores[2] = {fixture_store(), fixture_store()};
        struct store_digest leader = {0}, follower = {0};

        begin(&leader, stores[0]);
        begin(&follower, stores[1]);
        (void)fixture_put(stores[0], "key", "value", 0);
        (void)fixture_put(stores[1], values[i] != NULL ? "key" : "kez",
                          values[i] != NULL ? values[i] : "value", 0);
        digest_at(&leader, 9, stores, 2);
        ck_assert(store_digest_agrees(&leader, 9));
        ck_assert(!store_digest_agrees(&follower, 9));
        ck_assert(store_digest_agrees(&follower, 10)); /* no digest is there */
        store_free(stores[0]);
        store_free(stores[1]);
    }
}
END_TEST

START_TEST(a_snapshot_is_valid_only_at_the_entry_of_its_digest)
{
    struct store *store = fixture_store();
    struct store_digest store_digest = {0};
    struct secret *other = NULL;
    uint8_t *snapshot;
    size_t size;

    begin(&store_digest, store);
    (void)fixture_put(store, "key", "value", 0);
    (void)fixture_put(store, "expires", "value", 100);
    digest_at(&store_digest, 9, &store, 1);
    ck_assert(store_digest_is_for(store, 9));
    ck_assert(!store_digest_is_for(store, 10));
    snapshot = fixture_encode(store, &size);
    ck_assert(store_digest_holds(key, 9, (struct bytes){snapshot, size}));
    ck_assert(!store_digest_holds(key, 10, (struct bytes){snapshot, size}));
    ck_assert(!store_digest_holds(key, 9, (struct bytes){snapshot, size - 1}));
    ck_assert_int_eq(secret_new(32, &other), QH_OK);
    ck_assert(!store_digest_holds(other, 9, (struct bytes){snapshot, size}));
    free(snapshot);
    secret_free(other);

    (void)fixture_put(store, "key", "forged", 0);
    ck_assert(!store_digest_is_for(store, 9));
    snapshot = fixture_encode(store, &size);
    ck_assert(!store_digest_holds(key, 9, (struct bytes){snapshot, size}));
    free(snapshot);
    store_free(store);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("store_digest");
    TCase *tcase = tcase_create("store_digest");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, the_sum_follows_every_change_and_every_record_that_expires);
    tcase_add_test(tcase, changes_made_while_the_store_is_counted_are_not_lost);
    tcase_add_test(tcase, equal_stores_agree_with_the_digest);
    tcase_add_test(tcase, a_store_that_differs_is_found);
    tcase_add_test(tcase, a_snapshot_is_valid_only_at_the_entry_of_its_digest);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
