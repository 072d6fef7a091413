/* Checks the rules of attributes: defaults, allowed changes, reading, and bad templates. */
#include "tools/conform/conform.h"

#include <stdio.h>
#include <string.h>

#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/x509.h>

#define NOTHING CK_UNAVAILABLE_INFORMATION

/* ---- defaults ---- */

enum origin { GENERATED, IMPORTED, UNWRAPPED, DERIVED, ORIGINS };

static const struct {
    CK_ATTRIBUTE_TYPE type;
    CK_ULONG wanted[ORIGINS];
} defaults[] = {
    {CKA_CLASS, {CKO_SECRET_KEY, CKO_SECRET_KEY, CKO_SECRET_KEY, CKO_SECRET_KEY}},
    {CKA_KEY_TYPE, {CKK_AES, CKK_AES, CKK_AES, CKK_AES}},
    {CKA_TOKEN, {0, 0, 0, 0}},
    {CKA_PRIVATE, {1, 1, 1, 1}},
    {CKA_MODIFIABLE, {1, 1, 1, 1}},
    {CKA_COPYABLE, {1, 1, 1, 1}},
    {CKA_DESTROYABLE, {1, 1, 1, 1}},
    {CKA_DERIVE, {0, 0, 0, 0}},
    {CKA_TRUSTED, {0, 0, 0, 0}},
    {CKA_WRAP_WITH_TRUSTED, {0, 0, 0, 0}},
    {CKA_LOCAL, {1, 0, 0, 0}},
    {CKA_KEY_GEN_MECHANISM, {CKM_AES_KEY_GEN, NOTHING, NOTHING, NOTHING}},
    {CKA_ALWAYS_SENSITIVE, {0, 0, 0, 0}},
    {CKA_NEVER_EXTRACTABLE, {1, 0, 0, 1}},
    {CKA_SENSITIVE, {0, 0, 0, 0}},
    {CKA_EXTRACTABLE, {0, 0, 1, 0}}, /* True is the default of C_UnwrapKey. */
    {CKA_VALUE_LEN, {32, 32, 32, 32}},
};

static CK_OBJECT_HANDLE make_aes(enum origin origin, CK_OBJECT_HANDLE base)
{
    static uint8_t value[32] = "0123456789abcdef0123456789abcde", info[] = {'i', 'n', 'f', 'o'};
    CK_HKDF_PARAMS hkdf = {CK_FALSE, CK_TRUE, CKM_SHA256, CKF_HKDF_SALT_NULL, NULL, 0, 0, info, 4};
    CK_MECHANISM derivation = {CKM_HKDF_DERIVE, &hkdf, sizeof hkdf};
    CK_MECHANISM generation = {CKM_AES_KEY_GEN, NULL, 0}, wrapping = {CKM_AES_KEY_WRAP, NULL, 0};
    CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
    CK_SESSION_HANDLE session = conform.session;
    uint8_t wrapped[64];
    struct template template;
    CK_RV rv;

    template_start(&template);
    if (origin != GENERATED) {
        put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
        put_number(&template, CKA_KEY_TYPE, CKK_AES);
    }
    if (origin == IMPORTED) {
        put_bytes(&template, CKA_VALUE, value, sizeof value);
    } else if (origin != UNWRAPPED) {
        put_number(&template, CKA_VALUE_LEN, 32);
    }
    if (origin == GENERATED) {
        rv = P11->C_GenerateKey(session, &generation, template.list, template.count, &key);
    } else if (origin == IMPORTED) {
        rv = P11->C_CreateObject(session, template.list, template.count, &key);
    } else if (origin == DERIVED) {
        rv = P11->C_DeriveKey(session, &derivation, base, template.list, template.count, &key);
    } else {
        must(aes_crypt(CKM_AES_KEY_WRAP, true, value, 32, value, 32, wrapped) == 40, "wrapped");
        base = secret_import(CKK_AES, value, sizeof value);
        rv = P11->C_UnwrapKey(session, &wrapping, base, wrapped, 40, template.list, template.count,
                              &key);
        destroy(base);
    }
    expect_rv(rv, CKR_OK, "a key is made");
    return key;
}

static CK_OBJECT_HANDLE make_base(bool sensitive)
{
    CK_MECHANISM mechanism = {CKM_HKDF_KEY_GEN, NULL, 0};
    CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
    struct template template;

    template_start(&template);
    put_number(&template, CKA_VALUE_LEN, 32);
    put_flag(&template, CKA_DERIVE, true);
    put_flag(&template, CKA_SENSITIVE, sensitive);
    put_flag(&template, CKA_EXTRACTABLE, !sensitive);
    expect_rv(P11->C_GenerateKey(conform.session, &mechanism, template.list, template.count, &key),
              CKR_OK, "a base key");
    return key;
}

static void check_pair_defaults(void)
{
    static const struct {
        CK_ATTRIBUTE_TYPE type;
        CK_ULONG public, private;
    } rows[] = {
        {CKA_LOCAL, 1, 1},
        {CKA_KEY_GEN_MECHANISM, CKM_EC_KEY_PAIR_GEN, CKM_EC_KEY_PAIR_GEN},
        {CKA_TOKEN, 0, 0},
        {CKA_PRIVATE, 0, 1},
        {CKA_SENSITIVE, NOTHING, 1},
        {CKA_EXTRACTABLE, NOTHING, 0},
        {CKA_ALWAYS_SENSITIVE, NOTHING, 1},
        {CKA_NEVER_EXTRACTABLE, NOTHING, 1},
        {CKA_ALWAYS_AUTHENTICATE, NOTHING, 0},
        {CKA_WRAP_WITH_TRUSTED, NOTHING, 0},
        {CKA_TRUSTED, 0, NOTHING},
        {CKA_DERIVE, 0, 0},
    };
    CK_MECHANISM mechanism = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public = 0, private = 0;
    struct template template;

    template_start(&template);
    put_curve(&template, P_256);
    expect_rv(P11->C_GenerateKeyPair(conform.session, &mechanism, template.list, template.count,
                                     NULL, 0, &public, &private),
              CKR_OK, "a pair is generated");
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        expect(read_number(public, rows[i].type) == rows[i].public, "%s of the public key",
               attribute_name(rows[i].type));
        expect(read_number(private, rows[i].type) == rows[i].private, "%s of the private key",
               attribute_name(rows[i].type));
    }
    destroy(public);
    destroy(private);
}

/* Java's KeyAgreement derives a generic secret with default protection and reads its value. */
static void check_derived_secret(CK_OBJECT_HANDLE base)
{
    static uint8_t info[] = {'i', 'n', 'f', 'o'};
    CK_HKDF_PARAMS hkdf = {CK_FALSE, CK_TRUE, CKM_SHA256, CKF_HKDF_SALT_NULL, NULL, 0, 0, info, 4};
    CK_MECHANISM mechanism = {CKM_HKDF_DERIVE, &hkdf, sizeof hkdf};
    CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
    uint8_t value[64];
    CK_ATTRIBUTE wanted = {CKA_VALUE, value, sizeof value};
    struct template template;

    about("a derived generic secret");
    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
    put_number(&template, CKA_KEY_TYPE, CKK_GENERIC_SECRET);
    expect_rv(
        P11->C_DeriveKey(conform.session, &mechanism, base, template.list, template.count, &key),
        CKR_OK, "C_DeriveKey");
    expect_rv(P11->C_GetAttributeValue(conform.session, key, &wanted, 1), CKR_OK,
              "reading the value");
    expect(wanted.ulValueLen == 32, "the value has the hash's size");
    destroy(key);
}

/* Imports a key with the numbers of P-256 instead of the curve's name. */
static void check_written_curve(void)
{
    EVP_PKEY *pkey = EVP_EC_gen("P-256");
    uint8_t *der = NULL, name[BUFFER_SIZE];
    CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
    struct template template, written;
    int size;

    must(EVP_PKEY_set_utf8_string_param(pkey, "encoding", "explicit") == 1, "explicit");
    size = i2d_KeyParams(pkey, &der);
    must(size > 200, "i2d_KeyParams");
    template_start(&template);
    put_private(&template, P_256, pkey);
    template_start(&written);
    for (CK_ULONG i = 0; i < template.count; i++) {
        if (template.list[i].type != CKA_EC_PARAMS) {
            put_bytes(&written, template.list[i].type, template.list[i].pValue,
                      template.list[i].ulValueLen);
        }
    }
    put_bytes(&written, CKA_EC_PARAMS, der, (size_t)size);
    expect_rv(P11->C_CreateObject(conform.session, written.list, written.count, &key), CKR_OK,
              "the key is created");
    expect(read_bytes(key, CKA_EC_PARAMS, name) == 10, "CKA_EC_PARAMS is the curve's name");
    destroy(key);
    der[size - 40] ^= 1; /* This bit belongs to the order. */
    expect_rv(P11->C_CreateObject(conform.session, written.list, written.count, &key),
              CKR_CURVE_NOT_SUPPORTED, "another order is refused");
    OPENSSL_free(der);
    EVP_PKEY_free(pkey);
}

static void check_secret_defaults(void)
{
    static const char *const names[] = {"generated", "imported", "unwrapped", "derived"};
    CK_OBJECT_HANDLE hidden = make_base(true), open = make_base(false), key;

    for (unsigned origin = 0; origin < ORIGINS; origin++) {
        key = make_aes((enum origin)origin, hidden);
        about("defaults of a key that is %s", names[origin]);
        for (unsigned i = 0; i < sizeof defaults / sizeof defaults[0]; i++) {
            CK_ULONG is = read_number(key, defaults[i].type);

            expect(is == defaults[i].wanted[origin], "%s has its default (got %ld instead of %ld)",
                   attribute_name(defaults[i].type), (long)is, (long)defaults[i].wanted[origin]);
        }
        destroy(key);
    }
    about("a key derived from a readable key");
    key = make_aes(DERIVED, open);
    expect(read_number(key, CKA_ALWAYS_SENSITIVE) == 0, "CKA_ALWAYS_SENSITIVE is false");
    expect(read_number(key, CKA_NEVER_EXTRACTABLE) == 0, "CKA_NEVER_EXTRACTABLE is false");
    destroy(key);
    check_derived_secret(hidden);
    destroy(hidden);
    destroy(open);
}

/* ---- changes ---- */

static const struct {
    CK_ATTRIBUTE_TYPE type;
    bool from, to;
    CK_RV wanted;
} one_way[] = {
    {CKA_SENSITIVE, false, true, CKR_OK},
    {CKA_SENSITIVE, true, false, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_SENSITIVE, true, true, CKR_OK},
    {CKA_EXTRACTABLE, true, false, CKR_OK},
    {CKA_EXTRACTABLE, false, true, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_EXTRACTABLE, false, false, CKR_OK},
    {CKA_WRAP_WITH_TRUSTED, false, true, CKR_OK},
    {CKA_WRAP_WITH_TRUSTED, true, false, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_COPYABLE, true, false, CKR_OK},
    {CKA_COPYABLE, false, true, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_ENCRYPT, true, false, CKR_OK},
    {CKA_ENCRYPT, false, true, CKR_OK},
    {CKA_DERIVE, false, true, CKR_OK},
    {CKA_SIGN, true, false, CKR_OK},
    {CKA_WRAP, false, true, CKR_OK},
    {CKA_TRUSTED, false, true, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_LOCAL, false, true, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_ALWAYS_SENSITIVE, false, true, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_NEVER_EXTRACTABLE, false, true, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_TOKEN, false, true, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_PRIVATE, true, false, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_MODIFIABLE, true, false, CKR_ATTRIBUTE_READ_ONLY},
    {CKA_DESTROYABLE, true, false, CKR_ATTRIBUTE_READ_ONLY},
};

/* Creates a key with this flag. The template omits flags that only the token may set. */
static CK_OBJECT_HANDLE make_with(CK_ATTRIBUTE_TYPE type, bool value)
{
    static uint8_t bytes[16] = "a key's value..";
    struct template template;

    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
    put_number(&template, CKA_KEY_TYPE, CKK_AES);
    put_bytes(&template, CKA_VALUE, bytes, sizeof bytes);
    put_label(&template, LABEL_OTHER);
    if (type != CKA_LOCAL && type != CKA_ALWAYS_SENSITIVE && type != CKA_NEVER_EXTRACTABLE) {
        put_flag(&template, type, value);
    }
    return create(&template, "a key");
}

static void check_one_way(void)
{
    for (unsigned i = 0; i < sizeof one_way / sizeof one_way[0]; i++) {
        CK_OBJECT_HANDLE key;
        bool is;

        about("%s from %d to %d", attribute_name(one_way[i].type), one_way[i].from, one_way[i].to);
        /* The standard lets a token forbid more changes, and is silent on CKA_DESTROYABLE. */
        if ((one_way[i].wanted == CKR_OK || one_way[i].type == CKA_DESTROYABLE) &&
            !options.quadhsm) {
            continue;
        }
        key = make_with(one_way[i].type, one_way[i].from);
        expect_rv(set_flag(key, one_way[i].type, one_way[i].to), one_way[i].wanted,
                  "C_SetAttributeValue");
        is = one_way[i].wanted == CKR_OK ? one_way[i].to : one_way[i].from;
        expect(read_number(key, one_way[i].type) == (CK_ULONG)is, "the value is now %d", is);
        destroy(key);
    }
}

static CK_RV copy_with(CK_OBJECT_HANDLE key, CK_ATTRIBUTE_TYPE type)
{
    struct template template;
    CK_OBJECT_HANDLE copy;

    template_start(&template);
    put_flag(&template, type, true);
    return P11->C_CopyObject(conform.session, key, template.list, template.count, &copy);
}

static void check_locked_objects(void)
{
    CK_OBJECT_HANDLE key = make_with(CKA_MODIFIABLE, false), copy;

    expect_rv(set_flag(key, CKA_SIGN, false), CKR_ACTION_PROHIBITED,
              "changing an unmodifiable key");
    expect_either(copy_with(key, CKA_MODIFIABLE), CKR_ATTRIBUTE_READ_ONLY,
                  CKR_TEMPLATE_INCONSISTENT, "a modifiable copy");
    expect_either(copy_with(key, CKA_WRAP), CKR_ATTRIBUTE_READ_ONLY, CKR_TEMPLATE_INCONSISTENT,
                  "a copy with more uses");
    destroy(key);
    key = make_with(CKA_COPYABLE, false);
    expect_rv(P11->C_CopyObject(conform.session, key, NULL, 0, &copy), CKR_ACTION_PROHIBITED,
              "copying an uncopyable key");
    destroy(key);
    key = make_with(CKA_DESTROYABLE, false);
    expect_rv(P11->C_DestroyObject(conform.session, key), CKR_ACTION_PROHIBITED,
              "destroying an undestroyable key");
}

/* ---- reading ---- */

static void check_reading(void)
{
    static uint8_t bytes[16] = "a key's value..", label[] = {'l', 'a', 'b', 'e', 'l'};
    CK_BYTE value[16], room[2], unique[BUFFER_SIZE];
    CK_ULONG type = 0;
    CK_ATTRIBUTE list[] = {{CKA_VALUE, value, sizeof value},
                           {CKA_KEY_TYPE, &type, sizeof type},
                           {CKA_MODULUS, value, sizeof value},
                           {CKA_LABEL, room, sizeof room}};
    CK_OBJECT_HANDLE key;
    struct template template;
    CK_RV rv;

    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
    put_number(&template, CKA_KEY_TYPE, CKK_AES);
    put_bytes(&template, CKA_VALUE, bytes, sizeof bytes);
    put_bytes(&template, CKA_LABEL, label, sizeof label);
    put_flag(&template, CKA_SENSITIVE, true);
    key = create(&template, "a sensitive key");
    rv = P11->C_GetAttributeValue(conform.session, key, list, 2);
    expect_rv(rv, CKR_ATTRIBUTE_SENSITIVE, "a sensitive key's value");
    expect(list[0].ulValueLen == CK_UNAVAILABLE_INFORMATION,
           "the length is CK_UNAVAILABLE_INFORMATION");
    expect(type == CKK_AES, "the other attributes are still read");
    rv = P11->C_GetAttributeValue(conform.session, key, &list[2], 1);
    expect_rv(rv, CKR_ATTRIBUTE_TYPE_INVALID, "an attribute that the key lacks");
    expect(list[2].ulValueLen == CK_UNAVAILABLE_INFORMATION,
           "the length is CK_UNAVAILABLE_INFORMATION");
    rv = P11->C_GetAttributeValue(conform.session, key, &list[3], 1);
    expect_rv(rv, CKR_BUFFER_TOO_SMALL, "a label that does not fit");
    expect(list[3].ulValueLen == CK_UNAVAILABLE_INFORMATION,
           "the length is CK_UNAVAILABLE_INFORMATION");
    if (conform.version_3) {
        expect(read_bytes(key, CKA_UNIQUE_ID, unique) > 0, "the key has CKA_UNIQUE_ID");
    }
    destroy(key);
}

/* A check value is the start of an encrypted block of zeroes, or the start of a hash. */
static void check_check_values(void)
{
    static uint8_t bytes[16] = "a key's value..";
    uint8_t zeroes[16] = {0}, wanted[64], value[BUFFER_SIZE];
    CK_OBJECT_HANDLE key = secret_import(CKK_AES, bytes, sizeof bytes);
    size_t size = 0;

    if (P11->C_GetAttributeValue(conform.session, key, &(CK_ATTRIBUTE){CKA_CHECK_VALUE, NULL, 0},
                                 1) == CKR_ATTRIBUTE_TYPE_INVALID) {
        skip("the token has no check values");
        return;
    }
    must(aes_crypt(CKM_AES_ECB, true, bytes, 16, zeroes, 16, wanted) == 16, "a block");
    expect_same(value, read_bytes(key, CKA_CHECK_VALUE, value), wanted, 3, "AES");
    destroy(key);
    key = secret_import(CKK_GENERIC_SECRET, bytes, sizeof bytes);
    must(EVP_Q_digest(NULL, "SHA1", NULL, bytes, 16, wanted, &size) == 1, "a hash");
    expect_same(value, read_bytes(key, CKA_CHECK_VALUE, value), wanted, 3, "generic secret");
    destroy(key);
}

/* ---- templates that are refused ---- */

enum shape { NUMBER, FLAG, BYTES, END };

struct entry {
    enum shape shape;
    CK_ATTRIBUTE_TYPE type;
    CK_ULONG value; /* for BYTES, the size */
};

#define AES_KEY                          \
    {NUMBER, CKA_CLASS, CKO_SECRET_KEY}, \
    {                                    \
        NUMBER, CKA_KEY_TYPE, CKK_AES    \
    }

static const struct {
    const char *name;
    struct entry entries[6];
    CK_RV wanted, other;
} refused[] = {
    {"nothing", {{END, 0, 0}}, CKR_TEMPLATE_INCOMPLETE, 0},
    {"no key type",
     {{NUMBER, CKA_CLASS, CKO_SECRET_KEY}, {BYTES, CKA_VALUE, 16}, {END, 0, 0}},
     CKR_TEMPLATE_INCOMPLETE,
     0},
    {"no value", {AES_KEY, {END, 0, 0}}, CKR_TEMPLATE_INCOMPLETE, 0},
    {"AES of 15 bytes",
     {AES_KEY, {BYTES, CKA_VALUE, 15}, {END, 0, 0}},
     CKR_ATTRIBUTE_VALUE_INVALID,
     CKR_KEY_SIZE_RANGE},
    {"AES of 33 bytes",
     {AES_KEY, {BYTES, CKA_VALUE, 33}, {END, 0, 0}},
     CKR_ATTRIBUTE_VALUE_INVALID,
     CKR_KEY_SIZE_RANGE},
    {"an attribute of RSA",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {BYTES, CKA_MODULUS, 16}, {END, 0, 0}},
     CKR_TEMPLATE_INCONSISTENT,
     CKR_ATTRIBUTE_TYPE_INVALID},
    {"an unknown attribute",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {NUMBER, 0x12345, 1}, {END, 0, 0}},
     CKR_ATTRIBUTE_TYPE_INVALID,
     0},
    {"CKA_LOCAL",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {FLAG, CKA_LOCAL, 1}, {END, 0, 0}},
     CKR_ATTRIBUTE_READ_ONLY,
     0},
    {"CKA_ALWAYS_SENSITIVE",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {FLAG, CKA_ALWAYS_SENSITIVE, 1}, {END, 0, 0}},
     CKR_ATTRIBUTE_READ_ONLY,
     0},
    {"CKA_TRUSTED",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {FLAG, CKA_TRUSTED, 1}, {END, 0, 0}},
     CKR_ATTRIBUTE_READ_ONLY,
     0},
    {"two values",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {BYTES, CKA_VALUE, 24}, {END, 0, 0}},
     CKR_TEMPLATE_INCONSISTENT,
     0},
    {"a flag of 8 bytes",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {NUMBER, CKA_SIGN, 1}, {END, 0, 0}},
     CKR_ATTRIBUTE_VALUE_INVALID,
     0},
    {"a class of one byte",
     {{FLAG, CKA_CLASS, 4}, {NUMBER, CKA_KEY_TYPE, CKK_AES}, {BYTES, CKA_VALUE, 16}, {END, 0, 0}},
     CKR_ATTRIBUTE_VALUE_INVALID,
     0},
    {"an unknown class",
     {{NUMBER, CKA_CLASS, 77}, {END, 0, 0}},
     CKR_ATTRIBUTE_VALUE_INVALID,
     CKR_TEMPLATE_INCONSISTENT},
    {"an RSA secret key",
     {{NUMBER, CKA_CLASS, CKO_SECRET_KEY},
      {NUMBER, CKA_KEY_TYPE, CKK_RSA},
      {BYTES, CKA_VALUE, 16},
      {END, 0, 0}},
     CKR_TEMPLATE_INCONSISTENT,
     CKR_ATTRIBUTE_VALUE_INVALID},
    {"a wrong check value",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {BYTES, CKA_CHECK_VALUE, 3}, {END, 0, 0}},
     CKR_ATTRIBUTE_VALUE_INVALID,
     CKR_TEMPLATE_INCONSISTENT},
    {"a wrong length",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {NUMBER, CKA_VALUE_LEN, 24}, {END, 0, 0}},
     CKR_ATTRIBUTE_READ_ONLY,
     CKR_TEMPLATE_INCONSISTENT},
    {"an invalid date",
     {AES_KEY, {BYTES, CKA_VALUE, 16}, {BYTES, CKA_START_DATE, 8}, {END, 0, 0}},
     CKR_ATTRIBUTE_VALUE_INVALID,
     0},
    {"an empty certificate",
     {{NUMBER, CKA_CLASS, CKO_CERTIFICATE},
      {NUMBER, CKA_CERTIFICATE_TYPE, CKC_X_509},
      {BYTES, CKA_SUBJECT, 4},
      {END, 0, 0}},
     CKR_TEMPLATE_INCOMPLETE,
     0},
};

/* C_GenerateKey must refuse these templates for an AES key. */
static const struct {
    const char *name;
    struct entry entries[4];
    CK_RV wanted, other;
} not_generated[] = {
    {"nothing", {{END, 0, 0}}, CKR_TEMPLATE_INCOMPLETE, 0},
    {"another class",
     {{NUMBER, CKA_CLASS, CKO_PUBLIC_KEY}, {NUMBER, CKA_VALUE_LEN, 16}, {END, 0, 0}},
     CKR_TEMPLATE_INCONSISTENT,
     0},
    {"another key type",
     {{NUMBER, CKA_KEY_TYPE, CKK_DES3}, {NUMBER, CKA_VALUE_LEN, 16}, {END, 0, 0}},
     CKR_TEMPLATE_INCONSISTENT,
     0},
    {"a value",
     {{BYTES, CKA_VALUE, 16}, {NUMBER, CKA_VALUE_LEN, 16}, {END, 0, 0}},
     CKR_ATTRIBUTE_READ_ONLY,
     CKR_TEMPLATE_INCONSISTENT},
    {"CKA_KEY_GEN_MECHANISM",
     {{NUMBER, CKA_KEY_GEN_MECHANISM, 1}, {NUMBER, CKA_VALUE_LEN, 16}, {END, 0, 0}},
     CKR_ATTRIBUTE_READ_ONLY,
     0},
};

static void fill(struct template *template, const struct entry *entries)
{
    static uint8_t bytes[64] = {1};

    template_start(template);
    for (; entries->shape != END; entries++) {
        if (entries->shape == NUMBER) {
            put_number(template, entries->type, entries->value);
        } else if (entries->shape == FLAG) {
            put_flag(template, entries->type, entries->value != 0);
        } else {
            put_bytes(template, entries->type, bytes, entries->value);
        }
    }
}

static void check_templates(void)
{
    CK_MECHANISM mechanism = {CKM_AES_KEY_GEN, NULL, 0};
    CK_OBJECT_HANDLE object;
    struct template template;

    for (unsigned i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        about("creation with %s", refused[i].name);
        fill(&template, refused[i].entries);
        expect_either(P11->C_CreateObject(conform.session, template.list, template.count, &object),
                      refused[i].wanted,
                      refused[i].other != 0 ? refused[i].other : refused[i].wanted, "the call");
    }
    for (unsigned i = 0; i < sizeof not_generated / sizeof not_generated[0]; i++) {
        about("generation with %s", not_generated[i].name);
        fill(&template, not_generated[i].entries);
        expect_either(
            P11->C_GenerateKey(conform.session, &mechanism, template.list, template.count, &object),
            not_generated[i].wanted,
            not_generated[i].other != 0 ? not_generated[i].other : not_generated[i].wanted,
            "the call");
    }
}

const struct rule attribute_rules[] = {
    {"changing attributes", check_one_way, 0, {0}},
    {"locked objects", check_locked_objects, 0, {0}},
    {"reading attributes", check_reading, 0, {0}},
    {"check values", check_check_values, 0, {0}},
    {"bad templates", check_templates, 0, {CKM_AES_KEY_GEN}},
    {"defaults of secret keys", check_secret_defaults, QUADHSM, {0}},
    {"defaults of key pairs", check_pair_defaults, QUADHSM, {0}},
    {"explicit curve parameters", check_written_curve, QUADHSM, {0}},
    {NULL, NULL, 0, {0}},
};
