/* `quadhsm zeroize` destroys keys permanently, and reports what remains of them. */
#include <stdio.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/explain.h"
#include "base/os/terminal.h"
#include "base/text.h"
#include "cli/core/ask.h"
#include "cli/core/node_socket.h"
#include "cli/core/target.h"
#include "cli/object/find.h"
#include "cli/object/trash.h"
#include "cli/reach/cluster_state.h"
#include "cli/reach/unreached.h"
#include "cli/term/progress.h"
#include "client/api/token.h"

#define WAIT_MS 30000u /* the answer comes when the other nodes have followed */
#define KEYS_MAX 2u    /* in one request */
#define WAITING_ROOM 4000u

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
    int status = target_learn(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    if (given == NULL) {
        target_print(cli);
        output_safe(name, strlen(name), safe, sizeof safe);
        (void)fprintf(cli->output.err,
                      "This destroys %s %s for ever. Nothing and nobody can restore it.\n"
                      "Type its name to go on: ",
                      what, safe);
        (void)fflush(cli->output.err);
        if (!terminal_ask(line, sizeof line)) {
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

struct zeroizing {
    struct cli *cli;
    struct quadhsm_token *token;
    const char *name;
    char whole_name[KEYREF_NAME_ROOM]; /* replaces its label */
    struct keyref_set set;             /* the live objects and the trash */
    size_t count;                      /* of marked objects */
    bool head_stays;
    char own_folder[KEY_NAME_FOLDER_SIZE_MAX + 1]; /* empty: none, or not asked for */
    struct text waiting;                           /* the approvals that are missing */
    Quadhsm__Response *newest;                     /* the last answer */
};

static bool needs_own_folder(const struct zeroizing *zeroizing)
{
    for (size_t i = 0; zeroizing->own_folder[0] == '\0' && i < zeroizing->set.count; i++) {
        if (zeroizing->set.list[i].needs_folder) {
            return true;
        }
    }
    return false;
}

/* An older node does not tell it at the login. */
static int ask_own_folder(struct zeroizing *zeroizing)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__RightsList list = {0};
    struct cli_request request = CLI_OP(rights_list, &list);
    int status;

    request.token = zeroizing->token;
    status = cli_ask(zeroizing->cli, request, CLI_RESULT(RIGHTS), "asking for the user's folder",
                     &answer);
    if (status == EXIT_DONE && answer->rights->n_users > 0 &&
        answer->rights->users[0]->rights != NULL) {
        (void)snprintf(zeroizing->own_folder, sizeof zeroizing->own_folder, "%s",
                       answer->rights->users[0]->rights->folder);
    }
    return status;
}

static int describe_all(struct zeroizing *zeroizing, const struct keyfind *found)
{
    struct keyref_set *set = &zeroizing->set;
    enum qh_err err = QH_OK;
    int status;

    keyref_close(set);
    memcpy(set->elsewhere, found->set.elsewhere, sizeof set->elsewhere);
    for (size_t i = 0; err == QH_OK && i < found->set.count; i++) {
        err = keyref_add(set, &found->set.list[i]);
    }
    status = err == QH_OK
                 ? trash_describe_keys(zeroizing->cli, zeroizing->token, zeroizing->name, set)
                 : output_fail(&zeroizing->cli->output, err, NULL, "looking for the key");
    set->own_folder = text_bytes(zeroizing->own_folder);
    keyref_resolve(set, zeroizing->name);
    if (status == EXIT_DONE && needs_own_folder(zeroizing)) {
        status = ask_own_folder(zeroizing);
        set->own_folder = text_bytes(zeroizing->own_folder);
        keyref_resolve(set, zeroizing->name);
    }
    return status;
}

/* The live keys and the trash count together, because a version can have parts in both. */
static int find_keys(struct zeroizing *zeroizing)
{
    struct cli *cli = zeroizing->cli;
    const struct keyref_object *member;
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    int status =
        keyfind_open_unchecked(cli, zeroizing->token, zeroizing->name, KEYFIND_DESTROY, &found);

    if (status == EXIT_DONE) {
        status = found.more ? keyfind_fail_none(cli, &found, zeroizing->name)
                            : describe_all(zeroizing, &found);
    }
    if (status == EXIT_DONE) {
        status = keyfind_check_rights(cli, &found, &zeroizing->set, zeroizing->name);
    }
    if (status == EXIT_DONE && zeroizing->set.kind == KEYREF_NOTHING) {
        status = trash_check_rights(cli, zeroizing->token, zeroizing->name);
    }
    member = status == EXIT_DONE ? keyref_member(&zeroizing->set) : NULL;
    if (member != NULL) {
        status = keyfind_add_versions(cli, zeroizing->token, member->name, zeroizing->name, &found);
        status = status == EXIT_DONE ? describe_all(zeroizing, &found) : status;
    }
    return status;
}

/* With --whole, the label of a name means the name. */
static int find_whole(struct zeroizing *zeroizing)
{
    const struct keyref_object *holder = keyref_label_holder(&zeroizing->set);

    if (holder == NULL || !options_flag(&zeroizing->cli->options, "whole")) {
        return EXIT_DONE;
    }
    (void)keyref_full_name(holder, zeroizing->whole_name);
    cli_notice(zeroizing->cli,
               "%s is the label of the name %s; give the name if you have to repeat the command",
               zeroizing->name, zeroizing->whole_name);
    zeroizing->name = zeroizing->whole_name;
    return find_keys(zeroizing);
}

/* A node removes all records with an id, and refuses if one of them is another key. The record of a
 * key that has come back under another id would stay. */
static bool shares_id(const struct keyref_set *set, const struct keyref_object *object)
{
    for (size_t i = 0; object->name.size > 0 && i < set->count; i++) {
        const struct keyref_object *other = &set->list[i];
        bool is_older = other->created_unix_s > 0 && object->created_unix_s > other->created_unix_s;

        if (memcmp(other->other_id, object->id, OBJECT_ID_SIZE) == 0 ||
            (memcmp(other->id, object->id, OBJECT_ID_SIZE) == 0 &&
             (!keyref_is_copy(other, object) || (is_older && object->version > 1)))) {
            return true;
        }
    }
    return false;
}

static const char *explain_back(struct bytes label)
{
    char safe[4 * KEY_NAME_LABEL_ROOM];

    output_safe((const char *)label.base, label.size, safe, sizeof safe);
    return explain_text("nothing was destroyed, because the key is in use again as %s: zeroize it "
                        "by its present name",
                        safe);
}

/* Return why the text is not enough, or NULL. Without --whole, no further key is destroyed. */
static const char *find_obstacle(const struct zeroizing *zeroizing, bool whole,
                                 char detail[KEYREF_DETAIL_ROOM])
{
    const struct keyref_set *set = &zeroizing->set;

    if (keyref_explain_label(set, detail) != NULL) {
        return detail;
    }
    if (set->several) {
        return keyref_explain(set, detail);
    }
    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *object = &set->list[i], *live;

        if (object->mark < KEYREF_PART || object->object_class == CKO_DATA) {
            continue;
        }
        /* An id from the list of destroyed keys does not mean the key that is in use again. */
        live = keyref_live_copy(set, object);
        if (live != NULL && (object->hits & (KEYREF_BY_KEY_ID | KEYREF_BY_OBJECT)) != 0) {
            return explain_back(live->label);
        }
        if (!whole && object->mark == KEYREF_PART && object->name.size > 0 &&
            object->part != KEY_NAME_PUBLIC) {
            return set->kind == KEYREF_NAME
                       ? "nothing was destroyed, because this name has several versions or an HMAC "
                         "key: add --whole to zeroize them all, or give one version as NAME:vN"
                       : "nothing was destroyed, because this version has an HMAC key: add --whole "
                         "to zeroize all its parts";
        }
        if (shares_id(set, object)) {
            return "nothing was destroyed, because an older node gave its object id to another key "
                   "as well: purge the records in `quadhsm trash list` first, after undeleting a "
                   "key that "
                   "you need";
        }
    }
    return NULL;
}

/* Certificates stay, because they are not secret. A destroyed name object goes with its only key.
 */
static bool is_doomed(const struct keyref_set *set, const struct keyref_object *object, bool whole)
{
    return keyref_is_meant(set, object) && object->object_class != CKO_CERTIFICATE &&
           (whole || object->mark == KEYREF_NAMED ||
            (keyref_is_head(object) && object->until_unix_s > 0));
}

static const char head_advice[] =
    "the name object stays, because another name of this spelling has the same object id. It has "
    "no key, and `quadhsm key destroy KEY` or `quadhsm trash purge KEY` removes it";

/* Take the mark from name objects whose id is also that of one which stays. */
static bool spare_shared_heads(struct keyref_set *set)
{
    bool other_name = false;

    for (size_t i = 0; i < set->count; i++) {
        struct keyref_object *head = &set->list[i];

        for (size_t k = 0; keyref_is_head(head) && head->mark >= KEYREF_PART && k < set->count;
             k++) {
            if (set->list[k].mark < KEYREF_PART &&
                memcmp(set->list[k].id, head->id, OBJECT_ID_SIZE) == 0) {
                head->mark = KEYREF_UNRELATED;
                other_name = !keyref_is_copy(head, &set->list[k]);
            }
        }
    }
    return other_name;
}

/* Leave a mark on one record of each object to destroy. */
static int choose_keys(struct zeroizing *zeroizing)
{
    const bool whole = options_flag(&zeroizing->cli->options, "whole");
    const struct output *output = &zeroizing->cli->output;
    struct keyref_set *set = &zeroizing->set;
    char detail[KEYREF_DETAIL_ROOM];
    const char *obstacle = find_obstacle(zeroizing, whole, detail);

    if (obstacle != NULL) {
        return output_fail(output, QH_EREFUSED, obstacle, "zeroizing key %s", zeroizing->name);
    }
    for (size_t i = 0; i < set->count; i++) {
        if (!is_doomed(set, &set->list[i], whole)) {
            set->list[i].mark = KEYREF_UNRELATED;
        } else if (set->list[i].is_permanent) {
            return keyfind_check_destroyable(zeroizing->cli, &set->list[i]);
        }
    }
    zeroizing->head_stays = spare_shared_heads(set);
    keyref_drop_copies(set, true);
    for (size_t i = 0; i < set->count; i++) {
        zeroizing->count += set->list[i].mark != KEYREF_UNRELATED;
    }
    if (zeroizing->count > 0) {
        return EXIT_DONE;
    }
    if (zeroizing->head_stays) {
        return output_fail(output, QH_EREFUSED, head_advice, "key %s", zeroizing->name);
    }
    obstacle = keyref_explain_folder(
        set, zeroizing->name, "\n`quadhsm key list` and `quadhsm trash list` show which exist",
        detail);
    return output_fail(output, QH_ENOTFOUND, obstacle, "key %s", zeroizing->name);
}

/* A key that came back from a backup or under a spare name is in the trash too, with the same id,
 * or with the other id of its record. */
static int check_not_back(struct zeroizing *zeroizing)
{
    for (size_t i = 0; i < zeroizing->set.count; i++) {
        struct keyref_object *object = &zeroizing->set.list[i];
        struct quadhsm_object *live = NULL;
        bool is_record = object->mark != KEYREF_UNRELATED && object->until_unix_s > 0;
        int err = is_record ? quadhsm_read(zeroizing->token, object->id, &live) : QUADHSM_ENOTFOUND;

        if (is_record && err == QUADHSM_ENOTFOUND && object->version > 0) {
            err = quadhsm_read(zeroizing->token, object->other_id, &live);
        }
        if (err == QUADHSM_OK) {
            const char *detail = explain_back(attribute_bytes(live, CKA_LABEL));

            quadhsm_object_free(live);
            return output_fail(&zeroizing->cli->output, QH_EREFUSED, detail, "zeroizing key %s",
                               zeroizing->name);
        }
        /* A name of this spelling in another folder has the same object id. */
        if (keyref_is_head(object) && zeroizing->count > 1 &&
            error_reason_for(err) == DETAIL_REASON_RIGHT_MISSING) {
            object->mark = KEYREF_UNRELATED;
            zeroizing->count--;
            zeroizing->head_stays = true;
        } else if (err != QUADHSM_ENOTFOUND) {
            return cli_fail(zeroizing->cli, err, "looking for %s", zeroizing->name);
        }
    }
    return EXIT_DONE;
}

/* Send one object, or two with one approval. A cluster with older nodes refuses two. Missing
 * approvals are collected, so that the officers need to meet only once. */
static QH_RESULT try_keys(struct zeroizing *zeroizing, ProtobufCBinaryData *ids, size_t count)
{
    Quadhsm__Zeroize one = {.key = ids[0]}, pair = {.n_pair = KEYS_MAX, .pair = ids};
    struct cli_request request = CLI_OP(zeroize, count == KEYS_MAX ? &pair : &one);
    enum qh_err err;

    request.token = zeroizing->token;
    cli_answer_cleanup(&zeroizing->newest);
    err = cli_try(zeroizing->cli, request, CLI_RESULT(ZEROIZED), &zeroizing->newest);
    if (err == QH_EAPPROVAL) {
        text_add(&zeroizing->waiting, "%.300s\n", quadhsm_error_detail());
    }
    return err == QH_EAPPROVAL ? QH_OK : err;
}

static QH_RESULT send_some(struct zeroizing *zeroizing, ProtobufCBinaryData *ids, size_t count)
{
    enum qh_err err = count > 0 ? try_keys(zeroizing, ids, count) : QH_OK;

    if (count == KEYS_MAX && (err == QH_EINVAL || err == QH_EUNSUPPORTED)) {
        err = try_keys(zeroizing, ids, 1);
        err = err == QH_OK ? try_keys(zeroizing, ids + 1, 1) : err;
    }
    return err;
}

/* The parts of a version are neighbours in the sorted set. */
static bool version_needs_officers(const struct keyref_set *set, size_t at)
{
    const uint32_t version = set->list[at].version;
    bool needs = false;

    while (at > 0 && set->list[at - 1].version == version) {
        at--;
    }
    for (; at < set->count && set->list[at].version == version; at++) {
        needs = needs || (set->list[at].mark != KEYREF_UNRELATED && set->list[at].needs_officers);
    }
    return needs;
}

enum turn { TURN_MARKED, TURN_KEYS, TURN_HEAD, TURNS };

static QH_RESULT send_turn(struct zeroizing *zeroizing, enum turn turn)
{
    struct keyref_set *set = &zeroizing->set;
    ProtobufCBinaryData ids[KEYS_MAX];
    enum qh_err err = QH_OK;
    size_t count = 0;

    for (size_t i = set->count; err == QH_OK && i-- > 0;) {
        if (set->list[i].mark != KEYREF_UNRELATED &&
            turn == (keyref_is_head(&set->list[i])    ? TURN_HEAD
                     : version_needs_officers(set, i) ? TURN_MARKED
                                                      : TURN_KEYS)) {
            ids[count++] = (ProtobufCBinaryData){OBJECT_ID_SIZE, set->list[i].id};
        }
        if (count == KEYS_MAX) {
            err = send_some(zeroizing, ids, count);
            count = 0;
        }
    }
    return err == QH_OK ? send_some(zeroizing, ids, count) : err;
}

/* Nothing else goes while a marked key waits for officers. The name object goes last, so that a
 * repeated command finds what is left. */
static int send_keys(struct zeroizing *zeroizing)
{
    enum qh_err err = QH_OK;

    for (enum turn turn = TURN_MARKED;
         err == QH_OK && zeroizing->waiting.length == 0 && turn < TURNS; turn++) {
        err = send_turn(zeroizing, turn);
    }
    if (err != QH_OK) {
        return cli_fail(zeroizing->cli, (int)err, "zeroizing key %s", zeroizing->name);
    }
    return zeroizing->waiting.length == 0
               ? EXIT_DONE
               : output_fail(&zeroizing->cli->output, QH_EAPPROVAL, zeroizing->waiting.base,
                             "zeroizing key %s", zeroizing->name);
}

static int confirm_keys(const struct zeroizing *zeroizing)
{
    struct cli *cli = zeroizing->cli;

    unreached_warn(cli);
    cli_notice(cli, "running applications lose their handles of this key");
    return options_flag(&cli->options, "whole")
               ? cli_confirm(cli, "zeroize key %s with %zu object%s, for ever and on all nodes",
                             zeroizing->name, zeroizing->count, zeroizing->count == 1 ? "" : "s")
               : cli_confirm(cli, "zeroize key %s, for ever and on all nodes", zeroizing->name);
}

static int run_key(struct cli *cli)
{
    char room[WAITING_ROOM];
    struct zeroizing zeroizing = {.cli = cli,
                                  .name = options_argument(&cli->options, 0),
                                  .waiting = text_begin(room, sizeof room, "and more")};
    struct progress *progress = NULL;
    int status = cli_open_logged_in(cli, QUADHSM_CO, &zeroizing.token);

    if (status == EXIT_DONE) {
        (void)quadhsm_set_timeout(cli->handle, WAIT_MS);
        (void)token_folder(zeroizing.token, zeroizing.own_folder);
    }
    status = status == EXIT_DONE ? find_keys(&zeroizing) : status;
    status = status == EXIT_DONE ? find_whole(&zeroizing) : status;
    status = status == EXIT_DONE ? choose_keys(&zeroizing) : status;
    status = status == EXIT_DONE ? check_not_back(&zeroizing) : status;
    status = status == EXIT_DONE ? confirm_keys(&zeroizing) : status;
    if (status == EXIT_DONE) {
        progress = progress_begin(&cli->output, true, "removing the key from all nodes");
        status = send_keys(&zeroizing);
    }
    progress_end(progress);
    if (status == EXIT_DONE) {
        status = zeroizing.newest != NULL
                     ? say_remains(cli, zeroizing.newest->zeroized, "key", zeroizing.name)
                     : cli_malformed(cli, "zeroizing");
    }
    if (status == EXIT_DONE && zeroizing.head_stays) {
        output_say(&cli->output, "  - %s", head_advice);
    }
    if (status == EXIT_DONE) {
        (void)keyfind_say_newest(cli, zeroizing.token, &zeroizing.set);
    }
    cli_answer_cleanup(&zeroizing.newest);
    keyref_close(&zeroizing.set);
    quadhsm_token_close(zeroizing.token);
    return status;
}

/* ---- a partition ---- */

static int find_partition(struct cli *cli, const char *name, uint8_t ret_id[PARTITION_ID_SIZE])
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__PartitionList list = {.name = wire_borrow(name)};
    struct cli_request request = CLI_OP(partition_list, &list);
    int status =
        cli_ask(cli, request, CLI_RESULT(PARTITIONS), "looking for the partition", &response);

    if (status != EXIT_DONE) {
        return status;
    }
    if (response->partitions->n_partitions != 1 ||
        response->partitions->partitions[0]->partition.len != PARTITION_ID_SIZE) {
        return output_fail(&cli->output, QH_ENOTFOUND,
                           "\n`quadhsm partition list` names them, and `quadhsm trash "
                           "purge-partition NAME` removes a deleted one",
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
        unreached_warn(cli);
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

    if (status == EXIT_DONE) {
        (void)quadhsm_set_timeout(cli->handle, WAIT_MS);
        status = cluster_state_get(cli, "the cluster's name", &response);
    }
    if (status == EXIT_DONE) {
        status = confirm(cli, "cluster", response->cluster->cluster_name);
    }
    return status == EXIT_DONE
               ? send_officer(cli, &zeroize, "cluster", response->cluster->cluster_name)
               : status;
}

/* ---- a node ---- */

/* The question needs no majority, and a node that cannot answer it is zeroized all the same. */
static void warn_if_last(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__ClusterStatus plain = {0};
    struct cli_request ask = CLI_OP(cluster_status, &plain);
    bool last = node_socket_open(cli) == EXIT_DONE && target_learn(cli) == EXIT_DONE &&
                control_ask(&cli->socket, &ask.message, &answer) == QH_OK &&
                answer->result_case == CLI_RESULT(CLUSTER);

    cli_close(cli);
    for (size_t i = 0; last && i < answer->cluster->n_nodes; i++) {
        const Quadhsm__ClusterNode *node = answer->cluster->nodes[i];

        last = node->self || node->witness || node->left_out;
    }
    if (last && answer->cluster->n_nodes > 0) {
        cli_notice(cli, "this is the last data node, so all keys of the cluster go with it");
    }
}

static int run_node(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *state = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__NodeZeroize zeroize = {.confirmed = true};
    int status = cli_ask_node_state(cli, &state);

    if (status == EXIT_DONE) {
        warn_if_last(cli);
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

static const struct option_spec key_options[] = {
    OPT_FLAG("whole", "all versions of a name and the name itself, or all parts of a version"),
    OPT_YES,
    OPT_END,
};
static const struct option_spec confirm_options[] = {
    OPT_TEXT("confirm", "NAME", "confirm with this name instead of typing it"),
    OPT_END,
};

const struct command zeroize_commands[] = {
    {"zeroize", "key", "KEY", 1, 1, "Destroy a key for ever, on all nodes.",
     "Unlike `quadhsm key destroy`, keeps no restorable copy, and makes all nodes remove the key\n"
     "from their logs and snapshots now. Reports what remains, and where. Also works on a\n"
     "destroyed key that could still be restored. Asks for the PIN of co.\n\n"
     "The key's session copies in running applications end. Its stored copies stay, and keep its\n"
     "restrictions.\n\n"
     "Without --whole, the command refuses a name with several versions, and a version with an\n"
     "HMAC key. If several live or destroyed keys fit, it lists their ids.",
     "quadhsm zeroize key signing --partition payments", key_options, cli_co_options, run_key},
    {"zeroize", "partition", "NAME", 1, 1, "Destroy a partition with all its keys for ever.",
     "No restorable copy is kept. Type the partition's name, or give it with --confirm.",
     "quadhsm zeroize partition payments", confirm_options, cli_so_options, run_partition},
    {"zeroize", "node", "", 0, 0, "Destroy the keys and data of this machine's node.",
     "Also works on a locked node. The daemon destroys the keys on its disk first, then\n"
     "everything else, and exits. The next start finds an empty node. The last data node takes\n"
     "all keys of the cluster with it. Type the node's name, or give it with --confirm.",
     "quadhsm zeroize node", confirm_options, node_socket_options, run_node},
    {"zeroize", "cluster", "", 0, 0, "Destroy all nodes that can be reached, with all keys.",
     "Lists the nodes that it did not reach. Run `quadhsm zeroize node` on their machines, or on\n"
     "all machines if the cluster has no quorum. Type the cluster's name, or give it\n"
     "with --confirm.\n"
     "The command needs a majority of the voters.",
     "quadhsm zeroize cluster", confirm_options, cli_so_options, run_cluster},
    {.run = NULL},
};
