/* Tests the dates of keys and the schedules of names, which depend on the time. */
#include "hsm/lifecycle.h"

#include "hsm/named_return.h"
#include "tests/lib/test.h"

#define LEAP_DAY_S 1709164800u /* 2024-02-29 00:00 UTC */
#define DAY_S 86400u

static const uint8_t size[8] = {16}, active[8] = {LIFECYCLE_ACTIVE}, minute[8] = {60};
static const uint8_t date[] = "20240229";

static struct object *generate(const struct attribute *list, unsigned count)
{
    const struct mech_params aes = {.type = CKM_AES_KEY_GEN};
    struct object *key = NULL;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(object_generate(&aes, (struct attributes){list, count},
                                     (struct attributes){NULL, 0}, &key, NULL),
                     QH_OK);
    return key;
}

static bool may(const struct object *key, enum object_use use, uint64_t now_unix_s)
{
    const char *why = NULL;

    return lifecycle_may(key, use, now_unix_s, &why) == QH_OK;
}

START_TEST(a_key_with_a_state_encrypts_from_its_first_day_to_its_last)
{
    const struct attribute list[] = {{CKA_VALUE_LEN, {size, 8}},
                                     {CKA_START_DATE, {date, 8}},
                                     {CKA_END_DATE, {date, 8}},
                                     {CKA_QUADHSM_STATE, {active, 8}}};
    struct object *key = generate(list, 4), *older = generate(list, 3);

    ck_assert(!may(key, OBJECT_ENCRYPT, LEAP_DAY_S - 1));
    ck_assert(may(key, OBJECT_ENCRYPT, LEAP_DAY_S));
    ck_assert(may(key, OBJECT_ENCRYPT, LEAP_DAY_S + DAY_S - 1));
    ck_assert(!may(key, OBJECT_ENCRYPT, LEAP_DAY_S + DAY_S));
    ck_assert(may(key, OBJECT_DECRYPT, LEAP_DAY_S + DAY_S));
    ck_assert(may(older, OBJECT_ENCRYPT, LEAP_DAY_S + DAY_S));
    object_free(key);
    object_free(older);
}
END_TEST

/* A name with a period of a minute, which was rotated to @version on the leap day. */
static struct object *make_head(uint64_t version, uint64_t generation)
{
    static const uint8_t bytes[32] = {1};
    const struct attribute list[] = {{CKA_VALUE_LEN, {size, 8}},
                                     {CKA_QUADHSM_ROTATE_EVERY, {minute, 8}}};
    struct object *key = generate(list, 2), *begun = NULL, *head = NULL;
    SECRET_SCOPED struct secret *partition_key = NULL;
    struct amendment amendment = {.count = 0};

    ck_assert_int_eq(secret_from(bytes, sizeof bytes, &partition_key), QH_OK);
    ck_assert_int_eq(
        named_begin(partition_key, (struct bytes){date, 8}, key, NULL, false, 0, &begun), QH_OK);
    amendment.object = begun;
    amendment_put_ulong(&amendment, CKA_QUADHSM_VERSION, version);
    amendment_put_ulong(&amendment, CKA_QUADHSM_ROTATED_AT, LEAP_DAY_S);
    if (generation > 0) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_GENERATION, generation);
    }
    ck_assert_int_eq(amendment_apply(&amendment, begun, &head), QH_OK);
    object_free(key);
    object_free(begun);
    return head;
}

START_TEST(a_rotation_is_due_after_its_period_and_after_a_wrong_clock)
{
    struct object *head = make_head(1, 1);

    ck_assert(!named_is_due(head, LEAP_DAY_S + 59));
    ck_assert(named_is_due(head, LEAP_DAY_S + 60));
    ck_assert(!named_is_due(head, LEAP_DAY_S - 600));
    ck_assert(named_is_due(head, LEAP_DAY_S - DAY_S));
    object_free(head);
}
END_TEST

START_TEST(a_new_generation_skips_the_margin_and_the_missed_periods)
{
    struct object *head = make_head(7, 2), *older = make_head(7, 0);
    uint64_t first = named_next_number(head, 3, LEAP_DAY_S + 59);

    ck_assert_uint_eq(named_next_number(head, 2, LEAP_DAY_S + 600), 8);
    ck_assert_uint_ge(first, 8 + KEY_NAME_MARGIN);
    ck_assert_uint_eq(named_next_number(head, 3, LEAP_DAY_S + 600), first + 10);
    ck_assert_uint_eq(named_next_number(head, 3, LEAP_DAY_S - 600), first);
    ck_assert_uint_eq(named_next_number(older, 1, LEAP_DAY_S), 8);
    ck_assert_uint_eq(named_next_number(older, 3, LEAP_DAY_S), first);
    object_free(head);
    object_free(older);
}
END_TEST

/* Of 1,000 draws from 12,500 numbers, about 40 repeat an earlier one. */
START_TEST(generations_skip_to_different_numbers_below_the_limit)
{
    struct object *head = make_head(7, 1), *late = make_head(KEY_VERSIONS_MAX - 1, 1);
    bool *taken = calloc(KEY_VERSIONS_MAX + 1, sizeof *taken);
    unsigned repeated = 0;

    for (uint64_t generation = 1000; generation <= 1000000; generation += 1000) {
        uint64_t number = named_next_number(head, generation, LEAP_DAY_S);

        ck_assert_uint_lt(number, 8 + KEY_NAME_MARGIN + KEY_VERSIONS_MAX / NAMED_SKIP_DIVISOR);
        repeated += taken[number];
        taken[number] = true;
        ck_assert_uint_le(named_next_number(head, generation, UINT32_MAX), KEY_VERSIONS_MAX);
        ck_assert_uint_eq(named_next_number(late, generation, LEAP_DAY_S), KEY_VERSIONS_MAX);
    }
    ck_assert_uint_lt(repeated, 70);
    free(taken);
    object_free(head);
    object_free(late);
}
END_TEST

START_TEST(a_gap_takes_half_of_the_remaining_numbers_and_the_drawn_skip)
{
    struct object *young = make_head(2, 1), *old = make_head(KEY_VERSIONS_MAX - 1, 1);
    uint64_t drawn = named_next_number(young, 2, LEAP_DAY_S) - (3 + KEY_NAME_MARGIN);

    ck_assert_uint_eq(named_next_number(young, 2, LEAP_DAY_S + 365 * DAY_S),
                      KEY_VERSIONS_MAX / 2 + 2 + drawn);
    ck_assert_uint_eq(named_next_number(old, 2, LEAP_DAY_S), KEY_VERSIONS_MAX);
    object_free(young);
    object_free(old);
}
END_TEST

static struct object *make_version(uint64_t version, bool disabled)
{
    const uint8_t flag = disabled, number[8] = {(uint8_t)version, (uint8_t)(version >> 8)};
    const struct attribute list[] = {{CKA_VALUE_LEN, {size, 8}},
                                     {CKA_QUADHSM_VERSION, {number, 8}},
                                     {CKA_QUADHSM_DISABLED, {&flag, 1}}};

    return generate(list, 3);
}

static bool is_remembered(const struct object *head, uint64_t version)
{
    struct object *key = make_version(version, false);
    struct amendment amendment = {.object = key};

    named_return_apply(&amendment, head, true);
    object_free(key);
    return amendment.count > 0;
}

START_TEST(a_name_forgets_the_oldest_removed_version_only_above_the_limit)
{
    struct object *head = make_head(1, 1);

    for (uint64_t version = 1; version <= NAMED_REMOVED_MAX + 1; version++) {
        struct object *key = make_version(version, true), *before = head;
        struct amendment amendment = {.object = before};
        uint8_t room[NAMED_REMOVED_ROOM];

        named_return_note(&amendment, key, room);
        ck_assert_int_eq(amendment_apply(&amendment, before, &head), QH_OK);
        ck_assert(is_remembered(head, 1) == (version <= NAMED_REMOVED_MAX));
        object_free(before);
        object_free(key);
    }
    ck_assert(is_remembered(head, 2) && is_remembered(head, NAMED_REMOVED_MAX + 1));
    object_free(head);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("lifecycle");
    TCase *tcase = tcase_create("lifecycle");

    tcase_add_test(tcase, a_key_with_a_state_encrypts_from_its_first_day_to_its_last);
    tcase_add_test(tcase, a_rotation_is_due_after_its_period_and_after_a_wrong_clock);
    tcase_add_test(tcase, a_new_generation_skips_the_margin_and_the_missed_periods);
    tcase_add_test(tcase, generations_skip_to_different_numbers_below_the_limit);
    tcase_add_test(tcase, a_gap_takes_half_of_the_remaining_numbers_and_the_drawn_skip);
    tcase_add_test(tcase, a_name_forgets_the_oldest_removed_version_only_above_the_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
