/* Accesses a partition through a PKCS#11 module, like an application that knows nothing of
 * Quadhsm. */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "history/access.h"

#define SLOTS_MAX 64u
#define TOKEN_LABEL_SIZE 32u

/* The module is loaded once per process. It is never unloaded, because its threads may still
 * run. */
static CK_FUNCTION_LIST_PTR loaded;

struct module {
    struct access access; /* first */
    CK_SESSION_HANDLE session;
};

static struct module *module_of(struct access *access)
{
    return (struct module *)access;
}

/* Only a few PKCS#11 errors guarantee that the call had no effect. */
static void note(struct line_call *call, CK_RV rv)
{
    call->error = (unsigned)rv;
    switch (rv) {
    case CKR_OK:
        call->outcome = LINE_OK;
        break;
    case CKR_OBJECT_HANDLE_INVALID:
    case CKR_KEY_HANDLE_INVALID:
        call->outcome = LINE_ABSENT;
        break;
    case CKR_PIN_INCORRECT:
        call->outcome = LINE_WRONG_PIN;
        break;
    case CKR_USER_NOT_LOGGED_IN:
    case CKR_SESSION_HANDLE_INVALID:
    case CKR_PIN_LOCKED:
        call->outcome = LINE_REFUSED;
        break;
    default:
        call->outcome = LINE_UNKNOWN;
    }
}

static void module_login(struct access *access, const struct secret *pin, struct line_call *call)
{
    struct module *module = module_of(access);
    CK_RV rv = loaded->C_Login(module->session, CKU_USER,
                               (CK_UTF8CHAR_PTR)(uintptr_t)secret_view(pin), secret_size(pin));

    /* The login of another thread counts for the whole process. */
    note(call, rv == CKR_USER_ALREADY_LOGGED_IN ? CKR_OK : rv);
}

/* ---- keys ---- */

/* Read the id, the value and the public key of an object. */
static CK_RV read_object(const struct module *module, CK_OBJECT_HANDLE object, struct tag *ret_key,
                         struct tag *ret_value, struct line_call *call)
{
    char id[TAG_TEXT_ROOM], label[ACCESS_TEXT_ROOM];
    CK_ATTRIBUTE attributes[] = {
        {CKA_ID, id, sizeof id},
        {CKA_LABEL, label, sizeof label},
        {CKA_PUBLIC_KEY_INFO, call->public_key, sizeof call->public_key},
    };
    CK_RV rv = loaded->C_GetAttributeValue(module->session, object, attributes, 3);

    if (rv == CKR_OK) {
        call->public_size = attributes[2].ulValueLen;
        (void)tag_parse(id, attributes[0].ulValueLen, ret_key);
        (void)access_parse(ACCESS_LABEL, label, attributes[1].ulValueLen, ret_value);
    }
    return rv;
}

static void module_create(struct access *access, struct line_call *call,
                          union access_object *ret_object)
{
    static CK_BYTE p256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
    struct module *module = module_of(access);
    CK_MECHANISM mechanism = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public_key = CK_INVALID_HANDLE;
    char label[ACCESS_TEXT_ROOM], id[TAG_TEXT_ROOM];
    CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
    struct tag key, value;
    CK_RV rv;

    tag_text(call->key, id);
    access_write(ACCESS_LABEL, call->value, label);
    rv = loaded->C_GenerateKeyPair(
        module->session, &mechanism,
        (CK_ATTRIBUTE[]){{CKA_TOKEN, &no, sizeof no}, {CKA_EC_PARAMS, p256, sizeof p256}}, 2,
        (CK_ATTRIBUTE[]){{CKA_TOKEN, &yes, sizeof yes},
                         {CKA_PRIVATE, &yes, sizeof yes},
                         {CKA_SIGN, &yes, sizeof yes},
                         {CKA_ID, id, strlen(id)},
                         {CKA_LABEL, label, strlen(label)}},
        5, &public_key, &ret_object->module);
    note(call, rv);
    if (rv == CKR_OK) {
        (void)read_object(module, ret_object->module, &key, &value, call);
        (void)loaded->C_DestroyObject(module->session, public_key);
    }
}

static void module_change(struct access *access, union access_object object, struct line_call *call)
{
    char label[ACCESS_TEXT_ROOM];
    CK_ATTRIBUTE attribute = {CKA_LABEL, label,
                              strlen(access_write(ACCESS_LABEL, call->value, label))};

    note(call,
         loaded->C_SetAttributeValue(module_of(access)->session, object.module, &attribute, 1));
}

static void module_destroy(struct access *access, union access_object object,
                           struct line_call *call)
{
    note(call, loaded->C_DestroyObject(module_of(access)->session, object.module));
}

/* A module may return the objects in several parts. */
static CK_RV find(const struct module *module, CK_ATTRIBUTE *attribute, CK_OBJECT_HANDLE *ret_list,
                  CK_ULONG room, CK_ULONG *ret_count)
{
    CK_RV rv = loaded->C_FindObjectsInit(module->session, attribute, 1);
    CK_ULONG count = 0, more = 1;

    if (rv != CKR_OK) {
        return rv;
    }
    while (rv == CKR_OK && more > 0 && count < room) {
        rv = loaded->C_FindObjects(module->session, ret_list + count, room - count, &more);
        count += rv == CKR_OK ? more : 0;
    }
    (void)loaded->C_FindObjectsFinal(module->session);
    *ret_count = count;
    return rv;
}

static void module_read(struct access *access, struct line_call *call,
                        union access_object *ret_object)
{
    struct module *module = module_of(access);
    char id[TAG_TEXT_ROOM];
    CK_ATTRIBUTE attribute = {CKA_ID, id, strlen(tag_text(call->key, id))};
    CK_OBJECT_HANDLE list[4];
    CK_ULONG count = 0;
    struct tag key;
    CK_RV rv = find(module, &attribute, list, 4, &count);

    call->count = (unsigned)count;
    if (rv == CKR_OK && count == 0) {
        rv = CKR_OBJECT_HANDLE_INVALID;
    } else if (rv == CKR_OK) {
        ret_object->module = list[0];
        rv = read_object(module, list[0], &key, &call->value, call);
    }
    note(call, rv);
}

static void module_list(struct access *access, struct line_call *call,
                        union access_object *ret_objects)
{
    struct module *module = module_of(access);
    CK_OBJECT_CLASS private_key = CKO_PRIVATE_KEY;
    CK_ATTRIBUTE attribute = {CKA_CLASS, &private_key, sizeof private_key};
    CK_OBJECT_HANDLE list[LINE_FOUND_MAX];
    CK_ULONG count = 0;

    note(call, find(module, &attribute, list, LINE_FOUND_MAX, &count));
    for (CK_ULONG i = 0; i < count; i++) {
        struct line_pair *pair = &call->found[call->found_count];

        /* Skip keys that were destroyed after the search. */
        if (read_object(module, list[i], &pair->key, &pair->value, call) == CKR_OK &&
            !tag_is_none(pair->key) && !tag_is_none(pair->value)) {
            ret_objects[call->found_count++].module = list[i];
        }
    }
    call->public_size = 0; /* a list has no single public key */
}

static void module_sign(struct access *access, union access_object object, const void *data,
                        size_t size, struct line_call *call)
{
    struct module *module = module_of(access);
    CK_MECHANISM mechanism = {CKM_ECDSA_SHA256, NULL, 0};
    CK_ULONG signature_size = sizeof call->signature;
    CK_RV rv = loaded->C_SignInit(module->session, &mechanism, object.module);

    if (rv == CKR_OK) {
        rv = loaded->C_Sign(module->session, (CK_BYTE_PTR)(uintptr_t)data, size, call->signature,
                            &signature_size);
    }
    note(call, rv);
    call->has_signature = rv == CKR_OK && signature_size == sizeof call->signature;
}

static void module_forget(union access_object object)
{
    (void)object; /* a handle costs nothing */
}

static void module_close(struct access *access)
{
    (void)loaded->C_CloseSession(module_of(access)->session);
    free(access);
}

static const struct access_methods methods = {
    .login = module_login,
    .create = module_create,
    .change = module_change,
    .destroy = module_destroy,
    .read = module_read,
    .list = module_list,
    .sign = module_sign,
    .forget = module_forget,
    .close = module_close,
};

/* ---- the module ---- */

static bool succeeded(CK_RV rv, const char *what)
{
    if (rv != CKR_OK) {
        (void)fprintf(stderr, "quadhsm-history: %s failed with CKR 0x%lx\n", what, rv);
    }
    return rv == CKR_OK;
}

static bool load(const char *path)
{
    CK_C_INITIALIZE_ARGS arguments = {.flags = CKF_OS_LOCKING_OK};
    CK_C_GetFunctionList get_list;
    void *shared = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    void *symbol = shared != NULL ? dlsym(shared, "C_GetFunctionList") : NULL;

    if (symbol == NULL) {
        (void)fprintf(stderr, "quadhsm-history: %s\n", dlerror());
        return false;
    }
    memcpy(&get_list, &symbol, sizeof get_list); /* ISO C has no cast to a function pointer */
    return succeeded(get_list(&loaded), "C_GetFunctionList") &&
           succeeded(loaded->C_Initialize(&arguments), "C_Initialize");
}

static bool find_slot(const char *label, CK_SLOT_ID *ret_slot)
{
    CK_SLOT_ID slots[SLOTS_MAX];
    CK_ULONG count = SLOTS_MAX;
    char padded[TOKEN_LABEL_SIZE + 1];

    if (!succeeded(loaded->C_GetSlotList(CK_TRUE, slots, &count), "C_GetSlotList")) {
        return false;
    }
    (void)snprintf(padded, sizeof padded, "%-*s", (int)TOKEN_LABEL_SIZE, label);
    for (CK_ULONG i = 0; i < count; i++) {
        CK_TOKEN_INFO info;

        if (loaded->C_GetTokenInfo(slots[i], &info) == CKR_OK &&
            memcmp(info.label, padded, TOKEN_LABEL_SIZE) == 0) {
            *ret_slot = slots[i];
            return true;
        }
    }
    (void)fprintf(stderr, "quadhsm-history: the module has no token %s\n", label);
    return false;
}

QH_RESULT access_open_module(const struct access_options *options, struct access **ret_access)
{
    struct module *module;
    CK_SLOT_ID slot;

    if ((loaded == NULL && !load(options->module)) || !find_slot(options->partition, &slot)) {
        return QH_ESYSTEM;
    }
    module = calloc(1, sizeof *module);
    if (module == NULL) {
        return QH_ENOMEM;
    }
    module->access.methods = &methods;
    if (!succeeded(loaded->C_OpenSession(slot, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL,
                                         &module->session),
                   "C_OpenSession")) {
        free(module);
        return QH_ESYSTEM;
    }
    *ret_access = &module->access;
    return QH_OK;
}
