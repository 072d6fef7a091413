/* qh-twin: compares the answers of a node that has missed one change with those of a current node.
 *
 * Ben has every role. Each move that changes the records is the missed change once, and he then
 * sends each move as a request. He makes that request from what he knows after the change, and also
 * from the ids, logins and certificate that he had before it. twin_pair.c judges the answers. */
#include <getopt.h>
#include <string.h>

#include "client/policy/classify.h"
#include "tests/search/cheap.h"
#include "tests/search/message.h"
#include "tests/search/must.h"
#include "tests/search/twin_moves.h"
#include "tests/search/twin_pair.h"
#include "tests/search/unfix.h"
#include "wire/frame.h"
#include "wire/operation.h"

static const struct twin_start {
    const char *name;
    enum start_world world;
    unsigned kinds; /* as in struct start_policy */
} starts[] = {
    {"cluster", START_CLUSTER, 0}, {"cluster-approvals", START_CLUSTER, START_ALL_KINDS},
    {"names", START_NAMES, 0},     {"names-approvals", START_NAMES, START_ALL_KINDS},
    {"rights", START_RIGHTS, 0},   {"rights-approvals", START_RIGHTS, START_ALL_KINDS},
};

static const char usage[] =
    "usage: qh-twin [OPTION]...\n"
    "  --start NAME     cluster, names or rights, also with -approvals; default: each\n"
    "  --missed TEXT    miss only the changes that contain this text\n"
    "  --asked TEXT     send only the requests that contain this text\n"
    "  --without NAME   take a guard of the product out; tests/search/unfix.c has the names\n"
    "  --all            print each finding, and not only the first of its kind\n"
    "  --complete       also check that each operation was covered\n";

static struct {
    const char *start, *missed, *asked;
    bool all, complete;
} options = {.missed = "", .asked = ""};

/* The cluster and Ben at one time. A revoked client still has its certificate. */
struct moment {
    struct state state;
    uint8_t fingerprint[FINGERPRINT_SIZE];
};

/* ---- the requests after one missed change ---- */

static bool takes_login(const Quadhsm__Request *request)
{
    const struct operation *operation = operation_find(request->op_case);

    return operation->roles != 0 || operation->ticket_optional ||
           request->op_case == QUADHSM__REQUEST__OP_USE_MANY ||
           (request->op_case == QUADHSM__REQUEST__OP_LOGIN && request->login->pin.len == 0);
}

static bool fits(const Quadhsm__Request *request, const struct person_login *login)
{
    unsigned roles = operation_find(request->op_case)->roles;

    if (request->op_case == QUADHSM__REQUEST__OP_LOGIN) {
        roles = 1u << request->login->role;
    }
    return (roles == 0 || (roles & 1u << login->role) != 0) &&
           (hsm_role_is_of_cluster(login->role) ||
            bytes_compare(wire_span(request->partition),
                          (struct bytes){login->partition, PARTITION_ID_SIZE}) == 0);
}

static bool has_login(const struct person *person, const struct person_login *login)
{
    for (unsigned i = 0; person != NULL && i < person->login_count; i++) {
        if (person->logins[i].credential == login->credential) {
            return true;
        }
    }
    return false;
}

/* Try the logins of @person that @except lacks, until one has the right role. */
static void send_as(struct twin_pair *pair, const struct person *person,
                    const struct person *except)
{
    enum qh_err err = QH_EPERM;

    for (unsigned i = 0; i < person->login_count && (err == QH_EPERM || err == QH_ENOLOGIN); i++) {
        pair->login = &person->logins[i];
        if (fits(pair->request, pair->login) && !has_login(except, pair->login)) {
            err = twin_pair_compare(pair);
        }
    }
}

/* Always send the request with a login that has begun or ended between @own and @other. Send it
 * with the usual login only if it @is_new. */
static void send_from(struct twin_pair *pair, const Quadhsm__Request *request,
                      const struct moment *own, const struct moment *other, bool is_new)
{
    pair->request = request;
    pair->fingerprint = own->fingerprint;
    pair->login = NULL;
    if (takes_login(request)) {
        if (is_new) {
            send_as(pair, &own->state.anna, NULL);
        }
        if (pair->login == NULL || has_login(&other->state.anna, pair->login)) {
            send_as(pair, &own->state.anna, &other->state.anna);
        }
    } else if (is_new) {
        (void)twin_pair_compare(pair);
    }
}

static void send_move(struct twin_pair *pair, const struct move *move, const struct moment *before,
                      const struct moment *after)
{
    Quadhsm__Request *old = person_request(&before->state.anna, &before->state.survey, move);
    Quadhsm__Request *new = person_request(&after->state.anna, &after->state.survey, move);

    pair->asked = move->request;
    if (new != NULL) {
        send_from(pair, new, after, before, true);
    }
    if (old != NULL) {
        send_from(pair, old, before, after,
                  new == NULL || message_digest(&old->base) != message_digest(&new->base));
        wire_message_free(&old->base);
    }
    wire_message_free(new != NULL ? &new->base : NULL);
}

/* ---- the missed changes ---- */

struct missed {
    const struct twin_start *start;
    const struct move *move;
    const char *stage; /* precedes the move's request in a finding */
    bool restricts;
    bool is_pending; /* only the approval of @move has changed, which concerns few requests */
};

static bool is_asked(const struct missed *missed, const struct move *move)
{
    return move->request != NULL && strstr(move->request, options.asked) != NULL &&
           (!missed->is_pending || move == missed->move ||
            strstr(move->request, "approval_") == move->request) &&
           !twin_moves_is_left_out(message_operation(move->request));
}

static void send_all(const struct missed *missed, const struct moment *before,
                     const struct moment *after)
{
    char text[600];
    struct twin_pair pair = {.before = &before->state,
                             .after = &after->state,
                             .restricts = missed->restricts,
                             .start = missed->start->name,
                             .missed = text,
                             .prints_all = options.all};
    const struct move *move;

    (void)snprintf(text, sizeof text, "%s%s", missed->stage, missed->move->request);
    if (strstr(text, options.missed) == NULL) {
        return;
    }
    for (unsigned i = 0; (move = twin_moves_at(missed->start->world, i)) != NULL; i++) {
        if (is_asked(missed, move)) {
            send_move(&pair, move, before, after);
        }
    }
}

/* Complete @moment, which has its person, from the rig. */
static void take_moment(struct moment *moment)
{
    struct state *state = &moment->state;
    const struct directory_client *client;

    rig_wait(0); /* The sweep would otherwise be part of some requests. */
    state->rig = rig_save();
    survey_take(&state->survey);
    client = directory_client_by_name(rig_directory(), state->anna.client);
    if (client != NULL) {
        memcpy(moment->fingerprint, client->fingerprint, FINGERPRINT_SIZE);
    }
    person_log_in(&state->anna);
    rig_restore(&state->rig); /* A login clears the count of wrong PINs. */
}

/* If the rig has committed something since @now, let the node miss it. @now then moves on. */
static void miss(const struct missed *missed, const struct person *person, struct moment *now)
{
    static struct moment next;

    if (!rig_log()->changed && rig_log()->event_count == 0) {
        return;
    }
    next = *now;
    next.state.anna = *person;
    take_moment(&next);
    send_all(missed, now, &next);
    rig_saved_close(&now->state.rig);
    *now = next;
    rig_restore(&now->state.rig);
    rig_forget();
}

/* A move that needs an approval is three changes: its proposal, the signatures, and itself. */
static void miss_move(const struct twin_start *start, const struct move *move, struct moment *now)
{
    struct person person = now->state.anna;
    Quadhsm__Request *request = person_request(&person, &now->state.survey, move);
    struct missed missed = {start, move, "", false, false};
    struct outcome outcome;

    if (request == NULL) {
        return;
    }
    missed.restricts = kind_restricts(request) || twin_moves_need_not_wait(request->op_case);
    wire_message_free(&request->base);
    rig_forget();
    QH_ASSERT(person_move(&person, &now->state.survey, move, false, &outcome));
    if (outcome.err == QH_EAPPROVAL || outcome.operation == QUADHSM__REQUEST__OP_APPROVAL_ASK) {
        bool is_pending = outcome.err == QH_EAPPROVAL;

        miss(&(struct missed){start, move, "the proposal of ", false, is_pending}, &person, now);
        person_sign(&person, "ben");
        person_sign(&person, "carl");
        miss(&(struct missed){start, move, "the signatures for ", false, is_pending}, &person, now);
        QH_ASSERT(!is_pending || person_move(&person, &now->state.survey, move, false, &outcome));
    }
    miss(&missed, &person, now);
}

static void miss_steps(const struct twin_start *start, const struct moment *first,
                       const struct move *steps, unsigned count, unsigned repeats)
{
    static struct moment now;

    rig_restore(&first->state.rig);
    now = *first;
    for (unsigned i = 0; i < repeats; i++) {
        struct person stranger = now.state.anna;
        struct outcome outcome;

        stranger.login_count = 0; /* With each login, the request would be sent once more. */
        rig_forget();
        QH_ASSERT(person_move(&stranger, &now.state.survey, steps, false, &outcome));
    }
    now.state.rig = rig_save();
    for (unsigned i = 0; i < count && steps[i].request != NULL; i++) {
        miss_move(start, &steps[i], &now);
    }
    rig_saved_close(&now.state.rig);
}

static void run_start(const struct twin_start *start)
{
    static struct moment first;
    const struct start_role role = {
        .given = {.partition = "apps",
                  .request = start->world == START_RIGHTS
                                 ? START_LIMITED START_ANNAS_RIGHTS
                                 : "user_set role=CO name=anna password=" START_PIN},
        .world = start->world};
    struct person *ben = &first.state.anna;
    const struct twin_sequence *sequence;
    const struct move *move;

    start_build(&role, &(struct start_policy){.kinds = start->kinds}, &first.state);
    rig_saved_close(&first.state.rig);
    ben->pins[0] = START_OTHERS_PIN;
    if (start->world == START_RIGHTS) { /* His only login as co is the limited one. */
        ben->pins[1] = START_PIN;
    }
    (void)snprintf(ben->client, sizeof ben->client, "bens");
    take_moment(&first);
    unfix_enable(true);
    for (unsigned i = 0; (move = twin_moves_at(start->world, i)) != NULL; i++) {
        miss_steps(start, &first, move, 1, 0);
    }
    for (unsigned i = 0; (sequence = twin_moves_sequence(start->world, i)) != NULL; i++) {
        miss_steps(start, &first, sequence->steps, TWIN_STEPS_MAX, sequence->repeats);
    }
    unfix_enable(false);
    rig_saved_close(&first.state.rig);
}

static void read_options(int argc, char **argv)
{
    static const struct option known[] = {{"start", required_argument, NULL, 's'},
                                          {"missed", required_argument, NULL, 'm'},
                                          {"asked", required_argument, NULL, 'q'},
                                          {"without", required_argument, NULL, 'w'},
                                          {"all", no_argument, NULL, 'a'},
                                          {"complete", no_argument, NULL, 'c'},
                                          {NULL, 0, NULL, 0}};
    int letter;

    while ((letter = getopt_long(argc, argv, "", known, NULL)) != -1) {
        if (letter == 's') {
            options.start = optarg;
        } else if (letter == 'm') {
            options.missed = optarg;
        } else if (letter == 'q') {
            options.asked = optarg;
        } else if (letter == 'a') {
            options.all = true;
        } else if (letter == 'c') {
            options.complete = true;
        } else if (letter != 'w' || !unfix_choose(optarg)) {
            DIE("there is no such option or guard\n%s", usage);
        }
    }
}

int main(int argc, char **argv)
{
    read_options(argc, argv);
    cheap_open();
    rig_open();
    known_open();
    for (size_t i = 0; i < COUNT(starts); i++) {
        if (options.start == NULL || strcmp(options.start, starts[i].name) == 0) {
            run_start(&starts[i]);
        }
    }
    if (options.complete) {
        twin_pair_check_coverage();
    }
    return twin_pair_summarize() ? 0 : 1;
}
