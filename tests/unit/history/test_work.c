/* Tests the workload of a thread against an HSM in memory. A correct HSM must give a correct
 * history. A fault of the HSM, or a signature by another key, must be found. */
#include "history/work.h"

#include <stdio.h>

#include "tests/unit/fixture/history_fixture.h"
#include "tests/unit/fixture/fake_clock.h"
#include "tests/unit/fixture/history_signer.h"

#define KEYS_MAX 2000u
#define CALLS 1500u

enum defect { NO_FAULT, FORGETS_CHANGES, LOSES_KEYS, SIGNS_WITH_ANOTHER_KEY };

struct fake_key {
    struct tag key, value;
    bool alive;
};

struct fake {
    struct access access; /* first */
    enum defect defect;
    unsigned calls, count, open; /* @open: objects that are not forgotten */
    struct fake_key keys[KEYS_MAX];
    struct tag missed;  /* by the last search for a key that was never made */
    unsigned predicted; /* keys that were made after such a search */
    EVP_PKEY *pair, *other;
    _Atomic bool stopping;
};

static struct fake fake; /* forget() has no argument for it */

static void finish_call(struct line_call *call, enum line_outcome outcome)
{
    call->outcome = outcome;
    fake_clock_advance(5); /* so that the thread also lists keys */
    if (++fake.calls == CALLS) {
        atomic_store(&fake.stopping, true);
    }
}

static struct fake_key *key_of(union access_object object)
{
    return &fake.keys[object.module];
}

static void fake_login(struct access *access, const struct secret *pin, struct line_call *call)
{
    (void)access;
    (void)pin;
    finish_call(call, LINE_OK);
}

static void fake_create(struct access *access, struct line_call *call,
                        union access_object *ret_object)
{
    (void)access;
    ck_assert_uint_lt(fake.count, KEYS_MAX);
    fake.keys[fake.count] = (struct fake_key){call->key, call->value, true};
    fake.predicted += tag_equal(call->key, fake.missed);
    ret_object->module = fake.count++;
    fake.open++;
    signer_give_public(fake.pair, call);
    finish_call(call, LINE_OK);
}

static void fake_change(struct access *access, union access_object object, struct line_call *call)
{
    struct fake_key *key = key_of(object);

    (void)access;
    if (key->alive && (fake.defect != FORGETS_CHANGES || fake.calls % 50 != 0)) {
        key->value = call->value;
    }
    finish_call(call, key->alive ? LINE_OK : LINE_ABSENT);
}

static void fake_destroy(struct access *access, union access_object object, struct line_call *call)
{
    struct fake_key *key = key_of(object);

    (void)access;
    finish_call(call, key->alive ? LINE_OK : LINE_ABSENT);
    key->alive = false;
}

static void fake_read(struct access *access, struct line_call *call,
                      union access_object *ret_object)
{
    (void)access;
    for (unsigned i = 0; i < fake.count; i++) {
        if (fake.keys[i].alive && tag_equal(fake.keys[i].key, call->key)) {
            if (fake.defect == LOSES_KEYS && fake.calls % 50 == 0) {
                fake.keys[i].alive = false;
                break;
            }
            call->value = fake.keys[i].value;
            call->count = 1;
            ret_object->module = i;
            fake.open++;
            finish_call(call, LINE_OK);
            return;
        }
    }
    if (call->key.number < fake.keys[fake.count - 1].key.number) {
        fake.missed = call->key;
    }
    finish_call(call, LINE_ABSENT);
}

static void fake_list(struct access *access, struct line_call *call,
                      union access_object *ret_objects)
{
    (void)access;
    for (unsigned i = 0; i < fake.count; i++) {
        if (fake.keys[i].alive && call->found_count < LINE_FOUND_MAX) {
            ret_objects[call->found_count].module = i;
            call->found[call->found_count++] =
                (struct line_pair){fake.keys[i].key, fake.keys[i].value};
            fake.open++;
        }
    }
    finish_call(call, LINE_OK);
}

static void fake_sign(struct access *access, union access_object object, const void *data,
                      size_t size, struct line_call *call)
{
    bool wrong = fake.defect == SIGNS_WITH_ANOTHER_KEY && fake.calls % 50 == 0;

    (void)access;
    if (key_of(object)->alive) {
        signer_sign(wrong ? fake.other : fake.pair, data, size, call);
    }
    finish_call(call, key_of(object)->alive ? LINE_OK : LINE_ABSENT);
}

static void fake_forget(union access_object object)
{
    ck_assert_uint_lt(object.module, fake.count);
    ck_assert_uint_gt(fake.open, 0);
    fake.open--;
}

static const struct access_methods methods = {
    .login = fake_login,
    .create = fake_create,
    .change = fake_change,
    .destroy = fake_destroy,
    .read = fake_read,
    .list = fake_list,
    .sign = fake_sign,
    .forget = fake_forget,
};

/* Returns the trace of CALLS calls. */
static void work(enum defect defect, struct trace *ret_trace)
{
    const struct work_options options = {.rate = 10000, .keys = 8, .seed = 5};
    struct line_run run = {0};
    struct record record;
    char dir[256], path[300];

    fake_clock_stop(); /* so that only the seed decides which calls meet the defect */
    memset(&fake, 0, sizeof fake);
    fake.access.methods = &methods;
    fake.defect = defect;
    fake.pair = signer_new();
    fake.other = signer_new();
    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/history", dir);
    ck_assert_int_eq(record_open(path, &run, &record), QH_OK);
    fake.access.client = record_new_tag(&record);
    work_run(&fake.access, &record, NULL, &options, &fake.stopping);
    record_close(&record);
    ck_assert_uint_eq(fake.open, 0);
    ck_assert_int_eq(trace_read(ret_trace, path), QH_OK);
    test_remove_dir(dir);
    EVP_PKEY_free(fake.pair);
    EVP_PKEY_free(fake.other);
}

static void expect(enum defect defect, enum check_verdict verdict, enum finding_kind kind)
{
    struct faults none = {0};
    struct trace trace = {0};
    struct check check = {.trace = &trace, .faults = &none, .limit_us = TRACE_NEVER};

    work(defect, &trace);
    trace_finish(&trace, TRACE_NEVER);
    ck_assert_int_eq(check_run(&check), QH_OK);
    ck_assert_int_eq(check.verdict, verdict);
    ck_assert_uint_gt(check.signatures.right, 100);
    ck_assert_uint_eq(check.signatures.unchecked, 0);
    ck_assert(verdict == CHECK_CORRECT || check.findings.counts[kind] > 0);
    check_close(&check);
    trace_close(&trace);
}

START_TEST(the_history_of_a_correct_hsm_is_correct)
{
    expect(NO_FAULT, CHECK_CORRECT, FINDING_KINDS);
}
END_TEST

START_TEST(a_thread_looks_for_the_key_that_is_made_next)
{
    expect(NO_FAULT, CHECK_CORRECT, FINDING_KINDS);
    ck_assert_uint_gt(fake.predicted, 0);
}
END_TEST

START_TEST(an_hsm_that_forgets_changes_is_found)
{
    expect(FORGETS_CHANGES, CHECK_WRONG, FINDING_STALE_READ);
}
END_TEST

START_TEST(an_hsm_that_loses_keys_is_found)
{
    expect(LOSES_KEYS, CHECK_WRONG, FINDING_LOST_KEY);
}
END_TEST

START_TEST(signatures_by_another_key_are_found)
{
    expect(SIGNS_WITH_ANOTHER_KEY, CHECK_WRONG, FINDING_SIGNATURE);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("history_work");
    TCase *tcase = tcase_create("work");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, the_history_of_a_correct_hsm_is_correct);
    tcase_add_test(tcase, a_thread_looks_for_the_key_that_is_made_next);
    tcase_add_test(tcase, an_hsm_that_forgets_changes_is_found);
    tcase_add_test(tcase, an_hsm_that_loses_keys_is_found);
    tcase_add_test(tcase, signatures_by_another_key_are_found);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
