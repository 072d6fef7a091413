/* Sorts and prints the report of `quadhsm cluster exposure`. There may be a million keys, so they
 * are printed in parts. */
#include "cli/cluster/exposure_report.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/cryptoki.h"
#include "base/key_name.h"
#include "base/text.h"
#include "cli/core/cli.h"
#include "cli/status/faults.h"
#include "cli/status/fill.h"
#include "cli/term/scoped.h"
#include "wire/frame.h"

#define PART_ROWS 4096u

/* ---- collecting ---- */

static const char *login_kind(const Quadhsm__ExposedLogin *login)
{
    bool is_pin = login->user[0] == '\0' && login->partition[0] != '\0';

    switch ((int)login->kind) {
    case QUADHSM__EXPOSED_KIND__EXPOSED_PIN:
        return is_pin ? "pin" : "password";
    case QUADHSM__EXPOSED_KIND__EXPOSED_PREVIOUS_PIN:
        return is_pin ? "previous-pin" : "previous-password";
    case QUADHSM__EXPOSED_KIND__EXPOSED_TOKEN:
        return "token";
    case QUADHSM__EXPOSED_KIND__EXPOSED_ACCESS_KEY:
        return "access-key";
    default:
        return "unknown";
    }
}

static json_t *login_json(const Quadhsm__ExposedLogin *login)
{
    return json_pack("{s:o, s:s, s:o, s:s, s:o, s:o}", "partition",
                     cli_json_maybe_text(login->partition), "role", cli_role_word((int)login->role),
                     "user", cli_json_maybe_text(login->user), "kind", login_kind(login), "id",
                     cli_json_maybe_text(login->credential), "ends_unix_s",
                     cli_json_nonzero(login->ends_unix_s));
}

QH_RESULT exposure_report_add(struct exposure_report *report, Quadhsm__Response *answer)
{
    const Quadhsm__ExposurePage *page = answer->exposure;

    if (!ARRAY_GROW(report->answers, report->answer_count)) {
        wire_message_free(&answer->base);
        return QH_ENOMEM;
    }
    report->answers[report->answer_count++] = answer;
    if (report->answer_count == 1) {
        report->master_key = fill_master_key(page->master_key);
        report->pins = json_array();
        report->credentials = json_array();
        report->deleted_partitions = json_array();
    }
    for (size_t i = 0; i < page->n_logins; i++) {
        json_t *list = page->logins[i]->credential[0] != '\0' ? report->credentials : report->pins;

        if (json_array_append_new(list, login_json(page->logins[i])) != 0) {
            return QH_ENOMEM;
        }
    }
    for (size_t i = 0; i < page->n_deleted_partitions; i++) {
        json_t *row = json_pack("{s:o}", "partition", cli_json_text(page->deleted_partitions[i]));

        if (json_array_append_new(report->deleted_partitions, row) != 0) {
            return QH_ENOMEM;
        }
    }
    for (size_t i = 0; i < page->n_objects; i++) {
        if (!ARRAY_GROW(report->objects, report->object_count)) {
            return QH_ENOMEM;
        }
        report->objects[report->object_count++] = page->objects[i];
    }
    return QH_OK;
}

void exposure_report_close(struct exposure_report *report)
{
    for (size_t i = 0; i < report->answer_count; i++) {
        wire_message_free(&report->answers[i]->base);
    }
    free(report->answers);
    free(report->objects);
    json_decref(report->pins);
    json_decref(report->credentials);
    json_decref(report->deleted_partitions);
}

/* ---- the rows of each section ---- */

static int compare_names(const Quadhsm__ExposedObject *a, const Quadhsm__ExposedObject *b)
{
    int order = strcmp(a->partition, b->partition);

    if (a->destroyed != b->destroyed) {
        return a->destroyed - b->destroyed;
    }
    return order != 0 ? order : strcmp(a->name, b->name);
}

/* The exposed parts of a version come first, so its first part tells whether it is safe. */
static int compare_objects(const void *left, const void *right)
{
    const Quadhsm__ExposedObject *a = *(Quadhsm__ExposedObject *const *)left;
    const Quadhsm__ExposedObject *b = *(Quadhsm__ExposedObject *const *)right;
    int order = compare_names(a, b);

    if (order != 0) {
        return order;
    }
    if (a->version != b->version) {
        return a->version < b->version ? -1 : 1;
    }
    if (a->safe != b->safe) {
        return a->safe - b->safe;
    }
    order = bytes_compare(wire_span(a->label), wire_span(b->label));
    return order != 0 ? order : bytes_compare(wire_span(a->id), wire_span(b->id));
}

static const char *object_kind(const Quadhsm__ExposedObject *object)
{
    if (object->object_class == CKO_SECRET_KEY) {
        return object->part == KEY_NAME_HMAC ? "hmac" : "secret";
    }
    return object->object_class == CKO_PRIVATE_KEY ? "private" : "data";
}

static json_t *object_json(const Quadhsm__ExposedObject *object)
{
    char label[TABLE_CELL_ROOM];

    output_safe((const char *)object->label.data, object->label.len, label, sizeof label);
    return json_pack("{s:o, s:o, s:o, s:s, s:s?, s:b, s:o, s:o}", "partition",
                     cli_json_text(object->partition), "object",
                     cli_json_hex(object->id.data, object->id.len), "label", cli_json_text(label),
                     "kind", object_kind(object), "state",
                     object->object_class != CKO_DATA ? key_name_state(object->state) : NULL,
                     "disabled", (int)object->disabled, "name", cli_json_maybe_text(object->name),
                     "version", cli_json_nonzero(object->version));
}

static json_t *next_object(const struct exposure_report *report, bool destroyed, size_t *at)
{
    while (*at < report->object_count) {
        const Quadhsm__ExposedObject *object = report->objects[(*at)++];

        if (!object->safe && (object->destroyed != 0) == destroyed) {
            return object_json(object);
        }
    }
    return NULL;
}

static json_t *next_key(const struct exposure_report *report, size_t *at)
{
    return next_object(report, false, at);
}

static json_t *next_destroyed(const struct exposure_report *report, size_t *at)
{
    return next_object(report, true, at);
}

static json_t *next_name(const struct exposure_report *report, size_t *at)
{
    while (*at < report->object_count && !report->objects[*at]->destroyed) {
        const Quadhsm__ExposedObject *first = report->objects[*at];
        JSON_SCOPED json_t *exposed = json_array();
        JSON_SCOPED json_t *safe = json_array();
        uint32_t version = 0; /* that of the keys without a name */

        while (*at < report->object_count && compare_names(first, report->objects[*at]) == 0) {
            const Quadhsm__ExposedObject *part = report->objects[(*at)++];

            if (part->version != version) {
                version = part->version;
                (void)json_array_append_new(part->safe ? safe : exposed, json_integer(version));
            }
        }
        if (json_array_size(exposed) > 0) {
            return json_pack("{s:o, s:o, s:O, s:O}", "partition", cli_json_text(first->partition),
                             "name", cli_json_text(first->name), "exposed_versions", exposed,
                             "safe_versions", safe);
        }
    }
    return NULL;
}

static json_t *next_pin(const struct exposure_report *report, size_t *at)
{
    return json_incref(json_array_get(report->pins, (*at)++));
}

static json_t *next_credential(const struct exposure_report *report, size_t *at)
{
    return json_incref(json_array_get(report->credentials, (*at)++));
}

static json_t *next_deleted(const struct exposure_report *report, size_t *at)
{
    return json_incref(json_array_get(report->deleted_partitions, (*at)++));
}

/* ---- the sections ---- */

static void cell_end(struct table *table, const json_t *value)
{
    char time[OUTPUT_TIME_ROOM] = "-";

    if (json_is_integer(value)) {
        (void)output_time((uint64_t)json_integer_value(value), TIME_MINUTE, time);
    }
    table_cell(table, STYLE_PLAIN, "%s", time);
}

static void cell_state(struct table *table, const json_t *row)
{
    const char *state = cli_json_field_text(row, "state");

    table_cell(table, STYLE_PLAIN, "%s%s", state[0] != '\0' ? state : "-",
               json_is_true(json_object_get(row, "disabled")) ? ",disabled" : "");
}

/* "1-3,5" */
static void cell_versions(struct table *table, const json_t *versions)
{
    char room[TABLE_CELL_ROOM];
    struct text text = text_begin(room, sizeof room, "...");

    for (size_t i = 0; i < json_array_size(versions);) {
        long long first = json_integer_value(json_array_get(versions, i)), last = first;

        text_add(&text, "%s%lld", i > 0 ? "," : "", first);
        while (json_integer_value(json_array_get(versions, ++i)) == last + 1) {
            last++;
        }
        if (last > first) {
            text_add(&text, "-%lld", last);
        }
    }
    table_cell(table, STYLE_PLAIN, "%s", json_array_size(versions) > 0 ? room : "none");
}

static const struct column credential_columns[] = {
    {"partition", "partition", STYLE_PLAIN, NULL},
    {"role", "role", STYLE_PLAIN, NULL},
    {"user", "user", STYLE_BOLD, NULL},
    {"kind", "kind", STYLE_PLAIN, NULL},
    {"id", "id", STYLE_PLAIN, NULL},
    {"ends", "ends_unix_s", STYLE_PLAIN, cell_end},
    {.head = NULL},
};
static const struct column pin_columns[] = {
    {"partition", "partition", STYLE_PLAIN, NULL},
    {"role", "role", STYLE_PLAIN, NULL},
    {"user", "user", STYLE_BOLD, NULL},
    {"kind", "kind", STYLE_PLAIN, NULL},
    {"ends", "ends_unix_s", STYLE_PLAIN, cell_end},
    {.head = NULL},
};
static const struct column object_columns[] = {
    {"partition", "partition", STYLE_PLAIN, NULL}, {"object", "object", STYLE_PLAIN, NULL},
    {"label", "label", STYLE_BOLD, NULL},          {"kind", "kind", STYLE_PLAIN, NULL},
    {"state", NULL, STYLE_PLAIN, cell_state},      {"name", "name", STYLE_PLAIN, NULL},
    {">version", "version", STYLE_PLAIN, NULL},    {.head = NULL},
};
static const struct column name_columns[] = {
    {"partition", "partition", STYLE_PLAIN, NULL},
    {"name", "name", STYLE_BOLD, NULL},
    {"exposed versions", "exposed_versions", STYLE_PLAIN, cell_versions},
    {"safe versions", "safe_versions", STYLE_PLAIN, cell_versions},
    {.head = NULL},
};
static const struct column partition_columns[] = {{"partition", "partition", STYLE_PLAIN, NULL},
                                                  {.head = NULL}};

static const struct section {
    const char *field; /* in JSON */
    /* Make the row at *at, which is 0 at first, and move on. Returns NULL at the end. */
    json_t *(*next)(const struct exposure_report *report, size_t *at);
    const struct column *columns;
    const char *advice;
} sections[] = {
    {"credentials", next_credential, credential_columns,
     "Credentials: the thief has the access keys, and may have seen the tokens. Replace each with\n"
     "`quadhsm credential add USER --role ROLE --replace ID`, or run\n"
     "`quadhsm credential remove ID`."},
    {"pins", next_pin, pin_columns,
     "PINs and passwords: the thief can guess them without a limit. Give the clients the new "
     "ca.crt,\n"
     "then run `quadhsm role passwd --role ROLE` or `quadhsm user passwd NAME --role ROLE`. A\n"
     "previous PIN ends with its overlap."},
    {"names", next_name, name_columns,
     "Names: run `quadhsm key rotate NAME` unless the newest version is safe. The next list also "
     "has\n"
     "the exposed versions."},
    {"keys", next_key, object_columns,
     "Keys and private data: the thief has their values. Make new keys, revoke the certificates "
     "of\n"
     "the old ones, and encrypt their data again. Then run `quadhsm key destroy OBJECT`, or keep a "
     "key\n"
     "for old data with `quadhsm key state OBJECT compromised`."},
    {"destroyed_keys", next_destroyed, object_columns,
     "Destroyed keys in the trash: see that nobody trusts them any more. They cause no warning."},
    {"deleted_partitions", next_deleted, partition_columns,
     "Deleted partitions: their exposed keys and PINs are listed only after an undelete."},
};
#define SECTIONS (sizeof sections / sizeof sections[0])

/* ---- printing ---- */

static void print_json(const struct exposure_report *report, const struct output *output)
{
    (void)fputs("{\n\"master_key\": ", output->out);
    output_json_part(output, faults_master_key_json(&report->master_key));
    for (const struct section *section = sections; section < sections + SECTIONS; section++) {
        const char *separator = "\n";
        size_t at = 0;

        (void)fprintf(output->out, ",\n\"%s\": [", section->field);
        for (json_t *row; (row = section->next(report, &at)) != NULL; separator = ",\n") {
            (void)fputs(separator, output->out);
            output_json_part(output, row);
        }
        (void)fputc(']', output->out);
    }
    (void)fputs("\n}\n", output->out);
}

static void print_section(const struct exposure_report *report, const struct section *section,
                          const struct output *output)
{
    size_t at = 0;
    json_t *row = section->next(report, &at);

    if (row != NULL) {
        (void)fprintf(output->out, "\n%s\n", section->advice);
    }
    while (row != NULL) {
        json_t *rows = json_array();

        for (unsigned i = 0; i < PART_ROWS && row != NULL; i++) {
            (void)json_array_append_new(rows, row);
            row = section->next(report, &at);
        }
        (void)fputc('\n', output->out);
        output_rows(output, section->columns, rows);
    }
}

static void print_text(const struct exposure_report *report, const struct output *output)
{
    const struct facts_master_key *key = &report->master_key;
    char text[FACTS_TEXT_ROOM];
    bool is_exposed;

    facts_master_key_age(key, text);
    output_say(output, "%s", text);
    is_exposed = facts_exposed(key, text);
    if (is_exposed) {
        output_say(output, "exposed by a theft%s: %s",
                   key->acknowledged ? ", and acknowledged" : "", text);
    } else {
        output_say(output, "no key, PIN or credential in use is marked as exposed");
    }
    for (size_t i = 0; i < SECTIONS; i++) {
        print_section(report, &sections[i], output);
    }
    if (key->grace_ends_unix_s != 0) {
        (void)fputs(
            "\nOnce all programs have restarted, run `quadhsm cluster exposure --end-grace`.\n",
            output->out);
    }
    if (is_exposed && !key->acknowledged) {
        (void)fputs(
            "\nTo keep the rest without a warning, run `quadhsm cluster exposure --acknowledge`.\n",
            output->out);
    }
}

void exposure_report_print(struct exposure_report *report, const struct output *output)
{
    cli_sort(report->objects, report->object_count, sizeof(Quadhsm__ExposedObject *),
             compare_objects);
    if (output->json) {
        print_json(report, output);
    } else {
        print_text(report, output);
    }
}
