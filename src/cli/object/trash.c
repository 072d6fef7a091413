/* Lists, restores and purges deleted partitions and keys. */
#include "cli/object/trash.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "base/explain.h"
#include "base/os/thread.h"
#include "base/key_name.h"
#include "cli/core/ask.h"
#include "cli/term/progress.h"
#include "client/api/client.h"

#define ID_SHOWN_MAX 64u /* bytes; a longer CKA_ID is left out */
#define POLL_MS 200u
#define BATCH_MAX 20u      /* keys in one change */
#define PATIENCE_MS 15000u /* how long to wait without any progress */

/* ---- the period ---- */

uint32_t trash_period(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__KeptList list = {0};

    if (cli->handle == NULL ||
        cli_try(cli, CLI_OP(kept_list, &list), CLI_RESULT(KEPT), &answer) != QH_OK) {
        return 0;
    }
    return answer->kept->keep_s;
}

void trash_say_deleted(const struct cli *cli, uint32_t period_s, const char *command)
{
    char until[OUTPUT_TIME_ROOM];

    if (period_s > 0) {
        output_say(&cli->output, "until %s `%s` brings it back",
                   output_time(clock_unix_ms() / 1000 + period_s, TIME_MINUTE, until), command);
    } else {
        output_say(&cli->output,
                   "encrypted copies remain in backups, and on the nodes' disks until "
                   "their next snapshots");
    }
}

/* ---- asking ---- */

/* A query for the destroyed keys in the partition of @token or, without @token, for the deleted
 * partitions. */
struct asking {
    struct cli *cli;
    struct quadhsm_token *token;
    Quadhsm__KeptInfo **found; /* borrowed from the responses */
    size_t count;
    Quadhsm__Response **responses;
    size_t response_count;
};

static int ask(struct asking *asking, struct cli_request request, const char *doing,
               Quadhsm__Response **ret_answer)
{
    request.token = asking->token;
    return cli_ask(asking->cli, request, CLI_RESULT(KEPT), doing, ret_answer);
}

/* Append the response's items to the list. */
static int take_page(struct asking *asking, Quadhsm__Response *response)
{
    Quadhsm__Response **responses;
    Quadhsm__KeptInfo **found;

    responses = reallocarray(asking->responses, asking->response_count + 1, sizeof *responses);
    asking->responses = responses != NULL ? responses : asking->responses;
    found = reallocarray(asking->found, asking->count + response->kept->n_kept + 1, sizeof *found);
    asking->found = found != NULL ? found : asking->found;
    if (responses == NULL || found == NULL) {
        wire_message_free(&response->base);
        return output_fail(&asking->cli->output, QH_ENOMEM, NULL, "asking what was deleted");
    }
    asking->responses[asking->response_count++] = response;
    for (size_t i = 0; i < response->kept->n_kept; i++) {
        asking->found[asking->count++] = response->kept->kept[i];
    }
    return EXIT_DONE;
}

static int ask_all(struct asking *asking)
{
    Quadhsm__KeptList list = {0};
    int status;

    do {
        Quadhsm__Response *response = NULL;

        status = ask(asking, CLI_OP(kept_list, &list), "asking what was deleted", &response);
        if (status == EXIT_DONE) {
            status = take_page(asking, response);
        }
        if (status == EXIT_DONE) {
            list.after = response->kept->next;
        }
    } while (status == EXIT_DONE && list.after.len > 0);
    return status;
}

static void close_asking(struct asking *asking)
{
    for (size_t i = 0; i < asking->response_count; i++) {
        wire_message_free(&asking->responses[i]->base);
    }
    free(asking->responses);
    free(asking->found);
    quadhsm_token_close(asking->token);
}

/* Restore up to BATCH_MAX items from the start of @list, or purge them if @discard is set.
 * *ret_done is the number of items that fitted into the change. */
static int send_batch(struct asking *asking, Quadhsm__KeptInfo *const *list, size_t count,
                      bool discard, const char *rename, size_t *ret_done)
{
    Quadhsm__KeptItem items[BATCH_MAX];
    Quadhsm__KeptItem *pointers[BATCH_MAX];
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__KeptRestore restore = {
        .items = pointers, .discard = discard, .rename = wire_borrow(rename)};
    int status;

    for (size_t i = 0; i < count && i < BATCH_MAX; i++) {
        quadhsm__kept_item__init(&items[i]);
        items[i].id = list[i]->object.len > 0 ? list[i]->object : list[i]->partition;
        items[i].until_unix_s = list[i]->until_unix_s;
        pointers[i] = &items[i];
        restore.n_items++;
    }
    status = ask(asking, CLI_OP(kept_restore, &restore),
                 discard ? "removing it for good" : "restoring it", &answer);
    if (status != EXIT_DONE) {
        return status;
    }
    *ret_done = answer->kept->n_kept;
    return *ret_done > 0 ? EXIT_DONE : cli_malformed(asking->cli, "restoring it");
}

static int send_restore(struct asking *asking, Quadhsm__KeptInfo *const *list, size_t count,
                        bool discard, const char *rename)
{
    struct progress *progress = progress_begin(&asking->cli->output, true, "changing the keys");
    char text[PROGRESS_TEXT_ROOM];
    int status = EXIT_DONE;

    for (size_t at = 0, done = 0; status == EXIT_DONE && at < count; at += done) {
        status = send_batch(asking, list + at, count - at, discard, rename, &done);
        (void)snprintf(text, sizeof text, "%zu of %zu objects", at + done, count);
        progress_set(progress, text);
    }
    progress_end(progress);
    return status;
}

/* The first @count items as a JSON array. */
static json_t *rows_of(const struct asking *asking, size_t count,
                       json_t *(*row)(const Quadhsm__KeptInfo *info))
{
    json_t *rows = json_array();

    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(rows, row(asking->found[i]));
    }
    return rows;
}

static int compare_ids(const Quadhsm__KeptInfo *a, const Quadhsm__KeptInfo *b)
{
    return bytes_compare((struct bytes){a->id.data, a->id.len},
                         (struct bytes){b->id.data, b->id.len});
}

/* Partitions have a name, and keys have a label. */
static int compare_rows(const void *left, const void *right)
{
    const Quadhsm__KeptInfo *a = *(Quadhsm__KeptInfo *const *)left;
    const Quadhsm__KeptInfo *b = *(Quadhsm__KeptInfo *const *)right;
    int order = strcmp(a->name, b->name);

    order = order != 0 ? order : strcmp(a->label, b->label);
    order = order != 0 ? order : compare_ids(a, b);
    if (order == 0 && a->until_unix_s != b->until_unix_s) {
        return a->until_unix_s < b->until_unix_s ? -1 : 1;
    }
    return order != 0 ? order
                      : (a->object_class < b->object_class) - (a->object_class > b->object_class);
}

static void cell_until(struct table *table, const json_t *unix_s)
{
    char text[OUTPUT_TIME_ROOM];

    table_cell(table, STYLE_PLAIN, "%s",
               output_time((uint64_t)json_integer_value(unix_s), TIME_MINUTE, text));
}

/* ---- partitions ---- */

static json_t *partition_json(const Quadhsm__KeptInfo *info)
{
    return json_pack("{s:o, s:o, s:I, s:I}", "partition", cli_json_text(info->name), "id",
                     cli_json_hex(info->partition.data, info->partition.len), "objects",
                     (json_int_t)info->object_count, "until_unix_s",
                     (json_int_t)info->until_unix_s);
}

int trash_run_partitions(struct cli *cli)
{
    static const struct column columns[] = {
        {"partition", "partition", STYLE_BOLD, NULL},
        {">objects", "objects", STYLE_PLAIN, NULL},
        {"until", "until_unix_s", STYLE_PLAIN, cell_until},
        {"id", "id", STYLE_DIM, NULL},
        {.head = NULL},
    };
    struct asking asking = {.cli = cli};
    int status = ask_all(&asking);

    if (status == EXIT_DONE && asking.count == 0) {
        status = output_result(&cli->output, json_array(),
                               "none: `quadhsm backup keep` says how long deleted ones are kept");
    } else if (status == EXIT_DONE) {
        qsort(asking.found, asking.count, sizeof asking.found[0], compare_rows);
        output_rows(&cli->output, columns, rows_of(&asking, asking.count, partition_json));
    }
    close_asking(&asking);
    return status;
}

static const char *explain_not_deleted(struct cli *cli, const char *name)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__PartitionList list = {.name = wire_borrow(name)};

    return cli_try(cli, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS), &answer) == QH_OK &&
                   answer->partitions->n_partitions == 1
               ? "a partition of this name exists, so it may be restored already, or on its way: "
                 "see `quadhsm partition list`"
               : "\n`quadhsm partition deleted` names those that can be restored";
}

/* Find the deleted partition whose name or id is the argument. */
static int choose_partition(struct asking *asking, Quadhsm__KeptInfo **ret_info)
{
    const char *name = options_argument(&asking->cli->options, 0);
    Quadhsm__KeptInfo *chosen = NULL;
    unsigned count = 0;
    int status = ask_all(asking);

    for (size_t i = 0; status == EXIT_DONE && i < asking->count; i++) {
        if (strcmp(asking->found[i]->name, name) == 0 ||
            cli_is_hex_of(name, asking->found[i]->partition)) {
            chosen = asking->found[i];
            count++;
        }
    }
    if (status == EXIT_DONE && count != 1) {
        status = output_fail(
            &asking->cli->output, count == 0 ? QH_ENOTFOUND : QH_EINVAL,
            count == 0
                ? explain_not_deleted(asking->cli, name)
                : "several partitions have this name: give an id from `quadhsm partition deleted`",
            "deleted partition %s", name);
    }
    *ret_info = chosen;
    return status;
}

/* Count the partition's objects that applications can use at the node that answers. Returns
 * TRASH_NO_PARTITION if the node says that there is none, and 0 if no node answers. */
static uint64_t count_usable(struct cli *cli, const char *name, char ret_text[LISTING_COUNT_ROOM])
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__PartitionList list = {.name = wire_borrow(name)};
    enum qh_err err = cli_try(cli, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS), &answer);

    if (err != QH_OK || answer->partitions->n_partitions != 1) {
        (void)snprintf(ret_text, LISTING_COUNT_ROOM, "its keys");
        return err == QH_ENOTFOUND ? TRASH_NO_PARTITION : 0;
    }
    (void)listing_count_text(answer->partitions->partitions[0], ret_text);
    return answer->partitions->partitions[0]->object_count;
}

uint64_t trash_wait(struct cli *cli, const char *name, uint64_t wanted,
                    char ret_text[LISTING_COUNT_ROOM])
{
    struct progress *progress = progress_begin(&cli->output, true, "restoring the keys");
    uint64_t last_ms = clock_monotonic_ms();
    uint64_t count = count_usable(cli, name, ret_text);
    char text[PROGRESS_TEXT_ROOM];

    while (count < wanted && clock_monotonic_ms() - last_ms < PATIENCE_MS) {
        uint64_t now;

        thread_sleep_us(POLL_MS * UINT64_C(1000));
        now = count_usable(cli, name, ret_text);
        if (now != count) {
            last_ms = clock_monotonic_ms();
        }
        count = now;
        (void)snprintf(text, sizeof text, "restoring: %" PRIu64 " of %" PRIu64 " objects", count,
                       wanted);
        progress_set(progress, text);
    }
    progress_end(progress);
    return count;
}

void trash_allow_wipe(struct cli *cli, const char *name)
{
    char text[LISTING_COUNT_ROOM];
    uint64_t count = count_usable(cli, name, text);
    uint64_t limit_ms = client_timeout(cli->handle).ms + count;

    if (count >= TRASH_WIPE_OBJECTS_MIN && count != TRASH_NO_PARTITION) {
        (void)quadhsm_set_timeout(cli->handle, limit_ms < TRASH_WIPE_MS_MAX ? (unsigned)limit_ms
                                                                            : TRASH_WIPE_MS_MAX);
    }
}

static int say_undeleted(struct cli *cli, const char *name, const Quadhsm__KeptInfo *info)
{
    char text[LISTING_COUNT_ROOM];
    uint64_t count = trash_wait(cli, name, info->object_count, text);

    if (count == TRASH_NO_PARTITION) {
        return output_fail(&cli->output, QH_ECONFLICT,
                           "it was deleted or renamed before its keys were back: see `quadhsm "
                           "partition deleted` and `quadhsm partition list`",
                           "restoring partition %s", name);
    }
    (void)output_result(&cli->output,
                        json_pack("{s:o, s:I, s:I}", "restored", cli_json_text(name), "objects",
                                  (json_int_t)info->object_count, "usable", (json_int_t)count),
                        "partition %s is restored with its PINs and %s", name, text);
    if (count < info->object_count) {
        output_say(&cli->output,
                   "%" PRIu64 " more objects are on their way, and no key can be used until then: "
                   "see `quadhsm cluster status`",
                   info->object_count - count);
    }
    return EXIT_DONE;
}

int trash_run_undelete(struct cli *cli)
{
    const char *rename = options_text(&cli->options, "name");
    Quadhsm__KeptInfo *info = NULL;
    struct asking asking = {.cli = cli};
    int status = cli_login_so(cli);

    if (status == EXIT_DONE) {
        status = choose_partition(&asking, &info);
    }
    if (status == EXIT_DONE) {
        status = send_restore(&asking, &info, 1, false, rename);
    }
    if (status == EXIT_DONE) {
        status = say_undeleted(cli, rename != NULL ? rename : info->name, info);
    }
    close_asking(&asking);
    return status;
}

int trash_run_purge(struct cli *cli)
{
    Quadhsm__KeptInfo *info = NULL;
    struct asking asking = {.cli = cli};
    int status = cli_login_so(cli);

    if (status == EXIT_DONE) {
        status = choose_partition(&asking, &info);
    }
    if (status == EXIT_DONE) {
        status =
            cli_confirm(cli, "remove deleted partition %s with all its keys, for ever", info->name);
    }
    if (status == EXIT_DONE) {
        status = send_restore(&asking, &info, 1, true, NULL);
    }
    if (status == EXIT_DONE) {
        status =
            output_result(&cli->output, json_pack("{s:o}", "purged", cli_json_text(info->name)),
                          "partition %s is gone for good", info->name);
        trash_say_deleted(cli, 0, NULL);
    }
    close_asking(&asking);
    return status;
}

/* ---- keys ---- */

static const char *class_name(uint64_t object_class)
{
    switch (object_class) {
    case CKO_PRIVATE_KEY:
        return "private key";
    case CKO_PUBLIC_KEY:
        return "public key";
    case CKO_SECRET_KEY:
        return "secret key";
    case CKO_CERTIFICATE:
        return "certificate";
    default:
        return "object";
    }
}

static json_t *key_json(const Quadhsm__KeptInfo *info)
{
    return json_pack("{s:o, s:o, s:o, s:s, s:I}", "label", cli_json_text(info->label), "id",
                     cli_json_hex(info->id.data, info->id.len <= ID_SHOWN_MAX ? info->id.len : 0),
                     "object", cli_json_hex(info->object.data, info->object.len), "type",
                     class_name(info->object_class), "until_unix_s",
                     (json_int_t)info->until_unix_s);
}

int trash_run_keys(struct cli *cli)
{
    static const struct column columns[] = {
        {"label", "label", STYLE_BOLD, NULL},
        {"type", "type", STYLE_PLAIN, NULL},
        {"until", "until_unix_s", STYLE_PLAIN, cell_until},
        {"id", "id", STYLE_PLAIN, NULL},
        {"object", "object", STYLE_DIM, NULL},
        {.head = NULL},
    };
    struct asking asking = {.cli = cli};
    int status = cli_open_logged_in(cli, QUADHSM_PO, &asking.token);

    if (status == EXIT_DONE) {
        status = ask_all(&asking);
    }
    if (status == EXIT_DONE && asking.count == 0) {
        status = output_result(&cli->output, json_array(),
                               "none: `quadhsm backup keep` says how long destroyed ones are kept");
    } else if (status == EXIT_DONE) {
        qsort(asking.found, asking.count, sizeof asking.found[0], compare_rows);
        output_rows(&cli->output, columns, rows_of(&asking, asking.count, key_json));
    }
    close_asking(&asking);
    return status;
}

bool trash_is_of_pair(uint64_t object_class)
{
    return object_class == CKO_PRIVATE_KEY || object_class == CKO_PUBLIC_KEY ||
           object_class == CKO_CERTIFICATE;
}

static int compare_objects(const Quadhsm__KeptInfo *a, const Quadhsm__KeptInfo *b)
{
    return bytes_compare((struct bytes){a->object.data, a->object.len},
                         (struct bytes){b->object.data, b->object.len});
}

static int compare_copies(const void *left, const void *right)
{
    const Quadhsm__KeptInfo *a = *(Quadhsm__KeptInfo *const *)left;
    const Quadhsm__KeptInfo *b = *(Quadhsm__KeptInfo *const *)right;
    int order = compare_objects(a, b);

    return order != 0 ? order
                      : (a->until_unix_s < b->until_unix_s) - (a->until_unix_s > b->until_unix_s);
}

/* An object that was restored from a backup and destroyed again is in the trash twice. Of the first
 * @count objects, keep the copy of each that expires last. Returns the new count. */
static size_t drop_copies(struct asking *asking, size_t count)
{
    size_t unique = 0;

    if (count > 1) {
        qsort(asking->found, count, sizeof asking->found[0], compare_copies);
    }
    for (size_t i = 0; i < count; i++) {
        Quadhsm__KeptInfo *info = asking->found[i];

        if (unique == 0 || compare_objects(asking->found[unique - 1], info) != 0) {
            asking->found[i] = asking->found[unique];
            asking->found[unique++] = info;
        }
    }
    return unique;
}

/* Do the first @count objects and @info make one key: one object of each class, and any number of
 * certificates, all with the same id? */
static bool fits_key(const struct asking *asking, size_t count, const Quadhsm__KeptInfo *info)
{
    for (size_t i = 0; i < count; i++) {
        const Quadhsm__KeptInfo *other = asking->found[i];

        if (compare_objects(other, info) == 0) {
            continue;
        }
        if (compare_ids(other, info) != 0 ||
            (other->object_class == info->object_class && info->object_class != CKO_CERTIFICATE) ||
            (info->id.len == 0 &&
             !(trash_is_of_pair(info->object_class) && trash_is_of_pair(other->object_class)))) {
            return false;
        }
    }
    return true;
}

/* Move the other half and the certificates of the first @count objects behind them, whatever their
 * labels are. Returns the new count. */
static size_t add_companions(struct asking *asking, size_t count)
{
    for (size_t i = count; i < asking->count; i++) {
        Quadhsm__KeptInfo *info = asking->found[i];

        if (info->id.len > 0 && trash_is_of_pair(info->object_class) &&
            trash_is_of_pair(asking->found[0]->object_class) && fits_key(asking, count, info)) {
            asking->found[i] = asking->found[count];
            asking->found[count++] = info;
        }
    }
    return count;
}

/* Find the name object of @name. Of several names with this spelling, the one that was destroyed
 * first counts, so that destroying and undeleting in turn reaches each. */
static const Quadhsm__KeptInfo *find_name(const struct asking *asking, const char *name)
{
    const struct bytes wanted = {(const uint8_t *)name, strlen(name)};
    const Quadhsm__KeptInfo *head = NULL;

    for (size_t i = 0; i < asking->count; i++) {
        const Quadhsm__KeptInfo *info = asking->found[i];

        if (info->object_class == CKO_DATA && info->series.len == KEY_NAME_SERIES_SIZE &&
            bytes_compare(wire_span(info->key_name), wanted) == 0 &&
            (head == NULL || info->until_unix_s < head->until_unix_s)) {
            head = info;
        }
    }
    return head;
}

/* If the name object of @name is in the trash, move it and its versions to the start of the list.
 * Versions that were destroyed after it belong to a copy from a backup. Returns their count. */
static size_t choose_name(struct asking *asking, const char *name)
{
    const Quadhsm__KeptInfo *head = find_name(asking, name);
    size_t count = 0;

    for (size_t i = 0; head != NULL && i < asking->count; i++) {
        Quadhsm__KeptInfo *info = asking->found[i];

        if (info->until_unix_s <= head->until_unix_s &&
            bytes_compare(wire_span(info->series), wire_span(head->series)) == 0) {
            asking->found[i] = asking->found[count];
            asking->found[count++] = info;
        }
    }
    return count;
}

/* Does @name seem to be a name, although a node has not told which objects belong to names? Labels
 * cannot tell this, because any key may have the label of a version. */
static bool is_untold_name(const struct asking *asking, const char *name)
{
    size_t length = strlen(name);
    bool told = true;

    for (size_t i = 0; i < asking->response_count; i++) {
        told = told && asking->responses[i]->kept->with_names;
    }
    for (size_t i = 0; !told && i < asking->count; i++) {
        const char *label = asking->found[i]->label;

        if (asking->found[i]->object_class == CKO_DATA && strncmp(label, name, length) == 0 &&
            strcmp(label + length, KEY_NAME_SUFFIX) == 0) {
            return true;
        }
    }
    return false;
}

/* Move the matching keys to the start of the list. The argument must match objects of one key. With
 * @whole, a label or id also stands for the rest of this key. --all matches every key. */
static int choose_keys(struct asking *asking, bool whole, size_t *ret_count)
{
    const struct options *options = &asking->cli->options;
    const char *name = options_argument(options, 0);
    size_t count = 0;
    bool several = false;
    int status = ask_all(asking);

    if (name == NULL || status != EXIT_DONE) {
        *ret_count = asking->count;
        return status;
    }
    if (is_untold_name(asking, name)) {
        return output_fail(&asking->cli->output, QH_EVERSION,
                           "the node does not tell which keys belong to this name: upgrade it, or "
                           "give an object from `quadhsm key deleted`",
                           "destroyed key %s", name);
    }
    *ret_count = choose_name(asking, name);
    if (*ret_count > 0) {
        return EXIT_DONE;
    }
    for (size_t i = 0; i < asking->count; i++) {
        Quadhsm__KeptInfo *info = asking->found[i];

        if (strcmp(info->label, name) == 0 || cli_is_hex_of(name, info->id) ||
            cli_is_hex_of(name, info->object)) {
            several = several || !fits_key(asking, count, info);
            asking->found[i] = asking->found[count];
            asking->found[count++] = info;
        }
    }
    if (count == 0 || name[0] == '\0') {
        return output_fail(&asking->cli->output, QH_ENOTFOUND,
                           "\n`quadhsm key deleted` names those that can be restored",
                           "destroyed key %s", name);
    }
    if (several) {
        return output_fail(
            &asking->cli->output, QH_EINVAL,
            "this name matches several keys: give an id or object from `quadhsm key deleted`",
            "destroyed key %s", name);
    }
    *ret_count = whole && !cli_is_hex_of(name, asking->found[0]->object)
                     ? add_companions(asking, count)
                     : count;
    return EXIT_DONE;
}

int trash_find_keys(struct cli *cli, struct quadhsm_token *token,
                    uint8_t (*ret_ids)[OBJECT_ID_SIZE], size_t room, size_t *ret_count)
{
    struct asking asking = {.cli = cli, .token = token};
    size_t count = 0;
    int status = choose_keys(&asking, false, &count);

    count = status == EXIT_DONE ? drop_copies(&asking, count) : 0;
    if (status == EXIT_DONE && count > room) {
        status = output_fail(&cli->output,
                             explain_limit(NULL,
                                           "this name matches too many objects; the limit is %zu: "
                                           "give an object from `quadhsm key deleted`",
                                           (size_t)room),
                             NULL, "destroyed key %s", options_argument(&cli->options, 0));
    }
    if (status == EXIT_DONE) {
        *ret_count = 0;
    }
    for (size_t i = 0; status == EXIT_DONE && i < count; i++) {
        if (asking.found[i]->object.len == OBJECT_ID_SIZE) {
            memcpy(ret_ids[(*ret_count)++], asking.found[i]->object.data, OBJECT_ID_SIZE);
        }
    }
    asking.token = NULL; /* the caller owns the token */
    close_asking(&asking);
    return status;
}

static int compare_by_id(const void *left, const void *right)
{
    const Quadhsm__KeptInfo *a = *(Quadhsm__KeptInfo *const *)left;
    const Quadhsm__KeptInfo *b = *(Quadhsm__KeptInfo *const *)right;

    return compare_ids(a, b);
}

/* Count the key pairs among the first @count objects, which are sorted by id afterwards. */
static size_t count_pairs(struct asking *asking, size_t count)
{
    size_t pairs = 0, private_count = 0, public_count = 0;

    if (count > 1) {
        qsort(asking->found, count, sizeof asking->found[0], compare_by_id);
    }
    for (size_t i = 0; i < count; i++) {
        private_count += asking->found[i]->object_class == CKO_PRIVATE_KEY;
        public_count += asking->found[i]->object_class == CKO_PUBLIC_KEY;
        if (i + 1 == count || compare_ids(asking->found[i], asking->found[i + 1]) != 0) {
            pairs += private_count < public_count ? private_count : public_count;
            private_count = public_count = 0;
        }
    }
    return pairs;
}

static void say_changed(struct asking *asking, size_t count, bool discard)
{
    const struct output *output = &asking->cli->output;
    const char *what = discard ? "gone for good" : "restored";

    if (output->json) {
        output_json(output, rows_of(asking, count, key_json));
    } else if (options_flag(&asking->cli->options, "all")) {
        size_t whole = count - count_pairs(asking, count);

        output_say(output, "%zu %s %s", whole,
                   whole == 1 ? "key or other object is" : "keys and other objects are", what);
    } else {
        for (size_t i = 0; i < count; i++) {
            output_say(output, "%s %s is %s", class_name(asking->found[i]->object_class),
                       asking->found[i]->label, what);
        }
    }
}

static int change_keys(struct cli *cli, bool discard)
{
    const char *name = options_argument(&cli->options, 0);
    struct asking asking = {.cli = cli};
    size_t count = 0;
    int status;

    if ((name != NULL) == options_flag(&cli->options, "all")) {
        return output_misuse(&cli->output, "name a key, or give --all");
    }
    status = cli_open_logged_in(cli, QUADHSM_PO, &asking.token);
    if (status == EXIT_DONE) {
        status = choose_keys(&asking, !discard, &count);
    }
    if (status == EXIT_DONE && !discard) {
        count = drop_copies(&asking, count);
    }
    if (status == EXIT_DONE && discard) {
        status = cli_confirm(cli, "remove %s, for ever",
                             name != NULL ? name : "all destroyed keys of the partition");
    }
    if (status == EXIT_DONE) {
        status = send_restore(&asking, asking.found, count, discard, NULL);
    }
    if (status == EXIT_DONE) {
        say_changed(&asking, count, discard);
    }
    close_asking(&asking);
    return status;
}

int trash_run_key_undelete(struct cli *cli)
{
    return change_keys(cli, false);
}

int trash_run_key_purge(struct cli *cli)
{
    return change_keys(cli, true);
}
