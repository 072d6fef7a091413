/* Tests the frames of a snapshot in parts. */
#include "raft-glue/net/part.h"

#include "raft-glue/net/transport_types.h"
#include "tests/lib/test.h"

static uint8_t frame[PART_HEAD_SIZE + PART_DATA_SIZE_MAX + 1];
static const struct part good = {
    .kind = PART_DATA, .round = 7, .term = 2, .index = 30, .size = 1000000, .offset = 400};

static enum qh_err decode(struct part part, size_t data_size)
{
    part_encode_head(&part, frame);
    return part_decode((struct bytes){frame, PART_HEAD_SIZE + data_size}, &part);
}

START_TEST(a_part_decodes_to_what_was_encoded)
{
    struct part part;

    part_encode_head(&good, frame);
    ck_assert(part_is((struct bytes){frame, 2}));
    ck_assert_int_eq(part_decode((struct bytes){frame, PART_HEAD_SIZE + 5}, &part), QH_OK);
    ck_assert_int_eq(part.kind, PART_DATA);
    ck_assert_uint_eq(part.round, 7);
    ck_assert_uint_eq(part.term, 2);
    ck_assert_uint_eq(part.index, 30);
    ck_assert_uint_eq(part.size, 1000000);
    ck_assert_uint_eq(part.offset, 400);
    ck_assert_ptr_eq(part.data.base, frame + PART_HEAD_SIZE);
    ck_assert_uint_eq(part.data.size, 5);
}
END_TEST

START_TEST(a_short_frame_or_a_message_of_libraft_is_no_part)
{
    struct part part;

    part_encode_head(&good, frame);
    ck_assert(!part_is((struct bytes){frame, 1}));
    for (size_t size = 0; size < PART_HEAD_SIZE; size++) {
        ck_assert_int_eq(part_decode((struct bytes){frame, size}, &part), QH_EMALFORMED);
    }
    ck_assert(!part_is((struct bytes){(const uint8_t[]){1, 0}, 2}));
}
END_TEST

START_TEST(data_must_lie_within_the_message_and_a_receipt_has_none)
{
    struct part part = good;

    part.offset = part.size - 5;
    ck_assert_int_eq(decode(part, 5), QH_OK);
    ck_assert_int_eq(decode(part, 6), QH_EMALFORMED);
    part.offset = UINT64_MAX;
    ck_assert_int_eq(decode(part, 2), QH_EMALFORMED);
    part = good;
    part.kind = PART_INSTALLING;
    ck_assert_int_eq(decode(part, 0), QH_OK);
    ck_assert_int_eq(decode(part, 1), QH_EMALFORMED);
    part.kind = (enum part_kind)(PART_INSTALLING + 1);
    ck_assert_int_eq(decode(part, 0), QH_EMALFORMED);
}
END_TEST

START_TEST(sizes_are_limited)
{
    struct part part = good;

    ck_assert_int_eq(decode(part, PART_DATA_SIZE_MAX), QH_OK);
    ck_assert_int_eq(decode(part, PART_DATA_SIZE_MAX + 1), QH_ELIMIT);
    part.size = TRANSPORT_RAFT_FRAME_MAX;
    ck_assert_int_eq(decode(part, 0), QH_OK);
    part.size++;
    ck_assert_int_eq(decode(part, 0), QH_ELIMIT);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("part");
    TCase *tcase = tcase_create("part");

    tcase_add_test(tcase, a_part_decodes_to_what_was_encoded);
    tcase_add_test(tcase, a_short_frame_or_a_message_of_libraft_is_no_part);
    tcase_add_test(tcase, data_must_lie_within_the_message_and_a_receipt_has_none);
    tcase_add_test(tcase, sizes_are_limited);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
