/* Gives each command at most one barrier. See freshness.h. */
#include "cli/core/freshness.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/distance.h"
#include "base/explain.h"
#include "base/explain.h"
#include "client/api/client.h"
#include "client/api/token.h"
#include "client/call/call.h"
#include "client/call/latest.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"
#include "wire/operation.h"

/* For the request and a barrier, which take three round trips. It is constant, because the command
 * does not know how far its node is from the leader. */
#define CATCH_UP_MS DISTANCE_FARTHEST_MS(3)

/* ---- the kinds of commands ---- */

/* A node that lags may have given a name to another partition, key, user or client, or may say that
 * there is nothing to do. Every command therefore needs a majority, except these groups and
 * commands. They change nothing that they have looked up. */
/* clang-format off */
static const char *const status_commands[] = {
    "deploy", "dev", "doctor", "logout", "random", "status", "support", "backup contents",
    "backup create", "backup restore", "backup verify", "client check", "cluster check",
    "cluster status", "cluster transfer", "node list", "node unlock", "backup drill", NULL};
static const char *const use_commands[] = {
    "bench", "login", "key decrypt", "key encrypt", "key request", "key sign", "key verify", NULL};
static const char *const read_commands[] = {
    "audit", "approval list", "approval show", "backup show", "client list", "credential list",
    "issuer list", "key export", "key list", "key public", "key show", "key trusted", "key uri",
    "key versions", "partition list", "partition show", "trash list", "trash list-partitions",
    "user list",
    "cluster removed", "gateway revoked", "rights explain", "rights list", "rights who", NULL};
/* clang-format on */
/* These commands only show a setting, unless they get more than the options of a login. */
static const char *const show_or_set[] = {
    "approval policy",       "cluster exposure", "cluster stolen",
    "cluster limits",        "cluster prefer",   "cluster repair",
    "cluster unlock-policy", "partition policy", "partition rules",
    "cluster format",        "trash keep",       NULL};
static const char *const login_options[] = {"config",      "json", "partition", "password-file",
                                            "pin-file",    "role", "user",      "user-key",
                                            "user-module", NULL};

/* Does @list have @word alone, or followed by @second? */
static bool is_listed(const char *const *list, const char *word, const char *second)
{
    char both[OPTIONS_ERROR_ROOM];

    (void)snprintf(both, sizeof both, "%s %s", word, second);
    while (*list != NULL && strcmp(*list, word) != 0 && strcmp(*list, both) != 0) {
        list++;
    }
    return *list != NULL;
}

static enum freshness_kind kind_of_command(const struct options *options)
{
    const struct command *command = options->command;
    /* The argument of a command for partitions only chooses the partition. */
    bool sets = options->argument_count > command->arguments_min &&
                strcmp(command->group, "partition") != 0;

    for (unsigned i = 0; i < options->value_count; i++) {
        sets = sets || !is_listed(login_options, options->values[i].spec->name, "");
    }
    if (is_listed(status_commands, command->group, command->name)) {
        return FRESHNESS_STATUS;
    }
    if (is_listed(use_commands, command->group, command->name)) {
        return FRESHNESS_USE;
    }
    if (is_listed(read_commands, command->group, command->name) ||
        (!sets && is_listed(show_or_set, command->group, command->name)) ||
        options_maybe_given(options, "dry-run")) {
        return FRESHNESS_READ;
    }
    return FRESHNESS_CHANGE;
}

/* ---- the barrier ---- */

/* Tell the library how to send the next requests. */
static void configure(const struct freshness *freshness)
{
    bool requires_barrier =
        freshness->kind == FRESHNESS_CHANGE && freshness->state != FRESHNESS_CONFIRMED;
    bool wants_barrier = requires_barrier || freshness->state == FRESHNESS_UNASKED;

    quadhsm_set_level(freshness->handle, requires_barrier ? QUADHSM_LINEARIZABLE : QUADHSM_SESSION);
    latest_for_thread(wants_barrier && !freshness->guessing ? LATEST_USUAL : LATEST_NOTHING);
}

static void settle(struct freshness *freshness, bool confirmed)
{
    freshness->state = confirmed ? FRESHNESS_CONFIRMED : FRESHNESS_UNCONFIRMED;
    configure(freshness);
}

void freshness_begin(struct freshness *freshness, struct quadhsm *handle,
                     const struct options *options)
{
    *freshness = (struct freshness){.handle = handle, .kind = kind_of_command(options)};
    if (freshness->kind != FRESHNESS_STATUS) {
        latest_insist(CATCH_UP_MS);
        latest_keep_key_refusals();
    }
    configure(freshness);
}

/* Have all nodes that answer been without a leader for longer than an election takes? */
static bool is_cut_off(struct quadhsm *handle)
{
    uint64_t leaderless_ms;

    handle_lock(handle);
    leaderless_ms = balancer_leaderless_ms(&handle->balancer);
    handle_unlock(handle);
    return leaderless_ms >= HEALTH_ELECTION_MS;
}

static bool has_moved(const struct freshness *freshness, const Quadhsm__SlotList *list)
{
    const struct bytes id = {freshness->partition, sizeof freshness->partition};

    for (size_t i = 0; freshness->partition_name != NULL && i < list->n_slots; i++) {
        if (strcmp(list->slots[i]->name, freshness->partition_name) == 0) {
            return bytes_compare(wire_span(list->slots[i]->partition), id) != 0;
        }
    }
    return freshness->partition_name != NULL;
}

/* Nodes of all releases serve this request, and it needs no login. */
static QH_RESULT ask_barrier(struct freshness *freshness)
{
    MESSAGE_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__Slots slots = QUADHSM__SLOTS__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(SLOTS, slots, &slots);
    struct call_options usual = call_options_of_thread();
    enum qh_err err;

    request.level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    call_options_set((struct call_options){.end_ms = clock_monotonic_ms() + CATCH_UP_MS});
    err = client_call(freshness->handle, &request, &answer);
    call_options_set(usual);
    if (err == QH_OK && answer->result_case == QUADHSM__RESPONSE__RESULT_SLOTS) {
        freshness->partition_moved = has_moved(freshness, answer->slots);
    }
    return err;
}

bool freshness_catch_up(struct freshness *freshness)
{
    enum qh_err err;

    if (freshness->handle == NULL || freshness->state != FRESHNESS_UNASKED) {
        return false;
    }
    err = is_cut_off(freshness->handle) ? QH_ENOQUORUM : ask_barrier(freshness);
    /* A monitoring or revoked client gets no barrier, which says nothing about the majority. */
    if (err != QH_EPERM && err != QH_ENOTENROLLED) {
        settle(freshness, err == QH_OK);
    }
    return err == QH_OK;
}

void freshness_note(struct freshness *freshness, const Quadhsm__Request *request,
                    const Quadhsm__Response *answer)
{
    const struct operation *operation = operation_find((unsigned)request->op_case);
    bool reads = operation->access == OPERATION_READS;

    if (operation->confirm == OPERATION_CONFIRM_NEVER || freshness->handle == NULL ||
        freshness->guessing) {
        return;
    }
    if (answer->basis == QUADHSM__BASIS__BASIS_CONFIRMED ||
        (reads && freshness->kind == FRESHNESS_CHANGE)) {
        settle(freshness, true);
    } else if (reads && operation->confirm == OPERATION_CONFIRM_FIRST &&
               freshness->state == FRESHNESS_UNASKED) {
        settle(freshness,
               !latest_has_doubts()); /* For an older node, the library has asked a majority. */
    }
}

/* ---- partitions ---- */

int freshness_partitions(struct freshness *freshness, struct quadhsm_partition **ret_list,
                         size_t *ret_count)
{
    int err = quadhsm_partitions(freshness->handle, ret_list, ret_count);

    if (err == QUADHSM_OK && freshness->kind == FRESHNESS_CHANGE) {
        settle(freshness, true);
    }
    return err;
}

static int open_token(struct freshness *freshness, const char *name,
                      struct quadhsm_token **ret_token)
{
    struct client_ticket ticket;
    int err = quadhsm_token_open_name(freshness->handle, name, ret_token);

    freshness->partition_moved = false;
    if (err == QUADHSM_OK) {
        client_token_ticket(*ret_token, &ticket);
        memcpy(freshness->partition, ticket.partition, sizeof freshness->partition);
        freshness->partition_name = name;
    }
    return err;
}

int freshness_open_token(struct freshness *freshness, const char *name,
                         struct quadhsm_token **ret_token)
{
    struct quadhsm_token *token = NULL;
    int err = open_token(freshness, name, &token);

    if (err != QUADHSM_OK) {
        return err;
    }
    if (freshness->kind == FRESHNESS_CHANGE) {
        settle(freshness, true);
    } else if (freshness->kind == FRESHNESS_READ) {
        (void)freshness_catch_up(freshness);
    }
    if (freshness->partition_moved) {
        quadhsm_token_close(token);
        return open_token(freshness, name, ret_token);
    }
    *ret_token = token;
    return QUADHSM_OK;
}

/* ---- guesses ---- */

void freshness_begin_guess(struct freshness *freshness)
{
    QH_ASSERT(!freshness->guessing);
    if (freshness->handle != NULL && freshness->state == FRESHNESS_UNASKED) {
        freshness->guessing = true;
        freshness->deferred = false;
        configure(freshness);
    }
}

bool freshness_end_guess(struct freshness *freshness)
{
    if (!freshness->guessing) {
        return false;
    }
    freshness->guessing = false;
    configure(freshness);
    if (freshness->deferred) {
        (void)freshness_catch_up(freshness);
    }
    return freshness->deferred;
}

/* A wrong PIN is never among these errors, because a second run would count it twice. */
bool freshness_defer(struct freshness *freshness, enum qh_err err)
{
    bool defers =
        freshness->guessing &&
        (freshness_is_denial(err) || err == QH_EINVAL || err == QH_EKEYTYPE || err == QH_EKEYUSE ||
         err == QH_EMECHANISM || err == QH_EPOLICY || err == QH_EPINLOCKED);

    freshness->deferred = freshness->deferred || defers;
    return defers;
}

/* ---- doubts ---- */

bool freshness_is_denial(enum qh_err err)
{
    return err == QH_ENOTFOUND || err == QH_ENOPIN || err == QH_EPERM;
}

bool freshness_is_confirmed(const struct freshness *freshness)
{
    return freshness->state == FRESHNESS_CONFIRMED && !freshness->partition_moved &&
           (freshness->handle == NULL || !handle_went_back(freshness->handle));
}

QH_RESULT freshness_check(const struct freshness *freshness)
{
    if (freshness->kind != FRESHNESS_CHANGE || freshness->state != FRESHNESS_CONFIRMED ||
        freshness_is_confirmed(freshness)) {
        return QH_OK;
    }
    error_set_detail("the nodes that still answer lack the latest changes");
    return QH_ENOQUORUM;
}

bool freshness_has_doubts(const struct freshness *freshness)
{
    if (freshness->kind == FRESHNESS_STATUS) {
        return false;
    }
    return freshness->state == FRESHNESS_UNASKED ? latest_has_doubts()
                                                 : !freshness_is_confirmed(freshness);
}

int freshness_fail(struct freshness *freshness, const struct output *output, const char *answer,
                   const char *what)
{
    freshness->undecided = true;
    return output_fail(output, QH_ENOQUORUM,
                       explain_text("%s, but the node that has answered may lack a newer change: "
                                    "run the command again later",
                                    answer),
                       "%s", what);
}

/* After a failure with --json, standard error must hold only the error's object. */
int freshness_end(const struct freshness *freshness, const struct output *output, int status)
{
    bool warns = freshness->kind == FRESHNESS_USE || freshness->kind == FRESHNESS_READ;

    if (freshness->undecided && status != EXIT_DONE) {
        return EXIT_NO_QUORUM;
    }
    if (warns && status != EXIT_NO_QUORUM && (status == EXIT_DONE || !output->json) &&
        freshness_has_doubts(freshness)) {
        (void)fflush(output->out);
        (void)fputs("quadhsm: warning: no majority of the voters has answered in time, so the "
                    "latest changes may be missing\n",
                    output->err);
    }
    return status;
}
