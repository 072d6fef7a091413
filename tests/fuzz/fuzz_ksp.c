/* Fuzzes what callers give the key storage provider: key blobs, names, and the record of its PIN
 * file. Each parser gets the whole input, and what it accepts must come back when it is written. */
#include <string.h>

#include "base/assert.h"
#include "base/utf8.h"
#include "ksp/blob.h"
#include "ksp/local.h"
#include "ksp/pin_record.h"
#include "ksp/utf16.h"
#include "tests/fuzz/fuzz.h"

#define LENGTH_MAX 64u

static void try_blob(const uint16_t *type, struct bytes input)
{
    uint8_t public[BLOB_PUBLIC_SIZE_MAX];
    struct local_key key, again;
    size_t size;

    if (local_from_blob(type, input, &key) != CNG_OK) {
        return;
    }
    QH_ASSERT((key.private != NULL) == blob_is_private(type));
    QH_ASSERT(local_output_size(&key) <= KEY_RSA_BITS_MAX / 8);
    if (key.public.public_exponent.size <= BLOB_EXPONENT_SIZE_MAX) {
        QH_ASSERT(blob_write(u"PUBLICBLOB", key.algorithm, &key.public, public, &size) == CNG_OK);
        QH_ASSERT(local_from_blob(u"PUBLICBLOB", (struct bytes){public, size}, &again) == CNG_OK);
        QH_ASSERT(bytes_compare(again.public.spki, key.public.spki) == 0);
        local_close(&again);
    }
    local_close(&key);
}

static void try_text(struct bytes input)
{
    uint16_t units[LENGTH_MAX + 1];
    char text[UTF16_UTF8_ROOM(LENGTH_MAX)];

    if (utf16_from_utf8(input, units, LENGTH_MAX + 1)) {
        QH_ASSERT(utf16_to_utf8(utf16_span(units, LENGTH_MAX), text, sizeof text));
        QH_ASSERT(bytes_compare((struct bytes){(uint8_t *)text, strlen(text)}, input) == 0);
    }
    input.size = input.size < 2 * LENGTH_MAX ? input.size : 2 * LENGTH_MAX;
    if (utf16_to_utf8(input, text, sizeof text) && utf8_is_text(text, strlen(text))) {
        QH_ASSERT(
            utf16_from_utf8((struct bytes){(uint8_t *)text, strlen(text)}, units, LENGTH_MAX + 1));
        input.size = utf16_span(units, LENGTH_MAX).size;
        QH_ASSERT(bytes_compare(utf16_span(units, LENGTH_MAX), input) == 0);
    }
}

static void try_record(struct bytes input)
{
    SECRET_SCOPED struct secret *again = NULL;
    struct pin_record record;

    if (pin_record_decode(input, &record) == QH_OK) {
        QH_ASSERT(pin_record_encode(&record, &again) == QH_OK);
        QH_ASSERT(bytes_compare((struct bytes){secret_view(again), secret_size(again)}, input) ==
                  0);
        secret_free(record.pin);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes input = {data, size};

    QH_ASSERT(secret_setup() == QH_OK);
    try_blob(u"PUBLICBLOB", input);
    try_blob(u"PRIVATEBLOB", input);
    try_blob(BLOB_PKCS8, input);
    try_text(input);
    try_record(input);
    return 0;
}
