/* Tests which requests count as restrictions. */
#include "client/policy/classify.h"

#include "base/cryptoki.h"
#include "client/core/message.h"
#include "tests/lib/test.h"

/* The request changes the label and the attribute @type. */
static bool change_restricts(uint64_t type, bool is_stored)
{
    Quadhsm__Attribute label = QUADHSM__ATTRIBUTE__INIT, other = QUADHSM__ATTRIBUTE__INIT;
    Quadhsm__Attribute *attributes[] = {&label, &other};
    Quadhsm__ObjectRef ref = QUADHSM__OBJECT_REF__INIT;
    Quadhsm__SetAttributes change = QUADHSM__SET_ATTRIBUTES__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(SET_ATTRIBUTES, set_attributes, &change);

    label.type = CKA_LABEL;
    other.type = type;
    ref.session.len = is_stored ? 0 : 1;
    change.ref = &ref;
    change.template_ = attributes;
    change.n_template_ = 2;
    return kind_restricts(&request);
}

START_TEST(a_change_of_a_stored_key_restricts_by_default)
{
    static const uint64_t types[] = {CKA_ENCRYPT, CKA_EXTRACTABLE, CKA_QUADHSM_DISABLED,
                                     CKA_END_DATE, CKA_VENDOR_DEFINED};

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        ck_assert(change_restricts(types[i], true));
        ck_assert(!change_restricts(types[i], false));
    }
}
END_TEST

START_TEST(an_approval_policy_restricts)
{
    Quadhsm__Request request = MESSAGE_REQUEST(APPROVAL_POLICY, approval_policy, NULL);

    ck_assert(kind_restricts(&request));
}
END_TEST

START_TEST(label_id_and_tags_do_not_restrict_even_with_a_condition)
{
    ck_assert(!change_restricts(CKA_ID, true));
    ck_assert(!change_restricts(CKA_QUADHSM_TAGS, true));
    ck_assert(!change_restricts(CKA_QUADHSM_IF_REVISION, true));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("classify");
    TCase *tcase = tcase_create("restrictions");

    tcase_add_test(tcase, a_change_of_a_stored_key_restricts_by_default);
    tcase_add_test(tcase, an_approval_policy_restricts);
    tcase_add_test(tcase, label_id_and_tags_do_not_restrict_even_with_a_condition);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
