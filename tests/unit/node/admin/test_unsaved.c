/* Tests the count of keys that are in no backup yet. */
#include "tests/unit/node/admin/naming.h"

static uint64_t unsaved(void)
{
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_CLUSTER_STATUS);

    message->cluster_status->with_setup = true;
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    ck_assert_int_ne(fixture.answer->cluster->setup->unsaved_case, 0);
    return fixture.answer->cluster->setup->unsaved_keys;
}

START_TEST(keys_count_until_a_backup_has_their_revision)
{
    struct record_key key = record_key_backup();
    Qhrec__LastBackup last;
    uint64_t each;

    ck_assert_uint_eq(unsaved(), 0);
    naming_generate("first", _i == 1);
    each = unsaved();
    ck_assert_uint_gt(each, 0);
    qhrec__last_backup__init(&last);
    last.made_unix_s = 1000;
    last.revision = store_revision(fixture.store);
    fixture_put(&key, &last.base);
    ck_assert_uint_eq(unsaved(), 0);
    naming_generate("second", _i == 1);
    ck_assert_uint_eq(unsaved(), each);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("unsaved");
    TCase *tcase = tcase_create("unsaved");

    tcase_add_checked_fixture(tcase, naming_setup, naming_teardown);
    tcase_add_loop_test(tcase, keys_count_until_a_backup_has_their_revision, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
