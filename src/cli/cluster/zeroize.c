/* `quadhsm zeroize` destroys keys permanently, and reports what remains of them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "cli/core/ask.h"
#include "cli/core/cluster_state.h"
#include "cli/core/node_socket.h"
#include "cli/object/attrlist.h"
#include "cli/object/describe.h"
#include "cli/object/find.h"
#include "cli/object/trash.h"
#include "cli/term/progress.h"

#define WAIT_MS 30000u /* the answer comes when the other nodes have followed */
#define KEYS_MAX 2u    /* the halves of one pair */

/* ---- what remains ---- */

static int say_remains(struct cli *cli, const Quadhsm__ZeroizeReport *report, const char *what,
                       const char *name)
{
    json_t *list = cli_json_texts(report->remains, report->n_remains);

    (void)output_result(&cli->output,
                        json_pack("{s:o, s:o}", "zeroized", cli_json_text(name), "remains", list),
                        "%s %s is zeroized. This may remain:", what, name);
    for (size_t i = 0; i < report->n_remains; i++) {
        output_say(&cli->output, "  - %s", report->remains[i]);
    }
    return EXIT_DONE;
}

/* ---- the confirmation ---- */

/* Require the name as confirmation, because people type "yes" by habit. */
static int confirm(struct cli *cli, const char *what, const char *name)
{
    const char *given = options_text(&cli->options, "confirm");
    char line[OPTIONS_ERROR_ROOM] = "";
    char safe[OPTIONS_ERROR_ROOM];

    if (given == NULL) {
        output_safe(name, strlen(name), safe, sizeof safe);
        (void)fprintf(cli->output.err,
                      "This destroys %s %s for ever. Nothing and nobody can restore it.\n"
                      "Type its name to go on: ",
                      what, safe);
        (void)fflush(cli->output.err);
        if (!cli_read_line(line, sizeof line)) {
            (void)fputc('\n', cli->output.err);
            return output_misuse(&cli->output,
                                 "there is no terminal to ask on; give --confirm with the name");
        }
        given = line;
    }
    if (strcmp(given, name) != 0) {
        return output_fail(&cli->output, QH_EREFUSED,
                           "nothing was destroyed: this is not the name that has to be confirmed",
                           "zeroizing %s %s", what, name);
    }
    return EXIT_DONE;
}

/* ---- a key ---- */

struct keys {
    uint8_t ids[KEYS_MAX][OBJECT_ID_SIZE];
    size_t count;
};

/* Accept one key, or the two halves of one pair. Skip certificates, because they are not secret. */
static int take_found(struct cli *cli, const struct keyfind *found, const char *name,
                      struct keys *ret_keys)
{
    struct keyinfo first = {.id = ""}, info;

    for (size_t i = 0; i < found->count; i++) {
        if (attrlist_class_is(found->objects[i], CKO_CERTIFICATE)) {
            continue;
        }
        keyinfo_of(found->objects[i], &info);
        if (ret_keys->count == KEYS_MAX ||
            (ret_keys->count == 1 && (first.id[0] == '\0' || strcmp(first.id, info.id) != 0 ||
                                      strcmp(first.type, info.type) == 0))) {
            return output_fail(
                &cli->output, QH_EREFUSED,
                "this label matches several keys; give the id or object of one key instead",
                "zeroizing key %s", name);
        }
        first = info;
        memcpy(ret_keys->ids[ret_keys->count++], found->objects[i]->id, OBJECT_ID_SIZE);
    }
    return EXIT_DONE;
}

/* Search the existing keys first, then the destroyed keys that could be restored. */
static int choose_keys(struct cli *cli, struct quadhsm_token *token, const char *name,
                       struct keys *ret_keys)
{
    struct keyfind found;
    int status = keyfind_open(cli, token, name, &found);

    if (status == EXIT_DONE) {
        status = take_found(cli, &found, name, ret_keys);
    }
    keyfind_close(&found);
    if (status == EXIT_DONE && ret_keys->count == 0) {
        status = trash_find_keys(cli, token, ret_keys->ids, KEYS_MAX, &ret_keys->count);
    }
    return status;
}

/* In separate requests, each half of a pair needs an approval of its own. Ask for both at once, so
 * that the officers need to meet only once. *newest is the last answer. */
static int send_each(struct cli *cli, struct quadhsm_token *token, struct keys *keys,
                     Quadhsm__Response **newest)
{
    const char *name = options_argument(&cli->options, 0);
    char waiting[KEYS_MAX * OPTIONS_ERROR_ROOM] = "";
    size_t done = 0;

    for (size_t i = 0; i < keys->count; i++) {
        Quadhsm__Zeroize zeroize = {.key = {OBJECT_ID_SIZE, keys->ids[i]}};
        struct cli_request request = CLI_OP(zeroize, &zeroize);
        size_t length = strlen(waiting);
        enum qh_err err;

        request.token = token;
        cli_answer_cleanup(newest);
        err = cli_try(cli, request, CLI_RESULT(ZEROIZED), newest);
        if (err == QH_OK) {
            done++;
        } else if (err == QH_EAPPROVAL) {
            (void)snprintf(waiting + length, sizeof(waiting) - length, "%s%.300s",
                           length > 0 ? "\n" : "", quadhsm_error_detail());
        } else {
            return cli_fail(cli, (int)err, "zeroizing key %s", name);
        }
    }
    return done == keys->count
               ? EXIT_DONE
               : output_fail(&cli->output, QH_EAPPROVAL, waiting, "zeroizing key %s", name);
}

/* A cluster with older nodes refuses a pair in one request. */
static int send_keys(struct cli *cli, struct quadhsm_token *token, struct keys *keys,
                     Quadhsm__Response **newest)
{
    ProtobufCBinaryData pair[KEYS_MAX] = {{OBJECT_ID_SIZE, keys->ids[0]},
                                          {OBJECT_ID_SIZE, keys->ids[1]}};
    Quadhsm__Zeroize zeroize = {.n_pair = KEYS_MAX, .pair = pair};
    struct cli_request request = CLI_OP(zeroize, &zeroize);
    enum qh_err err = QH_EUNSUPPORTED;

    if (keys->count == KEYS_MAX) {
        request.token = token;
        err = cli_try(cli, request, CLI_RESULT(ZEROIZED), newest);
    }
    if (err == QH_EINVAL || err == QH_EUNSUPPORTED) {
        return send_each(cli, token, keys, newest);
    }
    return err == QH_OK
               ? EXIT_DONE
               : cli_fail(cli, (int)err, "zeroizing key %s", options_argument(&cli->options, 0));
}

static int run_key(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    struct progress *progress = NULL;
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    struct keys keys = {.count = 0};
    int status = cli_open_logged_in(cli, QUADHSM_CO, &token);

    if (status != EXIT_DONE) {
        return status;
    }
    (void)quadhsm_set_timeout(cli->handle, WAIT_MS);
    status = choose_keys(cli, token, name, &keys);
    if (status == EXIT_DONE) {
        cli_notice(cli, "running applications lose their handles of this key");
        status = cli_confirm(cli, "zeroize key %s, for ever and on all nodes", name);
    }
    if (status == EXIT_DONE) {
        progress = progress_begin(&cli->output, true, "removing the key from all nodes");
        status = send_keys(cli, token, &keys, &response);
    }
    progress_end(progress);
    if (status == EXIT_DONE) {
        status = response != NULL ? say_remains(cli, response->zeroized, "key", name)
                                  : cli_malformed(cli, "zeroizing");
    }
    return status;
}

/* ---- a partition ---- */

static int find_partition(struct cli *cli, const char *name, uint8_t ret_id[PARTITION_ID_SIZE])
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__PartitionList list = {.name = wire_borrow(name)};
    int status = cli_ask(cli, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS),
                         "looking for the partition", &response);

    if (status != EXIT_DONE) {
        return status;
    }
    if (response->partitions->n_partitions != 1 ||
        response->partitions->partitions[0]->partition.len != PARTITION_ID_SIZE) {
        return output_fail(&cli->output, QH_ENOTFOUND, "\n`quadhsm partition list` names them",
                           "partition %s", name);
    }
    memcpy(ret_id, response->partitions->partitions[0]->partition.data, PARTITION_ID_SIZE);
    return EXIT_DONE;
}

static int send_officer(struct cli *cli, Quadhsm__Zeroize *zeroize, const char *what,
                        const char *name)
{
    struct progress *progress = progress_begin(&cli->output, true, "waiting for the nodes");
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status =
        cli_ask(cli, CLI_OP(zeroize, zeroize), CLI_RESULT(ZEROIZED), "zeroizing", &response);

    progress_end(progress);
    return status == EXIT_DONE ? say_remains(cli, response->zeroized, what, name) : status;
}

static int run_partition(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    uint8_t id[PARTITION_ID_SIZE];
    Quadhsm__Zeroize zeroize = {.key = {sizeof id, id}};
    int status = cli_login_so(cli);

    if (status == EXIT_DONE) {
        (void)quadhsm_set_timeout(cli->handle, WAIT_MS);
        status = find_partition(cli, name, id);
    }
    if (status == EXIT_DONE) {
        cli_notice(cli, "running applications lose their logins to %s and the handles of its keys",
                   name);
        status = confirm(cli, "partition", name);
    }
    return status == EXIT_DONE ? send_officer(cli, &zeroize, "partition", name) : status;
}

/* ---- the cluster ---- */

static int run_cluster(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__Zeroize zeroize = {.cluster = true};
    int status = cli_login_so(cli);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    (void)quadhsm_set_timeout(cli->handle, WAIT_MS);
    err = cluster_state_ask(cli->handle, &response);
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "asking for the cluster's name");
    }
    status = confirm(cli, "cluster", response->cluster->cluster_name);
    if (status == EXIT_DONE) {
        status = send_officer(cli, &zeroize, "cluster", response->cluster->cluster_name);
    }
    return status;
}

/* ---- a node ---- */

static int run_node(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *state = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__NodeZeroize zeroize = {.confirmed = true};
    int status = cli_ask_node_state(cli, &state);

    if (status == EXIT_DONE) {
        status = confirm(cli, "node", state->node->node);
    }
    if (status == EXIT_DONE) {
        status = cli_ask(cli, CLI_OP(node_zeroize, &zeroize), CLI_RESULT(ZEROIZED),
                         "destroying the node's keys and data", &response);
    }
    return status == EXIT_DONE ? say_remains(cli, response->zeroized, "node", state->node->node)
                               : status;
}

/* ---- the table ---- */

static const struct option_spec key_options[] = {OPT_YES, OPT_END};
static const struct option_spec confirm_options[] = {
    OPT_TEXT("confirm", "NAME", "confirm with this name instead of typing it"),
    OPT_END,
};

const struct command zeroize_commands[] = {
    {"zeroize", "key", "LABEL|ID", 1, 1, "Destroy a key for ever, on all nodes.",
     "Unlike `quadhsm key destroy`, keeps no restorable copy, and makes all nodes remove the key\n"
     "from their logs and snapshots now. Reports what remains, and where. Also works on a\n"
     "destroyed key that could still be restored. Asks for the PIN of co.",
     "quadhsm zeroize key signing --partition payments", key_options, cli_co_options, run_key},
    {"zeroize", "partition", "NAME", 1, 1, "Destroy a partition with all its keys for ever.",
     "No restorable copy is kept. Type the partition's name, or give it with --confirm.",
     "quadhsm zeroize partition payments", confirm_options, cli_so_options, run_partition},
    {"zeroize", "node", "", 0, 0, "Destroy the keys and data of this machine's node.",
     "Also works on a locked node. The daemon destroys the keys on its disk first, then\n"
     "everything else, and exits. The next start finds an empty node. The other nodes keep\n"
     "running. Type the node's name, or give it with --confirm.",
     "quadhsm zeroize node", confirm_options, node_socket_options, run_node},
    {"zeroize", "cluster", "", 0, 0, "Destroy all nodes that can be reached, with all keys.",
     "Lists the nodes that it did not reach. Run `quadhsm zeroize node` on their machines, or on\n"
     "all machines if the cluster has no quorum. Type the cluster's name, or give it\n"
     "with --confirm.\n"
     "The command needs a majority of the voters.",
     "quadhsm zeroize cluster", confirm_options, cli_so_options, run_cluster},
    {.run = NULL},
};
