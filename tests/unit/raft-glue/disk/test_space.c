/* Tests the measure of the space that a node needs. */
#include "raft-glue/disk/space.h"

#include <fcntl.h>
#include <unistd.h>

#include "tests/lib/test.h"

#define MIB (1ull << 20)

START_TEST(each_level_begins_one_byte_below_its_limit)
{
    const struct space_limits limits = space_limits(300 * MIB, 60 * MIB);

    ck_assert_int_eq(space_judge(&limits, limits.warning), DISK_SPACE_ENOUGH);
    ck_assert_int_eq(space_judge(&limits, limits.warning - 1), DISK_SPACE_LOW);
    ck_assert_int_eq(space_judge(&limits, limits.needed), DISK_SPACE_LOW);
    ck_assert_int_eq(space_judge(&limits, limits.needed - 1), DISK_SPACE_SHORT);
    ck_assert_int_eq(space_judge(&limits, limits.reserve), DISK_SPACE_SHORT);
    ck_assert_int_eq(space_judge(&limits, limits.reserve - 1), DISK_SPACE_RESERVE);
}
END_TEST

START_TEST(the_limits_follow_the_size_of_the_store)
{
    const struct space_limits empty = space_limits(0, 4 * MIB);
    const struct space_limits large = space_limits(300 * MIB, 60 * MIB);

    ck_assert_uint_eq(empty.reserve, 16 * MIB);
    ck_assert_uint_eq(empty.needed, 40 * MIB);
    ck_assert_uint_eq(empty.warning, SPACE_WARNING_MIN);
    ck_assert_uint_eq(large.snapshot, 301 * MIB);
    ck_assert_uint_eq(large.reserve, 316 * MIB);
    ck_assert_uint_eq(large.needed, 452 * MIB);
    ck_assert_uint_eq(large.warning, 904 * MIB);
}
END_TEST

START_TEST(other_files_leave_the_reserve_of_the_present_store)
{
    const struct space_limits huge = space_limits(1ull << 60, 0), empty = space_limits(0, 0);
    int fd = open(".", O_RDONLY | O_CLOEXEC);

    ck_assert_int_ge(fd, 0);
    space_publish(&huge);
    ck_assert(!space_can_spare(fd, 1));
    space_publish(&empty);
    ck_assert(space_can_spare(fd, 1));
    ck_assert(!space_can_spare(fd, 1ull << 60));
    (void)close(fd);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("space");
    TCase *tcase = tcase_create("space");

    tcase_add_test(tcase, each_level_begins_one_byte_below_its_limit);
    tcase_add_test(tcase, the_limits_follow_the_size_of_the_store);
    tcase_add_test(tcase, other_files_leave_the_reserve_of_the_present_store);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
