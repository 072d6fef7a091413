/* Fuzzes JSON Web Keys, BIND's files and bare secrets, in each format and for each kind of secret.
 * A refusal must have a text, and a key whose characters were not decoded must be the whole file.
 */
#include <string.h>

#include "base/assert.h"
#include "cli/keyfile/keyfile.h"
#include "tests/fuzz/fuzz.h"

static void try_secret(const struct secret *content, CK_KEY_TYPE key_type,
                       enum keyfile_format format)
{
    static struct keyfile file;
    char detail[KEYFILE_DETAIL_ROOM];

    if (keyfile_secret(content, key_type, format, &file, detail) != QH_OK) {
        QH_ASSERT(detail[0] != '\0' && file.key_count == 0);
        return;
    }
    QH_ASSERT(file.key_count >= 1 && file.key_count <= KEYFILE_KEYS_MAX);
    for (unsigned i = 0; i < file.key_count; i++) {
        size_t size = secret_size(file.keys[i].material);

        QH_ASSERT(file.keys[i].key_type == key_type && size <= KEY_SECRET_SIZE_MAX);
        QH_ASSERT(key_type == CKK_GENERIC_SECRET || size == 16 || size == 24 || size == 32);
    }
    if (format == KEYFILE_FORMAT_RAW && key_type != CKK_DES3) {
        QH_ASSERT(secret_equal(file.keys[0].material, content) && file.warning == NULL);
    }
    keyfile_close(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const CK_KEY_TYPE key_types[] = {CKK_AES, CKK_GENERIC_SECRET, CKK_DES3};
    SECRET_SCOPED struct secret *content = NULL;

    QH_ASSERT(secret_setup() == QH_OK);
    if (size == 0 || size > KEYFILE_SIZE_MAX) {
        return 0;
    }
    QH_ASSERT(secret_from(data, size, &content) == QH_OK);
    for (int format = KEYFILE_FORMAT_NONE; format <= KEYFILE_FORMAT_BASE64; format++) {
        try_secret(content, key_types[size % 3], (enum keyfile_format)format);
    }
    return 0;
}
