/* Tests that histories of a correct cluster pass, and that they fail with one planted fault. */
#include <stdlib.h>

#include "history/splitmix.h"
#include "tests/unit/fixture/history_fixture.h"
#include "tests/unit/fixture/history_model.h"

#define SEEDS 120u
#define CALLS 1500u

struct random_history {
    struct line_call calls[CALLS];
    uint32_t count;
};

static void keep(void *data, const struct line_call *call)
{
    struct random_history *history = data;

    history->calls[history->count++] = *call;
}

static void make(struct random_history *history, uint64_t seed)
{
    const struct model_options options = {.seed = seed, .clients = 6, .calls = CALLS};

    history->count = 0;
    model_run(&options, keep, history);
}

static enum check_verdict verdict_of(const struct random_history *history, uint64_t seed,
                                     bool print)
{
    enum check_verdict verdict;
    struct fixture fixture;

    fixture_open(&fixture);
    fixture.limit_us = seed % 2 == 0 ? MODEL_LAG_US : TRACE_NEVER;
    for (uint32_t i = 0; i < history->count; i++) {
        fixture_add(&fixture, &history->calls[i]);
    }
    verdict = fixture_check(&fixture);
    if (print && verdict != CHECK_CORRECT) {
        findings_print(&fixture.check.findings, &fixture.trace, stderr);
    }
    fixture_close(&fixture);
    return verdict;
}

START_TEST(histories_of_a_correct_cluster_pass)
{
    struct random_history *history = malloc(sizeof *history);

    ck_assert_ptr_nonnull(history);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        make(history, seed);
        ck_assert_msg(verdict_of(history, seed, true) == CHECK_CORRECT, "seed %lu",
                      (unsigned long)seed);
    }
    free(history);
}
END_TEST

/* ---- faults; each function plants one at call @i if it is then certainly wrong ---- */

static bool is_write(const struct line_call *call)
{
    return call->operation == LINE_CREATE || call->operation == LINE_CHANGE ||
           call->operation == LINE_DESTROY || call->operation == LINE_SET_PIN;
}

static bool same_thing(const struct line_call *left, const struct line_call *right)
{
    return left->role == right->role && tag_equal(left->key, right->key);
}

/* Finds a successful write by @client (0 for any client) that ended before @before_us. */
static const struct line_call *find_write(const struct random_history *history,
                                          const struct line_call *of, uint64_t client,
                                          uint64_t before_us, enum line_operation not_operation)
{
    const struct line_call *found = NULL;

    for (uint32_t i = 0; i < history->count; i++) {
        const struct line_call *call = &history->calls[i];

        if (is_write(call) && call->outcome == LINE_OK && call->operation != not_operation &&
            same_thing(call, of) && call->end_us < before_us &&
            (client == 0 || call->client.number == client) &&
            (found == NULL || call->start_us > found->start_us)) {
            found = call;
        }
    }
    return found;
}

static bool destruction_begun(const struct random_history *history, const struct line_call *of)
{
    for (uint32_t i = 0; i < history->count; i++) {
        const struct line_call *call = &history->calls[i];

        if (call->operation == LINE_DESTROY && call->outcome != LINE_ABSENT &&
            same_thing(call, of) && call->start_us <= of->end_us) {
            return true;
        }
    }
    return false;
}

/* Replaces what was read by a value that was certainly overwritten. */
static bool plant_old_value(const struct random_history *history, struct line_call *call,
                            uint64_t client)
{
    const struct line_call *newer = find_write(history, call, client, call->start_us, LINE_DESTROY);
    const struct line_call *older =
        newer != NULL ? find_write(history, call, 0, newer->start_us, LINE_DESTROY) : NULL;

    if (older == NULL) {
        return false;
    }
    call->value = older->value;
    return true;
}

static bool plant_stale_linearizable_read(struct random_history *history, struct line_call *call)
{
    return call->operation == LINE_READ && call->outcome == LINE_OK && call->linearizable &&
           plant_old_value(history, call, 0);
}

static bool plant_stale_own_read(struct random_history *history, struct line_call *call)
{
    return call->operation == LINE_READ && call->outcome == LINE_OK &&
           plant_old_value(history, call, call->client.number);
}

static bool plant_old_pin(struct random_history *history, struct line_call *call)
{
    return call->operation == LINE_LOGIN && call->outcome == LINE_OK &&
           plant_old_value(history, call, call->client.number);
}

static bool plant_lost_key(struct random_history *history, struct line_call *call)
{
    if (call->operation != LINE_READ || call->outcome != LINE_OK ||
        destruction_begun(history, call) ||
        find_write(history, call, call->client.number, call->start_us, LINE_DESTROY) == NULL) {
        return false;
    }
    call->outcome = LINE_ABSENT;
    call->value = (struct tag){0};
    return true;
}

static bool plant_reappearing_key(struct random_history *history, struct line_call *call)
{
    const struct line_call *last =
        find_write(history, call, call->client.number, call->start_us, LINE_SET_PIN);

    if (call->operation != LINE_READ || call->outcome != LINE_ABSENT || last == NULL ||
        last->operation != LINE_DESTROY) {
        return false;
    }
    last = find_write(history, call, 0, call->start_us, LINE_DESTROY);
    call->outcome = LINE_OK;
    call->value = last != NULL ? last->value : (struct tag){MODEL_RUN, UINT64_MAX};
    return true;
}

static bool plant_refused_change(struct random_history *history, struct line_call *call)
{
    for (uint32_t i = 0; i < history->count; i++) {
        const struct line_call *read = &history->calls[i];

        if (is_write(call) && !is_write(read) && read->outcome == LINE_OK &&
            !tag_is_none(call->value) && tag_equal(read->value, call->value)) {
            call->outcome = LINE_REFUSED;
            return true;
        }
    }
    return false;
}

static bool plant_second_object(struct random_history *history, struct line_call *call)
{
    (void)history;
    call->count += call->operation == LINE_READ && call->outcome == LINE_OK;
    return call->count == 2;
}

static bool plant_use_at_same_node(struct random_history *history, struct line_call *call)
{
    for (uint32_t i = 0; i < history->count; i++) {
        const struct line_call *destroy = &history->calls[i];

        if (call->operation == LINE_SIGN && call->outcome == LINE_ABSENT &&
            destroy->operation == LINE_DESTROY && destroy->outcome == LINE_OK &&
            same_thing(destroy, call) && destroy->end_us < call->start_us &&
            strcmp(destroy->node, call->node) == 0) {
            call->outcome = LINE_OK;
            return true;
        }
    }
    return false;
}

static bool (*const faults[])(struct random_history *history, struct line_call *call) = {
    plant_stale_linearizable_read,
    plant_stale_own_read,
    plant_old_pin,
    plant_lost_key,
    plant_reappearing_key,
    plant_refused_change,
    plant_second_object,
    plant_use_at_same_node,
};
#define FAULTS (sizeof faults / sizeof faults[0])

START_TEST(one_planted_fault_is_found)
{
    struct random_history *history = malloc(sizeof *history);
    unsigned planted[FAULTS] = {0};

    ck_assert_ptr_nonnull(history);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t fault = seed % FAULTS;
        uint64_t random = seed;
        uint32_t first, i = 0;

        make(history, seed);
        first = (uint32_t)(splitmix_next(&random) % history->count);
        while (i < history->count &&
               !faults[fault](history, &history->calls[(first + i) % history->count])) {
            i++;
        }
        if (i < history->count) {
            planted[fault]++;
            ck_assert_msg(verdict_of(history, seed, false) == CHECK_WRONG, "fault %zu, seed %lu",
                          fault, (unsigned long)seed);
        }
    }
    for (size_t i = 0; i < FAULTS; i++) {
        ck_assert_msg(planted[i] >= 5, "fault %zu was planted %u times", i, planted[i]);
    }
    free(history);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("history_random");
    TCase *tcase = tcase_create("random");

    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, histories_of_a_correct_cluster_pass);
    tcase_add_test(tcase, one_planted_fault_is_found);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
