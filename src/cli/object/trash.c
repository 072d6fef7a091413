/* Lists, restores and purges deleted partitions and keys. */
#include "cli/object/trash.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "base/duration.h"
#include "cli/term/progress.h"
#include "wire/frame.h"

#define POLL_MS 200u
#define BATCH_MAX 20u      /* keys in one change */
#define PATIENCE_MS 15000u /* how long to wait without any progress */

/* ---- periods and times ---- */

void trash_time_text(uint64_t unix_s, char ret_text[TRASH_TIME_ROOM])
{
    time_t seconds = (time_t)unix_s;
    struct tm parts = {0};

    (void)gmtime_r(&seconds, &parts);
    if (strftime(ret_text, TRASH_TIME_ROOM, "%Y-%m-%d %H:%M UTC", &parts) == 0) {
        ret_text[0] = '\0';
    }
}

uint32_t trash_period(struct cli *cli)
{
    Quadhsm__Response *response = NULL;
    Quadhsm__Request request;
    Quadhsm__KeptList list;
    uint32_t period_s = 0;

    quadhsm__request__init(&request);
    quadhsm__kept_list__init(&list);
    request.op_case = QUADHSM__REQUEST__OP_KEPT_LIST;
    request.kept_list = &list;
    if (cli->handle != NULL && client_call(cli->handle, &request, &response) == QH_OK) {
        if (response->result_case == QUADHSM__RESPONSE__RESULT_KEPT) {
            period_s = response->kept->keep_s;
        }
        wire_message_free(&response->base);
    }
    return period_s;
}

void trash_say_deleted(const struct cli *cli, uint32_t period_s, const char *command)
{
    char until[TRASH_TIME_ROOM];

    if (period_s > 0) {
        trash_time_text(clock_unix_ms() / 1000 + period_s, until);
        output_say(&cli->output, "until %s `%s` brings it back", until, command);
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

static int call(struct asking *asking, Quadhsm__Request *request, const char *what,
                Quadhsm__Response **ret_response)
{
    enum qh_err err;

    if (asking->token == NULL) {
        return cli_call(asking->cli, request, what, ret_response);
    }
    err = token_call(asking->token, request, ret_response);
    return err == QH_OK ? EXIT_DONE : cli_fail(asking->cli, (int)err, "%s", what);
}

/* Append the response's items to the list. */
static int take_page(struct asking *asking, Quadhsm__Response *response)
{
    struct output *output = &asking->cli->output;
    Quadhsm__Response **responses;
    Quadhsm__KeptInfo **found;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_KEPT) {
        wire_message_free(&response->base);
        return output_fail(output, QH_EMALFORMED, "use the same version of quadhsm as the nodes",
                           "asking what was deleted");
    }
    responses = reallocarray(asking->responses, asking->response_count + 1, sizeof *responses);
    asking->responses = responses != NULL ? responses : asking->responses;
    found = reallocarray(asking->found, asking->count + response->kept->n_kept + 1, sizeof *found);
    asking->found = found != NULL ? found : asking->found;
    if (responses == NULL || found == NULL) {
        wire_message_free(&response->base);
        return output_fail(output, QH_ENOMEM, NULL, "asking what was deleted");
    }
    asking->responses[asking->response_count++] = response;
    for (size_t i = 0; i < response->kept->n_kept; i++) {
        asking->found[asking->count++] = response->kept->kept[i];
    }
    return EXIT_DONE;
}

static int ask_all(struct asking *asking)
{
    ProtobufCBinaryData after = {0, NULL};
    int status;

    do {
        Quadhsm__Response *response = NULL;
        Quadhsm__Request request;
        Quadhsm__KeptList list;

        quadhsm__request__init(&request);
        quadhsm__kept_list__init(&list);
        list.after = after;
        request.op_case = QUADHSM__REQUEST__OP_KEPT_LIST;
        request.kept_list = &list;
        status = call(asking, &request, "asking what was deleted", &response);
        if (status == EXIT_DONE) {
            status = take_page(asking, response);
        }
        if (status == EXIT_DONE) {
            after = response->kept->next;
        }
    } while (status == EXIT_DONE && after.len > 0);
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
    Quadhsm__Response *response = NULL;
    Quadhsm__KeptRestore restore;
    Quadhsm__Request request;
    int status;

    quadhsm__request__init(&request);
    quadhsm__kept_restore__init(&restore);
    for (size_t i = 0; i < count && i < BATCH_MAX; i++) {
        quadhsm__kept_item__init(&items[i]);
        items[i].id = list[i]->object.len > 0 ? list[i]->object : list[i]->partition;
        items[i].until_unix_s = list[i]->until_unix_s;
        pointers[i] = &items[i];
        restore.n_items++;
    }
    restore.items = pointers;
    restore.discard = discard;
    restore.rename = (char *)(uintptr_t)(rename != NULL ? rename : "");
    request.op_case = QUADHSM__REQUEST__OP_KEPT_RESTORE;
    request.kept_restore = &restore;
    status = call(asking, &request, discard ? "removing it for good" : "restoring it", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    *ret_done =
        response->result_case == QUADHSM__RESPONSE__RESULT_KEPT ? response->kept->n_kept : 0;
    wire_message_free(&response->base);
    return *ret_done > 0
               ? EXIT_DONE
               : output_fail(&asking->cli->output, QH_EMALFORMED,
                             "use the same version of quadhsm as the nodes", "restoring it");
}

static int send_restore(struct asking *asking, Quadhsm__KeptInfo *const *list, size_t count,
                        bool discard, const char *rename)
{
    struct progress *progress = progress_begin(&asking->cli->output, true, "changing the keys");
    char text[PROGRESS_TEXT_ROOM];
    int status = EXIT_DONE;

    for (size_t at = 0, done = 0; status == EXIT_DONE && at < count; at += done) {
        status = send_batch(asking, list + at, count - at, discard, rename, &done);
        (void)snprintf(text, sizeof text, "%zu of %zu keys and other objects", at + done, count);
        progress_set(progress, text);
    }
    progress_end(progress);
    return status;
}

static bool is_hex_of(const char *text, ProtobufCBinaryData id)
{
    char hex[2 * 64 + 1];

    if (id.len == 0 || id.len > 64) {
        return false;
    }
    cli_hex(id.data, id.len, hex, sizeof hex);
    return strcasecmp(text, hex) == 0;
}

/* ---- partitions ---- */

static json_t *partition_json(const Quadhsm__KeptInfo *info)
{
    char id[2 * PARTITION_ID_SIZE + 1] = "";

    if (info->partition.len == PARTITION_ID_SIZE) {
        cli_hex(info->partition.data, info->partition.len, id, sizeof id);
    }
    return json_pack("{s:o, s:s, s:I, s:I}", "partition", cli_json_text(info->name), "id", id,
                     "objects", (json_int_t)info->object_count, "until_unix_s",
                     (json_int_t)info->until_unix_s);
}

static void print_partitions(const struct asking *asking)
{
    static const char *const heads[] = {"partition", ">objects", "until", "id", NULL};
    const struct output *output = &asking->cli->output;
    struct table table;

    table_init(&table, heads);
    for (size_t i = 0; i < asking->count; i++) {
        const Quadhsm__KeptInfo *info = asking->found[i];
        char until[TRASH_TIME_ROOM], id[2 * PARTITION_ID_SIZE + 1] = "";

        trash_time_text(info->until_unix_s, until);
        if (info->partition.len == PARTITION_ID_SIZE) {
            cli_hex(info->partition.data, info->partition.len, id, sizeof id);
        }
        table_cell(&table, STYLE_BOLD, "%s", info->name);
        table_cell(&table, STYLE_PLAIN, "%" PRIu64, info->object_count);
        table_cell(&table, STYLE_PLAIN, "%s", until);
        table_cell(&table, STYLE_DIM, "%s", id);
    }
    table_print(&table, output, 0, true);
}

static int run_partitions(struct cli *cli)
{
    struct asking asking = {.cli = cli};
    int status = ask_all(&asking);

    if (status == EXIT_DONE && cli->output.json) {
        json_t *list = json_array();

        for (size_t i = 0; i < asking.count; i++) {
            (void)json_array_append_new(list, partition_json(asking.found[i]));
        }
        output_json(&cli->output, list);
    } else if (status == EXIT_DONE && asking.count == 0) {
        output_say(&cli->output, "none: `quadhsm backup keep` says how long deleted ones are kept");
    } else if (status == EXIT_DONE) {
        print_partitions(&asking);
    }
    close_asking(&asking);
    return status;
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
            is_hex_of(name, asking->found[i]->partition)) {
            chosen = asking->found[i];
            count++;
        }
    }
    if (status == EXIT_DONE && count != 1) {
        status = output_fail(
            &asking->cli->output, count == 0 ? QH_ENOTFOUND : QH_EINVAL,
            count == 0
                ? "`quadhsm partition deleted` names those that can be "
                  "restored"
                : "several partitions have this name: give an id from `quadhsm partition deleted`",
            "deleted partition %s", name);
    }
    *ret_info = chosen;
    return status;
}

/* Count the partition's objects that applications can use at the node that answers. */
static uint64_t count_usable(struct cli *cli, const char *name)
{
    Quadhsm__Response *response = NULL;
    Quadhsm__PartitionList list;
    Quadhsm__Request request;
    uint64_t count = 0;

    quadhsm__request__init(&request);
    quadhsm__partition_list__init(&list);
    list.name = (char *)(uintptr_t)name;
    request.op_case = QUADHSM__REQUEST__OP_PARTITION_LIST;
    request.partition_list = &list;
    if (client_call(cli->handle, &request, &response) == QH_OK) {
        if (response->result_case == QUADHSM__RESPONSE__RESULT_PARTITIONS &&
            response->partitions->n_partitions == 1) {
            count = response->partitions->partitions[0]->object_count;
        }
        wire_message_free(&response->base);
    }
    return count;
}

uint64_t trash_wait(struct cli *cli, const char *name, uint64_t wanted)
{
    const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
    struct progress *progress = progress_begin(&cli->output, true, "restoring the keys");
    uint64_t last_ms = clock_monotonic_ms();
    uint64_t count = count_usable(cli, name);
    char text[PROGRESS_TEXT_ROOM];

    while (count < wanted && clock_monotonic_ms() - last_ms < PATIENCE_MS) {
        uint64_t now;

        (void)nanosleep(&pause, NULL);
        now = count_usable(cli, name);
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

static int say_undeleted(struct cli *cli, const char *name, const Quadhsm__KeptInfo *info)
{
    uint64_t count = trash_wait(cli, name, info->object_count);

    if (cli->output.json) {
        output_json(&cli->output,
                    json_pack("{s:o, s:I, s:I}", "restored", cli_json_text(name), "objects",
                              (json_int_t)info->object_count, "usable", (json_int_t)count));
    } else {
        output_say(&cli->output,
                   "partition %s is restored with its PINs and %" PRIu64 " keys and other objects",
                   name, info->object_count);
        if (count < info->object_count) {
            output_say(&cli->output,
                       "%" PRIu64
                       " of them can be used so far: `quadhsm partition list` shows the progress",
                       count);
        }
    }
    return EXIT_DONE;
}

static int run_undelete(struct cli *cli)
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

static int run_purge(struct cli *cli)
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
    if (status == EXIT_DONE && cli->output.json) {
        output_json(&cli->output, json_pack("{s:o}", "purged", cli_json_text(info->name)));
    } else if (status == EXIT_DONE) {
        output_say(&cli->output, "partition %s is gone for good", info->name);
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
    char id[2 * 64 + 1] = "", object[2 * OBJECT_ID_SIZE + 1] = "";

    if (info->id.len <= 64) {
        cli_hex(info->id.data, info->id.len, id, sizeof id);
    }
    if (info->object.len == OBJECT_ID_SIZE) {
        cli_hex(info->object.data, info->object.len, object, sizeof object);
    }
    return json_pack("{s:o, s:s, s:s, s:s, s:I}", "label", cli_json_text(info->label), "id", id,
                     "object", object, "type", class_name(info->object_class), "until_unix_s",
                     (json_int_t)info->until_unix_s);
}

static void print_keys(const struct asking *asking)
{
    static const char *const heads[] = {"label", "type", "until", "id", "object", NULL};
    struct table table;

    table_init(&table, heads);
    for (size_t i = 0; i < asking->count; i++) {
        json_t *key = key_json(asking->found[i]);
        char until[TRASH_TIME_ROOM];

        trash_time_text(asking->found[i]->until_unix_s, until);
        table_cell(&table, STYLE_BOLD, "%s", asking->found[i]->label);
        table_cell(&table, STYLE_PLAIN, "%s", class_name(asking->found[i]->object_class));
        table_cell(&table, STYLE_PLAIN, "%s", until);
        table_cell(&table, STYLE_PLAIN, "%s", json_string_value(json_object_get(key, "id")));
        table_cell(&table, STYLE_DIM, "%s", json_string_value(json_object_get(key, "object")));
        json_decref(key);
    }
    table_print(&table, &asking->cli->output, 0, true);
}

static void print_key_list(const struct asking *asking, size_t count)
{
    json_t *list = json_array();

    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(list, key_json(asking->found[i]));
    }
    output_json(&asking->cli->output, list);
}

static int run_keys(struct cli *cli)
{
    struct asking asking = {.cli = cli};
    int status = cli_open_logged_in(cli, QUADHSM_PO, &asking.token);

    if (status == EXIT_DONE) {
        status = ask_all(&asking);
    }
    if (status == EXIT_DONE && cli->output.json) {
        print_key_list(&asking, asking.count);
    } else if (status == EXIT_DONE && asking.count == 0) {
        output_say(&cli->output,
                   "none: `quadhsm backup keep` says how long destroyed ones are kept");
    } else if (status == EXIT_DONE) {
        print_keys(&asking);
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

/* An object that was restored from a backup and destroyed again is kept twice. Of the first @count
 * objects, keep the copy of each that expires last. Returns the new count. */
static size_t drop_copies(struct asking *asking, size_t count)
{
    size_t kept = 0;

    if (count > 1) {
        qsort(asking->found, count, sizeof asking->found[0], compare_copies);
    }
    for (size_t i = 0; i < count; i++) {
        Quadhsm__KeptInfo *info = asking->found[i];

        if (kept == 0 || compare_objects(asking->found[kept - 1], info) != 0) {
            asking->found[i] = asking->found[kept];
            asking->found[kept++] = info;
        }
    }
    return kept;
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
        if (bytes_compare((struct bytes){other->id.data, other->id.len},
                          (struct bytes){info->id.data, info->id.len}) != 0 ||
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
    for (size_t i = 0; i < asking->count; i++) {
        Quadhsm__KeptInfo *info = asking->found[i];

        if (strcmp(info->label, name) == 0 || is_hex_of(name, info->id) ||
            is_hex_of(name, info->object)) {
            several = several || !fits_key(asking, count, info);
            asking->found[i] = asking->found[count];
            asking->found[count++] = info;
        }
    }
    if (count == 0 || name[0] == '\0') {
        return output_fail(&asking->cli->output, QH_ENOTFOUND,
                           "`quadhsm key deleted` names those that can be restored",
                           "destroyed key %s", name);
    }
    if (several) {
        return output_fail(
            &asking->cli->output, QH_EINVAL,
            "this name matches several keys: give an id or object from `quadhsm key deleted`",
            "destroyed key %s", name);
    }
    *ret_count =
        whole && !is_hex_of(name, asking->found[0]->object) ? add_companions(asking, count) : count;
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
        status = output_fail(
            &cli->output, QH_ELIMIT,
            "this name matches too many objects: give an object from `quadhsm key deleted`",
            "destroyed key %s", options_argument(&cli->options, 0));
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

static void say_changed(const struct asking *asking, size_t count, bool discard)
{
    const struct output *output = &asking->cli->output;
    const char *what = discard ? "gone for good" : "restored";

    if (output->json) {
        print_key_list(asking, count);
    } else if (options_flag(&asking->cli->options, "all")) {
        output_say(output, "%zu keys and other objects are %s", count, what);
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

static int run_key_undelete(struct cli *cli)
{
    return change_keys(cli, false);
}

static int run_key_purge(struct cli *cli)
{
    return change_keys(cli, true);
}

/* ---- the tables ---- */

static const struct option_spec undelete_options[] = {
    OPT_TEXT("name", "NEW", "a new name, if another partition has taken the old one"),
    OPT_END,
};
static const struct option_spec yes_options[] = {
    OPT_YES,
    OPT_END,
};
#define ALL_OPTION OPT_FLAG("all", "all keys that can be restored")
static const struct option_spec all_options[] = {
    ALL_OPTION,
    OPT_END,
};
static const struct option_spec purge_options[] = {
    ALL_OPTION,
    OPT_YES,
    OPT_END,
};
static const struct option_spec po_options[] = {
    OPT_PARTITION,
    OPT_TEXT("pin-file", "FILE", "the PIN of the partition's po (-: standard input)"),
    CLI_USER_OPTIONS,
    OPT_CONFIG,
    OPT_END,
};

const struct command partition_restore_commands[] = {
    {"partition", "deleted", "", 0, 0, "List the deleted partitions that can be restored.",
     "`quadhsm backup keep` sets how long they are kept.", "quadhsm partition deleted", NULL,
     cli_client_options, run_partitions},
    {"partition", "undelete", "NAME|ID", 1, 1, "Restore a deleted partition.",
     "Restores the partition with its keys, PINs and clients, within the period of\n"
     "`quadhsm backup keep`. Returns when its keys can be used.",
     "quadhsm partition undelete payments", undelete_options, cli_so_options, run_undelete},
    {"partition", "purge", "NAME|ID", 1, 1, "Permanently remove a deleted partition now.",
     "Asks first, unless --yes is given.", "quadhsm partition purge payments", yes_options,
     cli_so_options, run_purge},
    {.run = NULL},
};

const struct command key_restore_commands[] = {
    {"key", "deleted", "", 0, 0, "List a partition's destroyed keys that can be restored.",
     "`quadhsm backup keep` sets how long they are kept. Asks for the PIN of po.",
     "quadhsm key deleted --partition payments", NULL, po_options, run_keys},
    {"key", "undelete", "[LABEL|ID]", 0, 1, "Restore a destroyed key, both halves of it.",
     "With --all, restores every destroyed key of the partition, for example after C_InitToken.\n"
     "Asks for the PIN of po.",
     "quadhsm key undelete signing --partition payments", all_options, po_options,
     run_key_undelete},
    {"key", "purge", "[LABEL|ID]", 0, 1, "Permanently remove a destroyed key now.",
     "With --all, removes every destroyed key of the partition. Asks for the PIN of po, and for\n"
     "confirmation unless --yes is given.",
     "quadhsm key purge signing --partition payments", purge_options, po_options, run_key_purge},
    {.run = NULL},
};
