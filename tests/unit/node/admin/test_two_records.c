/* Tests what comes back if a backup and the trash have different records of a key or a name. */
#include <string.h>

#include "node/object/labels.h"
#include "tests/unit/node/admin/naming.h"

#define KEY(version) naming_part("data", version, KEY_NAME_KEY)

/* With _i the backup is the stricter record. */
START_TEST(a_key_from_a_backup_has_its_label_and_the_restrictions_of_both_records)
{
    struct template loose = {.count = 0}, changes = {.count = 0};
    const struct naming_backup *backups[2];
    struct naming_id key;

    with_flag(&loose, CKA_EXTRACTABLE, true);
    ck_assert_int_eq(naming_import(NULL, 0, 1, &loose), QH_OK);
    key = naming_labelled("plain");
    backups[0] = naming_back_up();
    with_flag(&changes, CKA_EXTRACTABLE, false);
    with_text(&changes, CKA_LABEL, "other");
    ck_assert_int_eq(naming_set(key, &changes), QH_OK);
    backups[1] = naming_back_up();
    if (_i == 1) {
        naming_clear(true);
        (void)naming_restore(backups[0]);
    }
    naming_clear(false);
    ck_assert_uint_eq(naming_restore(backups[_i]), 1);
    ASSERT_SAME_ID(naming_labelled(_i == 0 ? "plain" : "other"), key);
    assert_flag(naming_object(key), CKA_EXTRACTABLE, false);
    ck_assert_uint_eq(naming_trash_count(), 0);
}
END_TEST

static void set_minimums(uint64_t decrypt, uint64_t encrypt)
{
    struct template changes = {.count = 0};

    with_ulong(&changes, CKA_QUADHSM_MIN_DECRYPT_VERSION, decrypt);
    with_ulong(&changes, CKA_QUADHSM_MIN_ENCRYPT_VERSION, encrypt);
    ck_assert_int_eq(naming_set(naming_head("data"), &changes), QH_OK);
}

/* The trash has the name with one version, or with _i with both. */
START_TEST(a_name_gets_the_stricter_settings_and_can_still_be_changed)
{
    const struct naming_backup *monday, *tuesday;
    const struct object *head;

    naming_generate("data", false);
    set_minimums(0, 1);
    monday = naming_back_up();
    ck_assert_uint_eq(naming_rotate("data"), 2);
    monday = _i == 1 ? naming_back_up() : monday;
    set_minimums(2, 0);
    ck_assert_int_eq(naming_set_number(naming_head("data"), CKA_QUADHSM_ROTATE_EVERY, 600), QH_OK);
    tuesday = naming_back_up();
    naming_clear(true);
    (void)naming_restore(monday);
    naming_clear(false);
    ck_assert_int_eq(naming_restore_some(tuesday, 0, 1), QH_OK);
    head = naming_object(naming_head("data"));
    ck_assert_uint_eq(object_ulong(head, CKA_QUADHSM_ROTATE_EVERY, 0), 600);
    ck_assert_uint_eq(object_ulong(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0), 0);
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_DISABLED, false), QH_OK);
    (void)naming_restore(tuesday);
    ck_assert(!naming_may(KEY(1), OBJECT_DECRYPT) && naming_may(KEY(2), OBJECT_ENCRYPT));
    ASSERT_SAME_ID(naming_labelled("data"), KEY(2));
    ck_assert_uint_eq(naming_trash_count(), 0);
}
END_TEST

START_TEST(a_key_keeps_the_time_of_its_compromise_and_the_label_that_it_got_back)
{
    const struct naming_backup *backup;
    struct naming_id key;

    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    key = naming_labelled("plain");
    ck_assert_int_eq(naming_adopt(key, "data"), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    backup = naming_back_up();
    ck_assert_int_eq(naming_zeroize(KEY(2)), QH_OK);
    ck_assert_int_eq(naming_set_number(key, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    naming_write_number(key, CKA_QUADHSM_COMPROMISED_AT, 1234);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(
        naming_restore_some(backup,
                            memcmp(backup->ids[1].base, key.base, sizeof key.base) == 0 ? 1 : 2, 1),
        QH_OK);
    ASSERT_SAME_ID(naming_labelled("plain"), key);
    ck_assert_uint_eq(object_ulong(naming_object(key), CKA_QUADHSM_COMPROMISED_AT, 0), 1234);
}
END_TEST

START_TEST(a_restored_version_leaves_its_label_to_a_later_one_from_the_trash)
{
    const struct naming_backup *backup;
    struct naming_id second[KEY_NAME_HMAC];

    naming_generate(NULL, true);
    ck_assert_int_eq(naming_adopt(naming_labelled("plain"), "data"), QH_OK);
    backup = naming_back_up();
    ck_assert_uint_eq(naming_rotate("data"), 2);
    second[KEY_NAME_KEY] = KEY(2);
    second[KEY_NAME_PUBLIC] = naming_public("plain");
    ck_assert_int_eq(naming_destroy(KEY(1)), QH_OK);
    naming_clear(false);
    (void)naming_restore(backup);
    ck_assert_int_eq(naming_undelete(second[KEY_NAME_KEY]), QH_OK);
    ck_assert_int_eq(naming_undelete(second[KEY_NAME_PUBLIC]), QH_OK);
    ASSERT_SAME_ID(naming_labelled("plain"), second[KEY_NAME_KEY]);
    ASSERT_SAME_ID(naming_public("plain"), second[KEY_NAME_PUBLIC]);
}
END_TEST

START_TEST(an_ended_public_half_in_the_trash_does_not_join_a_key_that_is_not)
{
    const struct naming_backup *before, *after;
    struct naming_id key, half;

    naming_generate(NULL, true);
    key = naming_labelled("plain");
    half = naming_public("plain");
    before = naming_back_up();
    ck_assert_int_eq(naming_adopt(key, "data"), QH_OK);
    after = naming_back_up();
    naming_clear(true);
    (void)naming_restore(before);
    ck_assert_int_eq(naming_set_number(half, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    ck_assert_int_eq(naming_destroy(half), QH_OK);
    (void)naming_restore(after);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert(naming_may(key, OBJECT_SIGN) && !naming_may(half, OBJECT_ENCRYPT));
}
END_TEST

START_TEST(a_plain_first_version_joins_its_name_with_a_later_one)
{
    const struct naming_backup *before, *after;
    struct naming_id key;

    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    key = naming_labelled("plain");
    before = naming_back_up();
    ck_assert_int_eq(naming_adopt(key, "data"), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    after = naming_back_up();
    naming_clear(true);
    (void)naming_restore(before);
    for (unsigned i = 0; i < after->count; i++) {
        if (memcmp(after->ids[i].base, key.base, sizeof key.base) != 0) {
            ck_assert_int_eq(naming_restore_some(after, i, 1), QH_OK);
            ck_assert_uint_eq(fixture.answer->kept->n_shared_names, 0);
        }
    }
    ASSERT_SAME_ID(naming_labelled("plain"), KEY(2));
    ck_assert_uint_eq(naming_restore(after), 1);
    ck_assert_uint_eq(naming_restore(after), 0);
}
END_TEST

/* With _i, version 1 comes back from a backup with the label. */
START_TEST(a_name_without_its_newest_version_passes_its_label_on)
{
    const struct naming_backup *backup;
    uint64_t version;

    naming_generate(NULL, true);
    ck_assert_int_eq(naming_adopt(naming_labelled("plain"), "data"), QH_OK);
    backup = naming_back_up();
    ck_assert_uint_eq(naming_rotate("data"), 2);
    if (_i == 0) {
        set_minimums(2, 0);
        ck_assert_int_eq(naming_destroy(naming_public("plain")), QH_OK);
        ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    } else {
        ck_assert_int_eq(naming_destroy(KEY(1)), QH_OK);
        naming_clear(false);
        (void)naming_restore(backup);
    }
    version = naming_rotate("data");
    ASSERT_SAME_ID(naming_labelled("plain"), KEY(version));
    ASSERT_SAME_ID(naming_public("plain"), naming_part("data", version, KEY_NAME_PUBLIC));
}
END_TEST

/* With _i the backup has the earlier end and the shorter period. */
START_TEST(the_earlier_end_and_the_shorter_period_hold)
{
    const struct naming_backup *backup = NULL;

    naming_generate("data", false);
    for (int i = 0; i < 2; i++) {
        struct template changes = {.count = 0};

        with_text(&changes, CKA_END_DATE, i == _i ? "29990101" : "20000101");
        ck_assert_int_eq(naming_set(KEY(1), &changes), QH_OK);
        ck_assert_int_eq(
            naming_set_number(naming_head("data"), CKA_QUADHSM_ROTATE_EVERY, i == _i ? 900 : 600),
            QH_OK);
        backup = i == 0 ? naming_back_up() : backup;
    }
    naming_clear(false);
    (void)naming_restore(backup);
    ck_assert(!naming_may(KEY(1), OBJECT_ENCRYPT));
    ck_assert_uint_eq(object_ulong(naming_object(naming_head("data")), CKA_QUADHSM_ROTATE_EVERY, 0),
                      600);
}
END_TEST

/* The label has gone to another key, or with _i the old version has a label of its own. */
START_TEST(a_rotation_takes_no_label_that_is_in_use)
{
    struct template legacy = {.count = 0};

    ck_assert_int_eq(naming_import(_i == 0 ? NULL : "data", 0, 1, NULL), QH_OK);
    if (_i == 0) {
        ck_assert_int_eq(naming_adopt(naming_labelled("plain"), "data"), QH_OK);
    }
    ck_assert_uint_eq(naming_rotate("data"), 2);
    set_minimums(2, 0);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    with_text(&legacy, CKA_LABEL, "plain");
    ck_assert_int_eq(_i == 0 ? naming_import(NULL, 0, 2, NULL) : naming_set(KEY(1), &legacy),
                     QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(3));
    (void)naming_labelled("plain");
}
END_TEST

static void set_label(struct naming_id id, const char *label)
{
    struct template changes = {.count = 0};

    with_text(&changes, CKA_LABEL, label);
    ck_assert_int_eq(naming_set(id, &changes), QH_OK);
}

/* Leave only version 1, which with @from_backup has been through a backup with its name object. */
static void lose_second(bool from_backup)
{
    const struct naming_backup *backup = naming_back_up();
    struct naming_id first = KEY(1);

    if (!from_backup) {
        ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
        return;
    }
    naming_clear(true);
    for (unsigned i = 0; i < backup->count; i++) {
        if (i == 0 || memcmp(&backup->ids[i], &first, sizeof first) == 0) {
            ck_assert_int_eq(naming_restore_some(backup, i, 1), QH_OK);
        }
    }
    ck_assert_uint_eq(fixture.answer->kept->kept[0]->missing_newest, 2);
}

START_TEST(a_new_version_gets_the_label_of_the_name_and_an_old_one_keeps_its_own)
{
    uint64_t version;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    set_label(KEY(2), "cards");
    set_label(KEY(1), "legacy");
    lose_second(_i == 1);
    version = naming_rotate("data");
    ASSERT_SAME_ID(naming_labelled("cards"), KEY(version));
    ASSERT_SAME_ID(naming_labelled("legacy"), KEY(1));
}
END_TEST

START_TEST(a_label_beyond_the_limit_is_lost_with_its_version)
{
    static char label[LABELS_KEPT_SIZE_MAX + 2];

    memset(label, 'x', LABELS_KEPT_SIZE_MAX + (size_t)_i);
    label[LABELS_KEPT_SIZE_MAX + (size_t)_i] = '\0';
    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    set_label(KEY(1), label);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ASSERT_SAME_ID(naming_labelled(label), KEY(2));
    set_minimums(2, 0);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    ASSERT_SAME_ID(naming_labelled(_i == 0 ? label : "data"), KEY(3));
}
END_TEST

START_TEST(a_public_half_passes_on_its_own_label_and_gets_it_back)
{
    naming_generate("data", true);
    set_label(naming_public("data"), "public");
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ck_assert_int_eq(naming_destroy(naming_public("public")), QH_OK);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ASSERT_SAME_ID(naming_public("public"), naming_part("data", 1, KEY_NAME_PUBLIC));
}
END_TEST

START_TEST(the_label_of_a_name_object_cannot_be_changed)
{
    struct template changes = {.count = 0};

    naming_generate("data", false);
    with_text(&changes, CKA_LABEL, "other");
    ck_assert_int_eq(naming_set(naming_head("data"), &changes), QH_EREADONLY);
}
END_TEST

/* The second key is alive, or with _i in the trash too. */
START_TEST(a_zeroize_does_not_take_two_keys_with_one_id)
{
    struct naming_id id;

    fixture_write_format(formats_version(FEATURE_VERSION_IDS) - 1);
    for (uint8_t fill = 1; fill <= 2; fill++) {
        ck_assert_int_eq(naming_import("data", 2, fill, NULL), QH_OK);
        id = KEY(2);
        if (fill == 1 || _i == 1) {
            ck_assert_int_eq(naming_destroy(id), QH_OK);
        }
    }
    ck_assert_int_eq(naming_zeroize(id), QH_EREFUSED);
    ck_assert_int_eq(naming_purge(id), QH_OK);
    ck_assert_int_eq(naming_zeroize(id), QH_OK);
}
END_TEST

START_TEST(a_rotation_leaves_a_label_to_a_pair_that_has_taken_it)
{
    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    ck_assert_int_eq(naming_adopt(naming_labelled("plain"), "data"), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    set_minimums(2, 0);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    naming_generate(NULL, true);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(3));
}
END_TEST

START_TEST(the_record_of_a_disabled_name_stays_in_the_trash)
{
    struct naming_id key;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_DISABLED, true), QH_OK);
    key = KEY(1);
    naming_clear(false);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_DISABLED, false), QH_OK);
    ck_assert_int_eq(naming_undelete(naming_head("data")), QH_EEXIST);
}
END_TEST

START_TEST(a_spare_name_does_not_take_the_label_of_the_key_in_use)
{
    struct naming_id keys[2];

    for (uint8_t i = 0; i < 2; i++) {
        naming_clear(false);
        ck_assert_int_eq(naming_import(NULL, 0, i, NULL), QH_OK);
        keys[i] = naming_labelled("plain");
        ck_assert_int_eq(naming_adopt(keys[i], "data"), QH_OK);
    }
    ck_assert_int_eq(naming_undelete(keys[0]), QH_OK);
    ASSERT_SAME_ID(naming_labelled("data.restored"), keys[0]);
    ASSERT_SAME_ID(naming_labelled("plain"), keys[1]);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("two_records");
    TCase *test = tcase_create("two_records");

    tcase_add_checked_fixture(test, naming_setup, naming_teardown);
    tcase_set_timeout(test, 60);
    tcase_add_loop_test(
        test, a_key_from_a_backup_has_its_label_and_the_restrictions_of_both_records, 0, 2);
    tcase_add_loop_test(test, a_name_gets_the_stricter_settings_and_can_still_be_changed, 0, 2);
    tcase_add_test(test, a_key_keeps_the_time_of_its_compromise_and_the_label_that_it_got_back);
    tcase_add_test(test, a_restored_version_leaves_its_label_to_a_later_one_from_the_trash);
    tcase_add_test(test, an_ended_public_half_in_the_trash_does_not_join_a_key_that_is_not);
    tcase_add_test(test, a_plain_first_version_joins_its_name_with_a_later_one);
    tcase_add_loop_test(test, a_name_without_its_newest_version_passes_its_label_on, 0, 2);
    tcase_add_loop_test(test, the_earlier_end_and_the_shorter_period_hold, 0, 2);
    tcase_add_loop_test(test, a_rotation_takes_no_label_that_is_in_use, 0, 2);
    tcase_add_loop_test(test, a_new_version_gets_the_label_of_the_name_and_an_old_one_keeps_its_own,
                        0, 2);
    tcase_add_loop_test(test, a_label_beyond_the_limit_is_lost_with_its_version, 0, 2);
    tcase_add_test(test, a_rotation_leaves_a_label_to_a_pair_that_has_taken_it);
    tcase_add_test(test, the_record_of_a_disabled_name_stays_in_the_trash);
    tcase_add_test(test, a_public_half_passes_on_its_own_label_and_gets_it_back);
    tcase_add_test(test, the_label_of_a_name_object_cannot_be_changed);
    tcase_add_loop_test(test, a_zeroize_does_not_take_two_keys_with_one_id, 0, 2);
    tcase_add_test(test, a_spare_name_does_not_take_the_label_of_the_key_in_use);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
