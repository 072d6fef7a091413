/* Tests renewing the certificates of clients and witnesses, and recording their last use. */
#include "base/clock.h"
#include "crypto/pki/pki.h"
#include "node/admin/admin.h"
#include "node/control/client_times.h"
#include "node/member/witness_signature.h"
#include "node/jobs/jobs.h"
#include "node/control/client_seen.h"
#include "node/request/successor.h"
#include "tests/unit/fixture/admin_fixture.h"

#define DAY_S 86400u
#define TIMEOUT_S 120 /* password hashing is slow on a busy machine */

static struct buffer csr;
static struct secret *key;

/* ---- in place of the replica ---- */

/* ---- the scenario ---- */

static void set_password(const char *password)
{
    SECRET_SCOPED struct secret *secret = NULL;
    struct record_key name = record_key_settings();
    char verifier[PASSWORD_VERIFIER_SIZE];
    Qhrec__Settings settings;
    Qhrec__RoleAuth so;

    ck_assert_int_eq(secret_from((const uint8_t *)password, strlen(password), &secret), QH_OK);
    ck_assert_int_eq(password_make(secret, verifier), QH_OK);
    qhrec__settings__init(&settings);
    qhrec__role_auth__init(&so);
    so.role = HSM_ROLE_SO;
    so.verifier = verifier;
    so.epoch = 1;
    settings.so = &so;
    settings.partitions_max = 10;
    settings.cluster_name = (char[]){"test"};
    fixture_put(&name, &settings.base);
}

static void setup(void)
{
    fixture_setup();
    fixture.status.id = 7;
    fixture_write_format(2);
    ck_assert_int_eq(pki_request_new("client:user", &key, &csr), QH_OK);
}

static void teardown(void)
{
    free(csr.base);
    secret_free(key);
    fixture_teardown();
}

static const struct directory *directory(void)
{
    return view_directory(fixture.node.view);
}

static const struct directory_client *user(void)
{
    return directory_client_by_name(directory(), "user");
}

/* ---- by the client ---- */

static uint8_t presented[FINGERPRINT_SIZE]; /* the certificate of the connection */

static void renew_as(struct request *request)
{
    memcpy(request->fingerprint, presented, sizeof presented);
    dispatch_handle(request);
}

static enum qh_err ask_renew(const struct buffer *request)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_CLIENT_RENEW;
    message->client_renew = wire_zalloc(sizeof *message->client_renew);
    quadhsm__client_renew__init(message->client_renew);
    message->client_renew->csr = wire_bytes((struct bytes){request->base, request->size});
    return fixture_ask(message, USER, HSM_ROLE_NONE, renew_as);
}

static struct bytes issued(void)
{
    const Quadhsm__ClientCertificate *answer = fixture.answer->client_certificate;

    ck_assert_int_eq(fixture.answer->result_case, QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE);
    return (struct bytes){answer->certificate.data, answer->certificate.len};
}

START_TEST(a_renewed_client_is_known_by_both_certificates)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];
    struct pki_life life;

    memset(presented, (uint8_t)~USER, sizeof presented);
    ck_assert_int_eq(ask_renew(&csr), QH_OK);
    ck_assert(pki_cert_fits(issued(), (struct bytes){csr.base, csr.size}));
    ck_assert_int_eq(pki_fingerprint(issued(), fingerprint), QH_OK);
    ck_assert_ptr_eq(directory_client_of(directory(), fingerprint), user());
    ck_assert_ptr_eq(directory_client_of(directory(), presented), user());
    ck_assert_int_eq(pki_cert_life(issued(), &life), QH_OK);
    ck_assert_uint_eq(user()->certificate_ends_unix_s, life.until_s);
    ck_assert_uint_eq(user()->old_ends_unix_s, 1234 + 1095 * DAY_S);
    ck_assert_uint_eq(user()->partition_count, 1); /* the rest of the record is as it was */
}
END_TEST

START_TEST(all_machines_of_a_client_get_the_same_certificate)
{
    uint8_t first[FINGERPRINT_SIZE], second[FINGERPRINT_SIZE];
    uint64_t revision;

    /* The previous certificate is still valid, as for any client that renews in time. */
    memset(presented, (uint8_t)~USER, sizeof presented);
    ck_assert_int_eq(ask_renew(&csr), QH_OK);
    ck_assert_int_eq(pki_fingerprint(issued(), first), QH_OK);
    revision = store_revision(fixture.store);
    ck_assert_int_eq(ask_renew(&csr), QH_OK); /* a second machine, with the old one */
    ck_assert_int_eq(pki_fingerprint(issued(), second), QH_OK);
    ck_assert_mem_eq(first, second, sizeof first);
    ck_assert_uint_eq(store_revision(fixture.store), revision);
}
END_TEST

START_TEST(a_machine_with_another_key_is_told_so)
{
    struct buffer other;
    struct secret *other_key;

    memset(presented, (uint8_t)~USER, sizeof presented);
    ck_assert_int_eq(ask_renew(&csr), QH_OK);
    ck_assert_int_eq(pki_request_new("client:user", &other_key, &other), QH_OK);
    ck_assert_int_eq(ask_renew(&other), QH_EREFUSED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "copy its folder"));
    buffer_free(&other);
    secret_free(other_key);
}
END_TEST

START_TEST(nothing_is_renewed_while_a_node_of_the_release_may_be_there)
{
    fixture_write_format(1);
    memset(presented, (uint8_t)~USER, sizeof presented);
    ck_assert_int_eq(ask_renew(&csr), QH_EUNSUPPORTED);
    ck_assert_uint_eq(user()->old_ends_unix_s, 0);
}
END_TEST

/* ---- by the security officer ---- */

static enum qh_err ask_reissue(const char *name, const char *password)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__ClientReissue *reissue = wire_zalloc(sizeof *reissue);
    enum qh_err err;

    quadhsm__client_reissue__init(reissue);
    reissue->name = wire_string(name);
    reissue->csr = wire_bytes((struct bytes){csr.base, csr.size});
    reissue->so_password = wire_bytes(hsm_text(password));
    message->op_case = QUADHSM__REQUEST__OP_CLIENT_REISSUE;
    message->client_reissue = reissue;
    fixture.origin = REQUEST_FROM_CONTROL;
    err = fixture_ask(message, 0, HSM_ROLE_NONE, dispatch_handle);
    fixture.origin = REQUEST_FROM_CLIENT;
    return err;
}

START_TEST(an_ended_client_gets_a_certificate_for_the_officers_password)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];

    set_password("the officer");
    ck_assert_int_eq(ask_reissue("user", "not the officer"), QH_EPIN);
    ck_assert_uint_eq(user()->certificate_ends_unix_s, 0);
    ck_assert_int_eq(ask_reissue("nobody", "the officer"), QH_ENOTFOUND);
    ck_assert_int_eq(ask_reissue("user", "the officer"), QH_OK);
    ck_assert_int_eq(pki_fingerprint(issued(), fingerprint), QH_OK);
    ck_assert_ptr_eq(directory_client_of(directory(), fingerprint), user());
    ck_assert_ptr_eq(directory_client_of(directory(), user()->old_fingerprint), user());
}
END_TEST

START_TEST(a_reissue_writes_what_the_release_reads)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];

    fixture_write_format(1);
    set_password("the officer");
    ck_assert_int_eq(ask_reissue("user", "the officer"), QH_OK);
    ck_assert_int_eq(pki_fingerprint(issued(), fingerprint), QH_OK);
    ck_assert_mem_eq(user()->fingerprint, fingerprint, FINGERPRINT_SIZE);
    ck_assert_uint_eq(user()->old_ends_unix_s, 0);
}
END_TEST

/* ---- after a restore ---- */

/* Renew with the newest certificate, so late that the client gets another one. */
static struct buffer renew_again(const struct buffer *request)
{
    struct record_key name = record_key_client(user()->id);
    ProtobufCMessage *message;
    struct buffer cert;

    ck_assert_int_eq(
        control_load_record(&fixture.control, &name, &qhrec__client__descriptor, &message), QH_OK);
    ((Qhrec__Client *)message)->old_ends_unix_s = 0;
    fixture_put(&name, message);
    wire_message_free(message);
    memcpy(presented, user()->fingerprint, sizeof presented);
    ck_assert_int_eq(ask_renew(request), QH_OK);
    ck_assert_int_eq(buffer_copy(issued(), &cert), QH_OK);
    return cert;
}

/* Bring back a record of the client that has never been renewed. With another @first, it is the
 * record of another client of the same name. */
static void restore(uint8_t first)
{
    struct record_key name = record_key_client(user()->id);
    Quadhsm__IssuedCertificate none = QUADHSM__ISSUED_CERTIFICATE__INIT;
    ProtobufCMessage *message;

    ck_assert_int_eq(
        control_load_record(&fixture.control, &name, &qhrec__client__descriptor, &message), QH_OK);
    memset(((Qhrec__Client *)message)->fingerprint.data, first, FINGERPRINT_SIZE);
    ((Qhrec__Client *)message)->old_fingerprint.len = 0;
    fixture_put(&name, message);
    wire_message_free(message);
    name = record_key_issued(user()->id);
    fixture_put(&name, &none.base);
}

static bool asks_again, asks_for_ever; /* what the last connects() was told, at first and later */

/* Connect with @cert, and return true if the records know it after the job has run. */
static bool connects(struct buffer cert)
{
    const uint8_t *next = cert.base;
    X509 *parsed = d2i_X509(NULL, &next, (long)cert.size);
    struct successor *successor;

    ck_assert_int_eq(pki_fingerprint(buffer_bytes(cert), presented), QH_OK);
    successor = successor_new(fixture.node.view, parsed, presented);
    X509_free(parsed);
    if (successor != NULL) {
        asks_again = successor_offer(fixture.node.view, &successor);
    }
    if (successor != NULL) {
        successor->first_offered_ms -= SUCCESSOR_DOUBT_MS;
        asks_for_ever = successor_offer(fixture.node.view, &successor);
    }
    free(successor);
    atomic_store(&fixture.node.leader_seen_ms, clock_monotonic_ms());
    job_run_now(job_find(&fixture.control, &adopt_job));
    fixture_apply();
    return directory_client_of(directory(), presented) == user();
}

START_TEST(a_certificate_is_accepted_after_so_many_lost_renewals)
{
    struct buffer certs[LINEAGE_MAX + 1];

    (void)fixture_add_job(&adopt_job);
    for (unsigned i = 0; i <= LINEAGE_MAX; i++) {
        certs[i] = renew_again(&csr);
    }
    ck_assert(!connects(certs[0])); /* replaced ones do not come back */
    restore(0x55);
    ck_assert(!connects(certs[0]));
    restore((uint8_t)~USER);
    ck_assert(!connects(certs[LINEAGE_MAX]));
    ck_assert(connects(certs[LINEAGE_MAX - 1]) && asks_again && asks_for_ever);
    ck_assert_mem_eq(user()->fingerprint, presented, sizeof presented);
    memset(presented, (uint8_t)~USER, sizeof presented); /* a machine that has not renewed */
    ck_assert_int_eq(ask_renew(&csr), QH_OK);
    ck_assert_int_eq(bytes_compare(issued(), buffer_bytes(certs[LINEAGE_MAX - 1])), 0);
    for (unsigned i = 0; i <= LINEAGE_MAX; i++) {
        buffer_free(&certs[i]);
    }
}
END_TEST

/* The certificates of a test are issued within seconds, so the record must tell their order. */
static void move_end(int days)
{
    struct record_key name = record_key_client(user()->id);
    ProtobufCMessage *message;

    ck_assert_int_eq(
        control_load_record(&fixture.control, &name, &qhrec__client__descriptor, &message), QH_OK);
    ((Qhrec__Client *)message)->certificate_ends_unix_s += (uint64_t)(days * INT64_C(86400));
    fixture_put(&name, message);
    wire_message_free(message);
}

/* In the second turn the renewal after the restore replaces the key. */
START_TEST(a_lost_certificate_outlives_another_renewal_only_for_the_same_key)
{
    SECRET_SCOPED struct secret *other_key = NULL;
    struct buffer lost = renew_again(&csr), other, newest;

    (void)fixture_add_job(&adopt_job);
    ck_assert_int_eq(pki_request_new("client:user", &other_key, &other), QH_OK);
    ck_assert_uint_eq(lineage_read(buffer_bytes(lost), keyring_once_key(fixture.keyring)).count, 0);
    restore((uint8_t)~USER);
    newest = renew_again(_i == 0 ? &csr : &other);
    move_end(1);
    ck_assert_int_eq(connects(lost), _i == 0);
    ck_assert(asks_again && !asks_for_ever);
    ck_assert_uint_eq(user()->old_fingerprint[0], (uint8_t)~USER); /* a machine may still show it */
    move_end(-1);
    ck_assert(connects(newest));
    ck_assert_int_eq(connects(lost), _i == 0);
    ck_assert(connects(newest));
    buffer_free(&lost);
    lost = renew_again(&csr); /* another key begins a new lineage */
    ck_assert_uint_eq(lineage_read(buffer_bytes(lost), keyring_receipt_key(fixture.keyring)).count,
                      _i == 0 ? 2 : 0);
    ck_assert(connects(newest));
    buffer_free(&lost);
    buffer_free(&other);
    buffer_free(&newest);
}
END_TEST

/* ---- by a witness ---- */

static void put_witness(void)
{
    struct record_key name = record_key_node(9);
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = 9;
    node.name = (char[]){"omega"};
    node.region = (char[]){"eu"};
    node.witness = true;
    node.peer_host = (char[]){"10.0.0.9"};
    node.peer_port = 7601;
    fixture_put(&name, &node.base);
}

/* Returns a certificate for the witness that expired years ago. */
static struct buffer ended_certificate(const struct buffer *request)
{
    Qhrec__Authority *authority;
    struct secret *ca_key;
    struct buffer cert;
    const char *detail;

    ck_assert_int_eq(admin_load_authority(fixture.keyring, fixture.store, &authority, &detail),
                     QH_OK);
    ck_assert_int_eq(secret_from(authority->key.data, authority->key.len, &ca_key), QH_OK);
    ck_assert_int_eq(
        pki_issue_witness((struct bytes){authority->certificate.data, authority->certificate.len},
                          ca_key, (struct bytes){request->base, request->size}, "omega", 1500000000,
                          &cert),
        QH_OK);
    secret_free(ca_key);
    wire_message_free(&authority->base);
    return cert;
}

static enum qh_err ask_node_renew(uint64_t raft_id, bool damage)
{
    static const uint8_t exporter[32]; /* as the fixture's requests have it */
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__NodeRenew *renew = wire_zalloc(sizeof *renew);
    uint8_t hash[FINGERPRINT_SIZE];
    ProtobufCBinaryData signature;
    struct buffer request, cert;
    struct secret *node_key;
    enum qh_err err;

    ck_assert_int_eq(pki_request_new("omega", &node_key, &request), QH_OK);
    cert = ended_certificate(&request);
    quadhsm__node_renew__init(renew);
    renew->raft_id = raft_id;
    renew->node = wire_string("omega");
    renew->csr = wire_bytes(buffer_bytes(request));
    renew->certificate = wire_bytes(buffer_bytes(cert));
    ck_assert_int_eq(witness_signature_hash(renew, exporter, hash), QH_OK);
    hash[0] ^= damage;
    ck_assert_int_eq(witness_signature_sign(node_key, hash, &signature), QH_OK);
    renew->signature = wire_bytes((struct bytes){signature.data, signature.len});
    message->op_case = QUADHSM__REQUEST__OP_NODE_RENEW;
    message->node_renew = renew;
    fixture.origin = REQUEST_FROM_JOINER;
    err = fixture_ask(message, 0, HSM_ROLE_NONE, dispatch_handle);
    fixture.origin = REQUEST_FROM_CLIENT;
    if (err == QH_OK) {
        ck_assert(pki_cert_fits(issued(), buffer_bytes(request)));
    }
    free(signature.data);
    buffer_free(&request);
    buffer_free(&cert);
    secret_free(node_key);
    return err;
}

START_TEST(a_witness_proves_itself_with_a_certificate_that_has_ended)
{
    struct pki_life life;

    put_witness();
    atomic_store(&fixture.node.leader_seen_ms, clock_monotonic_ms());
    ck_assert_int_eq(ask_node_renew(9, false), QH_OK);
    ck_assert_int_eq(pki_cert_life(issued(), &life), QH_OK);
    ck_assert_uint_eq(directory_node(directory(), 9)->certificate_ends_unix_s, life.until_s);
    ck_assert_int_eq(ask_node_renew(9, true), QH_EPERM);
    ck_assert_int_eq(ask_node_renew(8, false), QH_ENOTFOUND);
}
END_TEST

START_TEST(a_witness_gets_it_without_a_majority)
{
    put_witness();
    atomic_store(&fixture.node.has_leader, false);
    fixture.no_majority = true;
    ck_assert_int_eq(ask_node_renew(9, false), QH_OK);
    ck_assert_uint_eq(directory_node(directory(), 9)->certificate_ends_unix_s, 0);
}
END_TEST

/* ---- when clients were seen ---- */

static void flush_seen(void)
{
    client_seen_flush(&fixture.control);
    job_tick_all(&fixture.control, clock_monotonic_ms());
}

START_TEST(a_client_that_stays_is_written_once_an_hour)
{
    uint64_t now_s = 1900000000;
    struct client_seen *seen = fixture_add_job(&client_seen_job);
    struct client_times *times;
    unsigned writes = 0;

    atomic_store(&fixture.node.leader_seen_ms, clock_monotonic_ms());
    memset(presented, (uint8_t)~USER, sizeof presented);
    for (unsigned minute = 0; minute < 150; minute++) {
        uint64_t revision = store_revision(fixture.store);

        ck_assert_ptr_nonnull(directory_client(directory(), presented));
        client_seen_note(seen, directory(), now_s + 60ull * minute);
        flush_seen();
        fixture_apply();
        writes += store_revision(fixture.store) > revision;
    }
    ck_assert_uint_eq(writes, 3); /* at once, and after each hour */
    ck_assert_int_eq(client_times_load(&fixture.control, directory(), &times), QH_OK);
    for (unsigned i = 0; i < directory()->client_count; i++) {
        bool is_user = directory()->clients[i].id[0] == USER;

        ck_assert_uint_eq(client_times_last(&times[i]), is_user ? now_s + 7200 : 0);
    }
    free(times);
    /* It survives a restart. */
    memset(seen, 0, sizeof *seen);
    flush_seen();
    ck_assert_uint_eq(seen->count, 1);
    ck_assert_uint_eq(seen->list[0].unix_s, now_s + 7200);
}
END_TEST

START_TEST(a_certificate_of_before_that_is_in_use_is_noticed)
{
    uint64_t now_s = clock_unix_ms() / 1000;
    struct client_times times = {.unix_s = now_s, .old_unix_s = now_s - DAY_S};

    memset(presented, (uint8_t)~USER, sizeof presented);
    ck_assert_int_eq(ask_renew(&csr), QH_OK);
    {
        struct directory_client client = *user();

        client.old_ends_unix_s = now_s + DAY_S;
        ck_assert(!client_times_uses_old(&client, &times, now_s)); /* it was renewed just now */
        client.certificate_ends_unix_s -= 10 * DAY_S;
        ck_assert(client_times_uses_old(&client, &times, now_s));
        times.old_unix_s = now_s - 3 * DAY_S; /* nobody has used it since */
        ck_assert(!client_times_uses_old(&client, &times, now_s));
        times.old_unix_s = now_s;
        client.old_ends_unix_s = now_s; /* it has ended */
        ck_assert(!client_times_uses_old(&client, &times, now_s));
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_renew");
    TCase *tcase = tcase_create("handle_renew");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, TIMEOUT_S);
    tcase_add_test(tcase, a_renewed_client_is_known_by_both_certificates);
    tcase_add_test(tcase, all_machines_of_a_client_get_the_same_certificate);
    tcase_add_test(tcase, a_machine_with_another_key_is_told_so);
    tcase_add_test(tcase, nothing_is_renewed_while_a_node_of_the_release_may_be_there);
    tcase_add_test(tcase, an_ended_client_gets_a_certificate_for_the_officers_password);
    tcase_add_test(tcase, a_reissue_writes_what_the_release_reads);
    tcase_add_test(tcase, a_certificate_is_accepted_after_so_many_lost_renewals);
    tcase_add_loop_test(tcase, a_lost_certificate_outlives_another_renewal_only_for_the_same_key, 0,
                        2);
    tcase_add_test(tcase, a_witness_proves_itself_with_a_certificate_that_has_ended);
    tcase_add_test(tcase, a_witness_gets_it_without_a_majority);
    tcase_add_test(tcase, a_client_that_stays_is_written_once_an_hour);
    tcase_add_test(tcase, a_certificate_of_before_that_is_in_use_is_noticed);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
