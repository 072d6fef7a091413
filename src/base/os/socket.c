/* The functions of socket.h that are the same on all systems. */
#include "base/os/socket.h"

#include <string.h>

bool socket_address_equal(const struct socket_address *left, const struct socket_address *right)
{
    return left->size == right->size && memcmp(left->opaque, right->opaque, left->size) == 0;
}

unsigned socket_address_find(const struct socket_address *list, unsigned count,
                             const struct socket_address *address)
{
    unsigned index = 0;

    while (index < count && !socket_address_equal(&list[index], address)) {
        index++;
    }
    return index;
}
