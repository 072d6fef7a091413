/* Large numbers as 52-bit digits. */
#include "crypto/avx512/rsa8_number.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"

#define SPARE_BITS (64u - RSA8_DIGIT_BITS)

static void split(const uint64_t *words, unsigned word_count, uint64_t *ret_digits, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        unsigned word = i * RSA8_DIGIT_BITS / 64, shift = i * RSA8_DIGIT_BITS % 64;
        uint64_t digit = word < word_count ? words[word] >> shift : 0;

        if (shift > SPARE_BITS && word + 1 < word_count) {
            digit |= words[word + 1] << (64 - shift);
        }
        ret_digits[i] = digit & RSA8_DIGIT_MASK;
    }
}

static void join(const uint64_t *digits, unsigned count, uint64_t *ret_words, unsigned word_count)
{
    memset(ret_words, 0, word_count * sizeof *ret_words);
    for (unsigned i = 0; i < count; i++) {
        unsigned word = i * RSA8_DIGIT_BITS / 64, shift = i * RSA8_DIGIT_BITS % 64;

        if (word < word_count) {
            ret_words[word] |= digits[i] << shift;
        }
        if (shift > SPARE_BITS && word + 1 < word_count) {
            ret_words[word + 1] |= digits[i] >> (64 - shift);
        }
    }
}

void rsa8_number_read(const uint8_t *bytes, size_t size, uint64_t *ret_digits, unsigned count)
{
    uint64_t words[RSA8_WORDS_MAX];
    unsigned word_count = (unsigned)(size / sizeof words[0]);

    QH_ASSERT(size % sizeof words[0] == 0 && size <= sizeof words);
    for (unsigned i = 0; i < word_count; i++) {
        memcpy(&words[i], bytes + size - (i + 1) * sizeof words[0], sizeof words[0]);
        words[i] = __builtin_bswap64(words[i]);
    }
    split(words, word_count, ret_digits, count);
}

void rsa8_number_write(const uint64_t *digits, unsigned count, uint8_t *ret_bytes, size_t size)
{
    uint64_t words[RSA8_WORDS_MAX];
    unsigned word_count = (unsigned)(size / sizeof words[0]);

    QH_ASSERT(size % sizeof words[0] == 0 && size <= sizeof words);
    join(digits, count, words, word_count);
    for (unsigned i = 0; i < word_count; i++) {
        uint64_t word = __builtin_bswap64(words[i]);

        memcpy(ret_bytes + size - (i + 1) * sizeof word, &word, sizeof word);
    }
}

bool rsa8_number_of(const BIGNUM *number, uint64_t *ret_digits, unsigned count)
{
    uint64_t words[RSA8_WORDS_MAX];
    bool fits = (unsigned)BN_num_bits(number) <= count * RSA8_DIGIT_BITS &&
                BN_bn2lebinpad(number, (uint8_t *)words, sizeof words) == (int)sizeof words;

    if (fits) {
        split(words, RSA8_WORDS_MAX, ret_digits, count);
    }
    sodium_memzero(words, sizeof words);
    return fits;
}

bool rsa8_number_shifted(const BIGNUM *number, unsigned shift, const BIGNUM *modulus, BN_CTX *ctx,
                         uint64_t *ret_digits, unsigned count)
{
    BIGNUM *result;
    bool done;

    BN_CTX_start(ctx);
    result = BN_CTX_get(ctx);
    done = result != NULL && BN_lshift(result, number, (int)shift) == 1 &&
           BN_nnmod(result, result, modulus, ctx) == 1 && rsa8_number_of(result, ret_digits, count);
    BN_CTX_end(ctx);
    return done;
}
