/* Tests the daemon's table of handlers. The tests of the dispatcher use a table of their own. */
#include "node/handlers.h"

#include "tests/lib/test.h"

START_TEST(every_operation_of_the_protocol_has_a_handler)
{
    for (unsigned i = 0; i < quadhsm__request__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &quadhsm__request__descriptor.fields[i];

        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            ck_assert_uint_lt(field->id, DISPATCH_OPERATIONS);
            ck_assert_msg(handlers[field->id] != NULL, "%s", field->name);
        }
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handlers");
    TCase *tcase = tcase_create("handlers");

    tcase_add_test(tcase, every_operation_of_the_protocol_has_a_handler);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
