/* Tests of src/wire/frame.c. */
#include "wire/frame.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "proto/quadhsm.pb-c.h"
#include "tests/lib/test.h"

/* The loop index selects one of the two ways to unpack. */
static bool in_few_blocks;

static QH_RESULT unpack_request(const uint8_t *base, size_t size, ProtobufCMessage **ret_message)
{
    struct bytes body = {base, size};

    return in_few_blocks ? wire_unpack_whole(&quadhsm__request__descriptor, body, ret_message)
                         : wire_unpack(&quadhsm__request__descriptor, body, ret_message);
}

START_TEST(a_message_comes_back_as_it_was_sent)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Login login = QUADHSM__LOGIN__INIT;
    ProtobufCMessage *message = NULL;
    struct buffer frame = {0};
    size_t body_size = 0;

    request.id = 77;
    request.op_case = QUADHSM__REQUEST__OP_LOGIN;
    request.login = &login;
    login.role = QUADHSM__ROLE__ROLE_CO;
    in_few_blocks = _i == 1;
    login.pin = (ProtobufCBinaryData){.data = (uint8_t[]){'1', '2', '3', '4'}, .len = 4};
    ck_assert_int_eq(wire_pack(&request.base, &frame), QH_OK);
    ck_assert_int_eq(wire_header_read(frame.base, WIRE_FRAME_SIZE_MAX, &body_size), QH_OK);
    ck_assert_uint_eq(body_size + FRAME_HEADER_SIZE, frame.size);
    ck_assert_int_eq(unpack_request(frame.base + FRAME_HEADER_SIZE, body_size, &message), QH_OK);
    ck_assert_uint_eq(((Quadhsm__Request *)message)->id, 77);
    ck_assert_uint_eq(((Quadhsm__Request *)message)->login->pin.len, 4);
    ck_assert_mem_eq(((Quadhsm__Request *)message)->login->pin.data, "1234", 4);
    wire_message_free(message);
    wire_frame_free(&frame);
}
END_TEST

/* The operation is a plain message without fields, which packs as any empty message does. */
START_TEST(each_request_has_the_bytes_that_protobuf_c_gives_it)
{
    static const ProtobufCMessageDescriptor empty = {.magic = PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC};
    const ProtobufCMessageDescriptor *type = &quadhsm__request__descriptor;
    ProtobufCMessage operation = PROTOBUF_C_MESSAGE_INIT(&empty);
    uint8_t value[] = {7}, expected[64];
    ProtobufCMessageUnknownField unknown = {9999, PROTOBUF_C_WIRE_TYPE_VARINT, 1, value};
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;

    request.id = 77;
    request.confirm = QUADHSM__CONFIRM__CONFIRM_NOTHING;
    request.caller = request.ticket = (ProtobufCBinaryData){sizeof value, value};
    request.base.n_unknown_fields = 1;
    request.base.unknown_fields = &unknown;
    request.login = (Quadhsm__Login *)(void *)&operation;
    for (unsigned number = 0; number <= type->fields[type->n_fields - 1].id + 1; number++) {
        struct buffer frame = {0};
        size_t size;

        request.op_case = (Quadhsm__Request__OpCase)number;
        size = protobuf_c_message_pack(&request.base, expected);
        ck_assert_int_eq(wire_pack(&request.base, &frame), QH_OK);
        ck_assert_uint_eq(wire_frame_body(frame).size, size);
        ck_assert_mem_eq(wire_frame_body(frame).base, expected, size);
        wire_frame_free(&frame);
    }
}
END_TEST

/* wire_pack() would leave out a third run, or a second oneof. */
START_TEST(the_other_fields_of_a_request_are_in_two_runs)
{
    const ProtobufCMessageDescriptor *type = &quadhsm__request__descriptor;
    unsigned runs = 0;
    bool was_operation = true;

    for (unsigned i = 0; i < type->n_fields; i++) {
        const bool is_operation = (type->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;

        ck_assert(!is_operation ||
                  type->fields[i].quantifier_offset == offsetof(Quadhsm__Request, op_case));
        if (!is_operation && was_operation) {
            ck_assert_uint_eq(type->fields[i].id, runs++ == 0 ? 1 : 200);
        }
        was_operation = is_operation;
    }
    ck_assert_uint_eq(runs, 2);
}
END_TEST

START_TEST(a_header_says_no_more_than_the_limit)
{
    uint8_t header[FRAME_HEADER_SIZE] = {0x00, 0x01, 0x00, 0x00};
    size_t size = 9;

    ck_assert_int_eq(wire_header_read(header, 256, &size), QH_OK);
    ck_assert_uint_eq(size, 256);
    size = 9;
    ck_assert_int_eq(wire_header_read(header, 255, &size), QH_ELIMIT);
    memset(header, 0, sizeof header);
    ck_assert_int_eq(wire_header_read(header, 256, &size), QH_ELIMIT);
    ck_assert_uint_eq(size, 9);
}
END_TEST

/* Packs an output with exactly @data_size bytes of random data. */
static enum qh_err pack_of_size(size_t data_size)
{
    Quadhsm__Output output = QUADHSM__OUTPUT__INIT;
    struct buffer frame = {0};
    enum qh_err err;

    output.data = (ProtobufCBinaryData){.data = calloc(1, data_size), .len = data_size};
    err = wire_pack(&output.base, &frame);
    free(output.data.data);
    if (err == QH_OK) {
        wire_frame_free(&frame);
    }
    return err;
}

START_TEST(a_message_above_the_largest_frame_is_not_packed)
{
    const size_t overhead = 1 + 3; /* the tag, and a length below 2^21 */

    ck_assert_int_eq(pack_of_size(WIRE_FRAME_SIZE_MAX - overhead), QH_OK);
    ck_assert_int_eq(pack_of_size(WIRE_FRAME_SIZE_MAX - overhead + 1), QH_ELIMIT);
}
END_TEST

START_TEST(an_empty_message_is_not_packed)
{
    Quadhsm__Output output = QUADHSM__OUTPUT__INIT;
    struct buffer frame = {0};

    ck_assert_int_eq(wire_pack(&output.base, &frame), QH_ELIMIT);
    ck_assert_ptr_null(frame.base);
}
END_TEST

START_TEST(a_body_that_is_cut_anywhere_is_malformed_or_another_message)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Random random = QUADHSM__RANDOM__INIT;
    struct buffer frame = {0};
    unsigned refused = 0;

    in_few_blocks = _i == 1;
    request.id = 5;
    request.op_case = QUADHSM__REQUEST__OP_RANDOM;
    request.random = &random;
    random.size = 4096;
    ck_assert_int_eq(wire_pack(&request.base, &frame), QH_OK);
    for (size_t cut = FRAME_HEADER_SIZE; cut < frame.size; cut++) {
        ProtobufCMessage *message = NULL;

        if (unpack_request(frame.base + FRAME_HEADER_SIZE, cut - FRAME_HEADER_SIZE, &message) ==
            QH_OK) {
            wire_message_free(message);
        } else {
            ck_assert_ptr_null(message);
            refused++;
        }
    }
    ck_assert_uint_gt(refused, 0);
    wire_frame_free(&frame);
}
END_TEST

/* @count empty attributes, two bytes each, in a Find. */
static enum qh_err unpack_attributes(size_t count)
{
    size_t list_size = 2 * count;
    uint8_t *body = malloc(list_size + 16);
    size_t size = 0;
    ProtobufCMessage *message = NULL;
    enum qh_err err;

    body[size++] = (24 << 3 & 0x7f) | 0x80 | 2; /* Request.find, by length */
    body[size++] = 24 >> 4;
    for (size_t rest = list_size; true; rest >>= 7) {
        body[size++] = (uint8_t)((rest & 0x7f) | (rest > 0x7f ? 0x80 : 0));
        if (rest <= 0x7f) {
            break;
        }
    }
    for (size_t i = 0; i < count; i++) {
        body[size++] = 1 << 3 | 2; /* Find.template, by length */
        body[size++] = 0;
    }
    err = unpack_request(body, size, &message);
    if (err == QH_OK) {
        ck_assert_uint_eq(((Quadhsm__Request *)message)->find->n_template_, count);
        wire_message_free(message);
    }
    free(body);
    return err;
}

START_TEST(a_frame_of_empty_fields_takes_no_more_memory_than_its_share)
{
    in_few_blocks = _i == 1;
    ck_assert_int_eq(unpack_attributes(0), QH_OK);
    for (size_t count = 1; count <= 512; count *= 2) {
        ck_assert_int_eq(unpack_attributes(count), QH_OK);
    }
    ck_assert_int_eq(unpack_attributes(100000), QH_EMALFORMED);
}
END_TEST

START_TEST(copies_for_messages_hold_what_they_were_given)
{
    ProtobufCBinaryData none = wire_bytes((struct bytes){NULL, 0});
    ProtobufCBinaryData some = wire_bytes((struct bytes){(const uint8_t *)"abc", 3});
    char *text = wire_string("text");

    ck_assert_ptr_null(none.data);
    ck_assert_uint_eq(none.len, 0);
    ck_assert_mem_eq(some.data, "abc", 3);
    ck_assert_str_eq(text, "text");
    ck_assert_ptr_eq(wire_borrow(text), text);
    wire_allocator.free(wire_allocator.allocator_data, some.data);
    wire_allocator.free(wire_allocator.allocator_data, text);
    wire_message_free(NULL);
    wire_free(NULL, 0);
}
END_TEST

START_TEST(a_copy_owns_its_fields)
{
    char pin[] = "1234";
    Quadhsm__Request request;
    Quadhsm__Login login;
    ProtobufCMessage *copy = NULL;

    quadhsm__request__init(&request);
    ck_assert_int_ne(wire_copy(&request.base, &copy), QH_OK); /* it is empty */
    ck_assert_ptr_null(copy);
    quadhsm__login__init(&login);
    login.pin = (ProtobufCBinaryData){4, (uint8_t *)pin};
    request.op_case = QUADHSM__REQUEST__OP_LOGIN;
    request.login = &login;
    ck_assert_int_eq(wire_copy(&request.base, &copy), QH_OK);
    pin[0] = '0';
    ck_assert_mem_eq(((Quadhsm__Request *)copy)->login->pin.data, "1234", 4);
    wire_message_free(copy);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("wire_frame");
    TCase *tcase = tcase_create("frame");

    tcase_add_loop_test(tcase, a_message_comes_back_as_it_was_sent, 0, 2);
    tcase_add_test(tcase, each_request_has_the_bytes_that_protobuf_c_gives_it);
    tcase_add_test(tcase, the_other_fields_of_a_request_are_in_two_runs);
    tcase_add_test(tcase, a_header_says_no_more_than_the_limit);
    tcase_add_test(tcase, a_message_above_the_largest_frame_is_not_packed);
    tcase_add_test(tcase, an_empty_message_is_not_packed);
    tcase_add_loop_test(tcase, a_body_that_is_cut_anywhere_is_malformed_or_another_message, 0, 2);
    tcase_add_loop_test(tcase, a_frame_of_empty_fields_takes_no_more_memory_than_its_share, 0, 2);
    tcase_add_test(tcase, copies_for_messages_hold_what_they_were_given);
    tcase_add_test(tcase, a_copy_owns_its_fields);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
