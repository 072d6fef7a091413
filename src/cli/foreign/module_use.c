/* Runs operations with the keys of another module. See module.h. */
#include "cli/foreign/module.h"

/* The standard has no const; nothing is changed. */
static CK_BYTE *unconst(struct bytes bytes)
{
    return (CK_BYTE *)(uintptr_t)bytes.base;
}

static enum qh_err use_error(CK_RV rv)
{
    return rv == CKR_HOST_MEMORY ? QH_ENOMEM : QH_EMECHANISM;
}

/* C_Sign, C_Encrypt and C_Decrypt have the same shape. */
struct operation {
    CK_RV (*begin)(CK_SESSION_HANDLE, CK_MECHANISM *, CK_OBJECT_HANDLE);
    CK_RV (*end)(CK_SESSION_HANDLE, CK_BYTE *, CK_ULONG, CK_BYTE *, CK_ULONG *);
};

static struct operation operation_of(const CK_FUNCTION_LIST *module, enum source_use use)
{
    switch (use) {
    case SOURCE_SIGN:
        return (struct operation){module->C_SignInit, module->C_Sign};
    case SOURCE_ENCRYPT:
        return (struct operation){module->C_EncryptInit, module->C_Encrypt};
    case SOURCE_DECRYPT:
    default:
        return (struct operation){module->C_DecryptInit, module->C_Decrypt};
    }
}

QH_RESULT source_use(const struct source *source, enum source_use use, CK_OBJECT_HANDLE key,
                     CK_MECHANISM mechanism, struct bytes data, uint8_t *out, size_t room,
                     size_t *ret_size)
{
    struct operation operation = operation_of(source->module, use);
    CK_ULONG size = (CK_ULONG)room;
    CK_RV rv = operation.begin(source->session, &mechanism, key);

    if (rv != CKR_OK) {
        return use_error(rv);
    }
    if (source->pin != NULL && source_flag(source, key, CKA_ALWAYS_AUTHENTICATE, false)) {
        /* If this login fails, the next call also fails and so ends the operation. */
        (void)source->module->C_Login(source->session, CKU_CONTEXT_SPECIFIC,
                                      unconst(cli_span(source->pin)),
                                      (CK_ULONG)secret_size(source->pin));
    }
    rv = operation.end(source->session, unconst(data), (CK_ULONG)data.size, out, &size);
    if (rv != CKR_OK || size > room) {
        return use_error(rv);
    }
    *ret_size = size;
    return QH_OK;
}

/* ---- what comes out as a key ---- */

#define SECRET_ATTRIBUTES 6u

/* The template of a session object whose value can be read. If @size is 0, the unwrapped data
 * determines the size. */
struct readable {
    CK_OBJECT_CLASS object_class;
    CK_KEY_TYPE key_type;
    CK_BBOOL yes, no;
    CK_ULONG size;
    CK_ATTRIBUTE template[SECRET_ATTRIBUTES];
    CK_ULONG count;
};

static void describe_readable(struct readable *readable, size_t size)
{
    *readable = (struct readable){.object_class = CKO_SECRET_KEY,
                                  .key_type = CKK_GENERIC_SECRET,
                                  .yes = CK_TRUE,
                                  .no = CK_FALSE,
                                  .size = (CK_ULONG)size,
                                  .count = size > 0 ? SECRET_ATTRIBUTES : SECRET_ATTRIBUTES - 1};
    readable->template[0] =
        (CK_ATTRIBUTE){CKA_CLASS, &readable->object_class, sizeof(readable->object_class)};
    readable->template[1] =
        (CK_ATTRIBUTE){CKA_KEY_TYPE, &readable->key_type, sizeof(readable->key_type)};
    readable->template[2] = (CK_ATTRIBUTE){CKA_TOKEN, &readable->no, sizeof(readable->no)};
    readable->template[3] = (CK_ATTRIBUTE){CKA_SENSITIVE, &readable->no, sizeof(readable->no)};
    readable->template[4] = (CK_ATTRIBUTE){CKA_EXTRACTABLE, &readable->yes, sizeof(readable->yes)};
    readable->template[5] = (CK_ATTRIBUTE){CKA_VALUE_LEN, &readable->size, sizeof(readable->size)};
}

static enum qh_err take_value(const struct source *source, CK_OBJECT_HANDLE made,
                              struct secret **ret_value)
{
    struct secret *value = NULL;
    enum qh_err err = source_read(source, made, CKA_VALUE, &value);

    (void)source->module->C_DestroyObject(source->session, made);
    if (err == QH_OK && value != NULL) {
        *ret_value = value;
        return QH_OK;
    }
    return err == QH_ENOMEM ? QH_ENOMEM : QH_EMECHANISM;
}

QH_RESULT source_derive(const struct source *source, CK_OBJECT_HANDLE key, CK_MECHANISM mechanism,
                        size_t size, struct secret **ret_value)
{
    struct readable readable;
    CK_OBJECT_HANDLE made = CK_INVALID_HANDLE;
    CK_RV rv;

    describe_readable(&readable, size);
    rv = source->module->C_DeriveKey(source->session, &mechanism, key, readable.template,
                                     readable.count, &made);
    return rv == CKR_OK ? take_value(source, made, ret_value) : use_error(rv);
}

QH_RESULT source_unwrap(const struct source *source, CK_OBJECT_HANDLE key, CK_MECHANISM mechanism,
                        struct bytes wrapped, struct secret **ret_value)
{
    struct readable readable;
    CK_OBJECT_HANDLE made = CK_INVALID_HANDLE;
    CK_RV rv;

    describe_readable(&readable, 0);
    rv = source->module->C_UnwrapKey(source->session, &mechanism, key, unconst(wrapped),
                                     (CK_ULONG)wrapped.size, readable.template, readable.count,
                                     &made);
    return rv == CKR_OK ? take_value(source, made, ret_value) : use_error(rv);
}
