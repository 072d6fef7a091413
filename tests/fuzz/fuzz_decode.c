/* Fuzzes the decoder of pasted text. Its result is ASCII, is not longer than the text, does not
 * change when it is decoded again, and has the same hexadecimal digits. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/paste.h"
#include "tests/fuzz/fuzz.h"

#define ID_ROOM 40u

static void has_same_digits(struct bytes text, struct bytes plain)
{
    uint8_t first[ID_ROOM], second[ID_ROOM];
    size_t count = paste_hex(text, first, sizeof first);

    QH_ASSERT(count <= 2 * ID_ROOM);
    QH_ASSERT(paste_hex(plain, second, sizeof second) == count);
    QH_ASSERT(memcmp(first, second, (count + 1) / 2) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    SECRET_SCOPED struct secret *decoded = NULL;
    const struct bytes text = {data, size};
    uint8_t *plain, *again;
    size_t length;

    QH_ASSERT(secret_setup() == QH_OK);
    if (size == 0) {
        return 0;
    }
    plain = malloc(size);
    again = malloc(size);
    QH_ASSERT(plain != NULL && again != NULL);
    length = paste_decode(text, plain);
    QH_ASSERT(length <= size);
    for (size_t i = 0; i < length; i++) {
        QH_ASSERT(plain[i] > 0 && plain[i] < 0x80);
    }
    QH_ASSERT(paste_decode((struct bytes){plain, length}, again) == length);
    QH_ASSERT(memcmp(plain, again, length) == 0);
    has_same_digits(text, (struct bytes){plain, length});
    if (paste_base64(text, &decoded) == QH_OK) {
        QH_ASSERT(secret_size(decoded) <= length * 3 / 4);
    }
    free(plain);
    free(again);
    return 0;
}
