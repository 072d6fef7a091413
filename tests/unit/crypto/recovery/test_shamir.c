/* Tests that any sufficient set of shares gives the secret, and that wrong shares are refused. */
#include "crypto/recovery/shamir.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/recovery/paper.h"
#include "history/splitmix.h"
#include "tests/lib/test.h"

#define ROUNDS 200u

static struct secret *secret;
static struct secret *shares[SHAMIR_SHARES_MAX];
static unsigned share_count;

static void setup(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(recovery_new(&secret), QH_OK);
}

static void free_shares(void)
{
    for (unsigned i = 0; i < share_count; i++) {
        secret_free(shares[i]);
    }
    share_count = 0;
}

static void teardown(void)
{
    free_shares();
    secret_free(secret);
}

static void make(enum shamir_kind kind, unsigned needed, unsigned count)
{
    free_shares();
    ck_assert_int_eq(shamir_make(kind, secret, needed, count, shares), QH_OK);
    share_count = count;
}

static struct bytes bytes_of(const struct secret *share)
{
    return (struct bytes){secret_view(share), secret_size(share)};
}

static enum qh_err add(struct shamir_set *set, unsigned index)
{
    const char *detail = NULL;
    enum qh_err err = shamir_set_add(set, SHAMIR_UNLOCK, bytes_of(shares[index]), &detail);

    ck_assert((err != QH_OK) == (detail != NULL));
    return err;
}

static unsigned draw_below(uint64_t *state, unsigned bound)
{
    return (unsigned)(splitmix_next(state) % bound);
}

/* In random order. */
static void shuffle(uint64_t *state, unsigned *order, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        order[i] = i;
    }
    for (unsigned i = count; i > 1; i--) {
        unsigned other = draw_below(state, i);
        unsigned kept = order[i - 1];

        order[i - 1] = order[other];
        order[other] = kept;
    }
}

START_TEST(any_shares_that_suffice_give_the_secret)
{
    const char *seed = getenv("QH_SEED");
    uint64_t state = seed != NULL ? strtoull(seed, NULL, 0) : 1;

    (void)printf("QH_SEED=%llu\n", (unsigned long long)state);
    for (unsigned round = 0; round < ROUNDS; round++) {
        unsigned count = 2 + draw_below(&state, SHAMIR_SHARES_MAX - 1);
        unsigned needed = 2 + draw_below(&state, count - 1);
        unsigned order[SHAMIR_SHARES_MAX];
        struct shamir_set set = {0};
        struct secret *joined;

        make(SHAMIR_UNLOCK, needed, count);
        shuffle(&state, order, count);
        ck_assert_uint_eq(shamir_set_missing(&set), 1);
        for (unsigned i = 0; i < needed; i++) {
            ck_assert_int_eq(add(&set, order[i]), QH_OK);
            ck_assert_uint_eq(shamir_set_missing(&set), needed - i - 1);
        }
        ck_assert_int_eq(shamir_set_join(&set, &joined), QH_OK);
        ck_assert(secret_equal(joined, secret));
        secret_free(joined);
        shamir_set_close(&set);
    }
}
END_TEST

START_TEST(more_shares_than_needed_do_no_harm)
{
    struct shamir_set set = {0};
    struct secret *joined;

    make(SHAMIR_UNLOCK, 2, 5);
    for (unsigned i = 0; i < 5; i++) {
        ck_assert_int_eq(add(&set, i), QH_OK);
    }
    ck_assert_uint_eq(shamir_set_missing(&set), 0);
    ck_assert_int_eq(shamir_set_join(&set, &joined), QH_OK);
    ck_assert(secret_equal(joined, secret));
    secret_free(joined);
    shamir_set_close(&set);
}
END_TEST

/* With one share too few, all values of the missing share are equally likely. So no byte of a share
 * depends only on the secret, and no two sets have a share in common. */
START_TEST(a_share_says_nothing_about_the_secret)
{
    unsigned seen[256] = {0};

    for (unsigned round = 0; round < 8192; round++) {
        make(SHAMIR_UNLOCK, 2, 2);
        seen[secret_view(shares[0])[8]]++;
    }
    for (unsigned value = 0; value < 256; value++) {
        ck_assert_uint_gt(seen[value], 0); /* 32 on average, so chance alone never gives 0 or 96 */
        ck_assert_uint_lt(seen[value], 96);
    }
}
END_TEST

START_TEST(numbers_of_shares_have_limits)
{
    struct secret *made[SHAMIR_SHARES_MAX + 1];

    ck_assert_int_eq(shamir_make(SHAMIR_UNLOCK, secret, 1, 3, made), QH_ELIMIT);
    ck_assert_int_eq(shamir_make(SHAMIR_UNLOCK, secret, 4, 3, made), QH_ELIMIT);
    ck_assert_int_eq(shamir_make(SHAMIR_UNLOCK, secret, 2, SHAMIR_SHARES_MAX + 1, made), QH_ELIMIT);
    make(SHAMIR_UNLOCK, SHAMIR_SHARES_MAX, SHAMIR_SHARES_MAX);
    make(SHAMIR_UNLOCK, 2, 2);
}
END_TEST

START_TEST(repeated_and_foreign_shares_are_refused)
{
    struct shamir_set set = {0};
    struct secret *kept, *joined;
    const char *detail = NULL;

    make(SHAMIR_UNLOCK, 2, 3);
    kept = shares[0];
    ck_assert_int_eq(secret_from(secret_view(kept), secret_size(kept), &shares[0]), QH_OK);
    ck_assert_int_eq(shamir_set_add(&set, SHAMIR_UNLOCK, bytes_of(kept), &detail), QH_OK);
    ck_assert_int_eq(add(&set, 0), QH_EEXIST);

    make(SHAMIR_RECOVERY, 2, 3);
    ck_assert_int_eq(add(&set, 1), QH_EINVAL);
    secret_free(secret);
    ck_assert_int_eq(recovery_new(&secret), QH_OK);
    make(SHAMIR_UNLOCK, 2, 3);
    ck_assert_int_eq(add(&set, 1), QH_EREFUSED);
    ck_assert_int_eq(
        shamir_set_add(&set, SHAMIR_UNLOCK, (struct bytes){secret_view(kept), 39}, &detail),
        QH_EMALFORMED);
    ck_assert_uint_eq(shamir_set_missing(&set), 1); /* none of them counts */

    shamir_set_close(&set);
    ck_assert_int_eq(add(&set, 1), QH_OK);
    ck_assert_int_eq(add(&set, 2), QH_OK);
    ck_assert_int_eq(shamir_set_join(&set, &joined), QH_OK);
    secret_free(joined);
    secret_free(kept);
    shamir_set_close(&set);
}
END_TEST

START_TEST(a_wrong_share_is_noticed)
{
    struct shamir_set set = {0};
    struct secret *joined = NULL;

    make(SHAMIR_UNLOCK, 3, 3);
    secret_bytes(shares[1])[20] ^= 1;
    for (unsigned i = 0; i < 3; i++) {
        ck_assert_int_eq(add(&set, i), QH_OK);
    }
    ck_assert_int_eq(shamir_set_join(&set, &joined), QH_EPIN);
    ck_assert_ptr_null(joined);
    shamir_set_close(&set);
}
END_TEST

/* ---- text ---- */

static char text[1024];

static struct bytes span(void)
{
    return (struct bytes){(const uint8_t *)text, strlen(text)};
}

static void append(const struct secret *share)
{
    struct secret *written;
    size_t length = strlen(text);

    ck_assert_int_eq(shamir_write(share, &written), QH_OK);
    memcpy(text + length, secret_view(written), secret_size(written));
    text[length + secret_size(written)] = '\0';
    secret_free(written);
}

START_TEST(shares_are_typed_in_again)
{
    struct bytes left;
    struct secret *read;
    unsigned line = 9;

    make(SHAMIR_UNLOCK, 2, 3);
    (void)snprintf(text, sizeof text, "# two shares in one file\n\n");
    append(shares[2]);
    (void)snprintf(text + strlen(text), sizeof text - strlen(text), "\n# the other one\n");
    append(shares[0]);
    left = span();
    ck_assert_int_eq(shamir_read(&left, &read, &line), QH_OK);
    ck_assert(secret_equal(read, shares[2]));
    secret_free(read);
    ck_assert_int_eq(shamir_read(&left, &read, &line), QH_OK);
    ck_assert(secret_equal(read, shares[0]));
    secret_free(read);
    ck_assert_int_eq(shamir_read(&left, &read, &line), QH_ENOTFOUND);
}
END_TEST

/* Returns a fixed share, so that the test is deterministic. */
static struct secret *fixed_share(uint8_t number)
{
    uint8_t bytes[SHAMIR_SHARE_SIZE] = {SHAMIR_UNLOCK, 3, number, 1, 2, 3, 4, 5};
    struct secret *share;

    for (unsigned i = 8; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)(i * 37 + number);
    }
    ck_assert_int_eq(secret_from(bytes, sizeof bytes, &share), QH_OK);
    return share;
}

static void refuses(size_t at)
{
    struct bytes left = span();
    struct secret *read = NULL;
    unsigned line = 9;

    ck_assert_int_eq(shamir_read(&left, &read, &line), QH_EMALFORMED);
    ck_assert_uint_eq(line, at / PAPER_LINE_LENGTH + 1);
    ck_assert_uint_eq(left.size, strlen(text));
}

START_TEST(a_typing_error_is_found_in_its_line)
{
    static const char symbols[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    struct secret *share = fixed_share(2);

    text[0] = '\0';
    append(share);
    for (size_t at = 0; text[at] != '\0'; at++) {
        char kept = text[at];

        if (at % PAPER_LINE_LENGTH < 3 || strchr(symbols, kept) == NULL) {
            continue;
        }
        for (const char *other = symbols; *other != '\0'; other++) {
            if (*other != kept) {
                text[at] = *other;
                refuses(at);
            }
        }
        text[at] = kept;
        if (strchr(symbols, text[at + 1]) != NULL && text[at + 1] != kept) {
            text[at] = text[at + 1];
            text[at + 1] = kept;
            refuses(at);
            text[at + 1] = text[at];
            text[at] = kept;
        }
    }
    secret_free(share);
}
END_TEST

START_TEST(lines_of_two_shares_are_not_mixed)
{
    struct secret *left = fixed_share(1);
    struct secret *right = fixed_share(2);
    char other[PAPER_LINE_LENGTH];

    text[0] = '\0';
    append(right);
    memcpy(other, text + (size_t)2 * PAPER_LINE_LENGTH, sizeof other);
    text[0] = '\0';
    append(left);
    memcpy(text + (size_t)2 * PAPER_LINE_LENGTH, other, sizeof other);
    refuses((size_t)2 * PAPER_LINE_LENGTH);
    secret_free(left);
    secret_free(right);
}
END_TEST

START_TEST(a_share_without_its_end_is_incomplete)
{
    struct secret *share = fixed_share(1);
    struct secret *read = NULL;
    struct bytes left;
    unsigned line = 9;

    text[0] = '\0';
    append(share);
    text[(size_t)4 * PAPER_LINE_LENGTH] = '\0';
    left = span();
    ck_assert_int_eq(shamir_read(&left, &read, &line), QH_EMALFORMED);
    ck_assert_uint_eq(line, 0);
    secret_free(share);
}
END_TEST

START_TEST(a_whole_secret_is_no_share_and_the_other_way_round)
{
    struct secret *written, *read = NULL;
    struct bytes left;
    unsigned line = 9;

    secret_free(secret); /* a fixed one: the checks have 16 bits */
    ck_assert_int_eq(secret_from("0123456789abcdef0123456789abcdef", 32, &secret), QH_OK);
    ck_assert_int_eq(recovery_write(secret, &written), QH_OK);
    left = bytes_of(written);
    ck_assert_int_eq(shamir_read(&left, &read, &line), QH_EMALFORMED);
    ck_assert_uint_eq(line, 1);
    secret_free(written);

    read = fixed_share(1);
    text[0] = '\0';
    append(read);
    secret_free(read);
    ck_assert_int_eq(recovery_read(span(), &read, &line), QH_EMALFORMED);
    ck_assert_uint_eq(line, 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("split");
    TCase *tcase = tcase_create("split");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, any_shares_that_suffice_give_the_secret);
    tcase_add_test(tcase, more_shares_than_needed_do_no_harm);
    tcase_add_test(tcase, a_share_says_nothing_about_the_secret);
    tcase_add_test(tcase, numbers_of_shares_have_limits);
    tcase_add_test(tcase, repeated_and_foreign_shares_are_refused);
    tcase_add_test(tcase, a_wrong_share_is_noticed);
    tcase_add_test(tcase, shares_are_typed_in_again);
    tcase_add_test(tcase, a_typing_error_is_found_in_its_line);
    tcase_add_test(tcase, lines_of_two_shares_are_not_mixed);
    tcase_add_test(tcase, a_share_without_its_end_is_incomplete);
    tcase_add_test(tcase, a_whole_secret_is_no_share_and_the_other_way_round);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
