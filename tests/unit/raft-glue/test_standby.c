/* Tests standbys, pins and proofs with real replicas. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/folder.h"
#include "raft-glue/net/proof.h"
#include "tests/lib/certs.h"
#include "tests/lib/test.h"
#include "tests/unit/raft-glue/replicas.h"

static uint64_t far_id; /* the server that seems far away; 0: none */

TEST_WRAPS(transport_peer_distance_ms);
unsigned __wrap_transport_peer_distance_ms(const struct transport *transport, uint64_t id)
{
    (void)transport;
    return id == far_id ? DISTANCE_MAX_MS : 0;
}

static bool is_linked(unsigned from, unsigned to)
{
    return transport_connected(replicas[from]->transport, TRANSPORT_RAFT, members[to].id);
}

static void add_two_standbys(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        if (i <= BETA) {
            ck_assert_int_eq(replica_bootstrap(dirs[i], members, 2), QH_OK);
        }
        start(i);
    }
    (void)give_role(GAMMA, ROLE_STANDBY);
    (void)give_role(DELTA, ROLE_STANDBY);
    put(DELTA, 'a');
    WAIT(has_record(GAMMA, 'a') && !replica_lag(replicas[DELTA]).behind);
    WAIT(!is_linked(GAMMA, DELTA) && !is_linked(DELTA, GAMMA));
    ck_assert(view(replicas[DELTA], GAMMA).unlinked);
    ck_assert(!view(replicas[DELTA], DELTA).unlinked && !view(replicas[DELTA], ALPHA).unlinked);
    ck_assert(!view(replicas[ALPHA], GAMMA).unlinked && !view(replicas[ALPHA], GAMMA).voter);
}

static void refuse_wrong_changes(void)
{
    struct replica *leader = give_role(DELTA, ROLE_STANDBY);
    uint64_t standby = members[DELTA].id;

    ck_assert_int_eq(replica_add(leader, standby, "delta", NULL, NULL), QH_EEXIST);
    ck_assert_int_eq(replica_add_standby(leader, standby, "delta", NULL, NULL), QH_EEXIST);
    ck_assert_int_eq(replica_add_standby(leader, members[BETA].id, "beta", NULL, NULL), QH_EEXIST);
    ck_assert_int_eq(replica_demote(leader, standby, NULL, NULL), QH_EEXIST);
    ck_assert_int_eq(replica_promote(leader, members[BETA].id, NULL, NULL), QH_EEXIST);
    ck_assert_int_eq(replica_promote(leader, 0, NULL, NULL), QH_ENOTFOUND);
    ck_assert_int_eq(replica_transfer(leader, standby), QH_EINVAL);
    ck_assert_int_eq(replica_promote(replicas[GAMMA], standby, NULL, NULL), QH_ENOTLEADER);
}

static void tick_all(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        replica_lead_step(replicas[i], uv_now(&loop));
    }
}

static void keep_far_standbys_out_of_time_outs(void)
{
    unsigned near_ms = replica_timing(REPLICA_REGION).lead.election_ms;

    far_id = members[DELTA].id;
    tick_all();
    ck_assert_uint_eq(replicas[ALPHA]->raft.election_timeout, near_ms);
    /* The last report of the leader says that it is near to the other voter. */
    far_id = members[ALPHA].id;
    tick_all();
    ck_assert_uint_gt(replicas[DELTA]->raft.election_timeout, near_ms);
    ck_assert_uint_gt(replica_leader_doubt_ms(replicas[DELTA]),
                      2 * near_ms + DISTANCE_FARTHEST_MS(0));
}

static void relay_faults(void)
{
    struct replica *gamma = replicas[GAMMA], *delta = replicas[DELTA];
    const struct secret *key = gamma->guard.key;
    uint64_t id = members[GAMMA].id;

    WAIT(replica_hears_unlocked(delta, id) && view(delta, GAMMA).clock_known &&
         llabs(view(delta, GAMMA).clock_ms) < 1000);
    ck_assert(view(delta, GAMMA).connected && !view(delta, GAMMA).ended);
    ck_assert_uint_eq(view(delta, GAMMA).format, IDENTITY_FORMAT_MANY_NODES);
    gamma->guard.key = NULL;
    WAIT(gamma->difference.due_index == 0); /* A later digest would clear the mark. */
    gamma->difference.marked = true;
    gamma->compact.done = 7;
    replica_set_unresolved(gamma, &(struct condition_members){.count = NODES_MAX});
    replica_tell_ended(gamma);
    WAIT(view(delta, GAMMA).ended && replica_hears(delta, id));
    ck_assert(!replica_hears_unlocked(delta, id) && view(delta, GAMMA).history_damaged);
    ck_assert_uint_eq(view(delta, GAMMA).compacted, 7);
    ck_assert_uint_eq(view(delta, GAMMA).condition.unresolved.count, NODES_MAX);
    gamma->guard.key = key;
    gamma->difference.marked = false;
    gamma->report_due_ms = 0;
    WAIT(replica_hears_unlocked(delta, id));
    WAIT(replica_reports_find(replicas[ALPHA], id) != NULL &&
         replica_hears_serving(replicas[ALPHA], id));
    ((struct peer_report *)(uintptr_t)replica_reports_find(replicas[ALPHA], id))
        ->says.condition.catching_up = true;
    ck_assert(!replica_hears_serving(replicas[ALPHA], id));
}

/* Returns true if alpha relays nothing when it gets the next report of gamma. */
static bool repeats_no_row(void)
{
    const struct peer_report *report = replica_reports_find(replicas[ALPHA], members[GAMMA].id);
    uint64_t version = replicas[ALPHA]->relay.version, asked_ms = uv_now(&loop);

    replicas[GAMMA]->report_due_ms = 0;
    WAIT(report == NULL || report->received_ms > asked_ms);
    replica_relay_send(replicas[ALPHA], false);
    return report != NULL && replicas[ALPHA]->relay.version == version;
}

/* A question about a revision that does not exist must not make later changes cause reports. */
static void relay_confirmation(void)
{
    struct replica *delta = replicas[DELTA];
    uint64_t revision;

    put(DELTA, 'c');
    revision = store_revision(replica_store(delta));
    ck_assert_uint_eq(view(delta, GAMMA).confirmed, 0);
    replica_ask_confirmation(delta, UINT64_MAX);
    WAIT(view(delta, GAMMA).confirmed == revision && view(delta, BETA).confirmed == revision);
    ck_assert(has_record(GAMMA, 'c') && has_record(BETA, 'c'));
    put(DELTA, 'd');
    WAIT(has_record(GAMMA, 'd'));
    tick_all();
    ck_assert_uint_eq(replicas[GAMMA]->confirmed, revision);
}

static void believe_no_witness(void)
{
    struct replica *delta = replicas[DELTA];

    for (unsigned i = 0; i < delta->node_count; i++) {
        delta->nodes[i].kind = NODE_KIND_WITNESS;
    }
    replica_relay_tick(delta, uv_now(&loop));
    ck_assert(!replica_hears(delta, members[GAMMA].id) && !view(delta, GAMMA).ended);
    for (unsigned i = 0; i < NODES; i++) {
        introduce(DELTA, i);
    }
    WAIT(replica_hears(delta, members[GAMMA].id));
}

static void on_stopped(void *data)
{
    (void)data;
}

static void relay_silence(void)
{
    struct replica *delta = replicas[DELTA];
    uint64_t id = members[GAMMA].id;

    (void)uv_timer_stop(&replicas[GAMMA]->tick);
    WAIT(!replica_hears(delta, id) && view(delta, GAMMA).connected);
    (void)uv_timer_again(&replicas[GAMMA]->tick);
    WAIT(replica_hears(delta, id));
    replica_stop(replicas[ALPHA], on_stopped, NULL);
    replica_stop(replicas[BETA], on_stopped, NULL);
    WAIT(!replica_hears(delta, id) && !view(delta, GAMMA).connected);
}

static void relay_run(void)
{
    uint8_t head[9] = {[8] = NODES_MAX};
    struct bytes frame = {head, sizeof head};

    add_two_standbys();
    relay_confirmation();
    relay_faults();
    WAIT(repeats_no_row());
    believe_no_witness();
    relay_silence();
    ck_assert_int_eq(replica_relay_receive(replicas[DELTA], 1, frame), QH_OK);
    head[8]++;
    ck_assert_int_eq(replica_relay_receive(replicas[DELTA], 1, frame), QH_EMALFORMED);
}

START_TEST(a_standby_learns_of_another_from_the_voters)
{
    run(relay_run);
}
END_TEST

static void ask_for_transfer(void)
{
    struct replica *leader, *heir;
    struct bytes_writer writer;
    uint8_t frame[9];

    add_two_standbys();
    leader = find_leader();
    heir = replicas[leader == replicas[ALPHA] ? BETA : ALPHA];
    WAIT(replica_may_take_over(leader, heir->raft.id));
    for (unsigned i = 0; i < leader->node_count; i++) {
        if (strcmp(leader->nodes[i].name, names[GAMMA]) == 0) {
            leader->nodes[i].kind = NODE_KIND_WITNESS;
        }
    }
    bytes_writer_init(&writer, frame, sizeof frame);
    bytes_write_u8(&writer, RPC_TRANSFER);
    bytes_write_u64(&writer, heir->raft.id);
    ck_assert_int_eq(replica_net_callbacks(leader).frame(leader, TRANSPORT_RPC, members[GAMMA].id,
                                                         names[GAMMA],
                                                         (struct bytes){frame, sizeof frame}),
                     QH_OK);
    ck_assert_uint_eq(leader->lead.wish, 0);
    UNTIL(heir->raft.state == RAFT_LEADER,
          (void)!replica_ask_transfer(replicas[DELTA], leader->raft.id, heir->raft.id));
}

START_TEST(a_standby_moves_the_leadership_and_a_witness_does_not)
{
    run(ask_for_transfer);
}
END_TEST

static void first_run(void)
{
    add_two_standbys();
    refuse_wrong_changes();
    keep_far_standbys_out_of_time_outs();
}

static void on_interrupted(void *data, enum qh_err status)
{
    *(enum qh_err *)data = status;
}

static enum qh_err promote_and_interrupt(unsigned i)
{
    struct replica *leader = give_role(i, ROLE_STANDBY);
    enum qh_err status = QH_EBUSY;

    ck_assert_int_eq(replica_promote(leader, members[i].id, on_interrupted, &status), QH_OK);
    replica_interrupt_add(leader);
    WAIT(status != QH_EBUSY);
    return status;
}

/* Delta is down while gamma becomes the only voter, and then knows its leader as a standby. */
static void second_run(void)
{
    struct replica *leader;

    for (unsigned i = 0; i < DELTA; i++) {
        start(i);
    }
    ck_assert_int_eq(promote_and_interrupt(DELTA), QH_ECANCELED);
    /* With three voters, an election could withdraw a change, and R10 would end the process. */
    (void)give_role(ALPHA, ROLE_STANDBY);
    (void)give_role(GAMMA, ROLE_VOTER);
    leader = give_role(BETA, ROLE_STANDBY);
    ck_assert_ptr_eq(leader, replicas[GAMMA]);
    ck_assert_int_eq(replica_demote(leader, members[GAMMA].id, NULL, NULL), QH_EREFUSED);
    put(ALPHA, 'b');
    (void)give_role(BETA, ROLE_NONE);
    start(DELTA);
    ck_assert(has_role(replicas[DELTA], GAMMA, ROLE_STANDBY));
    put(DELTA, 'c');
    ck_assert(has_record(DELTA, 'b') && !replicas[DELTA]->difference.marked);
    WAIT(!is_linked(DELTA, ALPHA) && !is_linked(ALPHA, DELTA));
}

static void run_alone(void)
{
    start(DELTA);
    ck_assert(has_record(DELTA, 'c'));
    ck_assert(!replica_lag(replicas[DELTA]).behind);
    ck_assert(has_role(replicas[DELTA], DELTA, ROLE_STANDBY));
}

static void recover(void)
{
    uint64_t generation;

    ck_assert_int_eq(replica_recover(dirs[DELTA], &members[DELTA], 1, 0, &generation), QH_OK);
    start(DELTA);
    put(DELTA, 'd');
    ck_assert(has_record(DELTA, 'a') && has_record(DELTA, 'c'));
    ck_assert(has_role(replicas[DELTA], DELTA, ROLE_VOTER));
}

START_TEST(standbys_follow_change_roles_and_survive_the_voters)
{
    run(first_run);
    run(second_run);
    run(run_alone);
    run(recover);
}
END_TEST

/* Two snapshots, and then more log than a third one may wait for. A node postpones that snapshot
 * like this while it is not the first of the voters. */
static void postpone_snapshot(void)
{
    static const uint8_t large[STORE_VALUE_SIZE_MAX];
    struct fsm *fsm;

    ck_assert_int_eq(replica_bootstrap(dirs[ALPHA], members, 1), QH_OK);
    start(ALPHA);
    fsm = &replicas[ALPHA]->fsm;
    raft_set_snapshot_threshold(fsm->raft, 1);
    fsm->entries_max = 1;
    UNTIL(fsm->snapshots_taken >= 2, put(ALPHA, 'a'));
    fsm->entries_max = FSM_SNAPSHOT_ENTRIES_MAX;
    fsm->bytes_min = FSM_SNAPSHOT_BYTES_MAX;
    WAIT(fsm->view == NULL);
    while (fsm->bytes_since <= 3 * (uint64_t)FSM_SNAPSHOT_BYTES_MIN) {
        put_value(ALPHA, 'b', (struct bytes){large, sizeof large});
    }
    put(ALPHA, 'c');
}

static void recover_and_take_snapshot(void)
{
    uint64_t generation;

    ck_assert_int_eq(replica_recover(dirs[ALPHA], members, 1, 0, &generation), QH_OK);
    start(ALPHA);
    WAIT(replicas[ALPHA]->fsm.snapshots_taken > 0 && replicas[ALPHA]->fsm.view == NULL);
}

static void restart_and_grow(void)
{
    start(ALPHA);
    start(BETA);
    (void)give_role(BETA, ROLE_STANDBY);
    WAIT(has_record(BETA, 'c'));
}

START_TEST(r27_a_survivor_whose_snapshot_is_due_starts_again_and_takes_members)
{
    run(postpone_snapshot);
    run(recover_and_take_snapshot);
    run(restart_and_grow);
}
END_TEST

/* A port that refuses connections for as long as this process runs. */
static uint16_t reserve_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

/* Add standbys that are down until the leader refuses one, which keeps its address. */
static unsigned add_until_full(struct replica *leader)
{
    struct replica_node node = {.host = "127.0.0.1", .port = reserve_port()};
    enum qh_err err = QH_OK;

    while (err == QH_OK) {
        unsigned id = leader->raft.configuration.n;

        (void)snprintf(node.name, sizeof node.name, "%0*u", (int)NODE_NAME_LENGTH_MAX, id);
        ck_assert_int_eq(replica_set_address(leader, &node), QH_OK);
        err = replica_add_standby(leader, id, node.name, on_changed, NULL);
        busy = err == QH_OK;
        UNTIL(!busy, reconfigure_tick(&leader->change, uv_now(&loop)));
    }
    ck_assert_int_eq(err, QH_ELIMIT);
    return leader->raft.configuration.n;
}

/* Gamma and delta get the full membership in a snapshot. */
static void fill_cluster(void)
{
    struct replica *leader;

    ck_assert_int_eq(replica_bootstrap(dirs[ALPHA], members, 1), QH_OK);
    start(ALPHA);
    leader = replicas[ALPHA];
    for (unsigned i = GAMMA; i <= DELTA; i++) {
        struct replica_node node = {.host = "127.0.0.1", .port = reserve_port()};

        memcpy(node.name, members[i].name, sizeof node.name);
        ck_assert_int_eq(replica_set_address(leader, &node), QH_OK);
        (void)give_role(i, ROLE_STANDBY);
    }
    ck_assert_uint_eq(add_until_full(leader), RELEASED_NODES_MAX);
    replica_set_format(leader, IDENTITY_FORMAT_MANY_NODES);
    ck_assert_uint_eq(add_until_full(leader), NODES_MAX);
    put(ALPHA, 'a');
    fsm_compact(&leader->fsm);
    UNTIL(leader->fsm.compaction == FSM_COMPACT_NONE, propose_pad(leader->propose, 0));
    start(GAMMA);
    start(DELTA);
    WAIT(has_record(GAMMA, 'a') && has_record(DELTA, 'a') && leader->guard.shared.copies == NULL);
    WAIT(replica_hears(replicas[DELTA], members[GAMMA].id) &&
         view(replicas[DELTA], ALPHA).condition.unheard.count == NODES_MAX - 3);
    ck_assert(!replica_hears(replicas[DELTA], NODES_MAX - 1));
}

static void open_full_cluster(void)
{
    start(ALPHA);
    start(DELTA);
    ck_assert_uint_gt(replicas[DELTA]->raft.log.snapshot.last_index, 0);
    ck_assert_uint_eq(replicas[DELTA]->raft.configuration.n, NODES_MAX);
    put(DELTA, 'b');
}

START_TEST(a_cluster_has_64_members_with_long_names_from_format_9_on)
{
    run(fill_cluster);
    run(open_full_cluster);
}
END_TEST

/* ---- pins and proofs ---- */

static bool trusts(unsigned i, unsigned peer)
{
    return !replica_pins_is_keyless(replicas[i], TRANSPORT_RAFT, members[peer].id) &&
           !replica_pins_is_keyless(replicas[i], TRANSPORT_RPC, members[peer].id);
}

static bool is_present(unsigned i, unsigned peer)
{
    return transport_heard_ms(replicas[i]->transport, TRANSPORT_RAFT, members[peer].id) != 0 &&
           transport_heard_ms(replicas[i]->transport, TRANSPORT_RPC, members[peer].id) != 0;
}

static void learn_pins_on_open_connections(void)
{
    peer_format = PROOF_FORMAT;
    add_two_standbys();
    for (unsigned i = 0; i < NODES; i++) {
        tell_pins(i);
    }
    put(GAMMA, 'b');
    put(BETA, 'c');
}

static void start_locked(void)
{
    peer_format = PROOF_FORMAT;
    locked[ALPHA] = locked[BETA] = true;
    start(ALPHA);
    start(BETA);
    WAIT(is_present(ALPHA, BETA) && is_present(BETA, ALPHA) &&
         replicas[ALPHA]->guard.role.leader != 0);
    ck_assert(!trusts(ALPHA, BETA) && !trusts(BETA, ALPHA));
    unlock(BETA);
    WAIT(trusts(ALPHA, BETA)); /* A locked node checks the proof. */
    ck_assert(!trusts(BETA, ALPHA));
    put(BETA, 'd');
    WAIT(has_record(ALPHA, 'd'));
    unlock(ALPHA);
    put(ALPHA, 'e');
}

static void start_with_another_key(void)
{
    struct pins forged = {0};

    peer_format = PROOF_FORMAT;
    start(ALPHA);
    start(BETA);
    certs_make_node(base_dir, names[GAMMA]);
    start(GAMMA);
    pins_add(&forged, members[GAMMA].id, transport_peer_pin(replicas[GAMMA]->transport, 0));
    replica_set_pins(replicas[ALPHA], &forged); /* The first pin stays. */
    put(BETA, 'f');
    WAIT(transport_counters(replicas[ALPHA]->transport)->refused > 4 * TRANSPORT_CHANNELS);
    ck_assert(!is_present(ALPHA, GAMMA) && !is_present(BETA, GAMMA) && !has_record(GAMMA, 'f'));
}

START_TEST(peers_are_known_by_their_keys_and_trusted_after_their_proofs)
{
    run(learn_pins_on_open_connections);
    run(start_locked);
    run(start_with_another_key);
}
END_TEST

static void close_a_wrong_key(void)
{
    static const uint8_t other[FINGERPRINT_SIZE] = {1};
    struct pins pins = {0};

    add_two_standbys();
    WAIT(is_present(ALPHA, GAMMA));
    pins_add(&pins, members[GAMMA].id, other);
    replica_set_pins(replicas[ALPHA], &pins);
    WAIT(!is_present(ALPHA, GAMMA) && !is_linked(ALPHA, GAMMA));
}

START_TEST(a_new_pin_closes_a_connection_with_another_key)
{
    struct pins pins;
    struct buffer file;

    run(close_a_wrong_key);
    ck_assert_int_eq(pins_load(dirs[ALPHA], members[ALPHA].id, &pins), QH_OK);
    ck_assert_uint_eq(pins.count, 1);
    ck_assert_int_eq(pins_load(dirs[ALPHA], members[BETA].id, &pins), QH_ECORRUPT);
    ck_assert_int_eq(folder_read(dirs[ALPHA], PINS_FILE, 4096, &file), QH_OK);
    for (size_t size = 0; size < file.size; size += 8) {
        ck_assert_int_eq(folder_replace(dirs[ALPHA], PINS_FILE, (struct bytes){file.base, size}),
                         QH_OK);
        ck_assert_int_eq(pins_load(dirs[ALPHA], members[ALPHA].id, &pins), QH_ECORRUPT);
    }
    buffer_free(&file);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("standby");
    TCase *tcase = tcase_create("standby");

    tcase_set_timeout(tcase, 2.0 * PATIENCE_MS / 1000);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, standbys_follow_change_roles_and_survive_the_voters);
    tcase_add_test(tcase, a_cluster_has_64_members_with_long_names_from_format_9_on);
    tcase_add_test(tcase, a_standby_learns_of_another_from_the_voters);
    tcase_add_test(tcase, a_standby_moves_the_leadership_and_a_witness_does_not);
    tcase_add_test(tcase, r27_a_survivor_whose_snapshot_is_due_starts_again_and_takes_members);
    tcase_add_test(tcase, peers_are_known_by_their_keys_and_trusted_after_their_proofs);
    tcase_add_test(tcase, a_new_pin_closes_a_connection_with_another_key);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
