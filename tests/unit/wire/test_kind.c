/* Tests a node's kind in messages and records. */
#include "wire/kind.h"

#include <stdlib.h>

#include "proto/quadhsm.pb-c.h"
#include "proto/records.pb-c.h"
#include "tests/lib/test.h"

START_TEST(a_witness_is_the_released_flag)
{
    Qhrec__Node node;

    qhrec__node__init(&node);
    ck_assert_int_eq(wire_kind(&node.base), NODE_KIND_HSM);
    wire_kind_set(&node.base, NODE_KIND_WITNESS);
    ck_assert(node.witness);
    wire_kind_set(&node.base, NODE_KIND_HSM);
    ck_assert(!node.witness);
}
END_TEST

START_TEST(every_message_about_a_node_carries_every_kind)
{
    static const ProtobufCMessageDescriptor *const types[] = {
        &quadhsm__cluster_node__descriptor, &quadhsm__token_create__descriptor,
        &quadhsm__node_state__descriptor,   &quadhsm__join__descriptor,
        &quadhsm__join_node__descriptor,    &qhrec__join_token__descriptor,
        &qhrec__removed_node__descriptor,   &qhrec__node__descriptor};

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        ProtobufCMessage *message = malloc(types[i]->sizeof_message);

        ck_assert_ptr_nonnull(message);
        protobuf_c_message_init(types[i], message);
        for (enum node_kind kind = 0; kind < NODE_KIND_COUNT; kind++) {
            wire_kind_set(message, kind);
            ck_assert_int_eq(wire_kind(message), kind);
        }
        free(message);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("kind");
    TCase *tcase = tcase_create("kind");

    tcase_add_test(tcase, a_witness_is_the_released_flag);
    tcase_add_test(tcase, every_message_about_a_node_carries_every_kind);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
