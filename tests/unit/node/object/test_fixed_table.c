/* The exhaustive check of fixed keys and of the rights to use keys. The gate judges each key type,
 * set of flags, mechanism, class of parameters and operation. Its verdict must equal that for an
 * ordinary key, narrowed by the table below. That table is written from the manual, and shares
 * nothing with src/hsm/gate/. No key is opened, so this also covers types that OpenSSL lacks. */
#include <fnmatch.h>

#include "hsm/object_private.h"
#include "node/object/key_gate.h"
#include "tests/unit/fixture/handler_fixture.h"
#include "wire/key_rights.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define BYTES(text)                               \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }
#define SHA256_OID "\x06\x09\x60\x86\x48\x01\x65\x03\x04\x02\x01"
#define HASH   \
    "\x04\x20" \
    "0123456789abcdef0123456789abcdef"

/* All that is not listed belongs to the group "other". Each column is a pattern of fnmatch(3). */
static const struct {
    const char *operation, *mechanism, *parameters;
} separated[] = {
    {"@(sign|verify)", "CKM_@(ECDSA*|EDDSA|*ML_DSA*|*SLH_DSA*|SHA*_HMAC)", "*"},
    {"@(sign|verify)", "CKM_@(RSA_PKCS_PSS|SHA*_RSA_PKCS*)", "*"},
    {"@(sign|verify)", "CKM_RSA_PKCS", "hash"},
    {"@(encrypt|decrypt)", "CKM_RSA_PKCS_OAEP", "*"},
    {"@(encrypt|decrypt)", "CKM_AES_KEY_WRAP*", "!(caller's*)"},
    {"@(encrypt|decrypt)", "CKM_AES_GCM", "node's IV"},
    {"decrypt", "CKM_AES_GCM", "caller's @(IV|zeroes|zeroes for a key stream)"},
};

static const char copying[] = "CKM_@(CONCATENATE_*|XOR_BASE_AND_DATA|EXTRACT_KEY_FROM_KEY)";

static const struct parameters {
    const char *name;
    struct mech_params params;
    struct bytes data;
} classes[] = {
    {"none", .data = BYTES("any data")},
    {"hash", .data = BYTES("\x30\x31\x30\x0d" SHA256_OID "\x05\x00" HASH)},
    {"hash with a filled NULL", .data = BYTES("\x30\x33\x30\x0f" SHA256_OID "\x05\x02--" HASH)},
    {"hash and more", .data = BYTES("\x30\x31\x30\x0d" SHA256_OID "\x05\x00" HASH "-")},
    {"node's IV", .params = {.own_iv_size = 12, .tag_bits = 128}},
    {"node's long IV", .params = {.own_iv_size = 16, .tag_bits = 128}},
    {"node's IV, short tag", .params = {.own_iv_size = 12, .tag_bits = 120}},
    {"caller's IV", .params = {.iv = BYTES("twelve bytes"), .tag_bits = 128}},
    {"caller's and node's IV",
     .params = {.iv = BYTES("twelve bytes"), .own_iv_size = 12, .tag_bits = 128}},
    {"caller's IV, short tag", .params = {.iv = BYTES("twelve bytes"), .tag_bits = 96}},
    {"caller's long IV", .params = {.iv = BYTES("sixteen bytes..."), .tag_bits = 128}},
    {"caller's zeroes", .params = {.iv = BYTES("\0\0\0\0\0\0\0\0\0\0\0\0"), .tag_bits = 128}},
    {"caller's zeroes for a key stream", .params = {.iv = BYTES("\0\0\0\0\0\0\0\0\0\0\0\0"),
                                                    .tag_bits = 128,
                                                    .counter_bits = MECH_GCM_KEY_STREAM}},
    {"caller's zeroes, short", .params = {.iv = BYTES("\0\0\0\0"), .tag_bits = 128}},
    {"caller's IV for key wrap", .params = {.iv = BYTES("\xa6\xa6\xa6\xa6\xa6\xa6\xa6\xa7")}},
    {"IV of RFC 3394", .params = {.iv = BYTES("\xa6\xa6\xa6\xa6\xa6\xa6\xa6\xa6")}},
    {"IV of RFC 5649", .params = {.iv = BYTES("\xa6\x59\x59\xa6")}},
};

static const struct {
    const char *name;
    CK_ATTRIBUTE_TYPE flag;
} operations[OBJECT_JOIN + 1] = {
    [OBJECT_SIGN] = {"sign", CKA_SIGN},
    [OBJECT_VERIFY] = {"verify", CKA_VERIFY},
    [OBJECT_ENCRYPT] = {"encrypt", CKA_ENCRYPT},
    [OBJECT_DECRYPT] = {"decrypt", CKA_DECRYPT},
    [OBJECT_WRAP] = {"wrap", CKA_WRAP},
    [OBJECT_UNWRAP] = {"unwrap", CKA_UNWRAP},
    [OBJECT_DERIVE] = {"derive", CKA_DERIVE},
    [OBJECT_ENCAPSULATE] = {"encapsulate", CKA_ENCAPSULATE},
    [OBJECT_DECAPSULATE] = {"decapsulate", CKA_DECAPSULATE},
    [OBJECT_JOIN] = {"join",
                     CKA_SIGN_RECOVER}, /* It has no flag, and this flag has no operation. */
};

static const CK_KEY_TYPE types[] = {CKK_RSA,           CKK_EC,
                                    CKK_EC_EDWARDS,    CKK_EC_MONTGOMERY,
                                    CKK_ML_KEM,        CKK_ML_DSA,
                                    CKK_SLH_DSA,       CKK_AES,
                                    CKK_DES3,          CKK_GENERIC_SECRET,
                                    CKK_HKDF,          CKK_SHA_1_HMAC,
                                    CKK_SHA224_HMAC,   CKK_SHA256_HMAC,
                                    CKK_SHA384_HMAC,   CKK_SHA512_HMAC,
                                    CKK_SHA3_224_HMAC, CKK_SHA3_256_HMAC,
                                    CKK_SHA3_384_HMAC, CKK_SHA3_512_HMAC};

/* The ways in which a key is bound. The first one is the ordinary key. */
static const struct binding {
    const char *name, *groups;
    enum purpose purpose;
    bool by_rule;
    unsigned uses; /* of a limited user */
} bindings[] = {
    {"nothing", "*", .by_rule = false},
    {"the purpose sign", "@(sign|verify)", .purpose = PURPOSE_SIGN},
    {"the purpose encrypt", "@(encrypt|decrypt)", .purpose = PURPOSE_ENCRYPT},
    {"the purpose general", "*", .purpose = PURPOSE_GENERAL},
    {"the rule", "*", .by_rule = true},
    {"the right sign", "sign", .uses = KEY_RIGHT_SIGN},
    {"the right verify", "verify", .uses = KEY_RIGHT_VERIFY},
    {"the right encrypt", "encrypt", .uses = KEY_RIGHT_ENCRYPT},
    {"the right decrypt", "decrypt", .uses = KEY_RIGHT_DECRYPT},
    {"the right use", "*", .uses = KEY_RIGHT_USE},
    {"the other rights", "", .uses = KEY_RIGHT_EXPORT | KEY_RIGHT_CREATE | KEY_RIGHT_MANAGE},
};

static struct directory_partition partitions[2]; /* without and with the rule */
static struct request requests[COUNT(bindings)];
static Quadhsm__Request message;
static Quadhsm__Use use_message;
static struct object *keys[COUNT(bindings)];

static bool is_like(const char *pattern, const char *text)
{
    return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

static void prepare(void)
{
    setup();
    set_legacy(true);
    set_export(OBJECT_EXPORT_CLEAR);
    quadhsm__request__init(&message);
    quadhsm__use__init(&use_message);
    message.op_case = QUADHSM__REQUEST__OP_USE;
    message.use = &use_message;
    message.partition = wire_lend(span(partition, sizeof partition));
    for (size_t i = 0; i < COUNT(bindings); i++) {
        if (bindings[i].uses != 0) {
            limit_user("", "*", bindings[i].uses);
        }
        run_find(HSM_ROLE_CO, &empty, none, 0, QH_OK);
        requests[i] =
            (struct request){.node = asked.node, .ticket = asked.ticket, .message = &message};
    }
    view_enter();
    partitions[0] = partitions[1] = *directory_partition(view_directory(view), partition);
    partitions[1].rules.fixed_keys = 1;
}

static void clean_up(void)
{
    for (size_t i = 0; i < COUNT(keys); i++) {
        object_free(keys[i]);
        keys[i] = NULL;
    }
    view_leave();
    teardown();
}

/* The key is as open as it can be. @flags has a bit for each row of operations[]. */
static struct object *key_of(CK_OBJECT_CLASS class, CK_KEY_TYPE type, unsigned flags,
                             enum purpose purpose)
{
    SCOPED(draft_close) struct draft draft = {0};
    struct object *key = NULL;

    draft_init(&draft, class, type);
    draft_put_unique_id(&draft);
    draft_put_flag(&draft, CKA_TOKEN, true);
    draft_put_flag(&draft, CKA_PRIVATE, false);
    draft_put_flag(&draft, CKA_SENSITIVE, false);
    draft_put_flag(&draft, CKA_EXTRACTABLE, true);
    for (size_t i = 0; i < COUNT(operations); i++) {
        if (object_rule(class, type, operations[i].flag) != NULL) {
            draft_put_flag(&draft, operations[i].flag, (flags >> i & 1u) != 0);
        }
    }
    if (purpose != PURPOSE_NONE) {
        draft_put_ulong(&draft, CKA_QUADHSM_PURPOSE, purpose);
    }
    ck_assert_int_eq(draft_finish(&draft, &key), QH_OK);
    return key;
}

static void make_keys(CK_KEY_TYPE type, unsigned flags)
{
    bool is_secret = object_key_type_fits(CKO_SECRET_KEY, type);

    for (size_t i = 0; i < COUNT(bindings); i++) {
        object_free(keys[i]);
        keys[i] =
            key_of(is_secret ? CKO_SECRET_KEY : CKO_PRIVATE_KEY, type, flags, bindings[i].purpose);
    }
}

static enum qh_err judge(size_t binding, const struct key_wish *wish)
{
    const char *why = NULL;

    return key_gate(&requests[binding], &partitions[bindings[binding].by_rule], keys[binding], wish,
                    &why);
}

/* Returns NULL for what no fixed key does. */
static const char *expected_group(const char *operation, const char *mechanism, const char *class)
{
    if (is_like(copying, mechanism) ||
        (is_like("@(encrypt|wrap)", operation) && is_like("CKM_AES_GCM", mechanism) &&
         is_like("*zeroes*", class))) {
        return NULL;
    }
    for (size_t i = 0; i < COUNT(separated); i++) {
        if (is_like(separated[i].operation, operation) &&
            is_like(separated[i].mechanism, mechanism) && is_like(separated[i].parameters, class)) {
            return operation;
        }
    }
    return "other";
}

/* Returns true if an ordinary key can do it. */
static bool check_call(enum object_use use, const struct mech_info *info,
                       const struct parameters *class)
{
    struct mech_params params = class->params;
    const struct key_wish wish = {.use = use, .params = &params};
    bool wraps = object_flag(keys[0], CKA_WRAP) || object_flag(keys[0], CKA_UNWRAP);
    const char *group = NULL;
    bool is_possible;

    params.type = info->type;
    use_message.data = wire_lend(class->data);
    is_possible = judge(0, &wish) == QH_OK;
    if (is_possible) {
        group = expected_group(operations[use].name, info->name, class->name);
    }
    for (size_t i = 1; i < COUNT(bindings); i++) {
        bool expected = group != NULL && is_like(bindings[i].groups, group) &&
                        !(bindings[i].uses == KEY_RIGHT_DECRYPT && wraps);

        if ((judge(i, &wish) == QH_OK) != expected) {
            ck_abort_msg("%s wrongly %s %s by %s (%s) with the key type %#lx", bindings[i].name,
                         expected ? "forbids" : "allows", operations[use].name, info->name,
                         class->name, keys[0]->key_type);
        }
    }
    return is_possible;
}

/* A mechanism that does not take the key, or lacks the operation, is tried with one class. */
static unsigned check_mechanism(const struct mech_info *info)
{
    unsigned possible = 0;

    for (enum object_use use = OBJECT_SIGN; use <= OBJECT_JOIN; use++) {
        bool fits =
            mech_takes(info, keys[0]->key_type) && (info->flags & object_use_flag(use)) != 0;

        for (size_t i = 0; i < (fits ? COUNT(classes) : 1); i++) {
            possible += check_call(use, info, &classes[i]);
        }
    }
    return possible;
}

/* The sets of flags are all together, and each one alone. */
START_TEST(each_operation_has_the_verdict_of_the_table)
{
    unsigned count, possible = 0;
    const struct mech_info *mechanisms = mech_table(&count);

    for (size_t flag = 0; flag <= COUNT(operations); flag++) {
        bool has_all = flag == COUNT(operations);

        make_keys(types[_i], has_all ? ~0u : 1u << flag);
        for (const struct mech_info *info = mechanisms; info < mechanisms + count; info++) {
            possible += has_all || mech_takes(info, types[_i]) ? check_mechanism(info) : 0;
        }
    }
    ck_assert_uint_gt(possible, 0);
}
END_TEST

START_TEST(no_bound_key_is_read_or_copied_or_used_without_a_login)
{
    make_keys(types[_i], ~0u);
    for (size_t i = 0; i < COUNT(bindings); i++) {
        ck_assert_int_eq(judge(i, &(struct key_wish){.use = OBJECT_READ}) == QH_OK, i == 0);
        ck_assert_int_eq(judge(i, &(struct key_wish){.use = OBJECT_COPY}) == QH_OK, i == 0);
        ck_assert_int_ne(judge(i, &(struct key_wish){.use = OBJECT_HAND_OUT}), QH_OK);
        requests[i].ticket.role = HSM_ROLE_NONE;
        ck_assert_int_eq(judge(i, &(struct key_wish){.use = OBJECT_READ}),
                         i == 0 || bindings[i].uses != 0 ? QH_OK : QH_ENOLOGIN);
    }
}
END_TEST

static void check_exports(bool is_public, bool is_stored, bool is_trusted)
{
    SCOPED(draft_close) struct draft draft = {0};
    HSM_OBJECT_SCOPED struct object *wrapping = NULL;
    unsigned count;
    const struct mech_info *mechanisms = mech_table(&count);

    draft_init(&draft, is_public ? CKO_PUBLIC_KEY : CKO_SECRET_KEY, is_public ? CKK_RSA : CKK_AES);
    draft_put_flag(&draft, CKA_TOKEN, is_stored);
    draft_put_flag(&draft, CKA_TRUSTED, is_trusted);
    ck_assert_int_eq(draft_finish(&draft, &wrapping), QH_OK);
    for (const struct mech_info *info = mechanisms; info < mechanisms + count; info++) {
        const struct mech_params params = {.type = info->type};
        const struct key_wish wish = {
            .use = OBJECT_EXPORT, .params = &params, .wrapping = wrapping};
        bool leaves = is_public && is_stored && is_trusted &&
                      is_like("CKM_RSA_@(PKCS_OAEP|AES_KEY_WRAP)", info->name);

        for (size_t i = 1; i < COUNT(bindings); i++) {
            bool may = bindings[i].uses == 0 || (bindings[i].uses & KEY_RIGHT_EXPORT) != 0;

            if ((judge(i, &wish) == QH_OK) != (leaves && may)) {
                ck_abort_msg("%s misjudges an export by %s", bindings[i].name, info->name);
            }
        }
    }
}

START_TEST(a_bound_key_leaves_only_under_a_trusted_stored_public_key)
{
    make_keys(types[_i], ~0u);
    for (unsigned bits = 0; bits < 8; bits++) {
        check_exports((bits & 1u) != 0, (bits & 2u) != 0, (bits & 4u) != 0);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("fixed_table");
    TCase *test = tcase_create("fixed_table");

    tcase_add_checked_fixture(test, prepare, clean_up);
    tcase_set_timeout(test, 60);
    tcase_add_loop_test(test, each_operation_has_the_verdict_of_the_table, 0, COUNT(types));
    tcase_add_loop_test(test, no_bound_key_is_read_or_copied_or_used_without_a_login, 0,
                        COUNT(types));
    tcase_add_loop_test(test, a_bound_key_leaves_only_under_a_trusted_stored_public_key, 0,
                        COUNT(types));
    suite_add_tcase(suite, test);
    return test_main(suite);
}
