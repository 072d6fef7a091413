/* Builds a document, and writes it with libyaml. See compose.h. */
#include "config/compose.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "base/scoped.h"
#include "base/text.h"

struct compose compose_begin(const struct config_key *root)
{
    struct document *document = calloc(1, sizeof *document);

    if (document != NULL) {
        document->entries[document->count++].kind = DOCUMENT_SECTION;
    }
    return (struct compose){.root = root, .document = document, .failed = document == NULL};
}

void compose_close(struct compose *compose)
{
    document_free(compose->document);
}

/* ---- building ---- */

/* Return the pointer that leads to the entry @name of @parent, or that ends its entries. */
static struct document_entry **link_to(struct document_entry *parent, const char *name)
{
    struct document_entry **link = &parent->first;

    while (*link != NULL && (parent->kind == DOCUMENT_LIST || strcmp((*link)->key, name) != 0)) {
        link = &(*link)->next;
    }
    return link;
}

/* Return the entry @name of @parent, or NULL after a failure. Only a section keeps its content. */
static struct document_entry *open_entry(struct compose *compose, struct document_entry *parent,
                                         const char *name, enum document_kind kind)
{
    struct document *document = compose->document;
    struct document_entry **link = link_to(parent, name), *entry = *link;

    if (entry == NULL && document->count == DOCUMENT_ENTRIES_MAX) {
        compose->failed = true;
        return NULL;
    }
    if (entry == NULL) {
        entry = *link = &document->entries[document->count++];
        parent->count++;
        entry->parent = parent;
        entry->position = parent->kind == DOCUMENT_LIST ? parent->count : 0;
        (void)text_append(entry->key, sizeof entry->key, "%s", name);
    } else if (kind != DOCUMENT_SECTION || entry->kind != kind) {
        free(entry->text);
        entry->text = NULL;
        entry->first = NULL;
        entry->count = 0;
    }
    entry->kind = kind;
    return entry;
}

static void remove_entry(struct document_entry *parent, const char *name)
{
    struct document_entry **link = link_to(parent, name);

    if (*link != NULL) {
        *link = (*link)->next;
        parent->count--;
    }
}

/* @section is the row of @parent, or NULL if the table has none. */
static void copy_entry(struct compose *compose, struct document_entry *parent,
                       const struct config_key *section, const char *name,
                       const struct document_entry *from)
{
    const struct config_key *key = config_find_key(section, name);
    struct document_entry *entry;

    if (key != NULL && !key->required && from->kind == DOCUMENT_VALUE &&
        strcmp(from->text, COMPOSE_DEFAULT) == 0) {
        remove_entry(parent, name);
        return;
    }
    entry = open_entry(compose, parent, name, from->kind);
    if (entry == NULL) {
        return;
    }
    entry->line = from->line > 0 ? from->line : entry->line;
    if (from->kind == DOCUMENT_VALUE) {
        entry->text = strdup(from->text);
        compose->failed = compose->failed || entry->text == NULL;
    }
    for (const struct document_entry *inner = from->first; inner != NULL; inner = inner->next) {
        copy_entry(compose, entry, key, inner->key, inner);
    }
}

void compose_put(struct compose *compose, const char *path, const struct document_entry *entry)
{
    struct document_entry *parent = compose->failed ? NULL : compose->document->entries;

    for (const char *dot; parent != NULL && (dot = strchr(path, '.')) != NULL; path = dot + 1) {
        char name[DOCUMENT_KEY_LENGTH_MAX + 1];

        (void)snprintf(name, sizeof name, "%.*s", (int)(dot - path), path);
        parent = open_entry(compose, parent, name, DOCUMENT_SECTION);
    }
    if (parent != NULL) {
        copy_entry(compose, parent, NULL, path, entry);
    }
}

void compose_set(struct compose *compose, const char *path, const char *text)
{
    MEMORY_SCOPED char *copy = strdup(text);

    compose->failed = compose->failed || copy == NULL;
    compose_put(compose, path, &(struct document_entry){.kind = DOCUMENT_VALUE, .text = copy});
}

void compose_merge(struct compose *compose, const struct document_entry *section,
                   const struct config_key *except)
{
    const struct document_entry *entry = section != NULL ? section->first : NULL;

    for (; entry != NULL && !compose->failed; entry = entry->next) {
        if (config_find_key(except, entry->key) == NULL ||
            config_find_key(compose->root, entry->key) != NULL) {
            copy_entry(compose, compose->document->entries, compose->root, entry->key, entry);
        }
    }
}

/* ---- the result ---- */

/* Removed entries are still in the document's array, and a copy is free of them. */
void compose_read(const struct compose *compose, const struct document_entry *origin,
                  struct config_file *file)
{
    SCOPED(compose_close) struct compose copy = compose_begin(NULL);
    struct document_entry *entries;

    if (!compose->failed) {
        compose_merge(&copy, compose->document->entries, NULL);
    }
    if (compose->failed || copy.failed || file->config == NULL) {
        file->out_of_memory = true;
        return;
    }
    entries = copy.document->entries;
    entries->parent = origin->parent;
    entries->position = origin->position;
    memcpy(entries->key, origin->key, sizeof entries->key);
    for (unsigned i = 0; i < copy.document->count; i++) {
        entries[i].line = entries[i].line > 0 ? entries[i].line : origin->line;
    }
    config_read(compose->root, copy.document, file);
}

/* Names and plain paths have no quotes, because scripts on the hosts search for them. */
static int add_scalar(yaml_document_t *yaml, const char *text)
{
    bool plain = text_is_name(text + (text[0] == '/'), strlen(text), "-._/");

    return yaml_document_add_scalar(yaml, NULL, (const yaml_char_t *)text, -1,
                                    plain ? YAML_PLAIN_SCALAR_STYLE
                                          : YAML_DOUBLE_QUOTED_SCALAR_STYLE);
}

/* Returns the id of the new node, or 0 after a failure. */
static int add_node(yaml_document_t *yaml, const struct document_entry *entry)
{
    bool list = entry->kind == DOCUMENT_LIST;
    int node;

    if (entry->kind == DOCUMENT_VALUE) {
        return add_scalar(yaml, entry->text);
    }
    node = list ? yaml_document_add_sequence(yaml, NULL, YAML_BLOCK_SEQUENCE_STYLE)
                : yaml_document_add_mapping(yaml, NULL, YAML_BLOCK_MAPPING_STYLE);
    for (entry = entry->first; node != 0 && entry != NULL; entry = entry->next) {
        int key = add_scalar(yaml, entry->key), value = add_node(yaml, entry);

        if (key == 0 || value == 0 ||
            (list ? yaml_document_append_sequence_item(yaml, node, value)
                  : yaml_document_append_mapping_pair(yaml, node, key, value)) == 0) {
            return 0;
        }
    }
    return node;
}

static bool emit(const struct document *document, FILE *file)
{
    yaml_document_t yaml;
    yaml_emitter_t emitter;
    bool written;

    if (yaml_document_initialize(&yaml, NULL, NULL, NULL, 1, 1) == 0) {
        return false;
    }
    if (add_node(&yaml, document->entries) == 0 || yaml_emitter_initialize(&emitter) == 0) {
        yaml_document_delete(&yaml);
        return false;
    }
    yaml_emitter_set_output_file(&emitter, file);
    yaml_emitter_set_width(&emitter, -1);
    written = yaml_emitter_dump(&emitter, &yaml) != 0; /* It also deletes the document. */
    yaml_emitter_delete(&emitter);
    return written;
}

QH_RESULT compose_write(const struct compose *compose, const char *head, char **ret_text)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = compose->failed ? NULL : open_memstream(&text, &size);
    bool written;

    if (file == NULL) {
        return QH_ENOMEM;
    }
    written = fputs(head, file) >= 0 && emit(compose->document, file);
    if (fclose(file) != 0 || !written) {
        free(text);
        return QH_ENOMEM;
    }
    *ret_text = text;
    return QH_OK;
}
