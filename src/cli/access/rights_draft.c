/* Grants, revokes and reads rights in memory. */
#include "cli/access/rights_draft.h"

#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/text.h"

static QH_RESULT refuse(const char **ret_why, const char *why)
{
    *ret_why = why;
    return QH_EINVAL;
}

struct key_rights *rights_draft_new(const struct key_rights *rights)
{
    struct key_rights *draft = calloc(1, sizeof *draft + KEY_RIGHTS_MAX * sizeof draft->list[0]);

    if (draft != NULL && rights != NULL) {
        memcpy(draft, rights, sizeof *rights + rights->count * sizeof rights->list[0]);
    }
    return draft;
}

QH_RESULT rights_draft_read_right(const char *uses, const char *pattern,
                                  struct key_right *ret_right, const char **ret_why)
{
    unsigned bits = 0;
    enum qh_err err = key_rights_read_uses(uses, &bits, ret_why);

    if (err == QH_OK) {
        err = key_rights_read_pattern(pattern, ret_right, ret_why);
    }
    if (err == QH_OK) {
        ret_right->uses = (uint8_t)bits;
    }
    return err;
}

QH_RESULT rights_draft_grant(struct key_rights *draft, const struct key_right *right,
                             const char **ret_why)
{
    enum qh_err err;

    for (unsigned i = 0; i < draft->count; i++) {
        if (key_rights_same_pattern(&draft->list[i], right)) {
            draft->list[i].uses |= right->uses;
            return QH_OK;
        }
    }
    err = key_rights_check_count(draft->count + 1u, ret_why);
    if (err == QH_OK) {
        draft->list[draft->count++] = *right;
    }
    return err;
}

static QH_RESULT grant_words(struct key_rights *draft, const char *uses, const char *pattern,
                             const char **ret_why)
{
    struct key_right right;
    enum qh_err err = rights_draft_read_right(uses, pattern, &right, ret_why);

    return err == QH_OK ? rights_draft_grant(draft, &right, ret_why) : err;
}

QH_RESULT rights_draft_allow(struct key_rights *draft, const char *text, const char *usual,
                             const char **ret_why)
{
    size_t length = strcspn(text, ":");
    char uses[2 * KEY_RIGHTS_USES_ROOM] = "";

    if (text[length] == '\0' && usual != NULL) {
        return grant_words(draft, usual, text, ret_why);
    }
    if (text[length] == '\0' || length >= sizeof uses) {
        return refuse(ret_why,
                      "this is not a right: write USES:PATTERN, like encrypt,decrypt:orders");
    }
    memcpy(uses, text, length);
    return grant_words(draft, uses, text + length + 1, ret_why);
}

static QH_RESULT set_folder(struct key_rights *draft, const char *folder, const char **ret_why)
{
    if (folder == NULL || !key_name_is_folder(text_bytes(folder))) {
        return refuse(ret_why, key_name_folder_rule);
    }
    memcpy(draft->folder, folder, strlen(folder) + 1);
    return QH_OK;
}

QH_RESULT rights_draft_settle_in(struct key_rights *draft, const char *folder, const char **ret_why)
{
    struct key_right all = {.uses = KEY_RIGHT_ALL, .is_prefix = true};
    enum qh_err err = set_folder(draft, folder, ret_why);

    if (err != QH_OK) {
        return err;
    }
    all.folder_size = (uint8_t)strlen(draft->folder);
    memcpy(all.folder, draft->folder, all.folder_size);
    for (unsigned i = 0; i < draft->count; i++) {
        if (key_rights_covers(&all, &draft->list[i])) {
            return QH_OK;
        }
    }
    return rights_draft_grant(draft, &all, ret_why);
}

unsigned rights_draft_revoke(struct key_rights *draft, const struct key_right *revoked)
{
    unsigned uses = revoked->uses, lost = 0, kept = 0;

    if ((uses & KEY_RIGHT_USE) != 0) {
        uses |= PURPOSE_GROUP_OTHER;
    }
    for (unsigned i = 0; i < draft->count; i++) {
        struct key_right right = draft->list[i];

        if (key_rights_covers(revoked, &right)) {
            lost |= right.uses & uses;
            right.uses &= (uint8_t)~uses;
        }
        if (right.uses != 0) {
            draft->list[kept++] = right;
        }
    }
    draft->count = kept;
    return lost;
}

bool rights_draft_same(const struct key_rights *one, const struct key_rights *other)
{
    return !key_rights_widen(one, other) && !key_rights_widen(other, one);
}

/* ---- JSON ---- */

json_t *rights_draft_right_json(const struct key_right *right)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM], uses[KEY_RIGHTS_USES_ROOM];

    return json_pack("{s:s, s:s}", "pattern", key_rights_pattern_text(right, pattern), "uses",
                     key_rights_uses_text(right->uses, uses));
}

static QH_RESULT refuse_form(const char **ret_why, const char *what)
{
    return refuse(ret_why, explain_text("it has the wrong form (%s): start from the output of "
                                        "`quadhsm rights list USER --json`",
                                        what));
}

static QH_RESULT read_item(struct key_rights *draft, json_t *item, const char **ret_why)
{
    const char *uses, *pattern;
    json_error_t error;

    if (json_unpack_ex(item, &error, JSON_STRICT, "{s:s, s:s}", "pattern", &pattern, "uses",
                       &uses) != 0) {
        return refuse_form(ret_why, error.text);
    }
    return grant_words(draft, uses, pattern, ret_why);
}

/* An unknown field is refused, because its writer may expect it to forbid something. */
QH_RESULT rights_draft_read_json(struct key_rights *draft, json_t *json, const char **ret_why)
{
    json_t *list, *folder = json_null();
    const char *text;
    int limited = 1;
    json_error_t error;
    enum qh_err err = QH_OK;

    if (json_unpack_ex(json, &error, JSON_STRICT, "{s:o, s?o, s?b, s?s, s?s, s?s}", "rights", &list,
                       "folder", &folder, "limited", &limited, "name", &text, "role", &text,
                       "revision", &text) != 0) {
        return refuse_form(ret_why, error.text);
    }
    if (!json_is_array(list)) {
        return refuse_form(ret_why, "\"rights\" is no array");
    }
    if (!limited) {
        return refuse(ret_why, "it describes an unlimited user: set \"limited\" to true, or give "
                               "--unlimited in place of the file");
    }
    if (!json_is_null(folder)) {
        err = set_folder(draft, json_string_value(folder), ret_why);
    }
    for (size_t i = 0; err == QH_OK && i < json_array_size(list); i++) {
        err = read_item(draft, json_array_get(list, i), ret_why);
    }
    return err;
}
