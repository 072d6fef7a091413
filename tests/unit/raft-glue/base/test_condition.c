/* Tests the encoding of a member's condition. */
#include "raft-glue/base/condition.h"

#include <string.h>

#include "base/node_flag.h"
#include "raft-glue/base/report.h"
#include "tests/lib/test.h"

#define AT_PERCENT 5u
#define AT_UNHEARD 10u

static void encode_largest(uint8_t bytes[CONDITION_SIZE_MAX])
{
    struct replica_condition condition = {.disk_wait_ms = 70000,
                                          .catching_up = true,
                                          .catch_up_percent = 100,
                                          .catch_up_left_s = 86400,
                                          .unheard.count = NODES_MAX,
                                          .unresolved.count = NODES_MAX};
    struct bytes_writer writer;

    condition.unheard.ids[NODES_MAX - 1] = UINT64_MAX;
    condition.unresolved.ids[0] = 7;
    bytes_writer_init(&writer, bytes, CONDITION_SIZE_MAX);
    condition_encode(&condition, &writer);
}

static bool decode(const uint8_t *bytes, size_t size, struct replica_condition *ret_condition)
{
    struct bytes_reader reader;

    bytes_reader_init(&reader, bytes, size);
    return condition_decode(&reader, ret_condition);
}

START_TEST(the_largest_condition_keeps_its_fields)
{
    uint8_t bytes[CONDITION_SIZE_MAX];
    struct replica_condition condition;

    encode_largest(bytes);
    ck_assert(decode(bytes, sizeof bytes, &condition));
    ck_assert_uint_eq(condition.disk_wait_ms, 70000);
    ck_assert(condition.catching_up);
    ck_assert_uint_eq(condition.catch_up_percent, 100);
    ck_assert_uint_eq(condition.catch_up_left_s, 86400);
    ck_assert_uint_eq(condition.unheard.count, NODES_MAX);
    ck_assert_uint_eq(condition.unheard.ids[NODES_MAX - 1], UINT64_MAX);
    ck_assert(condition_has_member(&condition.unresolved, 7));
    ck_assert(!condition_has_member(&condition.unheard, 7));
}
END_TEST

START_TEST(a_truncated_condition_is_refused)
{
    uint8_t bytes[CONDITION_SIZE_MAX];
    struct replica_condition condition;

    encode_largest(bytes);
    for (size_t size = 0; size < sizeof bytes; size++) {
        ck_assert(!decode(bytes, size, &condition));
    }
}
END_TEST

START_TEST(a_truncated_list_is_refused)
{
    static const uint8_t bytes[9] = {1, 7};
    struct condition_members members;
    struct bytes_reader reader;

    for (size_t size = 0; size <= sizeof bytes; size++) {
        bytes_reader_init(&reader, bytes, size);
        ck_assert(condition_decode_members(&reader, &members) == (size == sizeof bytes));
    }
}
END_TEST

START_TEST(a_value_above_its_limit_is_refused)
{
    uint8_t bytes[CONDITION_SIZE_MAX + 8] = {0};
    struct replica_condition condition;

    encode_largest(bytes);
    bytes[_i == 0 ? AT_PERCENT : AT_UNHEARD]++;
    ck_assert(!decode(bytes, sizeof bytes, &condition));
}
END_TEST

#define UNRECORDED NODE_FLAG_BIT(NODE_FLAG_UNRECORDED)
#define OVERLOADED NODE_FLAG_BIT(NODE_FLAG_OVERLOADED)
#define LOAD (NODE_FLAG_BIT(NODE_FLAG_CONGESTED) | NODE_FLAG_BIT(NODE_FLAG_COMMITS_SLOWLY))

START_TEST(the_fields_at_the_end_of_a_report_are_optional)
{
    struct report report = {.condition_known = true, .confirmed = 9}, read;
    uint8_t bytes[REPORT_SIZE_MAX - CONDITION_FAULTS_SIZE_MAX - REPORT_DISK_SIZE -
                  REPORT_LOAD_SIZE - REPORT_CRASH_SIZE - REPORT_FLAGS_SIZE];
    struct bytes_writer writer;

    report.condition = (struct replica_condition){.unheard.count = NODES_MAX,
                                                  .unresolved.count = NODES_MAX,
                                                  .forgotten.count = NODES_MAX,
                                                  .failed_tests = 5,
                                                  .wrong_results = 7,
                                                  .timing = 2,
                                                  .flags = UNRECORDED | OVERLOADED};
    memset(report.condition.version, '9', VERSION_LENGTH_MAX);
    bytes_writer_init(&writer, bytes, sizeof bytes);
    report_encode(&report, &writer);
    ck_assert_uint_eq(writer.size, sizeof bytes);
    ck_assert(report_decode((struct bytes){bytes, sizeof bytes}, &read));
    ck_assert(read.condition.failed_tests == 5 && read.condition.wrong_results == 7);
    ck_assert_uint_eq(read.condition.timing, 2);
    ck_assert_str_eq(read.condition.version, report.condition.version);
    ck_assert_uint_eq(read.condition.flags, UNRECORDED | OVERLOADED);
    ck_assert(report_decode((struct bytes){bytes, sizeof bytes - 1}, &read));
    ck_assert_uint_eq(read.condition.flags, UNRECORDED);
    ck_assert(report_decode((struct bytes){bytes, sizeof bytes - 2}, &read));
    ck_assert_uint_eq(read.condition.flags, 0);
    bytes[sizeof bytes - 3] = '9'; /* a longer version is cut */
    ck_assert(report_decode((struct bytes){bytes, sizeof bytes}, &read));
    ck_assert_uint_eq(read.condition.flags, 0);
    ck_assert_str_eq(read.condition.version, report.condition.version);
    ck_assert(report_decode((struct bytes){bytes, sizeof bytes - VERSION_LENGTH_MAX - 4}, &read));
    ck_assert(read.condition.wrong_results == 7 && read.condition.timing == 0);
    ck_assert_str_eq(read.condition.version, "");
    ck_assert(report_decode((struct bytes){bytes, sizeof bytes - VERSION_LENGTH_MAX - 12}, &read));
    ck_assert(read.confirmed == 9 && read.condition.failed_tests == 0);
}
END_TEST

START_TEST(a_report_has_the_faults_of_all_peers)
{
    struct report report = {.condition_known = true, .condition.faults.count = NODES_MAX}, read;
    uint8_t bytes[REPORT_SIZE_MAX] = {0};
    struct bytes_writer writer;

    report.condition.faults.ids[NODES_MAX - 1] = 7;
    report.condition.faults.sets[NODES_MAX - 1] = PEER_FAULT_BIT(PEER_FAULT_NARROW);
    bytes_writer_init(&writer, bytes, sizeof bytes);
    report_encode(&report, &writer);
    ck_assert(report_decode((struct bytes){bytes, writer.size}, &read));
    ck_assert(condition_has_fault(&read.condition.faults, 7, PEER_FAULT_NARROW));
    ck_assert(!condition_has_fault(&read.condition.faults, 7, PEER_FAULT_LATE));
    ck_assert(!condition_has_fault(&read.condition.faults, 8, PEER_FAULT_NARROW));
    ck_assert(!report_decode((struct bytes){bytes, writer.size - 1}, &read));
    bytes[writer.size - CONDITION_FAULTS_SIZE_MAX]++;
    ck_assert(!report_decode((struct bytes){bytes, sizeof bytes}, &read));
}
END_TEST

START_TEST(a_report_ends_with_the_disk_unless_that_is_sound)
{
    struct report report = {.condition_known = true}, read;
    const struct disk_state *disk = &read.condition.disk;
    uint8_t bytes[REPORT_SIZE_MAX];
    struct bytes_writer writer;

    report.condition.disk =
        disk_state_of(DISK_SPACE_SHORT, 3, 40, DISK_FAULT_QUOTA, DISK_DOUBT_LOG);
    bytes_writer_init(&writer, bytes, sizeof bytes);
    report_encode(&report, &writer);
    ck_assert(report_decode((struct bytes){bytes, writer.size}, &read));
    ck_assert(disk->space == DISK_SPACE_SHORT && disk->free_mib == 3 && disk->needed_mib == 40);
    ck_assert(disk->fault == DISK_FAULT_QUOTA && disk->doubt == DISK_DOUBT_LOG);
    ck_assert(report_decode((struct bytes){bytes, writer.size - REPORT_DISK_SIZE}, &read));
    ck_assert(disk->space == DISK_SPACE_ENOUGH && disk->fault == DISK_FAULT_NONE);
    memset(bytes + writer.size - REPORT_DISK_SIZE, 0xff, REPORT_DISK_SIZE); /* of a later build */
    ck_assert(report_decode((struct bytes){bytes, writer.size}, &read));
    ck_assert(disk->space == DISK_SPACE_RESERVE && disk->fault == DISK_FAULT_FAILING);
    ck_assert_int_eq(disk->doubt, DISK_DOUBT_STARTS);
}
END_TEST

START_TEST(a_report_ends_with_the_load_if_there_is_one)
{
    struct report report = {.condition_known = true}, read;
    uint8_t bytes[REPORT_SIZE_MAX];
    struct bytes_writer writer;

    report.condition.flags = LOAD;
    report.condition.congested_by[0] = 7;
    bytes_writer_init(&writer, bytes, sizeof bytes);
    report_encode(&report, &writer);
    ck_assert(report_decode((struct bytes){bytes, writer.size}, &read));
    ck_assert(read.condition.flags == LOAD && read.condition.congested_by[0] == 7);
    ck_assert(report_decode((struct bytes){bytes, writer.size - 1}, &read));
    ck_assert_uint_eq(read.condition.flags, 0);
}
END_TEST

START_TEST(a_report_ends_with_the_crash_if_there_is_one)
{
    struct report report = {.condition_known = true, .condition.crash_others = 3}, read;
    uint8_t bytes[REPORT_SIZE_MAX];
    struct bytes_writer writer;

    report.condition.crash =
        (struct crash){.cause = {.source = CRASH_OF_CLIENT, .client = {7}, .operation = 30},
                       .count = 2,
                       .quarantine_ends_unix_s = 9};
    bytes_writer_init(&writer, bytes, sizeof bytes);
    report_encode(&report, &writer);
    ck_assert(report_decode((struct bytes){bytes, writer.size}, &read));
    ck_assert(crash_cause_equal(&read.condition.crash.cause, &report.condition.crash.cause));
    ck_assert_uint_eq(read.condition.crash.count, 2);
    ck_assert_uint_eq(read.condition.crash.quarantine_ends_unix_s, 9);
    ck_assert_uint_eq(read.condition.crash_others, 3);
    ck_assert(read.condition.flags == 0 && read.condition.disk.fault == DISK_FAULT_NONE);
    ck_assert(report_decode((struct bytes){bytes, writer.size - 1}, &read));
    ck_assert_uint_eq(read.condition.crash.count, 0);
}
END_TEST

/* An older build stops reading before the word, and still gets the flags that it knows. */
START_TEST(a_report_carries_each_flag_with_and_without_a_crash)
{
    struct report report = {.condition_known = true}, read;
    uint8_t bytes[REPORT_SIZE_MAX];
    struct bytes_writer writer;

    report.condition.flags = NODE_FLAG_BIT(_i / 2) | NODE_FLAG_BIT(31);
    report.condition.crash.count = (uint32_t)_i % 2;
    bytes_writer_init(&writer, bytes, sizeof bytes);
    report_encode(&report, &writer);
    ck_assert(report_decode((struct bytes){bytes, writer.size}, &read));
    ck_assert_uint_eq(read.condition.flags, report.condition.flags);
    ck_assert_uint_eq(read.condition.crash.count, report.condition.crash.count);
    ck_assert(report_decode((struct bytes){bytes, writer.size - REPORT_FLAGS_SIZE}, &read));
    ck_assert_uint_eq(read.condition.flags, report.condition.flags & NODE_FLAGS_WITH_FIELDS);
    ck_assert_uint_eq(read.condition.crash.count, report.condition.crash.count);
}
END_TEST

START_TEST(a_report_says_that_its_sender_is_held_back)
{
    struct report report = {.condition_known = true, .condition.held_back = true}, read;
    uint8_t bytes[REPORT_SIZE_MAX];
    struct bytes_writer writer;

    bytes_writer_init(&writer, bytes, sizeof bytes);
    report_encode(&report, &writer);
    ck_assert(report_decode((struct bytes){bytes, writer.size}, &read));
    ck_assert(read.condition.held_back && read.condition.flags == 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("condition");
    TCase *tcase = tcase_create("condition");

    tcase_add_test(tcase, the_largest_condition_keeps_its_fields);
    tcase_add_test(tcase, a_truncated_condition_is_refused);
    tcase_add_test(tcase, a_truncated_list_is_refused);
    tcase_add_loop_test(tcase, a_value_above_its_limit_is_refused, 0, 2);
    tcase_add_test(tcase, the_fields_at_the_end_of_a_report_are_optional);
    tcase_add_test(tcase, a_report_says_that_its_sender_is_held_back);
    tcase_add_loop_test(tcase, a_report_carries_each_flag_with_and_without_a_crash, 0, 64);
    tcase_add_test(tcase, a_report_has_the_faults_of_all_peers);
    tcase_add_test(tcase, a_report_ends_with_the_load_if_there_is_one);
    tcase_add_test(tcase, a_report_ends_with_the_crash_if_there_is_one);
    tcase_add_test(tcase, a_report_ends_with_the_disk_unless_that_is_sound);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
