/* Reports the state of this node, and announces its address to the others. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/version.h"
#include "crypto/lanes/rsa8.h"
#include "crypto/core/seal.h"
#include "hsm/former.h"
#include "node/admin/admin.h"
#include "node/control/crash_names.h"
#include "node/control/freeze.h"
#include "node/jobs/member_key.h"
#include "node/jobs/soundness.h"
#include "node/jobs/unlock_shares.h"
#include "node/member/candidates.h"
#include "node/member/introduce.h"
#include "node/member/member_query.h"
#include "node/member/node_state.h"
#include "node/control/left_out.h"
#include "node/control/observe.h"
#include "node/disk/boot.h"
#include "node/disk/quorum_contact.h"
#include "node/jobs/announce.h"
#include "node/life/founding.h"
#include "node/life/probes.h"
#include "node/request/descriptor.h"
#include "raft-glue/replica_hello.h"
#include "wire/frame.h"
#include "wire/kind.h"

char *node_state_name(const struct directory *directory, uint64_t raft_id)
{
    const struct directory_node *node = directory_node(directory, raft_id);
    char number[24] = "";

    if (node == NULL && raft_id != 0) {
        (void)snprintf(number, sizeof number, "%llu", (unsigned long long)raft_id);
    }
    return wire_string(node != NULL ? node->name : number);
}

char *node_state_address(const char *host, uint16_t port)
{
    char text[300];

    (void)snprintf(text, sizeof text, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
    return wire_string(text);
}

/* Members that this node does not know are omitted. Returns false without memory. */
static bool name_members(const struct replica_status *status,
                         const struct condition_members *members, char ***names, size_t *count)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        if (condition_has_member(members, status->peers[i].id) &&
            !request_append_text(names, count, status->peers[i].name)) {
            return false;
        }
    }
    return true;
}

/* Returns false without memory. */
static bool name_faults(const struct replica_status *status, const struct condition_faults *faults,
                        Quadhsm__NodeCondition *to)
{
    for (unsigned i = 0; i < faults->count; i++) {
        const struct replica_peer_status *peer = replica_status_peer(status, faults->ids[i]);
        Quadhsm__PeerFaults *named;

        if (peer == NULL) {
            continue;
        }
        named =
            request_append_message(&to->faults, &to->n_faults, &quadhsm__peer_faults__descriptor);
        if (named == NULL) {
            return false;
        }
        named->node = wire_string(peer->name);
        named->faults = faults->sets[i];
    }
    return true;
}

Quadhsm__NodeCondition *node_state_condition(const struct replica_status *status,
                                             const struct replica_peer_status *peer)
{
    const struct replica_condition *from = &peer->condition;
    Quadhsm__NodeCondition *to =
        peer->condition_known ? wire_message_new(&quadhsm__node_condition__descriptor) : NULL;

    if (to == NULL) {
        return NULL;
    }
    to->disk_wait_ms = from->disk_wait_ms;
    to->catching_up = from->catching_up;
    to->catch_up_percent = from->catch_up_percent;
    to->catch_up_left_s = from->catch_up_left_s;
    to->failed_tests = from->failed_tests;
    to->wrong_results = from->wrong_results;
    to->flags = from->flags;
    to->unrecorded = node_flag_in(from->flags, NODE_FLAG_UNRECORDED);
    to->overloaded = node_flag_in(from->flags, NODE_FLAG_OVERLOADED);
    to->congested = node_flag_in(from->flags, NODE_FLAG_CONGESTED);
    to->commits_slowly = node_flag_in(from->flags, NODE_FLAG_COMMITS_SLOWLY);
    to->timing = from->timing;
    to->disk_space = from->disk.space;
    to->disk_free_mib = from->disk.free_mib;
    to->disk_needed_mib = from->disk.needed_mib;
    to->disk_fault = from->disk.fault;
    to->disk_doubt = from->disk.doubt;
    if (!name_members(status, &from->unheard, &to->unheard, &to->n_unheard) ||
        !name_members(status, &from->unresolved, &to->unresolved, &to->n_unresolved) ||
        !name_members(status, &from->forgotten, &to->forgotten, &to->n_forgotten) ||
        !name_faults(status, &from->faults, to)) {
        wire_message_free(&to->base);
        return NULL;
    }
    return to;
}

void node_state_add_crash(const struct directory *directory, const struct replica_peer_status *peer,
                          bool with_names, Quadhsm__NodeCondition *condition)
{
    struct facts_crash from;
    Quadhsm__NodeCrash *to = condition != NULL && peer->condition.crash.count > 0
                                 ? wire_message_new(&quadhsm__node_crash__descriptor)
                                 : NULL;

    if (to == NULL) {
        return;
    }
    from = crash_names_describe(directory, &peer->condition.crash, peer->condition.crash_others);
    to->count = from.count;
    to->unix_s = from.unix_s;
    to->quarantine_ends_unix_s = from.quarantine_ends_unix_s;
    to->others = from.others;
    to->operation = wire_string(from.operation);
    if (with_names) {
        to->client = wire_string(from.client);
        to->partition = wire_string(from.partition);
        to->role = wire_string(from.role);
        to->user = wire_string(from.user);
    }
    condition->crash = to;
}

/* If memory runs out, the answer omits links. */
static void fill_links(const struct replica_status *status, Quadhsm__NodeState *state)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        Quadhsm__PeerLink *link;

        if (status->peers[i].group[0] == '\0') {
            continue;
        }
        link = request_append_message(&state->peer_links, &state->n_peer_links,
                                      &quadhsm__peer_link__descriptor);
        if (link == NULL) {
            return;
        }
        link->node = wire_string(status->peers[i].name);
        link->group = wire_string(status->peers[i].group);
        if (status->peers[i].condition.disk.fault == DISK_FAULT_NONE) { /* A fault is no stall. */
            link->disk_wait_ms = status->peers[i].condition.disk_wait_ms;
        }
    }
}

static void fill_space(const struct replica *replica, Quadhsm__NodeState *state)
{
    struct replica_disk disk;

    replica_disk(replica, &disk);
    if (disk.free_size != UINT64_MAX) {
        state->free_size = disk.free_size;
        state->needed_size = disk.limits.needed;
    }
}

static bool finds_no_quorum(const struct node *node)
{
    MEMORY_SCOPED struct observation *observation = NULL;

    return observe_now(node, &observation) == QH_OK &&
           observation->verdict.health == VERDICT_NO_QUORUM;
}

static void fill_replica(const struct node *node, Quadhsm__NodeState *state)
{
    const struct directory *directory;
    const struct directory_node *self, *leader;
    const struct replica_peer_status *own;
    uint64_t age_ms = quorum_contact_age_ms(node);
    struct replica_status status;

    control_status(node->control, &status);
    state->raft_id = status.id;
    wire_kind_set(&state->base, observe_own_kind(node, status.id));
    state->leading = status.leading;
    state->term = status.term;
    state->revision = status.revision;
    state->last_index = status.last_index;
    state->applied_index = status.applied_index;
    state->alone = control_is_alone(node);
    state->uncertain_entries = state->alone ? status.last_index - status.applied_index : 0;
    state->contradicted = status.contradicted_by != 0;
    state->differs = status.differs;
    state->left_out = left_out_is(node->control);
    state->heard_ms_ago = age_ms == QUORUM_CONTACT_NEVER ? 0 : age_ms + 1; /* 0 means never */
    state->cluster = wire_bytes((struct bytes){control_cluster(node->control), 16});
    own = replica_status_peer(&status, status.id);
    if (own != NULL) {
        state->member = own->voter || own->standby;
        state->condition = node_state_condition(&status, own);
    }
    state->no_quorum = state->member && finds_no_quorum(node);
    fill_links(&status, state);
    fill_space(control_replica(node->control), state);
    VIEW_SCOPED;
    directory = view_directory(node->view);
    self = directory_node(directory, status.id);
    if (own != NULL) {
        node_state_add_crash(directory, own, true, state->condition);
    }
    state->drained = self != NULL && self->drained;
    state->freeze_revision = freeze_revision(control_store(node->control));
    state->reseals = former_reseals(directory->former);
    leader = directory_node(directory, status.leading ? status.id : status.leader);
    state->leader = wire_string(leader != NULL ? leader->name : "");
    state->forged_by = node_state_name(directory, status.forged_by);
    state->cluster_name = wire_string(directory->cluster_name);
}

static Quadhsm__RsaBatches rsa_batches(const struct node_config *config)
{
    return !node_kind_serves(config->kind) ? QUADHSM__RSA_BATCHES__RSA_BATCHES_UNKNOWN
           : !config->rsa_batches          ? QUADHSM__RSA_BATCHES__RSA_BATCHES_OFF
           : !rsa8_available()             ? QUADHSM__RSA_BATCHES__RSA_BATCHES_UNSUPPORTED
           : soundness_forbids_batches()   ? QUADHSM__RSA_BATCHES__RSA_BATCHES_FAILED
                                           : QUADHSM__RSA_BATCHES__RSA_BATCHES_USED;
}

void node_state_fill(const struct node *node, Quadhsm__NodeState *state)
{
    const struct node_config *config = node->config;

    state->readiness = (Quadhsm__Readiness)atomic_load(&node->readiness);
    state->node = wire_string(config->node);
    state->region = wire_string(config->region);
    wire_kind_set(&state->base, config->kind);
    state->rsa_batches = rsa_batches(config);
    state->passed_tests = soundness_tests().passed;
    state->failed_tests = soundness_tests().failed;
    state->tests_ms = soundness_tests_ms();
    state->unlock = wire_string(!node_kind_has_master_key(config->kind)      ? "none"
                                : config->unlock == CONFIG_UNLOCK_PASSPHRASE ? "passphrase"
                                : config->unlock == CONFIG_UNLOCK_MEMBER     ? "member"
                                                                             : "file");
    state->version = wire_string(version_text());
    state->uptime_ms = clock_monotonic_ms() - node->started_ms;
    state->peer_address =
        node_state_address(config->peer_advertise.host, config->peer_advertise.port);
    if (node_kind_serves(config->kind)) {
        state->client_address =
            node_state_address(config->client_advertise.host, config->client_advertise.port);
    }
    if (control_replica(node->control) != NULL) {
        fill_replica(node, state);
        if (config->unlock == CONFIG_UNLOCK_MEMBER && member_key_is_refused(node)) {
            state->waits_for = wire_string("in vain, because " MEMBER_KEY_NEVER);
        }
    } else {
        state->waits_for = wire_string(founding_waits_for());
    }
}

/* This reads the key files, so a node does it only while it could be the survivor of a recovery. */
static Quadhsm__Survivor *describe_survivor(const struct node *node)
{
    const struct control *control = node->control;
    Quadhsm__Survivor *survivor = NULL;
    char shares[RECOVERY_ID_ROOM];

    if (control_replica(control) != NULL &&
        (control_is_alone(node) || control_is_locked(control))) {
        survivor = wire_message_new(&quadhsm__survivor__descriptor);
    }
    if (survivor != NULL) {
        struct replica_status status;

        control_own_status(control, &status);
        unlock_shares_name(control, shares);
        survivor->shares = wire_string(shares);
        survivor->last_term = status.last_term;
        survivor->key_lost = !boot_file_opens(node->config, control_cluster(control));
    }
    return survivor;
}

static void run_node_status(struct request *request)
{
    Quadhsm__NodeState *state = request_result(request->response, QUADHSM__RESPONSE__RESULT_NODE);

    if (state == NULL) {
        request_answer(request, QH_ENOMEM, "the node is out of memory");
        return;
    }
    node_state_fill(request->node, state);
    if (request->origin == REQUEST_FROM_CONTROL) {
        state->survivor = describe_survivor(request->node);
        /* The detail is for `quadhsm node status --ready`. */
        request->response->detail =
            wire_string(probes_readiness(request->node, clock_monotonic_ms()));
    }
    request_answer(request, QH_OK, NULL);
}

/* ---- telling the others ---- */

struct announcer {
    struct member_query query;  /* first */
    Quadhsm__Announce announce; /* borrows from the configuration, or from @recorded */
    struct directory_node recorded;
    uint64_t nonce; /* of this start */
    uint8_t mac[SEAL_MAC_SIZE];
    bool needs_proof;                    /* Members must show that they have the cluster's key. */
    uint8_t member_proof[SEAL_MAC_SIZE]; /* for the present connection */
    struct candidates candidates;
    enum qh_err err;
};

static QH_RESULT add_mac(struct announcer *announcer, const uint8_t exporter[32],
                         const uint8_t hash[FINGERPRINT_SIZE])
{
    VIEW_SCOPED;
    const struct keyring *keyring = view_keyring(announcer->query.node->view);

    if (keyring != NULL) {
        seal_mac(keyring_receipt_key(keyring), (struct bytes){hash, FINGERPRINT_SIZE},
                 announcer->mac);
        admin_member_proof(keyring, exporter, announcer->member_proof);
    }
    announcer->announce.proof = (ProtobufCBinaryData){sizeof announcer->mac, announcer->mac};
    return keyring != NULL ? QH_OK : QH_ELOCKED;
}

static enum qh_err fill_announce(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct announcer *announcer = data;
    struct member_query *query = &announcer->query;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = admin_announce_hash(&announcer->announce, exporter, hash);

    if (err != QH_OK) {
        return err;
    }
    request->id = announcer->nonce;
    request->op_case = QUADHSM__REQUEST__OP_ANNOUNCE;
    request->announce = &announcer->announce;
    request->announce->certificate = wire_lend(buffer_bytes(query->certificate));
    err = member_query_sign(query, hash, &request->announce->signature);
    return err == QH_OK && node_kind_has_master_key(query->node->config->kind)
               ? add_mac(announcer, exporter, hash)
               : err;
}

/* Root on a locked member could otherwise end this node, or name a leader for it. */
static enum qh_err take_answer(struct announcer *announcer, const Quadhsm__Response *response)
{
    enum qh_err err = (enum qh_err)response->error;

    if (announcer->needs_proof &&
        (response->member_proof.len != SEAL_MAC_SIZE ||
         sodium_memcmp(response->member_proof.data, announcer->member_proof, SEAL_MAC_SIZE) != 0)) {
        return err == QH_EREFUSED || err == QH_EGENERATION || err == QH_EEXIST ? QH_EPEER : err;
    }
    /* A node with a leader has only asked whether it is left out, and has checked no pin. */
    if (err == QH_OK &&
        !(announcer->query.suspects && atomic_load(&announcer->query.node->has_leader))) {
        candidates_collect(&announcer->candidates, response);
    }
    return err;
}

/* Tell every member, because each member makes its own connection to this node, and a majority may
 * depend on that connection. Returns QH_EREFUSED if a member says that this node was removed, and
 * QH_EGENERATION if the cluster was recovered without it. */
static enum qh_err tell_members(struct announcer *announcer)
{
    const struct member_query *query = &announcer->query;
    enum qh_err result = QH_ECONN;

    for (unsigned i = 0; i < query->count; i++) {
        MESSAGE_SCOPED Quadhsm__Response *response = NULL;
        enum qh_err err = join_client_exchange(query->authority, &query->members[i],
                                               query->node->config->peer_source, fill_announce,
                                               announcer, &response);

        err = err == QH_OK ? take_answer(announcer, response) : err;
        err = err == QH_EREFUSED && query->members[i].left_out ? QH_EPEER : err;
        if (err == QH_EREFUSED || err == QH_EGENERATION) {
            return err;
        }
        result = err == QH_OK || result != QH_OK ? err : result;
    }
    return result;
}

/* Without pins, a node that joins accepts all nodes whose addresses it got. */
static void run_told(struct request *request)
{
    const struct announcer *announcer = request->state;

    replica_judge_own_past(control_replica(request->node->control), announcer->candidates.past);
    if (announcer->err == QH_OK && (announcer->announce.generation != 0 ||
                                    replica_has_pin(control_replica(request->node->control), 0))) {
        candidates_admit(&announcer->candidates, request->node);
    }
    request_answer(request, announcer->err, NULL);
}

static void run_tell(struct request *request)
{
    struct announcer *announcer = request->state;

    announcer->err = member_query_load(&announcer->query);
    if (announcer->err == QH_OK) {
        announcer->err = tell_members(announcer);
    }
    request_run_on(request, REQUEST_CONTROL, run_told);
}

static void describe_self(const struct node *node, uint64_t raft_id, Quadhsm__Announce *announce)
{
    const struct node_config *config = node->config;

    quadhsm__announce__init(announce);
    announce->raft_id = raft_id;
    announce->node = wire_borrow(config->node);
    announce->peer_host = wire_borrow(config->peer_advertise.host);
    announce->peer_port = config->peer_advertise.port;
    announce->client_host = wire_borrow(config->client_advertise.host);
    announce->client_port = config->client_advertise.port;
}

/* A member answers a new address only when a majority has stored it. A node that cannot write must
 * learn of its rollback without one, so it announces its move only when it can write again. */
static void keep_recorded_address(struct announcer *announcer)
{
    VIEW_SCOPED;
    Quadhsm__Announce *announce = &announcer->announce;
    const struct directory_node *self =
        directory_node(view_directory(announcer->query.node->view), announce->raft_id);

    if (self != NULL) {
        announcer->recorded = *self;
        announce->peer_host = announcer->recorded.peer_host;
        announce->peer_port = self->peer_port;
        announce->client_host = announcer->recorded.client_host;
        announce->client_port = self->client_port;
    }
}

static enum qh_err build_own_address(struct request *request, const struct store *store,
                                     struct change_list *list, const char **ret_detail)
{
    const struct control *control = request->node->control;
    Quadhsm__Announce announce;

    (void)ret_detail;
    describe_self(request->node, control_raft_id(control), &announce);
    return admin_put_address(control_keyring(control), store, &announce, list);
}

/* An unlocked node with a leader writes its own record. Any other node tells the members its
 * address, so that they can reach it, and learns from the answers whether it is still a member. */
static void run_node_announce(struct request *request)
{
    const struct node *node = request->node;
    const struct directory_node *self;
    struct announcer *announcer;
    struct replica_status status;
    Quadhsm__Announce announce;
    bool known, only_asks;

    if (control_replica(node->control) == NULL) {
        request_answer(request, QH_EUNINITIALIZED, NULL);
        return;
    }
    replica_status(control_replica(node->control), &status);
    describe_self(node, status.id, &announce);
    view_enter();
    self = directory_node(view_directory(node->view), status.id);
    /* A node without its own record is joining, and may not have the cluster's generation yet. */
    announce.generation = self != NULL ? status.generation : 0;
    known = self != NULL && admin_address_known(self, &announce);
    only_asks = known && status.newer_generation;
    view_leave();
    if (announce_estranged(node->control) != 0) {
        introduce_send(request, announce_estranged(node->control), &announce);
        return;
    }
    if (control_keyring(node->control) != NULL && atomic_load(&node->has_leader) && !only_asks) {
        change_run(request, build_own_address);
        return;
    }
    announcer = request_state_new(request, sizeof *announcer, member_query_free);
    if (announcer == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    member_query_init(&announcer->query, node, only_asks);
    if (known) {
        /* Without a leader, every node would otherwise call every other one. */
        member_query_shorten(&announcer->query);
    }
    announcer->announce = announce;
    if (status.disk.fault != DISK_FAULT_NONE) {
        keep_recorded_address(announcer);
    }
    announcer->nonce = replica_hello_nonce(control_replica(request->node->control));
    announcer->needs_proof = control_keyring(node->control) != NULL &&
                             replica_has_pin(control_replica(node->control), 0);
    /* The RSA thread is normally idle here, because token keys need a leader and the keyring. */
    request_run_on(request, REQUEST_PRIMES, run_tell);
}

/* ---- the descriptors ---- */

const struct descriptor descriptor_node_status = {.on_control = run_node_status};

const struct descriptor descriptor_node_announce = {.on_control = run_node_announce};
