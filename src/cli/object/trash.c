/* Lists, restores and purges deleted partitions. trash_keys.c does this for keys. */
#include "cli/object/trash.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/os/thread.h"
#include "cli/core/ask.h"
#include "cli/object/trash_private.h"
#include "cli/reach/cluster_state.h"
#include "cli/reach/unreached.h"
#include "cli/term/progress.h"
#include "client/api/client.h"
#include "wire/frame.h"
#include "client/core/error.h"
#include "wire/kept.h"

#define POLL_MS 200u
#define BATCH_MAX 20u      /* keys in one change */
#define PATIENCE_MS 15000u /* how long to wait without any progress */

/* ---- the period ---- */

QH_RESULT trash_ask_settings(struct cli *cli, Quadhsm__Response **ret_response)
{
    Quadhsm__KeptList list = {0};

    return cli_try_newer(cli, CLI_OP(kept_list, &list), CLI_RESULT(KEPT), ret_response);
}

int64_t trash_period(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    enum qh_err err = cli->handle != NULL ? trash_ask_settings(cli, &answer) : QH_ECONN;

    if (err != QH_OK) {
        return err == QH_EUNSUPPORTED ? 0 : TRASH_PERIOD_UNKNOWN;
    }
    return answer->kept->keep_s;
}

void trash_warn_if_off(const struct cli *cli, int64_t period_s)
{
    if (period_s == 0) {
        cli_notice(cli, "this cannot be undone, because the trash is off: `quadhsm trash keep 7d` "
                        "switches it on");
    }
}

void trash_explain_if_off(struct cli *cli)
{
    if (!cli->output.json && trash_period(cli) == 0) {
        cli_notice(cli, "the trash is off, so it gets nothing that is deleted now");
    }
}

void trash_say_deleted(const struct cli *cli, int64_t period_s, const char *command)
{
    char until[OUTPUT_TIME_ROOM];

    if (period_s > 0) {
        output_say(&cli->output, "until %s `%s` brings it back",
                   output_time(clock_unix_ms() / 1000 + (uint64_t)period_s, TIME_MINUTE, until),
                   command);
    } else if (period_s == 0) {
        output_say(&cli->output,
                   "this cannot be undone, except from a backup if you have made one; encrypted "
                   "copies remain on the nodes' disks until their next snapshots");
    } else {
        output_say(&cli->output, "if the trash has it, `%s` brings it back", command);
    }
}

/* ---- asking ---- */

/* The query owns @response afterwards. */
static int keep(struct trash_asking *asking, Quadhsm__Response *response)
{
    if (!ARRAY_GROW(asking->responses, asking->response_count)) {
        wire_message_free(&response->base);
        return output_fail(&asking->cli->output, QH_ENOMEM, NULL, "reading the answer");
    }
    asking->responses[asking->response_count++] = response;
    return EXIT_DONE;
}

int trash_ask_all(struct trash_asking *asking)
{
    Quadhsm__KeptList list = {.key = wire_lend(asking->key)};

    do {
        struct cli_request request = CLI_OP(kept_list, &list);
        Quadhsm__Response *response = NULL;
        int status;

        request.token = asking->token;
        status =
            cli_ask(asking->cli, request, CLI_RESULT(KEPT), "asking what was deleted", &response);
        if (status == EXIT_DONE) {
            status = keep(asking, response);
        }
        if (status != EXIT_DONE) {
            return status;
        }
        for (size_t i = 0; i < response->kept->n_kept; i++) {
            if (!ARRAY_GROW(asking->found, asking->count)) {
                return output_fail(&asking->cli->output, QH_ENOMEM, NULL,
                                   "asking what was deleted");
            }
            asking->found[asking->count++] = response->kept->kept[i];
        }
        list.after = response->kept->next;
    } while (list.after.len > 0);
    return EXIT_DONE;
}

void trash_close_asking(struct trash_asking *asking)
{
    for (size_t i = 0; i < asking->response_count; i++) {
        wire_message_free(&asking->responses[i]->base);
    }
    free(asking->responses);
    free(asking->found);
    quadhsm_token_close(asking->token);
}

/* The items that one approval is for. */
struct group {
    Quadhsm__KeptItem items[KEPT_LISTED_MAX];
    Quadhsm__KeptItem *pointers[KEPT_LISTED_MAX];
    size_t count;
    bool is_listed; /* Otherwise an approval of BATCH_MAX items is for the whole trash. */
};

static void fill_group(struct group *group, Quadhsm__KeptInfo **list, size_t count)
{
    group->count = count;
    for (size_t i = 0; i < count; i++) {
        quadhsm__kept_item__init(&group->items[i]);
        group->items[i].id = list[i]->object.len > 0 ? list[i]->object : list[i]->partition;
        group->items[i].until_unix_s = list[i]->until_unix_s;
        group->pointers[i] = &group->items[i];
    }
}

/* Restore up to BATCH_MAX items of @group from @first on, or purge them if @discard is set. @list
 * begins with these items. *ret_done is the number of items that fitted into the change. If the
 * partition has the first key already, that is 0. */
static int send_batch(struct trash_asking *asking, struct group *group, size_t first,
                      Quadhsm__KeptInfo **list, bool discard, const char *rename, size_t *ret_done)
{
    Quadhsm__Response *answer = NULL;
    Quadhsm__KeptRestore restore = {.items = group->pointers + first,
                                    .n_items = number_min(group->count - first, BATCH_MAX),
                                    .listed = group->pointers,
                                    .n_listed = group->is_listed ? group->count : 0,
                                    .discard = discard,
                                    .rename = wire_borrow(rename)};
    struct cli_request request = CLI_OP(kept_restore, &restore);
    enum qh_err err;
    int status;

    request.token = asking->token;
    err = cli_try(asking->cli, request, CLI_RESULT(KEPT), &answer);
    if (err == QH_EEXIST && error_has_reason(DETAIL_REASON_KEY_PRESENT)) {
        *ret_done = 0;
        return EXIT_DONE;
    }
    if (err == QH_EAPPROVAL && restore.n_items == BATCH_MAX && !group->is_listed &&
        !options_flag(&asking->cli->options, "all")) {
        cli_notice(asking->cli, "this approval covers the whole trash of the partition: to avoid "
                                "that, give single objects from `quadhsm trash list`");
    }
    /* An older node advises to purge one item, but the argument may stand for more. */
    if (err == QH_EEXIST && error_has_reason(DETAIL_REASON_OBJECT_PRESENT)) {
        return output_fail(&asking->cli->output, err,
                           "the partition has one of these objects already: undelete the others by "
                           "their objects from `quadhsm trash list`",
                           "restoring it");
    }
    status = err == QH_OK ? keep(asking, answer)
                          : cli_fail(asking->cli, (int)err, "%s",
                                     discard ? "removing it for good" : "restoring it");
    if (status != EXIT_DONE) {
        return status;
    }
    if (answer->kept->n_kept == 0 || answer->kept->n_kept > restore.n_items) {
        return cli_malformed(asking->cli, "restoring it");
    }
    for (size_t i = 0; i < answer->kept->n_kept; i++) {
        const Quadhsm__KeptInfo *now = answer->kept->kept[i];

        if (now->usable != QUADHSM__USABLE__USABLE_UNKNOWN || now->version > 0) {
            answer->kept->kept[i]->until_unix_s = list[i]->until_unix_s;
            list[i] = answer->kept->kept[i];
        }
    }
    *ret_done = answer->kept->n_kept;
    return EXIT_DONE;
}

/* Must the requests list their objects? With --all, the whole trash is meant. */
static int ask_if_listed(struct cli *cli, size_t count, bool *ret_listed)
{
    ANSWER_SCOPED Quadhsm__Response *state = NULL;
    bool is_needed = count >= BATCH_MAX && !options_flag(&cli->options, "all");
    int status = is_needed ? cluster_state_get(cli, "the nodes' versions", &state) : EXIT_DONE;

    *ret_listed =
        state != NULL && state->cluster->format >= formats_version(FEATURE_EXACT_APPROVALS);
    return status;
}

int trash_send_restore(struct trash_asking *asking, Quadhsm__KeptInfo **list, size_t count,
                       bool discard, const char *rename)
{
    struct group group = {.count = 0};
    char text[PROGRESS_TEXT_ROOM];
    bool lists;
    int status = ask_if_listed(asking->cli, count, &lists);
    struct progress *progress = progress_begin(&asking->cli->output, true, "changing the keys");

    for (size_t at = 0, begin = 0, done = 0; status == EXIT_DONE && at < count; at += done) {
        /* A small rest has no list, like the repeated command that finds only this rest. */
        if (!group.is_listed || at == begin + group.count) {
            begin = at;
            fill_group(&group, list + at, number_min(count - at, KEPT_LISTED_MAX));
            group.is_listed = lists && group.count >= BATCH_MAX;
        }
        status = send_batch(asking, &group, at - begin, list + at, discard, rename, &done);
        if (status == EXIT_DONE && done == 0) {
            list[at]->until_unix_s = 0;
            done = 1;
        }
        (void)snprintf(text, sizeof text, "%zu of %zu objects", at + done, count);
        progress_set(progress, text);
    }
    progress_end(progress);
    return status;
}

int trash_compare_ids(const Quadhsm__KeptInfo *a, const Quadhsm__KeptInfo *b)
{
    return bytes_compare(wire_span(a->id), wire_span(b->id));
}

/* Partitions have a name, and keys have a label. */
static int compare_rows(const void *left, const void *right)
{
    const Quadhsm__KeptInfo *a = *(Quadhsm__KeptInfo *const *)left;
    const Quadhsm__KeptInfo *b = *(Quadhsm__KeptInfo *const *)right;
    int order = strcmp(a->name, b->name);

    order = order != 0 ? order : strcmp(a->label, b->label);
    order = order != 0 ? order : trash_compare_ids(a, b);
    if (order == 0 && a->until_unix_s != b->until_unix_s) {
        return a->until_unix_s < b->until_unix_s ? -1 : 1;
    }
    return order != 0 ? order
                      : (a->object_class < b->object_class) - (a->object_class > b->object_class);
}

int trash_list(struct trash_asking *asking, const struct column *columns,
               json_t *(*row)(const Quadhsm__KeptInfo *info), const char *none)
{
    const struct output *output = &asking->cli->output;
    int status = trash_ask_all(asking);

    if (status == EXIT_DONE && asking->count == 0) {
        trash_explain_if_off(asking->cli);
        status = output_result(output, json_array(), "%s", none);
    } else if (status == EXIT_DONE) {
        qsort(asking->found, asking->count, sizeof asking->found[0], compare_rows);
        output_rows(output, columns, CLI_JSON_LIST(asking->found, asking->count, row));
    }
    return status;
}

void trash_cell_until(struct table *table, const json_t *unix_s)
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
        {"until", "until_unix_s", STYLE_PLAIN, trash_cell_until},
        {"id", "id", STYLE_DIM, NULL},
        {.head = NULL},
    };
    SCOPED(trash_close_asking) struct trash_asking asking = {.cli = cli};

    return trash_list(&asking, columns, partition_json,
                      "none: `quadhsm trash keep` says how long deleted ones are kept");
}

static const char *explain_not_deleted(struct cli *cli, const char *name)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__PartitionList list = {.name = wire_borrow(name)};

    return cli_try(cli, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS), &answer) == QH_OK &&
                   answer->partitions->n_partitions == 1
               ? "a partition of this name exists, so it may be restored already, or on its way: "
                 "see `quadhsm partition list`"
               : "\n`quadhsm trash list-partitions` names those that can be restored";
}

/* Log in, and find the deleted partition whose name or id is the argument. */
static int choose_partition(struct trash_asking *asking, Quadhsm__KeptInfo **ret_info)
{
    const char *name = options_argument(&asking->cli->options, 0);
    Quadhsm__KeptInfo *chosen = NULL;
    unsigned count = 0;
    int status = cli_login_so(asking->cli);

    if (status == EXIT_DONE) {
        status = trash_ask_all(asking);
    }
    for (size_t i = 0; status == EXIT_DONE && i < asking->count; i++) {
        if (strcmp(asking->found[i]->name, name) == 0 ||
            cli_is_hex_of(name, asking->found[i]->partition)) {
            chosen = asking->found[i];
            count++;
        }
    }
    if (status == EXIT_DONE && count != 1) {
        status = output_fail(&asking->cli->output, count == 0 ? QH_ENOTFOUND : QH_EINVAL,
                             count == 0 ? explain_not_deleted(asking->cli, name)
                                        : "several partitions have this name: give an id from "
                                          "`quadhsm trash list-partitions`",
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
                           "trash list-partitions` and `quadhsm partition list`",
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
    SCOPED(trash_close_asking) struct trash_asking asking = {.cli = cli};
    int status = choose_partition(&asking, &info);

    if (status == EXIT_DONE) {
        status = trash_send_restore(&asking, &info, 1, false, rename);
    }
    if (status == EXIT_DONE) {
        status = say_undeleted(cli, rename != NULL ? rename : info->name, info);
    }
    return status;
}

int trash_run_purge(struct cli *cli)
{
    Quadhsm__KeptInfo *info = NULL;
    SCOPED(trash_close_asking) struct trash_asking asking = {.cli = cli};
    int status = choose_partition(&asking, &info);

    if (status == EXIT_DONE) {
        unreached_warn(cli);
        status =
            cli_confirm(cli, "remove deleted partition %s with all its keys, for ever", info->name);
    }
    if (status == EXIT_DONE) {
        status = trash_send_restore(&asking, &info, 1, true, NULL);
    }
    if (status == EXIT_DONE) {
        status =
            output_result(&cli->output, json_pack("{s:o}", "purged", cli_json_text(info->name)),
                          "partition %s is gone for good", info->name);
        trash_say_deleted(cli, 0, NULL);
    }
    return status;
}
