/* Lists algorithms and keys, in buffers that the caller frees with FreeBuffer. */
#include <stdlib.h>
#include <string.h>

#include "ksp/functions.h"
#include "ksp/keystore.h"
#include "ksp/provider.h"
#include "ksp/utf16.h"

/* Cipher, hash, asymmetric encryption, secret agreement, signature, random numbers, derivation. */
#define KNOWN_OPERATIONS 0x7fu

/* The caller gets the address of the field after @opened. */
struct algorithms {
    struct opened opened;
    struct cng_algorithm_name list[ALGORITHM_COUNT];
    uint16_t names[ALGORITHM_COUNT][ALGORITHM_NAME_LENGTH_MAX + 1];
};

struct key_name {
    struct opened opened;
    struct cng_key_name key;
    uint16_t name[CNG_MAX_KEY_NAME_LENGTH + 1], algorithm[ALGORITHM_NAME_LENGTH_MAX + 1];
};

struct cursor {
    struct opened opened;
    struct keystore_list page;
    size_t next; /* the index in @page */
};

static CNG_RESULT add_buffer(struct opened *opened, const void *address)
{
    uintptr_t handle;

    opened->kind = OPENED_BUFFER;
    opened->handle = (uintptr_t)address;
    return opened_add(opened, &handle);
}

enum cng_status ksp_free_buffer(void *buffer)
{
    return opened_remove(OPENED_BUFFER, (uintptr_t)buffer) == CNG_OK ? CNG_OK
                                                                     : CNG_INVALID_PARAMETER;
}

/* @ret_name is zeroed. */
static uint16_t *copy_name(const struct algorithm *algorithm,
                           uint16_t ret_name[ALGORITHM_NAME_LENGTH_MAX + 1])
{
    struct bytes name = utf16_span(algorithm->name, ALGORITHM_NAME_LENGTH_MAX);

    return memcpy(ret_name, name.base, name.size);
}

/* ---- algorithms ---- */

enum cng_status ksp_is_algorithm_supported(uintptr_t provider, const uint16_t *name, uint32_t flags)
{
    enum cng_status status = provider_check(provider, flags, 0);

    entry_note(name);
    if (status != CNG_OK || name == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    return algorithm_by_name(name) != NULL ? CNG_OK : CNG_NOT_SUPPORTED;
}

enum cng_status ksp_list_algorithms(uintptr_t provider, uint32_t operations, uint32_t *ret_count,
                                    struct cng_algorithm_name **ret_list, uint32_t flags)
{
    enum cng_status status = provider_check(provider, flags, 0);
    struct algorithms *made;
    uint32_t count = 0;

    if (status != CNG_OK || ret_count == NULL || ret_list == NULL ||
        (operations & ~KNOWN_OPERATIONS) != 0) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    made = calloc(1, sizeof *made);
    if (made == NULL) {
        return CNG_NO_MEMORY;
    }
    for (size_t i = 0; i < ALGORITHM_COUNT; i++) {
        const struct algorithm *algorithm = &algorithm_table[i];

        if (operations == 0 || (operations & algorithm->operations) != 0) {
            made->list[count++] =
                (struct cng_algorithm_name){.name = copy_name(algorithm, made->names[i]),
                                            .interface_class = algorithm->interface_class,
                                            .operations = algorithm->operations};
        }
    }
    status = add_buffer(&made->opened, made->list);
    if (status == CNG_OK) {
        *ret_count = count;
        *ret_list = made->list;
    }
    return status;
}

/* ---- keys ---- */

static void close_cursor(struct opened *opened)
{
    keystore_list_close(&((struct cursor *)opened)->page);
}

/* This skips a key that the provider could not open by its name. */
static void name_key(const struct quadhsm_object *object, struct key_name *made)
{
    const struct quadhsm_attribute *label = quadhsm_object_attribute(object, QUADHSM_CKA_LABEL);
    const struct algorithm *algorithm = local_algorithm_of(object);

    if (algorithm != NULL && label != NULL && label->size > 0 &&
        utf16_from_utf8((struct bytes){label->value, label->size}, made->name,
                        CNG_MAX_KEY_NAME_LENGTH + 1)) {
        made->key.name = made->name;
        made->key.algorithm = copy_name(algorithm, made->algorithm);
    }
}

/* After a failure the cursor stays where it was. */
static CNG_RESULT turn_page(struct cursor *cursor)
{
    struct quadhsm_place after;
    struct keystore_list page;
    enum cng_status status;

    if (cursor->page.count > 0) {
        const struct quadhsm_object *last = cursor->page.objects[cursor->page.count - 1];

        memcpy(after.id, last->id, sizeof after.id);
        after.created = last->created;
    }
    status = keystore_read_page(cursor->page.count > 0 ? &after : NULL, &page);
    if (status == CNG_OK) {
        keystore_list_close(&cursor->page);
        cursor->page = page;
        cursor->page.more = page.more && page.count > 0;
        cursor->next = 0;
    }
    return status;
}

static CNG_RESULT advance(struct cursor *cursor, uint32_t flags, struct cng_key_name **ret_key)
{
    struct key_name *made = calloc(1, sizeof *made);
    enum cng_status status = made != NULL ? CNG_OK : CNG_NO_MEMORY;

    while (status == CNG_OK && made->key.name == NULL) {
        if (cursor->next < cursor->page.count) {
            name_key(cursor->page.objects[cursor->next++], made);
        } else {
            status = cursor->page.more ? turn_page(cursor) : CNG_NO_MORE_ITEMS;
        }
    }
    if (status != CNG_OK) {
        free(made);
        return status;
    }
    made->key.flags = flags & CNG_MACHINE_KEY_FLAG;
    status = add_buffer(&made->opened, &made->key);
    if (status == CNG_OK) {
        *ret_key = &made->key;
    }
    return status;
}

/* The caller gets a state only together with a key. */
static CNG_RESULT list_first(uint32_t flags, struct cng_key_name **ret_key, void **ret_state)
{
    struct cursor *cursor = calloc(1, sizeof *cursor);
    struct cng_key_name *key;
    enum cng_status status;

    if (cursor == NULL) {
        return CNG_NO_MEMORY;
    }
    cursor->opened.close = close_cursor;
    cursor->page.more = true;
    status = advance(cursor, flags, &key);
    if (status != CNG_OK) {
        opened_discard(&cursor->opened);
        return status;
    }
    status = add_buffer(&cursor->opened, &cursor->page);
    if (status != CNG_OK) {
        return ksp_free_buffer(key) == CNG_OK ? status : CNG_INTERNAL_ERROR;
    }
    *ret_key = key;
    *ret_state = &cursor->page;
    return CNG_OK;
}

enum cng_status ksp_list_keys(uintptr_t provider, const uint16_t *scope,
                              struct cng_key_name **ret_key, void **state, uint32_t flags)
{
    enum cng_status status = provider_check(provider, flags, 0);
    struct opened *opened;

    if (status != CNG_OK || scope != NULL || ret_key == NULL || state == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    if (*state == NULL) {
        return list_first(flags, ret_key, state);
    }
    opened = opened_take(OPENED_BUFFER, (uintptr_t)*state);
    status = CNG_INVALID_PARAMETER;
    if (opened != NULL && opened->close == close_cursor) {
        opened_lock(&opened->lock);
        status = advance((struct cursor *)opened, flags, ret_key);
        mutex_unlock(&opened->lock);
    }
    opened_release(opened);
    return status;
}
