/* Tests how votes move: the handlers change records, the repair decides, and the
 * membership follows. */
#include "hsm/formats.h"
#include "node/control/leadership.h"
#include "node/jobs/formats.h"
#include "node/jobs/membership.h"
#include "node/jobs/jobs.h"
#include "tests/unit/fixture/admin_fixture.h"

#define TICK_MS 200u
#define AFTER_S 60u

static char steps[128]; /* "+4-2": 4 was promoted, and 2 demoted */
static uint64_t unfit;
static struct lead_record records[NODES_MAX];
static uint64_t now_ms;
static struct {
    replica_changed_cb cb;
    void *data;
    bool slow; /* It ends only if it is interrupted. */
} change;

static struct replica_peer_status *peer(uint64_t id)
{
    return &fixture.status.peers[id - 1];
}

/* ---- in place of the replica ---- */

static enum qh_err begin(char sign, uint64_t id, replica_changed_cb cb, void *data)
{
    size_t length = strlen(steps);

    ck_assert(change.cb == NULL);
    if (id == fixture.status.id) {
        return QH_EREFUSED;
    }
    (void)snprintf(steps + length, sizeof steps - length, "%c%u", sign, (unsigned)id);
    change.cb = cb;
    change.data = data;
    change.slow = sign == '*';
    if (sign == '+' || sign == '-') {
        peer(id)->voter = sign == '+';
        peer(id)->standby = sign == '-';
    }
    return QH_OK;
}

#define WRAP_CHANGE(name, sign)                                                          \
    TEST_WRAPS(name);                                                                    \
    QH_RESULT __wrap_##name(struct replica *replica, uint64_t id, replica_changed_cb cb, \
                            void *data)                                                  \
    {                                                                                    \
        (void)replica;                                                                   \
        return begin(sign, id, cb, data);                                                \
    }
WRAP_CHANGE(replica_promote, '+')
WRAP_CHANGE(replica_demote, '-')

TEST_WRAPS(replica_is_fit);
bool __wrap_replica_is_fit(const struct replica *replica, uint64_t id)
{
    return id != unfit && replica_stores(replica, id);
}

TEST_WRAPS(replica_set_records);
void __wrap_replica_set_records(struct replica *replica, const struct lead_record *told,
                                unsigned count)
{
    (void)replica;
    for (unsigned i = 0; i < count; i++) {
        records[told[i].id] = told[i];
    }
}

TEST_WRAPS(replica_add);
QH_RESULT __wrap_replica_add(struct replica *replica, uint64_t id, const char *name,
                             replica_changed_cb cb, void *data)
{
    (void)replica;
    (void)name;
    return begin('*', id, cb, data);
}

TEST_WRAPS(replica_interrupt_add);
void __wrap_replica_interrupt_add(struct replica *replica)
{
    (void)replica;
    change.slow = false;
}

/* ---- the cluster ---- */

/* Each node has two letters: its region, and h, w or r for its role, or j for an hsm node that
 * joins. Names and ids count from 1. Node 1 leads, and all nodes answer. */
static void make_cluster(const char *layout)
{
    fixture.status = (struct replica_status){.id = 1, .leader = 1, .leading = true, .ready = true};
    for (size_t at = 0; at < strlen(layout); at += 3) {
        unsigned id = ++fixture.status.peer_count;
        struct record_key key = record_key_node(id);
        char role = layout[at + 1];
        Qhrec__Node node;

        *peer(id) = (struct replica_peer_status){.id = id,
                                                 .voter = role == 'h' || role == 'w',
                                                 .standby = role == 'r',
                                                 .match_index = 1,
                                                 .condition_known = true};
        (void)snprintf(peer(id)->name, sizeof peer(id)->name, "%u", id);
        qhrec__node__init(&node);
        node.raft_id = node.peer_port = node.client_port = id;
        node.name = node.peer_host = node.client_host = peer(id)->name;
        node.region = (char[]){layout[at], '\0'};
        node.witness = role == 'w';
        node.replica = role == 'r';
        node.abilities = formats_job_abilities();
        fixture_put(&key, &node.base);
        fixture.answering[id] = true;
    }
}

static void miss(uint64_t observer, uint64_t id)
{
    struct condition_members *unheard = &peer(observer)->condition.unheard;

    unheard->ids[unheard->count++] = id;
    fixture.answering[id] = fixture.answering[id] && observer != 1;
}

static void die(uint64_t id)
{
    for (unsigned observer = 1; observer <= fixture.status.peer_count; observer++) {
        miss(observer, id);
    }
}

static void tick(uint64_t step_ms)
{
    replica_changed_cb cb = change.cb;

    if (cb != NULL && !change.slow) {
        change.cb = NULL;
        cb(change.data, QH_OK);
    }
    now_ms += step_ms;
    job_tick_all(&fixture.control, now_ms);
    fixture_apply();
}

static const char *steps_after(unsigned seconds)
{
    for (unsigned i = 0; i < seconds * 1000 / TICK_MS; i++) {
        tick(TICK_MS);
    }
    return steps;
}

static enum qh_err ask_vote(const char *name, bool votes)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = votes ? QUADHSM__REQUEST__OP_NODE_PROMOTE : QUADHSM__REQUEST__OP_NODE_DEMOTE;
    message->node_promote = wire_message_new(&quadhsm__node_role__descriptor);
    message->node_promote->node = wire_string(name);
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, votes ? dispatch_handle : dispatch_handle);
}

static enum qh_err ask_repair(uint32_t after_s)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_CLUSTER_REPAIR;
    message->cluster_repair = wire_message_new(&quadhsm__cluster_repair__descriptor);
    message->cluster_repair->after_s = after_s;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err ask_prefer(const char *region)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_CLUSTER_PREFER;
    message->cluster_prefer = wire_message_new(&quadhsm__cluster_prefer__descriptor);
    message->cluster_prefer->regions = wire_zalloc(sizeof(char *));
    message->cluster_prefer->regions[message->cluster_prefer->n_regions++] = wire_string(region);
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static void make_repairing(const char *layout)
{
    make_cluster(layout);
    ck_assert_int_eq(ask_repair(AFTER_S), QH_OK);
}

static void setup(void)
{
    static char data[] = "/nonexistent";
    static const struct node_config config = {
        .node = "1", .data = data, .request_timeout_ms = 60000};

    fixture_setup();
    fixture_write_format(FORMAT_CURRENT);
    fixture.node.config = &config;
    (void)fixture_add_job(&membership_job);
    (void)fixture_add_job(&formats_job);
    (void)fixture_add_job(&repair_job);
    unfit = 0;
    steps[0] = '\0';
    change.cb = NULL;
}

/* ---- commands ---- */

static const struct {
    const char *layout, *node;
    unsigned dead;
    bool votes;
    enum qh_err err;
    const char *steps;
} commands[] = {
    {"ah ar", "2", 0, true, QH_OK, "+2"},      {"ah ar", "2", 2, true, QH_EREFUSED, ""},
    {"ah ar", "3", 0, true, QH_ENOTFOUND, ""}, {"ah ar", "1", 0, true, QH_OK, ""},
    {"ah ar", "1", 0, false, QH_EREFUSED, ""}, {"ah ah", "2", 0, false, QH_OK, "-2"},
    {"ah ah", "1", 0, false, QH_OK, ""},       {"ah aj", "1", 2, false, QH_EREFUSED, ""},
    {"ah ah ah", "3", 3, false, QH_OK, "-3"},  {"ah ah ah", "2", 3, false, QH_EREFUSED, ""},
    {"ah ah aw", "3", 0, false, QH_OK, "-3"},  {"ah ah aw aw ar", "2", 0, false, QH_EREFUSED, ""},
};

START_TEST(a_vote_moves_only_if_changes_can_go_on)
{
    make_cluster(commands[_i].layout);
    fixture.answering[commands[_i].dead] = false;
    ck_assert_int_eq(ask_vote(commands[_i].node, commands[_i].votes), commands[_i].err);
    ck_assert_str_eq(steps_after(2), commands[_i].steps);
}
END_TEST

START_TEST(the_last_voter_with_the_history_keeps_its_vote)
{
    make_cluster("ah ah ah ar");
    peer(2)->history_damaged = peer(3)->history_damaged = peer(4)->history_damaged = true;
    ck_assert_int_eq(ask_vote("4", true), QH_EREFUSED);
    ck_assert_int_eq(ask_vote("1", false), QH_EREFUSED);
    peer(2)->history_damaged = false;
    peer(3)->refuses_leader = true;
    ck_assert_int_eq(ask_vote("2", false), QH_EREFUSED); /* 3 would be needed for a majority. */
    peer(3)->refuses_leader = false;
    ck_assert_int_eq(ask_vote("2", false), QH_OK);
}
END_TEST

START_TEST(the_last_place_for_a_voter_is_given_once)
{
    _Static_assert(VOTERS_MAX == 16, "the layout has one voter less");
    make_cluster("ah ah ah ah ah ah ah ah ah ah ah ah ah ah ah ar ar");
    ck_assert_int_eq(ask_vote("16", true), QH_OK);
    ck_assert_int_eq(ask_vote("17", true), QH_ELIMIT);
    for (int replica = 0; replica <= 1; replica++) {
        Quadhsm__Request *message = fixture_message(0);

        message->op_case = QUADHSM__REQUEST__OP_TOKEN_CREATE;
        message->token_create = wire_message_new(&quadhsm__token_create__descriptor);
        message->token_create->replica = replica;
        ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle),
                         replica ? QH_OK : QH_ELIMIT);
    }
}
END_TEST

START_TEST(a_second_demotion_counts_the_first_before_its_vote_is_gone)
{
    make_cluster("ah ah ah ah ah");
    die(5);
    ck_assert_int_eq(ask_vote("2", false), QH_OK);
    ck_assert_int_eq(ask_vote("3", false), QH_OK);
    ck_assert_int_eq(ask_vote("4", false), QH_EREFUSED);
}
END_TEST

START_TEST(an_older_format_refuses_every_command)
{
    make_cluster("ah ah ar");
    fixture_write_format(formats_version(FEATURE_REPLICAS) - 1);
    ck_assert_int_eq(ask_vote("2", false), QH_EUNSUPPORTED);
    ck_assert_int_eq(ask_repair(AFTER_S), QH_EUNSUPPORTED);
    ck_assert_int_eq(ask_prefer("a"), QH_EUNSUPPORTED);
}
END_TEST

/* ---- repair ---- */

START_TEST(a_dead_voter_is_replaced_after_the_set_time_from_its_region)
{
    make_repairing("ah bh ch ar br");
    die(2);
    ck_assert_str_eq(steps_after(AFTER_S - 2), "");
    ck_assert_str_eq(steps_after(4), "-2+5");
    ck_assert_str_eq(steps_after(3 * AFTER_S), "-2+5");
}
END_TEST

START_TEST(an_answer_restarts_the_time)
{
    make_repairing("ah bh ch br");
    die(2);
    (void)steps_after(AFTER_S - 2);
    fixture.answering[2] = true;
    tick(TICK_MS);
    fixture.answering[2] = false;
    ck_assert_str_eq(steps_after(AFTER_S - 2), "");
}
END_TEST

START_TEST(a_pause_of_the_leader_is_no_silence_of_a_voter)
{
    make_repairing("ah bh ch br");
    die(2);
    tick(UINT64_C(2000) * AFTER_S);
    ck_assert_str_eq(steps_after(2), "");
}
END_TEST

START_TEST(a_new_leader_counts_the_time_under_the_old_one_and_not_the_time_without)
{
    make_repairing("ah bh ch br");
    die(2);
    fixture.status.leading = fixture.status.ready = false;
    fixture.status.leader = _i == 0 ? 3 : 0;
    (void)steps_after(AFTER_S + 1);
    fixture.status.leading = fixture.status.ready = true;
    ck_assert_str_eq(steps_after(2), _i == 0 ? "-2+4" : "");
}
END_TEST

START_TEST(a_cut_link_is_no_death_and_a_stalled_disk_is_one)
{
    make_repairing("ah bh ch br");
    miss(1, 2);
    ck_assert_str_eq(steps_after(2 * AFTER_S), "");
    fixture.answering[2] = true;
    peer(2)->condition.disk_wait_ms = 1000;
    ck_assert_str_eq(steps_after(AFTER_S + 2), "-2+4");
}
END_TEST

START_TEST(only_a_sound_replica_gets_the_vote)
{
    make_repairing("ah bh ch br");
    die(2);
    fixture.answering[4] = _i != 0;
    unfit = _i == 1 ? 4 : 0;
    peer(4)->match_index = _i != 2;
    ck_assert_str_eq(steps_after(2 * AFTER_S), "");
}
END_TEST

START_TEST(nothing_moves_without_a_majority)
{
    make_repairing("ah bh ch br cr");
    die(2);
    die(3);
    ck_assert_str_eq(steps_after(2 * AFTER_S), "");
}
END_TEST

START_TEST(a_lost_region_is_replaced_one_vote_at_a_time)
{
    make_repairing("ah ah bh bh cw dr er");
    die(3);
    (void)steps_after(1);
    die(4);
    ck_assert_str_eq(steps_after(AFTER_S + 4), "-3+6-4+7");
}
END_TEST

START_TEST(a_replica_that_dies_before_its_promotion_is_replaced_too)
{
    make_repairing("ah bh ch br dr");
    die(2);
    while (!node_kind_votes(directory_node(view_directory(fixture.node.view), 4)->kind)) {
        tick(TICK_MS);
    }
    die(4);
    ck_assert_str_eq(steps_after(AFTER_S + 2), "-2+5");
}
END_TEST

START_TEST(a_promotion_that_never_ends_does_not_count_against_the_majority)
{
    make_repairing("ah bh cw dr br dr");
    ck_assert_int_eq(ask_vote("4", true), QH_OK);
    die(4);
    die(2);
    ck_assert_str_eq(steps_after(AFTER_S + 4), "-2+5+6");
    ck_assert(!node_kind_votes(directory_node(view_directory(fixture.node.view), 4)->kind));
}
END_TEST

START_TEST(a_slow_join_does_not_hold_up_a_repair)
{
    make_repairing("ah bh ch br dj");
    die(2);
    ck_assert_int_eq(strncmp(steps_after(AFTER_S + 4), "*5-2+4", 6), 0);
    ck_assert(peer(2)->standby);
}
END_TEST

START_TEST(votes_spread_after_the_set_time)
{
    make_repairing("ah ah ah br cr dr");
    ck_assert_str_eq(steps_after(AFTER_S - 2), "");
    ck_assert_str_eq(steps_after(4), "+4-2");
    ck_assert_str_eq(steps_after(4 * AFTER_S), "+4-2+5-3");
}
END_TEST

START_TEST(a_voter_that_answers_keeps_its_vote_if_its_successor_dies)
{
    make_repairing("ah ah ah br");
    while (!node_kind_votes(directory_node(view_directory(fixture.node.view), 4)->kind)) {
        tick(TICK_MS);
    }
    die(4);
    ck_assert_str_eq(steps_after(AFTER_S + 2), "");
    ck_assert(node_kind_votes(directory_node(view_directory(fixture.node.view), 2)->kind));
    ck_assert(!node_kind_votes(directory_node(view_directory(fixture.node.view), 4)->kind));
}
END_TEST

/* ---- the leader ---- */

START_TEST(the_replica_learns_the_preferred_regions_and_who_should_vote)
{
    make_cluster("ah bh br");
    ck_assert_int_eq(ask_prefer("d"), QH_ENOTFOUND);
    ck_assert_int_eq(ask_prefer("b"), QH_OK);
    ck_assert_int_eq(ask_vote("1", false), QH_OK);
    view_enter();
    leadership_follow(NULL, view_directory(fixture.node.view));
    view_leave();
    ck_assert(records[1].region == 1 && records[2].region == 0 && records[3].region == 0);
    ck_assert(!records[1].votes && records[2].votes && !records[3].votes);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("votes");
    TCase *tcase = tcase_create("votes");

    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_loop_test(tcase, a_vote_moves_only_if_changes_can_go_on, 0,
                        sizeof commands / sizeof commands[0]);
    tcase_add_test(tcase, the_last_voter_with_the_history_keeps_its_vote);
    tcase_add_test(tcase, the_last_place_for_a_voter_is_given_once);
    tcase_add_test(tcase, a_second_demotion_counts_the_first_before_its_vote_is_gone);
    tcase_add_test(tcase, an_older_format_refuses_every_command);
    tcase_add_test(tcase, a_dead_voter_is_replaced_after_the_set_time_from_its_region);
    tcase_add_test(tcase, an_answer_restarts_the_time);
    tcase_add_test(tcase, a_pause_of_the_leader_is_no_silence_of_a_voter);
    tcase_add_loop_test(
        tcase, a_new_leader_counts_the_time_under_the_old_one_and_not_the_time_without, 0, 2);
    tcase_add_test(tcase, a_cut_link_is_no_death_and_a_stalled_disk_is_one);
    tcase_add_loop_test(tcase, only_a_sound_replica_gets_the_vote, 0, 3);
    tcase_add_test(tcase, nothing_moves_without_a_majority);
    tcase_add_test(tcase, a_lost_region_is_replaced_one_vote_at_a_time);
    tcase_add_test(tcase, a_replica_that_dies_before_its_promotion_is_replaced_too);
    tcase_add_test(tcase, a_promotion_that_never_ends_does_not_count_against_the_majority);
    tcase_add_test(tcase, a_slow_join_does_not_hold_up_a_repair);
    tcase_add_test(tcase, votes_spread_after_the_set_time);
    tcase_add_test(tcase, a_voter_that_answers_keeps_its_vote_if_its_successor_dies);
    tcase_add_test(tcase, the_replica_learns_the_preferred_regions_and_who_should_vote);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
