/* Tests that keys come back from the trash and from backups into the right name, with all that the
 * cluster has said about them. */
#include "hsm/named_return.h"
#include "node/object/edits.h"
#include "tests/unit/node/admin/naming.h"

#define KEY(version) naming_part("data", version, KEY_NAME_KEY)
#define HMAC(version) naming_part("data", version, KEY_NAME_HMAC)
#define SPARE(version) naming_part("data.restored", version, KEY_NAME_KEY)

static unsigned failing_open; /* this call of object_open() lacks memory; 0: none */

__typeof__(object_open) __real_object_open;
TEST_WRAPS(object_open);
QH_RESULT __wrap_object_open(const struct secret *partition_key, const uint8_t cluster[16],
                             const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                             struct bytes value, bool with_material, struct object **ret_object)
{
    return failing_open > 0 && --failing_open == 0
               ? QH_ENOMEM
               : __real_object_open(partition_key, cluster, partition, id, value, with_material,
                                    ret_object);
}

static const Quadhsm__KeptInfo *answer_about(struct naming_id id)
{
    const Quadhsm__KeptInfoList *answer = fixture.answer->kept;

    for (size_t i = 0; i < answer->n_kept; i++) {
        if (memcmp(answer->kept[i]->object.data, id.base, sizeof id.base) == 0) {
            return answer->kept[i];
        }
    }
    ck_abort_msg("the answer lacks the object");
    return NULL;
}

/* Back up a pair named "data" before and after a rotation, and go back to the first backup. Returns
 * the second one. */
static const struct naming_backup *lose_a_rotation(bool disables)
{
    const struct naming_backup *monday, *tuesday;

    naming_generate("data", true);
    monday = naming_back_up();
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_DISABLED, disables), QH_OK);
    tuesday = naming_back_up();
    naming_clear(true);
    ck_assert_uint_eq(naming_restore(monday), 4);
    return tuesday;
}

/* Restore one record of @backup. */
static void restore_one(const struct naming_backup *backup, struct naming_id id)
{
    unsigned at = 0;

    while (at < backup->count && memcmp(backup->ids[at].base, id.base, sizeof id.base) != 0) {
        at++;
    }
    ck_assert_uint_lt(at, backup->count);
    ck_assert_int_eq(naming_restore_some(backup, at, 1), QH_OK);
}

START_TEST(the_versions_of_a_newer_backup_fill_the_gap_of_a_rotation)
{
    const struct naming_backup *tuesday = lose_a_rotation(false);

    ck_assert_uint_eq(naming_rotate("data"), 2 + KEY_NAME_MARGIN);
    ck_assert_uint_eq(naming_restore(tuesday), 3);
    ck_assert_int_eq(answer_about(KEY(2))->usable, QUADHSM__USABLE__USABLE_OPENS);
    ASSERT_SAME_ID(naming_labelled("data:v2"), KEY(2));
    ASSERT_SAME_ID(naming_labelled("data"), KEY(2 + KEY_NAME_MARGIN));
    ck_assert_uint_eq(naming_restore(tuesday), 0);
}
END_TEST

START_TEST(a_later_version_becomes_the_newest)
{
    const struct naming_backup *tuesday = lose_a_rotation(false);

    for (unsigned i = tuesday->count; i > 0; i--) {
        ck_assert_int_eq(naming_restore_some(tuesday, i - 1, 1), QH_OK);
    }
    ASSERT_SAME_ID(naming_labelled("data"), KEY(2));
    assert_value(naming_object(naming_part("data", 2, KEY_NAME_PUBLIC)), CKA_LABEL,
                 text_span("data"));
    assert_value(naming_object(naming_part("data", 1, KEY_NAME_PUBLIC)), CKA_LABEL,
                 text_span("data:v1"));
    ck_assert(naming_may(KEY(2), OBJECT_SIGN) && !naming_may(KEY(1), OBJECT_SIGN));
    ck_assert_uint_eq(naming_rotate("data"), 3 + KEY_NAME_MARGIN);
}
END_TEST

START_TEST(an_undeleted_name_skips_no_number_in_any_order)
{
    const struct naming_backup *all;

    naming_generate("data", true);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    all = naming_back_up();
    naming_clear(false);
    for (unsigned i = 0; i < all->count; i++) {
        ck_assert_int_eq(naming_undelete(all->ids[_i == 0 ? i : all->count - 1 - i]), QH_OK);
    }
    ck_assert_uint_eq(naming_trash_count(), 0);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(2));
    ASSERT_SAME_ID(naming_labelled("data:v1"), KEY(1));
    ck_assert_uint_eq(naming_rotate("data"), 3);
}
END_TEST

/* With an older format the two keys also have one id. */
START_TEST(a_second_key_with_one_number_gets_a_spare_name_until_its_place_is_free)
{
    const struct naming_backup *backup;
    struct naming_id spare;

    fixture_write_format(formats_version(FEATURE_VERSION_IDS) - (unsigned)_i);
    ck_assert_int_eq(naming_import("data", 2, 1, NULL), QH_OK);
    backup = naming_back_up();
    ck_assert_int_eq(naming_zeroize(KEY(2)), QH_OK);
    ck_assert_int_eq(naming_import("data", 2, 2, NULL), QH_OK);
    if (_i == 1) {
        ck_assert_int_eq(naming_restore_some(backup, 0, 2), QH_EUNSUPPORTED);
        fixture_write_format(FORMAT_CURRENT);
    }
    ck_assert_uint_eq(naming_restore(backup), 1);
    spare = SPARE(2);
    ck_assert_uint_eq(answer_about(spare)->former_name.len, strlen("data"));
    ck_assert_uint_eq(naming_fill(spare), 1);
    ck_assert_uint_eq(naming_fill(naming_labelled("data")), 2);
    ck_assert_uint_eq(naming_restore(backup), 0);

    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ck_assert_uint_eq(naming_restore(backup), 1);
    ASSERT_SAME_ID(naming_labelled("data"), spare);
    ASSERT_SAME_ID(KEY(2), spare);
}
END_TEST

START_TEST(zeroize_never_hits_two_keys_with_one_id_also_without_memory)
{
    struct naming_id twin;

    fixture_write_format(formats_version(FEATURE_VERSION_IDS) - 1);
    ck_assert_int_eq(naming_import("data", 2, 1, NULL), QH_OK);
    twin = KEY(2);
    ck_assert_int_eq(naming_destroy(twin), QH_OK);
    ck_assert_int_eq(naming_import("data", 2, 2, NULL), QH_OK);
    ASSERT_SAME_ID(KEY(2), twin);
    for (unsigned call = 1; failing_open == 0; call++) {
        enum qh_err err;

        failing_open = call;
        err = naming_zeroize(twin);
        ck_assert(err == QH_EREFUSED || (err == QH_ENOMEM && failing_open == 0));
    }
}
END_TEST

START_TEST(the_halves_of_a_displaced_pair_stay_together)
{
    const struct naming_backup *tuesday = lose_a_rotation(false);

    naming_write_number(naming_head("data"), CKA_QUADHSM_GENERATION,
                        atomic_load(&fixture.node.generation));
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ck_assert_int_eq(naming_zeroize(naming_part("data", 2, KEY_NAME_PUBLIC)), QH_OK);
    ck_assert_uint_eq(naming_restore(tuesday), 3);
    ck_assert(object_are_halves(naming_object(SPARE(2)),
                                naming_object(naming_part("data.restored", 2, KEY_NAME_PUBLIC))));
    (void)naming_part("data.restored", 2, KEY_NAME_HMAC);
}
END_TEST

START_TEST(a_copy_is_only_as_usable_as_its_origin)
{
    const struct naming_backup *backup;
    struct naming_id origin, copy;

    naming_generate(NULL, false);
    origin = naming_labelled("plain");
    ck_assert_int_eq(naming_copy(origin, "copy"), QH_OK);
    copy = naming_labelled("copy");
    backup = naming_back_up();
    ck_assert_int_eq(naming_destroy(copy), QH_OK);
    ck_assert_uint_eq(naming_restore(backup), 1);
    ck_assert_int_eq(answer_about(copy)->usable, QUADHSM__USABLE__USABLE_FULLY);

    ck_assert_int_eq(naming_set_flag(origin, CKA_QUADHSM_DISABLED, true), QH_OK);
    ck_assert_int_eq(naming_destroy(copy), QH_OK);
    ck_assert_uint_eq(naming_restore(backup), 1);
    ck_assert_int_eq(answer_about(copy)->usable, QUADHSM__USABLE__USABLE_NOT);

    ck_assert_int_eq(naming_destroy(origin), QH_OK);
    ck_assert_int_eq(naming_destroy(copy), QH_OK);
    ck_assert_int_eq(naming_undelete(copy), QH_OK);
    ck_assert_int_eq(answer_about(copy)->usable, QUADHSM__USABLE__USABLE_NOT);
}
END_TEST

START_TEST(a_version_of_an_earlier_name_keeps_the_settings_of_that_name)
{
    struct naming_id first, second;

    naming_generate("data", false);
    first = KEY(1);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    second = KEY(2);
    ck_assert_int_eq(naming_set_number(naming_head("data"), CKA_QUADHSM_MIN_DECRYPT_VERSION, 2),
                     QH_OK);
    naming_clear(false);
    naming_generate("data", false);
    ck_assert_int_eq(naming_undelete(first), QH_OK);
    ck_assert_int_eq(answer_about(first)->usable, QUADHSM__USABLE__USABLE_NOT);
    ck_assert_int_eq(naming_undelete(second), QH_OK);
    ck_assert_int_eq(naming_undelete(second), QH_OK);
    ASSERT_SAME_ID(naming_labelled("data.restored"), second);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(1));
    ck_assert(!naming_may(first, OBJECT_DECRYPT) && naming_may(second, OBJECT_DECRYPT));

    ck_assert_int_eq(naming_set_flag(naming_head("data.restored"), CKA_QUADHSM_DISABLED, true),
                     QH_OK);
    ck_assert_int_eq(naming_destroy(KEY(1)), QH_OK);
    ck_assert_int_eq(naming_destroy(HMAC(1)), QH_OK);
    ck_assert_int_eq(naming_destroy(naming_head("data")), QH_OK);
    ck_assert_int_eq(naming_undelete(second), QH_OK);
    ASSERT_SAME_ID(KEY(2), second);
    ck_assert(!naming_may(second, OBJECT_DECRYPT));
}
END_TEST

START_TEST(a_version_whose_name_was_purged_comes_back_disabled)
{
    struct naming_id key;

    naming_generate("data", false);
    key = KEY(1);
    naming_clear(false);
    ck_assert_int_eq(naming_purge(naming_head("data")), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert(!naming_may(key, OBJECT_DECRYPT));
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_DISABLED, false), QH_OK);
    ck_assert(naming_may(KEY(1), OBJECT_ENCRYPT));
}
END_TEST

START_TEST(a_backup_does_not_loosen_what_the_trash_knows)
{
    const struct naming_backup *backup;
    struct naming_id plain;

    naming_generate("data", false);
    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    plain = naming_labelled("plain");
    backup = naming_back_up();
    ck_assert_int_eq(naming_set_number(plain, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_DISABLED, true), QH_OK);
    naming_clear(false);
    ck_assert_uint_eq(naming_restore(backup), 4);
    ck_assert(!naming_may(plain, OBJECT_ENCRYPT) && !naming_may(KEY(1), OBJECT_DECRYPT));

    ck_assert_int_eq(naming_set_flag(plain, CKA_QUADHSM_DISABLED, true), QH_OK);
    ck_assert_int_eq(naming_destroy(plain), QH_OK);
    ck_assert_int_eq(naming_undelete(plain), QH_OK);
    ck_assert(!naming_may(plain, OBJECT_DECRYPT));
}
END_TEST

START_TEST(a_key_from_a_backup_gets_the_state_of_the_part_that_is_left)
{
    const struct naming_backup *backup;

    naming_generate("data", false);
    backup = naming_back_up();
    ck_assert_int_eq(naming_set_number(KEY(1), CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    ck_assert_int_eq(naming_zeroize(KEY(1)), QH_OK);
    ck_assert_uint_eq(naming_restore(backup), 1);
    ck_assert(!naming_may(KEY(1), OBJECT_ENCRYPT));
}
END_TEST

START_TEST(a_part_gets_what_was_said_about_its_version_while_it_was_away)
{
    const struct naming_backup *backup;
    struct naming_id hmac;

    naming_generate("data", false);
    backup = naming_back_up();
    hmac = HMAC(1);
    ck_assert_int_eq(naming_destroy(hmac), QH_OK);
    ck_assert_int_eq(naming_set_number(KEY(1), CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    naming_write_flag(KEY(1), CKA_QUADHSM_APPROVAL);
    ck_assert_int_eq(naming_zeroize(KEY(1)), QH_OK);
    ck_assert_int_eq(_i == 0 ? naming_undelete(hmac) : naming_restore_some(backup, 0, 3), QH_OK);
    ck_assert(!naming_may(hmac, OBJECT_SIGN));
    assert_flag(naming_object(hmac), CKA_QUADHSM_APPROVAL, true);
}
END_TEST

START_TEST(a_part_that_was_enabled_since_another_one_left_stays_enabled)
{
    struct naming_id key;

    naming_generate("data", false);
    key = KEY(1);
    ck_assert_int_eq(naming_set_flag(key, CKA_QUADHSM_DISABLED, true), QH_OK);
    ck_assert_int_eq(naming_destroy(HMAC(1)), QH_OK);
    ck_assert_int_eq(naming_set_flag(key, CKA_QUADHSM_DISABLED, false), QH_OK);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert(naming_may(key, OBJECT_ENCRYPT));
}
END_TEST

START_TEST(another_key_with_its_number_neither_ends_a_version_nor_takes_its_hmac_key)
{
    struct template ended = {.count = 0};
    struct naming_id key, hmac;

    with_ulong(&ended, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED);
    naming_generate("data", false);
    key = KEY(1);
    hmac = HMAC(1);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_import("data", 1, 1, &ended), QH_EEXIST);
    ck_assert_int_eq(naming_destroy(hmac), QH_OK);
    ck_assert_int_eq(naming_import("data", 1, 1, &ended), QH_OK);
    ck_assert_int_eq(naming_destroy(HMAC(1)), QH_OK);
    if (_i == 0) {
        ck_assert_int_eq(naming_destroy(KEY(1)), QH_OK);
    }
    ck_assert_int_eq(naming_undelete(hmac), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert(naming_may(key, OBJECT_ENCRYPT) && naming_may(hmac, OBJECT_SIGN));
    assert_value(naming_object(hmac), CKA_QUADHSM_NAME, named_name(naming_object(key)));
}
END_TEST

START_TEST(an_older_record_in_the_trash_does_not_loosen_a_backup)
{
    const struct naming_backup *backup;
    struct naming_id plain;

    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    plain = naming_labelled("plain");
    ck_assert_int_eq(naming_set_flag(plain, CKA_QUADHSM_DISABLED, true), QH_OK);
    backup = naming_back_up();
    ck_assert_int_eq(naming_set_flag(plain, CKA_QUADHSM_DISABLED, false), QH_OK);
    ck_assert_int_eq(naming_destroy(plain), QH_OK);
    ck_assert_uint_eq(naming_restore(backup), 1);
    ck_assert(!naming_may(plain, OBJECT_DECRYPT));
}
END_TEST

START_TEST(a_key_that_leaves_a_destroyed_spare_name_stays_disabled)
{
    struct naming_id key;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    key = KEY(1);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_import("data", 1, 2, NULL), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert_int_eq(naming_set_flag(naming_head("data.restored"), CKA_QUADHSM_DISABLED, true),
                     QH_OK);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_destroy(naming_head("data.restored")), QH_OK);
    ck_assert_int_eq(naming_zeroize(KEY(1)), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ASSERT_SAME_ID(KEY(1), key);
    ck_assert(!naming_may(key, OBJECT_DECRYPT));
}
END_TEST

/* With _i the name is rotated first, so that it knows a higher number than the backup. */
START_TEST(a_backup_with_a_disabled_name_disables_only_the_versions_that_it_brings)
{
    const struct naming_backup *tuesday = lose_a_rotation(true);

    if (_i == 1) {
        (void)naming_rotate("data");
    }
    restore_one(tuesday, naming_head("data"));
    ck_assert(naming_may(naming_labelled("data"), OBJECT_SIGN));
    ck_assert_int_eq(naming_restore_some(tuesday, 1, tuesday->count - 1), QH_OK);
    ck_assert(!naming_may(KEY(2), OBJECT_DECRYPT) && !naming_may(HMAC(2), OBJECT_VERIFY));
    ck_assert(naming_may(KEY(1), OBJECT_DECRYPT));
}
END_TEST

/* The period becomes 0 or 1 second, and the key is destroyed alone or with its partition's others.
 */
START_TEST(no_old_record_outlasts_the_last_one_of_its_key)
{
    struct naming_id key;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    key = KEY(1);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_import("data", 1, 2, NULL), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert_uint_eq(naming_trash_count(), 1);
    naming_keep((uint32_t)_i % 2);
    if (_i / 2 == 0) {
        ck_assert_int_eq(naming_destroy(key), QH_OK);
    } else {
        naming_wipe();
    }
    ck_assert_uint_eq(naming_trash_count(), (unsigned)(_i % 2 * (_i / 2 == 0 ? 1 : 4)));
}
END_TEST

START_TEST(a_version_of_a_disabled_name_is_also_disabled_under_a_spare_name)
{
    const struct naming_backup *backup;
    struct naming_id first;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    first = KEY(1);
    ck_assert_int_eq(naming_destroy(first), QH_OK);
    ck_assert_int_eq(naming_import("data", 2, 2, NULL), QH_OK);
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_DISABLED, true), QH_OK);
    backup = naming_back_up();
    ck_assert_int_eq(naming_set_flag(naming_head("data"), CKA_QUADHSM_DISABLED, false), QH_OK);
    ck_assert_int_eq(naming_import("data", 1, 3, NULL), QH_OK);
    ck_assert_int_eq(naming_undelete(first), QH_OK);
    ck_assert_int_eq(naming_zeroize(KEY(2)), QH_OK);
    ck_assert_int_eq(naming_import("data", 2, 4, NULL), QH_OK);
    (void)naming_restore(backup);
    ck_assert(!naming_may(SPARE(2), OBJECT_DECRYPT));
}
END_TEST

/* With _i one person has ended the public half, and otherwise the backup has the key ended. */
START_TEST(a_pair_that_joins_its_name_has_the_state_of_the_backup_and_not_of_its_half)
{
    const struct naming_backup *before, *after;
    struct naming_id key;

    naming_generate(NULL, true);
    key = naming_labelled("plain");
    before = naming_back_up();
    ck_assert_int_eq(naming_adopt(key, "data"), QH_OK);
    if (_i == 0) {
        ck_assert_int_eq(naming_set_number(key, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    }
    after = naming_back_up();
    naming_clear(true);
    (void)naming_restore(before);
    if (_i == 1) {
        ck_assert_int_eq(
            naming_set_number(naming_public("plain"), CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED),
            QH_OK);
    }
    (void)naming_restore(after);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert(naming_may(key, OBJECT_SIGN) == (_i == 1));
}
END_TEST

/* A restore under a spare name leaves the record of the destruction before it. */
START_TEST(a_key_with_too_many_records_is_not_zeroized_in_part)
{
    const struct naming_backup *backup;
    struct naming_id key;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    key = KEY(1);
    backup = naming_back_up();
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_import("data", 1, 2, NULL), QH_OK);
    while (naming_trash_count() < 24) {
        (void)naming_restore(backup);
        ck_assert_int_eq(naming_destroy(key), QH_OK);
    }
    ck_assert_int_eq(naming_zeroize(key), QH_ELIMIT);
    ck_assert_int_eq(naming_purge(key), QH_OK);
    ck_assert_int_eq(naming_zeroize(key), QH_OK);
    ck_assert_uint_eq(naming_trash_count(), 0);
}
END_TEST

START_TEST(the_records_of_other_keys_and_names_with_one_id_stay)
{
    fixture_write_format(formats_version(FEATURE_VERSION_IDS) - 1);
    for (uint8_t fill = 1; fill <= 2; fill++) {
        ck_assert_int_eq(naming_import("data", 2, fill, NULL), QH_OK);
        ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
        naming_keep(60);
    }
    ck_assert_uint_eq(naming_trash_count(), 2);
    naming_clear(false);
    naming_keep(0);
    naming_generate("data", false);
    naming_clear(false);
    ck_assert_uint_eq(naming_trash_count(), 3);
}
END_TEST

START_TEST(a_key_in_service_stays_so_when_it_joins_a_name_without_a_newest_version)
{
    const struct naming_backup *before, *after;
    struct naming_id first;

    naming_generate(NULL, true);
    first = naming_labelled("plain");
    before = naming_back_up();
    ck_assert_int_eq(naming_adopt(first, "data"), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    after = naming_back_up();
    naming_clear(true);
    ck_assert_uint_eq(naming_restore(before), 2);
    restore_one(after, naming_head("data"));
    restore_one(after, first);
    restore_one(after, naming_public("plain"));
    ASSERT_SAME_ID(naming_labelled("plain"), KEY(1));
    ASSERT_SAME_ID(naming_public("plain"), naming_part("data", 1, KEY_NAME_PUBLIC));
    ck_assert(naming_may(first, OBJECT_SIGN));
    ck_assert_uint_eq(naming_restore(after), 2);
    ck_assert_uint_eq(fixture.answer->kept->n_shared_names, 0);
    ASSERT_SAME_ID(naming_labelled("plain"), KEY(2));
}
END_TEST

START_TEST(a_key_from_a_backup_skips_numbers_when_it_gets_a_name)
{
    const struct naming_backup *backup;

    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    backup = naming_back_up();
    naming_clear(_i == 0);
    ck_assert_uint_eq(naming_restore(backup), 1);
    ck_assert_int_eq(naming_adopt(naming_labelled("plain"), "data"), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2 + KEY_NAME_MARGIN);
    ck_assert_uint_eq(naming_rotate("data"), 3 + KEY_NAME_MARGIN);
}
END_TEST

/* The key that comes back is the version, or the one without a name. */
START_TEST(the_answer_tells_that_a_version_shares_its_label)
{
    struct naming_id first;

    ck_assert_int_eq(naming_import(_i == 0 ? "plain" : NULL, 0, 1, NULL), QH_OK);
    first = naming_labelled("plain");
    naming_clear(false);
    ck_assert_int_eq(naming_import(_i == 1 ? "plain" : NULL, 0, 2, NULL), QH_OK);
    ck_assert_int_eq(naming_undelete(first), QH_OK);
    ck_assert_uint_eq(fixture.answer->kept->n_shared_names, _i < 2);
}
END_TEST

START_TEST(a_version_of_another_type_gets_a_spare_name_with_all_its_parts)
{
    struct naming_id parts[KEY_NAME_PARTS];

    naming_generate("data", true);
    for (enum key_name_part part = KEY_NAME_KEY; part < KEY_NAME_PARTS; part++) {
        parts[part] = naming_part("data", 1, part);
        ck_assert_int_eq(naming_destroy(parts[part]), QH_OK);
    }
    ck_assert_int_eq(naming_import("data", 2, 1, NULL), QH_OK);
    for (enum key_name_part part = KEY_NAME_KEY; part < KEY_NAME_PARTS; part++) {
        ck_assert_int_eq(naming_undelete(parts[part]), QH_OK);
        ASSERT_SAME_ID(naming_part("data.restored", 1, part), parts[part]);
    }
}
END_TEST

/* With _i the spare name is destroyed before the key comes back. */
START_TEST(a_version_that_was_rotated_under_a_spare_name_stays_there)
{
    const struct naming_backup *backup;
    struct naming_id key;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    key = KEY(1);
    backup = naming_back_up();
    naming_clear(true);
    ck_assert_int_eq(naming_import("data", 1, 2, NULL), QH_OK);
    ck_assert_uint_eq(naming_restore(backup), 2);
    (void)naming_rotate("data.restored");
    ck_assert_int_eq(naming_zeroize(KEY(1)), QH_OK);
    ck_assert_int_eq(naming_zeroize(naming_head("data")), QH_OK);
    if (_i == 1) {
        ck_assert_int_eq(naming_destroy(key), QH_OK);
        naming_clear(false);
    }
    (void)naming_restore(backup);
    ASSERT_SAME_ID(SPARE(1), key);
    ck_assert(_i == 1 || naming_object(naming_head("data")) == NULL);
    ck_assert(naming_may(key, OBJECT_DECRYPT) && !naming_may(key, OBJECT_ENCRYPT));
}
END_TEST

START_TEST(a_key_that_gets_its_name_again_after_a_restore_takes_its_lost_versions)
{
    const struct naming_backup *before, *after;
    struct naming_id first, second;

    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    first = naming_labelled("plain");
    before = naming_back_up();
    ck_assert_int_eq(naming_adopt(first, "data"), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    second = KEY(2);
    after = naming_back_up();
    ck_assert_int_eq(naming_zeroize(first), QH_OK);
    ck_assert_uint_eq(naming_restore(before), 1);
    ASSERT_SAME_ID(naming_labelled("data:v1"), first);

    naming_clear(true);
    (void)naming_restore(before);
    atomic_store(&fixture.node.generation, 2);
    ck_assert_int_eq(naming_adopt(first, "data"), QH_OK);
    ck_assert_uint_ge(naming_rotate("data"), 2 + KEY_NAME_MARGIN);
    ck_assert_uint_eq(naming_restore(after), 1);
    ASSERT_SAME_ID(KEY(2), second);
}
END_TEST

START_TEST(a_key_joins_the_name_that_it_got_between_two_backups)
{
    const struct naming_backup *before, *after;
    struct naming_id first;

    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    first = naming_labelled("plain");
    before = naming_back_up();
    ck_assert_int_eq(naming_adopt(first, "plain"), QH_OK);
    ck_assert_uint_eq(naming_rotate("plain"), 2);
    after = naming_back_up();
    ck_assert_int_eq(naming_zeroize(first), QH_OK);
    ck_assert_uint_eq(naming_restore(before), 1);
    ASSERT_SAME_ID(naming_labelled("plain:v1"), first);

    naming_clear(true);
    ck_assert_uint_eq(naming_restore(before), 1);
    ck_assert_uint_eq(naming_restore(after), 3);
    ASSERT_SAME_ID(naming_part("plain", 1, KEY_NAME_KEY), first);
    ASSERT_SAME_ID(naming_labelled("plain"), naming_part("plain", 2, KEY_NAME_KEY));
}
END_TEST

START_TEST(a_restore_and_an_import_do_not_take_one_place)
{
    const struct naming_backup *backup;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    ck_assert_int_eq(naming_import("data", 2, 2, NULL), QH_OK);
    backup = naming_back_up();
    ck_assert_int_eq(naming_zeroize(KEY(1)), QH_OK);
    naming_waits = true;
    for (int step = 0; step < 2; step++) {
        (void)(step == _i ? naming_import("data", 1, 3, NULL)
                          : naming_restore_some(backup, 0, backup->count));
    }
    fixture_apply();
    ck_assert_int_eq(fixture.answer->error, _i == 0 ? QH_OK : QH_EEXIST);
    ck_assert_uint_eq(naming_fill(_i == 0 ? SPARE(1) : KEY(1)), 1);
}
END_TEST

START_TEST(a_restore_that_alters_too_many_objects_alters_none)
{
    const struct naming_backup *backup;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    for (unsigned i = 1; i < EDITS_MAX; i++) {
        (void)naming_rotate("data");
    }
    backup = naming_back_up();
    naming_clear(true);
    ck_assert_int_eq(naming_restore_some(backup, 0, EDITS_MAX + 1), QH_ELIMIT);
    ck_assert_ptr_null(naming_object(naming_head("data")));
    ck_assert_int_eq(naming_restore_some(backup, 0, EDITS_MAX), QH_OK);
}
END_TEST

START_TEST(a_long_name_never_runs_out_of_spare_names)
{
    char name[KEY_NAME_SIZE_MAX + 1] = "", room[KEY_NAME_SIZE_MAX + 1];
    struct bytes spare;

    memset(name, 'n', KEY_NAME_SIZE_MAX);
    spare = named_return_spare(text_span(name), 1, room);
    ck_assert(named_return_is_spare(spare, text_span(name)) &&
              !named_return_is_spare(spare, spare));
    ck_assert_int_eq(naming_import(name, 1, 0, NULL), QH_OK);
    for (uint8_t fill = 1; fill <= 101; fill++) {
        struct naming_id key = naming_part(name, 1, KEY_NAME_KEY);

        ck_assert_int_eq(naming_destroy(key), QH_OK);
        ck_assert_int_eq(naming_import(name, 1, fill, NULL), QH_OK);
        ck_assert_int_eq(naming_undelete(key), QH_OK);
        spare = named_return_spare(text_span(name), fill, room);
        ck_assert(key_name_valid(spare) && named_return_is_spare(spare, text_span(name)));
        assert_value(naming_object(key), CKA_QUADHSM_NAME, spare);
    }
}
END_TEST

START_TEST(all_parts_return_to_one_name_behind_the_taken_ones)
{
    const struct naming_backup *backup;
    char room[KEY_NAME_SIZE_MAX + 1];

    naming_generate("data", true);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    backup = naming_back_up();
    naming_clear(true);
    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    for (unsigned number = 1; number <= 25; number++) {
        (void)named_return_spare(text_span("data"), number, room);
        ck_assert_int_eq(naming_import(room, 1, 1, NULL), QH_OK);
    }
    for (unsigned i = 0; i < backup->count; i++) {
        ck_assert_int_eq(naming_restore_some(backup, i, 1), QH_OK);
    }
    for (unsigned i = 0; i < 2 * KEY_NAME_PARTS; i++) {
        ck_assert_ptr_nonnull(naming_object(
            naming_part("data.restored-26", 1 + i / KEY_NAME_PARTS, i % KEY_NAME_PARTS)));
    }
    ck_assert_uint_eq(naming_restore(backup), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("bring_back");
    TCase *test = tcase_create("bring_back");

    tcase_add_checked_fixture(test, naming_setup, naming_teardown);
    tcase_set_timeout(test, 60);
    tcase_add_test(test, the_versions_of_a_newer_backup_fill_the_gap_of_a_rotation);
    tcase_add_test(test, a_later_version_becomes_the_newest);
    tcase_add_loop_test(test, an_undeleted_name_skips_no_number_in_any_order, 0, 2);
    tcase_add_loop_test(
        test, a_second_key_with_one_number_gets_a_spare_name_until_its_place_is_free, 0, 2);
    tcase_add_test(test, the_halves_of_a_displaced_pair_stay_together);
    tcase_add_test(test, a_copy_is_only_as_usable_as_its_origin);
    tcase_add_test(test, a_version_of_an_earlier_name_keeps_the_settings_of_that_name);
    tcase_add_test(test, a_version_whose_name_was_purged_comes_back_disabled);
    tcase_add_test(test, a_backup_does_not_loosen_what_the_trash_knows);
    tcase_add_test(test, a_key_from_a_backup_gets_the_state_of_the_part_that_is_left);
    tcase_add_test(test, a_key_joins_the_name_that_it_got_between_two_backups);
    tcase_add_loop_test(test, a_restore_and_an_import_do_not_take_one_place, 0, 2);
    tcase_add_test(test, a_restore_that_alters_too_many_objects_alters_none);
    tcase_add_test(test, a_long_name_never_runs_out_of_spare_names);
    tcase_add_loop_test(test, a_part_gets_what_was_said_about_its_version_while_it_was_away, 0, 2);
    tcase_add_test(test, a_part_that_was_enabled_since_another_one_left_stays_enabled);
    tcase_add_loop_test(
        test, another_key_with_its_number_neither_ends_a_version_nor_takes_its_hmac_key, 0, 2);
    tcase_add_test(test, an_older_record_in_the_trash_does_not_loosen_a_backup);
    tcase_add_test(test, a_key_that_leaves_a_destroyed_spare_name_stays_disabled);
    tcase_add_loop_test(
        test, a_backup_with_a_disabled_name_disables_only_the_versions_that_it_brings, 0, 2);
    tcase_add_loop_test(test, no_old_record_outlasts_the_last_one_of_its_key, 0, 4);
    tcase_add_test(test, a_version_of_a_disabled_name_is_also_disabled_under_a_spare_name);
    tcase_add_loop_test(
        test, a_pair_that_joins_its_name_has_the_state_of_the_backup_and_not_of_its_half, 0, 2);
    tcase_add_test(test, zeroize_never_hits_two_keys_with_one_id_also_without_memory);
    tcase_add_test(test, a_key_with_too_many_records_is_not_zeroized_in_part);
    tcase_add_test(test, the_records_of_other_keys_and_names_with_one_id_stay);
    tcase_add_test(test, a_key_in_service_stays_so_when_it_joins_a_name_without_a_newest_version);
    tcase_add_loop_test(test, a_key_from_a_backup_skips_numbers_when_it_gets_a_name, 0, 2);
    tcase_add_loop_test(test, the_answer_tells_that_a_version_shares_its_label, 0, 3);
    tcase_add_test(test, a_version_of_another_type_gets_a_spare_name_with_all_its_parts);
    tcase_add_loop_test(test, a_version_that_was_rotated_under_a_spare_name_stays_there, 0, 2);
    tcase_add_test(test, a_key_that_gets_its_name_again_after_a_restore_takes_its_lost_versions);
    tcase_add_test(test, all_parts_return_to_one_name_behind_the_taken_ones);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
