/* Tests what the client port parses for a peer without a certificate. */
#include "node/request/descriptor.h"
#include "tests/unit/fixture/node_fixture.h"
#include "wire/operation.h"

static void begin(void)
{
    fixture_begin();
    fixture_start_workers(1);
    fixture_start_services();
}

/* Send a request with the id 300 and up to two operations, whose messages are each the two @bytes.
 */
static int call_raw(struct fixture_client *client, unsigned first, unsigned second,
                    const char *bytes)
{
    uint8_t frame[32] = {[FRAME_HEADER_SIZE] = 1 << 3, 0xac, 0x02};
    const unsigned tags[] = {first, second};
    size_t size = FRAME_HEADER_SIZE + 3;
    Quadhsm__Response *response;
    int error;

    for (unsigned i = 0; i < 2 && tags[i] != 0; i++) {
        frame[size++] = (uint8_t)(tags[i] << 3 | 0x80 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
        frame[size++] = (uint8_t)(tags[i] >> 4);
        frame[size++] = 2;
        frame[size++] = (uint8_t)bytes[0];
        frame[size++] = (uint8_t)bytes[1];
    }
    frame[0] = (uint8_t)(size - FRAME_HEADER_SIZE);
    ck_assert(fixture_write(client, frame, size));
    response = fixture_receive(client);
    ck_assert_ptr_nonnull(response);
    error = (int)response->error;
    ck_assert_uint_eq(response->id, error == QH_EMALFORMED ? 0 : 300);
    quadhsm__response__free_unpacked(response, NULL);
    return error;
}

/* No message can be parsed from @torn, so QH_EMALFORMED shows that the node has tried. */
START_TEST(only_the_operations_of_joiners_are_parsed_for_a_stranger)
{
    static const char torn[] = "\xff\xff";
    struct fixture_client client;
    unsigned parsed = 0;

    for (unsigned op_case = 0; op_case < DESCRIPTORS_MAX; op_case++) {
        const struct operation *operation = operation_find(op_case);

        if (operation != NULL && (operation->from & OPERATION_FROM_JOINER) != 0) {
            ck_assert(fixture_connect_as(&client, NULL, WIRE_ALPN_JOIN, "ca"));
            ck_assert_int_eq(call_raw(&client, op_case, 0, torn), QH_EMALFORMED);
            fixture_hang_up(&client);
            parsed++;
        }
    }
    ck_assert_uint_eq(parsed, 4);
    ck_assert(fixture_connect_as(&client, NULL, WIRE_ALPN_JOIN, "ca"));
    for (unsigned op_case = 0; op_case < DESCRIPTORS_MAX; op_case++) {
        const struct operation *operation = operation_find(op_case);

        if (operation != NULL && (operation->from & OPERATION_FROM_JOINER) == 0) {
            ck_assert_int_eq(call_raw(&client, op_case, 0, torn), QH_EPERM);
        }
    }
    /* The parser reads each operation of a frame, although only the last one counts. */
    ck_assert_int_eq(call_raw(&client, QUADHSM__REQUEST__OP_USE, QUADHSM__REQUEST__OP_JOIN, torn),
                     QH_EPERM);
    ck_assert_int_eq(call_raw(&client, DESCRIPTORS_MAX, 0, torn), QH_EUNSUPPORTED);
    fixture_hang_up(&client);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("stranger");
    TCase *group = tcase_create("stranger");

    tcase_add_checked_fixture(group, begin, fixture_end);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, only_the_operations_of_joiners_are_parsed_for_a_stranger);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
