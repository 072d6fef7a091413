/* Tests how the hosts of a deploy file are added to a client.yaml. */
#include "base/text.h"
#include "cli/deploy/endpoints.h"
#include "config/client_config.h"
#include "cli/term/scoped.h"
#include "tests/lib/test.h"

#define FILES "ca: a # mine\ncertificate: b\nkey: c\n"

static const struct deploy_config config = {.client_port = 1,
                                            .host_count = 3,
                                            .hosts = {{.address = "r", .kind = NODE_KIND_REPLICA},
                                                      {.address = "w", .kind = NODE_KIND_WITNESS},
                                                      {.address = "::1", .kind = NODE_KIND_HSM}}};

static const struct {
    const char *before, *after;
    enum qh_err err;
} rows[] = {
    {"endpoints:\n  - r:2\n" FILES, "endpoints:\n  - \"[::1]:1\"\n  - \"r:1\"\n  - r:2\n" FILES,
     QH_OK},
    {FILES "endpoints: # [a]\n- r:1", FILES "endpoints: # [a]\n- \"[::1]:1\"\n- r:1", QH_OK},
    {FILES "endpoints: ['r:1']", FILES "endpoints: [\"[::1]:1\", 'r:1']", QH_OK},
    {FILES "endpoints: ['r:1', '[::1]:1']", NULL, QH_OK},
    {FILES "'endpoints': ['r:1']", NULL, QH_ECONFIG},
    {"", NULL, QH_ECONFIG},
};

START_TEST(add_inserts_the_serving_hosts_and_keeps_the_text)
{
    MEMORY_SCOPED char *after = NULL;

    ck_assert_int_eq(deploy_endpoints_add(&config, rows[_i].before, &after), rows[_i].err);
    ck_assert_pstr_eq(after, rows[_i].after);
}
END_TEST

START_TEST(add_gives_the_last_place_to_a_voter)
{
    char before[1024] = FILES "endpoints:\n";
    MEMORY_SCOPED char *after = NULL;

    for (unsigned i = 1; i < CLIENT_CONFIG_ENDPOINTS_MAX; i++) {
        ck_assert(text_append(before, sizeof before, "- old:%u\n", i));
    }
    ck_assert_int_eq(deploy_endpoints_add(&config, before, &after), QH_OK);
    ck_assert(text_contains(text_bytes(after), "endpoints:\n- \"[::1]:1\"\n- old:1\n"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_endpoints");
    TCase *tcase = tcase_create("deploy_endpoints");

    tcase_add_loop_test(tcase, add_inserts_the_serving_hosts_and_keeps_the_text, 0,
                        (int)(sizeof rows / sizeof rows[0]));
    tcase_add_test(tcase, add_gives_the_last_place_to_a_voter);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
