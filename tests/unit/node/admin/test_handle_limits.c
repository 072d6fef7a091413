/* Tests the highest limit of partitions. tests/integration/run-room.sh has the other limits. */
#include "tests/unit/fixture/admin_fixture.h"

static enum qh_err create_partition(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_CREATE;
    message->partition_create = wire_zalloc(sizeof *message->partition_create);
    quadhsm__partition_create__init(message->partition_create);
    message->partition_create->name = wire_string(name);
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static unsigned partition_count(void)
{
    return (unsigned)store_count_prefix(fixture.store, hsm_text("p/"));
}

static enum qh_err limit_partitions(uint32_t partitions_max)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_CLUSTER_LIMITS;
    message->cluster_limits = wire_zalloc(sizeof *message->cluster_limits);
    quadhsm__cluster_limits__init(message->cluster_limits);
    message->cluster_limits->partitions_max = partitions_max;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

START_TEST(the_limit_of_partitions_is_raised_up_to_the_highest_one)
{
    char name[16];

    ck_assert_int_eq(limit_partitions(PARTITIONS_MAX), QH_OK);
    while (partition_count() < PARTITIONS_MAX) {
        (void)snprintf(name, sizeof name, "p%u", partition_count());
        ck_assert_int_eq(create_partition(name), QH_OK);
    }
    ck_assert_int_eq(create_partition("one more"), QH_ELIMIT);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "cannot raise it further"));
    ck_assert_int_eq(limit_partitions(PARTITIONS_MAX - 1), QH_EREFUSED);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_limits");
    TCase *tcase = tcase_create("handle_limits");

    tcase_set_timeout(tcase, 60.0);
    tcase_add_checked_fixture(tcase, fixture_setup, fixture_teardown);
    tcase_add_test(tcase, the_limit_of_partitions_is_raised_up_to_the_highest_one);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
