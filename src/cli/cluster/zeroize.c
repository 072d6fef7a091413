/* `quadhsm zeroize` destroys keys permanently, and reports what remains of them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "cli/cluster/node.h"
#include "cli/core/cli.h"
#include "cli/core/cluster_state.h"
#include "cli/core/node_socket.h"
#include "cli/object/attrlist.h"
#include "cli/object/describe.h"
#include "cli/object/find.h"
#include "cli/object/trash.h"
#include "cli/term/progress.h"
#include "wire/frame.h"

#define WAIT_MS 30000u /* the answer comes when the other nodes have followed */
#define KEYS_MAX 2u    /* the halves of one pair */

/* ---- what remains ---- */

static int say_remains(struct cli *cli, Quadhsm__Response *const *responses, size_t count,
                       const char *what, const char *name)
{
    const Quadhsm__ZeroizeReport *report;
    json_t *list = json_array();

    if (count == 0 || responses[count - 1]->result_case != QUADHSM__RESPONSE__RESULT_ZEROIZED) {
        json_decref(list);
        return output_fail(&cli->output, QH_EMALFORMED,
                           "use the same version of quadhsm as the nodes",
                           "asking what remains of %s %s", what, name);
    }
    /* The last answer is the newest. */
    report = responses[count - 1]->zeroized;
    if (!cli->output.json) {
        output_say(&cli->output, "%s %s is zeroized. This may remain:", what, name);
    }
    for (size_t i = 0; i < report->n_remains; i++) {
        (void)json_array_append_new(list, cli_json_text(report->remains[i]));
        if (!cli->output.json) {
            output_say(&cli->output, "  - %s", report->remains[i]);
        }
    }
    if (cli->output.json) {
        output_json(&cli->output,
                    json_pack("{s:o, s:o}", "zeroized", cli_json_text(name), "remains", list));
    } else {
        json_decref(list);
    }
    return EXIT_DONE;
}

static void free_responses(Quadhsm__Response **responses, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        wire_message_free(&responses[i]->base);
    }
}

/* ---- the confirmation ---- */

static bool read_line(char *ret_line, size_t room)
{
    FILE *terminal = fopen("/dev/tty", "re");
    bool read = terminal != NULL && fgets(ret_line, (int)room, terminal) != NULL;

    if (terminal != NULL) {
        (void)fclose(terminal);
    }
    if (read) {
        ret_line[strcspn(ret_line, "\n")] = '\0';
    }
    return read;
}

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
        if (!read_line(line, sizeof line)) {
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

static QH_RESULT send_key(struct quadhsm_token *token, const uint8_t *id,
                          Quadhsm__Response **ret_response)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Zeroize zeroize = QUADHSM__ZEROIZE__INIT;

    zeroize.key = (ProtobufCBinaryData){OBJECT_ID_SIZE, (uint8_t *)(uintptr_t)id};
    request.op_case = QUADHSM__REQUEST__OP_ZEROIZE;
    request.zeroize = &zeroize;
    return token_call(token, &request, ret_response);
}

/* Each half of a pair needs an approval of its own. Ask for both at once, so that the officers
 * need to meet only once. *done counts the responses. */
static int send_keys(struct cli *cli, struct quadhsm_token *token, const struct keys *keys,
                     Quadhsm__Response **responses, size_t *done)
{
    const char *name = options_argument(&cli->options, 0);
    char waiting[KEYS_MAX * OPTIONS_ERROR_ROOM] = "";

    for (size_t i = 0; i < keys->count; i++) {
        enum qh_err err = send_key(token, keys->ids[i], &responses[*done]);
        size_t length = strlen(waiting);

        if (err == QH_OK) {
            ++*done;
        } else if (err == QH_EAPPROVAL) {
            (void)snprintf(waiting + length, sizeof(waiting) - length, "%s%.300s",
                           length > 0 ? "\n" : "", quadhsm_error_detail());
        } else {
            return cli_fail(cli, (int)err, "zeroizing key %s", name);
        }
    }
    return *done == keys->count
               ? EXIT_DONE
               : output_fail(&cli->output, QH_EAPPROVAL, waiting, "zeroizing key %s", name);
}

static int run_key(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__Response *responses[KEYS_MAX] = {NULL};
    struct progress *progress = NULL;
    struct quadhsm_token *token = NULL;
    struct keys keys = {.count = 0};
    size_t done = 0;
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
        status = send_keys(cli, token, &keys, responses, &done);
    }
    progress_end(progress);
    if (status == EXIT_DONE) {
        status = say_remains(cli, responses, done, "key", name);
    }
    free_responses(responses, done);
    quadhsm_token_close(token);
    return status;
}

/* ---- a partition ---- */

static int find_partition(struct cli *cli, const char *name, uint8_t ret_id[PARTITION_ID_SIZE])
{
    Quadhsm__Response *response = NULL;
    Quadhsm__PartitionList list;
    Quadhsm__Request request;
    int status;

    quadhsm__request__init(&request);
    quadhsm__partition_list__init(&list);
    list.name = (char *)(uintptr_t)name;
    request.op_case = QUADHSM__REQUEST__OP_PARTITION_LIST;
    request.partition_list = &list;
    status = cli_call(cli, &request, "looking for the partition", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    if (response->result_case == QUADHSM__RESPONSE__RESULT_PARTITIONS &&
        response->partitions->n_partitions == 1 &&
        response->partitions->partitions[0]->partition.len == PARTITION_ID_SIZE) {
        memcpy(ret_id, response->partitions->partitions[0]->partition.data, PARTITION_ID_SIZE);
    } else {
        status = output_fail(&cli->output, QH_ENOTFOUND, "`quadhsm partition list` names them",
                             "partition %s", name);
    }
    wire_message_free(&response->base);
    return status;
}

/* Zeroize @partition, or the whole cluster if @partition is NULL. */
static int send_officer(struct cli *cli, uint8_t *partition, const char *what, const char *name)
{
    struct progress *progress = progress_begin(&cli->output, true, "waiting for the nodes");
    Quadhsm__Response *response = NULL;
    Quadhsm__Request request;
    Quadhsm__Zeroize zeroize;
    int status;

    quadhsm__request__init(&request);
    quadhsm__zeroize__init(&zeroize);
    zeroize.cluster = partition == NULL;
    if (partition != NULL) {
        zeroize.key = (ProtobufCBinaryData){PARTITION_ID_SIZE, partition};
    }
    request.op_case = QUADHSM__REQUEST__OP_ZEROIZE;
    request.zeroize = &zeroize;
    status = cli_call(cli, &request, "zeroizing", &response);
    progress_end(progress);
    if (status == EXIT_DONE) {
        status = say_remains(cli, &response, 1, what, name);
        wire_message_free(&response->base);
    }
    return status;
}

static int run_partition(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    uint8_t id[PARTITION_ID_SIZE];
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
    return status == EXIT_DONE ? send_officer(cli, id, "partition", name) : status;
}

/* ---- the cluster ---- */

static int run_cluster(struct cli *cli)
{
    Quadhsm__Response *response = NULL;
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
        status = send_officer(cli, NULL, "cluster", response->cluster->cluster_name);
    }
    wire_message_free(&response->base);
    return status;
}

/* ---- a node ---- */

static int send_node(struct cli *cli, const char *name)
{
    Quadhsm__Response *response = NULL;
    Quadhsm__NodeZeroize zeroize;
    Quadhsm__Request request;
    int status;

    quadhsm__request__init(&request);
    quadhsm__node_zeroize__init(&zeroize);
    zeroize.confirmed = true;
    request.op_case = QUADHSM__REQUEST__OP_NODE_ZEROIZE;
    request.node_zeroize = &zeroize;
    status = node_socket_ask(cli, &request, "destroying the node's keys and data", &response);
    if (status == EXIT_DONE) {
        status = say_remains(cli, &response, 1, "node", name);
        wire_message_free(&response->base);
    }
    return status;
}

static int run_node(struct cli *cli)
{
    Quadhsm__Response *state = NULL;
    int status = node_ask_state(cli, &state);

    if (status != EXIT_DONE) {
        return status;
    }
    status = confirm(cli, "node", state->node->node);
    if (status == EXIT_DONE) {
        status = send_node(cli, state->node->node);
    }
    wire_message_free(&state->base);
    return status;
}

/* ---- the table ---- */

static const struct option_spec key_options[] = {
    OPT_YES,
    OPT_END,
};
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
     "with --confirm.",
     "quadhsm zeroize cluster", confirm_options, cli_so_options, run_cluster},
    {.run = NULL},
};
