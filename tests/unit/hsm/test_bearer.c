/* Tests tokens and session tokens, and that a program's ticket ends with its credential. */
#include "hsm/bearer.h"

#include "hsm/directory_credential.h"
#include "hsm/ticket.h"
#include "tests/unit/fixture/hsm_fixture.h"

static struct keyring *keyring;
static struct keyring *other;

static void setup(void)
{
    keyring = hsm_keyring(1);
    other = hsm_keyring(2);
}

static void teardown(void)
{
    keyring_free(keyring);
    keyring_free(other);
}

START_TEST(a_token_has_one_spelling_and_a_hash_for_each_cluster)
{
    SECRET_SCOPED struct secret *secret = NULL;
    uint8_t hash[BEARER_HASH_SIZE], foreign[BEARER_HASH_SIZE];
    struct bytes token;

    ck_assert_int_eq(bearer_token_new(&secret), QH_OK);
    token = hsm_text((const char *)secret_view(secret));
    ck_assert(bearer_is_token(token));
    ck_assert(!bearer_is_token((struct bytes){token.base, token.size - 1}));
    ck_assert(!bearer_is_token((struct bytes){token.base, token.size + 1}));
    bearer_token_hash(keyring_ticket_key(keyring), token, hash);
    bearer_token_hash(keyring_ticket_key(other), token, foreign);
    ck_assert_mem_ne(hash, foreign, sizeof hash);
    secret_bytes(secret)[10] = 0xc3;
    ck_assert(!bearer_is_token(token));
}
END_TEST

START_TEST(a_session_token_opens_only_unchanged_and_in_its_cluster)
{
    const struct bearer_session made = {{1}, {2}, 3, 4};
    char text[BEARER_SESSION_LENGTH + 1];
    struct bearer_session opened;

    bearer_session_make(keyring, &made, text);
    ck_assert(bearer_session_open(keyring, hsm_text(text), &opened));
    ck_assert_mem_eq(&opened, &made, sizeof made);
    ck_assert(!bearer_session_open(other, hsm_text(text), &opened));
    for (size_t i = 0; i < BEARER_SESSION_LENGTH; i++) {
        char letter = text[i];

        text[i] = letter == 'A' ? 'B' : 'A';
        ck_assert(!bearer_session_open(keyring, hsm_text(text), &opened));
        text[i] = letter;
    }
}
END_TEST

static bool fits_all(struct directory_credential_match match, void *data)
{
    (void)match;
    (void)data;
    return true;
}

START_TEST(the_oldest_credential_that_lasts_wins_and_bounds_its_ticket)
{
    static struct directory_partition partition = {.id = {7}};
    static struct directory_credential credentials[] = {
        {.id = {1}, .created_unix_ms = 20},
        {.id = {2}, .created_unix_ms = 10, .ends_unix_ms = 100}};
    static struct directory_user user = {.id = {5},
                                         .role = HSM_ROLE_CU,
                                         .partition = {7},
                                         .credential_count = 2,
                                         .credentials = credentials};
    struct directory directory = {
        .partition_count = 1, .partitions = &partition, .user_count = 1, .users = &user};
    struct ticket ticket = {
        .partition = {7}, .role = HSM_ROLE_CU, .user = {5}, .credential = {2}, .until_unix_ms = 0};

    ck_assert_ptr_eq(directory_credential_find(&directory, 99, false, fits_all, NULL).credential,
                     &credentials[1]);
    ck_assert_ptr_eq(directory_credential_find(&directory, 100, false, fits_all, NULL).credential,
                     &credentials[0]);
    ck_assert_uint_eq(ticket_end_unix_ms(&directory, &ticket), 100);
    ticket.until_unix_ms = 50;
    ck_assert_uint_eq(ticket_end_unix_ms(&directory, &ticket), 50);
    ck_assert_ptr_nonnull(ticket_credential(&directory, &ticket));
    user.credential_count = 1;
    ck_assert_ptr_null(ticket_credential(&directory, &ticket));
    directory.partition_count = 0;
    ck_assert_ptr_null(directory_credential_find(&directory, 0, false, fits_all, NULL).credential);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("bearer");
    TCase *tcase = tcase_create("bearer");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_token_has_one_spelling_and_a_hash_for_each_cluster);
    tcase_add_test(tcase, a_session_token_opens_only_unchanged_and_in_its_cluster);
    tcase_add_test(tcase, the_oldest_credential_that_lasts_wins_and_bounds_its_ticket);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
