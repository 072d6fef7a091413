/* Tests that a thread's open keys are found again, reopened after a change, and released. */
#include "node/view/keycache.h"

#include <openssl/crypto.h>

#include "node/view/key_memory.h"
#include "tests/unit/fixture/node_fixture.h"

#define SCOPE (&(struct former_scope){.keyring = keyring, .partition = partition})
#define NOW 1000000u

static struct keycache *cache;
static const struct keyring *keyring;
static const struct directory_partition *partition;

static void begin(void)
{
    uint8_t id[PARTITION_ID_SIZE];

    fixture_begin();
    cache = keycache_mine();
    ck_assert_ptr_nonnull(cache);
    memset(id, 7, sizeof id);
    view_enter();
    keyring = view_keyring(fixture.node.view);
    partition = directory_partition(view_directory(fixture.node.view), id);
    view_leave(); /* no transaction here concerns the directory: it stays */
    ck_assert_ptr_nonnull(partition);
}

static void end(void)
{
    keycache_close();
    fixture_end();
}

static struct view_object *stored(uint8_t fill)
{
    const struct view_object *object;
    struct view_object *copy = malloc(sizeof *copy);
    uint8_t id[OBJECT_ID_SIZE];

    memset(id, fill, sizeof id);
    view_enter();
    object = view_object(fixture.node.view, partition->id, id);
    ck_assert_ptr_nonnull(object);
    *copy = *object;
    view_leave();
    return copy;
}

START_TEST(a_key_is_opened_once)
{
    struct view_object *object;
    struct key *first = NULL, *second = NULL;

    fixture_generate_aes(16, 20);
    object = stored(20);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, object, NOW, &first), QH_OK);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, object, NOW, &second), QH_OK);
    ck_assert_ptr_eq(first, second);
    ck_assert_uint_eq(key_bits(first), 128);
    ck_assert_uint_eq(keycache_count(cache), 1);
    free(object);
}
END_TEST

START_TEST(a_changed_object_is_opened_anew)
{
    struct view_object *object;
    struct key *key = NULL;

    fixture_generate_aes(16, 20);
    object = stored(20);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, object, NOW, &key), QH_OK);
    free(object);
    fixture_generate_aes(32, 20); /* the same id, another revision */
    object = stored(20);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, object, NOW, &key), QH_OK);
    ck_assert_uint_eq(key_bits(key), 256);
    ck_assert_uint_eq(keycache_count(cache), 1);
    free(object);
}
END_TEST

START_TEST(an_object_that_does_not_open_is_not_kept)
{
    struct view_object *object;
    struct view_object other;
    uint8_t elsewhere[OBJECT_ID_SIZE];
    struct key *key = NULL;

    fixture_generate_aes(16, 20);
    object = stored(20);
    memset(elsewhere, 21, sizeof elsewhere);
    other = *object;
    other.id = elsewhere;
    ck_assert_int_eq(keycache_get(cache, keyring, partition, &other, NOW, &key), QH_ECORRUPT);
    ck_assert_ptr_null(key);
    ck_assert_uint_eq(keycache_count(cache), 0);
    free(object);
}
END_TEST

START_TEST(idle_keys_expire)
{
    struct view_object *old, *young;
    struct key *key = NULL;

    fixture_generate_aes(16, 20);
    fixture_generate_aes(16, 30);
    old = stored(20);
    young = stored(30);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, old, NOW, &key), QH_OK);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, young, NOW, &key), QH_OK);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, young, NOW + 1, &key), QH_OK);
    keycache_expire(cache, NOW + KEYCACHE_IDLE_MS - 1);
    ck_assert_uint_eq(keycache_count(cache), 2);
    keycache_expire(cache, NOW + KEYCACHE_IDLE_MS);
    ck_assert_uint_eq(keycache_count(cache), 1);
    keycache_expire(cache, NOW + 1 + KEYCACHE_IDLE_MS);
    ck_assert_uint_eq(keycache_count(cache), 0);
    free(old);
    free(young);
}
END_TEST

START_TEST(the_key_of_a_destroyed_object_is_not_kept)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct view_object *gone, *there;
    struct key *key = NULL;

    fixture_generate_aes(16, 20);
    fixture_generate_aes(16, 30);
    gone = stored(20);
    there = stored(30);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, gone, now_ms, &key), QH_OK);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, there, now_ms, &key), QH_OK);
    ck_assert(keycache_tidy(fixture.node.view));
    ck_assert_uint_eq(keycache_count(cache), 2);
    fixture_destroy(20);
    ck_assert(keycache_tidy(fixture.node.view));
    ck_assert_uint_eq(keycache_count(cache), 1);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, there, now_ms, &key), QH_OK);
    ck_assert_uint_eq(keycache_count(cache), 1);
    free(gone);
    free(there);
}
END_TEST

START_TEST(the_longest_unused_makes_room)
{
    struct view_object *object, *kept;
    struct key *key = NULL, *again = NULL;
    struct buffer sealed;
    const struct object *session;

    fixture_generate_aes(16, 20);
    fixture_generate_aes(16, 30);
    object = stored(20);
    kept = stored(30);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, object, NOW, &key), QH_OK);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, kept, NOW, &key), QH_OK);
    for (unsigned i = 0; i < KEYCACHE_ENTRIES - 1; i++) {
        fixture_session_aes(16, &sealed);
        ck_assert_int_eq(
            keycache_get_session(cache, SCOPE, buffer_bytes(sealed), NOW, &again, &session), QH_OK);
        buffer_free(&sealed);
        ck_assert_uint_le(keycache_count(cache), KEYCACHE_ENTRIES);
    }
    ck_assert_uint_eq(keycache_count(cache), KEYCACHE_ENTRIES);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, kept, NOW, &again), QH_OK);
    ck_assert_ptr_eq(again, key); /* only the first key was evicted */
    free(object);
    free(kept);
}
END_TEST

START_TEST(a_session_object_is_known_by_its_bytes)
{
    struct key *first = NULL, *second = NULL;
    const struct object *object = NULL;
    struct bytes changed;
    struct buffer sealed;
    uint8_t *bytes;

    fixture_session_aes(24, &sealed);
    ck_assert_int_eq(keycache_get_session(cache, SCOPE, buffer_bytes(sealed), NOW, &first, &object),
                     QH_OK);
    ck_assert(object_flag(object, CKA_ENCRYPT));
    ck_assert(!object->token);
    ck_assert_ptr_null(object->material);
    ck_assert_int_eq(
        keycache_get_session(cache, SCOPE, buffer_bytes(sealed), NOW, &second, &object), QH_OK);
    ck_assert_ptr_eq(first, second);
    bytes = malloc(sealed.size);
    memcpy(bytes, sealed.base, sealed.size);
    bytes[sealed.size / 2] ^= 1;
    changed = (struct bytes){bytes, sealed.size};
    ck_assert_int_ne(keycache_get_session(cache, SCOPE, changed, NOW, &second, &object), QH_OK);
    changed.size = 10;
    ck_assert_int_ne(keycache_get_session(cache, SCOPE, changed, NOW, &second, &object), QH_OK);
    ck_assert_uint_eq(keycache_count(cache), 1);
    free(bytes);
    buffer_free(&sealed);
}
END_TEST

START_TEST(another_keyring_begins_anew)
{
    struct keyring *other = hsm_keyring(1);
    struct view_object *object;
    struct key *key = NULL;

    fixture_generate_aes(16, 20);
    fixture_generate_aes(16, 30);
    object = stored(20);
    ck_assert_int_eq(keycache_get(cache, keyring, partition, object, NOW, &key), QH_OK);
    free(object);
    object = stored(30);
    ck_assert_int_eq(keycache_get(cache, other, partition, object, NOW, &key), QH_OK);
    ck_assert_uint_eq(keycache_count(cache), 1);
    keycache_clear(cache);
    ck_assert_uint_eq(keycache_count(cache), 0);
    free(object);
    keyring_free(other);
}
END_TEST

START_TEST(without_memory_for_a_cache_there_is_an_error)
{
    struct view_object *object;
    struct key *key = NULL;

    fixture_generate_aes(16, 20);
    object = stored(20);
    ck_assert_int_eq(keycache_get(NULL, keyring, partition, object, NOW, &key), QH_ENOMEM);
    keycache_clear(NULL);
    keycache_expire(NULL, NOW);
    free(object);
}
END_TEST

static struct key *get_stored(uint8_t fill)
{
    struct view_object *object = stored(fill);
    struct key *key = NULL;

    ck_assert_int_eq(keycache_get(cache, keyring, partition, object, NOW, &key), QH_OK);
    free(object);
    return key;
}

START_TEST(a_full_secure_heap_drops_the_oldest_keys)
{
    const unsigned count = 40; /* of 64 bytes */

    for (unsigned i = 0; i < count; i++) {
        fixture_generate_ec(fixture_p256, sizeof fixture_p256, (uint8_t)(20 + 2 * i));
    }
    ck_assert_int_eq(CRYPTO_secure_malloc_init(2048, 64), 1);
    for (unsigned i = 0; i < 2 * count; i++) {
        ck_assert_uint_eq(key_bits(get_stored((uint8_t)(20 + 2 * (i % count)))), 256);
    }
    ck_assert_uint_gt(keycache_count(cache), 0);
    ck_assert_uint_lt(keycache_count(cache), count);
    keycache_clear(cache);
}
END_TEST

START_TEST(a_cache_keeps_within_its_number_of_locked_pages)
{
    struct key *newest;

    keycache_set_secrets_max(2);
    for (unsigned i = 0; i < 3; i++) {
        fixture_generate_aes(16, (uint8_t)(20 + i));
        newest = get_stored((uint8_t)(20 + i));
        ck_assert_uint_eq(keycache_count(cache), i < 2 ? i + 1 : 2);
    }
    ck_assert_ptr_eq(get_stored(22), newest);
    fixture_generate_ec(fixture_p256, sizeof fixture_p256, 30);
    (void)get_stored(30); /* takes no page */
    ck_assert_uint_eq(keycache_count(cache), 3);
}
END_TEST

static void install(void)
{
    ck_assert(key_memory_install());
}

START_TEST(keys_leave_the_reserve_of_the_secure_heap_free)
{
    enum { COUNT = 40, HEAP_SIZE = 1 << 20, FOR_KEYS_SIZE = 48 << 10, KEY_SIZE_MAX = 16 << 10 };

    for (unsigned i = 0; i < COUNT; i++) {
        fixture_generate_ec(fixture_p256, sizeof fixture_p256, (uint8_t)(20 + 2 * i));
    }
    (void)get_stored(20); /* OpenSSL builds its tables at the first use */
    keycache_clear(cache);
    ck_assert_int_eq(CRYPTO_secure_malloc_init(HEAP_SIZE, KEY_MEMORY_BLOCK_MIN), 1);
    ck_assert_int_eq(key_memory_start(HEAP_SIZE, HEAP_SIZE - FOR_KEYS_SIZE), QH_OK);
    key_memory_thread_begin();
    (void)key_memory_use(true);
    for (unsigned i = 0; i < 2 * COUNT; i++) {
        ck_assert_uint_eq(key_bits(get_stored((uint8_t)(20 + 2 * (i % COUNT)))), 256);
        ck_assert_uint_le(CRYPTO_secure_used(), FOR_KEYS_SIZE + KEY_SIZE_MAX);
    }
    ck_assert_uint_gt(keycache_count(cache), 1);
    ck_assert_uint_lt(keycache_count(cache), COUNT);
    keycache_clear(cache);
    key_memory_thread_end();
}
END_TEST

static Suite *make_suite(void)
{
    Suite *suite = suite_create("keycache");
    TCase *group = tcase_create("keycache");

    tcase_add_checked_fixture(group, begin, end);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, a_key_is_opened_once);
    tcase_add_test(group, a_changed_object_is_opened_anew);
    tcase_add_test(group, an_object_that_does_not_open_is_not_kept);
    tcase_add_test(group, idle_keys_expire);
    tcase_add_test(group, the_key_of_a_destroyed_object_is_not_kept);
    tcase_add_test(group, the_longest_unused_makes_room);
    tcase_add_test(group, a_session_object_is_known_by_its_bytes);
    tcase_add_test(group, another_keyring_begins_anew);
    tcase_add_test(group, without_memory_for_a_cache_there_is_an_error);
    tcase_add_test(group, a_full_secure_heap_drops_the_oldest_keys);
    tcase_add_test(group, a_cache_keeps_within_its_number_of_locked_pages);
    suite_add_tcase(suite, group);
    group = tcase_create("locked");
    tcase_add_checked_fixture(group, install, NULL);
    tcase_add_checked_fixture(group, begin, end);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, keys_leave_the_reserve_of_the_secure_heap_free);
    suite_add_tcase(suite, group);
    return suite;
}

TEST_MAIN()
{
    return test_main(make_suite());
}
