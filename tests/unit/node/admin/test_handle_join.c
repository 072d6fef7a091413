/* Tests a member's side of a join. A peer that proves knowledge of a token becomes a node, and
 * other peers learn nothing. */
#include <openssl/x509.h>
#include <sodium.h>

#include "base/clock.h"
#include "hsm/formats.h"
#include "crypto/core/seal.h"
#include "crypto/pki/pki.h"
#include "hsm/join_token.h"
#include "hsm/reseal/stolen.h"
#include "node/admin/admin.h"
#include "node/control/left_out.h"
#include "node/jobs/member_key.h"
#include "tests/unit/fixture/admin_fixture.h"

#define RAFT_ID 77u

static struct secret *token_secret;
static uint8_t token_id[16], cmk_box[crypto_box_PUBLICKEYBYTES];
static struct buffer csr;
static struct secret *csr_key;

static void put_token(bool witness)
{
    struct record_key key;
    Qhrec__JoinToken token;

    memset(token_id, 0x70, sizeof token_id);
    memset(secret_bytes(token_secret), 0x71, JOIN_TOKEN_SECRET_SIZE);
    qhrec__join_token__init(&token);
    token.secret = (ProtobufCBinaryData){JOIN_TOKEN_SECRET_SIZE, secret_bytes(token_secret)};
    token.witness = witness;
    token.expires_unix_ms = UINT64_MAX;
    key = record_key_token(token_id);
    fixture_put(&key, &token.base);
}

static void make_csr(void)
{
    free(csr.base);
    secret_free(csr_key);
    ck_assert_int_eq(pki_request_new("x", &csr_key, &csr), QH_OK);
}

static void setup(void)
{
    uint8_t box_key[crypto_box_SECRETKEYBYTES];

    fixture_setup();
    ck_assert_int_eq(secret_new(KEYRING_CMK_SIZE, &fixture.control.cmk), QH_OK);
    ck_assert_int_eq(secret_new(JOIN_TOKEN_SECRET_SIZE, &token_secret), QH_OK);
    put_token(false);
    make_csr();
    (void)crypto_box_keypair(cmk_box, box_key);
    fixture.origin = REQUEST_FROM_JOINER;
}

static void teardown(void)
{
    secret_free(fixture.control.cmk);
    secret_free(token_secret);
    secret_free(csr_key);
    csr_key = NULL;
    free(csr.base);
    csr.base = NULL;
    fixture_teardown();
}

/* Builds the join request of a peer that knows @secret. */
static Quadhsm__Request *join_message(const struct secret *secret, const char *name)
{
    static const uint8_t exporter[32]; /* of requests in this fixture */
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__Join *join = wire_zalloc(sizeof *join);
    uint8_t proof[JOIN_TOKEN_PROOF_SIZE];

    join_token_proof(secret, exporter, "joiner", proof);
    quadhsm__join__init(join);
    join->token_id = wire_bytes((struct bytes){token_id, sizeof token_id});
    join->proof = wire_bytes((struct bytes){proof, sizeof proof});
    join->node = wire_string(name);
    join->region = wire_string("eu");
    join->raft_id = RAFT_ID;
    join->peer_host = wire_string("10.0.0.7");
    join->peer_port = 7601;
    join->client_host = wire_string("10.0.0.7");
    join->client_port = 7600;
    join->csr = wire_bytes((struct bytes){csr.base, csr.size});
    join->key_box_pk = wire_bytes((struct bytes){cmk_box, sizeof cmk_box});
    message->op_case = QUADHSM__REQUEST__OP_JOIN;
    message->join = join;
    return message;
}

static enum qh_err ask(Quadhsm__Request *message, const uint8_t *id)
{
    if (id != NULL) {
        memcpy(message->request_id.data, id, ONCE_ID_SIZE);
    }
    return fixture_ask(message, 0, HSM_ROLE_NONE, dispatch_handle);
}

START_TEST(join_token_admits_one_node_only)
{
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
    ck_assert_int_eq(fixture.answer->result_case, QUADHSM__RESPONSE__RESULT_JOIN);
    ck_assert_uint_eq(fixture.answer->join->sealed_cmk.len,
                      crypto_box_SEALBYTES + KEYRING_CMK_SIZE);
    ck_assert_ptr_nonnull(directory_node(view_directory(fixture.node.view), RAFT_ID));
    ck_assert_int_eq(ask(join_message(token_secret, "eu-2"), NULL), QH_EPERM);
}
END_TEST

START_TEST(a_build_that_cannot_read_what_is_stored_does_not_join)
{
    struct record_key key = record_key_format();
    Quadhsm__Request *message;
    Qhrec__Format format;

    qhrec__format__init(&format);
    format.writable = 2;
    fixture_put(&key, &format.base);
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_EVERSION);
    message = join_message(token_secret, "eu-1");
    message->join->format = 2;
    ck_assert_int_eq(ask(message, NULL), QH_OK);
    ck_assert_uint_eq(directory_node(view_directory(fixture.node.view), RAFT_ID)->format, 2);
}
END_TEST

/* The joiner eu-1 has the ports 7600 and 7601 of 10.0.0.7. */
static const struct {
    struct stolen_host host;
    const char *source;
    enum qh_err err;
} bans[] = {
    {{.name = "eu-1"}, NULL, QH_EPERM},
    {{.name = "eu-1", .forgiven = true}, NULL, QH_OK},
    {{.name = "x", .address_count = 1, .addresses = {{"::ffff:10.0.0.7", 0}}}, NULL, QH_EPERM},
    {{.name = "x", .address_count = 1, .addresses = {{"10.0.0.7", 7600}}}, NULL, QH_EPERM},
    {{.name = "x", .address_count = 1, .addresses = {{"10.0.0.7", 7700}}}, "10.0.0.7:7700", QH_OK},
    {{.name = "x", .address_count = 1, .addresses = {{"10.0.0.9", 0}}}, "10.0.0.9:5000", QH_EPERM},
    {{.name = "x", .address_count = 1, .addresses = {{"10.0.0.9", 0}}},
     "[::ffff:10.0.0.9]:1",
     QH_EPERM},
    {{.name = "x", .address_count = 1, .addresses = {{"127.0.0.1", 0}}}, "127.0.0.1:5000", QH_OK},
};

static void put_ban(unsigned index)
{
    static struct stolen_list list = {.count = 1};
    struct record_key key = record_key_stolen();
    MESSAGE_SCOPED Quadhsm__StolenHosts *message = NULL;

    list.hosts[0] = bans[index].host;
    ck_assert_int_eq(stolen_write(&list, &message), QH_OK);
    fixture_put(&key, &message->base);
}

START_TEST(a_stolen_host_does_not_join_by_its_name_addresses_or_source)
{
    put_ban((unsigned)_i);
    fixture.source = bans[_i].source;
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), bans[_i].err);
    fixture.source = NULL;
}
END_TEST

static void put_first_ban(void)
{
    put_ban(0);
}

START_TEST(a_ban_stops_a_join_that_is_under_way_or_repeated)
{
    if (_i == 0) {
        fixture.before_proposal = put_first_ban;
    } else {
        ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
        put_first_ban();
    }
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_EPERM);
    ck_assert_int_eq(fixture.answer->result_case, QUADHSM__RESPONSE__RESULT__NOT_SET);
}
END_TEST

static Quadhsm__Request *member_message(void)
{
    Quadhsm__Request *message = join_message(token_secret, "eu-1");

    message->join->format = 4;
    message->join->unlocks_by_member = true;
    return message;
}

/* The record lets the node get its key from a member even if the node restarts at once. */
START_TEST(a_node_that_unlocks_by_members_is_noted_as_it_joins)
{
    struct record_key format_key = record_key_format(), key = record_key_member(RAFT_ID);
    struct record_key shares_key = record_key_unlock();
    Quadhsm__UnlockShares shares = QUADHSM__UNLOCK_SHARES__INIT;
    struct store_record record;
    Qhrec__Format format;

    qhrec__format__init(&format);
    format.writable = _i == 0 ? 4 : 3; /* which has no such record yet */
    fixture_put(&format_key, &format.base);
    if (_i == 0) { /* nothing could unlock the node yet */
        ck_assert_int_eq(ask(member_message(), NULL), QH_EREFUSED);
    }
    fixture_put(&shares_key, &shares.base);
    ck_assert_int_eq(ask(member_message(), NULL), QH_OK);
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record) == (_i == 0));
}
END_TEST

/* A witness can join only beside a data node. */
static void put_data_node(void)
{
    struct record_key key = record_key_node(1000);
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = 1000;
    node.name = (char[]){"data"};
    node.region = (char[]){"eu"};
    node.peer_host = node.client_host = (char[]){"10.0.0.100"};
    node.peer_port = node.client_port = 7600;
    fixture_put(&key, &node.base);
}

START_TEST(a_token_that_was_made_earlier_gives_witnesses_no_majority)
{
    put_data_node();
    for (unsigned i = 0; i < 2; i++) {
        Quadhsm__Request *message = join_message(token_secret, i == 0 ? "w-1" : "w-2");

        put_token(true);
        message->join->witness = true;
        message->join->raft_id += i;
        ck_assert_int_eq(ask(message, NULL), i == 0 ? QH_OK : QH_EREFUSED);
    }
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "would be a majority"));
}
END_TEST

START_TEST(a_witness_gets_no_key_and_a_certificate_that_clients_refuse)
{
    Quadhsm__Request *message = join_message(token_secret, "w-1");
    char unit[16] = "";
    const unsigned char *next;
    X509 *certificate;

    put_data_node();
    put_token(true);
    message->join->witness = true;
    ck_assert_int_eq(ask(message, NULL), QH_OK);
    ck_assert_uint_eq(fixture.answer->join->sealed_cmk.len, 0);
    next = fixture.answer->join->certificate.data;
    certificate = d2i_X509(NULL, &next, (long)fixture.answer->join->certificate.len);
    ck_assert_ptr_nonnull(certificate);
    (void)X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_organizationalUnitName,
                                    unit, sizeof unit);
    ck_assert_str_eq(unit, PKI_WITNESS_UNIT);
    X509_free(certificate);
}
END_TEST

START_TEST(join_with_a_wrong_token_is_refused_without_a_result)
{
    struct secret *guess;

    ck_assert_int_eq(secret_new(JOIN_TOKEN_SECRET_SIZE, &guess), QH_OK);
    ck_assert_int_eq(ask(join_message(guess, "eu-1"), NULL), QH_EPERM);
    ck_assert_int_eq(fixture.answer->result_case, QUADHSM__RESPONSE__RESULT__NOT_SET);
    secret_free(guess);
}
END_TEST

static Quadhsm__Request *other_box(Quadhsm__Request *message)
{
    message->join->key_box_pk.data[0] ^= 1;
    return message;
}

/* The joiner retries at another member on another connection, so a stored answer is of no use. */
START_TEST(a_joiner_that_heard_nothing_is_told_again)
{
    uint64_t revision;

    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
    revision = store_revision(fixture.store);
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
    ck_assert_uint_eq(store_revision(fixture.store), revision);
    ck_assert_uint_eq(fixture.answer->join->sealed_cmk.len,
                      crypto_box_SEALBYTES + KEYRING_CMK_SIZE);
    ck_assert_uint_eq(fixture.answer->join->n_nodes, 0); /* the joiner is not listed */
    ck_assert_int_eq(ask(other_box(join_message(token_secret, "eu-1")), NULL), QH_EPERM);
}
END_TEST

/* Simulates a join at another member, which writes the node's record and notes that names were
 * given. */
static void join_elsewhere(void)
{
    struct record_key key = record_key_node(RAFT_ID + 1);
    ProtobufCMessage *settings;
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = RAFT_ID + 1;
    node.name = (char[]){"eu-1"};
    fixture_put(&key, &node.base);
    key = record_key_settings();
    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &key, &qhrec__settings__descriptor,
                                 &settings, NULL),
                     QH_OK);
    fixture_put(&key, settings);
    wire_message_free(settings);
}

START_TEST(two_that_join_with_one_name_at_once_do_not_both_succeed)
{
    fixture.before_proposal = join_elsewhere;
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_EEXIST);
    ck_assert_ptr_null(directory_node(view_directory(fixture.node.view), RAFT_ID));
    ck_assert_int_eq(ask(join_message(token_secret, "eu-2"), NULL), QH_OK);
}
END_TEST

START_TEST(a_join_counts_as_giving_a_name)
{
    struct record_key key = record_key_settings();
    struct store_record before, after;

    ck_assert(store_get(fixture.store, record_key_bytes(&key), &before));
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &after));
    ck_assert_uint_gt(after.mod_revision, before.mod_revision);
}
END_TEST

/* A joiner needs no certificate, so it must not get the answer stored for an administrator. */
START_TEST(the_request_id_of_another_request_gives_nothing)
{
    static const uint8_t id[ONCE_ID_SIZE] = {42};
    Quadhsm__Request *message = fixture_role_init(HSM_ROLE_PO, "1234");
    struct secret *guess;

    memcpy(message->request_id.data, id, ONCE_ID_SIZE);
    fixture.origin = REQUEST_FROM_CLIENT;
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_OK);
    fixture.origin = REQUEST_FROM_JOINER;
    ck_assert_int_eq(secret_new(JOIN_TOKEN_SECRET_SIZE, &guess), QH_OK);
    ck_assert_int_eq(ask(join_message(guess, "eu-1"), id), QH_EPERM);
    secret_free(guess);
}
END_TEST

START_TEST(a_retry_gets_the_first_answer_and_another_joiner_does_not)
{
    static const uint8_t id[ONCE_ID_SIZE] = {42};

    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), id), QH_OK);
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), id), QH_OK);
    ck_assert_int_eq(fixture.answer->result_case, QUADHSM__RESPONSE__RESULT_JOIN);
    make_csr();
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), id), QH_EPERM);
}
END_TEST

/* ---- a node that announces a new address ---- */

/* Without a proof. */
static Quadhsm__Request *announce_message(const char *name, const char *host, bool witness)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__Announce *announce = wire_zalloc(sizeof *announce);

    quadhsm__announce__init(announce);
    announce->raft_id = RAFT_ID;
    announce->node = wire_string(name);
    announce->peer_host = wire_string(host);
    announce->peer_port = 7601;
    announce->client_host = wire_string(witness ? "" : host);
    announce->client_port = witness ? 0 : 7600;
    message->op_case = QUADHSM__REQUEST__OP_ANNOUNCE;
    message->announce = announce;
    return message;
}

static void hash_of(const Quadhsm__Request *message, uint8_t ret_hash[FINGERPRINT_SIZE])
{
    static const uint8_t exporter[32]; /* of requests in this fixture */

    ck_assert_int_eq(admin_announce_hash(message->announce, exporter, ret_hash), QH_OK);
}

static Quadhsm__Request *proved(Quadhsm__Request *message)
{
    uint8_t hash[FINGERPRINT_SIZE], mac[SEAL_MAC_SIZE];

    hash_of(message, hash);
    seal_mac(keyring_receipt_key(fixture.keyring), (struct bytes){hash, sizeof hash}, mac);
    message->announce->proof = wire_bytes((struct bytes){mac, sizeof mac});
    return message;
}

static enum qh_err announce(Quadhsm__Request *message)
{
    return fixture_ask(message, 0, HSM_ROLE_NONE, dispatch_handle);
}

static const struct directory_node *joined(void)
{
    return directory_node(view_directory(fixture.node.view), RAFT_ID);
}

START_TEST(a_node_with_the_clusters_key_is_found_at_its_new_address)
{
    Quadhsm__Request *message;

    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
    ck_assert_int_eq(announce(announce_message("eu-1", "10.0.0.8", false)), QH_EPERM);
    message = proved(announce_message("eu-1", "10.0.0.8", false));
    message->announce->peer_port++; /* not what was proved */
    ck_assert_int_eq(announce(message), QH_EPERM);
    ck_assert_str_eq(joined()->peer_host, "10.0.0.7");
    ck_assert_int_eq(announce(proved(announce_message("eu-1", "10.0.0.8", false))), QH_OK);
    ck_assert_str_eq(joined()->peer_host, "10.0.0.8");
    ck_assert_str_eq(joined()->client_host, "10.0.0.8");
    ck_assert_str_eq(fixture.address.name, "eu-1");
    ck_assert_str_eq(fixture.address.host, "10.0.0.8");
}
END_TEST

START_TEST(members_connect_to_the_new_address_before_there_is_a_majority)
{
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
    fixture.no_majority = true;
    ck_assert_int_ne(announce(proved(announce_message("eu-1", "10.0.0.8", false))), QH_OK);
    ck_assert_str_eq(joined()->peer_host, "10.0.0.7");
    ck_assert_str_eq(fixture.address.host, "10.0.0.8");
}
END_TEST

START_TEST(a_removed_node_is_told_so)
{
    struct record_key key = record_key_removed(RAFT_ID);
    Qhrec__RemovedNode removed;

    qhrec__removed_node__init(&removed);
    removed.raft_id = RAFT_ID;
    removed.name = (char[]){"eu-1"};
    ck_assert_int_eq(announce(proved(announce_message("eu-1", "10.0.0.8", false))), QH_ENOTFOUND);
    fixture_put(&key, &removed.base);
    fixture.member = RAFT_ID; /* its vote is still needed */
    ck_assert_int_eq(announce(proved(announce_message("eu-1", "10.0.0.8", false))), QH_OK);
    fixture.member = 0;
    ck_assert_int_eq(announce(proved(announce_message("eu-1", "10.0.0.8", false))), QH_EREFUSED);
    ck_assert_int_eq(announce(announce_message("eu-1", "10.0.0.8", false)), QH_EPERM);
    fixture.status.differs = true; /* The removal may be part of a lost history. */
    ck_assert_int_eq(announce(proved(announce_message("eu-1", "10.0.0.8", false))), QH_ESTALE);
}
END_TEST

static enum qh_err announce_of(uint64_t generation)
{
    Quadhsm__Request *message = announce_message("eu-1", "10.0.0.8", false);

    message->announce->generation = generation;
    return announce(proved(message));
}

TEST_WRAPS(left_out_note);
void __wrap_left_out_note(struct control *control)
{
    control->left_out = true;
}

START_TEST(a_survivor_at_a_new_address_shows_that_this_node_is_left_out)
{
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
    ck_assert_int_eq(announce_of(atomic_load(&fixture.node.generation) + 1), QH_ESTALE);
    ck_assert(left_out_is(&fixture.control));
}
END_TEST

START_TEST(the_newer_generation_decides_who_is_left_out)
{
    struct record_key key = record_key_removed(RAFT_ID);
    Qhrec__RemovedNode removed;

    atomic_store(&fixture.node.generation, 2);
    ck_assert_int_eq(announce_of(1), QH_EGENERATION); /* also if it is unknown */
    qhrec__removed_node__init(&removed);
    removed.raft_id = RAFT_ID;
    removed.name = (char[]){"eu-1"};
    fixture_put(&key, &removed.base);
    ck_assert_int_eq(announce_of(2), QH_EREFUSED);
    ck_assert_int_eq(announce_of(3), QH_ENOTFOUND);
}
END_TEST

/* The generation is wrong, which the receiver checks last. */
static Quadhsm__Request *introducing(Quadhsm__Request *message)
{
    static const uint8_t exporter[32];
    uint8_t hash[FINGERPRINT_SIZE], mac[SEAL_MAC_SIZE];

    message->announce->generation = 99;
    ck_assert_int_eq(admin_hash("quadhsm-introduce", &message->announce->base, exporter, hash),
                     QH_OK);
    seal_mac(keyring_receipt_key(fixture.keyring), (struct bytes){hash, sizeof hash}, mac);
    message->announce->proof = wire_bytes((struct bytes){mac, sizeof mac});
    return message;
}

static enum qh_err introduce(const char *name)
{
    return announce(introducing(announce_message(name, "10.0.0.8", false)));
}

START_TEST(a_leader_that_was_removed_or_has_another_generation_is_not_admitted)
{
    struct record_key key = record_key_removed(RAFT_ID);
    Qhrec__RemovedNode removed;
    Quadhsm__Request *message = introducing(announce_message("eu-1", "10.0.0.8", false));

    message->announce->proof.data[0] ^= 1;
    ck_assert_int_eq(announce(message), QH_EPERM);
    ck_assert_int_eq(introduce("eu-1"), QH_EGENERATION);
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
    ck_assert_int_eq(introduce("eu-1"), QH_EGENERATION);
    ck_assert_int_eq(introduce("eu-2"), QH_EPERM);
    qhrec__removed_node__init(&removed);
    removed.raft_id = RAFT_ID;
    removed.name = (char[]){"eu-1"};
    fixture_put(&key, &removed.base);
    ck_assert_int_eq(introduce("eu-1"), QH_EPERM);
}
END_TEST

/* Signs the message and attaches the certificate that the witness got when it joined. */
static Quadhsm__Request *signed_by(Quadhsm__Request *message, struct bytes certificate)
{
    const unsigned char *next = secret_view(csr_key);
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &next, (long)secret_size(csr_key));
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    uint8_t hash[FINGERPRINT_SIZE], signature[256];
    size_t size = sizeof signature;

    hash_of(message, hash);
    ck_assert_int_eq(EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key), 1);
    ck_assert_int_eq(EVP_DigestSign(context, signature, &size, hash, sizeof hash), 1);
    message->announce->certificate = wire_bytes(certificate);
    message->announce->signature = wire_bytes((struct bytes){signature, size});
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    return message;
}

START_TEST(a_witness_proves_itself_with_its_certificate)
{
    Quadhsm__Request *message = join_message(token_secret, "w-1");
    uint8_t room[PKI_DER_SIZE_MAX];
    struct bytes certificate;

    put_data_node();
    put_token(true);
    message->join->witness = true;
    ck_assert_int_eq(ask(message, NULL), QH_OK);
    certificate = (struct bytes){room, fixture.answer->join->certificate.len};
    ck_assert_uint_le(certificate.size, sizeof room);
    memcpy(room, fixture.answer->join->certificate.data, certificate.size);
    ck_assert_int_eq(announce(signed_by(announce_message("w-2", "10.0.0.8", true), certificate)),
                     QH_EPERM);
    ck_assert_int_eq(announce(signed_by(announce_message("w-1", "10.0.0.8", true), certificate)),
                     QH_OK);
    ck_assert_str_eq(joined()->peer_host, "10.0.0.8");
    make_csr(); /* another key */
    ck_assert_int_eq(announce(signed_by(announce_message("w-1", "10.0.0.9", true), certificate)),
                     QH_EPERM);
}
END_TEST

/* ---- pins ---- */

static void join_with_pin(void)
{
    Quadhsm__Request *message = join_message(token_secret, "eu-1");

    fixture_write_format(formats_version(FEATURE_PINS));
    message->join->format = formats_current();
    ck_assert_int_eq(ask(message, NULL), QH_OK);
    ck_assert_ptr_nonnull(formats_pin(view_directory(fixture.node.view), RAFT_ID));
}

/* Signs with the present key, for which the cluster's authority makes a certificate. */
static Quadhsm__Request *certified(Quadhsm__Request *message)
{
    const struct admin_order order = {pki_issue_node, message->announce->node, buffer_bytes(csr),
                                      clock_unix_ms() / 1000};
    Quadhsm__JoinDone *done = wire_message_new(&quadhsm__join_done__descriptor);
    const char *detail = NULL;

    ck_assert_int_eq(
        admin_issue(fixture.keyring, fixture.store, &order, &done->certificate, &done->ca, &detail),
        QH_OK);
    (void)signed_by(message, wire_span(done->certificate));
    wire_message_free(&done->base);
    return message;
}

static Quadhsm__Request *moving(void)
{
    return announce_message("eu-1", "10.0.0.8", false);
}

START_TEST(a_data_node_moves_only_with_its_own_key_and_the_master_key)
{
    uint8_t proof[SEAL_MAC_SIZE];

    join_with_pin();
    ck_assert_int_eq(announce(certified(moving())), QH_EPERM); /* It is locked. */
    ck_assert_int_eq(announce(proved(moving())), QH_EPERM);
    ck_assert_str_eq(joined()->peer_host, "10.0.0.7");
    ck_assert_int_eq(announce(proved(certified(moving()))), QH_OK);
    ck_assert_str_eq(joined()->peer_host, "10.0.0.8");
    ck_assert_int_eq(announce(proved(certified(moving()))), QH_OK);
    admin_member_proof(fixture.keyring, (const uint8_t[32]){0}, proof);
    ck_assert_uint_eq(fixture.answer->member_proof.len, sizeof proof);
    ck_assert_mem_eq(fixture.answer->member_proof.data, proof, sizeof proof);
    make_csr(); /* another key */
    ck_assert_int_eq(announce(proved(certified(moving()))), QH_EPERM);
}
END_TEST

START_TEST(a_known_leader_introduces_itself_only_with_its_own_key)
{
    Quadhsm__Request *message = moving();

    join_with_pin();
    message->announce->generation = 99; /* The signature covers it. */
    ck_assert_int_eq(announce(introducing(certified(message))), QH_EGENERATION);
    ck_assert_int_eq(introduce("eu-1"), QH_EPERM);
    make_csr();
    message = moving();
    message->announce->generation = 99;
    ck_assert_int_eq(announce(introducing(certified(message))), QH_EPERM);
}
END_TEST

START_TEST(only_a_node_that_is_cut_off_believes_in_an_unknown_leader)
{
    join_with_pin();
    fixture.status.id = RAFT_ID;
    for (unsigned voters = 1; voters <= 2; voters++) {
        Quadhsm__Request *message = announce_message("eu-2", "10.0.0.8", false);

        fixture.status.peer_count = voters;
        fixture.status.peers[voters - 1] =
            (struct replica_peer_status){.id = RAFT_ID + voters - 1, .voter = true};
        message->announce->raft_id = RAFT_ID + 2;
        ck_assert_int_eq(announce(introducing(message)), voters == 1 ? QH_EPERM : QH_EGENERATION);
    }
}
END_TEST

START_TEST(the_token_of_a_replaced_node_is_for_its_name)
{
    struct record_key key = record_key_token(token_id);
    Qhrec__JoinToken token;

    qhrec__join_token__init(&token);
    token.secret = (ProtobufCBinaryData){JOIN_TOKEN_SECRET_SIZE, secret_bytes(token_secret)};
    token.expires_unix_ms = UINT64_MAX;
    token.node = (char[]){"eu-1"};
    fixture_put(&key, &token.base);
    ck_assert_int_eq(ask(join_message(token_secret, "eu-2"), NULL), QH_EINVAL);
    ck_assert_int_eq(ask(join_message(token_secret, "eu-1"), NULL), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_join");
    TCase *tcase = tcase_create("handle_join");

    tcase_set_timeout(tcase, 120.0); /* Argon2id is slow under sanitizers */
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, join_token_admits_one_node_only);
    tcase_add_loop_test(tcase, a_stolen_host_does_not_join_by_its_name_addresses_or_source, 0,
                        sizeof bans / sizeof *bans);
    tcase_add_loop_test(tcase, a_ban_stops_a_join_that_is_under_way_or_repeated, 0, 2);
    tcase_add_test(tcase, a_build_that_cannot_read_what_is_stored_does_not_join);
    tcase_add_loop_test(tcase, a_node_that_unlocks_by_members_is_noted_as_it_joins, 0, 2);
    tcase_add_test(tcase, a_witness_gets_no_key_and_a_certificate_that_clients_refuse);
    tcase_add_test(tcase, join_with_a_wrong_token_is_refused_without_a_result);
    tcase_add_test(tcase, a_joiner_that_heard_nothing_is_told_again);
    tcase_add_test(tcase, two_that_join_with_one_name_at_once_do_not_both_succeed);
    tcase_add_test(tcase, a_join_counts_as_giving_a_name);
    tcase_add_test(tcase, the_request_id_of_another_request_gives_nothing);
    tcase_add_test(tcase, a_retry_gets_the_first_answer_and_another_joiner_does_not);
    tcase_add_test(tcase, a_node_with_the_clusters_key_is_found_at_its_new_address);
    tcase_add_test(tcase, members_connect_to_the_new_address_before_there_is_a_majority);
    tcase_add_test(tcase, a_removed_node_is_told_so);
    tcase_add_test(tcase, the_newer_generation_decides_who_is_left_out);
    tcase_add_test(tcase, a_survivor_at_a_new_address_shows_that_this_node_is_left_out);
    tcase_add_test(tcase, a_leader_that_was_removed_or_has_another_generation_is_not_admitted);
    tcase_add_test(tcase, a_witness_proves_itself_with_its_certificate);
    tcase_add_test(tcase, a_token_that_was_made_earlier_gives_witnesses_no_majority);
    tcase_add_test(tcase, the_token_of_a_replaced_node_is_for_its_name);
    tcase_add_test(tcase, a_data_node_moves_only_with_its_own_key_and_the_master_key);
    tcase_add_test(tcase, a_known_leader_introduces_itself_only_with_its_own_key);
    tcase_add_test(tcase, only_a_node_that_is_cut_off_believes_in_an_unknown_leader);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
