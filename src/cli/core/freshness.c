/* Gives each command at most one barrier. See freshness.h. */
#include "cli/core/freshness.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/distance.h"
#include "base/explain.h"
#include "cli/core/ask.h"
#include "client/api/client.h"
#include "client/call/latest.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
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
    "backup create", "backup restore", "backup verify", "client check", "cluster backup",
    "cluster check", "cluster nodes", "cluster status", "cluster transfer", "node list",
    "node unlock", NULL};
static const char *const use_commands[] = {
    "bench", "login", "key decrypt", "key encrypt", "key request", "key sign", "key verify", NULL};
static const char *const read_commands[] = {
    "audit", "approval list", "approval show", "backup show", "client list", "credential list",
    "key deleted", "key export", "key list", "key public", "key show", "key versions",
    "partition deleted", "partition list", "partition show", "user list", NULL};
/* clang-format on */
/* These commands only show a setting, unless they get more than the options of a login. */
static const char *const show_or_set[] = {
    "approval policy",       "cluster limits",   "cluster prefer",  "cluster repair",
    "cluster unlock-policy", "partition policy", "partition rules", NULL};
static const char *const login_options[] = {
    "config", "json", "password-file", "pin-file", "role", "user", "user-key", "user-module", NULL};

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
    bool sets = options->argument_count > command->arguments_min;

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
static void configure(const struct cli *cli)
{
    const struct freshness *freshness = &cli->freshness;
    bool requires_barrier =
        freshness->kind == FRESHNESS_CHANGE && freshness->state != FRESHNESS_CONFIRMED;
    bool wants_barrier = requires_barrier || freshness->state == FRESHNESS_UNASKED;

    quadhsm_set_level(cli->handle, requires_barrier ? QUADHSM_LINEARIZABLE : QUADHSM_SESSION);
    latest_for_thread(wants_barrier && !freshness->guessing ? LATEST_USUAL : LATEST_NOTHING);
}

static void settle(struct cli *cli, bool confirmed)
{
    cli->freshness.state = confirmed ? FRESHNESS_CONFIRMED : FRESHNESS_UNCONFIRMED;
    configure(cli);
}

void freshness_begin(struct cli *cli)
{
    cli->freshness = (struct freshness){.kind = kind_of_command(&cli->options)};
    if (cli->freshness.kind != FRESHNESS_STATUS) {
        latest_insist(CATCH_UP_MS);
        latest_keep_key_refusals();
    }
    configure(cli);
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
static QH_RESULT ask_barrier(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__Slots slots = {0};
    Quadhsm__Request request = CLI_OP(slots, &slots).message;
    struct call_options usual = call_options_of_thread();
    enum qh_err err;

    request.level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    call_options_set((struct call_options){.end_ms = clock_monotonic_ms() + CATCH_UP_MS});
    err = client_call(cli->handle, &request, &answer);
    call_options_set(usual);
    if (err == QH_OK && answer->result_case == CLI_RESULT(SLOTS)) {
        cli->freshness.partition_moved = has_moved(&cli->freshness, answer->slots);
    }
    return err;
}

bool freshness_catch_up(struct cli *cli)
{
    enum qh_err err;

    if (cli->handle == NULL || cli->freshness.state != FRESHNESS_UNASKED) {
        return false;
    }
    err = is_cut_off(cli->handle) ? QH_ENOQUORUM : ask_barrier(cli);
    /* A monitoring or revoked client gets no barrier, which says nothing about the majority. */
    if (err != QH_EPERM && err != QH_ENOTENROLLED) {
        settle(cli, err == QH_OK);
    }
    return err == QH_OK;
}

void freshness_note(struct cli *cli, const Quadhsm__Request *request,
                    const Quadhsm__Response *answer)
{
    const struct operation *operation = operation_find((unsigned)request->op_case);
    bool reads = operation->access == OPERATION_READS;

    if (operation->confirm == OPERATION_CONFIRM_NEVER || cli->handle == NULL ||
        cli->freshness.guessing) {
        return;
    }
    if (answer->basis == QUADHSM__BASIS__BASIS_CONFIRMED ||
        (reads && cli->freshness.kind == FRESHNESS_CHANGE)) {
        settle(cli, true);
    } else if (reads && operation->confirm == OPERATION_CONFIRM_FIRST &&
               cli->freshness.state == FRESHNESS_UNASKED) {
        settle(cli,
               !latest_has_doubts()); /* For an older node, the library has asked a majority. */
    }
}

/* ---- partitions ---- */

int freshness_partitions(struct cli *cli, struct quadhsm_partition **ret_list, size_t *ret_count)
{
    int err = quadhsm_partitions(cli->handle, ret_list, ret_count);

    if (err == QUADHSM_OK && cli->freshness.kind == FRESHNESS_CHANGE) {
        settle(cli, true);
    }
    return err;
}

static int open_token(struct cli *cli, const char *name, struct quadhsm_token **ret_token)
{
    struct client_ticket ticket;
    int err = quadhsm_token_open_name(cli->handle, name, ret_token);

    cli->freshness.partition_moved = false;
    if (err == QUADHSM_OK) {
        client_token_ticket(*ret_token, &ticket);
        memcpy(cli->freshness.partition, ticket.partition, sizeof cli->freshness.partition);
        cli->freshness.partition_name = name;
    }
    return err;
}

int freshness_open_token(struct cli *cli, const char *name, struct quadhsm_token **ret_token)
{
    struct quadhsm_token *token = NULL;
    int err = open_token(cli, name, &token);

    if (err != QUADHSM_OK) {
        return err;
    }
    if (cli->freshness.kind == FRESHNESS_CHANGE) {
        settle(cli, true);
    } else if (cli->freshness.kind == FRESHNESS_READ) {
        (void)freshness_catch_up(cli);
    }
    if (cli->freshness.partition_moved) {
        quadhsm_token_close(token);
        return open_token(cli, name, ret_token);
    }
    *ret_token = token;
    return QUADHSM_OK;
}

/* ---- guesses ---- */

int freshness_try(struct cli *cli, int (*step)(struct cli *cli, void *data), void *data)
{
    struct freshness *freshness = &cli->freshness;
    int status;

    QH_ASSERT(!freshness->guessing);
    if (cli->handle == NULL || freshness->state != FRESHNESS_UNASKED) {
        return step(cli, data);
    }
    freshness->guessing = true;
    freshness->deferred = false;
    configure(cli);
    status = step(cli, data);
    freshness->guessing = false;
    configure(cli);
    if (!freshness->deferred) {
        return status;
    }
    (void)freshness_catch_up(cli);
    return step(cli, data);
}

/* A wrong PIN is never among these errors, because a second run would count it twice. */
bool freshness_defer(struct cli *cli, enum qh_err err)
{
    bool defers =
        cli->freshness.guessing &&
        (freshness_is_denial(err) || err == QH_EINVAL || err == QH_EKEYTYPE || err == QH_EKEYUSE ||
         err == QH_EMECHANISM || err == QH_EPOLICY || err == QH_EPINLOCKED);

    cli->freshness.deferred = cli->freshness.deferred || defers;
    return defers;
}

/* ---- doubts ---- */

bool freshness_is_denial(enum qh_err err)
{
    return err == QH_ENOTFOUND || err == QH_ENOPIN || err == QH_EPERM;
}

bool freshness_is_confirmed(const struct cli *cli)
{
    return cli->freshness.state == FRESHNESS_CONFIRMED && !cli->freshness.partition_moved &&
           (cli->handle == NULL || !handle_went_back(cli->handle));
}

QH_RESULT freshness_check(const struct cli *cli)
{
    if (cli->freshness.kind != FRESHNESS_CHANGE || cli->freshness.state != FRESHNESS_CONFIRMED ||
        freshness_is_confirmed(cli)) {
        return QH_OK;
    }
    error_set_detail("the nodes that still answer lack the latest changes");
    return QH_ENOQUORUM;
}

bool freshness_has_doubts(const struct cli *cli)
{
    if (cli->freshness.kind == FRESHNESS_STATUS) {
        return false;
    }
    return cli->freshness.state == FRESHNESS_UNASKED ? latest_has_doubts()
                                                     : !freshness_is_confirmed(cli);
}

int freshness_fail(struct cli *cli, const char *answer, const char *what)
{
    cli->freshness.undecided = true;
    return output_fail(&cli->output, QH_ENOQUORUM,
                       explain_text("%s, but the node that has answered may lack a newer change: "
                                    "run the command again later",
                                    answer),
                       "%s", what);
}

/* After a failure with --json, standard error must hold only the error's object. */
int freshness_end(const struct cli *cli, int status)
{
    const struct freshness *freshness = &cli->freshness;
    bool warns = freshness->kind == FRESHNESS_USE || freshness->kind == FRESHNESS_READ;

    if (freshness->undecided && status != EXIT_DONE) {
        return EXIT_NO_QUORUM;
    }
    if (warns && status != EXIT_NO_QUORUM && (status == EXIT_DONE || !cli->output.json) &&
        freshness_has_doubts(cli)) {
        (void)fflush(cli->output.out);
        (void)fputs("quadhsm: warning: no majority of the voters has answered in time, so the "
                    "latest changes may be missing\n",
                    cli->output.err);
    }
    return status;
}
