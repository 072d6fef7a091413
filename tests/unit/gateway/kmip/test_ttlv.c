/* Tests the codec of TTLV, with the examples of the KMIP Specification 1.4, 9.1.2. */
#include "gateway/kmip/ttlv.h"

#include <sodium.h>
#include <string.h>

#include "tests/lib/test.h"

#define TAG 0x420020u

static struct bytes from_hex(const char *hex)
{
    static uint8_t room[128];
    size_t size;

    ck_assert_int_eq(sodium_hex2bin(room, sizeof room, hex, strlen(hex), " ", &size, NULL), 0);
    return (struct bytes){room, size};
}

static struct bytes written(const struct ttlv_writer *writer)
{
    ck_assert(!writer->failed);
    return (struct bytes){writer->buffer.base, writer->buffer.size};
}

static const struct {
    enum ttlv_type type;
    int64_t number;
    const char *hex;
} numbers[] = {
    {TTLV_INTEGER, 8, "420020 02 00000004 00000008 00000000"},
    {TTLV_LONG_INTEGER, 123456789000000000, "420020 03 00000008 01B69B4B A5749200"},
    {TTLV_ENUMERATION, 255, "420020 05 00000004 000000FF 00000000"},
    {TTLV_BOOLEAN, 1, "420020 06 00000008 00000000 00000001"},
    {TTLV_DATE_TIME, 1205495800, "420020 09 00000008 00000000 47DA67F8"},
    {TTLV_INTERVAL, 864000, "420020 0A 00000004 000D2F00 00000000"},
    /* These are not in the specification. Only an Integer has a sign. */
    {TTLV_INTEGER, -1, "420020 02 00000004 FFFFFFFF 00000000"},
    {TTLV_ENUMERATION, UINT32_MAX, "420020 05 00000004 FFFFFFFF 00000000"},
};

START_TEST(a_number_is_written_and_read_as_in_the_specification)
{
    struct bytes known = from_hex(numbers[_i].hex);
    struct ttlv_writer writer = {.failed = false};
    struct ttlv item;

    ttlv_put_number(&writer, TAG, numbers[_i].type, numbers[_i].number);
    ck_assert_int_eq(bytes_compare(written(&writer), known), 0);
    ck_assert(ttlv_next(&known, &item));
    ck_assert_uint_eq(known.size, 0);
    ck_assert_uint_eq(item.tag, TAG);
    ck_assert_int_eq(ttlv_number(item), numbers[_i].number);
    wipe_clear(&writer.buffer);
}
END_TEST

START_TEST(a_structure_has_the_padded_size_of_its_items)
{
    struct ttlv_writer writer = {.failed = false};
    size_t start = ttlv_open(&writer, TAG), size;
    struct ttlv structure;
    struct bytes rest;

    ttlv_put_number(&writer, 0x420004, TTLV_ENUMERATION, 254);
    size = writer.buffer.size;
    ttlv_put_text(&writer, 0x420006, "taken back");
    ttlv_rewind(&writer, size);
    ttlv_put_text(&writer, 0x420005, "Hello World");
    ttlv_close(&writer, start);
    rest = written(&writer);
    ck_assert_int_eq(bytes_compare(rest, from_hex("420020 01 00000028"
                                                  "420004 05 00000004 000000FE 00000000"
                                                  "420005 07 0000000B 48656C6C 6F20576F"
                                                  "726C6400 00000000")),
                     0);
    ck_assert(ttlv_next(&rest, &structure));
    ck_assert_uint_eq(ttlv_find(structure, 0x420005).value.size, 11);
    ck_assert_int_eq(ttlv_find_number(structure, 0x420004, -1), 254);
    ck_assert_int_eq(ttlv_find_number(structure, 0x420006, -1), -1);
    wipe_clear(&writer.buffer);
}
END_TEST

static const struct {
    const char *hex, *words;
} faults[] = {
    {"420020 07 000000", "head"},
    {"430020 07 00000000", "tag"},
    {"420020 00 00000000", "unknown type"},
    {"420020 0C 00000000", "unknown type"},
    {"420020 08 00000001 01", "longer"},
    {"420020 08 FFFFFFFF", "longer"},
    {"420020 01 00000008 420020 08 00000008 0000000000000000", "longer"},
    {"420020 01 00000004 00000000 00000000", "does not fit"},
    {"420020 02 00000008 00000000 00000000", "does not fit"},
    {"420020 04 00000001 00000000 00000000", "does not fit"},
    {"420020 06 00000008 00000000 00000002", "Boolean"},
};

START_TEST(a_malformed_item_is_refused_with_its_reason)
{
    const char *why = ttlv_check(from_hex(faults[_i].hex));

    ck_assert_ptr_nonnull(why);
    ck_assert_ptr_nonnull(strstr(why, faults[_i].words));
}
END_TEST

START_TEST(nesting_has_a_limit)
{
    struct ttlv_writer writer = {.failed = false};
    size_t starts[TTLV_DEPTH_MAX + 1];
    struct bytes all;

    for (unsigned i = 0; i <= TTLV_DEPTH_MAX; i++) {
        starts[i] = ttlv_open(&writer, TAG);
    }
    for (unsigned i = 0; i <= TTLV_DEPTH_MAX; i++) {
        ttlv_close(&writer, starts[i]);
    }
    all = written(&writer);
    ck_assert_ptr_nonnull(ttlv_check(all));
    ck_assert_ptr_null(
        ttlv_check((struct bytes){all.base + TTLV_HEAD_SIZE, all.size - TTLV_HEAD_SIZE}));
    wipe_clear(&writer.buffer);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("ttlv");
    TCase *tcase = tcase_create("ttlv");

    tcase_add_loop_test(tcase, a_number_is_written_and_read_as_in_the_specification, 0,
                        sizeof numbers / sizeof *numbers);
    tcase_add_test(tcase, a_structure_has_the_padded_size_of_its_items);
    tcase_add_loop_test(tcase, a_malformed_item_is_refused_with_its_reason, 0,
                        sizeof faults / sizeof *faults);
    tcase_add_test(tcase, nesting_has_a_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
