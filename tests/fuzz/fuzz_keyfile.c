/* Fuzzes key files. A refusal must have a text that says what to do. An accepted file yields keys
 * and certificates within the header's limits, and each key has its material and its id. */
#include "tests/fuzz/fuzz.h"

#include <stddef.h>
#include <string.h>

#include "base/assert.h"
#include "cli/keyfile/keyfile.h"

static enum qh_err say_passphrase(void *argument, struct secret **ret_passphrase,
                                  char ret_detail[KEYFILE_DETAIL_ROOM])
{
    static const char text[] = "changeit"; /* of the corpus */

    (void)argument;
    (void)ret_detail;
    return secret_from(text, sizeof(text) - 1, ret_passphrase);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct keyfile file;
    char detail[KEYFILE_DETAIL_ROOM];
    struct secret *content = NULL;
    enum qh_err err;

    QH_ASSERT(secret_setup() == QH_OK);
    if (size == 0 || size > KEYFILE_SIZE_MAX) {
        return 0;
    }
    QH_ASSERT(secret_from(data, size, &content) == QH_OK);
    err = keyfile_parse(content, say_passphrase, NULL, &file, detail);
    secret_free(content);
    if (err != QH_OK) {
        QH_ASSERT(detail[0] != '\0' && file.key_count == 0 && file.certificate_count == 0);
        return 0;
    }
    QH_ASSERT(file.key_count + file.certificate_count > 0);
    QH_ASSERT(file.key_count <= KEYFILE_KEYS_MAX);
    QH_ASSERT(file.certificate_count <= KEYFILE_CERTIFICATES_MAX);
    for (unsigned i = 0; i < file.key_count; i++) {
        QH_ASSERT((file.keys[i].material != NULL) == (file.keys[i].object_class != CKO_PUBLIC_KEY));
        QH_ASSERT((file.keys[i].public.spki.size > 0) ==
                  (file.keys[i].object_class != CKO_SECRET_KEY));
    }
    keyfile_close(&file);
    return 0;
}
