/* Tests the comparison of hosts. */
#include "base/host.h"

#include "tests/lib/test.h"

static const struct {
    const char *left, *right;
    bool equal;
} pairs[] = {
    {"hsm-a.example", "HSM-A.Example", true},
    {"hsm-a.example", "hsm-a.example.", true},
    {"hsm-a.example", "hsm-b.example", false},
    {"hsm-a.example", "hsm-a.example.org", false},
    {"hsm_a", "hsm-a", false},
    {"", ".", false},
    {"10.0.0.1", "10.0.0.1", true},
    {"10.0.0.1", "10.0.0.10", false},
    {"2001:db8::1", "2001:DB8:0:0::0001", true},
    {"2001:db8::1", "2001:db8::2", false},
    {"fe80::1%eth0", "FE80::0:1%eth0", true},
    {"fe80::1%eth0", "fe80::1%ETH0", false},
    {"fe80::1%eth0", "fe80::1", false},
    {"::1", "localhost", false},
};

START_TEST(spellings_of_one_host_are_equal_and_others_are_not)
{
    ck_assert(host_equal(pairs[_i].left, pairs[_i].right) == pairs[_i].equal);
    ck_assert(host_equal(pairs[_i].right, pairs[_i].left) == pairs[_i].equal);
}
END_TEST

START_TEST(all_spellings_of_a_numeric_address_are_aliases)
{
    static const char *const same[] = {"10.0.0.3",    "::ffff:10.0.0.3", "::FFFF:a00:3", "10.3",
                                       "012.0.0.0x3", "0xa000003",       "10.0.0.3."};
    static const char *const others[] = {
        "10.0.0.30", "::10.0.0.3", "10.0.0.259", "266.0.0.3", "10.0.0.3.example", "10.0.0.3.0", ""};

    for (size_t i = 0; i < sizeof same / sizeof *same; i++) {
        ck_assert_msg(host_is_alias("10.0.0.3", same[i]), "%s", same[i]);
        ck_assert_msg(!host_is_alias("10.0.0.3", others[i]), "%s", others[i]);
    }
    ck_assert(host_is_alias("fe80::1%eth0", "fe80::1%2"));
    ck_assert(host_is_alias("hsm.example", "HSM.example."));
    ck_assert(!host_is_alias("", ""));
}
END_TEST

START_TEST(addresses_are_no_names)
{
    ck_assert(host_is_name("1a.example"));
    ck_assert(!host_is_name(""));
    ck_assert(!host_is_name("10.0.0.1"));
    ck_assert(!host_is_name("fe80::1%eth0"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("host");
    TCase *tcase = tcase_create("host");

    tcase_add_loop_test(tcase, spellings_of_one_host_are_equal_and_others_are_not, 0,
                        sizeof pairs / sizeof *pairs);
    tcase_add_test(tcase, addresses_are_no_names);
    tcase_add_test(tcase, all_spellings_of_a_numeric_address_are_aliases);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
