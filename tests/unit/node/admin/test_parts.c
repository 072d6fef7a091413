/* Tests that a version is one thing with an id of its own, also while its parts are removed. */
#include "tests/unit/node/admin/naming.h"
#include "wire/effect.h"

#define KEY(version) naming_part("data", version, KEY_NAME_KEY)
#define PUBLIC(version) naming_part("data", version, KEY_NAME_PUBLIC)
#define HMAC(version) naming_part("data", version, KEY_NAME_HMAC)

START_TEST(a_number_that_is_imported_again_gets_another_id)
{
    uint64_t version = 1 + (uint64_t)_i;
    struct naming_id first, second;

    ck_assert_int_eq(naming_import("data", version, 1, NULL), QH_OK);
    first = KEY(version);
    ck_assert_int_eq(naming_zeroize(first), QH_OK);
    ck_assert_int_eq(naming_import("data", version, 2, NULL), QH_OK);
    second = KEY(version);
    ck_assert_mem_ne(first.base, second.base, OBJECT_ID_SIZE);
}
END_TEST

START_TEST(an_older_node_finds_the_versions_of_a_cluster_that_it_is_in)
{
    struct naming_id computed;

    fixture_write_format(formats_version(FEATURE_VERSION_IDS) - 1);
    naming_generate("data", true);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    for (unsigned i = 0; i < 2 * KEY_NAME_PARTS; i++) {
        uint64_t version = 1 + i / KEY_NAME_PARTS;

        named_version_id(naming_object(naming_head("data")), version, i % KEY_NAME_PARTS,
                         computed.base);
        ASSERT_SAME_ID(naming_part("data", version, i % KEY_NAME_PARTS), computed);
    }
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ck_assert_uint_eq(named_version(naming_object(naming_head("data"))), 2);
}
END_TEST

START_TEST(a_name_that_is_destroyed_twice_is_in_the_trash_twice)
{
    for (unsigned i = 0; i < 3; i++) {
        naming_generate("data", false);
        naming_clear(false);
    }
    ck_assert_uint_eq(naming_trash_count(), 9);
}
END_TEST

START_TEST(a_recovered_cluster_skips_the_margin_once)
{
    uint64_t version;

    naming_generate("data", false);
    atomic_fetch_add(&fixture.node.generation, 1);
    ck_assert_int_eq(naming_set_number(naming_head("data"), CKA_QUADHSM_MIN_DECRYPT_VERSION, 1),
                     QH_OK);
    ck_assert_int_eq(naming_import("data", 2, 1, NULL), QH_OK);
    version = naming_rotate("data");
    ck_assert_uint_ge(version, 3 + KEY_NAME_MARGIN);
    ck_assert_uint_eq(naming_rotate("data"), version + 1);
}
END_TEST

START_TEST(a_change_of_any_part_reaches_all_parts)
{
    struct naming_id changed;

    naming_generate("data", true);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    changed = naming_part("data", 2, (enum key_name_part)_i);
    ck_assert_int_eq(naming_set_flag(changed, CKA_QUADHSM_DISABLED, true), QH_OK);
    for (enum key_name_part part = KEY_NAME_KEY; part < KEY_NAME_PARTS; part++) {
        assert_flag(naming_object(naming_part("data", 2, part)), CKA_QUADHSM_DISABLED, true);
        ck_assert(naming_may(naming_part("data", 1, part), OBJECT_VERIFY));
    }
    ck_assert_int_eq(naming_set_flag(changed, CKA_QUADHSM_DISABLED, false), QH_OK);
    ck_assert_int_eq(naming_set_number(changed, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    for (enum key_name_part part = KEY_NAME_KEY; part < KEY_NAME_PARTS; part++) {
        struct naming_id id = naming_part("data", 2, part);

        ck_assert_uint_eq(lifecycle_state(naming_object(id)), LIFECYCLE_COMPROMISED);
        ck_assert(naming_may(id, OBJECT_VERIFY));
    }
}
END_TEST

START_TEST(another_part_is_no_way_around_the_officers)
{
    naming_generate("data", true);
    naming_role = HSM_ROLE_PO;
    ck_assert_int_eq(naming_set_flag(PUBLIC(1), CKA_QUADHSM_DISABLED, true), QH_EPERM);
    naming_role = HSM_ROLE_CO;
    fixture_write_policy(1, EFFECT_KIND(DELETE));
    ck_assert_int_eq(naming_set_number(PUBLIC(1), CKA_QUADHSM_STATE, LIFECYCLE_DEACTIVATED),
                     QH_EAPPROVAL);
    ck_assert_int_eq(naming_set_flag(KEY(1), CKA_QUADHSM_APPROVAL, true), QH_OK);
    assert_flag(naming_object(HMAC(1)), CKA_QUADHSM_APPROVAL, true);
    ck_assert_int_eq(naming_set_flag(PUBLIC(1), CKA_QUADHSM_DISABLED, true), QH_EAPPROVAL);
    ck_assert_int_eq(naming_set_flag(PUBLIC(1), CKA_QUADHSM_DISABLED, false), QH_OK);
    ck_assert(naming_may(KEY(1), OBJECT_SIGN));
}
END_TEST

START_TEST(a_public_half_without_its_key_is_no_way_around_the_officers)
{
    naming_generate("data", true);
    ck_assert_int_eq(naming_destroy(KEY(1)), QH_OK);
    if (_i == 1) {
        ck_assert_int_eq(naming_destroy(HMAC(1)), QH_OK);
    }
    fixture_write_policy(1, EFFECT_KIND(DELETE));
    ck_assert_int_eq(naming_set_number(PUBLIC(1), CKA_QUADHSM_STATE, LIFECYCLE_DEACTIVATED),
                     QH_EAPPROVAL);
    if (_i == 0) {
        ck_assert_int_eq(naming_set_flag(HMAC(1), CKA_QUADHSM_APPROVAL, true), QH_OK);
        ck_assert_int_eq(naming_set_flag(PUBLIC(1), CKA_QUADHSM_DISABLED, true), QH_EAPPROVAL);
    }
}
END_TEST

START_TEST(an_ended_public_half_does_not_join_a_key_that_is_not)
{
    struct template half;
    uint8_t point[80];
    struct bytes stored;

    naming_generate(NULL, true);
    ck_assert_int_eq(
        naming_set_number(naming_public("plain"), CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    ck_assert_int_eq(naming_adopt(naming_labelled("plain"), "ended"), QH_ETEMPLATE);
    ck_assert_int_eq(
        naming_set_number(naming_labelled("plain"), CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED),
        QH_OK);
    ck_assert_int_eq(naming_adopt(naming_labelled("plain"), "ended"), QH_OK);

    naming_generate("data", true);
    stored = object_bytes(naming_object(PUBLIC(1)), CKA_EC_POINT);
    begin(&half, CKO_PUBLIC_KEY, CKK_EC);
    with(&half, CKA_EC_POINT, span(memcpy(point, stored.base, stored.size), stored.size));
    with(&half, CKA_EC_PARAMS, span(p256_params, sizeof p256_params));
    with_flag(&half, CKA_TOKEN, true);
    with_text(&half, CKA_QUADHSM_NAME, "data");
    ck_assert_int_eq(naming_destroy(PUBLIC(1)), QH_OK);
    with_ulong(&half, CKA_QUADHSM_STATE, LIFECYCLE_DEACTIVATED);
    ck_assert_int_eq(naming_create(&half), QH_ETEMPLATE);
    ck_assert_int_eq(naming_set_number(KEY(1), CKA_QUADHSM_STATE, LIFECYCLE_DEACTIVATED), QH_OK);
    ck_assert_int_eq(naming_create(&half), QH_OK);
}
END_TEST

START_TEST(the_partition_officer_does_not_zeroize_a_key_through_its_old_record)
{
    struct naming_id key;

    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    key = KEY(1);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_import("data", 1, 2, NULL), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    naming_role = HSM_ROLE_PO;
    ck_assert_int_eq(naming_zeroize(key), QH_EREFUSED);
    ck_assert_int_eq(naming_purge(key), QH_OK);
    ck_assert_uint_eq(naming_fill(key), 1);
}
END_TEST

START_TEST(key_restrictions_from_an_older_node_bind_the_parts_that_outlive_the_key)
{
    struct naming_id hmac, public;

    naming_generate("data", true);
    hmac = HMAC(1);
    public = PUBLIC(1);
    naming_write_number(KEY(1), CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED);
    naming_write_flag(KEY(1), CKA_QUADHSM_APPROVAL);
    ck_assert(!naming_may(hmac, OBJECT_SIGN));
    ck_assert(!naming_may(public, OBJECT_ENCRYPT));
    fixture_write_policy(1, EFFECT_KIND(EXPORT));
    ck_assert_int_eq(naming_destroy(hmac), QH_EAPPROVAL);
    fixture_write_policy(0, 0);
    ck_assert_int_eq(naming_destroy(KEY(1)), QH_OK);
    ck_assert(!naming_may(hmac, OBJECT_SIGN));
    ck_assert(!naming_may(public, OBJECT_ENCRYPT));
    assert_flag(naming_object(hmac), CKA_QUADHSM_APPROVAL, true);
}
END_TEST

START_TEST(a_key_that_cannot_be_modified_takes_only_a_state)
{
    struct template fixed = {.count = 0}, both = {.count = 0};
    struct naming_id id;

    with_flag(&fixed, CKA_MODIFIABLE, false);
    ck_assert_int_eq(naming_import(NULL, 0, 1, &fixed), QH_OK);
    id = naming_labelled("plain");
    with_flag(&both, CKA_QUADHSM_DISABLED, true);
    with_flag(&both, CKA_WRAP, true);
    ck_assert_int_eq(naming_set(id, &both), QH_EREADONLY);
    ck_assert_int_eq(naming_set_flag(id, CKA_QUADHSM_DISABLED, true), QH_OK);
    ck_assert(!naming_may(id, OBJECT_DECRYPT));
    ck_assert_int_eq(naming_set_flag(id, CKA_QUADHSM_DISABLED, false), QH_OK);
    ck_assert_int_eq(naming_set_number(id, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
    ck_assert(naming_may(id, OBJECT_DECRYPT) && !naming_may(id, OBJECT_ENCRYPT));
}
END_TEST

START_TEST(the_version_before_takes_over_from_a_removed_one_whose_number_stays_used)
{
    struct naming_id first;

    ck_assert_int_eq(naming_import(NULL, 0, 1, NULL), QH_OK);
    first = naming_labelled("plain");
    ck_assert_int_eq(naming_adopt(first, "data"), QH_OK);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ck_assert(!naming_may(first, OBJECT_SIGN));
    ck_assert_int_eq(_i == 0 ? naming_destroy(KEY(2)) : naming_zeroize(KEY(2)), QH_OK);
    ASSERT_SAME_ID(naming_labelled("plain"), first);
    ck_assert(naming_may(first, OBJECT_SIGN));
    ck_assert_uint_eq(naming_rotate("data"), 3);
    ASSERT_SAME_ID(naming_labelled("plain"), KEY(3));
}
END_TEST

START_TEST(a_version_below_a_minimum_does_not_take_over)
{
    naming_generate("data", false);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    ck_assert_int_eq(naming_set_number(naming_head("data"),
                                       _i == 0 ? CKA_QUADHSM_MIN_DECRYPT_VERSION
                                               : CKA_QUADHSM_MIN_ENCRYPT_VERSION,
                                       2),
                     QH_OK);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ASSERT_SAME_ID(naming_labelled("data:v1"), KEY(1));
    ck_assert(!naming_may(KEY(1), OBJECT_ENCRYPT));
}
END_TEST

START_TEST(an_unmarked_version_does_not_take_over_from_a_marked_one)
{
    naming_generate("data", false);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    naming_write_flag(KEY(2), CKA_QUADHSM_APPROVAL);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ck_assert(!naming_may(KEY(1), OBJECT_ENCRYPT));
    ck_assert_int_eq(naming_import("data", 3, 1, NULL), QH_EREFUSED);
    fixture_write_policy(1, EFFECT_KIND(EXPORT));
    ck_assert_int_eq(naming_set_number(naming_head("data"), CKA_QUADHSM_MIN_ENCRYPT_VERSION, 1),
                     QH_EAPPROVAL);
    fixture_write_policy(0, 0);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    assert_flag(naming_object(KEY(3)), CKA_QUADHSM_APPROVAL, true);
}
END_TEST

START_TEST(a_full_store_lets_a_version_be_stopped_and_removed)
{
    struct template revoke = {0};
    struct store_record record;
    struct record_key key;

    naming_generate("data", false);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    key = record_key_object(fixture_partition(3)->id, KEY(1).base);
    naming_fill_store();
    with_text(&revoke, CKA_QUADHSM_TAGS, "");
    with_text(&revoke, CKA_END_DATE, "20990101");
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    with_ulong(&revoke, CKA_QUADHSM_IF_REVISION, record.mod_revision);
    ck_assert_int_eq(naming_set(KEY(1), &revoke), QH_ELIMIT);
    with_ulong(&revoke, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED);
    ck_assert_int_eq(naming_set(KEY(1), &revoke), QH_OK);
    ck_assert_int_eq(naming_set_flag(KEY(2), CKA_WRAP, true), QH_ELIMIT);
    ck_assert_int_eq(naming_set_flag(KEY(2), CKA_QUADHSM_DISABLED, true), QH_OK);
    ck_assert_int_eq(naming_destroy(KEY(2)), QH_OK);
    ASSERT_SAME_ID(naming_labelled("data"), KEY(1));
}
END_TEST

static void destroy_keys_with_long_ids(uint8_t count)
{
    static const uint8_t long_id[30000];
    struct template more = {0};

    with(&more, CKA_ID, span(long_id, sizeof long_id));
    for (uint8_t i = 0; i < count; i++) {
        ck_assert_int_eq(naming_import(NULL, 0, i, &more), QH_OK);
        ck_assert_int_eq(naming_destroy(naming_labelled("plain")), QH_OK);
    }
}

static const Quadhsm__KeptInfoList *list_trash(struct bytes after)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = QUADHSM__REQUEST__OP_KEPT_LIST;
    message->kept_list = wire_message_new(&quadhsm__kept_list__descriptor);
    message->kept_list->after = wire_bytes(after);
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_PO, dispatch_handle), QH_OK);
    return fixture.answer->kept;
}

START_TEST(a_page_of_the_trash_ends_by_size)
{
    const Quadhsm__KeptInfoList *page;

    destroy_keys_with_long_ids(12);
    page = list_trash((struct bytes){NULL, 0});
    ck_assert_uint_eq(page->n_kept, 9);
    page = list_trash(wire_span(page->next));
    ck_assert_uint_eq(page->n_kept, 3);
    ck_assert_uint_eq(page->next.len, 0);
}
END_TEST

START_TEST(a_restore_or_purge_takes_only_the_items_that_its_answer_holds)
{
    const Quadhsm__KeptInfoList *page;
    Quadhsm__KeptRestore *restore = wire_message_new(&quadhsm__kept_restore__descriptor);
    Quadhsm__Request *message;

    destroy_keys_with_long_ids(3);
    page = list_trash((struct bytes){NULL, 0});
    restore->discard = _i == 1;
    restore->items = wire_zalloc(page->n_kept * sizeof(Quadhsm__KeptItem *));
    for (size_t i = 0; i < page->n_kept; i++) {
        Quadhsm__KeptItem *item = wire_message_new(&quadhsm__kept_item__descriptor);

        item->id = wire_bytes(wire_span(page->kept[i]->object));
        item->until_unix_s = page->kept[i]->until_unix_s;
        restore->items[restore->n_items++] = item;
    }
    message = fixture_message(3);
    message->op_case = QUADHSM__REQUEST__OP_KEPT_RESTORE;
    message->kept_restore = restore;
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_PO, dispatch_handle), QH_OK);
    ck_assert_uint_eq(fixture.answer->kept->n_kept, 1);
    ck_assert_uint_eq(naming_trash_count(), 2);
}
END_TEST

static struct naming_id import_with_long_label(uint8_t fill)
{
    static char label[32700];
    struct template changes = {0};
    struct naming_id key;

    ck_assert_int_eq(naming_import(NULL, 0, fill, NULL), QH_OK);
    key = naming_labelled("plain");
    with(&changes, CKA_LABEL, span(memset(label, 'x', sizeof label), sizeof label));
    ck_assert_int_eq(naming_set(key, &changes), QH_OK);
    return key;
}

START_TEST(a_key_returns_although_another_has_its_long_label)
{
    struct naming_id key = import_with_long_label(1);

    ck_assert_int_eq(naming_adopt(key, "data"), QH_OK);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    (void)import_with_long_label(2);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ck_assert_uint_eq(fixture.answer->kept->n_shared_names, 1);
}
END_TEST

START_TEST(a_name_object_is_removed_only_after_all_parts)
{
    enum qh_err (*end)(struct naming_id id) = _i == 0 ? naming_destroy : naming_zeroize;

    naming_generate("data", false);
    ck_assert_int_eq(end(KEY(1)), QH_OK);
    ck_assert_int_eq(end(naming_head("data")), QH_EREADONLY);
    ck_assert_int_eq(end(HMAC(1)), QH_OK);
    ck_assert_int_eq(end(naming_head("data")), QH_OK);
}
END_TEST

START_TEST(zeroizing_a_marked_key_in_the_trash_needs_officers)
{
    struct naming_id marked, other;

    naming_generate("data", false);
    naming_generate("other", false);
    marked = KEY(1);
    other = naming_labelled("other");
    naming_write_flag(marked, CKA_QUADHSM_APPROVAL);
    naming_clear(false);
    fixture_write_policy(1, EFFECT_KIND(EXPORT));
    ck_assert_int_eq(naming_zeroize(marked), QH_EAPPROVAL);
    ck_assert_int_eq(naming_zeroize(other), QH_OK);
}
END_TEST

/* ---- the reserve in the record of a key ---- */

static const uint8_t filler[ATTRIBUTE_SIZE_MAX];

static enum qh_err set_filler(struct naming_id id, CK_ATTRIBUTE_TYPE type, size_t size)
{
    struct template changes = {.count = 0};

    with(&changes, type, span(filler, size));
    return naming_set(id, &changes);
}

/* Make a private key as large as the node allows. */
static void fill_key(struct naming_id key)
{
    size_t size = 0;

    ck_assert_int_eq(set_filler(key, CKA_ID, sizeof filler), QH_OK);
    for (size_t step = sizeof filler / 2; step > 0; step /= 2) {
        size += set_filler(key, CKA_SUBJECT, size + step) == QH_OK ? step : 0;
    }
    ck_assert_uint_gt(size, 30000);
    ck_assert_int_eq(set_filler(key, CKA_SUBJECT, size + 1), QH_ELIMIT);
}

START_TEST(a_full_key_returns_under_a_spare_name_and_can_be_stopped)
{
    struct naming_id key;

    naming_generate("data", true);
    key = KEY(1);
    fill_key(key);
    naming_clear(false);
    ck_assert_int_eq(naming_import("data", 1, 1, NULL), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ASSERT_SAME_ID(naming_part("data.restored", 1, KEY_NAME_KEY), key);
    ck_assert_int_eq(naming_set_flag(key, CKA_QUADHSM_DISABLED, true), QH_OK);
    ck_assert_int_eq(naming_set_number(key, CKA_QUADHSM_STATE, LIFECYCLE_COMPROMISED), QH_OK);
}
END_TEST

START_TEST(a_full_key_returns_without_the_long_label_of_another_version)
{
    struct naming_id key;

    naming_generate("data", true);
    ck_assert_uint_eq(naming_rotate("data"), 2);
    key = KEY(2);
    ck_assert_uint_eq(naming_rotate("data"), 3);
    fill_key(key);
    ck_assert_int_eq(naming_destroy(key), QH_OK);
    ck_assert_int_eq(naming_destroy(KEY(3)), QH_OK);
    ck_assert_int_eq(set_filler(KEY(1), CKA_LABEL, sizeof filler), QH_OK);
    ck_assert_int_eq(naming_undelete(key), QH_OK);
    ASSERT_SAME_ID(KEY(2), key);
}
END_TEST

START_TEST(a_new_key_leaves_the_reserve_free)
{
    struct template more = {.count = 0};

    with(&more, CKA_ID, span(filler, sizeof filler));
    with(&more, CKA_LABEL, span(filler, _i == 0 ? 30000 : 31000));
    ck_assert_int_eq(naming_import("data", 1, 1, &more), _i == 0 ? QH_OK : QH_ELIMIT);
}
END_TEST

/* ---- the answers that are stored for repeated requests ---- */

struct leak {
    struct bytes value;
    bool found;
};

static bool find_leak(void *data, const struct store_record *record)
{
    struct leak *leak = data;
    SECRET_SCOPED struct secret *plain = NULL;

    if (keyring_open(fixture.keyring, record->key, record->value, &plain, NULL) == QH_OK &&
        memmem(secret_view(plain), secret_size(plain), leak->value.base, leak->value.size) !=
            NULL) {
        leak->found = true;
    }
    return true;
}

static bool an_answer_has(struct bytes value)
{
    struct leak leak = {value, false};

    record_scan(fixture.store, record_prefix("r"), find_leak, &leak);
    return leak.found;
}

/* The attribute of the last object in the answer. The base is NULL if there is none. */
static struct bytes answered(CK_ATTRIBUTE_TYPE type)
{
    const Quadhsm__ObjectList *list = fixture.answer->objects;
    const Quadhsm__Object *object = list->objects[list->n_objects - 1];

    for (size_t i = 0; i < object->n_attributes; i++) {
        if (object->attributes[i]->type == type) {
            return object->attributes[i]->value.len > 0 ? wire_span(object->attributes[i]->value)
                                                        : text_span("");
        }
    }
    return (struct bytes){NULL, 0};
}

enum { SECRET_KEY, CHANGED_KEY, DATA_OBJECT, RSA_KEY, SESSION_HALF, READABLE_KINDS };

static void make_readable(int kind)
{
    struct template key = {.count = 0}, public = {.count = 0};

    if (kind == DATA_OBJECT) {
        begin_data(&key, "note");
        with_flag(&key, CKA_TOKEN, true);
        ck_assert_int_eq(naming_create(&key), QH_OK);
        return;
    }
    with_flag(&key, CKA_EXTRACTABLE, true);
    if (kind == SECRET_KEY) {
        ck_assert_int_eq(naming_import("data", 1, 7, &key), QH_OK);
    } else if (kind == CHANGED_KEY) {
        ck_assert_int_eq(naming_set_flag(KEY(1), CKA_WRAP, true), QH_OK);
    } else {
        with_flag(&key, CKA_SENSITIVE, false);
        with_flag(&key, CKA_TOKEN, kind == RSA_KEY);
        with_flag(&public, CKA_TOKEN, true);
        with_ulong(&public, CKA_MODULUS_BITS, 2048);
        ck_assert_int_eq(naming_generate_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, &public, &key), QH_OK);
    }
}

START_TEST(a_stored_answer_has_no_value_but_a_repeated_one_has)
{
    CK_ATTRIBUTE_TYPE type = _i >= RSA_KEY ? CKA_COEFFICIENT : CKA_VALUE;
    uint8_t room[256];
    struct bytes value;

    naming_export_clear();
    if (_i == CHANGED_KEY) {
        make_readable(SECRET_KEY);
    }
    make_readable(_i);
    ck_assert_uint_gt(answered(type).size, 0);
    value = span(memcpy(room, answered(type).base, answered(type).size), answered(type).size);
    ck_assert(!an_answer_has(value));
    naming_repeats = true;
    make_readable(_i);
    ck_assert_int_eq(bytes_compare(answered(type), value), 0);
}
END_TEST

START_TEST(a_repeated_answer_lacks_the_value_of_a_zeroized_key)
{
    struct naming_id key;

    naming_export_clear();
    make_readable(SECRET_KEY);
    key = KEY(1);
    naming_repeats = true; /* each operation has its own answer for one id */
    ck_assert_int_eq(naming_zeroize(key), QH_OK);
    make_readable(SECRET_KEY);
    ck_assert_ptr_null(naming_object(key));
    ck_assert_ptr_null(answered(CKA_VALUE).base);
    ck_assert_ptr_null(answered(CKA_CHECK_VALUE).base);
}
END_TEST

START_TEST(a_stored_answer_stays_whole_for_an_older_node)
{
    fixture_write_format(formats_version(FEATURE_VERSION_IDS) - 1);
    make_readable(DATA_OBJECT);
    ck_assert(an_answer_has(text_span("contents")));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("parts");
    TCase *test = tcase_create("parts");

    tcase_add_checked_fixture(test, naming_setup, naming_teardown);
    tcase_set_timeout(test, 60);
    tcase_add_loop_test(test, a_number_that_is_imported_again_gets_another_id, 0, 2);
    tcase_add_test(test, an_older_node_finds_the_versions_of_a_cluster_that_it_is_in);
    tcase_add_test(test, a_name_that_is_destroyed_twice_is_in_the_trash_twice);
    tcase_add_test(test, a_recovered_cluster_skips_the_margin_once);
    tcase_add_loop_test(test, a_change_of_any_part_reaches_all_parts, 0, KEY_NAME_PARTS);
    tcase_add_test(test, another_part_is_no_way_around_the_officers);
    tcase_add_loop_test(test, a_public_half_without_its_key_is_no_way_around_the_officers, 0, 2);
    tcase_add_test(test, an_ended_public_half_does_not_join_a_key_that_is_not);
    tcase_add_test(test, the_partition_officer_does_not_zeroize_a_key_through_its_old_record);
    tcase_add_test(test, key_restrictions_from_an_older_node_bind_the_parts_that_outlive_the_key);
    tcase_add_test(test, a_key_that_cannot_be_modified_takes_only_a_state);
    tcase_add_loop_test(
        test, the_version_before_takes_over_from_a_removed_one_whose_number_stays_used, 0, 2);
    tcase_add_loop_test(test, a_version_below_a_minimum_does_not_take_over, 0, 2);
    tcase_add_loop_test(test, a_name_object_is_removed_only_after_all_parts, 0, 2);
    tcase_add_test(test, zeroizing_a_marked_key_in_the_trash_needs_officers);
    tcase_add_test(test, an_unmarked_version_does_not_take_over_from_a_marked_one);
    tcase_add_test(test, a_full_store_lets_a_version_be_stopped_and_removed);
    tcase_add_test(test, a_page_of_the_trash_ends_by_size);
    tcase_add_test(test, a_key_returns_although_another_has_its_long_label);
    tcase_add_loop_test(test, a_restore_or_purge_takes_only_the_items_that_its_answer_holds, 0, 2);
    tcase_add_loop_test(test, a_stored_answer_has_no_value_but_a_repeated_one_has, 0,
                        READABLE_KINDS);
    tcase_add_test(test, a_repeated_answer_lacks_the_value_of_a_zeroized_key);
    tcase_add_test(test, a_stored_answer_stays_whole_for_an_older_node);
    tcase_add_test(test, a_full_key_returns_under_a_spare_name_and_can_be_stopped);
    tcase_add_test(test, a_full_key_returns_without_the_long_label_of_another_version);
    tcase_add_loop_test(test, a_new_key_leaves_the_reserve_free, 0, 2);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
