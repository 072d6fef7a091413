/* Tests removing, replacing and draining nodes. The tests fill in the membership directly. */
#include "hsm/join_token.h"
#include "node/member/node_state.h"
#include "node/jobs/membership.h"
#include "tests/unit/fixture/admin_fixture.h"

#define NODES 4u

static uint64_t transferred_to;

/* ---- in place of the replica ---- */

TEST_WRAPS(replica_transfer);
QH_RESULT __wrap_replica_transfer(struct replica *replica, uint64_t id)
{
    (void)replica;
    transferred_to = id;
    return QH_OK;
}

TEST_WRAPS(replica_heir);
uint64_t __wrap_replica_heir(struct replica *replica)
{
    (void)replica;
    return 3;
}

/* ---- the cluster: alpha, which leads, beta, gamma, and the witness omega ---- */

static const char *const names[NODES] = {"alpha", "beta", "gamma", "omega"};

static void put_node(uint64_t raft_id, bool witness)
{
    struct record_key key = record_key_node(raft_id);
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = raft_id;
    node.name = wire_borrow(names[raft_id - 1]);
    node.region = (char[]){"eu"};
    node.witness = witness;
    node.peer_host = (char[]){"10.0.0.1"};
    node.peer_port = 7601;
    node.client_host = (char[]){"10.0.0.1"};
    node.client_port = 7600;
    fixture_put(&key, &node.base);
}

static void setup(void)
{
    fixture_setup();
    fixture.status = (struct replica_status){.id = 1, .leading = true, .ready = true};
    transferred_to = 0;
    for (uint64_t id = 1; id <= NODES; id++) {
        put_node(id, id == NODES);
        fixture.answering[id] = true;
        fixture.status.peers[fixture.status.peer_count++] =
            (struct replica_peer_status){.id = id, .voter = true};
    }
}

static const struct directory *nodes(void)
{
    return view_directory(fixture.node.view);
}

static enum qh_err ask_remove(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_NODE_REMOVE;
    message->node_remove = wire_zalloc(sizeof *message->node_remove);
    quadhsm__node_remove__init(message->node_remove);
    message->node_remove->node = wire_string(name);
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err ask_replace(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_NODE_REPLACE;
    message->node_replace = wire_zalloc(sizeof *message->node_replace);
    quadhsm__node_replace__init(message->node_replace);
    message->node_replace->node = wire_string(name);
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err ask_drain(const char *name, bool undo)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_NODE_DRAIN;
    message->node_drain = wire_zalloc(sizeof *message->node_drain);
    quadhsm__node_drain__init(message->node_drain);
    message->node_drain->node = wire_string(name);
    message->node_drain->undo = undo;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err ask_transfer(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_LEADER_TRANSFER;
    message->leader_transfer = wire_zalloc(sizeof *message->leader_transfer);
    quadhsm__leader_transfer__init(message->leader_transfer);
    message->leader_transfer->node = wire_string(name);
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

START_TEST(a_removed_node_leaves_its_name_and_never_its_raft_id)
{
    uint64_t before = nodes()->nodes_revision;

    fixture.answering[2] = false;
    ck_assert_int_eq(ask_remove("beta"), QH_OK);
    ck_assert_ptr_null(directory_node_by_name(nodes(), "beta"));
    ck_assert(directory_is_removed(nodes(), 2));
    ck_assert_uint_gt(nodes()->nodes_revision, before); /* or clients would keep the old list */
    ck_assert_int_eq(ask_remove("beta"), QH_ENOTFOUND);
}
END_TEST

START_TEST(a_removal_that_costs_the_majority_is_refused)
{
    fixture.answering[2] = false;
    fixture.answering[3] = false;
    ck_assert_int_eq(ask_remove("omega"), QH_EREFUSED); /* 1 of 3 would answer */
    ck_assert_ptr_nonnull(directory_node_by_name(nodes(), "omega"));
    ck_assert_int_eq(ask_remove("beta"), QH_OK); /* 2 of 3 do */
    /* beta is still in the membership, and is not counted any more. */
    ck_assert_int_eq(ask_remove("gamma"), QH_OK);
}
END_TEST

START_TEST(a_node_with_a_stalled_disk_does_not_count_for_the_majority_after_a_removal)
{
    fixture.status.peers[1].condition.disk_wait_ms = 1000;
    fixture.status.peers[2].condition.disk_wait_ms = 1000;
    ck_assert_int_eq(ask_remove("omega"), QH_EREFUSED);
    ck_assert_int_eq(ask_remove("beta"), QH_OK);
}
END_TEST

START_TEST(the_last_node_with_keys_is_not_removed)
{
    ck_assert_int_eq(ask_remove("gamma"), QH_OK);
    ck_assert_int_eq(ask_remove("beta"), QH_OK);
    ck_assert_int_eq(ask_remove("alpha"), QH_EREFUSED);
    ck_assert_int_eq(ask_remove("omega"), QH_OK);
}
END_TEST

START_TEST(a_dead_node_is_replaced_by_one_of_its_name_and_kind)
{
    struct join_token token;

    ck_assert_int_eq(ask_replace("omega"), QH_EREFUSED); /* it runs */
    ck_assert_int_eq(ask_replace("delta"), QH_ENOTFOUND);
    fixture.answering[4] = false;
    ck_assert_int_eq(ask_replace("omega"), QH_OK);
    ck_assert(directory_is_removed(nodes(), 4));
    ck_assert_int_eq(fixture.answer->result_case, QUADHSM__RESPONSE__RESULT_TOKEN);
    ck_assert_int_eq(join_token_parse(fixture.answer->token->text, &token), QH_OK);
    ck_assert_int_eq(token.kind, NODE_KIND_WITNESS);
    join_token_close(&token);
}
END_TEST

START_TEST(a_node_is_left_to_serve_clients)
{
    ck_assert_int_eq(ask_drain("omega", false), QH_EINVAL);
    ck_assert_int_eq(ask_drain("alpha", false), QH_OK);
    ck_assert(directory_node(nodes(), 1)->drained);
    fixture.answering[3] = false;
    ck_assert_int_eq(ask_drain("beta", false), QH_EREFUSED);
    ck_assert_int_eq(ask_drain("alpha", true), QH_OK);
    ck_assert(!directory_node(nodes(), 1)->drained);
    ck_assert_int_eq(ask_drain("beta", false), QH_OK);
}
END_TEST

START_TEST(leadership_goes_to_the_named_node_or_to_the_heir)
{
    ck_assert_int_eq(ask_transfer("beta"), QH_OK);
    ck_assert_uint_eq(transferred_to, 2);
    ck_assert_int_eq(ask_transfer(""), QH_OK);
    ck_assert_uint_eq(transferred_to, 3);
    ck_assert_int_eq(ask_transfer("alpha"), QH_EREFUSED);
    ck_assert_int_eq(ask_transfer("omega"), QH_EREFUSED);
    fixture.status.leading = false;
    ck_assert_int_eq(ask_transfer("beta"), QH_ENOTLEADER);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_cluster");
    TCase *tcase = tcase_create("handle_cluster");

    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, a_removed_node_leaves_its_name_and_never_its_raft_id);
    tcase_add_test(tcase, a_removal_that_costs_the_majority_is_refused);
    tcase_add_test(tcase,
                   a_node_with_a_stalled_disk_does_not_count_for_the_majority_after_a_removal);
    tcase_add_test(tcase, the_last_node_with_keys_is_not_removed);
    tcase_add_test(tcase, a_dead_node_is_replaced_by_one_of_its_name_and_kind);
    tcase_add_test(tcase, a_node_is_left_to_serve_clients);
    tcase_add_test(tcase, leadership_goes_to_the_named_node_or_to_the_heir);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
