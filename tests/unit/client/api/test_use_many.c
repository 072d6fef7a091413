/* Tests many uses in one call with nodes that die, refuse some items, or are of an older version.
 */
#include <string.h>

#include "client/policy/portion.h"
#include "tests/unit/fixture/client_fixture.h"
#include "tests/unit/fixture/item_peers.h"
#include "wire/frame.h"
#include "client/api/use_many.h"

#define ITEMS 600u
/* The same timeout covers the items that succeed, which take a sanitizer some 100 ms. */
#define SHORT_MS 3000u

static const uint8_t partition[QUADHSM_PARTITION_ID_SIZE] = "one partition..";
static const struct quadhsm_object key = {.id = "an object's id."};
static const struct quadhsm_mechanism hmac = {.type = QUADHSM_CKM_SHA256_HMAC};
static struct quadhsm_token *token;
static struct quadhsm_item items[ITEMS];
static uint32_t numbers[ITEMS];

static struct echo echoes[ITEMS];

static void set_up_items(void)
{
    set_up();
    open_ready(PEERS);
    ck_assert_int_eq(quadhsm_token_open(handle, partition, &token), QUADHSM_OK);
    memset(echoes, 0, sizeof echoes);
    for (uint32_t i = 0; i < ITEMS; i++) {
        numbers[i] = i;
        items[i] = (struct quadhsm_item){
            .use = {.mechanism = &hmac, .data = &numbers[i], .data_size = sizeof numbers[i]},
            .key = &key,
            .out = &echoes[i],
            .room = sizeof echoes[i]};
    }
}

static void tear_down_items(void)
{
    quadhsm_token_close(token);
    tear_down();
}

/* ---- nodes ---- */

static item_peer gets_stuck, needs_second;

NODE(gets_stuck, number >= USE_ITEMS_MAX, QH_EBUSY)

/* Refuses the items of the first request until it has seen one of the second. */
static bool is_early(uint32_t number)
{
    static bool seen;

    seen = seen || number >= USE_ITEMS_MAX;
    return !seen;
}
NODE(needs_second, is_early(number), QH_EBUSY)

/* ---- tests ---- */

/* An item's id depends only on the call and on its index, in whichever request it was. */
static void expect_done(uint32_t i)
{
    uint32_t difference = 0;

    ck_assert_int_eq(items[i].error, QUADHSM_OK);
    ck_assert_uint_eq(items[i].used.size, sizeof echoes[i]);
    ck_assert_uint_eq(echoes[i].number, i);
    for (unsigned j = 0; j < sizeof difference; j++) {
        difference |= (uint32_t)(echoes[i].request_id[j] ^ echoes[0].request_id[j]) << (8 * j);
    }
    ck_assert_uint_eq(difference, i);
}

static void run_all(uint32_t count)
{
    ck_assert_int_eq(quadhsm_use_many(token, items, count), QUADHSM_OK);
    for (uint32_t i = 0; i < count; i++) {
        expect_done(i);
    }
}

static void expect_odd_failed(int error)
{
    ck_assert_int_eq(quadhsm_use_many(token, items, ITEMS), error);
    for (uint32_t i = 0; i < ITEMS; i += 2) {
        expect_done(i);
        ck_assert_int_eq(items[i + 1].error, error);
    }
}

static void use_names(void)
{
    for (size_t i = 0; i < ITEMS; i++) {
        items[i].key = NULL;
        items[i].use.name = "name";
    }
}

START_TEST(items_go_in_few_requests_and_each_call_has_new_ids)
{
    struct echo first;

    set_nodes(does_all, does_all);
    run_all(ITEMS);
    ck_assert_uint_eq(peer_asked(peers[0]), 3);
    first = echoes[0];
    run_all(2);
    ck_assert_mem_ne(first.request_id, echoes[0].request_id, ONCE_ID_SIZE);
}
END_TEST

START_TEST(only_the_items_without_a_result_are_sent_again)
{
    set_nodes(does_100, does_100);
    run_all(USE_ITEMS_MAX);
    ck_assert_uint_eq(peer_asked(peers[0]), 3);
}
END_TEST

/* Afterwards the handle has a channel for each of the two requests. */
static void warm_up(void)
{
    set_nodes(does_all, does_all);
    run_all(ITEMS);
}

START_TEST(the_second_request_does_not_wait_for_the_first_answer)
{
    warm_up();
    set_nodes(needs_second, needs_second);
    run_all(ITEMS);
}
END_TEST

START_TEST(items_go_on_at_another_node_if_theirs_dies_or_hangs)
{
    if (_i >= 2) {
        warm_up();
    }
    set_nodes(_i % 2 == 0 ? dies_at_second : hangs_at_second, does_all);
    run_all(ITEMS);
}
END_TEST

START_TEST(an_older_node_gets_each_item_once)
{
    warm_up();
    set_nodes(is_older, NULL);
    run_all(ITEMS);
    ck_assert_uint_eq(peer_asked(peers[0]), 2 + ITEMS);
}
END_TEST

START_TEST(items_that_one_node_cannot_do_go_to_another)
{
    set_nodes(cannot_do_odd, does_all);
    run_all(ITEMS);
}
END_TEST

START_TEST(items_that_no_node_can_do_do_not_stop_the_others)
{
    set_nodes(cannot_do_odd, cannot_do_odd);
    expect_odd_failed(QUADHSM_EUNSUPPORTED);
}
END_TEST

START_TEST(items_that_need_an_approval_go_one_by_one)
{
    set_nodes(hands_back_odd, NULL);
    run_all(ITEMS);
    ck_assert_uint_eq(peer_asked(peers[0]), 3 + ITEMS / 2);
}
END_TEST

START_TEST(without_a_majority_only_these_items_fail)
{
    set_nodes(has_no_majority, has_no_majority);
    ck_assert_int_eq(quadhsm_set_timeout(handle, SHORT_MS), QUADHSM_OK);
    expect_odd_failed(QUADHSM_ENOQUORUM);
}
END_TEST

/* The items get the answers of a newer node with other words, of a newer node that quotes a label,
 * and of an older node. */
static uint32_t gives_reasons(unsigned asked, const Quadhsm__Request *request,
                              Quadhsm__Response *response)
{
    static const uint32_t reasons[] = {DETAIL_REASON_CLIENT, DETAIL_REASON_NONE, 0};
    static const char *const details[] = {"not for you", "the label is \"this client\"",
                                          "this client may not"};
    uint32_t error = does_all(asked, request, response);

    for (size_t i = 0; i < 3; i++) {
        Quadhsm__UseResult *result = response->use_results->results[i];

        result->error = QH_EPERM;
        result->reason = reasons[i];
        result->detail = wire_string(details[i]);
    }
    return error;
}

START_TEST(each_item_has_its_own_reason_whatever_its_detail_says)
{
    enum detail_reason reasons[3];
    char details[3][256];

    for (size_t i = 0; i < PEERS; i++) {
        peer_set_answer(peers[i], gives_reasons);
    }
    for (size_t i = 0; i < 3; i++) {
        items[i].detail = details[i];
        items[i].detail_room = sizeof details[i];
    }
    use_many_keep_reasons(reasons);
    ck_assert_int_eq(quadhsm_use_many(token, items, 3), QUADHSM_EPERM);
    use_many_keep_reasons(NULL);
    for (size_t i = 0; i < 3; i++) {
        ck_assert_uint_eq(reasons[i], i == 1 ? DETAIL_REASON_NONE : DETAIL_REASON_CLIENT);
        ck_assert((strstr(details[i], "this is client") == NULL) == (i == 1));
    }
}
END_TEST

START_TEST(a_size_without_its_pointer_is_refused)
{
    static const struct quadhsm_mechanism gcm = {.type = QUADHSM_CKM_AES_GCM, .aad_size = 5};

    set_nodes(does_all, NULL);
    for (size_t i = 1; i < ITEMS; i += 2) {
        items[i].use.mechanism = &gcm;
    }
    expect_odd_failed(QUADHSM_EINVAL);
    ck_assert_int_eq(quadhsm_use_many(token, NULL, 3), QUADHSM_EINVAL);
    ck_assert_int_eq(quadhsm_use_many(token, NULL, 0), QUADHSM_OK);
}
END_TEST

START_TEST(a_request_that_fails_everywhere_ends_the_call)
{
    char detail[200];

    set_nodes(gets_stuck, gets_stuck);
    ck_assert_int_eq(quadhsm_set_timeout(handle, SHORT_MS), QUADHSM_OK);
    items[ITEMS - 1].use.data = &numbers[0]; /* which a node would do */
    items[ITEMS - 1].detail = detail;
    items[ITEMS - 1].detail_room = sizeof detail;
    ck_assert_int_eq(quadhsm_use_many(token, items, ITEMS), QUADHSM_EBUSY);
    expect_done(USE_ITEMS_MAX - 1);
    for (size_t i = USE_ITEMS_MAX; i < ITEMS; i++) {
        ck_assert_int_eq(items[i].error, QUADHSM_EBUSY);
    }
    ck_assert_ptr_nonnull(strstr(detail, "alpha"));
}
END_TEST

START_TEST(a_majority_is_asked_for_names_that_a_node_lacks)
{
    set_nodes(is_behind, is_behind);
    use_names();
    run_all(ITEMS);
}
END_TEST

START_TEST(without_a_majority_a_missing_name_is_not_found)
{
    set_nodes(is_alone, is_alone);
    ck_assert_int_eq(quadhsm_set_timeout(handle, SHORT_MS), QUADHSM_OK);
    use_names();
    expect_odd_failed(QUADHSM_ENOTFOUND);
}
END_TEST

START_TEST(an_item_has_its_own_reference_or_that_of_the_thread)
{
    set_nodes(_i == 0 ? does_all : is_older, NULL);
    quadhsm_set_reference("thread");
    items[1].reference = "own\n";
    items[2].reference = "";
    run_all(4);
    ck_assert_uint_eq(peer_asked(peers[0]), _i == 0 ? 1 : 5);
    for (size_t i = 0; i < 4; i++) {
        ck_assert_str_eq(echoes[i].reference, i == 1 ? "own?" : "thread");
    }
    quadhsm_set_reference(NULL);
}
END_TEST

START_TEST(a_deadline_makes_the_requests_smaller)
{
    static const struct quadhsm_mechanism rsa = {.type = QUADHSM_CKM_SHA256_RSA_PKCS};

    set_nodes(does_all, does_all);
    for (size_t i = 0; i < PORTION_HEAVY_MAX; i++) {
        items[i].use.mechanism = &rsa;
    }
    ck_assert_int_eq(quadhsm_set_deadline(handle, 9000), QUADHSM_OK);
    run_all(PORTION_HEAVY_MAX);
    ck_assert_uint_eq(peer_asked(peers[0]), PORTION_HEAVY_MAX / PORTION_URGENT_HEAVY_MAX);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("use_many");
    TCase *group = tcase_create("use_many");

    tcase_add_checked_fixture(group, set_up_items, tear_down_items);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, items_go_in_few_requests_and_each_call_has_new_ids);
    tcase_add_test(group, only_the_items_without_a_result_are_sent_again);
    tcase_add_test(group, the_second_request_does_not_wait_for_the_first_answer);
    tcase_add_loop_test(group, items_go_on_at_another_node_if_theirs_dies_or_hangs, 0, 4);
    tcase_add_test(group, an_older_node_gets_each_item_once);
    tcase_add_test(group, items_that_one_node_cannot_do_go_to_another);
    tcase_add_test(group, items_that_no_node_can_do_do_not_stop_the_others);
    tcase_add_test(group, items_that_need_an_approval_go_one_by_one);
    tcase_add_test(group, without_a_majority_only_these_items_fail);
    tcase_add_test(group, each_item_has_its_own_reason_whatever_its_detail_says);
    tcase_add_test(group, a_size_without_its_pointer_is_refused);
    tcase_add_test(group, a_request_that_fails_everywhere_ends_the_call);
    tcase_add_test(group, a_majority_is_asked_for_names_that_a_node_lacks);
    tcase_add_test(group, without_a_majority_a_missing_name_is_not_found);
    tcase_add_loop_test(group, an_item_has_its_own_reference_or_that_of_the_thread, 0, 2);
    tcase_add_test(group, a_deadline_makes_the_requests_smaller);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
