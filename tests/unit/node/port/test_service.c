/* Tests the client port over real TLS: which peers are admitted, what unknown peers can do, and the
 * limits. */
#include <sodium.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/certs.h"
#include "tests/unit/fixture/node_fixture.h"

static void begin(void)
{
    fixture_begin();
    fixture_start_workers(1);
    fixture_start_services();
}

static void end(void)
{
    fixture_end();
}

/* ---- Requests. */

static int call_random(struct fixture_client *client, uint32_t size)
{
    Quadhsm__Random random;
    FIXTURE_REQUEST(request);

    quadhsm__random__init(&random);
    random.size = size;
    request.op_case = QUADHSM__REQUEST__OP_RANDOM;
    request.random = &random;
    return fixture_call(client, &request);
}

static void make_slots(Quadhsm__Request *request, Quadhsm__Slots *slots, uint64_t id)
{
    quadhsm__request__init(request);
    quadhsm__slots__init(slots);
    request->id = id;
    request->op_case = QUADHSM__REQUEST__OP_SLOTS;
    request->slots = slots;
}

static void make_endpoints(Quadhsm__Request *request, Quadhsm__Endpoints *endpoints, uint64_t id)
{
    quadhsm__request__init(request);
    quadhsm__endpoints__init(endpoints);
    request->id = id;
    request->op_case = QUADHSM__REQUEST__OP_ENDPOINTS;
    request->endpoints = endpoints;
}

START_TEST(an_enrolled_client_pings_and_draws_random_bytes)
{
    struct fixture_client client;

    fixture_connect(&client, "app");
    ck_assert_int_eq(fixture_ping(&client), QH_OK);
    ck_assert_int_eq(call_random(&client, 1), QH_OK);
    ck_assert_int_eq(call_random(&client, RANDOM_SIZE_MAX), QH_OK);
    ck_assert_int_eq(call_random(&client, RANDOM_SIZE_MAX + 1), QH_ELIMIT);
    ck_assert_int_eq(call_random(&client, 0), QH_ELIMIT);
    fixture_hang_up(&client);
}
END_TEST

START_TEST(a_ping_tells_of_the_node)
{
    struct fixture_client client;
    Quadhsm__Response *response;
    Quadhsm__Ping ping;
    FIXTURE_REQUEST(request);

    quadhsm__ping__init(&ping);
    request.id = UINT64_MAX;
    request.op_case = QUADHSM__REQUEST__OP_PING;
    request.ping = &ping;
    fixture_connect(&client, "app");
    ck_assert(fixture_send(&client, &request));
    response = fixture_receive(&client);
    ck_assert_ptr_nonnull(response);
    ck_assert_uint_eq(response->id, UINT64_MAX);
    ck_assert_uint_eq(response->revision, store_revision(fixture.store));
    ck_assert_int_eq(response->result_case, QUADHSM__RESPONSE__RESULT_PONG);
    ck_assert_str_eq(response->pong->node, "alpha");
    ck_assert_str_eq(response->pong->region, "east");
    ck_assert_uint_eq(response->pong->workers, 1);
    ck_assert_int_eq((int)response->pong->readiness, QUADHSM__READINESS__READINESS_READY);
    quadhsm__response__free_unpacked(response, NULL);
    fixture_hang_up(&client);
}
END_TEST

/* ---- Who gets in. */

/* In TLS 1.3, a client learns that it was refused only at the first read after its handshake. */
static int ping_of(const char *file, const char *alpn, const char *ca)
{
    struct fixture_client client;
    int error = fixture_connect_as(&client, file, alpn, ca) ? fixture_ping(&client) : -1;

    fixture_hang_up(&client);
    return error;
}

START_TEST(a_client_without_a_certificate_is_refused)
{
    ck_assert_int_eq(ping_of(NULL, WIRE_ALPN_CLIENT, "ca"), -1);
    ck_assert(fixture_alive());
    ck_assert(fixture_until_logged("peer did not return a certificate"));
}
END_TEST

START_TEST(a_certificate_of_another_authority_is_refused)
{
    certs_make_node_foreign(fixture.dir, "client:app2");
    ck_assert_int_eq(ping_of("client:app2", WIRE_ALPN_CLIENT, "ca"), -1);
    ck_assert(fixture_alive());
}
END_TEST

START_TEST(an_expired_certificate_is_refused_though_it_is_enrolled)
{
    certs_make_node_expired(fixture.dir, "client:old");
    fixture_enroll("client:old", 2, false, 0);
    ck_assert_int_eq(ping_of("client:old", WIRE_ALPN_CLIENT, "ca"), -1);
    ck_assert(fixture_alive());
    ck_assert(fixture_until_logged("expired"));
}
END_TEST

START_TEST(a_node_is_no_client)
{
    fixture_enroll("alpha", 2, true, 0);
    ck_assert_int_eq(ping_of("alpha", WIRE_ALPN_CLIENT, "ca"), -1);
    ck_assert(fixture_alive());
    ck_assert(fixture_until_logged("not a client's"));
}
END_TEST

START_TEST(a_client_does_not_trust_a_node_of_another_authority)
{
    char other[300], path[300], moved[300];

    (void)snprintf(other, sizeof other, "%s/other", fixture.dir);
    ck_assert_int_eq(mkdir(other, 0700), 0);
    certs_make_ca(other);
    certs_path(path, sizeof path, other, "ca", "crt");
    certs_path(moved, sizeof moved, fixture.dir, "other-ca", "crt");
    ck_assert_int_eq(rename(path, moved), 0);
    ck_assert_int_eq(ping_of("app", WIRE_ALPN_CLIENT, "other-ca"), -1);
    ck_assert(fixture_alive());
}
END_TEST

START_TEST(a_client_that_is_not_enrolled_is_told_so)
{
    struct fixture_client client;

    fixture_make_client("stranger", "client:stranger");
    fixture_connect(&client, "stranger");
    ck_assert_int_eq(fixture_ping(&client), QH_ENOTENROLLED);
    ck_assert_int_eq(call_random(&client, 8), QH_ENOTENROLLED);
    fixture_enroll("stranger", 3, false, 0);
    ck_assert_int_eq(fixture_ping(&client), QH_OK);
    fixture_hang_up(&client);
}
END_TEST

START_TEST(a_client_is_refused_at_its_first_request_after_its_revocation)
{
    struct fixture_client client;

    fixture_connect(&client, "app");
    ck_assert_int_eq(call_random(&client, 8), QH_OK);
    fixture_revoke(1);
    ck_assert_int_eq(call_random(&client, 8), QH_ENOTENROLLED);
    ck_assert_int_eq(fixture_ping(&client), QH_ENOTENROLLED);
    fixture_hang_up(&client);
}
END_TEST

START_TEST(other_protocols_are_refused)
{
    ck_assert_int_eq(ping_of("app", "h2", "ca"), -1);
    ck_assert_int_eq(ping_of("app", "quadhsm-client/2", "ca"), -1);
    ck_assert_int_eq(ping_of("app", NULL, "ca"), -1);
    ck_assert(fixture_alive());
}
END_TEST

START_TEST(older_versions_of_tls_are_refused)
{
    SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
    int fd = fixture_dial();
    SSL *ssl;

    ck_assert_int_eq(SSL_CTX_set_max_proto_version(tls, TLS1_2_VERSION), 1);
    ssl = SSL_new(tls);
    ck_assert_int_eq(SSL_set_fd(ssl, fd), 1);
    ck_assert_int_ne(SSL_connect(ssl), 1);
    SSL_free(ssl);
    SSL_CTX_free(tls);
    (void)close(fd);
    ck_assert(fixture_alive());
}
END_TEST

START_TEST(a_locked_node_answers_pings_alone)
{
    struct fixture_client client;

    fixture_lock();
    fixture_connect(&client, "app");
    ck_assert_int_eq(fixture_ping(&client), QH_OK);
    ck_assert_int_eq(call_random(&client, 8), QH_ELOCKED);
    fixture_unlock();
    ck_assert_int_eq(call_random(&client, 8), QH_OK);
    fixture_hang_up(&client);
}
END_TEST

START_TEST(a_stopping_node_answers_pings_alone)
{
    struct fixture_client client;

    atomic_store(&fixture.node.readiness, QUADHSM__READINESS__READINESS_DRAINING);
    fixture_connect(&client, "app");
    ck_assert_int_eq(fixture_ping(&client), QH_OK);
    ck_assert_int_eq(call_random(&client, 8), QH_ECANCELED);
    fixture_hang_up(&client);
}
END_TEST

/* ---- Joining. */

static int call_join(struct fixture_client *client)
{
    uint8_t zeroes[32] = {0};
    Quadhsm__Join join;
    FIXTURE_REQUEST(request);

    quadhsm__join__init(&join);
    join.token_id = (ProtobufCBinaryData){16, zeroes};
    join.proof = (ProtobufCBinaryData){32, zeroes};
    request.op_case = QUADHSM__REQUEST__OP_JOIN;
    request.join = &join;
    return fixture_call(client, &request);
}

START_TEST(a_joiner_without_a_certificate_may_join_and_nothing_else)
{
    struct fixture_client client;

    ck_assert(fixture_connect_as(&client, NULL, WIRE_ALPN_JOIN, "ca"));
    ck_assert_int_eq(fixture_ping(&client), QH_EPERM);
    ck_assert_int_eq(call_random(&client, 8), QH_EPERM);
    ck_assert_int_eq(call_join(&client), QH_OK);
    fixture_hang_up(&client);
    fixture_connect(&client, "app");
    ck_assert_int_eq(call_join(&client), QH_EPERM);
    fixture_hang_up(&client);
}
END_TEST

static bool connects(const char *file, const char *alpn)
{
    struct fixture_client client;
    bool connected = fixture_connect_as(&client, file, alpn, "ca");

    fixture_hang_up(&client);
    return connected;
}

static bool a_joiner_connects(void *data)
{
    (void)data;
    return connects(NULL, WIRE_ALPN_JOIN);
}

START_TEST(joiners_are_counted_and_do_not_take_the_clients_place)
{
    struct fixture_client clients[CONN_JOINS_MAX];

    for (unsigned i = 0; i < CONN_JOINS_MAX; i++) {
        ck_assert(fixture_connect_as(&clients[i], NULL, WIRE_ALPN_JOIN, "ca"));
        ck_assert_int_eq(call_join(&clients[i]), QH_OK);
    }
    ck_assert(!a_joiner_connects(NULL));
    ck_assert(fixture_alive());
    fixture_hang_up(&clients[0]);
    ck_assert(fixture_until(a_joiner_connects, NULL));
    for (unsigned i = 1; i < CONN_JOINS_MAX; i++) {
        fixture_hang_up(&clients[i]);
    }
}
END_TEST

/* ---- Frames. */

static void put_u32(uint8_t *base, uint32_t value)
{
    for (unsigned i = 0; i < 4; i++) {
        base[i] = (uint8_t)(value >> (8 * i));
    }
}

/* Returns the error of the last answer before the connection closes. */
static int last_words(struct fixture_client *client)
{
    Quadhsm__Response *response = fixture_receive(client);
    int error;

    ck_assert_ptr_nonnull(response);
    ck_assert_uint_eq(response->id, 0);
    error = (int)response->error;
    quadhsm__response__free_unpacked(response, NULL);
    ck_assert_ptr_null(fixture_receive(client));
    return error;
}

static int answer_to(const char *file, const void *bytes, size_t size)
{
    struct fixture_client client;
    int error;

    fixture_connect(&client, file);
    ck_assert(fixture_write(&client, bytes, size));
    error = last_words(&client);
    fixture_hang_up(&client);
    return error;
}

START_TEST(an_empty_or_oversized_frame_is_told_and_ends_the_connection)
{
    uint8_t header[4];

    put_u32(header, 0);
    ck_assert_int_eq(answer_to("app", header, sizeof header), QH_ELIMIT);
    put_u32(header, WIRE_FRAME_SIZE_MAX + 1);
    ck_assert_int_eq(answer_to("app", header, sizeof header), QH_ELIMIT);
    put_u32(header, UINT32_MAX);
    ck_assert_int_eq(answer_to("app", header, sizeof header), QH_ELIMIT);
    ck_assert(fixture_alive());
    ck_assert(fixture_until_logged("a frame is empty or too large"));
    ck_assert(fixture_until_logged("address=\"127.0.0.1:"));
}
END_TEST

START_TEST(unenrolled_client_may_send_only_small_frames)
{
    struct fixture_client client;
    uint8_t *frame = calloc(1, 65536 + 4);

    fixture_make_client("stranger", "client:stranger");
    put_u32(frame, 65537);
    ck_assert_int_eq(answer_to("stranger", frame, 4), QH_ELIMIT);
    put_u32(frame, 65536);
    ck_assert_int_eq(answer_to("stranger", frame, 65536 + 4), QH_EMALFORMED);
    ck_assert(fixture_connect_as(&client, NULL, WIRE_ALPN_JOIN, "ca"));
    put_u32(frame, 65537);
    ck_assert(fixture_write(&client, frame, 4));
    ck_assert_int_eq(last_words(&client), QH_ELIMIT);
    fixture_hang_up(&client);
    free(frame);
    ck_assert(fixture_alive());
}
END_TEST

/* An enrolled client sends the largest frame first. The frame is a Ping with an unknown field. */
START_TEST(the_largest_frame_is_taken)
{
    size_t field = WIRE_FRAME_SIZE_MAX - 2 - 3 - 2 - 4;
    uint8_t *frame = calloc(1, WIRE_FRAME_SIZE_MAX + 4);
    struct fixture_client client;
    Quadhsm__Response *response;
    uint8_t *next = frame + 4;

    put_u32(frame, WIRE_FRAME_SIZE_MAX);
    *next++ = 0x08; /* id: 5 */
    *next++ = 5;
    *next++ = 0x82; /* ping: empty */
    *next++ = 0x01;
    *next++ = 0;
    *next++ = 0xfa; /* field 2047: bytes */
    *next++ = 0x7f;
    for (unsigned i = 0; i < 4; i++) { /* its size */
        next[i] = (uint8_t)((field >> (7 * i) & 0x7f) | (i < 3 ? 0x80u : 0));
    }
    fixture_connect(&client, "app");
    ck_assert(fixture_write(&client, frame, WIRE_FRAME_SIZE_MAX + 4));
    response = fixture_receive(&client);
    ck_assert_ptr_nonnull(response);
    ck_assert_uint_eq(response->id, 5);
    ck_assert_int_eq((int)response->error, QH_OK);
    quadhsm__response__free_unpacked(response, NULL);
    fixture_hang_up(&client);
    free(frame);
}
END_TEST

START_TEST(random_bytes_end_their_connection_alone)
{
    uint8_t noise[512];
    struct fixture_client bystander;

    fixture_connect(&bystander, "app");
    for (unsigned i = 0; i < 20; i++) {
        randombytes_buf(noise, sizeof noise);
        put_u32(noise, 500);
        noise[4] = 0x07; /* a wire type that does not exist */
        ck_assert_int_eq(answer_to("app", noise, 504), QH_EMALFORMED);
    }
    ck_assert_int_eq(fixture_ping(&bystander), QH_OK);
    fixture_hang_up(&bystander);
}
END_TEST

START_TEST(bytes_that_are_no_tls_are_refused)
{
    static const char text[] = "GET / HTTP/1.1\r\nHost: node\r\n\r\n";
    int fd = fixture_dial();
    char answer[512];

    ck_assert_int_eq(send(fd, text, sizeof text - 1, 0), sizeof text - 1);
    while (recv(fd, answer, sizeof answer, 0) > 0) {
    }
    (void)close(fd);
    ck_assert(fixture_alive());
}
END_TEST

START_TEST(a_truncated_frame_is_forgotten_with_its_connection)
{
    struct fixture_client client;
    uint8_t part[100] = {0};

    put_u32(part, 5000);
    fixture_connect(&client, "app");
    ck_assert_int_eq(fixture_ping(&client), QH_OK);
    ck_assert(fixture_write(&client, part, sizeof part));
    fixture_hang_up(&client);
    ck_assert(fixture_alive());
}
END_TEST

START_TEST(a_frame_may_come_byte_by_byte_and_many_in_one_record)
{
    struct buffer frame = {0};
    uint8_t *twice;
    struct fixture_client client;
    Quadhsm__Ping ping;
    FIXTURE_REQUEST(request);

    quadhsm__ping__init(&ping);
    request.op_case = QUADHSM__REQUEST__OP_PING;
    request.ping = &ping;
    ck_assert_int_eq(wire_pack(&request.base, &frame), QH_OK);
    fixture_connect(&client, "app");
    for (size_t i = 0; i < frame.size; i++) {
        ck_assert(fixture_write(&client, frame.base + i, 1));
    }
    twice = malloc(2 * frame.size);
    memcpy(twice, frame.base, frame.size);
    memcpy(twice + frame.size, frame.base, frame.size);
    ck_assert(fixture_write(&client, twice, 2 * frame.size));
    for (unsigned i = 0; i < 3; i++) {
        Quadhsm__Response *response = fixture_receive(&client);

        ck_assert_ptr_nonnull(response);
        ck_assert_int_eq((int)response->error, QH_OK);
        quadhsm__response__free_unpacked(response, NULL);
    }
    free(twice);
    wire_frame_free(&frame);
    fixture_hang_up(&client);
}
END_TEST

/* ---- Limits. */

START_TEST(a_connection_is_not_read_beyond_its_requests_under_way)
{
    struct fixture_client client;
    Quadhsm__Request request;
    Quadhsm__Slots slots;
    unsigned answers = 0;

    fixture_connect(&client, "app");
    for (unsigned i = 0; i < CONN_IN_FLIGHT_MAX + 50; i++) {
        make_slots(&request, &slots, i + 1);
        ck_assert(fixture_send(&client, &request));
    }
    ck_assert(fixture_until_parked(CONN_IN_FLIGHT_MAX));
    ck_assert(fixture_alive()); /* time for one more to be read, were it allowed */
    ck_assert_uint_eq(fixture_parked(), CONN_IN_FLIGHT_MAX);
    fixture_release();
    ck_assert(fixture_until_parked(CONN_IN_FLIGHT_MAX + 50));
    fixture_release();
    while (answers < CONN_IN_FLIGHT_MAX + 50) {
        Quadhsm__Response *response = fixture_receive(&client);

        ck_assert_ptr_nonnull(response);
        quadhsm__response__free_unpacked(response, NULL);
        answers++;
    }
    ck_assert_int_eq(fixture_ping(&client), QH_OK);
    fixture_hang_up(&client);
}
END_TEST

START_TEST(requests_of_a_lost_connection_run_to_their_end)
{
    struct fixture_client client;
    Quadhsm__Request request;
    Quadhsm__Slots slots;

    fixture_connect(&client, "app");
    for (unsigned i = 0; i < 10; i++) {
        make_slots(&request, &slots, i + 1);
        ck_assert(fixture_send(&client, &request));
    }
    ck_assert(fixture_until_parked(10));
    fixture_hang_up(&client);
    ck_assert(fixture_alive());
    fixture_release();
    ck_assert(fixture_alive());
}
END_TEST

static bool a_client_connects(void *data)
{
    (void)data;
    return connects("app", WIRE_ALPN_CLIENT);
}

START_TEST(connections_beyond_the_limit_are_closed)
{
    struct fixture_client clients[4];

    for (unsigned i = 0; i < 4; i++) {
        fixture_connect(&clients[i], "app");
        ck_assert_int_eq(fixture_ping(&clients[i]), QH_OK);
    }
    ck_assert(!a_client_connects(NULL));
    ck_assert(fixture_until_logged("there are 4 connections already"));
    for (unsigned i = 0; i < 4; i++) {
        ck_assert_int_eq(fixture_ping(&clients[i]), QH_OK);
    }
    fixture_hang_up(&clients[0]);
    ck_assert(fixture_until(a_client_connects, NULL));
    for (unsigned i = 1; i < 4; i++) {
        fixture_hang_up(&clients[i]);
    }
}
END_TEST

START_TEST(strangers_who_say_nothing_do_not_take_the_clients_places)
{
    struct fixture_client client;
    int strangers[8];

    for (unsigned i = 0; i < 8; i++) {
        strangers[i] = fixture_dial();
    }
    fixture_connect(&client, "app");
    ck_assert_int_eq(fixture_ping(&client), QH_OK);
    fixture_hang_up(&client);
    ck_assert(fixture_until_logged("its handshake is the oldest"));
    for (unsigned i = 0; i < 8; i++) {
        (void)close(strangers[i]);
    }
}
END_TEST

START_TEST(an_answer_above_the_frame_limit_is_an_error)
{
    struct fixture_client client;
    Quadhsm__Request request;
    Quadhsm__Endpoints endpoints;

    make_endpoints(&request, &endpoints, 9);
    fixture_connect(&client, "app");
    atomic_store(&fixture_answer_size, WIRE_FRAME_SIZE_MAX);
    ck_assert_int_eq(fixture_call(&client, &request), QH_ELIMIT);
    atomic_store(&fixture_answer_size, WIRE_FRAME_SIZE_MAX - 64);
    ck_assert_int_eq(fixture_call(&client, &request), QH_OK);
    fixture_hang_up(&client);
}
END_TEST

/* The client requests 200 answers of a megabyte before it reads the first. The node must not buffer
 * all of them, and must resume when the client reads. */
START_TEST(a_client_that_reads_late_gets_all_its_answers)
{
    struct fixture_client client;
    Quadhsm__Request request;
    Quadhsm__Endpoints endpoints;

    fixture_connect(&client, "app");
    atomic_store(&fixture_answer_size, 1u << 20);
    for (unsigned i = 0; i < 200; i++) {
        make_endpoints(&request, &endpoints, i + 1);
        ck_assert(fixture_send(&client, &request));
    }
    ck_assert(fixture_alive());
    for (unsigned i = 0; i < 200; i++) {
        Quadhsm__Response *response = fixture_receive(&client);

        ck_assert_ptr_nonnull(response);
        ck_assert_uint_eq(response->id, i + 1);
        quadhsm__response__free_unpacked(response, NULL);
    }
    fixture_hang_up(&client);
}
END_TEST

/* ---- Waiting, and the end. */

START_TEST(a_request_waits_for_the_revision_that_its_client_has_seen)
{
    struct fixture_client client;
    Quadhsm__Request request;
    Quadhsm__Slots slots;

    make_slots(&request, &slots, 4);
    request.level = QUADHSM__LEVEL__LEVEL_SESSION;
    request.min_revision = store_revision(fixture.store);
    fixture_connect(&client, "app");
    ck_assert(fixture_send(&client, &request));
    ck_assert(fixture_until_parked(1));
    ck_assert_uint_eq(atomic_load(&fixture_waits), 0);
    request.min_revision++;
    ck_assert(fixture_send(&client, &request));
    ck_assert(fixture_until_parked(2));
    ck_assert_uint_eq(atomic_load(&fixture_waits), 1);
    request.min_revision = 0;
    request.level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    ck_assert(fixture_send(&client, &request));
    ck_assert(fixture_until_parked(3));
    ck_assert_uint_eq(atomic_load(&fixture_waits), 2);
    fixture_hang_up(&client);
}
END_TEST

START_TEST(client_revoked_while_waiting_is_refused)
{
    struct fixture_client client;
    Quadhsm__Request request;
    Quadhsm__Slots slots;
    Quadhsm__Response *response;

    atomic_store(&fixture_park_waits, true);
    make_slots(&request, &slots, 4);
    request.level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    fixture_connect(&client, "app");
    ck_assert(fixture_send(&client, &request));
    ck_assert(fixture_until_parked(1));
    fixture_revoke(1);
    fixture_release();
    response = fixture_receive(&client);
    ck_assert_ptr_nonnull(response);
    ck_assert_int_eq((int)response->error, QH_ENOTENROLLED);
    quadhsm__response__free_unpacked(response, NULL);
    fixture_hang_up(&client);
}
END_TEST

START_TEST(stopping_answers_what_is_under_way_and_says_goodbye)
{
    struct fixture_client client;
    Quadhsm__Response *response;
    Quadhsm__Request request;
    Quadhsm__Slots slots;

    fixture_connect(&client, "app");
    make_slots(&request, &slots, 4);
    ck_assert(fixture_send(&client, &request));
    ck_assert(fixture_until_parked(1));
    fixture_release();
    services_stop(fixture.node.services);
    fixture.node.services = NULL;
    response = fixture_receive(&client);
    ck_assert_ptr_nonnull(response);
    ck_assert_uint_eq(response->id, 4);
    quadhsm__response__free_unpacked(response, NULL);
    ck_assert_ptr_null(fixture_receive(&client));
    ck_assert_int_eq(SSL_get_shutdown(client.ssl) & SSL_RECEIVED_SHUTDOWN, SSL_RECEIVED_SHUTDOWN);
    fixture_hang_up(&client);
}
END_TEST

START_TEST(a_second_node_on_the_same_port_does_not_start)
{
    char ca[300], cert[300], key[300];
    struct tls_server_files tls = {.ca_file = ca, .cert_file = cert, .key_file = key};
    struct services *second = NULL;

    certs_path(ca, sizeof ca, fixture.dir, "ca", "crt");
    certs_path(cert, sizeof cert, fixture.dir, "alpha", "crt");
    certs_path(key, sizeof key, fixture.dir, "alpha", "key");
    fixture.config.client_listen.port = services_port(fixture.node.services);
    ck_assert_int_eq(services_start(&fixture.node, &tls, &second), QH_EEXIST);
    ck_assert_ptr_null(second);
    tls.key_file = ca;
    ck_assert_int_eq(services_start(&fixture.node, &tls, &second), QH_ETLS);
    ck_assert(fixture_until_logged("cannot use the private key"));
    ck_assert(fixture_alive());
}
END_TEST

static void begin_small(void)
{
    fixture_begin();
    fixture.config.connections_max = 4;
    fixture.config.service_threads = 1; /* a thread drops only its own handshakes */
    fixture_start_workers(1);
    fixture_start_services();
}

static TCase *add_case(Suite *suite, const char *name, void (*setup)(void))
{
    TCase *group = tcase_create(name);

    tcase_add_checked_fixture(group, setup, end);
    tcase_set_timeout(group, 60);
    suite_add_tcase(suite, group);
    return group;
}

static Suite *make_suite(void)
{
    Suite *suite = suite_create("service");
    TCase *group = add_case(suite, "requests", begin);

    tcase_add_test(group, an_enrolled_client_pings_and_draws_random_bytes);
    tcase_add_test(group, a_ping_tells_of_the_node);
    tcase_add_test(group, a_request_waits_for_the_revision_that_its_client_has_seen);
    tcase_add_test(group, client_revoked_while_waiting_is_refused);
    group = add_case(suite, "entry", begin);
    tcase_add_test(group, a_client_without_a_certificate_is_refused);
    tcase_add_test(group, a_certificate_of_another_authority_is_refused);
    tcase_add_test(group, an_expired_certificate_is_refused_though_it_is_enrolled);
    tcase_add_test(group, a_node_is_no_client);
    tcase_add_test(group, a_client_does_not_trust_a_node_of_another_authority);
    tcase_add_test(group, a_client_that_is_not_enrolled_is_told_so);
    tcase_add_test(group, a_client_is_refused_at_its_first_request_after_its_revocation);
    tcase_add_test(group, other_protocols_are_refused);
    tcase_add_test(group, older_versions_of_tls_are_refused);
    tcase_add_test(group, a_locked_node_answers_pings_alone);
    tcase_add_test(group, a_stopping_node_answers_pings_alone);
    tcase_add_test(group, a_joiner_without_a_certificate_may_join_and_nothing_else);
    tcase_add_test(group, joiners_are_counted_and_do_not_take_the_clients_place);
    group = add_case(suite, "frames", begin);
    tcase_add_test(group, an_empty_or_oversized_frame_is_told_and_ends_the_connection);
    tcase_add_test(group, unenrolled_client_may_send_only_small_frames);
    tcase_add_test(group, the_largest_frame_is_taken);
    tcase_add_test(group, random_bytes_end_their_connection_alone);
    tcase_add_test(group, bytes_that_are_no_tls_are_refused);
    tcase_add_test(group, a_truncated_frame_is_forgotten_with_its_connection);
    tcase_add_test(group, a_frame_may_come_byte_by_byte_and_many_in_one_record);
    group = add_case(suite, "limits", begin);
    tcase_add_test(group, a_connection_is_not_read_beyond_its_requests_under_way);
    tcase_add_test(group, requests_of_a_lost_connection_run_to_their_end);
    tcase_add_test(group, an_answer_above_the_frame_limit_is_an_error);
    tcase_add_test(group, a_client_that_reads_late_gets_all_its_answers);
    group = add_case(suite, "few", begin_small);
    tcase_add_test(group, connections_beyond_the_limit_are_closed);
    tcase_add_test(group, strangers_who_say_nothing_do_not_take_the_clients_places);
    group = add_case(suite, "stop", begin);
    tcase_add_test(group, stopping_answers_what_is_under_way_and_says_goodbye);
    tcase_add_test(group, a_second_node_on_the_same_port_does_not_start);
    return suite;
}

TEST_MAIN_WITH_THREADS()
{
    return test_main(make_suite());
}
