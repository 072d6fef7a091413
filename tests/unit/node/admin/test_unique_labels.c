/* Tests the partition rule unique-labels through the handlers. */
#include "tests/unit/node/admin/naming.h"

#define MANY 8u /* more labels than a change has guards for */

static enum qh_err make_key(const char *label, const char *folder)
{
    static const uint8_t value[32] = {1};
    struct template template;

    begin(&template, CKO_SECRET_KEY, CKK_AES);
    with(&template, CKA_VALUE, span(value, sizeof value));
    with_flag(&template, CKA_TOKEN, true);
    with_text(&template, CKA_LABEL, label);
    if (folder != NULL) {
        with_text(&template, CKA_QUADHSM_FOLDER, folder);
    }
    return naming_create(&template);
}

static enum qh_err set_text(struct naming_id id, CK_ATTRIBUTE_TYPE type, const char *text)
{
    struct template changes = {.count = 0};

    with_text(&changes, type, text);
    return naming_set(id, &changes);
}

static size_t count_with(const char *label)
{
    struct template wanted = {.count = 0};

    with_text(&wanted, CKA_LABEL, label);
    return naming_count(&wanted);
}

static void setup(void)
{
    naming_setup();
    ck_assert_int_eq(naming_unique_labels(), QH_OK);
}

START_TEST(a_label_is_taken_only_in_its_folder)
{
    struct naming_id outside;

    ck_assert_int_eq(make_key("master", NULL), QH_OK);
    outside = naming_labelled("master");
    ck_assert_int_eq(make_key("master", NULL), QH_EEXIST);
    ck_assert_int_eq(make_key("master", "red"), QH_OK);
    ck_assert_int_eq(make_key("master", "red"), QH_EEXIST);
    ck_assert_int_eq(set_text(outside, CKA_QUADHSM_FOLDER, "red"), QH_EEXIST);
    ck_assert_int_eq(set_text(outside, CKA_QUADHSM_FOLDER, "blue"), QH_OK);
    ck_assert_int_eq(make_key("other", "blue"), QH_OK);
    ck_assert_int_eq(set_text(outside, CKA_LABEL, "other"), QH_EEXIST);
    ck_assert_int_eq(make_key("", NULL), QH_OK);
    ck_assert_int_eq(make_key("", NULL), QH_OK);
}
END_TEST

START_TEST(only_the_halves_of_one_pair_share_a_label)
{
    struct naming_id public;

    naming_generate(NULL, true);
    ck_assert_int_eq(make_key("plain", NULL), QH_EEXIST);
    public = naming_public("plain");
    ck_assert_int_eq(set_text(public, CKA_LABEL, "away"), QH_OK);
    naming_generate("data", true);
    ck_assert_int_eq(set_text(naming_public("data"), CKA_LABEL, "plain"), QH_EEXIST);
    ck_assert_int_eq(set_text(public, CKA_LABEL, "plain"), QH_OK);
}
END_TEST

START_TEST(a_key_stays_in_the_trash_or_the_backup_while_its_label_is_taken)
{
    const struct naming_backup *backup;
    struct naming_id first;

    ck_assert_int_eq(make_key("master", NULL), QH_OK);
    first = naming_labelled("master");
    backup = naming_back_up();
    ck_assert_int_eq(naming_destroy(first), QH_OK);
    ck_assert_int_eq(make_key("master", NULL), QH_OK);
    ck_assert_int_eq(naming_undelete(first), QH_EEXIST);
    ck_assert_int_eq(naming_restore_some(backup, 0, 1), QH_EEXIST);
    ck_assert_int_eq(set_text(naming_labelled("master"), CKA_LABEL, "second"), QH_OK);
    ck_assert_int_eq(naming_undelete(first), QH_OK);
}
END_TEST

START_TEST(a_version_takes_no_label_of_another_key)
{
    naming_generate("data", true);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ck_assert_int_eq(make_key("data:v3", NULL), QH_OK);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_EEXIST);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    ck_assert_int_eq(naming_try_rotate("data"), QH_EEXIST);
    ck_assert_int_eq(naming_destroy(naming_part("data", 3, KEY_NAME_KEY)), QH_OK);
}
END_TEST

/* The second change is built before the first one is applied, as at another node. */
START_TEST(of_two_changes_at_once_one_gets_the_label)
{
    const struct naming_backup *backup;
    char label[] = "key0";

    for (unsigned i = 0; i < (_i == 0 ? 1 : MANY); i++, label[3]++) {
        ck_assert_int_eq(make_key(label, NULL), QH_OK);
    }
    backup = naming_back_up();
    naming_clear(true);
    naming_waits = true;
    for (int turn = 0; turn < 2; turn++) {
        ck_assert_int_eq(turn == (_i == 2) ? make_key("key0", NULL)
                                           : naming_restore_some(backup, 0, backup->count),
                         QH_OK);
    }
    fixture_apply();
    naming_waits = false;
    ck_assert_int_eq(fixture.answer->error, QH_EEXIST);
    ck_assert_uint_eq(count_with("key0"), 1);
}
END_TEST

START_TEST(duplicates_from_before_the_rule_go_on_working)
{
    struct naming_id twin;

    naming_generate("data", false);
    ck_assert_int_eq(make_key("twin", NULL), QH_OK);
    twin = naming_labelled("twin");
    ck_assert_int_eq(set_text(twin, CKA_LABEL, "data"), QH_OK);
    ck_assert_int_eq(naming_unique_labels(), QH_OK);
    ck_assert_int_eq(naming_set_flag(twin, CKA_QUADHSM_DISABLED, true), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ck_assert_int_eq(make_key("data", NULL), QH_EEXIST);
    ck_assert_uint_eq(count_with("data"), 2);
}
END_TEST

START_TEST(an_older_format_gets_no_rule)
{
    fixture_write_format(formats_version(FEATURE_UNIQUE_LABELS) - 1);
    ck_assert_int_eq(naming_unique_labels(), QH_EUNSUPPORTED);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("unique_labels");
    TCase *ruled = tcase_create("ruled"), *unruled = tcase_create("unruled");

    tcase_add_checked_fixture(ruled, setup, naming_teardown);
    tcase_add_test(ruled, a_label_is_taken_only_in_its_folder);
    tcase_add_test(ruled, only_the_halves_of_one_pair_share_a_label);
    tcase_add_test(ruled, a_key_stays_in_the_trash_or_the_backup_while_its_label_is_taken);
    tcase_add_test(ruled, a_version_takes_no_label_of_another_key);
    tcase_add_loop_test(ruled, of_two_changes_at_once_one_gets_the_label, 0, 3);
    suite_add_tcase(suite, ruled);
    tcase_add_checked_fixture(unruled, naming_setup, naming_teardown);
    tcase_add_test(unruled, duplicates_from_before_the_rule_go_on_working);
    tcase_add_test(unruled, an_older_format_gets_no_rule);
    suite_add_tcase(suite, unruled);
    return test_main(suite);
}
