/* The properties of providers and keys, with one row of a table for each. */
#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"
#include "base/version.h"
#include "client/core/notice.h"
#include "ksp/blob.h"
#include "ksp/connection.h"
#include "ksp/functions.h"
#include "ksp/keypair.h"
#include "ksp/link.h"
#include "ksp/pin_file.h"
#include "ksp/status.h"
#include "ksp/utf16.h"

#define PROPERTY_SIZE_MAX 0x100000u /* NCRYPT_MAX_PROPERTY_DATA */
#define DESCRIPTOR_SIZE_MIN 20u
#define DESCRIPTOR_REVISION 1u
#define UI_POLICY_VERSION 1u
#define PERSIST_FLAGS ((uint32_t)CNG_PERSIST_FLAG | (uint32_t)CNG_PERSIST_ONLY_FLAG)

/* One call. It holds the lock of its provider or key. */
struct access {
    struct provider_base *base;
    struct keypair *key; /* NULL for a provider */
    const uint16_t *name;
    bool sets;
    uint32_t flags;
    struct status_output output; /* to get */
    struct bytes value;          /* to set */
};

/* ---- forms of values ---- */

static CNG_RESULT give_number(const struct access *access, size_t number)
{
    uint32_t value = (uint32_t)number;

    return status_deliver(access->output, &value, sizeof value);
}

static CNG_RESULT give_text(const struct access *access, const uint16_t *text)
{
    return status_deliver(access->output, text,
                          utf16_span(text, CNG_MAX_KEY_NAME_LENGTH).size + sizeof *text);
}

static CNG_RESULT give_kept(const struct access *access, struct buffer kept)
{
    return kept.base != NULL ? status_deliver(access->output, kept.base, kept.size) : CNG_NOT_FOUND;
}

static CNG_RESULT keep(const struct access *access, struct buffer *kept)
{
    struct buffer copy;

    if (buffer_copy(access->value, &copy) != QH_OK) {
        return CNG_NO_MEMORY;
    }
    buffer_free(kept);
    *kept = copy;
    return CNG_OK;
}

static CNG_RESULT read_number(const struct access *access, uint32_t *ret_number)
{
    if (access->value.size != sizeof *ret_number) {
        return CNG_INVALID_PARAMETER;
    }
    memcpy(ret_number, access->value.base, sizeof *ret_number);
    return CNG_OK;
}

static CNG_RESULT refuse_change(void)
{
    return status_because(CNG_BAD_KEY_STATE, "the key exists already, so this cannot be changed");
}

/* ---- providers ---- */

static CNG_RESULT get_provider_name(const struct access *access)
{
    return give_text(access, CNG_PROVIDER_NAME);
}

static CNG_RESULT get_version(const struct access *access)
{
    char *rest;
    unsigned long major = strtoul(version_text(), &rest, 10);

    return give_number(access, major << 16 | strtoul(rest + 1, NULL, 10));
}

/* The configuration's `hardware` decides, as it does for the PKCS#11 module. */
static CNG_RESULT get_implementation(const struct access *access)
{
    struct client_config *config = NULL;
    bool hardware = link_load_config(NULL, &config) == CNG_OK && config->hardware;

    client_config_free(config);
    return give_number(access, hardware ? CNG_IMPL_HARDWARE_FLAG : CNG_IMPL_SOFTWARE_FLAG);
}

static CNG_RESULT get_name_length_max(const struct access *access)
{
    return give_number(access, CNG_MAX_KEY_NAME_LENGTH);
}

static CNG_RESULT get_true(const struct access *access)
{
    return give_number(access, 1);
}

/* ---- providers and keys ---- */

static CNG_RESULT get_use_context(const struct access *access)
{
    return give_kept(access, access->base->use_context);
}

static CNG_RESULT set_use_context(const struct access *access)
{
    struct bytes text = access->value;

    if (text.size == 0 || text.size % 2 != 0 || text.base[text.size - 2] != 0 ||
        text.base[text.size - 1] != 0) {
        return CNG_INVALID_PARAMETER;
    }
    return keep(access, &access->base->use_context);
}

static CNG_RESULT get_window(const struct access *access)
{
    return give_kept(access, access->base->window);
}

static CNG_RESULT set_window(const struct access *access)
{
    return access->value.size == sizeof(void *) ? keep(access, &access->base->window)
                                                : CNG_INVALID_PARAMETER;
}

/* Callers pass no PIN to make a smart card forget it. The login is the whole process's, and stays.
 */
static CNG_RESULT set_pin(const struct access *access)
{
    SECRET_SCOPED struct secret *text = NULL;
    struct secret *pin;
    size_t size;
    enum qh_err err = secret_new(PIN_SIZE_MAX + 1, &text);

    if (err != QH_OK || access->value.size == 0) {
        return status_of(err);
    }
    size = utf16_to_utf8(access->value, (char *)secret_bytes(text), secret_size(text))
               ? strlen((const char *)secret_view(text))
               : 0;
    if (size < PIN_SIZE_MIN) {
        return status_because(CNG_INVALID_PARAMETER, "a PIN has %u to %u bytes in UTF-8",
                              PIN_SIZE_MIN, PIN_SIZE_MAX);
    }
    err = secret_from(secret_view(text), size, &pin);
    return err != QH_OK ? status_of(err) : connection_give_pin(pin);
}

/* ---- what a key is ---- */

static CNG_RESULT get_key_name(const struct access *access)
{
    const char *label = access->key->label;
    uint16_t name[CNG_MAX_KEY_NAME_LENGTH + 1];

    if (label == NULL || !utf16_from_utf8((struct bytes){(const uint8_t *)label, strlen(label)},
                                          name, CNG_MAX_KEY_NAME_LENGTH + 1)) {
        return CNG_NOT_FOUND;
    }
    return give_text(access, name);
}

static CNG_RESULT get_algorithm(const struct access *access)
{
    return give_text(access, access->key->plan.algorithm->name);
}

static CNG_RESULT get_group(const struct access *access)
{
    return give_text(access, access->key->plan.algorithm->group);
}

static CNG_RESULT get_curve(const struct access *access)
{
    const uint16_t *name = access->key->plan.algorithm->curve_name;

    return name != NULL ? give_text(access, name) : CNG_NOT_SUPPORTED;
}

static CNG_RESULT set_curve(const struct access *access)
{
    struct keypair *key = access->key;
    uint16_t name[ALGORITHM_NAME_LENGTH_MAX + 2] = {0};
    const struct algorithm *algorithm = NULL;

    if (access->value.size > 0 && access->value.size < sizeof name - 1) {
        memcpy(name, access->value.base, access->value.size);
        algorithm = algorithm_by_curve_name(name);
    }
    if (algorithm == key->plan.algorithm) {
        return CNG_OK;
    }
    if (algorithm == NULL || !key->any_curve) {
        return status_because(CNG_NOT_SUPPORTED, "only a key of the algorithm ECDSA takes a curve: "
                                                 "nistP256, nistP384 or nistP521");
    }
    if (key->local.algorithm != NULL) {
        return refuse_change();
    }
    key->plan.algorithm = algorithm;
    key->plan.bits = algorithm->lengths.preset;
    return CNG_OK;
}

static CNG_RESULT get_length(const struct access *access)
{
    return give_number(access, access->key->plan.bits);
}

static CNG_RESULT set_length(const struct access *access)
{
    struct keypair *key = access->key;
    const struct cng_lengths *lengths = &key->plan.algorithm->lengths;
    uint32_t bits;
    enum cng_status status = read_number(access, &bits);

    if (status != CNG_OK || bits == key->plan.bits) {
        return status;
    }
    if (key->local.algorithm != NULL) {
        return refuse_change();
    }
    if (bits < lengths->min || bits > lengths->max || lengths->step == 0 ||
        bits % lengths->step != 0) {
        return status_because(CNG_BAD_LEN, "such a key has %u to %u bits, in steps of %u",
                              (unsigned)lengths->min, (unsigned)lengths->max,
                              (unsigned)lengths->step);
    }
    key->plan.bits = bits;
    return CNG_OK;
}

static CNG_RESULT get_lengths(const struct access *access)
{
    const struct cng_lengths *lengths = &access->key->plan.algorithm->lengths;

    return status_deliver(access->output, lengths, sizeof *lengths);
}

static CNG_RESULT get_block_length(const struct access *access)
{
    const struct keystore_plan *plan = &access->key->plan;

    return algorithm_is_rsa(plan->algorithm) ? give_number(access, (plan->bits + 7) / 8)
                                             : CNG_NOT_SUPPORTED;
}

static CNG_RESULT get_signature_length(const struct access *access)
{
    const struct keystore_plan *plan = &access->key->plan;

    return give_number(access,
                       (plan->bits + 7) / 8 * (algorithm_is_rsa(plan->algorithm) ? 1u : 2u));
}

static CNG_RESULT get_key_type(const struct access *access)
{
    return give_number(access, access->key->machine ? CNG_MACHINE_KEY_FLAG : 0);
}

/* .NET cannot tell an ephemeral key from a stored one, except by this mark. */
static CNG_RESULT get_ephemeral(const struct access *access)
{
    return access->key->marked_ephemeral ? status_deliver(access->output, "\1", 1) : CNG_NOT_FOUND;
}

static CNG_RESULT set_ephemeral(const struct access *access)
{
    if (access->value.size != 1) {
        return CNG_INVALID_PARAMETER;
    }
    access->key->marked_ephemeral = access->value.base[0] != 0;
    return CNG_OK;
}

static CNG_RESULT get_nothing(const struct access *access)
{
    (void)access;
    return CNG_NOT_FOUND;
}

/* ---- what a key may do ---- */

static CNG_RESULT get_usage(const struct access *access)
{
    return give_number(access, access->key->plan.usage);
}

static CNG_RESULT set_usage(const struct access *access)
{
    struct keystore_plan *plan = &access->key->plan;
    uint32_t usage;
    enum cng_status status = read_number(access, &usage);

    if (status != CNG_OK) {
        return status;
    }
    if ((usage & ~(uint32_t)CNG_ALLOW_ALL_USAGES) != 0 || (usage & plan->algorithm->usages) == 0) {
        return status_because(CNG_NOT_SUPPORTED, "RSA keys sign and decrypt, and EC keys sign");
    }
    usage &= plan->algorithm->usages;
    if (access->key->final) {
        return usage == plan->usage ? CNG_OK : refuse_change();
    }
    plan->usage = usage;
    return CNG_OK;
}

static CNG_RESULT get_export_policy(const struct access *access)
{
    return give_number(access, access->key->plan.extractable ? CNG_ALLOW_EXPORT_FLAG : 0);
}

static CNG_RESULT set_export_policy(const struct access *access)
{
    struct keystore_plan *plan = &access->key->plan;
    uint32_t policy;
    enum cng_status status = read_number(access, &policy);

    if (status != CNG_OK) {
        return status;
    }
    if (policy > CNG_ALLOW_EXPORT_FLAG) {
        return status_because(CNG_NOT_SUPPORTED, "a private key never leaves the cluster in clear "
                                                 "or for an archive; do not ask for that");
    }
    if (access->key->final) {
        return (policy != 0) == plan->extractable ? CNG_OK : refuse_change();
    }
    plan->extractable = policy != 0;
    return CNG_OK;
}

/* The value begins with a version and flags. Each flag asks for a window at each use. */
static CNG_RESULT set_ui_policy(const struct access *access)
{
    struct bytes_reader reader;
    uint32_t version, flags;

    bytes_reader_init(&reader, access->value.base, access->value.size);
    version = bytes_read_u32(&reader);
    flags = bytes_read_u32(&reader);
    if (reader.failed || version != UI_POLICY_VERSION) {
        return CNG_INVALID_PARAMETER;
    }
    return flags == 0 ? CNG_OK
                      : status_because(CNG_NOT_SUPPORTED, "the provider shows no windows; turn "
                                                          "strong key protection off");
}

/* The accounts that can read the PIN can use all keys, so its descriptor is that of each key. */
static CNG_RESULT get_descriptor(const struct access *access)
{
    struct client_config *config;
    SCOPED(buffer_free) struct buffer descriptor = {NULL, 0};
    enum cng_status status = link_load_config(NULL, &config);
    enum qh_err err;

    if (status != CNG_OK) {
        return status;
    }
    err = pin_file_describe(config->path, access->flags & CNG_DESCRIPTOR_PARTS, &descriptor);
    client_config_free(config);
    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? CNG_NOT_FOUND : status_of(err);
    }
    return status_deliver(access->output, descriptor.base, descriptor.size);
}

/* The setup of certificate services sets a descriptor, and warns if that fails. No node could
 * enforce a descriptor, because nodes do not know the accounts of Windows. */
static CNG_RESULT set_descriptor(const struct access *access)
{
    if (access->value.size < DESCRIPTOR_SIZE_MIN || access->value.base[0] != DESCRIPTOR_REVISION) {
        return CNG_INVALID_PARAMETER;
    }
    notice_warning("the permissions that this program has set for the key \"%s\" have no effect; "
                   "`quadhsm-ksp pin --allow` says which accounts can use the keys",
                   access->key->label != NULL ? access->key->label : "");
    return CNG_OK;
}

/* ---- the table ---- */

enum { PROVIDER = 1, KEY = 2, BOTH = PROVIDER | KEY };

static const struct property {
    const uint16_t *name;
    int owners;
    enum cng_status (*get)(const struct access *access);
    enum cng_status (*set)(const struct access *access);
    uint32_t needs; /* one of these flags must be given */
} properties[] = {
    {u"Name", PROVIDER, get_provider_name, NULL, 0},
    {u"Version", PROVIDER, get_version, NULL, 0},
    {u"Impl Type", PROVIDER, get_implementation, NULL, 0},
    {u"Max Name Length", PROVIDER, get_name_length_max, NULL, 0},
    {u"Security Descr Support", PROVIDER, get_true, NULL, 0},
    {u"Use Context", BOTH, get_use_context, set_use_context, 0},
    {u"HWND Handle", BOTH, get_window, set_window, 0},
    {u"SmartCardPin", BOTH, NULL, set_pin, 0},
    {u"Name", KEY, get_key_name, NULL, 0},
    {u"Unique Name", KEY, get_key_name, NULL, 0},
    {u"Algorithm Name", KEY, get_algorithm, NULL, 0},
    {u"Algorithm Group", KEY, get_group, NULL, 0},
    {u"ECCCurveName", KEY, get_curve, set_curve, 0},
    {u"Length", KEY, get_length, set_length, 0},
    {u"PublicKeyLength", KEY, get_length, NULL, 0},
    {u"Lengths", KEY, get_lengths, NULL, 0},
    {u"Block Length", KEY, get_block_length, NULL, 0},
    {u"SignatureLength", KEY, get_signature_length, NULL, 0},
    {u"Key Type", KEY, get_key_type, NULL, 0},
    {u"Key Usage", KEY, get_usage, set_usage, 0},
    {u"Export Policy", KEY, get_export_policy, set_export_policy, 0},
    {u"UI Policy", KEY, get_nothing, set_ui_policy, 0},
    {u"Security Descr", KEY, get_descriptor, set_descriptor, CNG_DESCRIPTOR_PARTS},
    {u"SmartCardKeyCertificate", KEY, get_nothing, NULL, 0},
    {u"CLR IsEphemeral", KEY, get_ephemeral, set_ephemeral, 0},
};

/* A caller can import a key by setting its blob as a property of a draft. */
static CNG_RESULT set_blob(const struct access *access)
{
    return access->key->final ? refuse_change()
                              : keypair_fill(access->key, access->name, access->value);
}

static const struct property *find(const struct access *access)
{
    static const struct property blob = {.set = set_blob};

    if (access->sets && access->key != NULL && blob_is_private(access->name)) {
        return &blob;
    }
    for (size_t i = 0; i < sizeof properties / sizeof properties[0]; i++) {
        if ((properties[i].owners & (access->key != NULL ? KEY : PROVIDER)) != 0 &&
            utf16_equal(access->name, properties[i].name)) {
            return &properties[i];
        }
    }
    return NULL;
}

static CNG_RESULT run(const struct property *property, const struct access *access)
{
    enum cng_status status = status_check_flags(access->flags, PERSIST_FLAGS | property->needs);

    if (status != CNG_OK || (property->needs != 0 && (access->flags & property->needs) == 0)) {
        return CNG_BAD_FLAGS;
    }
    opened_lock(&access->base->opened.lock);
    status = access->sets ? property->set(access) : property->get(access);
    mutex_unlock(&access->base->opened.lock);
    return status;
}

static CNG_RESULT serve(const struct access *access)
{
    const struct property *property;

    entry_note(access->name);
    if (access->name == NULL || (!access->sets && access->output.ret_size == NULL) ||
        (access->value.base == NULL && access->value.size > 0) ||
        access->value.size > PROPERTY_SIZE_MAX) {
        return CNG_INVALID_PARAMETER;
    }
    property = find(access);
    if (property != NULL && (access->sets ? property->set : property->get) != NULL) {
        return run(property, access);
    }
    /* With CNG_PERSIST_ONLY_FLAG a caller asks for a property of its own, and none is stored. */
    return !access->sets && (access->flags & CNG_PERSIST_ONLY_FLAG) != 0 ? CNG_NOT_FOUND
                                                                         : CNG_NOT_SUPPORTED;
}

/* ---- the functions ---- */

static CNG_RESULT with_provider(uintptr_t provider, struct access access)
{
    struct opened *opened = opened_take(OPENED_PROVIDER, provider);
    enum cng_status status;

    if (opened == NULL) {
        return CNG_INVALID_HANDLE;
    }
    access.base = (struct provider_base *)opened;
    status = serve(&access);
    opened_release(opened);
    return status;
}

static CNG_RESULT with_key(uintptr_t provider, uintptr_t handle, struct access access)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    enum cng_status status = keypair_take(provider, handle, &key);

    if (status != CNG_OK) {
        return status;
    }
    access.key = key;
    access.base = &key->base;
    return serve(&access);
}

enum cng_status ksp_get_provider_property(uintptr_t provider, const uint16_t *name, uint8_t *output,
                                          uint32_t room, uint32_t *ret_size, uint32_t flags)
{
    return with_provider(
        provider,
        (struct access){.name = name, .flags = flags, .output = {output, room, ret_size}});
}

enum cng_status ksp_set_provider_property(uintptr_t provider, const uint16_t *name,
                                          const uint8_t *value, uint32_t size, uint32_t flags)
{
    return with_provider(
        provider,
        (struct access){.name = name, .sets = true, .flags = flags, .value = {value, size}});
}

enum cng_status ksp_get_key_property(uintptr_t provider, uintptr_t handle, const uint16_t *name,
                                     uint8_t *output, uint32_t room, uint32_t *ret_size,
                                     uint32_t flags)
{
    return with_key(
        provider, handle,
        (struct access){.name = name, .flags = flags, .output = {output, room, ret_size}});
}

enum cng_status ksp_set_key_property(uintptr_t provider, uintptr_t handle, const uint16_t *name,
                                     const uint8_t *value, uint32_t size, uint32_t flags)
{
    return with_key(
        provider, handle,
        (struct access){.name = name, .sets = true, .flags = flags, .value = {value, size}});
}
