/* Tests that objects in two parts answer like whole objects, and refuse the same invalid data. */
#include "hsm/object_split.h"

#include "tests/unit/fixture/object_fixture.h"

struct joined {
    struct object object;
    struct object *common;
    struct attribute *room;
};

static enum object_form form;

static void setup_compact(void)
{
    form = OBJECT_COMPACT;
    ck_assert_int_eq(secret_setup(), QH_OK);
}

static void setup_wide(void)
{
    form = OBJECT_WIDE;
    ck_assert_int_eq(secret_setup(), QH_OK);
}

static enum qh_err join(struct bytes plain, struct joined *ret_joined)
{
    struct joined joined = {.common = NULL};
    struct object_split split;
    enum qh_err err = object_split(plain, &split);

    if (err == QH_OK) {
        err = object_split_common(&split, &joined.common);
    }
    if (err == QH_OK) {
        joined.room = malloc(object_split_size(&split) + 1);
        ck_assert_ptr_nonnull(joined.room);
        err = object_split_join(&split, joined.common, joined.room, &joined.object);
    }
    if (err != QH_OK) {
        object_free(joined.common);
        free(joined.room);
        return err;
    }
    *ret_joined = joined;
    return QH_OK;
}

static void release(struct joined *joined)
{
    object_free(joined->common);
    free(joined->room);
}

/* The concatenated output of object_read(). */
struct transcript {
    size_t size;
    uint8_t bytes[STORE_VALUE_SIZE_MAX * 2];
};

static enum qh_err write_down(void *data, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    struct transcript *transcript = data;

    ck_assert_uint_le(transcript->size + sizeof type + value.size, sizeof transcript->bytes);
    memcpy(transcript->bytes + transcript->size, &type, sizeof type);
    if (value.size > 0) {
        memcpy(transcript->bytes + transcript->size + sizeof type, value.base, value.size);
    }
    transcript->size += sizeof type + value.size;
    return QH_OK;
}

static void assert_alike(const struct object *whole, const struct object *joined)
{
    static struct transcript first, second;

    first.size = second.size = 0;
    ck_assert_int_eq(object_read(whole, OBJECT_EXPORT_NEVER, write_down, &first), QH_OK);
    ck_assert_int_eq(object_read(joined, OBJECT_EXPORT_NEVER, write_down, &second), QH_OK);
    ck_assert_uint_eq(first.size, second.size);
    ck_assert_mem_eq(first.bytes, second.bytes, first.size);
    ck_assert_uint_eq(whole->object_class, joined->object_class);
    ck_assert_uint_eq(whole->key_type, joined->key_type);
    ck_assert(whole->token == joined->token && whole->is_private == joined->is_private);
    for (unsigned i = 0; i < whole->attribute_count; i++) {
        assert_value(joined, whole->attributes[i].type, whole->attributes[i].value);
    }
}

/* The plaintext of a key (0), a data object (1) or a certificate (2). */
static struct secret *encoded(int kind, const char *label, bool token)
{
    struct secret *plain = NULL;
    struct template template;
    struct object *object;

    if (kind == 0) {
        begin_aes(&template);
        with_text(&template, CKA_LABEL, label);
        with_text(&template, CKA_ID, "12345678");
    } else if (kind == 1) {
        begin_data(&template, label);
    } else {
        begin_certificate(&template);
        with_text(&template, CKA_LABEL, label);
    }
    with_flag(&template, CKA_TOKEN, token);
    object = created(&template);
    ck_assert_int_eq(object_encode(object, form, &plain), QH_OK);
    object_free(object);
    return plain;
}

START_TEST(a_split_object_answers_as_the_whole_one)
{
    struct secret *plain = encoded(_i, "label", true);
    struct bytes bytes = span(secret_view(plain), secret_size(plain));
    struct object *whole = NULL;
    struct joined joined;

    ck_assert_int_eq(object_decode(bytes, false, &whole), QH_OK);
    ck_assert_int_eq(join(bytes, &joined), QH_OK);
    ck_assert_uint_lt(joined.object.attribute_count, whole->attribute_count / 2);
    assert_alike(whole, &joined.object);
    ck_assert_ptr_null(object_attribute(&joined.object, CKA_MODULUS));
    release(&joined);
    object_free(whole);
    secret_free(plain);
}
END_TEST

static struct object_split split_of(const struct secret *plain)
{
    struct object_split split;

    ck_assert_int_eq(object_split(span(secret_view(plain), secret_size(plain)), &split), QH_OK);
    return split;
}

START_TEST(objects_with_other_names_have_the_rest_in_common)
{
    struct secret *first = encoded(_i, "one", true), *second = encoded(_i, "another", true);
    struct secret *third = encoded(_i, "one", false);
    struct object_split one = split_of(first), another = split_of(second),
                        session = split_of(third);

    ck_assert_uint_eq(one.common_size, another.common_size);
    ck_assert_mem_eq(one.common, another.common, one.common_size);
    ck_assert_uint_eq(one.common_size, session.common_size);
    ck_assert_mem_ne(one.common, session.common, one.common_size);
    secret_free(first);
    secret_free(second);
    secret_free(third);
}
END_TEST

/* Each byte is changed in turn. Both decoders must refuse the result or give the same object. */
START_TEST(damage_is_judged_as_for_whole_objects)
{
    static const uint8_t changes[] = {0x01, 0x08, 0x80, 0xff};
    struct secret *plain = encoded(_i, "label", true);
    size_t size = secret_size(plain);
    unsigned refused = 0;

    for (size_t i = 0; i < size * sizeof changes; i++) {
        uint8_t *copy = malloc(size);
        struct object *whole = NULL;
        struct joined joined;
        enum qh_err err;

        ck_assert_ptr_nonnull(copy);
        memcpy(copy, secret_view(plain), size);
        copy[i / sizeof changes] ^= changes[i % sizeof changes];
        err = object_decode(span(copy, size), false, &whole);
        ck_assert_int_eq(join(span(copy, size), &joined), err);
        if (err == QH_OK) {
            assert_alike(whole, &joined.object);
            release(&joined);
            object_free(whole);
        } else {
            refused++;
        }
        free(copy);
    }
    ck_assert_uint_gt(refused, size);
    secret_free(plain);
}
END_TEST

START_TEST(every_truncation_is_refused)
{
    struct secret *plain = encoded(1, "label", true);
    struct joined joined;

    for (size_t size = 0; size < secret_size(plain); size++) {
        uint8_t *copy = malloc(size + 1);

        ck_assert_ptr_nonnull(copy);
        memcpy(copy, secret_view(plain), size);
        ck_assert_int_eq(join(span(copy, size), &joined), QH_EMALFORMED);
        free(copy);
    }
    secret_free(plain);
}
END_TEST

static TCase *tests_of(const char *name, void (*setup)(void))
{
    TCase *tcase = tcase_create(name);

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_loop_test(tcase, a_split_object_answers_as_the_whole_one, 0, 3);
    tcase_add_loop_test(tcase, objects_with_other_names_have_the_rest_in_common, 0, 3);
    tcase_add_loop_test(tcase, damage_is_judged_as_for_whole_objects, 0, 3);
    tcase_add_test(tcase, every_truncation_is_refused);
    return tcase;
}

TEST_MAIN()
{
    Suite *suite = suite_create("object_split");

    suite_add_tcase(suite, tests_of("wide", setup_wide));
    suite_add_tcase(suite, tests_of("compact", setup_compact));
    return test_main(suite);
}
