/* Tests the frames about rolled-back disks. */
#include "raft-glue/net/doubt_frame.h"

#include <string.h>

#include "raft-glue/net/part.h"
#include "tests/lib/test.h"

#define COUNT_OFFSET 70u

static uint8_t body[DOUBT_FRAME_SIZE_MAX + 8];
static const struct doubt_frame good = {.kind = DOUBT_SUSPICION,
                                        .state = {.doubt = DISK_DOUBT_STARTS,
                                                  .ready = true,
                                                  .led_last = true,
                                                  .term = 1,
                                                  .vote = 2,
                                                  .last_index = 3,
                                                  .last_term = 4,
                                                  .applied_index = 5,
                                                  .membership = 6},
                                        .token = 7,
                                        .start_count = 8,
                                        .cause = DISK_DOUBT_LOG,
                                        .absent_count = DOUBT_FRAME_ABSENT_MAX,
                                        .absent = {9, 10}};

static enum qh_err decode(struct doubt_frame frame)
{
    return doubt_frame_decode((struct bytes){body, doubt_frame_encode(&frame, body)}, &frame);
}

START_TEST(a_frame_decodes_to_what_was_encoded_also_with_later_fields)
{
    uint8_t again[DOUBT_FRAME_SIZE_MAX];
    size_t size = doubt_frame_encode(&good, body);
    struct doubt_frame frame;

    ck_assert_uint_eq(size, DOUBT_FRAME_SIZE_MAX);
    ck_assert(doubt_frame_is((struct bytes){body, size}));
    ck_assert(!part_is((struct bytes){body, size}));
    ck_assert_int_eq(doubt_frame_decode((struct bytes){body, sizeof body}, &frame), QH_OK);
    ck_assert_int_eq(frame.cause, DISK_DOUBT_LOG);
    ck_assert_int_eq(frame.state.doubt, DISK_DOUBT_STARTS);
    ck_assert(frame.state.ready && !frame.state.settled && frame.state.led_last);
    ck_assert_uint_eq(doubt_frame_encode(&frame, again), size);
    ck_assert_mem_eq(again, body, size);
}
END_TEST

START_TEST(a_short_frame_and_too_many_absent_voters_are_malformed)
{
    size_t size = doubt_frame_encode(&good, body);
    struct doubt_frame frame;

    for (size_t cut = 0; cut < size; cut++) {
        ck_assert_int_eq(doubt_frame_decode((struct bytes){body, cut}, &frame), QH_EMALFORMED);
    }
    body[COUNT_OFFSET]++;
    ck_assert_int_eq(doubt_frame_decode((struct bytes){body, sizeof body}, &frame), QH_EMALFORMED);
}
END_TEST

START_TEST(a_suspicion_needs_a_cause_a_token_and_a_count_that_can_rise)
{
    struct doubt_frame frame = good;

    frame.start_count = INT64_MAX;
    ck_assert_int_eq(decode(frame), QH_OK);
    frame.start_count++;
    ck_assert_int_eq(decode(frame), QH_EMALFORMED);
    frame = good;
    frame.token = 0;
    ck_assert_int_eq(decode(frame), QH_EMALFORMED);
    frame = good;
    frame.cause = DISK_DOUBT_NONE;
    ck_assert_int_eq(decode(frame), QH_EMALFORMED);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("doubt_frame");
    TCase *tcase = tcase_create("doubt_frame");

    tcase_add_test(tcase, a_frame_decodes_to_what_was_encoded_also_with_later_fields);
    tcase_add_test(tcase, a_short_frame_and_too_many_absent_voters_are_malformed);
    tcase_add_test(tcase, a_suspicion_needs_a_cause_a_token_and_a_count_that_can_rise);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
