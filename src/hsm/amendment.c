/* Collects and applies the node's own changes of an object. */
#include "hsm/amendment.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/scoped.h"
#include "hsm/object_private.h"

static void put(struct amendment *amendment, CK_ATTRIBUTE_TYPE type, struct bytes value,
                bool is_there)
{
    unsigned at = 0;

    while (at < amendment->count && amendment->list[at].type != type) {
        at++;
    }
    if (at == amendment->count && is_there) {
        return;
    }
    QH_ASSERT(at < AMENDMENT_MAX);
    if (value.size > 0 && value.size <= AMENDMENT_VALUE_SIZE_MAX) {
        value.base = memcpy(amendment->values[at], value.base, value.size);
    }
    amendment->list[at] = (struct attribute){type, value};
    amendment->count += at == amendment->count;
}

void amendment_put(struct amendment *amendment, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    const struct attribute wanted = {type, value};

    put(amendment, type, value, object_matches(amendment->object, (struct attributes){&wanted, 1}));
}

void amendment_put_flag(struct amendment *amendment, CK_ATTRIBUTE_TYPE type, bool value)
{
    const uint8_t byte = value;

    put(amendment, type, (struct bytes){&byte, 1}, object_flag(amendment->object, type) == value);
}

void amendment_put_ulong(struct amendment *amendment, CK_ATTRIBUTE_TYPE type, CK_ULONG value)
{
    uint8_t number[sizeof(uint64_t)];
    struct bytes_writer writer;

    bytes_writer_init(&writer, number, sizeof number);
    bytes_write_u64(&writer, value);
    amendment_put(amendment, type, (struct bytes){number, sizeof number});
}

void amendment_put_folder(struct amendment *amendment, struct bytes folder)
{
    put(amendment, CKA_QUADHSM_FOLDER, folder,
        bytes_compare(object_bytes(amendment->object, CKA_QUADHSM_FOLDER), folder) == 0);
}

void amendment_put_id(struct amendment *amendment, const uint8_t id[OBJECT_ID_SIZE])
{
    char text[2 * OBJECT_ID_SIZE + 1];

    (void)sodium_bin2hex(text, sizeof text, id, OBJECT_ID_SIZE);
    amendment_put(amendment, CKA_UNIQUE_ID, (struct bytes){(const uint8_t *)text, sizeof text - 1});
}

QH_RESULT amendment_apply(const struct amendment *amendment, const struct object *object,
                          struct object **ret_object)
{
    SCOPED(draft_close) struct draft draft = {0};
    enum qh_err err = draft_init_from(&draft, object);

    for (unsigned i = 0; i < amendment->count; i++) {
        draft_put(&draft, amendment->list[i].type, amendment->list[i].value);
    }
    return err == QH_OK ? draft_finish(&draft, ret_object) : err;
}

QH_RESULT amendment_replace(const struct amendment *amendment, struct object **object)
{
    struct object *amended = NULL;
    enum qh_err err = amendment->count > 0 ? amendment_apply(amendment, *object, &amended) : QH_OK;

    if (amended != NULL) {
        object_free(*object);
        *object = amended;
    }
    return err;
}
