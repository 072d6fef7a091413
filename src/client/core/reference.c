/* Keeps each thread's reference for the audit trail. */
#include "client/core/reference.h"

#include "client/quadhsm.h"

static _Thread_local uint8_t reference[QUADHSM_REFERENCE_SIZE_MAX];
static _Thread_local size_t reference_size;

void quadhsm_set_reference(const char *text)
{
    size_t size = 0;

    for (; text != NULL && text[size] != '\0' && size < QUADHSM_REFERENCE_SIZE_MAX; size++) {
        reference[size] = (uint8_t)(text[size] >= ' ' && text[size] <= '~' ? text[size] : '?');
    }
    reference_size = size;
}

struct bytes reference_of_thread(void)
{
    return (struct bytes){reference, reference_size};
}
