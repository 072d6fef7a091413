/* Keeps each thread's reference for the audit trail. */
#include "client/core/reference.h"

#include "client/quadhsm.h"

static _Thread_local char reference[QUADHSM_REFERENCE_SIZE_MAX + 1];

void quadhsm_set_reference(const char *text)
{
    size_t size = 0;

    for (; text != NULL && text[size] != '\0' && size < QUADHSM_REFERENCE_SIZE_MAX; size++) {
        reference[size] = (char)(text[size] >= ' ' && text[size] <= '~' ? text[size] : '?');
    }
    reference[size] = '\0';
}

char *reference_of_thread(void)
{
    return reference;
}
