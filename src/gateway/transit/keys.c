/* Transit's operations on keys. A key of Transit is a name of quadhsm.h with its versions. */
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/key_name.h"
#include "base/limits.h"
#include "base/number.h"
#include "client/api/token.h"
#include "client/call/latest.h"
#include "client/call/confirm.h"
#include "gateway/transit/field.h"
#include "gateway/transit/kind.h"
#include "gateway/transit/operations.h"

#define CONFLICTS_MAX 8u /* attempts to change the settings of a name that others also change */
#define HMAC_SIZE_MIN 32u
#define HMAC_SIZE_MAX 512u

static json_int_t integer_of(const struct quadhsm_object *object, uint64_t type)
{
    return (json_int_t)attribute_number(object, type, 0);
}

/* ---- reading ---- */

/* Vault gives the bare point of an Ed25519 key, and other keys as PEM. */
static json_t *public_key_of(const struct quadhsm_object *key, const struct kind *kind)
{
    struct bytes info = attribute_bytes(key, QUADHSM_CKA_PUBLIC_KEY_INFO);
    json_t *value = NULL;
    BIO *memory;
    char *text;

    if (info.size == 0 || info.size < kind->size) {
        return json_string("");
    }
    if (kind->family == KIND_ED25519) {
        return field_encode((struct bytes){info.base + info.size - kind->size, kind->size}, 0,
                            false);
    }
    memory = BIO_new(BIO_s_mem());
    if (memory != NULL && PEM_write_bio(memory, "PUBLIC KEY", "", info.base, (long)info.size) > 0) {
        size_t length = (size_t)BIO_get_mem_data(memory, &text);

        value = json_stringn(text, length);
    }
    BIO_free(memory);
    return value;
}

static json_t *describe_version(const struct quadhsm_object *key, const struct kind *kind)
{
    char created[CALL_DATE_ROOM];

    if (kind->family == KIND_AES || kind->family == KIND_OTHER) {
        return json_integer(integer_of(key, QUADHSM_CKA_CREATED_AT));
    }
    return json_pack("{s:s, s:s, s:s, s:o}", "certificate_chain", "", "creation_time",
                     call_date(attribute_number(key, QUADHSM_CKA_CREATED_AT, 0), created), "name",
                     kind->curve != NULL ? kind->curve : kind->name, "public_key",
                     public_key_of(key, kind));
}

static void put_version(struct call *call, json_t *keys, const struct quadhsm_object *key,
                        json_t *value)
{
    char number[24];

    (void)snprintf(number, sizeof number, "%lld", (long long)integer_of(key, QUADHSM_CKA_VERSION));
    call_put(call, keys, number, value);
}

/* Takes @text. Returns false without memory. */
static bool warn(struct call *call, json_t *text)
{
    call->warnings = call->warnings != NULL ? call->warnings : json_array();
    return json_array_append_new(call->warnings, text) == 0;
}

/* Vault has no states, and its clients show warnings. @object is a name object or a version. */
static void warn_of_state(struct call *call, const struct quadhsm_object *object, bool is_version)
{
    bool disabled = quadhsm_object_flag(object, QUADHSM_CKA_DISABLED);
    uint64_t state = attribute_number(object, QUADHSM_CKA_STATE, QUADHSM_ACTIVE);
    char subject[32] = "the key";

    if (is_version) {
        (void)snprintf(subject, sizeof subject, "version %lld",
                       (long long)integer_of(object, QUADHSM_CKA_VERSION));
    }
    if ((state != QUADHSM_ACTIVE || disabled) &&
        !warn(call, json_sprintf("%s is %s%s", subject,
                                 state != QUADHSM_ACTIVE ? key_name_state(state) : "disabled",
                                 state != QUADHSM_ACTIVE && disabled ? " and disabled" : ""))) {
        (void)call_fail_with(call, QUADHSM_ENOMEM, "");
    }
}

static void describe(struct call *call, const struct quadhsm_object *name,
                     struct quadhsm_object *const *versions, size_t count)
{
    const struct quadhsm_object *newest = versions[count - 1];
    const struct kind *kind = kind_of_key(newest);
    json_int_t lowest = integer_of(name, QUADHSM_CKA_MIN_DECRYPT_VERSION);
    bool encrypts = kind->family == KIND_AES || kind->family == KIND_RSA;
    bool signs = kind->curve != NULL || kind->family == KIND_RSA;
    json_t *keys;

    call->data = json_pack(
        "{s:s, s:s, s:I, s:i, s:I, s:I, s:I, s:b, s:b, s:b, s:b, s:b, s:b, s:b, s:b, s:b}", "name",
        call->route->key, "type", kind->name, "latest_version",
        integer_of(name, QUADHSM_CKA_VERSION), "min_available_version", 0, "min_decryption_version",
        lowest > 0 ? lowest : 1, "min_encryption_version",
        integer_of(name, QUADHSM_CKA_MIN_ENCRYPT_VERSION), "auto_rotate_period",
        integer_of(name, QUADHSM_CKA_ROTATE_EVERY), "imported_key",
        !quadhsm_object_flag(newest, QUADHSM_CKA_LOCAL), "supports_encryption", encrypts,
        "supports_decryption", encrypts, "supports_signing", signs, "supports_derivation", false,
        "derived", false, "exportable", false, "allow_plaintext_backup", false, "deletion_allowed",
        deletion_is_allowed(name));
    warn_of_state(call, name, false);
    for (size_t i = 0; i < count; i++) {
        if (integer_of(versions[i], QUADHSM_CKA_VERSION) >= lowest) {
            warn_of_state(call, versions[i], true);
        }
    }
    if (kind->family == KIND_HMAC) {
        call_put(call, call->data, "key_size",
                 json_integer(integer_of(newest, QUADHSM_CKA_VALUE_LEN)));
        return;
    }
    keys = json_object();
    for (size_t i = 0; i < count; i++) {
        if (integer_of(versions[i], QUADHSM_CKA_VERSION) >= lowest) {
            put_version(call, keys, versions[i], describe_version(versions[i], kind));
        }
    }
    call_put(call, call->data, "keys", keys);
}

/* The path may name one version. If it is missing, "keys" stays empty. */
static void describe_public(struct call *call, const struct quadhsm_object *name,
                            struct quadhsm_object *const *versions, size_t count)
{
    const struct kind *kind = kind_of_key(versions[count - 1]);
    const char *option = call->route->option;
    unsigned wanted = (unsigned)attribute_number(name, QUADHSM_CKA_VERSION, 0);
    json_t *keys = json_object();

    call->data =
        json_pack("{s:s, s:s, s:O}", "name", call->route->key, "type", kind->name, "keys", keys);
    if (kind->curve == NULL && kind->family != KIND_RSA) {
        (void)call_fail(call, 400, "key type %s has no public key", kind->name);
    } else if (option[0] != '\0' && strcmp(option, "latest") != 0 &&
               !number_parse(option + (option[0] == 'v'), 1, UINT32_MAX, &wanted)) {
        (void)call_fail(call, 400, "invalid key version; give a number or latest");
    } else if (wanted < attribute_number(name, QUADHSM_CKA_MIN_DECRYPT_VERSION, 0)) {
        (void)call_fail(call, 400, "the version is below min_decryption_version");
    }
    for (size_t i = 0; i < count && !call->failed; i++) {
        uint64_t version = attribute_number(versions[i], QUADHSM_CKA_VERSION, 0);

        if (version >= attribute_number(name, QUADHSM_CKA_MIN_DECRYPT_VERSION, 0) &&
            (option[0] == '\0' || version == wanted)) {
            put_version(call, keys, versions[i], public_key_of(versions[i], kind));
            warn_of_state(call, versions[i], true);
        }
    }
    json_decref(keys);
}

/* Answer with the key whose name object is @name. */
static void answer_key(struct call *call, const struct quadhsm_object *name)
{
    struct quadhsm_object **versions;
    size_t count;

    if (call_check(
            call, quadhsm_find_versions(call->login->token, call->route->key, &versions, &count))) {
        if (count > 0) {
            (strcmp(call->route->operation, "export") == 0 ? describe_public
                                                           : describe)(call, name, versions, count);
        } else {
            (void)call_fail_with(call, QUADHSM_ENOTFOUND, "all of its versions were destroyed");
        }
        quadhsm_objects_free(versions, count);
    }
}

/* Answer after a change, with @name or with the failure of reading it. A client would repeat the
 * change after an error, so a key that cannot be read gets a shorter description and a warning. */
static void answer_change(struct call *call, const struct quadhsm_object *name)
{
    call->changed = true;
    if (!call->failed) {
        answer_key(call, name);
    }
    if (!call->failed) {
        return;
    }
    json_decref(call->warnings);
    call->warnings = json_pack(
        "[s+]", "the change was made, but the key could not be read again: ", call->error);
    call_recover(call);
    json_decref(call->data);
    call->data = json_pack("{s:s, s:I}", "name", call->route->key, "latest_version",
                           name != NULL ? integer_of(name, QUADHSM_CKA_VERSION) : (json_int_t)1);
}

/* Vault's clients take 404 without any error for "there is none". */
static void answer_nothing(struct call *call)
{
    call_recover(call);
    call->status = 404;
    call->bare = json_pack("{s:[]}", "errors");
}

static bool lacks_keys(const struct call *call)
{
    const json_t *keys = json_object_get(call->data, "keys");

    return !call->failed && keys != NULL && json_object_size(keys) + json_array_size(keys) == 0;
}

/* The library lets a majority confirm only an empty search, but @fill also filters what one node
 * has found. Returns true if a majority confirms that "keys" is empty. */
static bool read_finds_nothing(struct call *call, void (*fill)(struct call *call))
{
    fill(call);
    if (!lacks_keys(call)) {
        return false;
    }
    json_decref(call->data);
    call->data = NULL;
    latest_for_thread(LATEST_MAJORITY);
    fill(call);
    latest_for_thread(LATEST_USUAL);
    return lacks_keys(call) && call_check(call, latest_check());
}

static void warn_of_doubt(struct call *call)
{
    if (latest_take_doubt() && !call->failed &&
        !warn(call, json_string(
                        "no majority has confirmed this answer, so it may lack a newer change"))) {
        (void)call_fail_with(call, QUADHSM_ENOMEM, "");
    }
}

static void read_key(struct call *call)
{
    struct quadhsm_object *name;

    if (call_check(call, quadhsm_find_name(call->login->token, call->route->key, &name))) {
        answer_key(call, name);
        quadhsm_object_free(name);
    }
}

void keys_read(struct call *call)
{
    (void)latest_take_doubt();
    if (strcmp(call->route->operation, "export") != 0) {
        read_key(call);
    } else if (read_finds_nothing(call, read_key)) {
        (void)call_fail(call, 400, "the version does not exist");
    }
    if (call->err == QUADHSM_ENOTFOUND) {
        answer_nothing(call);
    }
    warn_of_doubt(call);
}

static int by_name(const void *left, const void *right)
{
    return bytes_compare(attribute_bytes(*(struct quadhsm_object *const *)left, QUADHSM_CKA_NAME),
                         attribute_bytes(*(struct quadhsm_object *const *)right, QUADHSM_CKA_NAME));
}

static void read_names(struct call *call)
{
    struct quadhsm_object **names;
    json_t *keys;
    size_t count;

    if (!call_check(call, quadhsm_find_names(call->login->token, &names, &count))) {
        return;
    }
    if (count > 0) {
        qsort(names, count, sizeof(struct quadhsm_object *), by_name);
    }
    keys = json_array();
    for (size_t i = 0; i < count; i++) {
        struct bytes name = attribute_bytes(names[i], QUADHSM_CKA_NAME);

        if (json_array_append_new(keys, json_stringn((const char *)name.base, name.size)) != 0) {
            (void)call_fail_with(call, QUADHSM_ENOMEM, "");
        }
    }
    call->data = json_pack("{s:o}", "keys", keys);
    quadhsm_objects_free(names, count);
}

void keys_list(struct call *call)
{
    (void)latest_take_doubt();
    if (read_finds_nothing(call, read_names)) {
        answer_nothing(call);
    }
    warn_of_doubt(call);
}

/* ---- making ---- */

static void refuse_options(struct call *call)
{
    static const char *const options[] = {"derived", "convergent_encryption", "exportable",
                                          "allow_plaintext_backup"};

    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        if (field_flag(call, call->input, options[i])) {
            (void)call_fail(call, 400, "%s is not supported; leave it out", options[i]);
        }
    }
    if (field_flag(call, call->input, "deletion_allowed") && !call->failed) {
        (void)deletion_check(call);
    }
}

/* The narrowest purpose that allows all of Transit's operations. RSA both signs and decrypts. */
static enum quadhsm_purpose purpose_of(const struct kind *kind)
{
    return kind->family == KIND_AES   ? QUADHSM_PURPOSE_ENCRYPT
           : kind->family == KIND_RSA ? QUADHSM_PURPOSE_GENERAL
                                      : QUADHSM_PURPOSE_SIGN;
}

static int generate_secret(const struct call *call, const struct kind *kind, uint32_t size,
                           uint32_t period_s, bool fixed)
{
    bool aes = kind->family == KIND_AES;
    const struct quadhsm_mechanism mechanism =
        quadhsm_mechanism_of(aes ? QUADHSM_CKM_AES_KEY_GEN : QUADHSM_CKM_GENERIC_SECRET_KEY_GEN);
    const struct quadhsm_attribute attributes[] = {
        quadhsm_text(QUADHSM_CKA_NAME, call->route->key),
        quadhsm_text(QUADHSM_CKA_LABEL, call->route->key),
        quadhsm_number(QUADHSM_CKA_VALUE_LEN, aes ? kind->size : size),
        quadhsm_number(QUADHSM_CKA_ROTATE_EVERY, period_s),
        quadhsm_flag(QUADHSM_CKA_WITH_HMAC, aes),
        quadhsm_flag(QUADHSM_CKA_TOKEN, true),
        quadhsm_flag(QUADHSM_CKA_PRIVATE, true),
        quadhsm_flag(QUADHSM_CKA_SENSITIVE, true),
        quadhsm_flag(QUADHSM_CKA_EXTRACTABLE, false),
        quadhsm_flag(QUADHSM_CKA_ENCRYPT, aes),
        quadhsm_flag(QUADHSM_CKA_DECRYPT, aes),
        quadhsm_flag(QUADHSM_CKA_SIGN, !aes),
        quadhsm_flag(QUADHSM_CKA_VERIFY, !aes),
        quadhsm_flag(QUADHSM_CKA_WRAP, false),
        quadhsm_flag(QUADHSM_CKA_UNWRAP, false),
        quadhsm_flag(QUADHSM_CKA_DERIVE, false),
        quadhsm_number(QUADHSM_CKA_PURPOSE, purpose_of(kind)), /* only if @fixed */
    };
    struct quadhsm_object *key = NULL;
    int err = quadhsm_generate(call->login->token, &mechanism, attributes,
                               sizeof attributes / sizeof *attributes - !fixed, &key);

    quadhsm_object_free(key);
    return err;
}

static int generate_pair(const struct call *call, const struct kind *kind, uint32_t period_s,
                         bool fixed)
{
    bool rsa = kind->family == KIND_RSA;
    const struct quadhsm_mechanism mechanism =
        quadhsm_mechanism_of(rsa                          ? QUADHSM_CKM_RSA_PKCS_KEY_PAIR_GEN
                             : kind->family == KIND_ECDSA ? QUADHSM_CKM_EC_KEY_PAIR_GEN
                                                          : QUADHSM_CKM_EC_EDWARDS_KEY_PAIR_GEN);
    const struct quadhsm_attribute public[] = {
        rsa ? quadhsm_number(QUADHSM_CKA_MODULUS_BITS, 8 * kind->size) : quadhsm_curve(kind->curve),
        quadhsm_text(QUADHSM_CKA_LABEL, call->route->key),
        quadhsm_flag(QUADHSM_CKA_TOKEN, true),
        quadhsm_flag(QUADHSM_CKA_VERIFY, true),
        quadhsm_flag(QUADHSM_CKA_ENCRYPT, rsa),
        quadhsm_flag(QUADHSM_CKA_WRAP, false),
    };
    const struct quadhsm_attribute private[] = {
        quadhsm_text(QUADHSM_CKA_NAME, call->route->key),
        quadhsm_text(QUADHSM_CKA_LABEL, call->route->key),
        quadhsm_number(QUADHSM_CKA_ROTATE_EVERY, period_s),
        quadhsm_flag(QUADHSM_CKA_WITH_HMAC, true),
        quadhsm_flag(QUADHSM_CKA_TOKEN, true),
        quadhsm_flag(QUADHSM_CKA_PRIVATE, true),
        quadhsm_flag(QUADHSM_CKA_SENSITIVE, true),
        quadhsm_flag(QUADHSM_CKA_EXTRACTABLE, false),
        quadhsm_flag(QUADHSM_CKA_SIGN, true),
        quadhsm_flag(QUADHSM_CKA_DECRYPT, rsa),
        quadhsm_flag(QUADHSM_CKA_UNWRAP, false),
        quadhsm_flag(QUADHSM_CKA_DERIVE, false),
        quadhsm_number(QUADHSM_CKA_PURPOSE, purpose_of(kind)), /* only if @fixed */
    };
    struct quadhsm_object *public_key = NULL, *private_key = NULL;
    int err = quadhsm_generate_pair(
        call->login->token, &mechanism, public, sizeof public / sizeof *public, private,
        sizeof private / sizeof *private - !fixed, &public_key, &private_key);

    quadhsm_object_free(public_key);
    quadhsm_object_free(private_key);
    return err;
}

/* A partition has the rule fixed-keys only if all nodes know purposes. */
static int generate(const struct call *call, const struct kind *kind, uint32_t size,
                    uint32_t period_s)
{
    bool fixed = false;
    int err = token_fixes_keys(call->login->token, &fixed);

    if (err != QUADHSM_OK) {
        return err;
    }
    return kind->family == KIND_AES || kind->family == KIND_HMAC
               ? generate_secret(call, kind, size != 0 ? size : HMAC_SIZE_MIN, period_s, fixed)
               : generate_pair(call, kind, period_s, fixed);
}

/* A node that lags may have a key that was destroyed. Without a majority its key still counts, with
 * a warning, because applications create their keys at each start. */
static int find_existing(struct call *call, struct quadhsm_object **ret_name)
{
    int err;

    latest_for_thread(LATEST_MAJORITY);
    err = quadhsm_find_name(call->login->token, call->route->key, ret_name);
    latest_for_thread(LATEST_USUAL);
    if (err == QUADHSM_OK && latest_check() != QUADHSM_OK &&
        !warn(call, json_string("no majority has confirmed that the key still exists"))) {
        return QUADHSM_ENOMEM;
    }
    return err == QUADHSM_ENOTFOUND && latest_check() != QUADHSM_OK ? QUADHSM_ENOQUORUM : err;
}

/* As in Vault, a key that exists is no error, whatever its type. */
void keys_create(struct call *call)
{
    const char *type = field_text(call, call->input, "type", "");
    const struct kind *kind = kind_named(type[0] != '\0' ? type : "aes256-gcm96");
    uint32_t period_s = field_seconds(call, call->input, "auto_rotate_period");
    uint32_t size = field_number(call, call->input, "key_size", 0);
    struct quadhsm_object *name = NULL;
    bool made = false;
    int err;

    refuse_options(call);
    if (kind == NULL) {
        (void)call_fail(call, 400,
                        "unknown key type; use aes256-gcm96, aes128-gcm96, ecdsa-p256, ecdsa-p384, "
                        "ecdsa-p521, ed25519, rsa-2048, rsa-3072, rsa-4096 or hmac");
        return;
    }
    if (size != 0 && (kind->family != KIND_HMAC || size < HMAC_SIZE_MIN || size > HMAC_SIZE_MAX)) {
        (void)call_fail(call, 400, "key_size is only for the type hmac, and must be %u to %u",
                        HMAC_SIZE_MIN, HMAC_SIZE_MAX);
    }
    if (call->failed) {
        return;
    }
    err = find_existing(call, &name);
    if (err == QUADHSM_ENOTFOUND) {
        err = generate(call, kind, size, period_s);
        made = err == QUADHSM_OK;
        if (made || err == QUADHSM_EEXIST) {
            err = quadhsm_find_name(call->login->token, call->route->key, &name);
            if (!made && err == QUADHSM_ENOTFOUND) {
                (void)call_fail(call, 400,
                                "another key has this label: choose another name, or give that key "
                                "the name with quadhsm key name LABEL");
                return;
            }
        }
    }
    (void)call_check(call, err);
    if (made) {
        answer_change(call, name);
    } else if (!call->failed) {
        answer_key(call, name);
    }
    quadhsm_object_free(name);
}

/* ---- changing ---- */

/* The change stands in any case, so without memory only the warning is lost. */
static void warn_of_nodes(struct call *call)
{
    char names[NODES_MAX * (NODE_NAME_LENGTH_MAX + 2)];
    enum qh_err err = confirm_wait_names(call->gateway->handle, names, sizeof names);

    if (err != QH_OK) {
        (void)warn(call, json_string("whether all nodes have the change is not known: see quadhsm "
                                     "cluster status"));
    } else if (names[0] != '\0') {
        (void)warn(call,
                   json_sprintf("these nodes have not confirmed the change, and their gateways "
                                "may go on with the old versions and settings: %s",
                                names));
    }
}

void keys_rotate(struct call *call)
{
    struct quadhsm_object *name;

    if (call_check(call, quadhsm_rotate(call->login->token, call->route->key, 0, &name))) {
        answer_change(call, name);
        warn_of_nodes(call);
        quadhsm_object_free(name);
    }
}

static uint32_t setting(struct call *call, const char *field, const struct quadhsm_object *name,
                        uint64_t type)
{
    return field_number(call, call->input, field, (uint32_t)attribute_number(name, type, 0));
}

/* Returns the changed name object, or NULL after it has failed the call. */
static struct quadhsm_object *change_settings(struct call *call, const struct quadhsm_object *name)
{
    uint32_t decrypt =
        setting(call, "min_decryption_version", name, QUADHSM_CKA_MIN_DECRYPT_VERSION);
    uint32_t encrypt =
        setting(call, "min_encryption_version", name, QUADHSM_CKA_MIN_ENCRYPT_VERSION);
    uint64_t period_s = field_has(call->input, "auto_rotate_period")
                            ? field_seconds(call, call->input, "auto_rotate_period")
                            : attribute_number(name, QUADHSM_CKA_ROTATE_EVERY, 0);
    bool deletable = field_flag(call, call->input, "deletion_allowed");
    bool retags =
        field_has(call->input, "deletion_allowed") && deletable != deletion_is_allowed(name);
    uint8_t tags[QUADHSM_TAGS_SIZE_MAX];
    const struct quadhsm_attribute settings[] = {
        quadhsm_number(QUADHSM_CKA_MIN_DECRYPT_VERSION, decrypt),
        quadhsm_number(QUADHSM_CKA_MIN_ENCRYPT_VERSION, encrypt),
        quadhsm_number(QUADHSM_CKA_ROTATE_EVERY, period_s),
        deletion_tags(call, name, retags && deletable, tags),
    };
    struct quadhsm_object *changed = NULL;

    if (encrypt > 0 && encrypt < decrypt) {
        (void)call_fail(call, 400, "min_encryption_version %u is below min_decryption_version %u",
                        encrypt, decrypt);
    }
    if (!call->failed) {
        (void)call_check(call, quadhsm_set_attributes_if(
                                   call->login->token, name, settings,
                                   sizeof settings / sizeof *settings - !retags, &changed));
    }
    return changed;
}

void keys_configure(struct call *call)
{
    struct quadhsm_object *name, *changed = NULL;

    refuse_options(call);
    for (unsigned attempt = 1; !call->failed && changed == NULL; attempt++) {
        if (call_check(call, quadhsm_find_name(call->login->token, call->route->key, &name))) {
            changed = change_settings(call, name);
            quadhsm_object_free(name);
        }
        if (call->err == QUADHSM_ECONFLICT && attempt < CONFLICTS_MAX) {
            call_recover(call);
        }
    }
    if (changed != NULL) {
        answer_change(call, changed);
        warn_of_nodes(call);
        quadhsm_object_free(changed);
    }
}
