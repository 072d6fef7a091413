/* Counts what a reseal keeps and what is damaged, before anything is written. */
#include <inttypes.h>

#include "base/explain.h"
#include "base/text.h"
#include "hsm/reseal/reseal_private.h"

#define SHOWN_KEY_LENGTH 16u

struct survey {
    struct reseal *reseal;
    const struct record_kind *kind; /* of the last record; those of one kind follow each other */
    uint64_t damaged_count;         /* of this kind */
    enum qh_err err;
    const char *detail;
};

static void note_damage(struct reseal_made *made, const struct record_kind *kind, uint64_t count)
{
    if (count > 0) {
        made->damaged_count += count;
        (void)text_join(made->damaged, sizeof made->damaged, ", ", "%" PRIu64 " of %s", count,
                        kind->name);
    }
}

QH_RESULT survey_renewed(struct reseal *reseal)
{
    for (const struct record_kind *kind = record_kinds; kind->name != NULL; kind++) {
        struct store_record record;
        struct opened opened;
        enum qh_err err = QH_OK;

        if (kind->reseal == RESEAL_RENEWS &&
            store_get(reseal->old->store, text_bytes(kind->name), &record)) {
            err = opener_open(&reseal->opener, kind, &record, &opened);
        }
        if (opener_is_damage(err)) {
            note_damage(&reseal->made, kind, 1);
        } else if (err != QH_OK) {
            return err;
        }
    }
    return QH_OK;
}

static const char *explain_unknown(struct bytes key)
{
    char shown[SHOWN_KEY_LENGTH + 1];

    (void)snprintf(shown, sizeof shown, "%.*s", (int)key.size, (const char *)key.base);
    text_make_printable(shown);
    return explain_text("the record \"%s\" is of an unknown kind, and may hold an old secret: use "
                        "the newest version that the cluster has run",
                        shown);
}

static void count_damage(struct survey *survey, struct bytes key)
{
    const struct opener_partition *partition = NULL;
    const uint8_t *partition_id, *id;

    survey->damaged_count++;
    if (record_key_is_object(key, &partition_id, &id)) {
        partition = opener_partition(&survey->reseal->opener, partition_id);
    }
    if (partition != NULL) {
        reseal_partition(survey->reseal, partition)->damaged_count++;
    }
}

static bool visit_record(void *data, const struct store_record *record)
{
    struct survey *survey = data;
    struct reseal *reseal = survey->reseal;
    const struct record_kind *kind = record_kinds_find(record->key);
    struct opened opened;
    enum qh_err err = QH_OK;

    if (kind == NULL) {
        survey->detail = explain_unknown(record->key);
        survey->err = QH_EVERSION;
        return false;
    }
    if (kind != survey->kind) {
        note_damage(&reseal->made, survey->kind, survey->damaged_count);
        survey->kind = kind;
        survey->damaged_count = 0;
    }
    if (!convert_is_checked(reseal, record->key)) {
        err = convert_record(reseal, kind, record, &opened);
    }
    if (err == QH_OK) {
        reseal->made.record_count++;
    } else if (!opener_is_damage(err)) {
        survey->err = err;
    } else if (err != QH_ENOTFOUND) {
        count_damage(survey, record->key);
    }
    return survey->err == QH_OK;
}

QH_RESULT survey_records(struct reseal *reseal, const char **ret_detail)
{
    struct survey survey = {.reseal = reseal, .kind = record_kinds};

    record_scan(reseal->old->store, (struct record_key){.size = 0}, visit_record, &survey);
    note_damage(&reseal->made, survey.kind, survey.damaged_count);
    *ret_detail = survey.detail;
    return survey.err;
}
