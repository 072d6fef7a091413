/* Restores a partition or a key from a backup, and names what it leaves out. */
#include "cli/backup/commands.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "cli/backup/ask.h"
#include "cli/backup/plan.h"
#include "cli/object/returned.h"
#include "cli/object/trash.h"
#include "cli/reach/cluster_state.h"
#include "cli/shares/backup_input.h"
#include "cli/shares/share_input.h"
#include "cli/term/progress.h"
#include "hsm/directory_credential.h"
#include "wire/frame.h"

/* A change has room for these records, beside the compares of an approval. */
#define BATCH_MAX 32u
/* A partition that exists may have each key in its trash too, whose removal takes another write. */
#define BATCH_BESIDE_TRASH_MAX 20u
#define BATCH_SIZE_MAX 100000u /* bytes of their values, unless a single one has more */

struct restoring {
    struct cli *cli;
    uint8_t cluster[16];
    Quadhsm__Response *listed; /* the cluster's partitions */
    char content[BACKUP_INPUT_CONTENT_ROOM];
    struct backup_input input;
    const struct directory_partition *partition; /* in the backup */
    const char *name;                            /* of the partition, in the cluster */
    struct backup_plan plan;
    const char *key; /* the label or id of the key to restore; NULL: the whole partition */
    struct keyref ref;
    bool exists;       /* the partition is in the cluster */
    bool closed;       /* it is incomplete there, or this command brings it back so */
    bool can_close;    /* the cluster has FEATURE_INCOMPLETE */
    bool has_rights;   /* the cluster has FEATURE_RIGHTS */
    bool is_exact;     /* the cluster has FEATURE_EXACT_APPROVALS */
    bool has_namesake; /* another partition has its name there */
    struct returned returned;
    uint64_t restored; /* objects */
    uint64_t taken;    /* names that stand for other keys than in the backup */
    json_t *labels, *users, *unlimited, *issuers, *left_out;
};

/* ---- requests ---- */

struct batch {
    Quadhsm__BackupRecord records[BATCH_MAX]; /* they point into the backup's store */
    Quadhsm__BackupRecord *list[BATCH_MAX];
    size_t count, size;
    bool begins, ends; /* as in RecordRestore */
};

/* Add as many of @records as fit, and return their number. */
static size_t batch_add(struct batch *batch, const struct store_record *records, size_t count)
{
    size_t taken = 0;

    for (; taken < count && batch->count < BATCH_MAX; taken++) {
        Quadhsm__BackupRecord *added = &batch->records[batch->count];

        if (batch->count > 0 && batch->size + records[taken].value.size > BATCH_SIZE_MAX) {
            break;
        }
        quadhsm__backup_record__init(added);
        added->key = wire_lend(records[taken].key);
        added->value = wire_lend(records[taken].value);
        batch->list[batch->count++] = added;
        batch->size += added->value.len;
    }
    return taken;
}

/* Every request for a key names all of it, because one approval is for all these requests. */
static QH_RESULT send_batch(struct restoring *restoring, struct batch *batch,
                            Quadhsm__Response **ret_response)
{
    ProtobufCBinaryData ids[BACKUP_PLAN_COMPANIONS_MAX + 1];
    char *folders[KEPT_FOLDERS_MAX];
    Quadhsm__RecordRestore restore = {
        .records = batch->list,
        .n_records = batch->count,
        .label =
            wire_borrow(restoring->plan.label[0] != '\0' ? restoring->plan.label : restoring->key),
        .ids = ids,
        .folders = folders,
        .begins = batch->begins,
        .ends = batch->ends};

    if (restoring->ref.id_size > 0) {
        ids[restore.n_ids++] = (ProtobufCBinaryData){restoring->ref.id_size, restoring->ref.id};
    }
    for (size_t i = 0; i < restoring->plan.companion_count; i++) {
        ids[restore.n_ids++] = (ProtobufCBinaryData){OBJECT_ID_SIZE, restoring->plan.companions[i]};
    }
    for (size_t i = 0; restoring->is_exact && i < restoring->plan.folder_count; i++) {
        folders[restore.n_folders++] = restoring->plan.folders[i];
    }
    return cli_try(restoring->cli, CLI_OP(record_restore, &restore), CLI_RESULT(KEPT),
                   ret_response);
}

static void note_answer(struct restoring *restoring, const Quadhsm__KeptInfoList *answer)
{
    restoring->restored += answer->n_kept;
    returned_add_shared(&restoring->returned, answer);
    /* An older node leaves a name out if it stands for other keys. */
    for (size_t i = 0; i < answer->n_taken_names; i++) {
        backup_input_note(restoring->left_out, "the name %.*s, which now stands for another key",
                          (int)answer->taken_names[i].len,
                          (const char *)answer->taken_names[i].data);
    }
    restoring->taken += answer->n_taken_names;
    for (size_t i = 0; i < answer->n_kept; i++) {
        returned_add(&restoring->returned, answer->kept[i]);
        if (restoring->key != NULL) {
            (void)json_array_append_new(restoring->labels, cli_json_text(answer->kept[i]->label));
        }
    }
}

/* Versions change other records too, so a batch may not fit into one change. It is then halved.
 * Any other limit also refuses a single record. */
static int send_objects(struct restoring *restoring)
{
    const struct backup_plan *plan = &restoring->plan;
    struct progress *progress = progress_begin(&restoring->cli->output, true, "restoring");
    char text[PROGRESS_TEXT_ROOM];
    const size_t most = restoring->exists ? BATCH_BESIDE_TRASH_MAX : BATCH_MAX;
    size_t count_max = most;
    enum qh_err err = QH_OK;

    for (size_t sent = 0; err == QH_OK && sent < plan->object_count;) {
        struct batch batch = {.count = 0};
        ANSWER_SCOPED Quadhsm__Response *response = NULL;
        size_t left = plan->object_count - sent;
        size_t taken = batch_add(&batch, plan->objects + sent, left < count_max ? left : count_max);

        err = send_batch(restoring, &batch, &response);
        if (err == QH_ELIMIT && taken > 1) {
            count_max = taken / 2;
            err = QH_OK;
        } else if (err == QH_OK) {
            sent += taken;
            count_max = count_max < most ? count_max + 1 : most;
            note_answer(restoring, response->kept);
        }
        (void)snprintf(text, sizeof text, "restoring: %zu of %zu objects", sent,
                       plan->object_count);
        progress_set(progress, text);
    }
    progress_end(progress);
    return err == QH_OK ? EXIT_DONE
                        : cli_fail(restoring->cli, (int)err, "restoring from the backup");
}

/* ---- the partition and its users ---- */

static const Quadhsm__KeptInfo *find_answered(const Quadhsm__KeptInfoList *answer,
                                              const uint8_t *user)
{
    for (size_t i = 0; answer != NULL && i < answer->n_kept; i++) {
        if (bytes_compare(wire_span(answer->kept[i]->id), (struct bytes){user, USER_ID_SIZE}) ==
            0) {
            return answer->kept[i];
        }
    }
    return NULL;
}

/* Those of @count users, from @first on, that are not in @answer are left out because of @why.
 * It has a name only for those that were added. */
static void note_users(struct restoring *restoring, size_t first, size_t count,
                       const Quadhsm__KeptInfoList *answer, const char *why)
{
    for (size_t i = first; i < first + count; i++) {
        const struct directory_user *user = directory_user(restoring->input.restored.directory,
                                                           restoring->plan.users[i].key.base + 2);
        const char *role = cli_role_name((int)user->role);
        const Quadhsm__KeptInfo *info = find_answered(answer, user->id);

        if (info != NULL && info->name[0] != '\0') {
            backup_input_note(restoring->users, "%s (%s)", user->name, role);
            if (user->role != HSM_ROLE_PO && user->rights == NULL) {
                backup_input_note(restoring->unlimited, "%s (%s)", user->name, role);
            }
        } else {
            backup_input_note(
                restoring->left_out, "user %s (%s), %s", user->name, role,
                info != NULL ? "who exists and keeps the present password and credentials" : why);
        }
    }
}

/* The recovery secret is sent only if the rule so-reset demands it. Without --present-recovery, the
 * secret that opened the backup is taken for the present one. */
static QH_RESULT send_credentials(struct restoring *restoring, struct batch *batch,
                                  Quadhsm__Response **ret_response)
{
    static const struct cli_advice advice[] = {
        {QH_EPERM, "the partition's rule so-reset needs it: add --present-recovery FILE"},
        {QH_OK, NULL},
    };
    const struct secret *secret = restoring->input.secret;
    struct cli *cli = restoring->cli;
    enum qh_err err = send_batch(restoring, batch, ret_response);

    if (err != QH_EPERM || cli->recovery != NULL) {
        return err;
    }
    cli->advice = advice;
    err = secret_from(secret_view(secret), secret_size(secret), &cli->recovery);
    return err == QH_OK ? send_batch(restoring, batch, ret_response) : err;
}

static const char because_older[] =
    "because a node is older: upgrade all nodes, and repeat this with --users";

/* An older node would store such a user, and ignore its rights. */
static void leave_out_limited(struct restoring *restoring)
{
    struct backup_plan *plan = &restoring->plan;
    size_t kept = 0;

    for (size_t i = 0; i < plan->user_count; i++) {
        if (directory_user(restoring->input.restored.directory, plan->users[i].key.base + 2)
                ->rights != NULL) {
            note_users(restoring, i, 1, NULL, because_older);
        } else {
            plan->users[kept++] = plan->users[i];
        }
    }
    plan->user_count = kept;
}

/* The partition and its first users are one change. An older node takes no users. */
static int send_partition(struct restoring *restoring)
{
    const struct backup_plan *plan = &restoring->plan;
    size_t sent = 0, count;
    bool again = true;

    if (!restoring->has_rights) {
        leave_out_limited(restoring);
    }
    count = plan->user_count;
    while (again) {
        struct batch batch = {.begins = restoring->closed};
        ANSWER_SCOPED Quadhsm__Response *response = NULL;
        size_t taken;
        enum qh_err err;

        (void)batch_add(&batch, &plan->partition, 1);
        taken = batch_add(&batch, plan->users + sent, count - sent);
        err = send_credentials(restoring, &batch, &response);
        if (err == QH_OK) {
            note_users(restoring, sent, taken, response->kept,
                       "because another user has the name, or the partition was initialized");
            sent += taken;
            again = sent < count;
        } else if (taken > 0 && (err == QH_EINVAL || err == QH_EUNSUPPORTED)) {
            note_users(restoring, sent, count - sent, NULL, because_older);
            count = sent;
        } else {
            return cli_fail(restoring->cli, (int)err, "restoring from the backup");
        }
    }
    return EXIT_DONE;
}

static int send_issuer(struct restoring *restoring, const struct directory_issuer *issuer)
{
    struct record_key key = record_key_issuer(issuer->id);
    struct store_record records[2] = {restoring->plan.partition};
    struct batch batch = {.begins = restoring->closed};
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    (void)store_get(restoring->input.restored.store, record_key_bytes(&key), &records[1]);
    (void)batch_add(&batch, records, 2);
    err = send_credentials(restoring, &batch, &response);
    if (err == QH_EINVAL || err == QH_EUNSUPPORTED) {
        backup_input_note(restoring->left_out,
                          "issuer %s, because a node is older: upgrade all nodes, and repeat this "
                          "with --users",
                          issuer->name);
    } else if (err != QH_OK) {
        return cli_fail(restoring->cli, (int)err, "restoring issuer %s", issuer->name);
    } else if (response->kept->n_kept == 0) {
        backup_input_note(restoring->left_out,
                          "issuer %s, because another has its name: add its credentials again",
                          issuer->name);
    } else if (response->kept->kept[0]->name[0] != '\0') {
        backup_input_note(restoring->issuers, "%s", issuer->name);
        if (issuer->refreshed) {
            backup_input_note(restoring->left_out,
                              "the refresher of issuer %s, and its keys: the partition officer "
                              "runs quadhsm issuer change %s --refresher CLIENT",
                              issuer->name, issuer->name);
        }
    }
    return EXIT_DONE;
}

static int send_issuers(struct restoring *restoring)
{
    const struct directory *directory = restoring->input.restored.directory;
    int status = EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && i < directory->issuer_count; i++) {
        const struct directory_issuer *issuer = &directory->issuers[i];

        if (memcmp(issuer->partition, restoring->partition->id, PARTITION_ID_SIZE) == 0) {
            status = send_issuer(restoring, issuer);
        }
    }
    return status;
}

static int send_end(struct restoring *restoring)
{
    struct batch batch = {.ends = true};
    enum qh_err err;

    (void)batch_add(&batch, &restoring->plan.partition, 1);
    err = send_batch(restoring, &batch, NULL);
    return err == QH_OK ? EXIT_DONE : cli_fail(restoring->cli, (int)err, "opening the partition");
}

/* ---- what else belongs to a partition ---- */

static bool has_access(const Quadhsm__ClientInfoList *list, const char *client,
                       const char *partition)
{
    for (size_t i = 0; i < list->n_clients; i++) {
        const Quadhsm__ClientInfo *info = list->clients[i];
        bool found = info->n_partitions == 0;

        for (size_t k = 0; k < info->n_partitions; k++) {
            found = found || strcmp(info->partitions[k], partition) == 0;
        }
        if (found && strcmp(info->name, client) == 0) {
            return true;
        }
    }
    return false;
}

/* A client's access is in the client's record, where it outlasts the partition. A client that was
 * revoked or denied since the backup must stay so. */
static void note_clients(struct restoring *restoring)
{
    const struct directory *directory = restoring->input.restored.directory;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__ClientList list = {0};

    if (cli_try(restoring->cli, CLI_OP(client_list, &list), CLI_RESULT(CLIENTS), &response) !=
        QH_OK) {
        backup_input_note(restoring->left_out,
                          "perhaps the access of clients: see `quadhsm client list`");
        return;
    }
    for (unsigned i = 0; i < directory->client_count; i++) {
        const struct directory_client *client = &directory->clients[i];

        if (!client->monitor && directory_client_may(client, restoring->partition->id) &&
            !has_access(response->clients, client->name, restoring->name)) {
            backup_input_note(restoring->left_out,
                              "the access of client %s, which was revoked or changed since: see "
                              "`quadhsm client list`",
                              client->name);
        }
    }
}

static void note_objects(struct restoring *restoring)
{
    const struct backup_plan *plan = &restoring->plan;

    if (plan->damaged_count > 0) {
        backup_input_note(restoring->left_out,
                          "objects that are damaged in the backup (%" PRIu64 ")",
                          plan->damaged_count);
    }
    if (restoring->partition->incomplete) {
        backup_input_note(restoring->left_out, "objects that an unfinished restore had not sent");
    }
    if (plan->destroyed_count > 0 && restoring->key == NULL) {
        backup_input_note(restoring->left_out,
                          "objects that were destroyed before the backup (%" PRIu64
                          "): `quadhsm trash list` shows those that are still kept",
                          plan->destroyed_count);
    }
}

/* ---- the backup and the cluster ---- */

static int ask_cluster(struct restoring *restoring)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__PartitionList list = {0};
    int status = cli_open(restoring->cli);

    if (status == EXIT_DONE) {
        status = cluster_state_get(restoring->cli, "the cluster's state", &response);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (response->cluster->cluster.len == sizeof restoring->cluster) {
        memcpy(restoring->cluster, response->cluster->cluster.data, sizeof restoring->cluster);
    }
    restoring->can_close = response->cluster->format >= formats_version(FEATURE_INCOMPLETE);
    restoring->has_rights = response->cluster->format >= formats_version(FEATURE_RIGHTS);
    restoring->is_exact = response->cluster->format >= formats_version(FEATURE_EXACT_APPROVALS);
    return cli_ask(restoring->cli, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS),
                   "asking for the partitions", &restoring->listed);
}

static const struct directory_partition *find_same(const struct directory *directory,
                                                   const Quadhsm__PartitionInfo *info)
{
    return info->partition.len == PARTITION_ID_SIZE
               ? directory_partition(directory, info->partition.data)
               : NULL;
}

/* A partition that the cluster has goes by its present name, which an undelete may have changed. */
static const struct directory_partition *find_meant(const struct restoring *restoring,
                                                    const struct directory *directory)
{
    const Quadhsm__PartitionInfoList *list = restoring->listed->partitions;

    for (size_t i = 0; i < list->n_partitions; i++) {
        const struct directory_partition *same = find_same(directory, list->partitions[i]);

        if (same != NULL && strcmp(list->partitions[i]->name, restoring->name) == 0) {
            return same;
        }
    }
    return directory_partition_by_name(directory, restoring->name);
}

/* An error ends the search, and make_plan() then reports it. */
static bool has_content(const void *data, const struct restored *backup)
{
    const struct restoring *restoring = data;
    const struct directory_partition *partition = find_meant(restoring, backup->directory);
    SCOPED(backup_plan_close) struct backup_plan plan = {.object_count = 0};

    if (partition == NULL) {
        return false;
    }
    if (restoring->key == NULL) {
        return !partition->incomplete;
    }
    return backup_plan_key(&plan, backup, partition, restoring->key) != QH_OK ||
           plan.object_count > 0;
}

/* Find the partition in the backup, and note whether the cluster has it. */
static int find_partition(struct restoring *restoring)
{
    struct cli *cli = restoring->cli;
    const struct directory *directory = restoring->input.restored.directory;
    const Quadhsm__PartitionInfoList *list = restoring->listed->partitions;
    const char *name = restoring->name, *renamed = NULL;

    restoring->partition = find_meant(restoring, directory);
    for (size_t i = 0; i < list->n_partitions; i++) {
        const Quadhsm__PartitionInfo *info = list->partitions[i];
        const struct directory_partition *same = find_same(directory, info);

        if (strcmp(info->name, name) != 0) {
            renamed = same != NULL && same == restoring->partition ? info->name : renamed;
        } else if (same == NULL) {
            restoring->has_namesake = true;
        } else {
            restoring->exists = true;
            restoring->closed = info->incomplete;
        }
    }
    if (!restoring->exists && renamed != NULL) {
        return output_fail(&cli->output, QH_EREFUSED,
                           "keys return only to their own partition: give its present name",
                           "partition %s of the backup is now called %s", name, renamed);
    }
    return restoring->partition != NULL ? EXIT_DONE
                                        : output_fail(&cli->output, QH_ENOTFOUND,
                                                      "\n`quadhsm backup verify FILE --recovery "
                                                      "FILE` lists the partitions in the backup",
                                                      "partition %s in the backup", name);
}

/* Only the cluster that made the backup can open its records. */
static int check_cluster(const struct restoring *restoring)
{
    const struct backup_input *input = &restoring->input;
    const struct backup_file_head *head = backup_reader_head(input->reader);

    if (memcmp(head->cluster, restoring->cluster, sizeof head->cluster) == 0) {
        return EXIT_DONE;
    }
    return output_fail(&restoring->cli->output, QH_EREFUSED,
                       "single partitions and keys can be restored only into the cluster that made "
                       "the backup: recreate that cluster with `quadhsm backup restore FILE`",
                       "%s is of another cluster, %s", input->path, head->cluster_name);
}

/* Log in, and compare the backup with the cluster's own audit key. If the cluster cannot tell its
 * key, the restore continues, because a node refuses every record that its cluster has not sealed.
 */
static int log_in(struct restoring *restoring)
{
    uint8_t audit_key[AUDIT_PUBLIC_SIZE];
    int status = cli_login_so(restoring->cli);

    return status == EXIT_DONE && backup_ask_audit_key(restoring->cli, audit_key) == QH_OK
               ? backup_input_check_maker(restoring->cli, &restoring->input, audit_key)
               : status;
}

static int make_plan(struct restoring *restoring)
{
    const struct restored *backup = &restoring->input.restored;
    const char *key = restoring->key;
    enum qh_err err = key == NULL
                          ? backup_plan_partition(&restoring->plan, backup, restoring->partition)
                          : backup_plan_key(&restoring->plan, backup, restoring->partition, key);

    if (err != QH_OK) {
        return output_fail(&restoring->cli->output, err, NULL, "reading the backup");
    }
    note_objects(restoring);
    return EXIT_DONE;
}

static int load_backup(struct restoring *restoring)
{
    struct backup_source source = backup_input_source(restoring->cli);
    int status;

    if (restoring->key != NULL) {
        (void)snprintf(restoring->content, sizeof restoring->content, "key %s", restoring->key);
    }
    (void)text_join(restoring->content, sizeof restoring->content, " of ", "partition %s",
                    restoring->name);
    source.content = restoring->content;
    source.cluster_id = restoring->cluster;
    status = backup_input_open_source(restoring->cli, &source, false, &restoring->input);
    if (status == EXIT_DONE) {
        status = backup_input_search(restoring->cli, &restoring->input, has_content, restoring);
    }
    return status == EXIT_DONE ? check_cluster(restoring) : status;
}

/* Owns: close_all(), whatever is returned. */
static int open_all(struct restoring *restoring, const char *partition)
{
    int status = ask_cluster(restoring);

    restoring->input = (struct backup_input){.fd = -1, .copy = -1};
    restoring->name = partition;
    restoring->labels = json_array();
    restoring->users = json_array();
    restoring->unlimited = json_array();
    restoring->issuers = json_array();
    restoring->left_out = json_array();
    if (status == EXIT_DONE) {
        status = load_backup(restoring);
    }
    if (status == EXIT_DONE) {
        status = find_partition(restoring);
    }
    return status == EXIT_DONE ? make_plan(restoring) : status;
}

static void close_all(struct restoring *restoring)
{
    backup_plan_close(&restoring->plan);
    returned_close(&restoring->returned);
    backup_input_close(&restoring->input);
    cli_answer_cleanup(&restoring->listed);
    json_decref(restoring->labels);
    json_decref(restoring->users);
    json_decref(restoring->unlimited);
    json_decref(restoring->issuers);
    json_decref(restoring->left_out);
}

/* ---- the commands ---- */

static const char taken_advice[] =
    "where a name stands for another key, the backup's keys are in the partition, and commands "
    "find them by their ids. If nothing needs the new key, destroy it by its name and restore "
    "again";

static json_t *result_json(struct restoring *restoring, json_t *json)
{
    return backup_input_add_file(returned_json(&restoring->returned, json), &restoring->input);
}

static void say_details(struct restoring *restoring)
{
    returned_say(&restoring->returned, &restoring->cli->output);
    backup_input_say(&restoring->cli->output, "left out", restoring->left_out);
    if (restoring->taken > 0) {
        cli_notice(restoring->cli, "%s", taken_advice);
    }
}

static void say_partition(struct restoring *restoring)
{
    const struct output *output = &restoring->cli->output;
    const char *name = restoring->name;
    uint64_t there = restoring->plan.object_count - restoring->restored;
    char usable[LISTING_COUNT_ROOM];

    (void)trash_wait(restoring->cli, name, restoring->plan.object_count, usable);
    output_json_only(
        output,
        result_json(restoring,
                    json_pack("{s:o, s:b, s:I, s:I, s:O, s:O, s:O, s:O}", "partition",
                              cli_json_text(name), "made", !restoring->exists, "restored",
                              (json_int_t)restoring->restored, "there_already", (json_int_t)there,
                              "users", restoring->users, "unlimited", restoring->unlimited,
                              "issuers", restoring->issuers, "left_out", restoring->left_out)));
    if (restoring->exists) {
        output_say(output, "partition %s: %" PRIu64 " %s restored, %" PRIu64 " %s there", name,
                   restoring->restored, restoring->restored == 1 ? "object is" : "objects are",
                   there, there == 1 ? "was" : "were");
    } else {
        output_say(output, "partition %s is restored with the PINs of the backup and %s", name,
                   usable);
    }
    backup_input_say(output, "user", restoring->users);
    backup_input_say(output, "unlimited, as in the backup", restoring->unlimited);
    backup_input_say(output, "issuer", restoring->issuers);
    say_details(restoring);
}

/* A user that an existing partition lacks was probably removed on purpose, unless the run that
 * brought it back was interrupted. */
static bool wants_users(const struct restoring *restoring)
{
    return !restoring->exists || restoring->closed ||
           options_flag(&restoring->cli->options, "users");
}

static int restore_partition(struct restoring *restoring)
{
    int status = EXIT_DONE;

    if (restoring->exists) {
        backup_input_note(restoring->left_out,
                          "the PINs and rules of the backup, because the partition exists");
    }
    if (wants_users(restoring)) {
        status = send_partition(restoring);
    } else {
        note_users(restoring, 0, restoring->plan.user_count, NULL,
                   "if the partition no longer has this user: --users restores missing users");
    }
    if (status == EXIT_DONE && wants_users(restoring)) {
        status = send_issuers(restoring);
    }
    if (status == EXIT_DONE) {
        status = send_objects(restoring);
        status = status == EXIT_DONE && restoring->closed ? send_end(restoring) : status;
        if (status != EXIT_DONE && restoring->closed) {
            cli_notice(restoring->cli,
                       "the partition's keys cannot be used until this command succeeds");
        }
    }
    if (status == EXIT_DONE && (!restoring->exists || restoring->closed)) {
        note_clients(restoring);
    }
    return status;
}

static void warn_of_old_states(const struct restoring *restoring)
{
    cli_notice(restoring->cli,
               "keys come back with the states of the backup, unless the cluster still knows "
               "later ones: check those that are listed as usable, and disable them again");
    if (wants_users(restoring)) {
        cli_notice(restoring->cli,
                   "missing users come back with the passwords and tokens of the backup, "
                   "also if they were removed since: remove those again");
        cli_notice(restoring->cli, "they also have the rights of the backup, and existing users "
                                   "keep theirs: check `quadhsm rights list`");
    }
    if (!restoring->closed) {
        cli_notice(restoring->cli,
                   "stop the partition's applications until this has ended: they may "
                   "make a key again that has not arrived yet");
    }
}

int backup_part_partition(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 1);
    SCOPED(close_all) struct restoring restoring = {.cli = cli};
    int status = open_all(&restoring, name);

    status = status == EXIT_DONE ? share_input_override(cli, "present-recovery") : status;
    if (status == EXIT_DONE) {
        restoring.closed = restoring.closed || (!restoring.exists && restoring.can_close &&
                                                restoring.plan.object_count > 0);
        warn_of_old_states(&restoring);
        status = cli_confirm(cli,
                             restoring.exists ? "partition %s is there: restore those of its %zu "
                                                "objects that are missing"
                                              : "restore partition %s with its PINs, users and %zu "
                                                "objects",
                             name, restoring.plan.object_count);
    }
    status = status == EXIT_DONE ? log_in(&restoring) : status;
    status = status == EXIT_DONE ? restore_partition(&restoring) : status;
    if (status == EXIT_DONE) {
        say_partition(&restoring);
    }
    return status;
}

static int say_key(struct restoring *restoring)
{
    const struct output *output = &restoring->cli->output;

    if (restoring->restored == 0) {
        return output_fail(output, QH_ENOTFOUND,
                           restoring->taken > 0 ? taken_advice
                           : restoring->plan.has_name
                               ? "the partition still has it, as NAME.restored if its place is "
                                 "taken, and nothing is overwritten: see `quadhsm key versions`"
                           : restoring->plan.object_count > 0
                               ? "the partition still has it, and nothing is overwritten"
                           : restoring->plan.folder_advice[0] != '\0'
                               ? restoring->plan.folder_advice
                               : "the backup has no such key outside its trash: see `quadhsm "
                                 "backup contents FILE`, or use an older backup",
                           "restoring key %s", restoring->key);
    }
    (void)output_result(
        output,
        result_json(restoring,
                    json_pack("{s:o, s:O, s:O}", "partition", cli_json_text(restoring->name),
                              "restored", restoring->labels, "left_out", restoring->left_out)),
        "key %s is restored: %" PRIu64 " object%s", restoring->key, restoring->restored,
        restoring->restored == 1 ? "" : "s");
    say_details(restoring);
    return EXIT_DONE;
}

int backup_part_key(struct cli *cli)
{
    SCOPED(close_all)
    struct restoring restoring = {.cli = cli, .key = options_argument(&cli->options, 1)};
    int status;

    keyref_read(restoring.key, &restoring.ref);
    status = open_all(&restoring, options_text(&cli->options, "partition"));
    if (status == EXIT_DONE && !restoring.exists && restoring.has_namesake) {
        status = output_fail(
            &cli->output, QH_ENOTFOUND,
            "the partition of this name is another one than in the backup, and a "
            "key returns only to its own: bring that back with `quadhsm trash restore-partition "
            "NAME --name NEW`, or delete the new one and restore the partition",
            "restoring key %s", restoring.key);
    }
    status = status == EXIT_DONE ? log_in(&restoring) : status;
    status = status == EXIT_DONE ? send_objects(&restoring) : status;
    return status == EXIT_DONE ? say_key(&restoring) : status;
}

const struct option_spec backup_part_partition_options[] = {
    BACKUP_INPUT_RECOVERY,
    DESTINATION_OPTION,
    SHARE_INPUT_OVERRIDE("present-recovery"),
    OPT_FLAG("users", "if the partition exists, also restore missing users and issuers"),
    OPT_YES,
    OPT_END,
};

const struct option_spec backup_part_key_options[] = {
    BACKUP_INPUT_RECOVERY,
    DESTINATION_OPTION,
    OPT_REQUIRED("partition", "P", "the key's partition"),
    OPT_END,
};
