/* ECDSA-Sig-Value of RFC 3279. See ecdsa.h. */
#include "gateway/transit/ecdsa.h"

#include <string.h>

#include "base/assert.h"
#include "crypto/core/der.h"

struct bytes ecdsa_to_der(struct bytes pair, uint8_t room[ECDSA_DER_ROOM])
{
    size_t half_size = pair.size / 2, mark;
    struct der_writer writer;

    QH_ASSERT(half_size <= ECDSA_HALF_SIZE_MAX);
    der_writer_init(&writer, room, ECDSA_DER_ROOM);
    mark = der_mark(&writer);
    der_write_uint(&writer, (struct bytes){pair.base + half_size, half_size});
    der_write_uint(&writer, (struct bytes){pair.base, half_size});
    der_wrap(&writer, DER_SEQUENCE, mark);
    return der_written(&writer);
}

bool ecdsa_from_der(struct bytes der, size_t half_size, uint8_t *ret_pair)
{
    struct bytes_reader outer, inner;

    bytes_reader_init(&outer, der.base, der.size);
    der_enter(&outer, DER_SEQUENCE, &inner);
    memset(ret_pair, 0, 2 * half_size);
    for (size_t end = half_size; end <= 2 * half_size; end += half_size) {
        struct bytes number = der_read_uint(&inner);

        if (number.size > half_size) {
            return false;
        }
        if (number.size > 0) {
            memcpy(ret_pair + end - number.size, number.base, number.size);
        }
    }
    return der_done(&inner) && der_done(&outer);
}
