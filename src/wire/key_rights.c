/* Reads, matches and words the rights of limited users. */
#include "wire/key_rights.h"

#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "base/utf8.h"
#include "wire/frame.h"

/* A word comes before those that it includes. */
static const struct word {
    const char *name;
    unsigned uses;
} words[] = {
    {"all", KEY_RIGHT_ALL},       {"use", KEY_RIGHT_USE},         {"sign", KEY_RIGHT_SIGN},
    {"verify", KEY_RIGHT_VERIFY}, {"encrypt", KEY_RIGHT_ENCRYPT}, {"decrypt", KEY_RIGHT_DECRYPT},
    {"export", KEY_RIGHT_EXPORT}, {"create", KEY_RIGHT_CREATE},   {"manage", KEY_RIGHT_MANAGE},
};

#define WORD_COUNT (sizeof words / sizeof words[0])

static const char uses_rule[] = "these are not the uses of a right: give sign, verify, encrypt, "
                                "decrypt, use, export, create, manage or all, with commas between";

static QH_RESULT refuse(const char **ret_why, const char *why)
{
    *ret_why = why;
    return QH_EINVAL;
}

/* ---- reading ---- */

QH_RESULT key_rights_read_uses(const char *list, unsigned *ret_uses, const char **ret_why)
{
    unsigned uses = 0;

    do {
        const struct bytes name = {(const uint8_t *)list, strcspn(list, ",")};
        const struct word *word = words;

        while (word < words + WORD_COUNT && !text_equals(name, word->name)) {
            word++;
        }
        if (word == words + WORD_COUNT) {
            return refuse(ret_why, uses_rule);
        }
        uses |= word->uses;
        list += name.size;
    } while (*list++ == ',');
    *ret_uses = uses;
    return QH_OK;
}

QH_RESULT key_rights_read_pattern(const char *pattern, struct key_right *ret_right,
                                  const char **ret_why)
{
    const char *slash = strchr(pattern, '/');
    const char *text = slash != NULL ? slash + 1 : pattern;
    size_t folder_size = slash != NULL ? (size_t)(slash - pattern) : 0;
    size_t text_size = strcspn(text, "*");
    bool is_prefix = text[text_size] == '*';

    if (folder_size > 0 &&
        !key_name_is_folder((struct bytes){(const uint8_t *)pattern, folder_size})) {
        return refuse(ret_why, explain_text("%s; for a label that has a '/', begin the pattern "
                                            "with another one",
                                            key_name_folder_rule));
    }
    if (text[0] == '\0' || (is_prefix && text[text_size + 1] != '\0') ||
        !utf8_is_text(text, text_size)) {
        return refuse(ret_why, "this is not a pattern: give a name or a label in UTF-8, or its "
                               "beginning with a final *, like orders, orders* or db1/*");
    }
    if (text_size > KEY_RIGHTS_TEXT_SIZE_MAX) {
        return explain_limit(ret_why,
                             "a pattern has at most %u bytes of a label: give the beginning of the "
                             "label, with a final *",
                             KEY_RIGHTS_TEXT_SIZE_MAX);
    }
    *ret_right = (struct key_right){.is_prefix = is_prefix,
                                    .folder_size = (uint8_t)folder_size,
                                    .text_size = (uint8_t)text_size};
    memcpy(ret_right->folder, pattern, folder_size);
    memcpy(ret_right->text, text, text_size);
    return QH_OK;
}

static QH_RESULT read_right(const Quadhsm__Right *message, struct key_right *right,
                            const char **ret_why)
{
    unsigned uses = message->uses;
    enum qh_err err;

    if (uses == 0 || uses > KEY_RIGHT_ALL ||
        ((uses & PURPOSE_GROUP_OTHER) != 0 && (uses & KEY_RIGHT_USE) != KEY_RIGHT_USE)) {
        return refuse(ret_why, uses_rule);
    }
    err = key_rights_read_pattern(message->pattern, right, ret_why);
    right->uses = (uint8_t)uses;
    return err;
}

QH_RESULT key_rights_check_count(size_t count, const char **ret_why)
{
    if (count > KEY_RIGHTS_MAX) {
        return explain_limit(ret_why,
                             "a user has at most %u rights: cover several keys with one pattern, "
                             "such as orders*, or with a folder",
                             KEY_RIGHTS_MAX);
    }
    return QH_OK;
}

QH_RESULT key_rights_read(const Quadhsm__Rights *message, struct key_rights **ret_rights,
                          const char **ret_why)
{
    struct key_rights *rights;
    enum qh_err err;

    if (message == NULL) {
        *ret_rights = NULL;
        return QH_OK;
    }
    err = key_rights_check_count(message->n_rights, ret_why);
    if (err != QH_OK) {
        return err;
    }
    if (message->folder[0] != '\0' && !key_name_is_folder(text_bytes(message->folder))) {
        return refuse(ret_why, key_name_folder_rule);
    }
    rights = calloc(1, sizeof *rights + message->n_rights * sizeof rights->list[0]);
    if (rights == NULL) {
        return QH_ENOMEM;
    }
    memcpy(rights->folder, message->folder, strlen(message->folder) + 1);
    for (; err == QH_OK && rights->count < message->n_rights; rights->count++) {
        err = read_right(message->rights[rights->count], &rights->list[rights->count], ret_why);
    }
    if (err != QH_OK) {
        free(rights);
        return err;
    }
    *ret_rights = rights;
    return QH_OK;
}

/* ---- writing ---- */

static bool fill_message(Quadhsm__Rights *message, const struct key_rights *rights)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM];

    message->folder = wire_string(rights->folder);
    message->rights = wire_zalloc(KEY_RIGHTS_MAX * sizeof(Quadhsm__Right *));
    if (message->folder == NULL || message->rights == NULL) {
        return false;
    }
    for (unsigned i = 0; i < rights->count; i++) {
        Quadhsm__Right *right = wire_message_new(&quadhsm__right__descriptor);

        if (right == NULL) {
            return false;
        }
        message->rights[message->n_rights++] = right;
        right->uses = rights->list[i].uses;
        right->pattern = wire_string(key_rights_pattern_text(&rights->list[i], pattern));
        if (right->pattern == NULL) {
            return false;
        }
    }
    return true;
}

QH_RESULT key_rights_write(const struct key_rights *rights, Quadhsm__Rights **ret_message)
{
    MESSAGE_SCOPED Quadhsm__Rights *message = NULL;

    if (rights != NULL) {
        message = wire_message_new(&quadhsm__rights__descriptor);
        if (message == NULL || !fill_message(message, rights)) {
            return QH_ENOMEM;
        }
    }
    *ret_message = message;
    message = NULL;
    return QH_OK;
}

/* ---- deciding ---- */

static bool begins(struct bytes whole, const char *part, size_t size)
{
    return size == 0 || (whole.size >= size && memcmp(whole.base, part, size) == 0);
}

bool key_rights_match(const struct key_right *right, struct key_rights_target target)
{
    return target.folder.size == right->folder_size &&
           (right->is_prefix || target.text.size == right->text_size) &&
           begins(target.text, right->text, right->text_size) &&
           begins(target.folder, right->folder, right->folder_size);
}

unsigned key_rights_allow(const struct key_rights *rights, struct key_rights_target target)
{
    unsigned uses = 0;

    if (rights == NULL) {
        return KEY_RIGHT_ALL;
    }
    for (unsigned i = 0; i < rights->count; i++) {
        if (key_rights_match(&rights->list[i], target)) {
            uses |= rights->list[i].uses;
        }
    }
    return uses;
}

bool key_rights_covers(const struct key_right *wide, const struct key_right *narrow)
{
    const struct key_rights_target target = {{(const uint8_t *)narrow->folder, narrow->folder_size},
                                             {(const uint8_t *)narrow->text, narrow->text_size}};

    return (wide->is_prefix || !narrow->is_prefix) && key_rights_match(wide, target);
}

bool key_rights_same_pattern(const struct key_right *one, const struct key_right *other)
{
    return key_rights_covers(one, other) && key_rights_covers(other, one);
}

/* The uses that @rights allow on each object that @narrow matches. */
static unsigned cover(const struct key_rights *rights, const struct key_right *narrow)
{
    unsigned uses = 0;

    for (const struct key_right *wide = rights->list; wide < rights->list + rights->count; wide++) {
        if (key_rights_covers(wide, narrow)) {
            uses |= wide->uses;
        }
    }
    return uses;
}

/* Another folder puts the user's next keys within the rights of other users. */
bool key_rights_widen(const struct key_rights *before, const struct key_rights *after)
{
    if (after == NULL) {
        return before != NULL;
    }
    for (unsigned i = 0; before != NULL && i < after->count; i++) {
        if ((after->list[i].uses & ~cover(before, &after->list[i])) != 0) {
            return true;
        }
    }
    return strcmp(before != NULL ? before->folder : "", after->folder) != 0;
}

/* ---- words ---- */

const char *key_rights_uses_text(unsigned uses, char ret_text[KEY_RIGHTS_USES_ROOM])
{
    ret_text[0] = '\0';
    if ((uses & PURPOSE_GROUP_OTHER) != 0) {
        uses |= KEY_RIGHT_USE;
    }
    for (const struct word *word = words; word < words + WORD_COUNT; word++) {
        if ((uses & word->uses) == word->uses) {
            (void)text_join(ret_text, KEY_RIGHTS_USES_ROOM, ",", "%s", word->name);
            uses &= ~word->uses;
        }
    }
    return ret_text;
}

const char *key_rights_pattern_text(const struct key_right *right,
                                    char ret_text[KEY_RIGHTS_PATTERN_ROOM])
{
    bool has_slash = right->folder_size > 0 || memchr(right->text, '/', right->text_size) != NULL;

    ret_text[0] = '\0';
    (void)text_append(ret_text, KEY_RIGHTS_PATTERN_ROOM, "%.*s%s%.*s%s", (int)right->folder_size,
                      right->folder, has_slash ? "/" : "", (int)right->text_size, right->text,
                      right->is_prefix ? "*" : "");
    return ret_text;
}

/* How many bytes of @text a pattern in a message can have. */
static size_t showable_size(struct bytes text)
{
    size_t size = 0;

    while (size < text.size && size < KEY_RIGHTS_TEXT_SIZE_MAX && text.base[size] != '*' &&
           text.base[size] != '\'') {
        size++;
    }
    while (size > 0 && !utf8_is_text((const char *)text.base, size)) {
        size--;
    }
    return size;
}

const char *key_rights_pattern_for(struct key_rights_target target,
                                   char ret_text[KEY_RIGHTS_PATTERN_ROOM])
{
    struct text text = text_begin(ret_text, KEY_RIGHTS_PATTERN_ROOM, "");
    size_t size = showable_size(target.text);

    if (target.folder.size > 0) {
        text_put(&text, (const char *)target.folder.base, target.folder.size);
    }
    if (target.folder.size > 0 || (size > 0 && memchr(target.text.base, '/', size) != NULL)) {
        text_add(&text, "/");
    }
    if (size > 0) {
        text_put(&text, (const char *)target.text.base, size);
    }
    if (size == 0 || size < target.text.size) {
        text_add(&text, "*");
    }
    return ret_text;
}
