/* Tests that the limit on operations applies per partition, and starts again each second. */
#include "node/request/rates.h"

#include <string.h>

#include "tests/lib/test.h"

static const struct rules ten = {.operations_max = 10};
static const struct rules none;

static unsigned allowed(const struct rules *rules, uint8_t partition, uint64_t now_ms,
                        unsigned asked)
{
    uint8_t id[PARTITION_ID_SIZE];
    unsigned count = 0;

    memset(id, partition, sizeof id);
    for (unsigned i = 0; i < asked; i++) {
        count += rates_allow(rules, id, now_ms);
    }
    return count;
}

START_TEST(a_second_has_as_many_as_the_rule_says)
{
    ck_assert_uint_eq(allowed(&ten, 1, 5000, 9), 9);
    ck_assert_uint_eq(allowed(&ten, 1, 5999, 9), 1);
    ck_assert_uint_eq(allowed(&ten, 1, 6000, 11), 10);
    ck_assert_uint_eq(allowed(&ten, 1, 5999, 1), 0); /* a thread that is a little late */
    ck_assert_uint_eq(allowed(&none, 1, 6000, 100), 100);
}
END_TEST

START_TEST(an_operation_is_taken_back_only_within_its_second)
{
    const uint8_t id[PARTITION_ID_SIZE] = {[0 ... PARTITION_ID_SIZE - 1] = 1};

    ck_assert_uint_eq(allowed(&ten, 1, 5000, 10), 10);
    rates_take_back(id, 5500);
    ck_assert_uint_eq(allowed(&ten, 1, 5600, 10), 1);
    rates_take_back(id, 6000);
    ck_assert_uint_eq(allowed(&ten, 1, 6000, 20), 10);
}
END_TEST

START_TEST(partitions_do_not_count_for_each_other)
{
    ck_assert_uint_eq(allowed(&ten, 1, 5000, 20), 10);
    ck_assert_uint_eq(allowed(&ten, 2, 5000, 20), 10);
    ck_assert_uint_eq(allowed(&ten, 1, 5000, 20), 0);
}
END_TEST

/* The test uses more partitions than there are counters, as in a cluster where partitions come and
 * go for years. The last bit of an id is ignored. */
START_TEST(deleted_partitions_make_room)
{
    uint8_t id[PARTITION_ID_SIZE] = {0};

    for (uint64_t i = 0; i < 5000; i++) {
        uint64_t number = 2 * i;

        memcpy(id, &number, sizeof number);
        for (unsigned asked = 0; asked < 12; asked++) {
            ck_assert(rates_allow(&ten, id, 5000 + 200 * i) == (asked < 10));
        }
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rates");
    TCase *tcase = tcase_create("rates");

    tcase_add_test(tcase, a_second_has_as_many_as_the_rule_says);
    tcase_add_test(tcase, an_operation_is_taken_back_only_within_its_second);
    tcase_add_test(tcase, partitions_do_not_count_for_each_other);
    tcase_add_test(tcase, deleted_partitions_make_room);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
