/* Tests that decoding a snapshot on two threads gives the same store and the same refusals. */
#include "raft-glue/log/snapload.h"

#include "tests/unit/fixture/store_fixture.h"

static struct store *store;
static uint8_t *flat;
static size_t flat_size;

static void setup(void)
{
    struct store_snapshot snapshot;
    struct store_view *view;

    store = fixture_store();
    (void)fixture_put(store, "a", "first", 0);
    (void)fixture_put(store, "b", "second", 100);
    ck_assert_int_eq(store_freeze(store, &view), QH_OK);
    ck_assert_int_eq(store_snapshot_encode(view, &snapshot), QH_OK);
    flat = malloc(snapshot.size);
    ck_assert_ptr_nonnull(flat);
    flat_size = 0;
    for (unsigned i = 0; i < snapshot.piece_count; i++) {
        memcpy(flat + flat_size, snapshot.pieces[i].base, snapshot.pieces[i].size);
        flat_size += snapshot.pieces[i].size;
    }
    store_snapshot_close(&snapshot);
    store_view_release(view);
}

static void teardown(void)
{
    free(flat);
    store_free(store);
}

START_TEST(a_snapshot_gives_the_store_that_it_was_taken_of)
{
    uint8_t before[STORE_DIGEST_SIZE], after[STORE_DIGEST_SIZE];
    struct store *loaded = NULL;

    ck_assert_int_eq(snapload_decode((struct bytes){flat, flat_size}, &loaded), QH_OK);
    ck_assert_int_eq(store_digest(store, before), QH_OK);
    ck_assert_int_eq(store_digest(loaded, after), QH_OK);
    ck_assert_mem_eq(before, after, sizeof before);
    store_free(loaded);
}
END_TEST

START_TEST(a_change_of_any_byte_is_found)
{
    for (size_t i = 0; i < flat_size; i++) {
        struct store *loaded = NULL, *same = NULL;
        struct bytes encoded = {flat, flat_size};

        flat[i] ^= 1;
        ck_assert_int_ne(snapload_decode(encoded, &loaded), QH_OK);
        ck_assert_int_eq(snapload_decode(encoded, &loaded), store_snapshot_decode(encoded, &same));
        ck_assert_ptr_null(loaded);
        flat[i] ^= 1;
    }
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("snapload");
    TCase *tcase = tcase_create("snapload");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_snapshot_gives_the_store_that_it_was_taken_of);
    tcase_add_test(tcase, a_change_of_any_byte_is_found);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
