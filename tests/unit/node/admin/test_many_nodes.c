/* Tests the work that grows with the nodes, in a cluster of one voter and NODES_MAX - 1 replicas.
 */
#include "hsm/formats.h"
#include "node/member/member_query.h"
#include "node/audit/blocks.h"
#include "node/jobs/formats.h"
#include "node/life/zeroize_report.h"
#include "tests/unit/fixture/admin_fixture.h"

#define NEXT_FORMAT (FORMAT_CURRENT + 1)

/* A node's client port is its id. All nodes read the next format version. */
static void put_node(struct replica_peer_status *peer, uint64_t generation)
{
    struct record_key key = record_key_node(peer->id);
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = peer->id;
    node.peer_port = node.client_port = (uint32_t)peer->id;
    node.name = node.region = node.peer_host = node.client_host = peer->name;
    node.replica = peer->standby;
    node.format = NEXT_FORMAT;
    node.abilities = formats_job_abilities();
    node.generation = generation;
    fixture_put(&key, &node.base);
}

static void setup(void)
{
    fixture_setup();
    fixture_write_format(FORMAT_CURRENT);
    fixture.status = (struct replica_status){.id = 1, .leading = true, .ready = true};
    for (unsigned id = 1; id <= NODES_MAX; id++) {
        struct replica_peer_status *peer = &fixture.status.peers[fixture.status.peer_count++];

        *peer = (struct replica_peer_status){
            .id = id, .voter = id == 1, .standby = id > 1, .format = NEXT_FORMAT};
        (void)snprintf(peer->name, sizeof peer->name, "n%u", id);
        put_node(peer, 0);
    }
}

/* Each call stands for another leader, so it does not wait for the earlier proposal. */
static void propose_format(void)
{
    struct job *job = job_find(&fixture.control, &formats_job);

    job->busy = false;
    job_run_now(job);
    ck_assert(job->busy);
}

static unsigned applied_format(void)
{
    unsigned format;

    fixture_apply();
    view_enter();
    format = formats_writable(view_directory(fixture.node.view));
    view_leave();
    return format;
}

START_TEST(the_largest_cluster_moves_to_the_next_format)
{
    (void)fixture_add_job(&formats_job);
    propose_format();
    ck_assert_uint_eq(applied_format(), NEXT_FORMAT);
}
END_TEST

START_TEST(the_format_stays_if_a_replica_has_gone_back_meanwhile)
{
    (void)fixture_add_job(&formats_job);
    fixture.status.peers[NODES_MAX - 1].format = FORMAT_CURRENT;
    propose_format();
    fixture.status.peers[NODES_MAX - 1].format = NEXT_FORMAT;
    propose_format();
    ck_assert_uint_eq(applied_format(), FORMAT_CURRENT);
}
END_TEST

START_TEST(a_round_of_questions_begins_with_the_unlocked_node_and_varies)
{
    struct member_query query;
    uint64_t asked = 0;

    fixture.answering[40] = true;
    for (unsigned round = 0; round < 200; round++) {
        member_query_init(&query, &fixture.node, false);
        ck_assert_uint_eq(query.count, NODES_MAX - 1);
        member_query_shorten(&query);
        ck_assert_uint_eq(query.count, MEMBER_QUERY_ROUND_MAX);
        ck_assert_uint_eq(query.members[0].port, 40);
        for (unsigned i = 0; i < query.count; i++) {
            asked |= UINT64_C(1) << (query.members[i].port - 1);
        }
    }
    ck_assert_int_eq(__builtin_popcountll(asked), NODES_MAX - 1);
    query.count = MEMBER_QUERY_ROUND_MAX - 1;
    member_query_shorten(&query);
    ck_assert_uint_eq(query.count, MEMBER_QUERY_ROUND_MAX - 1);
}
END_TEST

/* The voter's record is of an earlier generation, like that of a survivor or of a restored node.
 * So are those of _i replicas. One is a standby all the same, and the second is no member. */
START_TEST(an_export_needs_every_replica_except_those_that_are_left_out)
{
    static const uint8_t signature[64];
    Quadhsm__AuditRead read = {.with_members = true};
    Quadhsm__Request message = {.audit_read = &read};
    Quadhsm__AuditPage page = {.end = wire_zalloc(sizeof *page.end)};
    Quadhsm__Response response = {.audit = &page};
    struct request request = {.node = &fixture.node, .message = &message, .response = &response};

    quadhsm__audit_block__init(page.end);
    page.end->signature = wire_bytes((struct bytes){signature, sizeof signature});
    fixture.node.generation = fixture.status.generation = 2;
    for (unsigned i = 1; i < NODES_MAX - (unsigned)_i; i++) {
        put_node(&fixture.status.peers[i], 2);
    }
    fixture.status.peer_count -= _i == 2;
    view_enter();
    ck_assert_int_eq(audit_members_add(&request), QH_OK);
    view_leave();
    ck_assert_uint_eq(page.end->n_members, NODES_MAX - (unsigned)_i);
    wire_message_free(&page.end->base);
}
END_TEST

START_TEST(a_zeroize_report_has_room_for_all_nodes_and_the_backups)
{
    Quadhsm__ZeroizeReport *report = wire_zalloc(sizeof *report);

    quadhsm__zeroize_report__init(report);
    fixture.status.peer_count--;
    zeroize_report_nodes(report, &fixture.status, 9);
    view_enter();
    zeroize_report_outsiders(report, view_directory(fixture.node.view), &fixture.status);
    view_leave();
    zeroize_report_backups(report, fixture.keyring, fixture.store);
    ck_assert_uint_eq(report->n_remains, NODES_MAX + 1);
    ck_assert_ptr_nonnull(strstr(report->remains[NODES_MAX - 1], "left it out"));
    wire_message_free(&report->base);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("many_nodes");
    TCase *tcase = tcase_create("many_nodes");

    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, the_largest_cluster_moves_to_the_next_format);
    tcase_add_test(tcase, the_format_stays_if_a_replica_has_gone_back_meanwhile);
    tcase_add_test(tcase, a_round_of_questions_begins_with_the_unlocked_node_and_varies);
    tcase_add_loop_test(tcase, an_export_needs_every_replica_except_those_that_are_left_out, 0, 3);
    tcase_add_test(tcase, a_zeroize_report_has_room_for_all_nodes_and_the_backups);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
