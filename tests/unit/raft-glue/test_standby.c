/* Tests standbys with real replicas on one loop, real files and TLS on loopback. A replica cannot
 * be freed, so each run of the cluster is a child process, whose end is a crash of all nodes. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/folder.h"
#include "raft-glue/net/proof.h"
#include "raft-glue/replica_private.h"
#include "store/txn.h"
#include "tests/lib/certs.h"
#include "tests/lib/driver.h"
#include "tests/lib/test.h"

#define FORMAT 2u /* the first version with MACs */
#define KEY_SIZE 32u
#define PATH_ROOM 256u
#define PATIENCE_MS 60000u

/* Alpha and beta found the cluster. */
enum { ALPHA, BETA, GAMMA, DELTA, NODES };
enum role { ROLE_NONE, ROLE_STANDBY, ROLE_VOTER };

static const char *const names[NODES] = {"alpha", "beta", "gamma", "delta"};
static char base_dir[128];
static char dirs[NODES][PATH_ROOM];
static struct replica_member members[NODES];
static struct replica *replicas[NODES];
static uv_loop_t loop;
static uint64_t far_id; /* the server that seems far away; 0: none */
static unsigned peer_format = IDENTITY_FORMAT_MANY_NODES;
static bool locked[NODES]; /* The node starts without the key. */
static bool busy;          /* a change or a proposal waits for its callback */

TEST_WRAPS(transport_peer_distance_ms);
unsigned __wrap_transport_peer_distance_ms(const struct transport *transport, uint64_t id)
{
    (void)transport;
    return id == far_id ? DISTANCE_MAX_MS : 0;
}

static void turn(uint64_t begin_ms, const char *condition)
{
    ck_assert_msg(uv_now(&loop) < begin_ms + PATIENCE_MS, "never true: %s", condition);
    (void)uv_run(&loop, UV_RUN_ONCE);
}

/* Run the loop until @condition is true, and do @step before each turn. */
#define UNTIL(condition, step)                               \
    for (uint64_t begin_ms = uv_now(&loop); !(condition);) { \
        step;                                                \
        turn(begin_ms, #condition);                          \
    }
#define WAIT(condition) UNTIL(condition, (void)0)

static void on_log(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static void setup(void)
{
    static const uint8_t cluster[16] = "0123456789abcde";

    log_set_sink(on_log, NULL);
    test_make_dir(base_dir, sizeof base_dir);
    certs_make_ca(base_dir);
    for (unsigned i = 0; i < NODES; i++) {
        certs_make_node(base_dir, names[i]);
        (void)snprintf(dirs[i], PATH_ROOM, "%s/%s", base_dir, names[i]);
        (void)snprintf(members[i].name, sizeof members[i].name, "%s", names[i]);
        ck_assert_int_eq(replica_create(dirs[i], cluster, names[i], &members[i].id), QH_OK);
    }
}

static void teardown(void)
{
    test_remove_dir(base_dir);
}

static void run(void (*body)(void))
{
    pid_t pid = driver_fork();
    int status = -1;

    if (pid == 0) {
        (void)signal(SIGPIPE, SIG_IGN);
        ck_assert_int_eq(uv_loop_init(&loop), 0);
        body();
        _exit(0);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}

static void introduce(unsigned from, unsigned to)
{
    struct replica_node node = replicas[to]->self;

    node.port = transport_port(replicas[to]->transport);
    ck_assert_int_eq(replica_set_address(replicas[from], &node), QH_OK);
}

static void unlock(unsigned i)
{
    struct secret *key;

    ck_assert_int_eq(secret_new(KEY_SIZE, &key), QH_OK);
    replica_set_key(replicas[i], key);
}

static void start(unsigned i)
{
    char ca[PATH_ROOM], certificate[PATH_ROOM], private_key[PATH_ROOM];
    struct replica_config config = {.dir = dirs[i],
                                    .self = {.host = "127.0.0.1"},
                                    .tls = {.ca_file = ca,
                                            .cert_file = certificate,
                                            .key_file = private_key,
                                            .format = peer_format},
                                    .mac_format = FORMAT};

    certs_path(ca, PATH_ROOM, base_dir, "ca", "crt");
    certs_path(certificate, PATH_ROOM, base_dir, names[i], "crt");
    certs_path(private_key, PATH_ROOM, base_dir, names[i], "key");
    memcpy(config.self.name, members[i].name, sizeof config.self.name);
    ck_assert_int_eq(replica_start(&loop, &config, (struct replica_callbacks){0}, &replicas[i]),
                     QH_OK);
    ck_assert_int_eq(replica_set_format(replicas[i], FORMAT), QH_OK);
    if (!locked[i]) {
        unlock(i);
    }
    for (unsigned k = 0; k < NODES; k++) {
        if (replicas[k] != NULL) {
            introduce(i, k);
            introduce(k, i);
        }
    }
}

static struct replica *find_leader(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        if (replicas[i] != NULL && guard_leader_ready(&replicas[i]->guard)) {
            return replicas[i];
        }
    }
    return NULL;
}

/* What @replica reports about the node @i; all zeros if that node is no member. */
static struct replica_peer_status view(const struct replica *replica, unsigned i)
{
    struct replica_status status;

    replica_status(replica, &status);
    for (unsigned k = 0; k < status.peer_count; k++) {
        if (status.peers[k].id == members[i].id) {
            return status.peers[k];
        }
    }
    return (struct replica_peer_status){0};
}

static bool has_role(const struct replica *replica, unsigned i, enum role role)
{
    struct replica_peer_status peer = view(replica, i);

    return role == ROLE_NONE ? peer.id == 0 : role == ROLE_VOTER ? peer.voter : peer.standby;
}

static void on_changed(void *data, enum qh_err status)
{
    (void)data;
    ck_assert_msg(status == QH_OK || status == QH_ENOTLEADER || status == QH_EUNKNOWN ||
                      status == QH_ETIMEOUT,
                  "%s", err_name(status));
    busy = false;
}

/* Like the node, the test repeats a change at whichever node leads. */
static void submit_change(unsigned i, enum role role)
{
    struct replica *leader = find_leader();
    uint64_t id = members[i].id;
    enum qh_err err;

    if (busy || leader == NULL || has_role(leader, i, role)) {
        return;
    }
    if (role == ROLE_NONE) {
        err = replica_remove(leader, id, on_changed, NULL);
    } else if (role == ROLE_VOTER) {
        err = replica_promote(leader, id, on_changed, NULL);
    } else if (has_role(leader, i, ROLE_VOTER)) {
        err = replica_demote(leader, id, on_changed, NULL);
    } else {
        err = replica_add_standby(leader, id, names[i], on_changed, NULL);
    }
    ck_assert_int_eq(err, QH_OK);
    busy = true;
}

/* Returns the leader. */
static struct replica *give_role(unsigned i, enum role role)
{
    struct replica *leader = NULL;

    UNTIL(!busy && (leader = find_leader()) != NULL && has_role(leader, i, role),
          submit_change(i, role));
    return leader;
}

static bool has_record(unsigned i, uint8_t key)
{
    struct store_record record;

    return store_get(replica_store(replicas[i]), (struct bytes){&key, 1}, &record);
}

static void on_proposed(void *data, const struct propose_result *result)
{
    (void)data;
    ck_assert(result->outcome == PROPOSE_APPLIED || result->outcome == PROPOSE_DUPLICATE);
    busy = false;
}

/* Write a record through the node @i, which must have the record when it answers. */
static void put_value(unsigned i, uint8_t key, struct bytes value)
{
    static uint8_t count;
    const uint8_t id[ONCE_ID_SIZE] = {key, count++};
    struct bytes bytes = {&key, 1};
    struct txn_builder builder;
    struct buffer encoded;

    txn_build_once(&builder, id, store_revision(replica_store(replicas[i])), bytes);
    txn_build_put(&builder, bytes, value, 0);
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    WAIT(replica_propose(replicas[i], buffer_bytes(encoded), PATIENCE_MS, on_proposed, NULL) ==
         QH_OK);
    busy = true;
    WAIT(!busy);
    buffer_free(&encoded);
    ck_assert(has_record(i, key));
}

static void put(unsigned i, uint8_t key)
{
    put_value(i, key, (struct bytes){&key, 1});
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
    ck_assert_int_eq(replica_transfer(leader, standby, NULL, NULL), QH_EINVAL);
    ck_assert_int_eq(replica_promote(replicas[GAMMA], standby, NULL, NULL), QH_ENOTLEADER);
}

static void tick_all(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        replica_net_tick(replicas[i], uv_now(&loop));
    }
}

static void keep_far_standbys_out_of_time_outs(void)
{
    unsigned near_ms = replica_timing(REPLICA_REGION, NODE_KIND_HSM).election_ms;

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
    gamma->differs = true;
    gamma->compact.done = 7;
    replica_set_unresolved(gamma, &(struct condition_members){.count = NODES_MAX});
    replica_tell_ended(gamma);
    WAIT(view(delta, GAMMA).ended && replica_hears(delta, id));
    ck_assert(!replica_hears_unlocked(delta, id) && view(delta, GAMMA).history_damaged);
    ck_assert_uint_eq(view(delta, GAMMA).compacted, 7);
    ck_assert_uint_eq(view(delta, GAMMA).condition.unresolved.count, NODES_MAX);
    gamma->guard.key = key;
    gamma->differs = false;
    gamma->report_due_ms = 0;
    WAIT(replica_hears_unlocked(delta, id));
}

/* Only a digest can tell that the records agree again. */
static void keep_a_difference(void)
{
    struct replica *gamma = replicas[GAMMA];

    put(GAMMA, 'd'); /* A digest that was due is applied by now. */
    gamma->differs = true;
    put(GAMMA, 'e');
    ck_assert(replica_lag(gamma).differs);
    propose_digest(replicas[ALPHA]->propose);
    propose_digest(replicas[BETA]->propose);
    put(GAMMA, 'f');
    WAIT(!replica_lag(gamma).differs);
    replicas[BETA]->differs = true;
    ck_assert(!replica_lag(replicas[BETA]).differs); /* a voter */
    replicas[BETA]->differs = false;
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
    keep_a_difference();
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
    ck_assert(has_record(DELTA, 'b') && !replicas[DELTA]->differs);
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
        UNTIL(!busy, replica_members_tick(leader, uv_now(&loop)));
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
    ck_assert_int_eq(replica_set_format(leader, IDENTITY_FORMAT_MANY_NODES), QH_OK);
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

static void tell_pins(unsigned i)
{
    struct pins pins = {0};

    for (unsigned k = 0; k < NODES; k++) {
        pins_add(&pins, members[k].id, transport_peer_pin(replicas[k]->transport, 0));
    }
    replica_set_pins(replicas[i], &pins);
}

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
    tcase_add_test(tcase, r27_a_survivor_whose_snapshot_is_due_starts_again_and_takes_members);
    tcase_add_test(tcase, peers_are_known_by_their_keys_and_trusted_after_their_proofs);
    tcase_add_test(tcase, a_new_pin_closes_a_connection_with_another_key);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
