/* Tests the addresses in the configuration that deploy writes for a host. */
#include "cli/deploy/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/node_config.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/name_server.h"

static const struct {
    const char *keys, *resolved, *listen, *advertise;
} hosts[] = {
    {"address: a.test", "192.0.2.1", "0.0.0.0", "a.test"},
    {"address: a.test", "192.0.2.1 2001:db8::1", "::", "a.test"},
    {"address: a.test", "127.0.1.1", "::", "a.test"},
    {"address: a.test", "", "::", "a.test"},
    {"address: a.test.", "192.0.2.1", "0.0.0.0", "a.test."},
    {"address: a.test, listen: 10.0.0.1", "192.0.2.1", "10.0.0.1", "a.test"},
    {"address: a.test, listen: \"::\"", "192.0.2.1", "::", "a.test"},
    {"address: 10.0.0.1", "", "10.0.0.1", "10.0.0.1"},
};

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){(const uint8_t *)text, strlen(text)};
}

START_TEST(a_host_advertises_its_name_and_does_not_listen_on_it)
{
    struct deploy_config *config;
    struct node_config *node;
    char *text, *error = NULL;
    char file[256];

    name_server_set("a.test", hosts[_i].resolved);
    (void)snprintf(file, sizeof file,
                   "cluster: test\nregions: [east]\nhosts: [{name: a, region: east, %s}]\n",
                   hosts[_i].keys);
    ck_assert_int_eq(deploy_config_parse("/d.yaml", bytes_of(file), &config, &error), QH_OK);
    deploy_listen_choose(config);
    ck_assert_int_eq(deploy_config_node(config, &config->hosts[0], &config->hosts[0].unlock, &text),
                     QH_OK);
    ck_assert_int_eq(node_config_parse("n.yaml", bytes_of(text), 1, &node, &error), QH_OK);
    ck_assert_str_eq(node->client_listen.host, hosts[_i].listen);
    ck_assert_str_eq(node->peer_listen.host, hosts[_i].listen);
    ck_assert_str_eq(node->client_advertise.host, hosts[_i].advertise);
    ck_assert_str_eq(node->peer_advertise.host, hosts[_i].advertise);
    node_config_free(node);
    free(text);
    deploy_config_free(config);
}
END_TEST

START_TEST(two_spellings_of_a_name_are_one_machine)
{
    static const char file[] = "cluster: test\nregions: [east]\nhosts:\n"
                               "- {name: a, region: east, address: a.test}\n"
                               "- {name: b, region: east, address: A.Test.}\n";
    struct deploy_config *config;
    char *error = NULL;

    ck_assert_int_eq(deploy_config_parse("/d.yaml", bytes_of(file), &config, &error), QH_ECONFIG);
    ck_assert_ptr_nonnull(strstr(error, "is also the address of a"));
    free(error);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("deploy_listen");
    TCase *tcase = tcase_create("listen");

    tcase_add_loop_test(tcase, a_host_advertises_its_name_and_does_not_listen_on_it, 0,
                        sizeof hosts / sizeof *hosts);
    tcase_add_test(tcase, two_spellings_of_a_name_are_one_machine);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
