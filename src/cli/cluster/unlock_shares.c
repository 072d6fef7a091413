/* `quadhsm cluster unlock-shares` and `unlock-policy`: how restarted nodes get the cluster's key.
 * `quadhsm node unlock`: with a passphrase, or with shares. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "cli/cluster/commands.h"
#include "cli/core/ask.h"
#include "cli/core/node_socket.h"
#include "cli/shares/share_input.h"
#include "cli/shares/share_sheets.h"
#include "cli/reach/unreached.h"
#include "wire/frame.h"

/* ---- the policy ---- */

static json_t *state_json(const Quadhsm__UnlockState *state)
{
    char id[RECOVERY_ID_ROOM] = "";

    if (state->shares_id.len == RECOVERY_ID_SIZE) {
        recovery_id_text(state->shares_id.data, id);
    }
    return json_pack("{s:s?, s:I, s:I, s:b}", "shares", id[0] != '\0' ? id : NULL, "needed",
                     (json_int_t)state->needed, "of", (json_int_t)state->shares, "members",
                     (int)state->members);
}

static void print_state(const struct cli *cli, const Quadhsm__UnlockState *state)
{
    char id[RECOVERY_ID_ROOM];

    if (state->shares_id.len == RECOVERY_ID_SIZE) {
        recovery_id_text(state->shares_id.data, id);
        output_say(&cli->output, "shares   set %s: %u of %u unlock a node", id, state->needed,
                   state->shares);
    } else {
        output_say(
            &cli->output,
            "shares   none: `quadhsm cluster unlock-shares --need M --of N --out DIR` makes them");
    }
    output_say(&cli->output, "members  %s",
               state->members ? "give the key to restarted nodes whose unlock.method is member"
                              : "do not give the key to restarted nodes");
}

/* Send @policy as the security officer. The answer replaces *ret_state, which is NULL at first.
 * Owns: wire_message_free(). */
static QH_RESULT ask_policy(struct cli *cli, Quadhsm__UnlockPolicy *policy,
                            Quadhsm__UnlockState **ret_state)
{
    struct cli_request request = CLI_OP(unlock_policy, policy);
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    ProtobufCMessage *message = NULL;
    enum qh_err err;

    err = cli_try(cli, request, CLI_RESULT(OUTPUT), &response);
    if (err == QH_OK) {
        err = wire_unpack(&quadhsm__unlock_state__descriptor, wire_span(response->output->data),
                          &message);
    }
    if (err == QH_OK && policy->members == QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_DENY) {
        unreached_warn_of_unlock(cli);
    }
    if (err == QH_OK) {
        wire_message_free((ProtobufCMessage *)*ret_state);
        *ret_state = (Quadhsm__UnlockState *)message;
    }
    return err;
}

static int read_members(struct cli *cli, Quadhsm__UnlockPolicy *policy)
{
    const char *members = options_text(&cli->options, "members");

    if (members == NULL) {
        return EXIT_DONE;
    }
    if (strcmp(members, "allow") != 0 && strcmp(members, "deny") != 0) {
        return output_misuse(&cli->output, "\"%s\" is not a rule: write allow or deny", members);
    }
    policy->members = strcmp(members, "allow") == 0 ? QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW
                                                    : QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_DENY;
    return EXIT_DONE;
}

int cluster_run_unlock_policy(struct cli *cli)
{
    Quadhsm__UnlockPolicy policy = {.drop_shares = options_flag(&cli->options, "drop-shares")};
    MESSAGE_SCOPED Quadhsm__UnlockState *state = NULL;
    enum qh_err err;
    int status = read_members(cli, &policy);

    status = status == EXIT_DONE ? cli_login_so(cli) : status;
    if (status != EXIT_DONE) {
        return status;
    }
    err = ask_policy(cli, &policy, &state);
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "%s",
                        policy.members != QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_KEEP ||
                                policy.drop_shares
                            ? "changing how nodes are unlocked"
                            : "asking how nodes are unlocked");
    }
    if (cli->output.json) {
        output_json(&cli->output, state_json(state));
    } else {
        print_state(cli, state);
    }
    return EXIT_DONE;
}

/* ---- shares ---- */

/* Return true if an earlier call has given the cluster these shares. Sending them again would be
 * refused, or need a new approval. The caller owns *ret_state in any case. */
static bool has_shares(struct cli *cli, const uint8_t public[RECOVERY_PUBLIC_SIZE],
                       Quadhsm__UnlockState **ret_state)
{
    Quadhsm__UnlockPolicy policy = {0};
    uint8_t id[RECOVERY_ID_SIZE];

    recovery_id(public, id);
    (void)freshness_catch_up(&cli->freshness);
    return freshness_is_confirmed(&cli->freshness) &&
           ask_policy(cli, &policy, ret_state) == QH_OK &&
           (*ret_state)->shares_id.len == sizeof id &&
           sodium_memcmp((*ret_state)->shares_id.data, id, sizeof id) == 0;
}

static int send_shares(struct cli *cli, const struct secret *secret, Quadhsm__UnlockPolicy policy,
                       Quadhsm__UnlockState **ret_state)
{
    uint8_t public[RECOVERY_PUBLIC_SIZE];
    enum qh_err err;

    recovery_public(secret, public);
    if (options_flag(&cli->options, "again") && has_shares(cli, public, ret_state)) {
        if (policy.members != ((*ret_state)->members
                                   ? QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_DENY
                                   : QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW)) {
            return EXIT_DONE;
        }
        policy = (Quadhsm__UnlockPolicy){.members = policy.members};
    } else {
        policy.share_key = (ProtobufCBinaryData){sizeof public, public};
        policy.replace = options_flag(&cli->options, "replace");
    }
    err = ask_policy(cli, &policy, ret_state);
    return err == QH_OK ? EXIT_DONE
                        : share_sheets_fail(cli, err, "giving the cluster's key to the shares");
}

/* Write new shares to disk before the cluster learns of them. With --again, read them back. */
static int obtain_secret(struct cli *cli, unsigned needed, unsigned count,
                         struct secret **ret_secret)
{
    enum qh_err err;

    if (options_flag(&cli->options, "again")) {
        return share_sheets_read(cli, SHAMIR_UNLOCK, ret_secret);
    }
    err = recovery_new(ret_secret);
    return err == QH_OK ? share_sheets_write(cli, SHAMIR_UNLOCK, *ret_secret, needed, count)
                        : output_fail(&cli->output, err, NULL, "making the unlock secret");
}

/* A node that has not received the new shares still opens only with the earlier ones. */
static void say_replaced(struct cli *cli)
{
    static const char *const all[] = {NULL};
    struct unreached unreached;

    unreached_ask(cli, all, &unreached);
    for (unsigned i = 0; i < unreached.count; i++) {
        output_say(&cli->output,
                   "%s does not know the new shares yet: keep the earlier ones until it is back or "
                   "removed",
                   unreached.nodes[i]);
    }
    output_say(&cli->output,
               "%s the earlier shares: they unlock no node any more, but with an old copy of a "
               "node's disk they still give the cluster's key",
               unreached.count > 0 ? "then destroy" : "destroy");
}

int cluster_run_unlock_shares(struct cli *cli)
{
    SECRET_SCOPED struct secret *secret = NULL;
    const char *folder = options_text(&cli->options, "out");
    MESSAGE_SCOPED Quadhsm__UnlockState *state = NULL;
    Quadhsm__UnlockPolicy policy = {0};
    json_t *result;
    int status = share_sheets_numbers(cli, &policy.needed, &policy.shares);

    if (status == EXIT_DONE) {
        status = read_members(cli, &policy);
    }
    if (status == EXIT_DONE) {
        status = share_sheets_check(cli);
    }
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        status = obtain_secret(cli, policy.needed, policy.shares, &secret);
    }
    if (status == EXIT_DONE) {
        status = send_shares(cli, secret, policy, &state);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    unreached_want_json(cli);
    result = state_json(state);
    (void)json_object_set_new(result, "folder", cli_json_text(folder));
    (void)output_result(&cli->output, result, "%s has %u shares, and any %u of them unlock a node",
                        folder, policy.shares, policy.needed);
    output_say(&cli->output, "next: give each share to a different person, and delete the files");
    if (options_flag(&cli->options, "replace") && !cli->output.json) {
        say_replaced(cli);
    }
    return EXIT_DONE;
}

/* ---- this machine's node ---- */

/* A node whose unlock method is member has no passphrase. It asks the other nodes at once. A
 * node that is ready refuses any passphrase, so the user is not asked for one. */
static int unlock_without_shares(struct cli *cli)
{
    SECRET_SCOPED struct secret *passphrase = NULL;
    ANSWER_SCOPED Quadhsm__Response *state = NULL;
    Quadhsm__NodeUnlock unlock = {0};
    int status = cli_given(cli, "passphrase-file") ? EXIT_DONE : cli_ask_node_state(cli, &state);

    if (status == EXIT_DONE &&
        (state == NULL || (strcmp(state->node->unlock, "member") != 0 &&
                           state->node->readiness != QUADHSM__READINESS__READINESS_READY))) {
        status = cli_password(cli, "passphrase-file", "passphrase of this node", false,
                              PASSWORD_SIZE_MIN, &passphrase);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    unlock.passphrase = cli_borrow(passphrase);
    return cli_ask(cli, CLI_OP(node_unlock, &unlock), CLI_ANY_RESULT, "unlocking the node", NULL);
}

struct tally {
    unsigned taken, repeated; /* shares of this command */
    unsigned missing;         /* known after the node has taken a share */
};

static bool is_enough(const struct tally *tally)
{
    return tally->taken > 0 && tally->missing == 0;
}

static int send_share(struct cli *cli, const struct share_input *input, struct secret *share,
                      struct tally *tally)
{
    Quadhsm__NodeUnlockShare unlock = {.share = cli_borrow(share)};
    struct cli_request request = CLI_OP(node_unlock_share, &unlock);
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = node_socket_ask(cli, &request.message, "unlocking the node with a share",
                                 DETAIL_REASON_SHARE_REPEATED, &response);

    if (status == EXIT_DONE && response == NULL) {
        share_input_repeated(cli, input);
        tally->repeated++;
    } else if (status == EXIT_DONE) {
        tally->missing = (unsigned)strtoul(response->detail, NULL, 10);
        tally->taken++;
    }
    return status;
}

/* Send all shares in a file or a paste. A terminal is not asked for further shares, because the
 * other holders come later. */
static int send_file(struct cli *cli, const char *path, struct tally *tally)
{
    SCOPED(share_input_close) struct share_input input;
    int status = share_input_open(cli, path, &input);
    bool more = true;

    if (status == EXIT_DONE && input.terminal) {
        (void)fprintf(cli->output.err, "Type the 5 lines of the share:\n");
    }
    while (status == EXIT_DONE && more && !is_enough(tally)) {
        SECRET_SCOPED struct secret *share = NULL;
        SECRET_SCOPED struct secret *whole = NULL;

        status = share_input_next(cli, &input, &share, &whole);
        if (status == EXIT_DONE && whole != NULL) {
            status = output_fail(&cli->output, QH_EINVAL,
                                 "this is the recovery secret of backups; a node is unlocked with "
                                 "shares of `quadhsm cluster unlock-shares`",
                                 "the share from %s", input.name);
        } else if (status == EXIT_DONE && share != NULL) {
            status = send_share(cli, &input, share, tally);
        }
        more = share != NULL && share_input_has_more(&input);
    }
    return status;
}

static int unlock_with_shares(struct cli *cli, struct tally *tally)
{
    const char *path;
    int status = EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && !is_enough(tally) &&
                         (path = options_many(&cli->options, "share", i)) != NULL;
         i++) {
        status = send_file(cli, path, tally);
    }
    if (status == EXIT_DONE && tally->taken == 0 && tally->repeated > 0) {
        status = output_fail(&cli->output, QH_EEXIST, SHAMIR_REPEATED,
                             "unlocking the node with a share");
    } else if (status == EXIT_DONE && tally->taken == 0) {
        status = output_fail(&cli->output, QH_EINVAL, "a share has 5 lines of 16 characters",
                             "there is no share in the input");
    }
    return status;
}

int node_run_unlock(struct cli *cli)
{
    struct tally tally = {0};
    int status;

    if (!cli_given(cli, "share")) {
        status = unlock_without_shares(cli);
    } else if (cli_given(cli, "passphrase-file")) {
        return output_misuse(
            &cli->output,
            "a node is unlocked with its passphrase or with shares: give only one of them");
    } else {
        status = unlock_with_shares(cli, &tally);
    }
    if (status != EXIT_DONE || tally.missing == 0) {
        return status == EXIT_DONE ? node_run_status(cli) : status;
    }
    return output_result(
        &cli->output, json_pack("{s:I}", "missing", (json_int_t)tally.missing),
        "the node has the share%s, and needs %u more. It forgets them after 10 minutes",
        tally.taken > 1 ? "s" : "", tally.missing);
}
