/* Checks a document against a table of keys, and reads its values. See keys.h. */
#include "config/keys.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/os/pipe.h"
#include "base/text.h"

const struct config_key *config_find_key(const struct config_key *section, const char *name)
{
    if (section == NULL || section->keys == NULL) {
        return NULL;
    }
    for (const struct config_key *key = section->keys; key->name != NULL; key++) {
        if (strcmp(key->name, name) == 0) {
            return key;
        }
    }
    return NULL;
}

static bool is_list(const struct config_key *key)
{
    return key->entries_max > 0;
}

/* ---- messages ---- */

const char *config_example(const struct config_key *key)
{
    return key->example != NULL ? key->example : key->preset;
}

/* Format the path of @value, and return its line. A key that the file lacks has the line of the
 * nearest enclosing section. */
static unsigned locate(const struct config_value *value, char ret_path[DOCUMENT_PATH_ROOM])
{
    unsigned line;

    if (value->entry != NULL) {
        document_path(value->entry, ret_path);
        return value->entry->parent != NULL ? value->entry->line : 1;
    }
    line = locate(value->section, ret_path);
    document_path_append(ret_path, value->key->name);
    return line;
}

void config_complain(const struct config_value *value, const char *name, const char *format, ...)
{
    char path[DOCUMENT_PATH_ROOM];
    unsigned line = locate(value, path);
    va_list arguments;

    if (name != NULL) {
        const struct document_entry *entry = document_find_path(value->entry, name);

        document_path_append(path, name);
        line = entry != NULL ? entry->line : line;
    }
    va_start(arguments, format);
    problems_addv(&value->file->problems, line, path, format, arguments);
    va_end(arguments);
}

bool config_looks_like_key(const char *text)
{
    static const char base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                 "0123456789+/= \r\n";
    size_t length = strspn(text, base64);

    /* These are PEM, PEM in Base64, and a JSON Web Key. */
    if (strstr(text, "--BEGIN ") != NULL || strstr(text, "PRIVATE KEY--") != NULL ||
        strstr(text, "LS0tLS1CRUdJT") != NULL || strstr(text, "\"kty\"") != NULL) {
        return true;
    }
    /* A path can also consist of these characters, but rarely has digits and capitals. */
    return text[length] == '\0' && length >= CONFIG_KEY_LENGTH_MIN && text[0] != '/' &&
           strpbrk(text, "0123456789") != NULL &&
           (strchr(text, '/') == NULL || strpbrk(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL);
}

void config_refuse(const struct config_value *value, const char *format, ...)
{
    char what[PROBLEMS_TEXT_MAX];

    TEXT_FORMAT(what, sizeof(what), format);
    if (config_looks_like_key(value->text)) {
        config_complain(value, NULL, "the value, which may be a secret, %s", what);
    } else {
        config_complain(value, NULL, "\"%.80s\" %s", value->text, what);
    }
}

/* Report @what about the key @name of @value, as config_complain() does, and show a valid form of
 * @key. The form of a section has its first key. */
static void complain_with_example(const struct config_value *value, const char *name,
                                  const char *what, const struct config_key *key)
{
    if (key->keys != NULL && key->keys->name == NULL) {
        config_complain(value, name, "%s", what);
    } else if (key->keys != NULL) {
        config_complain(value, name, "%s; write for example \"%s:\" and below it \"  %s%s: %s\"",
                        what, key->name, is_list(key) ? "- " : "", key->keys->name,
                        config_example(key->keys));
    } else {
        config_complain(value, name, "%s; write for example %s: %s%s%s", what, key->name,
                        is_list(key) ? "[" : "", config_example(key), is_list(key) ? "]" : "");
    }
}

/* ---- the shape ---- */

bool config_has(const struct config_value *section, const char *name)
{
    return document_find_path(section->entry, name) != NULL;
}

void config_require(const struct config_value *section, const char *name)
{
    if (!config_has(section, name)) {
        complain_with_example(section, name, "is missing", config_find_key(section->key, name));
    }
}

static void complain_unknown(const struct config_value *value, const struct config_key *section)
{
    char known[PROBLEMS_TEXT_MAX] = "";

    for (const struct config_key *key = section->keys; key->name != NULL; key++) {
        (void)text_join(known, sizeof(known), ", ", "%s", key->name);
    }
    config_complain(value, NULL, "is not a known key here; use one of %s", known);
}

static void check_count(const struct config_value *list)
{
    const struct config_key *key = list->key;
    const char *advice = key->advice != NULL ? key->advice : "";
    unsigned count = list->entry->count;

    if (count >= key->entries_min && count <= key->entries_max) {
        return;
    }
    if (key->entries_min > 0) {
        config_complain(list, NULL, "has %u entries; write %u to %u%s", count, key->entries_min,
                        key->entries_max, advice);
    } else {
        config_complain(list, NULL, "has %u entries; write at most %u%s", count, key->entries_max,
                        advice);
    }
}

/* Return the row of an entry, given the row @around of its parent. Reports a problem and returns
 * NULL if the entry does not fit. */
static const struct config_key *check_entry(struct config_file *file,
                                            const struct document_entry *entry,
                                            const struct config_key *around)
{
    static const char *const wanted[] = {
        [DOCUMENT_VALUE] = "must be one value",
        [DOCUMENT_SECTION] = "must be a section, its keys indented below it",
        [DOCUMENT_LIST] = "must be a list, with \"- \" before each entry",
    };
    bool in_list = entry->position > 0;
    const struct config_key *key = in_list ? around : config_find_key(around, entry->key);
    struct config_value value = {.file = file, .key = key, .entry = entry};
    enum document_kind kind;

    if (key == NULL) {
        if (!around->partial) {
            complain_unknown(&value, around);
        }
        return NULL;
    }
    if (key->single && entry->kind == DOCUMENT_VALUE) {
        return key;
    }
    kind = is_list(key) && !in_list ? DOCUMENT_LIST
           : key->keys != NULL      ? DOCUMENT_SECTION
                                    : DOCUMENT_VALUE;
    if (entry->kind != kind) {
        complain_with_example(&value, NULL, wanted[kind], key);
        return NULL;
    }
    if (kind == DOCUMENT_LIST) {
        check_count(&value);
    }
    return key;
}

static void check_required(const struct config_value *section)
{
    for (const struct config_key *key = section->key->keys; key->name != NULL; key++) {
        if (key->required) {
            config_require(section, key->name);
        }
    }
}

static void check_shape(struct config_file *file, const struct document *document,
                        const struct config_key *root)
{
    const struct document_entry *entries = document->entries;
    /* This table has the row of each entry. It is too large for the stack of a host program. */
    const struct config_key **keys = calloc(document->count, sizeof(const struct config_key *));

    if (keys == NULL) {
        file->out_of_memory = true;
        return;
    }
    keys[0] = root;
    for (unsigned i = 1; i < document->count; i++) {
        const struct config_key *around = keys[entries[i].parent - entries];

        keys[i] = around != NULL ? check_entry(file, &entries[i], around) : NULL;
    }
    for (unsigned i = 0; i < document->count; i++) {
        if (keys[i] != NULL && entries[i].kind == DOCUMENT_SECTION) {
            check_required(
                &(struct config_value){.file = file, .key = keys[i], .entry = &entries[i]});
        }
    }
    free(keys);
}

/* ---- the values ---- */

char *config_format(const struct config_value *value, const char *format, ...)
{
    va_list arguments;
    char *text;

    va_start(arguments, format);
    if (vasprintf(&text, format, arguments) < 0) {
        value->file->out_of_memory = true;
        text = NULL;
    }
    va_end(arguments);
    return text;
}

static void read_key(const struct config_value *section, const struct config_key *key);

/* A section that the file lacks is also read, because its keys may have defaults. */
static void read_value(struct config_value *value)
{
    const struct config_key *key = value->key;

    value->text = value->entry != NULL ? value->entry->text : key->preset;
    if (key->keys != NULL) {
        for (const struct config_key *inner = key->keys; inner->name != NULL; inner++) {
            read_key(value, inner);
        }
    } else if (value->text != NULL) {
        key->read(value);
    }
    if (key->check != NULL && value->entry != NULL) {
        key->check(value);
    }
}

static void read_key(const struct config_value *section, const struct config_key *key)
{
    const struct document_entry *entry = document_find(section->entry, key->name);
    char *field = (char *)section->field + key->offset;
    struct config_value value = {
        .file = section->file, .section = section, .key = key, .entry = entry, .field = field};

    if (!is_list(key)) {
        read_value(&value);
    } else if (entry != NULL && entry->kind == DOCUMENT_VALUE) {
        memcpy((char *)section->field + key->count_offset, &(unsigned){1}, sizeof(unsigned));
        read_value(&value);
    } else if (entry != NULL) {
        QH_ASSERT(entry->count <= key->entries_max);
        memcpy((char *)section->field + key->count_offset, &entry->count, sizeof(entry->count));
        for (value.entry = entry->first; value.entry != NULL; value.entry = value.entry->next) {
            value.index = value.entry->position - 1;
            value.field = field + value.index * key->size;
            read_value(&value);
        }
    }
}

void config_read(const struct config_key *root, const struct document *document,
                 struct config_file *file)
{
    check_shape(file, document, root);
    if (file->problems.count == 0 && !file->out_of_memory) {
        read_value(&(struct config_value){
            .file = file, .key = root, .entry = document->entries, .field = file->config});
    }
}

QH_RESULT config_result(struct config_file *file, char **ret_error)
{
    enum qh_err err = file->problems.count > 0 ? QH_ECONFIG : QH_OK;

    if (file->out_of_memory) {
        err = QH_ENOMEM;
        problems_add(&file->problems, 0, NULL, "cannot be read: %s", err_message(err));
    }
    *ret_error = file->problems.text;
    return err;
}

QH_RESULT config_parse(const struct config_key *root, const char *path, struct bytes text,
                       void *config, char **ret_error)
{
    struct config_file file = {.problems.path = path, .config = config};
    struct document *document = NULL;
    enum qh_err err = config != NULL ? document_read(text, &file.problems, &document) : QH_ENOMEM;

    file.out_of_memory = err == QH_ENOMEM;
    if (err == QH_OK) {
        config_read(root, document, &file);
    }
    document_free(document);
    return config_result(&file, ret_error);
}

/* ---- the file ---- */

static QH_RESULT refuse_file(struct problems *problems, int errnum)
{
    problems_add(problems, 0, NULL, "cannot be read: %s%s", pipe_error_text(errnum),
                 errnum == ENOENT   ? "; check the name, or make the file (see quadhsm.yaml(5))"
                 : errnum == EACCES ? "; run as a user who may read it, or change its mode"
                                    : "");
    if (errnum == ENOENT || errnum == ENOTDIR) {
        return QH_ENOTFOUND;
    }
    return errnum == EACCES || errnum == EPERM ? QH_EPERM : QH_EIO;
}

QH_RESULT config_read_file(const char *path, struct buffer *ret_text, char **ret_error)
{
    struct problems problems = {.path = path};
    struct buffer text = {0};
    enum qh_err err = buffer_new(CONFIG_FILE_SIZE_MAX + 1u, &text);

    if (err == QH_OK && pipe_read(path, PIPE_PATIENCE, text.base, text.size, &text.size) != QH_OK) {
        err = refuse_file(&problems, errno);
    } else if (text.size > CONFIG_FILE_SIZE_MAX) {
        problems_add(&problems, 0, NULL,
                     "is larger than %u bytes; check that it is a configuration file",
                     CONFIG_FILE_SIZE_MAX);
        err = QH_ECONFIG;
    }
    *ret_error = problems.text;
    if (err != QH_OK) {
        buffer_free(&text);
        return err;
    }
    *ret_text = text;
    return QH_OK;
}
