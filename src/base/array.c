/* Arrays that grow. See array.h. */
#include "base/array.h"

#include <stdlib.h>
#include <string.h>

#define ROOM_FIRST 8u /* elements; a power of two */

bool array_grow(void *address_of_list, size_t count, size_t element_size)
{
    void *list;

    if (count > 0 && (count < ROOM_FIRST || (count & (count - 1)) != 0)) {
        return true;
    }
    memcpy(&list, address_of_list, sizeof list);
    list = reallocarray(list, count > 0 ? count : ROOM_FIRST / 2, 2 * element_size);
    if (list != NULL) {
        memcpy(address_of_list, &list, sizeof list);
    }
    return list != NULL;
}
