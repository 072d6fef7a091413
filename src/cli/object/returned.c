/* Tells which restored keys work again, and which have another name. See returned.h. */
#include "cli/object/returned.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
#include "wire/frame.h"

static json_t *name_json(ProtobufCBinaryData name)
{
    char text[4 * KEY_NAME_SIZE_MAX + 5];

    output_safe((const char *)name.data, name.len, text, sizeof text);
    return json_string(text);
}

json_t *returned_describe(const Quadhsm__KeptInfo *info, json_t *json)
{
    if (info->key_name.len > 0) {
        (void)json_object_set_new(json, "name", name_json(info->key_name));
    }
    if (info->version > 0) {
        (void)json_object_set_new(json, "version", json_integer(info->version));
    }
    if (info->usable != QUADHSM__USABLE__USABLE_UNKNOWN) {
        (void)json_object_set_new(
            json, "usable",
            json_string(info->usable == QUADHSM__USABLE__USABLE_FULLY   ? "fully"
                        : info->usable == QUADHSM__USABLE__USABLE_OPENS ? "opens"
                                                                        : "no"));
    }
    if (info->missing_newest > 0) {
        (void)json_object_set_new(json, "missing_newest", json_integer(info->missing_newest));
    }
    if (info->former_name.len > 0) {
        (void)json_object_set_new(json, "former_name", name_json(info->former_name));
    }
    return json;
}

static void append(json_t **list, uint64_t *count, const Quadhsm__KeptInfo *info)
{
    if (*list == NULL) {
        *list = json_array();
    }
    if ((*count)++ < RETURNED_LISTED_MAX) {
        (void)json_array_append_new(
            *list, returned_describe(
                       info, json_pack("{s:o, s:o}", "label", cli_json_text(info->label), "object",
                                       cli_json_hex(info->object.data, info->object.len))));
    }
}

/* The newest version may arrive in a later request, so the last answer about a name counts. */
static void note_newest(struct returned *returned, const Quadhsm__KeptInfo *info)
{
    const char *name = (const char *)info->key_name.data;

    if (!key_name_valid(wire_span(info->key_name))) {
        return;
    }
    returned->headless = returned->headless != NULL ? returned->headless : json_object();
    if (info->missing_newest > 0) {
        (void)json_object_setn_new(returned->headless, name, info->key_name.len,
                                   json_integer(info->missing_newest));
    } else {
        (void)json_object_deln(returned->headless, name, info->key_name.len);
    }
}

/* A version that signs under the label NAME:vN is pending, unless the name has a later one. */
static void note_highest(struct returned *returned, const Quadhsm__KeptInfo *info)
{
    const char *name = (const char *)info->key_name.data;
    const json_int_t version = info->version;
    char retired[KEY_NAME_LABEL_ROOM];
    bool signs_aside;

    if (!key_name_valid(wire_span(info->key_name)) || info->part != KEY_NAME_KEY) {
        return;
    }
    (void)snprintf(retired, sizeof retired, "%.*s:v%" PRIu32, (int)info->key_name.len, name,
                   info->version);
    signs_aside =
        info->usable == QUADHSM__USABLE__USABLE_FULLY && strcmp(info->label, retired) == 0;
    returned->highest = returned->highest != NULL ? returned->highest : json_object();
    if (version >
        llabs(json_integer_value(json_object_getn(returned->highest, name, info->key_name.len)))) {
        (void)json_object_setn_new(returned->highest, name, info->key_name.len,
                                   json_integer(signs_aside ? -version : version));
    }
}

/* A public half is no news beside its private half. */
void returned_add(struct returned *returned, const Quadhsm__KeptInfo *info)
{
    note_newest(returned, info);
    note_highest(returned, info);
    if (info->object_class != CKO_PRIVATE_KEY && info->object_class != CKO_SECRET_KEY) {
        return;
    }
    returned->has_version |= info->version > 0;
    returned->unusable_count += info->usable == QUADHSM__USABLE__USABLE_NOT;
    if (info->usable >= QUADHSM__USABLE__USABLE_OPENS) {
        append(&returned->usable, &returned->usable_count, info);
    }
    if (info->former_name.len > 0 && info->part == KEY_NAME_KEY) {
        append(&returned->renamed, &returned->renamed_count, info);
    }
}

void returned_update(const struct returned *returned, Quadhsm__KeptInfo *info)
{
    if (info->missing_newest > 0) {
        info->missing_newest = (uint32_t)json_integer_value(json_object_getn(
            returned->headless, (const char *)info->key_name.data, info->key_name.len));
    }
}

void returned_add_shared(struct returned *returned, const Quadhsm__KeptInfoList *answer)
{
    for (size_t i = 0;
         i < answer->n_shared_names && json_array_size(returned->shared) < RETURNED_LISTED_MAX;
         i++) {
        JSON_SCOPED json_t *text = name_json(answer->shared_names[i]);

        returned->shared = returned->shared != NULL ? returned->shared : json_array();
        /* Both halves of a pair have the label. */
        if (!json_equal(text,
                        json_array_get(returned->shared, json_array_size(returned->shared) - 1))) {
            (void)json_array_append(returned->shared, text);
        }
    }
}

void returned_close(struct returned *returned)
{
    json_decref(returned->headless);
    json_decref(returned->highest);
    json_decref(returned->shared);
    json_decref(returned->usable);
    json_decref(returned->renamed);
    *returned = (struct returned){0};
}

static void say_usable(const json_t *row, const struct output *output)
{
    const char *label = cli_json_field_text(row, "label");
    char version[KEY_NAME_LABEL_ROOM + 16] = "";

    if (json_object_get(row, "version") != NULL) {
        (void)snprintf(version, sizeof version, " (version %lld of %s)",
                       cli_json_field(row, "version"), cli_json_field_text(row, "name"));
    }
    output_say(output, "usable: %s%s%s",
               label[0] != '\0' ? label : cli_json_field_text(row, "object"), version,
               strcmp(cli_json_field_text(row, "usable"), "opens") == 0
                   ? ", only to decrypt and verify"
                   : "");
}

static void say_rest(const struct output *output, size_t count, const char *what)
{
    if (count > RETURNED_SAID_MAX) {
        output_say(output, "%s: %zu more keys, which `quadhsm key list` shows", what,
                   count - RETURNED_SAID_MAX);
    }
}

static void say_headless(const struct returned *returned, const struct output *output)
{
    size_t count = 0;

    for (void *at = json_object_iter(returned->headless); at != NULL && count++ < RETURNED_SAID_MAX;
         at = json_object_iter_next(returned->headless, at)) {
        output_say(output,
                   "%s lacks its newest version %lld, so it does not encrypt or sign: bring that "
                   "back with `quadhsm trash restore KEY` or from a newer backup, or run `quadhsm "
                   "key rotate KEY`",
                   json_object_iter_key(at), json_integer_value(json_object_iter_value(at)));
    }
}

static void say_pending(const struct returned *returned, const struct output *output)
{
    size_t count = 0;

    for (void *at = json_object_iter(returned->highest); at != NULL;
         at = json_object_iter_next(returned->highest, at)) {
        const json_int_t version = -json_integer_value(json_object_iter_value(at));

        if (version > 0 && count++ < RETURNED_SAID_MAX) {
            output_say(output,
                       "%s:v%lld is not the newest version. If `quadhsm key versions` shows it as "
                       "pending, it may have been promoted after a backup: then promote it again, "
                       "and do not destroy it",
                       json_object_iter_key(at), version);
        }
    }
    say_rest(output, count, "perhaps pending");
}

void returned_say(const struct returned *returned, const struct output *output)
{
    for (size_t i = 0; i < returned->usable_count && i < RETURNED_SAID_MAX; i++) {
        say_usable(json_array_get(returned->usable, i), output);
    }
    say_rest(output, returned->usable_count, "usable");
    if (returned->unusable_count > 0) {
        output_say(output,
                   "not usable: %" PRIu64 " of the keys; `quadhsm key list --versions` shows why",
                   returned->unusable_count);
    }
    if (returned->has_version) {
        output_say(
            output,
            "if you have run `quadhsm key restrict KEY` on the name meanwhile, repeat that now");
    }
    say_pending(returned, output);
    say_headless(returned, output);
    say_rest(output, json_object_size(returned->headless), "without the newest version");
    for (size_t i = 0; i < json_array_size(returned->shared) && i < RETURNED_SAID_MAX; i++) {
        output_say(output,
                   "the label or KMIP Name %s also belongs to another key, so applications find "
                   "both: destroy one by its id from `quadhsm key list`, or take the Name from it "
                   "with `quadhsm key tag ID --remove Name`",
                   json_string_value(json_array_get(returned->shared, i)));
    }
    say_rest(output, json_array_size(returned->shared), "with the label of another key");
    for (size_t i = 0; i < returned->renamed_count && i < RETURNED_SAID_MAX; i++) {
        const json_t *row = json_array_get(returned->renamed, i);

        output_say(
            output,
            "renamed: %s:v%lld is back as %s:v%lld, because another key has its name or number",
            cli_json_field_text(row, "former_name"), cli_json_field(row, "version"),
            cli_json_field_text(row, "name"), cli_json_field(row, "version"));
    }
    if (returned->renamed_count > RETURNED_SAID_MAX) {
        output_say(output, "renamed: %" PRIu64 " more keys, which `quadhsm key versions` shows",
                   returned->renamed_count - RETURNED_SAID_MAX);
    }
    if (returned->renamed_count > 0) {
        output_say(output,
                   "next: use the new name. If nothing needs the other key, destroy it and "
                   "repeat this command, which moves the key back unless the new name was rotated");
    }
}

static json_t *list_json(json_t *list)
{
    return list != NULL ? json_incref(list) : json_array();
}

json_t *returned_json(const struct returned *returned, json_t *json)
{
    JSON_SCOPED json_t *more =
        json_pack("{s:o, s:I, s:o, s:I, s:o}", "usable", list_json(returned->usable),
                  "usable_count", (json_int_t)returned->usable_count, "renamed",
                  list_json(returned->renamed), "renamed_count",
                  (json_int_t)returned->renamed_count, "shared_names", list_json(returned->shared));

    (void)json_object_set_new(json, "missing_newest",
                              returned->headless != NULL ? json_incref(returned->headless)
                                                         : json_object());
    (void)json_object_update(json, more);
    return json;
}
