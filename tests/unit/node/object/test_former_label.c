/* Tests what objects remember of their former labels and places, and from which format on. */
#include "base/cryptoki_former.h"

#include "hsm/formats.h"
#include "node/request/limited.h"
#include "tests/unit/fixture/handler_fixture.h"

static void begin_test(void)
{
    setup();
    set_format(FORMAT_CURRENT);
}

/* As KMIP's Re-key does, which leaves the old key without a label. */
static void replace(struct bytes id, const char *label_of_old)
{
    struct template changes = empty, template = empty;

    with_text(&changes, CKA_LABEL, label_of_old);
    with_flag(&template, CKA_TOKEN, true);
    with_ulong(&template, CKA_VALUE_LEN, 16);
    with_text(&template, CKA_LABEL, "disk");
    run_replace(id, 0, &changes, &template, QH_OK);
}

static void set_text(struct bytes id, CK_ATTRIBUTE_TYPE type, const char *text, enum qh_err err)
{
    struct template change = empty;

    with_text(&change, type, text);
    run_set(HSM_ROLE_CO, id, none, &change, err);
}

static bool rights_see(struct bytes id, const char *text)
{
    VIEW_SCOPED;
    const struct view_object *found = view_object(view, partition, id.base);

    return found != NULL && bytes_compare(limited_target(found->object).text, text_span(text)) == 0;
}

START_TEST(rights_match_a_replaced_key_until_it_gets_another_label)
{
    struct kept first, second;
    struct bytes old = make_token_key(&first, "disk", false), successor;

    replace(old, "");
    successor = keep(&second, answer_object(1)->ref->id);
    ck_assert(rights_see(old, "disk") && rights_see(successor, "disk"));
    run_destroy(HSM_ROLE_CO, successor.base, successor.size, QH_OK);
    replace(old, "");
    set_text(old, CKA_LABEL, "", QH_OK);
    ck_assert(rights_see(old, "disk"));
    set_text(old, CKA_LABEL, "retired", QH_OK);
    ck_assert(rights_see(old, "retired"));
    set_text(old, CKA_LABEL, "", QH_OK);
    ck_assert(rights_see(old, ""));
}
END_TEST

START_TEST(only_a_replacement_that_takes_the_label_leaves_a_former_one)
{
    struct kept first, second;
    struct bytes id = make_token_key(&first, "disk", false);

    replace(id, "disk-old");
    ck_assert_ptr_null(answer_attribute(0, CKA_QUADHSM_FORMER_LABEL));
    set_text(id, CKA_QUADHSM_FORMER_LABEL, "payroll", QH_EATTRIBUTE);
    id = make_token_key(&second, "disk", false);
    replace(id, "");
    run_copy(HSM_ROLE_CO, id, none, &empty, QH_OK);
    ck_assert_ptr_null(answer_attribute(0, CKA_QUADHSM_FORMER_LABEL));
}
END_TEST

/* With _i the format is the one before. */
START_TEST(the_notes_wait_for_their_format)
{
    struct kept kept;
    struct bytes id = make_token_key(&kept, "disk", false);

    set_format(formats_version(FEATURE_FORMER_LABELS) - (unsigned)_i);
    set_text(id, CKA_QUADHSM_FOLDER, "red", QH_OK);
    ck_assert_int_eq(answer_attribute(0, CKA_QUADHSM_MOVED) == NULL, _i);
    replace(id, "");
    ck_assert_int_eq(answer_attribute(0, CKA_QUADHSM_FORMER_LABEL) == NULL, _i);
    ck_assert_int_eq(bytes_compare(answer_value(1, CKA_QUADHSM_FOLDER), text_span("red")), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("former_label");
    TCase *tcase = tcase_create("former_label");

    tcase_add_checked_fixture(tcase, begin_test, teardown);
    tcase_add_test(tcase, rights_match_a_replaced_key_until_it_gets_another_label);
    tcase_add_test(tcase, only_a_replacement_that_takes_the_label_leaves_a_former_one);
    tcase_add_loop_test(tcase, the_notes_wait_for_their_format, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
