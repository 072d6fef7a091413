/* Builds the tree of a YAML file from the events of libyaml. See document.h. */
#include "config/document.h"

#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "base/text.h"
#include "config/yaml_events.h"

#define NO_BREAK_SPACE "\xc2\xa0"

void document_free(struct document *document)
{
    for (unsigned i = 0; document != NULL && i < document->count; i++) {
        free(document->entries[i].text);
    }
    free(document);
}

const struct document_entry *document_find(const struct document_entry *section, const char *key)
{
    const struct document_entry *entry = section != NULL ? section->first : NULL;

    while (entry != NULL && strcmp(entry->key, key) != 0) {
        entry = entry->next;
    }
    return entry;
}

const struct document_entry *document_find_path(const struct document_entry *section,
                                                const char *name)
{
    const char *dot = strchr(name, '.');
    char first[DOCUMENT_KEY_LENGTH_MAX + 1];

    if (dot == NULL) {
        return document_find(section, name);
    }
    (void)snprintf(first, sizeof(first), "%.*s", (int)(dot - name), name);
    return document_find_path(document_find(section, first), dot + 1);
}

void document_path_append(char path[DOCUMENT_PATH_ROOM], const char *key)
{
    (void)text_join(path, DOCUMENT_PATH_ROOM, ".", "%s", key);
}

void document_path(const struct document_entry *entry, char ret_path[DOCUMENT_PATH_ROOM])
{
    if (entry->parent == NULL) {
        ret_path[0] = '\0';
        return;
    }
    /* The recursion ends at DOCUMENT_DEPTH_MAX, because the reader refuses deeper files. */
    document_path(entry->parent, ret_path);
    if (entry->position > 0) {
        (void)text_append(ret_path, DOCUMENT_PATH_ROOM, "[%u]", entry->position);
    } else {
        document_path_append(ret_path, entry->key);
    }
}

/* ---- reading ---- */

struct reader {
    struct document *document;
    struct problems *problems;
    struct document_entry *open; /* the innermost section or list that has not ended */
    unsigned depth;
    unsigned line;                         /* of the current event */
    unsigned key_line;                     /* not 0: a key was read, and its value comes next */
    char key[DOCUMENT_KEY_LENGTH_MAX + 1]; /* the last key that was read */
};

static QH_RESULT refuse(struct reader *reader, const char *key, const char *what)
{
    problems_add(reader->problems, reader->line, key, "%s", what);
    return QH_ECONFIG;
}

static unsigned line_of_offset(struct bytes text, size_t offset)
{
    unsigned line = 1;

    for (size_t i = 0; i < offset && i < text.size; i++) {
        line += text.base[i] == '\n' ? 1u : 0u;
    }
    return line;
}

static QH_RESULT refuse_syntax(struct reader *reader, const yaml_parser_t *parser,
                               struct bytes text)
{
    /* For an error of its byte reader, libyaml gives an offset instead of a line. */
    unsigned line = parser->error == YAML_READER_ERROR
                        ? line_of_offset(text, parser->problem_offset)
                        : (unsigned)parser->problem_mark.line + 1;

    problems_add(reader->problems, line, NULL, "is not YAML: %s%s%s",
                 parser->problem != NULL ? parser->problem : "it cannot be parsed",
                 parser->context != NULL ? " " : "",
                 parser->context != NULL ? parser->context : "");
    return QH_ECONFIG;
}

static bool expects_key(const struct reader *reader)
{
    return reader->open != NULL && reader->open->kind == DOCUMENT_SECTION && reader->key_line == 0;
}

static QH_RESULT read_key(struct reader *reader, const char *key, size_t length)
{
    const struct document_entry *earlier = document_find(reader->open, key);
    char path[DOCUMENT_PATH_ROOM];

    if (length == 0 || length > DOCUMENT_KEY_LENGTH_MAX || strlen(key) != length) {
        return refuse(reader, NULL, "has a key that is empty or too long to be known");
    }
    if (earlier != NULL) {
        document_path(earlier, path);
        problems_add(reader->problems, reader->line, path,
                     "is given twice, first in line %u; keep one of them", earlier->line);
        return QH_ECONFIG;
    }
    memcpy(reader->key, key, length + 1);
    reader->key_line = reader->line;
    return QH_OK;
}

/* Make @entry the value of the preceding key, or the next entry of the open list. */
static void attach(struct reader *reader, struct document_entry *entry)
{
    struct document_entry **last = &reader->open->first;

    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = entry;
    reader->open->count++;
    if (reader->open->kind == DOCUMENT_LIST) {
        entry->position = reader->open->count;
    } else {
        memcpy(entry->key, reader->key, sizeof(entry->key));
        entry->line = reader->key_line;
        reader->key_line = 0;
    }
}

/* Add a value with its @text, or open a section or list. */
static QH_RESULT add_entry(struct reader *reader, enum document_kind kind, const char *text)
{
    struct document_entry *entry;

    if (reader->open == NULL && kind != DOCUMENT_SECTION) {
        return refuse(reader, NULL, "must be keys with values, as in \"timeout: 5\"");
    }
    if (expects_key(reader)) {
        return refuse(reader, NULL, "has a list or section for a key; write a plain name");
    }
    if (reader->document->count == DOCUMENT_ENTRIES_MAX) {
        problems_add(reader->problems, reader->line, NULL,
                     "has more than %u keys and entries of lists; shorten the file",
                     DOCUMENT_ENTRIES_MAX);
        return QH_ECONFIG;
    }
    entry = &reader->document->entries[reader->document->count++];
    *entry = (struct document_entry){.parent = reader->open, .kind = kind, .line = reader->line};
    if (reader->open != NULL) {
        attach(reader, entry);
    }
    if (kind == DOCUMENT_VALUE) {
        entry->text = strdup(text);
        return entry->text != NULL ? QH_OK : QH_ENOMEM;
    }
    if (reader->depth == DOCUMENT_DEPTH_MAX) {
        return refuse(reader, NULL, "has sections deeper than any configuration needs");
    }
    reader->open = entry;
    reader->depth++;
    return QH_OK;
}

static QH_RESULT read_scalar(struct reader *reader, const char *text, size_t length)
{
    if (expects_key(reader)) {
        return read_key(reader, text, length);
    }
    if (strlen(text) != length) {
        return refuse(reader, reader->key, "has a zero byte in its value; remove it");
    }
    return add_entry(reader, DOCUMENT_VALUE, text);
}

static bool has_anchor(const yaml_event_t *event)
{
    return (event->type == YAML_SCALAR_EVENT && event->data.scalar.anchor != NULL) ||
           (event->type == YAML_MAPPING_START_EVENT && event->data.mapping_start.anchor != NULL) ||
           (event->type == YAML_SEQUENCE_START_EVENT && event->data.sequence_start.anchor != NULL);
}

static QH_RESULT read_event(struct reader *reader, const yaml_event_t *event)
{
    reader->line = (unsigned)event->start_mark.line + 1;
    if (has_anchor(event)) {
        return refuse(reader, NULL, "has an anchor (&); write the value out where it is used");
    }
    if (event->type == YAML_ALIAS_EVENT) {
        return refuse(reader, NULL, "has an alias (*); write the value out where it is used");
    }
    if (event->type == YAML_DOCUMENT_START_EVENT && reader->document->count > 0) {
        return refuse(reader, NULL,
                      "has a second document (---); keep only one document in the file");
    }
    if (event->type == YAML_SCALAR_EVENT) {
        return read_scalar(reader, (const char *)event->data.scalar.value,
                           event->data.scalar.length);
    }
    if (event->type == YAML_MAPPING_START_EVENT) {
        return add_entry(reader, DOCUMENT_SECTION, NULL);
    }
    if (event->type == YAML_SEQUENCE_START_EVENT) {
        return add_entry(reader, DOCUMENT_LIST, NULL);
    }
    if (event->type == YAML_MAPPING_END_EVENT || event->type == YAML_SEQUENCE_END_EVENT) {
        QH_ASSERT(reader->open != NULL);
        reader->open = reader->open->parent;
        reader->depth--;
    }
    return QH_OK;
}

/* Read events until the end of the file or the first error. */
static QH_RESULT read_events(struct reader *reader, yaml_parser_t *parser, struct bytes text)
{
    enum qh_err err = QH_OK;
    bool ended = false;

    reader->line = yaml_events_find_tag_directive(text, DOCUMENT_ENTRIES_MAX);
    if (reader->line != 0) {
        return refuse(reader, NULL, "has a directive (%TAG), which no value needs; remove it");
    }
    yaml_parser_set_input_string(parser, text.base, text.size);
    while (err == QH_OK && !ended) {
        yaml_event_t event;

        if (!yaml_events_next(parser, &event)) {
            return refuse_syntax(reader, parser, text);
        }
        err = read_event(reader, &event);
        ended = event.type == YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
    }
    if (err == QH_OK && reader->document->count == 0) {
        problems_add(reader->problems, 0, NULL, "is empty; conf/ has commented examples");
        return QH_ECONFIG;
    }
    return err;
}

/* Web pages and mails turn blanks into no-break spaces, which YAML takes for letters. Restore those
 * that indent a line, or follow the colon of a key or the dash of a list. Values stay as they are.
 */
static void restore_blanks(struct buffer *text)
{
    const size_t space_size = strlen(NO_BREAK_SPACE);
    bool before_word = true, in_value = false;
    size_t size = 0;

    for (size_t i = 0; i < text->size; i++) {
        uint8_t byte = text->base[i];

        if (before_word && text->size - i >= space_size &&
            memcmp(text->base + i, NO_BREAK_SPACE, space_size) == 0) {
            byte = ' ';
            i += space_size - 1;
        }
        if (byte == '\n' || byte == '\r') {
            before_word = true;
            in_value = false;
        } else if (byte == ':' && !in_value) {
            before_word = in_value = true;
        } else if (byte != ' ' && (byte != '-' || in_value)) {
            before_word = false;
            in_value = in_value || byte == '"' || byte == '\'';
        }
        text->base[size++] = byte;
    }
    text->size = size;
}

QH_RESULT document_read(struct bytes text, struct problems *problems,
                        struct document **ret_document)
{
    struct reader reader = {.document = calloc(1, sizeof(struct document)), .problems = problems};
    struct buffer copy = {0};
    yaml_parser_t parser;
    enum qh_err err = QH_ENOMEM;

    if (reader.document != NULL && buffer_copy(text, &copy) == QH_OK &&
        yaml_parser_initialize(&parser) != 0) {
        restore_blanks(&copy);
        err = read_events(&reader, &parser, buffer_bytes(copy));
        yaml_parser_delete(&parser);
    }
    buffer_free(&copy);
    if (err != QH_OK) {
        document_free(reader.document);
        return err;
    }
    *ret_document = reader.document;
    return QH_OK;
}
