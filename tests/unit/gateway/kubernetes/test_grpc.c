/* Tests a gRPC connection with frames that are written by hand, and with nghttp2's decoder of
 * headers for the answers. */
#include "gateway/kubernetes/grpc.h"

#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"

#define ROOM 16384u
#define START_MS 1000u

static const char *const paths[] = {"/s/First", "/s/Second", NULL};
static struct grpc *grpc;
static nghttp2_hd_inflater *inflater;
static uint64_t now_ms;
static struct grpc_call call;

/* What the server has sent since the last call of hear(). */
static struct {
    char text[4 * ROOM]; /* "name=value " of each header, "reset=CODE " and "goaway=CODE " */
    uint8_t data[GRPC_STREAMS_MAX * (GRPC_MESSAGE_SIZE_MAX + 5)];
    size_t data_size;
} heard;

#define NOTE(...)                                                                           \
    (void)snprintf(heard.text + strlen(heard.text), sizeof heard.text - strlen(heard.text), \
                   __VA_ARGS__)
#define HEARD(words) ck_assert_msg(strstr(heard.text, words) != NULL, "heard: %.900s", heard.text)

static void send_frame(uint8_t type, uint8_t flags, unsigned stream, const void *base, size_t size)
{
    const uint8_t head[] = {0, (uint8_t)(size >> 8),   (uint8_t)size,  type, flags, 0,
                            0, (uint8_t)(stream >> 8), (uint8_t)stream};

    grpc_receive(grpc, (struct bytes){head, sizeof head}, now_ms);
    if (size > 0) {
        grpc_receive(grpc, (struct bytes){base, size}, now_ms);
    }
}

static void write_text(struct bytes_writer *writer, const char *text)
{
    size_t length = strlen(text);

    bytes_write_u8(writer, (uint8_t)(length < 127 ? length : 127));
    if (length >= 127) {
        bytes_write_u8(writer, (uint8_t)((length - 127) | 128));
        bytes_write_u8(writer, (uint8_t)((length - 127) >> 7));
    }
    bytes_write_span(writer, text, length);
}

static void send_headers(unsigned stream, const char *method, const char *path, const char *type,
                         const char *authority)
{
    const char *const texts[] = {":method",    method,    ":path",        path,
                                 ":authority", authority, "content-type", type};
    struct bytes_writer writer;
    uint8_t block[ROOM];

    bytes_writer_init(&writer, block, sizeof block);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i += 2) {
        bytes_write_u8(&writer, 0);
        write_text(&writer, texts[i]);
        write_text(&writer, texts[i + 1]);
    }
    send_frame(NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, stream, block, writer.size);
}

static void begin(unsigned stream)
{
    send_headers(stream, "POST", "/s/Second", "application/grpc", "/run/kms.sock");
}

static void send_message(unsigned stream, size_t size)
{
    uint8_t body[ROOM] = {0, 0, 0, (uint8_t)(size >> 8), (uint8_t)size};

    memset(body + 5, 'm', size);
    send_frame(NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, stream, body, 5 + size);
}

static void hear_headers(const uint8_t *block, size_t size)
{
    int flags = 0;

    while ((flags & NGHTTP2_HD_INFLATE_FINAL) == 0) {
        nghttp2_nv field;
        ssize_t used = nghttp2_hd_inflate_hd2(inflater, &field, &flags, block, size, 1);

        ck_assert_int_ge(used, 0);
        block += used;
        size -= (size_t)used;
        if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0) {
            NOTE("%s=%s ", field.name, field.value);
        }
    }
    (void)nghttp2_hd_inflate_end_headers(inflater);
}

static void hear(void)
{
    static uint8_t all[2 * sizeof heard.data];
    size_t total = 0;

    memset(&heard, 0, sizeof heard);
    for (struct bytes part = grpc_output(grpc); part.size > 0; part = grpc_output(grpc)) {
        memcpy(all + total, part.base, part.size);
        total += part.size;
        grpc_sent(grpc, part.size);
    }
    for (const uint8_t *at = all; at < all + total;) {
        size_t size = (size_t)at[1] << 8 | at[2];

        if (at[3] == NGHTTP2_HEADERS) {
            hear_headers(at + 9, size);
        } else if (at[3] == NGHTTP2_DATA) {
            memcpy(heard.data + heard.data_size, at + 9, size);
            heard.data_size += size;
        } else if (at[3] == NGHTTP2_RST_STREAM) {
            NOTE("reset=%u ", at[12]);
        } else if (at[3] == NGHTTP2_GOAWAY) {
            NOTE("goaway=%u ", at[16]);
        }
        at += 9 + size;
    }
}

static void greet(void)
{
    grpc_receive(grpc,
                 (struct bytes){(const uint8_t *)NGHTTP2_CLIENT_MAGIC, NGHTTP2_CLIENT_MAGIC_LEN},
                 now_ms);
    send_frame(NGHTTP2_SETTINGS, 0, 0, NULL, 0);
    hear();
}

static void setup(void)
{
    now_ms = START_MS;
    ck_assert_int_eq(grpc_new(paths, now_ms, &grpc), QH_OK);
    ck_assert_int_eq(nghttp2_hd_inflate_new(&inflater), 0);
}

static void teardown(void)
{
    grpc_free(grpc);
    nghttp2_hd_inflate_del(inflater);
}

static void assert_refused(const char *words)
{
    ck_assert(!grpc_take(grpc, &call));
    hear();
    HEARD(words);
    ck_assert(!grpc_has_ended(grpc));
}

START_TEST(a_call_in_pieces_gets_its_answer_and_trailer)
{
    greet();
    begin(1);
    send_frame(NGHTTP2_DATA, 0, 1, "\0\0\0", 3);
    ck_assert(!grpc_take(grpc, &call));
    send_frame(NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, 1, "\0\2hi", 4);
    ck_assert(grpc_take(grpc, &call));
    ck_assert_uint_eq(call.method, 1);
    ck_assert_uint_eq(call.size, 2);
    ck_assert(grpc_is_busy(grpc));
    grpc_answer(grpc, &call, now_ms);
    hear();
    ck_assert_str_eq(heard.text, ":status=200 content-type=application/grpc grpc-status=0 ");
    ck_assert_uint_eq(heard.data_size, 7);
    ck_assert_mem_eq(heard.data, "\0\0\0\0\2hi", 7);
    ck_assert(!grpc_is_busy(grpc));
}
END_TEST

START_TEST(the_text_of_a_refusal_is_percent_encoded)
{
    greet();
    begin(1);
    send_message(1, 0);
    ck_assert(grpc_take(grpc, &call));
    grpc_refuse(&call, GRPC_NOT_FOUND, "%s", "a%\r\n\xc3\xbc b ");
    grpc_answer(grpc, &call, now_ms);
    assert_refused("grpc-status=5 grpc-message=a%25%0D%0A%C3%BC b%20 ");
    ck_assert_uint_eq(heard.data_size, 0);
}
END_TEST

START_TEST(other_requests_than_grpc_calls_are_refused)
{
    greet();
    send_headers(1, "POST", "/s/First", "text/plain", "x");
    assert_refused(":status=415 ");
    HEARD("reset=0 ");
    send_headers(3, "GET", "/s/First", "application/grpc", "x");
    assert_refused(":status=405 ");
    send_headers(5, "POST", "/s/Firs", "application/grpc+proto", "x");
    assert_refused("grpc-status=12 ");
}
END_TEST

START_TEST(a_body_must_be_one_plain_message)
{
    static const struct {
        const char *body, *status;
        size_t size;
    } cases[] = {
        {"", "grpc-status=13 ", 0},
        {"\0\0\0\0", "grpc-status=13 ", 4},
        {"\0\0\0\0\2a", "grpc-status=13 ", 6},
        {"\0\0\0\0\0\0\0\0\0\0", "grpc-status=13 ", 10},
        {"\2\0\0\0\0", "grpc-status=13 ", 5},
        {"\1\0\0\0\0", "grpc-status=12 ", 5},
        {"\0\377\377\377\377", "grpc-status=8 ", 5},
    };

    greet();
    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(2 * i + 1);
        send_frame(NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, 2 * i + 1, cases[i].body, cases[i].size);
        assert_refused(cases[i].status);
    }
}
END_TEST

START_TEST(messages_and_headers_have_limits)
{
    /* The other three headers, and the name and overhead of the authority. */
    const size_t fits = GRPC_HEADERS_SIZE_MAX - (43 + 45 + 60 + 42);
    char authority[GRPC_HEADERS_SIZE_MAX] = "";

    greet();
    memset(authority, 'a', fits);
    send_headers(1, "POST", "/s/First", "application/grpc", authority);
    send_message(1, GRPC_MESSAGE_SIZE_MAX);
    ck_assert(grpc_take(grpc, &call));
    ck_assert_uint_eq(call.size, GRPC_MESSAGE_SIZE_MAX);
    begin(3);
    send_message(3, GRPC_MESSAGE_SIZE_MAX + 1);
    assert_refused("grpc-status=8 grpc-message=the gateway takes at most 4096 bytes of a message");
    authority[fits] = 'a';
    send_headers(5, "POST", "/s/First", "application/grpc", authority);
    assert_refused("grpc-status=8 grpc-message=the gateway takes at most 8192 bytes of headers");
}
END_TEST

START_TEST(streams_have_a_limit_and_large_answers_wait_for_the_window)
{
    const size_t total = (size_t)GRPC_STREAMS_MAX * (GRPC_MESSAGE_SIZE_MAX + 5);
    size_t first;

    greet();
    for (unsigned i = 0; i <= GRPC_STREAMS_MAX; i++) {
        begin(2 * i + 1);
        send_message(2 * i + 1, 1);
    }
    hear();
    ck_assert_str_eq(heard.text, "reset=7 ");
    for (unsigned i = 0; i < GRPC_STREAMS_MAX; i++) {
        ck_assert(grpc_take(grpc, &call));
        ck_assert_uint_eq((unsigned)call.stream, 2 * i + 1);
        call.size = GRPC_MESSAGE_SIZE_MAX;
        grpc_answer(grpc, &call, now_ms);
    }
    hear();
    first = heard.data_size;
    ck_assert_uint_eq(first, NGHTTP2_INITIAL_CONNECTION_WINDOW_SIZE);
    ck_assert_uint_eq(grpc_deadline_ms(grpc), now_ms + GRPC_TRANSFER_MS);
    send_frame(NGHTTP2_WINDOW_UPDATE, 0, 0, "\0\20\0\0", 4);
    hear();
    ck_assert_uint_eq(first + heard.data_size, total);
    ck_assert_uint_eq(grpc_deadline_ms(grpc), now_ms + GRPC_IDLE_MS);
}
END_TEST

START_TEST(a_cancelled_call_is_not_run_or_answered)
{
    greet();
    for (unsigned stream = 1; stream <= 3; stream += 2) {
        begin(stream);
        send_message(stream, 1);
    }
    ck_assert(grpc_take(grpc, &call));
    send_frame(NGHTTP2_RST_STREAM, 0, 1, "\0\0\0\10", 4);
    send_frame(NGHTTP2_RST_STREAM, 0, 3, "\0\0\0\10", 4);
    grpc_answer(grpc, &call, now_ms);
    ck_assert(!grpc_take(grpc, &call));
    hear();
    ck_assert_str_eq(heard.text, "");
}
END_TEST

START_TEST(pings_and_single_bytes_extend_no_deadline)
{
    ck_assert_uint_eq(grpc_deadline_ms(grpc), START_MS + GRPC_TRANSFER_MS);
    greet();
    now_ms += 5;
    send_frame(NGHTTP2_PING, 0, 0, "12345678", 8);
    ck_assert_uint_eq(grpc_deadline_ms(grpc), START_MS + GRPC_IDLE_MS);
    begin(1);
    now_ms += 5;
    send_frame(NGHTTP2_DATA, 0, 1, "\0", 1);
    ck_assert_uint_eq(grpc_deadline_ms(grpc), START_MS + 5 + GRPC_TRANSFER_MS);
    send_frame(NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, 1, "\0\0\0\0", 4);
    ck_assert_uint_eq(grpc_deadline_ms(grpc), UINT64_MAX);
    grpc_end(grpc);
    hear();
    ck_assert_str_eq(heard.text, "goaway=0 ");
    ck_assert(grpc_has_ended(grpc));
}
END_TEST

START_TEST(another_protocol_ends_the_connection)
{
    static const char request[] = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";

    grpc_receive(grpc, (struct bytes){(const uint8_t *)request, sizeof request - 1}, now_ms);
    ck_assert(grpc_has_ended(grpc));
}
END_TEST

START_TEST(a_wrong_frame_gets_goaway)
{
    greet();
    send_frame(NGHTTP2_DATA, 0, 0, "x", 1);
    hear();
    ck_assert_str_eq(heard.text, "goaway=1 ");
    ck_assert(grpc_has_ended(grpc));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("grpc");
    TCase *tcase = tcase_create("connection");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_call_in_pieces_gets_its_answer_and_trailer);
    tcase_add_test(tcase, the_text_of_a_refusal_is_percent_encoded);
    tcase_add_test(tcase, other_requests_than_grpc_calls_are_refused);
    tcase_add_test(tcase, a_body_must_be_one_plain_message);
    tcase_add_test(tcase, messages_and_headers_have_limits);
    tcase_add_test(tcase, streams_have_a_limit_and_large_answers_wait_for_the_window);
    tcase_add_test(tcase, a_cancelled_call_is_not_run_or_answered);
    tcase_add_test(tcase, pings_and_single_bytes_extend_no_deadline);
    tcase_add_test(tcase, another_protocol_ends_the_connection);
    tcase_add_test(tcase, a_wrong_frame_gets_goaway);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
