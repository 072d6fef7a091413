/* Tests that witnesses never become a majority of the voters: the handlers refuse the change, and
 * the leader orders or delays its changes of the membership. */
#include "node/control/witnesses.h"

#include "node/jobs/membership.h"
#include "tests/unit/fixture/admin_fixture.h"

static uint64_t added, removed;

/* ---- in place of the replica ---- */

TEST_WRAPS(replica_add);
QH_RESULT __wrap_replica_add(struct replica *replica, uint64_t id, const char *name,
                             replica_changed_cb cb, void *data)
{
    (void)replica;
    (void)name;
    (void)cb;
    (void)data;
    added = id;
    return QH_EBUSY; /* so that the job does not wait for @cb */
}

TEST_WRAPS(replica_remove);
QH_RESULT __wrap_replica_remove(struct replica *replica, uint64_t id, replica_changed_cb cb,
                                void *data)
{
    (void)replica;
    (void)cb;
    (void)data;
    removed = id;
    return QH_EBUSY;
}

/* ---- the cluster ---- */

/* The letter at index i is the node with raft id and name i + 1: H is a data node and W a witness
 * that votes, h and w have joined and do not vote. Node 1 leads, and all nodes answer. */
static void make_cluster(const char *layout)
{
    fixture.status = (struct replica_status){.id = 1, .leading = true, .ready = true};
    for (unsigned id = 1; id <= strlen(layout); id++) {
        struct record_key key = record_key_node(id);
        char name[] = {(char)('0' + id), '\0'};
        Qhrec__Node node;

        qhrec__node__init(&node);
        node.raft_id = id;
        node.name = name;
        node.region = (char[]){"eu"};
        node.witness = strchr("Ww", layout[id - 1]) != NULL;
        node.peer_host = node.client_host = (char[]){"10.0.0.1"};
        node.peer_port = node.client_port = 7600;
        fixture_put(&key, &node.base);
        fixture.answering[id] = true;
        fixture.status.peers[fixture.status.peer_count++] =
            (struct replica_peer_status){.id = id, .voter = strchr("HW", layout[id - 1]) != NULL};
    }
}

static enum qh_err ask(Quadhsm__Request *message, void (*handle)(struct request *request))
{
    enum qh_err err = fixture_ask(message, ADMIN, HSM_ROLE_SO, handle);

    ck_assert(err == QH_OK || strstr(fixture.answer->detail, "first remove a witness") != NULL);
    return err;
}

static enum qh_err ask_remove(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_NODE_REMOVE;
    message->node_remove = wire_message_new(&quadhsm__node_remove__descriptor);
    message->node_remove->node = wire_string(name);
    return ask(message, dispatch_handle);
}

static enum qh_err ask_replace(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    fixture.answering[name[0] - '0'] = false;
    message->op_case = QUADHSM__REQUEST__OP_NODE_REPLACE;
    message->node_replace = wire_message_new(&quadhsm__node_replace__descriptor);
    message->node_replace->node = wire_string(name);
    return ask(message, dispatch_handle);
}

static enum qh_err ask_token(bool witness)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_TOKEN_CREATE;
    message->token_create = wire_message_new(&quadhsm__token_create__descriptor);
    message->token_create->witness = witness;
    return ask(message, dispatch_handle);
}

static bool are_majority(void)
{
    return witnesses_are_majority(view_directory(fixture.node.view), &fixture.status);
}

/* Let the leader begin its next change of the membership. */
static void lead(void)
{
    static const struct node_config config = {.node = "1"};
    struct job job = {.node = &fixture.node, .control = &fixture.control};
    const struct node_config *before = fixture.node.config;

    job.state = job_state(&fixture.control, &membership_job);
    added = removed = 0;
    fixture.node.config = &config;
    membership_job.run(&job);
    fixture.node.config = before;
}

static void leave(uint64_t id)
{
    unsigned count = 0;

    for (unsigned i = 0; i < fixture.status.peer_count; i++) {
        if (fixture.status.peers[i].id != id) {
            fixture.status.peers[count++] = fixture.status.peers[i];
        }
    }
    fixture.status.peer_count = count;
}

/* ---- requests ---- */

static const struct {
    const char *layout;
    enum qh_err token, removal; /* for a witness; of node 2 */
    bool majority;
} layouts[] = {
    {"HH", QH_OK, QH_OK, false},
    {"HW", QH_EREFUSED, QH_OK, false},
    {"HHW", QH_OK, QH_OK, false},
    {"HHWW", QH_EREFUSED, QH_EREFUSED, false},
    {"HHHWW", QH_OK, QH_OK, false},
    {"HHhWW", QH_OK, QH_EREFUSED, false},
    {"HhWw", QH_EREFUSED, QH_EREFUSED, false},
    {"HWW", QH_EREFUSED, QH_OK, true},
    {"HWWW", QH_EREFUSED, QH_OK, true},
    {"HHWWW", QH_EREFUSED, QH_EREFUSED, true},
};

START_TEST(tokens_and_removals_keep_witnesses_from_a_majority)
{
    make_cluster(layouts[_i].layout);
    ck_assert(are_majority() == layouts[_i].majority);
    ck_assert_int_eq(ask_token(false), QH_OK);
    ck_assert_int_eq(ask_token(true), layouts[_i].token);
    ck_assert_int_eq(ask_remove("2"), layouts[_i].removal);
}
END_TEST

START_TEST(each_node_of_a_pair_with_a_witness_can_be_replaced)
{
    make_cluster("HHW");
    ck_assert_int_eq(ask_replace(_i == 0 ? "2" : "3"), QH_OK);
    lead();
    ck_assert_uint_eq(removed, _i == 0 ? 2 : 3);
}
END_TEST

START_TEST(a_dead_node_of_two_and_two_is_replaced_after_a_witness_is_removed)
{
    make_cluster("HHWW");
    ck_assert_int_eq(ask_replace("2"), QH_EREFUSED);
    ck_assert_int_eq(ask_remove("4"), QH_OK);
    ck_assert_int_eq(ask_replace("2"), QH_OK);
    lead();
    ck_assert_uint_eq(removed, 4); /* the witness leaves first */
    leave(4);
    lead();
    ck_assert_uint_eq(removed, 2);
}
END_TEST

START_TEST(a_surplus_witness_is_removed_and_not_replaced)
{
    make_cluster("HWW");
    ck_assert_int_eq(ask_replace("3"), QH_EREFUSED);
    ck_assert_int_eq(ask_remove("3"), QH_OK);
    lead();
    ck_assert_uint_eq(removed, 3);
    leave(3);
    ck_assert(!are_majority());
}
END_TEST

/* ---- the leader ---- */

START_TEST(a_witness_gets_its_vote_after_enough_data_nodes)
{
    make_cluster("HWhw");
    fixture.answering[3] = false;
    lead();
    ck_assert_uint_eq(added, 0);
    fixture.status.peers[2].voter = true;
    lead();
    ck_assert_uint_eq(added, 4);
}
END_TEST

START_TEST(a_removed_data_node_votes_until_another_takes_its_place)
{
    make_cluster("HHWwh");
    ck_assert_int_eq(ask_remove("2"), QH_OK);
    fixture.status.peers[3].voter = true; /* the leader was promoting the witness */
    lead();
    ck_assert_uint_eq(removed, 0);
    ck_assert_uint_eq(added, 5);
    fixture.status.peers[4].voter = true;
    lead();
    ck_assert_uint_eq(removed, 2);
}
END_TEST

static void setup(void)
{
    fixture_setup();
    (void)fixture_add_job(&membership_job);
}

TEST_MAIN()
{
    Suite *suite = suite_create("witnesses");
    TCase *tcase = tcase_create("witnesses");

    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_loop_test(tcase, tokens_and_removals_keep_witnesses_from_a_majority, 0,
                        sizeof layouts / sizeof layouts[0]);
    tcase_add_loop_test(tcase, each_node_of_a_pair_with_a_witness_can_be_replaced, 0, 2);
    tcase_add_test(tcase, a_dead_node_of_two_and_two_is_replaced_after_a_witness_is_removed);
    tcase_add_test(tcase, a_surplus_witness_is_removed_and_not_replaced);
    tcase_add_test(tcase, a_witness_gets_its_vote_after_enough_data_nodes);
    tcase_add_test(tcase, a_removed_data_node_votes_until_another_takes_its_place);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
