/* Tests the limits and the merging of lists of stolen hosts. */
#include "hsm/reseal/stolen.h"

#include <stdio.h>

#include "tests/lib/test.h"
#include "wire/frame.h"

static struct stolen_list list;

static void setup(void)
{
    list.count = 0;
}

static struct stolen_host host_of(unsigned number, uint64_t since_unix_s, bool forgiven)
{
    struct stolen_host host = {.since_unix_s = since_unix_s, .forgiven = forgiven};

    (void)snprintf(host.name, sizeof host.name, "node-%u", number);
    return host;
}

static enum qh_err merge(struct stolen_host host)
{
    return stolen_merge(&list, &host);
}

START_TEST(a_full_list_drops_only_forgiven_hosts)
{
    for (unsigned i = 0; i < STOLEN_HOSTS_MAX; i++) {
        ck_assert_int_eq(merge(host_of(i, 1, false)), QH_OK);
    }
    ck_assert_int_eq(merge(host_of(100, 1, false)), QH_ELIMIT);
    ck_assert_int_eq(merge(host_of(7, 1, true)), QH_OK);
    ck_assert_int_eq(merge(host_of(100, 1, false)), QH_OK);
    ck_assert_ptr_null(stolen_named(&list, "node-7", false));
    ck_assert_ptr_nonnull(stolen_find(&list, "node-100", "", 0));
}
END_TEST

/* The bits of _i give two entries a time of 1 or 2, and make them forgiven or not. */
START_TEST(two_copies_merge_alike_in_both_orders)
{
    struct stolen_host one = host_of(0, 1u + ((unsigned)_i & 1u), (_i & 2) != 0);
    struct stolen_host two = host_of(0, (_i & 4) != 0 ? 2 : 1, (_i & 8) != 0);
    const struct stolen_host *later = one.since_unix_s > two.since_unix_s ? &one : &two;
    bool forgiven =
        one.since_unix_s == two.since_unix_s ? one.forgiven || two.forgiven : later->forgiven;

    for (unsigned order = 0; order < 2; order++) {
        list.count = 0;
        ck_assert_int_eq(merge(order == 0 ? one : two), QH_OK);
        ck_assert_int_eq(merge(order == 0 ? two : one), QH_OK);
        ck_assert_uint_eq(list.hosts[0].since_unix_s, later->since_unix_s);
        ck_assert((stolen_find(&list, "node-0", "", 0) == NULL) == forgiven);
    }
}
END_TEST

START_TEST(a_whole_host_takes_the_place_of_its_ports)
{
    struct stolen_host host = host_of(0, 1, false);

    for (uint16_t port = 1; port <= STOLEN_ADDRESSES_MAX; port++) {
        ck_assert_int_eq(stolen_add_address(&host, "10.0.0.3", port), QH_OK);
    }
    ck_assert_int_eq(stolen_add_address(&host, "10.0.0.3", 99), QH_ELIMIT);
    ck_assert_int_eq(merge(host), QH_OK);
    ck_assert_ptr_null(stolen_find(&list, "other", "10.0.0.3", 99));
    ck_assert_int_eq(stolen_add_address(&host, "::ffff:10.0.0.3", 0), QH_OK);
    ck_assert_int_eq(merge(host), QH_OK);
    ck_assert_uint_eq(list.hosts[0].address_count, 1);
    ck_assert_ptr_nonnull(stolen_find(&list, "other", "10.0.0.3", 99));
    ck_assert_int_eq(stolen_add_address(&host, "a b", 0), QH_EINVAL);
}
END_TEST

START_TEST(a_gateway_does_not_ban_the_node_of_its_name)
{
    struct stolen_host host = host_of(0, 1, false);

    host.gateway = true;
    ck_assert_int_eq(stolen_add_address(&host, "gate.example", 0), QH_OK);
    ck_assert_int_eq(merge(host), QH_OK);
    ck_assert_ptr_null(stolen_find(&list, "node-0", "", 0));
    ck_assert_ptr_nonnull(stolen_find(&list, "", "GATE.example.", 7601));
}
END_TEST

/* The longest addresses fit for all hosts if each has three, and not if each has four. */
START_TEST(a_list_is_written_only_if_it_fits_into_a_record)
{
    MESSAGE_SCOPED Quadhsm__StolenHosts *message = NULL;
    char name[STOLEN_HOST_ROOM];

    for (unsigned i = 0; i < STOLEN_HOSTS_MAX; i++) {
        struct stolen_host host = host_of(i, 1, false);

        for (int k = 0; k < _i; k++) {
            (void)snprintf(name, sizeof name, "h%0254d", k);
            ck_assert_int_eq(stolen_add_address(&host, name, 0), QH_OK);
        }
        ck_assert_int_eq(merge(host), QH_OK);
    }
    ck_assert_int_eq(stolen_write(&list, &message), _i == 3 ? QH_OK : QH_ELIMIT);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("stolen");
    TCase *tcase = tcase_create("stolen");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, a_full_list_drops_only_forgiven_hosts);
    tcase_add_loop_test(tcase, two_copies_merge_alike_in_both_orders, 0, 16);
    tcase_add_test(tcase, a_whole_host_takes_the_place_of_its_ports);
    tcase_add_test(tcase, a_gateway_does_not_ban_the_node_of_its_name);
    tcase_add_loop_test(tcase, a_list_is_written_only_if_it_fits_into_a_record, 3, 5);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
