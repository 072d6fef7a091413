/* Large numbers as the digits of a kernel. */
#include "crypto/lanes/rsa8_number.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"

static void split(const uint64_t *words, unsigned word_count, uint64_t *ret_digits,
                  struct rsa8_digits form)
{
    for (unsigned i = 0; i < form.count; i++) {
        unsigned word = i * form.bits / 64, shift = i * form.bits % 64;
        uint64_t digit = word < word_count ? words[word] >> shift : 0;

        if (shift + form.bits > 64 && word + 1 < word_count) {
            digit |= words[word + 1] << (64 - shift);
        }
        ret_digits[i] = digit & ((UINT64_C(1) << form.bits) - 1);
    }
}

static void join(const uint64_t *digits, struct rsa8_digits form, uint64_t *ret_words,
                 unsigned word_count)
{
    memset(ret_words, 0, word_count * sizeof *ret_words);
    for (unsigned i = 0; i < form.count; i++) {
        unsigned word = i * form.bits / 64, shift = i * form.bits % 64;

        if (word < word_count) {
            ret_words[word] |= digits[i] << shift;
        }
        if (shift + form.bits > 64 && word + 1 < word_count) {
            ret_words[word + 1] |= digits[i] >> (64 - shift);
        }
    }
}

void rsa8_number_read(const uint8_t *bytes, size_t size, uint64_t *ret_digits,
                      struct rsa8_digits form)
{
    uint64_t words[RSA8_WORDS_MAX];
    unsigned word_count = (unsigned)(size / sizeof words[0]);

    QH_ASSERT(size % sizeof words[0] == 0 && size <= sizeof words);
    for (unsigned i = 0; i < word_count; i++) {
        memcpy(&words[i], bytes + size - (i + 1) * sizeof words[0], sizeof words[0]);
        words[i] = __builtin_bswap64(words[i]);
    }
    split(words, word_count, ret_digits, form);
}

void rsa8_number_write(const uint64_t *digits, struct rsa8_digits form, uint8_t *ret_bytes,
                       size_t size)
{
    uint64_t words[RSA8_WORDS_MAX];
    unsigned word_count = (unsigned)(size / sizeof words[0]);

    QH_ASSERT(size % sizeof words[0] == 0 && size <= sizeof words);
    join(digits, form, words, word_count);
    for (unsigned i = 0; i < word_count; i++) {
        uint64_t word = __builtin_bswap64(words[i]);

        memcpy(ret_bytes + size - (i + 1) * sizeof word, &word, sizeof word);
    }
}

bool rsa8_number_of(const BIGNUM *number, uint64_t *ret_digits, struct rsa8_digits form)
{
    uint64_t words[RSA8_WORDS_MAX];
    bool fits = (unsigned)BN_num_bits(number) <= form.count * form.bits &&
                BN_bn2lebinpad(number, (uint8_t *)words, sizeof words) == (int)sizeof words;

    if (fits) {
        split(words, RSA8_WORDS_MAX, ret_digits, form);
    }
    sodium_memzero(words, sizeof words);
    return fits;
}

bool rsa8_number_shifted(const BIGNUM *number, unsigned shift, const BIGNUM *modulus, BN_CTX *ctx,
                         uint64_t *ret_digits, struct rsa8_digits form)
{
    BIGNUM *result;
    bool done;

    BN_CTX_start(ctx);
    result = BN_CTX_get(ctx);
    done = result != NULL && BN_lshift(result, number, (int)shift) == 1 &&
           BN_nnmod(result, result, modulus, ctx) == 1 && rsa8_number_of(result, ret_digits, form);
    BN_CTX_end(ctx);
    return done;
}
