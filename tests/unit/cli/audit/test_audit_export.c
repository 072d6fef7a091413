/* Tests the verdict on an export: parts of several exports do not make a whole one, and missing
 * uses of keys have a true reason. */
#include <unistd.h>

#include "cli/audit/file.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/audit_cluster.h"
#include "wire/frame.h"

enum { ALPHA, BETA };

static void export_to(const char *path)
{
    ck_assert_msg(SERVED_RUN("export", path) == EXIT_DONE, "%s", served.said);
}

static void assert_refused(const char *path, const char *message, bool damaged)
{
    ck_assert_msg(SERVED_VERIFY(path) == EXIT_FAILED, "%s", served.printed);
    ck_assert_str_eq(served.printed, "");
    assert_has(served.said, message);
    ck_assert_msg((strstr(served.said, "damaged") != NULL) == damaged, "%s", served.said);
}

/* ---- putting files together ---- */

static void (*edit)(Quadhsm__AuditBlock *block); /* changes the blocks that are copied, or NULL */
static FILE *mixed;

static int copy_block(void *data, const Quadhsm__AuditBlock *block)
{
    Quadhsm__AuditBlock copy = *block;
    struct buffer frame;

    if (strcmp(block->node, data) == 0) {
        if (edit != NULL) {
            edit(&copy);
        }
        ck_assert_int_eq(wire_pack(&copy.base, &frame), QH_OK);
        ck_assert_uint_eq(fwrite(frame.base, 1, frame.size, mixed), frame.size);
        wire_frame_free(&frame);
    }
    return EXIT_DONE;
}

/* Write the file "mixed". The arguments are pairs of a file and a node, which is "" for the trail.
 */
#define MIX(...) mix((const char *const[]){__VA_ARGS__, NULL})
static void mix(const char *const *parts)
{
    const struct output output = {.out = stdout, .err = stderr};

    mixed = fopen("mixed", "w");
    ck_assert_int_ge(fputs(AUDIT_FILE_MAGIC, mixed), 0);
    for (; parts[0] != NULL; parts += 2) {
        FILE *from = fopen(parts[0], "r");

        ck_assert_int_eq(
            audit_file_read(from, parts[0], &output, copy_block, wire_borrow(parts[1])), EXIT_DONE);
        ck_assert_int_eq(fclose(from), 0);
    }
    ck_assert_int_eq(fclose(mixed), 0);
}

/* Only uses without an anchor lie between the two exports. */
static void export_twice(void)
{
    served_use(ALPHA, 1, "");
    served_use(BETA, 1, "");
    export_to("first");
    served_use(ALPHA, 20, "");
    export_to("second");
}

START_TEST(the_parts_of_one_export_are_whole_with_any_clocks)
{
    served.older = _i == 1;
    served.nodes[ALPHA].clock_ms = 3600000;
    served.trail.clock_ms = 7200000;
    export_twice();
    MIX("second", "", "second", "beta", "second", "alpha");
    ck_assert_int_eq(SERVED_VERIFY("mixed"), EXIT_DONE);
    assert_has(served.printed, "node alpha: events 1 to 21, up to 2027-01-15 09:00:00 UTC");
    assert_has(served.printed, "node beta: events 1 to 1, up to 2027-01-15 08:00:00 UTC");
    assert_has(served.printed, served.older ? "whole: events 1 to 2, up to 2027-01-15 08:00:00"
                                            : "whole: events 1 to 2, up to 2027-01-15 10:00:00");
    ck_assert((strstr(served.printed, "does not prove") != NULL) == served.older);
}
END_TEST

START_TEST(uses_of_another_export_are_refused)
{
    export_twice();
    MIX("second", "", "first", "alpha", "second", "beta");
    assert_refused("mixed", "node alpha: they come from another export", true);
    MIX("first", "", "first", "alpha", "second", "beta");
    assert_refused("mixed", "node beta: they come from another export", true);
}
END_TEST

START_TEST(uses_of_an_older_version_do_not_fit_a_new_export)
{
    served.older = true;
    export_twice();
    served.older = false;
    export_to("third");
    MIX("third", "", "second", "alpha", "third", "beta");
    assert_refused("mixed", "node alpha: they come from another export", true);
}
END_TEST

static void strip_members(Quadhsm__AuditBlock *block)
{
    block->n_members = 0;
    block->members_signature.len = 0;
}

static void strip_all(Quadhsm__AuditBlock *block)
{
    strip_members(block);
    block->number = block->node[0] != '\0' ? 0 : block->number;
}

static void strip_beta(Quadhsm__AuditBlock *block)
{
    block->n_members = block->n_members > 0 ? 1 : 0;
}

START_TEST(members_and_marks_cannot_be_edited_away)
{
    export_twice();
    edit = strip_members;
    MIX("second", "", "first", "alpha");
    assert_refused("mixed", "they come from another export", true);
    edit = strip_all;
    MIX("second", "", "first", "alpha");
    assert_refused("mixed", "are not signed by this key", true);
    edit = strip_beta;
    MIX("second", "", "second", "alpha");
    assert_refused("mixed", "the list of the cluster's nodes was changed", true);
}
END_TEST

START_TEST(a_node_that_is_left_out_is_missed_without_any_anchor)
{
    export_twice();
    MIX("second", "", "second", "alpha");
    assert_refused("mixed", "node beta: all are missing", false);
    MIX("second", "");
    assert_refused("mixed", "node alpha: all are missing", false);
    assert_has(served.said, "node beta: all are missing");
    ck_assert_int_eq(SERVED_VERIFY("mixed", "--without", "alpha"), EXIT_FAILED);
}
END_TEST

START_TEST(a_node_has_only_one_part)
{
    served.older = _i == 1;
    export_twice();
    MIX("second", "", "second", "alpha", "second", "beta", "second", "alpha");
    assert_refused("mixed", "node alpha: the file has them twice", true);
    served_wipe(ALPHA);
    served_use(ALPHA, 1, "");
    export_to("third");
    MIX("third", "", "third", "alpha", "second", "alpha", "third", "beta");
    assert_refused("mixed", "node alpha: the file has them twice", true);
}
END_TEST

START_TEST(the_log_of_a_lost_disk_does_not_pass_for_the_new_one)
{
    export_twice();
    served_wipe(ALPHA);
    served_use(ALPHA, 1, "");
    export_to("third");
    MIX("third", "", "second", "alpha", "third", "beta");
    assert_refused("mixed", "node alpha: they come from another export", true);
}
END_TEST

START_TEST(uses_of_another_cluster_are_refused)
{
    served.older = _i == 1;
    export_twice();
    served.cluster[0]++;
    export_to("other");
    MIX("second", "", "other", "alpha", "second", "beta");
    assert_refused("mixed", "belong to another cluster", true);
}
END_TEST

START_TEST(older_uses_without_a_mark_are_found_by_their_time)
{
    served.older = true;
    export_twice();
    served_change(ALPHA, "login", "");
    export_to("third");
    MIX("third", "", "first", "alpha", "third", "beta");
    assert_refused("mixed", "node alpha: the newest may be missing", false);
}
END_TEST

/* ---- why uses are missing ---- */

static void remove_beta(void)
{
    served.nodes[BETA].removed = true;
    served_change(ALPHA, "node_remove", "node=\"beta\"");
}

static void replace_beta(void)
{
    served_change(ALPHA, "node_replace", "node=\"beta\", lifetime_s=60");
    served_wipe(BETA);
    served_use(BETA, 1, "");
    served_anchor(BETA);
}

static void restore(void)
{
    served_wipe(BETA);
    served_change(ALPHA, "cluster_restore", "");
}

static void wipe_beta(void)
{
    served_change(ALPHA, "node_remove", "node=\"beta2\"");
    served_wipe(BETA);
}

static void stop_beta(void)
{
    served.nodes[BETA].error = QH_ECONN;
}

static void recover(void)
{
    served.nodes[BETA].removed = true;
    served_change(ALPHA, "cluster_recover", "");
}

static void forget_beta(void)
{
    served.nodes[BETA].removed = true;
}

static void stop_older_beta(void)
{
    served.older = true;
    stop_beta();
}

static const struct {
    void (*happen)(void);
    const char *reason, *remedy;
} losses[] = {
    {remove_beta, "the node was removed (event 4)", "only an earlier export"},
    {replace_beta, "the node was replaced (event 4)", "only an earlier export"},
    {restore, "the cluster was restored from a backup", "only an earlier export"},
    {wipe_beta, "it lost its disk", "only an earlier export"},
    {stop_beta, "the node did not answer during the export", "again while the node runs"},
    {recover, "was recovered without the node (event 4)", "only an earlier export"},
    {forget_beta, "the node is no longer in the cluster", "only an earlier export"},
    {stop_older_beta, "the node was lost or did not answer", "if the node still exists"},
};

START_TEST(missing_uses_have_a_reason_and_a_remedy)
{
    served_use(BETA, 5, "");
    served_anchor(BETA);
    losses[_i].happen();
    export_to("file");
    assert_has(served.said, losses[_i].reason);
    assert_has(served.said, "--without beta");

    assert_refused("file", losses[_i].reason, false);
    assert_has(served.said, losses[_i].remedy);
    assert_has(served.said, "--without beta");
    ck_assert_int_eq(SERVED_VERIFY("file", "--without", "alpha"), EXIT_FAILED);
    ck_assert_int_eq(SERVED_VERIFY("file", "--without", "beta"), EXIT_DONE);
    assert_has(served.printed, "except for uses of keys at node beta");
    ck_assert_int_eq(SERVED_VERIFY("file", "--without", "beta", "--json"), EXIT_DONE);
    assert_has(served.printed, "\"without\": [\n    \"beta\"\n  ]");
}
END_TEST

START_TEST(a_restore_without_a_jump_is_told_as_such)
{
    restore();
    export_to("file");
    ck_assert_int_eq(SERVED_VERIFY("file"), EXIT_DONE);
    assert_has(served.printed, "UTC without a jump, so the old cluster may have used the same");
    ck_assert_ptr_null(strstr(served.printed, "numbers jump"));
    ck_assert_int_eq(SERVED_VERIFY("file", "--json"), EXIT_DONE);
    assert_has(served.printed, "\"skipped\": 0");
}
END_TEST

START_TEST(without_does_not_excuse_damage)
{
    served_use(BETA, 5, "");
    served_anchor(BETA);
    served.nodes[BETA].count = 3;
    export_to("file");
    assert_has(served.said, "node beta: events 4 to 5 were cut off");
    ck_assert_int_eq(SERVED_VERIFY("file", "--without", "beta"), EXIT_FAILED);
    assert_has(served.said, "damaged");
}
END_TEST

START_TEST(uses_that_were_dropped_for_space_are_named)
{
    for (unsigned i = 0; i < 3; i++) {
        served_use(ALPHA, 5, "");
        served_anchor(ALPHA);
    }
    served.nodes[ALPHA].oldest = 8;
    export_to("file");
    ck_assert_int_eq(SERVED_VERIFY("file"), EXIT_DONE);
    assert_has(served.printed, "node alpha: events 8 to 15");
    assert_has(served.printed, "dropped the events before 8 to make room");
    assert_has(served.printed, "node beta: none");
}
END_TEST

START_TEST(a_wrong_file_or_key_is_no_damage)
{
    const struct output output = {.out = stdout, .err = stderr};
    struct staged file;

    ck_assert_int_eq(SERVED_RUN("export", "lines", "--since", "2020-01-01"), EXIT_DONE);
    assert_refused("lines", "it is not an audit trail", false);
    assert_refused(".", "Is a directory", false);

    ck_assert_int_eq(outfile_new_begin(&file, &output, "part"), EXIT_DONE);
    ck_assert_int_eq(audit_file_begin(&file, &output), EXIT_DONE);
    ck_assert_int_eq(outfile_new_commit(&file, &output), EXIT_DONE);
    staged_close(&file);
    assert_refused("part", "its export was interrupted", false);

    export_to("file");
    served.key[0] = served.key[0] == '0' ? '1' : '0';
    assert_refused("file", "check that --public-key is the key of this file's cluster", false);
}
END_TEST

START_TEST(only_a_whole_export_on_the_disk_is_recorded)
{
    ck_assert_int_eq(SERVED_RUN("export", "lines", "--since", "2020-01-01"), EXIT_DONE);
    ck_assert_int_ne(SERVED_RUN("export", "lines"), EXIT_DONE); /* the file exists */
    ck_assert_uint_eq(served.exported, 0);
    export_to("file");
    ck_assert_uint_gt(served.exported, 0);
}
END_TEST

START_TEST(no_beginning_of_an_export_is_whole)
{
    FILE *file;

    served_use(ALPHA, 1, "");
    export_to("file");
    file = fopen("file", "r");
    ck_assert_int_eq(fseek(file, 0, SEEK_END), 0);
    for (long size = ftell(file) - 1; size >= 0; size--) {
        ck_assert_int_eq(truncate("file", size), 0);
        ck_assert_int_eq(SERVED_VERIFY("file"), EXIT_FAILED);
    }
    ck_assert_int_eq(fclose(file), 0);
}
END_TEST

static Suite *make_suite(void)
{
    Suite *suite = suite_create("audit_export");
    TCase *tcase = tcase_create("audit_export");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, served_setup, served_teardown);
    tcase_add_loop_test(tcase, the_parts_of_one_export_are_whole_with_any_clocks, 0, 2);
    tcase_add_test(tcase, uses_of_another_export_are_refused);
    tcase_add_test(tcase, uses_of_an_older_version_do_not_fit_a_new_export);
    tcase_add_test(tcase, members_and_marks_cannot_be_edited_away);
    tcase_add_test(tcase, a_node_that_is_left_out_is_missed_without_any_anchor);
    tcase_add_loop_test(tcase, a_node_has_only_one_part, 0, 2);
    tcase_add_test(tcase, the_log_of_a_lost_disk_does_not_pass_for_the_new_one);
    tcase_add_loop_test(tcase, uses_of_another_cluster_are_refused, 0, 2);
    tcase_add_test(tcase, older_uses_without_a_mark_are_found_by_their_time);
    tcase_add_loop_test(tcase, missing_uses_have_a_reason_and_a_remedy, 0,
                        sizeof losses / sizeof losses[0]);
    tcase_add_test(tcase, a_restore_without_a_jump_is_told_as_such);
    tcase_add_test(tcase, without_does_not_excuse_damage);
    tcase_add_test(tcase, uses_that_were_dropped_for_space_are_named);
    tcase_add_test(tcase, a_wrong_file_or_key_is_no_damage);
    tcase_add_test(tcase, no_beginning_of_an_export_is_whole);
    tcase_add_test(tcase, only_a_whole_export_on_the_disk_is_recorded);
    suite_add_tcase(suite, tcase);
    return suite;
}

TEST_MAIN()
{
    return test_main(make_suite());
}
