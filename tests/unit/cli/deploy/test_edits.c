/* Tests which configurations `quadhsm deploy apply` may replace. */
#include <string.h>

#include "cli/deploy/edits/edits.h"
#include "tests/lib/test.h"

#define BODY "node: a\ndata: /var/lib/quadhsm\ncontrol: /run/quadhsm/control.sock\n"
#define HEAD DEPLOY_NODE_MARK "\n" BODY
#define KEY "unlock:\n  method: file\n  file: " DEPLOY_UNLOCK_FILE "\n"
#define OTHER_KEY "unlock: {method: file, file: /mnt/k}\n"
#define NEAR HEAD KEY "timing: region\n"
#define FAR HEAD KEY "timing: cross-region\n"
#define METRICS "metrics:\n  listen: 10.0.0.1:7602\n"
#define AUDIT "audit: {syslog: true}\n"

static const struct deploy_host node = {.names_unlock = true};

static const struct {
    const char *present, *applied, *wanted;
    enum deploy_seen_config config;
    bool other_unlock;
    const char *changes;
} rows[] = {
    {NULL, NULL, NEAR, SEEN_CONFIG_NONE, false, ""},
    {NEAR, NULL, NEAR, SEEN_CONFIG_SAME, false, ""},
    {HEAD "# mine\n'timing': \"region\"\n" KEY, NEAR, NEAR, SEEN_CONFIG_SAME, false, ""},
    {NEAR "role: replica\n", NULL, NEAR "role: hsm\n", SEEN_CONFIG_SAME, false, ""},
    {NEAR, NEAR, FAR, SEEN_CONFIG_OLD, false, "timing: region -> cross-region\n"},
    {NEAR, NULL, FAR, SEEN_CONFIG_OLD, false, "timing: region -> cross-region\n"},
    {FAR, NEAR, NEAR, SEEN_CONFIG_FOREIGN, false, "timing is cross-region there, and region by"},
    {NEAR METRICS, NULL, FAR, SEEN_CONFIG_FOREIGN, false, "metrics.listen is 10.0.0.1:7602 there"},
    {NEAR METRICS, NEAR, NEAR METRICS, SEEN_CONFIG_OLD, false, "no setting changes"},
    {NEAR METRICS, NEAR METRICS, NEAR, SEEN_CONFIG_OLD, false,
     "metrics.listen: 10.0.0.1:7602 -> not"},
    {HEAD OTHER_KEY, NULL, HEAD KEY, SEEN_CONFIG_FOREIGN, false, "unlock.file is /mnt/k there"},
    {HEAD KEY, NULL, HEAD OTHER_KEY, SEEN_CONFIG_SAME, true, ""},
    {BODY KEY, HEAD KEY, HEAD OTHER_KEY, SEEN_CONFIG_FOREIGN, false, "unlock.file is /etc"},
    {BODY KEY, NULL, HEAD KEY, SEEN_CONFIG_SAME, false, ""},
    {NEAR AUDIT, NEAR AUDIT, NEAR, SEEN_CONFIG_SAME, false, ""},
    {NEAR AUDIT, NEAR AUDIT, NEAR "audit: {syslog: yes}", SEEN_CONFIG_SAME, false, ""},
    {NEAR AUDIT, NEAR AUDIT, NEAR "audit: {syslog: no}", SEEN_CONFIG_OLD, false,
     "audit.syslog: true -> false"},
    {HEAD "[", HEAD, HEAD, SEEN_CONFIG_FOREIGN, false, "it cannot be read as YAML"},
};

START_TEST(only_a_file_without_edits_of_its_own_is_replaced)
{
    struct deploy_edits edits;

    deploy_edits_judge(&node, rows[_i].present, rows[_i].applied, rows[_i].wanted, true, &edits);
    ck_assert_int_eq(edits.config, rows[_i].config);
    ck_assert(edits.other_unlock == rows[_i].other_unlock);
    ck_assert_msg(strncmp(edits.changes, rows[_i].changes, strlen(rows[_i].changes)) == 0, "%s",
                  edits.changes);
    ck_assert((edits.changes[0] == '\0') == (rows[_i].changes[0] == '\0'));
}
END_TEST

START_TEST(a_node_is_adopted_only_if_it_would_still_unlock)
{
    static const char *const files[] = {BODY OTHER_KEY, BODY "unlock: {method: passphrase}",
                                        BODY "unlock: {method: file, file: '/${K}'}",
                                        BODY KEY "state: /s", "node: a\ndata: /d\n" KEY};
    struct deploy_host host = node;
    struct deploy_edits edits;

    host.adopted = true;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        deploy_edits_judge(&host, files[i], NULL, HEAD KEY, true, &edits);
        ck_assert_int_eq(edits.config, i == 0 ? SEEN_CONFIG_OLD : SEEN_CONFIG_FOREIGN);
        ck_assert(i == 0 ? edits.other_unlock && strcmp(edits.unlock.file, "/mnt/k") == 0
                         : edits.obstacle != NULL);
    }
}
END_TEST

START_TEST(a_node_without_listen_keeps_its_one_address)
{
    static const char had[] = HEAD "peer: {listen: '10.0.0.1:1', advertise: 'a:1'}";
    const struct deploy_host host = {.address = "a", .listens_anywhere = true};
    struct deploy_edits edits;

    deploy_edits_judge(&host, had, had, HEAD "peer: {listen: '[::]:1', advertise: 'a:1'}", true,
                       &edits);
    ck_assert_int_eq(edits.config, SEEN_CONFIG_SAME);
    ck_assert_str_eq(edits.kept.list, "peer.listen: 10.0.0.1:1");
}
END_TEST

/* The release wrote allow_group also where the deploy file lacked it. */
START_TEST(a_gateway_loses_only_what_permits_something)
{
    static const char had[] =
        DEPLOY_NODE_MARK "\nkubernetes: {allow_group: false}\n"
                         "transit: {allow_deletion: true}\nkmip: {connections: 20}\nxks: "
                         "{client_authority: /a, client_names: [n]}";
    const struct deploy_host host = {.is_gateway = true};
    struct deploy_edits edits;

    deploy_edits_judge(&host, had, had, "{kubernetes: {}, transit: {}, xks: {}}", true, &edits);
    ck_assert_str_eq(edits.changes,
                     "transit.allow_deletion: true -> false\nkmip.connections: 20 -> not set\n");
    ck_assert_str_eq(edits.kept.list, "xks.client_authority: /a, xks.client_names: [...]");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("edits");
    TCase *tcase = tcase_create("edits");

    tcase_add_loop_test(tcase, only_a_file_without_edits_of_its_own_is_replaced, 0,
                        (int)(sizeof rows / sizeof rows[0]));
    tcase_add_test(tcase, a_node_is_adopted_only_if_it_would_still_unlock);
    tcase_add_test(tcase, a_node_without_listen_keeps_its_one_address);
    tcase_add_test(tcase, a_gateway_loses_only_what_permits_something);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
