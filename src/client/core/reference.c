/* Keeps each thread's reference for the audit trail. */
#include "client/core/reference.h"

#include <string.h>

#include "base/assert.h"
#include "base/text.h"

static _Thread_local uint8_t reference[QUADHSM_REFERENCE_SIZE_MAX];
static _Thread_local size_t reference_size;
static _Thread_local const char *caller;

size_t reference_clean(const char *text, uint8_t ret_text[QUADHSM_REFERENCE_SIZE_MAX])
{
    size_t size = 0;

    for (; text != NULL && text[size] != '\0' && size < QUADHSM_REFERENCE_SIZE_MAX; size++) {
        ret_text[size] = (uint8_t)(text[size] >= ' ' && text[size] <= '~' ? text[size] : '?');
    }
    return size;
}

void quadhsm_set_reference(const char *text)
{
    reference_size = reference_clean(text, reference);
}

void reference_set(struct bytes text)
{
    QH_ASSERT(text.size <= sizeof reference);
    memcpy(reference, text.base, text.size);
    reference_size = text.size;
}

struct bytes reference_of_thread(void)
{
    return (struct bytes){reference, reference_size};
}

void reference_set_caller(const char *address)
{
    caller = address;
}

struct bytes reference_caller(void)
{
    return text_bytes(caller);
}
