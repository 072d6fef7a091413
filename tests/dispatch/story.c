/* Makes the requests of a story, sends them, and judges what the node does. */
#include "tests/dispatch/story.h"

#include <string.h>

#include "node/descriptors.h"
#include "tests/search/cheap.h"
#include "tests/search/must.h"
#include "wire/frame.h"
#include "wire/operation.h"

#define ANSWERS_MAX (8u * STORY_STEPS_MAX)
#define DAYS_S (3u * 86400u)
#define WORK_OF_OBJECTS 4u
#define WORK_OF_DIRECTORY 12u /* The view builds it again. */
#define WORK_SIZE 8192u       /* bytes that take as long as a reading request */

/* The records that a request may write although it is refused, or only reads: events, stored
 * answers, failed logins, approvals and their votes, and the wear of keys. */
#define BOOKKEEPING                                                                            \
    (RIG_LETTER('e') | RIG_LETTER('r') | RIG_LETTER('l') | RIG_LETTER('q') | RIG_LETTER('b') | \
     RIG_LETTER('j') | RIG_LETTER('z'))

/* A request as it is sent. */
struct sending {
    const struct step *step;
    struct buffer frame;
    uint64_t id;
    unsigned operation;
    size_t item_count;
};

static struct {
    enum world world;
    uint64_t request_id[2];
    ProtobufCMessage *answers[ANSWERS_MAX];
    unsigned answer_count;
    struct ending ending;
} now;

static bool narrates;

#define DEMAND(condition, text)                         \
    do {                                                \
        if (!(condition)) {                             \
            (void)fprintf(stderr, "FAULT: %s\n", text); \
            abort();                                    \
        }                                               \
    } while (0)

/* ---- requests ---- */

static struct value value_of(const struct place *place, const struct edit *edit)
{
    struct value value = values_at(place->pools, edit->value);

    if (edit->literal.size == 0) {
        return value;
    }
    value.kind = VALUE_GIVEN;
    value.bytes = edit->literal;
    if (place->kind != PLACE_TEMPLATE) {
        value.number = 0;
        memcpy(&value.number, edit->literal.base,
               edit->literal.size < sizeof value.number ? edit->literal.size : sizeof value.number);
    }
    return value;
}

static void narrate_step(const struct step *step)
{
    static const char *const states[STORY_STATES] = {
        "well",  "a follower",   "deposed",      "slow",          "cut off",
        "alone", "workers busy", "control busy", "usage stalled", "draining"};
    static const char *const manners[MANNERS] = {"once",    "in blocks",   "repeated",
                                                 "doubled", "racing",      "approved",
                                                 "same id", "beside next", "days later"};

    (void)fprintf(stderr, "%s (world %s, user %s, node %s, %s)\n", rows[step->row].request,
                  world_names[now.world], world_users[step->user].name, states[step->state],
                  manners[step->manner]);
}

/* Returns false if no connection would take the request. */
static bool make(const struct step *step, struct sending *ret_sending)
{
    const struct row *row = &rows[step->row];
    Quadhsm__Request *message = edit_begin(wire_frame_body(row->frames[now.world]));
    const char *detail;

    message->id = 1;
    message->request_id = (ProtobufCBinaryData){sizeof now.request_id, (uint8_t *)now.request_id};
    message->ticket = wire_lend(world_ticket(step->user));
    if (narrates) {
        narrate_step(step);
    }
    for (const struct edit *edit = step->edits; edit < step->edits + step->edit_count; edit++) {
        const struct place *place = &row->places[edit->place];

        if (narrates) {
            (void)fputs("    ", stderr);
            edit_print(stderr, place, value_of(place, edit));
        }
        edit_apply(message, place, value_of(place, edit));
    }
    *ret_sending = (struct sending){.step = step, .id = message->id, .operation = row->operation};
    if (row->operation == QUADHSM__REQUEST__OP_USE_MANY) {
        ret_sending->item_count = message->use_many->n_items;
    }
    now.ending.well_formed = descriptor_check(descriptors, message, &detail) == QH_OK;
    return !(world_users[step->user].client == world_root && rows_needs_machine(row->operation)) &&
           wire_pack(&message->base, &ret_sending->frame) == QH_OK;
}

static bool unpack(const struct sending *sending, struct rig_call *ret_call)
{
    struct principal principal = world_principal(sending->step->user);
    bool in_blocks =
        sending->step->manner == MANNER_IN_BLOCKS && principal.origin != REQUEST_FROM_CONTROL;
    ProtobufCMessage *message;

    if ((in_blocks ? wire_unpack_whole : wire_unpack)(
            &quadhsm__request__descriptor, wire_frame_body(sending->frame), &message) != QH_OK) {
        return false;
    }
    *ret_call = (struct rig_call){(Quadhsm__Request *)message, principal, {0}};
    return true;
}

/* ---- answers ---- */

static uint64_t hash_words(uint64_t digest, const char *text)
{
    for (; *text != '\0' && *text != '"'; text++) {
        digest = *text >= '0' && *text <= '9' ? digest : digest * 31 + (uint8_t)*text;
    }
    return digest;
}

/* Nothing in the rig is short or damaged, except for the records that a restore brings. */
static void judge_error(unsigned operation, uint32_t error, const char *detail)
{
    if (narrates) {
        (void)fprintf(stderr, "  %s %s\n", err_name((enum qh_err)error), detail);
    }
    DEMAND(error != QH_ENOMEM && error != QH_ESYSTEM &&
               (error != QH_ECORRUPT || operation == QUADHSM__REQUEST__OP_RECORD_RESTORE),
           "the node blames itself for a request");
    now.ending.kind = hash_words(now.ending.kind * 31 + error, detail);
}

/* Returns the answer as the client reads it. */
static const Quadhsm__Response *judge_answer(const struct sending *sending, Quadhsm__Response *sent)
{
    const Quadhsm__Response *response;

    DEMAND(sent != NULL, "an answer has no response");
    QH_ASSERT(now.answer_count < ANSWERS_MAX);
    if (protobuf_c_message_get_packed_size(&sent->base) > WIRE_FRAME_SIZE_MAX) {
        now.answers[now.answer_count] = &sent->base; /* The port sends an error instead. */
    } else {
        DEMAND(wire_copy(&sent->base, &now.answers[now.answer_count]) == QH_OK,
               "a client cannot read the answer");
        wire_message_free(&sent->base);
    }
    response = (const Quadhsm__Response *)now.answers[now.answer_count++];
    now.ending.err = (enum qh_err)response->error;
    now.ending.kind = (uint64_t)response->result_case << 32 | rig_log()->written;
    judge_error(sending->operation, response->error, response->detail);
    DEMAND(response->id == sending->id && !response->progress, "the answer is for no request");
    DEMAND(response->error == QH_OK || response->result_case == QUADHSM__RESPONSE__RESULT__NOT_SET,
           "a refusal has a result");
    if (response->error == QH_OK && sending->operation == QUADHSM__REQUEST__OP_USE_MANY) {
        DEMAND(response->result_case == QUADHSM__RESPONSE__RESULT_USE_RESULTS &&
                   response->use_results->n_results == sending->item_count,
               "an item of a bulk call has no result");
        for (size_t i = 0; i < sending->item_count; i++) {
            const Quadhsm__UseResult *result = response->use_results->results[i];

            judge_error(sending->operation, result->error, result->detail);
            DEMAND(result->error == QH_OK || result->output == NULL, "a refused item has a result");
        }
    }
    values_learn(&response->base);
    return response;
}

static bool may_have_changed(const struct sending *sending, const Quadhsm__Response *response)
{
    return operation_find(sending->operation)->access == OPERATION_CHANGES &&
           (response->error == QH_OK || response->error == QH_EUNKNOWN);
}

static bool has_changed(void)
{
    return (rig_log()->written & ~BOOKKEEPING) != 0;
}

/* Send the requests at once, to a node in @state. */
static void send_all(const struct sending *sendings, unsigned count, unsigned state)
{
    const struct sending *sent[RIG_CALLS_MAX];
    struct rig_call calls[RIG_CALLS_MAX];
    unsigned call_count = 0;
    bool may_change = false;

    for (unsigned i = 0; i < count; i++) {
        sent[call_count] = &sendings[i];
        call_count += unpack(&sendings[i], &calls[call_count]);
        now.ending.work +=
            (1 + rows[sendings[i].step->row].slowness) * (1 + (unsigned)sendings[i].item_count) +
            (unsigned)(sendings[i].frame.size / WORK_SIZE);
    }
    rig_forget();
    if (call_count == 0) {
        return;
    }
    (void)stand_ins_authorized();
    if (state < RIG_LAGS) {
        rig_lag((enum rig_lag)state, world_before());
    } else {
        stand_ins_trouble((enum trouble)(state - RIG_LAGS + 1));
    }
    rig_send(calls, call_count);
    stand_ins_trouble(TROUBLE_NONE);
    if (rig_log()->written != 0) {
        now.ending.work +=
            (rig_log()->written & RIG_LETTER('o')) != 0 ? WORK_OF_OBJECTS : WORK_OF_DIRECTORY;
    }
    now.ending.authorized = stand_ins_authorized();
    for (unsigned i = 0; i < call_count; i++) {
        may_change |= may_have_changed(sent[i], judge_answer(sent[i], calls[i].answer.response));
    }
    DEMAND(may_change || !has_changed(),
           "a request that was refused or only reads has changed records");
}

/* ---- steps ---- */

/* Requests that wait for the next step. */
static struct sending waiting[RIG_CALLS_MAX];
static unsigned waiting_count;

static void add_waiting(const struct step *step)
{
    now.request_id[0] += step->manner != MANNER_SAME_ID;
    if (waiting_count < RIG_CALLS_MAX && make(step, &waiting[waiting_count])) {
        const struct buffer *frame = &waiting[waiting_count++].frame;

        now.ending.request = cheap_hash(0, frame->base, frame->size);
    }
}

static void send_waiting(const struct step *step)
{
    bool changed;

    send_all(waiting, waiting_count, step->state);
    changed = now.ending.err == QH_OK && has_changed();
    if (step->manner == MANNER_APPROVED && now.ending.err == QH_EAPPROVAL) {
        world_approve();
        now.ending.work += 2 * WORK_OF_DIRECTORY;
        send_all(waiting, waiting_count, 0);
    } else if (step->manner == MANNER_REPEATED) {
        send_all(waiting, waiting_count, 0);
        /* The control socket gives an id to a request without one. */
        DEMAND(waiting_count != 1 || world_users[step->user].client == world_root || !changed ||
                   !has_changed(),
               "a repeated request has made its change again");
    }
    while (waiting_count > 0) {
        wire_frame_free(&waiting[--waiting_count].frame);
    }
}

static void run_step(const struct step *step, bool is_last)
{
    struct step before = {.row = step->row};

    while (rows[before.row].follows && waiting_count == 0) {
        before.row--;
    }
    for (; before.row < step->row; before.row++) {
        before.user = rows[before.row].user;
        add_waiting(&before);
        send_waiting(&before);
    }
    if (step->manner == MANNER_DAYS_LATER) {
        rig_wait(DAYS_S);
    }
    add_waiting(step);
    if (step->manner == MANNER_DOUBLED || step->manner == MANNER_RACING) {
        now.request_id[0] -= step->manner == MANNER_DOUBLED;
        add_waiting(step);
    }
    if (step->manner != MANNER_BESIDE_NEXT || is_last) {
        send_waiting(step);
    }
}

struct ending story_run(const struct story *story)
{
    world_enter(story->world);
    cheap_seed(UINT64_MAX / 3); /* The worlds were built with other random bytes. */
    now.world = story->world;
    now.request_id[0] = 0;
    now.ending = (struct ending){.err = QH_EMALFORMED};
    for (unsigned i = 0; i < story->step_count; i++) {
        run_step(&story->steps[i], i + 1 == story->step_count);
    }
    rig_forget();
    rig_settle();
    DEMAND(!has_changed(), "the node has changed records after its answer");
    values_forget();
    while (now.answer_count > 0) {
        wire_message_free(now.answers[--now.answer_count]);
    }
    return now.ending;
}

void story_narrate(void)
{
    narrates = true;
}

/* ---- the start ---- */

static void find_home(struct row *row)
{
    struct story story = {.step_count = 1, .steps = {{.row = (unsigned)(row - rows)}}};
    unsigned *user = &story.steps[0].user, best = 0;

    for (story.world = 0; story.world <= WORLD_APPROVALS; story.world++) {
        for (*user = 0; *user < world_user_count; ++*user) {
            struct ending ending = story_run(&story);
            bool is_roots = operation_find(row->operation)->from == OPERATION_FROM_CONTROL &&
                            world_users[*user].client == world_root;
            unsigned depth = ending.err == QH_OK ? 3u
                                                 : (ending.authorized || is_roots) +
                                                       (ending.err != QH_EPERM ? 1u : 0u);

            if (depth > best) {
                best = depth;
                row->user = *user;
                row->world = story.world;
            }
            if (ending.err == QH_OK) {
                return;
            }
        }
    }
}

void story_open(void)
{
    world_open();
    rows_open();
    for (struct row *row = rows; row < rows + row_count; row++) {
        find_home(row);
    }
}
