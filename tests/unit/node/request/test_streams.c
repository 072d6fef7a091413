/* Tests the table of long uses: which caller gets which use, and how many uses may exist. */
#include "node/request/streams.h"

#include <string.h>

#include "base/clock.h"
#include "tests/lib/test.h"

static struct streams *uses;
static uint8_t client[CLIENT_ID_SIZE], other[CLIENT_ID_SIZE] = {1};

static void set_up(void)
{
    ck_assert_int_eq(streams_new(&uses), QH_OK);
}

static void tear_down(void)
{
    streams_free(uses);
}

static const uint8_t *id_of(unsigned number)
{
    static uint8_t id[STREAM_ID_SIZE];

    memcpy(id, &number, sizeof number);
    return id;
}

static struct stream *begin(const uint8_t *who, unsigned number, size_t kept_size)
{
    struct stream *use = NULL;

    ck_assert_int_eq(streams_begin(uses, who, id_of(number), kept_size, &use), QH_OK);
    return use;
}

static void assert_busy(const uint8_t *who, unsigned number, size_t kept_size)
{
    struct stream *use;

    ck_assert_int_eq(streams_begin(uses, who, id_of(number), kept_size, &use), QH_EBUSY);
}

START_TEST(a_use_is_with_one_thread_at_a_time)
{
    struct stream *use = begin(client, 1, 0);

    ck_assert_ptr_null(streams_take(uses, client, id_of(1)));
    assert_busy(client, 1, 0);
    streams_put(uses, use);
    ck_assert_ptr_eq(streams_take(uses, client, id_of(1)), use);
    ck_assert_ptr_null(streams_take(uses, client, id_of(1)));
    streams_end(uses, use);
    ck_assert_ptr_null(streams_take(uses, client, id_of(1)));
    ck_assert_uint_eq(streams_count(uses), 0);
}
END_TEST

START_TEST(a_use_is_of_the_client_that_began_it)
{
    streams_put(uses, begin(client, 1, 0));
    ck_assert_ptr_null(streams_take(uses, other, id_of(1)));
    ck_assert_ptr_null(streams_take(uses, client, id_of(2)));
    ck_assert_ptr_nonnull(streams_take(uses, client, id_of(1)));
}
END_TEST

START_TEST(a_use_that_begins_again_takes_the_place_of_the_first)
{
    streams_put(uses, begin(client, 1, 100));
    streams_put(uses, begin(client, 1, 100));
    ck_assert_uint_eq(streams_count(uses), 1);
}
END_TEST

START_TEST(one_client_does_not_take_all_places)
{
    unsigned number = 0;

    while (number < STREAMS_CLIENT_MAX) {
        (void)begin(client, number++, 0);
    }
    assert_busy(client, number, 0);
    for (unsigned i = 1; i < STREAMS_MAX / STREAMS_CLIENT_MAX; i++) {
        uint8_t more[CLIENT_ID_SIZE] = {(uint8_t)i};

        for (unsigned j = 0; j < STREAMS_CLIENT_MAX; j++) {
            (void)begin(more, number++, 0);
        }
    }
    ck_assert_uint_eq(streams_count(uses), STREAMS_MAX);
    assert_busy((const uint8_t *)"a new client....", number, 0);
}
END_TEST

START_TEST(a_use_that_pauses_gives_way_to_one_that_begins)
{
    struct stream *paused = begin(client, 0, 0);

    for (unsigned number = 1; number < STREAMS_CLIENT_MAX; number++) {
        streams_put(uses, begin(client, number, 0));
    }
    streams_put(uses, paused);
    assert_busy(client, STREAMS_CLIENT_MAX, 0);
    paused->used_ms -= STREAMS_CROWDED_MS + 1;
    (void)begin(client, STREAMS_CLIENT_MAX, 0);
    ck_assert_ptr_null(streams_take(uses, client, id_of(0)));
    ck_assert_ptr_nonnull(streams_take(uses, client, id_of(1)));
}
END_TEST

START_TEST(data_that_is_kept_has_a_budget)
{
    struct stream *use = begin(client, 1, STREAMS_KEPT_MAX - 10);

    assert_busy(other, 2, 11);
    (void)begin(other, 2, 10);
    streams_end(uses, use);
    (void)begin(other, 3, STREAMS_KEPT_MAX - 10);
}
END_TEST

START_TEST(idle_uses_are_forgotten_and_others_are_not)
{
    uint64_t now_ms = clock_monotonic_ms();

    (void)begin(client, 1, 0);
    streams_put(uses, begin(client, 2, 0));
    streams_expire(uses, now_ms + STREAMS_IDLE_MS);
    ck_assert_uint_eq(streams_count(uses), 2);
    streams_expire(uses, clock_monotonic_ms() + STREAMS_IDLE_MS + 1);
    ck_assert_uint_eq(streams_count(uses), 1); /* the one that is worked on */
    ck_assert_ptr_null(streams_take(uses, client, id_of(2)));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("long_uses");
    TCase *tcase = tcase_create("long_uses");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, a_use_is_with_one_thread_at_a_time);
    tcase_add_test(tcase, a_use_is_of_the_client_that_began_it);
    tcase_add_test(tcase, a_use_that_begins_again_takes_the_place_of_the_first);
    tcase_add_test(tcase, one_client_does_not_take_all_places);
    tcase_add_test(tcase, a_use_that_pauses_gives_way_to_one_that_begins);
    tcase_add_test(tcase, data_that_is_kept_has_a_budget);
    tcase_add_test(tcase, idle_uses_are_forgotten_and_others_are_not);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
