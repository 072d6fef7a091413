/* Tests the encoding of objects: the documented format, damage of every kind, and the binding of a
 * sealed object to its place. */
#include "hsm/object.h"

#include "crypto/core/seal.h"
#include "hsm/object_private.h"
#include "tests/unit/fixture/object_fixture.h"

static const uint8_t cluster[16] = {1}, other_cluster[16] = {2};
static const uint8_t partition[PARTITION_ID_SIZE] = {3}, other_partition[PARTITION_ID_SIZE] = {4};
static const uint8_t id[OBJECT_ID_SIZE] = {5}, other_id[OBJECT_ID_SIZE] = {6};
static struct secret *key, *other_key;
static enum object_form form; /* most tests run for both */

static void setup(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(secret_from("0123456789abcdef0123456789abcdef", SEAL_KEY_SIZE, &key), QH_OK);
    ck_assert_int_eq(secret_from("0123456789abcdef0123456789abcdeg", SEAL_KEY_SIZE, &other_key),
                     QH_OK);
}

static void use_wide(void)
{
    form = OBJECT_WIDE;
}

static void use_compact(void)
{
    form = OBJECT_COMPACT;
}

static void teardown(void)
{
    secret_free(key);
    secret_free(other_key);
}

static struct object *sample(void)
{
    struct template template;

    begin_aes(&template);
    with_text(&template, CKA_LABEL, "label");
    with_flag(&template, CKA_TOKEN, true);
    return created(&template);
}

static struct bytes bytes_of(const struct secret *secret)
{
    return span(secret_view(secret), secret_size(secret));
}

/* Decodes a heap copy of the exact size, so that a sanitizer detects an overread. */
static enum qh_err decode_copy(struct bytes plain)
{
    uint8_t *copy = malloc(plain.size > 0 ? plain.size : 1);
    struct object *object = NULL;
    enum qh_err err;

    ck_assert_ptr_nonnull(copy);
    if (plain.size > 0) {
        memcpy(copy, plain.base, plain.size);
    }
    err = object_decode(span(copy, plain.size), true, &object);
    free(copy);
    if (err == QH_OK) {
        object_free(object);
    } else {
        ck_assert_ptr_null(object);
    }
    return err;
}

START_TEST(encoded_object_decodes_with_or_without_material)
{
    struct object *object = sample(), *with_material, *without_material;
    struct secret *plain;

    ck_assert_int_eq(object_encode(object, form, &plain), QH_OK);
    ck_assert_int_eq(object_decode(bytes_of(plain), true, &with_material), QH_OK);
    ck_assert_int_eq(object_decode(bytes_of(plain), false, &without_material), QH_OK);
    assert_same(with_material, object);
    assert_same(without_material, object);
    ck_assert(with_material->token);
    ck_assert(with_material->is_private);
    ck_assert(secret_equal(with_material->material, object->material));
    ck_assert_ptr_null(without_material->material);
    object_free(with_material);
    object_free(without_material);
    object_free(object);
    secret_free(plain);
}
END_TEST

START_TEST(the_encoding_is_the_documented_one)
{
    /* Class, token, private, label; then material. */
    static const uint8_t plain[] = "\1\0\4\0\3\0\0\0"
                                   "\0\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0\0\0\0\0"
                                   "\1\0\0\0\0\0\0\0\1\0\0\0\1"
                                   "\2\0\0\0\0\0\0\0\1\0\0\0\0"
                                   "\3\0\0\0\0\0\0\0\2\0\0\0hi"
                                   "abc";
    struct object *object;
    struct secret *again;

    ck_assert_int_eq(object_decode(span(plain, sizeof plain - 1), true, &object), QH_OK);
    ck_assert_uint_eq(object->attribute_count, 4);
    ck_assert(object->token);
    ck_assert(!object->is_private);
    assert_value(object, CKA_LABEL, text_span("hi"));
    ck_assert_uint_eq(secret_size(object->material), 3);
    ck_assert_int_eq(object_encode(object, OBJECT_WIDE, &again), QH_OK);
    ck_assert_uint_eq(secret_size(again), sizeof plain - 1);
    ck_assert_mem_eq(secret_view(again), plain, sizeof plain - 1);
    object_free(object);
    secret_free(again);
}
END_TEST

START_TEST(the_compact_encoding_is_the_documented_one)
{
    /* Class, token, private, label, and a type that needs the wide form; then material. */
    static const uint8_t plain[] = "\2\0\5\0\3\0\0\0"
                                   "\0\0\10\0\0\0\0\0\0\0\0"
                                   "\1\0\1\1"
                                   "\2\0\1\0"
                                   "\3\0\2hi"
                                   "\xff\xff\xff\xff\0\0\0\0\0\0\2\0\0\0ho"
                                   "abc";
    uint8_t needless[sizeof plain - 1];
    struct object *object;
    struct secret *again;

    ck_assert_int_eq(object_decode(span(plain, sizeof plain - 1), true, &object), QH_OK);
    ck_assert(object->was_compact);
    assert_value(object, CKA_LABEL, text_span("hi"));
    assert_value(object, 0xffff, text_span("ho"));
    ck_assert_int_eq(object_encode(object, OBJECT_COMPACT, &again), QH_OK);
    ck_assert_uint_eq(secret_size(again), sizeof plain - 1);
    ck_assert_mem_eq(secret_view(again), plain, sizeof plain - 1);
    object_free(object);
    secret_free(again);
    memcpy(needless, plain, sizeof needless);
    needless[8 + 11 + 4 + 4 + 5 + 2] = 0xfe; /* this type would fit into the short form */
    ck_assert_int_eq(decode_copy(span(needless, sizeof needless)), QH_EMALFORMED);
}
END_TEST

START_TEST(values_on_both_sides_of_the_short_size_decode)
{
    static const uint8_t value[UINT8_MAX + 1] = {1, [UINT8_MAX] = 2};

    for (size_t size = UINT8_MAX; size <= sizeof value; size++) {
        struct object *object, *decoded;
        struct template template;
        struct secret *plain;

        begin(&template, CKO_DATA, CK_UNAVAILABLE_INFORMATION);
        with(&template, CKA_VALUE, span(value, size));
        object = created(&template);
        ck_assert_int_eq(object_encode(object, form, &plain), QH_OK);
        ck_assert_int_eq(object_decode(bytes_of(plain), true, &decoded), QH_OK);
        assert_same(decoded, object);
        object_free(decoded);
        object_free(object);
        secret_free(plain);
    }
}
END_TEST

START_TEST(attributes_of_a_later_version_stay)
{
    /* Class, token, private, modifiable, and one without a rule. */
    static const uint8_t plain[] = "\1\0\5\0\0\0\0\0"
                                   "\0\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0\0\0\0\0"
                                   "\1\0\0\0\0\0\0\0\1\0\0\0\1"
                                   "\2\0\0\0\0\0\0\0\1\0\0\0\0"
                                   "\x70\1\0\0\0\0\0\0\1\0\0\0\1"
                                   "\3\0\0\0\0\0\0\5\2\0\0\0hi";
    struct template changes = {.count = 0};
    struct object *object, *changed;

    ck_assert_int_eq(object_decode(span(plain, sizeof plain - 1), true, &object), QH_OK);
    with_text(&changes, CKA_LABEL, "label");
    ck_assert_int_eq(object_change(object, all_of(&changes), false, &changed), QH_OK);
    assert_value(changed, CKA_LABEL, text_span("label"));
    assert_value(changed, 0x0500000000000003, text_span("hi"));
    object_free(changed);
    object_free(object);
}
END_TEST

START_TEST(every_truncation_and_every_addition_is_refused)
{
    struct object *object = sample();
    uint8_t longer[2048] = {0};
    struct secret *plain;
    struct bytes whole;

    ck_assert_int_eq(object_encode(object, form, &plain), QH_OK);
    whole = bytes_of(plain);
    ck_assert_int_eq(decode_copy(whole), QH_OK);
    for (size_t size = 0; size < whole.size; size++) {
        ck_assert_int_eq(decode_copy(span(whole.base, size)), QH_EMALFORMED);
    }
    memcpy(longer, whole.base, whole.size);
    ck_assert_int_eq(decode_copy(span(longer, whole.size + 1)), QH_EMALFORMED);
    object_free(object);
    secret_free(plain);
}
END_TEST

START_TEST(encodings_that_break_the_format_are_refused)
{
    static const struct {
        const char *what;
        size_t offset;
        uint8_t value;
        enum qh_err err;
    } damages[] = {
        {"another form", 0, 3, QH_EVERSION},
        {"an unknown flag", 1, 2, QH_EMALFORMED},
        {"no attributes", 2, 0, QH_EMALFORMED},
        {"more attributes than there are", 2, 5, QH_EMALFORMED},
        {"more attributes than there may be", 3, 1, QH_EMALFORMED},
        {"more material than there is", 6, 1, QH_EMALFORMED},
        {"an unknown class", 20, 9, QH_EMALFORMED},
        {"a class with a key type that is missing", 20, CKO_SECRET_KEY, QH_EMALFORMED},
        {"a class of a wrong size", 16, 7, QH_EMALFORMED},
        {"a flag that is none", 40, 2, QH_EMALFORMED},
        {"the same type twice", 41, 1, QH_EMALFORMED},
        {"a type that falls", 54, 1, QH_EMALFORMED},
        {"no flag of privacy", 41, 4, QH_EMALFORMED},
        {"material as an attribute of a key", 54, CKA_VALUE, QH_OK},
    };
    static const uint8_t plain[] = "\1\0\4\0\0\0\0\0"
                                   "\0\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0\0\0\0\0"
                                   "\1\0\0\0\0\0\0\0\1\0\0\0\1"
                                   "\2\0\0\0\0\0\0\0\1\0\0\0\0"
                                   "\3\0\0\0\0\0\0\0\2\0\0\0hi";
    uint8_t damaged[sizeof plain - 1];

    for (unsigned i = 0; i < sizeof damages / sizeof damages[0]; i++) {
        memcpy(damaged, plain, sizeof damaged);
        damaged[damages[i].offset] = damages[i].value;
        ck_assert_msg(decode_copy(span(damaged, sizeof damaged)) == damages[i].err, "%s",
                      damages[i].what);
    }
}
END_TEST

START_TEST(key_material_cannot_hide_among_the_attributes)
{
    static const uint8_t plain[] = "\1\0\5\0\0\0\0\0"
                                   "\0\0\0\0\0\0\0\0\10\0\0\0\4\0\0\0\0\0\0\0"
                                   "\1\0\0\0\0\0\0\0\1\0\0\0\1"
                                   "\2\0\0\0\0\0\0\0\1\0\0\0\0"
                                   "\x11\0\0\0\0\0\0\0\2\0\0\0hi"
                                   "\0\1\0\0\0\0\0\0\10\0\0\0\x1f\0\0\0\0\0\0\0";
    uint8_t renamed[sizeof plain - 1];

    ck_assert_int_eq(decode_copy(span(plain, sizeof plain - 1)), QH_EMALFORMED);
    memcpy(renamed, plain, sizeof renamed);
    renamed[8 + 20 + 13 + 13] = 0x03;
    ck_assert_int_eq(decode_copy(span(renamed, sizeof renamed)), QH_OK);
}
END_TEST

START_TEST(an_object_fits_into_a_record_or_is_refused)
{
    static uint8_t big[ATTRIBUTE_SIZE_MAX];
    const size_t room = STORE_VALUE_SIZE_MAX - SEAL_OVERHEAD;
    struct template template;
    struct object *object;
    struct secret *plain;
    struct buffer sealed;
    size_t rest;

    begin(&template, CKO_DATA, CK_UNAVAILABLE_INFORMATION);
    with(&template, CKA_VALUE, span(big, sizeof big));
    object = created(&template);
    ck_assert_int_eq(object_encode(object, OBJECT_WIDE, &plain), QH_OK);
    rest = room - secret_size(plain);
    secret_free(plain);
    object_free(object);
    with(&template, CKA_APPLICATION, span(big, rest));
    object = created(&template);
    ck_assert_int_eq(object_seal(key, cluster, partition, id, 0, object, form, &sealed), QH_OK);
    ck_assert_uint_le(sealed.size, STORE_VALUE_SIZE_MAX);
    ck_assert((sealed.size == STORE_VALUE_SIZE_MAX) == (form == OBJECT_WIDE));
    object_free(object);
    ck_assert_int_eq(object_open(key, cluster, partition, id, buffer_bytes(sealed), true, &object),
                     QH_OK);
    buffer_free(&sealed);
    object_free(object);
    template.list[2].value.size++;
    object = created(&template);
    ck_assert_int_eq(object_encode(object, form, &plain), QH_ELIMIT);
    ck_assert_int_eq(object_seal(key, cluster, partition, id, 0, object, form, &sealed), QH_ELIMIT);
    object_free(object);
}
END_TEST

/* Owns: takes @object. */
static struct object *after_theft(struct object *object)
{
    SECRET_SCOPED struct secret *plain = NULL;

    ck_assert_int_eq(object_encode(object, form, &plain), QH_OK);
    object_free(object);
    ck_assert_int_eq(object_mark_exposed(secret_bytes(plain), secret_size(plain) - 1),
                     QH_EMALFORMED);
    ck_assert_int_eq(object_mark_exposed(secret_bytes(plain), secret_size(plain)), QH_OK);
    ck_assert_int_eq(object_decode(bytes_of(plain), true, &object), QH_OK);
    return object;
}

START_TEST(data_of_the_largest_size_is_exposed_if_it_is_private)
{
    static uint8_t big[ATTRIBUTE_SIZE_MAX];
    struct template template;
    struct object *object;
    size_t rest;

    begin(&template, CKO_DATA, CK_UNAVAILABLE_INFORMATION);
    with_flag(&template, CKA_PRIVATE, _i == 1);
    with(&template, CKA_VALUE, span(big, sizeof big));
    object = created(&template);
    rest = STORE_VALUE_SIZE_MAX - SEAL_OVERHEAD - OBJECT_HEADER_SIZE - object->block_size;
    object_free(object);
    with(&template, CKA_APPLICATION, span(big, rest));
    object = after_theft(after_theft(created(&template)));
    ck_assert_int_eq(object_flag(object, CKA_QUADHSM_EXPOSED), _i);
    object_free(object);
}
END_TEST

static enum qh_err count_attribute(void *count, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    (void)type;
    (void)value;
    ++*(unsigned *)count;
    return QH_OK;
}

START_TEST(an_exposed_key_shows_no_more_attributes_than_clients_take)
{
    HSM_OBJECT_SCOPED struct object *small = sample();
    struct attribute list[ATTRIBUTES_MAX];
    struct object *object;
    unsigned shown = 0;

    for (unsigned i = 0; i < ATTRIBUTES_MAX; i++) {
        list[i] = i < small->attribute_count ? small->attributes[i]
                                             : (struct attribute){0xf0000000UL + i, span(id, 1)};
    }
    ck_assert_int_eq(
        object_from_list((struct attributes){list, ATTRIBUTES_MAX - (unsigned)_i}, &object), QH_OK);
    object = after_theft(object);
    ck_assert(object->exposed);
    ck_assert_int_eq(object_read(object, OBJECT_EXPORT_NEVER, count_attribute, &shown), QH_OK);
    ck_assert_uint_eq(shown, ATTRIBUTES_MAX);
    object_free(object);
}
END_TEST

START_TEST(a_sealed_object_opens_in_its_place_alone)
{
    const struct {
        const struct secret *key;
        const uint8_t *cluster, *partition, *id;
    } places[] = {{key, cluster, partition, id},       {other_key, cluster, partition, id},
                  {key, other_cluster, partition, id}, {key, cluster, other_partition, id},
                  {key, cluster, partition, other_id}, {key, cluster, partition, NULL}};
    struct object *object = sample();
    struct buffer sealed;

    ck_assert_int_eq(object_seal(key, cluster, partition, id, 7, object, form, &sealed), QH_OK);
    for (unsigned i = 0; i < sizeof places / sizeof places[0]; i++) {
        struct object *opened = NULL;
        enum qh_err err = object_open(places[i].key, places[i].cluster, places[i].partition,
                                      places[i].id, buffer_bytes(sealed), true, &opened);

        ck_assert_str_eq(err_name(err), err_name(i == 0 ? QH_OK : QH_ECORRUPT));
        ck_assert(i == 0 || opened == NULL);
        if (i == 0) {
            assert_same(opened, object);
            ck_assert(secret_equal(opened->material, object->material));
        }
        object_free(opened);
    }
    buffer_free(&sealed);
    object_free(object);
}
END_TEST

START_TEST(a_session_object_opens_as_one_alone)
{
    struct object *object = sample(), *opened = NULL;
    struct buffer sealed;

    ck_assert_int_eq(object_seal(key, cluster, partition, NULL, 0, object, form, &sealed), QH_OK);
    ck_assert_int_eq(
        object_open(key, cluster, partition, NULL, buffer_bytes(sealed), false, &opened), QH_OK);
    assert_same(opened, object);
    ck_assert_ptr_null(opened->material);
    object_free(opened);
    ck_assert_int_eq(object_open(key, cluster, partition, id, buffer_bytes(sealed), false, &opened),
                     QH_ECORRUPT);
    ck_assert_int_eq(
        object_open(key, cluster, other_partition, NULL, buffer_bytes(sealed), false, &opened),
        QH_ECORRUPT);
    buffer_free(&sealed);
    object_free(object);
}
END_TEST

START_TEST(bytes_that_are_not_a_sealed_object_are_refused)
{
    static const uint8_t zeroes[STORE_VALUE_SIZE_MAX + 1];
    struct object *opened = NULL;

    ck_assert_int_eq(object_open(key, cluster, partition, id, span(zeroes, 0), true, &opened),
                     QH_EMALFORMED);
    ck_assert_int_eq(
        object_open(key, cluster, partition, id, span(zeroes, SEAL_OVERHEAD), true, &opened),
        QH_EMALFORMED);
    ck_assert_int_ne(
        object_open(key, cluster, partition, id, span(zeroes, SEAL_OVERHEAD + 1), true, &opened),
        QH_OK);
    ck_assert_int_eq(
        object_open(key, cluster, partition, id, span(zeroes, sizeof zeroes), true, &opened),
        QH_EMALFORMED);
    ck_assert_ptr_null(opened);
}
END_TEST

START_TEST(many_are_opened_through_one_room)
{
    struct secret *room = NULL;

    ck_assert_int_eq(secret_new(STORE_VALUE_SIZE_MAX, &room), QH_OK);
    for (int i = 0; i < 3; i++) {
        struct object *object = sample(), *opened = NULL;
        struct buffer sealed;

        ck_assert_int_eq(object_seal(key, cluster, partition, id, 0, object, form, &sealed), QH_OK);
        ck_assert_int_eq(object_open_in(key, cluster, partition, id, buffer_bytes(sealed), i == 1,
                                        room, &opened),
                         QH_OK);
        assert_same(opened, object);
        ck_assert((opened->material != NULL) == (i == 1));
        object_free(opened);
        object_free(object);
        buffer_free(&sealed);
    }
    secret_free(room);
}
END_TEST

static TCase *tests_of(const char *name, void (*use_form)(void))
{
    TCase *tcase = tcase_create(name);

    tcase_add_checked_fixture(tcase, use_form, NULL);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, encoded_object_decodes_with_or_without_material);
    tcase_add_test(tcase, values_on_both_sides_of_the_short_size_decode);
    tcase_add_test(tcase, every_truncation_and_every_addition_is_refused);
    tcase_add_test(tcase, an_object_fits_into_a_record_or_is_refused);
    tcase_add_loop_test(tcase, data_of_the_largest_size_is_exposed_if_it_is_private, 0, 2);
    tcase_add_loop_test(tcase, an_exposed_key_shows_no_more_attributes_than_clients_take, 0, 2);
    tcase_add_test(tcase, a_sealed_object_opens_in_its_place_alone);
    tcase_add_test(tcase, a_session_object_opens_as_one_alone);
    tcase_add_test(tcase, many_are_opened_through_one_room);
    return tcase;
}

TEST_MAIN()
{
    Suite *suite = suite_create("object_codec");
    TCase *tcase = tcase_create("given bytes");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, the_encoding_is_the_documented_one);
    tcase_add_test(tcase, the_compact_encoding_is_the_documented_one);
    tcase_add_test(tcase, attributes_of_a_later_version_stay);
    tcase_add_test(tcase, encodings_that_break_the_format_are_refused);
    tcase_add_test(tcase, key_material_cannot_hide_among_the_attributes);
    tcase_add_test(tcase, bytes_that_are_not_a_sealed_object_are_refused);
    suite_add_tcase(suite, tcase);
    suite_add_tcase(suite, tests_of("wide", use_wide));
    suite_add_tcase(suite, tests_of("compact", use_compact));
    return test_main(suite);
}
