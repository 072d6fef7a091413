/* Fuzzes the search for a secret in pasted text. A secret that is found must be found again in the
 * bytes that it used, and in its written form. */
#include "base/assert.h"
#include "crypto/recovery/pasted.h"
#include "crypto/recovery/shamir.h"
#include "tests/fuzz/fuzz.h"

static void is_found(struct bytes text, const struct pasted *expected)
{
    struct pasted again;

    QH_ASSERT(pasted_find(text, &again) == QH_OK);
    QH_ASSERT(expected->share != NULL ? again.share != NULL : again.whole != NULL);
    QH_ASSERT(expected->share != NULL ? secret_equal(again.share, expected->share)
                                      : secret_equal(again.whole, expected->whole));
    secret_free(again.share);
    secret_free(again.whole);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct pasted pasted;
    struct secret *text;

    QH_ASSERT(secret_setup() == QH_OK);
    if (pasted_find((struct bytes){data, size}, &pasted) != QH_OK) {
        QH_ASSERT(size > SECRET_SIZE_MAX / 2);
        return 0;
    }
    QH_ASSERT(pasted.used <= size);
    if (pasted.share == NULL && pasted.whole == NULL) {
        QH_ASSERT(pasted.line_count < (pasted.of_share ? SHAMIR_LINES : RECOVERY_LINES));
        return 0;
    }
    QH_ASSERT(pasted.share == NULL || pasted.whole == NULL);
    is_found((struct bytes){data, pasted.used}, &pasted);
    QH_ASSERT((pasted.share != NULL ? shamir_write(pasted.share, &text)
                                    : recovery_write(pasted.whole, &text)) == QH_OK);
    is_found((struct bytes){secret_view(text), secret_size(text)}, &pasted);
    secret_free(text);
    secret_free(pasted.share);
    secret_free(pasted.whole);
    return 0;
}
