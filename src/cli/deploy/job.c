/* Reads and writes a job as JSON. See job.h. */
#include "cli/deploy/job.h"

#include <inttypes.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"

const char *const deploy_job_kinds[DEPLOY_KIND_COUNT] = {"apply",   "replace", "recover", "restart",
                                                         "upgrade", "restore", "reseal"};

enum type { NUMBER, TEXT, NAMES };

/* clang-format off */
#define FIELD(type, name) {#name, type, offsetof(struct deploy_job, name)}
static const struct field {
    const char *key;
    enum type type;
    size_t offset;
} fields[] = {
    FIELD(NUMBER, counter), FIELD(NUMBER, kind), FIELD(NUMBER, stage), FIELD(NUMBER, began_unix_s),
    FIELD(NUMBER, ended_unix_s), FIELD(TEXT, id), FIELD(TEXT, cluster), FIELD(TEXT, user),
    FIELD(NAMES, hosts), FIELD(NAMES, done), FIELD(NAMES, drained), FIELD(TEXT, source),
    FIELD(TEXT, backup), FIELD(NUMBER, origin), FIELD(NUMBER, generation), FIELD(NUMBER, revision),
    FIELD(NUMBER, reseals), FIELD(NUMBER, theft), FIELD(NUMBER, earlier),
    FIELD(NUMBER, own_authority), FIELD(NUMBER, denies_members), FIELD(TEXT, grace),
    FIELD(NAMES, revoked), FIELD(NAMES, checked), FIELD(NAMES, removed), FIELD(TEXT, authority),
    FIELD(TEXT, folder), FIELD(NUMBER, flagged), FIELD(TEXT, secret), FIELD(TEXT, audit_key),
    FIELD(NUMBER, need), FIELD(NUMBER, of), FIELD(NUMBER, has_password),
    FIELD(NAMES, voters), FIELD(TEXT, version), FIELD(NUMBER, hold), FIELD(NAMES, builds),
};
/* clang-format on */
#define FIELDS_END (fields + sizeof fields / sizeof fields[0])

struct deploy_job deploy_job_empty(void)
{
    struct deploy_job job = {.counter = 0};

    for (const struct field *field = fields; field < FIELDS_END; field++) {
        if (field->type == NAMES) {
            *(json_t **)(void *)((char *)&job + field->offset) = json_array();
        }
    }
    return job;
}

void deploy_job_close(struct deploy_job *job)
{
    for (const struct field *field = fields; field < FIELDS_END; field++) {
        if (field->type == NAMES) {
            json_decref(*(json_t **)(void *)((char *)job + field->offset));
        }
    }
    *job = (struct deploy_job){.counter = 0};
}

/* Numbers are written as texts, because JSON has no room for 64 bits. */
static bool read_field(const struct field *field, const json_t *value, void *place)
{
    struct bytes text = text_bytes(json_string_value(value));

    if (field->type == NAMES) {
        deploy_names_add(*(json_t **)place, value);
        return json_is_array(value);
    }
    if (field->type == TEXT) {
        return json_is_string(value) &&
               text_append(place, DEPLOY_JOB_TEXT_ROOM, "%s", json_string_value(value));
    }
    *(uint64_t *)place = (uint64_t)json_integer_value(value);
    return json_is_integer(value) || (number_take(&text, UINT64_MAX, place) && text.size == 0);
}

bool deploy_job_read(const json_t *json, struct deploy_job *ret_job)
{
    bool sound = json_is_object(json);

    *ret_job = deploy_job_empty();
    for (const struct field *field = fields; sound && field < FIELDS_END; field++) {
        const json_t *value = json_object_get(json, field->key);

        sound = value == NULL || read_field(field, value, (char *)ret_job + field->offset);
    }
    if (sound && ret_job->kind < DEPLOY_KIND_COUNT && ret_job->stage <= STAGE_ENDED &&
        ret_job->counter < DEPLOY_JOB_COUNTER_MAX && ret_job->need <= ret_job->of &&
        ret_job->of <= UINT8_MAX) {
        return true;
    }
    deploy_job_close(ret_job);
    *ret_job = deploy_job_empty();
    return false;
}

json_t *deploy_job_json(const struct deploy_job *job)
{
    json_t *json = json_object();

    for (const struct field *field = fields; field < FIELDS_END; field++) {
        const void *place = (const char *)job + field->offset;

        (void)json_object_set_new(json, field->key,
                                  field->type == NAMES ? json_deep_copy(*(json_t *const *)place)
                                  : field->type == TEXT
                                      ? cli_json_text(place)
                                      : json_sprintf("%" PRIu64, *(const uint64_t *)place));
    }
    return json;
}

/* ---- lists of names ---- */

const char *deploy_names_at(const json_t *names, size_t index)
{
    return json_string_value(json_array_get(names, index));
}

/* Returns the size of the list if it lacks @name. */
static size_t find_name(const json_t *names, const char *name)
{
    size_t i = 0;

    while (i < json_array_size(names) &&
           !text_equals(text_bytes(deploy_names_at(names, i)), name)) {
        i++;
    }
    return i;
}

bool deploy_names_has(const json_t *names, const char *name)
{
    return find_name(names, name) < json_array_size(names);
}

bool deploy_names_cover(const json_t *names, const json_t *wanted)
{
    size_t i = 0;

    while (deploy_names_at(wanted, i) != NULL &&
           deploy_names_has(names, deploy_names_at(wanted, i))) {
        i++;
    }
    return deploy_names_at(wanted, i) == NULL;
}

void deploy_names_set(json_t *names, const char *name, bool present)
{
    if (!present) {
        (void)json_array_remove(names, find_name(names, name));
    } else if (!deploy_names_has(names, name)) {
        (void)json_array_append_new(names, cli_json_text(name));
    }
}

void deploy_names_add(json_t *names, const json_t *more)
{
    for (size_t i = 0; deploy_names_at(more, i) != NULL; i++) {
        deploy_names_set(names, deploy_names_at(more, i), true);
    }
}

const char *deploy_names_join(const json_t *names, const char *separator,
                              char ret_text[DEPLOY_NAMES_ROOM])
{
    ret_text[0] = '\0';
    for (size_t i = 0; deploy_names_at(names, i) != NULL; i++) {
        (void)text_join(ret_text, DEPLOY_NAMES_ROOM, separator, "%s", deploy_names_at(names, i));
    }
    return ret_text;
}
