/* Tests how restarted nodes get the cluster's key: what the owner allows, and which peers are
 * refused. */
#include <sodium.h>

#include "crypto/pki/pki.h"
#include "crypto/recovery/shamir.h"
#include "node/admin/admin.h"
#include "node/member/witness_signature.h"
#include "node/jobs/member_key.h"
#include "node/jobs/unlock_shares.h"
#include "node/unlock/unlock.h"
#include "tests/unit/fixture/admin_fixture.h"

#define RAFT_ID 7u

static struct secret *cmk, *secret, *shares[3], *node_key;
static struct buffer certificate;
static uint8_t box_public[crypto_box_PUBLICKEYBYTES], box_secret[crypto_box_SECRETKEYBYTES];

/* ---- in place of the replica ---- */

/* ---- the scenario ---- */

static void put_node(uint64_t raft_id, const char *name, bool witness)
{
    struct record_key key = record_key_node(raft_id);
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = raft_id;
    node.name = wire_borrow(name);
    node.region = wire_borrow("east");
    node.witness = witness;
    node.peer_host = wire_borrow("10.0.0.7");
    node.peer_port = 7601;
    fixture_put(&key, &node.base);
}

/* A new key for a node called beta, and the cluster's certificate for it. */
static void make_certificate(bool witness)
{
    Qhrec__Authority *authority;
    struct secret *ca_key;
    struct buffer request;
    struct bytes ca, csr;
    const char *detail;

    secret_free(node_key);
    free(certificate.base);
    ck_assert_int_eq(pki_request_new("beta", &node_key, &request), QH_OK);
    ck_assert_int_eq(admin_load_authority(fixture.keyring, fixture.store, &authority, &detail),
                     QH_OK);
    ck_assert_int_eq(secret_from(authority->key.data, authority->key.len, &ca_key), QH_OK);
    ca = (struct bytes){authority->certificate.data, authority->certificate.len};
    csr = buffer_bytes(request);
    ck_assert_int_eq((witness ? pki_issue_witness : pki_issue_node)(ca, ca_key, csr, "beta",
                                                                    1500000000, &certificate),
                     QH_OK);
    secret_free(ca_key);
    buffer_free(&request);
    wire_message_free(&authority->base);
}

/* Writes the member's record, as a node does while it is unlocked. */
static void note_node(uint64_t raft_id)
{
    struct record_key key = record_key_member(raft_id);
    Quadhsm__UnlockMember member = QUADHSM__UNLOCK_MEMBER__INIT;
    uint8_t hash[FINGERPRINT_SIZE];

    ck_assert_int_eq(pki_cert_pin((struct bytes){certificate.base, certificate.size}, hash), QH_OK);
    member.key_hash = (ProtobufCBinaryData){sizeof hash, hash};
    fixture_put(&key, &member.base);
}

static struct unlock_shares *given;

static void setup(void)
{
    fixture_setup();
    given = fixture_add_job(&unlock_shares_job);
    fixture.status.id = 1;
    fixture_write_format(4);
    ck_assert_int_eq(secret_new(KEYRING_CMK_SIZE, &cmk), QH_OK);
    randombytes_buf(secret_bytes(cmk), KEYRING_CMK_SIZE);
    fixture.control.cmk = cmk;
    ck_assert_int_eq(recovery_new(&secret), QH_OK);
    ck_assert_int_eq(shamir_make(SHAMIR_UNLOCK, secret, 2, 3, shares), QH_OK);
    make_certificate(false);
    (void)crypto_box_keypair(box_public, box_secret);
}

static void teardown(void)
{
    shamir_set_close(&given->set);
    for (unsigned i = 0; i < 3; i++) {
        secret_free(shares[i]);
    }
    secret_free(secret);
    secret_free(node_key);
    free(certificate.base);
    certificate.base = NULL;
    node_key = NULL;
    secret_free(cmk);
    fixture_teardown();
}

/* ---- the policy ---- */

static Quadhsm__UnlockPolicy *policy; /* of the request that is made */

static Quadhsm__Request *begin_policy(void)
{
    Quadhsm__Request *message = fixture_message(0);

    policy = wire_zalloc(sizeof *policy);
    quadhsm__unlock_policy__init(policy);
    message->op_case = QUADHSM__REQUEST__OP_UNLOCK_POLICY;
    message->unlock_policy = policy;
    return message;
}

static enum qh_err ask_policy(Quadhsm__Request *message)
{
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err give_shares(bool replace)
{
    Quadhsm__Request *message = begin_policy();
    uint8_t public[RECOVERY_PUBLIC_SIZE];

    recovery_public(secret, public);
    policy->share_key = wire_bytes((struct bytes){public, sizeof public});
    policy->needed = 2;
    policy->shares = 3;
    policy->replace = replace;
    return ask_policy(message);
}

static enum qh_err set_members(bool allow)
{
    Quadhsm__Request *message = begin_policy();

    policy->members = allow ? QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW
                            : QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_DENY;
    return ask_policy(message);
}

static enum qh_err drop_shares(void)
{
    Quadhsm__Request *message = begin_policy();

    policy->drop_shares = true;
    return ask_policy(message);
}

/* Checks the unlock state in the answer. */
static void says(bool has_shares, bool members)
{
    const Quadhsm__UnlockState *state;
    ProtobufCMessage *message;

    ck_assert_int_eq(fixture.answer->result_case, QUADHSM__RESPONSE__RESULT_OUTPUT);
    ck_assert_int_eq(wire_unpack(&quadhsm__unlock_state__descriptor,
                                 (struct bytes){fixture.answer->output->data.data,
                                                fixture.answer->output->data.len},
                                 &message),
                     QH_OK);
    state = (const Quadhsm__UnlockState *)message;
    ck_assert_uint_eq(state->shares_id.len, has_shares ? RECOVERY_ID_SIZE : 0);
    ck_assert_uint_eq(state->needed, has_shares ? 2 : 0);
    ck_assert_int_eq(state->members, members);
    wire_message_free(message);
}

START_TEST(members_give_the_key_only_as_long_as_there_are_shares)
{
    ck_assert_int_eq(ask_policy(begin_policy()), QH_OK);
    says(false, false);
    ck_assert_int_eq(set_members(true), QH_EREFUSED);
    ck_assert_int_eq(give_shares(false), QH_OK);
    says(true, false);
    ck_assert_int_eq(set_members(true), QH_OK);
    says(true, true);
    ck_assert(view_directory(fixture.node.view)->unlock_by_member);
    ck_assert_int_eq(drop_shares(), QH_EREFUSED);
    ck_assert_int_eq(set_members(false), QH_OK);
    ck_assert_int_eq(drop_shares(), QH_OK);
    ck_assert_int_eq(ask_policy(begin_policy()), QH_OK);
    says(false, false);
}
END_TEST

/* A command asks this way whether an interrupted run has stored its shares. */
START_TEST(a_node_that_cannot_catch_up_refuses_a_linearizable_read_of_the_policy)
{
    Quadhsm__Request *message;

    atomic_store(&fixture.node.control_blocked, true);
    ck_assert_int_eq(ask_policy(begin_policy()), QH_OK);
    message = begin_policy();
    message->level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    atomic_store(&fixture.node.readiness, QUADHSM__READINESS__READINESS_READY);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_begin), QH_EBUSY);
    atomic_store(&fixture.node.control_blocked, false);
}
END_TEST

START_TEST(shares_are_replaced_only_on_purpose)
{
    ck_assert_int_eq(give_shares(false), QH_OK);
    ck_assert_int_eq(give_shares(false), QH_EEXIST);
    ck_assert_int_eq(give_shares(true), QH_OK);
}
END_TEST

START_TEST(nothing_is_written_that_older_nodes_would_drop)
{
    fixture_write_format(3);
    ck_assert_int_eq(give_shares(false), QH_EUNSUPPORTED);
    ck_assert_int_eq(set_members(false), QH_EUNSUPPORTED);
}
END_TEST

/* ---- shares ---- */

static enum qh_err pass(const struct secret *share, unsigned *ret_missing, struct secret **ret_cmk)
{
    const char *detail;

    return unlock_shares_add(&fixture.control,
                             (struct bytes){secret_view(share), secret_size(share)}, 1000,
                             ret_missing, ret_cmk, &detail);
}

START_TEST(shares_give_the_key_that_the_cluster_had)
{
    struct secret *found = NULL;
    unsigned missing = 9;

    ck_assert_int_eq(pass(shares[0], &missing, &found), QH_ENOTFOUND);
    ck_assert_int_eq(give_shares(false), QH_OK);
    fixture.control.keyring = NULL; /* it is locked */
    ck_assert_int_eq(pass(shares[2], &missing, &found), QH_OK);
    ck_assert_uint_eq(missing, 1);
    ck_assert_ptr_null(found);
    ck_assert_int_eq(pass(shares[2], &missing, &found), QH_EEXIST);
    ck_assert_int_eq(pass(shares[0], &missing, &found), QH_OK);
    ck_assert_uint_eq(missing, 0);
    ck_assert(secret_equal(found, cmk));
    secret_free(found);
}
END_TEST

START_TEST(shares_of_an_earlier_set_and_wrong_ones_give_nothing)
{
    struct secret *found = NULL, *old = shares[0];
    unsigned missing = 9;

    secret_free(shares[1]);
    secret_free(shares[2]);
    secret_free(secret);
    ck_assert_int_eq(recovery_new(&secret), QH_OK);
    ck_assert_int_eq(shamir_make(SHAMIR_UNLOCK, secret, 2, 3, shares), QH_OK);
    ck_assert_int_eq(give_shares(false), QH_OK);
    ck_assert_int_eq(pass(old, &missing, &found), QH_EREFUSED);
    secret_bytes(shares[1])[30] ^= 1;
    ck_assert_int_eq(pass(shares[0], &missing, &found), QH_OK);
    ck_assert_int_eq(pass(shares[1], &missing, &found), QH_EPIN);
    ck_assert_ptr_null(found);
    /* All shares must be entered again. */
    ck_assert_int_eq(pass(shares[0], &missing, &found), QH_OK);
    ck_assert_int_eq(pass(shares[2], &missing, &found), QH_OK);
    ck_assert(secret_equal(found, cmk));
    secret_free(found);
    secret_free(old);
}
END_TEST

START_TEST(shares_are_forgotten_after_a_while)
{
    struct secret *found = NULL;
    unsigned missing = 9;

    ck_assert_int_eq(give_shares(false), QH_OK);
    fixture.control.keyring = NULL;
    ck_assert_int_eq(pass(shares[0], &missing, &found), QH_OK);
    job_tick_all(&fixture.control, 1000 + UNLOCK_SHARES_KEEP_MS - 1);
    ck_assert_uint_eq(given->set.count, 1);
    job_tick_all(&fixture.control, 1000 + UNLOCK_SHARES_KEEP_MS);
    ck_assert_uint_eq(given->set.count, 0);
    ck_assert_ptr_null(given->set.shares);
}
END_TEST

/* ---- a member gives the key ---- */

static enum qh_err ask_key(uint64_t raft_id, const struct secret *sign_with)
{
    static const uint8_t exporter[32]; /* as the fixture's requests have it */
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__NodeKey *ask = wire_zalloc(sizeof *ask);
    uint8_t hash[FINGERPRINT_SIZE];
    ProtobufCBinaryData signature;
    enum qh_err err;

    quadhsm__node_key__init(ask);
    ask->raft_id = raft_id;
    ask->node = wire_string("beta");
    ask->key_box_pk = wire_bytes((struct bytes){box_public, sizeof box_public});
    ask->certificate = wire_bytes((struct bytes){certificate.base, certificate.size});
    ck_assert_int_eq(handle_node_key_hash(ask, exporter, hash), QH_OK);
    ck_assert_int_eq(witness_signature_sign(sign_with, hash, &signature), QH_OK);
    ask->signature = wire_bytes((struct bytes){signature.data, signature.len});
    free(signature.data);
    message->op_case = QUADHSM__REQUEST__OP_NODE_KEY;
    message->node_key = ask;
    fixture.origin = REQUEST_FROM_JOINER;
    err = fixture_ask(message, 0, HSM_ROLE_NONE, dispatch_handle);
    fixture.origin = REQUEST_FROM_CLIENT;
    ck_assert_int_eq(fixture.answer->result_case == QUADHSM__RESPONSE__RESULT_JOIN &&
                         fixture.answer->join->sealed_cmk.len > 0,
                     err == QH_OK);
    return err;
}

static void allow(void)
{
    ck_assert_int_eq(give_shares(false), QH_OK);
    ck_assert_int_eq(set_members(true), QH_OK);
}

START_TEST(a_member_that_relies_on_it_gets_the_key)
{
    uint8_t found[KEYRING_CMK_SIZE];

    allow();
    put_node(RAFT_ID, "beta", false);
    note_node(RAFT_ID);
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_OK);
    ck_assert_int_eq(crypto_box_seal_open(found, fixture.answer->join->sealed_cmk.data,
                                          fixture.answer->join->sealed_cmk.len, box_public,
                                          box_secret),
                     0);
    ck_assert_mem_eq(found, secret_view(cmk), sizeof found);
}
END_TEST

START_TEST(nobody_gets_it_if_the_owner_does_not_allow_it)
{
    put_node(RAFT_ID, "beta", false);
    note_node(RAFT_ID);
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_EREFUSED);
}
END_TEST

START_TEST(a_node_that_was_unlocked_otherwise_gets_nothing)
{
    allow();
    put_node(RAFT_ID, "beta", false);
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_EPERM);
}
END_TEST

START_TEST(a_node_without_the_key_of_its_certificate_gets_nothing)
{
    struct secret *other;
    struct buffer request;

    allow();
    put_node(RAFT_ID, "beta", false);
    note_node(RAFT_ID);
    ck_assert_int_eq(pki_request_new("beta", &other, &request), QH_OK);
    ck_assert_int_eq(ask_key(RAFT_ID, other), QH_EPERM);
    secret_free(other);
    buffer_free(&request);
}
END_TEST

START_TEST(an_earlier_node_of_the_same_name_gets_nothing)
{
    allow();
    put_node(RAFT_ID, "beta", false);
    note_node(RAFT_ID);
    make_certificate(false); /* as valid as the other one */
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_EPERM);
}
END_TEST

START_TEST(a_removed_node_gets_nothing)
{
    struct record_key key = record_key_removed(RAFT_ID);
    Qhrec__RemovedNode removed;

    qhrec__removed_node__init(&removed);
    allow();
    put_node(RAFT_ID, "beta", false);
    note_node(RAFT_ID);
    removed.raft_id = RAFT_ID;
    removed.name = wire_borrow("beta");
    fixture_put(&key, &removed.base);
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_EREFUSED);
}
END_TEST

START_TEST(a_node_that_a_recovery_has_left_out_gets_nothing)
{
    allow();
    put_node(RAFT_ID, "beta", false);
    note_node(RAFT_ID);
    atomic_store(&fixture.node.generation, 2);
    fixture.answering[RAFT_ID] = false;
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_EREFUSED);
    fixture.answering[RAFT_ID] = true; /* only a member of this generation is heard */
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_OK);
}
END_TEST

START_TEST(a_witness_gets_nothing)
{
    allow();
    put_node(RAFT_ID, "beta", true);
    make_certificate(true);
    note_node(RAFT_ID);
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_EPERM);
}
END_TEST

START_TEST(a_locked_member_has_nothing_to_give)
{
    fixture.control.keyring = NULL;
    ck_assert_int_eq(ask_key(RAFT_ID, node_key), QH_ELOCKED);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_unlock");
    TCase *tcase = tcase_create("handle_unlock");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, members_give_the_key_only_as_long_as_there_are_shares);
    tcase_add_test(tcase, a_node_that_cannot_catch_up_refuses_a_linearizable_read_of_the_policy);
    tcase_add_test(tcase, shares_are_replaced_only_on_purpose);
    tcase_add_test(tcase, nothing_is_written_that_older_nodes_would_drop);
    tcase_add_test(tcase, shares_give_the_key_that_the_cluster_had);
    tcase_add_test(tcase, shares_of_an_earlier_set_and_wrong_ones_give_nothing);
    tcase_add_test(tcase, shares_are_forgotten_after_a_while);
    tcase_add_test(tcase, a_member_that_relies_on_it_gets_the_key);
    tcase_add_test(tcase, nobody_gets_it_if_the_owner_does_not_allow_it);
    tcase_add_test(tcase, a_node_that_was_unlocked_otherwise_gets_nothing);
    tcase_add_test(tcase, a_node_without_the_key_of_its_certificate_gets_nothing);
    tcase_add_test(tcase, an_earlier_node_of_the_same_name_gets_nothing);
    tcase_add_test(tcase, a_removed_node_gets_nothing);
    tcase_add_test(tcase, a_node_that_a_recovery_has_left_out_gets_nothing);
    tcase_add_test(tcase, a_witness_gets_nothing);
    tcase_add_test(tcase, a_locked_member_has_nothing_to_give);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
