/* Tests how operations are classified and counted, and that no thread's counts are lost. */
#include "node/metrics/opcount.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "proto/quadhsm.pb-c.h"
#include "tests/lib/test.h"
#include "wire/operation.h"

#define THREADS 4u
#define EACH 10000u

/* The state of a request after it was answered. */
struct answered {
    struct request request;
    Quadhsm__Request message;
    Quadhsm__Response response;
    Quadhsm__Use use;
    uint8_t partition[PARTITION_ID_SIZE];
};

static void prepare(struct answered *answered, unsigned op_case, enum qh_err err, uint8_t partition)
{
    memset(answered, 0, sizeof *answered);
    quadhsm__request__init(&answered->message);
    quadhsm__response__init(&answered->response);
    quadhsm__use__init(&answered->use);
    memset(answered->partition, partition, sizeof answered->partition);
    answered->message.op_case = (Quadhsm__Request__OpCase)op_case;
    answered->message.partition = (ProtobufCBinaryData){PARTITION_ID_SIZE, answered->partition};
    answered->message.use = &answered->use;
    answered->response.error = (uint32_t)err;
    answered->request.message = &answered->message;
    answered->request.response = &answered->response;
    answered->request.has_partition = partition != 0;
    answered->request.began_ns = clock_monotonic_ns();
}

static void note(unsigned op_case, enum qh_err err, uint8_t partition)
{
    struct answered answered;

    prepare(&answered, op_case, err, partition);
    opcount_note(&answered.request);
}

static struct opcount read_partition(uint8_t fill)
{
    uint8_t partition[PARTITION_ID_SIZE];
    struct opcount count;

    memset(partition, fill, sizeof partition);
    (void)opcount_read(fill != 0 ? partition : NULL, &count);
    return count;
}

START_TEST(each_error_belongs_to_an_outcome)
{
    static const struct {
        enum qh_err err;
        enum opcount_outcome outcome;
    } cases[] = {{QH_OK, OPCOUNT_OK},
                 {QH_EPIN, OPCOUNT_REFUSED},
                 {QH_EPOLICY, OPCOUNT_REFUSED},
                 {QH_ENOTFOUND, OPCOUNT_INVALID},
                 {QH_ESIGNATURE, OPCOUNT_INVALID},
                 {QH_EBUSY, OPCOUNT_UNAVAILABLE},
                 {QH_ENOQUORUM, OPCOUNT_UNAVAILABLE},
                 {QH_ENOMEM, OPCOUNT_FAILED},
                 {QH_ECORRUPT, OPCOUNT_FAILED}};

    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t before = read_partition(1).counts[QUADHSM__REQUEST__OP_FIND][cases[i].outcome];

        note(QUADHSM__REQUEST__OP_FIND, cases[i].err, 1);
        ck_assert_uint_eq(read_partition(1).counts[QUADHSM__REQUEST__OP_FIND][cases[i].outcome],
                          before + 1);
    }
}
END_TEST

START_TEST(each_use_of_a_key_has_a_name_of_its_own)
{
    static const char *const names[] = {"sign", "verify", "encrypt", "decrypt"};
    struct opcount count;

    for (unsigned i = 0; i < 4; i++) {
        struct answered answered;

        prepare(&answered, QUADHSM__REQUEST__OP_USE, QH_OK, 1);
        answered.use.kind = (Quadhsm__UseKind)i;
        opcount_note(&answered.request);
    }
    count = read_partition(1);
    for (unsigned kind = 0, found = 0; kind < OPCOUNT_KINDS; kind++) {
        if (count.counts[kind][OPCOUNT_OK] != 0) {
            ck_assert_str_eq(opcount_kind(kind), names[found++]);
        }
    }
}
END_TEST

START_TEST(every_operation_has_a_name)
{
    for (unsigned kind = 0; kind < 1000; kind++) {
        const struct operation *operation = operation_find(kind);

        if (operation != NULL) {
            ck_assert_uint_lt(kind, OPCOUNT_KINDS);
            ck_assert_str_eq(opcount_kind(kind), operation->name);
        }
    }
    note(0, QH_EUNSUPPORTED, 0);
    ck_assert_uint_eq(read_partition(0).counts[0][OPCOUNT_INVALID], 1);
    ck_assert_str_eq(opcount_kind(0), "unknown");
}
END_TEST

START_TEST(wrong_pins_are_counted_for_their_partition)
{
    note(QUADHSM__REQUEST__OP_LOGIN, QH_EPIN, 1);
    note(QUADHSM__REQUEST__OP_LOGIN, QH_EPIN, 0);
    note(QUADHSM__REQUEST__OP_LOGIN, QH_EPINLOCKED, 1);
    note(QUADHSM__REQUEST__OP_LOGIN, QH_OK, 1);
    ck_assert_uint_eq(read_partition(1).wrong_pins, 1);
    ck_assert_uint_eq(read_partition(0).wrong_pins, 1);
    ck_assert_uint_eq(read_partition(2).wrong_pins, 0);
}
END_TEST

START_TEST(partitions_beyond_the_limit_count_as_none)
{
    struct answered answered;
    struct opcount count;

    for (unsigned i = 0; i <= OPCOUNT_PARTITIONS; i++) {
        prepare(&answered, QUADHSM__REQUEST__OP_FIND, QH_OK, 1);
        answered.partition[0] = (uint8_t)i;
        answered.partition[1] = (uint8_t)(i >> 8);
        opcount_note(&answered.request);
        ck_assert(opcount_read(answered.partition, &count) == (i < OPCOUNT_PARTITIONS));
    }
    ck_assert_uint_eq(read_partition(0).counts[QUADHSM__REQUEST__OP_FIND][OPCOUNT_OK], 1);
}
END_TEST

static void *count_many(void *data)
{
    (void)data;
    for (unsigned i = 0; i < EACH; i++) {
        note(QUADHSM__REQUEST__OP_FIND, QH_OK, (uint8_t)(1 + i % 3));
    }
    return NULL;
}

START_TEST(counts_of_threads_add_up_also_when_they_have_ended)
{
    static struct histogram_total totals[OPCOUNT_KINDS];
    pthread_t threads[THREADS];
    uint64_t sum = 0;

    for (unsigned i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_create(&threads[i], NULL, count_many, NULL), 0);
    }
    for (unsigned i = 0; i < 100; i++) {
        (void)read_partition(1); /* while they count */
    }
    for (unsigned i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
    }
    for (uint8_t i = 1; i <= 3; i++) {
        sum += read_partition(i).counts[QUADHSM__REQUEST__OP_FIND][OPCOUNT_OK];
    }
    ck_assert_uint_eq(sum, THREADS * EACH);
    opcount_read_durations(totals);
    sum = 0;
    for (unsigned i = 0; i <= HISTOGRAM_BOUNDS; i++) {
        sum += totals[QUADHSM__REQUEST__OP_FIND].counts[i];
    }
    ck_assert_uint_eq(sum, THREADS * EACH);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("opcount");
    TCase *tcase = tcase_create("opcount");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, each_error_belongs_to_an_outcome);
    tcase_add_test(tcase, each_use_of_a_key_has_a_name_of_its_own);
    tcase_add_test(tcase, every_operation_has_a_name);
    tcase_add_test(tcase, wrong_pins_are_counted_for_their_partition);
    tcase_add_test(tcase, partitions_beyond_the_limit_count_as_none);
    tcase_add_test(tcase, counts_of_threads_add_up_also_when_they_have_ended);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
