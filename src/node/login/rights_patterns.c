/* Judges the spelling of a pattern, and compares it with the keys. See rights_patterns.h. */
#include "node/login/rights_patterns.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/paste.h"
#include "base/tags.h"
#include "base/text.h"
#include "hsm/lifecycle.h"
#include "node/request/limited.h"
#include "node/view/view_named.h"
#include "wire/frame.h"

#define DIGITS "0123456789"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "_-."
#define ID_SIZE_MIN 8u /* bytes; a shorter CKA_ID is often a word or a number */

struct probe {
    const struct view *view;
    const struct directory_partition *partition;
    const char *pattern;
    struct key_right right;
    char text[KEY_RIGHTS_TEXT_SIZE_MAX + 1]; /* of @right */
    const struct object *key;                /* that the pattern seems to mean, or NULL */
    enum qh_err err;
};

/* ---- spellings ---- */

static bool has_only(const char *text, const char *characters)
{
    return text[strspn(text, characters)] == '\0';
}

static bool is_numbered(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 && text[strlen(prefix)] != '\0' &&
           has_only(text + strlen(prefix), DIGITS);
}

/* Labels such as "app:root" are common, so "app:*" is doubtful only beside the name "app". */
static bool is_version(struct probe *probe)
{
    const struct bytes name = {(const uint8_t *)probe->text, strcspn(probe->text, ":")};
    const char *rest = probe->text + name.size;

    if (!key_name_valid(name)) {
        return false;
    }
    if (probe->right.is_prefix && (strcmp(rest, ":") == 0 || strcmp(rest, ":v") == 0)) {
        return view_named_head(probe->view, probe->partition, name) != NULL;
    }
    return is_numbered(rest, ":v") || is_numbered(rest, ":hmac:v") ||
           strcmp(rest, KEY_NAME_SUFFIX) == 0;
}

/* A distinguished name also has commas, but is no list of names. */
static bool is_list(struct probe *probe)
{
    return strchr(probe->text, ',') != NULL && has_only(probe->text, NAME_CHARACTERS ", /{}");
}

static bool is_glob(struct probe *probe)
{
    return strpbrk(probe->text, "?[") != NULL && has_only(probe->text, NAME_CHARACTERS "?[]");
}

static bool is_transit_path(struct probe *probe)
{
    static const char *const parts[] = {"transit/", "/encrypt/", "/decrypt/",
                                        "/rewrap/", "/sign/",    "/verify/"};
    bool found = false;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        found = found || strstr(probe->pattern + (probe->pattern[0] == '/'), parts[i]) != NULL;
    }
    return found && strchr(probe->text, '/') != NULL;
}

static bool has_outer_blank(struct probe *probe)
{
    return probe->text[0] == ' ' ||
           (!probe->right.is_prefix && probe->text[probe->right.text_size - 1] == ' ');
}

/* ---- keys ---- */

/* Returns NULL if there is no such object. @wanted may be NULL. */
static const struct object *find(struct probe *probe, const struct attribute *wanted,
                                 bool (*admits)(void *data, const struct object *object))
{
    const struct view_query query = {.partition = probe->partition->id,
                                     .template = {wanted, wanted != NULL},
                                     .with_private = true,
                                     .admits = admits,
                                     .data = probe,
                                     .limit = 1,
                                     .steps = UINT_MAX};
    struct view_page page = {.list = NULL};
    const struct object *found;

    if (probe->err == QH_OK) {
        probe->err = view_find(probe->view, &query, &page);
    }
    found = page.count > 0 ? page.list[0]->object : NULL;
    free(page.list);
    return found;
}

static bool is_matched(void *data, const struct object *object)
{
    const struct probe *probe = data;

    return key_rights_match(&probe->right, limited_target(object));
}

static bool is_in_folder(const struct probe *probe, const struct object *object)
{
    const struct bytes folder = {(const uint8_t *)probe->right.folder, probe->right.folder_size};

    return bytes_compare(limited_target(object).folder, folder) == 0;
}

static bool is_version_in_folder(void *data, const struct object *object)
{
    return named_name(object).size > 0 && is_in_folder(data, object);
}

static bool is_key(void *data, const struct object *object)
{
    (void)data;
    return object->key_type != CK_UNAVAILABLE_INFORMATION;
}

static bool is_label_of_name(struct probe *probe)
{
    const struct attribute label = {CKA_LABEL, text_bytes(probe->text)};

    probe->key = !probe->right.is_prefix ? find(probe, &label, is_version_in_folder) : NULL;
    return probe->key != NULL;
}

static bool is_name(struct probe *probe)
{
    const struct bytes name = text_bytes(probe->text);
    const struct view_object *head =
        key_name_valid(name) ? view_named_head(probe->view, probe->partition, name) : NULL;

    probe->key = head != NULL ? head->object : NULL;
    return head != NULL;
}

static bool is_bare(const struct probe *probe)
{
    return probe->right.folder_size == 0 && !probe->right.is_prefix;
}

static bool is_bare_name(struct probe *probe)
{
    return is_bare(probe) && is_name(probe);
}

static enum qh_err note_holder(void *data, const uint8_t id[OBJECT_ID_SIZE])
{
    struct probe *probe = data;
    const struct view_object *found = view_object(probe->view, probe->partition->id, id);

    if (found != NULL && tags_have_name(lifecycle_tags(found->object), text_bytes(probe->text)) &&
        (is_bare(probe) || is_in_folder(probe, found->object))) {
        probe->key = found->object;
    }
    return QH_OK;
}

static bool is_kmip_name(struct probe *probe)
{
    if (probe->err == QH_OK && !probe->right.is_prefix) {
        probe->err = view_name_holders(probe->view, probe->partition->id, text_bytes(probe->text),
                                       note_holder, probe);
    }
    return probe->key != NULL;
}

static bool is_id(struct probe *probe)
{
    uint8_t id[KEY_RIGHTS_TEXT_SIZE_MAX / 2];
    const struct attribute key_id = {CKA_ID, {id, paste_id(probe->text, id, sizeof id)}};
    const struct view_object *found = key_id.value.size == OBJECT_ID_SIZE
                                          ? view_object(probe->view, probe->partition->id, id)
                                          : NULL;

    if (probe->right.is_prefix || key_id.value.size < ID_SIZE_MIN) {
        return false;
    }
    probe->key = found != NULL ? found->object : find(probe, &key_id, is_key);
    return probe->key != NULL;
}

static bool is_bare_label(struct probe *probe)
{
    const struct attribute label = {CKA_LABEL, text_bytes(probe->text)};

    probe->key = is_bare(probe) ? find(probe, &label, is_key) : NULL;
    return probe->key != NULL;
}

/* ---- the judgment ---- */

/* The first doubt that applies counts. Each folder may get the same label later, so the last two
 * are only warnings. */
static const struct doubt {
    bool (*applies)(struct probe *probe);
    bool refused;
    const char *text;
} doubts[] = {
    {is_version, true, "a right covers all versions of a name: give only the name"},
    {is_list, true, "a pattern is no list: grant one right for each key"},
    {is_glob, true, "the only wildcard is a final *: give the beginning of the name, and a *"},
    {is_transit_path, true, "a pattern is no path of Transit: give only the key's name"},
    {has_outer_blank, true, "the pattern begins or ends with a blank: remove the blank"},
    {is_label_of_name, true, "this is the label of a key with a name, and rights match the name"},
    {is_bare_name, true, "the key of this name is in a folder"},
    {is_kmip_name, true, "rights match the folder and the label of the key with this KMIP Name"},
    {is_id, true, "this is the id of a key, and rights match only names and labels"},
    {is_name, false, "the key of this name is in another place"},
    {is_bare_label, false, "only a key in a folder has this label"},
};

static const char *advise(const struct doubt *doubt, const struct object *key)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM];

    if (key == NULL) {
        return doubt->text;
    }
    if (limited_target(key).text.size == 0) {
        return explain_text("%s: give that key a label first", doubt->text);
    }
    return explain_text("%s: for that key, write '%s'", doubt->text,
                        key_rights_pattern_for(limited_target(key), pattern));
}

static QH_RESULT add_doubt(const struct probe *probe, const struct doubt *doubt,
                           Quadhsm__RightsInfoList *list)
{
    Quadhsm__PatternDoubt *added =
        request_append_message(&list->doubts, &list->n_doubts, &quadhsm__pattern_doubt__descriptor);

    if (added == NULL) {
        return QH_ENOMEM;
    }
    added->refused = doubt->refused;
    added->pattern = wire_string(probe->pattern);
    added->advice = wire_string(advise(doubt, probe->key));
    return added->pattern != NULL && added->advice != NULL ? QH_OK : QH_ENOMEM;
}

QH_RESULT rights_patterns_judge(const struct view *view,
                                const struct directory_partition *partition, const char *pattern,
                                Quadhsm__RightsInfoList *list)
{
    const struct doubt *doubt = doubts, *end = doubts + sizeof doubts / sizeof doubts[0];
    struct probe probe = {.view = view, .partition = partition, .pattern = pattern};
    const char *why;
    enum qh_err err = key_rights_read_pattern(pattern, &probe.right, &why);

    if (err != QH_OK) {
        return err;
    }
    memcpy(probe.text, probe.right.text, probe.right.text_size);
    while (doubt < end && !doubt->applies(&probe)) {
        doubt++;
    }
    /* The search for a match can examine all objects, so it comes last. */
    if (doubt == end || find(&probe, NULL, is_matched) != NULL || probe.err != QH_OK) {
        return probe.err;
    }
    return add_doubt(&probe, doubt, list);
}
