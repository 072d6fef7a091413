/* Tests that saved digests are found by name, and that the oldest is evicted when there is no
 * room. */
#include "pkcs11/table/digest_state.h"

#include <string.h>

#include "tests/lib/test.h"

static struct digest_state make_state(unsigned number)
{
    struct digest_state state = {.type = CKM_SHA256};

    memcpy(state.name, &number, sizeof number);
    ck_assert_int_eq(mech_digest_new(CKM_SHA256, &state.digest), QH_OK);
    return state;
}

static bool is_saved(unsigned number)
{
    uint8_t name[DIGEST_STATE_SIZE] = {0};

    memcpy(name, &number, sizeof number);
    return digest_state_find(name) != NULL;
}

START_TEST(saved_states_are_found_until_they_are_cleared)
{
    struct digest_state state = make_state(7);

    ck_assert(!is_saved(7));
    ck_assert_ptr_null(digest_state_put(&state));
    ck_assert_ptr_eq(digest_state_find(state.name)->digest, state.digest);
    ck_assert(!is_saved(8));
    digest_state_clear();
    ck_assert(!is_saved(7));
}
END_TEST

START_TEST(the_oldest_state_goes_when_one_more_than_the_limit_is_saved)
{
    struct digest_state state = make_state(0);
    struct mech_digest *first = state.digest;
    struct mech_digest *old;

    ck_assert_ptr_null(digest_state_put(&state));
    for (unsigned i = 1; i < DIGEST_STATES_MAX; i++) {
        state = make_state(i);
        ck_assert_ptr_null(digest_state_put(&state));
    }
    ck_assert(is_saved(0));
    state = make_state(DIGEST_STATES_MAX);
    old = digest_state_put(&state);
    ck_assert_ptr_eq(old, first);
    mech_digest_free(old);
    ck_assert(!is_saved(0));
    ck_assert(is_saved(1));
    ck_assert(is_saved(DIGEST_STATES_MAX));
    digest_state_clear();
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pkcs11_digest_state");
    TCase *states = tcase_create("states");

    tcase_add_test(states, saved_states_are_found_until_they_are_cleared);
    tcase_add_test(states, the_oldest_state_goes_when_one_more_than_the_limit_is_saved);
    suite_add_tcase(suite, states);
    return test_main(suite);
}
