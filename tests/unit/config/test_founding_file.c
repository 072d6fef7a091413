/* Tests the founding file, and the secrets that depend on it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "config/founding_file.h"
#include "tests/lib/test.h"

#define HEAD "cluster: prod\nexpires: 1800000000\nadmin: alice\n"
#define START HEAD "admin_request: AQID\nofficer_verifier: $argon2id$v\n"

static struct founding_file takes(const char *text)
{
    struct founding_file file = {.count = 0};
    char *error = NULL;

    ck_assert_msg(founding_file_parse("f", text_bytes(text), &file, &error) == QH_OK, "%s",
                  error != NULL ? error : "");
    return file;
}

static void refuses(const char *text, const char *wanted)
{
    struct founding_file file = {.count = 0};
    char *error = NULL;

    ck_assert_int_eq(founding_file_parse("f", text_bytes(text), &file, &error), QH_ECONFIG);
    ck_assert_msg(strstr(error, wanted) != NULL, "%s", error);
    free(error);
}

START_TEST(witness_follows_one_to_eight_nodes)
{
    struct founding_file file = takes(START "witness: w\nnodes: [a, b, c, d, e, f, g, h]\n");

    ck_assert_uint_eq(file.hsm_count, 8);
    ck_assert_uint_eq(file.count, 9);
    ck_assert_str_eq(file.nodes[0], "a");
    ck_assert_str_eq(file.nodes[8], "w");
    ck_assert_uint_eq(file.request_size, 3);
    ck_assert_uint_eq(takes(START "nodes: [a]\n").count, 1);
    refuses(START "nodes: [a, b, c, d, e, f, g, h, i]\n", "has 9 entries; write 1 to 8");
    refuses(START "nodes: []\n", "has 0 entries");
}
END_TEST

START_TEST(bad_names_requests_and_verifiers_are_refused)
{
    char text[1024];

    refuses(START "nodes: [a, b]\nwitness: a\n", "is named twice");
    refuses(START "nodes: [a/b]\n", "is not a name");
    refuses(HEAD "admin_request: A\nofficer_verifier: $argon2id$v\nnodes: [a]\n", "is damaged");
    refuses(HEAD "admin_request: AQID\nofficer_verifier: secret\nnodes: [a]\n", "is damaged");
    (void)snprintf(text, sizeof text,
                   HEAD "admin_request: %0682dA=\nofficer_verifier: $argon2id$%0117d\nnodes: [a]\n",
                   0, 0);
    ck_assert_uint_eq(takes(text).request_size, FOUNDING_FILE_REQUEST_SIZE_MAX);
    (void)snprintf(text, sizeof text,
                   HEAD "admin_request: %0684d\nofficer_verifier: $argon2id$v\nnodes: [a]\n", 0);
    refuses(text, "admin_request: ");
    (void)snprintf(text, sizeof text,
                   HEAD "admin_request: AQID\nofficer_verifier: $argon2id$%0118d\nnodes: [a]\n", 0);
    refuses(text, "officer_verifier: ");
}
END_TEST

START_TEST(secret_depends_on_the_first_one_the_place_and_the_file)
{
    const struct founding_file file = takes(START "nodes: [a, b, c]\n");
    const struct founding_file changed = takes(START "nodes: [a, b, d]\n");
    struct secret *secrets[6], *again;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(secret_new(FOUNDING_FILE_SECRET_SIZE, &secrets[0]), QH_OK);
    ck_assert_int_eq(founding_file_secret(&file, secrets[0], 1, &secrets[1]), QH_OK);
    ck_assert_int_eq(founding_file_secret(&file, secrets[0], 2, &secrets[2]), QH_OK);
    ck_assert_int_eq(founding_file_secret(&changed, secrets[0], 1, &secrets[3]), QH_OK);
    ck_assert_int_eq(founding_file_secret(&file, secrets[1], 1, &secrets[4]), QH_OK);
    ck_assert_int_eq(founding_file_secret(&file, secrets[1], 2, &secrets[5]), QH_OK);
    ck_assert_int_eq(founding_file_secret(&file, secrets[0], 0, &again), QH_OK);
    ck_assert(secret_equal(again, secrets[0]));
    secret_free(again);
    for (unsigned i = 0; i < 6; i++) {
        for (unsigned k = i + 1; k < 6; k++) {
            ck_assert(!secret_equal(secrets[i], secrets[k]));
        }
        secret_free(secrets[i]);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("founding_file");
    TCase *tcase = tcase_create("founding_file");

    tcase_add_test(tcase, witness_follows_one_to_eight_nodes);
    tcase_add_test(tcase, bad_names_requests_and_verifiers_are_refused);
    tcase_add_test(tcase, secret_depends_on_the_first_one_the_place_and_the_file);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
