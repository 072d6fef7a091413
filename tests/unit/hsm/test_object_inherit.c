/* Tests the attributes that derived keys inherit. Secret bytes stay secret, whole or in part. */
#include "hsm/object_inherit.h"

#include "hsm/named.h"
#include "hsm/named_return.h"
#include "hsm/object_private.h"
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

/* ---- each attribute on each way to a twin ---- */

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

START_TEST(each_flag_and_restriction_has_a_rule_for_twins)
{
    static const CK_ATTRIBUTE_TYPE free_ones[] = {
        /* The gate judges these in the origins at each use. */
        CKA_START_DATE, CKA_END_DATE, CKA_QUADHSM_PENDING,
        /* A copy cannot change the list. A list that allows a derivation is there for its results.
         */
        CKA_ALLOWED_MECHANISMS,
        /* The node passes this flag on to each key that is made from an exposed one. */
        CKA_QUADHSM_EXPOSED,
        /* A key with a purpose has no twins, and only unlimited users make them of other keys. */
        CKA_QUADHSM_PURPOSE, CKA_QUADHSM_FOLDER,
        /* These describe one object or its name, and restrict no use of its bytes. */
        CKA_TOKEN, CKA_DESTROYABLE, CKA_QUADHSM_WITH_HMAC, CKA_LOCAL, CKA_ALWAYS_SENSITIVE,
        CKA_NEVER_EXTRACTABLE};
    unsigned count;
    const struct attribute_rule *rules = object_table(&count);

    for (unsigned i = 0; i < count; i++) {
        enum attribute_kind kind = rules[i].kind;
        bool is_free = kind == ATTRIBUTE_ULONG || kind == ATTRIBUTE_BYTES ||
                       kind == ATTRIBUTE_NAME || kind == ATTRIBUTE_TAGS;

        for (unsigned k = 0; k < COUNT(free_ones); k++) {
            is_free |= free_ones[k] == rules[i].type;
        }
        ck_assert_msg(rules[i].twin >= TWIN_FREE && (rules[i].twin == TWIN_FREE) == is_free,
                      "decide what a twin inherits of attribute 0x%lx", rules[i].type);
    }
}
END_TEST

/* Way 0 is a copy. The last way has the key as the second one. */
static const CK_MECHANISM_TYPE ways[] = {0,
                                         CKM_XOR_BASE_AND_DATA,
                                         CKM_CONCATENATE_BASE_AND_DATA,
                                         CKM_CONCATENATE_DATA_AND_BASE,
                                         CKM_EXTRACT_KEY_FROM_KEY,
                                         CKM_CONCATENATE_BASE_AND_KEY,
                                         CKM_CONCATENATE_BASE_AND_KEY};

START_TEST(the_ways_have_each_mechanism_that_copies_bytes)
{
    for (CK_MECHANISM_TYPE type = 1; type < 0x10000; type++) {
        bool is_way = false;

        for (unsigned way = 0; way < COUNT(ways); way++) {
            is_way |= ways[way] == type;
        }
        if (mech_copies_base(type) != is_way) {
            ck_abort_msg("mechanism 0x%lx", type);
        }
    }
}
END_TEST

/* Returns the twin, or NULL if it is refused. */
static struct object *twin_of(const struct object *key, unsigned way, const struct template *wish)
{
    struct mech_params mechanism = xor_data();
    struct object *open = base_key(false, true), *twin = NULL;
    bool is_second = way == COUNT(ways) - 1;
    enum qh_err err;

    mechanism.type = ways[way];
    if (way == 0) {
        err = object_copy(key, all_of(wish), &twin);
    } else {
        err = object_inherit(is_second ? open : key,
                             is_second                ? key
                             : way == COUNT(ways) - 2 ? open
                                                      : NULL,
                             OBJECT_EXPORT_CLEAR, &mechanism, all_of(wish), &inherited);
        twin = err == QH_OK ? derived() : NULL;
    }
    object_free(open);
    ck_assert((err == QH_OK) == (twin != NULL));
    return twin;
}

/* This is the manual's list, and does not depend on the table under test. */
static bool binds(CK_ATTRIBUTE_TYPE type, bool value, bool is_modifiable)
{
    switch (type) {
    case CKA_SENSITIVE:
    case CKA_WRAP_WITH_TRUSTED:
    case CKA_PRIVATE:
    case CKA_QUADHSM_APPROVAL:
    case CKA_QUADHSM_DISABLED:
        return value;
    case CKA_EXTRACTABLE:
    case CKA_MODIFIABLE:
    case CKA_COPYABLE:
        return !value;
    case CKA_TOKEN:
    case CKA_DESTROYABLE:
        return false;
    default:
        return !value && !is_modifiable;
    }
}

static void try_flag(CK_ATTRIBUTE_TYPE type, bool value, bool is_modifiable, unsigned way)
{
    struct template template, wish = {.count = 0};
    bool is_bound = binds(type, value, is_modifiable);
    struct object *key, *twin;

    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    with_text(&template, CKA_VALUE, "0123456789abcdef0123456789abcdef");
    with_flag(&template, type, value);
    if (type != CKA_TOKEN) {
        with_flag(&template, CKA_TOKEN, true);
        with_flag(&wish, CKA_TOKEN, true);
    }
    if (type != CKA_MODIFIABLE) {
        with_flag(&template, CKA_MODIFIABLE, is_modifiable);
    }
    key = created(&template);
    twin = twin_of(key, way, &wish);
    ck_assert_msg(twin == NULL ? way == 0 && type == CKA_COPYABLE && !value
                               : !is_bound || object_flag(twin, type) == value,
                  "0x%lx is not inherited", type);
    object_free(twin);
    with_flag(&wish, type, !value);
    twin = twin_of(key, way, &wish);
    ck_assert_msg((twin == NULL) == is_bound, "0x%lx is judged wrongly from %d", type, value);
    object_free(twin);
    object_free(key);
}

/* Trust has its own test. No derivation and no copy changes the flags that are left out. */
START_TEST(a_twin_keeps_each_restricting_flag_and_may_change_the_others)
{
    unsigned count;
    const struct attribute_rule *rules = object_table(&count);

    for (unsigned i = 0; i < 4 * count; i++) {
        const struct attribute_rule *rule = &rules[i / 4];

        if (rule->kind == ATTRIBUTE_BOOL && rule->changed != CHANGED_NEVER &&
            rule->type != CKA_TRUSTED &&
            object_rule_concerns(rule, CKO_SECRET_KEY, CKK_GENERIC_SECRET)) {
            try_flag(rule->type, (i & 1) != 0, (i & 2) != 0, (unsigned)_i);
        }
    }
}
END_TEST

START_TEST(a_twin_keeps_the_templates_of_its_key)
{
    static const CK_ATTRIBUTE_TYPE types[] = {CKA_WRAP_TEMPLATE, CKA_UNWRAP_TEMPLATE,
                                              CKA_DERIVE_TEMPLATE};
    static const uint8_t sensitive[] = {0x03, 0x01, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 1};

    for (unsigned i = 0; i < COUNT(types); i++) {
        struct template template, wish = {.count = 0};
        struct object *key, *twin;

        begin_base(&template, false, true);
        with(&template, types[i], span(sensitive, sizeof sensitive));
        key = created(&template);
        twin = twin_of(key, (unsigned)_i, &wish);
        assert_value(twin, types[i], span(sensitive, sizeof sensitive));
        with_text(&wish, types[i], "");
        ck_assert_ptr_null(twin_of(key, (unsigned)_i, &wish));
        object_free(twin);
        object_free(key);
    }
}
END_TEST

START_TEST(a_secret_key_that_is_or_was_trusted_has_no_twin)
{
    struct template template, wish = {.count = 0}, distrust = {.count = 0};
    struct object *trusted = NULL, *former = NULL;

    begin_base(&template, true, false);
    with_flag(&template, CKA_PRIVATE, false);
    with_flag(&template, CKA_TRUSTED, true);
    ck_assert_int_eq(object_create(all_of(&template), true, &trusted), QH_OK);
    with_flag(&distrust, CKA_TRUSTED, false);
    ck_assert_int_eq(object_change(trusted, all_of(&distrust), true, &former), QH_OK);
    ck_assert_ptr_null(twin_of(trusted, (unsigned)_i, &wish));
    ck_assert_ptr_null(twin_of(former, (unsigned)_i, &wish));
    object_free(trusted);
    object_free(former);
}
END_TEST

/* Each of the two records is from before the trust, from its time, or from after it. */
START_TEST(a_returning_key_has_the_marks_of_both_its_records)
{
    struct template template, trust = {.count = 0}, distrust = {.count = 0};
    struct object *records[3] = {NULL, NULL, NULL}, *merged = NULL;
    struct amendment amendment = {.count = 0};
    const struct object *key, *other;

    begin_aes(&template);
    with_flag(&template, CKA_PRIVATE, false);
    with_flag(&trust, CKA_TRUSTED, true);
    with_flag(&distrust, CKA_TRUSTED, false);
    ck_assert_int_eq(object_create(all_of(&template), true, &records[0]), QH_OK);
    ck_assert_int_eq(object_change(records[0], all_of(&trust), true, &records[1]), QH_OK);
    ck_assert_int_eq(object_change(records[1], all_of(&distrust), true, &records[2]), QH_OK);
    key = records[_i / 3];
    other = records[_i % 3];
    amendment.object = key;
    named_return_restrict(&amendment, other);
    ck_assert(key != other || amendment.count == 0);
    ck_assert_int_eq(amendment_apply(&amendment, key, &merged), QH_OK);
    ck_assert_uint_eq(object_marks(merged), object_marks(key) | object_marks(other));
    ck_assert(object_was_trusted(merged) == (key != records[0] || other != records[0]));
    assert_flag(merged, CKA_TRUSTED, key == records[1] && other == records[1]);
    object_free(merged);
    for (unsigned i = 0; i < 3; i++) {
        object_free(records[i]);
    }
}
END_TEST

/* Otherwise a rotation would be refused, because the new version lacks marks of the last one. */
START_TEST(the_next_version_of_a_trusted_key_has_its_marks_but_no_trust)
{
    struct object *trusted = NULL, *next = NULL, *public;
    struct template template;

    begin_aes(&template);
    with_flag(&template, CKA_PRIVATE, false);
    with_flag(&template, CKA_TRUSTED, true);
    ck_assert_int_eq(object_create(all_of(&template), true, &trusted), QH_OK);
    ck_assert_int_eq(named_next_generate(trusted, NULL, &next, &public), QH_OK);
    ck_assert_uint_eq(object_marks(next), object_marks(trusted));
    assert_flag(next, CKA_TRUSTED, false);
    object_free(trusted);
    object_free(next);
}
END_TEST

/* TLS libraries derive public session keys from secrets that are private by default. */
START_TEST(a_key_derived_from_a_session_secret_need_not_be_private)
{
    struct template wish = {.count = 0};
    struct object *key = base_key(true, false), *twin;

    with_flag(&wish, CKA_PRIVATE, false);
    twin = twin_of(key, (unsigned)_i, &wish);
    assert_flag(twin, CKA_PRIVATE, false);
    object_free(twin);
    object_free(key);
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
    tcase_add_test(tests, each_flag_and_restriction_has_a_rule_for_twins);
    tcase_add_test(tests, the_ways_have_each_mechanism_that_copies_bytes);
    tcase_add_loop_test(tests, a_twin_keeps_each_restricting_flag_and_may_change_the_others, 0,
                        COUNT(ways));
    tcase_add_loop_test(tests, a_twin_keeps_the_templates_of_its_key, 0, COUNT(ways));
    tcase_add_loop_test(tests, a_secret_key_that_is_or_was_trusted_has_no_twin, 0, COUNT(ways));
    tcase_add_loop_test(tests, a_key_derived_from_a_session_secret_need_not_be_private, 1,
                        COUNT(ways));
    tcase_add_test(tests, the_next_version_of_a_trusted_key_has_its_marks_but_no_trust);
    tcase_add_loop_test(tests, a_returning_key_has_the_marks_of_both_its_records, 0, 3 * 3);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
