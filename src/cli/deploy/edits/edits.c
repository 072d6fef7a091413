/* A three-way comparison of settings. See edits.h. */
#include "cli/deploy/edits/edits.h"

#include <fnmatch.h>
#include <string.h>

#include "base/text.h"
#include "cli/core/cli.h"
#include "config/values.h"

/* The settings whose values came from the deploy file in releases without a copy. */
static const char *const variable[] = {"node",   "region",       "role",        "timing",
                                       "client", "*.listen",     "*.advertise", "*.certificate",
                                       "*.key",  "xks.client_*", "kubernetes.*"};

/* The settings that these releases always wrote for a node, and for one with keys. */
static const char fixed[] = "data: /var/lib/quadhsm\ncontrol: /run/quadhsm/control.sock\n";
static const char fixed_unlock[] = "unlock: {method: file, file: " DEPLOY_UNLOCK_FILE "}\n";

/* Give each switch and choice one spelling, also where the file relies on its default. */
static void spell_choices(const struct config_key *section, const char *prefix, json_t *settings)
{
    for (const struct config_key *key = section->keys; key->name != NULL; key++) {
        char path[DOCUMENT_PATH_ROOM];
        const char *text;
        bool truth;

        (void)snprintf(path, sizeof path, "%s", prefix);
        document_path_append(path, key->name);
        text = json_string_value(json_object_get(settings, path));
        text = text != NULL ? text : key->preset;
        if (key->keys != NULL) {
            spell_choices(key, path, settings);
        } else if (key->read == value_bool && text != NULL && value_parse_bool(text, &truth)) {
            (void)json_object_set_new(settings, path, json_string(truth ? "true" : "false"));
        } else if (key->read == value_choice && text == key->preset && text != NULL) {
            (void)json_object_set_new(settings, path, json_string(text));
        }
    }
}

/* Returns an object with the path and the value of each setting, or NULL if @text is no YAML. */
static json_t *settings_of(const struct deploy_host *host, const char *text, bool is_member)
{
    struct problems problems = {.path = ""};
    struct document *document = NULL;
    json_t *settings =
        document_read(text_bytes(text), &problems, &document) == QH_OK ? json_object() : NULL;

    for (unsigned i = 0; settings != NULL && i < document->count; i++) {
        const struct document_entry *entry = &document->entries[i];
        char path[DOCUMENT_PATH_ROOM];

        document_path(entry, path);
        if (entry->kind == DOCUMENT_VALUE) {
            bool alike =
                is_member && strcmp(path, "role") == 0 && strcmp(entry->text, "replica") == 0;

            (void)json_object_set_new_nocheck(settings, path,
                                              cli_json_text(alike ? "hsm" : entry->text));
        }
    }
    spell_choices(deploy_config_keys(host), "", settings);
    document_free(document);
    free(problems.text);
    return settings;
}

static json_t *guess_applied(const struct deploy_host *host, json_t *present, const json_t *wanted)
{
    bool is_node = !host->is_gateway;
    json_t *applied = settings_of(host, is_node ? fixed : "{}", false);
    const char *path;
    json_t *value;

    if (json_object_get(wanted, "unlock.method") != NULL) {
        (void)json_object_update_new(applied, settings_of(host, fixed_unlock, false));
    }
    json_object_foreach(present, path, value)
    {
        for (size_t i = 0; i < sizeof variable / sizeof variable[0]; i++) {
            if (fnmatch(variable[i], path, 0) == 0 &&
                !(is_node && strcmp(path, "metrics.listen") == 0)) {
                (void)json_object_set(applied, path, value);
            }
        }
    }
    return applied;
}

static const char *shown(const json_t *settings, const char *path)
{
    const char *text = json_string_value(json_object_get(settings, path));

    return text != NULL ? text : "not set";
}

static bool agree(const json_t *a, const json_t *b, const char *path)
{
    return strcmp(shown(a, path), shown(b, path)) == 0;
}

/* Without @applied, each difference is an edit. */
static void compare(json_t *present, const json_t *applied, json_t *wanted,
                    struct deploy_edits *edits)
{
    JSON_SCOPED json_t *all = json_copy(present);
    char edited[DEPLOY_CHANGES_ROOM];
    struct text changes = text_begin(edits->changes, sizeof edits->changes, "...\n");
    struct text foreign = text_begin(edited, sizeof edited, "...\n");
    const char *path;
    json_t *value;

    (void)json_object_update(all, wanted);
    json_object_foreach(all, path, value)
    {
        if (agree(present, wanted, path)) {
            continue;
        }
        if (applied == NULL || !agree(present, applied, path)) {
            text_add(&foreign, "%s is %s there, and %s by the deploy file\n", path,
                     shown(present, path), shown(wanted, path));
        } else if (text_begins(text_bytes(path), "unlock.")) {
            edits->other_unlock = json_object_get(wanted, "unlock.method") != NULL;
        } else {
            text_add(&changes, "%s: %s -> %s\n", path, shown(present, path), shown(wanted, path));
        }
    }
    if (foreign.length > 0) {
        edits->config = SEEN_CONFIG_FOREIGN;
        edits->other_unlock = false;
        memcpy(edits->changes, edited, sizeof edited);
        return;
    }
    edits->config = changes.length > 0 ? SEEN_CONFIG_OLD : SEEN_CONFIG_SAME;
}

/* A node's next file must lead to the same data, and open it in the same way. */
static const char *find_obstacle(const json_t *present, const json_t *wanted)
{
    const char *key = json_string_value(json_object_get(present, "unlock.file"));

    if (!agree(present, wanted, "data") || !agree(present, wanted, "state")) {
        return "stop the node, and move its data to /var/lib/quadhsm and the files of state: to "
               "/etc/quadhsm";
    }
    if (strcmp(shown(present, "unlock.method"), "passphrase") == 0 ||
        (key != NULL && !deploy_config_is_key_file(key))) {
        return "run `quadhsm node rekey --method file --file " DEPLOY_UNLOCK_FILE
               "` there, and follow its advice";
    }
    return NULL;
}

/* Compare again, now that the wanted file also has the settings that must stay. */
static void keep_left_out(const struct deploy_host *host, const char *present, const char *wanted,
                          bool is_member, struct deploy_edits *edits)
{
    JSON_SCOPED json_t *there = settings_of(host, present, is_member);
    JSON_SCOPED json_t *here = NULL;
    MEMORY_SCOPED char *whole = strdup(wanted);

    if (whole == NULL || deploy_kept_find(host, present, wanted, &edits->kept) != QH_OK ||
        deploy_kept_add(&edits->kept, &whole) != QH_OK) {
        edits->config = SEEN_CONFIG_FOREIGN;
        edits->other_unlock = false;
        edits->obstacle = "write its longest settings in the deploy file";
        return;
    }
    here = settings_of(host, whole, is_member);
    compare(there, there, here, edits);
    if (edits->other_unlock && is_member && !host->names_unlock) {
        edits->other_unlock = false;
        edits->keeps_unlock = true;
    }
}

void deploy_edits_judge(const struct deploy_host *host, const char *present, const char *applied,
                        const char *wanted, bool is_member, struct deploy_edits *ret_edits)
{
    JSON_SCOPED json_t *there = present != NULL ? settings_of(host, present, is_member) : NULL;
    JSON_SCOPED json_t *here = settings_of(host, wanted, is_member);
    JSON_SCOPED json_t *before = NULL;
    bool adopts;

    *ret_edits =
        (struct deploy_edits){.config = present != NULL ? SEEN_CONFIG_FOREIGN : SEEN_CONFIG_NONE};
    if (there == NULL || here == NULL) {
        (void)text_append(ret_edits->changes, DEPLOY_CHANGES_ROOM, "%s",
                          present != NULL ? "it cannot be read as YAML\n" : "");
        ret_edits->obstacle = "correct it";
        return;
    }
    if (text_begins(text_bytes(present), DEPLOY_NODE_MARK "\n")) {
        before = applied != NULL ? settings_of(host, applied, is_member)
                                 : guess_applied(host, there, here);
    }
    if (strcmp(shown(there, "unlock.method"), "member") == 0) {
        ret_edits->unlock.method = CONFIG_UNLOCK_MEMBER;
    }
    (void)text_append(ret_edits->unlock.file, sizeof ret_edits->unlock.file, "%s",
                      cli_json_field_text(there, "unlock.file"));
    ret_edits->other_region =
        !agree(there, here, "region") && strstr(shown(there, "region"), "${") == NULL;
    ret_edits->obstacle = find_obstacle(there, here);
    adopts = host->adopted && ret_edits->obstacle == NULL;
    compare(there, adopts ? there : before, here, ret_edits);
    if (ret_edits->config != SEEN_CONFIG_FOREIGN) {
        keep_left_out(host, present, wanted, is_member, ret_edits);
    }
    if (ret_edits->config == SEEN_CONFIG_SAME && (adopts || before != NULL) &&
        !json_equal(there, before)) {
        ret_edits->config = SEEN_CONFIG_OLD;
        (void)text_append(ret_edits->changes, DEPLOY_CHANGES_ROOM,
                          "no setting changes, and the deploy file takes the edits over\n");
    }
}
