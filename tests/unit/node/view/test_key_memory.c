/* Tests which of OpenSSL's allocations are on the secure heap, and what a full heap does. */
#include "node/view/key_memory.h"

#include <openssl/crypto.h>
#include <string.h>

#include "tests/lib/test.h"

#define HEAP_SIZE (1u << 20)
#define RESERVE_SIZE (HEAP_SIZE / 4)

/* Each case runs in a process of its own. */
static void setup(void)
{
    ck_assert(key_memory_install());
    ck_assert_int_eq(CRYPTO_secure_malloc_init(HEAP_SIZE, KEY_MEMORY_BLOCK_MIN), 1);
    ck_assert_int_eq(key_memory_start(HEAP_SIZE, RESERVE_SIZE), QH_OK);
    key_memory_thread_begin();
    ck_assert(!key_memory_use(true));
}

static void teardown(void)
{
    key_memory_thread_end();
    ck_assert_uint_eq(CRYPTO_secure_used(), 0);
}

static bool is_locked(size_t size)
{
    void *block = OPENSSL_malloc(size);
    bool locked = CRYPTO_secure_allocated(block) == 1;

    ck_assert_ptr_nonnull(block);
    memset(block, 1, size);
    OPENSSL_free(block);
    return locked;
}

START_TEST(blocks_up_to_the_maximum_are_locked_while_the_thread_asks_for_it)
{
    ck_assert(is_locked(1));
    ck_assert(is_locked(KEY_MEMORY_BLOCK_MAX));
    ck_assert(!is_locked(KEY_MEMORY_BLOCK_MAX + 1));
    ck_assert(key_memory_use(false));
    ck_assert(!is_locked(1));
    key_memory_thread_end();
    (void)key_memory_use(true);
    ck_assert(!is_locked(1));
}
END_TEST

START_TEST(a_block_that_grows_stays_locked_and_leaves_no_copy)
{
    static const char zeroes[sizeof "secret"];
    char *first = OPENSSL_strdup("secret"), *block;

    (void)key_memory_use(false);
    block = OPENSSL_realloc(first, 5000);
    ck_assert(CRYPTO_secure_allocated(block));
    ck_assert_str_eq(block, "secret");
    ck_assert_mem_eq(first, zeroes, sizeof zeroes);
    ck_assert_ptr_null(OPENSSL_realloc(block, 0));
}
END_TEST

START_TEST(a_heap_is_short_before_it_is_full_and_then_refuses)
{
    enum { SIZE = 4096, COUNT = HEAP_SIZE / SIZE };
    void *blocks[COUNT];

    for (unsigned i = 0; i < COUNT; i++) {
        blocks[i] = OPENSSL_malloc(SIZE);
        ck_assert(CRYPTO_secure_allocated(blocks[i]));
        ck_assert(key_memory_is_short() == ((i + 1) * SIZE > HEAP_SIZE - RESERVE_SIZE));
    }
    ck_assert_ptr_null(OPENSSL_malloc(1));
    for (unsigned i = 0; i < COUNT; i++) {
        OPENSSL_free(blocks[i]);
    }
    ck_assert(!key_memory_is_short());
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("key_memory");
    TCase *tcase = tcase_create("key_memory");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, blocks_up_to_the_maximum_are_locked_while_the_thread_asks_for_it);
    tcase_add_test(tcase, a_block_that_grows_stays_locked_and_leaves_no_copy);
    tcase_add_test(tcase, a_heap_is_short_before_it_is_full_and_then_refuses);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
