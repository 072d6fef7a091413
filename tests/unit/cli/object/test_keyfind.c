/* Tests how the command finds keys by name, also at a node that is behind. */
#include "cli/object/find.h"

#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

static const uint8_t partition[QUADHSM_PARTITION_ID_SIZE] = "one partition..";
static struct quadhsm_token *token;
static struct cli cli;
static struct keyfind found;

static void set_up_command(void)
{
    set_up();
    open_ready(1);
    ck_assert_int_eq(quadhsm_token_open(handle, partition, &token), QUADHSM_OK);
    cli = (struct cli){.handle = handle, .output = {.out = stdout, .err = stderr}};
    cli.freshness = (struct freshness){.handle = handle, .kind = FRESHNESS_USE};
}

static void tear_down_command(void)
{
    keyfind_close(&found);
    quadhsm_token_close(token);
    tear_down();
}

static uint32_t give_list(Quadhsm__Response *response, bool with_key)
{
    static const uint8_t id[QUADHSM_OBJECT_ID_SIZE] = "an object's id.";
    Quadhsm__ObjectList *list = wire_zalloc(sizeof *list);
    Quadhsm__Object *object;

    quadhsm__object_list__init(list);
    response->result_case = QUADHSM__RESPONSE__RESULT_OBJECTS;
    response->objects = list;
    if (with_key) {
        Quadhsm__Attribute *label = wire_zalloc(sizeof *label);

        object = wire_zalloc(sizeof *object);
        quadhsm__object__init(object);
        object->ref = wire_zalloc(sizeof *object->ref);
        quadhsm__object_ref__init(object->ref);
        object->ref->id = wire_bytes((struct bytes){id, sizeof id});
        object->attributes = wire_zalloc(sizeof object->attributes[0]);
        object->attributes[object->n_attributes++] = label;
        quadhsm__attribute__init(label);
        label->type = QUADHSM_CKA_LABEL;
        label->value = wire_bytes((struct bytes){(const uint8_t *)"web", 3});
        list->objects = wire_zalloc(sizeof list->objects[0]);
        list->objects[list->n_objects++] = object;
    }
    return 0;
}

static uint32_t up_to_date(unsigned asked, const Quadhsm__Request *request,
                           Quadhsm__Response *response)
{
    (void)asked;
    (void)request;
    return give_list(response, true);
}

static uint32_t older(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    return request->op_case == QUADHSM__REQUEST__OP_RESOLVE ? QH_EUNSUPPORTED
                                                            : up_to_date(asked, request, response);
}

/* This node learns of the key only when a request makes it ask the majority. */
static uint32_t behind(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    static bool caught_up;

    (void)asked;
    caught_up = caught_up || request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    return give_list(response, caught_up);
}

static uint32_t without_majority(unsigned asked, const Quadhsm__Request *request,
                                 Quadhsm__Response *response)
{
    (void)asked;
    return request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE ? QH_ENOQUORUM
                                                                : give_list(response, false);
}

static uint32_t set_back(unsigned asked, const Quadhsm__Request *request,
                         Quadhsm__Response *response)
{
    return request->min_revision > 50 ? QH_ESTALE : up_to_date(asked, request, response);
}

static int look_up(struct cli *command, void *data)
{
    int status;

    (void)data;
    keyfind_close(&found);
    status = keyfind_open(command, token, "web", &found);
    return status == EXIT_DONE && found.count == 0 ? keyfind_fail_none(command, &found, "web")
                                                   : status;
}

START_TEST(a_label_takes_one_request)
{
    peer_set_answer(peers[0], up_to_date);
    ck_assert_int_eq(cli_guess(&cli, look_up, NULL), EXIT_DONE);
    ck_assert_uint_eq(found.count, 1);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
}
END_TEST

START_TEST(an_older_node_gets_a_search_for_the_label_and_one_for_the_name)
{
    peer_set_answer(peers[0], older);
    ck_assert_int_eq(cli_guess(&cli, look_up, NULL), EXIT_DONE);
    ck_assert_uint_eq(found.count, 1);
    ck_assert_uint_eq(peer_asked(peers[0]), 3);
}
END_TEST

START_TEST(a_node_that_is_behind_catches_up_before_a_key_counts_as_missing)
{
    peer_set_answer(peers[0], behind);
    ck_assert_int_eq(cli_guess(&cli, look_up, NULL), EXIT_DONE);
    ck_assert_uint_eq(found.count, 1);
    ck_assert_int_eq(peer_last(peers[0]).level, QUADHSM__LEVEL__LEVEL_SESSION);
}
END_TEST

START_TEST(without_a_majority_a_key_does_not_count_as_missing)
{
    ck_assert_int_eq(quadhsm_set_timeout(handle, 30000), QUADHSM_OK);
    peer_set_answer(peers[0], without_majority);
    ck_assert_int_eq(cli_guess(&cli, look_up, NULL), EXIT_NO_QUORUM);
    ck_assert_uint_eq(client_timeout(handle).ms, 30000);
}
END_TEST

START_TEST(a_change_chooses_no_key_from_data_before_its_barrier)
{
    peer_set_answer(peers[0], up_to_date);
    peer_set_revision(peers[0], 100);
    cli.freshness.kind = FRESHNESS_CHANGE;
    ck_assert(freshness_catch_up(&cli.freshness));
    ck_assert_int_eq(look_up(&cli, NULL), EXIT_DONE);
    peer_set_revision(peers[0], 50);
    peer_set_answer(peers[0], set_back);
    ck_assert_int_eq(look_up(&cli, NULL), EXIT_NO_QUORUM);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("keyfind");
    TCase *tcase = tcase_create("keyfind");

    tcase_add_checked_fixture(tcase, set_up_command, tear_down_command);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_label_takes_one_request);
    tcase_add_test(tcase, an_older_node_gets_a_search_for_the_label_and_one_for_the_name);
    tcase_add_test(tcase, a_node_that_is_behind_catches_up_before_a_key_counts_as_missing);
    tcase_add_test(tcase, without_a_majority_a_key_does_not_count_as_missing);
    tcase_add_test(tcase, a_change_chooses_no_key_from_data_before_its_barrier);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
