/* Fuzzes the text of secret shares. A parsed share must survive a round trip. Combining shares must
 * yield the secret that they name, or fail. The input is also tried as the bytes of one share. */
#include <string.h>

#include "base/assert.h"
#include "crypto/recovery/shamir.h"
#include "tests/fuzz/fuzz.h"

static void add(struct split_set *set, struct bytes share)
{
    unsigned before = set->count;
    const char *detail = NULL;
    struct split_head head;
    enum qh_err err = split_set_add(set, SPLIT_UNLOCK, share, &detail);

    QH_ASSERT(set->count == before + (err == QH_OK));
    if (err == QH_OK) {
        QH_ASSERT(split_look(share, &head) == QH_OK);
        QH_ASSERT(head.number >= 1 && head.number <= SPLIT_SHARES_MAX);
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

    QH_ASSERT(split_write(share, &text) == QH_OK);
    left = (struct bytes){secret_view(text), secret_size(text)};
    QH_ASSERT(split_read(&left, &again, &line) == QH_OK);
    QH_ASSERT(left.size == 0 && secret_equal(share, again));
    secret_free(text);
    secret_free(again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes left = {data, size};
    struct split_set set = {0};
    struct secret *share, *joined;
    unsigned line = 0;
    enum qh_err err;

    QH_ASSERT(secret_setup() == QH_OK);
    while ((err = split_read(&left, &share, &line)) == QH_OK) {
        check_text(share);
        add(&set, (struct bytes){secret_view(share), secret_size(share)});
        secret_free(share);
    }
    QH_ASSERT(err == QH_ENOTFOUND || err == QH_EMALFORMED);
    QH_ASSERT(line <= SPLIT_LINES);
    add(&set, (struct bytes){data, size});
    if (split_set_missing(&set) == 0) {
        err = split_set_join(&set, &joined);
        QH_ASSERT(err == QH_OK || err == QH_EPIN);
        if (err == QH_OK) {
            secret_free(joined);
        }
    }
    split_set_close(&set);
    return 0;
}
