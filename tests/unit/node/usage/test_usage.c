/* Tests how the node records the uses of keys through the client port. */
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "tests/unit/fixture/usage_fixture.h"

static void begin(void)
{
    fixture_begin();
    start();
    fixture_generate_ec(fixture_p256, sizeof fixture_p256, KEY);
}

/* Uses a key that does not exist. */
static int miss(struct use *use)
{
    int error;

    memset(use->id, KEY + 9, sizeof use->id);
    error = sign(use);
    memset(use->id, KEY, sizeof use->id);
    return error;
}

/* ---- cases ---- */

START_TEST(each_use_is_in_the_record_when_its_answer_comes)
{
    struct use use;

    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, false);
    use_begin(&use);
    for (unsigned i = 1; i <= 20; i++) {
        use.data[0] = (uint8_t)i;
        ck_assert_int_eq(sign(&use), QH_OK);
        ck_assert_uint_eq(read_after(i - 1), 1);
        ck_assert_uint_eq(events.list[0]->number, i);
    }
    ck_assert_str_eq(events.list[0]->operation, "sign");
    ck_assert_str_eq(events.list[0]->client, "app");
    ck_assert_str_eq(events.list[0]->partition_name, "seven");
    ck_assert_uint_eq(events.list[0]->role, HSM_ROLE_CO);
    ck_assert_uint_eq(events.list[0]->mechanism, CKM_ECDSA);
    ck_assert_uint_eq(events.list[0]->digest.len, 32);
    ck_assert_uint_eq(events.list[0]->n_objects, 1);
    ck_assert_mem_eq(events.list[0]->objects[0]->object.data, use.id, sizeof use.id);
    ck_assert_uint_eq(events.end->first_event, 21);
    use.mechanism.type = CKM_ECDSA_SHA256;
    use.use.data.len = 0;
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert_uint_eq(read_after(20), 1);
    ck_assert_uint_eq(events.list[0]->digest.len, 32);
    fixture_hang_up(&use.client);
}
END_TEST

START_TEST(by_default_uses_are_counted_and_failures_are_written)
{
    struct use use;

    use_begin(&use);
    for (unsigned i = 0; i < 20; i++) {
        ck_assert_int_eq(sign(&use), QH_OK);
    }
    ck_assert_uint_eq(read_after(0), 0);
    ck_assert_int_eq(miss(&use), QH_ENOTFOUND);
    ck_assert_uint_eq(read_after(0), 1);
    ck_assert_uint_eq(events.list[0]->error, QH_ENOTFOUND);
    usage_end(fixture.node.usage);
    ck_assert(fixture_until(has_ended, NULL));
    ck_assert_uint_eq(read_after(1), 1);
    ck_assert_uint_eq(events.list[0]->count, 20);
    ck_assert_uint_gt(events.list[0]->unix_ms, 0);
    ck_assert_uint_le(events.list[0]->since_unix_ms, events.list[0]->unix_ms);
    ck_assert_int_eq(sign(&use), QH_ECANCELED);
    fixture_hang_up(&use.client);
}
END_TEST

START_TEST(a_partition_chooses_what_is_written)
{
    struct use use;

    use_begin(&use);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_NONE, false);
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert_int_eq(miss(&use), QH_ENOTFOUND);
    ck_assert_uint_eq(read_after(0), 0);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES, false);
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert_int_eq(miss(&use), QH_ENOTFOUND);
    ck_assert_uint_eq(read_after(0), 1);
    usage_end(fixture.node.usage);
    ck_assert(fixture_until(has_ended, NULL));
    ck_assert_uint_eq(read_after(0), 1);
    fixture_hang_up(&use.client);
}
END_TEST

START_TEST(unrecordable_use_is_refused_if_the_partition_wants_it)
{
    struct use use;

    use_begin(&use);
    block();
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    ck_assert_int_eq(sign(&use), QH_EUNRECORDED);
    ck_assert_int_eq(sign(&use), QH_EUNRECORDED);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS, true);
    ck_assert_int_eq(sign(&use), QH_EUNRECORDED);
    ck_assert(fixture_logged("uses of keys cannot be recorded"));
    unblock();
    ck_assert(fixture_until(signs, &use));
    ck_assert_uint_ge(read_after(0), 1);
    ck_assert_str_eq(events.list[0]->operation, "uses_gap");
    ck_assert_ptr_nonnull(strstr(events.list[0]->details, "refused="));
    fixture_hang_up(&use.client);
}
END_TEST

START_TEST(otherwise_the_record_says_how_many_are_missing)
{
    struct use use;

    use_begin(&use);
    block();
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, false);
    for (unsigned i = 0; i < 7; i++) {
        ck_assert_int_eq(sign(&use), QH_OK);
    }
    unblock();
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert_uint_ge(read_after(0), 2);
    ck_assert_str_eq(events.list[0]->operation, "uses_gap");
    ck_assert_str_eq(events.list[0]->details, "lost=7, refused=0, cut_bytes=0");
    ck_assert_str_eq(events.list[events.count - 1]->operation, "sign");
    fixture_hang_up(&use.client);
}
END_TEST

START_TEST(a_record_goes_on_after_a_start)
{
    struct use use;
    uint8_t chain[AUDIT_CHAIN_SIZE];

    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, false);
    use_begin(&use);
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert_uint_eq(read_after(0), 1);
    memcpy(chain, events.end->chain.data, sizeof chain);
    usage_free(&fixture.node);
    ck_assert_int_eq(usage_start(&fixture.node), QH_OK);
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert_uint_eq(read_after(0), 2);
    ck_assert_mem_eq(events.end->chain.data, chain, sizeof chain);
    fixture_hang_up(&use.client);
}
END_TEST

START_TEST(a_page_ends_in_the_middle_and_the_next_one_goes_on)
{
    struct use use;
    unsigned all = 0, count;
    const unsigned wanted = 8000;

    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, false);
    use_begin(&use);
    for (unsigned sent = 0; sent < wanted; sent += 100) {
        for (unsigned i = 0; i < 100; i++) {
            ck_assert(fixture_send(&use.client, &use.request));
        }
        for (unsigned i = 0; i < 100; i++) {
            Quadhsm__Response *response = fixture_receive(&use.client);

            ck_assert_int_eq(response->error, QH_OK);
            quadhsm__response__free_unpacked(response, NULL);
        }
    }
    do {
        count = read_after(all);
        for (unsigned i = 0; i < count; i++) {
            ck_assert_uint_eq(events.list[i]->number, ++all);
        }
    } while (events.end == NULL);
    ck_assert_uint_eq(all, wanted);
    fixture_hang_up(&use.client);
}
END_TEST

static bool writer_waits(void *data)
{
    (void)data;
    return usage_wait_ms(fixture.node.usage, 100) >= 1000;
}

static bool answers_after_sending_away(void *data)
{
    struct pollfd readable = {.fd = ((struct use *)data)->client.fd, .events = POLLIN};

    usage_send_away(fixture.node.usage, true);
    usage_send_away(fixture.node.usage, false);
    return poll(&readable, 1, 0) == 1;
}

static int error_of(struct use *use, Quadhsm__Request *request)
{
    Quadhsm__Response *response;
    int error;

    ck_assert(fixture_send(&use->client, request));
    response = fixture_receive(&use->client);
    error = (int)response->error;
    ck_assert((response->reason == DETAIL_REASON_DISK_STALLED) == (error == QH_EBUSY));
    quadhsm__response__free_unpacked(response, NULL);
    return error;
}

/* What a gateway's health check hears about the partition of @use. The older form must agree. */
static int check_health(struct use *use)
{
    Quadhsm__HealthCheck check = QUADHSM__HEALTH_CHECK__INIT;
    Quadhsm__UserList list = QUADHSM__USER_LIST__INIT;
    Quadhsm__Request request = use->request;
    int error;

    request.ticket.len = 0;
    request.op_case = QUADHSM__REQUEST__OP_HEALTH_CHECK;
    request.health_check = &check;
    error = error_of(use, &request);
    request.op_case = QUADHSM__REQUEST__OP_USER_LIST;
    request.user_list = &list;
    ck_assert_int_eq(error_of(use, &request), error == QH_OK ? QH_ENOLOGIN : error);
    return error;
}

static atomic_bool log_hangs = true;

static void hang_at_loss(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    while (strstr(line, "did not reach") != NULL && atomic_load(&log_hangs)) {
        (void)poll(NULL, 0, 1);
    }
}

/* The audit file is a FIFO without a reader, and the writer hangs when it logs that loss. */
START_TEST(uses_that_would_wait_for_a_hung_writer_are_sent_away)
{
    static char fifo[300];
    Quadhsm__Response *response;
    struct use use;
    int reader;

    (void)snprintf(fifo, sizeof fifo, "%s/audit", fixture.dir);
    ck_assert_int_eq(mkfifo(fifo, 0600), 0);
    usage_free(&fixture.node);
    log_set_sink(hang_at_loss, NULL);
    fixture.config.audit_file = fifo;
    ck_assert_int_eq(usage_start(&fixture.node), QH_OK);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    use_begin(&use);
    ck_assert_int_eq(check_health(&use), QH_OK);
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert(fixture_until(writer_waits, NULL));
    ck_assert_int_eq(check_health(&use), QH_EBUSY);

    ck_assert(fixture_send(&use.client, &use.request));
    ck_assert(fixture_until(answers_after_sending_away, &use));
    response = fixture_receive(&use.client);
    ck_assert_int_eq(response->error, QH_EBUSY);
    ck_assert_int_eq(response->result_case, QUADHSM__RESPONSE__RESULT__NOT_SET);
    quadhsm__response__free_unpacked(response, NULL);
    usage_send_away(fixture.node.usage, true);
    ck_assert_int_eq(sign(&use), QH_EBUSY);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS, false);
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert_int_eq(miss(&use), QH_ENOTFOUND);
    ck_assert_int_eq(check_health(&use), QH_EBUSY); /* set_rules() also allows hand-outs */
    ck_assert_int_eq(usage_judge(fixture.node.usage, &(struct rules){0}), QH_OK);

    reader = open(fifo, O_RDWR | O_CLOEXEC);
    atomic_store(&log_hangs, false);
    usage_send_away(fixture.node.usage, false);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    ck_assert_int_eq(sign(&use), QH_OK);
    ck_assert_uint_eq(read_after(0), 3); /* including the use that was taken back */
    fixture_hang_up(&use.client);
    usage_free(&fixture.node);
    (void)close(reader);
}
END_TEST

static Suite *make_suite(void)
{
    Suite *suite = suite_create("uses");
    TCase *group = tcase_create("uses");

    tcase_add_checked_fixture(group, begin, end);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, each_use_is_in_the_record_when_its_answer_comes);
    tcase_add_test(group, by_default_uses_are_counted_and_failures_are_written);
    tcase_add_test(group, a_partition_chooses_what_is_written);
    tcase_add_test(group, unrecordable_use_is_refused_if_the_partition_wants_it);
    tcase_add_test(group, otherwise_the_record_says_how_many_are_missing);
    tcase_add_test(group, a_record_goes_on_after_a_start);
    tcase_add_test(group, a_page_ends_in_the_middle_and_the_next_one_goes_on);
    tcase_add_test(group, uses_that_would_wait_for_a_hung_writer_are_sent_away);
    suite_add_tcase(suite, group);
    return suite;
}

TEST_MAIN_WITH_THREADS()
{
    return test_main(make_suite());
}
