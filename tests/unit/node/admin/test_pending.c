/* Tests rotations in two steps, and the search for a version by a label that it had. */
#include "tests/unit/node/admin/naming.h"
#include "wire/effect.h"

#define KEY(version) naming_part("data", version, KEY_NAME_KEY)
#define PUBLIC(version) naming_part("data", version, KEY_NAME_PUBLIC)
#define HMAC(version) naming_part("data", version, KEY_NAME_HMAC)

static uint64_t newest(void)
{
    return named_version(naming_object(naming_head("data")));
}

static void prepare_pair(void)
{
    naming_generate("data", true);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_OK);
}

static void relabel(struct naming_id id, const char *label)
{
    struct template changes = {.count = 0};

    with_text(&changes, CKA_LABEL, label);
    ck_assert_int_eq(naming_set(id, &changes), QH_OK);
}

static size_t count_by(struct naming_id id, const char *label)
{
    struct template wanted = {.count = 0};

    with_ulong(&wanted, CKA_CLASS, naming_object(id)->object_class);
    with(&wanted, CKA_ID, object_bytes(naming_object(id), CKA_ID));
    with_text(&wanted, CKA_LABEL, label);
    return naming_count(&wanted);
}

static size_t count_series(void)
{
    struct template wanted = {.count = 0};

    with(&wanted, CKA_QUADHSM_SERIES, object_bytes(naming_object(KEY(1)), CKA_QUADHSM_SERIES));
    return naming_count(&wanted);
}

START_TEST(a_pending_version_gets_the_label_only_when_it_is_promoted)
{
    prepare_pair();
    ck_assert_uint_eq(newest(), 1);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(1));
    ASSERT_SAME_ID(naming_public("data:v2"), PUBLIC(2));
    ck_assert(naming_may(KEY(1), OBJECT_SIGN) && naming_may(KEY(2), OBJECT_SIGN));
    ck_assert(!naming_may(PUBLIC(2), OBJECT_ENCRYPT) && !naming_may(PUBLIC(2), OBJECT_WRAP));
    ck_assert_uint_eq(count_series(), 1);
    ck_assert_int_eq(naming_set_number(naming_head("data"), CKA_QUADHSM_MIN_ENCRYPT_VERSION, 2),
                     QH_EATTRVALUE);
    ck_assert_int_eq(naming_promote("data", 1), QH_ENOTFOUND);
    ck_assert_int_eq(naming_promote("data", 2), QH_OK);
    ck_assert_uint_eq(newest(), 2);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(2));
    ASSERT_SAME_ID(naming_public("data"), PUBLIC(2));
    ASSERT_SAME_ID(naming_labelled("data:v1"), KEY(1));
    ck_assert(naming_may(PUBLIC(2), OBJECT_ENCRYPT) && !naming_may(KEY(1), OBJECT_SIGN));
    ck_assert(!object_flag(naming_object(HMAC(2)), CKA_QUADHSM_PENDING));
    ck_assert_uint_eq(count_series(), 2);
    ck_assert_int_eq(naming_promote("data", 2), QH_ENOTFOUND);
}
END_TEST

START_TEST(no_rotation_overtakes_a_pending_version_until_it_is_given_up)
{
    prepare_pair();
    ck_assert_int_eq(naming_try_rotate("data"), QH_EKEYUSE);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_EKEYUSE);
    ck_assert_int_eq(_i == 0 ? naming_destroy(KEY(2))
                             : naming_set_number(KEY(2), CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED),
                     QH_OK);
    ck_assert_int_eq(naming_promote("data", 2), _i == 0 ? QH_ENOTFOUND : QH_EKEYUSE);
    ck_assert_uint_eq(newest(), 1);
    ck_assert_uint_eq(naming_rotate("data"), 3);
}
END_TEST

START_TEST(a_pending_version_comes_back_pending)
{
    const struct naming_backup *backup;
    struct naming_id key;

    prepare_pair();
    key = KEY(2);
    backup = naming_back_up();
    if (_i == 0) {
        ck_assert_int_eq(naming_destroy(key), QH_OK);
        ck_assert_int_eq(naming_undelete(key), QH_OK);
    } else {
        naming_clear(_i == 2);
        ck_assert_uint_eq(naming_restore(backup), backup->count);
    }
    ck_assert_uint_eq(newest(), 1);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(1));
    ck_assert_int_eq(naming_promote("data", 2), QH_OK);
    ASSERT_SAME_ID(naming_labelled("data"), key);
    ck_assert_uint_ge(naming_rotate("data"), _i == 0 ? 3 : 3 + KEY_NAME_MARGIN);
}
END_TEST

START_TEST(a_promoted_version_is_not_pending_again_after_an_older_backup)
{
    const struct naming_backup *backup;

    prepare_pair();
    backup = naming_back_up();
    ck_assert_int_eq(naming_promote("data", 2), QH_OK);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ck_assert_uint_eq(naming_restore(backup), 1);
    ck_assert_uint_eq(newest(), 2);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(2));
}
END_TEST

START_TEST(a_version_that_was_never_promoted_does_not_take_over_from_a_destroyed_one)
{
    struct naming_id key;

    prepare_pair();
    key = KEY(2);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert_int_eq(naming_promote("data", 2), QH_ENOTFOUND);
    ck_assert_int_eq(naming_destroy(KEY(3)), QH_OK);
    ck_assert_uint_eq(newest(), 1);
}
END_TEST

START_TEST(a_recovered_cluster_skips_numbers_for_a_pending_version_and_only_once)
{
    uint64_t pending;

    naming_generate("data", false);
    atomic_fetch_add(&fixture.node.generation, 1);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_OK);
    pending = named_highest(naming_object(naming_head("data")));
    ck_assert_uint_ge(pending, 2 + KEY_NAME_MARGIN);
    ck_assert_int_eq(naming_promote("data", (uint32_t)pending), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), pending + 1);
}
END_TEST

START_TEST(neither_step_gets_around_the_officers)
{
    naming_generate("data", false);
    fixture_write_policy(1, EFFECT_KIND(DELETE));
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_OK);
    ck_assert_int_eq(naming_set_flag(KEY(1), CKA_QUADHSM_APPROVAL, true), QH_OK);
    ck_assert_int_eq(naming_promote("data", 2), QH_EREFUSED);
    ck_assert_int_eq(naming_set_flag(KEY(2), CKA_QUADHSM_APPROVAL, true), QH_OK);
    ck_assert_int_eq(naming_promote("data", 2), QH_EAPPROVAL);
    fixture_write_policy(0, 0);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    fixture_write_policy(1, EFFECT_KIND(DELETE));
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_EAPPROVAL);
    ck_assert_uint_eq(newest(), 1);
}
END_TEST

START_TEST(a_promotion_undoes_no_change_between_the_steps)
{
    static const struct {
        enum key_name_part part;
        CK_ATTRIBUTE_TYPE type;
    } flags[] = {{KEY_NAME_KEY, CKA_DERIVE},
                 {KEY_NAME_KEY, CKA_SIGN},
                 {KEY_NAME_KEY, CKA_COPYABLE},
                 {KEY_NAME_PUBLIC, CKA_VERIFY}};
    const CK_ATTRIBUTE_TYPE type = flags[_i].type;

    prepare_pair();
    for (uint64_t version = 1; version <= 2; version++) {
        const struct naming_id id = naming_part("data", version, flags[_i].part);

        ck_assert_int_eq(naming_set_flag(id, type, !object_flag(naming_object(id), type)), QH_OK);
        ck_assert_int_eq(naming_promote("data", 2), version == 1 ? QH_EREFUSED : QH_OK);
    }
}
END_TEST

START_TEST(a_name_with_hmac_keys_promotes_no_version_without_one)
{
    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_OK);
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_WITH_HMAC, true), QH_OK);
    ck_assert_int_eq(naming_promote("data", 2), QH_EREFUSED);
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_WITH_HMAC, false), QH_OK);
    ck_assert_int_eq(naming_promote("data", 2), QH_OK);
}
END_TEST

START_TEST(a_pair_is_promoted_with_the_purpose_that_it_was_prepared_for)
{
    naming_generate("data", true);
    ck_assert_int_eq(naming_set_flag(KEY(1), CKA_DERIVE, true), QH_OK);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_SIGN), QH_OK);
    ck_assert_int_eq(naming_promote("data", 2), QH_OK);
}
END_TEST

START_TEST(no_import_overtakes_a_pending_version)
{
    ck_assert_int_eq(naming_import("data", 2, 2, NULL), QH_OK);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_OK);
    ck_assert_int_eq(naming_import("data", 4, 4, NULL), QH_EKEYUSE);
    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    ck_assert_int_eq(naming_promote("data", 3), QH_OK);
}
END_TEST

/* With _i the certificate has only the id of the version, and another public key. */
START_TEST(a_certificate_follows_only_the_key_that_it_contains)
{
    struct template certificate = {.count = 0}, wanted = {.count = 0};

    prepare_pair();
    with_ulong(&certificate, CKA_CLASS, CKO_CERTIFICATE);
    with_ulong(&certificate, CKA_CERTIFICATE_TYPE, CKC_X_509);
    with_flag(&certificate, CKA_TOKEN, true);
    with_text(&certificate, CKA_SUBJECT, "subject");
    with_text(&certificate, CKA_LABEL, "data:v2");
    with(&certificate, CKA_ID, object_bytes(naming_object(KEY(2)), CKA_ID));
    with(&certificate, CKA_VALUE,
         object_bytes(naming_object(KEY(_i == 0 ? 2 : 1)), CKA_PUBLIC_KEY_INFO));
    ck_assert_int_eq(naming_create(&certificate), QH_OK);
    with_ulong(&wanted, CKA_CLASS, CKO_CERTIFICATE);
    with_text(&wanted, CKA_LABEL, "data");
    ck_assert_int_eq(naming_promote("data", 2), QH_OK);
    ck_assert_uint_eq(naming_count(&wanted), _i == 0);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ck_assert_uint_eq(naming_count(&wanted), 0);
}
END_TEST

START_TEST(a_disabled_name_or_version_is_not_promoted)
{
    prepare_pair();
    ck_assert_int_eq(
        naming_set_flag(_i == 0 ? naming_head("data") : KEY(2), CKA_QUADHSM_DISABLED, true), QH_OK);
    ck_assert_int_eq(naming_promote("data", 2), QH_EKEYUSE);
}
END_TEST

START_TEST(the_purpose_of_a_pending_version_binds_the_name_only_once_it_is_promoted)
{
    naming_generate("data", false);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_ENCRYPT), QH_OK);
    ck_assert_int_eq(object_purpose(naming_object(KEY(2))), PURPOSE_ENCRYPT);
    ck_assert_int_eq(_i == 0 ? QH_OK : naming_promote("data", 2), QH_OK);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    ck_assert_int_eq(object_purpose(naming_object(KEY(3))),
                     _i == 0 ? PURPOSE_NONE : PURPOSE_ENCRYPT);
}
END_TEST

START_TEST(an_older_format_gets_no_pending_version_also_from_a_backup)
{
    const struct naming_backup *backup;

    prepare_pair();
    backup = naming_back_up();
    ck_assert_int_eq(naming_zeroize(KEY(2)), QH_OK);
    fixture_write_format(formats_version(FEATURE_PENDING_VERSIONS) - 1);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_EUNSUPPORTED);
    ck_assert_int_eq(naming_restore_some(backup, 0, backup->count), QH_EUNSUPPORTED);
}
END_TEST

START_TEST(a_search_by_id_and_former_label_finds_the_version)
{
    const char *label = _i == 0 ? "data" : "site";

    naming_generate("data", true);
    relabel(KEY(1), label);
    relabel(PUBLIC(1), label);
    ck_assert_int_eq(naming_prepare("data", PURPOSE_NONE), QH_OK);
    ck_assert_uint_eq(count_by(KEY(2), label), 0);
    ck_assert_int_eq(naming_promote("data", 2), QH_OK);
    ck_assert_uint_eq(count_by(KEY(2), "data:v2"), 1);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    for (uint64_t version = 1; version <= 3; version++) {
        ck_assert_uint_eq(count_by(KEY(version), label), 1);
        ck_assert_uint_eq(count_by(PUBLIC(version), label), 1);
        ck_assert_uint_eq(count_by(KEY(version), "other"), 0);
    }
    ck_assert_uint_eq(count_by(KEY(1), "data:v2"), 0);
}
END_TEST

START_TEST(a_key_that_has_the_id_and_the_label_hides_a_version_that_had_them)
{
    struct template id = {.count = 0}, wanted = {.count = 0};

    with_text(&id, CKA_ID, "1");
    ck_assert_int_eq(naming_import("data", 1, 1, &id), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ck_assert_int_eq(naming_set(KEY(2), &id), QH_OK);
    ck_assert_uint_eq(count_by(KEY(1), "data"), 1);
    with_text(&wanted, CKA_LABEL, "data");
    ck_assert_uint_eq(naming_count(&wanted), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pending");
    TCase *test = tcase_create("pending");

    tcase_add_checked_fixture(test, naming_setup, naming_teardown);
    tcase_add_test(test, a_pending_version_gets_the_label_only_when_it_is_promoted);
    tcase_add_loop_test(test, no_rotation_overtakes_a_pending_version_until_it_is_given_up, 0, 2);
    tcase_add_loop_test(test, a_pending_version_comes_back_pending, 0, 3);
    tcase_add_test(test, a_promoted_version_is_not_pending_again_after_an_older_backup);
    tcase_add_test(test, a_version_that_was_never_promoted_does_not_take_over_from_a_destroyed_one);
    tcase_add_test(test, a_recovered_cluster_skips_numbers_for_a_pending_version_and_only_once);
    tcase_add_test(test, neither_step_gets_around_the_officers);
    tcase_add_loop_test(test, a_promotion_undoes_no_change_between_the_steps, 0, 4);
    tcase_add_test(test, a_name_with_hmac_keys_promotes_no_version_without_one);
    tcase_add_test(test, a_pair_is_promoted_with_the_purpose_that_it_was_prepared_for);
    tcase_add_test(test, no_import_overtakes_a_pending_version);
    tcase_add_loop_test(test, a_certificate_follows_only_the_key_that_it_contains, 0, 2);
    tcase_add_loop_test(test, a_disabled_name_or_version_is_not_promoted, 0, 2);
    tcase_add_loop_test(
        test, the_purpose_of_a_pending_version_binds_the_name_only_once_it_is_promoted, 0, 2);
    tcase_add_test(test, an_older_format_gets_no_pending_version_also_from_a_backup);
    tcase_add_loop_test(test, a_search_by_id_and_former_label_finds_the_version, 0, 2);
    tcase_add_test(test, a_key_that_has_the_id_and_the_label_hides_a_version_that_had_them);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
