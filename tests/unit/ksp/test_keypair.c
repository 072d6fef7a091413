/* Tests names, and the cases of making and listing keys that a real cluster cannot be made to show.
 * tests/ports/run-windows-ksp.sh calls all functions under Wine. */
#include "ksp/keypair.h"

#include "ksp/utf16.h"
#include "tests/unit/fixture/ksp_fixture.h"

static uintptr_t rival;

static void make_rival(void)
{
    rival = ksp_fixture_make(u"key", CNG_OVERWRITE_KEY_FLAG);
}

static uintptr_t draft(const uint16_t *name, uint32_t flags)
{
    uintptr_t key;

    ASSERT_DONE(entry_create_key(ksp_fixture.provider, &key, u"ECDSA_P256", name, 0, flags));
    return key;
}

START_TEST(a_name_has_1_to_512_units)
{
    uint16_t name[CNG_MAX_KEY_NAME_LENGTH + 2] = {0};

    ASSERT_STATUS(ksp_fixture_open(name), CNG_INVALID_PARAMETER);
    ASSERT_STATUS(ksp_fixture_open(u"x"), CNG_BAD_KEYSET);
    ASSERT_STATUS(ksp_fixture_open(u"x\n"), CNG_INVALID_PARAMETER);
    for (size_t i = 0; i < CNG_MAX_KEY_NAME_LENGTH; i++) {
        name[i] = 0x20ac;
    }
    (void)ksp_fixture_make(name, 0);
    ASSERT_DONE(ksp_fixture_open(name));
    for (size_t i = 0; i <= CNG_MAX_KEY_NAME_LENGTH; i++) {
        name[i] = 'x';
    }
    ASSERT_STATUS(ksp_fixture_open(name), CNG_INVALID_PARAMETER);
}
END_TEST

START_TEST(of_two_drafts_with_one_name_only_the_first_is_finalized)
{
    uintptr_t late = draft(u"key", 0);

    make_rival();
    ASSERT_STATUS(entry_finalize_key(ksp_fixture.provider, late, 0), CNG_EXISTS);
    ck_assert_uint_eq(pocket_object_count(), 2);
}
END_TEST

START_TEST(a_key_that_loses_the_race_for_its_name_is_taken_back)
{
    uintptr_t late = draft(u"key", 0);

    pocket_before_answer(make_rival);
    ASSERT_STATUS(entry_finalize_key(ksp_fixture.provider, late, 0), CNG_EXISTS);
    ck_assert_uint_eq(pocket_object_count(), 2);
    ASSERT_DONE(ksp_fixture_sign(rival));
}
END_TEST

START_TEST(overwriting_destroys_the_old_pair_only_after_the_new_one_is_made)
{
    uintptr_t old = ksp_fixture_make(u"key", 0), fresh = draft(u"key", CNG_OVERWRITE_KEY_FLAG);

    pocket_fail(QUADHSM_ELIMIT, 1);
    ASSERT_STATUS(entry_finalize_key(ksp_fixture.provider, fresh, 0),
                  CNG_TOKEN_KEYSET_STORAGE_FULL);
    ASSERT_DONE(ksp_fixture_sign(old));
    ASSERT_DONE(entry_finalize_key(ksp_fixture.provider, fresh, 0));
    ASSERT_STATUS(ksp_fixture_sign(old), CNG_BAD_KEYSET);
    ASSERT_DONE(ksp_fixture_sign(fresh));
    ck_assert_uint_eq(pocket_object_count(), 2);
}
END_TEST

static void refuse_next_request(void)
{
    pocket_fail(QUADHSM_EAPPROVAL, 1);
}

START_TEST(the_old_key_stays_if_officers_must_approve_its_loss)
{
    uintptr_t old = ksp_fixture_make(u"key", 0), fresh = draft(u"key", CNG_OVERWRITE_KEY_FLAG);

    pocket_before_answer(refuse_next_request);
    ASSERT_STATUS(entry_finalize_key(ksp_fixture.provider, fresh, 0), CNG_PERM);
    ck_assert_uint_eq(pocket_object_count(), 2);
    ASSERT_DONE(ksp_fixture_sign(old));
}
END_TEST

START_TEST(a_handle_is_freed_only_by_a_deletion_that_succeeds)
{
    uintptr_t key = ksp_fixture_make(u"key", 0);

    refuse_next_request();
    ASSERT_STATUS(entry_delete_key(ksp_fixture.provider, key, 0), CNG_PERM);
    ASSERT_DONE(entry_delete_key(ksp_fixture.provider, key, 0));
    ASSERT_STATUS(entry_free_key(ksp_fixture.provider, key), CNG_INVALID_HANDLE);
    ck_assert_uint_eq(pocket_object_count(), 0);
}
END_TEST

START_TEST(a_listing_goes_over_pages_and_on_after_a_failure)
{
    static const uint16_t *const names[] = {u"a", u"b", u"c", u"d", u"e"};
    struct cng_key_name *key;
    void *state = NULL;

    ASSERT_STATUS(entry_list_keys(ksp_fixture.provider, NULL, &key, &state, 0), CNG_NO_MORE_ITEMS);
    ck_assert_ptr_null(state);
    for (size_t i = 0; i < 5; i++) {
        (void)ksp_fixture_make(names[i], 0);
    }
    pocket_set_page(2);
    for (size_t i = 0; i < 5; i++) {
        if (i == 2) {
            pocket_fail(QUADHSM_ECONN, 1);
            ASSERT_STATUS(entry_list_keys(ksp_fixture.provider, NULL, &key, &state, 0),
                          CNG_DEVICE_NOT_READY);
        }
        ASSERT_DONE(entry_list_keys(ksp_fixture.provider, NULL, &key, &state, 0));
        ck_assert(utf16_equal(key->name, names[i]));
        ASSERT_DONE(entry_free_buffer(key));
    }
    ASSERT_STATUS(entry_list_keys(ksp_fixture.provider, NULL, &key, &state, 0), CNG_NO_MORE_ITEMS);
    ASSERT_DONE(entry_free_buffer(state));
}
END_TEST

START_TEST(asking_for_a_size_is_no_use_of_the_key)
{
    uintptr_t key = ksp_fixture_make(u"key", 0);
    unsigned calls = pocket_calls();
    uint8_t hash[32] = {0}, signature[63];
    uint32_t size = 0;

    ASSERT_DONE(entry_sign_hash(ksp_fixture.provider, key, NULL, hash, 32, NULL, 0, &size, 0));
    ck_assert_uint_eq(size, 64);
    ASSERT_STATUS(entry_sign_hash(ksp_fixture.provider, key, NULL, hash, 32, signature,
                                  sizeof signature, &size, 0),
                  CNG_BUFFER_TOO_SMALL);
    ck_assert_uint_eq(pocket_calls(), calls);
}
END_TEST

START_TEST(verifying_obeys_the_verdict_of_a_node)
{
    uintptr_t keys[] = {ksp_fixture_make(u"allowed", 0), ksp_fixture_make(u"refused", 0)};
    uint8_t hash[32] = {0}, signature[64];
    uint32_t size = 0;
    unsigned calls;

    ASSERT_DONE(
        entry_sign_hash(ksp_fixture.provider, keys[0], NULL, hash, 32, signature, 64, &size, 0));
    calls = pocket_calls();
    ASSERT_DONE(
        entry_verify_signature(ksp_fixture.provider, keys[0], NULL, hash, 32, signature, 64, 0));
    ck_assert_uint_eq(pocket_calls(), calls + 2); /* the search for the public half, and its use */
    pocket_fail(QUADHSM_EKEYUSE, 1);
    ASSERT_STATUS(
        entry_verify_signature(ksp_fixture.provider, keys[1], NULL, hash, 32, signature, 64, 0),
        CNG_PERM);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("keypair");
    TCase *tcase = ksp_fixture_tcase("keypair");

    tcase_add_test(tcase, a_name_has_1_to_512_units);
    tcase_add_test(tcase, of_two_drafts_with_one_name_only_the_first_is_finalized);
    tcase_add_test(tcase, a_key_that_loses_the_race_for_its_name_is_taken_back);
    tcase_add_test(tcase, overwriting_destroys_the_old_pair_only_after_the_new_one_is_made);
    tcase_add_test(tcase, the_old_key_stays_if_officers_must_approve_its_loss);
    tcase_add_test(tcase, a_handle_is_freed_only_by_a_deletion_that_succeeds);
    tcase_add_test(tcase, a_listing_goes_over_pages_and_on_after_a_failure);
    tcase_add_test(tcase, asking_for_a_size_is_no_use_of_the_key);
    tcase_add_test(tcase, verifying_obeys_the_verdict_of_a_node);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
