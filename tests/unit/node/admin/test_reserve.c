/* Tests which changes the disks of the voters allow. tests/operate/run-full.sh fills real disks. */
#include "node/control/reserve.h"

#include "hsm/formats.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "wire/detail.h"

static enum disk_space level;

TEST_WRAPS(replica_cluster_space);
enum disk_space __wrap_replica_cluster_space(const struct replica *replica)
{
    (void)replica;
    return level;
}

TEST_WRAPS(replica_disk);
void __wrap_replica_disk(const struct replica *replica, struct replica_disk *ret_disk)
{
    (void)replica;
    *ret_disk = (struct replica_disk){.limits.needed = 61u << 20};
}

/* This node is "alpha" of a pair, and its own disk is sound. */
static void set_peer(enum disk_space space, enum disk_fault fault)
{
    level = space;
    fixture.status = (struct replica_status){
        .id = 1,
        .peer_count = 2,
        .peers = {{.id = 1, .name = "alpha", .voter = true},
                  {.id = 2,
                   .name = "beta",
                   .voter = true,
                   .condition.disk = {.space = space, .free_mib = 38, .fault = fault}}}};
    fixture.answering[2] = true;
    job_run_now(job_find(&fixture.control, &reserve_job));
}

static enum qh_err ask_confirmed(Quadhsm__Request *message)
{
    fixture_begin(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
    fixture_apply();
    job_run_now(job_find(&fixture.control, &change_job));
    fixture_apply();
    return (enum qh_err)fixture.answer->error;
}

static enum qh_err create_partition(const char *name)
{
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_PARTITION_CREATE);

    message->partition_create->name = wire_string(name);
    return ask_confirmed(message);
}

static enum qh_err revoke_client(void)
{
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_CLIENT_REVOKE);

    message->client_revoke->name = wire_string("user");
    return ask_confirmed(message);
}

START_TEST(growth_ends_when_space_is_short_and_a_revocation_never_does)
{
    set_peer(DISK_SPACE_LOW, DISK_FAULT_NONE);
    ck_assert_int_eq(create_partition("third"), QH_OK);
    set_peer((enum disk_space)_i, DISK_FAULT_NONE);
    ck_assert_int_eq(create_partition("fourth"), QH_ELIMIT);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "61 MiB of free space, and beta has 38"));
    ck_assert_int_eq(revoke_client(), QH_OK);
}
END_TEST

START_TEST(the_fault_of_a_needed_peer_is_named)
{
    set_peer(DISK_SPACE_RESERVE, DISK_FAULT_INODES);
    ck_assert_int_eq(revoke_client(), QH_EBUSY);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "beta stores no changes, because its file "
                                                         "system has no free inodes"));
}
END_TEST

/* The partition allows three tries. */
START_TEST(wrong_pins_stay_limited_when_they_can_no_longer_be_counted)
{
    uint64_t revision;

    fixture_init_role(HSM_ROLE_CO, "right");
    set_peer(DISK_SPACE_RESERVE, DISK_FAULT_NONE);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    while (reserve_take_upkeep(&fixture.node, 0)) {
    }
    fixture.control.reserve.spent_size[RESERVE_PROGRAMS] = RESERVE_ACCOUNT_SIZE;
    revision = store_revision(fixture.store);
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_ENOQUORUM);
        ck_assert_int_eq(fixture.answer->reason, DETAIL_REASON_PIN_WRONG);
    }
    ck_assert_int_ne(fixture_log_in(USER, HSM_ROLE_CO, "right"), QH_OK);
    ck_assert_uint_eq(store_revision(fixture.store), revision);
}
END_TEST

static unsigned take_barriers(uint8_t client, const char *address)
{
    struct caller caller = {.node = &fixture.node, .address = address};
    struct request request = {.node = &fixture.node, .caller = &caller};
    unsigned count = 0;

    memset(request.fingerprint, (uint8_t)~client, sizeof request.fingerprint);
    while (reserve_take_barrier(&request)) {
        count++;
    }
    return count;
}

START_TEST(programs_leave_barriers_for_other_connections_and_for_officers)
{
    const unsigned all = RESERVE_ACCOUNT_SIZE / RESERVE_BARRIER_SIZE;

    set_peer(DISK_SPACE_RESERVE, DISK_FAULT_NONE);
    ck_assert_uint_eq(take_barriers(USER, "192.0.2.1:1"), RESERVE_CONNECTION_BARRIERS);
    ck_assert_uint_eq(take_barriers(USER, "192.0.2.1:1"), 0);
    ck_assert_uint_eq(take_barriers(USER, NULL), all - RESERVE_CONNECTION_BARRIERS);
    ck_assert_uint_eq(take_barriers(USER, "192.0.2.1:2"), 0);
    ck_assert_uint_eq(take_barriers(ADMIN, NULL), all);
    ck_assert_int_eq(revoke_client(), QH_OK);
    ck_assert_uint_gt(take_barriers(ADMIN, NULL), 0);

    set_peer(DISK_SPACE_SHORT, DISK_FAULT_NONE);
    set_peer(DISK_SPACE_RESERVE, DISK_FAULT_NONE);
    ck_assert_uint_eq(take_barriers(USER, "192.0.2.1:1"), RESERVE_CONNECTION_BARRIERS);
}
END_TEST

static void setup(void)
{
    fixture_setup();
    fixture_write_format(FORMAT_CURRENT);
    (void)fixture_add_job(&reserve_job);
}

TEST_MAIN()
{
    Suite *suite = suite_create("reserve");
    TCase *tcase = tcase_create("reserve");

    tcase_set_timeout(tcase, 60.0);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_loop_test(tcase, growth_ends_when_space_is_short_and_a_revocation_never_does,
                        DISK_SPACE_SHORT, DISK_SPACE_COUNT);
    tcase_add_test(tcase, the_fault_of_a_needed_peer_is_named);
    tcase_add_test(tcase, wrong_pins_stay_limited_when_they_can_no_longer_be_counted);
    tcase_add_test(tcase, programs_leave_barriers_for_other_connections_and_for_officers);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
