/* Tests which configurations `quadhsm deploy apply` may replace. */
#include <string.h>

#include "cli/deploy/edits.h"
#include "tests/lib/test.h"

#define BODY "node: a\ndata: /var/lib/quadhsm\ncontrol: /run/quadhsm/control.sock\n"
#define HEAD DEPLOY_NODE_MARK "\n" BODY
#define KEY "unlock:\n  method: file\n  file: " DEPLOY_UNLOCK_FILE "\n"
#define OTHER_KEY "unlock: {method: file, file: /mnt/k}\n"
#define NEAR HEAD KEY "timing: region\n"
#define FAR HEAD KEY "timing: cross-region\n"
#define METRICS "metrics:\n  listen: 10.0.0.1:7602\n"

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
    {HEAD "[", HEAD, HEAD, SEEN_CONFIG_FOREIGN, false, "it cannot be read as YAML"},
};

START_TEST(only_a_file_without_edits_of_its_own_is_replaced)
{
    struct deploy_edits edits;

    deploy_edits_judge(rows[_i].present, rows[_i].applied, rows[_i].wanted, true, &edits);
    ck_assert_int_eq(edits.config, rows[_i].config);
    ck_assert(edits.other_unlock == rows[_i].other_unlock);
    ck_assert_msg(strncmp(edits.changes, rows[_i].changes, strlen(rows[_i].changes)) == 0, "%s",
                  edits.changes);
    ck_assert((edits.changes[0] == '\0') == (rows[_i].changes[0] == '\0'));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("edits");
    TCase *tcase = tcase_create("edits");

    tcase_add_loop_test(tcase, only_a_file_without_edits_of_its_own_is_replaced, 0,
                        (int)(sizeof rows / sizeof rows[0]));
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
