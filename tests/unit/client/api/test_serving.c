/* Tests the health check that asks whether a partition is served. */
#include "client/api/serving.h"

#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

#define SLOTS 3u
#define SEEN_REVISION 1000u

/* The node serves only the last partition. That is at first the only one without a maximum
 * staleness, and from the second check on the only one with it. */
static uint32_t answer(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    if (request->min_revision > response->revision) {
        return QH_ESTALE;
    }
    if (request->op_case == QUADHSM__REQUEST__OP_HEALTH_CHECK) {
        return request->partition.data[0] == SLOTS - 1 ? QH_OK : QH_ESTALE;
    }
    if (request->op_case != QUADHSM__REQUEST__OP_SLOTS) {
        return request->partition.data[0] == SLOTS - 1 ? QH_ENOLOGIN : QH_ESTALE;
    }
    response->result_case = QUADHSM__RESPONSE__RESULT_SLOTS;
    response->slots = wire_message_new(&quadhsm__slot_list__descriptor);
    response->slots->slots = wire_zalloc(SLOTS * sizeof(Quadhsm__Slot *));
    for (uint8_t i = 0; i < SLOTS; i++) {
        const uint8_t id[PARTITION_ID_SIZE] = {i};
        Quadhsm__Slot *slot = wire_message_new(&quadhsm__slot__descriptor);

        slot->partition = wire_bytes((struct bytes){id, sizeof id});
        slot->max_staleness_s = (i < SLOTS - 1) == (asked == 0) ? 10 : 0;
        response->slots->slots[response->slots->n_slots++] = slot;
    }
    return QH_OK;
}

/* In the second turn the node lacks a change that the handle has seen. */
START_TEST(a_partition_that_is_served_is_found_with_two_requests)
{
    atomic_size_t asked = SLOTS;

    open_ready(1);
    peer_set_answer(peers[0], answer);
    see_revision(_i == 0 ? 0 : SEEN_REVISION);
    ck_assert_int_eq(serving_check(handle, NULL, &asked), QUADHSM_OK);
    ck_assert_uint_eq(atomic_load(&asked), SLOTS - 1);
    ck_assert_uint_eq(peer_asked(peers[0]), 2);
    ck_assert_int_eq(serving_check(handle, NULL, &asked), QUADHSM_OK);
    ck_assert_uint_eq(peer_asked(peers[0]), 4);
}
END_TEST

static uint32_t answer_as_older(unsigned asked, const Quadhsm__Request *request,
                                Quadhsm__Response *response)
{
    return request->op_case == QUADHSM__REQUEST__OP_HEALTH_CHECK ? QH_EUNSUPPORTED
                                                                 : answer(asked, request, response);
}

START_TEST(an_older_node_is_asked_again_in_the_older_form)
{
    atomic_size_t asked = SLOTS;

    open_ready(1);
    peer_set_answer(peers[0], answer_as_older);
    ck_assert_int_eq(serving_check(handle, NULL, &asked), QUADHSM_OK);
    ck_assert_uint_eq(peer_asked(peers[0]), 3);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("serving");
    TCase *tcase = tcase_create("serving");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_loop_test(tcase, a_partition_that_is_served_is_found_with_two_requests, 0, 2);
    tcase_add_test(tcase, an_older_node_is_asked_again_in_the_older_form);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
