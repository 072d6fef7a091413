/* Tests the attributes that derived keys inherit. Secret bytes stay secret, whole or in part. */
#include "hsm/object_inherit.h"

#include "tests/unit/fixture/object_fixture.h"

static struct object_inherited inherited;

static void setup(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
}

/* A generic secret of 32 bytes that may derive. */
static void begin_base(struct template *template, bool sensitive, bool extractable)
{
    static const uint8_t value[32] = {5, 6, 7};

    begin(template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    with(template, CKA_VALUE, span(value, sizeof value));
    with_flag(template, CKA_SENSITIVE, sensitive);
    with_flag(template, CKA_EXTRACTABLE, extractable);
    with_flag(template, CKA_DERIVE, true);
}

static struct object *base_key(bool sensitive, bool extractable)
{
    struct template template;

    begin_base(&template, sensitive, extractable);
    return created(&template);
}

static void begin_new(struct template *template, size_t size)
{
    begin(template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    if (size > 0) {
        with_ulong(template, CKA_VALUE_LEN, size);
    }
}

static struct mech_params xor_data(void)
{
    static const uint8_t data[32] = {1};

    return (struct mech_params){.type = CKM_XOR_BASE_AND_DATA,
                                .shared_data = span(data, sizeof data)};
}

static void assert_inherits(const struct object *base, const struct object *other,
                            const struct mech_params *mechanism, const struct template *template,
                            enum qh_err err)
{
    ck_assert_str_eq(err_name(object_inherit(base, other, OBJECT_EXPORT_WRAPPED, mechanism,
                                             all_of(template), &inherited)),
                     err_name(err));
}

/* Returns the key that the derivation creates. */
static struct object *derived(void)
{
    static const uint8_t value[32] = {8};
    struct object *object = NULL;

    ck_assert_int_eq(
        object_derive(inherited.history, span(value, sizeof value), inherited.all, &object), QH_OK);
    return object;
}

START_TEST(a_key_with_the_bytes_of_its_base_is_hidden_as_that_is)
{
    static const bool flags[4][2] = {{false, true}, {true, true}, {false, false}, {true, false}};
    struct mech_params mechanism = xor_data();

    for (unsigned i = 0; i < 4; i++) {
        struct object *base = base_key(flags[i][0], flags[i][1]), *object;
        struct template template;

        begin_new(&template, 0);
        with_flag(&template, CKA_EXTRACTABLE, flags[i][1]);
        with_flag(&template, CKA_SENSITIVE, flags[i][0]);
        assert_inherits(base, NULL, &mechanism, &template, QH_OK);
        object = derived();
        ck_assert(object_flag(object, CKA_SENSITIVE) == flags[i][0]);
        ck_assert(object_flag(object, CKA_EXTRACTABLE) == flags[i][1]);
        object_free(object);
        begin_new(&template, 0);
        assert_inherits(base, NULL, &mechanism, &template, QH_OK);
        object = derived();
        ck_assert(object_flag(object, CKA_SENSITIVE) || !flags[i][0]);
        ck_assert(!object_flag(object, CKA_EXTRACTABLE) || flags[i][1]);
        object_free(object);
        with_flag(&template, CKA_SENSITIVE, false);
        assert_inherits(base, NULL, &mechanism, &template, flags[i][0] ? QH_ETEMPLATE : QH_OK);
        begin_new(&template, 0);
        with_flag(&template, CKA_EXTRACTABLE, true);
        assert_inherits(base, NULL, &mechanism, &template, flags[i][1] ? QH_OK : QH_ETEMPLATE);
        object_free(base);
    }
}
END_TEST

START_TEST(derived_key_inherits_wrap_with_trusted)
{
    struct mech_params mechanism = xor_data();
    struct template template;
    struct object *base, *object;

    begin_base(&template, true, true);
    with_flag(&template, CKA_WRAP_WITH_TRUSTED, true);
    base = created(&template);
    begin_new(&template, 0);
    assert_inherits(base, NULL, &mechanism, &template, QH_OK);
    object = derived();
    ck_assert(object_flag(object, CKA_WRAP_WITH_TRUSTED));
    with_flag(&template, CKA_WRAP_WITH_TRUSTED, false);
    assert_inherits(base, NULL, &mechanism, &template, QH_ETEMPLATE);
    object_free(object);
    object_free(base);
}
END_TEST

/* The token key's attributes allow reading it, but the policy forbids any export in clear. */
START_TEST(derived_key_does_not_reveal_a_key_the_policy_hides)
{
    struct mech_params mechanism = xor_data();
    struct template template;
    struct object *base;

    begin_base(&template, false, true);
    with_flag(&template, CKA_TOKEN, true);
    base = created(&template);
    begin_new(&template, 0);
    with_flag(&template, CKA_SENSITIVE, false);
    assert_inherits(base, NULL, &mechanism, &template, QH_ETEMPLATE);
    ck_assert_int_eq(
        object_inherit(base, NULL, OBJECT_EXPORT_CLEAR, &mechanism, all_of(&template), &inherited),
        QH_OK);
    object_free(base);
}
END_TEST

START_TEST(a_one_way_mechanism_leaves_it_to_the_template)
{
    struct mech_params mechanism = {.type = CKM_HKDF_DERIVE};
    struct object *base = base_key(true, false), *object;
    struct template template;

    begin_new(&template, 16);
    with_flag(&template, CKA_SENSITIVE, false);
    with_flag(&template, CKA_EXTRACTABLE, true);
    assert_inherits(base, NULL, &mechanism, &template, QH_OK);
    ck_assert_uint_eq(inherited.size, 16);
    ck_assert_uint_eq(inherited.all.count, template.count);
    /* SP 800-108 behaves the same, except that attributes missing from the template come from the
     * base key. */
    mechanism.type = CKM_SP800_108_COUNTER_KDF;
    assert_inherits(base, NULL, &mechanism, &template, QH_OK);
    ck_assert_uint_eq(inherited.all.count, template.count);
    begin_new(&template, 0);
    assert_inherits(base, NULL, &mechanism, &template, QH_OK);
    object = derived();
    ck_assert(object_flag(object, CKA_SENSITIVE));
    ck_assert(!object_flag(object, CKA_EXTRACTABLE));
    object_free(object);
    object_free(base);
}
END_TEST

START_TEST(of_two_keys_both_count)
{
    struct object *open = base_key(false, true), *closed = base_key(true, false);
    struct mech_params mechanism = {.type = CKM_CONCATENATE_BASE_AND_KEY,
                                    .salt = span("0123456789abcdef0123456789abcdef", 32)};
    struct template template;

    begin_new(&template, 0);
    with_flag(&template, CKA_SENSITIVE, false);
    assert_inherits(open, open, &mechanism, &template, QH_OK);
    assert_inherits(open, closed, &mechanism, &template, QH_ETEMPLATE);
    assert_inherits(closed, open, &mechanism, &template, QH_ETEMPLATE);
    begin_new(&template, 63);
    assert_inherits(open, open, &mechanism, &template, QH_OK);
    assert_inherits(open, closed, &mechanism, &template, QH_EKEYUSE);
    object_free(open);
    object_free(closed);
}
END_TEST

/* Otherwise the key could be guessed byte by byte. */
START_TEST(a_hidden_key_is_cut_only_if_it_names_the_mechanism)
{
    static const uint8_t extract[8] = {CKM_EXTRACT_KEY_FROM_KEY & 0xff,
                                       CKM_EXTRACT_KEY_FROM_KEY >> 8};
    struct mech_params mechanism = {.type = CKM_EXTRACT_KEY_FROM_KEY};
    struct object *open = base_key(false, true), *closed = base_key(true, true), *named;
    struct template template;

    begin_base(&template, true, false);
    with(&template, CKA_ALLOWED_MECHANISMS, span(extract, sizeof extract));
    named = created(&template);
    begin_new(&template, 1);
    assert_inherits(open, NULL, &mechanism, &template, QH_OK);
    assert_inherits(closed, NULL, &mechanism, &template, QH_EKEYUSE);
    assert_inherits(named, NULL, &mechanism, &template, QH_OK);
    begin_new(&template, 32);
    assert_inherits(closed, NULL, &mechanism, &template, QH_OK);
    /* The same result cannot be reached in two steps either. */
    with(&template, CKA_ALLOWED_MECHANISMS, span(extract, sizeof extract));
    assert_inherits(closed, NULL, &mechanism, &template, QH_ETEMPLATE);
    assert_inherits(open, NULL, &mechanism, &template, QH_OK);
    assert_inherits(named, NULL, &mechanism, &template, QH_OK);
    object_free(open);
    object_free(closed);
    object_free(named);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("object_inherit");
    TCase *tests = tcase_create("object_inherit");

    tcase_add_checked_fixture(tests, setup, NULL);
    tcase_add_test(tests, a_key_with_the_bytes_of_its_base_is_hidden_as_that_is);
    tcase_add_test(tests, derived_key_inherits_wrap_with_trusted);
    tcase_add_test(tests, derived_key_does_not_reveal_a_key_the_policy_hides);
    tcase_add_test(tests, a_one_way_mechanism_leaves_it_to_the_template);
    tcase_add_test(tests, of_two_keys_both_count);
    tcase_add_test(tests, a_hidden_key_is_cut_only_if_it_names_the_mechanism);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
