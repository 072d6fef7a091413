/* Reads and writes the journal. See journal.h. */
#include "cli/resealing/journal.h"

#include <inttypes.h>
#include <limits.h>

#include "base/number.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/text.h"

#define FILE_NAME "resealed-by-deploy"

/* Numbers are stored as texts, because JSON has no room for 64 bits. */
#define NUMBER(name)                                    \
    {                                                   \
#name, offsetof(struct resealing_journal, name) \
    }
static const struct {
    const char *key;
    size_t offset;
} numbers[] = {NUMBER(stage),   NUMBER(number),      NUMBER(origin), NUMBER(generation),
               NUMBER(reseals), NUMBER(revision),    NUMBER(theft),  NUMBER(stolen_count),
               NUMBER(earlier), NUMBER(ended_unix_s)};

static uint64_t *number_at(struct resealing_journal *journal, size_t index)
{
    return (uint64_t *)(void *)((char *)journal + numbers[index].offset);
}

static bool read_json(const json_t *json, struct resealing_journal *journal)
{
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        struct bytes text = text_bytes(cli_json_field_text(json, numbers[i].key));

        if (!number_take(&text, UINT64_MAX, number_at(journal, i))) {
            return false;
        }
    }
    return journal->stage <= RESEALING_ENDED &&
           text_append(journal->secret, sizeof journal->secret, "%s",
                       cli_json_field_text(json, "secret")) &&
           text_append(journal->audit_key, sizeof journal->audit_key, "%s",
                       cli_json_field_text(json, "audit_key")) &&
           json_array_extend(journal->checked, json_object_get(json, "checked")) == 0 &&
           json_array_extend(journal->removed, json_object_get(json, "removed")) == 0 &&
           json_array_extend(journal->revoked, json_object_get(json, "revoked")) == 0;
}

struct resealing_journal resealing_journal_empty(void)
{
    return (struct resealing_journal){
        .checked = json_array(), .removed = json_array(), .revoked = json_array()};
}

int resealing_journal_load(const struct deploy *deploy, struct resealing_journal *ret_journal)
{
    JSON_SCOPED json_t *json = NULL;
    char path[PATH_MAX];

    *ret_journal = resealing_journal_empty();
    (void)snprintf(path, sizeof path, "%s/" FILE_NAME, deploy->config->output);
    if (!file_exists(path)) {
        return EXIT_DONE;
    }
    json = json_load_file(path, 0, NULL);
    if (!read_json(json, ret_journal)) {
        return deploy_fail(
            deploy, EXIT_FAILED,
            "if a reseal is unfinished, finish it by hand, as reseal.md says. Then delete the file",
            "%s is damaged, or cannot be read", path);
    }
    return EXIT_DONE;
}

/* Returns NULL without memory. Owns: free(). */
static char *write_json(struct resealing_journal *journal)
{
    JSON_SCOPED json_t *json = json_pack(
        "{s:s, s:s, s:O, s:O, s:O}", "audit_key", journal->audit_key, "secret", journal->secret,
        "removed", journal->removed, "revoked", journal->revoked, "checked", journal->checked);

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (json_object_set_new(json, numbers[i].key,
                                json_sprintf("%" PRIu64, *number_at(journal, i))) != 0) {
            return NULL;
        }
    }
    return json_dumps(json, JSON_INDENT(2));
}

int resealing_journal_save(const struct deploy *deploy, struct resealing_journal *journal,
                           enum resealing_stage stage)
{
    const char *folder = deploy->config->output;
    MEMORY_SCOPED char *text = NULL;
    enum qh_err err;

    journal->stage = stage;
    text = write_json(journal);
    err = text != NULL ? folder_replace(folder, FILE_NAME, text_bytes(text)) : QH_ENOMEM;
    return err == QH_OK
               ? EXIT_DONE
               : output_fail(&deploy->cli->output, err, NULL, "writing %s/" FILE_NAME, folder);
}

void resealing_journal_close(struct resealing_journal *journal)
{
    json_decref(journal->checked);
    json_decref(journal->removed);
    json_decref(journal->revoked);
}
