/* Tests the reasons of errors from nodes of this and of older versions. */
#include "wire/detail.h"

#include "base/explain.h"
#include "tests/lib/test.h"

/* Numbers and names are released interfaces, and the details begin like those of released nodes. */
static const struct {
    uint32_t number;
    enum qh_err error;
    const char *name, *detail;
} released[] = {
    {1, QH_EBUSY, "", "the node has too much to do"},
    {2, QH_ENOQUORUM, "pin_wrong", "the PIN is wrong, which no majority can record now"},
    {3, QH_ENOQUORUM, "credential_unknown",
     "this node does not know the credential, and has no leader"},
    {4, QH_EPIN, "credential_ended", "the credential has expired: the partition officer adds"},
    {4, QH_EPIN, "credential_ended", "the credential's partition is deleted: see"},
    {5, QH_ESTALE, "disk_stalled", "the disk of this node has stalled: ask another one"},
    {6, QH_ENOTFOUND, "partition_denied", "there is no such partition for this client"},
    {7, QH_ENOTFOUND, "partition_gone", "there is no such partition any more"},
    {8, QH_EBUSY, "partition_restoring", "the partition's keys are still being restored: try"},
    {9, QH_ENOTFOUND, "name_absent", "no key has the name data: if it was destroyed"},
    {10, QH_ELIMIT, "object_too_large", "an object has at most 65536 bytes"},
    {11, QH_EEXIST, "key_present",
     "the same key is there already: undelete others by their objects from `quadhsm key deleted`"},
    {12, QH_EEXIST, "object_present",
     "the key is there already, for example from a backup: remove its destroyed copy with `quadhsm "
     "key purge`"},
    {13, QH_EREFUSED, "node_removed", "the cluster has removed this node"},
    {13, QH_EREFUSED, "node_removed", "the cluster was recovered without this node"},
    {14, QH_EREFUSED, "node_running", "the node is running: stop it first"},
    {15, QH_EREFUSED, "quorum_at_risk",
     "the other nodes that answer are not a majority without it"},
    {16, QH_EEXIST, "share_repeated", "this share was given before: take another one"},
    {17, QH_EUNSUPPORTED, "upgrade_needed", "all nodes must run the new version before users"},
    {18, QH_ESYSTEM, "self_test_failed", "this node has failed the self-test of aes"},
    {19, QH_EPERM, "client", "only for clients that are enrolled as administrators"},
};
#define RELEASED ((int)(sizeof released / sizeof released[0]))

START_TEST(an_older_node_is_understood_by_its_phrase)
{
    enum detail_reason reason = detail_reason_of(released[_i].error, 0, released[_i].detail);

    ck_assert_uint_eq(reason, released[_i].number);
    ck_assert_str_eq(detail_reason_name(reason), released[_i].name);
    ck_assert_uint_eq(detail_reason_named(released[_i].name), reason);
}
END_TEST

START_TEST(the_detail_does_not_count_beside_a_reason)
{
    uint32_t error = released[_i].error;
    const char *detail = released[_i].detail;

    ck_assert_uint_eq(detail_reason_of(error, released[_i].number, "other words"),
                      released[_i].number);
    ck_assert_uint_eq(detail_reason_of(error, DETAIL_REASON_NONE, detail), DETAIL_REASON_NONE);
    ck_assert_uint_eq(detail_reason_of(error, DETAIL_REASON_COUNT, detail), DETAIL_REASON_NONE);
    ck_assert_uint_eq(detail_reason_of(error, UINT32_MAX, detail), DETAIL_REASON_NONE);
    ck_assert_uint_eq(detail_reason_of(QH_OK, 0, detail), DETAIL_REASON_NONE);
}
END_TEST

START_TEST(a_reason_counts_only_with_its_error)
{
    ck_assert_uint_eq(detail_reason_of(QH_EBUSY, 0, DETAIL_PIN_WRONG), DETAIL_REASON_NONE);
    ck_assert_uint_eq(detail_reason_of(QH_EBUSY, DETAIL_REASON_PIN_WRONG, ""), DETAIL_REASON_NONE);
}
END_TEST

START_TEST(a_mark_does_not_pass_to_the_next_detail)
{
    const char *detail = detail_mark(DETAIL_REASON_CLIENT, explain_text("this client"));

    ck_assert_uint_eq(detail_marked_reason(detail), DETAIL_REASON_CLIENT);
    detail = explain_text("%s is the label of another key", "this client");
    ck_assert_uint_eq(detail_marked_reason(detail), DETAIL_REASON_NONE);
    ck_assert_uint_eq(detail_marked_reason(""), DETAIL_REASON_NONE);
    ck_assert_uint_eq(detail_marked_reason(NULL), DETAIL_REASON_NONE);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("detail");
    TCase *tcase = tcase_create("detail");

    tcase_add_loop_test(tcase, an_older_node_is_understood_by_its_phrase, 0, RELEASED);
    tcase_add_loop_test(tcase, the_detail_does_not_count_beside_a_reason, 0, RELEASED);
    tcase_add_test(tcase, a_reason_counts_only_with_its_error);
    tcase_add_test(tcase, a_mark_does_not_pass_to_the_next_detail);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
