/* Tests objects of post-quantum keys: their attributes, and how they are created, wrapped and
 * shared. */
#include "hsm/object.h"

#include <stdio.h>

#include "crypto/key/pq.h"
#include "tests/unit/fixture/object_fixture.h"

#define NEED_POST_QUANTUM()                               \
    do {                                                  \
        if (!key_pq_available()) {                        \
            (void)puts("skipped: OpenSSL 3.5 is needed"); \
            return;                                       \
        }                                                 \
    } while (0)

static void setup(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
}

static enum qh_err generate(CK_MECHANISM_TYPE type, CK_ULONG set, struct object **ret_public,
                            struct object **ret_private)
{
    struct mech_params mechanism = {.type = type};
    struct template template = {.count = 0}, private_template = {.count = 0};

    with_ulong(&template, CKA_PARAMETER_SET, set);
    with_flag(&private_template, CKA_EXTRACTABLE, true);
    with_flag(&private_template, CKA_SENSITIVE, false);
    return object_generate(&mechanism, all_of(&template), all_of(&private_template), ret_public,
                           ret_private);
}

static struct bytes value_of(const struct object *object, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *attribute = object_attribute(object, type);

    ck_assert_msg(attribute != NULL, "attribute 0x%lx is missing", type);
    return attribute->value;
}

START_TEST(an_older_openssl_refuses_to_generate)
{
    struct object *public, *private;

    if (!key_pq_available()) {
        ck_assert_int_eq(generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_44, &public, &private),
                         QH_EUNSUPPORTED);
    }
    ck_assert_int_eq(generate(CKM_ML_DSA_KEY_PAIR_GEN, 9, &public, &private), QH_EATTRVALUE);
}
END_TEST

START_TEST(both_halves_know_their_set_and_need_format_5)
{
    struct object *public, *private;

    NEED_POST_QUANTUM();
    ck_assert_int_eq(generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_65, &public, &private), QH_OK);
    ck_assert_uint_eq(object_ulong(public, CKA_PARAMETER_SET, 0), CKP_ML_DSA_65);
    ck_assert_uint_eq(object_ulong(private, CKA_PARAMETER_SET, 0), CKP_ML_DSA_65);
    ck_assert_uint_eq(value_of(public, CKA_VALUE).size, 1952);
    ck_assert_ptr_null(object_attribute(private, CKA_VALUE));
    ck_assert_ptr_null(object_attribute(private, CKA_SEED));
    ck_assert_int_eq(bytes_compare(value_of(public, CKA_PUBLIC_KEY_INFO),
                                   value_of(private, CKA_PUBLIC_KEY_INFO)),
                     0);
    ck_assert_uint_eq(object_format(public), 5);
    ck_assert_uint_eq(object_format(private), 5);
    object_free(public);
    object_free(private);
}
END_TEST

struct seen {
    size_t seed_size, value_size;
    uint8_t seed[64], value[4896];
};

static enum qh_err look(void *data, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    struct seen *seen = data;

    if (type == CKA_SEED) {
        memcpy(seen->seed, value.base, value.size);
        seen->seed_size = value.size;
    } else if (type == CKA_VALUE) {
        memcpy(seen->value, value.base, value.size);
        seen->value_size = value.size;
    }
    return QH_OK;
}

/* A readable key is created again from what was read. */
START_TEST(a_private_key_is_created_from_its_seed_or_its_value)
{
    struct object *public, *private, *again;
    struct seen seen = {.seed_size = 0};

    NEED_POST_QUANTUM();
    ck_assert_int_eq(generate(CKM_ML_KEM_KEY_PAIR_GEN, CKP_ML_KEM_768, &public, &private), QH_OK);
    ck_assert_int_eq(object_read(private, OBJECT_EXPORT_CLEAR, look, &seen), QH_OK);
    ck_assert_uint_eq(seen.seed_size, 64);
    ck_assert_uint_eq(seen.value_size, 2400);
    for (unsigned parts = 0; parts < 4; parts++) {
        struct template template;

        begin(&template, CKO_PRIVATE_KEY, CKK_ML_KEM);
        with_ulong(&template, CKA_PARAMETER_SET, CKP_ML_KEM_768);
        if ((parts & 1) != 0) {
            with(&template, CKA_SEED, span(seen.seed, seen.seed_size));
        }
        if ((parts & 2) != 0) {
            with(&template, CKA_VALUE, span(seen.value, seen.value_size));
        }
        if (parts == 0) {
            assert_refused(&template, QH_EINCOMPLETE);
            continue;
        }
        again = created(&template);
        assert_value(again, CKA_PUBLIC_KEY_INFO, value_of(public, CKA_PUBLIC_KEY_INFO));
        object_free(again);
    }
    object_free(public);
    object_free(private);
}
END_TEST

START_TEST(a_public_key_is_created_from_its_value)
{
    struct object *public, *private, *again;
    struct template template;

    NEED_POST_QUANTUM();
    ck_assert_int_eq(generate(CKM_SLH_DSA_KEY_PAIR_GEN, CKP_SLH_DSA_SHA2_128F, &public, &private),
                     QH_OK);
    begin(&template, CKO_PUBLIC_KEY, CKK_SLH_DSA);
    with_ulong(&template, CKA_PARAMETER_SET, CKP_SLH_DSA_SHA2_128F);
    with(&template, CKA_VALUE, value_of(public, CKA_VALUE));
    again = created(&template);
    assert_value(again, CKA_PUBLIC_KEY_INFO, value_of(public, CKA_PUBLIC_KEY_INFO));
    object_free(again);
    without(&template, CKA_PARAMETER_SET);
    assert_refused(&template, QH_EINCOMPLETE);
    object_free(public);
    object_free(private);
}
END_TEST

START_TEST(a_wrapped_key_comes_back_but_not_as_a_secret)
{
    struct object *public, *private, *again;
    struct bytes material;
    struct template template;

    NEED_POST_QUANTUM();
    ck_assert_int_eq(generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_87, &public, &private), QH_OK);
    material = span(secret_view(private->material), secret_size(private->material));
    begin(&template, CKO_PRIVATE_KEY, CKK_ML_DSA);
    ck_assert_int_eq(object_unwrap(material, all_of(&template), &again), QH_OK);
    assert_value(again, CKA_PUBLIC_KEY_INFO, value_of(public, CKA_PUBLIC_KEY_INFO));
    ck_assert_uint_eq(object_ulong(again, CKA_PARAMETER_SET, 0), CKP_ML_DSA_87);
    object_free(again);
    with_ulong(&template, CKA_PARAMETER_SET, CKP_ML_DSA_87);
    ck_assert_int_eq(object_unwrap(material, all_of(&template), &again), QH_OK);
    object_free(again);
    begin(&template, CKO_PRIVATE_KEY, CKK_ML_DSA);
    with_ulong(&template, CKA_PARAMETER_SET, CKP_ML_DSA_44);
    ck_assert_int_eq(object_unwrap(material, all_of(&template), &again), QH_ETEMPLATE);
    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    ck_assert_int_eq(object_unwrap(material, all_of(&template), &again), QH_EWRAPPED);
    object_free(public);
    object_free(private);
}
END_TEST

START_TEST(a_key_encapsulates_only_if_its_attributes_say_so)
{
    const struct mech_params mechanism = {.type = CKM_ML_KEM};
    struct object *public, *private, *changed;
    struct template template = {.count = 0};

    NEED_POST_QUANTUM();
    ck_assert_int_eq(generate(CKM_ML_KEM_KEY_PAIR_GEN, CKP_ML_KEM_512, &public, &private), QH_OK);
    ck_assert_int_eq(object_may(public, OBJECT_ENCAPSULATE, &mechanism), QH_OK);
    ck_assert_int_eq(object_may(private, OBJECT_DECAPSULATE, &mechanism), QH_OK);
    ck_assert_int_eq(object_may(private, OBJECT_SIGN, &mechanism), QH_EMECHANISM);
    with_flag(&template, CKA_DECAPSULATE, false);
    ck_assert_int_eq(object_change(private, all_of(&template), false, &changed), QH_OK);
    ck_assert_int_eq(object_may(changed, OBJECT_DECAPSULATE, &mechanism), QH_EKEYUSE);
    object_free(changed);
    object_free(public);
    object_free(private);
}
END_TEST

START_TEST(a_shared_key_is_extractable_unless_the_template_forbids_it)
{
    static const uint8_t value[32] = {5};

    for (unsigned i = 0; i < 2; i++) {
        struct template template;
        struct object *object;

        begin(&template, CKO_SECRET_KEY, CKK_AES);
        if (i == 1) {
            with_flag(&template, CKA_EXTRACTABLE, false);
        }
        ck_assert_int_eq(object_shared(span(value, 32), all_of(&template), &object), QH_OK);
        ck_assert(object_flag(object, CKA_EXTRACTABLE) == (i == 0));
        ck_assert(!object_flag(object, CKA_ALWAYS_SENSITIVE));
        ck_assert(!object_flag(object, CKA_NEVER_EXTRACTABLE));
        ck_assert(!object_flag(object, CKA_LOCAL));
        ck_assert_uint_eq(object_ulong(object, CKA_VALUE_LEN, 0), 32);
        object_free(object);
        with_ulong(&template, CKA_VALUE_LEN, 16);
        ck_assert_int_eq(object_shared(span(value, 32), all_of(&template), &object), QH_ETEMPLATE);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("object_pq");
    TCase *tests = tcase_create("object_pq");

    tcase_add_checked_fixture(tests, setup, NULL);
    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, an_older_openssl_refuses_to_generate);
    tcase_add_test(tests, both_halves_know_their_set_and_need_format_5);
    tcase_add_test(tests, a_private_key_is_created_from_its_seed_or_its_value);
    tcase_add_test(tests, a_public_key_is_created_from_its_value);
    tcase_add_test(tests, a_wrapped_key_comes_back_but_not_as_a_secret);
    tcase_add_test(tests, a_key_encapsulates_only_if_its_attributes_say_so);
    tcase_add_test(tests, a_shared_key_is_extractable_unless_the_template_forbids_it);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
