/* Fuzzes the text of secret shares. A parsed share must survive a round trip. Combining shares must
 * yield the secret that they name, or fail. The input is also tried as the bytes of one share. */
#include <string.h>

#include "base/assert.h"
#include "crypto/recovery/shamir.h"
#include "tests/fuzz/fuzz.h"

static void add(struct shamir_set *set, struct bytes share)
{
    unsigned before = set->count;
    const char *detail = NULL;
    struct shamir_head head;
    enum qh_err err = shamir_set_add(set, SHAMIR_UNLOCK, share, &detail);

    QH_ASSERT(set->count == before + (err == QH_OK));
    if (err == QH_OK) {
        QH_ASSERT(shamir_look(share, &head) == QH_OK);
        QH_ASSERT(head.number >= 1 && head.number <= SHAMIR_SHARES_MAX);
    } else {
        QH_ASSERT(detail != NULL);
    }
}

/* A share must survive a round trip through its text form. */
static void check_text(const struct secret *share)
{
    struct secret *text, *again;
    struct bytes left;
    unsigned line;

    QH_ASSERT(shamir_write(share, &text) == QH_OK);
    left = (struct bytes){secret_view(text), secret_size(text)};
    QH_ASSERT(shamir_read(&left, &again, &line) == QH_OK);
    QH_ASSERT(left.size == 0 && secret_equal(share, again));
    secret_free(text);
    secret_free(again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes left = {data, size};
    struct shamir_set set = {0};
    struct secret *share, *joined;
    unsigned line = 0;
    enum qh_err err;

    QH_ASSERT(secret_setup() == QH_OK);
    while ((err = shamir_read(&left, &share, &line)) == QH_OK) {
        check_text(share);
        add(&set, (struct bytes){secret_view(share), secret_size(share)});
        secret_free(share);
    }
    QH_ASSERT(err == QH_ENOTFOUND || err == QH_EMALFORMED);
    QH_ASSERT(line <= SHAMIR_LINES);
    add(&set, (struct bytes){data, size});
    if (shamir_set_missing(&set) == 0) {
        err = shamir_set_join(&set, &joined);
        QH_ASSERT(err == QH_OK || err == QH_EPIN);
        if (err == QH_OK) {
            secret_free(joined);
        }
    }
    shamir_set_close(&set);
    return 0;
}
